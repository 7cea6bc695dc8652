"""The start page's figure."""

from __future__ import annotations

from generators.figures import Figure
from generators.figures.figure import Rect
from kubelab.learn.packs.course import CORE_LESSONS


def draw_map() -> Figure:
    """Show a cluster in which each component has the number of its lesson."""
    figure = Figure(
        "A map of a cluster, with the number of each component's lesson. The controllers, the "
        "scheduler and the workers connect to the API server, which stores everything in etcd. "
        "On the workers, the kubelet, kube-proxy and DNS serve your app.",
        height=236,
        width=352,
    )

    def add_component(x: float, y: float, width: float, title: str, lesson: str, tone: str) -> Rect:
        box = figure.box(x, y, width, 28, "", tone=tone)
        figure.step(x + 15, y + 14, CORE_LESSONS.index(lesson) + 1, tone=tone)
        figure.text(x + 30, y + 5, title, bold=True, inside=box)
        return box

    figure.group(2, 2, 348, 106, "Control plane")
    controllers = add_component(12, 34, 124, "Controllers", "controllers", "controllers")
    scheduler = add_component(12, 70, 124, "Scheduler", "scheduler", "scheduler")
    api = add_component(200, 64, 120, "API server", "api-server", "api")
    etcd = add_component(222, 12, 76, "etcd", "etcd", "etcd")
    figure.arrow(controllers.right(), api.left(0.25))
    figure.arrow(scheduler.right(), (api.x, scheduler.center[1]))
    figure.arrow(api, etcd)
    workers = figure.group(2, 118, 348, 116, "Workers")
    figure.arrow((api.center[0], workers.y), api.bottom())
    kubelet = add_component(12, 147, 102, "kubelet", "kubelet", "kubelet")
    proxy = add_component(126, 147, 126, "kube-proxy", "kube-proxy", "proxy")
    dns = add_component(264, 147, 76, "DNS", "dns", "dns")
    app = figure.box(12, 201, 328, 26, "Your app")
    figure.arrow(kubelet.bottom(), (kubelet.center[0], app.y), "runs")
    figure.arrow(proxy.bottom(), (proxy.center[0], app.y), "routes to")
    figure.arrow((dns.center[0], app.y), dns.bottom(), "asks")
    return figure
