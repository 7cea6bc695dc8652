"""The HorizontalPodAutoscaler controller: scale workloads according to their metrics.

It checks an autoscaler as soon as it is created or edited, and every 15 seconds. A check reads the
target's scale subresource, the pods' resource usage from the metrics API, and any other metrics
from an adapter. It then updates the scale if a different replica count is needed. Scaling up is
immediate. Scaling down uses the highest recommendation of the last five minutes, so that a brief
lull does not remove pods. With several metrics, the highest proposal wins, and a metric that cannot
be read prevents scaling down. A target without replicas is scaled up only if the autoscaler itself
scaled it to zero.

Upstream: pkg/controller/podautoscaler/horizontal.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import quantity
from kubelab.api.client.controller import Controller, subject_of
from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import NOTHING, Obj, freeze, get, key_of, namespace_of, uid_of, with_
from kubelab.api.rest import Response, build_url
from kubelab.api.selectors import parse_labels
from kubelab.control_plane.controllers.podautoscaler import metrics as hpametrics
from kubelab.control_plane.controllers.podautoscaler import stabilization
from kubelab.control_plane.controllers.podautoscaler.metrics import (
    MetricContext,
    MetricError,
    ReplicaProposal,
)
from kubelab.control_plane.controllers.podautoscaler.reading import READING_KEY, Reading
from kubelab.control_plane.controllers.podautoscaler.replica_calculator import Tolerance
from kubelab.control_plane.controllers.podautoscaler.stabilization import (
    ReplicaLimits,
    ScalingHistory,
    build_condition,
)
from kubelab.control_plane.controllers.util import conditions
from kubelab.sim.kernel import SECOND, round_up_to_tick
from kubelab.sim.records.reason_names import DecisionReason, Reason

KIND = "autoscaling/v2/HorizontalPodAutoscaler"
PERIOD_SECONDS = 15.0
POD_METRICS_PATH = "/apis/metrics.k8s.io/v1beta1/namespaces/{}/pods"
RESOURCE_METRIC_TYPES = ("Resource", "ContainerResource")
# The types of metrics that have a value even if the target has no pods.
PODLESS_METRIC_TYPES = ("Object", "External")
EMPTY_METRICS_RESPONSE = Response(200, Obj(), Obj(items=NOTHING))

Condition = tuple[Any, ...]
BELOW_TARGET = "All metrics below target"
BELOW_MINIMUM = "Current number of replicas below Spec.MinReplicas"


class HorizontalController(Controller):
    """Scales the targets of HorizontalPodAutoscalers."""

    name = "horizontalpodautoscaler"
    subject_kind = "HorizontalPodAutoscaler"
    account = "horizontal-pod-autoscaler"

    def event_source(self) -> str:
        return "horizontal-pod-autoscaler"

    def begin(self) -> None:
        # Each autoscaler's recent recommendations and scale events, and its pod selector.
        self.steps: dict[str, ScalingHistory] = {}
        self.selectors: dict[str, str] = {}
        # When each autoscaler's latest check began.
        self.started_ns: dict[str, int] = {}
        self.scalers = self.watch(KIND, "on_scaler")
        self.pods = self.watch("v1/Pod")
        self.services = self.watch("apiregistration.k8s.io/v1/APIService")

    def on_scaler(self, old: Obj | None, new: Obj | None) -> None:
        """Queue an autoscaler that is new or whose spec has changed."""
        if new is None:
            self.steps.pop(key_of(old), None)
            self.selectors.pop(key_of(old), None)
            self.started_ns.pop(key_of(old), None)
        elif old is None or old.get("spec") != new.get("spec"):
            self.enqueue(key_of(new))

    def _schedule_next_check(self, scaler: Obj) -> None:
        self.enqueue_after(key_of(scaler), PERIOD_SECONDS, background=True)
        until_ns, timer, _ = self.queue.delayed[key_of(scaler)]
        subject = subject_of(scaler)
        self.process.hold(
            subject, Reason.NEXT_CHECK, until_ns=until_ns, timer=timer, controller=self.name
        )

    def sync(self, key: str) -> None:
        """Start a reconciliation by fetching the target's scale."""
        scaler = self.scalers.get(key)
        if scaler is None:
            return
        self.started_ns[key] = self.process.now
        self._schedule_next_check(scaler)
        ref = scaler["spec"]["scaleTargetRef"]
        group = ref.get("apiVersion", "").rpartition("/")[0]
        kind = self.process.find_kind(ref)
        if kind is None:
            text = f'no matches for kind "{ref["kind"]}" in group "{group}"'
            self._report_failed_get_scale(scaler, text)
            return
        path = build_url(kind, namespace_of(scaler), ref["name"], "scale")
        self.request("GET", path, "scale_read", key, path)

    def _note_reading(self, scaler: Obj, reading: Reading) -> None:
        """Record the result of a check, even of one that has failed."""
        self.process.note(**{READING_KEY: reading._replace(uid=uid_of(scaler))._asdict()})

    def _report_failed_get_scale(self, scaler: Obj, text: str) -> None:
        self._note_reading(scaler, Reading(error=text))
        self.decide("lack-scale-target")
        self.recorder.event(scaler, "Warning", "FailedGetScale", text)
        self.hold(Reason.NO_METRICS, message=text)
        message = f"the HPA controller was unable to get the target's current scale: {text}"
        self._update_status_if_needed(
            scaler, {}, ("AbleToScale", "False", "FailedGetScale", message)
        )

    def scale_read(self, response: Response, key: str, path: str) -> bool:
        """Rescale a target that is outside its bounds, or else fetch its metrics."""
        scaler = self.scalers.get(key)
        if scaler is None:
            return True
        if not response.ok:
            self._report_failed_get_scale(scaler, response.message)
            return True
        scale, spec = response.body, scaler["spec"]
        current = get(scale, "spec", "replicas", default=0)
        min_replicas, max_replicas = spec.get("minReplicas", 1), spec["maxReplicas"]
        if key not in self.steps:
            self.steps[key] = ScalingHistory(((self.process.now, current),))
        if current == 0 and not _can_scale_from_zero(scaler):
            text = "scaling is disabled since the replica count of the target is zero"
            self._note_reading(scaler, Reading(error=text))
            status = {"currentReplicas": 0, "desiredReplicas": 0, "currentMetrics": None}
            self._update_status_if_needed(
                scaler,
                status,
                SUCCEEDED_GET_SCALE,
                ("ScalingActive", "False", "ScalingDisabled", text),
            )
        elif current > max_replicas:
            reason = "Current number of replicas above Spec.MaxReplicas"
            reading = _read_bound(current, max_replicas, "TooManyReplicas")
            self._note_reading(scaler, reading)
            self._rescale(scaler, scale, path, reading, reason)
        elif 0 < current < min_replicas:
            reading = _read_bound(current, min_replicas, "TooFewReplicas")
            self._note_reading(scaler, reading)
            self._rescale(scaler, scale, path, reading, BELOW_MINIMUM)
        elif not self._validate_selector(scaler, scale):
            return True
        elif _has_metric(scaler, RESOURCE_METRIC_TYPES):
            query = Obj(labelSelector=get(scale, "status", "selector", default=""))
            metrics = POD_METRICS_PATH.format(namespace_of(scaler))
            self.request("GET", metrics, "on_resource_metrics", key, path, scale, query=query)
        else:
            self.on_resource_metrics(EMPTY_METRICS_RESPONSE, key, path, scale)
        return True

    def _validate_selector(self, scaler: Obj, scale: Obj) -> bool:
        """Check that the target has a selector and that no other autoscaler selects its pods."""
        selector, key = get(scale, "status", "selector", default=""), key_of(scaler)
        if not selector:
            text = "the HPA target's scale is missing a selector"
            self._report_invalid_selector(
                scaler, scale, "SelectorRequired", "InvalidSelector", "selector is required", text
            )
            return False
        self.selectors[key] = selector
        selected = hpametrics.select_pods(
            self.pods.list(namespace_of(scaler)), parse_labels(selector)
        )
        overlapping = [
            other
            for other, text in sorted(self.selectors.items())
            if other.partition("/")[0] == namespace_of(scaler)
            and (other == key or hpametrics.select_pods(selected, parse_labels(text)))
        ]
        if len(overlapping) > 1 and selected:
            text = (
                f"pods by selector {selector} are controlled by more than one HPA "
                f"(e.g. [{' '.join(overlapping[:2])}])"
            )
            self._report_invalid_selector(
                scaler, scale, "AmbiguousSelector", "AmbiguousSelector", text, text
            )
            return False
        return True

    def _report_invalid_selector(
        self, scaler: Obj, scale: Obj, reason: str, why: str, condition_message: str, text: str
    ) -> None:
        self._note_reading(scaler, Reading(error=text))
        self.hold(Reason.NO_METRICS, message=text)
        self.note(why=text)
        self.decide("reject-selector")
        self.recorder.event(scaler, "Warning", reason, condition_message)
        self.recorder.event(scaler, "Warning", "FailedComputeMetricsReplicas", condition_message)
        status = {"currentReplicas": get(scale, "spec", "replicas", default=0)}
        self._update_status_if_needed(
            scaler, status, SUCCEEDED_GET_SCALE, ("ScalingActive", "False", why, text)
        )

    def on_resource_metrics(self, response: Response, key: str, path: str, scale: Obj) -> bool:
        """Fetch the custom and external metrics now that the resource metrics have arrived."""
        return self._fetch_next_metric(key, path, scale, response, ())

    def _fetch_next_metric(
        self,
        key: str,
        path: str,
        scale: Obj,
        used: Response,
        responses: tuple[Response | None, ...],
    ) -> bool:
        """Request the next metric from an adapter.

        `told` has one response for each earlier metric.
        """
        scaler = self.scalers.get(key)
        if scaler is None:
            return True
        selector = get(scale, "status", "selector", default="")
        for metric in (scaler["spec"].get("metrics") or NOTHING)[len(responses) :]:
            query_parts = hpametrics.build_metric_request(metric, namespace_of(scaler), selector)
            version = self._get_preferred_version(query_parts[0]) if query_parts is not None else ""
            if query_parts is not None and version:
                metric_path = f"/apis/{query_parts[0]}/{version}/{query_parts[1]}"
                context = (key, path, scale, used, responses)
                self.request(
                    "GET", metric_path, "on_metric_response", *context, query=query_parts[2]
                )
                return True
            responses = (*responses, None)
        return self._compute_replicas_for_metrics(scaler, path, scale, used, responses)

    def _get_preferred_version(self, group: str) -> str:
        """Return the preferred version of a metrics API group, or "" if it is not served."""
        for version in ("v1beta2", "v1beta1"):
            if self.services.get(f"{version}.{group}") is not None:
                return version
        return ""

    def on_metric_response(
        self,
        response: Response,
        key: str,
        path: str,
        scale: Obj,
        used: Response,
        told: tuple[Response | None, ...],
    ) -> bool:
        """Collect the response for one metric and request the next."""
        return self._fetch_next_metric(key, path, scale, used, (*told, response))

    def _compute_replicas_for_metrics(
        self,
        scaler: Obj,
        path: str,
        scale: Obj,
        used: Response,
        responses: tuple[Response | None, ...],
    ) -> bool:
        """Compute the desired replica count from all the metrics."""
        current = get(scale, "spec", "replicas", default=0)
        selector = parse_labels(get(scale, "status", "selector", default=""))
        pods = hpametrics.select_pods(self.pods.list(namespace_of(scaler)), selector)
        observed = get(scale, "status", "replicas", default=0)
        scene = MetricContext(
            scaler, current, pods, used, _get_tolerance(scaler), self.process.now, observed
        )
        best: ReplicaProposal | None = None
        first: MetricError | None = None
        statuses: list[Obj] = []
        failed = 0
        metrics = scaler["spec"].get("metrics") or NOTHING
        for position, (metric, response) in enumerate(zip(metrics, responses, strict=False)):
            try:
                proposal = hpametrics.compute_replicas_for_metric(metric, scene, response)
                statuses.append(proposal.status)
                if best is None or proposal.size > best.size:
                    best = proposal._replace(reading=proposal.reading._replace(position=position))
            except MetricError as error:
                self.recorder.event(scaler, "Warning", error.reason, error.text)
                failed += 1
                first = first or error
                statuses.append(Obj(type=""))
        status = {"currentReplicas": current, "currentMetrics": statuses}
        if first is not None and (best is None or best.size < current):
            self._report_failed_metrics(scaler, status, first, failed)
            return True
        assert best is not None
        text = f"the HPA was able to successfully calculate a replica count from {best.name}"
        self._normalize_and_rescale(
            scaler, scale, path, best, status, ("ScalingActive", "True", "ValidMetricFound", text)
        )
        return True

    def _report_failed_metrics(
        self, scaler: Obj, status: dict[str, Any], error: MetricError, failed: int
    ) -> None:
        self._note_reading(scaler, error.reading._replace(error=error.text))
        self.decide("lack-metrics", message=error.text)
        message = (
            f"invalid metrics ({failed} invalid out of {len(status['currentMetrics'])}), first "
            f"error is: {error.around}{error.text}"
        )
        self.recorder.event(scaler, "Warning", "FailedComputeMetricsReplicas", message)
        self.hold(Reason.NO_METRICS, message=error.text)
        reason = f"the HPA was unable to compute the replica count: {error.text}"
        self._update_status_if_needed(
            scaler, status, SUCCEEDED_GET_SCALE, ("ScalingActive", "False", error.reason, reason)
        )

    def _normalize_and_rescale(
        self,
        scaler: Obj,
        scale: Obj,
        path: str,
        best: ReplicaProposal,
        status: dict[str, Any],
        active: Condition,
    ) -> None:
        """Stabilize and limit the proposed replica count, and rescale if it has changed."""
        key, now, spec = key_of(scaler), self.process.now, scaler["spec"]
        current, behavior, steps = status["currentReplicas"], spec.get("behavior"), self.steps[key]
        steady, why, seconds, recent = stabilization.stabilize_recommendation(
            steps, now, current, best.size, behavior
        )
        self.steps[key] = stabilization.record_recommendation(steps, now, best.size, behavior)
        limits = ReplicaLimits(spec.get("minReplicas", 1), spec["maxReplicas"])
        desired, bound = stabilization.apply_scaling_limits(
            current, steady, limits, behavior, steps, now
        )
        if current == 0 and desired < limits.least:
            # A rate limit cannot keep the target below a minimum that was raised from zero.
            desired, bound = limits.least, "TooFewReplicas"
        if why == "ScaleDownStabilized" and desired == current > limits.least:
            last_ns = max((ns for ns, size in steps.recommended if size >= current), default=now)
            due_ns = self.queue.delayed.get(key, (now,))[0]
            # A recommendation is recorded a moment after its check began.
            delay_ns = now - self.started_ns.get(key, now)
            end_ns = last_ns + seconds * SECOND - delay_ns
            # Without `behavior`, a recommendation still counts at the very end of the window.
            end_ns += 0 if behavior else 1
            until_ns = round_up_to_tick(due_ns, PERIOD_SECONDS, end_ns)
            sizes = {"current": current, "proposed": max(best.size, limits.least)}
            if best.size < current:
                self.hold(Reason.STABILIZATION, until_ns=until_ns, seconds=seconds, **sizes)
        able = build_condition("AbleToScale", why)
        bounded = build_condition("ScalingLimited", bound, str(desired != steady))
        self.note(desired=desired, current=current, act="—", proposed=best.size)
        reading = best.reading._replace(
            rivals=len(status["currentMetrics"]) - 1,
            current=current,
            window=seconds,
            recent=recent,
            stabilized=steady,
            bound="" if desired == steady else bound,
            desired=desired,
            limit=_find_limit(best.size, desired, limits, why if desired == steady else bound),
        )
        self._note_reading(scaler, reading)
        if desired == current:
            self._update_status_if_needed(
                scaler, {**status, "desiredReplicas": desired}, able, active, bounded
            )
            return
        reason = BELOW_TARGET if best.size < current else ""
        if best.size > current:
            reason = f"{best.name} above target"
        elif current == 0:
            reason = BELOW_MINIMUM
        self._rescale(scaler, scale, path, reading, reason, status, active, bounded)

    def _rescale(
        self,
        scaler: Obj,
        scale: Obj,
        path: str,
        reading: Reading,
        reason: str,
        status: dict[str, Any] | None = None,
        *new_conditions: Condition,
    ) -> None:
        before, size = reading.current, reading.desired
        assert size is not None
        self.note(desired=size, current=before, why=reason)
        if reading.metric and reading.proposed <= before < min(size, reading.stabilized):
            # An earlier recommendation still calls for more pods, although the metrics do not.
            name = DecisionReason.AUTOSCALE_STABILIZED
        elif reason == BELOW_TARGET:
            name = DecisionReason.AUTOSCALE_DOWN
        else:
            name = DecisionReason.AUTOSCALE
        self.decide(name, size=size, rule=reading.describe())
        body = with_(scale, ("spec", "replicas"), size)
        # No metrics were read if the replica count was out of bounds.
        read = status or {"currentMetrics": None}
        facts = freeze({**read, "currentReplicas": before, "desiredReplicas": size})
        self.request(
            "PUT", path, "on_rescaled", key_of(scaler), reason, facts, new_conditions, body=body
        )

    def on_rescaled(
        self,
        response: Response,
        key: str,
        reason: str,
        facts: Obj,
        told: tuple[Condition, ...],
    ) -> bool:
        """Record the result of a scale update in the status and in an Event."""
        scaler, before, size = (
            self.scalers.get(key),
            facts["currentReplicas"],
            facts["desiredReplicas"],
        )
        if scaler is None:
            return True
        if response.status == 409:
            return False
        if not response.ok:
            text = f"New size: {size}; reason: {reason}; error: {response.message}"
            self.recorder.event(scaler, "Warning", "FailedRescale", text)
            message = (
                "the HPA controller was unable to update the target scale: " + response.message
            )
            status = {"currentReplicas": before}
            self._update_status_if_needed(
                scaler, status, ("AbleToScale", "False", "FailedUpdateScale", message)
            )
            return True
        steps = self.steps.get(key, ScalingHistory())
        behavior = scaler["spec"].get("behavior")
        self.steps[key] = stabilization.record_scale_event(
            steps, self.process.now, before, size, behavior
        )
        self.recorder.event(
            scaler, "Normal", "SuccessfulRescale", f"New size: {size}; reason: {reason}"
        )
        text = f"the HPA controller was able to update the target scale to {size}"
        done = ("AbleToScale", "True", "SucceededRescale", text)
        status = {**facts, "lastScaleTime": self.process.timestamp}
        zero = NOT_SCALED_TO_ZERO if size else SCALED_TO_ZERO
        self._update_status_if_needed(scaler, status, done, *told, zero)
        return True

    def _update_status_if_needed(
        self, scaler: Obj, facts: dict[str, Any], *new_conditions: Condition
    ) -> None:
        hpa_conditions = list(conditions.get_conditions(scaler))
        for new in new_conditions:
            hpa_conditions = _set_condition(hpa_conditions, new, self.process.timestamp)
        if facts:
            # As upstream, a check that cannot read the scale changes only the conditions.
            generation = get(scaler, "metadata", "generation", default=0)
            facts = {"observedGeneration": generation, **facts}
        before = scaler.get("status") or Obj()
        after = freeze({**before, **facts, "conditions": hpa_conditions})
        if after != before:
            self.update_status(with_(scaler, ("status",), after))


def _has_metric(scaler: Obj, types: tuple[str, ...]) -> bool:
    return any(metric.get("type") in types for metric in scaler["spec"].get("metrics") or NOTHING)


def _can_scale_from_zero(scaler: Obj) -> bool:
    """Check whether the autoscaler, and not a user, has scaled the target to zero."""
    if get_condition(scaler, "ScaledToZero").get("status") != "True":
        return False
    return scaler["spec"].get("minReplicas", 1) > 0 or _has_metric(scaler, PODLESS_METRIC_TYPES)


def _get_tolerance(scaler: Obj) -> Tolerance:
    """Return the autoscaler's tolerance in each direction, which defaults to 10%."""
    default = Tolerance()
    rules = scaler["spec"].get("behavior") or Obj()
    down, up = (get(rules, name, "tolerance") for name in ("scaleDown", "scaleUp"))
    return Tolerance(
        default.down if down is None else float(quantity.parse(down)),
        default.up if up is None else float(quantity.parse(up)),
    )


def _set_condition(hpa_conditions: list[Obj], new: Condition, now: str) -> list[Obj]:
    fields = dict(zip(("type", "status", "reason", "message"), new, strict=True))
    return conditions.update_condition(hpa_conditions, {**fields, "lastTransitionTime": now})


SUCCEEDED_GET_SCALE = (
    "AbleToScale",
    "True",
    "SucceededGetScale",
    "the HPA controller was able to get the target's current scale",
)
SCALED_TO_ZERO = (
    "ScaledToZero",
    "True",
    "ScaledToZero",
    "the HPA controller scaled the workload to zero",
)
NOT_SCALED_TO_ZERO = (
    "ScaledToZero",
    "False",
    "NotScaledToZero",
    "the HPA controller did not scale the workload to zero",
)


def _read_bound(current: int, desired: int, bound: str) -> Reading:
    """Return the check of a target that is outside its bounds, for which no metric is read."""
    return Reading(current=current, bound=bound, desired=desired, limit=bound)


def _find_limit(proposed: int, desired: int, limits: ReplicaLimits, reason: str) -> str:
    """Return what keeps the replicas from the proposed count. `reason` is the last rule applied."""
    if proposed == desired:
        return ""
    if proposed > desired:
        if desired == limits.most:
            return "TooManyReplicas"
        return reason if reason == "ScaleUpLimit" else "ScaleUpStabilized"
    if desired == limits.least:
        return "TooFewReplicas"
    return reason if reason == "ScaleDownLimit" else "ScaleDownStabilized"
