"""The records in which a container's scripts are stored, each as a JSON array of its fields.

A field has the name of the attribute that it stores. Scripts refer to each other, and to their
compiled code, by position.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.node.programs.logins import Login, PasswordChange
from kubelab.node.programs.shell.language.script import PromptState
from kubelab.node.programs.shell.language.streams import RedirectFrame
from kubelab.node.programs.shell.language.variables import SavedVariable
from kubelab.node.programs.shell.saving.progress import SavedProgress
from kubelab.node.runtime.process_table import ProcessEntry
from kubelab.node.runtime.work import Benchmark
from kubelab.sim.tree import Obj

# The version of the compiler's instructions and of these records. Raise it when either changes in
# form or meaning. Scripts that were stored with another version start again.
COMPILER_VERSION = 1

Headers = tuple[tuple[str, str], ...]


class ScopeValues(NamedTuple):
    """What a nested shell has for itself, other than code."""

    variables: dict[str, str]
    arrays: dict[str, dict[str, str]]
    attributes: dict[str, str]
    exported: dict[str, None]
    hidden: dict[str, None]
    options: dict[str, None]
    aliases: dict[str, str]
    shell: str
    typed: bool
    prompt_state: PromptState | None
    umask: int


class SavedScope(NamedTuple):
    values: ScopeValues
    functions: dict[str, tuple[int, str]]
    traps: dict[str, int]


class SavedCall(NamedTuple):
    """A `CallFrame`. Only that of a nested shell has a `scope`."""

    kind: str
    at: int
    size: int
    frames: int
    depth: int
    variables: dict[str, SavedVariable]
    parameters: list[str] | None
    slots: dict[str, str]
    lists: dict[str, list[str]]
    scope: SavedScope | None


class ShellValues(NamedTuple):
    argv: tuple[str, ...]
    pid: int
    kind: str
    replaced_by: str
    is_interactive: bool
    is_init: bool
    has_outer_pid: bool
    is_replaced: bool
    is_listed: bool


class SavedShell(NamedTuple):
    """A `ShellProcess`."""

    values: ShellValues
    traps: dict[str, int]
    caught: list[int]
    jobs: list[int]


class ScriptValues(NamedTuple):
    """The attributes of a `Script` that are plain data."""

    key: str
    at: int
    status: int
    done: bool
    depth: int
    tested_depth: int | None
    slots: dict[str, str]
    lists: dict[str, list[str]]
    passes: dict[str, int]
    endless: bool
    expanding: dict[str, int]
    before: dict[str, SavedVariable]
    substitution_count: int
    lenient: bool
    # Streams.
    frames: list[RedirectFrame]
    framed: bool
    inputs: list[str]
    descriptors: dict[str, str]
    live: bool
    tty: bool
    is_session: bool
    has_write_error: bool
    # Pipes.
    stages: dict[int, list[str]]
    feeds: dict[int, str]
    sink_place: int
    stdin_place: int
    outlives_reader: bool
    has_lost_reader: bool
    has_broken_pipe: bool
    # Processes and jobs.
    child: int
    parent_pid: int
    shell_pid: int
    fatal_signals: list[tuple[int, str, bool]]
    job_depth: int
    has_fork_bomb: bool
    job_number: int
    source: str
    writers: dict[str, None]
    awaited: dict[str, None]
    awaits_any: bool
    status_key: str
    ended: dict[str, int]
    # What it waits for.
    foreground: tuple[str, ...]
    waiting: bool
    paused: bool
    followed: dict[str, int]
    pending: tuple[str, ...]
    reading: tuple[str, ...]
    unread: tuple[int, bool]
    again: tuple[str, ...]
    spinning: int
    full_slices: int
    wake_ns: int
    deadline: tuple[int, int] | None
    expires: bool


class SavedRequest(NamedTuple):
    """The `SentRequest` that a command waits for."""

    verb: str
    name: str
    more: tuple[str | bool | float | Headers | Login | Benchmark | PasswordChange | None, ...]
    conf: Obj
    tool: str


class SavedScript(NamedTuple):
    """A script or a job. It comes after its `parent`."""

    values: ScriptValues
    code: int
    scope: SavedScope
    calls: list[SavedCall]
    nesting: list[SavedShell]
    heard: list[SavedProgress]
    request: SavedRequest | None
    parent: int | None
    stdin_owner: int | None
    sink: int | None
    helpers: list[int]


class SavedTimer(NamedTuple):
    """The end of a script's sleep. `order` decides between timers that are due together."""

    due_ns: int
    order: int
    key: str
    is_background: bool


class SavedServer(NamedTuple):
    """A program that a script has started.

    Attributes:
        state: Its memory. For the first server, that is the container's `program_state`.
        listener: The port and the response of `nc -l`, which is not a program of the image.
    """

    pid: int
    argv: tuple[str, ...]
    directory: str
    env: dict[str, str]
    entrypoint: str
    started_ns: int
    caller: int | None
    daemon_output: str | None
    state: str | None
    listener: tuple[int, str] | None


class SavedTerminal(NamedTuple):
    """The unfinished input of a container with `stdin: true`."""

    line: str
    lines: list[str]
    delimiter: str | None
    ended: bool
    has_prompted: bool


class SavedToolUse(NamedTuple):
    may_borrow: bool
    borrowed: list[str]
    has_missed: bool
    has_skipped: bool


class SavedProgram(NamedTuple):
    """A container's main script, which is the first of `scripts`, and all that it has started.

    Attributes:
        jobs: The scripts that are running jobs. The others have ended, but jobs refer to them.
        leaking: The keys of the scripts that fill the memory.
        draws: How often the container has read a random device.
    """

    argv: tuple[str, ...]
    scripts: list[SavedScript]
    jobs: list[int]
    servers: list[SavedServer]
    processes: list[ProcessEntry]
    timers: list[SavedTimer]
    busy: dict[str, float]
    leaking: list[str]
    captures: dict[str, str]
    tool_use: SavedToolUse
    terminal: SavedTerminal | None
    partial: str
    has_skipped_program: bool
    draws: int
