"""Check that a view's frame stands still, on any page."""

from contextlib import contextmanager

from tests.views.browser.bench import Bench

MEASURE = """root => ({
  height: root.offsetHeight,
  ...Object.fromEntries([".kl-headline", ".kl-drawing", ".kt-input"].map(name => {
    const {top, left, height} = root.querySelector(name).getBoundingClientRect();
    return [name, [top, left, height].map(Math.round)];
  })),
})"""
# Whether the reader sees an element's last line, and not something that covers or clips it.
IS_SEEN = """element => {
  const {left, right, top, bottom} = [...element.getClientRects()].findLast(one => one.width);
  return element.contains(document.elementFromPoint((left + right) / 2, (top + bottom) / 2));
}"""
FIND_CLIPPING = """root => {
  const evidence = root.querySelector(".kl-evidence");
  const [sheet, picture] = [".kl-sheet", ".kl-drawing"]
    .map(name => root.querySelector(name).getBoundingClientRect());
  const room = root.closest(".jp-WindowedPanel-outer")?.clientHeight ?? innerHeight;
  return Object.entries({
    "of evidence are cut off below": evidence.scrollHeight - evidence.clientHeight,
    "of evidence are cut off on the right": evidence.scrollWidth - evidence.clientWidth,
    "of the picture are covered": Math.round(picture.bottom - sheet.top),
    "of the view are off the screen": root.offsetHeight - room,
  }).filter(([, px]) => px > 1).map(([what, px]) => `${px} px ${what}`)
    .concat(evidence.offsetHeight ? [] : ["there is no evidence"]);
}"""
# The same, except for evidence that Show all reveals, and a line's last few pixels.
FIND_UNREACHABLE = f"""root => ({FIND_CLIPPING})(root).filter(problem =>
  !problem.includes("of evidence")
  || (root.querySelector(".kl-show-all").hidden && parseInt(problem) > 4))"""


def is_seen(root, selector):
    return root.locator(selector).first.evaluate(IS_SEEN)


def covers_picture(root):
    sheet, picture = (root.locator(one).bounding_box() for one in (".kl-sheet", ".kl-drawing"))
    return sheet["y"] < picture["y"] + picture["height"] - 1


@contextmanager
def standing_still(root, *seen):
    """Check that nothing moves during the block, and that these parts are seen afterward."""
    before = root.evaluate(MEASURE)
    yield
    Bench(root).wait()
    after = root.evaluate(MEASURE)
    assert after == before, f"the frame moved from {before} to {after}"
    unseen = [one for one in (".kl-headline", ".kt-input", *seen) if not is_seen(root, one)]
    assert not unseen, f"out of sight: {unseen}"


def print_outputs(root, *seen):
    """Print 1, 5 and 60 lines, of which only the last may cover the picture, and put them away."""
    bench = Bench(root)
    for count in (1, 5, 60):
        with standing_still(root, *seen):
            bench.type(f"seq {count}")
        if count > 1:
            assert is_seen(root, f".kt-output > :text-is('{count}') >> nth=-1")
        assert covers_picture(root) == (count == 60)
    with standing_still(root, *seen):
        root.page.keyboard.press("Escape")
    assert not covers_picture(root)


def reach_verdict(root):
    """Step through a question whose prediction has been made."""
    with standing_still(root, ".kl-answer", ".kl-main"):
        Bench(root).finish()


def fail_check(root):
    with standing_still(root, "li[data-state=failed]", "[data-do=check]"):
        root.locator("[data-do=check]").click()
        root.locator("li[data-state=failed]").wait_for()
