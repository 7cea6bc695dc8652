"""The Python side of the widget: numbered updates, commands and error handling."""

from __future__ import annotations

import sys
from typing import Any

import pytest

from kubelab import views
from kubelab.views.core.widgets import widget
from kubelab.views.core.widgets.widget import LiveView
from tests.views.stand_in import StandIn, story


class Page:
    """A fake widget that records the messages it is sent."""

    def __init__(self) -> None:
        self.whole: dict[str, Any] = {}
        self.sent: list[dict[str, Any]] = []
        self.closed = False

    def on_msg(self, handler: Any) -> None:
        self.handler = handler

    def send(self, content: dict[str, Any]) -> None:
        self.sent.append(content)

    def press(self, command: str, **rest: Any) -> dict[str, Any]:
        """Send a command as the page would, and return the last response."""
        self.handler(self, {"command": command, **rest}, [])
        return self.sent[-1]

    def close(self) -> None:
        self.closed = True


def shown(cluster: StandIn) -> tuple[Page, Any]:
    """Return a fake page and the scheduler view that it shows."""
    view = views.scheduler(cluster, "web", by="message")
    page = Page()
    view.live = LiveView(view, page)
    return page, view


def ordered(order: list[str], update: dict[str, Any]) -> list[str]:
    """Compute the order of the pieces after an update, as the page does."""
    out = [key for key in update.get("order", order) if key not in update.get("gone", ())]
    for key, before in update.get("come", ()):
        out.insert(out.index(before) + 1 if before else 0, key)
    return out


def test_a_step_sends_only_what_changed() -> None:
    """An update is based on the previous one and contains only some of the picture's pieces."""
    page, _ = shown(story())
    for _ in range(4):
        page.press("step")
    update = page.press("step")["update"]
    assert update["base"] == update["number"] - 1
    assert 0 < len(update["changed"]) < len(page.press("whole")["update"]["order"])
    assert len(str(update)) < 50_000


def test_updates_add_up_to_the_whole() -> None:
    """Applying every update in turn produces the same picture as a full update."""
    page, _ = shown(story())
    pieces = {piece["key"]: piece for piece in page.whole["changed"]}
    for command in ("step",) * 6 + ("back",) * 2 + ("step", "first", "now"):
        update = page.press(command)["update"]
        order = ordered(list(pieces), update)
        for piece in update["changed"]:
            known = {} if "body" in piece else pieces[piece["key"]]
            pieces[piece["key"]] = {**known, **piece}
        pieces = {key: pieces[key] for key in order}
    whole = page.press("whole")["update"]
    assert whole["base"] == 0
    assert pieces == {piece["key"]: piece for piece in whole["changed"]}
    assert list(pieces) == whole["order"]


def test_a_failing_command_is_said_in_the_view() -> None:
    """Errors are shown in the view, because an exception in a callback would be invisible."""
    page, view = shown(story())
    answer = page.press("dance")
    assert "dance" in answer["update"]["head"]["alert"]
    view.kind = None
    assert "cannot be drawn" in page.press("step")["alert"]


def test_every_control_has_its_command() -> None:
    page, view = shown(story())
    page.press("settle")
    page.press("climb", by="decision")
    assert view.by == "decision"
    page.press("jump", event=3)
    assert view.cursor.event == 3
    page.press("now")
    page.press("scrub", position=1)
    assert view.cursor.event == view.stops.ids[0]
    head = page.press("select", kind="Node", name="node-1")["update"]["head"]
    assert head["selected"]["title"] == "Node node-1"
    assert page.press("select", kind="")["update"]["head"]["selected"] is None
    page.press("run", seconds=5)


def test_other_views_are_drawn_again_too() -> None:
    """A step in one view updates the cluster's other views."""
    cluster = story()
    page, _ = shown(cluster)
    other, _ = shown(cluster)
    before = len(other.sent)
    page.press("step")
    assert len(other.sent) == before + 1


def test_without_anywidget_the_still_form_is_left(monkeypatch: pytest.MonkeyPatch) -> None:
    """Without anywidget, a view falls back to an image and text."""
    monkeypatch.setitem(sys.modules, "anywidget", None)
    widget.get_widget_class.cache_clear()
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    try:
        assert set(views.etcd(story())._repr_mimebundle_()) == {"text/plain", "text/html"}
    finally:
        widget.get_widget_class.cache_clear()


def test_the_widget_is_part_of_the_bundle(monkeypatch: pytest.MonkeyPatch) -> None:
    """A live bundle contains the widget, an image and text. KUBELAB_STILL omits the widget."""
    pytest.importorskip("anywidget")
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    view = views.etcd(story())
    kinds = set(view._repr_mimebundle_())
    assert kinds == {"text/plain", "text/html", "application/vnd.jupyter.widget-view+json"}
    view.live.close()
    monkeypatch.setenv("KUBELAB_STILL", "1")
    assert set(views.etcd(story())._repr_mimebundle_()) == {"text/plain", "text/html"}


@pytest.mark.native
def test_importing_views_is_light() -> None:
    """`import kubelab.views` does not import any heavy optional dependency."""
    import subprocess

    code = (
        "import sys, kubelab.views; "
        "print([m for m in ('anywidget', 'numpy', 'matplotlib', 'networkx', 'IPython') "
        "if m in sys.modules])"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=True)
    assert done.stdout.strip() == "[]"


def test_what_no_page_shows_is_not_drawn() -> None:
    """After its output is cleared, a view sends no updates until a page shows it again."""
    page, view = shown(story())
    page.press("here")
    page.handler(page, {"command": "away"}, [])
    sent = len(page.sent)
    view.step()
    assert len(page.sent) == sent
    assert page.press("here")["update"]["base"] == 0
    view.step()
    assert len(page.sent) == sent + 2
