"""The question for notebook 22: draining a node of a full cluster."""

from __future__ import annotations

from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.rendering import pluralize


def build_shop(c: Cluster, replicas: int = 4) -> Cluster:
    """Run mail on node-1, and pods of web that each take half of a node."""
    c.kubectl("create namespace shop")
    c.settle()
    for obj in (
        worlds.build_pod("mail", spec={"nodeName": "node-1"}),
        worlds.build_deployment("web", replicas, cpu=2),
    ):
        c.apply({**obj, "metadata": {**obj["metadata"], "namespace": "shop"}})
    c.settle()
    return c


def _inspect_shop(c: Cluster) -> tuple[int, int, bool]:
    """Return how many web pods are on node-1, how many have no node, and whether mail exists."""
    pods = c.moment().list("Pod", "shop", "app=web")
    nodes = [
        pod["spec"].get("nodeName") for pod in pods if "deletionTimestamp" not in pod["metadata"]
    ]
    return (
        nodes.count("node-1"),
        nodes.count(None),
        bool(worlds.find_object(c, "Pod", "mail", "shop")),
    )


def answer_drain(c: Cluster) -> str | None:
    if not traces.find_request(c, "POST", "/eviction", "shop"):
        return None
    staying, waiting, has_mail = _inspect_shop(c)
    return "blocked" if staying else "lost" if waiting and not has_mail else ELSE


def explain_drain(c: Cluster) -> str:
    staying, waiting, has_mail = _inspect_shop(c)
    return (
        f"web has {pluralize(staying, 'pod')} on node-1 and {waiting} without a node. The pod mail "
        f"{'still' if has_mail else 'no longer'} exists."
    )


def stage_drain(seed: int) -> Cluster:
    c = build_shop(worlds.build_cluster(2, seed, dns=False))
    c.kubectl("drain node-1 --force")
    c.settle()
    return c
