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
