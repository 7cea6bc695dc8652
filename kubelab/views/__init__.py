"""Interactive views and charts of a cluster.

A view lets you step forward and backward through the simulation, and explains each step. It
advances the cluster only when you ask it to. To write a new view, read `core/kind.py` for the
interface and `core/view.py` for stepping.

This package may import `explain`, the components, `network`, `api` and `sim`. It reaches a
cluster and its terminal through protocols, because `cluster` and `tools` are above it.

See also: `kubelab/RECIPES.md`.
"""

from typing import TYPE_CHECKING

from kubelab.sim.host.lazy import export_lazily

if TYPE_CHECKING:
    from kubelab.views.api_server_view.view import api_server
    from kubelab.views.architecture_view.cluster import cluster
    from kubelab.views.architecture_view.view import architecture
    from kubelab.views.charts import chart, series
    from kubelab.views.chronicle import story
    from kubelab.views.comparing.futures_view import side_by_side
    from kubelab.views.controllers_view.view import controllers
    from kubelab.views.core.exports.export import export_page as export
    from kubelab.views.core.exports.export import sheet
    from kubelab.views.core.exports.images import save_animation, save_frame
    from kubelab.views.dashboard_view.view import dashboard
    from kubelab.views.dns_view.view import dns
    from kubelab.views.etcd_view.view import etcd
    from kubelab.views.kubelet_view.view import kubelet
    from kubelab.views.load_view.view import load
    from kubelab.views.owners_view.view import owners
    from kubelab.views.plotting.plots import draw_graph, plot
    from kubelab.views.raft_view.view import raft
    from kubelab.views.scheduler_view.view import scheduler
    from kubelab.views.terminal_view.view import terminal
    from kubelab.views.timeline_view.view import timeline
    from kubelab.views.traffic_view.view import traffic

__all__ = [
    "api_server",
    "architecture",
    "chart",
    "cluster",
    "controllers",
    "dashboard",
    "dns",
    "draw_graph",
    "etcd",
    "export",
    "kubelet",
    "load",
    "owners",
    "plot",
    "raft",
    "save_animation",
    "save_frame",
    "scheduler",
    "series",
    "sheet",
    "side_by_side",
    "story",
    "terminal",
    "timeline",
    "traffic",
]

export_lazily(
    __name__,
    {
        "api_server": "api_server_view.view",
        "architecture": "architecture_view.view",
        "chart": "charts",
        "cluster": "architecture_view.cluster",
        "controllers": "controllers_view.view",
        "dashboard": "dashboard_view.view",
        "dns": "dns_view.view",
        "draw_graph": "plotting.plots",
        "etcd": "etcd_view.view",
        "export": "core.exports.export:export_page",
        "kubelet": "kubelet_view.view",
        "load": "load_view.view",
        "owners": "owners_view.view",
        "plot": "plotting.plots",
        "raft": "raft_view.view",
        "save_animation": "core.exports.images",
        "save_frame": "core.exports.images",
        "scheduler": "scheduler_view.view",
        "series": "charts",
        "sheet": "core.exports.export",
        "side_by_side": "comparing.futures_view",
        "story": "chronicle",
        "terminal": "terminal_view.view",
        "timeline": "timeline_view.view",
        "traffic": "traffic_view.view",
    },
    advice=(
        "For nodes and pods, write views.cluster(c). For Services and the network, write "
        "views.traffic(c) or views.dns(c). dir(views) lists all the views"
    ),
)


def __dir__() -> list[str]:
    """Offer only the views for tab completion, not the modules that contain them."""
    return __all__
