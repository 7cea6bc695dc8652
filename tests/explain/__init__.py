"""Scenarios and their narration, stored as readable text files. See `transcript.py`."""
