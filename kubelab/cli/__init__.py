"""The `kubelab` command, and `%kubectl` with the other magics.

`main.py` parses the arguments and dispatches to the other modules. `background` keeps clusters
running between commands.

This package may import any other.
"""
