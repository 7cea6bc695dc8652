"""Benchmarks for view latency, from a button press to the message with the updated picture.

Each view of a settled cluster receives Back and Step commands in the past, and one Step at the
present. The benchmarks report the 95th percentile latency of the slowest view and the size of the
largest message. There are targets for 3, 50 and 1,000 nodes.
"""

from __future__ import annotations

import hashlib
import json
import time
from collections.abc import Callable
from math import ceil
from typing import Any, NamedTuple

from kubelab import views
from kubelab.views.core.widgets.widget import LiveView
from tests.project.bench.bench_cluster import booted, deploy, nodes_for
from tests.project.bench.harness import Result, sizes, stopwatch
from tests.views.browser.cast import client, deployment, service

CLICKS = ("back",) * 10 + ("step",) * 10 + ("now", "step")
PODS = {3: 6, 50: 100, 1000: 1000}
HOUR_SECONDS = 3600
KINDS: dict[str, Callable[[Any, str], Any]] = {
    "cluster": lambda c, pod: views.cluster(c),
    "scheduler": lambda c, pod: views.scheduler(c, pod),
    "etcd": lambda c, pod: views.etcd(c),
    "raft": lambda c, pod: views.raft(c),
    "controllers": lambda c, pod: views.controllers(c),
    "dns": lambda c, pod: views.dns(c, "web"),
    "traffic": lambda c, pod: views.traffic(c, "client", "http://web/"),
    "kubelet": lambda c, pod: views.kubelet(c, pod),
    "kubelets": lambda c, pod: views.kubelet(c),
    "timeline": lambda c, pod: views.timeline(c),
    "owners": lambda c, pod: views.owners(c),
    "dashboard": lambda c, pod: views.dashboard(c),
}
# The views whose content grows with the cluster.
WHOLE = ("cluster", "etcd", "controllers", "kubelets", "timeline", "owners", "dashboard")


class Page:
    """A fake widget that records the messages it is sent."""

    def __init__(self) -> None:
        self.whole: dict[str, Any] = {}
        self.sent: list[str] = []
        self.drawn = hashlib.sha256()

    def on_msg(self, handler: Any) -> None:
        self.handler = handler

    def send(self, content: dict[str, Any]) -> None:
        """Record a message in its serialized form."""
        self.sent.append(json.dumps(content))
        self.drawn.update(json.dumps(content["update"]["changed"]).encode())


class Clicked(NamedTuple):
    """The results for one view: CPU seconds per click, the largest message size and a hash."""

    kind: str
    seconds: list[float]
    most: int
    hash: str

    @property
    def p95(self) -> float:
        return sorted(self.seconds)[ceil(len(self.seconds) * 0.95) - 1]


def clicked(nodes: int) -> list[Clicked]:
    """Measure the clicks in every kind of view of one cluster."""
    cluster = booted(nodes)
    cluster.apply([deployment("web", PODS.get(nodes, nodes)), service("web"), client()])
    cluster.settle(timeout=HOUR_SECONDS)
    cluster.curl("default/client", "http://web/")
    pod = cluster.list("Pod", "default")[-1]["metadata"]["name"]
    out = []
    for kind, make in KINDS.items():
        view, page, seconds = make(cluster, pod), Page(), []
        view.live = LiveView(view, page)
        for command in CLICKS:
            begin = time.process_time()
            page.handler(page, {"command": command}, [])
            seconds.append(time.process_time() - begin)
        view.live = None
        view.desk.leave(view)
        most = max(len(text) for text in page.sent)
        out.append(Clicked(kind, seconds, most, page.drawn.hexdigest()))
    return out


def digest(found: list[Clicked]) -> str:
    return hashlib.sha256("".join(each.hash for each in found).encode()).hexdigest()[:12]


@sizes("nodes", small=3, usual=(3, 50), full=(1000,), marks={3: 0.1, 50: 0.15, 1000: 0.3})
def bench_click(nodes: int) -> Result:
    """The 95th of 100 clicks, in the slowest kind of view."""
    found = clicked(nodes)
    slowest = max(found, key=lambda each: each.p95)
    return Result(1, f"click ({slowest.kind})", slowest.p95, digest(found))


@sizes("nodes", small=3, usual=(3, 50), full=(1000,), marks={})
def bench_click_bytes(nodes: int) -> Result:
    """The bytes of the largest message, of all kinds of view."""
    found = clicked(nodes)
    largest = max(found, key=lambda each: each.most)
    return Result(largest.most, f"bytes ({largest.kind})", sum(largest.seconds), digest(found))


@sizes("pods", small=5, usual=(500,), full=(5000, 50_000))
def bench_look(pods: int) -> Result:
    """Back in the slowest view of a whole cluster, whose pods have just started."""
    cluster = booted(nodes_for(pods))
    deploy(cluster, pods)
    times, page = {}, Page()
    for kind in WHOLE:
        view = KINDS[kind](cluster, "")
        view.live = LiveView(view, page)
        with stopwatch() as watch:
            page.handler(page, {"command": "back"}, [])
        times[kind] = watch.seconds
        view.live = None
        view.desk.leave(view)
    slowest = max(times, key=times.__getitem__)
    return Result(1, f"click ({slowest})", times[slowest], page.drawn.hexdigest()[:12])
