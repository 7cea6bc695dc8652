"""Figures of measured numbers, graphs and sweeps. The public `charts.py` has those over time."""
