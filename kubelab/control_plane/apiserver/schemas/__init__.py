"""Strict decoding, and the structural schemas of custom resources.

`strict.py` handles built-in kinds. `structural.py` and `validation.py` handle custom resources.
"""
