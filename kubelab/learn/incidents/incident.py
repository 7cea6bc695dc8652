"""A running incident: a broken cluster, the report from its users, and the rules for a repair."""

from __future__ import annotations

from copy import copy

from kubelab.api.objects import get, name_of
from kubelab.cluster.cluster import Cluster
from kubelab.learn import traces
from kubelab.learn.incidents.scenarios import Scenario
from kubelab.learn.packs.loading.parser import substitute_variables
from kubelab.learn.packs.playing import changes, checks
from kubelab.learn.packs.playing.runner import Runner
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.packs.results.verdicts import CheckFailedError
from kubelab.learn.rendering import Renderable
from kubelab.sim.links import is_user_client

STARS = "★★★"
ALWAYS = "any kubectl command"


class Incident(Renderable):
    """A broken cluster to repair and then pass to `check`.

    The names that the seed produced are attributes too, such as `app` and `other`.

    Attributes:
        cluster: The broken cluster.
        causes: The IDs of the events that count as the root cause.
        earned: The points earned so far, by category.
    """

    def __init__(self, scenario: Scenario, seed: int = 0) -> None:
        vars(self).update(scenario.draw_values(seed))
        self.scenario, self.seed = scenario, seed
        self.item = scenario.load(seed)
        self.number, self.level = scenario.number, scenario.level
        self.id, self.title, self.hints = self.item.id, self.item.title, self.item.hints
        self.said = self.item.text
        stage = Stage(self.item, seed)
        self.cluster: Cluster = stage.cluster
        self.since, self.last, self._before = stage.since, stage.last, stage.before
        self.causes = _find_causes(self.cluster, stage.broke)
        self.earned: dict[str, int] = {}

    def again(self) -> Incident:
        """Return a copy of the incident with its own cluster and no points."""
        fresh = copy(self)
        fresh.cluster, fresh.earned = self.cluster.fork(), {}
        return fresh

    def plain(self) -> str:
        """Describe the incident and how to work on it."""
        tools = f"{ALWAYS}, {self.scenario.also}," if self.scenario.also else ALWAYS
        return (
            f"Incident {self.number} {STARS[: self.level]}  {self.title}\n"
            f"Report: {self.said}\n"
            f"You may use {tools} and all views.\n"
            f'When you are done, run check("{self.id}", c). For help, run hint("{self.id}").'
        )

    def find_failed_check(self, cluster: Cluster) -> checks.CheckResult | None:
        """Run the incident's checks on copies of a cluster, and return the first that fails."""
        results = checks.iter_checks(Runner(cluster, self.item), self._before, explains=False)
        return next((result for result in results if not result.holds), None)

    def require_fair_repair(self, cluster: Cluster) -> None:
        """Raise `CheckFailedError` if the learner injected a fault or bypassed a component."""
        for event in traces.iter_events_after(cluster, self.since):
            detail = event.detail
            if event.target == "faults" and event.verb not in self.scenario.allowed:
                raise CheckFailedError(
                    "your actions", f"a new fault ({event.verb})", "only repairs"
                )
            if not is_user_client(event.actor):
                continue
            if event.target.startswith("etcd"):
                action = f"a {event.verb} sent directly to etcd"
                raise CheckFailedError(
                    "your actions", action, "changes only through the API server"
                )
            is_write = event.verb == "request" and detail.get("method") != "GET"
            if is_write and detail.get("subresource") in ("status", "binding"):
                target = f"{detail['subresource']} of {detail.get('kind')} {detail.get('name')}"
                expected = "it to be written by the responsible component"
                raise CheckFailedError("your actions", f"a manual write to the {target}", expected)

    def list_side_effects(self, cluster: Cluster) -> list[str]:
        """List the unrelated objects that were changed, deleted or restarted during the repair.

        Changes to nodes do not count, because cordoning, tainting and labeling are routine. Nor
        do the restarts of pods on a node that had to be powered on.
        """
        editable = {substitute_variables(name, self.item.names) for name in self.scenario.editable}
        for pod in self._before.moment.list("Pod"):
            node = get(pod, "spec", "nodeName")
            if node and checks.is_powered_off(self._before.cluster, node):
                editable.add(name_of(pod))
        return changes.find_changes(
            self._before.things,
            cluster.moment(),
            lambda key: key[0] == "Node" or key[2] in editable,
        )


def _find_causes(cluster: Cluster, span: range) -> tuple[int, ...]:
    """Return the IDs of the faults and write requests in a span of the trace."""
    causes: list[int] = []
    for event in (cluster.trace[index] for index in span):
        is_write = (event.actor, event.verb) == ("you", "ask") and event.detail["method"] != "GET"
        is_its_request = event.verb == "request" and event.cause in causes
        if event.target == "faults" or is_write or is_its_request:
            causes.append(event.id)
    return tuple(causes)
