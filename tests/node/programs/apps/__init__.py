"""Tests for described images, built images and the Python apps that run in them."""
