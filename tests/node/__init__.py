"""Tests for a node's components, and for the programs in its containers."""
