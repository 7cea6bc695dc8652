"""Benchmarks for stepping through a rollout on the map, by decision and by chapter."""

from __future__ import annotations

from kubelab import Cluster, views
from kubelab.explain.story import get_story
from kubelab.views.core.widgets.widget import LiveView
from tests.project.bench.bench_views import Page
from tests.project.bench.harness import Result, sizes, stopwatch


def step_through_rollout(by: str, steps: int, idle_seconds: int = 0) -> Result:
    cluster = Cluster(nodes=3)
    cluster.kubectl("create deployment web --image=nginx --replicas=3")
    cluster.kubectl("expose deployment web --port=80")
    cluster.run(20 + idle_seconds, quick=False)
    cluster.kubectl("set image deployment web nginx=nginx:1.27")
    view, page = views.architecture(cluster, by=by), Page()
    view.live = LiveView(view, page)
    with stopwatch() as watch:
        for _ in range(steps):
            page.handler(page, {"command": "step"}, [])
    return Result(steps, "steps", watch.seconds, page.drawn.hexdigest()[:12])


@sizes("steps", small=5, usual=(100,))
def bench_map_step(steps: int) -> Result:
    """Step by decision at the present, which also keeps the chapter strip up to date."""
    return step_through_rollout("decision", steps)


@sizes("seconds of history", small=10, usual=(10, 3600), full=(36_000,))
def bench_next_chapter(seconds: int) -> Result:
    """Find and draw ten chapters. The time should not depend on the length of the history."""
    return step_through_rollout("chapter", 10, seconds)


@sizes("Services", small=1, usual=(1, 12))
def bench_ending(services: int) -> Result:
    """Build an ending that needs all three forks: the present, the past and a remedy."""
    cluster = Cluster(nodes=3)
    cluster.kubectl("run client --image=busybox -- sleep infinity")
    for number in range(services):
        cluster.kubectl(f"create deployment web-{number} --image=nginx")
        cluster.kubectl(f"expose deployment web-{number} --port=80")
    cluster.run(30)
    cluster.faults.stop("scheduler")
    # This is nearly the longest replay that the past can need.
    cluster.history.run_steps(950)
    cluster.kubectl("delete pod -l app=web-0 --wait=false")
    cluster.run(15)
    story = get_story(cluster, len(cluster.trace))
    with stopwatch() as watch:
        last = story.list_chapters(cluster)[-1]
    assert last.ending and last.ending.has_remedy and last.ending.clients.lost
    return Result(1, "endings", watch.seconds, last.label)
