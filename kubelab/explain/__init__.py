"""Explanations of what happened in a cluster, and why.

`narration.py` describes an event in a sentence, using the table that lies next to each component.
A story tells what follows an action as a few chapters. `milestone_reader.py` picks the events that
matter, each as a milestone of a kind in `milestone_kinds.py`. `outline.py` makes chapters of them,
and `titles.py` puts those into words. `story.py` keeps all of this up to date for a cluster.
Code that reads the trace belongs here, and code that draws it belongs in `views`.

This package may import the components, `network`, `api` and `sim`.
"""
