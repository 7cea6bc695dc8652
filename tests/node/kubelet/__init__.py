"""Tests for the kubelet, using one machine with its runtime and a stub API server."""
