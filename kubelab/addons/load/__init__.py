"""Load generation: many requests through the cluster's real routing rules, at little cost.

Start reading at `generator.py`, the component that runs loads. `routing.py` and `paths.py` work out
where requests can go, `player.py` plays them, and `statistics.py` summarizes the results.
`workers.py` adds servers that misbehave, and `apps.py` passes requests to Python apps.
`client.py` is `c.load`. The CPU model that makes requests wait is in `node/runtime/cpu.py`.

Kubernetes has no equivalent. The closest tools are hey, k6 and Fortio.

See also: `docs/reference/load.md`.
"""
