"""`c.scheduler`: inspect the scheduler's decisions and extend it with plugins."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import TYPE_CHECKING

from kubelab.api import references
from kubelab.api.helpers.origins import was_bound_before_history
from kubelab.api.objects import Obj, freeze, get, name_of, namespace_of, uid_of
from kubelab.api.references import NameOrObject
from kubelab.control_plane.apiserver.storage.snapshot import Moment
from kubelab.control_plane.scheduler.config.configuration import load_settings, read_configuration
from kubelab.control_plane.scheduler.decision import Decision
from kubelab.control_plane.scheduler.decision_history import DecisionHistory
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.control_plane.scheduler.whatif.decide import (
    WhatIf,
    is_running,
    preview_decision,
    reconfigure,
)
from kubelab.control_plane.scheduler.whatif.rejections import find_all_rejections
from kubelab.sim.interface import arguments
from kubelab.sim.interface.public import PublicApi
from kubelab.sim.interface.results import RecordList
from kubelab.sim.kernel import SECOND
from kubelab.sim.links import get_role

if TYPE_CHECKING:
    from kubelab.cluster.cluster import Cluster
    from kubelab.control_plane.scheduler.framework.interface import Status
    from kubelab.tools.oncall.remedies import Remedy


# How long a change takes to reach the scheduler.
PROPAGATION_SECONDS = 0.2
# How long a new scheduler may take to fill its caches.
START_SECONDS = 5


class SchedulerClient(PublicApi):
    """Inspects and controls a scheduler. Available as `c.scheduler`.

    Example:
        >>> c.scheduler.explain("pod/client").node
        'node-...'
    """

    _internal = ("component", "refusals", "set_scoring")

    def __init__(self, cluster: Cluster, name: str = "scheduler") -> None:
        self._cluster = cluster
        self._name = name

    def _get_pod_key(self, pod: NameOrObject, namespace: str | None) -> str:
        reference = references.resolve_pod(self._cluster.moment(), pod, namespace, running=False)
        return f"{reference.namespace}/{reference.name}"

    def component(self) -> Scheduler:
        """Return the scheduler component, or the leader if there are several replicas."""
        self._refuse_replaced()
        return self._get_process()

    def _refuse_replaced(self) -> None:
        if replacement := self._cluster.world.replacements.get("scheduler"):
            raise ValueError(
                f"{replacement.program.__name__} has replaced the built-in scheduler; use c.why to "
                'see its decisions, or restore the built-in one with c.replace("scheduler", None)'
            )

    def _get_process(self) -> Scheduler:
        """Return the scheduler's process, even if it now runs the user's own class."""
        components = self._cluster.world.components
        scheduler = components[self._name]
        # If there are several replicas, use the leader.
        others = (
            components[name]
            for name in components
            if get_role(name) == self._name and "/" not in name
        )
        scheduler = next((part for part in others if part.leading and not part.stopped), scheduler)
        assert isinstance(scheduler, Scheduler)
        return scheduler

    def _find_pod(self, key: str) -> Obj | None:
        moment, (namespace, _, name) = self._cluster.moment(), key.partition("/")
        return moment.find(moment.row_of("Pod"), name, namespace)

    def _list_histories(self) -> list[DecisionHistory]:
        """Return the records of every replica, and of the additional schedulers in pods."""
        components = self._cluster.world.components
        names = [name for name in components if self._name in (name, get_role(name))]
        return [part.history for name in names if isinstance(part := components[name], Scheduler)]

    def _list_decisions(self, key: str) -> list[Decision]:
        """Return the decisions about the pod that has a name now, or else that had it last."""
        pod = self._find_pod(key)
        uid = uid_of(pod) if pod else None
        decisions = (one for part in self._list_histories() for one in part.list_for_pod(key, uid))
        return sorted(decisions, key=lambda decision: decision.ns)

    def _recall(self, key: str) -> list[Decision]:
        """Return the decisions about every pod that has had a name, for a view of the past."""
        return [one for part in self._list_histories() for one in part.by_pod.get(key, ())]

    def _is_running(self, _: Cluster) -> bool:
        """Return whether the scheduler's caches are filled. This is a `run_until` condition."""
        return is_running(self.component())

    def explain(self, pod: NameOrObject, namespace: str | None = None) -> Decision:
        """Return the scheduler's latest decision about a pod.

        Args:
            pod: The pod, as `web`, `pod/web`, `shop/web` or the object. A workload such as
                `deploy/web` stands for one of its pods, a pending one if there is any.
            namespace: The namespace, if the name does not include one. The default is `default`.

        Returns:
            The decision, with each node's filter results and scores. It displays as a table, and
            has the method `to_pandas`.

        Raises:
            LookupError: The scheduler has not tried to schedule the pod yet, or its decision
                predates the history of a reopened or long-running cluster.

        Example:
            >>> c.scheduler.explain("client").node == c.get("pod/client")["spec"]["nodeName"]
            True
        """
        key = self._get_pod_key(pod, namespace)
        decisions = self._list_decisions(key)
        # A scheduler in a pod keeps deciding after the user has replaced the built-in one.
        if not decisions or decisions[-1] is self._get_process().explain(key):
            self._refuse_replaced()
        if not decisions:
            raise LookupError(self._explain_absence(key))
        return decisions[-1]

    def _explain_absence(self, key: str) -> str:
        """Say why there is no decision about a pod."""
        pod, undecided = self._find_pod(key), f"the scheduler has not decided on pod {key}"
        if pod is None:
            advice = references.suggest_pod(self._cluster.moment(), *key.split("/"))
            return undecided + (advice or "; there is no such pod")
        node = get(pod, "spec", "nodeName")
        if not node:
            return f"{undecided}; if it is new, call c.settle() first"
        if was_bound_before_history(self._cluster.world, pod):
            return (
                f"pod {key} is on {node}, but that decision predates this cluster's history; "
                "create a new pod to see one"
            )
        return (
            f"pod {key} is on {node}, but this scheduler has no record of placing it; a pod also "
            "gets its node from spec.nodeName or from another scheduler"
        )

    def decisions(self, pod: NameOrObject, namespace: str | None = None) -> RecordList[Decision]:
        """Return the scheduler's recent decisions about a pod.

        Args:
            pod: The pod, as `web`, `pod/web`, `shop/web` or the object. A workload such as
                `deploy/web` stands for one of its pods, a pending one if there is any.
            namespace: The namespace, if the name does not include one. The default is `default`.

        Returns:
            The decisions, oldest first. Those about an earlier pod of the same name are left out.

        Example:
            >>> len(c.scheduler.decisions("pod/client"))
            1
        """
        key = self._get_pod_key(pod, namespace)
        decisions = self._list_decisions(key)
        empty = "" if decisions else f"No decisions: {self._explain_absence(key)}."
        return RecordList(decisions, empty or "[]", ("time", "pod", "node", "message"))

    def refusals(
        self, moment: Moment, pod: Obj, names: Iterable[str], ns: int
    ) -> dict[str, list[Status]]:
        """Return every filter that rejects a pod on each of the named nodes at a past moment."""
        scheduler = self._get_process()
        profile = scheduler.profiles.get(get(pod, "spec", "schedulerName", default=""))
        profile = profile or next(iter(scheduler.profiles.values()))
        assumed = {}
        for other in moment.list("Pod"):
            key = f"{namespace_of(other)}/{name_of(other)}"
            known = () if get(other, "spec", "nodeName") else scheduler.decisions.get(key, ())
            placed = [decision.node for decision in known if decision.ns <= ns and decision.node]
            if placed:
                assumed[key] = placed[-1]
        return find_all_rejections(profile, moment, pod, names, assumed)

    def set_scoring(self, words: Iterable[str]) -> None:
        """Apply settings such as `MostAllocated` and `NodeAffinity=5` to every replica."""
        strategy, weights = "", {}
        for word in words:
            name, sign, weight = word.partition("=")
            if not sign:
                strategy = name
            elif weight.isdecimal() and len(weight) < 10:
                weights[name] = int(weight)
            else:
                raise ValueError(
                    f"the weight of {name} must be a non-negative integer, got {weight!r}"
                )
        # Refuse unknown names before any replica changes.
        self.component().settings.with_scoring(strategy, weights)
        components = self._cluster.world.components
        replicas = [name for name in components if get_role(name) == self._name]
        if stopped := [name for name in replicas if components[name].stopped]:
            raise ValueError(f"{stopped[0]} is stopped; start it before you change its scoring")
        for name in replicas:
            self._cluster.act(name, "set_scoring", strategy, Obj(weights))

    def add_plugin(self, plugin: type, weight: int = 1) -> None:
        """Add your own plugin to the scheduler.

        The class needs a method for at least one extension point. `score(self, cycle, node)`
        returns an integer from 0 to 100. `filter(self, cycle, node)` returns None to accept the
        node, or a `Status` to reject it.

        `cycle.pod` has the attributes `name`, `namespace`, `labels` and `requests`. `node` has
        `name`, `labels`, `pods`, `allocatable` and `requested`. Both provide their manifest as
        `obj`. The requests and the allocatable amounts have the attributes `cpu`, in millicores,
        and `memory`, in bytes, as in `node.requested.cpu / node.allocatable.cpu`.

        Args:
            plugin: The plugin class. Its name appears in the scheduler's decisions.
            weight: The factor by which its scores are multiplied.

        Raises:
            TypeError: `plugin` is not a class.
            ValueError: The class has no extension point method, or has a built-in plugin's name.

        Example:
            >>> class PreferNode3:
            ...     def score(self, cycle, node):
            ...         return 100 if node.name == "node-3" else 0
            >>> c.scheduler.add_plugin(PreferNode3, weight=10)
            >>> _ = c.kubectl("run job --image=nginx")
            >>> _ = c.settle()
            >>> c.scheduler.explain("pod/job").node
            'node-3'
        """
        if not isinstance(plugin, type):
            raise TypeError(f"plugin must be a class with a filter or score method, got {plugin!r}")
        weight = arguments.check_integer(weight, "weight", 1)
        self._cluster.act(self._name, "add_plugin", plugin, weight)

    def add(
        self, name: str, config: str | Path | Mapping[str, object] | None = None
    ) -> SchedulerClient:
        """Start another scheduler, for pods that select it with `spec.schedulerName`.

        Args:
            name: The name of the scheduler and, unless `config` defines profiles, of its profile.
            config: A KubeSchedulerConfiguration, as a path, YAML text or a dictionary.

        Returns:
            A client for the new scheduler.

        Raises:
            ValueError: The name is taken or the configuration is invalid.

        Example:
            >>> batch = c.scheduler.add("batch")
        """
        if arguments.validate_text(name, "name", "second") in self._cluster.world.components:
            raise ValueError(f"a component named {name!r} already exists")
        named = {"profiles": [{"schedulerName": name}], **(read_configuration(config) or {})}
        load_settings(freeze(named))
        self._cluster.act(self._name, "add_scheduler", name, freeze(named))
        return SchedulerClient(self._cluster, name)

    def what_if(
        self,
        pod: NameOrObject,
        change: Callable[[Cluster], object] | None = None,
        *,
        weights: dict[str, int] | None = None,
        config: str | Path | Mapping[str, object] | None = None,
        namespace: str | None = None,
    ) -> WhatIf:
        """Compare where a pod would be scheduled with and without a change.

        Both decisions are made on forks. To follow the effects of a change on all pods over time,
        use `Cluster.what_if` instead.

        Args:
            pod: The pod, as `web`, `pod/web`, `shop/web` or the object. A workload such as
                `deploy/web` stands for one of its pods, a pending one if there is any.
            namespace: The namespace, if the name does not include one. The default is `default`.
            change: A function that modifies the fork that it receives.
            weights: New weights for Score plugins, by plugin name.
            config: A different KubeSchedulerConfiguration.

        Returns:
            The two decisions, as `before` and `after`.

        Example:
            >>> result = c.scheduler.what_if("client", lambda c: c.kubectl("cordon node-1 node-2"))
            >>> result.after.node
            'node-3'
        """
        key = self._get_pod_key(pod, namespace)
        if not isinstance(weights, (dict, type(None))):
            raise TypeError(f"weights must be a dict of plugin names and weights, got {weights!r}")
        twins = [self._cluster.fork(), self._cluster.fork()]
        for twin in twins:
            # The scheduler of an imported cluster may still be starting.
            twin.run_until(SchedulerClient(twin, self._name)._is_running, START_SECONDS)
        if change is not None:
            change(twins[1])
            for twin in twins:
                twin.run(PROPAGATION_SECONDS)
        before, after = (SchedulerClient(twin, self._name).component() for twin in twins)
        reconfigure(after, read_configuration(config), weights)
        return WhatIf(preview_decision(before, key), preview_decision(after, key))

    def remedies(self, pod: NameOrObject, namespace: str | None = None) -> RecordList[Remedy]:
        """Find the smallest changes that would let a pending pod be scheduled.

        Args:
            pod: The pod, as `web`, `pod/web`, `shop/web` or the object. A workload such as
                `deploy/web` stands for one of its pods, a pending one if there is any.
            namespace: The namespace, if the name does not include one. The default is `default`.

        Returns:
            Up to three remedies. The value from before your change or the correction of a likely
            slip comes first, and then the cheapest. Each was verified on a fork, and you can apply
            it by calling it with a cluster. The list is empty if the pod already has a node or if
            nothing helps.

        Raises:
            ApiError: The pod does not exist.

        Example:
            >>> c.scheduler.remedies("pod/client")
            []
        """
        from kubelab.explain.health.problems import Problems
        from kubelab.tools.oncall.likely_remedies import LikelyRemedies
        from kubelab.tools.oncall.remedies import MAX_REMEDIES, find_remedies

        namespace, _, name = self._get_pod_key(pod, namespace).partition("/")
        twin = self._cluster.fork()
        pod_object = twin.moment().get("Pod", name, namespace)
        if get(pod_object, "spec", "nodeName"):
            return RecordList(empty=f"Pod {namespace}/{name} already has a node.")
        scheduler = SchedulerClient(twin, self._name)
        twin.run_until(scheduler._is_running, START_SECONDS)
        # The dry runs advance a cluster, which must not be the one whose scheduler is in use.
        server = twin.fork()
        mends = LikelyRemedies(Problems(server)).list_for_pending(pod_object)
        with server.history.batch_run():
            remedies = find_remedies(server, scheduler.component(), pod_object)
        return RecordList([*mends, *remedies][:MAX_REMEDIES], "No remedy was found.")

    def waiting(self) -> dict[str, list[str]]:
        """List the pods that are waiting in the Permit phase.

        Returns:
            For each pod, the plugins that have not allowed it yet.

        Example:
            >>> from kubelab.control_plane.scheduler.framework.interface import wait
            >>> class Approval:
            ...     def permit(self, cycle, node):
            ...         return wait(600)
            >>> c.scheduler.add_plugin(Approval)
            >>> _ = c.kubectl("run job --image=nginx")
            >>> c.run(1)
            >>> c.scheduler.waiting()
            {'default/job': ['Approval']}
        """
        under_way = self.component().binder.in_progress
        return {key: list(one.permits) for key, one in under_way.items() if one.permits}

    def allow(self, pod: NameOrObject, plugin: str, namespace: str | None = None) -> None:
        """Approve a pod that is waiting for a Permit plugin.

        Args:
            pod: The pod, as `web`, `pod/web`, `shop/web` or the object. A workload such as
                `deploy/web` stands for one of its pods, a pending one if there is any.
            namespace: The namespace, if the name does not include one. The default is `default`.
            plugin: The name of the plugin.

        Raises:
            LookupError: The pod is not waiting for that plugin.

        Example:
            >>> from kubelab.control_plane.scheduler.framework.interface import wait
            >>> class Approval:
            ...     def permit(self, cycle, node):
            ...         return wait(600)
            >>> c.scheduler.add_plugin(Approval)
            >>> _ = c.kubectl("run job --image=nginx")
            >>> c.run(1)
            >>> c.scheduler.allow("pod/job", "Approval")
        """
        self._cluster.act(
            self._name, "allow", self._get_waiting_key(pod, plugin, namespace), plugin
        )

    def reject(
        self, pod: NameOrObject, plugin: str, message: str, namespace: str | None = None
    ) -> None:
        """Reject a pod that is waiting for a Permit plugin.

        Args:
            pod: The pod, as `web`, `pod/web`, `shop/web` or the object. A workload such as
                `deploy/web` stands for one of its pods, a pending one if there is any.
            namespace: The namespace, if the name does not include one. The default is `default`.
            plugin: The name of the plugin.
            message: The reason to report.

        Raises:
            LookupError: The pod is not waiting for that plugin.

        Example:
            >>> from kubelab.control_plane.scheduler.framework.interface import wait
            >>> class Approval:
            ...     def permit(self, cycle, node):
            ...         return wait(600)
            >>> c.scheduler.add_plugin(Approval)
            >>> _ = c.kubectl("run job --image=nginx")
            >>> c.run(1)
            >>> c.scheduler.reject("pod/job", "Approval", "not today")
        """
        self._cluster.act(
            self._name, "reject", self._get_waiting_key(pod, plugin, namespace), plugin, message
        )

    def _get_waiting_key(self, pod: NameOrObject, plugin: str, namespace: str | None) -> str:
        key = self._get_pod_key(pod, namespace)
        if plugin not in self.waiting().get(key, ()):
            raise LookupError(f"pod {key} is not waiting for a permit from {plugin!r}")
        return key

    def schedule_one(self, timeout: float = 60) -> Decision | None:
        """Advance the simulation until the scheduler has finished with one more pod.

        Args:
            timeout: How long to wait, in simulated seconds.

        Returns:
            The decision, or None if no pod reached the scheduler.

        Example:
            >>> _ = c.kubectl("scale deployment web --replicas=3")
            >>> c.scheduler.schedule_one().pod
            'default/web-...'
        """
        arguments.validate_number(timeout, "timeout")
        scheduler = self.component()
        before = scheduler.attempts
        cluster = self._cluster
        with cluster.lock:
            end = cluster.history.world.now + round(timeout * SECOND)
            while self.component().attempts == before:
                world = cluster.history.world
                due = (
                    world.next_time()
                    if self.component().expecting
                    else world.get_next_foreground_time()
                )
                if due is None or due > end:
                    return None
                cluster.history.step()
        decision = self.component().last
        cluster.run_until(lambda c: self.component().is_idle(), timeout)
        if decision is None:
            return None
        # The decision may have been reversed since, if a later phase rejected the pod.
        known = self.component().decisions.get(decision.pod, ())
        return next((one for one in reversed(known) if one.ns == decision.ns), decision)
