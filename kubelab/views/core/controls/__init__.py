"""The controls of the views. Each one either runs a command or changes what its view shows.

`control.py` defines a control, `dispatch.py` collects and applies a view's controls, and
`journal.py` runs commands and undoes them. `objects.py`, `workloads.py` and `additions.py` declare
the controls that all views share. `rehearsal.py` runs a control's commands on a fork,
for a preview, and `remedies.py` shows that of a remedy.

See also: `kubelab/RECIPES.md`.
"""
