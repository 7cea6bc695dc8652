"""Compare the memory of a served cluster after ten simulated hours with that after one.

Run `python -m tests.project.bench.served_memory [WORKLOAD ...]` on Linux. Each workload gets its
own process, and the exit status is 1 if one of them grows by more than `MAX_RATIO`.

`--keep-all` measures without the history limit of `kubelab serve`. The workload `cronjob` adds a
CronJob that runs every minute, and a pod that logs every second.
"""

from __future__ import annotations

import argparse
import json
import multiprocessing
import sys
import urllib.request

from kubelab import Cluster
from kubelab.sim.host.memory import read_resident_bytes
from kubelab.tools.serve.clock import KEEP_EVENTS

MAX_RATIO = 1.25
STEP_SECONDS = 10
SHOP = (
    "create deployment shop --image=nginx --replicas=3",
    "expose deployment shop --port=80",
)
WORKLOADS = {
    "idle": (),
    "cronjob": (
        *SHOP,
        "create cronjob tick --image=busybox --schedule='* * * * *' -- wget -qO- shop",
        "run log --image=busybox -- sh -c 'while true; do date; sleep 1; done'",
    ),
    "load": SHOP,
    "clients": SHOP,
    "wget": (
        "create deployment php --image=registry.k8s.io/hpa-example",
        "set resources deployment php --requests=cpu=200m --limits=cpu=500m",
        "expose deployment php --port=80",
        "autoscale deployment php --cpu=50% --min=1 --max=10",
        "run load --image=busybox -- sh -c 'while sleep 0.01; do wget -q -O- http://php; done'",
    ),
}


def send_requests(url: str, name: str) -> None:
    """List the pods, and create and delete a ConfigMap, over the server's socket."""
    body = json.dumps({"metadata": {"name": name}, "data": {"text": name * 100}}).encode()
    for method, path, data in (
        ("GET", "pods", None),
        ("POST", "configmaps", body),
        ("DELETE", f"configmaps/{name}", None),
    ):
        request = urllib.request.Request(
            f"{url}/api/v1/namespaces/default/{path}",
            data,
            {"Content-Type": "application/json"},
            method=method,
        )
        with urllib.request.urlopen(request) as response:
            response.read()


def measure(workload: str, hours: int, keep_events: int | None) -> list[float]:
    """Return the resident megabytes at the end of each hour."""
    cluster = Cluster(nodes=3)
    for command in WORKLOADS[workload]:
        cluster.kubectl(command)
    cluster.run(30)
    if workload == "load":
        cluster.load.start("http://shop", rps=20)
    sizes = []
    # The clock is paused and driven from here, so that the machine's speed does not matter.
    with cluster.serve(http=True, speed=0, keep_events=keep_events) as server:
        for hour in range(hours):
            for step in range(3600 // STEP_SECONDS):
                cluster.run(STEP_SECONDS)
                server.clock.advance(0)
                if workload == "clients":
                    send_requests(server.url, f"note-{hour}-{step}")
            sizes.append(read_resident_bytes() / 1e6)
        assert not server.clock.trouble
    return sizes


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("workloads", nargs="*", help=", ".join(WORKLOADS))
    parser.add_argument("--hours", type=int, default=10)
    parser.add_argument("--keep-all", action="store_true", help="do not limit the history")
    options = parser.parse_args()
    keep_events, ratios = None if options.keep_all else KEEP_EVENTS, []
    for workload in options.workloads or WORKLOADS:
        with multiprocessing.get_context("spawn").Pool(1) as pool:
            sizes = pool.apply(measure, (workload, options.hours, keep_events))
        ratios.append(sizes[-1] / sizes[0])
        hourly = " ".join(f"{size:.0f}" for size in sizes)
        print(f"{workload:8} ratio {ratios[-1]:.2f}  MB by hour: {hourly}", flush=True)
    return int(max(ratios) > MAX_RATIO)


if __name__ == "__main__":
    sys.exit(main())
