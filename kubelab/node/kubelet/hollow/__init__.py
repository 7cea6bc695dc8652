"""Simulator shortcuts that stand in for real kubelets in large and imported clusters.

See also: `docs/reference/limits.md`.
"""
