"""Results cached for one pod spec are reused only for pods from the same template."""

from __future__ import annotations

import sys
from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api import objects
from kubelab.api.helpers import podspecs
from kubelab.api.helpers.podspecs import get_representative_spec
from kubelab.control_plane.apiserver.admission.admission import TOKEN_FILES
from kubelab.control_plane.apiserver.schemas import strict
from kubelab.control_plane.apiserver.validation import pods
from kubelab.sim.tree import DEFAULT_CACHE_LIMIT, Obj, freeze, merge_fields

CONTAINER = freeze(
    {
        "name": "c",
        "image": "nginx",
        "imagePullPolicy": "Always",
        "resources": {},
        "terminationMessagePath": "/dev/termination-log",
        "terminationMessagePolicy": "File",
    }
)


def pod(token: str, **fields: Any) -> Obj:
    """Return a pod that differs from its siblings only in the name of its token volume."""
    mounts = freeze([{"name": token, "mountPath": "/token"}])
    spec = {
        "containers": [merge_fields(CONTAINER, volumeMounts=mounts)],
        "volumes": [Obj(name=token, projected=TOKEN_FILES)],
        "restartPolicy": "Always",
    }
    made: Obj = freeze({"metadata": {"name": "p"}, "spec": {**spec, **fields}})
    return made


def test_template_pods_differ_only_in_node_and_volume_names(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    # Earlier tests may have filled the caches, which must not be cleared during this test.
    for module in (objects, podspecs, strict):
        monkeypatch.setattr(module, "clear_if_full", lambda *_: None)
    monkeypatch.setattr(DEFAULT_CACHE_LIMIT, "most", sys.maxsize)
    c = Cluster(nodes=2)
    c.kubectl("create deployment web --image=nginx --replicas=4")
    c.settle()
    specs = [one["spec"] for one in c.list("pods", namespace="default")]
    assert len({spec["nodeName"] for spec in specs}) == 2
    assert len({id(get_representative_spec(spec)) for spec in specs}) == 1


@pytest.mark.parametrize(
    "wrong",
    [
        pod("kube-api-access-A_B_C"),
        pod("kube-api-access-aaaaa", nodeName="no node"),
        pod("kube-api-access-aaaaa", restartPolicy="Sometimes"),
        pod("kube-api-access-aaaaa", containers=[merge_fields(CONTAINER, name="C")]),
        pod("kube-api-access-aaaaa", volumes=[]),
        pod("kube-api-access-aaaaa", volumes=[Obj(name="kube-api-access-aaaaa")] * 2),
    ],
)
def test_invalid_pod_is_rejected_after_a_similar_valid_one(wrong: Obj) -> None:
    assert not list(pods.validate_pod_create(pod("kube-api-access-bbbbb")))
    assert list(pods.validate_pod_create(wrong))
    assert not list(pods.validate_pod_create(pod("kube-api-access-ccccc")))
