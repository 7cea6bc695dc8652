"""Runs code that a user has added to the simulation, and reports its mistakes."""
