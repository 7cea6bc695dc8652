"""Tests of nodes and their pods over time, in a complete cluster."""
