"""Choose the load and the autoscaler that the view shows."""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.addons.load.client import DEFAULT, get_loads
from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, key_of
from kubelab.explain.apps.autoscalers import AUTOSCALER, get_target
from kubelab.explain.index import index_of
from kubelab.explain.past import find_object
from kubelab.explain.records.load_counts import find_second
from kubelab.sim.kernel import Event
from kubelab.views.core.inspection.topic import get_app


def get_shown_name(cluster: ClusterLike, options: Mapping[str, object]) -> str:
    """Return the name of the chosen load, or else of the default or the newest one."""
    loads = get_loads(cluster.world)
    fallback = DEFAULT if DEFAULT in loads else next(reversed(list(loads)), "")
    return str(options["name"] or fallback)


def list_autoscalers(cluster: ClusterLike, event: int) -> list[Obj]:
    # The controller of a real cluster leaves no record of its checks.
    if cluster.history.followed or event <= cluster.trace.begins:
        return []
    return cluster.at(event=event).list(AUTOSCALER)


def find_autoscaler(cluster: ClusterLike, event: int, options: Mapping[str, object]) -> Obj | None:
    """Return the chosen autoscaler, or else the first one whose pods the load reaches."""
    chosen = options["hpa"]
    scalers = list_autoscalers(cluster, event) if chosen else []
    if named := next((one for one in scalers if key_of(one) == chosen), None):
        return named
    apps = _list_reached_apps(cluster, event, get_shown_name(cluster, options)) if scalers else []
    # Without a load, or before it has reached a pod, no autoscaler can be ruled out.
    return next((one for one in scalers if not apps or get_target(one).key in apps), None)


def _get_flowing_load(event: Event) -> str:
    return str(event.detail["load"]) if event.target == "load" and event.detail.get("flows") else ""


def _list_reached_apps(cluster: ClusterLike, event: int, name: str) -> list[str]:
    """Return the apps that a load's requests last reached, directly or through other apps."""
    load = get_loads(cluster.world).get(name)
    tick = index_of(cluster, "load flows", _get_flowing_load).find_last(name, event)
    second = find_second(load, tick) if load and tick else None
    if second is None:
        return []
    store = cluster.at(event=tick)
    pods = (find_object(store, "Pod", pod) for (_, pod), _ in second.edges)
    return [get_app(pod) for pod in pods if pod]
