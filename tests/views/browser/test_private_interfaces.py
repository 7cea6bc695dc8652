"""Without a private interface of Jupyter, views still step, and a student can still save.

JupyterLab needs these interfaces itself, so the tests misspell them in kubelab's scripts instead.
"""

import pytest

from kubelab.learn.saved_work import work_file
from tests.views.browser.notebook import write
from tests.views.browser.test_saved_work import wait_for_copy, wait_for_text

pytestmark = [pytest.mark.browser, pytest.mark.slow]

# Each pattern, and whether the browser's copy and the open tabs are out of reach without it.
INTERFACES = {
    "details": (r"\._manager|_previousAttributes|luminoWidget|\.(jp|lm)-\w+", True, True),
    "manager": (r"widget_manager", True, False),
    "context": (r"(?<!detail)(?<!\.)\.context\b", True, True),
    "kernel": (r"widget_manager\??\.kernel", False, False),
    "model": (r"jupyterModel(?=: inner)", False, True),
}
SETUP = """\
import os, pathlib, re
read = pathlib.Path.read_text
def misspell(path, *args, **options):
    text = read(path, *args, **options)
    return re.sub({pattern!r}, r"\\g<0>Gone", text) if path.suffix == ".js" else text
pathlib.Path.read_text = misspell
os.environ["BINDER_REPO_URL"] = "course"
from kubelab import Cluster, learn
from kubelab.learn.workspace import course_files
course_files.write_record(pathlib.Path())
pathlib.Path("notes.txt").write_text("my notes")"""
VIEW = "c = Cluster()\nc.kubectl('run web --image=nginx')\nc.show()"


@pytest.mark.sweep
@pytest.mark.parametrize("name", list(INTERFACES))
def test_only_the_interfaces_own_feature_stops(lab, name, tmp_path):
    pattern, may_copy_lag, are_tabs_lost = INTERFACES[name]
    folder = lab.folder / f"without-{name}"
    folder.mkdir()
    (folder / "pod.yaml").write_text("shipped")
    write(folder / "lesson.ipynb", SETUP.format(pattern=pattern), VIEW)
    work = work_file.Work({"pod.yaml": b"restored"}, {}, 0)
    (tmp_path / "work.zip").write_bytes(work_file.format_work(work))
    with lab.visit():
        page = lab.open(f"{folder.name}/lesson.ipynb")
        headline = page.locator(".kubelab-live .kl-headline")
        before = headline.text_content()
        page.locator(".kubelab-live .kl-main").click()
        headline.filter(has_not_text=before).wait_for()
        wait_for_copy(page, folder.name, "my notes", file="notes.txt")
        notice = page.locator("[data-work=notice]")
        warning = notice.get_by_text("may lack your latest changes")
        warning.wait_for(state="visible" if may_copy_lag else "detached")
        with page.expect_download() as download:
            notice.get_by_role("button", name="Save my work").click()
        assert "notes.txt" in work_file.read_work(download.value.path().read_bytes(), "").files
        notice.locator("input[type=file]").set_input_files(tmp_path / "work.zip")
        wait_for_text(page, "[data-work]", "Restored 1 file")
        assert ("close it without saving" in notice.inner_text()) == are_tabs_lost
        assert not lab.failures(page)
        page.evaluate("() => { indexedDB.deleteDatabase('kubelab-work'); }")


@pytest.mark.sweep
def test_the_student_is_told_if_no_reply_reaches_the_page(lab):
    (lab.folder / "without-replies").mkdir()
    write(lab.folder / "without-replies/lesson.ipynb", SETUP.format(pattern="msg:custom"))
    with lab.visit():
        page = lab.open("without-replies/lesson.ipynb")
        wait_for_text(page, "[data-work]", "may lack your latest changes")
