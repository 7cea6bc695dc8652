"""The API server lab: its base class and plumbing in `host.py`, its tests in `stages.py`."""
