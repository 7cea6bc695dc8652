"""The scheduler's cache and scheduling queue."""
