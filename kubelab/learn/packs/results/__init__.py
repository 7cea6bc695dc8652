"""Verdicts and progress, and how they are stored and displayed."""
