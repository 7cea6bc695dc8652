"""A built-in kubectl, used by `Cluster.apply` and wherever the real one cannot run.

This package implements kubectl's client-side logic, such as reading manifests, three-way merging
and printing. It accesses the cluster only through API requests. Start with `commands.py`.

See also: `docs/reference/limits.md`, `kubelab/RECIPES.md`.
"""
