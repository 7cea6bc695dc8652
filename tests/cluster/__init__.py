"""Tests for the `Cluster` class, and for saving and opening a cluster."""
