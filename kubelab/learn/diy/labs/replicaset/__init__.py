"""The ReplicaSet controller lab: its base class and plumbing in `host.py`, its tests in
`stages.py`.
"""
