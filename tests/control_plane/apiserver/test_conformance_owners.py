"""Kubernetes conformance checks for owners and their dependents, one behavior per test.

Upstream: test/conformance/testdata/conformance.yaml. The upstream tests run pods, while these use
only the API.
"""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from tests.control_plane.apiserver.asking import (
    APPS,
    DEFAULT,
    get_,
    names,
    patch,
    post,
    settle_until,
    workload,
)


@pytest.mark.parametrize("policy", ["Background", "Orphan"])
def test_19_background_deletion_cascades_and_orphan_does_not(c: Cluster, policy: str) -> None:
    post(c, f"{APPS}/deployments", workload())
    c.settle()
    body = {"propagationPolicy": policy}
    assert c.request("DELETE", f"{APPS}/deployments/w", body).status == 200
    c.run(60)
    left = get_(c, f"{APPS}/replicasets")["items"]
    assert [item["metadata"].get("ownerReferences") for item in left] == (
        [] if policy == "Background" else [None]
    )
    assert len(get_(c, f"{DEFAULT}/pods")["items"]) == len(left)


def owned(name: str, *owners: Any, block: bool = True) -> dict[str, Any]:
    references = [
        {
            "apiVersion": "v1",
            "kind": "ConfigMap",
            "name": o["metadata"]["name"],
            "uid": o["metadata"]["uid"],
            "blockOwnerDeletion": block,
        }
        for o in owners
    ]
    return {"metadata": {"name": name, "ownerReferences": references}}


def test_20_foreground_deletion_waits_for_blocking_dependents(c: Cluster) -> None:
    maps = f"{DEFAULT}/configmaps"
    owner = post(c, maps, {"metadata": {"name": "owner"}})
    held = owned("child", owner)
    held["metadata"]["finalizers"] = ["example.com/hold"]
    post(c, maps, held)
    answer = c.request("DELETE", f"{maps}/owner", {"propagationPolicy": "Foreground"})
    assert answer.body["metadata"]["finalizers"] == ["foregroundDeletion"]
    c.run(30)
    assert get_(c, f"{maps}/owner")["metadata"]["deletionTimestamp"]
    patch(c, f"{maps}/child", {"metadata": {"finalizers": None}})
    settle_until(c, f"{maps}/owner", lambda body: body is None)


def test_21_and_22_collection_handles_multiple_owners_and_cycles(c: Cluster) -> None:
    maps = f"{DEFAULT}/configmaps"
    one, two = (post(c, maps, {"metadata": {"name": n}}) for n in ("one", "two"))
    post(c, maps, owned("both", one, two))
    first = post(c, maps, {"metadata": {"name": "first"}})
    second = post(c, maps, owned("second", first))
    patch(c, f"{maps}/first", owned("first", second))
    assert c.request("DELETE", f"{maps}/one", {"propagationPolicy": "Foreground"}).status == 200
    assert c.request("DELETE", f"{maps}/first").status == 200
    c.run(60)
    left = [name for name in names(get_(c, maps)) if name != "kube-root-ca.crt"]
    assert left == ["both", "two"]
