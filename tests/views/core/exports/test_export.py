"""Exporting a view as a standalone page or as a sheet of numbered frames."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from kubelab import Cluster, learn, views
from kubelab.views.core.exports.export import play_question, record_view
from tests.views.browser.cast import client
from tests.views.core.widgets.test_measures import looking
from tests.views.owners_view.test_owners import made, web
from tests.views.stand_in import story


def test_the_page_stands_alone_and_moves_nothing(tmp_path: Path) -> None:
    """The page loads nothing external, and exporting does not move the view's cursor."""
    view = views.scheduler(story(), "web").step(6)
    cursor = view.cursor
    text = views.export(view, tmp_path / "web.html")
    assert (tmp_path / "web.html").read_text("utf-8") == text
    assert "src=" not in text
    assert "//cdn" not in text
    assert view.cursor == cursor
    assert text == views.export(view)


@pytest.mark.slow
def test_a_name_cannot_end_the_script() -> None:
    """Markup in an object's fields cannot close the page's script element."""
    cluster = made()
    evil = "</script><script>alert(1)</script>"
    cluster.apply(
        {
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": "x"},
            "spec": {"containers": [{"name": "x", "image": evil}]},
        }
    )
    cluster.settle()
    assert evil not in views.export(views.cluster(cluster), steps=5)


def test_the_sheet_has_numbered_frames() -> None:
    text = views.sheet(views.cluster(made()))
    assert text.count("<img alt=") == 8
    assert "<b>8.</b>" in text


@pytest.mark.slow
def test_each_frame_is_its_own_moment() -> None:
    """Each frame shows a different step, even if the view is at the present."""
    view = views.etcd(made(), by="decision")
    text = views.sheet(view)
    pictures = re.findall(r'src="data:image/svg[^"]+"', text)
    assert len(set(pictures)) == len(pictures) == 8
    page = views.export(view, steps=6).split('id="record">')[1].split("</script>")[0]
    heads = [land["head"] for _, land in json.loads(page)[0]["steps"]]
    events = [head["event"] for head in heads]
    assert events == sorted(set(events)) and len(events) == 6
    assert [head["mode"] for head in heads] == ["past"] * 5 + ["now"]
    assert not view.pinned and not view.is_past


@pytest.mark.slow
def test_a_recording_counts_only_its_own_steps() -> None:
    view = views.cluster(made(), by="message")
    heads = [land["head"] for _, land in record_view(view, steps=60)[0]["steps"]]
    assert [(head["position"], head["stops"]) for head in heads] == [(n + 1, 60) for n in range(60)]


@pytest.mark.slow
@pytest.mark.parametrize("id", ["scheduler/too-big", "etcd/lease"])
def test_a_played_question_ends_in_a_verdict_for_each_prediction(id: str) -> None:
    view = learn.what_if(id, tabs=False)
    narrow, wide = play_question(view).values()
    assert narrow[-1]["picture"].width < wide[-1]["picture"].width
    question, verdicts = wide[0]["head"]["experiment"], wide[-1]["head"]["verdicts"]
    assert {key: one["choice"] for key, one in verdicts.items()} == question["options"] | {"": ""}
    assert len({one["because"] for one in verdicts.values()}) == len(question["options"])
    assert not any(state["head"]["alert"] for state in wide)
    with pytest.raises(ValueError, match="no open question"):
        play_question(view)


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.browser
def test_every_view_steps_in_a_browser_without_a_kernel(chromium: str, tmp_path: Path) -> None:
    """Each exported view steps back and forward exactly, with no errors or network requests."""
    from playwright.sync_api import sync_playwright

    cluster = Cluster(nodes=2)
    cluster.apply([*web(), client()])
    cluster.settle()
    cluster.dns.resolve("web", pod="default/client")
    cluster.curl("default/client", "http://web/")
    trouble: list[str] = []
    with sync_playwright() as play:
        browser = play.chromium.launch(executable_path=chromium, args=["--no-sandbox"])
        page = browser.new_page(reduced_motion="reduce")
        page.on("pageerror", lambda error: trouble.append(str(error)))
        page.on(
            "request",
            lambda asked: (
                trouble.append(asked.url) if not asked.url.startswith(("file:", "data:")) else None
            ),
        )

        def shown() -> str:
            return view.locator("svg").inner_html() + view.locator(".kl-sentence").inner_text()

        for each in looking(cluster):
            name = each.kind.name
            views.export(each, tmp_path / f"{name}.html", steps=12)
            page.goto((tmp_path / f"{name}.html").as_uri())
            view = page.locator(".kl")
            drawn = [shown()]
            count = 3 if len(each.stops.ids) > 3 else 0
            for button in ("Step",) * count + ("Back",) * count:
                at = view.get_attribute("data-event"), view.get_attribute("data-part")
                view.get_by_role("button", name=button, exact=True).click()
                page.wait_for_function(
                    "at => { const now = document.querySelector('.kl').dataset;"
                    "return now.event !== at[0] || now.part !== at[1]; }",
                    arg=at,
                )
                drawn.append(shown())
            assert drawn == drawn[::-1], name
            assert len(set(drawn)) == count + 1, name
        browser.close()
    assert trouble == []
