"""Fetches a pack's files, and parses them into items."""
