"""The cost of looking ahead, and of a workbench that stays in use for a long time.

`python -m tests.project.bench.bench_long_use` fails if either misses its target.
"""

from __future__ import annotations

import random
import sys

from kubelab import Cluster
from kubelab.explain.lookahead import look_ahead
from kubelab.explain.story import get_story
from tests.explain.laws import cases, histories
from tests.project.bench import bench_cluster
from tests.project.bench.harness import stopwatch
from tests.views.core.controls.test_controls import Page

MAX_BOOTS, MAX_GROWTH = 2, 1.5
ROUNDS, OPERATIONS = 7, 100


def measure_look(surrounding: str) -> float:
    cluster: Cluster = cases.build_cluster(surrounding, 0).fork()
    histories.type_and_end(Page(cluster.show()), "kubectl create configmap note")
    story, times = get_story(cluster, len(cluster.trace)), []
    for _ in range(3):
        with stopwatch() as watch:
            outlook = look_ahead(cluster, story)
        assert not outlook.news_ns
        times.append(watch.seconds)
    return min(times)


def operate(page: Page, chance: random.Random, number: int) -> None:
    """Act and press End, type a look, visit a tab, step back, or undo and redo."""
    kind = chance.choice(("act", "act", "act", "look", "tab", "back", "undo"))
    if kind == "act":
        histories.type_and_end(page, histories.draw_chore(chance, number))
    elif kind == "look":
        page.ask("type", kind="feed", text="kubectl get pods")
    elif kind == "tab":
        page.select("tab", chance.choice(("scheduler", "etcd", "dns", "node")))
        page.select("tab", "map")
    else:
        page.ask(kind)
        page.ask("redo" if kind == "undo" else "finish")


def measure_round(page: Page, first: int) -> float:
    """Every round has the same random operations in another order, so that only history differs."""
    seeds = random.Random(first).sample(range(OPERATIONS), OPERATIONS)
    with stopwatch() as watch:
        for number, seed in enumerate(seeds, first):
            operate(page, random.Random(seed), number)
    return watch.seconds


def main() -> int:
    boot = bench_cluster.bench_boot.best(3).seconds
    looks = {name: round(measure_look(name) / boot, 2) for name in cases.SURROUNDINGS}
    print(f"looking ahead, in boots of {boot:.2f} CPU s: {looks}")
    # Imports and caches would make the first round look expensive.
    measure_round(Page(cases.build_cluster("clean", 1).fork().show()), 0)
    page = Page(cases.build_cluster("clean", 0).fork().show())
    rounds = [round(measure_round(page, one * OPERATIONS), 2) for one in range(ROUNDS)]
    growth = rounds[-1] / rounds[0]
    print(f"CPU s for each {OPERATIONS} operations: {rounds}; last to first: {growth:.2f}")
    return int(max(looks.values()) > MAX_BOOTS or growth > MAX_GROWTH)


if __name__ == "__main__":
    sys.exit(main())
