"""The default objects of a new namespace, and the cleanup of a deleted one."""

from __future__ import annotations

from kubelab.api.objects import Obj
from kubelab.control_plane.controllers.namespace import NamespaceController
from kubelab.control_plane.controllers.serviceaccount.serviceaccounts_controller import (
    RootCAController,
    ServiceAccountController,
)
from tests.control_plane.controllers.stub import Scene, status_of


def namespace(scene: Scene, name: str = "shop") -> Obj:
    return scene.make(
        {
            "apiVersion": "v1",
            "kind": "Namespace",
            "metadata": {"name": name},
            "spec": {"finalizers": ["kubernetes"]},
            "status": {"phase": "Active"},
        }
    )


def end(scene: Scene, name: str = "shop") -> None:
    scene.server.remove("namespaces", name)
    scene.change("namespaces", name, ("status", "phase"), "Terminating")


def thing(scene: Scene, kind: str, name: str, **metadata: object) -> Obj:
    return scene.make(
        {
            "apiVersion": "v1",
            "kind": kind,
            "metadata": {"name": name, "namespace": "shop", **metadata},
            "spec": {"containers": []},
        }
    )


def test_new_namespace_gets_a_default_account_and_root_ca() -> None:
    scene = Scene(ServiceAccountController, RootCAController)
    namespace(scene)
    scene.run(1)
    assert scene.get("serviceaccounts", "shop/default")
    assert "ca.crt" in scene.get("configmaps", "shop/kube-root-ca.crt")["data"]
    scene.server.remove("serviceaccounts", "shop/default")
    scene.server.remove("configmaps", "shop/kube-root-ca.crt")
    scene.run(1)
    assert scene.get("serviceaccounts", "shop/default")
    assert scene.get("configmaps", "shop/kube-root-ca.crt")


def test_modified_root_ca_is_restored() -> None:
    scene = Scene(RootCAController)
    namespace(scene)
    scene.run(1)
    before = scene.get("configmaps", "shop/kube-root-ca.crt")["data"]
    scene.change("configmaps", "shop/kube-root-ca.crt", ("data", "ca.crt"), "mine")
    scene.run(1)
    assert scene.get("configmaps", "shop/kube-root-ca.crt")["data"] == before


def test_nothing_is_created_in_a_terminating_namespace() -> None:
    scene = Scene(ServiceAccountController)
    message = (
        'serviceaccounts "default" is forbidden: unable to create new content in namespace shop '
        "because it is being terminated"
    )
    scene.server.refuse["POST", "serviceaccounts"] = status_of(403, "Forbidden", message)
    namespace(scene)
    scene.run(10)
    posts = [r.path for r in scene.server.asked if r.method == "POST"]
    assert posts.count("/api/v1/namespaces/shop/serviceaccounts") == 1


def test_empty_namespace_is_deleted_after_five_seconds() -> None:
    scene = Scene(NamespaceController)
    namespace(scene)
    scene.run(1)
    end(scene)
    scene.run(4.5)
    assert scene.list("namespaces")
    scene.run(1)
    assert not scene.list("namespaces")


def test_pods_are_deleted_before_other_objects() -> None:
    scene = Scene(NamespaceController)
    namespace(scene)
    thing(scene, "Pod", "p")
    thing(scene, "ConfigMap", "c")
    scene.change("pods", "shop/p", ("spec", "nodeName"), "node-1")
    scene.run(1)
    end(scene)
    scene.run(7)
    assert scene.get("pods", "shop/p")["metadata"]["deletionTimestamp"]
    assert not scene.get("configmaps", "shop/c")["metadata"].get("deletionTimestamp")
    conditions = {
        item["type"]: item for item in scene.get("namespaces", "shop")["status"]["conditions"]
    }
    assert conditions["NamespaceContentRemaining"]["message"] == (
        "Some resources are remaining: pods. has 1 resource instances"
    )
    scene.server.kill("shop/p")
    scene.run(20)
    assert not scene.list("configmaps")
    assert not scene.list("namespaces")


def test_finalizer_blocks_deletion_and_appears_in_the_conditions() -> None:
    scene = Scene(NamespaceController)
    namespace(scene)
    thing(scene, "ConfigMap", "f", finalizers=["a.example/x"])
    scene.run(1)
    end(scene)
    scene.run(7)
    conditions = scene.get("namespaces", "shop")["status"]["conditions"]
    fields = ("type", "status", "reason", "message")
    assert [tuple(item[field] for field in fields) for item in conditions] == [
        (
            "NamespaceDeletionDiscoveryFailure",
            "False",
            "ResourcesDiscovered",
            "All resources successfully discovered",
        ),
        (
            "NamespaceDeletionGroupVersionParsingFailure",
            "False",
            "ParsedGroupVersions",
            "All legacy kube types successfully parsed",
        ),
        (
            "NamespaceDeletionContentFailure",
            "False",
            "ContentDeleted",
            "All content successfully deleted, may be waiting on finalization",
        ),
        (
            "NamespaceContentRemaining",
            "True",
            "SomeResourcesRemain",
            "Some resources are remaining: configmaps. has 1 resource instances",
        ),
        (
            "NamespaceFinalizersRemaining",
            "True",
            "SomeFinalizersRemain",
            "Some content in the namespace has finalizers remaining: "
            "a.example/x in 1 resource instances",
        ),
    ]
    scene.change("configmaps", "shop/f", ("metadata", "finalizers"), [])
    scene.run(20)
    assert not scene.list("namespaces")


def test_other_namespaces_are_not_affected() -> None:
    scene = Scene(NamespaceController)
    namespace(scene)
    scene.make({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "c"}})
    thing(scene, "ConfigMap", "c")
    scene.run(1)
    end(scene)
    scene.run(10)
    assert list(scene.server.store["configmaps"]) == ["default/c"]
