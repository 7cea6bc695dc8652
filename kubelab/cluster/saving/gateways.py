"""Gives the proxies of Gateways their configuration back in an opened cluster.

A proxy has no informers. Its controller sends the configuration, but may be slow to start, or down.
The file does not hold what it sent, so that is computed again from the stored objects.
"""

from __future__ import annotations

from kubelab.api.errors import ApiError
from kubelab.api.helpers.podstatus import is_true
from kubelab.api.objects import Obj, key_of
from kubelab.control_plane.apiserver.storage.snapshot import Moment
from kubelab.sim.kernel import World
from kubelab.sim.links import get_role


def is_proxy(component: str) -> bool:
    return get_role(component) == "nginx-gateway-proxy"


def configure_proxy(world: World, name: str, moment: Moment) -> None:
    """Send a proxy its configuration, if its pod's readiness shows that it had one."""
    from kubelab.addons.ingress.gateway import GatewayReconciler, compute_configuration

    def list_objects(kind: str) -> list[Obj]:
        return [one for one in moment.list(kind) if not one["metadata"].get("deletionTimestamp")]

    proxy = world.components[name]
    pods = (pod for pod in moment.list("Pod") if key_of(pod) == proxy.pod)
    if not any(is_true(pod.get("status"), "Ready") for pod in pods):
        return
    try:
        objects = {kind: list_objects(kind) for kind in GatewayReconciler.kinds}
    except ApiError:
        # The definitions of the Gateway API have been deleted.
        return
    if configuration := compute_configuration(objects.__getitem__, proxy.deployment):
        world.inject(name, "configured", (configuration,))
