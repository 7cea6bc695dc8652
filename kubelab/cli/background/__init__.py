"""The background process behind `kubelab start` and the stand-ins of `kubelab shell`.

One process per user holds all local clusters and the simulated Docker daemon. The first command
that needs it starts it, and it exits when nothing is running any more. Commands send their command
line to it (`client.py`), and it runs them on a `kubelab.tools.standins.Workstation` that serves
each cluster on real sockets (`process.py`, `workstation.py`). Everything is kept in one private
folder (`home.py`, `state.py`).
"""
