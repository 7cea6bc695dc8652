"""Startup script for the snapshot that the front page loads.

It leaves the demo shop running. The libraries have already been compiled by `compile.mjs`.
"""

import gc

from kubelab import views
from kubelab.playground import worker
from website import later, shop

later.install()
shop.start()

# Go through a node failure once, so that its lazy imports and data files are in the snapshot.
trial = worker.page.cluster.fork()
views.architecture(trial).select("Node", "node-2").back(5).state()
views.architecture(trial).now().use("power-node-2", False)
trial.run(60)
shop.describe(trial)
trial.faults.start_node("node-2")
trial.run(5)
views.architecture(trial).state()
del trial
gc.collect()
