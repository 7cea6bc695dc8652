"""A learner's work on a task: its terminal, its files, its record and its displays.

Start with `session.py`, which the widgets display. It builds on `rules.py` (what a learner may
type), `journal.py` (the inputs), `folder.py` (the files) and `attempts.py` (the stored record).

See also: `docs/architecture.md`.
"""
