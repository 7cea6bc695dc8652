"""Practice sessions: scoring, feedback and review, in a notebook and with a time limit."""

from __future__ import annotations

import json
from datetime import UTC, datetime, timedelta

import pytest
import yaml

from kubelab.learn import check, hint, incident, practice, predict, report
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.loading.parser import substitute_variables
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.packs.selection import select_items
from kubelab.learn.packs.session import PracticeSession
from kubelab.learn.tasks.journal import TaskJournal
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

HEAD = """\
domains:
  workloads: {weight: 30, notebooks: [16]}
  storage: {weight: 10, notebooks: ["04"]}
"""
TASK = """\
kind: Task
title: One more
domain: week3/workloads
text: Let there be two pods.
start: {nodes: 1, do: "kubectl create deployment web --image=nginx"}
checks:
- {that: two pods run, kubectl: get pods --no-headers, count: 2, points: 3}
- {that: the answer is given, answer: {kubectl: get nodes -o name}}
hints: [Read about kubectl scale.]
solution: |
  kubectl scale deployment web --replicas=2
  answer node/node-1
"""
INCIDENT = """\
kind: Incident
title: It is gone
domain: week3/storage
text: The settings are gone.
start: {nodes: 1, do: kubectl create configmap settings --from-literal=a=b}
break: kubectl delete configmap settings
checks: [{that: they are there, kubectl: get configmap settings}]
solution: kubectl create configmap settings
"""
QUESTION = """\
kind: Question
title: Who comes back?
domain: week3/workloads
ask: A bare pod is deleted. What happens?
start: {nodes: 1, do: "kubectl run solo --image=nginx\\nsettle"}
then: kubectl delete pod solo
options:
- {say: It comes back., when: {kubectl: get pods -o name, says: pod/solo}, because: Nobody owns it.}
- {say: It is gone., when: {kubectl: get pods -o name, says: ""}}
"""


@pytest.fixture
def week3(tmp_path, monkeypatch):
    """A teacher's pack folder next to the notebook, with a separate progress file for the test."""
    folder = tmp_path / "week3"
    folder.mkdir()
    for name, text in {"pack": HEAD, "more": TASK, "gone": INCIDENT, "solo": QUESTION}.items():
        (folder / f"{name}.yaml").write_text(text)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "kubelab-progress.json"))
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.chdir(tmp_path)
    return folder


def test_partial_credit_keeps_the_best_result(week3):
    sitting = PracticeSession([packs.resolve_location("week3/more")])
    assert not sitting.check()
    assert sitting.entry.share == 0
    sitting.act("settle")
    sitting.stage.runner.run(sitting.item.solution)
    assert sitting.check()
    assert sitting.entry.share == 1
    sitting.again()
    sitting.answer("node-1")
    assert "✓ the answer is given" in sitting.check().plain()
    assert sitting.entry.share == 1
    assert "workloads 6 of 6" in sitting.finish().plain()


def test_doing_nothing_earns_nothing(week3):
    """A check that passes from the start earns points only alongside real progress."""
    kept = "- {that: the nodes are there, kubectl: get nodes, points: 4}\nhints:"
    (week3 / "more.yaml").write_text(TASK.replace("hints:", kept))
    sitting = PracticeSession([packs.resolve_location("week3/more")])
    assert "✓ the nodes are there" in sitting.check().plain()
    assert sitting.entry.share == 0
    sitting.answer("node/node-1")
    assert not sitting.check()
    assert sitting.entry.share == 5 / 8
    assert (
        "networking 0 of 6"
        in PracticeSession([packs.resolve_location("cka/refused")]).finish().plain()
    )


def test_terminal_prints_whether_the_cause_is_right(week3):
    journal = TaskJournal(PracticeSession([packs.resolve_location("week3/gone")]), False)
    journal.enter("feed", "cause configmap/settings")
    assert journal.transcript.endswith("\n✓ configmap/settings is the root cause.\n")


def test_naming_the_cause_earns_the_last_twenty_points(week3):
    sitting = PracticeSession([packs.resolve_location("week3/gone")])
    assert not sitting.cause("deployment/web")
    sitting.stage.runner.run(sitting.item.solution)
    assert "cause service/web" in sitting.check().plain()
    assert round(sitting.entry.share, 2) == 0.8
    said = sitting.finish().plain()
    assert "4.8 of 6" in said and "repaired, but the root cause was not identified" in said
    assert sitting.cause("configmap/settings")
    assert sitting.entry.share == 1


@pytest.mark.parametrize(
    ("item", "right", "wrong"),
    mark_others(
        [
            (
                "cka/all-pending",
                [
                    "kube-scheduler",
                    "pod/kube-scheduler-control-plane",
                    "/etc/kubernetes/manifests/kube-scheduler.yaml",
                ],
                "deployment/$app",
            ),
            ("cka/node-not-ready", ["kubelet", "kubelet/$node"], "node/$node"),
            ("cka/one-node-hangs", ["node/$node"], "deployment/$app"),
            (
                "cka/release-stuck",
                ["quota/budget", "resourcequota/$team/budget"],
                "deployment/$app",
            ),
            ("cka/dead-node", ["node-3", "node/node-3", "no/node-3", "Node node-3"], "coredns"),
            ("cka/dead-node", ["nodes/node-3"], "kubelet/node-3"),
            ("cka/one-node-hangs", ["$node"], "kubelet"),
            ("cka/disk-pressure", ["$node", "node/$node"], "containerd"),
            (
                "cka/all-pending",
                ["scheduler", "pod/kube-system/kube-scheduler-control-plane"],
                "etcd",
            ),
            ("cka/api-server-down", ["apiserver", "kube-apiserver.yaml"], "etcd"),
            ("cka/etcd-quorum", ["etcd", "$first", "$second"], "apiserver"),
            ("cka/renew-certificates", ["kube-apiserver", "scheduler", "certificates"], "kubelet"),
            ("cka/top-fails", ["metrics-server", "deploy/metrics-server"], "faults"),
            ("cka/dns-down", ["coredns", "deploy/coredns -n kube-system"], "service/kube-dns"),
            ("cka/refused", ["svc/$app", "service $app"], "$app"),
            ("cka/broken-shop", ["service/front", "deploy/stock", "cm/billing"], "deploy/front"),
        ],
        "sweep",
        keep=2,
    ),
)
def test_root_cause_can_be_named_in_several_ways(item, right, wrong):
    stage = Stage(packs.load_item(*packs.resolve_location(item)))
    names = stage.item.names
    assert all(stage.is_root_cause(substitute_variables(one, names)) for one in right)
    assert not stage.is_root_cause(substitute_variables(wrong, names))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("script", "shown", "victim"),
    [
        ("partition node-1", ["node/node-1"], "kubelet/node-1"),
        ("partition etcd-1 from etcd-2", ["etcd-1", "etcd-2"], "etcd-3"),
        ("shutdown_node node-1", ["node/node-1"], "kube-proxy"),
        ("stop kube-proxy/node-1", ["kube-proxy/node-1"], "node-1"),
        ("stop coredns", ["coredns"], "node-1"),
        ("slow_disk etcd-2 1s", ["etcd-2"], "etcd-1"),
        ("kubectl drain node-1 --ignore-daemonsets", ["node/node-1"], "coredns"),
        ("ssh node-1 'systemctl stop containerd; sleep 1'", ["containerd/node-1"], "sleep"),
        ("ssh node-1 'rm /var/lib/kubelet/config.yaml'", ["kubelet/node-1"], "config"),
        ("write_file node-1 /etc/motd <<EOF\na\nEOF", ["/etc/motd on node-1"], "runtime"),
    ],
)
def test_the_root_cause_is_what_the_script_acted_on(tmp_path, script, shown, victim):
    start = {"nodes": 2, "with": {"etcd": 3}}
    checks = [{"that": "t", "kubectl": "get pods"}]
    item = {"kind": "Incident", "title": "t", "text": "t", "start": start, "checks": checks}
    (tmp_path / "a.yaml").write_text(yaml.safe_dump({**item, "break": script, "since": "skip 1"}))
    stage = Stage(packs.load_item(packs.read_pack(tmp_path), "a"))
    assert list(dict.fromkeys(one.shown for one in stage.culprits)) == shown
    assert all(stage.is_root_cause(name.split()[0]) for name in shown)
    assert not stage.is_root_cause(victim)


def test_exam_withholds_feedback_until_the_end(week3):
    now = [datetime(2026, 1, 1, 12, tzinfo=UTC)]
    chosen = [
        packs.resolve_location("week3/solo"),
        packs.resolve_location("week3/more"),
        packs.resolve_location("week3/gone"),
    ]
    sitting = PracticeSession(chosen, exam=True, minutes=10, clock=lambda: now[0])
    assert abs((sitting.stage.cluster.now - now[0]).total_seconds()) < 1
    assert "10:00 left" in sitting.format_header()
    assert "✓" not in sitting.answer("b").plain()
    sitting.next()
    for shown in (sitting.check(), sitting.hint(), sitting.solution(), sitting.score()):
        assert "scale" not in shown.plain() and "✓" not in shown.plain()
    sitting.stage.runner.run(sitting.item.solution)
    now[0] += timedelta(minutes=11)
    ended = sitting.next().plain()
    assert sitting.over
    assert "workloads 8 of 8 · storage not started" in ended


@pytest.mark.parametrize("exam", [True, False])
def test_the_deadline_is_announced_once_and_ends_only_an_exam(week3, exam):
    now = [datetime(2026, 1, 1, 12, tzinfo=UTC)]
    chosen = [packs.resolve_location("week3/gone")]
    sitting = PracticeSession(chosen, exam=exam, minutes=10, clock=lambda: now[0])
    assert ("cause deployment/NAME" in sitting.task().plain()) == exam
    sitting.stage.runner.run(sitting.item.solution)
    sitting.cause("configmap/settings")
    assert not sitting.is_deadline_due
    now[0] += timedelta(minutes=10, seconds=3)
    assert sitting.is_deadline_due and "Time is up" in sitting.announce_deadline().plain()
    assert not sitting.is_deadline_due and sitting.over == exam
    assert sitting.entry.share == 1 and not sitting.entry.late


@pytest.mark.slow
@pytest.mark.parametrize("name", ["solo", "more", "gone"])
def test_work_after_the_end_of_an_exam_changes_no_score(week3, name):
    now = [datetime(2026, 1, 1, 12, tzinfo=UTC)]
    chosen = [packs.resolve_location(f"week3/{name}")]
    sitting = PracticeSession(chosen, exam=True, minutes=10, clock=lambda: now[0])
    now[0] += timedelta(minutes=10)
    sitting.announce_deadline()
    graded = sitting.score().plain()
    for letter in sitting.item.lettered:
        sitting.answer(letter)
    sitting.stage.runner.run(sitting.item.solution)
    assert "of the points" not in sitting.check().plain()
    assert sitting.entry.share == 0 and sitting.finish().plain() == graded


@pytest.mark.slow
def test_studying_an_exams_tasks_afterward_changes_nothing_in_its_result(week3):
    now = datetime(2026, 1, 1, 12, tzinfo=UTC)
    chosen = [packs.resolve_location(f"week3/{name}") for name in ("more", "gone", "solo")]
    sitting = PracticeSession(chosen, exam=True, minutes=10, clock=lambda: now)
    sitting.next()
    graded = sitting.finish().plain()
    for number, move in enumerate((lambda: sitting.back("1"), sitting.next), 1):
        header = move().lines[0]
        assert header.startswith(f"{number} of 3") and "left" not in header
        assert sitting.solution()
        sitting.stage.runner.run(sitting.item.solution)
        assert sitting.check()
    assert sitting.next().plain() == graded


def test_typed_commands_answer_in_the_terminal(week3):
    mine = practice("week3", minutes=1)
    for line in ("score", "ssh node-1", "check", "exit", "next"):
        mine.run_commands(line)
        if line not in ("ssh node-1", "exit"):
            assert mine.said and mine.said in "\n".join(mine.lines), line
            assert not mine.get_state()["remark"]
    assert mine.said.endswith("For other tasks, pass another seed, such as seed=1.")


def test_unsolved_items_point_to_their_notebooks(week3):
    sitting = PracticeSession([packs.resolve_location("week3/more")])
    assert "more/rolling-updates.ipynb" in sitting.finish().plain()


@pytest.mark.slow
def test_an_exams_result_gives_the_root_cause_and_each_tasks_lessons():
    chosen = [packs.resolve_location(name) for name in ("cka/dead-node", "ckad/no-endpoints")]
    sitting = PracticeSession(chosen, exam=True)
    sitting.stage.runner.run(sitting.item.solution)
    sitting.cause("coredns")
    sitting.next()
    assert "node-3" not in sitting.score().plain()
    said = sitting.finish().plain()
    assert "repaired, but the root cause was not identified (node/node-3)" in said
    assert "Review: 6-kubelet.ipynb, 7-kube-proxy.ipynb" in said


@pytest.mark.slow
@pytest.mark.parametrize("name", ["cka", "ckad", "kcna"])
def test_every_exam_task_names_its_lessons_and_the_main_ones_first(name):
    pack = packs.load_pack(name)
    for lessons in (packs.load_item(pack, one).notebooks for one in pack.files):
        assert lessons and set(lessons) <= course.NOTEBOOK_FILES.keys()
        assert list(lessons) == sorted(lessons, key=lambda one: one not in course.MAIN_LESSONS)


def test_items_are_drawn_by_weight(week3):
    """A domain with triple the weight gets triple the time, and solved items are drawn last."""
    for number in range(12):
        (week3 / f"more{number}.yaml").write_text(TASK)
        (week3 / f"gone{number}.yaml").write_text(INCIDENT)
    pack = packs.load_pack("week3")
    areas = [packs.load_item(pack, name).area for _, name in select_items(pack, 5, minutes=48)]
    assert areas.count("storage") == 2
    assert sum(packs.load_item(pack, n).minutes for _, n in select_items(pack, 5, minutes=48)) <= 48
    first = select_items(pack, 5)[0][1]
    assert select_items(pack, 5) == select_items(pack, 5) != select_items(pack, 6)
    exams = [{"minutes": 48}, {"exam": True}]
    drawn = [select_items(pack, 5, **options) for options in exams]
    (week3.parent / "kubelab-progress.json").write_text(
        json.dumps({"version": 1, "entries": {f"week3/{first}": {"passed": True}}})
    )
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("kubelab.learn.packs.results.progress._OPEN", {})
        assert select_items(pack, 5)[0][1] != first
        for options, chosen in zip(exams, drawn, strict=True):
            assert select_items(pack, 5, **options) == chosen
            assert select_items(pack, 5, **options, prefers_unsolved=True)[0][1] != first
    with pytest.raises(packs.NotFoundError, match="its domains are: storage, workloads"):
        select_items(pack, 5, domain="networking")


def test_notebook_controls_share_one_cluster(week3):
    mine = practice("week3/more")
    mine.on_command({"do": "type", "line": "kubectl get deployments"})
    assert "web" in mine.get_state()["lines"][-1]
    mine.on_command({"do": "type", "line": "stop scheduler"})
    assert "not allowed in this task" in mine.get_state()["lines"][-1]
    found = check("week3/more", mine.cluster)
    assert found.state == "failed" and found.wanted == "2"
    assert "kubectl scale" in hint("week3/more").plain()
    mine.on_command({"do": "type", "line": mine.sitting.item.solution.text})
    assert check("week3/more").passed
    mine.on_command({"do": "check"})
    assert "Solved." in mine.get_state()["said"]
    assert "You" in mine.sitting.story().plain()
    assert "1 of 1" in report().plain()


def test_predict_and_incident_accept_pack_ids(week3):
    assert "A bare pod is deleted" in predict("week3/solo").plain()
    predict("week3/solo", "a", 3)
    assert "It is gone" in check("week3/solo").plain()
    assert "The settings are gone." in incident("week3/gone").plain()
    assert "did you mean 'week3/solo'" in predict("week3/sollo").plain()


def test_an_exam_can_return_to_an_earlier_task(week3):
    now = [datetime(2026, 1, 1, 12, tzinfo=UTC)]
    chosen = [packs.resolve_location(f"week3/{name}") for name in ("more", "solo", "gone")]
    sitting = PracticeSession(chosen, exam=True, minutes=30, clock=lambda: now[0])
    assert not sitting.back()
    sitting.stage.runner.kubectl("scale deployment web --replicas=2")
    sitting.next()
    sitting.answer("b")
    sitting.answer("a")
    assert not sitting.back("3")
    now[0] += timedelta(minutes=5)
    assert "1 of 3" in sitting.back().plain()
    assert abs((sitting.stage.cluster.now - now[0]).total_seconds()) < 1
    assert len(sitting.stage.cluster.list("Pod", "default")) == 2
    sitting.answer("node-1")
    sitting.next()
    assert sitting.stage.runner.answer == "a"
    sitting.finish()
    assert [entry.share for entry in sitting.entries] == [1, 0, 0]


def test_hands_on_exams_have_no_multiple_choice_questions(week3):
    for exam in ("cka", "ckad", "kcna"):
        (week3 / f"{exam}.yaml").write_text(QUESTION.replace("week3/", f"{exam}/"))
    names = {name for _, name in select_items(packs.load_pack("week3"), 1, exam=True)}
    assert names == {"more", "gone", "solo", "kcna"}


def test_pack_text_cannot_control_a_terminal_or_a_spreadsheet(week3):
    folder = week3.rename(week3.with_name("=1+1"))
    (folder / "more.yaml").write_text(TASK.replace("One more", '"x \\e]52;c;aGk=\\a \\x9b2J"'))
    sitting = PracticeSession([packs.resolve_location(folder / "more")])
    for shown in (sitting.task(), sitting.finish()):
        assert r"x \x1b]52;c;aGk=\x07 \x9b2J" in shown.plain()
    assert report().csv().splitlines()[1].startswith("'=1+1/more,")
