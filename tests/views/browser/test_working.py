"""A widget shows that it is working, and a control's result comes into sight."""

import pytest

from kubelab import views
from kubelab.learn.predictions.page import load_widget_class
from kubelab.views.core.widgets.bundling import bundle_module
from kubelab.views.core.widgets.page import WEB, load_stylesheet
from kubelab.views.terminal_view import view as terminal
from tests.addons.load.apps import URL, web
from tests.views.browser.bench import Bench
from tests.views.browser.still_frame import is_seen

pytestmark = [pytest.mark.browser, pytest.mark.slow]

HOST = """
const listeners = {};
const model = { on: (name, listener) => { listeners[name] = listener; }, send() {} };
window.kernel = watchKernel(model, { root: document.querySelector("div") });
window.reply = () => listeners["msg:custom"]({});
"""
HAS_LINE = "() => getComputedStyle(document.querySelector('div'), '::after').opacity === '1'"


def test_every_host_shows_a_line_until_its_reply_comes(browser):
    sheets = [
        ("kl", load_stylesheet()),
        ("kl kt", terminal.load_stylesheet()),
        ("klq", load_widget_class()._css),
        ("klq", load_widget_class("tasks/task.js")._css),
    ]
    for name, css in sheets:
        with browser.new_page() as page:
            page.set_content(f"<style>{css}</style><div class='{name}'>Text</div>")
            page.add_script_tag(content=bundle_module(WEB / "kernel.js") + HOST, type="module")
            page.wait_for_function("() => window.kernel?.post({})")
            assert page.locator("[aria-busy]").count() == 0
            page.evaluate("kernel.send({})")
            assert page.locator("[aria-busy]").count() == 1
            page.wait_for_function(HAS_LINE)
            page.evaluate("reply()")
            assert page.locator("[aria-busy]").count() == 0


@pytest.mark.sweep
def test_a_slider_brings_back_the_headline_that_details_have_scrolled_away(stage):
    c = web(cost="20ms", request="500m")
    c.kubectl("autoscale deployment web --cpu=50% --max=2")
    c.load.start(URL, 10)
    c.run(50)
    stage.show(views.load(c), "laptop")
    # A notebook goes on below the view, so closing the details does not scroll by itself.
    stage.page.evaluate("document.body.style.paddingBottom = '500px'")
    stage.root.locator("[data-key^='check/']").last.click()
    stage.wait()
    assert not is_seen(stage.root, ".kl-headline")
    assert Bench(stage.root).drag("target", "20").sentence.startswith("Preview: ")
    assert is_seen(stage.root, ".kl-headline")
