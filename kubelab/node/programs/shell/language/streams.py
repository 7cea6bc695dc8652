"""The standard streams of a script, which correspond to file descriptors 0, 1 and 2.

Stdout and stderr each have a route: to the caller, to a file, to the buffer of a pipe or `$(…)`, or
nowhere. A redirected command or group and each pipeline stage push a frame with their own routes,
and pop it when they finish. Input is a string. The script's own input can be `live`, which means
that more may arrive and commands wait for it.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING, NamedTuple, cast

from kubelab.node.programs.shell.availability import format_notice
from kubelab.node.programs.shell.language.gnu_messages import translate_error
from kubelab.node.runtime import gaps
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.node.runtime.filesystem.files import FileSystem, NoSpace, ReadOnly
from kubelab.node.runtime.filesystem.modes import READ
from kubelab.node.runtime.process import Process

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

_REDIRECT = re.compile(r"(\d?|&)(>>|>|<<|<)[>|]?(&?)")


# The maximum length of a string that a script can build. It stands in for a memory limit.
MAX_TEXT_LENGTH = 10_000_000


class OutOfMemory(Exception):
    """Raised when a script builds a string that is too large for its container."""


class OutputRoute(NamedTuple):
    """An output destination. `kind` is out, err, capture, file, log, pipe or
    null.
    """

    kind: str
    path: str = ""


class RedirectFrame(NamedTuple):
    """The routes of stdout and stderr, and the size of the input stack before this frame.

    `others` holds the routes of higher file descriptors, and `source` is the descriptor that stdin
    was duplicated from.
    """

    out: OutputRoute
    err: OutputRoute
    inputs: int
    others: tuple[tuple[str, OutputRoute], ...] = ()
    source: str = ""
    # The index of the input that comes from a file, as opposed to a pipe or a here document.
    file_input: int = -1


OUT, ERR, NULL, LOG = (
    OutputRoute("out"),
    OutputRoute("err"),
    OutputRoute("null"),
    OutputRoute("log"),
)
DEVICES = {"/dev/null": NULL, "/proc/1/fd/1": LOG, "/proc/1/fd/2": LOG}


class Streams:
    """The part of `Script` that manages its streams."""

    process: Process
    key: str
    origin: str
    # What kubelab adds to the next error.
    notice = ""
    # Whether the current command's output did not fit into its file.
    has_write_error = False

    def __init__(self) -> None:
        # All output of an exec session, and the part of it that went to stderr. If `output` is
        # None, output goes to the container's log.
        self.output: list[str] | None = None
        self.errors: list[str] = []
        self.frames = [RedirectFrame(OUT, ERR, 1)]
        # The output of the command substitutions in progress, by the key of the script and a
        # number. Jobs share this table with their parent.
        self.captures: dict[str, str] = {}
        self.inputs = [""]
        self.live = False
        # The pipeline stages that still write to each input, and the input that this script writes
        # to.
        self.feeds: dict[int, str] = {}
        self.sink: Script | None = None
        self.sink_place = 0
        # A stage that `outlives_reader` runs until it ends or writes again (SIGPIPE). Any other
        # stops together with its reader.
        self.outlives_reader = self.has_lost_reader = self.has_broken_pipe = False
        # The script whose input the first stage of a pipeline reads, and the index of that input.
        self.stdin_owner: Streams | None = None
        self.stdin_place = 0
        # The unread text of the file descriptors above 2 that are open for reading.
        self.descriptors: dict[str, str] = {}
        # The shell that runs the script, if any, and whether it is interactive.
        self.shell, self.typed = "", False
        # Whether the script has a terminal.
        self.tty = False
        # Whether the script's own input comes from its caller, which is not the case for a job.
        self.is_session = True
        # The filesystem that replaces the container's inside `chroot`.
        self.view: FileSystem | None = None

    @property
    def files(self) -> FileSystem:
        """The filesystem that the script sees."""
        return self.process.files if self.view is None else self.view

    @property
    def terminal(self) -> bool:
        """Whether stdout currently goes to a terminal."""
        return self.tty and self.frames[-1].out.kind == "out"

    @property
    def is_captured(self) -> bool:
        """Whether the current command runs inside a command substitution or feeds a pipe."""
        return any(frame.out.kind in ("capture", "pipe") for frame in self.frames)

    # Output.

    def write(self, text: str) -> None:
        """Write to stdout."""
        self._emit(self.frames[-1].out, text)

    def error(self, line: str) -> None:
        """Write a line to stderr, in the wording of the image's own tools."""
        if self.process.system.gnu:
            line = translate_error(line, self.shell, typed=self.typed)
        elif self.process.record.sh == "bash":
            line = translate_error(line, "bash", typed=self.typed)
        if gap := gaps.doubt(self.process, self.files.get_refusal()):
            gaps.record_gap(self.process, gap, self.origin)
            self.notice = format_notice(self.process, gap)
        if self.notice:
            line, self.notice = f"{line}\n{self.notice}", ""
        self._emit(self.frames[-1].err, f"{line}\n")

    def record_missing(self, word: str) -> None:
        """Record why a file is missing, before the error that says so."""
        path = normalize_path(word, cast("Script", self).directory)
        gap = gaps.record_missing(self.process, word, path, self.origin)
        self.notice = format_notice(self.process, gap, path)

    def write_error(self, text: str) -> None:
        """Write text to stderr as it is."""
        self._emit(self.frames[-1].err, text)

    def write_notice(self, text: str) -> None:
        """Write text to the session's own stderr, whatever has been redirected."""
        self._emit(ERR, text)

    def _emit(self, route: OutputRoute, text: str) -> None:
        if len(text) > MAX_TEXT_LENGTH:
            raise OutOfMemory
        if route.kind == "capture":
            # A background job can outlive the command substitution that started it.
            if route.path in self.captures:
                self.captures[route.path] += text
        elif route.kind == "pipe":
            # The route names the stage, whose own jobs write to the same pipe.
            stage = self.process.jobs.get(route.path)
            if stage is None or stage.has_lost_reader:
                self.has_broken_pipe |= bool(text)
            elif stage.sink_place < len(stage.sink.inputs):
                stage.sink.append_input(stage.sink_place, text)
        elif route.kind == "file":
            self._append_to_file(route.path, text)
        elif route.kind == "log" or (route.kind != "null" and self.output is None):
            self.process.write(text)
        elif self.output is not None and route.kind != "null":
            self.output.append(text)
            if route.kind == "err":
                self.errors.append(text)

    def _append_to_file(self, path: str, text: str) -> None:
        try:
            self.files.write(path, text, append=True)
        except NoSpace:
            self.has_write_error = True
        except OSError:
            # The file has been removed since it was opened.
            return

    # Frames.

    def redirect(
        self, redirects: Sequence[tuple[str, str]], directory: str, *, keeps_files: bool = False
    ) -> str:
        """Push a frame with redirections. Return an error message if a file cannot be opened."""
        top = self.frames[-1]
        routes = {"1": top.out, "2": top.err, **dict(top.others)}
        stdin: str | None = None
        source, file_input = "", top.file_input
        for text, target in redirects:
            match = _REDIRECT.match(text)
            number, operator, duplicates = match.groups() if match else ("", ">", "")
            if operator.startswith("<"):
                content: str | None = target
                if duplicates:
                    content = self.descriptors.get(target, "")
                elif operator == "<":
                    path = normalize_path(target, directory)
                    if not self.files.can_access(path, READ):
                        return f"sh: can't open {target}: Permission denied"
                    content = self.files.read(path)
                if target in ("0", "/dev/stdin", "/dev/tty") and operator == "<":
                    continue
                if content is None:
                    self.record_missing(target)
                    return f"sh: can't open {target}: no such file"
                if number in ("", "0"):
                    stdin, source = content, target if duplicates else ""
                    is_file = operator == "<" and not target.startswith("/dev/")
                    file_input = len(self.inputs) if is_file else -1
                else:
                    self.descriptors[number] = content
                continue
            route: OutputRoute | str
            if duplicates and (target.isdecimal() or target == "-"):
                route = NULL if target == "-" else routes.get(target, "bad file descriptor")
            else:
                number = "&" if duplicates else number
                path = normalize_path(target, directory)
                if target.endswith("/"):
                    return f"sh: can't create {target}: Is a directory"
                if target.endswith("/"):
                    return f"sh: can't create {target}: Is a directory"
                is_protected = keeps_files and operator == ">" and "|" not in text
                if is_protected and not path.startswith("/dev/") and self.files.is_file(path):
                    return f"sh: can't create {target}: cannot overwrite existing file"
                route = self._opened(path, operator == ">>", routes["1"], routes["2"])
            if isinstance(route, str):
                return f"sh: can't create {target}: {route}"
            routes.update(dict.fromkeys("12" if number == "&" else number or "1", route))
        out, err = routes.pop("1"), routes.pop("2")
        self.frames.append(
            RedirectFrame(out, err, len(self.inputs), tuple(routes.items()), source, file_input)
        )
        if stdin is not None:
            self.inputs.append(stdin)
        return ""

    def _opened(
        self, path: str, append: bool, out: OutputRoute, err: OutputRoute
    ) -> OutputRoute | str:
        """Open a file for writing, and return its route or an error message."""
        device = {**DEVICES, "/dev/stdout": out, "/dev/stderr": err, "/dev/tty": OUT}.get(path)
        if device is not None:
            return device
        try:
            if self.files.is_directory(path):
                return "Is a directory"
            self.files.write(path, "", append=append)
        except ReadOnly:
            return "Read-only file system"
        except FileNotFoundError:
            self.record_missing(path)
            return "nonexistent directory"
        except PermissionError:
            return "Permission denied"
        return OutputRoute("file", path)

    def restore(self) -> None:
        """Pop the top frame and its input."""
        if len(self.frames) > 1:
            frame = self.frames.pop()
            if frame.source:
                self.descriptors[frame.source] = self.inputs[-1]
            del self.inputs[frame.inputs :]

    def push_frame(self) -> None:
        """Push a frame with the current routes."""
        self.frames.append(self.frames[-1]._replace(inputs=len(self.inputs), source=""))

    def keep_redirections(self) -> None:
        """Make the top frame's redirections permanent, as `exec` does."""
        frame = self.frames.pop()
        self.frames[-1] = self.frames[-1]._replace(
            out=frame.out, err=frame.err, others=frame.others
        )
        if len(self.inputs) > frame.inputs:
            self.inputs[frame.inputs - 1 :] = self.inputs[-1:]

    def capture(self) -> None:
        """Start capturing stdout."""
        route = OutputRoute("capture", f"{self.key}/{len(self.frames)}")
        self.captures[route.path] = ""
        self.push_frame()
        self.frames[-1] = self.frames[-1]._replace(out=route)

    def captured(self) -> str:
        """Stop the innermost capture, and return its text."""
        path = self.frames[-1].out.path
        self.restore()
        return self.captures.pop(path, "")

    def push_stdin(self, text: str) -> None:
        """Push a frame whose stdin is the given text."""
        self.push_frame()
        self.inputs.append(text)

    # Input.

    def _find_stdin(self) -> tuple[Streams, int]:
        """Return the script that holds the current input, and the input's index in its stack."""
        holder, place = self, len(self.inputs) - 1
        while (
            not place and holder.stdin_owner and holder.stdin_place < len(holder.stdin_owner.inputs)
        ):
            holder, place = holder.stdin_owner, holder.stdin_place
        return holder, place

    def get_feed(self) -> str:
        """Return the key of the pipeline stage that writes to the current input, if any."""
        holder, place = self._find_stdin()
        return holder.feeds.get(place, "")

    @property
    def expects_input(self) -> bool:
        """Whether more input may arrive for the current command."""
        holder, place = self._find_stdin()
        return holder.feeds.get(place, "") in self.process.jobs or (holder.live and not place)

    @property
    def reads_client(self) -> bool:
        """Whether stdin currently comes from the session's client, and not from a file or pipe."""
        holder, place = self._find_stdin()
        return not place and holder.is_session

    @property
    def reads_terminal(self) -> bool:
        """Whether stdin currently comes from a terminal."""
        return self.tty and self.reads_client

    @property
    def reads_file(self) -> bool:
        """Whether stdin currently comes from a regular file."""
        holder, place = self._find_stdin()
        return any(frame.file_input == place for frame in holder.frames)

    def append_input(self, place: int, text: str) -> None:
        # Python extends a string in place only if a local variable is its sole reference. Otherwise
        # each piece of a large upload would copy everything before it.
        unread, self.inputs[place] = self.inputs[place], ""
        unread += text
        self.inputs[place] = unread

    def peek_input(self) -> str:
        """Return the input that is available now, without consuming it."""
        holder, place = self._find_stdin()
        return holder.inputs[place]

    def take_all(self) -> str | None:
        """Consume all input, or return None if more may arrive."""
        return None if self.expects_input else self.take_some()

    def take_some(self, size: int | None = None) -> str:
        """Consume the input that is available now, or only its first `size` characters."""
        holder, place = self._find_stdin()
        text = holder.inputs[place]
        holder.inputs[place] = "" if size is None else text[size:]
        return text[:size]

    def take_line(self, delimiter: str = "\n") -> str | None:
        """Consume a line with its newline. Return None if it is incomplete, or "" at EOF."""
        end = self.peek_input().find(delimiter)
        return self.take_all() if end < 0 else self.take_some(end + 1)

    def take_complete_lines(self) -> str:
        """Consume the lines that have arrived in full, or everything at EOF."""
        return self.take_some(self.peek_input().rfind("\n") + 1 if self.expects_input else None)
