"""Tests for the `kubelab` command and the magics."""
