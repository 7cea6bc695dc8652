"""The kubectl commands, each in a module named after it."""
