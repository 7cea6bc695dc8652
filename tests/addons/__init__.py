"""Tests for the optional components that run on top of a cluster."""
