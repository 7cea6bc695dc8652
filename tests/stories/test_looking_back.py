"""Forks, rewinds and views of the past are exact and do not advance the cluster."""

from __future__ import annotations

from pathlib import Path

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from kubelab import Cluster
from kubelab.api.objects import name_of
from tests.sim.test_history import changeable

pytestmark = pytest.mark.slow

MANIFEST = Path(__file__).parents[1] / "support" / "manifests" / "noticeboard.yaml"


@pytest.fixture(scope="module")
def story() -> Cluster:
    """A noticeboard cluster that has recovered from a fault."""
    c = Cluster(nodes=3, seed=5)
    c.apply(MANIFEST)
    c.settle()
    c.delete("pod", name_of(c.list("Pod", "default")[0]))
    c.faults.stop("kubelet/node-2")
    c.run(20)
    c.faults.start("kubelet/node-2")
    c.run(10)
    return c


@pytest.fixture(scope="module")
def future(story: Cluster) -> Cluster:
    """The same noticeboard two minutes later."""
    forward = story.fork()
    forward.run(120)
    return forward


@settings(max_examples=25)
@given(data=st.data())
@pytest.mark.sweep
def test_forks_at_any_event_produce_identical_traces(story: Cluster, data: st.DataObject) -> None:
    full = list(story.trace)
    at = data.draw(st.integers(1, len(full)))
    original = story.fork()
    original.rewind(at)
    assert list(original.trace) == full[:at]
    twin = original.fork()
    calls = data.draw(st.lists(st.sampled_from(["run", "step", "delete", "apply"]), max_size=3))
    for c in (original, twin):
        for call in calls:
            if call == "run":
                c.run(3.5)
            elif call == "step":
                c.step(17)
            elif call == "delete":
                c.request("DELETE", "/api/v1/namespaces/default/services/frontend")
            else:
                c.request("POST", "/api/v1/namespaces", {"metadata": {"name": "shop"}})
        c.run(5)
    assert "".join(map(repr, original.trace)) == "".join(map(repr, twin.trace))
    assert list(story.trace) == full, "looking and forking leave the original alone"


@pytest.mark.sweep
@settings(max_examples=15)
@given(data=st.data())
def test_rewind_without_new_calls_reproduces_the_future(
    story: Cluster, future: Cluster, data: st.DataObject
) -> None:
    last_call = max(event.id for event in story.trace if event.cause is None)
    at = data.draw(st.integers(last_call, len(story.trace)))
    again = story.fork()
    again.rewind(at)
    again.run(120)
    size = min(len(again.trace), len(future.trace))
    assert size > len(story.trace)
    assert again.trace[:size] == future.trace[:size]


def test_forks_share_no_mutable_state(story: Cluster) -> None:
    twin = story.fork()
    mine = {id(part) for part in changeable(story.world)}
    shared = [type(part).__name__ for part in changeable(twin.world) if id(part) in mine]
    assert shared == []


def test_components_share_no_mutable_state(story: Cluster) -> None:
    holders: dict[int, str] = {}
    for name, part in story.world.components.items():
        for thing in changeable(part, {id(story.world): story.world}):
            assert holders.setdefault(id(thing), name) == name, (name, type(thing).__name__)


def test_inspection_does_not_advance_the_simulation(story: Cluster) -> None:
    before = (story.now, len(story.trace), story.moment().revision)
    pods = [
        len(story.at(event=event.id).list("Pod", "default"))
        for event in story.trace[:: max(1, len(story.trace) // 40)]
    ]
    assert pods[0] == 0 and max(pods) >= 6
    assert sorted(set(pods))[0] == 0
    pod = name_of(story.moment().list("Pod", "default")[-1])
    assert story.why(f"pod/{pod}")[0].cause is None
    assert story.scheduler.explain(f"default/{pod}").to_dict()["node"]
    assert (story.now, len(story.trace), story.moment().revision) == before


def test_at_returns_each_past_version_of_an_object(story: Cluster) -> None:
    deployment = story.moment().get("Deployment", "frontend")
    kvs = story.at(revision=story.moment().revision).keys("/registry/deployments/")
    born = next(kv.create_revision for kv in kvs if kv.key.endswith(b"/frontend"))
    with pytest.raises(Exception, match="not found"):
        story.at(revision=born - 1).get("Deployment", "frontend")
    first = story.at(revision=born).get("Deployment", "frontend")
    assert first["metadata"]["uid"] == deployment["metadata"]["uid"]
    assert "observedGeneration" not in first.get("status", {})


def test_at_works_after_compaction() -> None:
    c = Cluster(nodes=1)
    c.apply(
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"k": "1"}}
    )
    first = c.moment().revision
    c.apply(
        {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a"}, "data": {"k": "2"}}
    )
    c.run(1000, quick=True)
    response = c.request(
        "GET", f"/api/v1/configmaps?resourceVersion={first}&resourceVersionMatch=Exact"
    )
    assert response.status == 410
    assert c.at(revision=first).get("ConfigMap", "a")["data"] == {"k": "1"}


def test_run_until_accepts_kubectl_wait_conditions(story: Cluster) -> None:
    c = story.fork()
    assert c.run_until("deployment/frontend condition=Available", timeout=60)
    assert c.run_until("deployment/frontend jsonpath={.status.readyReplicas}=3", timeout=60)
    pod = name_of(c.list("Pod", "default")[0])
    c.delete("pod", pod)
    assert c.run_until(f"pod/{pod} delete", timeout=60)
    before = c.now
    assert not c.run_until("pod/nobody condition=Ready", timeout=5)
    assert (c.now - before).total_seconds() == 5
    assert c.run_until(lambda c: len(c.list("Pod", "default")) == 6, timeout=30)
