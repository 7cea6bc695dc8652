"""Find what the user's loads are aimed at, before any of their requests has been answered."""

from __future__ import annotations

from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import key_of, name_of, namespace_of
from kubelab.explain.past import split_name
from kubelab.explain.records.actions import get_action_log
from kubelab.explain.traffic.packets import find_service, shorten
from kubelab.network.addresses import is_address
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject

if TYPE_CHECKING:
    from kubelab.addons.load.state import LoadSpec


def read_switches(cluster: ClusterLike, until: int) -> dict[str, Event]:
    """Return the action that has last started, changed or stopped each load, up to an event."""
    switches: dict[str, Event] = {}
    if "load" not in cluster.world.components:
        return switches
    for event in get_action_log(cluster).events.values():
        if event.id <= until:
            switches.update(dict.fromkeys(_list_names(event), event))
    return switches


def _list_names(action: Event) -> list[str]:
    if action.target != "load":
        return []
    if action.verb == "begin":
        return [action.detail["load"]]
    return list(action.detail.get("loads", ()))


def get_host(begin: Event) -> str:
    """Return the host in the URL with which a load was started."""
    return _parse_host(str(begin.detail.get("url", "")))


def _parse_host(url: str) -> str:
    return urlsplit(url if "://" in url else f"//{url}").hostname or ""


def find_target(moment: SnapshotLike, spec: LoadSpec) -> tuple[Subject | None, str]:
    """Return the Service that a load's URL names, if there is one, and what to call the target."""
    host, home = _parse_host(spec.url), split_name(spec.source)[0] or spec.namespace
    virtual_host = next((text for name, text in spec.headers if name.lower() == "host"), "")
    if spec.address or (virtual_host and is_address(host)):
        # The Service at that address is only the proxy's.
        return None, f"{virtual_host or host}{urlsplit(spec.url).path.rstrip('/')}"
    key = _find_key(moment, host if "." in host else f"{host}.{home}")
    return (Subject("Service", key), shorten(key)) if key else (None, host)


def list_loaded_services(
    cluster: ClusterLike, action: Event, moment: SnapshotLike
) -> list[Subject]:
    """Return the Services whose load an action starts, changes or stops."""
    names = _list_names(action)
    if not names:
        return []
    switches = read_switches(cluster, action.id if action.verb == "begin" else action.id - 1)
    keys = [_find_key(moment, get_host(switches[one])) for one in names if one in switches]
    return [Subject("Service", key) for key in keys if key]


def _find_key(moment: SnapshotLike, host: str) -> str:
    name, _, namespace = host.partition(".svc")[0].partition(".")
    services = [one for one in moment.list("Service") if name_of(one) == name]
    for service in sorted(services, key=lambda one: namespace_of(one) != "default"):
        if namespace in ("", namespace_of(service)):
            return key_of(service)
    return find_service(moment, host, 0)[0]
