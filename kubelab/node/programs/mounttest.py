"""The agnhost subcommands that print information about files, mounts, DNS or their arguments.

Upstream: the mounttest, dns and entrypoint-tester packages in test/images/agnhost.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import TYPE_CHECKING

from kubelab.node.runtime.filesystem import modes

if TYPE_CHECKING:
    from kubelab.node.runtime.process import Process

CONTENT = "mount-tester new file\n"
# The kernel's magic number for the ext4 filesystem.
EXT4_MAGIC = 61267


def run_subcommand(process: Process, words: tuple[str, ...]) -> tuple[str, int] | None:
    """Return the output and exit code of a subcommand, or None if it is not one of these."""
    name, conf = words[0] if words else "", process.sandbox.config.resolv_conf
    if name == "mounttest":
        try:
            return "".join(_run_mounttest(process, words[1:])), 0
        except OSError as problem:
            return f"error: {problem}\n", 1
    if name == "entrypoint-tester":
        return f"[{' '.join(('/agnhost', *words))}]\n", 0
    if name == "dns-suffix":
        return ",".join(conf.get("searches") or ()) + "\n", 0
    if name == "dns-server-list":
        return ",".join(conf.get("nameservers") or ()) + "\n", 0
    if name == "etc-hosts":
        return process.files.text("/etc/hosts") or "", 0
    return None


def _run_mounttest(process: Process, words: tuple[str, ...]) -> Iterator[str]:
    """Yield the output for each option, in the same order as the real program."""
    options = dict(re.findall(r"--?(\w+)[ =](\S+)", " ".join(words)))
    files = process.files
    if path := options.get("fs_type"):
        memory = any(
            mount.in_memory and f"{path}/".startswith(f"{mount.container_path}/")
            for mount in process.config.mounts
        )
        yield f'mount type of "{path}": {"tmpfs" if memory else EXT4_MAGIC}\n'
    for mode in ("0644", "0666", "0660", "0777"):
        if path := options.get(f"new_file_{mode}"):
            files.write(path, CONTENT)
            files.change(path, int(mode, 8), modes.get_owner(files.get_entry(path)))
            yield _format_content(process, path)
    for name, form in (("file_mode", "mode"), ("file_perm", "perms")):
        if path := options.get(name):
            folder = files.is_directory(path)
            mode_ = modes.get_mode(files.get_entry(path), directory=folder)
            yield (
                f'{form} of file "{path}": '
                f"{_format_go_mode(mode_, folder=folder and form == 'mode')}\n"
            )
    if path := options.get("file_owner"):
        uid, gid = modes.get_owner(files.get_entry(path))
        yield f'owner UID of "{path}": {uid}\nowner GID of "{path}": {gid}\n'
    if path := options.get("file_content") or options.get("file_content_in_loop"):
        yield _format_content(process, path)


def _format_content(process: Process, path: str) -> str:
    text = process.files.read(path)
    if text is None:
        raise OSError(f"error reading file content for {path!r}: no such file or directory")
    return f'content of file "{path}": {text}\n'


def _format_go_mode(mode: int, *, folder: bool) -> str:
    """Format a mode as Go does, with the special bits first."""
    special = ("d" if folder else "") + ("g" if folder and mode & modes.SET_GROUP else "")
    special += "t" if folder and mode & modes.STICKY else ""
    return (special or "-") + modes.format_mode(mode & 0o777, "")
