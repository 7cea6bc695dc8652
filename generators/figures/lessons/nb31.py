"""Figures for lesson 31: the order in which the components are added."""

from __future__ import annotations

from generators.figures import Figure


def draw_order() -> Figure:
    """Show the eight steps, grouped by how each component is started."""
    figure = Figure(
        "The eight steps. etcd, the API server, the controller manager and the scheduler are "
        "static pods. A worker joins next. The pod network, kube-proxy and CoreDNS are add-ons "
        "that you install through the API.",
        height=236,
    )
    figure.group(12, 12, 776, 98, "Static pods, started from files")
    figure.group(12, 126, 188, 98, "kubeadm join")
    figure.group(208, 126, 580, 98, "Add-ons, installed through the API")
    tones = {
        "etcd": "etcd",
        "API server": "api",
        "Controller\nmanager": "controllers",
        "Scheduler": "scheduler",
        "A worker": "kubelet",
        "Pod network": "proxy",
        "kube-proxy": "proxy",
        "CoreDNS": "dns",
    }
    for index, (name, tone) in enumerate(tones.items()):
        row, column = divmod(index, 4)
        figure.box(24 + 196 * column, 44 + 114 * row, 164, 54, f"{index + 1}. {name}", tone=tone)
    return figure
