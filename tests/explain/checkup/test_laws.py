"""The laws of the checkup, on working apps with one generated slip, and on each fault."""

from functools import cache

import pytest
import yaml

from kubelab import ApiError, KubectlError, views
from kubelab.explain.checkup.findings import list_keys, run_checkup
from kubelab.explain.checkup.record import Harm
from kubelab.explain.endings import standing
from kubelab.explain.endings.wording import list_details
from kubelab.explain.health.links.wording import is_told
from kubelab.explain.health.problems import Problems
from kubelab.explain.records.holds import find_subject
from tests.explain.links import slips
from tests.support.boots import fork_settled
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

SLIPS = {one.name: one for app in slips.APPS for one in slips.iter_slips(app)}
# The other slips are those of `test_slips.py` again, with another kind of typo.
NAMES = list(SLIPS)[::3]
CASES = mark_others(NAMES, "sweep", keep=NAMES[::14])
# None of these has anything to do with the apps.
MOVES = (
    "kubectl create configmap aside --from-literal=a=b",
    "kubectl run aside -n elsewhere --image=nginx",
    "kubectl get pods; skip 40s",
)


def check(c):
    return run_checkup(Problems(c))


def list_wrong(c):
    return [one for one in check(c) if not one.is_quiet]


def read_ending(c):
    chapter = views.architecture(c).end().chapters[-1]
    return " ".join([f"{chapter.title}.", chapter.why, *list_details(chapter.ending)])


def tells(text, concern):
    if concern.miss:
        return is_told(concern.miss, text)
    return concern.cause[1:] in text


@cache
def _break(name):
    slip = SLIPS[name]
    try:
        c = slips.start(slip.app, slip.objects)
    except (ApiError, KubectlError):
        return None
    # The trials are the requests that the checkup remembers.
    return c if slips.find_failure(c, slip.app) else None


def break_app(name):
    if (c := _break(name)) is None:
        pytest.skip("this slip is refused, or does no harm")
    return c.fork()


@pytest.mark.parametrize("name", CASES)
def test_the_findings_do_not_depend_on_the_last_command(name):
    c = break_app(name)
    keys = list_keys(check(c))
    for move in MOVES:
        c.terminal(f"{move}; skip 15s")
        assert list_keys(check(c)) == keys, move


@pytest.mark.parametrize("name", CASES)
def test_every_surface_has_each_finding(name):
    c = break_app(name)
    c.terminal(MOVES[0])
    ending, attention = read_ending(c), views.dashboard(c).frame["attention"]
    for concern in list_wrong(c):
        assert concern.text in [row["text"] for row in attention]
        assert concern.text in c.diagnose().text()
        assert tells(ending, concern), ending
        for subject in sorted(concern.about):
            if subject.kind != "Pod" and find_subject(c.moment(), subject):
                answer = c.diagnose(f"{subject.kind}/{subject.key}")
                is_root = concern.problem and concern.problem.root_cause == answer.root_cause
                assert tells(answer.text(), concern) or (is_root and not concern.miss), answer


@pytest.mark.parametrize("name", CASES)
def test_the_checkup_adds_nothing_to_the_ending_of_a_task(name, monkeypatch):
    c = break_app(name)
    c.history.hides_causes = True
    c.terminal(MOVES[0])
    assert not any(one.miss or one.problem is None for one in check(c))
    shown = read_ending(c.fork())
    monkeypatch.setattr(standing, "run_checkup", lambda _: [])
    assert shown == read_ending(c) and "Also" not in shown


@pytest.mark.parametrize("name", CASES)
def test_a_repair_removes_its_finding(name):
    c, slip = break_app(name), SLIPS[name]
    # Replacing works for the fields that cannot be changed, too.
    c.terminal(f"kubectl delete --wait=false -f - <<'END'\n{yaml.safe_dump_all(slip.objects)}END")
    c.terminal("kubectl delete pvc --all; skip 40s")
    c.apply(yaml.safe_dump_all(slips.read_app(slip.app)[1]))
    c.run(70)
    if slips.find_failure(c.fork(), slip.app):
        pytest.skip("something that the slip has left behind is still in the way")
    assert [one.text for one in list_wrong(c) if one.harm is not Harm.LOST_DATA] == []


@pytest.mark.parametrize("app", mark_others(slips.APPS, "sweep", keep=3))
def test_a_working_app_has_only_quiet_findings(app):
    c = slips.start(app, slips.read_app(app)[1])
    assert not slips.find_failure(c, app)
    assert [one.text for one in list_wrong(c)] == []
    assert c.diagnose().state == "Healthy"


# Each fault, the roles that it stops, and the words of their root cause.
EVERY_ROLE = ("apiserver", "scheduler", "controller-manager", "kubelet/node-1")
FAULTS = {
    "stop scheduler": (["scheduler"], "the scheduler is stopped"),
    "expire controller-manager": (["controller-manager"], "controller-manager certificate"),
    "stop etcd-1": (EVERY_ROLE, "etcd-1 is stopped"),
    "stop apiserver-1": (EVERY_ROLE, "the API server is stopped"),
    "stop controller-manager": (["controller-manager"], "the controller manager is stopped"),
    "stop kubelet/node-1": (["kubelet/node-1"], "the kubelet on node-1 is stopped"),
    "partition scheduler": (["scheduler"], "partition"),
    "partition controller-manager": (["controller-manager"], "partition"),
    "partition etcd-1": (EVERY_ROLE, "partition"),
    "partition node-1": (["kubelet/node-1"], "partition"),
    "expire scheduler": (["scheduler"], "the scheduler certificate"),
    "expire kubelet": (["kubelet/node-1"], "the kubelet certificate"),
    "expire apiserver": (EVERY_ROLE, "the apiserver certificate"),
    "expire apiserver-etcd-client": (EVERY_ROLE, "the apiserver-etcd-client certificate"),
}


@pytest.mark.parametrize("fault", mark_others(FAULTS, "sweep", keep=3))
def test_a_fault_is_the_root_cause_for_each_role_that_it_stops(fault):
    roles, words = FAULTS[fault]
    c = fork_settled(nodes=1, **({"control_plane": "kubeadm"} if "expire" in fault else {}))
    c.terminal(f"{fault}; skip 60s")
    problems = Problems(c)
    for role in EVERY_ROLE:
        outage = problems.find_outage(role)
        assert (words in outage.root.brief) if role in roles else outage is None, (role, outage)
    for role, view in (("scheduler", views.scheduler), ("controller-manager", views.controllers)):
        if role in roles:
            assert words in view(c).state()["head"]["sentence"]["text"].replace("The", "the")
    (concern,) = list_wrong(c)
    assert concern.harm is Harm.FAULT and words in f"{concern.text} {concern.cause}"
