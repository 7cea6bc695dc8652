"""On-call questions, answered from the dump of a real 200-node cluster.

`tests/support/data/README.md` describes what the real cluster did. Where nothing was recorded, the
expected answer is computed independently from the objects.
"""

from __future__ import annotations

from collections import Counter

import pytest

from kubelab import Cluster
from kubelab.api import quantity
from kubelab.tools.oncall import changes
from tests.tools.imported.test_report import DATA
from tests.tools.oncall.test_remedies import more

pytestmark = pytest.mark.slow


@pytest.fixture(scope="module")
def real() -> Cluster:
    """The imported cluster, after the scheduler has tried every pending pod."""
    cluster = Cluster.from_dump(DATA)
    cluster.settle()
    return cluster


def pods_of(cluster: Cluster) -> dict:
    """Return all pods, keyed by namespace and name."""
    found = cluster.moment().list("Pod")
    return {f"{pod['metadata']['namespace']}/{pod['metadata']['name']}": pod for pod in found}


@pytest.mark.sweep
def test_recorded_pods_are_unchanged_after_a_minute(real: Cluster) -> None:
    later = real.fork()
    later.run(60)
    assert pods_of(later) == pods_of(Cluster.from_dump(DATA))


@pytest.mark.sweep
def test_drain_of_twelve_nodes_matches_the_recording(real: Cluster) -> None:
    found = changes.simulate_change(
        real, "drain", [f"highmem-{number}" for number in range(151, 163)]
    )
    held = {one.budget.partition("/")[2]: len(one.pods) for one in found.blocked}
    assert (sum(held.values()), sorted(held)) == (27, ["app-0", "app-14", "app-28", "app-42"])
    assert [(one.owner, len(one.pods)) for one in found.waiting] == [("team-5/app-10", 2)]
    assert sum(found.moved.values()) == 257
    assert not found.unreplaced


@pytest.mark.sweep
def test_pods_of_a_lost_node_are_replaced_except_daemons(real: Cluster) -> None:
    counts = Counter(pod["spec"].get("nodeName") for pod in pods_of(real).values())
    node = min(name for name, count in counts.items() if name and count == 16)
    found = changes.simulate_change(real, "lose", [node])
    assert sum(found.moved.values()) == 15
    assert 300 < found.last_seconds <= 360
    there = [pod for pod in pods_of(found.cluster).values() if pod["spec"].get("nodeName") == node]
    assert sum("deletionTimestamp" in pod["metadata"] for pod in there) == 15


def test_capacity_estimate_matches_free_resources(real: Cluster) -> None:
    def asks(pod, resource):
        (container,) = pod["spec"]["containers"]
        return quantity.parse(container["resources"]["requests"].get(resource, 0))

    pods = list(pods_of(real).values())
    model = real.list("Pod", "team-4", "app=app-3")[0]
    room = 0
    for node in real.list("Node"):
        has = node["status"]["allocatable"]
        here = [pod for pod in pods if pod["spec"].get("nodeName") == node["metadata"]["name"]]
        fit = [
            (quantity.parse(has[name]) - sum(asks(pod, name) for pod in here)) // asks(model, name)
            for name in ("cpu", "memory")
        ]
        room += 0 if node["spec"].get("taints") else min(*fit, int(has["pods"]) - len(here))
    assert (
        changes.simulate_change(real, "fit", ["deploy/app-3"], "team-4").numbers["fit"]
        == room
        > 1000
    )


def test_half_the_cpu_lets_four_pods_start(real: Cluster) -> None:
    """These are the pods that lacked only CPU."""
    assert len(changes.simulate_change(real, "requests", ["cpu=50%"]).numbers["started"]) == 4


@pytest.mark.sweep
def test_cheapest_remedy_of_each_pod_works_and_is_minimal(real: Cluster) -> None:
    def is_placed(remedy, key: str) -> bool:
        twin, (space, name) = real.fork(), key.split("/")
        remedy(twin)
        return twin.run_until(lambda c: c.get("Pod", name, space)["spec"].get("nodeName"), 20)

    waiting = [
        key
        for key, pod in pods_of(real).items()
        if key.startswith("stuck/") and not pod["spec"].get("nodeName")
    ]
    found = {key: rows[0] for key in waiting if (rows := real.scheduler.remedies(key))}
    # Removing the request for a device that no node has would not make the pod work.
    assert set(waiting) - set(found) == {"stuck/20-unknown-resource", "stuck/24-other-scheduler"}
    assert [key for key, remedy in found.items() if not is_placed(remedy, key)] == []
    beyond = {key: larger for key, remedy in found.items() if (larger := more(remedy))}
    assert len(beyond) >= 5
    assert [key for key, remedy in beyond.items() if is_placed(remedy, key)] == []


def test_uncordon_remedy_accounts_for_other_pending_pods(real: Cluster) -> None:
    """Another pod may fill one node, so the remedy uncordons two. A dead node may not help."""
    assert [one.words for one in real.scheduler.remedies("stuck/30-almost")][:2] == [
        "request 1700m cpu instead of 3900m",
        "uncordon general-146 and general-147, because other pods are pending too",
    ]
    text = real.diagnose("stuck/12-dead").text()
    assert "It may help to make general-144 Ready" in text and "Ready again" not in text
