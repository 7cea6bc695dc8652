"""The exercise of notebook 31: a whole cluster from empty machines."""

from __future__ import annotations

from kubelab.api.objects import get
from kubelab.learn import checks
from kubelab.learn.checks import CheckFailedError
from kubelab.learn.units.nb31_assembly.progress import OUTCOMES, STARTUP_SECONDS, measure_progress
from kubelab.learn.worlds import is_manual, is_ready


def check_cluster(thing: object, seed: int) -> str:
    """Check that three assembled nodes use the required range and serve an app by name."""
    c = checks.require_cluster(thing).fork()
    if not is_manual(c.world):
        raise CheckFailedError("the cluster", "a prebuilt one", 'one with control_plane="manual"')
    c.run(STARTUP_SECONDS)
    nodes = [node for node in c.moment().list("Node") if is_ready(node)]
    if len(nodes) < 3:
        raise CheckFailedError("the number of ready nodes", str(len(nodes)), "3")
    for node in nodes:
        if not (cidr := get(node, "spec", "podCIDR", default="none")).startswith("10.32."):
            raise CheckFailedError("a node's pod CIDR", cidr, "a part of 10.32.0.0/16")
    if (outcome := measure_progress(c)) != "name":
        raise CheckFailedError("a test app", OUTCOMES[outcome], OUTCOMES["name"])
    return "Your nodes are ready, and a test app answers by name."
