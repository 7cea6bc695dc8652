"""Shell commands that create files of a given size: dd, truncate and fallocate.

A file larger than `MAX_DD_BYTES` has its full size for `ls`, `du` and the kubelet's storage limits,
but its contents are a short notice.

Upstream: BusyBox dd, truncate and fallocate.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from kubelab.api import quantity
from kubelab.api.command_line import NotSimulated, Options, Syntax
from kubelab.node.programs.shell.language import control, endless
from kubelab.node.programs.shell.language.operands import (
    ENDLESS_DEVICES,
    Status,
    describe_missing,
    for_each_operand,
    from_bytes,
    get_file_size,
    resolve_path,
    to_bytes,
    write_file,
)
from kubelab.node.runtime.filesystem import modes
from kubelab.node.runtime.filesystem.files import NoSpace
from kubelab.node.runtime.resource_usage import DEFAULT_MEMORY

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

MAX_DD_BYTES = 10_000_000
DEFAULT_BYTES = quantity.to_whole_units(DEFAULT_MEMORY)
KILLED = 137
# The size of a node's disk, which no file can exceed.
DISK_BYTES = 100 << 30
# How fast an endless command fills a disk.
FILL_BYTES, FILL_SECONDS = 1 << 30, 10
DD_OPERANDS = ("if", "of", "bs", "count", "skip", "seek", "status")
# Apart from notrunc, these only affect caching.
DD_FLAGS = {
    "conv": ("notrunc", "fsync", "fdatasync", "noerror"),
    "iflag": ("direct", "fullblock", "nocache"),
    "oflag": ("direct", "dsync", "sync", "nocache"),
}
TRUNCATE = Syntax("size|s= c|no-create")
FALLOCATE = Syntax("length|l=", harmless="x|posix")


def parse_size(text: str) -> int:
    """Parse a number of bytes such as `512`, `4k`, `50M` or `1GB`. Raises ValueError."""
    match = re.fullmatch(r"([0-9]{1,15})(?:([kKmMgGtT])(i?B)?)?", text)
    if match is None:
        raise ValueError(f"invalid number '{text}'")
    power = " kmgt".index((match[2] or " ").lower())
    return int(int(match[1]) * (1000 if match[3] == "B" else 1024) ** power)


def build_contents(size: int, pattern: str = "\0") -> str:
    """Return the contents of a file that repeats a pattern."""
    if size <= MAX_DD_BYTES:
        return (pattern * -(-size // len(pattern)))[:size]
    notice = "kubelab: the bytes of this large file are counted but not stored\n"
    contents = modes.with_permissions(notice, modes.FILE)
    contents.padding = size - len(notice)
    return contents


def write_endlessly(script: Script, generate: Callable[[int], str], limit: int) -> Any:
    """Run a command such as `yes`, which ends only when its reader exits or its volume is full."""
    kind, path = script.frames[-1].out
    if kind != "file":
        return endless.write_forever(script, generate, limit)
    if script.files.is_in_memory(path):
        script.write(build_contents(DISK_BYTES))
        return 1
    if get_file_size(script.files, path) >= DISK_BYTES:
        script.has_write_error = True
        return 1
    script.write(build_contents(FILL_BYTES))
    control.keep_busy(script, seconds=FILL_SECONDS, is_awaited=False)
    return control.AGAIN


def dd(script: Script, args: list[str]) -> int | type[control.WAIT] | type[control.READ]:
    """Run `dd [if=FILE] [of=FILE] [bs=SIZE] [count=N] [skip=N] [seek=N] [status=none]`."""
    operands = dict(word.partition("=")[::2] for word in Syntax().parse(args).operands)
    for name, value in operands.items():
        if name not in DD_OPERANDS and not set(value.split(",")) <= set(DD_FLAGS.get(name, ())):
            raise NotSimulated(f"the operand {name}={value}")
    block = parse_size(operands.get("bs", "512"))
    if not block:
        raise ValueError("invalid number '0'")
    skip, seek = (block * parse_size(operands.get(name, "0")) for name in ("skip", "seek"))
    limit = block * parse_size(operands["count"]) if "count" in operands else None
    source, target = operands.get("if", ""), operands.get("of", "")
    is_full = False
    if source in ENDLESS_DEVICES:
        if limit != 0 and not _allocate_buffer(script, block):
            return KILLED
        if limit is None and target in ("", "/dev/null"):
            return control.keep_busy(script)
        size = DISK_BYTES if limit is None else limit
        is_full = target not in ("", "/dev/null") and size >= DISK_BYTES
        size = DISK_BYTES if is_full else size
        contents = build_contents(seek + size, script.files.text(source) or "\0")
    else:
        text = script.files.read(resolve_path(script, source)) if source else script.take_all()
        if not source and text is None and limit is not None:
            # It does not wait for the end of its input, which may never come.
            if len(script.peek_input()) >= skip + limit:
                text = script.take_some()
            elif limit > MAX_DD_BYTES and endless.is_fed_forever(script):
                text = build_contents(skip + limit)
        if text is None and not source:
            return control.READ
        if text is None:
            script.error(f"dd: can't open '{source}': {describe_missing(script, source)}")
            return 1
        size = max(0, len(to_bytes(text)) + modes.get_padding(text) - skip)
        size = size if limit is None else min(size, limit)
        is_stored = seek + size <= MAX_DD_BYTES and not modes.get_padding(text)
        contents = (
            "\0" * seek + from_bytes(to_bytes(text)[skip : skip + size])
            if is_stored
            else build_contents(seek + size)
        )
    if not target and modes.get_padding(contents):
        script.error(f"kubelab: dd can print at most {MAX_DD_BYTES} bytes; use of=FILE for more")
        return 1
    if not target:
        script.write(contents)
    elif target != "/dev/null":
        keeps_rest = "notrunc" in operands.get("conv", "")
        if (seek or keeps_rest) and not modes.get_padding(contents):
            old, new = (
                to_bytes(script.files.read(resolve_path(script, target)) or ""),
                to_bytes(contents),
            )
            contents = from_bytes(
                old[:seek].ljust(seek, b"\0") + new[seek:] + old[len(new) :] * keeps_rest
            )
        try:
            _write(script, target, contents, is_sparse=not size)
        except NoSpace:
            is_full = True
            size = max(0, get_file_size(script.files, resolve_path(script, target)) - seek)
    if script.process.exited:
        return KILLED
    if is_full:
        script.error(f"dd: error writing '{target}': No space left on device")
    if operands.get("status") != "none":
        written = f"{size // block}+{int(size % block > 0)}"
        # The block that did not fit has been read in full.
        read = f"{size // block + 1}+0" if is_full else written
        script.error(f"{read} records in\n{written} records out\n{size} bytes copied")
    return int(is_full)


def _allocate_buffer(script: Script, size: int) -> bool:
    """Fill a buffer, and return False if that has exceeded the container's memory limit."""
    process = script.process
    if not script.files.sandbox_directory:
        return True
    free = process.runtime.get_free_memory(process.container_id)
    # The memory that every container starts with stands for its buffers too.
    if free is not None and size > free + DEFAULT_BYTES:
        process.runtime.exceed_memory(process.container_id, "the buffer of dd")
    return not process.exited


def _write(script: Script, word: str, contents: str, *, is_sparse: bool) -> None:
    path = resolve_path(script, word)
    if is_sparse and script.files.is_in_memory(path) and not script.files.is_directory(path):
        script.files.write_sparse(path, contents)
    else:
        write_file(script, word, contents)


def _resize(script: Script, command: str, options: Options, request: str) -> Status:
    """Resize files. The size can start with `+`, `-`, `<` (at most) or `>` (at least)."""
    amount = parse_size(request.lstrip("+-<>"))

    def resize(word: str) -> None:
        path = resolve_path(script, word)
        old, before = script.files.read(path), get_file_size(script.files, path)
        sizes = {
            "+": before + amount,
            "-": max(0, before - amount),
            "<": min(before, amount),
            ">": max(before, amount),
        }
        size = sizes.get(request[0], amount)
        if size > DISK_BYTES:
            raise ValueError("No space left on device")
        if ("c" in options) if old is None else size == before:
            return
        if size > MAX_DD_BYTES or modes.get_padding(old or ""):
            contents = build_contents(size)
        else:
            contents = from_bytes(to_bytes(old or "")[:size].ljust(size, b"\0"))
        try:
            _write(script, word, contents, is_sparse=command == "truncate")
        except NoSpace as error:
            # Unlike a write, an allocation that fails is undone.
            write_file(script, word, old or "")
            raise ValueError(f"fallocate '{word}': {error.strerror}") from None

    return for_each_operand(script, command, options.operands, resize)


def truncate(script: Script, args: list[str]) -> Status:
    """Run `truncate -s SIZE FILE…`."""
    options = TRUNCATE.parse(args)
    return _resize(script, "truncate", options, options.get("size"))


def fallocate(script: Script, args: list[str]) -> Status:
    """Run `fallocate -l SIZE FILE`."""
    options = FALLOCATE.parse(args)
    return _resize(script, "fallocate", options, ">" + options.get("length"))


COMMANDS: dict[str, Any] = {"dd": dd, "truncate": truncate, "fallocate": fallocate}
