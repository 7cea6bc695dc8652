"""Print what a first visit to each part of a built site downloads, compressed with gzip.

    python -m tests.project.bench.site_sizes _site [--pages-only]

Build the site without KUBELAB_SITE_DRAFT. `--pages-only` leaves out the parts that start Python.
"""

from __future__ import annotations

import argparse
import shutil
from pathlib import Path

from playwright.sync_api import sync_playwright

from kubelab.learn.packs.course import MAIN_LESSONS
from tests.project.site.conftest import LAPTOP, Files, count_bytes, serve
from tests.project.site.test_course import READY
from tests.project.site.test_live_lessons import check, go_live, hand_in, start_task, wait_for_cache

PAGES = ("", "gallery/", "gallery/scheduler/too-big/", *(f"lessons/{one}/" for one in MAIN_LESSONS))
# The condition under which each part with Python has started.
APPS = {
    "play/": "document.documentElement.dataset.kubelab",
    "course/lab/index.html?path=1-tour.ipynb": f"({READY})('1-tour.ipynb')",
}


def measure(page, address, path):
    """Return the bytes up to the first experiment or the start of Python, and in all."""
    Files.sent.clear()
    page.goto(address + path, timeout=0)
    if path in APPS:
        page.wait_for_function(APPS[path], polling=1000, timeout=600_000)
    if path == "play/":
        wait_for_cache(page)
    first = 0
    for player in page.locator(".player:visible").all():
        player.scroll_into_view_if_needed()
        player.locator(".kl").wait_for()
        first = first or count_bytes(Files.sent)
    first = first or count_bytes(Files.sent)
    page.evaluate("for (const one of document.querySelectorAll('main > details')) one.open = true")
    for image in page.locator("img[loading=lazy]:visible").element_handles():
        image.evaluate("image => { image.loading = 'eager'; return image.decode(); }")
    return first, count_bytes(Files.sent)


def measure_live(page, address, lesson):
    """Return the bytes of a lesson with every figure live, and its task checked and handed in."""
    first, _ = measure(page, address, f"lessons/{lesson}/")
    for player in page.locator(".player").all():
        go_live(player, player.get_by_role("link", name="Try it live"))
    check(start_task(page))
    hand_in(page)
    wait_for_cache(page)
    return first, count_bytes(Files.sent)


def print_row(label, first, total):
    print(f"| {label} | {first / 1e3:,.0f} kB | {total / 1e3:,.0f} kB |", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("site", type=Path)
    parser.add_argument("--pages-only", action="store_true")
    given = parser.parse_args()
    print("| Address | At first | In all |\n| --- | --- | --- |")
    with serve(given.site) as address, sync_playwright() as playwright:
        chromium = shutil.which("chromium-headless-shell") or shutil.which("chromium")
        browser = playwright.chromium.launch(executable_path=chromium, args=["--disable-gpu"])
        totals = {}
        for path in PAGES if given.pages_only else (*PAGES, *APPS):
            page = browser.new_page(viewport=LAPTOP, reduced_motion="reduce")
            first, totals[path] = measure(page, address, path)
            print_row(f"`/{path}`", first, totals[path])
            page.close()
        if given.pages_only:
            return
        page = browser.new_page(viewport=LAPTOP, reduced_motion="reduce")
        page.set_default_timeout(600_000)
        for lesson, note in zip(MAIN_LESSONS, ("live", "live, as the next lesson"), strict=False):
            first, total = measure_live(page, address, lesson)
            ratio = f"{total / totals['play/']:.2f} times the playground"
            print_row(f"`/lessons/{lesson}/`, {note} ({ratio})", first, total)


if __name__ == "__main__":
    main()
