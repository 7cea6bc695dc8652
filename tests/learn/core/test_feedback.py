"""Check and Hint follow a learner who errs and corrects, and show no internals."""

import json
import re

import pytest

from kubelab import learn
from kubelab.learn.checks import CannotGradeError, call_solution
from kubelab.learn.grading.checks import _describe_failure
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.hooks import grading_hook
from kubelab.learn.packs.playing import checks, leftovers
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.packs.results.verdicts import CheckFailedError
from kubelab.learn.packs.session import PracticeSession
from tests.learn.core.test_solutions import FILES
from tests.learn.tasks.test_session import enter
from tests.support.checklist import assert_one_visible_failure
from tests.support.tiers import mark_others

PATTERN = re.compile(r"\^[\w(\[]|[+*)]\$|\(\?\w\)|\\[bdsw.]|\[0-9\]|\(\^\||\.\*|regex")
LESSONS = (*course.MAIN_LESSONS, course.PROJECT)
LEFTOVERS = [
    "app-configuration: a corrected password",
    "app-storage: a corrected size",
    "app-storage: the small claims of a first attempt",
    "app-storage: changed without deleting",
    "app-jobs: in stages, leaving the stuck Job",
    "app-releases: a drain of one's own",
    "app-releases: a tainted node",
    "app-traffic: a policy that was renamed",
    "your-app: a leftover with the old name",
]
SELECT_NODE = (
    "kubectl patch deployment trainer -p "
    """'{"spec": {"template": {"spec": {"nodeSelector": {"hardware": "LABEL"}}}}}'"""
)
# A task, a step that falls short, and the cause that Check names only after that step.
HALF_STEPS = [
    ("tour/spread", "start_node node-2; skip 1m", "a deleted pod can go to node-2"),
    ("tour/spread", "start_node node-2; kubectl cordon node-2", "node-2 is cordoned"),
    ("scheduler/gpu", SELECT_NODE.replace("LABEL", "gpu"), "taint dedicated=gpu:NoSchedule"),
    ("scheduler/gpu", SELECT_NODE.replace("LABEL", "GPU"), "No node has the label hardware=GPU"),
    (
        "kube-proxy/connect",
        "kubectl expose deploy api --name=x --port=8080",
        "You have x, but none",
    ),
    (
        "kube-proxy/connect",
        "kubectl create service clusterip api --tcp=80 -n kube-public",
        "is in the namespace kube-public",
    ),
    (
        "controllers/stuck-rollout",
        "kubectl rollout restart deploy web; skip 30s; kubectl rollout undo deploy web",
        "from revision 1",
    ),
]


@pytest.fixture(autouse=True)
def no_widgets(monkeypatch):
    monkeypatch.setenv("KUBELAB_STILL", "1")


def make_mistake(case):
    lesson, name = case.split(": ")
    ((task_id, solutions),) = FILES[lesson].items()
    task = learn.challenge(task_id)
    for line in solutions["wrong"][name]:
        task.journal.type("feed", line)
    return task


@pytest.mark.sweep
@pytest.mark.parametrize("case", LEFTOVERS)
def test_right_files_are_called_right_and_the_remedy_solves_the_task(case):
    task = make_mistake(case)
    assert not task.check()
    (goal,) = [one for one in task.get_state()["goals"] if one["state"] == "failed"]
    assert goal["reason"].startswith("Your files work on a new cluster")
    assert goal["reason"] in learn.check(task.id).plain()
    assert not task.session.results[-1].holds, "the rebuild must earn no point"
    if "Start over" in goal["reason"]:
        task.again()
    else:
        task.journal.type("feed", goal["command"])
    if "apply" in goal["reason"].lower():
        task.journal.type("feed", f"kubectl apply -f {task.item.manifests}/")
    assert task.check(), task.plain()


@pytest.mark.slow
def test_files_that_fail_a_later_goal_are_not_called_right():
    task = make_mistake("app-storage: the small claims of a first attempt")
    task.journal.type("feed", "rm carts/service.yaml")
    assert "a disk of 1Gi" in task.check().plain()


@pytest.mark.slow
@pytest.mark.parametrize("name", ["untouched", "another password", "a corrected password"])
def test_no_check_is_repeated_without_a_history_or_for_a_grader(name, monkeypatch):
    stage = make_mistake(f"app-configuration: {name}").sitting.stage
    monkeypatch.delattr(leftovers, "iter_checks")
    token = grading_hook.set(object() if "corrected" in name else None)
    try:
        assert not all(result.holds for result in stage.run_checks())
    finally:
        grading_hook.reset(token)


@pytest.mark.slow
def test_a_reapplied_ingress_leaves_nothing_behind_but_a_patch_does(monkeypatch):
    task = make_mistake("app-traffic: an exact path")
    task.journal.type("feed", "sed -i s/v1,/v2,/ site/ingress.yaml; kubectl apply -f site/")
    with monkeypatch.context() as patch:
        patch.delattr(leftovers, "iter_checks")
        assert "`/v2` has the pathType" not in task.check().plain()
    task.journal.type("feed", "sed -i 's/v2,/v1,/; s/Exact/Prefix/' site/ingress.yaml")
    task.journal.type("feed", "kubectl apply -f site/")
    task.journal.type("feed", """kubectl patch netpol api -p '{"spec": {"ingress": []}}'""")
    assert "Your files work on a new cluster" in task.check().plain()


@pytest.mark.slow
def test_a_hint_begins_with_the_goal_that_fails_now():
    task = learn.challenge("kube-proxy/connect")
    first, second = (f"Not true yet: {check.that}." for check in task.item.checks[:2])
    task.journal.type("feed", "kubectl expose deployment api --name=backend --port=80")
    assert task.hint().plain().startswith(f"{first} Hint: The variable is named")
    task.journal.type("feed", "kubectl expose deployment api --port=80 --target-port=8080")
    assert task.get_state()["hints"][0].startswith("Hint: The variable is named")
    task.journal.type("feed", "hint")
    assert task.journal.last_output.startswith(f"{second}\nHint: A container gets")
    (hint,) = task.get_state()["hints"]
    assert hint.startswith("Hint: A container gets")
    assert f"{second} Hint 1/3" in learn.hint(task.id).plain()
    assert task.sitting.entry.tries == 0
    assert "predates Service api" in task.check().plain()


@pytest.mark.slow
def test_a_hint_repeats_the_checks_only_for_other_work(monkeypatch):
    task = learn.challenge("kube-proxy/connect")
    first, second = (f"Not true yet: {check.that}." for check in task.item.checks[:2])
    task.journal.type("feed", "kubectl expose deployment api --port=80 --target-port=8081")
    task.check()
    with monkeypatch.context() as patch:
        patch.delattr(checks, "iter_checks")
        assert f"{first} Hint: " in task.hint().plain()
    # The new history is as long as the old one.
    task.again()
    task.journal.type("feed", "kubectl expose deployment api --port=80 --target-port=8080")
    assert f"{second} Hint: " in task.hint().plain()
    monkeypatch.delattr(checks, "iter_checks")
    assert f"{second} Hint 1/3" in task.hint().plain()


@pytest.mark.slow
@pytest.mark.parametrize(("id", "line", "cause"), mark_others(HALF_STEPS, "sweep", keep=3))
def test_check_says_why_a_step_fell_short(id, line, cause):
    task = learn.challenge(id)
    assert cause not in task.check().plain()
    task.journal.type("feed", line)
    assert cause in task.check().plain()
    assert_one_visible_failure(task.sitting.stage.runner, task.session.results)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("id", "app", "node"),
    [("tour/spread", "web", "node-2"), ("scheduler/gpu", "trainer", "node-3")],
)
def test_check_does_not_point_to_a_node_that_the_pods_exclude(id, app, node):
    rule = {"key": "rack", "operator": "Exists"}
    terms = {"nodeSelectorTerms": [{"matchExpressions": [rule]}]}
    affinity = {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": terms}}
    patch = json.dumps({"spec": {"template": {"spec": {"affinity": affinity}}}})
    task = learn.challenge(id)
    if app == "web":
        task.journal.type("feed", "kubectl label node node-1 rack=a")
    task.journal.type("feed", f"kubectl patch deployment {app} -p '{patch}'; skip 1m")
    task.journal.type("feed", f"start_node {node}; skip 1m")
    [finding] = re.findall(r"The check saw .*", task.check().plain())
    assert node not in finding


@pytest.mark.slow
def test_wrong_files_are_tried_on_a_new_cluster_once_until_they_change(monkeypatch):
    task = make_mistake("app-storage: the lesson's size")
    task.journal.type("feed", "kubectl create configmap stray")
    first = task.check().plain()
    with monkeypatch.context() as patch:
        patch.delattr(leftovers, "iter_checks")
        assert task.check().plain() == first
    task.journal.type("feed", "sed -i s/1Gi/2Gi/ carts/carts.yaml")
    assert "Your files work on a new cluster" in task.check().plain()


@pytest.mark.slow
def test_a_hint_changes_neither_the_cluster_nor_the_attempt():
    task = make_mistake("app-storage: the lesson's size")
    cluster, entry = task.journal.cluster, task.sitting.entry
    before = cluster.now, len(cluster.trace), len(cluster.history.inputs), task.session.attempt
    assert task.hint().plain().startswith("Not true yet: both disks")
    after = cluster.now, len(cluster.trace), len(cluster.history.inputs), task.session.attempt
    assert after == before and not entry.tries and not entry.share


@pytest.mark.slow
def test_a_claim_template_without_metadata_fails_the_check_instead_of_the_controller():
    task = learn.challenge("app-storage/keep-data")
    text = task.item.solution_files["carts/carts.yaml"]
    task.journal.type("feed", "nano carts/carts.yaml")
    task.journal.type("close_editor", re.sub(r"(?s)volumeMounts:.*?}|metadata: {.*?}", "", text))
    task.journal.type("feed", "kubectl apply -f carts/")
    assert "statefulset.apps/carts created" in task.journal.last_output
    assert "Not true yet: the StatefulSet carts has two Ready pods" in task.check().plain()


def test_an_exam_names_no_goal():
    exam = PracticeSession([(packs.load_pack("kubelet"), "stuck")], exam=True)
    assert not exam.describe_unmet_goal() and "Ready" not in exam.hint().plain()


def list_tasks(name):
    pack = packs.load_pack(name)
    items = (packs.load_item(pack, one) for one in pack.files)
    tasks = [item for item in items if item.checks]
    assert tasks
    return tasks


@pytest.mark.slow
@pytest.mark.parametrize("name", [*LESSONS, "cka", "ckad"])
def test_no_expectation_of_a_shipped_task_is_worded_as_a_pattern(name, monkeypatch):
    for check in (check for item in list_tasks(name) for check in item.checks):
        wants, texts = check.look.wants, [check.that]
        if "gives" in wants:
            texts.append(checks._describe_expected_response(wants["gives"]))
        for key in wants.keys() & {"matches", "lacks"}:
            failing = checks.compile_regexp("a" if key == "lacks" else "b")
            with monkeypatch.context() as patch, pytest.raises(CheckFailedError) as failure:
                patch.setattr(checks, "compile_regexp", lambda _, failing=failing: failing)
                checks._compare_output("it", {key: wants[key]}, 0, "a", "")
            texts.append(_describe_failure(failure.value))
        assert not PATTERN.search(" ".join(texts)), texts


@pytest.mark.sweep
@pytest.mark.parametrize("name", LESSONS)
def test_no_feedback_on_an_untouched_task_has_a_pattern(name):
    for item in list_tasks(name):
        failures = [one.failed for one in Stage(item).run_checks() if one.failed]
        assert failures and not PATTERN.search(" ".join(map(_describe_failure, failures)))


def test_an_error_inside_a_library_is_located_in_the_learners_cell():
    names = {"json": json}
    exec(compile("def f():\n    x = '{'\n    json.loads(x)", "/kubelab-work/1.py", "exec"), names)
    with pytest.raises(CannotGradeError) as error:
        call_solution(names["f"])
    assert error.value.todo == "look at line 3 of your cell"


@pytest.mark.parametrize("lesson", LESSONS)
def test_every_goal_has_a_short_hint_of_its_own(lesson):
    pack = packs.load_pack(lesson)
    for item in (packs.load_item(pack, name) for name in pack.files):
        # In an incident, the task's own hints lead to the cause step by step.
        for check in () if item.has_only_terminal else item.checks:
            assert 0 < len(check.hint.split()) <= 60 and "$" not in check.hint, check.that


@pytest.mark.slow
def test_a_hint_first_says_why_a_file_has_not_reached_the_cluster():
    task = learn.challenge("your-app/write")
    generate = "kubectl create deployment greeter --image=nginx --dry-run=client"
    assert "http-echo:1.0. Hint 1/" in task.hint().plain()
    task.journal.type("feed", f"{generate} > app/deployment.yaml")
    assert "app/deployment.yaml, line 1: This file holds kubectl's reply" in task.hint().plain()
    task.journal.type("feed", f"{generate} -o yaml > app/deployment.yaml")
    assert "Press Apply to apply app/deployment.yaml. Hint" in task.hint().plain()
    assert "Press Apply" not in learn.challenge("app-storage/keep-data").hint().plain()


@pytest.mark.slow
def test_a_missing_object_is_reported_with_what_the_learner_has_made_instead():
    task = learn.challenge("your-app/write")
    service = "kubectl create service clusterip greeter --tcp=80 --dry-run=client -o yaml"
    task.journal.type("feed", f"{service} > app/service.yaml; kubectl apply -f app/")
    assert "no deployment greeter. To look" in task.check().plain()
    for line, remedy in {
        "create deployment web --image=nginx": "You have web, but none named greeter.",
        "run greeter --image=nginx": "You have a Pod named greeter, but no Deployment.",
        "create deployment greeter --image=nginx -n kube-public": "in the namespace kube-public.",
    }.items():
        task.journal.type("feed", f"kubectl {line}")
        assert remedy in task.check().plain()


@pytest.mark.slow
def test_an_object_that_a_task_began_with_is_not_offered_for_a_missing_one():
    task = learn.challenge("api-server/no-room")
    task.journal.type("feed", "kubectl delete deployment web")
    text = task.check().plain()
    assert "no deployment web" in text and "demo" not in text


@pytest.mark.slow
def test_the_command_with_which_hints_say_to_start_over_works_in_a_challenge():
    task = learn.challenge("kubelet/stuck")
    enter(task, "kubectl delete pod shop")
    assert "type `again`" in task.hint().plain() and not task.cluster.list("Pod", "default")
    enter(task, "again")
    assert task.cluster.get("pod", "shop")
