"""Create the default ServiceAccount and the root CA ConfigMap in every namespace.

Each active namespace has a ServiceAccount named `default`, for pods that do not specify one, and a
ConfigMap named `kube-root-ca.crt`, which pods use to verify the API server. Both are recreated if
they are deleted.

Upstream: pkg/controller/serviceaccount/serviceaccounts_controller.go and
pkg/controller/certificates/rootcacertpublisher.
"""

from __future__ import annotations

from kubelab.api.client.controller import Controller
from kubelab.api.objects import Obj, freeze, get, name_of, namespace_of
from kubelab.api.rest import Response
from kubelab.sim.records.reason_names import DecisionReason

ROOT_CA_NAME = "kube-root-ca.crt"
ROOT_CA_DESCRIPTION = (
    "Contains a CA bundle that can be used to verify the kube-apiserver when using internal "
    "endpoints such as the internal service IP or kubernetes.default.svc. No other usage is "
    "guaranteed across distributions of Kubernetes clusters."
)


class PerNamespaceController(Controller):
    """Maintains one object of a given kind and name in every active namespace."""

    kind = ""
    object_name = ""

    def begin(self) -> None:
        self.namespaces = self.watch("v1/Namespace", "on_namespace")
        self.objects = self.watch(self.kind, "on_object")

    def on_namespace(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a namespace that lacks the object."""
        if new is not None and self.objects.get(f"{name_of(new)}/{self.object_name}") is None:
            self.enqueue(name_of(new))

    def on_object(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the namespace of a managed object that was modified or deleted."""
        obj = new if new is not None else old
        if obj is not None and name_of(obj) == self.object_name and old is not None:
            self.enqueue(namespace_of(obj))

    def build_desired_object(self, namespace: str) -> Obj:
        """Build the desired object for a namespace."""
        raise NotImplementedError

    def sync(self, key: str) -> None:
        """Create the object if it is missing, or restore its data if it was modified."""
        namespace = self.namespaces.get(key)
        if namespace is None or get(namespace, "status", "phase", default="Active") != "Active":
            return
        desired = self.build_desired_object(key)
        existing = self.objects.get(f"{key}/{self.object_name}")
        title = f"{desired['kind']} {self.object_name}"
        if existing is None:
            self.note(desired=1, current=0, object=f"{self.kind} {self.object_name}")
            self.decide(DecisionReason.CREATE_DEFAULT_OBJECT, object=title)
            self.create(desired, "on_created")
        elif "data" in desired and existing.get("data") != desired["data"]:
            self.note(desired=1, current=1, object=f"{self.kind} {self.object_name}")
            self.decide(DecisionReason.REPAIR_DEFAULT_OBJECT, object=title)
            self.update(freeze({**existing, "data": desired["data"]}))
        else:
            self.note(desired=1, current=1, act="—")

    def on_created(self, response: Response) -> bool:
        """Do not retry if the object already exists or the namespace is terminating."""
        return response.status == 409 or (
            response.status == 403 and "being terminated" in response.message
        )


class ServiceAccountController(PerNamespaceController):
    """Maintains the `default` ServiceAccount."""

    name = "serviceaccount"
    subject_kind = "Namespace"
    account = "service-account-controller"
    kind = "v1/ServiceAccount"
    object_name = "default"

    def build_desired_object(self, namespace: str) -> Obj:
        return freeze(  # type: ignore[no-any-return]
            {
                "apiVersion": "v1",
                "kind": "ServiceAccount",
                "metadata": {"name": self.object_name, "namespace": namespace},
            }
        )


class RootCAController(PerNamespaceController):
    """Maintains the `kube-root-ca.crt` ConfigMap."""

    name = "root-ca-certificate-publisher"
    subject_kind = "Namespace"
    account = "root-ca-cert-publisher"
    kind = "v1/ConfigMap"
    object_name = ROOT_CA_NAME

    def build_desired_object(self, namespace: str) -> Obj:
        root_ca = getattr(self.process, "root_ca", "")
        return freeze(  # type: ignore[no-any-return]
            {
                "apiVersion": "v1",
                "kind": "ConfigMap",
                "metadata": {
                    "name": self.object_name,
                    "namespace": namespace,
                    "annotations": {"kubernetes.io/description": ROOT_CA_DESCRIPTION},
                },
                "data": {"ca.crt": root_ca},
            }
        )
