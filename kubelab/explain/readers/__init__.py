"""Reads milestones from events and writes. Start with `milestones.py`."""
