"""The YAML of a selected object, in a real browser."""

import pytest

from kubelab import views
from tests.support.boots import fork_settled
from tests.views.browser.test_access import AXE, RULES, axe
from tests.views.browser.test_reading_and_writing import find_out_of_sight

pytestmark = [pytest.mark.browser, pytest.mark.slow]
COUNT_SCROLLERS = """side => [side, ...side.querySelectorAll("*")].filter(one =>
  /auto|scroll/.test(getComputedStyle(one).overflowY)
  && one.scrollHeight > one.clientHeight).length"""


def open_pod(stage, screen="laptop", theme="light"):
    c = fork_settled(2)
    c.kubectl("create deployment web --image=nginx")
    c.settle()
    name = c.list("Pod", "default")[0]["metadata"]["name"]
    stage.show(views.dashboard(c), screen, theme).click(f"default/{name}")
    stage.press("Details and YAML")
    stage.root.locator(".kl-yaml-line").first.wait_for()
    return c, name


def find_line(stage, text):
    return stage.root.locator("button.kl-yaml-line", has_text=text).first


@pytest.mark.parametrize(("screen", "theme"), [("laptop", "light"), ("phone", "dark")])
def test_the_panel_opens_in_sight_with_one_scrollbar(stage, screen, theme):
    open_pod(stage, screen, theme)
    assert find_out_of_sight(stage.root, ".kl-main, .kl-side") == []
    assert stage.root.locator(".kl-side").evaluate(COUNT_SCROLLERS) == 1
    find_line(stage, "tolerations").click()
    stage.wait()
    assert find_out_of_sight(stage.root, ".kl-yaml-answer") == []
    assert "during admission" in stage.root.locator(".kl-yaml-answer").inner_text()
    assert stage.root.locator(".kl-side-body").evaluate("one => one.scrollWidth <= one.clientWidth")
    stage.press("Look inside the API server")
    assert "sends a POST request" in stage.root.locator(".kl-sentence").inner_text()


@pytest.mark.parametrize("way", ["button", "key"])
def test_closing_the_panel_returns_to_the_picture(stage, way):
    open_pod(stage)
    # A notebook goes on below the output, so the page does not spring back by itself.
    stage.page.evaluate("document.body.style.paddingBottom = '1000px'")
    assert find_out_of_sight(stage.root, ".kl-drawing")
    if way == "button":
        stage.press("Close")
    else:
        stage.root.locator(".kl-counts button").first.press("Escape")
    stage.wait()
    assert find_out_of_sight(stage.root, ".kl-sentence, .kl-drawing, .kl-main") == []


@pytest.mark.sweep
def test_the_keyboard_filters_explains_and_leads_to_the_owner(stage):
    open_pod(stage)
    keys = stage.page.keyboard
    stage.root.locator(".kl-counts button").first.focus()
    keys.press("Enter")
    authors = stage.root.locator(".kl-author").all_inner_texts()
    assert authors == ["You, in Deployment web"] * 4
    for _ in range(stage.root.locator(".kl-counts button").count()):
        keys.press("Tab")
    for key in ("End", "ArrowUp", "Enter"):
        keys.press(key)
    stage.wait()
    assert "image: nginx" in stage.root.locator(":focus").inner_text()
    keys.press("Tab")
    keys.press("Enter")
    stage.wait()
    assert stage.root.locator(".kl-side h4").inner_text() == "Deployment web"
    assert "You create Deployment web" in stage.root.locator(".kl-sentence").inner_text()
    assert find_out_of_sight(stage.root, ".kl-sentence") == []
    keys.press("Escape")
    stage.wait()
    assert stage.root.locator(".kl-yaml-line").count() == 0


@pytest.mark.sweep
def test_the_whole_yaml_is_copied(stage):
    c, name = open_pod(stage)
    stage.page.evaluate("addEventListener('copy', event => window.copied = event.target.value)")
    stage.press("You 4")
    stage.press("Copy YAML")
    copied = stage.page.wait_for_function("window.copied").json_value()
    assert copied.strip() == c.kubectl(f"get pod {name} -o yaml").strip()


@pytest.mark.sweep
@pytest.mark.parametrize("theme", ["light", "dark"])
def test_axe_finds_nothing_in_the_panel(stage, theme):
    open_pod(stage, theme=theme)
    find_line(stage, "nodeName").click()
    stage.wait()
    stage.press("Show that step")
    assert stage.root.locator(".kl-yaml mark").count()
    stage.page.add_script_tag(content=axe())
    assert stage.page.evaluate(AXE.replace("'.kl'", "'.kl-side'"), RULES)["wrong"] == []
