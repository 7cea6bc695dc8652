"""Finds what is wrong with an object or a cluster, and why. Start with `problems.py`.

## Add a root cause or an ending

Endings and `diagnose` share the chain of `Problem`s in `explain/health/problems.py`. To reach a
deeper cause, make one with `build_problem` and attach it as the `cause` of today's root. The causes
of a failed connection or lookup begin at `find_problem` in `explain/traffic/probes.py`.
`describe_request` in `explain/traffic/requests.py` puts one request into words for all of them. An
ending offers a remedy only if `explain/endings/remedies.py` can try it.

They also share the last step, from the root cause to the setting. Add a sentence to one of these
files, and a mistake to `tests/explain/laws/mistakes.py`. The law "One cause" plants it in the
lessons' workloads, and expects both to name it.

- `explain/health/clues.py`: The setting behind a root cause, such as a probe's port.
- `explain/scheduling/obstacles.py`: Why nodes do not fit a pod, and which pods are in its way.
- `explain/health/doubts.py`: A setting that does harm although no status fails, such as a
  DaemonSet's selector.
- `explain/health/links`: Two values that should agree and do not, such as a selector and a label.
- `explain/traffic/own_requests.py`: Why a program's own request fails.

`explain/endings/causes.py` chooses among them, and adds nothing in a task. If you name a setting
anywhere else, check `Problems.hides_causes` first.

An ending is a record (`explain/endings/record.py`), whose `Rank` chooses the headline. For a new
result, return a `Fact` and add its row to `explain/endings/texts.py`. An ending tests connections
from any app, but names only those that have called (`callers.py`). The work that a stopped
component leaves undone is listed in `WORK` (`explain/endings/stalls.py`), and `repairs.py` orders
the remedies of two faults without trying them. Test an ending with `tell_ending`
(`tests/support/endings.py`). Each test in `tests/explain/endings` also compares its last ending
with a transcript, which `--update-golden` rewrites.
"""
