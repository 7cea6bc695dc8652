"""The keys that a view uses stay in it, and the others reach the notebook."""

import nbformat
import pytest
from nbformat.v4 import new_code_cell, new_markdown_cell, new_notebook

from kubelab import Cluster, views
from tests.views.browser.bench import Bench
from tests.views.browser.lab import Notebook7
from tests.views.browser.notebook import Notebook

pytestmark = [pytest.mark.browser, pytest.mark.slow]

# VS Code, like this listener, acts on every key that reaches the window, even a canceled one.
LISTEN = "() => { window.leaked = []; addEventListener('keydown', e => leaked.push(e.key)); }"
SHORTCUTS = ["b", "n", "ArrowLeft", "ArrowRight", "Home", "End", "Space", "Space", "w", "t", "?"]


def find_leaks(target, *keys):
    target.page.evaluate("() => { leaked.length = 0; }")
    for key in keys:
        target.press(key)
    return [key for key in target.page.evaluate("leaked") if key not in ("Shift", "Control")]


@pytest.mark.sweep
def test_only_unused_keys_leave_a_view(stage):
    c = Cluster(nodes=1)
    c.kubectl("run web --image=nginx")
    c.settle()
    stage.show(c.show(), "bench").page.evaluate(LISTEN)
    line, piece = stage.root.get_by_label("Command line"), stage.root.locator("g[data-name]").first
    step = stage.root.locator(".kl-main")
    for target, keys in (
        (line, ["b", "x", "Home", "ArrowUp", "Control+u"]),
        (piece, ["ArrowUp", "ArrowDown", "Enter"]),
        (step, ["Enter", "Space"]),
        (stage.root, [*SHORTCUTS, "Escape"]),
    ):
        assert find_leaks(target, *keys) == []
        stage.wait()
        assert find_leaks(target, "Shift+Enter", "Control+Enter") == ["Enter", "Enter"]
    assert find_leaks(stage.root, "x", "Control+s") == ["x", "s"]
    stage.show(views.etcd(c))
    assert find_leaks(stage.root, "f") == []


@pytest.mark.parametrize(
    ("source", "selector"),
    [
        ("views.etcd(Cluster(nodes=1))", ".kl"),
        ("views.terminal(Cluster(nodes=1))", ".kt-screen textarea"),
        ("from kubelab import learn\nlearn.predict('07.a')", ".klq input"),
    ],
)
def test_in_jupyterlab_letters_leave_the_cell_alone_and_shift_enter_runs_it(
    notebook, source, selector
):
    page = notebook.page
    notebook.python("globals().update(runs=[])")
    target = notebook.cell(f"runs.append(1)\n{source}").locator(selector).first
    page.evaluate(LISTEN)
    count = page.locator(".jp-Cell").count()
    assert find_leaks(target, "b") == []
    for key in ("x", "a", "m"):
        target.press(key)
    notebook.lab.idle(page)
    assert page.locator(".jp-Cell").count() == page.locator(".jp-CodeCell").count() == count
    target.press("Shift+Enter")
    page.locator(".jp-Cell").nth(count).wait_for()
    assert notebook.python("len(runs)") == "2"


@pytest.mark.sweep
def test_notebook_7_leaves_a_view_its_keys_and_offers_no_docking(chromium, browser, tmp_path):
    with Notebook7(tmp_path, chromium, browser=browser, reduced_motion=True) as lab:
        notebook = Notebook(lab)
        page = notebook.page
        notebook.python("globals().update(runs=[])")
        view = notebook.play(
            "runs.append(1)\nc = Cluster(nodes=1)\nc.kubectl('run web --image=nginx')\nc.show()"
        )
        bench, cells = Bench(view), page.locator(".jp-Cell")
        for key in ("ArrowRight", "ArrowRight", "ArrowLeft", "ArrowRight", "b"):
            before = notebook.said(view)
            view.press(key)
            lab.idle(page)
            assert notebook.said(view) != before, key
        page.keyboard.type("xddma")
        assert cells.count() == page.locator(".jp-CodeCell").count() == 2
        assert "dock" not in view.locator(".kl-more").text_content().lower()

        # In a file, Ctrl+Enter saves.
        bench.type("vi notes.txt")
        editor = view.locator("textarea:not(.kt-input):visible")
        editor.fill("remember this")
        editor.press("Control+Enter")
        assert notebook.python("len(runs)") == "1"
        assert "remember this" in bench.type("cat notes.txt").root.inner_text()

        view.press("Shift+Enter")
        cells.nth(2).wait_for()
        assert notebook.python("len(runs)") == "2"


@pytest.mark.sweep
def test_tab_after_shift_enter_reaches_the_question(lab):
    source = "from kubelab import learn\nlearn.what_if('tour/deploy', tabs=False)"
    cells = [new_code_cell(source), new_markdown_cell("<details><summary>Conclusion</summary>")]
    written = new_notebook(cells=[*cells, new_code_cell("1")])
    written.metadata.kernelspec = {"name": "python3", "display_name": "Python 3"}
    nbformat.write(written, lab.folder / "question.ipynb")
    with lab.visit():
        page = lab.open("question.ipynb", run=False)
        page.locator(".jp-Cell .cm-content").first.click()
        page.keyboard.press("Shift+Enter")
        page.locator(".kl-option").first.wait_for()
        lab.idle(page)
        # Another Shift+Enter would go on to the next cell.
        assert page.locator(".jp-MarkdownCell:focus").count() == 1
        for option in page.locator(".kl-option").all()[:2]:
            page.keyboard.press("Tab")
            assert option.evaluate("option => option === document.activeElement")
