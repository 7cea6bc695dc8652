"""A small web application for the tests of loads."""

from kubelab import Cluster

URL = "http://web/"


def deploy(
    c, name="web", *, replicas=1, cost="5ms", limit=None, request=None, env=None, pod=None, **fields
):
    """Create a Deployment of `kubelab/http` with a Service on port 80, and wait for it.

    `fields` are added to the container, and `pod` to the pod's spec.
    """
    resources = {}
    if limit:
        resources["limits"] = {"cpu": limit}
    if request:
        resources["requests"] = {"cpu": request}
    container = {
        "name": "app",
        "image": "kubelab/http:1",
        "resources": resources,
        "env": [{"name": key, "value": value} for key, value in (env or {}).items()],
        **fields,
    }
    metadata = {"labels": {"app": name}, "annotations": {"kubelab.io/cpu-per-request": cost}}
    template = {"metadata": metadata, "spec": {"containers": [container], **(pod or {})}}
    spec = {"replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": template}
    c.apply(
        {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": spec}
    )
    c.kubectl(f"expose deployment {name} --port=80 --target-port=8080")
    c.settle()
    return c


def web(nodes=3, **options):
    """Return a new cluster that runs the application."""
    return deploy(Cluster(nodes), **options)


def measure(c, seconds, rps, url=URL, **options):
    """Run a load and return the statistics of that time."""
    c.load.start(url, rps, **options)
    c.run(seconds)
    return c.load.stats(options.get("name"), last=seconds)


def pods(c, app="web"):
    """Return the pods of an application, as `namespace/name`."""
    return [f"default/{pod['metadata']['name']}" for pod in c.list("Pod", "default", f"app={app}")]


def top(c):
    """Return the millicores of each pod, from `kubectl top`."""
    rows = [line.split() for line in c.kubectl("top pods --no-headers").splitlines()]
    return {row[0]: int(row[1].removesuffix("m")) for row in rows}


def http_probe(**settings):
    """Return a probe of the application's health endpoint."""
    return {"httpGet": {"path": "/healthz", "port": 8080}, **settings}
