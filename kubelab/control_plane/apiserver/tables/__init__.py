"""Server-side printing: the rows that `kubectl get` shows for each kind.

Start with `tables.py`.
"""
