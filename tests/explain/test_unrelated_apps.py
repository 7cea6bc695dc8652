"""What was going on anyway neither fills nor prolongs the story of another action."""

from functools import cache

import pytest

from kubelab import views
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from tests.views.core.stepping.test_chapters import step_until
from tests.views.stories import manifest, prepare, service

pytestmark = pytest.mark.slow

BYSTANDERS = {
    "crash loop": ["run other --image=busybox -- sh -c 'sleep 5; exit 1'"],
    "exposed crash loop": [
        "create deployment other --image=busybox -- sh -c 'sleep 25; exit 1'",
        "expose deployment other --port=80",
    ],
    "client of a missing Service": [
        "run other --image=busybox -- sh -c 'wget -q http://db && sleep 9999'"
    ],
    "bad image": ["run other --image=ngnix"],
    "CronJob": ["create cronjob other --image=busybox --schedule='* * * * *' -- sleep 20"],
    "over quota": [
        "create namespace team",
        "create quota small -n team --hard=pods=1",
        "run first -n team --image=nginx",
        "create deployment other -n team --image=nginx",
    ],
    "long Job": ["create job other --image=busybox -- sleep 3600"],
}


@cache
def build_cluster(bystander=None):
    probe = {"tcpSocket": {"port": 80}, "initialDelaySeconds": 45}
    c = prepare(
        manifest("web", 1, image="nginx:1.27", readinessProbe=probe), service("web"), nodes=1
    )
    for command in BYSTANDERS.get(bystander, ()):
        c.kubectl(command)
    c.run(60)
    return c


@cache
def tell(bystander, *commands):
    c = build_cluster(bystander).fork()
    for command in commands:
        c.kubectl(command)
    return step_until(views.architecture(c, by="chapter")).chapters[:-1]


def list_steps(chapters):
    return [one.wait.timer.reason if one.wait else one.milestones[0].step for one in chapters]


def list_kinds(chapters, workload):
    milestones = [one for chapter in chapters for one in chapter.milestones]
    return [one.kind for one in milestones if workload in (one.workload, one.name)]


@pytest.mark.parametrize("command", ["scale deployment web --replicas=2", "delete service web"])
@pytest.mark.parametrize("bystander", BYSTANDERS)
def test_a_bystander_changes_no_chapter(bystander, command):
    assert list_steps(tell(bystander, command)) == list_steps(tell(None, command))
    assert list_kinds(tell(bystander, command), "other") == []


@pytest.mark.parametrize(
    ("bystander", "command", "kind"),
    [
        ("bad image", "set image pod other other=ngnix:2", MilestoneKind.PULL_FAILED),
        ("over quota", "delete quota small -n team", MilestoneKind.READY),
        ("over quota", "delete pod first -n team --wait=false", MilestoneKind.READY),
        ("exposed crash loop", "scale deployment other --replicas=2", MilestoneKind.READY),
        (
            "client of a missing Service",
            "expose deployment web --name=db --port=80",
            MilestoneKind.RESTARTED,
        ),
    ],
)
def test_a_workload_that_the_action_reaches_is_told(bystander, command, kind):
    assert kind in list_kinds(tell(bystander, command), "other")


def test_scaling_a_refused_workload_tells_the_refusal():
    chapters = tell("over quota", "scale deployment other -n team --replicas=2")
    assert MilestoneKind.REFUSED in [one.kind for told in chapters for one in told.milestones]
