"""Load generation: many requests through the cluster's real routing rules, at little cost.

Start reading at `generator.py`, the component that runs loads. `routing.py` and `paths.py` work out
where requests can go, `player.py` plays them, and `statistics.py` summarizes the results.
`workers.py` adds servers that misbehave, and `apps.py` passes requests to Python apps.
`client.py` is `c.load`. The CPU model that makes requests wait is in `node/runtime/cpu.py`.

Kubernetes has no equivalent. The closest tools are hey, k6 and Fortio.

## The CPU model

Cost: A request costs 1 ms of CPU time, or 100 ms in `registry.k8s.io/hpa-example`. The pod
annotation `kubelab.io/cpu-per-request` sets the cost for any image, up to `60s`. A `stress` worker
keeps one thread busy. So do `yes > /dev/null`, `sha1sum /dev/zero`, `dd if=/dev/zero of=/dev/null`,
and a `while` or `until` loop that never sleeps. After its first 20,000 shell instructions, such a
loop runs only 100 per simulated second, which is enough to notice a file or a signal.

Limits and requests: A container gets at most its CPU limit. When a node is saturated, its
containers share the allocatable CPU in proportion to their CPU requests. A container without a
request has the weight of 2 millicores.

Queues: Each container serves requests in order of arrival, with one worker for each whole core that
it can get. With less than one core, every request takes longer: 5 ms of CPU time takes 25 ms under
a limit of `200m`. Mean latency follows the theory of an M/D/1 queue. A single `curl` at the default
cost is answered at once unless the queue is longer than 100 ms.

Overload: A request that would not finish before its timeout fails at that time, and uses no CPU.
Throughput therefore levels off at the limit. HTTP and gRPC probes wait in the same queue, so an
overloaded pod can fail its liveness probe. When a container exits, the requests in its queue fail.
Python apps, the servers that they call, and images with `finishAbandoned` keep working after the
client has given up, so their throughput can collapse.

Metrics: `kubectl top` and the HPA see the average of the 15 seconds before the last round of
metrics-server. Busy loops count at their current rate.

Routing: Requests follow the rules that are on each node at that moment, including stale ones, in
all three kube-proxy modes. Without a `source`, the clients use the rules of one node, and move to
another if it fails. The map names it, as in "Clients on node-1". NetworkPolicies, session affinity,
load balancers, Ingresses, Gateways and partitions all apply. When a server calls another one, as
nginx does with `proxy_pass`, the load reaches that server too, and its failures spread to the
caller.

## Options of hey, ab and stress

- `hey`: `-n`, `-c`, `-q`, `-z`, `-t`, `-m`, `-H`, `-d`, `-D`, `-T`, `-A`, `-host`,
  `-disable-keepalive`.
- `ab`: `-n`, `-c`, `-t`, `-s`, `-k`, `-m`, `-H`, `-p`, `-T`, `-C`.
- `stress`, `stress-ng`: `--cpu`, `--cpu-load`, `--vm`, `--timeout`, and `--vm-bytes` on a
  container's own command line.
"""
