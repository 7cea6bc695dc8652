"""Tests of cluster files."""
