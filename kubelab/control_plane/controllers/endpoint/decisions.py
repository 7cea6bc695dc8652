"""Record which pods join or leave the ready endpoints of a Service, and why."""

from __future__ import annotations

from collections.abc import Callable

from kubelab.api.client.controller import Controller
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import Obj, get, labels_of, namespace_of
from kubelab.control_plane.controllers.endpoint.service_pods import decide_endpoints
from kubelab.control_plane.controllers.util.pods import is_terminating
from kubelab.sim.records.reason_names import DecisionReason


def decide_slice_update(
    controller: Controller, service: Obj, old: Obj, new: Obj, find_pod: Callable[[str], Obj | None]
) -> None:
    """Record the reason for an update, which is a general one if its pods have several."""
    before, after = _list_ready_pods(old), _list_ready_pods(new)
    joined, left = sorted(after - before), sorted(before - after)
    labels, namespace = service["spec"].get("selector", {}), namespace_of(service)
    selector = ",".join(f"{name}={value}" for name, value in labels.items())
    reasons = {_classify_removal(find_pod(f"{namespace}/{name}"), labels) for name in left}
    if joined and not left:
        controller.decide_also("add-ready-endpoints", pods=joined, selector=selector)
    elif joined and reasons == {"remove-unselected-endpoints"}:
        controller.decide_also(
            DecisionReason.REPLACE_ENDPOINTS, pods=joined, old=left, selector=selector
        )
    elif not joined and len(reasons) == 1:
        controller.decide_also(min(reasons), pods=left, selector=selector)
    else:
        decide_endpoints(controller, "update")


def _list_ready_pods(endpoint_slice: Obj) -> set[str]:
    ready = (
        row for row in endpoint_slice.get("endpoints") or () if get(row, "conditions", "ready")
    )
    return {get(row, "targetRef", "name") for row in ready if get(row, "targetRef", "name")}


def _classify_removal(pod: Obj | None, selector: Obj) -> str:
    if pod is None or is_terminating(pod):
        return "remove-deleted-endpoints"
    if not selector.items() <= labels_of(pod).items():
        return "remove-unselected-endpoints"
    return "update-endpoint-states" if is_ready(pod) else "remove-unready-endpoints"
