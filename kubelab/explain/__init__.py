"""Explanations of what happened in a cluster, and why.

`narration.py` describes an event in a sentence, using the table that lies next to each component.
Code that reads the trace belongs here, and code that draws it belongs in `views`.

This package may import the components, `network`, `api` and `sim`.
"""
