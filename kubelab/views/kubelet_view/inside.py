"""Describe the inside of a container: its image, processes, ports, probes and hooks."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import TypedDict

from kubelab.api.objects import Obj, get
from kubelab.explain.health import refusals
from kubelab.explain.readers.transitions import get_container
from kubelab.network.kernel import ANY_PORT
from kubelab.node.kubelet.prober.targets import InvalidPortError, resolve_container_port
from kubelab.node.runtime import signals
from kubelab.node.runtime.filesystem.refusals import Cause, get_request_key, is_limit
from kubelab.node.runtime.process_table import HOOK, MAIN, PROCESSES_KEY, RecordedProcess
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold
from kubelab.views.core.drawing.evidence import Fact, cite
from kubelab.views.kubelet_view.attempts import Attempt, Noted, Record, find_refusal
from kubelab.views.kubelet_view.life import ContainerRow
from kubelab.views.kubelet_view.wording import (
    VOLUME_FAULTS,
    describe_refusal,
    describe_signal,
    format_process,
    quote_words,
)

PROBES = ("startup", "liveness", "readiness")
# A longer command line is cut off, because not even the side panel has room for it.
MAX_COMMAND_LENGTH = 600


class Process(TypedDict):
    """A process, or the command that failed to become the main one, which has the PID 0."""

    pid: int
    title: str
    depth: int
    command: str
    note: str
    is_alive: bool
    has_failed: bool
    ports: list[str]


class Check(TypedDict):
    """A probe or a hook. A probe has its latest results, and its count toward the threshold."""

    name: str
    command: str
    # The port that it connects to, unless it runs a command or asks another host.
    port: str
    note: str
    has_failed: bool
    results: list[bool]
    count: str


class Contact(TypedDict):
    """A start, a probe, a hook or a signal. `source` and `target` are the keys of pieces."""

    container: str
    source: str
    target: str
    words: str
    event: int
    has_failed: bool
    # Whether it still decides the container's state, and whether it is one of the step's messages.
    is_pending: bool
    travels: bool
    # Whether only a step that is about it should show it.
    is_routine: bool
    sender: Fact
    receiver: Fact


class Image(TypedDict):
    """What an image would run, and which of its settings the pod has replaced."""

    is_known: bool
    settings: dict[str, str]
    replaced: list[str]


class Inside(TypedDict):
    """What is known about the inside of one container."""

    image: Image | None
    user: str
    processes: list[Process]
    checks: list[Check]
    contacts: list[Contact]
    log: str
    # The mount path of the volume that has made it fail, and how.
    blame: list[str]


def format_port(protocol: str, number: int) -> str:
    if number == ANY_PORT:
        return "any port"
    return f":{number}" if protocol == "TCP" else f":{number}/{protocol.lower()}"


def _name_user(uid: int) -> str:
    return f"as user {uid}" if uid else "as root"


class InsideReader:
    """Describes a pod's containers from their attempts. `mask` hides the values of Secrets."""

    def __init__(
        self,
        attempts: Mapping[str, Attempt],
        events: Mapping[int, Event],
        mask: Callable[[str], str],
    ) -> None:
        self.attempts, self.events, self.mask = attempts, events, mask

    def describe(self, row: ContainerRow, spec: Obj, *, is_replaced: bool = False) -> Inside:
        """Describe a container's latest attempt, or the one that this has replaced."""
        inside = Inside(image=None, user="", processes=[], checks=[], contacts=[], log="", blame=[])
        attempt = self.attempts.get(row["name"])
        if attempt and is_replaced:
            attempt = attempt.previous
        if attempt:
            self._add_processes(inside, attempt, row, spec)
            self._add_hook(inside, attempt, spec)
        for name in PROBES:
            if f"{name}Probe" in spec and row["created"] is not None:
                self._add_probe(inside, row, name, spec)
        return inside

    def is_stand_in(self, container: str) -> bool:
        """Check whether a stand-in is a container's main process."""
        return container in self.attempts and _is_stand_in(self.attempts[container])

    def describe_limit(self, hold: Hold, pod: Obj) -> str:
        """Say what kubelab does not know or simulate, if a container's failure may rest on that."""
        attempt = self.attempts.get(hold.values.get("container", ""))
        refusal = hold.values.get("refusal")
        if attempt and hold.reason in (Reason.PROBE_FAILS, Reason.FAILURE_THRESHOLD):
            spec = get_container(pod, attempt.name)
            refusal = _find_probe_refusal(attempt, spec, hold.values["probe"])
        elif attempt and hold.reason == Reason.CRASH_BACK_OFF:
            refusal = attempt.refusal
        return (
            self.mask(refusals.describe_refusal(refusal)) if refusal and is_limit(refusal) else ""
        )

    def _format(self, argv: Sequence[str], join: Callable[[Sequence[str]], str]) -> str:
        # Quoting could change a value so that the mask no longer finds it.
        return " ".join(join([self.mask(word) for word in argv]).split())[:MAX_COMMAND_LENGTH]

    def _add_processes(
        self, inside: Inside, attempt: Attempt, row: ContainerRow, spec: Obj
    ) -> None:
        name, creation, refusal = attempt.name, attempt.creation, attempt.refusal
        inside["image"] = self._describe_image(attempt, spec)
        table = {pid: one for pid, (one, _) in attempt.ended.items()}
        table |= {pid: one for (_, pid), one in attempt.living.items()}
        uid = table[attempt.main_pid].uid if attempt.main_pid in table else creation["uid"]
        inside["user"], inside["log"] = _name_user(uid), self.mask(attempt.last_line)
        for pid, depth in _iter_tree(table, attempt.main_pid):
            note, has_failed = _describe_fate(attempt, pid, table[pid], uid, spec)
            is_alive = pid not in attempt.ended
            inside["processes"].append(
                Process(
                    pid=pid,
                    title=f"PID {pid}",
                    depth=depth,
                    command=self._format(table[pid].argv, format_process),
                    note=self.mask(note),
                    is_alive=is_alive,
                    has_failed=has_failed,
                    ports=[format_port(*one) for one in table[pid].ports if is_alive],
                )
            )
        if event := attempt.failed_start:
            inside["processes"].append(self._describe_failed_start(attempt, spec))
            target, receiver = f"process/{name}/0", cite(event, "container")
            contact = _make_contact(event, receiver, target, "start", has_failed=True)
            inside["contacts"].append(contact)
        elif attempt.start and attempt.start.event.verb == "start_container":
            contact = _reach_process(attempt.start, "start")
            # A first start has a step of its own, but a restart is told by its status report.
            contact["is_routine"] = attempt.previous is None
            inside["contacts"].append(contact)
        for pid, signal in attempt.signals.items():
            record = signal.record
            # The kernel sends the signal of an OOM kill.
            is_sent = signal.event.target.startswith("runtime/") and not row["is_oom"]
            if is_sent and not record["sender"] and pid in table:
                is_pending = pid not in attempt.ended
                contact = _reach_process(signal, record["signal"])
                contact["has_failed"] = record["outcome"] != signals.HANDLED
                contact["is_pending"] = is_pending or record["signal"] == "SIGKILL"
                inside["contacts"].append(contact)
        if (
            refusal
            and refusal.get("mount")
            and any(one["has_failed"] for one in inside["processes"])
        ):
            if words := describe_refusal(refusal, VOLUME_FAULTS):
                inside["blame"] = [refusal["mount"], self.mask(words)]

    def _describe_image(self, attempt: Attempt, spec: Obj) -> Image:
        creation = attempt.creation
        settings = {
            "ENTRYPOINT": self._format(creation["entrypoint"], quote_words),
            "CMD": self._format(creation["cmd"], quote_words),
            "USER": creation["user"] or "",
        }
        is_replaced = {
            "ENTRYPOINT": spec.get("command"),
            "CMD": spec.get("command") or spec.get("args"),
            "USER": settings["USER"].isdecimal() and int(settings["USER"]) != creation["uid"],
        }
        settings = {name: text for name, text in settings.items() if text}
        replaced = [name for name in settings if is_replaced[name]]
        return Image(is_known=creation["knows_command"], settings=settings, replaced=replaced)

    def _describe_failed_start(self, attempt: Attempt, spec: Obj) -> Process:
        creation, args = attempt.creation, spec.get("args") or ()
        argv = [*creation["entrypoint"], *(args or creation["cmd"])]
        if spec.get("command"):
            argv = [*spec["command"], *args]
        note = describe_refusal(attempt.refusal) or ("cannot start" if argv else "no command")
        if argv:
            note = note.removeprefix(f"{argv[0]}: ")
        return Process(
            pid=0,
            title="",
            depth=0,
            command=self._format(argv, quote_words),
            note=self.mask(note),
            is_alive=False,
            has_failed=True,
            ports=[],
        )

    def _describe_check(self, name: str, handler: Obj, spec: Obj) -> Check:
        check = Check(
            name=name, command="", port="", note="", has_failed=False, results=[], count=""
        )
        action = handler.get("httpGet") or handler.get("tcpSocket") or handler.get("grpc")
        if action:
            try:
                port = format_port("TCP", resolve_container_port(action.get("port"), spec))
                check["port"] = "" if action.get("host") else port
            except InvalidPortError:
                port, check["note"] = f":{action.get('port')}", "no port has this name"
            verb = (
                "GET" if "httpGet" in handler else "connect" if "tcpSocket" in handler else "gRPC"
            )
            path = self.mask(action.get("path", ""))
            check["command"] = f"{verb} {action.get('host', '')}{port}{path}"
        elif "sleep" in handler:
            check["command"] = f"waits {get(handler, 'sleep', 'seconds')} s"
        else:
            check["command"] = self._format(get(handler, "exec", "command") or (), quote_words)
        return check

    def _add_probe(self, inside: Inside, row: ContainerRow, name: str, spec: Obj) -> None:
        check = self._describe_check(name, spec[f"{name}Probe"], spec)
        inside["checks"].append(check)
        ticks = [one for one in row["ticks"].get(name, ()) if one["event"] > row["created"]]
        if not ticks:
            return
        last, event = ticks[-1], self.events[ticks[-1]["event"]]
        check["results"], check["has_failed"] = [one["good"] for one in ticks], not last["good"]
        if not last["good"]:
            if 0 < last["row"] <= last["threshold"]:
                check["count"] = f"{last['row']} of {last['threshold']}"
            if event.verb == "probe_timeout":
                check["note"] = "timed out"
            elif event.verb == "cri_answered" and (end := self.events.get(event.cause or 0)):
                check["note"] = self._describe_failure(end, row["name"])
            elif check["port"] and (attempt := self.attempts.get(row["name"])):
                refusal = _find_probe_refusal(attempt, spec, name)
                check["note"] = self.mask(describe_refusal(refusal))
        target = f"check/{row['name']}/{name}"
        contact = _make_contact(
            event, cite(event, "container"), target, name, has_failed=not last["good"]
        )
        contact["is_routine"] = last["good"]
        inside["contacts"].append(contact)

    def _add_hook(self, inside: Inside, attempt: Attempt, spec: Obj) -> None:
        if attempt.hook is None:
            return
        event, place, record = attempt.hook
        name = record["name"]
        check = self._describe_check(name, get(spec, "lifecycle", name, default=Obj()), spec)
        if attempt.hook_end:
            check["note"] = self._describe_failure(attempt.hook_end, attempt.name)
            check["has_failed"] = bool(check["note"])
        target = f"check/{attempt.name}/{name}"
        running = [
            pid for (_, pid), one in attempt.living.items() if one.origin == HOOK and not one.parent
        ]
        if running:
            target = f"process/{attempt.name}/{running[-1]}"
        else:
            inside["checks"].append(check)
        receiver = cite(event, "hooks", place, "container")
        contact = _make_contact(event, receiver, target, name, has_failed=check["has_failed"])
        contact["is_pending"] |= bool(running)
        inside["contacts"].append(contact)

    def _describe_failure(self, end: Event, container: str) -> str:
        """Say why a probe's or a hook's command has failed in an event, if it has."""
        code = end.detail.get("exit_code")
        if code == 0:
            return ""
        refusal = describe_refusal(find_refusal(end, end.detail.get("pod", ""), container))
        output = self.mask(str(end.detail.get("output", ""))).strip().rpartition("\n")[2]
        return self.mask(refusal) or output or (f"exit code {code}" if code else "")


def _is_stand_in(attempt: Attempt) -> bool:
    gap = attempt.gaps.get(attempt.main_pid)
    return gap is not None and gap["cause"] == Cause.STAND_IN


def _find_probe_refusal(attempt: Attempt, spec: Obj, kind: str) -> Record | None:
    probe, refusal = spec.get(f"{kind}Probe") or Obj(), None
    if "exec" in probe:
        return attempt.probe_refusals.get(())
    if action := probe.get("httpGet"):
        with suppress(InvalidPortError):
            port = resolve_container_port(action.get("port"), spec)
            refusal = attempt.probe_refusals.get(get_request_key(port, action.get("path", "")))
    gap = next(reversed(attempt.gaps.values()), None)
    has_ports = any(one.ports for one in attempt.living.values())
    return refusals.choose_probe_cause(refusal, gap, has_ports=has_ports)


def _iter_tree(table: Mapping[int, RecordedProcess], main: int) -> Iterator[tuple[int, int]]:
    """Yield each PID with its depth, after its parent. The main process adopts orphans."""
    children: dict[int, list[int]] = {}
    for pid in sorted(table, reverse=True):
        parent = table[pid].parent
        if parent and parent not in table:
            parent = main if main in table else 0
        children.setdefault(parent, []).append(pid)
    stack = [(pid, 0) for pid in children.get(0, ())]
    while stack:
        pid, depth = stack.pop()
        yield pid, depth
        stack += [(child, depth + 1) for child in children.get(pid, ())]


def _describe_fate(
    attempt: Attempt, pid: int, process: RecordedProcess, uid: int, spec: Obj
) -> tuple[str, bool]:
    """Return the note beside a process, and whether it tells of a failure."""
    signal = attempt.signals[pid].record if pid in attempt.signals else None
    if pid in attempt.ended:
        code = attempt.ended[pid][1]["code"]
        if pid != attempt.main_pid:
            return "ended with it", False
        if signal and signal["outcome"] == signals.FATAL:
            return describe_signal(signal), True
        ending = f"exited after {signal['signal']}" if signal else "exited"
        return describe_refusal(attempt.refusal) or ending, bool(code)
    if signal:
        return describe_signal(signal), signal["outcome"] != signals.HANDLED
    if process.origin != MAIN and not process.parent:
        return process.origin, False
    if pid in attempt.gaps and not (pid == attempt.main_pid and _is_stand_in(attempt)):
        return describe_refusal(attempt.gaps[pid]), False
    if pid != attempt.main_pid:
        return "" if process.uid == uid else _name_user(process.uid), False
    if spec.get("command"):
        return "your command", False
    if spec.get("args"):
        return "image + your args" if attempt.creation["entrypoint"] else "your args", False
    return "", False


def _reach_process(noted: Noted, words: str) -> Contact:
    event, place, record = noted
    target = f"process/{record['container']}/{record['pid']}"
    return _make_contact(event, cite(event, PROCESSES_KEY, place, "container"), target, words)


def _make_contact(
    event: Event, receiver: Fact, target: str, words: str, *, has_failed: bool = False
) -> Contact:
    return Contact(
        container=receiver["value"],
        source=event.target.partition("/")[0],
        target=target,
        words=words,
        event=event.id,
        has_failed=has_failed,
        is_pending=has_failed,
        travels=False,
        is_routine=False,
        sender=cite(event, "target"),
        receiver=receiver,
    )
