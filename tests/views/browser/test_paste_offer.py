"""A manifest that cannot be downloaded is one click from the paste box."""

import pytest

from kubelab import Cluster
from kubelab.tools.terminal import downloads
from tests.views.browser.bench import Bench

pytestmark = pytest.mark.browser


@pytest.mark.sweep
def test_the_offer_opens_the_paste_box(stage, monkeypatch):
    monkeypatch.setattr(downloads, "IS_IN_BROWSER", True)
    monkeypatch.delattr("kubelab.api.links.download")
    bench = Bench(stage.show(Cluster().show(), "bench").root)
    bench.press("Deploy a web app")
    assert bench.command.startswith("kubectl create -f ~/added/web.yaml")
    bench.type("kubectl apply -f http://manifests.invalid/a.yaml")
    stage.root.locator(".kl-refusal").get_by_role("button", name="Paste a manifest").click()
    stage.root.locator(".kl-refusal").wait_for(state="hidden")
    bench.wait()
    stage.root.page.keyboard.insert_text("{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}")
    bench.press("Apply")
    assert bench.command == "kubectl apply -f ~/added/pasted.yaml"
