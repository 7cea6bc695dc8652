"""DefaultBinder: assign a pod to a node through the API server.

Binding is a separate request, POST pods/NAME/binding. The scheduler changes nothing else in the
pod's spec.

Upstream: pkg/scheduler/framework/plugins/defaultbinder.
"""

from __future__ import annotations

from kubelab.api.objects import Obj
from kubelab.control_plane.scheduler.framework.interface import Plugin
from kubelab.control_plane.scheduler.framework.pod_info import PodInfo


class DefaultBinder(Plugin):
    """Binds pods by creating a Binding object."""

    name = "DefaultBinder"

    def bind(self, pod: PodInfo, node: str) -> Obj:
        """Build the Binding to send as the request body."""
        return Obj(
            apiVersion="v1",
            kind="Binding",
            metadata=Obj(name=pod.name, namespace=pod.namespace, uid=pod.uid),
            target=Obj(kind="Node", name=node),
        )
