"""Startup script for the snapshot that the front page loads.

It leaves the demo shop running. The libraries have already been compiled by `compile.mjs`.
"""

import gc
import sys
from types import ModuleType

# This page runs no programs written for earlier releases, so it can do without their many names.
table = sys.modules["kubelab._compat.table"] = ModuleType("table")
vars(table).update(MOVED={}, RENAMED={}, SPLIT={})

from kubelab import views  # noqa: E402
from kubelab.learn.playground import worker  # noqa: E402
from website import later, shop  # noqa: E402

later.install()
shop.start()

# Go through a node failure once, so that its lazy imports and data files are in the snapshot.
trial = worker.page.cluster.fork()
views.architecture(trial).select("Node", "node-2").back(5).state()
views.architecture(trial).now().use("power-node-2", "")
trial.run(60)
shop.describe(trial)
trial.faults.start_node("node-2")
trial.run(5)
views.architecture(trial).state()
for command in ("cordon node-1", "scale deployment api --replicas=1", "delete pod -l app=api"):
    trial.terminal(f"kubectl {command}", pause=0)
del trial
gc.collect()
