"""The logs of components, which are derived from the trace when they are read.

A log consists of the events that a component handled, without its heartbeats and other routine
work. The logbook picks them out of the trace when a log is read, and before old history is
discarded, so that a log outlasts the trace. An event becomes text only when it is shown.

Upstream: the formats of klog and, for etcd, zap. Most of the sentences are kubelab's narration.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache

from kubelab.sim.interface.tables import format_printable
from kubelab.sim.links import get_role
from kubelab.sim.times import format_micro_timestamp, to_datetime
from kubelab.sim.trace import Event, Trace, describe_event

MAX_ENTRIES = 1000
# Routine events, which are logged only if something goes wrong.
UNLOGGED_VERBS = (
    "answered",
    "cri_answered",
    "elect",
    "follow",
    "login",
    "login_input",
    "login_reply",
    "logout",
    "page",
    "probe",
    "program_timer",
    "received",
    "relist",
    "reload",
    "renew_lease",
    "report_node",
    "requeue",
    "response",
    "refetch",
    "shell",
    "watched",
)
# The parts of the simulation that are not programs of the cluster.
ROLES_WITHOUT_LOGS = (
    "clock", "door", "faults", "internet", "kernel", "kubelets", "load", "network", "outside",
    "resolver", "tools", "you",
)  # fmt: skip
ERROR_FIELDS = frozenset(
    ("error", "failed", "fatal", "mistake", "panic", "timed_out", "unanswered", "unreadable")
)
ETCD_FIELDS = frozenset(("role", "compacted", "installed", "snapshot_to", "alarm"))
ETCD_VERBS = ("start", "member_add", "member_remove", "member_promote", "snapshot", "defragment")
CLIENT_FIELDS = frozenset(
    ("bound", "ignored", "before", "reloaded", "listed", "notices", "volume_errors")
)
SLOW_FSYNC_MS = 100
IDLE_ACTS = ("", "—")


def _is_failure(event: Event) -> bool:
    detail = event.detail
    code = detail.get("code")
    # Controllers expect missing objects and conflicts.
    if isinstance(code, int) and code >= 400 and code not in (404, 409):
        return True
    return not ERROR_FIELDS.isdisjoint(detail) and any(map(detail.get, ERROR_FIELDS))


def _is_logged_by_etcd(event: Event) -> bool:
    is_slow = event.verb == "fsync" and event.detail.get("took_ms", 0) >= SLOW_FSYNC_MS
    return is_slow or event.verb in ETCD_VERBS or not ETCD_FIELDS.isdisjoint(event.detail)


def _is_logged_by_apiserver(event: Event) -> bool:
    detail = event.detail
    if "stores" in detail and "kind" in detail:
        return detail["kind"] not in ("Lease", "Event") and detail.get("subresource") != "status"
    return event.verb == "start" or "lost" in detail or "connected" in detail


def _is_logged_by_client(event: Event) -> bool:
    detail = event.detail
    if "holder" in detail:
        return False
    if "act" in detail or "controller" in detail:
        return detail.get("act", "") not in IDLE_ACTS
    if event.verb in ("flush", "flush_unschedulable"):
        return bool(detail.get("ready"))
    return event.verb not in UNLOGGED_VERBS or not CLIENT_FIELDS.isdisjoint(detail)


@lru_cache(maxsize=4096)
def get_log_filter(component: str) -> Callable[[Event], bool] | None:
    """Return the test for what a component logs besides failures, or None if it has no log."""
    role = get_role(component)
    filters = {"etcd": _is_logged_by_etcd, "apiserver": _is_logged_by_apiserver}
    return None if role in ROLES_WITHOUT_LOGS else filters.get(role, _is_logged_by_client)


class Logbook:
    """The latest logged events of each component."""

    def __init__(self) -> None:
        self.entries: dict[str, tuple[Event, ...]] = {}
        # The number of events that have been examined.
        self.seen = 0

    def update(self, trace: Trace) -> None:
        """Add the events that have happened since the last update."""
        added: dict[str, list[Event]] = {}
        for event in trace.iter_recent(len(trace) - self.seen):
            is_logged = get_log_filter(event.target)
            if is_logged is not None and (is_logged(event) or _is_failure(event)):
                newest = added.setdefault(event.target, [])
                # A stopped component cannot log the messages that it misses.
                if len(newest) < MAX_ENTRIES and event.detail.get("refused") is not True:
                    newest.append(event)
        for name, newest in added.items():
            self.entries[name] = (*self.entries.get(name, ()), *reversed(newest))[-MAX_ENTRIES:]
        self.seen = len(trace)

    def retain(self, components: Iterable[str]) -> None:
        """Forget the logs of all other components."""
        self.entries = {name: self.entries[name] for name in components if name in self.entries}

    def read(self, trace: Trace, component: str) -> tuple[Event, ...]:
        """Return a component's logged events, oldest first."""
        self.update(trace)
        return self.entries.get(component, ())


def format_klog(ns: int, level: str, source: str, text: str) -> str:
    return f"{level}{to_datetime(ns):%m%d %H:%M:%S.%f}       1 {source}] {text}"


def format_entries(
    events: Iterable[Event], tell: Callable[[Event], str] = describe_event
) -> Iterator[tuple[int, str]]:
    """Yield the time and text of each log line, in the format of the component's program."""
    for event in events:
        ns, role, detail = event.ns, get_role(event.target), event.detail
        text, has_failed = format_printable(" ".join(tell(event).split())), _is_failure(event)
        if role == "etcd":
            level = "warn" if has_failed or event.verb == "fsync" else "info"
            fields = {"level": level, "ts": format_micro_timestamp(ns), "msg": text}
            yield ns, json.dumps(fields, ensure_ascii=False, separators=(",", ":"))
            continue
        yield from ((ns, notice) for notice in detail.get("notices", ()))
        # Users search for this line, so it has upstream's wording.
        if role == "kube-proxy" and detail.get("full") and "mode" in detail:
            yield ns, format_klog(ns, "I", "server_linux.go:1", f'"Using {detail["mode"]} Proxier"')
            if warning := detail.get("mode_warning"):
                yield ns, format_klog(ns, "E", "server_linux.go:1", f'"{warning}"')
        yield ns, format_klog(ns, "E" if has_failed else "I", "kubelab.go:1", text)
