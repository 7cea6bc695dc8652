"""The cluster autoscaler, which adds nodes for unschedulable pods and removes unneeded nodes.

`node_groups.py` defines node groups, and `cluster_snapshot.py` simulates changes to the cluster
using the scheduler's own filters. `scale_up.py` estimates how many nodes to add, and
`scale_down.py` finds the nodes that can be removed. `findings.py` defines the record of why neither
happens. Start with `autoscaler.py`, the component that runs them every ten seconds.
"""
