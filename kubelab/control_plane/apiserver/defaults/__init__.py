"""Default field values for each kind.

`defaults.py` maps each kind to its defaulting function.
"""
