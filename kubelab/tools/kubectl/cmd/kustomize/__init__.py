"""Kustomize support for `-k` and `kubectl kustomize`. Start with `kustomize.py`."""
