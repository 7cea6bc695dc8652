"""Figures and tasks go live in a lesson's page, which keeps the reader's work."""

import re
from pathlib import Path

import pytest

from kubelab.learn.saved_work import work_file
from tests.learn.whatif.test_questions import QUESTIONS
from tests.project.site.conftest import (
    BELOW,
    LAPTOP,
    PHONE,
    Files,
    Visit,
    count_bytes,
    is_in_sight,
    serve,
)
from tests.project.site.test_gallery import load
from tests.views.browser.bench import Bench
from tests.views.browser.still_frame import fail_check, print_outputs, reach_verdict
from website.frame import compute_digest

pytestmark = [pytest.mark.browser, pytest.mark.native, pytest.mark.slow, pytest.mark.sweep]

WAIT_FOR_CACHE = """async () => {
  const { scriptURL } = (await navigator.serviceWorker.ready).active;
  const names = JSON.parse((await (await fetch(scriptURL)).text()).match(/LIVE_FILES = (.*);/)[1]);
  for (const name of names) await (await fetch(new URL(name, scriptURL))).arrayBuffer();
}"""
# A notebook's report on the same site, whose kernel only collects what is uploaded.
SHOW_REPORT = """async () => {
  const { renderReport } = await import("../live.mjs");
  let reply;
  const model = {
    get: () => ({ html: "Progress", launch: "notebooks", maxBytes: 1e6 }),
    on: (_, listener) => (reply = listener),
    send({ id, progress }, _, [chunk]) {
      if (progress) window.answers = JSON.parse(progress).entries;
      if (chunk) window.uploaded = [...new Uint8Array(chunk)];
      reply({ id, text: "Restored.", succeeded: true });
    },
  };
  renderReport({ model, el: document.querySelector("main") });
}"""
REFUSE_STORAGE = """Storage.prototype.setItem = IDBFactory.prototype.open = () => {
  throw new DOMException("", "QuotaExceededError");
};"""
DAMAGE_COPY = """() => new Promise(done => {
  indexedDB.open("kubelab-work").onsuccess = ({ target }) => {
    const store = target.result.transaction("copies", "readwrite").objectStore("copies");
    store.getAll().onsuccess = ({ target: { result: [copy] } }) =>
      store.put({ ...copy, digest: "damaged", file: copy.file.slice(0, 99) });
    store.transaction.oncomplete = () => done();
  };
})"""
COUNT_SET_ASIDE = """() => new Promise(done => {
  indexedDB.open("kubelab-work").onsuccess = ({ target }) => {
    const request = target.result.transaction("copies").objectStore("copies").getAll();
    request.onsuccess = () => done(request.result.filter(copy => !copy.isPage).length);
  };
})"""
BLOCK_LOCAL_STORAGE = """() => {
  const get = () => { throw new DOMException("", "SecurityError"); };
  Object.defineProperty(window, "localStorage", { get });
}"""


def wait_for_cache(page):
    """Wait for the files that the service worker downloads once Python has started."""
    page.evaluate(WAIT_FOR_CACHE)


def go_live(box, control):
    """Use a control, and accept the download if it is offered. Return the offer's text."""
    control.click()
    yes, live = box.get_by_role("button", name="Go live"), box.locator(":scope.live")
    yes.or_(live).wait_for()
    offer = box.locator(".offer p").inner_text() if yes.count() else ""
    if offer:
        yes.press("Enter")
    live.wait_for()
    return offer


def start_task(page):
    task = page.locator("aside.task")
    go_live(task, task.locator("> .view > button"))
    return task


def enter(box, text):
    box.locator(".kl-console textarea").fill(text)
    box.locator(".kl-console textarea").press("Enter")
    box.locator(".kl:not([aria-busy])").wait_for()


def check(task):
    task.locator("[data-do=check]").click()
    task.locator(".kl-task-side :is([data-state=failed], [data-state=met])").first.wait_for()


def hand_in(page):
    page.get_by_role("button", name="Hand in…", exact=True).click()
    page.get_by_label("Your name").fill("Ada")
    with page.expect_download() as download:
        page.keyboard.press("Enter")
    assert download.value.suggested_filename == "Ada.zip"
    return work_file.read_work(download.value.path().read_bytes(), "the hand-in")


def test_the_live_front_page_shows_its_command_line_on_a_small_laptop(visit):
    visitor = visit(viewport={"width": 1366, "height": 650}, reduced_motion="reduce")
    visitor.page.goto(visitor.served)
    player = visitor.page.locator(".player.shown")
    player.locator(".kl-drawing svg").wait_for()
    go_live(player, player.get_by_role("link", name="Try it live"))
    player.locator(".kl-console textarea").wait_for()
    assert all(is_in_sight(player.locator(one)) for one in (".kl-console", ".kl-headline"))


def test_the_live_front_page_answers_no_question(visit):
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    visitor.page.goto(visitor.served)
    player = visitor.page.locator(".player.shown")
    player.locator(".kl-drawing svg").wait_for()
    player.locator(".kl").press("End")
    go_live(player, player.get_by_role("link", name="Try it live"))
    player.locator(".kl-suggestion").wait_for()
    assert not player.locator(".kl-answer").count()


def test_the_buttons_name_an_unsolved_task_without_python(visit):
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    visitor.page.goto(f"{visitor.served}lessons/scheduler/")
    visitor.page.locator("#your-work").get_by_text(
        "Task not solved yet: Get the trainer"
    ).wait_for()


def test_a_reader_edits_the_corefile_and_sees_the_line_that_decides(visit):
    visitor = visit(viewport={"width": 1366, "height": 650}, reduced_motion="reduce")
    visitor.page.goto(f"{visitor.served}lessons/dns/")
    player = visitor.page.locator("[id='dns/other-namespace']")
    player.scroll_into_view_if_needed()
    player.get_by_role("button", name="Skip", exact=True).click()
    player.locator(".kl").press("End")
    go_live(player, player.get_by_role("link", name="Try it live"))
    bench = Bench(player.locator(".kl")).wait()
    bench.select("link", "chain").press("Edit the Corefile…")
    editor = player.locator(".kl-editor textarea")
    rule = "rewrite name api.shop.svc.cluster.local api.default.svc.cluster.local"
    editor.fill(editor.input_value().replace("ready\n", f"ready\n    {rule}\n"))
    assert "Line 7 of the Corefile rewrites api.shop" in bench.press("Preview").sentence
    assert "CoreDNS has reloaded its Corefile" in bench.press("Apply").finish().sentence


@pytest.mark.promise
def test_a_lesson_is_finished_on_its_page_with_a_reload_and_a_second_tab(visit):
    Files.sent.clear()
    other = visit()
    wait_for_cache(other.live("play/"))
    other.page.close()
    playground = count_bytes(Files.sent)
    Files.sent.clear()
    visitor, name = visit(viewport=LAPTOP, reduced_motion="reduce"), "tour/power-cut"
    page = visitor.page
    page.goto(f"{visitor.served}lessons/tour/")
    for player in page.locator(".player").all():
        player.scroll_into_view_if_needed()
        player.locator(".kl").wait_for()
    player, options = page.locator(f"[id='{name}']"), load(name).lettered
    right = QUESTIONS[name]
    wrong = min(options.keys() - {right})
    for letter in (wrong, right):
        player.locator(".kl").press("Home")
        player.get_by_role("button", name=options[letter].says, exact=True).click()
    player.locator(".kl").press("End")
    verdict = player.locator(".kl-answer").inner_text()
    offer = go_live(player, player.locator("g[data-kind=Pod]").first)
    assert abs(int(re.search(r"(\d+) MB", offer)[1]) - playground / 1e6) < 1
    player.locator(".kl-selected").first.wait_for()
    assert player.locator(".kl-answer").inner_text() == verdict

    task = start_task(page)
    assert len(page.workers) == 1
    assert is_in_sight(task.locator(".kl-player"))
    enter(task, "start_node node-2; skip 30s; echo saved > notes.txt")
    task.get_by_role("button", name="Edit files").click()
    task.locator(".kl-files textarea").fill("a draft")
    page.reload()
    assert task.locator(".kl-files textarea").input_value() == "a draft"
    assert is_in_sight(task.locator("[data-do=check]"))
    wait_for_cache(page)
    first_lesson = list(Files.sent)

    Files.sent.clear()
    second = visitor.context.new_page()
    second.goto(f"{visitor.served}lessons/scheduler/")
    its_task = second.locator("aside.task")
    assert not go_live(its_task, its_task.get_by_role("button", name="Start the task"))
    enter(its_task, "echo other > other.txt")
    its_task.locator(".kl-file-tabs button").wait_for(state="attached")
    second.close()
    assert not [one for one in Files.sent if one.suffix in (".zst", ".zip", ".wasm", ".mjs")]

    Files.sent.clear()
    enter(task, "kubectl delete pods -l app=web")
    check(task)
    page.get_by_role("heading", name="Your work").scroll_into_view_if_needed()
    work = hand_in(page)
    page.get_by_text("✓ Task solved").wait_for()
    assert count_bytes([*first_lesson, *Files.sent]) <= 1.1 * playground
    files = {Path(path).name: data for path, data in work.files.items()}
    assert files == {"notes.txt": b"a draft\n", "other.txt": b"other\n"}
    assert work.entries["tour/spread"]["passed"] and work.entries[name]["right"]
    assert work.entries[name]["first"] == {"key": wrong, "right": False}
    for _ in range(2):
        # Restoring the copy in Jupyter leaves it for the pages.
        page.goto(f"{visitor.served}lessons/")
        page.evaluate(SHOW_REPORT)
        page.get_by_role("button", name="Restore this copy").click()
        page.get_by_role("status").get_by_text("Restored.").wait_for()
        assert work_file.read_work(bytes(page.evaluate("uploaded")), "the copy") == work
        assert page.evaluate("Object.keys(answers)") == [name]
    page.get_by_role("link", name="✓ Task solved · 1 of").click()
    player.scroll_into_view_if_needed()
    assert player.locator(".kl-answer").inner_text() == verdict
    # The copy is still offered if the answers cannot be read.
    page.goto(f"{visitor.served}lessons/")
    page.evaluate(BLOCK_LOCAL_STORAGE)
    page.evaluate(SHOW_REPORT)
    page.get_by_role("button", name="Restore this copy").wait_for()


@pytest.mark.parametrize("viewport", [LAPTOP, PHONE], ids=["laptop", "phone"])
def test_the_frame_stands_still_on_a_lessons_page(visit, viewport):
    visitor = visit(viewport=viewport, reduced_motion="reduce")
    page = visitor.page
    page.goto(f"{visitor.served}lessons/kubelet/#kubelet/command")
    player = page.locator(".player:target")
    player.get_by_role("button", name="Skip", exact=True).click()
    go_live(player, player.locator("figcaption a"))
    player.locator(".kl").evaluate("root => root.scrollIntoView()")
    reach_verdict(player.locator(".kl"))
    task = start_task(page).locator(".kl")
    task.locator(".kl-drawing g[data-key]").first.wait_for(state="attached")
    Bench(task).wait()
    fail_check(task)
    print_outputs(task, ".kl-task-text", ".kl-goals li")


def test_typed_changes_take_effect_without_a_player_and_outlast_a_reload(visit):
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    page, repair = visitor.page, "kubectl set image deployment web nginx=nginx:1.28"
    page.goto(f"{visitor.served}lessons/controllers/")
    task = start_task(page)

    def press(name):
        task.get_by_role("button", name=name, exact=True).click()
        task.locator(".kl:not([aria-busy])").wait_for()

    press("Edit files")
    enter(task, repair)
    press("Continue")
    assert "web now runs nginx:1.28" in task.locator(".kl-what").inner_text()
    for name in ("Step through it", "Undo", "Edit files"):
        press(name)
    enter(task, f"kubectl get pods\n{repair}")
    enter(task, "kubectl rollout status deployment web")
    assert "Waiting for deployment" in task.get_by_role("log").inner_text()
    check(task)
    assert hand_in(page).entries["controllers/stuck-rollout"]["passed"]
    wait_for_cache(page)
    page.reload()
    task.locator(".kl-task-title[data-solved=true]").wait_for()


def test_python_starts_while_the_reader_reads_only_if_it_is_cached(visit):
    visitor = visit(viewport=LAPTOP)
    page = visitor.page
    page.goto(f"{visitor.served}lessons/tour/", wait_until="networkidle")
    assert not page.workers and not [url for url in visitor.asked if "pyodide" in url]
    start_task(page)
    wait_for_cache(page)
    Files.sent.clear()
    with page.expect_worker():
        page.goto(f"{visitor.served}lessons/etcd/")
    assert not page.locator(".offer").count()
    start_task(page)
    assert len(page.workers) == 1
    assert not [one for one in Files.sent if one.suffix in (".zst", ".zip", ".wasm", ".mjs")]


def test_a_reload_and_the_back_button_return_to_the_readers_place(visit):
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    page = visitor.page
    page.goto(f"{visitor.served}lessons/scheduler/")
    page.eval_on_selector_all("main > details", "all => all.forEach(one => (one.open = true))")
    page.locator("aside.task").evaluate("task => task.scrollIntoView({block: 'center'})")
    is_at_task = """() => document.querySelector("main").children[history.state?.reading]
      ?.matches(".task") && !!document.elementFromPoint(640, innerHeight / 2).closest(".task")"""
    page.wait_for_function(is_at_task)
    page.reload()
    page.wait_for_function(is_at_task)
    place = page.evaluate("history.state.reading")
    page.evaluate("location.hash = 'your-work'")
    page.wait_for_function("place => history.state?.reading > place", arg=place)
    page.go_back()
    page.wait_for_function(is_at_task)


def test_a_damaged_copy_is_replaced_by_the_work_in_the_tab(visit):
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    page = visitor.page
    page.goto(f"{visitor.served}lessons/scheduler/")
    task = start_task(page)
    enter(task, "echo mine > notes.txt")
    task.locator(".kl-file-tabs button").wait_for(state="attached")
    page.evaluate(DAMAGE_COPY)
    check(task)
    assert "damaged" in page.inner_text(".storage-warning")
    assert is_in_sight(task)
    wait_for_cache(page)
    page.reload()
    page.wait_for_selector(".task.live")
    assert list(hand_in(page).files.values()) == [b"mine\n"]
    page.evaluate(DAMAGE_COPY)
    check(task)
    assert "damaged" in page.inner_text(".storage-warning")
    assert page.evaluate(COUNT_SET_ASIDE) == 2


def test_a_task_is_no_longer_marked_as_solved_once_its_work_is_gone(visit):
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    page = visitor.page
    page.goto(f"{visitor.served}lessons/")
    key = f"kubelab lessons /{BELOW}/"
    progress = {"version": 1, "entries": {"tour/spread": {"passed": True}}}
    page.evaluate("([key, value]) => (localStorage[key] = JSON.stringify(value))", [key, progress])
    page.reload()
    page.get_by_role("link", name="✓ Task solved").click()
    page.get_by_role("button", name="Save my").click()
    page.get_by_text("no work to save").wait_for()
    entries = page.evaluate("key => JSON.parse(localStorage[key]).entries", key)
    assert entries == {"tour/spread": {}}


def test_a_returning_visitor_never_gets_the_python_of_an_earlier_release(site, browser):
    script = (site / BELOW / "sw.js").read_bytes()
    workers = (site / BELOW / "worker.mjs").read_bytes(), b"postMessage({ ready: [] });"
    script = script.replace(*(compute_digest(one).encode() for one in workers))
    earlier = {
        "sw.js": script.replace(b'keeper("kubelab", "', b'keeper("kubelab", "earlier'),
        "worker.mjs": workers[1],
    }
    interrupted = []

    class Releases(Files):
        def do_GET(self):
            name = self.path.rpartition("/")[2]
            if name in earlier:
                self.send_response(200)
                self.send_header("Content-Type", "text/javascript")
                self.end_headers()
                self.wfile.write(earlier[name])
            elif name not in interrupted:
                super().do_GET()

    with serve(site, Releases) as address:
        visitor = Visit(browser, address)
        with visitor.context:
            page = visitor.page
            page.goto(f"{address}{BELOW}/lessons/")
            page.evaluate("navigator.serviceWorker.register('../sw.js').then(() => {})")
            page.wait_for_function("navigator.serviceWorker.controller !== null")
            wait_for_cache(page)
            interrupted.append("worker.mjs")
            earlier.clear()
            page.goto(f"{address}{BELOW}/lessons/tour/")
            page.get_by_role("button", name="Start the task").click()
            page.get_by_role("button", name="Go live").click()
            page.get_by_text("Python could not be downloaded").wait_for()
            interrupted.clear()
            retry, live = page.get_by_role("button", name="Try again"), page.locator(".task.live")
            retry.click()
            retry.or_(live).wait_for()
            # The first try may have joined an update that the browser began during the outage.
            if retry.count():
                retry.click()
            live.wait_for()
    assert not visitor.wrong


def test_a_failed_download_is_tried_again_and_full_storage_loses_no_answer(site, browser):
    failing = ["live.mjs", "pyodide.asm.wasm"]

    class Failing(Files):
        def do_GET(self):
            if failing and failing[0] in self.path:
                self.send_error(503)
            else:
                super().do_GET()

    with serve(site, Failing) as address:
        visitor = Visit(browser, address, viewport=PHONE, reduced_motion="reduce")
        with visitor.context:
            page = visitor.page
            page.add_init_script(REFUSE_STORAGE)
            page.goto(f"{address}{BELOW}/lessons/tour/#tour/deploy")
            page.locator(".player:target .kl-option").first.click()
            assert "storage is full" in page.inner_text(".storage-warning")
            page.get_by_role("link", name="Save it as a file").click()
            page.get_by_role("button", name="Start the task").click()
            page.get_by_role("button", name="Go live").click()
            while failing:
                page.get_by_text("Python could not be downloaded").wait_for()
                failing.pop(0)
                page.keyboard.press("Enter")
            page.wait_for_selector(".task.live")
            assert hand_in(page).entries["tour/deploy"]["key"] == "a"
            assert page.evaluate("document.documentElement.scrollWidth") == PHONE["width"]
    assert not visitor.wrong


def test_a_task_starts_on_a_host_that_refuses_the_snapshot(site, browser):
    class Refusing(Files):
        def do_GET(self):
            if self.path.endswith(".zst"):
                self.send_error(404)
            else:
                super().do_GET()

    with serve(site, Refusing) as address:
        visitor = Visit(browser, address, viewport=LAPTOP, reduced_motion="reduce")
        with visitor.context:
            visitor.page.goto(f"{address}{BELOW}/lessons/scheduler/")
            enter(start_task(visitor.page), "echo mine > notes.txt")
            assert list(hand_in(visitor.page).files.values()) == [b"mine\n"]
    assert not visitor.wrong


@pytest.mark.parametrize(
    ("path", "piece"),
    [("", "g[data-kind=Node]"), ("gallery/scheduler/too-big/", "g[data-kind=control]")],
)
def test_a_click_in_a_recording_asks_before_it_downloads(visit, path, piece):
    visitor = visit(viewport=PHONE, reduced_motion="reduce")
    page = visitor.page
    page.goto(visitor.served + path)
    if path:
        page.locator(".kl-option").first.click()
        page.keyboard.press("End")
        page.wait_for_selector(".kl-answer")
    page.locator(piece).first.click(force=True)
    assert " MB" in page.inner_text(".offer") and is_in_sight(page.locator(".offer"))
    page.keyboard.press("Escape")
    assert not page.is_visible(".offer")
    assert not [url for url in visitor.asked if "pyodide" in url]


def test_a_shared_browser_asks_and_sends_no_strangers_text_home(visit):
    def open_lesson(visitor):
        page = visitor.context.new_page()
        page.goto(f"{visitor.served}lessons/tour/")
        return page

    def restore(page, work):
        with page.expect_file_chooser() as chooser:
            page.get_by_role("button", name="Restore my work").click()
        data = work_file.format_work(work)
        chooser.value.set_files({"name": "Ada.zip", "mimeType": "application/zip", "buffer": data})

    home, shared = (visit(viewport=LAPTOP, reduced_motion="reduce") for _ in range(2))
    own_page = open_lesson(home)
    task = start_task(own_page)
    enter(task, "start_node node-2; skip 30s; echo mine > notes.txt")
    enter(task, "kubectl delete pods -l app=web")
    check(task)
    own = hand_in(own_page)
    assert own.entries["tour/spread"]["passed"]

    page = open_lesson(shared)
    enter(start_task(page), "echo stranger > notes.txt")
    strangers = hand_in(page)
    wait_for_cache(page)
    page.close()
    page = open_lesson(shared)
    restore(page, own)
    page.get_by_role("button", name="No, change nothing").click()
    page.get_by_role("status").get_by_text("private window").wait_for()
    assert hand_in(page).files == strangers.files
    restore(page, own)
    page.get_by_role("button", name="Yes, both are mine").click()
    page.get_by_role("button", name="Solved. Open it again").wait_for()

    restore(own_page, hand_in(page))
    own_page.get_by_role("status").get_by_text("Restored 1 file").wait_for()
    mixed = hand_in(own_page)
    assert list(mixed.files.values()) == [b"mine\n"]
    assert "stranger" in str(mixed.entries["tour/spread"]["sides"])


def test_a_lesson_with_three_tasks_gets_its_check_mark_after_the_last(visit):
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    page, index = visitor.page, visitor.context.new_page()
    page.goto(f"{visitor.served}lessons/ops-troubleshooting/")
    marks = ("1 of 3 tasks solved", "2 of 3 tasks solved", "✓ All 3 tasks solved")
    for task, mark in zip(page.locator("aside.task").all(), marks, strict=True):
        page.bring_to_front()
        go_live(task, task.locator("> .view > button"))
        check(task)
        assert not task.locator(".kl-drawing:visible, .kl-to-bench:visible, g[data-key]").count()
        for step in load(task.get_attribute("id")).solution.steps:
            enter(task, step.shown)
        task.locator("[data-do=check]").click()
        task.locator(".kl-task-title[data-solved=true]").wait_for()
        index.goto(f"{visitor.served}lessons/")
        assert index.locator("a[href='ops-troubleshooting/'] small").inner_text() == mark
    page.bring_to_front()
    entries = hand_in(page).entries
    assert [entry.get("passed") for entry in entries.values()] == [True] * 3
