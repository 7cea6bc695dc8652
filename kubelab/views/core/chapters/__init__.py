"""Tell what follows an action as a short sequence of named chapters.

`milestones.py` picks the events that matter, using the rules for writes in `transitions.py`.
`outline.py` groups them into chapters, and `titles.py` names those. `waits.py` explains the pauses,
and `summary.py` says how things stand. `story.py` keeps all of this up to date for a cluster.
`stages.py` serves the views that follow one request or decision, and so have their own chapters.
"""
