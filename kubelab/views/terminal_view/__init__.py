"""The terminal widget, which is a front end for `Cluster.terminal_session`.

See also: `docs/reference/terminal.md`.
"""
