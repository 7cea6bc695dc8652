"""Reads milestones from events and writes. Start with `milestones.py`.

See also: `kubelab/RECIPES.md`.
"""
