"""`c.graph`, which returns causes, owners and messages as networkx graphs."""

from __future__ import annotations

from typing import Any

import pytest

from kubelab import Cluster
from tests.views.owners_view.test_owners import web

networkx = pytest.importorskip("networkx")


@pytest.fixture(scope="module")
def cluster() -> Any:
    """A Deployment of three pods with a Service."""
    cluster = Cluster(nodes=2, dns=False)
    cluster.apply(web())
    cluster.settle()
    return cluster


def test_the_causes_of_a_pod_begin_at_what_you_did(cluster: Any) -> None:
    """The pod's last change is reachable from the request that created the Deployment."""
    name = cluster.list("Pod")[0]["metadata"]["name"]
    found = cluster.graph("causes", f"pod/{name}")
    assert networkx.is_directed_acyclic_graph(found)
    last = cluster.why(f"pod/{name}")
    assert networkx.has_path(found, last[0].id, last[-1].id)
    assert found.nodes[last[-1].id]["text"] == cluster.tell(last[-1])


def test_owners_and_services_are_joined_to_their_pods(cluster: Any) -> None:
    """Each pod is two edges away from the Deployment and one from the Service."""
    found = cluster.graph("owners", "deployment/web")
    pods = [node for node, data in found.nodes(data=True) if data["kind"] == "Pod"]
    assert len(pods) == 3
    for pod in pods:
        assert networkx.shortest_path_length(found, "deployment/default/web", pod) == 2
        assert found.edges["service/default/web", pod]["how"] == "selects"


def test_components_meet_only_in_the_api_server(cluster: Any) -> None:
    """The scheduler sends messages only to the API server."""
    found = cluster.graph("messages")
    assert list(found.successors("scheduler")) == ["apiserver-1"]
    assert sum(count for _, _, count in found.edges(data="count")) < len(cluster.trace)


def test_what_is_unknown_is_refused(cluster: Any) -> None:
    with pytest.raises(ValueError, match="causes, owners, messages"):
        cluster.graph("friends")
    with pytest.raises(ValueError, match="no such object"):
        cluster.graph("owners", "pod/nobody")


def test_a_namespace_selects_its_own_objects(cluster: Any) -> None:
    c = cluster.fork()
    c.kubectl("create namespace shop")
    c.kubectl("create deployment cart -n shop --image=nginx")
    c.settle()
    found = c.graph("owners", namespace="shop")
    assert sorted(kind for _, kind in found.nodes(data="kind")) == [
        "Deployment",
        "Pod",
        "ReplicaSet",
    ]
    assert found.number_of_edges() == 2 and not c.graph("owners", namespace="missing")
    assert list(c.graph("owners", namespace="")) == list(c.graph("owners"))


def test_every_owner_reference_is_an_edge(cluster: Any) -> None:
    c = cluster.fork()

    def create(kind: str, name: str, owner: Any, **fields: object) -> Any:
        reference = {key: owner["metadata"][key] for key in ("name", "uid")}
        reference |= {"apiVersion": "v1", "kind": owner["kind"]}
        metadata = {"name": name, "ownerReferences": [reference]}
        return c.apply({"apiVersion": "v1", "kind": kind, "metadata": metadata, **fields})[0]

    settings = create("ConfigMap", "settings", c.get("node/node-1"))
    pod = create("Pod", "owned", settings, spec={"containers": [{"name": "a", "image": "nginx"}]})
    create("Secret", "token", pod)
    chain = [
        "node/node-1",
        "configmap/default/settings",
        "pod/default/owned",
        "secret/default/token",
    ]
    for found in (c.graph(), c.graph(about="node/node-1"), c.graph(namespace="default")):
        assert networkx.is_path(found, chain)
    assert "configmap/default/kube-root-ca.crt" not in c.graph()
