"""Tests that run each controller in isolation against a stub API server (`stub.py`)."""
