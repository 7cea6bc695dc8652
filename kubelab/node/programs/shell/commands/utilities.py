"""Miscellaneous shell commands for paths, checksums and running other commands."""

from __future__ import annotations

import hashlib
import posixpath
import re
from functools import partial
from typing import TYPE_CHECKING, Any

from kubelab.api.command_line import Options, Syntax
from kubelab.node.programs.shell.commands.inputs import is_waiting, read_files, read_lines
from kubelab.node.programs.shell.commands.largefiles import write_endlessly
from kubelab.node.programs.shell.language import control, endless
from kubelab.node.programs.shell.language.invocation import build_environment
from kubelab.node.programs.shell.language.operands import (
    ENDLESS_DEVICES,
    Status,
    describe_missing,
    exists,
    for_each_operand,
    resolve_path,
    to_bytes,
)
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.node.runtime.filesystem.modes import EXECUTE

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

READLINK = Syntax(
    "f|canonicalize e|canonicalize-existing m|canonicalize-missing n|no-newline", "q s"
)
REALPATH = Syntax("e|canonicalize-existing m|canonicalize-missing s|no-symlinks relative-to=")
CHECKSUM = Syntax("c|check status|s quiet b|binary", harmless="t|text")
WRAPPERS = {
    "nohup": Syntax(stops_after=1),
    "time": Syntax(harmless="p", stops_after=1),
    "nice": Syntax(harmless="n|adjustment=", number="n", stops_after=1),
    "setsid": Syntax(harmless="w|wait c|ctty", stops_after=1),
}
# The limits of `ulimit` that have a value. They are reported but not enforced.
LIMITS = {"n": "1048576", "s": "8192"}


def _canonicalize(script: Script, word: str, options: Options) -> str:
    """Return a path without links, or an empty string if a required part of it is missing."""
    path = script.files.resolve_links(normalize_path(word, script.directory))
    required = "/" if "m" in options else path if "e" in options else posixpath.dirname(path)
    return path if word and exists(script.files, required) else ""


def readlink(script: Script, args: list[str]) -> int:
    """Run `readlink PATH…`."""
    options = READLINK.parse(args)
    if not options.operands:
        raise ValueError("missing operand")
    targets = [
        _canonicalize(script, word, options)
        if options.has("f", "e", "m")
        else script.files.link(resolve_path(script, word))
        for word in options.operands
    ]
    script.write("".join(target + "\n" * ("n" not in options) for target in targets if target))
    return int(not all(targets))


def realpath(script: Script, args: list[str]) -> Status:
    """Run `realpath PATH…`."""
    options = REALPATH.parse(args)

    def show(word: str) -> None:
        if not (path := _canonicalize(script, word, options)):
            raise FileNotFoundError(word)
        path = resolve_path(script, word) if "s" in options else path
        if base := options.get("relative-to"):
            path = posixpath.relpath(path, script.files.resolve_links(resolve_path(script, base)))
        script.write(f"{path}\n")

    return for_each_operand(script, "realpath", options.operands, show)


def yes(script: Script, args: list[str]) -> Any:
    """Run `yes [WORD]`."""
    line = " ".join(Syntax().parse(args).operands or ["y"]) + "\n"
    return write_endlessly(script, lambda size: line * -(-size // len(line)), endless.MAX_YES_BYTES)


def _print_checksums(script: Script, args: list[str], kind: str) -> Any:
    """Print the digest of each file, or check the digests that the files list."""
    options, command = CHECKSUM.parse(args), f"{kind}sum"
    words = options.operands
    if any(word in ENDLESS_DEVICES for word in words):
        return control.keep_busy(script)
    if is_waiting(script, words):
        return control.READ
    if "c" not in options:
        texts, status = read_files(script, command, words)
        for word, text in texts:
            digest = hashlib.new(kind, to_bytes(text)).hexdigest()
            script.write(f"{digest} {'*' if 'b' in options else ' '}{word}\n")
        return status
    lines, status = read_lines(script, command, words)
    entries, failures = re.findall(r"(?m)^([0-9a-fA-F]{32,}) [ *]?(.+)", "\n".join(lines)), 0
    if not entries and not status:
        raise ValueError("no properly formatted checksum lines found")
    for digest, word in entries:
        texts, missing = read_files(script, command, [word])
        is_good = (
            not missing and hashlib.new(kind, to_bytes(texts[0][1])).hexdigest() == digest.lower()
        )
        failures += not is_good
        if "status" not in options and not (is_good and "quiet" in options):
            script.write(f"{word}: {'OK' if is_good else 'FAILED'}{' open or read' * missing}\n")
    if failures and "status" not in options:
        script.error(
            f"{command}: WARNING: {failures} computed checksum{'s' * (failures > 1)} did NOT match"
        )
    return status or int(failures > 0)


def md5sum(script: Script, args: list[str]) -> Any:
    """Run `md5sum [FILE…]`."""
    return _print_checksums(script, args, "md5")


def sha1sum(script: Script, args: list[str]) -> Any:
    """Run `sha1sum [FILE…]`."""
    return _print_checksums(script, args, "sha1")


def sha256sum(script: Script, args: list[str]) -> Any:
    """Run `sha256sum [FILE…]`."""
    return _print_checksums(script, args, "sha256")


def envsubst(script: Script, args: list[str]) -> Status:
    """Run `envsubst ['$NAME…']`, which substitutes all or some environment variables in stdin."""
    words, text = Syntax(max_operands=1).parse(args).operands, script.take_all()
    if text is None:
        return control.READ
    variables, reference = (
        build_environment(script),
        re.compile(r"(?a)\$(\{)?([A-Za-z_]\w*)(?(1)\})"),
    )
    values = {name: variables.get(name, "") for _, name in reference.findall((words or [text])[0])}
    script.write(reference.sub(lambda match: values.get(match[2], match[0]), text))
    return 0


def nohup(script: Script, args: list[str], name: str = "nohup") -> int:
    """Run the command given to a wrapper such as `nohup` or `nice`."""
    from kubelab.node.programs.shell import dispatch

    words = WRAPPERS[name].parse(args).operands
    if name == "time":
        script.error("kubelab: time is not simulated, so the command runs without being timed")
    return dispatch.splice_command(script, words) if words else 0


def sync(script: Script, args: list[str]) -> int:
    """Run `sync`, which has nothing to do because writes are not cached."""
    Syntax(harmless="d|data f|file-system").parse(args)
    return 0


def ulimit(script: Script, args: list[str]) -> int:
    """Run `ulimit [-cdflmnstuv] [LIMIT]`."""
    options = Syntax("c d f l m n s t u v", harmless="H S", max_operands=1).parse(args)
    letter = options.find_last(*"cdflmnstuv") or "f"
    # A limit is kept under a name that no variable can have.
    key = f"ulimit {letter}"
    if options.operands:
        script.variables[key] = options.operands[0]
    else:
        script.write(script.variables.get(key, LIMITS.get(letter, "unlimited")) + "\n")
    return 0


def cd(script: Script, args: list[str]) -> int:
    """Run `cd [PATH|-]`."""
    options = Syntax("L P").parse(args)
    if options.operands[1:] and script.shell == "bash":
        script.error("sh: cd: too many arguments")
        return 1
    before, word = script.directory, (options.operands or [script.variable("HOME") or "/"])[0]
    if word == "-":
        word = script.variable("OLDPWD") or before
        script.write(f"{word}\n")
    path = normalize_path(word, before)
    reason = ""
    if not script.files.is_directory(path):
        reason = "Not a directory" if script.files.is_file(path) else describe_missing(script, word)
    elif not script.files.try_access(path, EXECUTE):
        reason = "Permission denied"
    if reason:
        script.error(f"sh: cd: can't cd to {word}: {reason}")
        return 1 if script.shell == "bash" else 2
    path = script.files.resolve_links(path) if "P" in options else path
    script.directory, script.variables["OLDPWD"] = path, before
    return 0


COMMANDS: dict[str, Any] = {
    "readlink": readlink,
    "realpath": realpath,
    "yes": yes,
    "md5sum": md5sum,
    "sha1sum": sha1sum,
    "sha256sum": sha256sum,
    "envsubst": envsubst,
    **{name: partial(nohup, name=name) for name in WRAPPERS},
    "ulimit": ulimit,
    "sync": sync,
    "cd": cd,
}
