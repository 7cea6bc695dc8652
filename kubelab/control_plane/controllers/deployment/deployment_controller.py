"""The Deployment controller: roll out a new pod template without downtime.

A Deployment does not create pods. It creates a ReplicaSet for each template and scales them in
steps: the new one up as far as maxSurge allows, and the old ones down as far as maxUnavailable
allows. It then waits for the ReplicaSets to report that new pods are available. Returning to an
earlier template reuses its ReplicaSet. `rolling.py` calculates the sizes and `progress.py` the
status, and this module sends the resulting requests.

Upstream: pkg/controller/deployment (deployment_controller.go, sync.go, rolling.go, recreate.go).
The rollback annotation of extensions/v1beta1 is not simulated.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client.controller import Controller, subject_of
from kubelab.api.client.informer import index_by_owner
from kubelab.api.client.workqueue import RetryPolicy
from kubelab.api.helpers.revisions import REVISION, get_revision
from kubelab.api.objects import (
    Obj,
    annotations_of,
    controller_of,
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
from kubelab.api.selectors import compile_selector
from kubelab.control_plane.controllers.deployment import progress, rolling
from kubelab.control_plane.controllers.deployment.rolling import (
    DESIRED,
    HASH_LABEL,
    HISTORY,
    MAXIMUM,
    ScaleStep,
)
from kubelab.control_plane.controllers.util import conditions
from kubelab.control_plane.controllers.util.controller_ref_manager import (
    claim_objects,
    index_owners,
    list_orphans,
    make_ownership_filter,
)
from kubelab.control_plane.controllers.util.pod_batches import is_namespace_terminating
from kubelab.control_plane.controllers.util.pods import (
    is_terminal,
    is_terminating,
    new_controller_ref,
)
from kubelab.control_plane.controllers.util.template_hash import compute_template_hash
from kubelab.sim.records.reason_names import DecisionReason, Reason

ANNOTATIONS_TO_SKIP = (
    "kubectl.kubernetes.io/last-applied-configuration",
    REVISION,
    HISTORY,
    DESIRED,
    MAXIMUM,
    "deprecated.deployment.rollback.to",
)


class DeploymentController(Controller):
    """Rolls out Deployments."""

    name = "deployment"
    subject_kind = "Deployment"
    account = "deployment-controller"
    retries = RetryPolicy(times=15)

    def begin(self) -> None:
        self.deployments = self.watch("apps/v1/Deployment", "on_deployment")
        self.sets = self.watch("apps/v1/ReplicaSet", "on_set")
        index_owners(self.sets)
        self.pods = self.watch("v1/Pod", "on_pod", make_ownership_filter("ReplicaSet"))
        index_owners(self.pods)
        self.keys: dict[str, str] = {}
        self.owners: dict[str, str] = {}

    def on_deployment(self, old: Obj | None, new: Obj | None) -> None:
        if new is None:
            self.keys.pop(uid_of(old), None)
            return
        self.keys[uid_of(new)] = key_of(new)
        self.enqueue(key_of(new))

    def on_set(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the owner of a changed ReplicaSet, or the Deployments that could adopt it."""
        for item in (old, new):
            owner = index_by_owner(item) if item is not None else ""
            if owner in self.keys:
                self.enqueue(self.keys[owner])
        if new is None:
            self.owners.pop(uid_of(old), None)
            return
        self.owners[uid_of(new)] = index_by_owner(new)
        if controller_of(new) is None:
            for item in self.deployments.list(namespace_of(new)):
                if compile_selector(item["spec"].get("selector")).matches(labels_of(new)):
                    self.enqueue(key_of(item))

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a Recreate Deployment when a pod ends, because it may be waiting for that pod."""
        if old is None or (new is not None and not is_terminal(new)):
            return
        key = self.keys.get(self.owners.get(index_by_owner(old), ""))
        deployment = self.deployments.get(key) if key else None
        if deployment is not None and not rolling.is_rolling(deployment):
            self.enqueue(key_of(deployment))

    def sync(self, key: str) -> None:
        """Advance one Deployment by one step."""
        deployment = self.deployments.get(key)
        if deployment is None:
            return
        sets = self.sets.get_by_index("owner", uid_of(deployment))
        orphans = list_orphans(self.sets, namespace_of(deployment))
        selector = compile_selector(deployment["spec"].get("selector"))
        if selector.empty or claim_objects(self, deployment, selector, sets, orphans):
            return
        new = rolling.find_new_replica_set(deployment, sets)
        old = [item for item in sets if item is not new]
        desired, seen = rolling.get_desired_replicas(deployment), rolling.get_total_replicas(sets)
        self.note(
            desired=desired,
            current=seen,
            act="—",
            new=name_of(new) if new is not None else "",
            available=sum(
                min(rolling.get_available_replicas(i), rolling.get_desired_replicas(i))
                for i in sets
            ),
        )
        if is_terminating(deployment):
            self._write_status(deployment, self._calculate_status(deployment, sets, new))
        elif self._check_paused_conditions(deployment) or (
            new is not None and self._sync_revision(deployment, new, old)
        ):
            return
        elif deployment["spec"].get("paused") or rolling.is_scaling(deployment, sets):
            self._scale(deployment, old, new)
            if deployment["spec"].get("paused"):
                self.note(paused=True)
                if new is None or rolling.filter_active(old):
                    self.hold(Reason.PAUSED)
                self._cleanup_deployment(deployment, old)
            self._write_status(deployment, self._calculate_status(deployment, sets, new))
        elif rolling.is_rolling(deployment):
            self._rollout_rolling(deployment, old, new)
        else:
            self._rollout_recreate(deployment, old, new)

    def _calculate_status(self, deployment: Obj, sets: list[Obj], new: Obj | None) -> Obj:
        return progress.calculate_status(deployment, sets, new, self.process.now)

    def _check_paused_conditions(self, deployment: Obj) -> bool:
        """Record a pause or resume in the Progressing condition, and return whether it changed."""
        current = progress.get_progressing_condition(deployment)
        reason = current["reason"] if current is not None else ""
        paused = bool(deployment["spec"].get("paused"))
        if progress.get_deadline_seconds(deployment) is None or reason == progress.TIMED_OUT:
            return False
        if paused == (reason == progress.PAUSED):
            return False
        new_reason, text = (
            (progress.PAUSED, "Deployment is paused")
            if paused
            else (progress.RESUMED, "Deployment is resumed")
        )
        self.decide("pause-rollout" if paused else "resume-rollout")
        self._set_progressing_condition(deployment, "Unknown", new_reason, text)
        return True

    def _set_progressing_condition(
        self, deployment: Obj, status: str, reason: str, text: str, revision: str = ""
    ) -> None:
        new = progress.new_condition("Progressing", status, reason, text, self.process.now)
        updated_conditions = conditions.set_condition(conditions.get_conditions(deployment), new)
        changed = with_(deployment, ("status", "conditions"), updated_conditions)
        if revision:
            changed = with_(changed, ("metadata", "annotations", REVISION), revision)
        self.update_status(changed)

    def _sync_revision(self, deployment: Obj, new: Obj, old: list[Obj]) -> bool:
        """Update the new ReplicaSet's annotations and the Deployment's revision.

        Return True if this required a write.
        """
        revision = max((get_revision(item) for item in old), default=0) + 1
        marked = self._with_new_annotations(deployment, new, revision, exists=True)
        wait = deployment["spec"].get("minReadySeconds", 0)
        if wait != new["spec"].get("minReadySeconds", 0):
            marked = with_(marked, ("spec", "minReadySeconds"), wait)
        if marked is not new:
            number = annotations_of(marked)[REVISION]
            self.decide("mark-revision", name=name_of(new), number=number)
            if get_revision(marked) > get_revision(new) > 0:
                self.note(rolls_back=True)
            self.update(marked)
            return True
        text = annotations_of(new).get(REVISION, "")
        missing = progress.get_progressing_condition(deployment) is None
        if missing and progress.get_deadline_seconds(deployment) is not None:
            self.decide("find-replica-set", name=name_of(new))
            message = f'Found new replica set "{name_of(new)}"'
            self._set_progressing_condition(deployment, "True", progress.FOUND, message, text)
            return True
        if annotations_of(deployment).get(REVISION) != text:
            self.decide("record-revision", number=text)
            self.update_status(with_(deployment, ("metadata", "annotations", REVISION), text))
            return True
        return False

    def _with_new_annotations(
        self, deployment: Obj, item: Obj, revision: int, *, exists: bool
    ) -> Obj:
        """Return a ReplicaSet with the annotations that the new ReplicaSet should have."""
        before = annotations_of(item)
        annotations = dict(before)
        annotations |= {
            k: v for k, v in annotations_of(deployment).items() if k not in ANNOTATIONS_TO_SKIP
        }
        if get_revision(item) < revision:
            if REVISION in before:
                history = [text for text in before.get(HISTORY, "").split(",") if text]
                annotations[HISTORY] = ",".join([*history, before[REVISION]])
            annotations[REVISION] = str(revision)
        if not exists:
            annotations |= self._get_replicas_annotations(deployment)
        return (
            item if annotations == before else with_(item, ("metadata", "annotations"), annotations)
        )

    @staticmethod
    def _get_replicas_annotations(deployment: Obj) -> dict[str, str]:
        desired = rolling.get_desired_replicas(deployment)
        return {
            DESIRED: str(desired),
            MAXIMUM: str(desired + rolling.resolve_fenceposts(deployment)[0]),
        }

    def _rollout_rolling(self, deployment: Obj, old: list[Obj], new: Obj | None) -> None:
        """Perform a RollingUpdate step: scale the new ReplicaSet up, or else the old ones down."""
        if new is None:
            self._create_replica_set(deployment, old)
            return
        sets = [*old, new]
        step = rolling.reconcile_new_replica_set(deployment, sets, new)
        steps = [step] if step else rolling.reconcile_old_replica_sets(deployment, old, new)
        if not steps and rolling.filter_active(old):
            surge, unavailable = rolling.resolve_fenceposts(deployment)
            least = rolling.get_desired_replicas(deployment) - unavailable
            self.hold(
                Reason.MAX_UNAVAILABLE,
                on=subject_of(new),
                least=least,
                surge=surge,
                unavailable=unavailable,
            )
        self._apply_steps(deployment, sets, steps)
        self._sync_rollout_status(deployment, old, new, moved=bool(steps))

    def _rollout_recreate(self, deployment: Obj, old: list[Obj], new: Obj | None) -> None:
        """Scale the old ReplicaSets to 0, then scale up the new one once their pods are gone."""
        steps = [
            ScaleStep(name_of(item), rolling.get_desired_replicas(item), 0)
            for item in rolling.filter_active(old)
        ]
        old_pods = (pod for item in old for pod in self.pods.get_by_index("owner", uid_of(item)))
        running = next((pod for pod in old_pods if not is_terminal(pod)), None)
        if running and not steps:
            self.hold(Reason.RECREATE, on=subject_of(running))
        if not steps and not running:
            if new is None:
                self._create_replica_set(deployment, old)
                return
            step = rolling.reconcile_new_replica_set(deployment, [*old, new], new)
            steps = [step] if step else []
        elif not steps:
            self.decide("wait-to-recreate")
        self._apply_steps(deployment, [*old, new] if new is not None else old, steps)
        self._sync_rollout_status(deployment, old, new, moved=bool(steps))

    def _sync_rollout_status(
        self, deployment: Obj, old: list[Obj], new: Obj | None, *, moved: bool
    ) -> None:
        """Update the rollout status, and clean up old ReplicaSets if the rollout is complete."""
        sets = [*old, new] if new is not None else old
        status = progress.calculate_rollout_status(deployment, sets, new, self.process.now)
        if not moved and progress.is_complete(deployment, deployment.get("status") or Obj()):
            self._cleanup_deployment(deployment, old)
        self._write_status(deployment, status)

    def _write_status(self, deployment: Obj, status: Obj) -> None:
        if status != deployment.get("status"):
            self.report_status(with_(deployment, ("status",), status))
            return
        seconds = progress.get_seconds_until_deadline(deployment, status, self.process.now)
        if seconds is not None:
            self.enqueue_after(self.key, seconds)
            condition = progress.get_progressing_condition(deployment)
            if condition and condition["reason"] not in (progress.COMPLETE, progress.PAUSED):
                limit = progress.get_deadline_seconds(deployment)
                self.hold(Reason.PROGRESS_DEADLINE, seconds, seconds=limit)

    def _scale(self, deployment: Obj, old: list[Obj], new: Obj | None) -> None:
        """Resize the ReplicaSets without advancing the rollout, after scaling or while paused."""
        desired = rolling.get_desired_replicas(deployment)
        sets = [*old, new] if new is not None else old
        only = rolling.find_active_or_latest(new, old)
        if only is not None:
            steps = [ScaleStep(name_of(only), rolling.get_desired_replicas(only), desired)]
            steps = [step for step in steps if step.before != step.after]
        elif rolling.is_saturated(deployment, new):
            steps = [
                ScaleStep(name_of(item), rolling.get_desired_replicas(item), 0)
                for item in rolling.filter_active(old)
            ]
        elif rolling.is_rolling(deployment):
            steps = rolling.scale_proportionally(deployment, old, new)
        else:
            steps = []
        self._apply_steps(deployment, sets, steps)

    def _create_replica_set(self, deployment: Obj, old: list[Obj]) -> None:
        """Create the ReplicaSet for the Deployment's current template."""
        spec = deployment["spec"]
        pod_hash = compute_template_hash(
            spec["template"], get(deployment, "status", "collisionCount")
        )
        revision = max((get_revision(item) for item in old), default=0) + 1
        template = with_(spec["template"], ("metadata", "labels", HASH_LABEL), pod_hash)
        size = rolling.new_replica_set_size(deployment, old, 0)
        body: dict[str, Any] = {
            "apiVersion": "apps/v1",
            "kind": "ReplicaSet",
            "metadata": {
                "name": f"{name_of(deployment)}-{pod_hash}",
                "namespace": namespace_of(deployment),
                "labels": template["metadata"]["labels"],
                "ownerReferences": [new_controller_ref(deployment)],
            },
            "spec": {
                "replicas": size,
                "selector": with_(spec["selector"], ("matchLabels", HASH_LABEL), pod_hash),
                "template": template,
            },
        }
        if spec.get("minReadySeconds"):
            body["spec"]["minReadySeconds"] = spec["minReadySeconds"]
        replica_set = self._with_new_annotations(deployment, freeze(body), revision, exists=False)
        self.note(new=name_of(replica_set))
        if revision > get_revision(deployment):
            self.decide(DecisionReason.CREATE_REPLICA_SET, name=name_of(replica_set), size=size)
        else:
            self.decide(DecisionReason.REPLACE_REPLICA_SET, name=name_of(replica_set), size=size)
        self.create(
            replica_set, "on_replica_set_created", name_of(replica_set), size, str(revision)
        )

    def on_replica_set_created(
        self, response: Response, name: str, size: int, revision: str
    ) -> bool:
        """Handle the response to creating a ReplicaSet."""
        deployment = self.deployments.get(self.key)
        if deployment is None:
            return True
        if response.ok:
            if size:
                text = f"Scaled up replica set {name} from 0 to {size}"
                self.recorder.event(deployment, "Normal", "ScalingReplicaSet", text)
            text = f'Created new replica set "{name}"'
            if progress.get_deadline_seconds(deployment) is not None:
                self._set_progressing_condition(
                    deployment, "True", progress.CREATED, text, revision
                )
            else:
                path = ("metadata", "annotations", REVISION)
                self.update_status(with_(deployment, path, revision))
            return True
        if response.status == 409:
            # Another template has the same hash. Incrementing collisionCount changes the name.
            count = get(deployment, "status", "collisionCount", default=0) + 1
            self.update_status(with_(deployment, ("status", "collisionCount"), count))
            return True
        if is_namespace_terminating(response):
            return True
        text = f'Failed to create new replica set "{name}": {response.message}'
        self.recorder.event(deployment, "Warning", progress.CREATE_ERROR, text)
        self._set_progressing_condition(deployment, "False", progress.CREATE_ERROR, text)
        return False

    def _apply_steps(self, deployment: Obj, sets: list[Obj], steps: list[ScaleStep]) -> None:
        """Update the ReplicaSets with their new sizes."""
        by_name = {name_of(item): item for item in sets}
        for step in steps:
            reason, limits = self._get_step_reason(deployment, sets, step)
            if step is steps[0]:
                self.note(**limits)
            self.decide(reason, name=step.name, before=step.before, after=step.after, **limits)
            item = by_name[step.name]
            annotations = {**annotations_of(item), **self._get_replicas_annotations(deployment)}
            changed = with_(item, ("metadata", "annotations"), annotations)
            if step.before != step.after:
                changed = with_(changed, ("spec", "replicas"), step.after)
            elif annotations == annotations_of(item):
                continue
            self.update(changed, "on_replica_set_scaled", step)
        if len(steps) > 1:
            self.decide(
                DecisionReason.SCALE_SEVERAL,
                steps=", ".join(f"{s.name} {s.before} → {s.after}" for s in steps),
            )

    @staticmethod
    def _get_step_reason(
        deployment: Obj, sets: list[Obj], step: ScaleStep
    ) -> tuple[str, dict[str, int]]:
        """Return the reason for a step, and the limits of the rolling update that shape it."""
        if rolling.is_scaling(deployment, sets):
            return DecisionReason.SCALE_REPLICA_SET, {}
        others = any(
            rolling.get_desired_replicas(item) for item in sets if name_of(item) != step.name
        )
        desired = rolling.get_desired_replicas(deployment)
        # Without a surge, the old ReplicaSet shrinks while the new one is still empty.
        makes_room = not step.up and step.after < desired
        if makes_room and not rolling.is_rolling(deployment):
            return DecisionReason.SCALE_DOWN_TO_RECREATE, {"recreates": True}
        if not (others or makes_room) or not rolling.is_rolling(deployment):
            return DecisionReason.SCALE_REPLICA_SET, {}
        surge, unavailable = rolling.resolve_fenceposts(deployment)
        if step.up:
            return DecisionReason.SCALE_UP_BY_SURGE, {"surge": True, "most": desired + surge}
        ready = sum(get(item, "status", "availableReplicas", default=0) for item in sets)
        least = desired - unavailable
        limits = {
            "retired": True,
            "available": ready,
            "least": least,
            "unavailable": ready <= least,
        }
        return (
            DecisionReason.SCALE_DOWN_UNAVAILABLE
            if ready <= least
            else DecisionReason.SCALE_DOWN_OLD,
            limits,
        )

    def on_replica_set_scaled(self, response: Response, step: ScaleStep) -> None:
        """Record an Event after a ReplicaSet has been scaled."""
        deployment = self.deployments.get(self.key)
        if deployment is None or not response.ok or step.before == step.after:
            return
        direction = "up" if step.up else "down"
        text = f"Scaled {direction} replica set {step.name} from {step.before} to {step.after}"
        self.recorder.event(deployment, "Normal", "ScalingReplicaSet", text)

    def _cleanup_deployment(self, deployment: Obj, old: list[Obj]) -> None:
        """Delete the old ReplicaSets beyond the revision history limit."""
        for item in rolling.find_expired_replica_sets(deployment, old):
            self.decide("delete-old-replica-set", name=name_of(item))
            self.delete("apps/v1/ReplicaSet", namespace_of(item), name_of(item))
