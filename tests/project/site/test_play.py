"""The playground: its terminal, editor and preview, practice tasks and shared links."""

from __future__ import annotations

import io
import os
import textwrap
import time
import zipfile

import pytest

from tests.project.site.conftest import BELOW, LAPTOP, Files, find_outside_window, serve
from tests.project.site.test_lab import OLD_LINKS
from website.service_workers import format_worker

pytestmark = [pytest.mark.browser, pytest.mark.native, pytest.mark.slow, pytest.mark.sweep]

TASK = """\
kind: Task
title: One pod is not enough
text: Let there be three.
start: {do: kubectl create deployment web --image=nginx}
checks:
- that: three pods are ready
  wait: deployment/web jsonpath={.status.readyReplicas}=3
- that: a note is left
  kubectl: get configmap note
solution: |
  kubectl scale deployment web --replicas=3
  kubectl apply -f - <<EOF
  apiVersion: v1
  kind: ConfigMap
  metadata: {name: note}
  EOF
"""
FLASK_APP = """\
cat > app.py <<EOF
from flask import Flask
app = Flask(__name__)
@app.route("/")
def index():
    return f"<h1>{6 * 7}</h1>"
app.run(host="0.0.0.0", port=5000)
EOF
cat > Dockerfile <<EOF
FROM python:3.12-slim
RUN pip install flask
COPY app.py .
CMD ["python", "app.py"]
EOF
docker build -t answer:1 .
k create deployment answer --image=answer:1
k expose deployment answer --port=5000 --type=NodePort
k rollout status deployment/answer && sleep 1 && minikube service answer
"""
PASTE = """text => {
  const clipboardData = new DataTransfer();
  clipboardData.setData("text/plain", text);
  const at = document.querySelector("#terminal textarea");
  at.dispatchEvent(new ClipboardEvent("paste", {clipboardData, bubbles: true}));
}"""
DROP = """([name, text]) => {
  const dataTransfer = new DataTransfer();
  dataTransfer.items.add(new File([text], name));
  document.body.dispatchEvent(new DragEvent("drop", {dataTransfer, bubbles: true}));
}"""
DROP_BYTES = """(target, bytes) => {
  const dataTransfer = new DataTransfer();
  dataTransfer.items.add(new File([new Uint8Array(bytes)], "dropped.yaml"));
  target.dispatchEvent(new DragEvent("drop", {dataTransfer, bubbles: true, cancelable: true}));
}"""
UPDATE_AND_READ = """async () => {
  const taken = new Promise(done => { navigator.serviceWorker.oncontrollerchange = done; });
  await (await navigator.serviceWorker.register("sw.js")).update();
  await taken;
  return (await fetch("lesson")).json();
}"""
EVIL = "<img src=x onerror=\"document.title='ran'\">"


SCREEN = (
    "[...document.querySelectorAll('#terminal :is(.kt-output, .kt-line > .kt-prompt)')]"
    ".map(part => part.textContent).join('')"
)
PROMPT = "learner@kubelab:~$"
VIEW = "#view .kl"


def wait_for_text(page, text):
    page.wait_for_function(f"text => {SCREEN}.includes(text)", arg=text)


def enter(page, command, expected=None):
    # A click on the line that is being edited would move the caret.
    page.click("#terminal", position={"x": 5, "y": 5})
    page.keyboard.type(f"{command}\n")
    if expected:
        wait_for_text(page, expected)


def paste(page, text):
    page.evaluate(PASTE, text)
    enter(page, "")


def replace_in_editor(page, text):
    page.click("#editor textarea")
    page.keyboard.press("Control+a")
    page.keyboard.insert_text(text)


def copy_link(page):
    page.click("#share")
    page.wait_for_function("location.hash.length > 9")
    return page.evaluate("location.search + location.hash")


def test_a_url_leads_to_the_paste_box(visit, served):
    page = visit(viewport=LAPTOP).live("play/")
    enter(page, f"k apply -f {served}note.yaml", "was not downloaded")
    page.click("#paste")
    page.wait_for_selector(f"{VIEW} textarea:focus")
    page.keyboard.insert_text("apiVersion: v1\nkind: ConfigMap\nmetadata: {name: note}\n")
    page.locator(VIEW).get_by_role("button", name="Apply", exact=True).click()
    enter(page, "k get configmap -o name", "configmap/note\n")
    assert page.is_hidden("#paste-offer")
    page.wait_for_function("document.getElementById('view-pane').scrollTop === 0")
    page.click("[data-pane=editor]")
    page.wait_for_function("document.getElementById('file').value === 'added/pasted.yaml'")


def test_an_image_is_built_deployed_and_shown_without_a_server(visit):
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    page = visitor.live("play/")
    page.wait_for_function("async () => await caches.match('../play.css')")
    visitor.context.set_offline(True)
    page.set_viewport_size(LAPTOP | {"width": 1440})
    page.wait_for_function("document.getElementById('terminal').dataset.columns >= 100")
    page.set_viewport_size(LAPTOP)
    page.wait_for_function("document.getElementById('terminal').dataset.columns < 100")
    assert int(page.get_attribute("#terminal", "data-columns")) >= 80
    assert find_outside_window(page, f"#terminal, {VIEW}, .step, .bar > *") == []
    terminal, view = (page.locator(name).bounding_box() for name in ("#terminal", VIEW))
    assert terminal["x"] + terminal["width"] <= view["x"]

    enter(page, "mkdir app && cd app && vi index.html")
    page.wait_for_selector("#save")
    script = "<script>document.querySelector('h1').textContent = 'ran'</script>"
    replace_in_editor(page, f"<h1>My own page</h1>{script}")
    page.click("#save")
    page.wait_for_selector("#save", state="hidden")
    paste(page, "cat > Dockerfile <<EOF\nFROM nginx\nCOPY . /usr/share/nginx/html\nEOF\n")
    enter(page, "docker build -t mine:1 .")
    enter(page, "k create deployment mine --image=mine:1")
    enter(page, "k expose deployment mine --port=80 --type=NodePort")
    # Time runs by itself, so the pod starts.
    enter(page, "k rollout status deployment/mine", "successfully rolled out")
    page.wait_for_selector(f"{VIEW} [data-name^='default/mine-']")
    # The rollout can finish before kube-proxy has written the Service's rules. The preview sends
    # only one request, so wait until the NodePort works.
    retry = "until curl -sf $(minikube service mine --url); do sleep 1; done; echo up-$((6 * 7))"
    enter(page, retry, "up-42")
    page.click("[data-pane=preview]")
    assert page.frame_locator("#page").locator("h1").inner_text() == "My own page"
    assert page.get_attribute("#page", "sandbox") == ""


def test_a_flask_app_runs_and_a_link_to_it_asks_first(visit):
    page = visit(reduced_motion="reduce").live("play/")
    paste(page, FLASK_APP)
    assert page.frame_locator("#page").locator("h1").inner_text() == "42"
    page.evaluate(
        "hash => { history.replaceState(null, '', '#'); location.hash = hash; }", copy_link(page)
    )
    page.wait_for_selector("#no-page")
    page.click("#allow")
    page.wait_for_selector("#consent", state="hidden")
    assert page.frame_locator("#page").locator("h1").inner_text() == "42"


def test_the_terminal_the_editor_and_a_link_to_a_past_step(visit):
    page = visit(viewport=LAPTOP, reduced_motion="reduce").live("play/")
    enter(page, "k get nodes -o jsonpath='{.items[*].metadata.name}'", f"node-3\n{PROMPT}")
    page.click("[data-pane=editor]")
    page.click("#apply")
    wait_for_text(page, "service/web created")
    page.click("#terminal")
    page.keyboard.type("kubectl get dep")
    page.keyboard.press("Tab")
    page.keyboard.press("Enter")
    wait_for_text(page, "UP-TO-DATE")
    # A line that wraps is edited in place, and recalled from the history.
    page.keyboard.type("cho " + "x" * 130 + " | wc -c")
    page.keyboard.press("Home")
    enter(page, "e", "\n131\n")
    page.keyboard.press("ArrowUp")
    page.keyboard.press("Control+w")
    enter(page, "-l", "\n1\n")
    assert page.evaluate(SCREEN).count("echo xxx") == 2
    enter(page, "clear; k get pods -w", "Running")
    page.keyboard.press("Control+c")
    enter(page, "k exec -it deploy/web -- sh")
    enter(page, "echo in $HOSTNAME", "in web-")
    enter(page, "exit")
    enter(page, "k edit deployment web")
    editor = page.locator("#editor textarea")
    editor.wait_for()
    for encoding in ("utf-8-sig", "utf-16"):
        editor.evaluate(DROP_BYTES, list(f"# é {encoding}\r\n".encode(encoding)))
        page.locator("#editor .ke-comment", has_text=encoding).wait_for()
    editor.evaluate(DROP_BYTES, list(b"\x89PNG"))
    page.locator("#problem", has_text="text file").wait_for()
    assert editor.input_value().startswith("# é utf-8-sig\n# é utf-16\n")
    assert not page.is_visible("#catalog")
    page.click("#cancel")
    wait_for_text(page, "Edit cancelled")

    page.click("[data-pane=editor]")
    page.wait_for_selector("#editor >> text=Deployment")
    replace_in_editor(page, f"kind: Pod\nname: {EVIL}\n")
    page.wait_for_selector(".ke-wrong")
    page.click("[data-pane=view]")
    for _ in range(3):
        page.click('[aria-label="Back"]')
        page.wait_for_selector(f"{VIEW}:not([aria-busy])[data-mode=past]")
    step = page.get_attribute(VIEW, "data-focus"), page.inner_text(".kl-sentence")

    other = visit(viewport=LAPTOP, reduced_motion="reduce").live("play/" + copy_link(page))
    assert (other.get_attribute(VIEW, "data-focus"), other.inner_text(".kl-sentence")) == step
    wait_for_text(other, "Edit cancelled")
    other.click("[data-pane=editor]")
    other.wait_for_selector("#editor >> text=onerror")
    assert other.title() == "Playground · kubelab"
    assert other.locator("#editor img").count() == 0


@pytest.mark.promise
def test_links_from_b8b38ae_open(visit):
    page = visit(reduced_motion="reduce").live("play/" + OLD_LINKS["deployment"])
    assert page.inner_text(".kl-tabs [aria-pressed=true]") == "Scheduler"
    enter(page, "k get deployment web; grep -c web manifest.yaml", "5/5")
    wait_for_text(page, "\n4\n")
    page.evaluate("hash => { location.hash = hash; }", OLD_LINKS["task"])
    page.wait_for_selector("#solved")
    page.evaluate("hash => { location.hash = hash; }", OLD_LINKS["task"][:60])
    page.wait_for_selector("text=This link cannot be read: it is truncated or damaged.")


def test_checks_tick_off_and_progress_is_kept(visit, site):
    with zipfile.ZipFile(site / BELOW / "week3.zip", "w") as archive:
        archive.writestr("week3/more.yaml", TASK)
    page = visit(viewport=LAPTOP, reduced_motion="reduce").live("play/?pack=../week3.zip")
    assert "Let there be three." in page.inner_text("#task")
    wait_for_text(page, PROMPT)
    assert page.inner_text("#count") == "0 of 2 pass"
    enter(page, "k scale deployment web --replicas=3")
    page.wait_for_selector("text=1 of 2 pass")
    page.click("#check")
    assert "no configmap note" in page.inner_text("#goals [data-state=failed]")
    paste(page, textwrap.dedent(TASK.partition("replicas=3\n")[2]))
    page.wait_for_selector("#solved")
    assert find_outside_window(page, f"#task, #terminal, {VIEW}") == []

    link = copy_link(page)
    page.goto(page.url.partition("?")[0] + "#practice")
    page.wait_for_selector("#catalog >> text=1 of 1 solved")
    page = visit(reduced_motion="reduce").live("play/" + link)
    page.wait_for_selector("#solved")
    assert page.inner_text("#count") == "2 of 2 pass"
    assert page.locator("#goals [data-state=met]").count() == 2


def test_two_packs_with_one_folder_are_both_kept(visit, site):
    with zipfile.ZipFile(site / BELOW / "ours.zip", "w") as archive:
        archive.writestr("week5/more.yaml", TASK)
    with zipfile.ZipFile(site / BELOW / "theirs.zip", "w") as archive:
        archive.writestr("week5/more.yaml", TASK.replace("One pod", "A single pod"))
        archive.writestr("week5/wrong.yaml", TASK.replace("wait:", "wiat:"))
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    visitor.live("play/?pack=../ours.zip")
    page = visitor.live("play/?pack=../theirs.zip")
    wait_for_text(page, "wrong.yaml:7")
    link = copy_link(page)
    page.click("#open-catalog")
    assert page.locator(".pack", has_text="week5").count() == 2
    assert "wrong.yaml:7" in page.inner_text("#items")
    other = visit(reduced_motion="reduce").live("play/" + link)
    assert other.inner_text("#task-title").startswith("A single pod")


def test_a_tasks_files_outlast_another_task_and_a_reload(visit, site):
    from playwright.sync_api import expect

    with zipfile.ZipFile(site / BELOW / "week4.zip", "w") as archive:
        archive.writestr("week4/first.yaml", TASK)
        archive.writestr("week4/second.yaml", TASK.replace("One pod", "A single pod"))

    def open_task(title):
        if not page.is_visible("#catalog"):
            page.click("#open-catalog")
        page.click(f"#items >> text={title}")
        page.wait_for_selector("#catalog", state="hidden")

    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    page = visitor.live("play/?pack=../week4.zip")
    open_task("One pod")
    enter(page, "echo first > note; echo [$(cat note)]", "[first]")
    page.click("[data-pane=editor]")
    field = page.locator("#editor textarea")
    expect(field).to_have_value("first\n", timeout=120_000)
    field.fill("second")
    open_task("A single pod")
    enter(page, "cat note", "No such file")
    visitor.live("play/?pack=../week4.zip")
    open_task("One pod")
    page.click("[data-pane=editor]")
    expect(field).to_have_value("second", timeout=120_000)
    page.click("#my-files")
    assert page.inner_text(".klq-versions pre").strip() == "first"
    page.click("text=Bring it back")
    expect(field).to_have_value("first\n", timeout=120_000)


def test_an_exam_survives_a_reload_and_ends_when_its_time_is_up(visit):
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    with zipfile.ZipFile(archive := io.BytesIO(), "w") as files:
        lesson = "notebooks: [scheduler]\n"
        files.writestr("quiz/first.yaml", TASK + lesson)
        files.writestr("quiz/second.yaml", TASK.replace("One pod", "A single pod") + lesson)
    page = visitor.live("play/#practice")
    page.set_input_files(
        "#chosen", {"name": "quiz.zip", "mimeType": "application/zip", "buffer": archive.getvalue()}
    )
    page.wait_for_selector("text=quiz: 2 items")
    page.select_option("#minutes", "15")
    page.click("#start-exam")
    page.wait_for_selector("#timer >> text=/^1[45]:\\d\\d left$/")
    assert page.locator("#goals li, #hint:visible, #solution:visible").count() == 0
    enter(page, "k scale deployment web --replicas=3; k create configmap note", "note created")
    page.click("#next")
    page.wait_for_selector("[aria-label='Task 2'][aria-current=true]")
    enter(page, "echo mine > note; k get configmap note", "NotFound")
    page.on("dialog", lambda dialog: dialog.accept())
    page.wait_for_function("JSON.stringify(localStorage).includes('echo mine')")
    visitor.live("play/")
    page.click("#resume")
    page.wait_for_selector("[aria-label='Task 2'][aria-current=true]")
    enter(page, "echo [$(cat note)]", "[mine]")
    page.evaluate("() => { const now = Date.now; Date.now = () => now() + 15 * 60_000; }")
    page.wait_for_selector("text=Your score: 50%")
    assert page.inner_text("#checks .failed small").startswith("failed check: ")
    assert page.get_attribute("#checks .failed a", "href") == "../lessons/scheduler/"
    assert page.inner_text("#total").startswith("1/")


def test_a_pack_stays_in_the_browser(visit, site):
    visitor = visit(reduced_motion="reduce")
    page = visitor.live("play/")
    page.evaluate(DROP, ["wrong.yaml", TASK.replace("wait:", "wiat:")])
    page.wait_for_selector("text=wrong.yaml:7: `wiat` is not a field of a check")
    page.evaluate(DROP, ["more.yaml", TASK])
    page.wait_for_selector("text=mine: 1 item")
    page.reload(wait_until="commit")
    page.wait_for_selector('html[data-kubelab="live"]')
    page.click("#open-catalog")
    page.click(".pack >> text=mine")
    page.click("[data-item='packs/mine/more']")
    page.wait_for_selector("text=Let there be three.")
    # This is another origin, and it sends no CORS headers.
    with serve(site) as far:
        visitor.allowed.append(far)
        page.click("#open-catalog")
        page.click("#own summary")
        page.fill("[name=link]", f"{far}{BELOW}/index.yaml")
        page.press("[name=link]", "Enter")
        page.wait_for_selector("text=does not allow cross-origin requests (CORS)")


@pytest.mark.promise
def test_the_second_visit_needs_no_network_and_offers_the_last_ones_work(visit):
    """The service worker caches the files as they load, so nothing is downloaded twice."""
    Files.sent.clear()
    visitor = visit()
    page = visitor.live("play/")
    deadline = time.monotonic() + 60
    is_cached = "async url => Boolean(await caches.match(url))"
    scripts = ("gallery.mjs", "unpack.mjs", "zstddec.mjs")
    for name in ("", "play/", *scripts, "gallery/tour/deploy/story.json"):
        while not page.evaluate(is_cached, visitor.served + name):
            assert time.monotonic() < deadline, f"{name} is not cached"
            page.wait_for_timeout(100)
    sent = [path.name for path in Files.sent]
    assert [name for name in sent if name.endswith(".zst")] == ["playground.zst"]
    assert sent.count("pyodide.asm.wasm") == 1
    # A query string is part of a module's address, because the module may read it.
    url = f"{visitor.served}worker.mjs?plain"
    assert page.evaluate("url => fetch(url).then(response => response.url)", url) == url
    assert not page.is_visible("#last-visit")
    enter(page, "echo mine > note; k create deployment kept --image=nginx", "kept created")
    visitor.context.set_offline(True)
    page.reload(wait_until="commit")
    page.wait_for_selector('html[data-kubelab="live"]')
    assert "Live" in page.inner_text("#state")
    page.click("#resume")
    page.wait_for_selector("text=Paused at your visit's step.")
    enter(page, "echo $(cat note) $(k get deploy -o name)", "mine deployment.apps/kept")
    assert page.inner_text("#state") == "Live"
    page.on("dialog", lambda dialog: dialog.accept())
    page.click("#reset")
    page.wait_for_function("!JSON.stringify(localStorage).includes('kept')")
    page.click("a.home")
    page.wait_for_selector(".player .kl")


def test_a_new_version_does_not_take_old_files_from_the_http_cache(visit, tmp_path):
    class Cached(Files):
        def end_headers(self):
            self.send_header("Cache-Control", "max-age=600")
            super().end_headers()

    (tmp_path / "course").mkdir()
    (tmp_path / "course/index.html").write_text("", "utf-8")
    lesson, worker = tmp_path / "course/lesson", tmp_path / "course/sw.js"
    # JupyterLite's part of the worker does this.
    rest = "oninstall = () => skipWaiting(); onactivate = () => clients.claim();"
    visitor = visit()
    with serve(tmp_path, Cached) as address:
        visitor.allowed.append(address)
        visitor.page.goto(f"{address}course/")
        for version in (1, 2):
            lesson.write_text(str(version), "utf-8")
            worker.write_text(
                format_worker("course-sw.js", lesson.parent, [lesson]) + rest, "utf-8"
            )
            for path in (lesson, worker):
                os.utime(path, (version * 1e8,) * 2)
            assert visitor.page.evaluate(UPDATE_AND_READ) == version


def test_the_editor_keeps_unsaved_and_saved_text_through_a_reload(visit):
    from playwright.sync_api import expect

    visitor = visit(viewport=LAPTOP)
    page = visitor.live("play/")
    field = page.locator("#editor textarea")
    enter(page, "nano saved.txt")
    field.fill("saved")
    page.click("#save")
    field.wait_for(state="hidden")
    enter(page, "nano draft.txt")
    field.fill("draft")
    visitor.live("play/")
    enter(page, "nano draft.txt")
    expect(field).to_have_value("draft", timeout=120_000)
    page.click("#cancel")
    field.wait_for(state="hidden")
    page.click("[data-pane=editor]")
    page.get_by_label("Name of a new file").fill("saved.txt")
    page.keyboard.press("Enter")
    page.locator("#editor").get_by_role("button", name="Restore").click()
    with page.expect_download() as download:
        page.get_by_role("button", name="Download", exact=True).click()
    assert download.value.path().read_text("utf-8") == "saved"
    enter(page, "echo [$(cat saved.txt)]", "[saved]")
