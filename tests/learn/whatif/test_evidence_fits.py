"""In a window of 1280 by 720, every verdict shows all of its evidence below the whole picture.

At 1366 by 650, the view still fits and its picture is whole, but evidence may need Show all.

The pages have the real scripts and styles. `test_still_frame.py` checks that a real JupyterLab
gives a view at least the room of the cell that stands in for it here.
"""

import os

import pytest

from kubelab.learn.decks import markup, slides
from kubelab.learn.decks.outline import Slide
from kubelab.learn.packs.course import MAIN_LESSONS, NOTEBOOK_FILES
from kubelab.learn.packs.loading.evidence import narrow_table
from kubelab.views.core.widgets.page import load_player, load_stylesheet
from tests.learn.core.lesson import find_experiments
from tests.learn.whatif.plays import QUESTIONS, list_cases, play
from tests.views.browser.lab import FLAGS
from tests.views.browser.stage import SCREENS
from tests.views.browser.still_frame import FIND_CLIPPING, FIND_UNREACHABLE
from website.frame import build_shared_files

CELL = """<body style="margin: 0"><div class="jp-WindowedPanel-outer"
style="width: {}px; height: {}px"><div class="view">"""
LESSON = '<body class="lesson"><main><figure class="player"><div class="view">'
HOST = """
window.withView = (update, read) => {
  const el = document.querySelector(".view"), lifetime = new AbortController();
  const model = {get: () => update, on() {}, off() {}, send() {}};
  const close = render({model, el, signal: lifetime.signal});
  const result = read(el.firstChild);
  lifetime.abort();
  close();
  return result;
};"""
MEASURE_VERDICTS = """([update, verdicts]) => verdicts.flatMap(experiment =>
  withView({{...update, head: {{...update.head, experiment}}}}, {}))"""
RESIZE = "(pane, [w, h]) => { pane.style.cssText = `width: ${w}px; height: ${h}px`; }"
# On a slide, the picture makes room for the evidence, but it must keep its natural size.
FIND_FULL_SLIDES = """() => [...document.querySelectorAll("section:has(img)")].filter(slide => {
  const picture = slide.querySelector("img");
  return picture.height < picture.naturalHeight || [...slide.querySelectorAll(".body, pre")].some(
    one => one.scrollHeight > one.clientHeight || one.scrollWidth > one.clientWidth);
}).map(slide => slide.querySelector("h1").textContent)"""


@pytest.fixture
def page(chromium):
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(
            executable_path=chromium, args=FLAGS, ignore_default_args=["--hide-scrollbars"]
        )
        yield browser.new_page(viewport={"width": 1280, "height": 720}, reduced_motion="reduce")
        browser.close()


def open_host(page, style, body):
    page.goto("about:blank")
    page.set_content(f"<!DOCTYPE html><style>{style}</style>{body}")
    page.add_script_tag(content=load_player() + HOST, type="module")
    page.wait_for_function("() => window.withView", polling=20)


def count_letters(verdict):
    is_right = verdict["choice"] == verdict["answer"]
    return len(verdict["because"]) + (0 if is_right else len(verdict["choice"]))


def measure(page, played, *, is_live, find=FIND_CLIPPING):
    """List what is wrong with the longest verdict or, in a sweep, with that on any choice."""
    update, verdicts = played.recorded, played.verdicts
    if not os.environ.get("KUBELAB_EVERY"):
        verdicts = [max(verdicts, key=count_letters)]
    if is_live:
        update = {**update, "head": played.heads[-1]}
    else:
        # A lesson's page has the suggestion below the recording.
        verdicts = [{**one, "suggestion": ""} for one in verdicts]
    return sorted(set(page.evaluate(MEASURE_VERDICTS.format(find), [update, verdicts])))


def find_problems(page, plays):
    problems = {}
    open_host(page, load_stylesheet(), CELL.format(*SCREENS["cell"]))
    for name, played in plays.items():
        problems[name, "notebook"] = measure(page, played, is_live=True)
    page.locator(".jp-WindowedPanel-outer").evaluate(RESIZE, SCREENS["laptop"])
    for name, played in plays.items():
        problems[name, "laptop"] = measure(page, played, is_live=True, find=FIND_UNREACHABLE)
    open_host(page, build_shared_files()["site.css"], LESSON)
    for name, played in plays.items():
        problems[name, "recording"] = measure(page, played, is_live=False)
        problems[name, "live page"] = measure(page, played, is_live=True)
    bodies = {name: markup.render_frames([played.slide] * 2) for name, played in plays.items()}
    deck = [Slide(name, body, "", "", (), None) for name, body in {"Title": "", **bodies}.items()]
    page.goto("about:blank")
    page.set_content(slides._render_deck(deck, {"keys": ""}, "en"))
    problems |= {(name, "slide"): ["too full"] for name in page.evaluate(FIND_FULL_SLIDES)}
    return {place: found for place, found in problems.items() if found}


@pytest.mark.browser
@pytest.mark.promise
@pytest.mark.parametrize("lesson", list_cases(MAIN_LESSONS))
def test_no_evidence_is_clipped(page, lesson):
    plays = {name: play(name) for name in QUESTIONS if name.startswith(f"{lesson}/")}
    assert plays
    assert find_problems(page, plays) == {}


def test_every_experiment_of_a_notebook_is_measured():
    assert {one for lesson in NOTEBOOK_FILES for one in find_experiments(lesson)} <= set(QUESTIONS)


def test_only_a_wide_table_is_narrowed_and_its_columns_still_line_up():
    rows = [("    NAME", "PORT", "AGE"), ("    a", "", "5 s")]
    wide, short = ("\n".join(f"{a:{w}}{b:{w}}{c}" for a, b, c in rows) for w in (40, 20))
    assert narrow_table(wide) == "    NAME  PORT  AGE\n    a           5 s"
    assert narrow_table(short) == short
