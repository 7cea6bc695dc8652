"""A reader's work is saved without a network or Python, and restored in another browser."""

import shutil
import time

import pytest

from tests.project.site.conftest import BELOW, LAPTOP, Files, serve
from tests.project.site.test_live_lessons import enter, hand_in, start_task, wait_for_cache
from website.service_workers import write_service_worker

pytestmark = [pytest.mark.browser, pytest.mark.native, pytest.mark.slow, pytest.mark.sweep]

LIST_UNCACHED = """async () => {
  const steps = [...document.querySelectorAll("[data-steps]")].map(one => one.dataset.steps);
  const loaded = performance.getEntriesByType("resource").map(one => one.name);
  const missing = [];
  for (const url of ["./", "../", "../../live.mjs", ...steps, ...loaded])
    if (!(await caches.match(url, { ignoreSearch: true }))) missing.push(url);
  return missing;
}"""
# Zstandard skips such a frame, so it changes a snapshot's file and nothing else.
EMPTY_FRAME = bytes.fromhex("502a4d1800000000")


def list_large_downloads():
    return [one.name for one in Files.sent if one.suffix in (".zst", ".zip", ".wasm")]


def answer(player):
    player.scroll_into_view_if_needed()
    player.locator(".kl-option").first.click()
    return player.get_attribute("id")


@pytest.mark.promise
def test_a_lesson_reloads_and_saves_without_a_server_or_python(site, visit):
    Files.sent.clear()
    visitor = visit(viewport=LAPTOP, reduced_motion="reduce")
    page = visitor.page
    with serve(site) as address:
        visitor.allowed.append(address)
        page.goto(f"{address}{BELOW}/lessons/scheduler/")
        first = answer(page.locator(".player").first)
        deadline = time.monotonic() + 60
        while missing := page.evaluate(LIST_UNCACHED):
            assert time.monotonic() < deadline, missing
            page.wait_for_timeout(100)
    page.reload()
    last = answer(page.locator(".player").last)
    assert hand_in(page).entries.keys() == {first, last}
    assert not list_large_downloads()


def test_work_outlives_an_update_and_moves_to_another_browser(site, visit, tmp_path):
    folder = shutil.copytree(site / BELOW, tmp_path / "site")
    school, home = (visit(viewport=LAPTOP, reduced_motion="reduce") for _ in range(2))
    with serve(folder) as address:
        school.allowed.append(address)
        page = school.page
        page.goto(f"{address}lessons/scheduler/")
        enter(start_task(page), "echo mine > notes.txt; kubectl create namespace mine")
        wait_for_cache(page)
        with (folder / "playground.zst").open("ab") as snapshot:
            snapshot.write(EMPTY_FRAME)
        write_service_worker(folder)
        Files.sent.clear()
        page.reload()
        question = answer(page.locator(".player").first)
        with page.expect_download() as download:
            page.get_by_role("button", name="Save my work").click()
        page.get_by_role("button", name="Continue the task").click()
        consent = page.get_by_role("button", name="Go live")
        consent.wait_for()
        assert not list_large_downloads()
        consent.click()
        page.wait_for_selector(".task.live")
        assert list_large_downloads() == ["playground.zst"]
        page.close()

    page = home.page
    page.goto(f"{home.served}lessons/scheduler/")
    with page.expect_file_chooser() as chooser:
        page.get_by_role("button", name="Restore my work").click()
    chooser.value.set_files(download.value.path())
    page.get_by_role("button", name="Go live").click()
    page.get_by_role("button", name="Continue the task").wait_for()
    task = start_task(page)
    enter(task, "kubectl get namespace $(cat notes.txt) -o name > found.txt")
    work = hand_in(page)
    assert b"namespace/mine\n" in work.files.values() and question in work.entries
    page.goto(f"{home.served}lessons/")
    page.get_by_role("link", name="1 of").wait_for()
