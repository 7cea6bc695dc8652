"""The CPU time of a typed `kubectl get pods` on three nodes, with its pause and its picture.

As a script, this compares it with a default boot, and fails if it takes more than half as long.
"""

from __future__ import annotations

import sys

from kubelab import Cluster
from kubelab.views.core.widgets.widget import LiveView
from tests.project.bench.bench_cluster import bench_boot
from tests.project.bench.bench_views import Page
from tests.project.bench.harness import Result, sizes, stopwatch

MAX_SHARE_OF_BOOT = 0.5
LOOKS = 20


@sizes("commands", small=2, usual=(1, LOOKS))
def bench_typed_look(count: int) -> Result:
    """Look at a new app. Only the first look also simulates its Service and finds an ending."""
    view, page = Cluster(nodes=3).show(), Page()
    view.live = LiveView(view, page)

    def enter(line: str) -> None:
        page.handler(page, {"command": "type", "kind": "feed", "text": line}, [])

    enter("kubectl create deployment web --image=nginx --replicas=3")
    enter("kubectl expose deployment web --port=80")
    with stopwatch() as watch:
        for _ in range(count):
            enter("kubectl get pods")
    return Result(count, "commands", watch.seconds, page.drawn.hexdigest()[:12])


def main() -> int:
    boot = bench_boot.best(3).seconds
    first, mean = bench_typed_look.best(1).seconds, bench_typed_look.best(LOOKS).seconds / LOOKS
    for name, seconds in (("boot", boot), ("first look", first), (f"mean of {LOOKS}", mean)):
        print(f"{name}: {seconds * 1000:.0f} ms, {seconds / boot:.2f} of a boot")
    return int(max(first, mean) > MAX_SHARE_OF_BOOT * boot)


if __name__ == "__main__":
    sys.exit(main())
