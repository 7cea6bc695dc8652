"""After two actions, the ending accounts for both, and blames neither for the other's effect."""

import json

import pytest

from kubelab.explain.story import get_story
from tests.explain.endings.test_ending_record import boot, finish
from tests.support.endings import enter, read_ending
from tests.support.page import Page

pytestmark = pytest.mark.slow


@pytest.fixture
def c():
    return boot().fork()


@pytest.mark.parametrize("action", ["delete deployment web", "scale deployment web --replicas=0"])
def test_a_pod_that_cannot_terminate_is_not_why_a_removed_app_is_down(c, action):
    c.faults.stop(f"kubelet/{c.list('Pod', 'default')[-1]['spec']['nodeName']}")
    ending, text = finish(c, action)
    assert "Terminating" in c.kubectl("get pods -l app=web")
    assert [one.problem.root.reason for one in ending.clients.lost] == ["pods deleted"]
    assert c.diagnose("service/web").root_cause.reason == "pods deleted"
    assert "along with" not in text


def test_stale_endpoints_lead_to_the_stopped_controller_manager(c):
    c.faults.stop("controller-manager")
    ending, text = finish(c, "delete pods -l app=web")
    assert ending.clients.lost[0].problem.root_cause == ending.root_cause
    assert "still lists a pod that is gone" in text


def test_a_change_that_an_outage_blocks_leaves_the_pods_running(c):
    page = enter(Page(c.show()), "kubectl scale deployment web --replicas=4", "stop etcd-1")
    assert "keep running" in read_ending(page)
    assert c.curl("client", "http://web/").status == 200


SCALE = "kubectl scale deployment web --replicas=3"
SCALE_DNS = "kubectl -n kube-system scale deployment coredns --replicas=1"
SELECT_CLIENT = "kubectl set selector service web run=client"
each_first_write = pytest.mark.parametrize(
    ("line", "subject", "phrase"),
    [
        (SCALE_DNS, "Deployment coredns", "coredns now has 1 pod"),
        (SELECT_CLIENT, "Service web", "web now selects 1 pod of client"),
    ],
)


@each_first_write
def test_writes_that_are_pasted_together_share_an_ending(c, line, subject, phrase):
    page = enter(Page(c.show()), f"{line}\n{SCALE}")
    assert subject in page.head["sentence"]["what"] and page.head["sentence"]["who"] == "You"
    text = read_ending(page)
    assert phrase in text and "web now has 3 pods" in text + page.head["sentence"]["details"]
    page.ask("undo")
    text = read_ending(page) + page.head["sentence"]["details"]
    assert phrase not in text and "web now has 3 pods" not in text


def test_an_outage_from_an_earlier_typed_write_is_in_the_details(c):
    page = enter(Page(c.show()), SELECT_CLIENT, SCALE)
    assert "reach" not in read_ending(page)
    assert "cannot reach Service web" in page.head["sentence"]["details"]


@each_first_write
def test_typed_writes_are_replayed_together_and_undone_one_by_one(c, line, subject, phrase):
    page = enter(Page(c.show()), line, SCALE)
    assert page.head["sentence"]["what"] == "You scale Deployment web to 3."
    assert "web now has 3 pods" in read_ending(page)
    page.ask("replay")
    assert subject in page.head["sentence"]["what"]
    page.ask("undo")
    text = read_ending(page)
    assert phrase in text and "web now has 3 pods" not in text


@pytest.mark.parametrize(
    "line",
    ["kubectl scale deployment web --replicas=2", "kubectl -n none create configmap a", "add_node"],
)
def test_other_typed_actions_keep_a_story_of_their_own(c, line):
    page = enter(Page(c.show()), "kubectl scale deployment web --replicas=3")
    size = len(c.trace)
    enter(page, line)
    assert get_story(c, len(c.trace)).start > size
    assert "Nothing changed" not in read_ending(page)


def test_a_rollout_that_one_of_the_actions_unblocks_is_mentioned(c):
    patch = '{"spec":{"template":{"spec":{"nodeSelector":{"disk":"ssd"}}}}}'
    finish(c, f"patch deployment web -p '{patch}'")
    _, text = finish(c, "label node node-3 disk=ssd", "scale deployment web --replicas=3")
    assert "no longer stuck" in text


def test_an_app_whose_program_was_only_starting_was_not_stuck(c):
    probe = {"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 2}
    container = {"name": "http", "env": [{"name": "START_DELAY", "value": "20"}]}
    spec = {"template": {"spec": {"containers": [container | {"readinessProbe": probe}]}}}
    c.kubectl("create deployment slow --image=kubelab/http:1")
    finish(c, f"patch deployment slow -p '{json.dumps({'spec': spec})}'")
    c.kubectl("scale deployment slow --replicas=2")
    c.run(8)
    _, text = finish(c, "scale deployment slow --replicas=3")
    assert "slow now has 3" in text and "stuck" not in text


@pytest.mark.parametrize("is_leased_last", [True, False])
def test_a_key_that_has_expired_is_not_called_stored(c, is_leased_last):
    lease = c.terminal("etcdctl lease grant 20").split()[1]
    puts = ["etcdctl put /lock one", f"etcdctl put --lease={lease} /lock two"]
    page = enter(Page(c.show()), *(puts if is_leased_last else puts[::-1]))
    text = read_ending(page)
    assert bool(c.terminal("etcdctl get /lock").strip()) != is_leased_last
    assert ("its lease expired" in text) == is_leased_last
    assert ("is stored" in text) != is_leased_last


def test_an_expired_key_does_not_hide_the_other_writes(c):
    lease = c.terminal("etcdctl lease grant 20").split()[1]
    puts = [f"etcdctl put --lease={lease} {key} one" for key in ("/a", "/b")]
    text = read_ending(enter(Page(c.show()), "\n".join([*puts, "etcdctl put /c two"])))
    assert "Key /a and Key /b were stored, and deleted when their lease expired" in text
    assert "Key /c is stored" in text


def start_job(c, seconds):
    """Start a Job, and return the node of its pod."""
    c.kubectl(f"create job report --image=busybox -- sleep {seconds}")
    c.run(8)
    return c.list("Pod", selector="job-name=report")[0]["spec"]["nodeName"]


def test_a_job_that_has_succeeded_elsewhere_waits_for_its_pod_on_a_dead_node(c):
    node = start_job(c, 30)
    text = read_ending(enter(Page(c.show()), f"stop_node {node}"))
    assert "Job report cannot finish while pod report-" in text
    assert "SuccessCriteriaMet" in c.kubectl("get job report")
    diagnosis = c.diagnose("job/report")
    assert diagnosis.root_cause.reason == "powered off"
    assert "SuccessCriteriaMet, and waits for 1 pod to terminate" in str(diagnosis)
    read_ending(enter(Page(c.show()), f"start_node {node}"))
    assert "Complete" in c.kubectl("get job report")


def test_a_job_past_its_deadline_waits_for_its_pods_grace_period(c):
    start_job(c, 3000)
    c.kubectl("""patch job report -p '{"spec":{"activeDeadlineSeconds":10}}'""")
    c.run(8)
    assert "FailureTarget" in c.kubectl("get job report")
    assert c.diagnose("job/report").root_cause.reason == "grace period"


def test_a_job_does_not_wait_for_the_finalizer_of_a_pod_that_has_stopped(c):
    script = "[ $JOB_COMPLETION_INDEX = 0 ] && sleep 3 && exit 1; sleep 3000"
    container = {"name": "report", "image": "busybox", "command": ["sh", "-c", script]}
    template = {
        "metadata": {"finalizers": ["example.com/keep"]},
        "spec": {"restartPolicy": "Never", "containers": [container]},
    }
    spec = {"completionMode": "Indexed", "completions": 2, "parallelism": 2, "backoffLimit": 0}
    job = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "report"}}
    c.apply({**job, "spec": {**spec, "template": template}})
    c.run(15)
    c.kubectl("delete pod -l batch.kubernetes.io/job-completion-index=0 --wait=false")
    diagnosis = c.diagnose("job/report")
    assert "FailureTarget, and waits for 1 pod" in str(diagnosis)
    assert diagnosis.root_cause.subject.key.startswith("default/report-1-")
