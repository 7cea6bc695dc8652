"""`kubectl describe` and the describers for each kind. Start with `describe.py`."""
