"""The checkup: one list of what is wrong with a cluster, whatever the last command was.

`record.py` defines a finding, and `findings.py` runs the detectors in the other modules. Endings,
Needs attention, `diagnose` and the comparisons of forks only filter that list and word it.

See also: `kubelab/RECIPES.md`.
"""
