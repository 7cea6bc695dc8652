"""How time passes in a task that shows no Step and End."""

import pytest

from kubelab import learn
from tests.support.task_page import TaskPage
from tests.support.task_page import kept_work as kept_work
from tests.support.tiers import mark_others

pytestmark = [pytest.mark.slow, pytest.mark.usefixtures("kept_work")]

START, LOOK = "start_node node-2", "kubectl get pods"
SCALE = "kubectl scale deployment web --replicas=5"
MANIFEST = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"
LINES = {
    "a skip": [START, "skip 10s", SCALE],
    "a long skip": [START, "skip 1m"],
    "looks": [LOOK, START, LOOK, "", SCALE],
    "a paste": [f"{START}\n{LOOK}\n{SCALE}"],
    "a document": ["kubectl apply -f - <<EOF", f"---\n{MANIFEST}", "EOF"],
    "a job": [f"{SCALE} &", "sleep 100 &"],
    "a login": ["ssh node-1", "sudo systemctl restart kubelet", "exit"],
    "a refusal": ["kubectl create deployment web --image=nginx"],
}


def open_page(id="tour/spread", *, has_player=False, **options):
    return TaskPage(learn.challenge(id, **options), has_player=has_player)


@pytest.mark.parametrize("name", mark_others(LINES, "sweep", keep=1))
def test_commands_are_as_far_apart_as_with_a_player(name):
    times = []
    for has_player in (True, False):
        page = open_page(has_player=has_player, resume=False)
        for line in (*LINES[name], LOOK):
            page.type(line)
        times.append(page.task.cluster.now)
    assert times[0] == times[1]


def test_undo_takes_back_a_change_with_its_seconds():
    page = open_page()
    start = page.task.cluster.now
    assert page.type(START) == 10
    page.ask("undo")
    assert page.task.cluster.now == start and not page.head["pending"]
    page.ask("redo")
    assert page.type(SCALE) == 5
    page.ask("undo")
    assert [page.type(LOOK), page.type(LOOK)] == [0, 5]


@pytest.mark.parametrize(("had_player", "seconds"), [(True, 5), (False, 0)])
def test_resumed_work_pauses_only_if_its_record_has_not(had_player, seconds):
    # With a player, the record is the one that earlier releases wrote.
    first = open_page(has_player=had_player)
    first.type(START)
    page = open_page()
    assert page.task.cluster.now == first.task.cluster.now
    assert page.head["pending"] == first.head["pending"]
    assert page.type(LOOK) == seconds


def test_a_change_in_the_editor_takes_effect_when_it_is_closed():
    page = open_page()
    page.type("kubectl edit deployment web")
    path, text = page.task.journal.editor
    page.ask(
        "type", kind="close_editor", path=path, text=text.replace("replicas: 3", "replicas: 4")
    )
    assert page.type(LOOK) == 0 and page.task.journal.last_output.count("Running") == 4


def test_a_task_with_only_a_terminal_pauses_before_each_command():
    page = open_page("ops-troubleshooting/incident-1")
    assert [page.type("kubectl create namespace a"), page.type(LOOK)] == [5, 5]


def test_a_rollout_can_still_be_watched():
    page = open_page("controllers/stuck-rollout")
    page.type("kubectl set image deployment web nginx=nginx:1.28")
    assert page.head["pending"]
    page.type("kubectl rollout status deployment web")
    assert "Waiting for" in page.task.journal.last_output


def test_a_slow_timer_passes_only_when_the_learner_asks_for_it():
    page = open_page("ops-maintenance/empty-node")
    page.type("ssh node-1 sudo systemctl stop kubelet")
    assert not page.head["pending"]["time"]
    page.ask("continue")
    assert page.head["pending"]["time"] and "heartbeat" in page.head["pending"]["reason"]
    page.ask("continue")
    assert "toleration" in page.head["pending"]["reason"]
    assert open_page(page.task.id).task.cluster.now == page.task.cluster.now


def test_stopping_a_kubelet_briefly_costs_no_mark():
    page = open_page("ops-maintenance/empty-node")
    for verb in ("stop", "start"):
        page.type(f"ssh node-1 sudo systemctl {verb} kubelet")
    page.type(page.task.item.solution.text)
    assert page.check()


@pytest.mark.parametrize(
    "way", mark_others(["apply", "type", "player", "later change"], "sweep", keep=1)
)
def test_nothing_runs_past_the_ttl_of_a_right_answer(way):
    page = open_page("ckad/parallel-job", has_player=way == "player")
    page.type(page.task.item.solution.text)
    if way == "apply":
        page.ask("finish")
    elif way == "later change":
        page.type("kubectl create namespace other")
    assert page.check() and page.check()
    reopened = open_page(page.task.id)
    reopened.task.show_outcome()
    assert reopened.check() and not reopened.head["pending"]


def test_a_click_in_the_past_applies_to_the_present():
    page = open_page(has_player=True)
    page.type(SCALE)
    page.ask("finish")
    page.ask("replay")
    assert page.live.view.is_past and page.use("power-node-2", True) == ""
    assert page.task.journal.list_work() == [SCALE, START]


def read_headline(page):
    return ["".join(span[0] for span in line) for line in page.head["headline"]]


@pytest.mark.parametrize("way", mark_others(["continue", "finish", "check"], "sweep", keep=1))
def test_nothing_waits_for_a_short_ttl(way):
    page = open_page("project/pod")
    page.type("kubectl create job report --image=busybox -- sleep 12")
    page.type("""kubectl patch job report -p '{"spec": {"ttlSecondsAfterFinished": 60}}'""")
    for _ in range(3):
        page.check() if way == "check" else page.ask(way)
    assert "Complete" in str(page.task.cluster.kubectl("get job report"))
    assert not page.head["pending"]


def test_no_wait_is_offered_for_a_schedule_that_a_stuck_job_blocks():
    page = open_page("app-jobs/repair")
    spec = '{"spec": {"schedule": "*/2 * * * *", "concurrencyPolicy": "Forbid"}}'
    page.type(f"kubectl patch cronjob backup -p '{spec}'")
    page.type("skip 4m")
    page.task.session.folder.write(page.task.item.solution_files)
    page.type("kubectl apply -f backup/")
    page.type("skip 5m")
    what, why = read_headline(page)
    assert not page.head["pending"] and "is stuck" in what and "Forbid held it back" in why


@pytest.mark.sweep
def test_the_headline_follows_each_change_of_an_autoscaled_app():
    page = open_page("app-autoscaling/rush")
    page.task.session.folder.write(page.task.item.solution_files)
    page.type("kubectl apply -f web/")
    page.type("load http://web/ 24")
    # The autoscaler must not be due to check within the ten seconds that the patch is given.
    page.type("skip 125s")
    page.type('kubectl patch deployment web -p \'{"spec": {"replicas": null}}\'')
    assert "deletes 9 pods of web" in read_headline(page)[0]
    sizes = []
    while page.ask("continue") and page.head["pending"] and not page.head["pending"]["time"]:
        sizes.append(page.task.cluster.get("deployment/web")["spec"]["replicas"])
        assert read_headline(page)[0].endswith(f"scales Deployment web up to {sizes[-1]}.")
    assert len(set(sizes)) > 1
