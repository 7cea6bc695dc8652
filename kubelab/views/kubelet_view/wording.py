"""The few words beside a process that say what has happened to it, and its command line."""

from __future__ import annotations

import shlex
from collections.abc import Sequence

from kubelab.node.runtime import signals
from kubelab.node.runtime.filesystem.refusals import Cause
from kubelab.views.kubelet_view.attempts import Record

# Each is formatted with the fields of the refusal. Any other cause is left to the log line.
REFUSALS = {
    Cause.READ_ONLY_ROOT: "read-only root filesystem",
    Cause.READ_ONLY_MOUNT: "{mount} is read-only",
    Cause.NOT_PRIVILEGED: "not privileged",
    Cause.FILE_MODE: "user {uid} may not use {subject}",
    Cause.MISSING_CAPABILITY: "lacks {capability}",
    Cause.NOT_ROOT: "needs root",
    Cause.VOLUME_FULL: "{mount} is full",
    Cause.REFUSES_ROOT: "refuses to run as root",
    Cause.DIRECTORY_NOT_EMPTY: "{subject} is not empty",
    Cause.NOT_INITIALIZED: "no database in {subject}",
    Cause.WRONG_OWNER: "does not own {subject}",
    Cause.NOT_FOUND: "{subject}: not found",
    Cause.NOT_ON_PATH: "{subject}: not on PATH",
    Cause.HIDDEN_BY_MOUNT: "hidden by a mount",
    Cause.DIRECTORY: "is a directory",
    Cause.NOT_EXECUTABLE: "not executable",
    Cause.NO_SHEBANG: "no #! line",
    Cause.WINDOWS_LINE_ENDINGS: "Windows line endings",
    Cause.PORT_IN_USE: "port {subject} is in use",
    Cause.MISSING_FILE: "{subject} is missing",
    Cause.MOUNT_MISMATCH: "cannot mount {subject}",
    Cause.IN_BACKGROUND: "left {subject} in the background",
    Cause.INTERNAL_ERROR: "a fault of kubelab",
    Cause.NO_INPUT: "had no input, and exited",
    Cause.MISSING_VARIABLE: "{subject} is not set",
    Cause.REJECTED_FILE: "invalid file",
    Cause.DENIED_BY_RULE: "{rule}",
    Cause.NO_INDEX: "no index file",
    Cause.PLAIN_HTTP: "not an HTTPS port",
    Cause.NEEDS_TLS: "an HTTPS port",
    Cause.OLD_DATA_DIRECTORY: "refuses this mount path",
    Cause.OTHER_VERSION: "data of version {subject}",
    Cause.LOGIN_REFUSED: "login refused",
    Cause.STAND_IN: "stand-in",
    Cause.SKIPPED: "{subject} is not simulated",
    Cause.GUESSED: "guessed from the image's name",
    Cause.UNKNOWN_SITE: "{subject} is not simulated",
    Cause.UNREAD_FILE: "{subject} is not simulated",
    Cause.UNKNOWN_FILE: "{subject} is not simulated",
    Cause.UNKNOWN_NODE_FILE: "{subject} is not simulated",
    Cause.UNKNOWN_OWNER: "the image's owners are not simulated",
    Cause.UNWRITTEN_FILE: "{writer}'s files are not simulated",
    Cause.UNKNOWN_ACCOUNT: "the account {subject} is not simulated",
}
# What the volume at a refusal's `mount` has to do with it.
VOLUME_FAULTS = {
    Cause.HIDDEN_BY_MOUNT: "hides {subject}",
    Cause.NOT_FOUND: "has no {subject}",
    Cause.READ_ONLY_MOUNT: "is read-only",
    Cause.VOLUME_FULL: "is full",
}
SIGNAL_OUTCOMES = {
    signals.HANDLED: "handles {signal}",
    signals.DEFERRED: "{signal} waits for its command",
    signals.IGNORED: "ignores {signal}",
    signals.DROPPED: "no handler for {signal}",
    signals.FATAL: "killed by {signal}",
}


def describe_refusal(refusal: Record | None, table: dict[Cause, str] = REFUSALS) -> str:
    """Name the cause of a refusal, or return an empty string."""
    return table.get(Cause(refusal["cause"]), "").format_map(refusal) if refusal else ""


def describe_signal(record: Record) -> str:
    """Say what a signal has done to the process that received it."""
    words = SIGNAL_OUTCOMES[record["outcome"]].format_map(record)
    return f"{words} from PID {record['sender']}" if record["sender"] else words


def quote_words(words: Sequence[str]) -> str:
    """Join words so that `shlex.split` returns them, with as few quotes as possible."""
    return " ".join(map(_quote, words))


def _quote(word: str) -> str:
    return f'"{word}"' if "'" in word and not set(word) & set('"\\') else shlex.quote(word)


def format_process(argv: Sequence[str]) -> str:
    """Return the command line of a process, on one line."""
    # A server that has set its own title has no separate words any more.
    text = " ".join(argv) if argv and " " in argv[0] else quote_words(argv)
    return " ".join(text.split())
