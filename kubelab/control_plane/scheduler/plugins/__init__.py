"""The built-in scheduler plugins, one per module, each with its rule, formula and messages.

A plugin evaluates one pod against one node. `../framework/profile.py` defines the plugins' order
and weights, and `../schedule_one.py` combines their results into a decision. Start with
`nodeunschedulable.py`, which is the simplest, then read `noderesourcesfit.py`.

See also: `kubelab/RECIPES.md`.
"""
