"""The disruption controller: calculate how many pods may currently be evicted.

For each PodDisruptionBudget, it compares the number of healthy selected pods with the required
number, and allows the difference to be disrupted. The API server's eviction subresource decrements
that allowance and records the pod in `status.disruptedPods` until its deletion is observed, so two
evictions never use the same allowance. If a pod has the DisruptionTarget condition but is still not
deleted after two minutes, the condition is reset.

A percentage or `maxUnavailable` refers to the size of the pods' controllers. The controller watches
the built-in ones, and reads the scale subresource of a custom resource in each sync.

Upstream: pkg/controller/disruption/disruption.go.
"""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from kubelab.api import kinds
from kubelab.api.client.controller import DEFINITION, Controller, subject_of
from kubelab.api.client.informer import Informer
from kubelab.api.helpers.status_conditions import get_condition, is_ready
from kubelab.api.objects import (
    EMPTY,
    Obj,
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
from kubelab.api.rest import Response, build_url
from kubelab.api.selectors import compile_selector
from kubelab.control_plane.controllers.deployment.rolling import (
    get_desired_replicas,
    resolve_int_or_percent,
)
from kubelab.control_plane.controllers.util import conditions
from kubelab.control_plane.controllers.util.pods import is_terminal, is_terminating
from kubelab.sim.kernel import SECOND, parse_timestamp
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

# How long to wait for a pod's deletion after an eviction or a DisruptionTarget condition.
DELETION_TIMEOUT_SECONDS = 120
STALE_KEY_PREFIX = "stale "
DISRUPTION_TARGET = "DisruptionTarget"
CONTROLLERS = (
    "apps/v1/Deployment",
    "apps/v1/ReplicaSet",
    "apps/v1/StatefulSet",
    "v1/ReplicationController",
)
UNMANAGED = (
    "Pods selected by this PodDisruptionBudget (selector: {selector}) were found to be unmanaged. "
    "As a result, the status of the PDB cannot be calculated correctly, which may result in "
    'undefined behavior. To account for these pods please set ".spec.minAvailable" field of the '
    "PDB to an integer value."
)


class DisruptionController(Controller):
    """Maintains the status of each PodDisruptionBudget."""

    name = "disruption"
    subject_kind = "PodDisruptionBudget"
    account = "disruption-controller"

    def begin(self) -> None:
        # Budgets whose status cannot be calculated. They repeat their warning on every pod change.
        self.failing_budgets: dict[str, None] = {}
        self.budgets = self.watch("policy/v1/PodDisruptionBudget", "on_budget")
        self.owners = {kind: self.watch(kind) for kind in CONTROLLERS}
        self.pods = self.watch("v1/Pod", "on_pod")

    def event_source(self) -> str:
        return "controllermanager"

    def on_budget(self, old: Obj | None, new: Obj | None) -> None:
        if new is not None:
            self.enqueue(key_of(new))
        elif old is not None:
            self.failing_budgets.pop(key_of(old), None)

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the budgets that select a changed pod."""
        pod = new if new is not None else old
        assert pod is not None
        if new is not None and _is_disruption_target(new):
            self.enqueue_after(STALE_KEY_PREFIX + key_of(new), self._get_seconds_until_stale(new))
        budgets = self.budgets.list(namespace_of(pod)) if self.budgets.store else ()
        if not budgets:
            return
        same = (
            old is not None
            and new is not None
            and _get_budget_inputs(old) == _get_budget_inputs(new)
        )
        if same and len(budgets) < 2 and not self.failing_budgets:
            return
        matching = []
        for budget in budgets:
            selector = compile_selector(budget["spec"].get("selector"))
            if any(item is not None and selector.matches(labels_of(item)) for item in (old, new)):
                matching.append(name_of(budget))
                if not same or key_of(budget) in self.failing_budgets:
                    self.enqueue(key_of(budget))
        if len(matching) > 1:
            text = f'Pod "{namespace_of(pod)}"/"{name_of(pod)}" matches multiple '
            text += f'PodDisruptionBudgets.  Chose "{matching[0]}" arbitrarily.'
            self.recorder.event(pod, "Warning", "MultiplePodDisruptionBudgets", text)

    def _get_seconds_until_stale(self, pod: Obj) -> float:
        """Return the seconds until a pod's DisruptionTarget condition becomes stale."""
        since = parse_timestamp(get_condition(pod, DISRUPTION_TARGET)["lastTransitionTime"])
        return max(0.0, (since + DELETION_TIMEOUT_SECONDS * SECOND - self.process.now) / SECOND)

    def _sync_stale_disruption(self, key: str) -> None:
        """Reset the DisruptionTarget condition of a pod that was never deleted."""
        pod = self.pods.get(key)
        if pod is None or not _is_disruption_target(pod):
            return
        if remaining := self._get_seconds_until_stale(pod):
            self.enqueue_after(self.key, remaining)
            return
        self.decide("clear-disruption-target")
        now = self.process.timestamp
        cleared = freeze({"type": DISRUPTION_TARGET, "status": "False", "lastTransitionTime": now})
        updated = [
            cleared if item["type"] == DISRUPTION_TARGET else item
            for item in conditions.get_conditions(pod)
        ]
        self.update_status(with_(pod, ("status", "conditions"), updated))

    def get_subject(self) -> Subject:
        if self.key.startswith(STALE_KEY_PREFIX):
            return Subject("Pod", self.key.removeprefix(STALE_KEY_PREFIX))
        return super().get_subject()

    def sync(self, key: str) -> None:
        """Update the status of one budget, or reset one stale DisruptionTarget condition."""
        if key.startswith(STALE_KEY_PREFIX):
            self._sync_stale_disruption(key.removeprefix(STALE_KEY_PREFIX))
            return
        self._sync_budget(key, EMPTY)

    def _sync_budget(self, key: str, scales: Obj) -> None:
        """Update a budget, given the custom controllers' sizes that have been read, by UID."""
        budget = self.budgets.get(key)
        if budget is None:
            return
        selector = compile_selector(budget["spec"].get("selector"))
        pods = [
            pod for pod in self.pods.list(namespace_of(budget)) if selector.matches(labels_of(pod))
        ]
        if not pods:
            self.recorder.event(budget, "Normal", "NoPods", "No matching pods found")
        self.failing_budgets.pop(key, None)
        try:
            if ref := self._find_unread_controller(budget, pods, scales):
                path = self._build_scale_url(ref, namespace_of(budget))
                self.request("GET", path, "on_scale_read", ref["uid"], scales)
                return
            expected, desired = self._get_expected_pod_count(budget, pods, scales)
        except LookupError as error:
            self._fail_safe(budget, str(error))
            return
        disrupted = self._build_disrupted_pod_map(budget, pods)
        healthy = sum(
            is_ready(pod) and not is_terminating(pod) and name_of(pod) not in disrupted
            for pod in pods
        )
        allowed = max(0, healthy - desired) if expected > 0 else 0
        if pods and not allowed:
            on = next((subject_of(pod) for pod in pods if not is_ready(pod)), None)
            self.hold(Reason.BUDGET, on=on, least=desired, healthy=healthy)
        self.note(desired=desired, current=healthy)
        self.decide(DecisionReason.ALLOW_DISRUPTIONS, count=allowed)
        status = self._build_status(budget, expected, desired, healthy, allowed, disrupted)
        if status != budget.get("status"):
            self.update_status(with_(budget, ("status",), status))

    def _find_unread_controller(self, budget: Obj, pods: list[Obj], scales: Obj) -> Obj | None:
        """Return a reference to a controller whose size is needed, and that is not watched."""
        spec = budget["spec"]
        if spec.get("maxUnavailable") is None and not isinstance(spec.get("minAvailable"), str):
            return None
        refs = filter(None, map(controller_of, pods))
        unwatched = (ref for ref in refs if self._get_informer(ref) is None)
        return next((ref for ref in unwatched if ref["uid"] not in scales), None)

    def _build_scale_url(self, ref: Obj, namespace: str) -> str:
        """Return the path of a custom controller's scale. Raises LookupError if it has none."""
        kind, version = self.process.find_kind(ref), ref["apiVersion"].rpartition("/")[2]
        unknown = f'no matches for kind "{ref["kind"]}" in version "{ref["apiVersion"]}"'
        if kind is None:
            raise LookupError(unknown)
        # The built-in kinds that can be scaled are all watched.
        if not kinds.find(kind.api_version, kind.kind):
            definition = self.process.informer(DEFINITION).get(kind.resource)
            versions = {one["name"]: one for one in get(definition, "spec", "versions")}
            if not get(versions.get(version), "served"):
                raise LookupError(unknown)
            if get(versions[version], "subresources", "scale"):
                return build_url(replace(kind, version=version), namespace, ref["name"], "scale")
        raise LookupError(f"{kind.resource} does not implement the scale subresource")

    def on_scale_read(self, response: Response, uid: str, scales: Obj) -> None:
        """Continue a sync with a custom controller's size, which is None if it is gone."""
        if response.ok or response.status == 404:
            exists = response.ok and uid_of(response.body) == uid
            size = get(response.body, "spec", "replicas", default=0) if exists else None
            self._sync_budget(self.key, Obj({**scales, uid: size}))
        elif budget := self.budgets.get(self.key):
            self._fail_safe(budget, response.message)

    def _fail_safe(self, budget: Obj, why: str) -> None:
        """Disallow all disruptions, because the expected pod count is unknown."""
        text = f"Failed to calculate the number of expected pods: {why}"
        self.recorder.event(budget, "Warning", "CalculateExpectedPodCountFailed", text)
        self.note(why=why)
        self.decide("forbid-disruptions")
        self.failing_budgets[self.key] = None
        before = budget.get("status") or EMPTY
        condition = self._build_condition(budget, "False", "SyncFailed", why)
        del condition["observedGeneration"]
        if before.get("observedGeneration"):
            condition["observedGeneration"] = before["observedGeneration"]
        counts = ("currentHealthy", "desiredHealthy", "expectedPods")
        status = {**dict.fromkeys(counts, 0), **before, "disruptionsAllowed": 0}
        new_status = freeze({**status, "conditions": [condition]})
        if new_status != budget.get("status"):
            self.update_status(with_(budget, ("status",), new_status))

    def _get_expected_pod_count(self, budget: Obj, pods: list[Obj], scales: Obj) -> tuple[int, int]:
        """Return the expected and the desired healthy pod counts. Raises LookupError."""
        spec = budget["spec"]
        if spec.get("maxUnavailable") is not None:
            expected = self._get_expected_scale(budget, pods, scales)
            return expected, max(
                0, expected - resolve_int_or_percent(spec["maxUnavailable"], expected, up=True)
            )
        minimum = spec.get("minAvailable")
        if minimum is None:
            # A budget with neither field allows no disruptions.
            return 0, 0
        is_percentage = isinstance(minimum, str)
        expected = self._get_expected_scale(budget, pods, scales) if is_percentage else len(pods)
        return expected, resolve_int_or_percent(minimum, expected, up=True)

    def _get_expected_scale(self, budget: Obj, pods: list[Obj], scales: Obj) -> int:
        """Return the total desired replicas of the pods' controllers."""
        sizes: dict[str, int] = {}
        for pod in pods:
            ref = controller_of(pod)
            if ref is None:
                continue
            if scales.get(ref["uid"]) is not None:
                sizes[ref["uid"]] = scales[ref["uid"]]
                continue
            owner = self._get_controller(pod)
            if owner is None:
                raise LookupError(f'found no controllers for pod "{name_of(pod)}"')
            top = self._get_controller(owner) if controller_of(owner) is not None else None
            top = top if top is not None else owner
            sizes[f"{top['kind']}/{name_of(top)}"] = get_desired_replicas(top)
        if any(controller_of(pod) is None for pod in pods):
            self.failing_budgets[self.key] = None
            text = UNMANAGED.format(
                selector=_format_selector(budget["spec"].get("selector") or EMPTY)
            )
            self.recorder.event(budget, "Warning", "UnmanagedPods", text)
        return sum(sizes.values())

    def _get_informer(self, ref: Obj) -> Informer | None:
        return self.owners.get(f"{ref['apiVersion']}/{ref['kind']}")

    def _get_controller(self, obj: Obj) -> Obj | None:
        """Return an object's controller, if it exists and its kind is watched."""
        ref = controller_of(obj)
        assert ref is not None
        informer = self._get_informer(ref)
        return None if informer is None else informer.get(f"{namespace_of(obj)}/{ref['name']}")

    def _build_disrupted_pod_map(self, budget: Obj, pods: list[Obj]) -> dict[str, str]:
        """Return the granted evictions whose deletion has not been observed yet."""
        live_pods = {name_of(pod): pod for pod in pods if not is_terminating(pod)}
        disrupted = {}
        for name, since in get(budget, "status", "disruptedPods", default=EMPTY).items():
            remaining = (
                parse_timestamp(since) + DELETION_TIMEOUT_SECONDS * SECOND - self.process.now
            )
            if name in live_pods and remaining > 0:
                disrupted[name] = since
                self.enqueue_after(self.key, remaining / SECOND)
            elif name in live_pods:
                # Upstream's buildDisruptedPodMap prints the namespace twice instead of the PDB's
                # name.
                namespace = namespace_of(budget)
                text = (
                    f"Pod was expected by PDB {namespace}/{namespace} to be deleted but it wasn't"
                )
                self.recorder.event(live_pods[name], "Warning", "NotDeleted", text)
        return disrupted

    def _build_status(
        self,
        budget: Obj,
        expected: int,
        desired: int,
        healthy: int,
        allowed: int,
        disrupted: dict[str, str],
    ) -> Obj:
        generation = budget["metadata"].get("generation", 0)
        state = ("True", "SufficientPods") if allowed else ("False", "InsufficientPods")
        condition = self._build_condition(budget, *state, "")
        status: dict[str, Any] = {
            "observedGeneration": generation,
            "disruptionsAllowed": allowed,
            "currentHealthy": healthy,
            "desiredHealthy": desired,
            "expectedPods": expected,
            "conditions": [condition],
        }
        if disrupted:
            status["disruptedPods"] = disrupted
        return freeze(status)  # type: ignore[no-any-return]

    def _build_condition(
        self, budget: Obj, status: str, reason: str, message: str
    ) -> dict[str, Any]:
        """Build the DisruptionAllowed condition, keeping its transition time if it is unchanged."""
        old = conditions.find_condition(conditions.get_conditions(budget), "DisruptionAllowed")
        since = self.process.timestamp
        if old is not None and old["status"] == status and "lastTransitionTime" in old:
            since = old["lastTransitionTime"]
        return {
            "type": "DisruptionAllowed",
            "status": status,
            "observedGeneration": budget["metadata"].get("generation", 0),
            "lastTransitionTime": since,
            "reason": reason,
            "message": message,
        }


def _format_selector(selector: Obj) -> str:
    """Format a label selector as Go prints it."""
    labels = "".join(
        f"{key}: {value}," for key, value in sorted((selector.get("matchLabels") or {}).items())
    )
    rows = "".join(
        f"LabelSelectorRequirement{{Key:{row['key']},Operator:{row['operator']},"
        f"Values:[{' '.join(row.get('values') or ())}],}},"
        for row in selector.get("matchExpressions") or ()
    )
    return (
        f"&LabelSelector{{MatchLabels:map[string]string{{{labels}}},"
        f"MatchExpressions:[]LabelSelectorRequirement{{{rows}}},}}"
    )


def _is_disruption_target(pod: Obj) -> bool:
    """Check whether a live pod has a DisruptionTarget condition that the kubelet did not set."""
    condition = get_condition(pod, DISRUPTION_TARGET)
    return bool(
        condition
        and condition["status"] == "True"
        and condition.get("reason") != "TerminationByKubelet"
        and not (is_terminating(pod) or is_terminal(pod))
    )


def _get_budget_inputs(pod: Obj) -> tuple[object, ...]:
    """Return the properties of a pod that affect a budget."""
    return is_ready(pod), is_terminating(pod), is_terminal(pod), labels_of(pod)
