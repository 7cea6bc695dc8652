"""Validation and warnings for each built-in kind.

`validation.py` maps each kind to its validation functions, and `formats.py` checks name formats.
"""
