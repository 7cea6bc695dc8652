"""A change is blamed only if it has done the harm: never a harmless one, and none for a fault."""

import copy
import random

import pytest

from kubelab import Cluster
from kubelab.api.objects import with_
from kubelab.explain.checkup.blame.search import search
from kubelab.explain.checkup.blame.suspects import Past, Verdict, build_symptom
from kubelab.explain.checkup.findings import run_checkup
from kubelab.explain.health.problems import Problems
from kubelab.tools.oncall import culprits
from tests.explain.edits.test_edit_record import build_settings, build_web
from tests.support.boots import fork_booted
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

SETTING = {"name": "MODE", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "mode"}}}
WEB = build_web(
    {"replicas": 2},
    env=[SETTING, {"name": "COLOR", "value": "red"}],
    resources={"limits": {"memory": "64Mi"}},
    readinessProbe={"httpGet": {"port": 80}},
)
POD = ("spec", "template", "spec")
CONTAINER = (*POD, "containers", 0)
HARMFUL = {
    "image": ((*CONTAINER, "image"), "nginx:1.721"),
    "readinessProbe.port": ((*CONTAINER, "readinessProbe", "httpGet", "port"), 9000),
    "nodeSelector.disk": ((*POD, "nodeSelector"), {"disk": "ssd"}),
    "command": ((*CONTAINER, "command"), ["sh", "-c", "exit 1"]),
    "cpu request": ((*CONTAINER, "resources", "requests"), {"cpu": "99"}),
}
HARMLESS = [
    ((*CONTAINER, "env", 1, "value"), "blue"),
    ((*CONTAINER, "resources", "limits", "memory"), "128Mi"),
    ((*POD, "terminationGracePeriodSeconds"), 20),
    (("spec", "revisionHistoryLimit"), 5),
    (("metadata", "labels"), {"team": "shop"}),
]


def build_working(nodes, seed):
    c = Cluster(nodes=nodes, seed=seed)
    c.apply([build_settings("ConfigMap", mode="fast"), WEB])
    c.settle()
    return c


def start():
    return fork_booted(build_working, nodes=2)


def apply_edits(c, *edits, seconds=20):
    manifest = copy.deepcopy(WEB)
    for path, value in edits:
        manifest = with_(manifest, path, value)
    c.apply(manifest)
    c.run(seconds)


def is_healthy(c):
    status = c.get("deployment/web")["status"]
    return status["replicas"] == status.get("readyReplicas") == status["updatedReplicas"] == 2


def list_verdicts(c):
    symptoms = filter(None, map(build_symptom, run_checkup(Problems(c))))
    suspects = filter(None, map(Past(c).find_suspects, symptoms))
    return [search(c, one) for one in suspects]


@pytest.mark.parametrize("seed", mark_others(range(15), "sweep", keep=1))
def test_a_fork_without_the_blamed_change_lacks_the_harm(seed):
    dice, field = random.Random(seed), list(HARMFUL)[seed % len(HARMFUL)]
    others = dice.sample(HARMLESS, dice.randint(1, 4))
    c, without = start(), start()
    if seed % 3 == 2:
        # The harmful change comes first, and the others in a later command.
        apply_edits(c, HARMFUL[field], seconds=dice.choice([2, 20]))
    apply_edits(c, HARMFUL[field], *others)
    apply_edits(without, *others)
    assert is_healthy(without) and not is_healthy(c)
    size = len(c.trace)
    (blame,) = (one for one in str(c.diagnose("deployment/web")).splitlines() if "This is b" in one)
    assert blame.startswith("This is because your apply") and field in blame
    assert len(c.trace) == size


@pytest.mark.parametrize("seed", mark_others(range(6), "sweep", keep=1))
def test_no_change_is_blamed_for_the_harm_of_a_fault(seed):
    c, dice = start(), random.Random(seed)
    c.kubectl("expose deployment web --port=80")
    c.load.start("http://web", rps=2)
    c.run(20)
    steps = [
        lambda: apply_edits(c, *dice.sample(HARMLESS, 1 + seed % 3), seconds=10),
        lambda: c.faults.stop_node(c.list("Pod", "default")[0]["spec"]["nodeName"]),
    ]
    for step in steps[:: -1 if seed % 2 else 1]:
        step()
    c.run(10)
    assert any(not one.is_quiet for one in run_checkup(Problems(c)))
    assert not {Verdict.BLAMED, Verdict.ONLY_CHANGE} & {one.verdict for one in list_verdicts(c)}
    assert "because you" not in str(c.diagnose("service/web"))


def test_a_diagnosis_lists_the_changes_if_the_search_would_be_long(monkeypatch):
    c = start()
    size = len(c.trace)
    apply_edits(c, HARMFUL["image"], *HARMLESS[:2])
    # The search needs several replays, so the events of two are too few.
    monkeypatch.setattr(culprits, "MAX_SEARCHED_EVENTS", 2 * (len(c.trace) - size))
    heading, *changes = c.diagnose("deployment/web").notes[:4]
    assert heading.endswith("would take too long. Your apply changed 3 fields:")
    assert "nginx:1.721" in "".join(changes)
    assert [one.verdict for one in list_verdicts(c)] == [Verdict.BLAMED]


def test_the_only_change_is_named_as_a_fact():
    c = start()
    apply_edits(c, HARMFUL["image"])
    text = str(c.diagnose("deployment/web"))
    assert "\nYour apply changed image of Deployment web from nginx:1.27 to nginx:1.721.\n" in text
    assert "because your" not in text


@pytest.mark.parametrize("trigger", mark_others(["restart", "harmless edits"], "sweep", keep=1))
def test_a_harm_that_waited_for_new_pods_is_traced_to_the_earlier_change(trigger):
    c = start()
    c.apply(build_settings("ConfigMap", speed="fast"))
    c.run(20)
    if trigger == "restart":
        c.kubectl("rollout restart deployment/web")
        c.run(20)
    else:
        apply_edits(c, *HARMLESS[:2])
    blame = "This is because your apply removed the key mode=fast from ConfigMap settings."
    assert blame in str(c.diagnose("deployment/web"))


@pytest.mark.parametrize(
    ("command", "cause"),
    mark_others(
        [
            ("create quota few --hard=pods=2", "This is because you created ResourceQuota few."),
            ("delete configmap settings", "This is because you deleted ConfigMap settings."),
            ("cordon node-1 node-2", "added unschedulable: true to node-2"),
        ],
        "sweep",
        keep=1,
    ),
)
def test_the_only_change_is_not_named_for_the_harm_of_an_earlier_one(command, cause):
    c = start()
    c.kubectl(command)
    c.run(20)
    apply_edits(c, HARMLESS[0])
    text = str(c.diagnose("deployment/web"))
    assert cause in text and "\nYour apply changed the variable COLOR" not in text


def test_a_change_that_only_makes_a_harm_worse_does_not_hide_its_cause():
    c = start()
    c.kubectl("expose deployment web --port=80")
    c.load.start("http://web", rps=2)
    c.run(20)
    strategy = {"rollingUpdate": {"maxUnavailable": 10}}
    apply_edits(c, HARMFUL["cpu request"], (("spec", "strategy"), strategy), HARMLESS[0])
    assert "This is because your apply added the cpu request" in str(c.diagnose("deployment/web"))


def test_two_harmful_changes_are_listed_without_blame():
    c = start()
    apply_edits(c, HARMFUL["image"], HARMFUL["command"])
    text = str(c.diagnose("deployment/web"))
    assert "no single change explains the problem. Your apply changed 2 fields:" in text
    assert "  changed image of Deployment web" in text and "  added command" in text


def test_an_app_that_never_worked_has_no_suspects():
    c = start()
    c.kubectl("create deployment api --image=nginx:1.721")
    c.run(20)
    c.kubectl("set env deployment/api A=1")
    c.run(20)
    assert list_verdicts(c) == []
    assert "variable" not in str(c.diagnose("deployment/api"))


def test_a_reopened_cluster_has_the_last_revision(tmp_path):
    c = start()
    apply_edits(c, HARMFUL["image"])
    c.save(tmp_path / "saved.kubelab")
    opened = Cluster.open(tmp_path / "saved.kubelab")
    opened.run(20)
    text = str(opened.diagnose("deployment/web"))
    assert "Revision 2 changed image of Deployment web from nginx:1.27 to nginx:1.721." in text


def test_a_failure_that_only_test_requests_show_is_traced_too():
    c = start()
    routes = [{"path": "/*", "calls": [{"url": "http://{{ env.SHOP }}"}]}]
    c.add_image("team/front", {"ports": [8080], "env": {"SHOP": "localhost"}, "routes": routes})
    c.kubectl("expose deployment web --port=80")
    c.kubectl("create deployment front --image=team/front")
    c.kubectl("set env deployment/front SHOP=web")
    c.kubectl("expose deployment front --port=8080")
    c.run(40)
    c.kubectl("set env deployment/front SHOP- COLOR=blue")
    c.run(40)
    blame = "This is because you removed the variable SHOP=web from Deployment front."
    assert blame in str(c.diagnose("service/front"))
