"""The scheduler view, which shows why a pod was placed on one node and not on the others.

`record` reads what the scheduler recorded about a decision. `model` builds a frame for the pod that
is `shown`, which is `waiting`, `decided` or `previewed`. It has help from `requirements` (the pod),
`nodes` (each node and its verdict), `rows` (grouping) and `preemption`.

`explain/scheduling` says what decided, `surprises` what did not count, and `account` what the
scheduler has done in the story. `replicas` numbers the siblings, and `placement` sums them up.
`drawing`, `table` and `bars` draw the frame, and `view` puts it all together. `controls` lets you
edit a `draft` of the pods and add `rules` to it, and `preview` places that draft on a fork.

Upstream: kube-scheduler logs similar information at verbosity 10.
"""
