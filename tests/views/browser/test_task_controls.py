"""A task's text names only controls that the student can see, in a narrow and in a wide pane."""

import itertools
import json
import re

import pytest

from kubelab import learn
from kubelab.learn.packs.course import NOTEBOOKS
from kubelab.views.core.drawing.picture import HEIGHT
from tests.support.tiers import mark_others
from tests.views.browser.stage import find_layout_problems
from tests.views.browser.still_frame import covers_picture, is_seen
from tests.views.browser.test_drafts import tab as tab

pytestmark = pytest.mark.browser

# A task's room in JupyterLab at 1280 by 720, with and without the file browser, and at 1366 by 650.
SIZES = ((895, 600), (1145, 600), (983, 529))
CALL = re.compile(r'(?m)^challenge\("(.+?)"(?:, tab="(\w+)")?\)')
# A tab, the first control of a path in bold, or a slider. Terms and clauses are bold too.
MENTION = re.compile(
    r"\b(?P<tab>Map|Scheduler|etcd|DNS|Node) tab"
    r"|\*\*(?P<name>[A-Z+⋯][^*›,]*?)(?: ›.*?)?\*\*|\bslider"
)
# The controls that appear after an action which the text describes, and a term that it defines.
LATER = ("Apply", "Step through it", "Deployment")


def list_tasks():
    """Return the tab of each of the course's tasks, and the text above its cell."""
    tasks = {}
    for path in sorted(NOTEBOOKS.rglob("*.ipynb")):
        cells = json.loads(path.read_text("utf-8"))["cells"]
        for before, cell in itertools.pairwise(cells):
            if cell["cell_type"] == "code" and (call := CALL.search("".join(cell["source"]))):
                tasks[call[1]] = call[2] or "", "".join(before["source"])
    return tasks


TASKS = list_tasks()
TABBED = [name for name, (own_tab, _) in TASKS.items() if own_tab]


def follow_text(tab, text):
    """Open each tab that a text names, and return the controls that were missing at their turn."""
    missing = []
    for mention in MENTION.finditer(unbold_tabs(text)):
        if mention["name"] == "Watch":
            # The rest of the text is about the fork that this button opens.
            break
        if name := mention["tab"]:
            control = tab.page.get_by_role(
                "button", name=re.compile(f"^(Open the )?{name}( tab)?$")
            )
        elif name := mention["name"]:
            control = tab.page.locator("button, summary").filter(has_text=name)
        else:
            control = tab.page.locator("input[type=range]")
        control = control.locator("visible=true")
        if not control.count():
            missing.append(name or "slider")
        elif mention["tab"]:
            control.first.click()
            tab.wait()
    return [name for name in missing if name not in LATER]


def unbold_tabs(text):
    return re.sub(r"\*\*(\w+)\*\* tab", r"\1 tab", text)


@pytest.mark.parametrize("id", mark_others(TASKS, "sweep", keep=["etcd/survive-two"]))
def test_the_text_names_only_what_is_in_sight(tab, id):
    own_tab, introduction = TASKS[id]
    for width, height in SIZES:
        task = learn.challenge(id, tab=own_tab, resume=False)
        tab.page.set_viewport_size({"width": width + 20, "height": height})
        tab.show(task.view.widget, width=width)
        assert follow_text(tab, f"{introduction} {task.item.text}") == [], width


@pytest.mark.sweep
@pytest.mark.parametrize("id", TABBED)
def test_a_laptop_shows_the_text_the_tab_and_the_command_line_together(tab, id):
    width, height = SIZES[-1]
    tab.page.set_viewport_size({"width": width, "height": height})
    tab.show(learn.challenge(id, tab=TASKS[id][0], resume=False).view.widget, width=width)
    tab.page.add_style_tag(content="body { margin: 0 }")
    root = tab.page.locator(".kl")
    assert root.locator(".kl-task-text").evaluate("one => one.scrollHeight <= one.clientHeight")
    for button, news in (("Check", "li[data-state=failed] > span"), ("Hint", ".kl-task-side p")):
        assert tab.press(button) and is_seen(root, f"{news} >> visible=true >> nth=-1")
        assert root.locator(".kl-drawing").bounding_box()["height"] == HEIGHT
        assert find_layout_problems(root, height) == [] and not covers_picture(root)
        for part in (".kl-task-text", ".kl-headline", ".kl-drawing", ".kl-main", ".kt-input"):
            assert is_seen(root, part), part
