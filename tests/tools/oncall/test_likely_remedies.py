"""The first remedy is what the user most likely meant, and only a tried one is called a fix."""

import json

import pytest

from kubelab import views
from kubelab.explain.checkup.record import Harm, build_concern
from kubelab.explain.checkup.restores import iter_restores
from kubelab.explain.checkup.trials import Verdict, try_change
from kubelab.explain.health.problems import Problems
from kubelab.explain.readers.edits import list_edits
from kubelab.views.core.controls.control import Refused
from tests.explain.links.test_bystanders import (
    DISK,
    admit,
    apply,
    claim,
    deploy,
    get_ending,
    grant,
    mount,
    read_secret,
    tell_ending,
)
from tests.explain.links.test_fixes import iter_remedies
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others


def play(*lines, nodes=1):
    c = fork_settled(nodes=nodes)
    for line in lines:
        c.terminal(line)
        c.run(20)
    return c


def list_words(c, what="deployment/web"):
    return [one.words for one in iter_remedies(c.diagnose(what))]


def request(**resources):
    return deploy("web", container={"resources": resources})


LOCAL = {"storageClassName": "local", "accessModes": ["ReadWriteOnce"]}
DATA = apply("v1", "PersistentVolumeClaim", "data", spec=DISK | LOCAL)
RELEASED = [
    apply(
        "storage.k8s.io/v1",
        "StorageClass",
        "local",
        provisioner="kubernetes.io/no-provisioner",
        volumeBindingMode="WaitForFirstConsumer",
    ),
    apply(
        "v1",
        "PersistentVolume",
        "ssd",
        spec=LOCAL | {"capacity": {"storage": "1Gi"}, "hostPath": {"path": "/mnt"}},
    ),
    f"{DATA}; {mount('web', 'data')}",
    "kubectl delete deployment/web pvc/data",
    f"{DATA}; {mount('web', 'data')}",
]
QUOTA = "kubectl create quota small --hard=limits.memory=2Gi"
FIRST = {
    "an earlier image": (
        [deploy("web"), "kubectl set image deployment/web app=nginx:no-such-tag"],
        "change image of Deployment web back to nginx",
    ),
    "a unit": ([request(requests={"cpu": "500"})], "request 500m cpu instead of 500"),
    "an earlier request": (
        [request(requests={"cpu": "100m"}), request(requests={"cpu": "500"})],
        "change the cpu request of Deployment web back to 100m",
    ),
    "a new request": (
        [deploy("web"), request(requests={"memory": "512Gi"})],
        "request 512Mi memory instead of 512Gi",
    ),
    "a limit": (
        [QUOTA, request(requests={"memory": "160Mi"}, limits={"memory": "3000Mi"})],
        "lower the memory limit from 3000Mi to at most 2Gi",
    ),
    "the only class": (
        [
            apply("v1", "PersistentVolumeClaim", "data", spec=DISK | {"storageClassName": "gp2"}),
            mount("web", "data"),
        ],
        "change gp2 to standard in claim data, which recreates the claim",
    ),
    "a Released volume": (
        RELEASED,
        "give the Released volume ssd, with its data, back to claim data",
    ),
}


@pytest.mark.parametrize(
    "case", mark_others(FIRST, "sweep", keep=["an earlier image", "a unit", "a limit"])
)
def test_the_first_remedy_is_what_was_meant(case):
    lines, words = FIRST[case]
    c = play(*lines)
    remedy = next(iter_remedies(c.diagnose("deployment/web")))
    assert remedy.words == words
    remedy(c)
    c.run(60)
    assert c.diagnose("deployment/web").state == "Healthy"


@pytest.mark.slow
def test_a_released_volume_is_named_before_a_new_one():
    c = play(*RELEASED)
    (new,) = (one for one in list_words(c) if "create" in one)
    assert new.startswith("leave the data in the Released volume ssd, and create")
    assert "Likely fix: give the Released volume ssd" in views.scheduler(c).frame["fix"]["text"]


def test_a_missing_device_is_not_mended_by_removing_its_request():
    c = play(request(limits={"nvidia.com/gpu": 1}))
    assert not list_words(c)
    assert "No node offers nvidia.com/gpu" in c.diagnose("deployment/web").text()


@pytest.mark.slow
def test_a_secret_that_was_taken_away_is_not_given_back():
    needs = {"command": ["sh", "-c", 'test -n "$A" && sleep infinity']}
    reads = {"envFrom": [{"secretRef": {"name": "a"}}]}
    c = play(
        "kubectl create secret generic a --from-literal=A=x",
        deploy("web", container=needs | reads),
        deploy("web", container=needs),
    )
    assert c.diagnose("deployment/web").state == "Degraded" and not list_words(c)


def run_on(name, script, **options):
    mounts = [{"name": "a", "mountPath": "/data", **options}]
    return mount("web", name, container={"volumeMounts": mounts, "command": ["sh", "-c", script]})


def publish(path, **metadata):
    backend = {"service": {"name": "web", "port": {"number": 80}}}
    paths = [{"path": path, "pathType": "Prefix", "backend": backend}]
    spec = {"rules": [{"host": "shop.example", "http": {"paths": paths}}]}
    return apply("networking.k8s.io/v1", "Ingress", "web", metadata=metadata, spec=spec)


WRITE, CHECK = "touch /data/x && sleep infinity", "test ! -e /data/corrupt && sleep infinity"
# In each case the last edit to web has made it fail, and undoing that edit would make it run.
NOT_RESTORED = {
    "a claim that another app has now": [
        f"{claim('old')}; {mount('web', 'old')}",
        mount("web", "fresh"),
        mount("other", "old"),
    ],
    "an empty claim instead of the one with the data": [
        f"{claim('empty')}; {claim('data')}; {run_on('empty', CHECK)}",
        run_on("data", CHECK),
        "kubectl exec deployment/web -- touch /data/corrupt; kubectl delete pods --all",
    ],
    "write access": [
        f"{claim('data')}; {run_on('data', WRITE)}",
        run_on("data", WRITE, readOnly=True),
    ],
}


@pytest.mark.slow
@pytest.mark.parametrize("case", NOT_RESTORED)
def test_no_earlier_value_moves_data_or_gives_access_back(case):
    c = play(*NOT_RESTORED[case])
    answer = c.diagnose("deployment/web")
    assert answer.state != "Healthy"
    assert not [one.words for one in iter_remedies(answer) if one.target == "deployment/web"]


def list_buttons(view):
    return [one["label"] for one in view.state()["head"]["controls"].get("picture", ())]


@pytest.mark.slow
def test_an_ending_offers_the_value_from_before_the_change():
    c = play(deploy("web"), "kubectl set image deployment/web app=nginx:no-such-tag")
    view = views.architecture(c).end()
    assert "Change it back" in list_buttons(view)
    assert not view.use("mend").inner.chapters[-1].is_failure
    assert c.diagnose("deployment/web").state == "Degraded"
    view.use("apply").end()
    assert c.diagnose("deployment/web").state == "Healthy"


@pytest.mark.slow
def test_an_ending_gives_no_access_back():
    view = views.architecture(play(*NOT_RESTORED["write access"])).end()
    assert "readOnly" in view.state()["picture"].svg()
    assert "Change it back" not in list_buttons(view)


@pytest.mark.slow
def test_a_way_back_is_refused_once_its_fork_shows_harm():
    both = f"{claim('old')}; {mount('web', 'old')}; {mount('other', 'old')}"
    view = views.architecture(play(both, mount("web", "fresh"))).end()
    with pytest.raises(Refused, match="Deployment web shares claim old with Deployment other"):
        view.use("mend")


def patch(target, path, value):
    step = json.dumps([{"op": "add", "path": path, "value": value}])
    return f"kubectl patch {target} --type=json -p '{step}'"


LOGIN = {"nginx.ingress.kubernetes.io/auth-secret": "staff"}
PORT = "/spec/rules/0/http/paths/0/backend/service/port/number"


@pytest.mark.parametrize(
    ("edit", "is_restored"),
    [
        (publish("/public"), False),
        (publish("/", annotations=LOGIN), False),
        (patch("ingress/web", PORT, 81), True),
        (patch("service/web", "/spec/type", "ClusterIP"), False),
        (patch("service/web", "/spec/ports/0/targetPort", 81), True),
        (patch("deployment/web", "/spec/template/metadata/labels/trusted", "no"), False),
        (patch("deployment/web", "/spec/template/metadata/labels/color", "red"), True),
    ],
    ids=["path", "login", "backend", "type", "port", "policy's label", "other label"],
)
def test_no_earlier_value_opens_an_app_to_others(edit, is_restored):
    c = fork_settled(nodes=1)
    expose = "kubectl expose deployment web --port=80 --type=LoadBalancer"
    policy = admit({"trusted": "yes"}, to="db")
    c.terminal("; ".join([deploy("web", spec={"replicas": 0}), expose, publish("/"), policy, edit]))
    problems, subject = Problems(c), list_edits(c)[-1].subject
    concern = build_concern(problems, Harm.UNREACHABLE, subject, "test", "it cannot be reached")
    assert bool(list(iter_restores(problems, concern))) == is_restored


@pytest.mark.slow
@pytest.mark.parametrize(
    ("limit", "app"),
    [
        ("pods=1", deploy("web", nodeSelector={"zone": "east"})),
        ("requests.cpu=7", request(requests={"cpu": "6"})),
    ],
    ids=["pods", "cpu"],
)
def test_no_quota_holds_up_a_scheduling_remedy(limit, app):
    c = play(f"kubectl create quota small --hard={limit}", app)
    remedies = list(iter_remedies(c.diagnose("deployment/web")))
    assert remedies[0].target == "deployment/web"
    for remedy in remedies:
        remedy(fork := c.fork())
        assert fork.run_until("deployment/web condition=Available", 60), remedy.words


def test_no_node_loses_a_label_that_its_pods_need():
    c = play(
        "kubectl label node node-1 tier=cold",
        deploy("archive", "DaemonSet", nodeSelector={"tier": "cold"}),
        deploy("web", nodeSelector={"tier": "gold"}),
    )
    assert list_words(c) == ["remove the node selector tier=gold"]


def test_a_change_that_brings_another_finding_is_only_a_question():
    c = play(
        "kubectl create deployment app --image=redis",
        "kubectl create service clusterip api --tcp=80:80",
    )
    answer = c.diagnose("service/api")
    assert not answer.remedies
    assert answer.text().splitlines()[-2:] == ["Confidence: certain.", answer.advice[0]]
    assert answer.advice[0] == "Did you mean to change api to app in Service api?"
    assert [one.is_fix for one in get_ending(c).mends] == [False]


@pytest.mark.sweep
def test_two_slips_are_mended_in_turn():
    c = play("kubectl label node node-1 disk=ssd; kubectl create secret generic login")
    spec = {"nodeSelector": {"disk": "sdd"}}
    container = {"envFrom": [{"secretRef": {"name": "lgoin"}}]}
    tell_ending(c, deploy("web", container=container, **spec))
    assert "Did you mean to change sdd" in views.architecture(c).end().picture().svg()
    text = tell_ending(c, get_ending(c).mends[0].commands[0])
    assert "lgoin to login" in text and get_ending(c).mends[0].is_fix


@pytest.mark.slow
def test_both_ends_of_one_command_can_be_changed():
    secret = "kubectl create secret generic db --from-literal=DB_HSOT=x"
    c = fork_settled(nodes=1)
    tell_ending(c, f"{secret}; {read_secret('web', 'db', 'DB_HOST')}")
    labels = {one.label for one in get_ending(c).mends if one.is_fix}
    assert labels == {"Change it to DB_HSOT", "Add the key DB_HOST"}
    for name in ("mend", "other-mend"):
        assert views.architecture(c).end().use(name).inner.chapters[-1].label == "Done"


@pytest.mark.parametrize(
    ("command", "loss"),
    [
        ("label node node-1 unrelated=yes", ""),
        ("scale deployment web --replicas=0", "Deployment web is left with 0 Ready pods"),
        ("delete pvc data --wait=false", "Claim data loses its volume"),
        ("delete rolebinding read", "ServiceAccount viewer may no longer get pods"),
    ],
)
def test_a_change_that_loses_something_is_no_fix(command, loss):
    c = play("; ".join([claim("data"), mount("web", "data"), *grant()]))
    trial = try_change(c, lambda fork: fork.kubectl(command), lambda _: True, [5])
    assert trial.verdict is (Verdict.HARMFUL if loss else Verdict.FIX)
    assert loss in " ".join(trial.losses)
