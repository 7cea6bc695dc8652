"""Scheduler tests. Plugins and cycles are called directly, and the component uses a stub server."""
