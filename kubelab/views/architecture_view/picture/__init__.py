"""Draws the parts of the map. Start with `drawing.py`."""
