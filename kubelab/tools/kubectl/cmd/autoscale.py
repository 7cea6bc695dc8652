"""kubectl autoscale: create a HorizontalPodAutoscaler for a scalable object.

Upstream: k8s.io/kubectl/pkg/cmd/autoscale.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import quantity
from kubelab.api.errors import ApiError
from kubelab.api.objects import freeze, name_of
from kubelab.tools.kubectl.cmd.create.create import create_object
from kubelab.tools.kubectl.cmd.expose import resolve_named_targets
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.flags import Flags
from kubelab.tools.kubectl.resources import Target, fetch_targets
from kubelab.tools.kubectl.session import Session

# The default unit for a bare number.
UNITS = {"cpu": "m", "memory": "Mi"}
DEPRECATION_WARNING = (
    "Flag --cpu-percent has been deprecated, Use --cpu with percentage or resource quantity format "
    "(e.g., '70%' for utilization or '500m' for milliCPU)."
)


def autoscale(session: Session, args: list[str]) -> None:
    """Run `kubectl autoscale`."""
    flags = session.flags
    if flags.has("cpu-percent"):
        session.warn(DEPRECATION_WARNING)
    flags.require("max")
    min_replicas, max_replicas = flags.get_int("min", -1), flags.get_int("max")
    if max_replicas < 1:
        raise make_command_error(
            f"--max=MAXPODS is required and must be at least 1, max: {max_replicas}"
        )
    if min_replicas > max_replicas:
        raise make_command_error(
            f"--max=MAXPODS must be larger or equal to --min=MINPODS, max: {max_replicas}, min: "
            f"{min_replicas}"
        )
    metrics = _build_metrics(flags)
    done = "created" if flags.get_string("dry-run") == "client" else "autoscaled"
    chosen = resolve_named_targets(session, args)
    known = [(target, target.obj) for target in chosen if target.obj is not None]
    for target, obj in known or fetch_targets(session, chosen):
        _check_scalable(target)
        spec: dict[str, Any] = {
            "maxReplicas": max_replicas,
            "scaleTargetRef": {
                "apiVersion": target.kind.api_version,
                "kind": target.kind.kind,
                "name": name_of(obj),
            },
        }
        if metrics:
            spec["metrics"] = metrics
        if min_replicas > 0:
            spec["minReplicas"] = min_replicas
        autoscaler = {
            "apiVersion": "autoscaling/v2",
            "kind": "HorizontalPodAutoscaler",
            "metadata": {"name": flags.get_string("name") or name_of(obj)},
            "spec": spec,
            "status": {"desiredReplicas": 0, "currentMetrics": None},
        }
        try:
            create_object(session, freeze(autoscaler), manager="kubectl-autoscale", done=done)
        except ApiError as error:
            session.record_failure(error)


def _check_scalable(target: Target) -> None:
    """Fail if the target has no scale subresource."""
    kind = target.kind
    if "scale" not in kind.subresources:
        where = f"{kind.group}/{kind.version}, Resource={kind.plural}"
        raise make_command_error(
            f"cannot autoscale a {kind.kind}: could not find scale subresource for {where} "
            "in discovery information"
        )


def _build_metrics(flags: Flags) -> list[dict[str, Any]]:
    if flags.has("cpu-percent"):
        if flags.has("cpu"):
            raise make_command_error("--cpu-percent and --cpu are mutually exclusive")
        share = flags.get_int("cpu-percent")
        return [_build_resource_metric("cpu", _get_utilization_target(share))] if share >= 0 else []
    return [
        _build_resource_metric(name, _parse_target(name, flags.get_string(name)))
        for name in ("cpu", "memory")
        if flags.has(name)
    ]


def _build_resource_metric(name: str, target: dict[str, Any]) -> dict[str, Any]:
    return {"type": "Resource", "resource": {"name": name, "target": target}}


def _get_utilization_target(percent: int) -> dict[str, Any]:
    return {"type": "Utilization", "averageUtilization": percent}


def _parse_target(name: str, text: str) -> dict[str, Any]:
    """Parse a metric target: a percentage of the request, such as `70%`, or a quantity."""
    if text.endswith("%"):
        share = text.removesuffix("%")
        if not share.lstrip("+-").isdigit():
            raise make_command_error(f"invalid percentage value: {share}")
        return _get_utilization_target(int(share))
    try:
        amount = quantity.canonicalize(text + UNITS[name] if text[-1:].isdigit() else text)
    except ValueError:
        raise make_command_error(f"invalid resource {name} value: {text}") from None
    return {"type": "AverageValue", "averageValue": amount}
