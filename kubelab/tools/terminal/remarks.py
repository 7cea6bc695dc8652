"""What kubelab adds below a command's own output, such as the name of a pasted character."""

from __future__ import annotations

import re
import shlex
import unicodedata
from dataclasses import dataclass, field
from glob import glob
from os.path import exists, isfile
from posixpath import basename, isabs, normpath, splitext

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.removed_versions import describe_successor
from kubelab.tools.kubectl import options
from kubelab.tools.terminal import command_text, manifest_errors
from kubelab.tools.terminal.advice import arguments, patches
from kubelab.tools.terminal.advice.fields import find_similar
from kubelab.tools.terminal.files import TerminalFiles

# What slides, word processors and web pages put in the place of the shell's own characters.
DASHES = "\u2010\u2011\u2012\u2013\u2014\u2015\u2212\ufe63\uff0d"
SINGLE_QUOTES = "\u2018\u2019\u201a\u201b\u2032\u2039\u203a\u00b4\uff07"
DOUBLE_QUOTES = "\u201c\u201d\u201e\u201f\u2033\u00ab\u00bb\uff02"
SPACES = "\u00a0\u202f\u205f\u3000" + "".join(map(chr, range(0x2000, 0x200B)))
INVISIBLE = "\u00ad\u200b\u200c\u200d\u200e\u200f\u2028\u202a\u202c\u2060\ufeff"
REMEDIES = {
    **dict.fromkeys(DASHES, "Type - or -- instead."),
    **dict.fromkeys(SINGLE_QUOTES, "Type ' instead."),
    **dict.fromkeys(DOUBLE_QUOTES, 'Type " instead.'),
    **dict.fromkeys(SPACES, "Type an ordinary space instead."),
    **dict.fromkeys(INVISIBLE, "It is invisible, so type that word again."),
}
PASTED = re.compile(f"[{''.join(REMEDIES)}]")
# A comment, and the apostrophes and dashes of ordinary prose.
PROSE = re.compile(r"(?:^| )#.*|(?<=\w)\u2019(?=\w)|(?<=\w )[\u2013\u2014](?= \w)")
CONTEXT_LENGTH = 12
MISSING_PATH = re.compile(r'error: the path "([^"]+)" does not exist')
UNKNOWN_KIND = re.compile(r'no matches for kind "(\w+)" in version "([^"]+)"')
OMITTED_EVENTS = (
    "describe has left out the events. To see them, give one object's full name, or add "
    "--show-events."
)


@dataclass
class Remarks:
    """The lines to print after a command. A hint appears only if the error names its path."""

    notices: list[str] = field(default_factory=list)
    hints: dict[str, str] = field(default_factory=dict)
    # These hints no longer apply if an earlier command has created the path.
    missing: dict[str, str] = field(default_factory=dict)

    def list_hints(self, error: str, files: TerminalFiles) -> list[str]:
        missing = {path: hint for path, hint in self.missing.items() if _is_missing(path, files)}
        hints = self.hints | missing
        return [hint for path, hint in hints.items() if basename(path.rstrip("/")) in error]


def name_pasted_characters(text: str, file: str = "") -> list[str]:
    """Return a sentence for each kind of pasted character in a command, or in the named file."""
    sentences: dict[str, str] = {}
    lines = text.split("\n") if PASTED.search(text) else []
    for number, whole in enumerate(lines, 1):
        line = PROSE.sub("", whole) if file else re.sub(r"(?:^| )#.*", "", whole)
        for match in PASTED.finditer(line):
            character, at = match[0], match.start()
            if (remedy := REMEDIES[character]) in sentences:
                continue
            before = line[max(0, at - CONTEXT_LENGTH) : at].rpartition(" ")[2]
            after = line[at : at + CONTEXT_LENGTH].partition(" ")[0].rstrip("\r")
            place = f"line {number} of {file}" if file else f"`{before}{after}`"
            name = f"{unicodedata.name(character).lower()} (U+{ord(character):04X})"
            sentences[remedy] = f"{place} has a pasted {name}. {remedy}"
    return list(sentences.values())


def has_pasted_syntax(command: str) -> bool:
    """Check for a pasted character outside quotes, which can mislead a command that succeeds."""
    tokens = command_text.tokenize(command) if PASTED.search(command) else []
    if not tokens or tokens[0].text in ("echo", "printf"):
        return False
    return any(not part.quoted and PASTED.search(part.text) for one in tokens for part in one.word)


def explain_failure(command: str, files: TerminalFiles) -> list[str]:
    """Name the pasted characters in a command that has failed, and in the manifests it names."""
    sentences = name_pasted_characters(command)
    for file, text in _read_named_files(command, files).items():
        sentences += name_pasted_characters(text, file)
    return sentences


def advise_on_manifests(
    command: str, stderr: str, files: TerminalFiles, cluster: ClusterLike
) -> list[str]:
    """Say what to do about the first mistake in the files that a command has failed to apply."""
    texts = _read_named_files(command, files)
    mistake = manifest_errors.find_cause(cluster, texts, stderr) if texts else None
    if mistake is None or not mistake.advice:
        return []
    if mistake.command and re.search(r" (-n|--namespace|--context|--kubeconfig)", command):
        # The files were tried without these flags, so the advice would name another object.
        return []
    return [mistake.format_advice().removeprefix("~/")]


def advise_on_command(
    command: str, stderr: str, files: TerminalFiles, cluster: ClusterLike
) -> list[str]:
    """Say what to do about the flags, names or patch that kubectl has refused."""
    if match := MISSING_PATH.search(stderr):
        return _suggest_file(match[1], files)
    return advise_on_arguments(command, stderr, cluster)


def advise_on_arguments(command: str, stderr: str, cluster: ClusterLike) -> list[str]:
    """Do the same without a terminal's files."""
    successors = (
        describe_successor(version, kind) for kind, version in UNKNOWN_KIND.findall(stderr)
    )
    if sentences := list(dict.fromkeys(filter(None, successors))):
        return sentences
    for name, *words in command_text.list_simple_commands(command):
        if name in ("kubectl", "k") and (advice := arguments.advise(words, stderr, cluster)):
            return [advice]
    return []


def find_kubectl_verb(command: str) -> str:
    """Return the first words of a line's last kubectl command, such as `kubectl logs`, if any."""
    lines = command_text.list_simple_commands(command)
    calls = [words for name, *words in lines if name in ("kubectl", "k")]
    return f"kubectl {options.find_command(calls[-1])[0]}".strip() if calls else ""


def advise_on_warning(command: str, stderr: str, cluster: ClusterLike) -> list[str]:
    """Say where a field belongs that a successful patch has dropped."""
    if patches.UNKNOWN_FIELD_WARNING not in stderr:
        return []
    return advise_on_arguments(command, stderr, cluster)


def advise_on_real_files(
    commands: list[str], files: TerminalFiles, *, is_magic: bool
) -> dict[str, Remarks]:
    """Say how a script gets the files that its commands name and only the real folder has."""
    reader = command_text.PathReader(files.script.variable)
    paths = {
        command: [
            path
            for path, use, _ in reader.iter_paths(command)
            if use not in (command_text.WRITE, command_text.URL)
            # A plain `ls` succeeds in any case, so it is no reason to copy the whole folder.
            and (normpath(path), use) != (".", command_text.LIST)
            and not (isabs(path) or ".." in path)
            and exists(path)
            and _is_missing(path, files)
        ]
        for command in commands
    }
    # `--files` takes one source. It copies a folder's contents, and a file without its folder.
    source, *others = {normpath(path) for named in paths.values() for path in named} or {"."}
    if others or source != basename(source) or not isfile(source):
        source = "."
    if is_magic:
        remedy = f"Begin the cell with `%%terminal --files {shlex.quote(source)}`."
    else:
        remedy = f'Pass `files="{source}"` to `c.terminal`.'
    advice = f"is beside the notebook, but this terminal has its own files. {remedy}"
    return {
        command: Remarks(missing={path: f"{path} {advice}" for path in _expand_dot(named)})
        for command, named in paths.items()
    }


def _expand_dot(paths: list[str]) -> list[str]:
    """Replace the working directory with its files, because almost every error contains a dot."""
    others = [path for path in paths if normpath(path) != "."]
    return paths if others == paths else [*others, *sorted(glob("*.*"))]


def _is_missing(path: str, files: TerminalFiles) -> bool:
    # The home directory always exists, and has hidden files of its own.
    names = files.list_names(path) if files.is_directory(path) else []
    return files.text(path) is None and all(name.startswith(".") for name in names)


def _suggest_file(path: str, files: TerminalFiles) -> list[str]:
    """Name a file with a similar name, in the working directory or in one of its folders."""
    names = [name for name in files.list_names(".") if not name.startswith(".")]
    for folder in [name for name in names if files.is_directory(name)]:
        names += [f"{folder}/{name}" for name in files.list_names(folder)]
    # All manifests end alike, so the suffix would make any two short names similar.
    stems = {splitext(basename(name))[0]: name for name in reversed(names)}
    similar = find_similar(splitext(basename(path.rstrip("/")))[0], stems)
    return [f"Did you mean {stems[similar]}?"] if similar else []


def _read_named_files(command: str, files: TerminalFiles) -> dict[str, str]:
    texts = {}
    for path, use, _ in command_text.PathReader(files.script.variable).iter_paths(command):
        if path and use in (command_text.MANIFESTS, command_text.TREE, command_text.KUSTOMIZATION):
            names = files.list_names(path) if files.is_directory(path) else []
            for file in [f"{path.rstrip('/')}/{name}" for name in names] or [path]:
                texts[file] = files.text(file) or ""
    return texts
