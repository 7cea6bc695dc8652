"""Recorded stories: views that a visitor can step through without a kernel.

Each story is recorded from a cluster that runs while the site is built.
"""

from __future__ import annotations

from collections.abc import Callable
from html import escape
from pathlib import Path
from typing import Any

from kubelab import Cluster, views
from kubelab.learn.playground import worker
from kubelab.views.core.view import View
from website import frame

# A view, and the event at which its story starts.
Story = tuple[View, int]


def rollout() -> Story:
    """Roll a Deployment out to a new image."""
    cluster = worker.story()
    cluster.settle()
    begun = len(cluster.trace)
    cluster.kubectl("set image deployment/web web=nginx:1.27")
    cluster.settle()
    return views.cluster(cluster, by="decision"), begun


def lost_node() -> Story:
    """Power off a node and wait for its pods to be replaced."""
    cluster = worker.story()
    cluster.settle()
    begun = len(cluster.trace)
    cluster.faults.stop_node("node-2")
    cluster.run(400)
    return views.cluster(cluster, by="decision"), begun


def election() -> Story:
    """Stop the etcd leader and let the other members elect a new one."""
    cluster = Cluster(nodes=1, etcd=3)
    cluster.settle()
    begun = len(cluster.trace)
    leader = next(m for m in ("etcd-1", "etcd-2", "etcd-3") if _leads(cluster, m))
    cluster.faults.stop(leader)
    cluster.run(3)
    return views.raft(cluster, by="decision"), begun


def _leads(cluster: Any, member: str) -> bool:
    return bool(cluster.world.components[member].raft.role == "leader")


def one(make: Callable[[Any], View]) -> Callable[[], Story]:
    """Return a story that shows one view of the example Deployment starting up."""

    def made() -> Story:
        cluster = worker.story()
        begun = len(cluster.trace) - 2
        cluster.settle()
        return make(cluster), begun

    return made


def _pod(cluster: Any) -> str:
    return f"default/{worker.first_pod(cluster)}"


# The title, the description and the recording of each page.
STORIES: dict[str, tuple[str, str, Callable[[], Story]]] = {
    "rollout": ("A rollout", "New pods replace old ones while the Service keeps working.", rollout),
    "lost-node": (
        "A node failure",
        "Kubernetes detects the failure and replaces the pods.",
        lost_node,
    ),
    "election": ("A leader election", "etcd loses its leader and elects a new one.", election),
    "cluster": (
        "A Deployment",
        "Follow a request until its pods are running.",
        one(lambda c: views.cluster(c, by="decision")),
    ),
    "scheduler": (
        "Scheduling",
        "The scheduler filters and scores the nodes for a pod.",
        one(lambda c: views.scheduler(c, worker.first_pod(c))),
    ),
    "etcd": (
        "Storage in etcd",
        "Each write creates a revision and notifies the watchers.",
        one(lambda c: views.etcd(c, "/registry/pods/", by="decision")),
    ),
    "dns": (
        "A DNS lookup",
        "See each query that the resolver sends, and each response.",
        one(lambda c: views.dns(c, "web", pod="default/client").step(20)),
    ),
    "traffic": (
        "Service traffic",
        "A request passes through kube-proxy's rules to a pod.",
        one(lambda c: views.traffic(c, "default/client", "http://web/").step(20)),
    ),
    "kubelet": (
        "Starting a pod",
        "The kubelet creates a sandbox and starts the containers.",
        one(lambda c: views.kubelet(c, _pod(c))),
    ),
    "controllers": (
        "Controllers",
        "Each controller compares desired and current state.",
        one(lambda c: views.controllers(c)),
    ),
    "owners": (
        "Ownership",
        "Owner references link a Deployment to its pods.",
        one(lambda c: views.owners(c)),
    ),
}
STEPS = 60


def build(site: Path) -> None:
    """Write a page for each story, and an index page."""
    cards = []
    for name, (title, about, make) in STORIES.items():
        view, begun = make()
        steps = sum(stop > begun for stop in view.stops.ids)
        records = frame.recorded(view, max(1, min(steps, STEPS)))
        _write(site / f"stories/{name}.json", records)
        state = view.state()
        _write(site / f"views/{name}.svg", state["picture"].svg())
        body = f'<p class="lead">{escape(about)}</p><div id="view"></div>'
        body += f'<script type="module" src="../story.mjs?{name}"></script>'
        _write(site / f"views/{name}.html", frame.page(title, body, root="../"))
        cards.append(
            f'<a href="{name}.html"><img src="{name}.svg" alt="" loading="lazy">'
            f"<b>{escape(title)}</b> {escape(about)}</a>"
        )
    body = (
        '<p class="lead">Open a recording and press Step.</p><div '
        f'class="cards">{"".join(cards)}</div>'
    )
    _write(site / "views/index.html", frame.page("Views", body, root="../", here="views/"))


def _write(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, "utf-8")
