"""What components record about their waits, and that the record is right at any moment."""

import pytest

from kubelab import Cluster
from kubelab.explain.records.hold_reasons import HOLD_REASONS
from kubelab.explain.records.holds import describe_hold, list_holds
from kubelab.explain.records.waits import list_pending_waits
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reasons import Subject
from tests.explain.hold_checker import PREDICATES, check_story, find_false_holds
from tests.views.stories import CLAIM, build_cluster, idle_scale_down, manifest, resource

pytestmark = pytest.mark.slow

SLEEP = {"image": "busybox", "command": ["sleep", "9999"]}
NEVER_READY = {"readinessProbe": {"tcpSocket": {"port": 81}}}
RECREATE = {"strategy": {"type": "Recreate"}}


def pod(spec=None, metadata=None, **container):
    if volumes := (spec or {}).get("volumes"):
        container["volumeMounts"] = [{"name": volumes[0]["name"], "mountPath": "/data"}]
    containers = [{"name": "main", "image": "nginx", **container}]
    obj = resource("v1", "Pod", "app", spec={"containers": containers, **(spec or {})})
    return obj | {"metadata": {"name": "app", **(metadata or {})}}


def claim(**spec):
    return resource("v1", "PersistentVolumeClaim", "data", spec=CLAIM["spec"] | spec)


def storage_class(provisioner):
    return resource("storage.k8s.io/v1", "StorageClass", "fast", provisioner=provisioner)


def volume(**spec):
    fitting = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"]}
    fitting |= {"storageClassName": "manual", "hostPath": {"path": "/mnt/disk"}}
    return resource("v1", "PersistentVolume", "disk", spec=fitting | spec)


def job(command, **spec):
    containers = [{"name": "main", "image": "busybox", "command": command}]
    spec["template"] = {"spec": {"restartPolicy": "Never", "containers": containers}}
    return resource("batch/v1", "Job", "work", spec=spec)


def play(c, *steps):
    """Apply objects, run for seconds, call `c.faults` for tuples, and run kubectl for the rest."""
    for step in steps:
        if isinstance(step, dict):
            c.apply(step)
        elif isinstance(step, int):
            c.run(step)
        elif isinstance(step, tuple):
            getattr(c.faults, step[0])(*step[1:])
        else:
            c.kubectl(step)
    return c


def list_sentences(c, event=None):
    return [describe_hold(hold) for hold in list_holds(c, event)]


USES_CLAIM = {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}
BROKEN_API = resource(
    "apiregistration.k8s.io/v1",
    "APIService",
    "v1.toys.example",
    spec={
        "group": "toys.example",
        "version": "v1",
        "groupPriorityMinimum": 100,
        "versionPriority": 100,
        "insecureSkipTLSVerify": True,
        "service": {"namespace": "default", "name": "missing"},
    },
)
CRON = "create cronjob tick --image=busybox --schedule='* * * * *' -- sleep 999"
# For each reason: the steps that lead to it, its sentence, and the start of what it waits on.
CASES = {
    "refused": (
        ["create quota small --hard=pods=3", 1, "scale deployment web --replicas=4", 9],
        "exceeded quota: small",
        "",
    ),
    "maxUnavailable": (
        ["set image deployment web nginx=nginx:nope", 9],
        "remaining old pods, because 3 must be available (maxUnavailable is 0,",
        "ReplicaSet default/web-",
    ),
    "Recreate": (
        [manifest("app", 1, spec=RECREATE, **SLEEP), 5, "set image deployment app main=redis", 9],
        "Deployment app starts no new pod",
        "Pod default/app-",
    ),
    "paused": (
        ["rollout pause deployment web", "set image deployment web nginx=redis", 9],
        "the rollout of Deployment web is paused",
        "",
    ),
    "minReadySeconds": ([manifest("app", 2, spec={"minReadySeconds": 20}), 12], "for 20 s", ""),
    "ordered": (
        [manifest("db", 2, "StatefulSet", **NEVER_READY), 9],
        "StatefulSet db goes no further until pod db-0 is Ready",
        "Pod default/db-0",
    ),
    "ordered removal": (
        [manifest("db", 2, "StatefulSet", **SLEEP), 12, "scale sts db --replicas=0", 9],
        "until pod db-1 is gone",
        "Pod default/db-1",
    ),
    "name taken": (
        [manifest("db", 1, "StatefulSet", **SLEEP), 5, "delete pod db-0 --wait=false", 9],
        "cannot replace pod db-0",
        "Pod default/db-0",
    ),
    "job back-off": ([job(["false"]), 8], "after 1 failure", ""),
    "job deadline": ([job(["sleep", "99"], activeDeadlineSeconds=50), 9], "may run for 50 s", ""),
    "suspended": ([job(["true"], suspend=True), 9], "Job work is suspended", ""),
    "Forbid": (
        [CRON, """patch cronjob tick -p '{"spec": {"concurrencyPolicy": "Forbid"}}'""", 120],
        "starts no Job",
        "Job default/tick-",
    ),
    "schedule": (
        [CRON, 1, """patch cronjob tick -p '{"spec": {"schedule": "0 * * * *"}}'""", 9],
        "CronJob tick runs on the schedule 0 * * * *",
        "",
    ),
    "budget": (
        ["create pdb web --selector=app=web --min-available=3", 9],
        "requires 3 healthy pods and has 3",
        "",
    ),
    "no matching pods": (["create service clusterip crat --tcp=80", 9], "matches app=crat", ""),
    "no class": ([claim(storageClassName="fast"), 9], "does not exist", "StorageClass fast"),
    "unknown provisioner": (
        [storage_class("ebs.csi.aws.com"), claim(storageClassName="fast"), 9],
        "kubelab does not simulate the provisioner ebs.csi.aws.com",
        "",
    ),
    "not provisioned": (
        [storage_class("rancher.io/local-path"), claim(storageClassName="fast"), 9],
        "no node was specified",
        "StorageClass fast",
    ),
    "no volume": ([claim(storageClassName=""), 9], "no volume matches claim data", ""),
    "no match": (
        [volume(capacity={"storage": "5Mi"}), claim(storageClassName="manual"), 9],
        "disk has only 5Mi of the requested 1Gi",
        "",
    ),
    "named volume": ([claim(volumeName="disk"), 9], "it does not exist", "PersistentVolume disk"),
    "in use": (
        [claim(), pod(USES_CLAIM), 9, "delete pvc data --wait=false", 9],
        "claim data is not removed while pod app uses it",
        "Pod default/app",
    ),
    "dependents": (
        [manifest("app", 1, **SLEEP), 5, "delete deploy app --cascade=foreground --wait=false", 9],
        "foreground deletion",
        "",
    ),
    "finalizers": (
        [pod(metadata={"finalizers": ["example.com/x"]}), 5, "delete pod app --wait=false", 9],
        "the finalizer example.com/x",
        "",
    ),
    "discovery": (
        [BROKEN_API, "create namespace shop", 2, "delete namespace shop --wait=false", 20],
        "Namespace shop is not removed",
        "APIService v1.toys.example",
    ),
    "all nodes down": (
        [("partition", ["node-1", "node-2", "node-3"]), 70],
        "no pods are evicted from node-",
        "",
    ),
    "runtime": ([("stop", "runtime/node-1"), 9], "runtime of node-1 does not respond", ""),
    "pressure": (
        [("take_pids", "node-1"), 12, ("free_pids", "node-1"), 25],
        "node-1 keeps PIDPressure",
        "",
    ),
    "scheduling gates": ([pod({"schedulingGates": [{"name": "wait"}]}), 9], "gate wait", ""),
    "unschedulable": (
        [pod(USES_CLAIM), 9],
        "no node fits pod app",
        "PersistentVolumeClaim default/data",
    ),
    "mount": (
        [pod({"volumes": [{"name": "keys", "secret": {"secretName": "tls"}}]}), 20],
        'cannot mount volume keys: secret "tls" not found',
        "Secret default/tls",
    ),
    "cannot start": (
        [pod(envFrom=[{"configMapRef": {"name": "settings"}}]), 9],
        'configmap "settings" not found',
        "ConfigMap default/settings",
    ),
    "pull failed": ([pod(image="nginx:nope"), 40], "nginx:nope cannot be pulled", ""),
    "crash back-off": ([pod(image="busybox", command=["false"]), 25], "with code 1", ""),
    "init container": (
        [pod({"initContainers": [{"name": "wait", **SLEEP}]}), 9],
        "until its init container wait has finished",
        "",
    ),
    "hook": (
        [pod(lifecycle={"postStart": {"exec": {"command": ["sleep", "20"]}}}), 9],
        "the postStart hook",
        "",
    ),
    "probe delay": (
        [pod(readinessProbe={"tcpSocket": {"port": 80}, "initialDelaySeconds": 20}), 9],
        "no readiness probe in its first 20 s",
        "",
    ),
    "probe fails": ([pod(**NEVER_READY), 60], "fails its readiness probe: dial tcp", ""),
    "probe error": ([pod(livenessProbe={"tcpSocket": {"port": "http"}}), 30], "no port named", ""),
    "failure threshold": (
        [pod(livenessProbe={"tcpSocket": {"port": 81}}), 18],
        "has begun to fail its liveness probe",
        "",
    ),
    "readiness gates": (
        [pod({"readinessGates": [{"conditionType": "example.com/ok"}]}), 9],
        "example.com/ok",
        "",
    ),
    "no metrics": (["autoscale deployment web --max=5", 25], "missing request for cpu", ""),
}


def test_every_reason_has_a_predicate():
    assert PREDICATES.keys() == HOLD_REASONS.keys()


@pytest.mark.parametrize(
    ("offered", "wanted", "text"),
    [
        ({"volumeMode": "Block"}, {}, "disk has the volumeMode Block"),
        ({}, {"accessModes": ["ReadWriteMany"]}, "disk offers only ReadWriteOnce"),
        ({}, {"selector": {"matchLabels": {"a": "b"}}}, "does not match the claim's selector"),
        ({"claimRef": {"namespace": "default", "name": "x"}}, {}, "reserved for claim x"),
        ({"claimRef": {"namespace": "default", "name": "x", "uid": "1"}}, {}, "disk is Released"),
    ],
)
def test_a_claim_is_told_why_the_volumes_of_its_class_do_not_fit(offered, wanted, text):
    c = play(build_cluster(), volume(**offered), 2, claim(storageClassName="manual", **wanted), 2)
    answer = c.diagnose("pvc/data").text()
    assert text in answer and "does not exist" not in answer


def test_nothing_holds_up_a_healthy_cluster():
    assert list_holds(build_cluster()) == []


@pytest.mark.parametrize("reason", CASES)
def test_a_component_says_why_it_waits(reason):
    steps, text, on = CASES[reason]
    c = play(build_cluster(), *steps)
    hold = next((one for one in list_holds(c) if one.reason == reason), None)
    assert hold is not None, list_sentences(c)
    assert text in describe_hold(hold) and " ".join(hold.on or ()).startswith(on)
    check_story(c)


@pytest.mark.parametrize(
    ("reason", "repair"),
    [
        ("refused", "delete quota small"),
        ("maxUnavailable", "rollout undo deployment web"),
        ("maxUnavailable", "delete deployment,service web"),
        ("paused", "rollout resume deployment web"),
        ("ordered", "delete statefulset db"),
        ("no matching pods", "run crat --image=nginx --labels=app=crat"),
        ("no matching pods", "delete service crat"),
        ("no class", "delete pvc data"),
        ("in use", "delete pod app"),
        ("finalizers", """patch pod app -p '{"metadata": {"finalizers": null}}'"""),
        ("discovery", "delete apiservice v1.toys.example"),
        ("all nodes down", ("heal",)),
        ("runtime", ("start", "runtime/node-1")),
        ("scheduling gates", """patch pod app -p '{"spec": {"schedulingGates": null}}'"""),
        ("unschedulable", claim()),
        ("unschedulable", "delete pod app"),
        ("mount", "create secret generic tls"),
        ("cannot start", "create configmap settings"),
        ("pull failed", "set image pod app main=nginx"),
        ("crash back-off", "delete pod app"),
        ("probe fails", "delete pod app --force"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_a_repair_or_deletion_ends_a_hold(reason, repair):
    c = play(build_cluster(), *CASES[reason][0], repair, 35)
    assert c.world.holds.list_open() == [] and not c.world.holds.timers
    check_story(c)


def test_an_autoscaler_scales_down_when_its_hold_says():
    c = play(idle_scale_down(3), 20)
    (wait,) = list_pending_waits(c.world)
    assert c.run_until(lambda c: c.get("deployment/web")["spec"]["replicas"] == 1, 400)
    assert c.world.now == pytest.approx(wait.until_ns, abs=SECOND)


def test_the_checker_notices_a_false_or_late_hold():
    c = build_cluster()
    c.world.components["scheduler"].hold(
        Subject("Deployment", "default/web"), "suspended", until_ns=c.world.now
    )
    c.run(10)
    late, false = find_false_holds(c)
    assert late.startswith("10.0 s late") and false.startswith("false at event")


def test_the_past_has_its_own_holds_and_so_does_a_fork():
    c = build_cluster()
    moments = {len(c.trace): []}
    for step in (("stop_node", "node-2"), "set image deployment web nginx=nginx:nope", 40):
        play(c, step, 20)
        moments[len(c.trace)] = list_holds(c)
    assert len({len(holds) for holds in moments.values()}) > 2
    play(c.fork(), ("start_node", "node-2"), "rollout undo deployment web", 30)
    for event, holds in reversed(moments.items()):
        assert list_holds(c, event) == list_holds(c.fork(event)) == holds
        c.rewind(event)
        assert list_holds(c) == holds


def test_holds_end_with_their_holder_and_return_with_it():
    c = play(build_cluster(), *CASES["paused"][0])
    before = list_sentences(c)
    assert list_sentences(play(c, ("stop", "controller-manager"), 1)) == []
    (waiting,) = list_holds(play(c, ("start", "controller-manager"), 5))
    assert waiting.reason == "lease"
    assert list_sentences(play(c, 20)) == before
    play(c, ("partition", ["controller-manager"]), 15)
    assert list_sentences(c) == []


def test_a_new_pod_does_not_inherit_the_holds_of_its_namesake():
    c = play(build_cluster(), pod({"nodeName": "node-1"}, **NEVER_READY), 5)
    assert list_holds(c, subject=Subject("Pod", "default/app"))
    play(c, ("partition", ["node-1"]), "delete pod app --force", pod({"nodeName": "node-2"}), 5)
    assert not list_holds(c, subject=Subject("Pod", "default/app"))


def test_an_opened_cluster_records_its_holds_again(tmp_path):
    c = play(build_cluster(), *CASES["no class"][0], *CASES["maxUnavailable"][0], 15)
    c.save(tmp_path / "saved")
    opened = play(Cluster.open(tmp_path / "saved"), 2)
    assert sorted(list_sentences(opened)) == sorted(list_sentences(c))
    check_story(play(opened, 30))


@pytest.mark.sweep
def test_holds_outlast_a_trimmed_history_and_a_suspend():
    c = play(build_cluster(), *CASES["no class"][0], ("stop_node", "node-2"), 60)
    play(c, manifest("app", 150, **NEVER_READY), 20, "delete deployment app", 60)
    holds, size = list_holds(c), len(c.world.holds.changes)
    assert c.history.trim(100)
    c.run(0)
    assert list_holds(c) == list_holds(c, len(c.trace)) == holds
    assert len(c.world.holds.changes) < size
    c.history.suspend(3600)
    assert list_pending_waits(c.world)[0].until_ns == c.world.now + 60 * SECOND


def test_hollow_nodes_have_the_same_holds():
    c = Cluster(nodes=60)
    c.settle()
    play(c, pod(image="nginx:nope"), ("stop_node", "node-59"), 9)
    assert {hold.reason for hold in list_holds(c)} == {"pull failed", "heartbeat"}
    check_story(play(c, 50))
