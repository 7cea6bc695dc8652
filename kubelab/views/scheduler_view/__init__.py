"""The scheduler view, which shows why a pod was placed on one node and not on the others.

`record` reads what the scheduler recorded about a decision. `model` turns that into a frame, with
help from `requirements` (the pod), `nodes` (each node and its verdict), `rows` (grouping) and
`preemption`. `drawing`, `table` and `bars` draw the frame, and `view` puts it all together.
`controls` lets you edit a `draft` of the pod and add `rules` to it.

Upstream: kube-scheduler logs similar information at verbosity 10.
"""
