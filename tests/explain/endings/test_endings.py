"""A story ends in its answer, and the ending and the workbench name the same root cause."""

import pytest

from kubelab import Cluster, views
from kubelab.explain.health.problems import Problems
from kubelab.explain.index import get_readings
from kubelab.explain.story import get_story
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reasons import Subject
from kubelab.tools.kubectl.errors import KubectlError
from tests.explain.hold_checker import check_story
from tests.support.tiers import mark_others
from tests.views.core.stepping.test_chapters import assert_tells, step_until
from tests.views.stories import build_cluster, manifest, resource, run

WEB = Subject("Deployment", "default/web")
CLAIM = {"storageClassName": "fast", "accessModes": ["ReadWriteOnce"]}
CLAIM |= {"resources": {"requests": {"storage": "1Gi"}}}
VOLUME = {"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "photos"}}]}


def use_missing_class(c, n):
    c.apply(resource("v1", "PersistentVolumeClaim", "photos", spec=CLAIM))
    c.apply(manifest("album", 1, pod=VOLUME))


def roll_out_on_host_port(c, n):
    pod = {"nodeSelector": {"kubernetes.io/hostname": "node-1"}}
    c.apply(manifest("edge", 1, pod=pod, ports=[{"containerPort": 80, "hostPort": 80}]))
    c.run(10)
    c.kubectl("set image deployment edge main=nginx:1.27")


def delete_namespace_with_broken_api(c, n):
    spec = {"group": "a.example.com", "version": "v1", "insecureSkipTLSVerify": True}
    spec |= {"groupPriorityMinimum": 1, "versionPriority": 1}
    spec |= {"service": {"name": "gone", "namespace": "default"}}
    c.kubectl("create namespace team")
    c.apply(resource("apiregistration.k8s.io/v1", "APIService", "v1.a.example.com", spec=spec))
    c.run(20)
    c.kubectl("delete namespace team --wait=false")


def scale_beside_a_crash_loop(c, n):
    c.kubectl("run crash --image=busybox -- false")
    c.run(100)
    c.kubectl("scale deployment web --replicas=4")


def break_target_port(c, n):
    c.load.start("http://web/", rps=5)
    c.run(2)
    c.kubectl("""patch service web -p '{"spec":{"ports":[{"port":80,"targetPort":8080}]}}'""")


def crash_without_api(c, n):
    pod = c.list("pods")[0]["metadata"]["name"]
    c.faults.stop("apiserver-1")
    c.faults.kill_container(pod, "nginx")


def remove_coredns(c, n):
    c.load.start("http://web/", rps=5)
    c.run(2)
    c.kubectl("scale deployment coredns -n kube-system --replicas=0")


def fail_silent_probe(c, n):
    probe = {"exec": {"command": ["test", "!", "-e", "/tmp/x"]}, "periodSeconds": 2}
    c.apply(manifest("quiet", 1, readinessProbe=probe))
    c.run(20)
    c.kubectl("exec deploy/quiet -- touch /tmp/x")
    c.run(10)


def repair_probe(c, n):
    fail_silent_probe(c, n)
    c.kubectl("exec deploy/quiet -- rm /tmp/x")
    c.run(3)
    c.kubectl("exec deploy/quiet -- ls /tmp")


def bypass_scheduler(c, n):
    c.apply(manifest("big", 1, pod={"nodeName": "node-1"}, resources={"requests": {"cpu": "64"}}))


ENDINGS = {
    "power cut": (
        lambda c, n: c.faults.stop_node("node-2"),
        "Settled: web is back to 3 pods, 5 min| s after the power cut|still routed to the dead node"
        "|1 pod of web is Terminating, because node-2 is powered off",
    ),
    "bad image": (
        run("set image deployment web nginx=nginx:missing"),
        "Stuck: The rollout of web is stuck, because nginx:missing cannot be pulled"
        "|maxUnavailable is 0",
    ),
    "selector": (
        run("""patch service web -p '{"spec":{"selector":{"app":"wbe"}}}'"""),
        "Stuck: Service web has no endpoints, because no pod matches app=wbe",
    ),
    "no API": (crash_without_api, "Settled: The kubelet has restarted the|no control plane"),
    "no DNS": (remove_coredns, "Settled: No name can be resolved|100% of the requests to web fail"),
    "silent probe": (fail_silent_probe, "Stuck|readiness probe fails: its command"),
    "repair": (repair_probe, "rm /tmp/x|quiet now has 1 Ready pod"),
    "class": (use_missing_class, "Stuck: album|StorageClass fast does not exist|Change fast to"),
    "host port": (
        roll_out_on_host_port,
        "Stuck|An old pod holds the host port|maxUnavailable to 1",
    ),
    "all cut off": (
        lambda c, n: c.faults.partition(["node-1", "node-2", "node-3"], ["apiserver-1"]),
        "No pods are evicted|No node is Ready|Stuck: web|network partition|Heal the network",
    ),
    "broken API": (delete_namespace_with_broken_api, "Stuck: Namespace team|v1.a.example.com"),
    "older problem": (scale_beside_a_crash_loop, "Settled: web now has 4 pods instead of 3"),
    "target port": (break_target_port, "Stuck|sends to port 8080|100% of the requests to web fail"),
    "target port without clients": (
        run("""patch service web -p '{"spec":{"ports":[{"port":80,"targetPort":8080}]}}'"""),
        "Stuck: Service web sends to port 8080, where its pods do not listen|They listen on 80",
    ),
    "quick retries": (
        run("create quota small --hard=pods=4", "scale deployment web --replicas=6"),
        "Stuck: web is stuck with 4 of 6 pods Ready|exceeded quota",
    ),
    "same size": (run("scale deployment web --replicas=3"), "Done: Nothing changed, because"),
    "deletion": (run("delete deployment web"), "Settled: Deployment web is gone|its 3 pods"),
    "nodeName": (bypass_scheduler, "Failing: big|nodeName bypasses the scheduler|OutOfcpu"),
}


@pytest.mark.parametrize("name", mark_others(ENDINGS, "sweep", keep=7))
def test_a_story_ends_in_its_answer_and_step_then_leaves_the_clock_alone(name):
    c, (act, phrases) = build_cluster(), ENDINGS[name]
    act(c, 3)
    view = step_until(views.architecture(c, by="chapter"))
    assert_tells(view, phrases)
    check_story(c)
    now = c.now
    assert "end of the story" in view.step().alert and c.now == now


@pytest.mark.parametrize(
    ("kind", "strategy", "phrases"),
    [
        ("StatefulSet", {"rollingUpdate": {"partition": 1}}, "in 1 of 2 pods|ordinal below 1"),
        ("StatefulSet", {"type": "OnDelete"}, "No pod changed. The OnDelete strategy"),
        ("DaemonSet", {"type": "OnDelete"}, "No pod changed. The OnDelete strategy"),
    ],
)
def test_an_ending_counts_only_the_pods_with_the_new_template(kind, strategy, phrases):
    c, obj = build_cluster(), manifest("db", 2, kind, spec={"updateStrategy": strategy})
    if kind == "DaemonSet":
        del obj["spec"]["replicas"]
    c.apply(obj)
    c.run(20)
    c.kubectl(f"set image {kind} db main=nginx:1.27")
    assert_tells(step_until(views.architecture(c, by="chapter")), phrases)


@pytest.mark.parametrize(
    ("mount", "phrases", "color"),
    [
        ({"mountPath": "/conf"}, "updates the files|has “blue” in the file /conf/color", "blue"),
        (
            {"mountPath": "/conf/color", "subPath": "color"},
            "still has “red”|a subPath mount",
            "red",
        ),
    ],
)
def test_an_ending_says_whether_mounted_settings_are_refreshed(mount, phrases, color):
    c, pod = build_cluster(), {"volumes": [{"name": "v", "configMap": {"name": "conf"}}]}
    c.kubectl("create configmap conf --from-literal=color=red")
    c.apply(manifest("app", 1, pod=pod, volumeMounts=[{"name": "v", **mount}]))
    c.run(20)
    c.kubectl("""patch configmap conf -p '{"data":{"color":"blue"}}'""")
    assert_tells(step_until(views.architecture(c, by="chapter")), phrases)
    c.run(90)
    assert color in str(c.kubectl("exec deployment/app -- cat /conf/color"))


def test_an_ending_gives_only_the_cause_of_a_failed_pull():
    c = build_cluster()
    c.kubectl("run hello --image=nginx:no-such-version")
    ending = step_until(views.architecture(c, by="chapter")).chapters[-1]
    told = f"{ending.title}. {ending.why}"
    assert "cannot be pulled" in told and "not found" in told
    assert "failed to pull and unpack" not in told


class Painter:
    kinds = ("ConfigMap",)
    color = "red"

    def reconcile(self, api, key):
        wall = api.get("ConfigMap", key)
        if key == "default/wall" and wall["data"]["color"] != self.color:
            api.update({**wall, "data": {"color": self.color}})


class OtherPainter(Painter):
    color = "blue"


def test_two_controllers_that_undo_each_other_end_as_stuck():
    c = build_cluster()
    c.add_operator("red", Painter)
    c.add_operator("blue", OtherPainter)
    c.run(1)
    c.kubectl("create configmap wall --from-literal=color=white")
    start = c.world.now
    assert_tells(step_until(views.architecture(c, by="chapter")), "Stuck|keeps repeating|wall")
    assert c.world.now - start < 30 * SECOND


def test_the_raft_view_ends_with_etcd():
    c = Cluster(nodes=1, etcd=3, dns=False)
    c.settle()
    c.kubectl("run web --image=nginx")
    assert_tells(step_until(views.raft(c, by="chapter")), "Your write is committed|Done|3 members")
    c.faults.stop("etcd-1")
    c.faults.stop("etcd-2")
    assert_tells(step_until(views.raft(c, by="chapter")), "a quorum needs 2 of its 3 members")
    assert Problems(c).find_outage().reason == "no quorum"


def test_the_keys_end_with_what_the_story_stored():
    c = build_cluster()
    c.kubectl("create configmap a")
    view = step_until(views.etcd(c, by="chapter"))
    assert_tells(view, "You created ConfigMap a")
    c.kubectl("scale deployment web --replicas=5")
    view = step_until(views.etcd(c, "/registry/pods/", by="chapter"))
    assert_tells(view, "etcd has created 2 keys")


def test_the_node_view_ends_with_a_restart_and_its_cause():
    c = build_cluster()
    pod = c.list("pods")[0]["metadata"]["name"]
    c.faults.kill_container(pod, "nginx")
    view = step_until(views.kubelet(c, pod=pod, by="chapter"))
    assert_tells(view, f"The kubelet has restarted the container in pod {pod}|killed with SIGKILL")


def test_a_cluster_that_is_being_assembled_says_what_has_started():
    c = Cluster(nodes=1, control_plane="manual")
    for phase in ("certs all", "kubeconfig all", "kubelet-start"):
        c.shell("control-plane", f"kubeadm init phase {phase}")
    c.run(15)
    for phase, phrases in (
        ("etcd local", "Done: etcd-1 is running|The API server|have not started yet"),
        ("control-plane apiserver", "The API server is running|scheduler have not started yet"),
    ):
        c.shell("control-plane", f"kubeadm init phase {phase}")
        assert_tells(step_until(views.architecture(c, by="chapter")), phrases)


def test_a_cause_is_marked_as_inferred_only_if_no_component_has_recorded_it():
    c = build_cluster()
    c.kubectl("set image deployment web nginx=nginx:missing")
    c.run(20)
    broken, recorded = len(c.trace), Problems(c).find(WEB).root
    assert (recorded.reason, recorded.is_inferred) == ("pull failed", False)
    (row,) = views.dashboard(c).frame["attention"]
    assert row["text"].endswith(f"because {recorded.brief}")
    unrecorded = Problems(c)
    unrecorded.holds = {}
    inferred = unrecorded.find(WEB).root
    assert (inferred.brief, inferred.is_inferred) == (recorded.brief, True)
    c.kubectl("rollout undo deployment web")
    c.run(5)
    assert Problems(c).find(WEB) is None and Problems(c, broken).find(WEB).root == recorded


def test_the_keys_end_with_a_refusal_or_a_compaction():
    c = build_cluster()
    with pytest.raises(KubectlError, match="already exists"):
        c.kubectl("create deployment web --image=nginx")
    view = step_until(views.etcd(c, by="chapter"))
    assert "refused your request" in view.chapters[-1].title
    revision = c.moment().revision
    c.etcd.compact(revision)
    view = step_until(views.etcd(c, by="chapter"))
    start = f"etcd has compacted its history up to revision {revision}, but its file stays at "
    assert view.chapters[-1].title.startswith(start)


def test_an_ending_tells_namesakes_apart():
    c = build_cluster()
    c.kubectl("create namespace team")
    c.kubectl("create deployment web --image=nginx -n team")
    c.settle()
    c.kubectl("label deployments -A -l app=web tier=front")
    view = step_until(views.architecture(c, by="chapter"))
    assert_tells(view, "tier=front to Deployment web and Deployment team/web")


def test_a_rewind_reopens_a_story_that_was_closed_early():
    c = build_cluster()
    before = len(c.trace)
    c.kubectl("scale deployment web --replicas=5")
    get_readings(c).closing_event = c.trace[len(c.trace) - 1]
    assert get_story(c, len(c.trace)).list_chapters(c)[-1].ending
    c.rewind(before)
    c.kubectl("scale deployment web --replicas=6")
    assert not get_story(c, len(c.trace)).list_chapters(c)[-1].ending
