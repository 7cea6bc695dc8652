"""The exercise for notebook 26: manifests for an app that someone else has written."""

from __future__ import annotations

from kubelab.cluster import Cluster
from kubelab.learn import checks, worlds
from kubelab.learn.checks import require
from kubelab.learn.units.nb19_isolation.exercises import apply_or_refuse, require_kinds

KINDS = ("Deployment", "Service", "ConfigMap")
URL = "http://orders/"
EXPECTED_BODY = "Prices are in EUR"
# What the two versions of the image have in common. The second one answers only with errors.
IMAGE = {"ports": [5000], "startup": "10s", "requiredEnv": ["CURRENCY"]}
WORKING_ROUTES = [{"path": "/healthz"}, {"path": "/", "body": "Prices are in {{ env.CURRENCY }}"}]
BROKEN_ROUTES = [{"path": "/*", "status": 500}]


@worlds.cache_clusters
def _build_cluster(seed: int) -> Cluster:
    """Build a cluster that has a client and both versions of the image."""
    c = worlds.build_hidden_cluster(2, seed)
    c.add_image("orders:1", {**IMAGE, "routes": WORKING_ROUTES})
    c.add_image("orders:2", {**IMAGE, "routes": BROKEN_ROUTES})
    c.apply(worlds.build_client_pod())
    return c


def _require_responses(c: Cluster, when: str) -> None:
    """Send several requests, and require the working version's response to each."""
    for _ in range(6):
        response = c.curl("client", URL)
        require(
            response.status == 200 and response.body.strip() == EXPECTED_BODY,
            f"a request to {URL} {when}",
            response.error or f"status {response.status}: {response.body.strip()}",
            f"status 200: {EXPECTED_BODY}",
        )


def check_manifests(thing: object, seed: int) -> str:
    """Check that the app serves requests, and keeps doing so when a broken version is released."""
    objects = require_kinds(thing, KINDS)
    c = _build_cluster(seed)
    apply_or_refuse(c, objects, "default")
    deployment = worlds.find_object(c, "Deployment", "orders")
    require(deployment is not None, "the Deployments", "none is named orders", "one named orders")
    images = [one["image"] for one in deployment["spec"]["template"]["spec"]["containers"]]
    require(images == ["orders:1"], "the Deployment's images", ", ".join(images), "orders:1")
    c.run(90)
    pods = [pod for pod in c.list("Pod", "default") if pod["metadata"]["name"] != "client"]
    ready = sum(map(checks.is_ready_and_active, pods))
    require(ready >= 2, "the pods after 90 seconds", f"{ready} ready", "at least 2 ready")
    _require_responses(c, "after the deployment")

    c.kubectl("set image deployment/orders *=orders:2")
    for _ in range(3):
        c.run(40)
        _require_responses(c, "after the broken orders:2 was released")
    return "The app answered every request, even after a broken version was released."
