"""The shell's commands, which `table.py` collects.

A command is a function that takes the script and its arguments and returns an exit code. A command
that takes time returns WAIT instead, and a timer or a network response completes it later. Error
messages match those of BusyBox.

See also: `kubelab/RECIPES.md`.
"""
