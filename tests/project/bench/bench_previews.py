"""Compare a slider's preview with an ordinary step, in the scheduler and DNS views.

`python -m tests.project.bench.bench_previews` prints the ratios, which should not exceed 3.
It also compares a preview of twelve pods with booting a default cluster, where the limit is 0.2.
"""

from __future__ import annotations

from kubelab import Cluster, views
from kubelab.views.core.widgets.widget import LiveView
from tests.project.bench.bench_views import Page
from tests.project.bench.harness import Result, sizes, stopwatch
from tests.views.scheduler_scenes import uneven

COUNT = 20
STEPS = [{"command": "step"}] * COUNT
DNS_STEPS = 5


def drag(name, values):
    return [
        {"command": "control", "phase": "drag", "name": name, "value": str(value)}
        for value in values
    ]


def send(view, messages) -> Result:
    page = Page()
    view.live = LiveView(view, page)
    with stopwatch() as watch:
        for message in messages:
            page.handler(page, message, [])
    assert not view.alert, view.alert
    return Result(len(messages), "updates", watch.seconds, page.drawn.hexdigest()[:12])


def open_scheduler(nodes):
    return views.scheduler(uneven(nodes))


def open_dns(nodes):
    return views.dns(Cluster(nodes=nodes)).use("name", "www.example.com")


@sizes("nodes", small=3, usual=(3, 50))
def bench_scheduler_step(nodes: int) -> Result:
    """Step through the decisions about new pods."""
    view = views.scheduler(uneven(nodes), by="message")
    view.cluster.kubectl("create deployment web --image=nginx --replicas=3")
    return send(view, STEPS)


@sizes("nodes", small=3, usual=(3, 50))
def bench_scheduler_preview(nodes: int) -> Result:
    """Drag the CPU request until nothing fits. No value repeats."""
    view = open_scheduler(nodes)
    result = send(view, drag("cpu", range(200, 200 * COUNT + 1, 200)))
    assert view.frame["cpu"] == 200 * COUNT
    return result


@sizes("nodes", small=3, usual=(6,))
def bench_replicas_preview(nodes: int) -> Result:
    """Drag the CPU request of twelve pods. This includes making the fork."""
    cluster = Cluster(nodes=nodes)
    cluster.settle()
    cluster.kubectl("create deployment web --image=nginx --replicas=12")
    cluster.settle()
    view = views.scheduler(cluster, by="chapter")
    result = send(view, drag("cpu", range(100, 100 * COUNT + 1, 100)))
    # On a small cluster, the rollout gets stuck before it has created every pod.
    assert len(view.frame["replicas"]) + view.frame["uncreated"] == 12
    assert {pod["requests"]["cpu"] for pod in view.frame["replicas"]} == {100 * COUNT}
    return result


def time_boot():
    with stopwatch() as watch:
        Cluster().settle()
    return watch.seconds


@sizes("nodes", small=3, usual=(3, 50))
def bench_dns_step(nodes: int) -> Result:
    """Step through the lookup of an outside name, in several views, because it is short."""
    runs = [send(open_dns(nodes).act(), STEPS[:DNS_STEPS]) for _ in range(COUNT // DNS_STEPS)]
    return runs[-1]._replace(count=COUNT, seconds=sum(run.seconds for run in runs))


@sizes("nodes", small=3, usual=(3, 50))
def bench_dns_preview(nodes: int) -> Result:
    """Drag ndots, which repeats the whole lookup on a new fork."""
    view = open_dns(nodes)
    result = send(view, drag("ndots", (index % 9 for index in range(COUNT))))
    assert view.inner.frame["ndots"] == (COUNT - 1) % 9
    return result


if __name__ == "__main__":
    rounds = [(time_boot(), bench_replicas_preview.run(6).seconds / COUNT) for _ in range(3)]
    boot, preview = map(min, zip(*rounds, strict=True))
    print(f"12 pods, 6 nodes: a preview costs {preview / boot:.2f} default boots")
    for name, *pair in (
        ("scheduler", bench_scheduler_step, bench_scheduler_preview),
        ("dns", bench_dns_step, bench_dns_preview),
    ):
        for count in (3, 50):
            # The two alternate, so that a change in the machine's load affects both.
            rounds = [[one.run(count).seconds for one in pair] for _ in range(3)]
            step, preview = map(min, zip(*rounds, strict=True))
            print(f"{name}, {count} nodes: a preview costs {preview / step:.1f} steps")
