"""Advances, settles and rewinds a simulation. Start with `history.py`."""
