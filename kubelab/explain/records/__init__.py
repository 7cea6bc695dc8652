"""Reads what the user did, and what components recorded about their work and their waits.

See also: `kubelab/RECIPES.md`.
"""
