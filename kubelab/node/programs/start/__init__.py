"""The one way from a command line to a program, or to the cause of its failure.

`lookup.py` finds an executable, `entrypoints.py` has the official images' scripts, and `resolve.py`
follows both to the command that finally runs.

A container starts from its image's record (`node/runtime/image_records`), which is combined with
`command` and `args`. The first word is looked up on `PATH`, in the container's files and the
record's tools, and `#!` lines and official entrypoints are followed. The result is either a command
or a `StartFailure`, which is recorded with its cause.

`node/programs/launcher.py` then gives the command to the shell, to a program in `catalog.py` or to
a stand-in. `exec`, probes, hooks and each command of a script use the same lookup, and
`select_called_program` chooses for all of them.
"""
