"""The controllers view, which shows each controller's desired state beside the current one.

`gauges.py` measures both in the stored objects, and `work.py` reads what a controller has recorded.
`chapters.py` does so for each chapter of a story, and `cast.py` follows them up to a cursor.
`rows.py` builds a row in the words of `wording.py`, and `frame.py` collects what `lanes.py` draws
and `description.py` describes. `stops.py` chooses the smaller steps, and `loops.py` reads a
controller's work queue and history.

Upstream: kube-controller-manager logs its reconciliations at verbosity 4 and above.
"""
