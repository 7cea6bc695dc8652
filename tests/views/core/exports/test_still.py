"""The static form of a view, which needs no kernel."""

from __future__ import annotations

import re
from base64 import b64decode
from html import escape

import pytest

from kubelab import Cluster, views
from kubelab.views.core.controls.control import format_value
from kubelab.views.core.exports import still
from kubelab.views.core.exports.export import record_states
from kubelab.views.core.frames.headline import Headline
from tests.support.tiers import mark_others
from tests.views.stand_in import story


def test_the_picture_is_an_image_with_alt_text() -> None:
    """The drawing is a data URL, because untrusted notebooks show images but not inline SVG."""
    cluster = story()
    cluster.settle()
    state = views.cluster(cluster).state()
    html = still.render_html(state)
    data = re.search(r'src="data:image/svg\+xml;base64,([^"]+)"', html)
    assert data is not None
    assert b64decode(data[1]).startswith(b"<svg")
    assert f'alt="{escape(state["head"]["alt"])}"' in html and "3 nodes" in state["head"]["alt"]
    assert "<svg" not in html and "<script" not in html and "<style" not in html


def test_the_words_hold_the_facts_of_the_picture() -> None:
    """The plain text form includes the title and the tables."""
    cluster = story()
    cluster.settle()
    text = still.render_text(views.scheduler(cluster, "web").state())
    assert "scheduler · default/web" in text
    assert re.search(r"NodeResourcesFit +has 2 of 4 CPU requested, no room for 3", text)


def test_the_still_is_the_same_in_every_run() -> None:
    """Identical histories render the same bytes, with no memory addresses or other variation."""
    states = []
    for _ in range(2):
        cluster = story()
        cluster.settle()
        states.append(views.etcd(cluster).state())
    assert still.render_html(states[0]) == still.render_html(states[1])
    assert still.render_text(states[0]) == still.render_text(states[1])
    assert "0x" not in still.render_text(states[0])


def test_who_acts_is_named_once() -> None:
    """The actor is not repeated if the sentence already starts with it, and markup is escaped."""
    assert still.format_sentence({"who": "You", "text": "You ask"}) == "<b>You</b> ask"
    assert (
        still.format_sentence({"who": "API <server", "text": "a > b"})
        == "<b>API &lt;server.</b> a &gt; b"
    )
    assert still.format_sentence({"who": "", "text": "<b>"}) == "&lt;b&gt;"


@pytest.mark.parametrize(
    ("headline", "colored"),
    [
        (
            Headline("The Job controller acts").by("job", "The Job controller"),
            {"Job controller": "controllers"},
        ),
        (Headline("Blorp zigs").by("kubelet/node-1", "Blorp"), {"Blorp": "kubelet"}),
        (Headline("Blorp zigs, because it zags", is_failure=True), {"Blorp zigs": "alarm"}),
        (Headline("A pod named x fails"), {}),
        (Headline("scheduler is running"), {}),
    ],
)
def test_the_headline_colors_its_actor_or_its_failure(headline, colored):
    spans, _ = headline.to_spans()
    assert "".join(text for text, _ in spans) == f"{headline.what}."
    assert {text: tone for text, tone in spans if tone} == colored


def test_a_still_says_where_its_buttons_are():
    assert "Run the cell to get Step" in still.render_html(views.etcd(story()).state())


@pytest.mark.slow
@pytest.mark.parametrize(
    "name", mark_others(["etcd", "dns", "scheduler", "kubelet", "traffic", "raft"], "sweep", keep=2)
)
def test_a_still_shows_the_values_of_controls_and_nothing_to_press(name: str) -> None:
    cluster = Cluster(nodes=2)
    cluster.kubectl("create deployment web --image=nginx --replicas=2")
    cluster.settle()
    cluster.curl("deploy/web", "http://web")
    view = getattr(views, name)(cluster, by="chapter")
    picture = view.state()["picture"]
    controls = [one for one in view.drawn_controls.values() if one.at and one.style != "piece"]
    buttons = {one.label for one in controls if one.type in ("button", "form", "menu")}
    buttons |= {piece.label for piece in picture.pieces if piece.kind == "fold"}
    exported = record_states([view.state() | {"before": None}], view.by)[0][1]["changed"]
    for markup in (picture.svg(), "".join(piece["body"] for piece in exported)):
        texts = set(re.findall(r">([^<>]+)</text>", markup))
        assert not texts & set(map(escape, buttons))
        assert not [text for text in texts if text.startswith(("Click ", "Show "))]
        for one in controls:
            if one.type == "range" and picture.piece(one.at[0]):
                assert (one.text or format_value(one.value)) in texts
    assert controls


def test_a_still_of_the_map_has_no_power_switch_but_says_which_node_is_off() -> None:
    cluster = Cluster(nodes=2)
    cluster.settle()
    cluster.faults.stop_node("node-2")
    picture = views.architecture(cluster).state()["picture"]
    switches = [piece for piece in picture.pieces if piece.kind == "switch"]
    assert len(switches) == 2 and not any(piece.body in picture.svg() for piece in switches)
    assert "off, API" in picture.svg()


@pytest.mark.parametrize("mode", ["1", still.FOR_NOTEBOOK])
def test_only_a_picture_that_is_stored_for_a_notebook_asks_to_run_its_cell(monkeypatch, mode):
    monkeypatch.setenv("KUBELAB_STILL", mode)
    html = views.etcd(story())._repr_mimebundle_()["text/html"]
    assert ("Run the cell" in html) == (mode == still.FOR_NOTEBOOK)
