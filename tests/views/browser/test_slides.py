"""A clicker steps through a deck's chapters, offline and without a kernel."""

import pytest

from kubelab.learn.decks import slides
from tests.learn.decks.test_slides import write_lesson
from tests.support.tidy import ROOT

pytestmark = [pytest.mark.browser, pytest.mark.native, pytest.mark.slow]

PLACE = """() => {
  const slide = document.elementFromPoint(640, 360).closest("section");
  const body = slide.querySelector(".body");
  const frames = [...slide.querySelectorAll("figure")].filter((one) => one.checkVisibility());
  return {
    slide: slide.id,
    chapters: frames.map((one) => one.querySelector("li:last-child")?.textContent ?? ""),
    fits: body.scrollHeight <= body.clientHeight + 1 && body.scrollWidth <= body.clientWidth,
  };
}"""


@pytest.mark.sweep
def test_the_clicker_reaches_every_chapter_in_both_directions(browser, tmp_path):
    slides.write_decks(ROOT / "notebooks/5-scheduler.ipynb", tmp_path)
    with browser.new_context(viewport={"width": 1280, "height": 720}, offline=True) as context:
        page = context.new_page()
        page.goto((tmp_path / "5-scheduler.html").as_uri())
        count = page.locator("figure, section:not(:has(figure))").count()
        places = {"PageDown": [], "PageUp": []}
        for key, visited in places.items():
            for _ in range(count):
                visited.append(page.evaluate(PLACE))
                page.keyboard.press(key)
        forward = places["PageDown"]
        target = next(place for place in forward if place["chapters"] == ["Score"])
        for _ in range(forward.index(target)):
            page.keyboard.press("PageDown")
        page.reload()
        assert page.evaluate(PLACE) == target
        assert int(forward[-1]["slide"]) == page.locator("section").count()
    assert places["PageUp"] == forward[::-1]
    assert all(place["fits"] and len(place["chapters"]) <= 1 for place in forward)
    assert "Queue Filter Score Bind" in " ".join(one for p in forward for one in p["chapters"])


def test_long_output_continues_on_further_slides_at_a_readable_size(browser, tmp_path):
    listings = "\n".join(["word " * 70] * 20), "word " * 2000
    cells = [("markdown", f"```\n{listing}\n```") for listing in listings]
    slides.write_decks(write_lesson(tmp_path / "a.ipynb", ("markdown", "# A"), *cells), tmp_path)
    with browser.new_context(viewport={"width": 1280, "height": 720}, offline=True) as context:
        page = context.new_page()
        page.goto((tmp_path / "a.html").as_uri())
        assert page.locator("main").inner_text().count("word") == 3400
        for listing in page.locator("pre").all():
            assert listing.evaluate("(pre) => parseFloat(getComputedStyle(pre).fontSize)") >= 16
            assert page.evaluate(PLACE)["fits"]
            page.keyboard.press("PageDown")
