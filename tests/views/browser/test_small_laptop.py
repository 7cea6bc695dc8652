"""A question, a task and the workbench fit a page of 1366 by 650, in a default JupyterLab."""

import pytest

from tests.views.browser.bench import Bench
from tests.views.browser.notebook import write
from tests.views.browser.stage import SCREENS
from tests.views.browser.still_frame import covers_picture, is_seen
from tests.views.browser.test_frame import IN_SIGHT

pytestmark = [pytest.mark.browser, pytest.mark.slow]

CELLS = (
    "from kubelab import learn\nlearn.what_if('tour/delete-pods', tabs=False)",
    "learn.challenge('etcd/survive-two', tab='raft', resume=False)",
    "from kubelab import Cluster\nc = Cluster(nodes=1)\nc.settle()\nc.show()",
    "'The end'",
)
PARTS = (".kl-headline", ".kl-drawing", ".kl-main", ".kt-input")


def run_cell(lab, page, index):
    """Run a cell with Shift+Enter, and wait until its whole view is in sight."""
    cell = page.locator(f'.jp-Cell[data-windowed-list-index="{index}"]')
    cell.locator(".cm-content").click()
    page.keyboard.press("Shift+Enter")
    root = cell.locator(".kl[data-view]")
    root.wait_for()
    lab.idle(page)
    # Let JupyterLab finish its own scrolling, which could hide the view again.
    page.wait_for_timeout(1000)
    page.wait_for_function(IN_SIGHT, arg=root.element_handle(), polling=100)
    return Bench(root)


def list_unseen(root, *parts):
    assert root.evaluate(IN_SIGHT) and not covers_picture(root)
    return [part for part in parts if not is_seen(root, part)]


@pytest.mark.sweep
def test_a_question_and_a_task_need_no_scrolling(lab):
    # The other tests turn windowing off.
    (lab.home / "settings/@jupyterlab/notebook-extension/tracker.jupyterlab-settings").unlink()
    write(lab.folder / "laptop.ipynb", *CELLS)
    page = lab.open("laptop.ipynb", run=False)
    page.set_viewport_size({"width": 1366, "height": 650})
    page.emulate_media(reduced_motion="reduce")
    assert page.locator(".jp-FileBrowser").is_visible()

    question = run_cell(lab, page, 0)
    root = question.root
    height = root.evaluate("one => one.closest('.jp-WindowedPanel-outer').clientHeight")
    assert root.bounding_box()["width"] >= SCREENS["laptop"][0] and height >= SCREENS["laptop"][1]
    assert list_unseen(root, ".kl-option", *PARTS) == []
    question.press("Skip").finish()
    assert list_unseen(root, ".kl-answer", ".kl-suggestion", *PARTS) == []

    task = run_cell(lab, page, 1)
    assert "etcd-4" in task.drawn and list_unseen(task.root, ".kl-task-text", *PARTS) == []
    task.press("Hint")
    for name in ("etcd-2", "etcd-4"):
        task.type(f"etcdctl member remove $(etcdctl member list | grep {name} | cut -d, -f1)")
    task.type("etcdctl member add etcd-5 --peer-urls=http://etcd-5:2380").type("start etcd-5")
    # A new member counts as started once it has published its name.
    assert "Press End" in task.use("add-member").error
    end = "[aria-label='Skip to the end of the story']"
    assert list_unseen(task.root, ".kl-task-text", ".kl-refusal", end, *PARTS[1:]) == []
    error, picture = (task.root.locator(one).bounding_box() for one in (".kl-refusal", PARTS[1]))
    assert error["y"] + error["height"] <= picture["y"]
    assert task.finish().use("add-member").error == "" and "etcd-2" in task.finish().drawn

    bench = run_cell(lab, page, 2).type("kubectl create configmap notes")
    assert list_unseen(bench.root, *PARTS) == list_unseen(bench.tab("etcd").root, *PARTS) == []
    assert lab.failures(page) == []
