"""Record what a learner does to a task's cluster in the workbench, and repeat it.

Each action is a JSON list. `["step", EVENTS, TIME]` lets time pass, `["skip", …]` repeats a skip of
heartbeats, `["probe", …]` starts a lookup or a request, and `["answer", TEXT]` gives an answer. The
others are the inputs of a `Journal`.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator

from kubelab.api.objects import EMPTY
from kubelab.cluster.cluster import Cluster
from kubelab.practice.stage import Stage
from kubelab.practice.task_terminal import restrict_to_learner
from kubelab.sim import time_skip
from kubelab.sim.history import EventLimitReached, ExternalInput
from kubelab.sim.kernel import EPOCH_NS
from kubelab.terminal.commands import STAND_INS
from kubelab.terminal.session import TerminalSession
from kubelab.views.core.controls.journal import Journal

# The commands behind the controls that look up names and send traffic.
TRAFFIC_VERBS = ("resolve", "send_requests", "load", "set_rate", "stop_load")
# What Step starts, without a command, in the DNS and traffic views.
PROBE_VERBS = ("resolve", "curl", "connect")
MAX_REPLAY_EVENTS = 500_000


def step_to(cluster: Cluster, events: int, time: int) -> None:
    """Repeat the steps of a view, up to a time.

    The number of events differs between releases. It only decides where to stop among the events
    that are due at exactly that time.
    """
    world, end = cluster.world, EPOCH_NS + time
    while (due := world.next_time()) is not None and due <= end:
        if due == end and len(cluster.trace) >= events:
            break
        cluster.step(1)
    world.now = max(world.now, end)


def _is_probe(one: ExternalInput) -> bool:
    return (
        one.target.startswith("tools/")
        and one.verb in PROBE_VERBS
        and all(value is EMPTY or isinstance(value, str | int) for value in one.args)
    )


class TaskJournal(Journal):
    """The journal of a task's cluster, whose terminal has only the learner's commands."""

    def __init__(self, stage: Stage) -> None:
        super().__init__(stage.cluster)
        self.stage = stage
        self.session = self._open_terminal()
        self._first_input = len(self.cluster.history.inputs)
        self.install()

    def _open_terminal(self) -> TerminalSession:
        session = TerminalSession(self.cluster)
        session.copy_files(self.stage.read_handouts())
        reason = "is not allowed in this challenge"
        restrict_to_learner(session, (*TRAFFIC_VERBS, *self.stage.item.allowed), reason)
        # A built image can run Python, which replaying a hand-in must never do.
        session.disable_commands(STAND_INS, reason)
        session.commands["answer"] = self._set_answer
        return session

    def _set_answer(self, args: list[str], stdin: str) -> tuple[str, int]:
        self.stage.runner.answer = " ".join(args)
        return "", 0

    def start_over(self) -> None:
        """Return the same cluster object, and its terminal, to the start of the task."""
        self.start_from(self.stage.before.cluster.fork())
        self.session = self._open_terminal()
        self.screen = self.last_command = self.last_output = self.stage.runner.answer = ""

    @property
    def has_outside_changes(self) -> bool:
        """Whether something other than a command, such as a cell, has changed the cluster."""
        starts = [self._first_input, *(entry.end.inputs for entry in self.entries)]
        inputs = self.cluster.history.inputs
        ends = [*(entry.start.inputs for entry in self.entries), len(inputs)]
        others = (index for gap in map(range, starts, ends) for index in gap)
        return any(self.has_changes(n, n + 1) and not _is_probe(inputs[n]) for n in others)

    def list_actions(self) -> tuple[str, ...]:
        """Return the actions that lead from the start to the present, without the undone ones."""
        self.forget_rewound()
        actions: list[list[object]] = []
        first = self._first_input
        for entry in self.entries:
            actions += self._iter_view_inputs(first, entry.start.inputs)
            actions.append(["step", entry.start.events, entry.start.ns - EPOCH_NS])
            actions.append([entry.kind, entry.text])
            first = entry.end.inputs
        actions += self._iter_view_inputs(first, None)
        if len(self.cluster.trace) > self.stage.since:
            actions.append(["step", len(self.cluster.trace), self.cluster.world.now - EPOCH_NS])
        if self.stage.runner.answer:
            actions.append(["answer", self.stage.runner.answer])
        return tuple(map(json.dumps, actions))

    def _iter_view_inputs(self, first: int, end: int | None) -> Iterator[list[object]]:
        for one in self.cluster.history.inputs[first:end]:
            if one.target == time_skip.NAME:
                yield ["step", one.position, one.now - EPOCH_NS]
                yield ["skip", one.verb, *one.args]
            elif _is_probe(one):
                yield ["step", one.position, one.now - EPOCH_NS]
                arguments = [None if value is EMPTY else value for value in one.args]
                yield ["probe", one.target.removeprefix("tools/"), one.verb, *arguments]

    def repeat(self, actions: Iterable[str]) -> None:
        """Repeat recorded actions. Raises ValueError if they are damaged or take too long."""
        history = self.cluster.history
        history.end = len(self.cluster.trace) + MAX_REPLAY_EVENTS
        try:
            for action in actions:
                self._repeat_action(json.loads(action))
        except EventLimitReached:
            raise ValueError(f"a replay is limited to {MAX_REPLAY_EVENTS:,} events") from None
        except (TypeError, LookupError, json.JSONDecodeError):
            raise ValueError("the recorded actions of a challenge are damaged") from None
        finally:
            history.end = float("inf")

    def _repeat_action(self, action: object) -> None:
        match action:
            case ["step", int(events), int(time)]:
                step_to(self.cluster, events, time)
            case ["skip", "lapse" | "skip_heartbeats" as verb, *times]:
                self.cluster.history.inject(time_skip.NAME, verb, *(int(str(t)) for t in times))
            case ["probe", str(node), str(verb), *values] if verb in PROBE_VERBS:
                arguments = [EMPTY if value is None else value for value in values]
                self.cluster.history.inject(f"tools/{node}", verb, *arguments)
            case ["answer", str(answer)]:
                self.stage.runner.answer = answer
            case [str(kind), str() | None as text]:
                self.perform(kind, text)
            case _:
                raise TypeError(action)
