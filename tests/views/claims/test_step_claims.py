"""Steps and titles that combine several events must still be true of each one."""

import pytest

from kubelab import Cluster, views
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.stored_fields import diff_fields
from kubelab.views.architecture_view.steps import get_api_stages, get_step_messages
from tests.views.claims.test_fault_claims import find_last
from tests.views.claims.test_story_claims import finish
from tests.views.core.stepping.test_chapters import assert_tells, get_sentence

STATEFUL_SET = """
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 3
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: redis, image: redis}]}
"""


def deploy(replicas, nodes=2, **options):
    c = Cluster(nodes=nodes, **options)
    c.settle()
    c.kubectl(f"create deployment web --image=nginx:1.26 --replicas={replicas}")
    c.kubectl("expose deployment web --port=80")
    c.run(15)
    return c


def diff_since(c, revision, key):
    return diff_fields(read_key_at(c, revision, key), read_key_at(c, c.revision, key))


def scale_down_stateful_set():
    c = deploy(1)
    c.apply(STATEFUL_SET)
    c.run(20)
    c.kubectl("scale statefulset db --replicas=1")
    c.run(2)
    return c


@pytest.mark.slow
def test_a_deletion_does_not_share_the_step_of_a_wait():
    c = scale_down_stateful_set()
    deletion = find_last(c, lambda one: one.detail.get("act") == "delete db-1")
    assert deletion.id in views.cluster(c).stops.ids


def test_removing_an_endpoint_does_not_change_the_others():
    c = deploy(3)
    revision = c.revision
    pod = c.get("Endpoints", "web")["subsets"][0]["addresses"][0]["targetRef"]["name"]
    c.faults.stop("scheduler")
    c.kubectl(f"delete pod {pod}")
    c.run(2)
    changes = diff_since(c, revision, "/registry/services/endpoints/default/web")
    assert [one.new for one in changes if one.path.endswith(".ip")] == [""]


@pytest.mark.slow
def test_a_pulled_image_does_not_replace_another():
    c = deploy(1, nodes=1)
    revision = c.revision
    c.kubectl("run new --image=nginx:1.27")
    c.run(20)
    changes = diff_since(c, revision, "/registry/minions/node-1")
    assert {one.old for one in changes if "images" in one.path} == {""}


def test_a_hollow_kubelets_deletion_passes_admission():
    c = deploy(1, nodes=51)
    c.kubectl("scale deployment web --replicas=0")
    c.run(2)
    event = find_last(c, lambda one: one.detail.get("change") == "delete")
    _, stages = get_api_stages(c.trace, event, get_step_messages(c.trace, event))
    assert stages["admission"] == "passed"
    assert "at the kubelet's request" in get_sentence(views.architecture(c).jump(event.id))


@pytest.mark.slow
def test_a_rollout_scales_before_it_has_created_all_pods():
    c = deploy(8)
    c.kubectl("rollout restart deployment web")
    assert_tells(
        finish(c), "creates 2 new pods|down to 6|up to 4|deletes 2 old pods|creates 2 more pods"
    )


@pytest.mark.slow
def test_a_drain_tells_the_eviction_that_it_retries():
    c = deploy(4)
    c.kubectl("create pdb web --selector=app=web --max-unavailable=1")
    c.run(2)
    c.kubectl("drain node-2")
    assert_tells(
        finish(c), "disruption budget|You evict 1 more pod of web|creates 1 more pod|assigns"
    )


@pytest.mark.slow
def test_a_failing_probe_is_not_told_as_a_slow_one():
    c = deploy(1)
    probe = "readinessProbe: {tcpSocket: {port: 1}}"
    c.apply(STATEFUL_SET.replace("image: redis", f"image: redis, {probe}"))
    view = finish(c)
    assert_tells(view, "starts pod db-0|fails the readiness probe")
    assert "threshold" not in str(view.chapters).lower()


@pytest.mark.slow
def test_pods_that_stop_in_turn_do_not_share_a_step():
    c = scale_down_stateful_set()
    stopped = find_last(c, lambda one: one.detail.get("call") == "stop_pod_sandbox")
    assert stopped.id in views.cluster(c).stops.ids


@pytest.mark.slow
def test_a_retry_is_not_told_as_happening_to_another_object():
    c = deploy(3)
    c.kubectl("create quota cap --hard=pods=5")
    c.run(3)
    start = len(c.trace)
    c.kubectl("scale deployment web --replicas=8")
    c.run(0.1)
    view = views.cluster(c)
    for stop in [one for one in view.stops.ids if one > start]:
        assert "The same happens to" not in view.jump(stop).state()["words"].why


@pytest.mark.slow
def test_a_stopped_scheduler_is_drawn_beside_a_running_one():
    c = deploy(1, schedulers=2)
    c.faults.stop("scheduler")
    c.run(20)
    c.kubectl("create configmap settings")
    picture = views.cluster(c).picture()
    assert [picture.piece(one).state for one in ("scheduler", "scheduler-2")] == [
        "stopped",
        "leader",
    ]


@pytest.mark.slow
@pytest.mark.parametrize(("role", "unit"), [("kubelet", "kubelet"), ("runtime", "containerd")])
def test_systemctl_ends_an_outage_that_was_saved(tmp_path, role, unit):
    c = Cluster(nodes=2, dns=False)
    c.settle()
    c.faults.stop(f"{role}/node-2")
    c.run(5)
    c.save(tmp_path / "broken.kubelab")
    c = Cluster.open(tmp_path / "broken.kubelab")
    assert "node-2 is stopped" in repr(views.architecture(c))
    c.terminal(f"ssh node-2 sudo systemctl start {unit}")
    c.run(30)
    assert "node-2 is stopped" not in repr(views.architecture(c))
