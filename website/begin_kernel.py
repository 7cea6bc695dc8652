"""Startup script for the snapshot of the notebook kernel: IPython, the widgets and kubelab."""

import importlib
import pkgutil

import kubelab

# Import the kernel first: it creates the IPython shell, which the widgets look for on import.
for name in ("pyodide_kernel", "ipywidgets", "anywidget", "piplite.piplite"):
    importlib.import_module(name)

for module in pkgutil.walk_packages(kubelab.__path__, "kubelab."):
    if not {"operator", "kubeconfig", "serve", "__main__"} & set(module.name.split(".")):
        importlib.import_module(module.name)

# Let any experiment, task or report be the first cell that runs.
importlib.import_module("kubelab.cli.jupyter_config.startup")

# Exercise the main features once, so that lazy imports and data files are in the snapshot.
tried = kubelab.Cluster(nodes=3)
tried.kubectl("create deployment web --image=nginx --replicas=3")
tried.settle()
tried.kubectl("get pods -o wide")
kubelab.views.cluster(tried).back(5).state()
del tried, module
