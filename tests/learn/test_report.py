"""The start page and `report()` show the core path, or one lesson's task."""

import json
import re

import pytest

from kubelab import learn
from kubelab.learn import page, work_file
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.progress import get_progress_store

TASK = "scheduler/gpu"


@pytest.fixture(autouse=True)
def _folder(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBELAB_PROGRESS", str(tmp_path / "progress.json"))
    monkeypatch.delenv("KUBELAB_STILL", raising=False)


def solve():
    task = learn.challenge(TASK)
    task.cluster.terminal(task.item.solution.text)
    assert task.check()


def test_the_start_page_links_to_every_lesson_with_its_number():
    cells = json.loads((course.NOTEBOOKS / course.START_PAGE).read_text("utf-8"))["cells"]
    text = "".join(line for cell in cells for line in cell["source"])
    path = re.findall(r"^\d\. \[.+\]\((.+?)\)", text, re.M)
    assert path == [course.NOTEBOOK_FILES[name] for name in course.CORE_LESSONS]
    more = dict(re.findall(r"\[(\d+) [^]]+\]\(more/(.+?)\.ipynb\)", text))
    assert more == course.NUMBERED_LESSONS


def test_only_a_task_counts_toward_the_core_path():
    assert learn.report("core").plain().startswith("Tasks solved: 0 of 9\n○ tour")
    get_progress_store().get_entry("scheduler/too-big").update(key="a", right=True, passed=True)
    assert learn.report().plain().startswith("Tasks solved: 0 of 9")
    assert learn.report("scheduler").plain().startswith("○ Task not solved yet")
    solve()
    title = packs.load_item(*packs.resolve_location(TASK)).title
    assert learn.report("scheduler").plain() == f"✓ Task solved: {title}"
    assert re.fullmatch("Tasks solved: 1 of 9\n.*✓ scheduler.*", learn.report().plain())
    with pytest.raises(ValueError, match="must be one of core, tour"):
        learn.report("07")


def test_the_buttons_hand_in_and_show_a_task_that_was_solved_later():
    pytest.importorskip("anywidget")
    report, replies = learn.report("scheduler"), []
    report._repr_mimebundle_()
    (widget,) = page._SHOWN[f"work {report.plain()}"]
    assert "not solved" in widget.whole["html"] and not widget.whole["canRestore"]
    solve()
    widget.send = lambda *reply: replies.append(reply)
    widget._handle_custom_msg({"do": "save", "name": "Ada.zip"}, [])
    ((reply, [data]),) = replies
    assert "Task solved" in reply["state"]["html"] and "as Ada.zip" in reply["text"]
    assert work_file.read_work(data, "Ada.zip").entries[TASK]["passed"]
