"""Commands whose output never ends, such as `yes` and `cat /dev/urandom`.

In a pipe, such a *source* writes one chunk and blocks. When the end of the pipeline waits for
input, `supply` lets it write the next one, so no time passes and nothing is written in vain.
A source that has reached its limit says so, and keeps running without output.
"""

from __future__ import annotations

import hashlib
import posixpath
from collections.abc import Callable
from itertools import takewhile
from typing import TYPE_CHECKING, Any

from kubelab.node.programs.shell.language import control
from kubelab.node.programs.shell.language.streams import OutOfMemory

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

# The first item of a source's `heard`. The second is the number of bytes that it has written.
SOURCE = "endless"
FIRST_CHUNK_BYTES, MAX_CHUNK_BYTES = 1024, 1 << 22
# A filter such as `tr -dc A-Za-z0-9` drops much of what a device supplies.
MAX_YES_BYTES, MAX_DEVICE_BYTES = 10 << 20, 32 << 20
# Only these ask for a known amount. Other readers get less, because each line takes real time.
COUNTING, MAX_UNCOUNTED_BYTES = ("head", "dd"), 1 << 18
# A shell loop runs several instructions for each line.
MAX_LOOP_BYTES = 1 << 14
# What a source prints to a log or a terminal.
MAX_PRINTED_BYTES = 2000
# A command that leaves this much unread is waiting for the end of its input.
MAX_UNREAD_BYTES = 1 << 17
# These never finish on an endless input. Any other command may want only its first lines.
READS_TO_THE_END = (
    "wc", "sort", "tail", "tac", "nl", "column", "paste", "cat", "grep", "uniq", "cut", "rev", "tr",
    "base64", "strings", "md5sum", "sha1sum", "sha256sum",
)  # fmt: skip
# These read `< /dev/urandom` from a source. Any other command gets only the first chunk.
READS_DEVICES = ("head", "tr", "cat", "base64", "wc", "md5sum", "sha1sum", "sha256sum")
# Random bytes become printable characters, and now and then a newline.
_PRINTABLE = bytes(byte if byte == 10 else 33 + byte % 94 for byte in range(256))


def read_device(script: Script, path: str, size: int) -> str:
    """Return the next bytes of /dev/zero or of a random device."""
    text = script.files.text(path)
    if text is None:
        return "\0" * size
    more = hashlib.shake_128(text.encode()).digest(max(size - len(text), 0))
    return text[:size] + more.translate(_PRINTABLE).decode()


def write_forever(script: Script, generate: Callable[[int], str], limit: int) -> Any:
    """Run a source, unless it writes to a file. `generate` returns about as many bytes as asked."""
    kind = script.frames[-1].out.kind
    written = script.heard[1] if script.heard else 0
    if kind == "capture":
        raise OutOfMemory
    if kind == "pipe" and written < limit:
        text = generate(min(max(written, FIRST_CHUNK_BYTES), MAX_CHUNK_BYTES, limit - written))
        script.heard[:] = [SOURCE, written + len(text)]
        script.write(text)
        if script.deadline is not None:
            control.suspend_script(script, control.FOREVER_SECONDS)
        return control.AGAIN
    if kind not in ("pipe", "null"):
        script.write(text := generate(MAX_PRINTED_BYTES))
        script.write("\n" * (not text.endswith("\n")))
        written = len(text)
    return _stall(script, written)


def _stall(script: Script, written: int) -> type[control.WAIT]:
    if written:
        name = _get_name(script)
        script.write_notice(f"kubelab: {name} keeps running, but writes only {written:,} bytes\n")
    script.heard[:] = [SOURCE, written]
    return control.keep_busy(script)


def is_source(script: Script) -> bool:
    """Check whether a script's current command is a source."""
    return script.waiting and script.heard[:1] == [SOURCE]


def list_feeders(script: Script) -> list[Script]:
    """Return the stages that lead to a script from a source, nearest first, if all of them wait."""
    stages = []
    while feeder := script.process.jobs.get(script.get_feed()):
        stages.append(script := feeder)
        if is_source(feeder):
            return stages
        if not feeder.reading:
            break
    return []


def is_fed_forever(script: Script) -> bool:
    """Check whether a script's input never ends."""
    feeders = list_feeders(script)
    return bool(feeders) and "head" not in map(_get_name, feeders)


def supply(script: Script) -> Script | None:
    """Let the source write on whose output a waiting script depends, and return it."""
    # A stage waits until the stage that reads from it has started, and asks for more.
    if not script.reading or (script.frames[-1].out.kind == "pipe" and not script.has_lost_reader):
        return None
    *readers, source = (script, *list_feeders(script))
    if not readers or not source.again:
        return None
    # The input of the commands after `head` will end, and dd takes its whole count at once.
    exposed = takewhile(lambda one: _get_name(one) not in COUNTING, reversed(readers))
    reader = next((one for one in exposed if len(one.peek_input()) >= MAX_UNREAD_BYTES), None)
    if reader is None or (reader is script and _get_name(script) in READS_TO_THE_END):
        if _may_write(source, readers):
            source.proceed(0)
        else:
            source.again = ()
            source.process.stop_timer(source.key)
            _stall(source, source.heard[1])
    else:
        if reader is not script:
            source.write_notice(
                f"kubelab: {_get_name(reader)} needs all of its input at once, so "
                f"{_get_name(source)} stops after {source.heard[1]:,} bytes\n"
            )
        source.end_command(control.BROKEN_PIPE)
        source.run()
    return source


def _may_write(source: Script, readers: list[Script]) -> bool:
    """Check whether a source may write another chunk for the later stages of its pipeline."""
    counting = [one for one in readers if _get_name(one) in COUNTING]
    # `yes` repeats itself, so a filter that has dropped all of its lines would drop the rest too.
    is_starved = not any(any(one.heard) or one.peek_input() for one in counting)
    if counting and not (is_starved and _get_name(source) == "yes"):
        return True
    limit = MAX_LOOP_BYTES if "read" in map(_get_name, readers) else MAX_UNCOUNTED_BYTES
    return bool(source.heard[1] < limit)


def _get_name(script: Script) -> str:
    return posixpath.basename("".join((script.reading or script.foreground)[:1]))
