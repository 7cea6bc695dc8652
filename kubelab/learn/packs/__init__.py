"""Practice packs: tasks, questions and incidents that are graded on a running cluster.

This package loads packs, runs their scripts in a sandbox, grades the learner's cluster and provides
the terminal interface. The notebook course (`learn/`) builds on it. Start with `items.py` (the data
model), then read `loading/scripts.py` (the script language), `playing/checks.py` (grading) and
`playing/stage.py` (a running task).

See also: `docs/reference/packs.md`.
"""
