"""Admission control, which mutates or rejects requests after they are authorized.

`admission.py` runs the chain. The larger plugins have their own files.
"""
