"""A student on Binder leaves and comes back, with the downloaded file and without it."""

from __future__ import annotations

import random

import nbformat
import pytest

from kubelab.learn.saved_work import work_file
from kubelab.learn.tasks import attempts
from kubelab.learn.workspace import course_files
from tests.views.browser.lab import NO_SESSION, POLL_MS, READY
from tests.views.browser.notebook import write

pytestmark = [pytest.mark.browser, pytest.mark.slow]

CELLS = (
    "import os; os.environ['BINDER_REPO_URL'] = 'course'\nfrom kubelab import learn",
    "learn.predict('01.a')",
    "learn.practice('cka/refused', 2)",
)
COMMAND = "kubectl create configmap mine --from-literal=a='<b>$1</b>'"
TASK_FILE = "my-tasks/cka_refused_seed-2/files/notes.txt"
COPY = """(name) => new Promise(done => {
  indexedDB.open('kubelab-work').onsuccess = ({target}) => {
    const all = target.result.transaction('copies').objectStore('copies').getAll();
    all.onsuccess = async () => {
      const copy = all.result.find(({launch}) => launch.endsWith(name));
      done([...new Uint8Array(copy?.file)]);
      target.result.close();
    };
  };
})"""


@pytest.fixture(autouse=True)
def _visit(lab):
    with lab.visit():
        yield


def launch(lab, name):
    """Run the lesson in a new folder, which stands for a new Binder session."""
    (lab.folder / name).mkdir()
    notebook = nbformat.v4.new_notebook(cells=[nbformat.v4.new_code_cell(one) for one in CELLS])
    notebook.metadata["kernelspec"] = {"name": "python3", "display_name": "Python 3"}
    nbformat.write(notebook, lab.folder / name / "lesson.ipynb")
    return lab.open(f"{name}/lesson.ipynb")


def wait_for_text(page, selector, text):
    page.locator(selector, has_text=text).wait_for()


def wait_for_copy(page, name, text, entries=0, file="lesson.ipynb"):
    for _ in range(120_000 // POLL_MS):
        if data := bytes(page.evaluate(COPY, name)):
            copy = work_file.read_work(data, "the copy")
            if len(copy.entries) >= entries and text.encode() in copy.files.get(file, b""):
                return copy
        page.wait_for_timeout(POLL_MS)
    pytest.fail(f"the browser's copy does not contain {text!r}")


@pytest.mark.promise
def test_work_comes_back_from_the_browser_and_from_the_download(lab, tmp_path):
    page = launch(lab, "monday")
    wait_for_text(page, ".jp-Cell:first-child [data-work]", "This Binder session is temporary")
    page.locator("[data-question] input[value=neither]").check()
    page.get_by_role("button", name="Submit").click()
    page.get_by_label("Command line").fill(COMMAND)
    page.get_by_label("Command line").press("Enter")
    wait_for_text(page, ".kt-output", "configmap/mine created")
    # The copy follows a task's file, although no click or Enter key saves it.
    page.get_by_label("Command line").fill("nano notes.txt")
    page.get_by_label("Command line").press("Enter")
    page.get_by_label("File contents").fill("my notes")
    wait_for_copy(page, "monday", "nano notes.txt")
    page.get_by_label("File contents").press("Control+s")
    wait_for_copy(page, "monday", "my notes", file=TASK_FILE)
    with page.expect_download() as download:
        page.get_by_role("button", name="Save my work").click()
    work = work_file.read_work(download.value.path().read_bytes(), "the download")
    saved = attempts.read_progress(work.entries)
    assert [(one.item, one.seed, one.changes) for one in saved] == [("cka/refused", 2, 2)]
    assert COMMAND in saved[0].commands[1]
    assert attempts.read_notebook(work.files["lesson.ipynb"].decode()) == saved
    # An edit is saved for the copy without waiting for Jupyter's autosave.
    page.locator(".jp-Cell .cm-content").nth(1).click()
    page.keyboard.press("End")
    page.keyboard.type("  # mine\n")
    copy = wait_for_copy(page, "monday", "# mine", entries=2)
    assert attempts.read_notebook(copy.files["lesson.ipynb"].decode()) == saved
    page.evaluate("() => jupyterapp.shell.currentWidget.context.sessionContext.shutdown()")
    page.get_by_role("button", name="Save my work").click()
    with page.expect_download() as download:
        page.get_by_role("button", name="Download this browser's copy").click()
    assert work_file.read_work(download.value.path().read_bytes(), "").entries == work.entries
    page.close()

    page = launch(lab, "tuesday")
    offer = page.get_by_role("button", name="Restore this copy")
    offer.wait_for()
    notice = page.locator("[data-work=notice] .klq-report")
    assert offer.evaluate("one => one.offsetTop") < notice.evaluate("one => one.offsetTop")
    offer.click()
    wait_for_text(page, "[data-work]", "your saved version is lesson.restored.ipynb")
    assert (lab.folder / "tuesday" / TASK_FILE).read_text().strip() == "my notes"
    lab.run_all(page)
    wait_for_text(page, ".kt-output", "configmap/mine created")
    assert page.locator("[data-question] input[value=neither]").is_checked()

    # This is more than one WebSocket message can hold.
    work.files["large.bin"] = random.Random(0).randbytes(11_000_000)
    for data, reply in (
        (b"?", "not a readable zip"),
        (work_file.format_work(work), "Restored 3 files"),
    ):
        (tmp_path / "upload.zip").write_bytes(data)
        with page.expect_file_chooser() as chooser:
            page.get_by_role("button", name="Restore my work").click()
        chooser.value.set_files(tmp_path / "upload.zip")
        wait_for_text(page, "[data-work] [role=status]", reply)
    assert (lab.folder / "tuesday/large.bin").read_bytes() == work.files["large.bin"]
    assert not lab.failures(page)
    page.close()

    page = lab.open("tuesday/lesson.restored.ipynb", run=False)
    wait_for_text(page, ".kubelab-still", COMMAND)
    wait_for_text(page, ".kubelab-still", "✎ your answer")


def switch_to(page, path):
    page.evaluate(
        """async path => {
          const tab = await jupyterapp.commands.execute('docmanager:open', {path});
          await tab.context.ready;
        }""",
        path,
    )
    is_current = "path => jupyterapp.shell.currentWidget?.context?.path === path"
    page.wait_for_function(is_current, arg=path, polling=POLL_MS)


@pytest.mark.sweep
def test_a_report_restores_over_an_open_lesson_and_outlives_its_kernel(lab, tmp_path):
    folder = lab.folder / "saturday"
    folder.mkdir()
    write(folder / "start.ipynb", f"{CELLS[0]}\nlearn.report('core')")
    write(folder / "lesson.ipynb", "# shipped")
    (folder / "pod.yaml").write_text("kind: ___")
    course_files.write_record(folder)
    write(tmp_path / "lesson.ipynb", "# restored")
    files = {"lesson.ipynb": (tmp_path / "lesson.ipynb").read_bytes()}
    work = work_file.Work(files, {"tour/spread": {"passed": True}}, 0)
    (tmp_path / "work.zip").write_bytes(work_file.format_work(work))

    page = lab.open("saturday/start.ipynb")
    page.set_viewport_size({"width": 1280, "height": 720})
    report = page.locator("[data-work]", has_text="Part one")
    report.wait_for()
    wait_for_text(page, "[data-work]", "This Binder session is temporary")
    labels = ("Save my work", "Hand in", "Restore my work")
    assert [page.get_by_role("button", name=one).count() for one in labels] == [1, 1, 1]

    switch_to(page, "saturday/lesson.ipynb")
    page.wait_for_function(READY, polling=POLL_MS)
    switch_to(page, "saturday/start.ipynb")
    report.locator("input[type=file]").set_input_files(tmp_path / "work.zip")
    report.get_by_text("Part one: 1 of 10").wait_for()
    report.get_by_text("Restored 1 file").wait_for()
    switch_to(page, "saturday/lesson.ipynb")
    wait_for_text(page, ".cm-content", "# restored")
    # This would wait for an answer to the dialog "File Changed".
    lab.save(page)

    # Jupyter's editor saves without a click or the Enter key. The first edit may be picked up by
    # an update that was due anyway.
    switch_to(page, "saturday/pod.yaml")
    for text in ("kind: Pod", "kind: Pod # mine"):
        page.locator(".jp-FileEditor .cm-content").fill(text)
        page.keyboard.press("Control+s")
        wait_for_copy(page, "saturday", text, file="pod.yaml")

    switch_to(page, "saturday/start.ipynb")
    # The server ends the kernel without the page's help, as a culler does.
    kernel = page.evaluate("jupyterapp.shell.currentWidget.sessionContext.session.kernel.id")
    # Without JupyterLab's own polling, only the report can make it drop the dead session.
    page.evaluate("() => jupyterapp.serviceManager.sessions._pollModels.stop()")
    lab._ask("DELETE", f"kernels/{kernel}")
    report.get_by_text("This report may be out of date. The kernel has stopped").wait_for()
    for label in labels:
        report.get_by_role("status").evaluate("status => status.replaceChildren()")
        report.get_by_role("button", name=label).click()
        report.get_by_role("status").get_by_text("The kernel has stopped").wait_for()
    page.wait_for_function(NO_SESSION, polling=POLL_MS)
    page.locator(".jp-Cell .cm-content >> visible=true").first.click()
    page.keyboard.press("Control+Enter")
    report.filter(has_not_text="out of date").get_by_text("Part one: 1 of 10").wait_for()
    with page.expect_download() as download:
        report.get_by_role("button", name="Save my work").click()
    saved = work_file.read_work(download.value.path().read_bytes(), "the download")
    assert saved.entries == work.entries and b"# restored" in saved.files["lesson.ipynb"]
    page.evaluate("() => { indexedDB.deleteDatabase('kubelab-work'); }")


@pytest.mark.sweep
def test_the_copy_is_updated_without_the_notice_and_in_a_new_page(lab):
    page = launch(lab, "wednesday")
    wait_for_text(page, "[data-work]", "This Binder session is temporary")
    page.evaluate("() => jupyterapp.commands.execute('notebook:clear-all-cell-outputs')")
    for edit in ("# cleared", "# reopened"):
        page.locator(".jp-Cell .cm-content").nth(1).click()
        page.keyboard.press("Control+End")
        page.keyboard.type(f"  {edit}\n")
        wait_for_copy(page, "wednesday", edit)
        if edit == "# cleared":
            page.close()
            page = lab.open("wednesday/lesson.ipynb", run=False)
    page.evaluate("() => { indexedDB.deleteDatabase('kubelab-work'); }")


@pytest.mark.sweep
def test_a_slow_save_does_not_conflict_with_the_save_for_the_copy(lab):
    page = launch(lab, "friday")
    wait_for_copy(page, "friday", "predict")
    # The file is written at once, but the reply arrives after the copy is due.
    page.evaluate("""() => {
      const {contents} = jupyterapp.serviceManager;
      const save = contents.save.bind(contents);
      contents.save = (...args) => save(...args).then(
        reply => new Promise(done => setTimeout(done, 8000, reply)));
    }""")
    page.locator(".jp-Cell .cm-content").nth(1).click()
    page.keyboard.press("End")
    page.keyboard.type("  # mine")
    page.keyboard.press("Control+s")
    with page.expect_download():
        page.get_by_role("button", name="Save my work").click()
    assert page.locator(".jp-Dialog").all_inner_texts() == []
    page.evaluate("() => { indexedDB.deleteDatabase('kubelab-work'); }")


def test_hand_in_leaves_personal_files_behind_unless_they_are_selected(lab):
    page = launch(lab, "Downloads")
    for name in ("id_rsa", "a&amp;b.txt", "notes.md"):
        (lab.folder / "Downloads" / name).write_text("mine")
    page.get_by_role("button", name="Hand in…").click()
    page.get_by_label("id_rsa (may hold credentials)").wait_for()
    page.get_by_label("notes.md").check()
    page.get_by_label("Your name").fill("Ada")
    with page.expect_download() as download:
        page.get_by_role("button", name="Download the hand-in").click()
    work = work_file.read_work(download.value.path().read_bytes(), "Ada.zip")
    assert work.files.keys() == {"lesson.ipynb", "notes.md"}
    wait_for_text(page, "[data-work] [role=status]", "Not included: a&amp;b.txt and id_rsa.")
    assert page.get_by_label("notes.md").is_checked()
    page.get_by_label("id_rsa (may hold credentials)").check()
    page.get_by_role("button", name="Hand in…").click()
    wait_for_text(page, "[data-work] div > .klq-alert", "Included (may hold credentials): id_rsa.")
