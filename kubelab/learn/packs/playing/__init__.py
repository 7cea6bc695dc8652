"""Runs an item's scripts and checks on a cluster. Start with `stage.py`."""
