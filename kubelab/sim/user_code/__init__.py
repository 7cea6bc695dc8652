"""Runs code that a user has added to the simulation, and reports its mistakes.

See also: `docs/reference/build-your-own.md`.
"""
