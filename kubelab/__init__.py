"""kubelab simulates a complete Kubernetes cluster in one Python process.

    from kubelab import Cluster
    c = Cluster(nodes=3)

The cluster is in `control_plane`, `node` and `network`, and the widgets are in `views`. To see how
they are wired together, start with `cluster`.
"""

from __future__ import annotations

import os as _os
import sys as _sys
from typing import TYPE_CHECKING

from kubelab.api.errors import ApiError
from kubelab.sim.host.lazy import export_lazily as _export_lazily

if TYPE_CHECKING:
    from IPython.core.interactiveshell import InteractiveShell

    from kubelab.api.objects import thaw as editable
    from kubelab.cluster import Cluster
    from kubelab.node.runtime.custom_images.store import SHOP_MANIFEST as DEMO_SHOP
    from kubelab.tools.kubectl.errors import KubectlError

# This is the only place that defines the version. A release is tagged `v` followed by it.
__version__ = "0.16.0"
__all__ = ["DEMO_SHOP", "ApiError", "Cluster", "KubectlError", "editable", "load_ipython_extension"]

_export_lazily(
    __name__,
    {
        "DEMO_SHOP": "node.runtime.custom_images.store:SHOP_MANIFEST",
        "Cluster": "cluster",
        "KubectlError": "tools.kubectl.errors",
        "editable": "api.objects:thaw",
    },
)


def __dir__() -> list[str]:
    return [*__all__, "__version__"]


def load_ipython_extension(shell: InteractiveShell) -> None:
    """Register kubelab's magics. IPython calls this function for `%load_ext kubelab`.

    Args:
        shell: The IPython shell that loads the extension.
    """
    from kubelab.cli import magics

    magics.register_magics(shell)


# The first cell of every notebook imports kubelab, so that is where a student on Binder is warned.
if "ipykernel" in _sys.modules and any(name.startswith("BINDER_") for name in _os.environ):
    from kubelab.learn.saved_work import binder as _binder

    _binder.show_notice()

# Colab clears a cell's output as the cell starts, and a task's output may have its only work.
if "google.colab" in _sys.modules:
    from kubelab.sim.host import colab as _colab

    _colab.read_notebook()
