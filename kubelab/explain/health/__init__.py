"""Finds what is wrong with an object or a cluster, and why. Start with `problems.py`.

See also: `kubelab/RECIPES.md`.
"""
