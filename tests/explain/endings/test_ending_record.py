"""An ending says what became of the change, what it caused, and what clients notice."""

from functools import cache

import pytest

from kubelab import Cluster, views
from kubelab.explain import forks
from kubelab.explain.endings import remedies
from kubelab.explain.endings.builder import EndingBuilder
from kubelab.explain.endings.record import EffectKind, Fate
from kubelab.explain.endings.wording import list_details
from kubelab.explain.health.problems import REMEDIES
from kubelab.explain.records.hold_reasons import HOLD_REASONS
from kubelab.explain.story import get_story
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reasons import Subject
from tests.support.tiers import mark_others
from tests.views.core.stepping.test_chapters import step_until
from tests.views.stories import manifest, resource

pytestmark = pytest.mark.slow

WEB = Subject("Service", "default/web")


@cache
def boot():
    c = Cluster(nodes=3)
    c.apply(manifest("web", 2))
    c.kubectl("expose deployment web --port=80")
    c.kubectl("run client --image=busybox -- sleep infinity")
    c.run(20)
    c.kubectl("exec client -- wget -qO- web")
    c.run(1)
    return c


@pytest.fixture
def c():
    return boot().fork()


def finish(c, *actions):
    """Act, and run until the story ends. Return the ending's record and its text."""
    for action in actions:
        c.kubectl(action) if isinstance(action, str) else c.apply(action)
    for _ in range(200):
        c.run(2)
        last = get_story(c, len(c.trace)).list_chapters(c)[-1]
        if last.ending:
            print(last.label, last.title, last.why, sep=" | ")
            return last.ending, f"{last.title}. {last.why}"
    pytest.fail(f"the story does not end: {last.title}")


def deny(direction):
    spec = {"podSelector": {}, "policyTypes": [direction]}
    return resource("networking.k8s.io/v1", "NetworkPolicy", "deny", spec=spec)


@pytest.mark.parametrize(
    ("action", "reason", "phrase"),
    [
        (deny("Ingress"), "denied", "client can no longer reach Service web"),
        (deny("Egress"), "denied", "can no longer resolve names"),
        ("set image deployment web main=redis", "closed port", "runs redis, and listens on 6379"),
        ("delete service kube-dns -n kube-system", "missing", "No name can be resolved"),
    ],
)
def test_an_outage_takes_the_headline_with_the_cause_that_diagnose_gives(c, action, reason, phrase):
    ending, text = finish(c, action)
    assert phrase in text and WEB in [one.subject for one in ending.clients.lost]
    assert ending.root_cause.reason == reason
    assert c.diagnose("service/web").root_cause == ending.root_cause
    assert c.curl("client", "http://web/").status != 200


def test_an_earlier_outage_is_news_only_when_it_ends(c):
    finish(c, deny("Ingress"))
    ending, text = finish(c, "scale deployment web --replicas=3")
    assert text.startswith("web now has 3") and not ending.clients.lost and "succeed" not in text
    assert "client can now reach Service web" in finish(c, "delete networkpolicy deny")[1]


@pytest.mark.parametrize("pod", ["--image=ngnix", "--image=busybox -- sh -c 'sleep 5; exit 1'"])
def test_an_earlier_problem_does_not_take_the_headline(c, pod):
    c.kubectl(f"run broken {pod}")
    c.run(60)
    ending, text = finish(c, "delete service web")
    assert text.startswith("Service web is deleted") and "can no longer reach" in text
    assert [one.subject.key for one in ending.earlier] == ["default/broken"]
    assert finish(c, "label pod broken a=b")[0].change.fate is Fate.IN_EFFECT


@pytest.mark.parametrize("seconds", mark_others([16, 21, 26, 31], "sweep", keep=2))
def test_the_service_of_a_crash_loop_is_no_news_in_any_phase(c, seconds):
    c.apply(manifest("flaky", 1, image="busybox", command=["sh", "-c", "sleep 6; exit 1"]))
    c.kubectl("expose deployment flaky --port=80")
    c.run(seconds)
    c.kubectl("label pod client a=b")
    for _ in range(6):
        assert finish(c)[0].subject == Subject("Pod", "default/client")


def test_a_change_that_a_controller_reverts_is_undone(c):
    ending, text = finish(c, "scale replicaset -l app=web --replicas=5")
    assert ending.change.fate is Fate.UNDONE and "Deployment web wants 2" in text


def test_deleting_an_endpoint_slice_is_not_deleting_its_service(c):
    ending, _ = finish(c, "delete endpointslice -l kubernetes.io/service-name=web")
    assert ending.subject.kind == "EndpointSlice"


def test_the_effects_name_new_objects_and_changed_fields(c):
    ending, text = finish(c, "scale deployment web --replicas=3")
    assert ending.headline.fields == ("spec.replicas",) and "HTTP" not in text
    assert "did not check HTTP" in " ".join(list_details(ending))
    assert [one.subject.kind for one in ending.effects if one.kind is EffectKind.NEW] == ["Pod"]


def test_shortening_keeps_the_cause(c):
    locked = manifest("web", 2, securityContext={"readOnlyRootFilesystem": True})
    assert "Read-only file system" in finish(c, locked)[1]


def test_a_second_fault_has_its_own_headline(c):
    c.faults.stop("kube-proxy/node-1")
    finish(c)
    c.faults.stop("scheduler")
    ending, text = finish(c)
    assert text.startswith("The scheduler is stopped, and new pods get no node")
    assert [one.subject.key for one in ending.earlier] == ["kube-proxy/node-1"]


@pytest.mark.sweep
def test_a_repair_counts_the_whole_outage(c):
    c.load.start("http://web/", rps=10)
    c.kubectl("scale deployment web --replicas=0")
    c.run(30)
    finish(c, "scale deployment web --replicas=1")
    c.run(4)
    assert finish(c)[0].clients.traffic.failed > 250


def test_too_few_nodes_are_not_blamed_on_the_rollout(c):
    term = {"labelSelector": {"matchLabels": {"app": "web"}}}
    term["topologyKey"] = "kubernetes.io/hostname"
    rule = {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}
    _, text = finish(c, manifest("web", 4, pod={"affinity": rule}))
    assert "need 4 nodes, and the cluster has 3" in text and "Set maxUnavailable" not in text


@pytest.mark.parametrize(("cpu", "helps"), [("100m", True), ("64", False)])
def test_a_remedy_is_offered_only_if_it_helps(c, cpu, helps):
    gated = {"schedulingGates": [{"name": "approval"}]}
    _, text = finish(c, manifest("app", 1, pod=gated, resources={"requests": {"cpu": cpu}}))
    assert ("Remove the gate" in text) == helps


def test_every_remedy_can_be_tried():
    worded = {name for name, row in HOLD_REASONS.items() if row.remedy} | REMEDIES.keys()
    assert worded <= remedies.REMEDIES.keys()


def test_many_apps_are_summed_up(c):
    _, text = finish(c, [manifest(f"app-{number}", 1) for number in range(4)])
    assert text.startswith("4 workloads have reached") and "app-" not in text


def test_probes_run_once_if_at_all_and_leave_the_cluster_alone(c, monkeypatch):
    calls, fork = [], forks.fork_frozen
    monkeypatch.setattr(forks, "fork_frozen", lambda *args: calls.append(args) or fork(*args))
    finish(c, "create configmap unused")
    assert not calls
    c.apply(deny("Ingress"))
    unwatched, start = c.fork(), len(c.trace)
    for _ in range(3):
        finish(c)
    unwatched.run((c.world.now - unwatched.world.now) / SECOND)
    assert len(calls) == 2 and list(c.trace[start:]) == list(unwatched.trace[start:])


class Server:
    def start(self, process):
        process.listen(80)
        process.after(0.5, "tick", background=True)

    def timer(self, process, name):
        process.after(0.5, "tick", background=True)


def test_probes_run_no_code_of_the_user(c, monkeypatch):
    c.add_image("mine", Server)
    c.kubectl("set image deployment web main=mine")
    c.run(60)
    c.apply(deny("Ingress"))
    c.run(10)
    calls = []
    monkeypatch.setattr(
        "kubelab.sim.user_code.extension.Extension.call", lambda *args: calls.append(args)
    )
    ending = get_story(c, len(c.trace)).list_chapters(c)[-1].ending
    assert ending.root_cause.reason == "denied" and not calls


@pytest.mark.parametrize(
    ("command", "phrase"),
    [
        ("run s --image=registry.k8s.io/kube-scheduler:v1.34.0 -- kube-scheduler", "refuses its"),
        ("create cronjob slow --image=busybox --schedule='* * * * *' -- sleep 100", "CronJob slow"),
        ("create job loop --image=busybox -- sh -c 'while true; do sleep 9; done'", "is running"),
    ],
)
def test_a_story_that_never_comes_to_rest_still_ends(c, command, phrase):
    start = c.world.now
    c.history.end = len(c.trace) + 20_000
    c.kubectl(command)
    last = step_until(views.architecture(c, by="chapter")).chapters[-1]
    assert last.ending and phrase in last.title + last.why and c.world.now - start < 300 * SECOND


def test_an_ending_outlasts_the_compaction_of_its_start(c):
    first, _ = finish(c, "scale deployment web --replicas=3")
    story = get_story(c, len(c.trace))
    builder = EndingBuilder(story.start, story.reach)
    builder.build(c, [], None)
    c.terminal(f"etcdctl compact {c.revision}")
    assert builder.build(c, [], None).subject == first.subject


def test_an_app_that_has_replaced_its_evicted_pods_has_no_problem(c):
    for name in ("api", "shop"):
        c.apply(manifest(name, 3))
    finish(c, "scale deployment web --replicas=3")
    c.faults.take_pids("node-3")
    ending, text = finish(c)
    assert "failed pod of web is still listed" in " ".join([text, *list_details(ending)])


def test_an_outage_is_not_blamed_for_an_earlier_failure(c):
    finish(c, "run flaky --image=busybox -- false", "run typo --image=nginx:missing")
    c.terminal("stop etcd-1; stop apiserver-1")
    reasons = {one.root_cause.reason for one in finish(c)[0].earlier}
    assert reasons == {"crash back-off", "pull failed"}
