"""Runs the Python code of a built image as a container's program, without threads.

A simulation can be forked at any event, but a running Python function cannot be copied. Three
techniques bridge that gap:

- `snapshot.py` records the contents of every mutable object that the app can reach. Forks share the
  objects, and each one restores its own snapshot before it runs any code.
- `tasks.py` abandons a function when it has to wait, and later runs it again from the start with
  the recorded results of everything that it has done so far.
- `compiler.py` adds hooks that count steps, announce allocations and take checkpoints, and
  `generators.py` moves the state of generators to where a snapshot can reach it.

The app imports the modules in `library` in place of those that would touch the host. This keeps the
simulation accurate, but it is not a sandbox.

See also: `docs/reference/own-images.md`.
"""
