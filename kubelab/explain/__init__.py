"""Explanations of what happened in a cluster, and why."""
