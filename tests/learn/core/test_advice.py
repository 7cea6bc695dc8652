"""What the lessons and hints advise does what they say."""

import re

import pytest
import yaml

from kubelab import Cluster, learn
from kubelab.learn.packs import packs
from kubelab.learn.packs.course import MAIN_LESSONS
from kubelab.learn.packs.items import QUESTION
from kubelab.tools.terminal.remarks import OMITTED_EVENTS
from kubelab.tools.terminal.session import TerminalSession
from tests.learn.core.lesson import read_cells
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

COURSE = [*MAIN_LESSONS, "project"]


def list_tasks(name):
    pack = packs.load_pack(name)
    items = (packs.load_item(pack, one) for one in pack.files)
    return [item for item in items if item.kind != QUESTION]


def enter(task, line):
    task.journal.type("feed", line)
    return task.journal.last_output


@pytest.fixture(scope="module")
def cluster():
    """A cluster in which web has several pods and several ReplicaSets."""
    c = Cluster(nodes=1, dns=False)
    c.kubectl("create deployment web --image=nginx:1.27 --replicas=2")
    c.settle()
    c.kubectl("set image deployment web nginx=nginx:1.28")
    c.run(30)
    return c


@pytest.mark.parametrize("name", mark_others(COURSE, "sweep", keep=["tour", "your-app"]))
def test_an_untouched_task_begins_with_its_first_nudge(name):
    for item in list_tasks(name):
        task = learn.challenge(item.id)
        enter(task, "kubectl get pods; ls")
        assert task.item.hints[0] in task.hint().plain(), item.id


def test_describe_in_a_hint_or_solution_prints_events_among_several_objects(cluster):
    c, commands = cluster.fork(), []
    for name in [*COURSE, "cka", "ckad", "kcna"]:
        for item in list_tasks(name):
            text = "\n".join([*item.hints, *(one.hint for one in item.checks), item.solution.text])
            commands += re.findall(r"kubectl describe (pods?|replicasets?|rs)\b([^`\n]*)", text)
    assert len(commands) > 20
    for kind, rest in commands:
        name = c.kubectl(f"get {kind} -o jsonpath={{.items[0].metadata.name}}")
        flags = re.sub(r" -[nl] \S+", "", rest)
        arguments = re.sub(r"^ \w\S*", f" {name}", flags)
        assert "Events:" in c.kubectl(f"describe {kind}{arguments}"), (kind, rest)


@pytest.mark.parametrize(
    ("arguments", "has_remark"),
    [
        ("pods", True),
        ("deployment we", True),
        ("rs -l app=web | grep Events", True),
        ("deployments", False),
        ("pods --show-events", False),
        ("pods --show-events=false", False),
        ("namespaces", False),
        ("pod none", False),
    ],
)
def test_the_terminal_says_when_describe_has_left_out_events(cluster, arguments, has_remark):
    terminal = TerminalSession(cluster.fork())
    for line in (f"kubectl describe {arguments}", "kubectl get pods"):
        terminal.feed(line)
        terminal.advance(1)
    assert terminal.poll().output.count(OMITTED_EVENTS) == has_remark


def test_the_lessons_constraint_works_beside_a_tainted_control_plane_node():
    text = "\n".join(cell["source"] for cell in read_cells("scheduler"))
    (snippet,) = re.findall(r"```yaml\n(topologySpreadConstraints.*?)```", text, re.S)
    c = Cluster(nodes=3, dns=False)
    c.kubectl("taint node node-3 node-role.kubernetes.io/control-plane:NoSchedule")
    create = "create deployment web --image=nginx:1.27 --replicas=4 --dry-run=client -o yaml"
    deployment = yaml.safe_load(str(c.kubectl(create)))
    deployment["spec"]["template"]["spec"] |= yaml.safe_load(snippet)
    c.apply(deployment)
    c.settle()
    assert sorted(pod["spec"]["nodeName"][-1] for pod in c.list("Pod", "default")) == list("1122")
    c.kubectl("set image deployment web nginx=nginx:1.28")
    assert "successfully rolled out" in c.kubectl("rollout status deployment web --timeout=2m")


def test_the_storage_tasks_cleanup_deletes_only_its_own_claims():
    task = learn.challenge("app-storage/keep-data")
    c, manifest = task.cluster, task.item.solution_files["carts/carts.yaml"]
    c.apply(manifest)
    c.apply(manifest.replace("carts", "other"))
    c.run(60)
    enter(task, re.search(r"`(kubectl delete .*?)`", task.item.text)[1])
    c.run(60)
    assert re.findall(r"-(\w+)-\d", c.kubectl("get pvc -o name")) == ["other", "other"]
