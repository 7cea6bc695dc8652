"""Interactive views and charts of a cluster.

A view lets you step forward and backward through the simulation, and explains each step. It
advances the cluster only when you ask it to. To write a new view, read `core/kind.py` for the
interface and `core/view.py` for stepping.
"""

import sys
from types import ModuleType
from typing import TYPE_CHECKING

from kubelab.sim.gc_pause import import_without_gc

if TYPE_CHECKING:
    from kubelab.views.architecture_view.view import architecture
    from kubelab.views.charts import chart, series
    from kubelab.views.chronicle import story
    from kubelab.views.cluster_view.view import cluster
    from kubelab.views.controllers_view.view import controllers
    from kubelab.views.core.export import export_page as export
    from kubelab.views.core.export import sheet
    from kubelab.views.core.images import save_animation, save_frame
    from kubelab.views.dashboard_view.view import dashboard
    from kubelab.views.etcd_view.view import etcd
    from kubelab.views.futures_view import side_by_side
    from kubelab.views.kubelet_view.view import kubelet
    from kubelab.views.load_view.view import load
    from kubelab.views.owners_view.view import owners
    from kubelab.views.raft_view.view import raft
    from kubelab.views.request_view.dns import dns
    from kubelab.views.request_view.traffic import traffic
    from kubelab.views.scheduler_view.view import scheduler
    from kubelab.views.terminal_view.view import terminal
    from kubelab.views.timeline_view.view import timeline

__all__ = [
    "architecture",
    "chart",
    "cluster",
    "controllers",
    "dashboard",
    "dns",
    "etcd",
    "export",
    "kubelet",
    "load",
    "owners",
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

_LOCATIONS = {
    "architecture": ("architecture_view.view", "architecture"),
    "chart": ("charts", "chart"),
    "cluster": ("cluster_view.view", "cluster"),
    "controllers": ("controllers_view.view", "controllers"),
    "dashboard": ("dashboard_view.view", "dashboard"),
    "dns": ("request_view.dns", "dns"),
    "etcd": ("etcd_view.view", "etcd"),
    "export": ("core.export", "export_page"),
    "kubelet": ("kubelet_view.view", "kubelet"),
    "load": ("load_view.view", "load"),
    "owners": ("owners_view.view", "owners"),
    "raft": ("raft_view.view", "raft"),
    "save_animation": ("core.images", "save_animation"),
    "save_frame": ("core.images", "save_frame"),
    "scheduler": ("scheduler_view.view", "scheduler"),
    "series": ("charts", "series"),
    "sheet": ("core.export", "sheet"),
    "side_by_side": ("futures_view", "side_by_side"),
    "story": ("chronicle", "story"),
    "terminal": ("terminal_view.view", "terminal"),
    "timeline": ("timeline_view.view", "timeline"),
    "traffic": ("request_view.traffic", "traffic"),
}


class _LazyViews(ModuleType):
    """The type of this package, which imports each view on first use."""

    def __getattribute__(self, name: str) -> object:
        if name not in _LOCATIONS or name in globals():
            return super().__getattribute__(name)
        module, attribute = _LOCATIONS[name]
        return getattr(import_without_gc(f"{__name__}.{module}"), attribute)

    def __setattr__(self, name: str, value: object) -> None:
        # Importing an old module path, such as `kubelab.views.cluster`, must not hide the function.
        if name not in _LOCATIONS or not isinstance(value, ModuleType):
            super().__setattr__(name, value)


sys.modules[__name__].__class__ = _LazyViews


def __dir__() -> list[str]:
    """Offer only the views for tab completion, not the modules that contain them."""
    return __all__
