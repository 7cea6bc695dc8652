"""Explains what became of a lookup, a packet or a request."""
