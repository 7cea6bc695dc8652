"""Why the scheduler placed a pod on one node, rejected the others, or preempted other pods.

`attempts` finds the scheduler's events, and `scene` has the nodes and their pods at one of them.
`obstacles` says what keeps a pod off a node and who holds it, for the scheduler view, the endings
and `diagnose` alike. `leads` says why a node won, `admissions` which rules the nodes met, and
`victims` why preemption chose its victims. `outcome` chooses among them for a finished decision.

In a task, the functions that hand out a cause return nothing, or only what the pod's status says.
"""
