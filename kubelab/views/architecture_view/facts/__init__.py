"""Reads from a cluster what the map shows."""
