"""The DaemonSet controller: run one pod on every eligible node.

Each sync decides which nodes should run a pod (`node_predicates.py`) and compares that with the
existing pods. It creates pods on nodes that lack one, deletes them from nodes that are no longer
eligible, and deletes failed pods so that they can be replaced. Each pod is pinned to its node with
node affinity and is bound by the scheduler like any other. A new template is rolled out node by
node: maxUnavailable deletes the old pod first, whereas maxSurge creates the new pod first.

Upstream: pkg/controller/daemon (daemon_controller.go, update.go).
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.controller import subject_of
from kubelab.api.client.informer import index_by_node, index_by_owner
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import (
    Obj,
    annotations_of,
    freeze,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    uid_of,
    with_,
)
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.daemon.node_predicates import (
    NodeEligibility,
    get_target_node_name,
    node_should_run_daemon_pod,
    pin_to_node,
)
from kubelab.control_plane.controllers.daemon.update import (
    DaemonPodPlan,
    NodePods,
    find_surplus_pods,
    plan_max_unavailable_update,
    plan_surge_update,
)
from kubelab.control_plane.controllers.deployment.rolling import resolve_int_or_percent
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import get_node_taints
from kubelab.control_plane.controllers.util import controller_history
from kubelab.control_plane.controllers.util.controller_history import HASH, TEMPLATE_GENERATION
from kubelab.control_plane.controllers.util.controller_ref_manager import (
    claim_objects,
    list_orphans,
)
from kubelab.control_plane.controllers.util.pod_batches import PodBatch, PodBatches
from kubelab.control_plane.controllers.util.pod_owners import PodOwners
from kubelab.control_plane.controllers.util.pods import (
    PodCounts,
    get_ns_until_available,
    get_pod_phase,
    is_terminal,
    is_terminating,
    pod_from_template,
)
from kubelab.control_plane.controllers.util.template_hash import compute_template_hash
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import DecisionReason, Reason

BURST_REPLICAS = 250
BACKOFF_SECONDS, BACKOFF_LIMIT_SECONDS = 1, 15 * 60
GENERATION_LABEL = "pod-template-generation"


class DaemonSetController(PodOwners, PodBatches):
    """Keeps one pod of each DaemonSet on each eligible node."""

    name = "daemonset"
    subject_kind = "DaemonSet"
    account = "daemon-set-controller"
    kind = "apps/v1/DaemonSet"

    def begin(self) -> None:
        self.counts = PodCounts()
        # Each node's eligibility for each DaemonSet, cached until either of them changes.
        self.verdicts: dict[str, dict[str, NodeEligibility]] = {}
        # For each node with failing pods: the backoff before the next deletion, and when it ends.
        self.failed_pod_backoffs: dict[str, tuple[int, int]] = {}
        self.watch_owners()
        self.nodes = self.watch("v1/Node", "on_node")
        self.revisions = self.watch_revisions()
        self.pods = self.watch_pods()
        self.pods.index("node", index_by_node)

    def on_set(self, old: Obj | None, new: Obj | None) -> None:
        super().on_set(old, new)
        if new is None:
            self.verdicts.pop(key_of(old), None)
        elif old is None or old["spec"] != new["spec"]:
            self.verdicts[key_of(new)] = {}

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the affected DaemonSets when a node is added or its labels or taints change.

        A DaemonSet is affected only if it needs a pod on the node, must remove one, or reports
        misscheduled pods. A deleted node is handled when its pods are deleted.
        """
        if new is None:
            for cached in self.verdicts.values():
                cached.pop(name_of(old), None)
            return
        if (
            old is not None
            and labels_of(old) == labels_of(new)
            and get_node_taints(old) == get_node_taints(new)
        ):
            return
        owners = {index_by_owner(pod) for pod in self.pods.get_by_index("node", name_of(new))}
        for item in self.sets:
            self.verdicts.get(key_of(item), {}).pop(name_of(new), None)
            verdict, has_pod = self._get_eligibility(item, new), uid_of(item) in owners
            misplaced = get(item, "status", "numberMisscheduled", default=0)
            if (not verdict.stay or misplaced) if has_pod else verdict.run:
                self.enqueue(key_of(item))

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        for uid in self.counts.apply_change(old, new):
            if uid in self.by_uid:
                self.enqueue(self.by_uid[uid])

    def sync(self, key: str) -> None:
        """Reconcile the pods of one DaemonSet with the eligible nodes."""
        owner = self.sets.get(key)
        if owner is None:
            return
        selector = self.get_selector(owner)
        orphans = list_orphans(self.pods, namespace_of(owner))
        owned = self.pods.get_by_index("owner", uid_of(owner))
        if selector.empty or claim_objects(self, owner, selector, owned, orphans):
            return
        if is_terminating(owner):
            return
        revisions = self.revisions.get_by_index("owner", uid_of(owner))
        orphans = list_orphans(self.revisions, namespace_of(owner))
        if claim_objects(self, owner, selector, revisions, orphans):
            return
        current = controller_history.find_equal_revision(
            revisions, controller_history.build_revision_patch(owner)
        )
        if current is None:
            self._create_revision(owner, controller_history.get_max_revision(revisions) + 1)
            return
        if controller_history.renumber_revision(self, current, revisions):
            return
        revision_hash = labels_of(current)[HASH]
        spots = self._group_pods_by_node(owner)
        desired = sum(spot.verdict.run for spot in spots)
        plan = self._plan_node_changes(owner, spots, revision_hash)
        why_delete: str = DecisionReason.DELETE_DAEMON_PODS
        if any(map(is_terminal, plan.delete)):
            why_delete = "delete-terminated-daemon-pods"
            self.note(over=True)
        if not plan.create and not plan.delete:
            plan = self._plan_rolling_update(owner, spots, revision_hash, desired)
            if plan.delete:
                why_delete = DecisionReason.DELETE_OLD_DAEMON_PODS
                self.note(updates=True)
            live = [f"{name_of(owner)}-{labels_of(pod).get(HASH)}" for pod in owned]
            controller_history.truncate_history(self, owner, revisions, [*live, name_of(current)])
        seen = self.counts.count(uid_of(owner), "ready", "unready")
        self.note(desired=desired, current=seen, act="—")
        if plan.create and plan.delete:
            self.decide("move-daemon-pods", new=len(plan.create), old=len(plan.delete))
        elif plan.create:
            self.decide(DecisionReason.CREATE_DAEMON_PODS, count=len(plan.create))
        elif plan.delete:
            self.decide(why_delete, count=len(plan.delete))
        create = [
            self._build_pod(owner, node, revision_hash) for node in plan.create[:BURST_REPLICAS]
        ]
        self.start(owner, create, plan.delete[:BURST_REPLICAS])

    def _create_revision(self, owner: Obj, number: int) -> None:
        revision_hash = compute_template_hash(
            owner["spec"]["template"], get(owner, "status", "collisionCount")
        )
        labels = {
            **get(owner, "spec", "template", "metadata", "labels", default={}),
            HASH: revision_hash,
        }
        generation = annotations_of(owner).get(TEMPLATE_GENERATION)
        annotations = {TEMPLATE_GENERATION: generation} if generation else {}
        self.decide("save-revision", number=number)
        self.create(
            controller_history.new_controller_revision(
                owner, revision_hash, labels, number, annotations
            ),
            "on_revision_created",
        )

    def on_revision_created(self, response: Response) -> bool:
        """Handle the creation of a ControllerRevision, which fails on a hash collision."""
        return controller_history.handle_name_collision(self, self.sets.get(self.key), response)

    def _group_pods_by_node(self, owner: Obj) -> list[NodePods]:
        """Return every node with its daemon pods, sorted with bound pods first and then by age."""
        groups: dict[str, list[Obj]] = {}
        for pod in self.pods.get_by_index("owner", uid_of(owner)):
            # Ignore a pod that has finished and is being deleted.
            if not (is_terminal(pod) and is_terminating(pod)):
                groups.setdefault(get_target_node_name(pod), []).append(pod)
        for pods in groups.values():
            pods.sort(
                key=lambda pod: (
                    not index_by_node(pod),
                    pod["metadata"]["creationTimestamp"],
                    name_of(pod),
                )
            )
        return [
            NodePods(
                name_of(node), self._get_eligibility(owner, node), groups.get(name_of(node), [])
            )
            for node in self.nodes
        ]

    def _get_eligibility(self, owner: Obj, node: Obj) -> NodeEligibility:
        cached = self.verdicts.setdefault(key_of(owner), {})
        verdict = cached.get(name_of(node))
        if verdict is None:
            verdict = cached[name_of(node)] = node_should_run_daemon_pod(
                owner["spec"]["template"]["spec"], node
            )
        return verdict

    def _plan_node_changes(
        self, owner: Obj, spots: list[NodePods], revision_hash: str
    ) -> DaemonPodPlan:
        """Determine which nodes need a pod and which pods must be deleted."""
        plan = DaemonPodPlan([], [])
        for spot in spots:
            if spot.verdict.run and not spot.pods:
                plan.create.append(spot.node)
            elif spot.verdict.stay:
                self._plan_cleanup(owner, spot, plan, revision_hash)
            else:
                plan.delete.extend(pod for pod in spot.pods if not is_terminating(pod))
        return plan

    def _plan_cleanup(
        self, owner: Obj, spot: NodePods, plan: DaemonPodPlan, revision_hash: str
    ) -> None:
        """Plan the deletion of a node's finished and duplicate pods."""
        running = []
        for pod in spot.pods:
            if is_terminating(pod):
                continue
            if get_pod_phase(pod) == "Failed":
                self._handle_failed_pod(owner, pod, plan)
            elif get_pod_phase(pod) == "Succeeded":
                text = f"Found succeeded daemon pod {key_of(pod)} on node {spot.node}"
                text += ", will try to delete it"
                self.recorder.event(owner, "Normal", "SucceededDaemonPod", text)
                plan.delete.append(pod)
            else:
                running.append(pod)
        if not self._resolve_limit(owner, "maxSurge", 1):
            plan.delete.extend(running[1:])
        elif len(running) > 1:
            plan.delete.extend(
                find_surplus_pods(
                    running, revision_hash, is_ready, lambda pod: self._is_available(owner, pod)
                )
            )
        elif not running and spot.verdict.run:
            # With maxSurge, create the replacement while the previous pod is still terminating.
            plan.create.append(spot.node)

    def _handle_failed_pod(self, owner: Obj, pod: Obj, plan: DaemonPodPlan) -> None:
        """Plan the deletion of a failed pod, subject to the node's backoff."""
        generation = get(owner, "status", "observedGeneration", default=0)
        spot, now = f"{uid_of(owner)}/{generation}/{get_target_node_name(pod)}", self.process.now
        backoff, due = self.failed_pod_backoffs.get(spot, (0, 0))
        if now < due:
            # Requeue after the full backoff, regardless of how much of it has elapsed.
            self.enqueue_after(self.key, backoff)
            node, until_ns = get_target_node_name(pod), max(due, self.queue.delayed[self.key][0])
            self.hold(Reason.FAILED_DAEMON, until_ns=until_ns, slot=spot, node=node)
            self.note(backs_off=True)
            return
        if now - due > 2 * BACKOFF_LIMIT_SECONDS * SECOND:
            backoff = 0
        backoff = min(backoff * 2 or BACKOFF_SECONDS, BACKOFF_LIMIT_SECONDS)
        self.failed_pod_backoffs[spot] = (backoff, now + backoff * SECOND)
        text = f"Found failed daemon pod {key_of(pod)} on node {get_target_node_name(pod)}"
        text += ", will try to kill it"
        self.recorder.event(owner, "Warning", "FailedDaemonPod", text)
        plan.delete.append(pod)

    @staticmethod
    def _resolve_limit(owner: Obj, field: str, desired: int) -> int:
        """Resolve maxSurge or maxUnavailable to a number of pods."""
        rule = get(owner, "spec", "updateStrategy", "rollingUpdate", default={})
        return resolve_int_or_percent(rule.get(field), desired, up=True)

    def _plan_rolling_update(
        self, owner: Obj, spots: list[NodePods], revision_hash: str, desired: int
    ) -> DaemonPodPlan:
        """Plan the next step of a rolling update."""
        if get(owner, "spec", "updateStrategy", "type", default="RollingUpdate") == "OnDelete":
            return DaemonPodPlan([], [])
        relevant = [spot for spot in spots if spot.pods or spot.verdict.run]
        surge = self._resolve_limit(owner, "maxSurge", desired)

        def is_available(pod: Obj) -> bool:
            return self._is_available(owner, pod)

        if surge:
            return plan_surge_update(relevant, revision_hash, surge, desired, is_available)
        limit = self._resolve_limit(owner, "maxUnavailable", desired) or 1
        plan = plan_max_unavailable_update(relevant, revision_hash, limit, is_available)
        pods = [pod for spot in relevant for pod in spot.pods]
        is_outdated = any(
            labels_of(pod).get(HASH) != revision_hash and not is_terminating(pod) for pod in pods
        )
        if is_outdated and not plan.delete:
            on = next((subject_of(pod) for pod in pods if not is_ready(pod)), None)
            least = max(desired - limit, 0)
            self.hold(Reason.MAX_UNAVAILABLE, on=on, least=least, surge=0, unavailable=limit)
        return plan

    def _is_available(self, owner: Obj, pod: Obj) -> bool:
        wait = owner["spec"].get("minReadySeconds", 0)
        remaining_ns = get_ns_until_available(pod, wait, self.process.now)
        if remaining_ns:
            # Requeue after the full minReadySeconds, regardless of how much of it has elapsed.
            self.enqueue_after(self.key, wait)
            until_ns = self.queue.delayed[self.key][0]
            self.hold(Reason.MIN_READY_SECONDS, until_ns=until_ns, seconds=wait)
        return remaining_ns == 0

    def _build_pod(self, owner: Obj, node: str, revision_hash: str) -> Obj:
        labels = {HASH: revision_hash}
        generation = annotations_of(owner).get(TEMPLATE_GENERATION)
        if generation:
            labels[GENERATION_LABEL] = generation
        pod = pod_from_template(owner["spec"]["template"], owner, labels=labels)
        return with_(pod, ("spec",), pin_to_node(pod["spec"], node))  # type: ignore[no-any-return]

    def finish(self, batch: PodBatch) -> None:
        now = self.sets.get(self.key)
        if now is None or uid_of(now) != uid_of(batch.owner):
            return
        status = self.calculate_status(now)
        if status != now.get("status"):
            self.report_status(with_(now, ("status",), status))

    def calculate_status(self, owner: Obj) -> Obj:
        """Calculate the status from the current nodes and pods."""
        revisions = self.revisions.get_by_index("owner", uid_of(owner))
        current = controller_history.find_equal_revision(
            revisions, controller_history.build_revision_patch(owner)
        )
        revision_hash = labels_of(current).get(HASH) if current is not None else None
        desired = scheduled = misplaced = ready = updated = available = 0
        for _, verdict, pods in self._group_pods_by_node(owner):
            if not verdict.run:
                misplaced += bool(pods)
                continue
            desired += 1
            if not pods:
                continue
            scheduled += 1
            ready += is_ready(pods[0])
            available += self._is_available(owner, pods[0])
            updated += labels_of(pods[0]).get(HASH) == revision_hash
        status: dict[str, Any] = {
            "currentNumberScheduled": scheduled,
            "numberMisscheduled": misplaced,
            "desiredNumberScheduled": desired,
            "numberReady": ready,
            "observedGeneration": owner["metadata"].get("generation", 0),
        }
        optional = {
            "updatedNumberScheduled": updated,
            "numberAvailable": available,
            "numberUnavailable": desired - available,
        }
        status |= {name: count for name, count in optional.items() if count}
        collisions = get(owner, "status", "collisionCount")
        if collisions is not None:
            status["collisionCount"] = collisions
        return freeze(status)  # type: ignore[no-any-return]
