"""Why the kubelet, the kernel or a program has refused what a container tried to do.

An error message rarely names the setting behind it, so whatever refuses also records the cause in
the current event. A program may carry on after a refusal, and only its last one is kept.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from enum import StrEnum, auto

from kubelab.api.objects import Obj, freeze
from kubelab.sim.kernel import Component

# The key of an event's list of refusals. Each has `pod`, `container`, `cause` and `subject`.
REFUSALS_KEY = "refusals"
# In `Container.refusals`, the key of the container's own command.
MAIN_COMMAND: tuple[str, ...] = ()


class Cause(StrEnum):
    """The cause of a refusal. The comments name its subject, and then its further values."""

    # The image, and `user`. The kubelet refuses these under `runAsNonRoot`.
    ROOT_IMAGE = "root-image"
    NAMED_USER = "named-user"
    ROOT_USER = "root-user"
    # A path, and for a volume `mount`.
    READ_ONLY_ROOT = "read-only-root"
    READ_ONLY_MOUNT = "read-only-mount"
    NOT_PRIVILEGED = "not-privileged"
    # The path whose mode denies access, and `uid`, `owner` and `mode`.
    FILE_MODE = "file-mode"
    # A path or an operation, and `uid` and `capability`. Only root can use a capability.
    MISSING_CAPABILITY = "missing-capability"
    NOT_ROOT = "not-root"
    # A path, and `mount` and `size_bytes`.
    VOLUME_FULL = "volume-full"
    # The file or the buffer that did not fit, and `limit_bytes`.
    MEMORY_LIMIT = "memory-limit"
    # The program, which does not run as root.
    REFUSES_ROOT = "refuses-root"
    # A database's data directory. It holds other files (`names`), has no database although the
    # entrypoint that creates one was skipped, or belongs to another user (`uid` and `owner`).
    DIRECTORY_NOT_EMPTY = "directory-not-empty"
    NOT_INITIALIZED = "not-initialized"
    WRONG_OWNER = "wrong-owner"
    # The command that cannot be executed, and the other fields of its `StartFailure`.
    NOT_FOUND = "not-found"
    NOT_ON_PATH = "not-on-path"
    HIDDEN_BY_MOUNT = "hidden-by-mount"
    DIRECTORY = "directory"
    NOT_EXECUTABLE = "not-executable"
    NO_SHEBANG = "no-shebang"
    WINDOWS_LINE_ENDINGS = "windows-line-endings"
    # The port, `protocol`, and as `holder` the pod's other container that listens on it, if any.
    PORT_IN_USE = "port-in-use"
    # The environment variable that is not set.
    MISSING_VARIABLE = "missing-variable"
    # The script or configuration file that a program was told to read. For a file that is missing
    # from a hostPath, this cause and others have `node` and `node_path`.
    MISSING_FILE = "missing-file"
    # A file from a ConfigMap or a Secret, and the `program` that finds it invalid.
    REJECTED_FILE = "rejected-file"
    # The path of a mount, and whether that `is_directory` in the image.
    MOUNT_MISMATCH = "mount-mismatch"
    # Nothing is refused in these two, but the container ends at once with code 0. The program
    # that was still running, or the shell that had nothing to read.
    IN_BACKGROUND = "in-background"
    NO_INPUT = "no-input"
    # The program in whose simulation kubelab has a bug.
    INTERNAL_ERROR = "internal-error"
    # The path of a probe's request. A `deny` rule (`rule`) has matched it, it leads to a directory
    # without an index file (`path`), or its scheme is not the one that a `port` serves.
    DENIED_BY_RULE = "denied-by-rule"
    NO_INDEX = "no-index"
    PLAIN_HTTP = "plain-http"
    NEEDS_TLS = "needs-tls"
    # The data directory of earlier versions of PostgreSQL.
    OLD_DATA_DIRECTORY = "old-data-directory"
    # The version of PostgreSQL that has created the data, and the server's own `version`.
    OTHER_VERSION = "other-version"
    # What a database's refusal is about, a true value under its `LoginFault`, and for
    # an ignored password its `variable` and the `statement` that changes it.
    LOGIN_REFUSED = "login-refused"
    # The rest are kubelab's own limits (see `gaps.py`). A program that a stand-in has replaced, a
    # command that was not run, and an image whose program is guessed from its name.
    STAND_IN = "stand-in"
    SKIPPED = "skipped"
    GUESSED = "guessed"
    # A path that a real program would read, that a real image or node may have, whose real owner
    # is unknown, or that the real program of the container `writer` may write.
    UNREAD_FILE = "unread-file"
    UNKNOWN_FILE = "unknown-file"
    UNKNOWN_NODE_FILE = "unknown-node-file"
    UNKNOWN_OWNER = "unknown-owner"
    UNWRITTEN_FILE = "unwritten-file"
    # A user or a group.
    UNKNOWN_ACCOUNT = "unknown-account"
    # A name on the internet.
    UNKNOWN_SITE = "unknown-site"
    # A type of volume.
    UNKNOWN_STORAGE = "unknown-storage"
    # An image that is treated as missing, although its registry may have it.
    UNKNOWN_IMAGE = "unknown-image"


class LoginFault(StrEnum):
    """Why a database has refused a login. "Ignored" means that only its variables have it."""

    IGNORED_PASSWORD = auto()
    IGNORED_USER = auto()
    IGNORED_DATABASE = auto()
    # The server's password is the one from its disk, from `ALTER USER`, or from its start.
    FIRST_PASSWORD = auto()
    ALTERED_PASSWORD = auto()
    WRONG_PASSWORD = auto()
    WHITESPACE = auto()
    NO_PASSWORD = auto()
    NEEDLESS_PASSWORD = auto()
    UNKNOWN_USER = auto()
    UNKNOWN_DATABASE = auto()
    AUTH_SOURCE = auto()
    OTHER_PROTOCOL = auto()


# The causes for which the manifest may work on a real cluster.
LIMITS = (
    Cause.STAND_IN, Cause.SKIPPED, Cause.GUESSED, Cause.UNREAD_FILE, Cause.UNKNOWN_FILE,
    Cause.UNKNOWN_NODE_FILE, Cause.UNKNOWN_OWNER, Cause.UNWRITTEN_FILE, Cause.UNKNOWN_ACCOUNT,
    Cause.UNKNOWN_SITE, Cause.UNKNOWN_STORAGE, Cause.UNKNOWN_IMAGE,
)  # fmt: skip


def is_limit(refusal: Mapping[str, object] | None) -> bool:
    """Check whether a refusal rests on something that kubelab does not know or simulate."""
    return refusal is not None and refusal["cause"] in LIMITS


def get_request_key(port: int, path: str) -> tuple[str, ...]:
    """Return the key of an HTTP probe in `Container.refusals`."""
    return "GET", str(port), path.lstrip("/")


def record_refusal(
    component: Component, pod: str, container: str, cause: Cause, subject: str, **values: object
) -> None:
    """Record a refusal in the current event. `pod` is `namespace/name`."""
    if not component.world.current:
        return
    others = [
        row
        for row in component.world.detail.get(REFUSALS_KEY, ())
        if (row["pod"], row["container"]) != (pod, container)
    ]
    row = {"pod": pod, "container": container, "cause": cause.value, "subject": subject, **values}
    component.note(**{REFUSALS_KEY: [*others, row]})


def get_decisive_refusal(component: Component, pod: str, container: str) -> Obj | None:
    """Return a container's refusal in the current event, unless it has carried on since."""
    for row in component.world.detail.get(REFUSALS_KEY, ()) if component.world.current else ():
        if (row["pod"], row["container"]) == (pod, container) and not row.get("is_passed"):
            refusal: Obj = freeze(row)
            return refusal
    return None


def _find_row(component: Component, pod: str, container: str) -> dict[str, object]:
    rows = component.world.detail.get(REFUSALS_KEY, ()) if component.world.current else ()
    return next((row for row in rows if (row["pod"], row["container"]) == (pod, container)), {})


def ignore_refusal(component: Component, pod: str, container: str, status: int) -> None:
    """Record that a script goes on after a command's failure, without having tested it."""
    _find_row(component, pod, container)["ignored_status"] = status


def review_refusal(component: Component, pod: str, container: str, words: Sequence[str]) -> None:
    """Pass a refusal if it was ignored or a test follows, unless the words have its `$?`."""
    row = _find_row(component, pod, container)
    status = row.pop("ignored_status", None)
    if (status or words[0] in ("[", "test")) and str(status) not in words:
        row["is_passed"] = True


def pass_refusal(component: Component, pod: str, container: str) -> None:
    """Record that a container has gone on to other work, so that its refusal explains no exit."""
    _find_row(component, pod, container)["is_passed"] = True
