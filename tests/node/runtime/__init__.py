"""Tests for the container runtime, its images and the disk of a node."""
