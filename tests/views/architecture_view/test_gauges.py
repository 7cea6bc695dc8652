"""The map draws an autoscaler's last check, and the ending names the limit that it has reached."""

import re

import pytest

from tests.explain.laws.drawing import find_text_problems
from tests.views.architecture_view.deciders import app, play, prepare

WEB = app("web", 2, cpu="90m")
SCENE = WEB + app("unsized", 2) + "skip 40s\n"
AUTOSCALE = "kubectl autoscale deployment "
SCALED = f"{SCENE}{AUTOSCALE} web --cpu=50% --max=3\nskip 50s"


def count_pods(picture, note):
    assert list(find_text_problems(picture)) == []
    return sum(note in one.label for one in picture.pieces if one.kind == "Pod")


@pytest.mark.parametrize(
    ("flags", "words", "arithmetic", "usage"),
    [
        ("--cpu=50% --max=2", "2 pods, the autoscaler's maximum", "2 × 90% / 50% → 4", "CPU 90%"),
        ("--cpu=85% --max=4", "close enough to the target", "2 × 90% / 85%: stays 2", "CPU 90%"),
        (
            "--memory=50Mi --min=2 --max=4",
            "the autoscaler's minimum",
            "2 × 10Mi / 50Mi → 1",
            "memory 10Mi",
        ),
    ],
)
def test_the_picture_has_the_figures_behind_the_ending(
    flags, words, arithmetic, usage, check_picture
):
    view, chapters = play(prepare(SCENE), f"{AUTOSCALE} web {flags}")
    told, picture, _ = chapters[-1]
    assert words in told
    assert f"web, autoscaler: {arithmetic}" in picture.piece("workload").label
    assert count_pods(picture, usage) == 2
    check_picture(view)
    for _ in chapters[1:]:
        view.back()
    assert count_pods(view.picture(), usage) == 0


def test_pods_without_a_request_are_marked():
    told, picture, _ = play(prepare(SCENE), f"{AUTOSCALE} unsized --max=4")[1][-1]
    assert re.search(r"ontainer main of pod unsized-\S+ has no CPU request", told)
    assert "utilization" not in told
    assert "a percentage of the pods' CPU request" in told
    assert count_pods(picture, "no CPU request") == 2


def test_an_applied_manifest_is_named_as_what_reset_the_replicas():
    _, chapters = play(prepare(SCALED), WEB)
    assert "You apply a manifest that scales Deployment web to 2" in chapters[0][0]
    assert "wants 2" in chapters[0][1].piece("workload").label
    assert "The manifest scaled web to 2, but that was undone" in chapters[-1][0]


@pytest.mark.slow
def test_another_apps_story_has_no_readings():
    _, chapters = play(prepare(SCALED), "kubectl scale deployment unsized --replicas=1")
    assert "You scale" in chapters[0][0]
    assert not any(count_pods(picture, "CPU") for _, picture, _ in chapters)


@pytest.mark.slow
def test_the_countdown_ends_when_the_autoscaler_scales_down():
    command = "kubectl annotate pod -l app=web kubelab.io/usage-cpu=1m --overwrite"
    view, chapters = play(prepare(SCALED), command)
    at = next(at for at, (told, *_) in enumerate(chapters) if "before it scales" in told)
    start, end = (view.cluster.trace[event - 1].ns for *_, event in chapters[at : at + 2])
    seconds = int(re.search(r"another (\d+) s", chapters[at][0])[1])
    assert seconds == pytest.approx((end - start) / 1e9, abs=1)


def test_the_reason_for_scaling_begins_with_the_figure_that_kubectl_shows():
    c = prepare(WEB + "skip 40s\nstop scheduler").fork()
    c.terminal(f"kubectl scale deployment web --replicas=3; {AUTOSCALE} web --cpu=30% --max=6")
    assert c.run_until(lambda c: c.get("deployment/web")["spec"]["replicas"] > 3)
    c.run(1)
    assert "90%/30%" in c.kubectl("get hpa")
    reason = "of 2 pods averaged 90% of the request (60% with 1 unmeasured pod counted as 0%)"
    check = next(one for one in c.trace if "autoscaler_reading" in one.detail)
    assert reason in check.detail["decision_record"]["values"]["rule"]
