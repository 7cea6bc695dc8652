"""Tests that run the real kubectl and unmodified client libraries against the server."""
