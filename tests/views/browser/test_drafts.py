"""Every editor keeps what was typed, whatever happens to the kernel, the page or the storage."""

import json
from pathlib import Path

import pytest

from kubelab import Cluster, learn, views
from kubelab.node.runtime.filesystem.files import DiskFull
from kubelab.tools.terminal.files import TerminalFiles
from tests.support.tiers import mark_others
from tests.views.browser.bench import Bench
from tests.views.dns_view.scenes import add_lines, build_cluster, get_corefile

pytestmark = pytest.mark.browser

TEXT = "# <b>é</b> 😀\n"
# Only a page with an address has a storage. The browser's requests for it are answered below.
ADDRESS = "http://drafts.test/"
# A widget's model, whose kernel a test can stop with `jupyter.status`, or hold up with `hold`.
MOUNT = """async ({ _esm, _css, width = 830, ...state }) => {
  window.unmount?.();
  const listeners = [], lifetime = new AbortController();
  const emit = (event, value) => listeners.forEach(([name, act]) => name === event && act(value));
  window.jupyter = { status: "idle" };
  window.queue = Promise.resolve();
  window.hold = () => { queue = queue.then(() => new Promise(go => { window.release = go; })); };
  const model = {
    widget_manager: { kernel: jupyter },
    get: name => state[name],
    on: (...entry) => listeners.push(entry),
    off() { listeners.length = 0; },
    send(message) {
      if (message.command === "away") return;
      queue = queue.then(async () => {
        const [replies, whole] = JSON.parse(await kernel(message));
        const isNew = JSON.stringify(whole) !== JSON.stringify(state.whole);
        state.whole = whole;
        if (isNew) emit("change:whole");
        for (const reply of replies) emit("msg:custom", reply);
      });
    },
  };
  document.body.innerHTML = `<style>${_css}</style><main style="width: ${width}px"></main>`;
  const module = await import(URL.createObjectURL(new Blob([_esm], { type: "text/javascript" })));
  const el = document.querySelector("main");
  const close = await module.default().render({ model, el, signal: lifetime.signal });
  window.unmount = () => { lifetime.abort(); close?.(); };
}"""
IDLE = "async () => { for (let last; last !== queue; ) await (last = queue); }"
BREAK_STORAGE = {
    "full": """() => {
      for (let size = 2 ** 23; size >= 1; size /= 2)
        try { localStorage.setItem(size, "x".repeat(size)); } catch {}
    }""",
    "blocked": """() => {
      Object.defineProperty(window, "localStorage", { get() { throw new Error("denied"); } });
    }""",
}


def create_widget(host, seed=0):
    if host == "workbench":
        return Cluster(nodes=1, dns=False).show().use("add-deployment").widget
    if host == "challenge":
        return learn.challenge("project/pod").view.widget
    if host == "terminal":
        shown = views.terminal(Cluster(nodes=1, dns=False))
    elif host == "question":
        shown = learn.predict("01.a")
    else:
        shown = learn.practice("cka/refused", seed)
    from ipywidgets import widget_serialization

    model = shown._repr_mimebundle_()["application/vnd.jupyter.widget-view+json"]["model_id"]
    return widget_serialization["from_json"](f"IPY_MODEL_{model}", None)


class Tab:
    """A page with one widget. It hears only the replies to its own messages."""

    def __init__(self, context):
        self.page = page = context.new_page()
        page.expose_function("kernel", self._answer)
        page.on("dialog", lambda dialog: dialog.accept())
        page.goto(ADDRESS)
        self.field = page.locator(".ke-text:visible")
        self.notice = page.locator(".kl-kernel-notice")

    def _answer(self, message):
        replies = []
        self.widget.send = replies.append
        self.widget._handle_custom_msg(message, [])
        return json.dumps([replies, self.widget.whole])

    def show(self, widget, **traits):
        self.widget = widget
        names = ("_esm", "_css", "whole", "launch")
        state = {name: getattr(widget, name) for name in names} | traits
        self.page.evaluate(MOUNT, json.loads(json.dumps(state)))
        return self.wait()

    def wait(self):
        self.page.evaluate(IDLE)
        return self

    def type(self, line):
        self.page.get_by_label("Command line").fill(line)
        self.page.keyboard.press("Enter")
        return self.wait()

    def open_file(self):
        """Open the file, unless a resumed task already has."""
        return self if self.field.is_visible() else self.type("nano a.txt")

    def button(self, name):
        return self.page.get_by_role("button", name=name, exact=True).first

    def press(self, name):
        self.button(name).click()
        return self.wait()

    def download(self):
        with self.page.expect_download() as download:
            self.press("Download")
        return download.value.suggested_filename, Path(download.value.path()).read_text("utf-8")

    @property
    def text(self):
        return self.field.input_value()

    @property
    def status(self):
        return "".join(self.page.locator(".ke-status:visible").all_inner_texts())

    @property
    def offers(self):
        return self.page.locator(".ke-offers span").all_inner_texts()

    @property
    def stored(self):
        values = self.page.evaluate("Object.values(localStorage)")
        return sorted(json.loads(value)["text"] for value in values)


@pytest.fixture
def tab(browser, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "progress.json"))
    monkeypatch.delenv("KUBELAB_STILL", raising=False)
    monkeypatch.setattr("kubelab.learn.packs.results.progress._OPEN", {})
    monkeypatch.setattr("kubelab.learn.tasks.practice_widget._SESSIONS", {})
    errors = []
    with browser.new_context(reduced_motion="reduce") as context:
        context.on("weberror", lambda error: errors.append(error.error))
        context.route(
            f"{ADDRESS}*",
            lambda route: route.fulfill(content_type="text/html", body="<!DOCTYPE html>"),
        )
        yield Tab(context)
    assert errors == []


@pytest.mark.parametrize("host", mark_others(["practice", "workbench", "terminal"], "sweep", 1))
def test_text_outlives_the_kernel_and_the_page(tab, host):
    tab.show(create_widget(host)).open_file().field.fill(TEXT)
    tab.page.evaluate("jupyter.status = 'dead'")
    tab.press("Save and close")
    assert "kernel has stopped" in tab.notice.inner_text() and "keeps your text" in tab.status
    assert 0 < tab.notice.bounding_box()["y"] - tab.button("Download").bounding_box()["y"] < 60
    assert tab.download() == ("a.txt", TEXT)
    assert tab.show(create_widget(host)).open_file().text == TEXT
    tab.page.reload()
    assert tab.show(tab.widget).text == TEXT and "unsaved" in tab.status
    assert not tab.press("Save and close").field.is_visible()
    tab.show(create_widget(host)).open_file()
    if host == "practice":
        assert (tab.text, tab.offers, tab.stored) == (TEXT, [], [TEXT])
    else:
        assert tab.text == "" and tab.press("Restore").text == TEXT
        assert tab.press("Save and close").stored == [TEXT]


def test_a_tasks_saved_text_is_offered_only_to_a_later_launch(tab):
    tab.show(create_widget("practice")).open_file().field.fill(TEXT)
    assert tab.press("Save and close").type("rm a.txt").open_file().offers == []
    tab.show(tab.widget, launch="the next one")
    assert tab.text == "" and tab.press("Restore").text == TEXT
    assert tab.press("Save and close").stored == [TEXT]
    tab.show(tab.widget, launch="a third, with the work restored").open_file().field.fill("more")
    assert tab.press("Save and close").stored == ["more"]


@pytest.mark.parametrize(("host", "close"), [("workbench", "Cancel"), ("practice", "Discard")])
def test_a_save_below_a_file_is_refused_and_the_advice_works(tab, host, close):
    tab.show(create_widget(host)).type("touch a; nano a/b/c").field.fill(TEXT)
    assert tab.press("Save and close").status.startswith("Not saved: /home/learner/a is a file")
    assert tab.press(close).type("mv a old; nano a/b/c").text == TEXT
    assert not tab.press("Save and close").field.is_visible()


def test_a_draft_belongs_to_its_seed(tab):
    tab.show(create_widget("practice")).open_file().field.fill(TEXT)
    tab.show(create_widget("practice", seed=1)).open_file()
    assert (tab.text, tab.offers, tab.stored) == ("", [], [TEXT])


def test_another_launchs_draft_is_only_offered(tab):
    tab.show(create_widget("workbench")).open_file().field.fill(TEXT)
    tab.show(tab.widget, launch="the next one")
    assert tab.text == "" and "another session" in tab.offers[0]
    assert tab.press("Restore").press("Cancel").stored == [TEXT]
    tab.open_file().field.fill("mine")
    assert tab.press("Restore").text == TEXT and tab.press("Restore").text == "mine"
    assert tab.press("Delete").offers == [] and TEXT not in tab.stored


def test_a_draft_does_not_hide_a_file_that_has_changed(tab):
    tab.show(create_widget("terminal")).open_file().field.fill(TEXT)
    tab.show(create_widget("terminal")).type("echo newer > a.txt").open_file()
    assert tab.text == "newer\n" and "has changed" in tab.offers[0]
    tab.field.fill("unwanted")
    assert tab.press("Discard").stored == [TEXT]


@pytest.mark.parametrize("host", ["workbench", "terminal"])
def test_two_tabs_keep_both_texts_and_neither_saves_into_another_file(tab, host):
    tab.show(create_widget(host)).open_file()
    other = Tab(tab.page.context).show(tab.widget)
    tab.field.fill("first")
    other.field.fill("second")
    # A terminal's clock would tell the first tab what the second one does.
    tab.page.evaluate("hold()")
    tab.button("Save and close").click()
    other.press("Save and close").type("nano b.txt")
    tab.page.evaluate("release()")
    tab.wait()
    assert other.press("Save and close").type("nano b.txt").text == ""
    assert other.press("Save and close").open_file().text == "second\n"
    assert other.press("Restore").text == "first"


@pytest.mark.parametrize("host", ["workbench", "terminal"])
def test_a_slow_kernel_is_not_called_dead_and_loses_no_later_typing(tab, host):
    tab.page.clock.install()
    tab.show(create_widget(host)).open_file().field.fill("one")
    tab.wait().page.evaluate("hold()")
    tab.button("Save and close").click()
    tab.page.clock.fast_forward(60_000)
    assert "may be busy" in tab.notice.inner_text()
    assert "has stopped" not in tab.page.locator("main").inner_text()
    tab.page.evaluate("jupyter.connectionStatus = 'connecting'")
    tab.button("Save and close").click()
    tab.page.clock.fast_forward(60_000)
    assert "server cannot be reached" in tab.notice.inner_text()
    tab.field.fill("one two")
    tab.page.evaluate("release()")
    assert "not saved" in tab.wait().status.lower() and not tab.notice.count()
    assert tab.press("Close").open_file().text == "one two"


@pytest.mark.parametrize(
    "host", mark_others(["workbench", "terminal", "practice"], "sweep", keep=1)
)
def test_a_save_that_fails_leaves_the_editor_open(tab, host, monkeypatch):
    def refuse(*_):
        raise DiskFull("No space left on device")

    tab.show(create_widget(host)).open_file().field.fill(TEXT)
    monkeypatch.setattr(TerminalFiles, "create_file", refuse)
    assert tab.press("Save and close").status.startswith("Not saved: No space left on device.")
    assert tab.press("Close").open_file().text == TEXT


@pytest.mark.parametrize("problem", BREAK_STORAGE)
def test_without_storage_the_editor_says_so_and_still_works(tab, problem):
    tab.page.evaluate(BREAK_STORAGE[problem])
    tab.show(create_widget("terminal")).open_file().field.fill(TEXT)
    assert "full or blocked" in tab.status and tab.download() == ("a.txt", TEXT)
    assert tab.show(create_widget("terminal")).open_file().text == TEXT
    assert not tab.press("Save and close").field.is_visible()


def test_nothing_is_stored_of_an_object_or_in_the_dashboard(tab):
    tab.show(create_widget("workbench")).type("kubectl edit deployment web")
    tab.field.fill(tab.text.replace("replicas: 3", "replicas: 2"))
    assert tab.stored == [] and tab.press("Save and close").stored == []
    tab.show(tab.widget, launch=None).open_file().field.fill(TEXT)
    assert tab.stored == [] and tab.press("Save and close").stored == []


def test_a_new_manifest_is_kept_before_and_after_it_is_applied(tab):
    def open_manifest():
        tab.show(create_widget("workbench"))
        Bench(tab.page.locator(".kl")).press("Anything, as YAML…")

    manifest = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: mine}\n"
    open_manifest()
    tab.field.fill(manifest)
    open_manifest()
    assert tab.text == manifest and not tab.press("Apply").field.is_visible()
    open_manifest()
    assert tab.text == "" and tab.press("Restore").text == manifest
    assert not tab.press("Cancel").field.is_visible() and tab.stored == [manifest]


def test_old_saved_texts_make_room_but_drafts_and_damaged_records_do_no_harm(tab):
    tab.show(create_widget("terminal"), launch="earlier").open_file().field.fill("draft")
    tab.page.evaluate("localStorage['kubelab draft 1 damaged'] = '{'")
    tab.show(create_widget("terminal"))
    for text in "1234":
        tab.type("rm -f a.txt; nano a.txt").field.fill(text)
        tab.press("Save and close")
    tab.page.evaluate("delete localStorage['kubelab draft 1 damaged']")
    assert tab.stored == ["2", "3", "4", "draft"]


@pytest.mark.parametrize(
    ("host", "names"),
    [("workbench", ["Step", "Undo"]), ("practice", ["Check"]), ("question", ["Submit"])],
)
def test_a_lost_kernel_is_named_beside_any_button(tab, host, names):
    tab.show(create_widget(host)).page.evaluate("jupyter.isDisposed = true")
    if host == "question":
        tab.page.get_by_role("radio").first.check()
    for name in names:
        notice, button = tab.press(name).notice.bounding_box(), tab.button(name).bounding_box()
        assert abs(notice["y"] - button["y"]) < notice["height"] + 10
        assert notice["x"] <= button["x"] + button["width"] / 2 <= notice["x"] + notice["width"]


def open_corefile(tab):
    tab.page.locator(".kl-more > summary").click()
    return tab.press("Edit the Corefile…")


def test_a_corefile_stays_a_draft_until_it_is_applied_or_discarded(tab):
    cluster = build_cluster()
    stored, edited = get_corefile(cluster), get_corefile(cluster) + "# edited\n"
    open_corefile(tab.show(views.dns(cluster).widget)).field.fill(edited)
    tab.page.reload()
    assert open_corefile(tab.show(tab.widget)).text == edited
    assert open_corefile(tab.press("Preview").type("kubectl get svc")).text == edited
    assert open_corefile(tab.press("Preview").press("Leave the preview")).text == edited
    # Inside the preview, Cancel discards only what has been typed since.
    open_corefile(tab.press("Preview")).field.fill("junk")
    assert tab.press("Cancel").stored == [edited] and get_corefile(cluster) == stored
    assert tab.press("Apply").stored == [] and get_corefile(cluster) == edited
    assert open_corefile(tab.press("Undo")).text == edited and get_corefile(cluster) == stored
    assert tab.press("Preview").press("Apply").stored == []
    open_corefile(tab).field.fill(add_lines(stored, "hosts {", "db.corp 10.0.0.1", "}"))
    assert tab.page.locator(".ke-problem").inner_text().startswith("Line 8: CoreDNS will skip")
    assert tab.press("Cancel").stored == [] and open_corefile(tab).text == edited


def test_the_up_arrow_recalls_every_command_after_a_reload(tab):
    tab.show(create_widget("workbench")).type("echo one").type("echo two").page.reload()
    field = tab.show(tab.widget).page.get_by_label("Command line")
    for command in ("echo two", "echo one"):
        field.press("ArrowUp")
        assert field.input_value() == command
