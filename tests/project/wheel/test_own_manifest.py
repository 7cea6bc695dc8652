"""A learner applies a manifest from beside the sandbox notebook, and steps through what follows.

Set KUBELAB_MANIFEST to try another app too, and KUBELAB_SCREENSHOTS to a folder for the pictures.
"""

import json
import os
from pathlib import Path

import pytest

from kubelab.api.formats import manifests
from tests.project.wheel.test_lessons_in_browser import RUN_CODE, InstalledLab
from tests.views.browser.bench import Bench

pytestmark = [pytest.mark.browser, pytest.mark.slow]

TIER = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME}
spec:
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec: {containers: [{name: main, image: "nginx:alpine"}]}
---
apiVersion: v1
kind: Service
metadata: {name: NAME}
spec: {selector: {app: NAME}, ports: [{port: 80}]}
"""
SHOP = "---\n".join(TIER.replace("NAME", name) for name in ("front", "cart", "stock"))
MAX_STEPS = 15


def take_screenshot(bench, name):
    if folder := os.environ.get("KUBELAB_SCREENSHOTS"):
        bench.root.scroll_into_view_if_needed()
        bench.page.screenshot(path=Path(folder, f"{name}.png"))


def step_until(bench, *words, button="Step"):
    """Press a button until the headline has all the words."""
    headlines = [bench.sentence]
    while not all(word in headlines[-1] for word in words):
        assert len(headlines) < MAX_STEPS, (words, headlines)
        headlines.append(bench.press(button).sentence)
    assert not bench.error


def read_objects(page, kind):
    code = f"import json; print(json.dumps(c.moment().list('{kind}', 'default')))"
    return {one["metadata"]["name"]: one for one in json.loads(page.evaluate(RUN_CODE, code))}


@pytest.mark.sweep
@pytest.mark.parametrize("given", dict.fromkeys(["", os.environ.get("KUBELAB_MANIFEST", "")]))
def test_an_app_beside_the_sandbox_is_scheduled_stored_and_found_by_name(user, chromium, given):
    file, text = (Path(given).name, manifests.read_file(given)) if given else ("shop.yaml", SHOP)
    objects = manifests.load(text)
    client, service, *_ = (one["metadata"]["name"] for one in objects if one["kind"] == "Service")
    with InstalledLab(user, chromium) as lab:
        page = lab.open("sandbox.ipynb")
        page.set_viewport_size({"width": 1280, "height": 720})
        assert "site-packages" in page.evaluate(RUN_CODE, "import kubelab; print(kubelab.__file__)")
        bench = Bench(page.locator(".kl[data-view]")).wait()
        errors, output = (bench.root.locator(one) for one in (".kl-command-error", ".kt-output"))

        bench.type(f"kubectl apply -f {file}")
        take_screenshot(bench, "1-missing")
        assert "does not exist" in errors.first.inner_text()
        (user.home / "kubelab-notebooks" / file).write_text(text, "utf-8-sig", newline="\r\n")
        bench.type(f"kubectl apply -f {file}")
        take_screenshot(bench, "2-applied")
        assert output.inner_text().count(" created") == len(objects) and not errors.count()
        assert f"copied {file} from the notebook's folder" in output.inner_text()
        page.keyboard.press("Escape")

        step_until(bench, "scheduler", "node-")
        take_screenshot(bench, "3-map")
        assert "from its queue" in bench.tab("Scheduler").sentence
        step_until(bench, "filters")
        step_until(bench, "picks node-")
        decision = bench.sentence
        take_screenshot(bench, "4-scheduler")
        step_until(bench, "has bound")
        keys = bench.tab("Keys").drawn
        take_screenshot(bench, "5-etcd")
        # An image pull is a step of the story, although etcd has nothing to store for it.
        assert "this step stores nothing" in bench.press("Step").sentence
        writes = {bench.press("Step").drawn for _ in range(3)}
        assert len(writes) == 3 and all("/registry/" in write for write in writes)
        bench.tab("Map").finish()
        pods = read_objects(page, "Pod")
        assert {pod["status"]["phase"] for pod in pods.values()} == {"Running"}
        (placed,) = (name for name in pods if name in decision)
        node = pods[placed]["spec"]["nodeName"]
        assert f"picks {node}" in decision and f"+   nodeName: {node}" in keys
        assert f"/registry/pods/default/{placed}" in "".join(keys.split())

        address = read_objects(page, "Service")[service]["spec"]["clusterIP"]
        bench.tab("DNS").type(f"kubectl exec deploy/{client} -- nslookup {service}")
        assert address in output.inner_text()
        page.keyboard.press("Escape")
        assert service in bench.sentence and f"resolves to {address}" in bench.sentence
        step_until(bench, f"CoreDNS finds Service {service}", button="Back")
        take_screenshot(bench, "6-coredns")
        step_until(bench, "resolves to", address)
        take_screenshot(bench, "7-answer")
        assert lab.failures(page) == []
