"""A fork and a preview are named at every width, and their buttons stay within reach."""

import pytest

from tests.support.boots import fork_settled
from tests.support.tiers import mark_others
from tests.views.browser.bench import Bench
from tests.views.browser.test_drafts import tab  # noqa: F401

pytestmark = pytest.mark.browser

# Whether all of an element is inside the view, with nothing on top of its ends.
IS_IN_SIGHT = """node => {
  const { left, right, top, bottom } = node.getBoundingClientRect();
  const view = node.closest(".kl").getBoundingClientRect();
  const isOnTop = (x) => node.contains(document.elementFromPoint(x, (top + bottom) / 2));
  return left >= view.left && right <= view.right && [left + 5, right - 5].every(isOnTop);
}"""


def read_name(bench):
    parts = bench.root.locator(
        ".kl-copy:visible, .kl-bar :is(.kl-status, .kl-player) button:visible"
    )
    assert [one.inner_text() for one in parts.all() if not one.evaluate(IS_IN_SIGHT)] == []
    return "".join(bench.root.locator(".kl-copy:visible").all_inner_texts())


@pytest.mark.parametrize("width", mark_others([440, 300, 620, 750, 1100], "sweep", keep=1))
def test_the_name_stays_in_sight(tab, width):  # noqa: F811
    c = fork_settled(nodes=1)
    c.terminal("kubectl create deployment web --image=nginx; settle")
    tab.page.set_viewport_size({"width": width + 40, "height": 900})
    bench = Bench(tab.show(c.show().widget, width=width).page.locator(".kl"))
    assert read_name(bench.press("Fork the cluster from here")) == "In a fork"
    bench.type("kubectl expose deployment web --port=80 --selector=app=wbe")
    assert read_name(bench.finish()) == "In a fork"
    assert read_name(bench.use("mend")) == "Preview in a fork"
    assert read_name(bench.press("Apply").finish().press("Back")) == "In a fork"
    assert read_name(bench.type("kubectl get pods -A")) == "In a fork"
    bench.root.get_by_role("button", name="Leave the fork").dblclick()
    assert read_name(bench.wait()) == ""
    assert read_name(bench.press("Return to the fork")) == "In a fork"
    assert bench.root.locator(".kl-shared").evaluate(IS_IN_SIGHT)
