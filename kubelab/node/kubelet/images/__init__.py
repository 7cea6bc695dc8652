"""Pulling images and garbage-collecting unused ones."""
