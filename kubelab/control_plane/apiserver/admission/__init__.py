"""Admission control, which mutates or rejects requests after they are authorized.

`chain.py` lists the plugins in order, and runs them. The larger plugins have their own files.

See also: `kubelab/RECIPES.md`.
"""
