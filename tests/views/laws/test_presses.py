"""Every item and control works wherever it is drawn. `presses.py` explains the law."""

import os

import pytest

from kubelab.views.core.arguments import Misuse
from kubelab.views.core.widgets.commands import COMMANDS
from tests.support.tiers import mark_others
from tests.views.laws.presses import APP, CLUSTERS, HOSTS, QUESTIONS, Walk
from tests.views.laws.screen import list_offers

pytestmark = [
    pytest.mark.native,
    pytest.mark.skipif(not hasattr(os, "fork"), reason="each press runs in a fork of the process"),
]
SHARE, VIEWS_PER_HOST = 0.2, 3


def check(presses, least):
    assert [str(one) for one in presses if one.problem] == []
    assert len(presses) >= least


@pytest.mark.slow
@pytest.mark.parametrize("host", mark_others(HOSTS, "sweep", keep=["alone"]))
def test_a_share_of_the_presses_works(host, tmp_path):
    walk = Walk(host, tmp_path, SHARE)
    names = (walk.views * 2)[walk.turn * VIEWS_PER_HOST :][:VIEWS_PER_HOST]
    check(walk.run(names, walk.clusters[:1]), 3)


@pytest.mark.slow
@pytest.mark.sweep
def test_the_links_of_the_dns_picture_work_in_the_workbench(tmp_path):
    presses = Walk("experiment", tmp_path).run(["dns"], ["broken"])
    check(presses, 30)
    assert {("link chain",), ("link hops",)} <= {one.labels for one in presses}


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("host", "view"),
    [("alone", "load"), ("tab", "traffic"), ("experiment", "traffic")],
)
def test_the_charts_of_an_autoscaler_work(host, view, tmp_path, monkeypatch):
    autoscale = (
        "kubectl set resources deployment front --requests=cpu=5m",
        "kubectl autoscale deployment front --cpu=50% --max=4",
        "sleep 50",
    )
    monkeypatch.setitem(CLUSTERS, "broken", (*APP, *autoscale))
    monkeypatch.setitem(QUESTIONS, "traffic", "app-autoscaling/down")
    is_dealt = Walk._is_dealt

    def deal_sliders(walk, scene, offer, path):
        is_setting = offer.message.get("name") in ("target", "window", "apply")
        return is_setting or is_dealt(walk, scene, offer, path)

    monkeypatch.setattr(Walk, "_is_dealt", deal_sliders)
    presses = Walk(host, tmp_path).run([view], ["broken"])
    check(presses, 15)
    assert any("check" in label.lower() for one in presses for label in one.labels)


@pytest.mark.slow
@pytest.mark.parametrize("error", [None, Misuse('pods "client" not found'), KeyError("bug")])
@pytest.mark.parametrize("command", ["select", "control", "tab", "step"])
def test_the_law_notices_a_broken_command(command, error, monkeypatch):
    def handle(live, content):
        if error:
            raise error
        live.refresh()

    screen = HOSTS["tab"]("new")("dns")
    monkeypatch.setitem(COMMANDS, command, handle)
    assert screen.press(
        next(one for one in list_offers(screen) if one.message["command"] == command)
    )


@pytest.mark.sweep
@pytest.mark.parametrize("host", HOSTS)
def test_every_press_works(host, tmp_path):
    walk = Walk(host, tmp_path)
    presses = walk.run()
    check(presses, 400)
    assert {one.scene[1] for one in presses} == set(walk.views)
    assert any(len(one.labels) == 2 for one in presses)
