"""The simulated shell, which containers, nodes, builds and the terminal all run.

`language` compiles and runs scripts, and `commands` implements the commands. `dispatch.py` connects
the two. `program.py` and the sessions run a script as a main process, an exec or a login.

See also: `docs/reference/terminal.md`.
"""
