"""Solutions and wrong answers for the exercises of notebook 16."""

from __future__ import annotations

import math
from typing import Any

from kubelab.learn import worlds
from tests.learn.case import Case, Maker, always
from tests.support.tidy import ROOT

PROBE = {"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 2}
HOOK = {"preStop": {"exec": {"command": ["sleep", "5"]}}}


def app(least: Any = 0, proof: int = 20, replicas: int = 4, **container: Any) -> Maker:
    """Build a Deployment with a rolling update strategy. `least` is maxUnavailable."""
    rolling = {} if least is None else {"rollingUpdate": {"maxUnavailable": least}}
    extra = {"strategy": {"type": "RollingUpdate", **rolling}, "minReadySeconds": proof}
    container = {"readinessProbe": PROBE, "lifecycle": HOOK} | container
    return always(worlds.build_deployment("shop", replicas, extra=extra, **container))


@worlds.cache_clusters
def stuck(seed: int) -> Any:
    """Start a rollout that needs a fifth pod where only four are allowed."""
    c = worlds.build_cluster(2, seed)
    c.apply(str(ROOT / "notebooks/manifests/tight.yaml"))
    c.run(15)
    c.kubectl("set image deployment/shop main=kubelab/http:2")
    c.run(10)
    return c


def after(*commands: str) -> Maker:
    """Return a factory that runs kubectl commands on the stuck rollout."""

    def make(seed: int) -> Any:
        c = stuck(seed)
        for command in commands:
            c.kubectl(command)
            c.run(30)
        return c

    return make


def strategy(surge: Any, missing: Any) -> str:
    """Return a command that patches the rollout strategy."""
    rolling = f'{{"rollingUpdate": {{"maxSurge": {surge}, "maxUnavailable": {missing}}}}}'
    return f"""patch deployment shop -p '{{"spec": {{"strategy": {rolling}}}}}'"""


MORE = """patch quota four-pods -p '{"spec": {"hard": {"pods": "5"}}}'"""
RECREATE = """patch deployment shop -p '{"spec": {"strategy": {"type": "Recreate",
"rollingUpdate": null}}}'"""


def wanted(now: int, used: int, target: int) -> int:
    """Apply the autoscaler's formula, including its tolerance."""
    return now if abs(used / target - 1) <= 0.1 else math.ceil(now * used / target)


def by_whole_numbers(now: int, used: int, target: int) -> int:
    """Like `wanted`, but with integer arithmetic."""
    if 10 * abs(used - target) <= target:
        return now
    return -(-now * used // target)


def too_nervous(now: int, used: int, target: int) -> int:
    """Ignore the tolerance."""
    return math.ceil(now * used / target)


def too_few(now: int, used: int, target: int) -> int:
    """Round to the nearest integer instead of rounding up."""
    return now if abs(used / target - 1) <= 0.1 else round(now * used / target)


CASES = {
    "16.1": Case(
        app(None, 0),
        {"by numbers": app(), "by percent": app("0%", 25)},
        {
            "no probe": app(readinessProbe=None),
            "one may be missing": app(1),
            "believed at once": app(proof=0),
            "five pods": app(1, replicas=5),
        },
    ),
    "16.2": Case(
        stuck,
        {
            "one may be missing": after(strategy(1, 1)),
            "no surge": after(strategy(0, 1)),
            "a quarter": after(strategy('"25%"', '"25%"')),
        },
        {
            "undone": after("rollout undo deployment shop"),
            "more quota": after(MORE),
            "no quota": after("delete quota four-pods"),
            "by a detour": after(
                "scale deployment shop --replicas=3", "scale deployment shop --replicas=4"
            ),
            "all at once": after(RECREATE),
        },
    ),
    "16.3": Case(
        always(lambda now, used, target: ...),
        {"fractions": always(wanted), "whole numbers": always(by_whole_numbers)},
        {
            "no tolerance": always(too_nervous),
            "rounded": always(too_few),
            "as it is": always(lambda now, used, target: now),
        },
    ),
}
