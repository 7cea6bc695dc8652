"""The graph of an app, as plain data."""

from __future__ import annotations

from collections.abc import Collection
from typing import NamedTuple

from kubelab.api.helpers.links.table import TEMPLATES
from kubelab.sim.records.reasons import Subject

# The kinds of box that are no stored object: a load's clients, and a name that leads nowhere.
CLIENTS, HOST = "load", "host"
ROUTE_KINDS = ("Ingress", "HTTPRoute")
MAX_WORKLOADS = 12


class Box(NamedTuple):
    """A workload with its Services and claims, a route, a Service without pods, or some clients.

    Attributes:
        status: What a user would look up first, such as `2 of 3 Ready`.
        is_failing: Whether that status is a symptom.
        mark: A few words for the finding whose cause lies here, if there is one.
    """

    subject: Subject
    title: str
    status: str
    services: tuple[str, ...] = ()
    claims: tuple[str, ...] = ()
    is_failing: bool = False
    mark: str = ""


class Arrow(NamedTuple):
    """A call from one box to another.

    Attributes:
        label: The path or the variable that names the target.
        was_sent: Whether requests were recorded. Otherwise the target is only named.
        failure: A few words, if a load's requests or a test connection fail along it.
        is_origin: Whether the failure begins here, and is not only passed on.
        is_own: Whether the source's program has made the call, and not a command typed in its pod.
    """

    source: Subject
    target: Subject
    label: str = ""
    was_sent: bool = False
    failure: str = ""
    is_origin: bool = False
    is_own: bool = False


class AppGraph(NamedTuple):
    """The apps of a cluster at one moment.

    Attributes:
        findings: The texts of the checkup's findings, apart from the quiet ones.
        doubts: A clause for each refused login or failed test connection without a finding.
        omitted: The number of boxes that were left out.
        has_load: Whether a load is sending requests.
    """

    boxes: tuple[Box, ...] = ()
    arrows: tuple[Arrow, ...] = ()
    findings: tuple[str, ...] = ()
    doubts: tuple[str, ...] = ()
    omitted: int = 0
    has_load: bool = False

    @property
    def has_failing_program(self) -> bool:
        """Whether a call that an app really makes fails, which no policy can have intended."""
        return any(one.is_own and one.failure for one in self.arrows)

    def keep(self, subjects: Collection[Subject]) -> AppGraph:
        """Return the part of the graph that has only some boxes."""
        boxes = tuple(one for one in self.boxes if one.subject in subjects)
        arrows = (one for one in self.arrows if one.source in subjects and one.target in subjects)
        omitted = self.omitted + len(self.boxes) - len(boxes)
        return self._replace(boxes=boxes, arrows=tuple(arrows), omitted=omitted)

    def narrow(self, namespace: str) -> AppGraph:
        """Return the boxes of one namespace, with those that they call or are called by."""
        own = {one.subject for one in self.boxes if one.subject.key.startswith(f"{namespace}/")}
        pairs = ({one.source, one.target} for one in self.arrows)
        return self.keep(own.union(*(one for one in pairs if one & own)))._replace(omitted=0)

    def rank_boxes(self, first: Collection[Subject] = ()) -> list[Subject]:
        """List the boxes by their distance from a failure, or else from the clients."""
        ranked = dict.fromkeys(one.subject for one in self.boxes if one.mark)
        for arrow in self.arrows:
            ranked |= dict.fromkeys((arrow.source, arrow.target) if arrow.failure else ())
        ranked |= dict.fromkeys(
            one.subject for one in self.boxes if one.is_failing or one.subject in first
        )
        ranked |= dict.fromkeys(one.subject for one in self.boxes if one.subject.kind == CLIENTS)
        neighbors: dict[Subject, list[Subject]] = {}
        for arrow in sorted(self.arrows, key=lambda one: not one.was_sent):
            neighbors.setdefault(arrow.source, []).append(arrow.target)
            neighbors.setdefault(arrow.target, []).append(arrow.source)
        queue = list(ranked)
        for subject in queue:
            new = dict.fromkeys(one for one in neighbors.get(subject, ()) if one not in ranked)
            ranked |= new
            queue += new
        return list(ranked | dict.fromkeys(neighbors) | {one.subject: None for one in self.boxes})

    def trim(self) -> AppGraph:
        """Keep at most `MAX_WORKLOADS` workloads, around the findings."""
        ranked = self.rank_boxes()
        workloads = [one for one in ranked if one.kind in TEMPLATES]
        others = [one for one in ranked if one.kind not in TEMPLATES]
        return self.keep({*workloads[:MAX_WORKLOADS], *others[: MAX_WORKLOADS // 2]})
