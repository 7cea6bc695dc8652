"""A terminal on the learner's computer, simulated without a host shell.

The terminal runs the same shell as containers do (`node/programs/shell`), but it is a client of the
cluster and not one of its components. `session.py` handles typed lines, `computer.py` wakes the
commands that wait, and the other modules provide the commands that only this computer has.

See also: `docs/reference/terminal.md`, `kubelab/README.md`.
"""
