"""The front page: an immediate picture, then a live shop whose nodes can be powered off."""

from __future__ import annotations

import gzip
import struct
from urllib.parse import urlsplit

import pytest

from tests.project.site.conftest import BELOW, LAPTOP, Files, find_outside_window
from tests.views.browser.bench import Bench

pytestmark = [pytest.mark.browser, pytest.mark.native, pytest.mark.slow]

FAILED_FLOW = "#view [data-kind=flow][data-state=failed]"
HEALTHY_FLOW = "#view [data-kind=flow][data-state=ready]"


def test_without_a_worker_the_recording_shows_a_failure_and_the_recovery(visit):
    visitor = visit(reduced_motion="reduce")
    page = visitor.page
    page.add_init_script("delete globalThis.Worker")
    page.goto(visitor.served)
    for phase in ("detection", "eviction", "starting"):
        page.click('[aria-label="Step"]')
        page.wait_for_selector(f"[data-phase={phase}]")
    page.get_by_role("slider").press("End")
    page.wait_for_selector("[data-phase=recovered]")
    assert "step through the recording" in page.inner_text("#state")
    assert page.get_attribute("html", "data-kubelab") == "recorded"


def test_requests_fail_and_recover_on_the_first_screen(visit, site):
    visitor = visit(viewport=LAPTOP)
    page = visitor.live()
    size = 0
    for path in {urlsplit(url).path for url in visitor.asked}:
        file = site / path.strip("/")
        whole = (file / "index.html" if file.is_dir() else file).read_bytes()
        size += min(len(whole), len(gzip.compress(whole, 6)))
    assert size <= 15e6
    # Nothing below may need the archive of rarely used modules.
    visitor.context.set_offline(True)
    page.wait_for_selector(HEALTHY_FLOW, state="attached")
    assert page.locator(FAILED_FLOW).count() == 0

    page.get_by_role("switch", name="node-2", exact=True).click()
    page.wait_for_selector("[data-phase=eviction]")
    page.wait_for_selector(FAILED_FLOW, state="attached")
    assert page.inner_text("#rate") == "100% failing"
    assert find_outside_window(page, ".console, #view .kl") == []
    page.wait_for_selector("[data-phase=recovered]")
    page.wait_for_selector(FAILED_FLOW, state="detached")
    assert page.inner_text("#rate") == "all succeed"

    page.click('[aria-label="Back"]')
    page.wait_for_selector("#view .kl[data-mode=past]")
    assert page.inner_text("#clock") == "Paused"
    page.get_by_role("switch", name="node-2", exact=True).click()
    page.wait_for_selector("[data-phase=healthy]")
    page.wait_for_selector("#view .kl[data-mode=now]")

    bench = Bench(page.locator("#view .kl"))
    assert bench.select("Node", "node-1").press("Cordon").command.startswith("kubectl cordon")
    assert not bench.error
    visitor.context.set_offline(False)
    assert not bench.use("add-deployment", name="extra", replicas=0).error
    assert any(url.endswith("data.zip") for url in visitor.asked)

    page.set_viewport_size({"width": 360, "height": 640})
    page.wait_for_function("document.documentElement.scrollWidth === 360")
    assert page.locator(".pods .ready:visible").count() == 6
    assert find_outside_window(page, ".console, body > header > *") == []


def test_the_logo_and_the_preview_image_exist(visit, site):
    visitor = visit(java_script_enabled=False)
    page = visitor.page
    page.goto(visitor.served)
    assert page.locator("#view svg [data-kind=flow], #view svg .kl-flow").count() > 0
    assert (site / BELOW / page.get_attribute("link[rel=icon]", "href")).exists()
    preview = site / BELOW / page.get_attribute("[property='og:image']", "content")
    assert struct.unpack(">II", preview.read_bytes()[16:24]) == (1200, 630)


@pytest.mark.parametrize(("path", "snapshot"), [("", "cluster.zst"), ("play/", "playground.zst")])
def test_the_second_visit_needs_no_network(visit, path, snapshot):
    """The service worker caches the files as they load, so nothing is downloaded twice."""
    Files.sent.clear()
    visitor = visit()
    page = visitor.live(path)
    page.wait_for_function(
        "async url => await caches.match(url, {ignoreSearch: true})", arg=f"{visitor.served}play/"
    )
    assert [name for name in Files.sent if name.endswith(".zst")] == [snapshot]
    assert Files.sent.count("pyodide.asm.wasm") == 1
    # A query string is part of a module's address, because the module may read it.
    url = f"{visitor.served}worker.mjs?plain"
    assert page.evaluate("url => fetch(url).then(response => response.url)", url) == url
    visitor.context.set_offline(True)
    page.reload(wait_until="commit")
    page.wait_for_selector('html[data-kubelab="live"]')
    assert "Live" in page.inner_text("#state")
