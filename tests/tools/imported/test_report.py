"""`c.imported` reports how an imported cluster differs from the real one."""

from __future__ import annotations

from pathlib import Path

import pytest

from kubelab import Cluster
from kubelab.tools.imported.agreement import SchedulerVerdicts, parse_reasons
from tests.tools.imported import example

pytestmark = pytest.mark.slow

DATA = Path(__file__).parents[2] / "support" / "data" / "200-nodes.json.gz"


@pytest.fixture(scope="module")
def real() -> Cluster:
    """Return a cluster whose pending pods have messages from a real scheduler."""
    return Cluster.from_dump(DATA)


def test_scheduling_failures_match_the_real_scheduler(real):
    found = real.imported.agreement
    assert str(found) == "agrees on 29 of 29"
    assert [one for one in found.verdicts if not one.same_words] == []
    assert len({one.theirs for one in found.verdicts}) > 20


def test_import_cost_does_not_grow_with_pods_and_nodes(real):
    c = real.fork()
    assert c.settle()
    assert len(c.trace) < 1200
    assert not [name for name in c.world.components if name.startswith("kernel/general")]
    copied = c.world.components.copied
    c.fork()
    assert c.world.components.copied == copied


def with_items(*items: dict, **changes: object) -> Cluster:
    """Return the example with additional objects."""
    dump = example.dump()
    return Cluster.from_dump({**dump, **changes, "items": [*dump["items"], *items]})


def thing(kind: str, name: str, api: str = "v1", **body: object) -> dict:
    """Return an object as an API server stores it."""
    metadata = {"name": name, "uid": name, "resourceVersion": "9"}
    return {"apiVersion": api, "kind": kind, "metadata": metadata, **body}


HOOK = {
    "name": "add.example.com",
    "admissionReviewVersions": ["v1"],
    "sideEffects": "None",
    "clientConfig": {"service": {"name": "hook", "namespace": "shop"}},
    "rules": [
        {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
    ],
}


def test_report_lists_what_is_not_simulated():
    admission = "admissionregistration.k8s.io/v1"
    pod = {"containers": [{"name": "a", "image": "registry.k8s.io/cluster-autoscaler:1"}]}
    waits = {**pod, "schedulerName": "volcano"}
    named = {"name": "waits", "namespace": "shop", "uid": "w", "resourceVersion": "9"}
    c = with_items(
        thing("MutatingWebhookConfiguration", "adds", admission, webhooks=[HOOK]),
        thing("ValidatingWebhookConfiguration", "refuses", admission, webhooks=[HOOK]),
        thing("Gadget", "g", "example.com/v1"),
        {**thing("Pod", "waits", spec=waits, status={}, color="red"), "metadata": named},
        kubelab={"refused": [["persistentvolumes", 403, "no"]], "version": "v1.33.1"},
    )
    said = {row.what: row.said for row in c.imported.rows}
    assert said["persistentvolumes"].startswith("could not be listed, so results for pods with")
    assert said["1 Gadget"].startswith("skipped")
    assert said["1 Widget"] == "stored, but their controller does not run"
    assert said["1 HorizontalPodAutoscaler"].startswith("inactive")
    assert said["mutating webhooks"].startswith("not called")
    assert said["validating webhooks"].startswith("not called")
    assert said["1 unknown field"] == "preserved but ignored: Pod color"
    assert said["scheduler volcano"] == "not simulated; responsible for 1 pending pod"
    assert said["cluster-autoscaler"].startswith("not simulated")
    about = c.imported.get_pod_caveats
    volcano = "kubelab does not simulate the scheduler volcano."
    assert about(c.get("Pod", "waits", "shop")) == (volcano,)
    assert about(c.get("Pod", "big", "shop"))[0].startswith("cluster-autoscaler may add a node")
    assert said["images"].endswith("behave like existing replicas")
    assert said["2 failing pods"].startswith("assumed to keep failing")
    for text in (str(c.imported), c.imported._repr_html_()):
        assert "v1.33.1" in text
        assert all(what in text for what in said)


def test_cluster_that_was_not_imported_has_no_report():
    assert Cluster(nodes=1).imported is None


def test_replacement_pod_keeps_a_webhook_injected_sidecar():
    dump = example.dump()
    sidecar = {"name": "proxy", "image": "envoy:1", "terminationMessagePath": "/dev/log"}
    for item in dump["items"]:
        if item["kind"] == "Pod" and item["metadata"]["name"].startswith("web-"):
            item["spec"]["containers"].append(sidecar)
    hooks = [
        thing(
            f"{kind}WebhookConfiguration", "h", "admissionregistration.k8s.io/v1", webhooks=[HOOK]
        )
        for kind in ("Mutating", "Validating")
    ]
    c = Cluster.from_dump({**dump, "items": [*dump["items"], *hooks]})
    c.kubectl("scale deployment web -n shop --replicas=4")
    c.run(30)
    pods = c.list("Pod", "shop", "app=web")
    new = max(pods, key=lambda pod: pod["metadata"]["creationTimestamp"])
    assert [item["name"] for item in new["spec"]["containers"]] == ["web", "proxy"]
    assert new["status"]["phase"] == "Running"


@pytest.mark.parametrize(
    ("theirs", "agree"),
    [
        (
            "0/3 nodes are available: 1 node(s) had untolerated taint(s), 2 Insufficient cpu. no "
            "new "
            "claims to deallocate, preemption: 0/3 nodes are available: 3 No preemption victims.",
            True,
        ),
        (
            "0/3 nodes are available: 1 node(s) had untolerated taint {a: b}, 2 Insufficient cpu. "
            "preemption: 0/3 nodes are available: 3 No preemption victims found.",
            True,
        ),
        (
            "0/3 nodes are available: 1 node(s) had taint {a: b}, that the pod didn't tolerate, "
            "2 Insufficient cpu.",
            True,
        ),
        ("0/3 nodes are available: 3 Insufficient cpu.", False),
        ("0/4 nodes are available: 1 node(s) had untolerated taint(s), 2 Insufficient cpu.", False),
    ],
)
def test_messages_of_older_versions_are_compared_by_meaning(theirs, agree):
    ours = (
        "0/3 nodes are available: 1 node(s) had untolerated taint(s), 2 Insufficient cpu. no new "
        "claims to deallocate, preemption: 0/3 nodes are available: 3 Preemption is not helpful."
    )
    one = SchedulerVerdicts("shop/web", theirs, ours)
    assert one.agree is agree
    assert bool(one.differs) is not agree
    assert parse_reasons(ours) == {
        "nodes": 3,
        "node had untolerated taint": 1,
        "Insufficient cpu": 2,
    }
