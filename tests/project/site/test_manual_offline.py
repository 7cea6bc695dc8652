"""After one visit, the whole manual and its search work without a network."""

import pytest

from tests.project.site.conftest import BELOW, built

pytestmark = [pytest.mark.browser, pytest.mark.native, pytest.mark.slow]


def test_search_works_offline(visit, site):
    built(site / BELOW, "pages")
    visitor = visit()
    page = visitor.page
    page.goto(visitor.served + "manual/")
    page.wait_for_function("navigator.serviceWorker.controller?.scriptURL.includes('manual/')")
    visitor.context.set_offline(True)
    page.goto(visitor.served + "manual/concepts.html")
    page.wait_for_selector("text=Type to start searching", state="attached")
    page.click("[name=query]")
    page.keyboard.type("run_until")
    page.click(".md-search-result a[href*='reference/api.html']")
    page.wait_for_selector("h1:has-text('Python API')")
