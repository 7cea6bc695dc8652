"""The front page and the gallery: recorded questions that need no Python, and links to them."""

from __future__ import annotations

import os
import re
import struct
from html import unescape
from urllib.parse import urlsplit

import pytest

from kubelab.learn.packs import packs
from kubelab.learn.packs.course import NOTEBOOKS
from kubelab.learn.whatif.menu import GROUPS
from tests.learn.whatif.test_questions import QUESTIONS
from tests.project.site.conftest import (
    BELOW,
    LAPTOP,
    PHONE,
    Files,
    count_bytes,
    find_outside_window,
    is_in_sight,
)

pytestmark = [pytest.mark.browser, pytest.mark.native, pytest.mark.slow, pytest.mark.sweep]

VERDICT = "[data-shows=verdict]:visible"
SMALLEST_TEXT = """texts => Math.min(...texts.map(
  text => parseFloat(getComputedStyle(text).fontSize) * text.getScreenCTM().a))"""


def load(name):
    return packs.load_item(*packs.resolve_location(name), 0)


def predict(page, option):
    """Choose an option, go to the end, and return the verdict."""
    page.get_by_role("button", name=option.says, exact=True).click()
    page.get_by_role("button", name="Skip to the end of the story").click()
    return page.locator(VERDICT).inner_text()


def test_the_front_page_opens_on_the_map_in_motion(visit):
    visitor = visit(viewport=LAPTOP)
    page = visitor.page
    page.goto(visitor.served)
    page.wait_for_selector(".shown a[href*='tour/deploy&step=2']")
    assert find_outside_window(page, ".shown, .further") == []
    page.get_by_role("button", name="Skip to the end of the story").click()
    page.wait_for_selector(".shown .kl[data-view=architecture][data-mode=now]")
    page.wait_for_selector(".shown [data-name^='default/web-']")
    assert not page.is_visible(VERDICT)


def test_the_front_page_asks_three_questions_on_its_first_screen(visit):
    Files.sent.clear()
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    page = visitor.page
    page.goto(visitor.served)
    for link, view in zip(
        page.locator(".leads a").all()[1:], ("scheduler", "raft", "dns"), strict=True
    ):
        link.click()
        page.wait_for_selector(f".shown .kl[data-view={view}]")
        assert find_outside_window(page, ".shown, .further") == []
        name = link.get_attribute("href").removeprefix("gallery/").rstrip("/")
        assert "You were right" in predict(page, load(name).lettered[QUESTIONS[name]])
        assert is_in_sight(page.locator(VERDICT))
    assert count_bytes(Files.sent) <= 200e3
    page.set_viewport_size({"width": 1366, "height": 650})
    assert find_outside_window(page, ".shown figcaption a") == []
    page.set_viewport_size({"width": 360, "height": 640})
    page.wait_for_function("document.documentElement.scrollWidth === 360")
    page.evaluate("scrollTo(0, 0)")
    assert find_outside_window(page, "body > header > *") == []

    plain = visit(java_script_enabled=False).page
    plain.goto(visitor.served)
    assert plain.locator(".player img:visible").count() == 1


@pytest.mark.promise
def test_each_page_has_its_own_preview_and_no_broken_link(site):
    top = site / BELOW
    pages = [top / "index.html", *top.glob("gallery/**/index.html"), *top.glob("views/*.html")]
    for path in [*pages, *top.glob("lessons/**/index.html")]:
        markup = re.sub("<script.*?</script>", "", path.read_text("utf-8"), flags=re.S)
        for link in re.findall(
            r'(?:href="|src="|data-steps="|url=|og:image" content=")([^"]+)', markup
        ):
            url = urlsplit(link)
            if url.query.startswith("path="):
                assert (NOTEBOOKS / url.query.removeprefix("path=")).exists(), link
            elif not url.path and url.fragment:
                assert f'id="{url.fragment}"' in markup, f"{path}: {link}"
            elif not url.scheme and "manual/" not in url.path:
                assert (path.parent / url.path).exists(), f"{path}: {link}"
    index = (top / "gallery/index.html").read_text("utf-8")
    previews = [top / "preview.png"]
    public = re.search(r'og:image" content="(.*?)preview\.png"', pages[0].read_text("utf-8"))[1]
    names = [name for group in GROUPS.values() for name in group.questions]
    if os.environ.get("KUBELAB_SITE_DRAFT") or not os.environ.get("KUBELAB_TEST_SITE"):
        from website.__main__ import list_questions

        names = sorted(set(names) & set(list_questions(draft=True)))
    for name in names:
        assert f'href="{name}/"' in index
        markup, item = (top / f"gallery/{name}/index.html").read_text("utf-8"), load(name)
        tags = dict(re.findall(r'property="og:(\w+)" content="(.*?)"', markup))
        assert unescape(tags["title"]) == f"{item.title} · kubelab"
        assert unescape(tags["description"]).split() == item.text.split()
        answer = unescape(markup.partition('<details class="answer">')[2])
        assert item.lettered[QUESTIONS[name]].says in answer
        for file in re.findall(r"-f (\S+\.yaml)", " ".join(one.shown for one in item.broken.steps)):
            assert (item.folder / file).read_text("utf-8").rstrip() in unescape(markup)
        # A published site names the image by its public address.
        assert tags["image"] == f"{public or '../../../'}gallery/{name}/preview.png"
        previews.append(top / f"gallery/{name}/preview.png")
    images = {path.read_bytes() for path in previews}
    assert len(images) == len(previews)
    assert {struct.unpack(">II", image[16:24]) for image in images} == {(1200, 630)}


@pytest.mark.promise
@pytest.mark.parametrize("path", ["", "gallery/scheduler/too-big/"])
def test_on_a_phone_an_answer_leads_to_step_and_a_step_closes_the_offer(visit, path):
    visitor = visit(viewport=PHONE, reduced_motion="reduce")
    page = visitor.page
    page.goto(visitor.served + path)
    if not path:
        page.click(".leads a[href*=too-big]")
    player = page.locator(".player:visible")
    player.locator(".kl-option").first.click()
    player.locator("[data-asking]").wait_for(state="detached")
    assert is_in_sight(player.locator(".kl-main")) and is_in_sight(player.locator(".kl-what"))
    player.locator("figcaption a").first.click()
    player.get_by_role("button", name="Not now").wait_for()
    player.locator(".kl").press("End")
    assert not player.locator(".offer").count()


def test_a_thumbnail_shows_the_cluster_before_the_commands(site):
    folder = site / BELOW / "gallery/tour/power-cut"
    assert "NotReady" in (folder / "steps.json").read_text("utf-8")
    assert "NotReady" not in (folder / "light.svg").read_text("utf-8")


@pytest.mark.promise
def test_a_question_steps_to_its_verdict_and_opens_live(visit):
    name = "scheduler/too-big"
    item, visitor = load(name), visit(viewport=LAPTOP, reduced_motion="reduce")
    right = item.lettered[QUESTIONS[name]]
    wrong = next(option for option in item.options if option is not right)
    page = visitor.page
    page.goto(f"{visitor.served}gallery/{name}/")
    page.get_by_role("button", name=wrong.says).click()
    page.wait_for_selector(".kl-option", state="detached")
    assert not page.is_visible(VERDICT) and not page.is_visible(".after")
    for _ in range(10):
        page.get_by_role("button", name="Step", exact=True).click()
    verdict = page.inner_text(VERDICT)
    assert f"The answer: {right.says}" in verdict and wrong.because in verdict
    assert item.suggestion.replace("`", "") in page.inner_text(".after")

    # Going back to the question forgets the prediction.
    page.locator(".kl").press("Home")
    page.wait_for_selector(".kl-option")
    page.locator(".kl").press("End")
    assert "You chose" not in page.inner_text(VERDICT)
    assert not [url for url in visitor.asked if "pyodide" in url]

    # Before the prediction, the link is the one that earlier releases made.
    page.locator(".kl").press("Home")
    page.goto(page.locator(f"a[href$='play/#question={name}']").evaluate("link => link.href"))
    page.wait_for_selector('html[data-kubelab="live"]')
    page.get_by_role("button", name=right.says).click()
    page.wait_for_selector(".kl-option", state="detached")
    assert page.eval_on_selector_all("#view .kl-drawing text", SMALLEST_TEXT) >= 12
    assert find_outside_window(page, "#view .kl") == [] and not page.is_visible("#terminal")
    page.locator(".kl-console textarea").press_sequentially("kubectl get pod big-pod -o name\n")
    page.locator(".kl-console", has_text="pod/big-pod").wait_for()


@pytest.mark.parametrize("width", [900, 680, 360])
def test_the_snippet_plays_in_a_page_of_another_origin(visit, site, width):
    name = "tour/power-cut"
    visitor = visit(viewport={"width": width, "height": 720}, reduced_motion="reduce")
    page = visitor.page
    page.goto(f"{visitor.served}gallery/{name}/")
    page.click("#embed summary")
    (site / "blog.html").write_text(
        f"<!DOCTYPE html>{page.input_value('#embed textarea')}", "utf-8"
    )
    blog = f"http://localhost:{urlsplit(visitor.served).port}/blog.html"
    visitor.allowed.append(blog)
    page.goto(f"{blog}?{width}")
    page.frame_locator("iframe").locator(".kl-option").first.wait_for()
    embedded = page.frames[1]
    assert find_outside_window(embedded, "h1, .kl-option") == []
    assert "You were right" in predict(embedded, load(name).lettered[QUESTIONS[name]])
    assert is_in_sight(embedded.locator(".kl-answer"))
    if width == 900:
        assert find_outside_window(embedded, ".player") == []
    assert not embedded.is_visible("body > header")
    assert embedded.get_attribute("figcaption a", "target") == "_blank"
    embedded.locator(".kl").press("ArrowLeft")
    embedded.locator(VERDICT).wait_for(state="detached")
    embedded.evaluate("scrollTo(0, 0)")
    assert find_outside_window(embedded, ".kl-headline, .kl-drawing, [aria-label=Step]") == []
