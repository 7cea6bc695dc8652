"""Questions for notebook 26: a missing setting, the loopback address, tags and probes."""

from __future__ import annotations

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.rendering import join_names, pluralize

IMAGE = "registry.example.com/menu"
LOOPBACK, ALL_ADDRESSES = "127.0.0.1", "0.0.0.0"
DOCKERFILE = 'FROM python:3.12-slim\nWORKDIR /app\nCOPY app.py .\nCMD ["python", "app.py"]\n'
APP = """import os
from http.server import BaseHTTPRequestHandler, HTTPServer

SPECIAL = os.environ["SPECIAL"]

class Menu(BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.end_headers()

HTTPServer(("{address}", 8000), Menu).serve_forever()
"""
STATUS_KEYS = {
    "Running": "running",
    "ErrImagePull": "pull",
    "ImagePullBackOff": "pull",
    "CreateContainerConfigError": "config",
    "Error": "crash",
    "CrashLoopBackOff": "crash",
}
RESTARTED_AT = "kubectl.kubernetes.io/restartedAt"
REQUESTS = 20


def start_minikube(seed: int) -> Cluster:
    """Start a cluster that has to pull its images. kubelab's own cluster shares Docker's."""
    c = Cluster(1, seed=seed, dns=False)
    c.terminal("minikube start --nodes=2")
    return c.hand_over_terminal()


def push_image(c: Cluster, tag: int, address: str) -> None:
    files = {"Dockerfile": DOCKERFILE, "app.py": APP.format(address=address)}
    c.terminal(f"docker build -t {IMAGE}:{tag} . && docker push {IMAGE}:{tag}", files=files)


def deploy_app(c: Cluster, address: str, **container: object) -> Cluster:
    push_image(c, 1, address)
    fields = {"image": f"{IMAGE}:1", "env": {"SPECIAL": "soup"}, **container}
    c.apply(
        [
            worlds.build_deployment("menu", 2, **fields),
            worlds.build_service("menu", target=8000),
            worlds.build_client_pod(),
        ]
    )
    c.run(30)
    return c


def _list_statuses(c: Cluster) -> list[str]:
    pods = c.moment().list("Pod", "default", "app=menu")
    rows = [row for pod in pods for row in get(pod, "status", "containerStatuses", default=())]
    return sorted(
        {state.get("reason", "Running") for row in rows for state in row["state"].values()}
    )


def answer_first_start(c: Cluster) -> str | None:
    statuses = _list_statuses(c)
    if not statuses or "ContainerCreating" in statuses:
        return None
    keys = {STATUS_KEYS.get(status, ELSE) for status in statuses}
    return min(keys) if len(keys) == 1 else ELSE


def explain_first_start(c: Cluster) -> str:
    return f"The status of menu's pods is {' or '.join(_list_statuses(c))}."


def stage_first_start(seed: int) -> Cluster:
    return deploy_app(start_minikube(seed), LOOPBACK, env={})


def _send_requests(c: Cluster, count: int) -> list[str]:
    """Return the error or status of each request from the client, on a fork."""
    fork = c.fork()
    responses = [fork.curl("client", "http://menu/") for _ in range(count)]
    return [response.error or f"status {response.status}" for response in responses]


def answer_request(c: Cluster) -> str | None:
    if not worlds.list_ready_pods(c, "app=menu") or not worlds.find_object(c, "Pod", "client"):
        return None
    (result,) = _send_requests(c, 1)
    keys = {"status 200": "page", "(7)": "refused", "timed out": "timeout"}
    return next((key for text, key in keys.items() if text in result), ELSE)


def explain_request(c: Cluster) -> str:
    return f"A request from the client gets: {_send_requests(c, 1)[0]}."


def stage_request(seed: int) -> Cluster:
    return deploy_app(start_minikube(seed), LOOPBACK)


def _count_old_code(c: Cluster) -> tuple[int, int]:
    """Return how many restarted pods still have the loopback address, and how many there are."""
    fork, pods = c.fork(), worlds.list_ready_pods(c, "app=menu")
    names = [name_of(pod) for pod in pods if get(pod, "metadata", "annotations", RESTARTED_AT)]
    return sum(LOOPBACK in fork.kubectl(f"exec {name} -- cat app.py") for name in names), len(names)


def answer_same_tag(c: Cluster) -> str | None:
    old, count = _count_old_code(c)
    return {0: "new", count: "old"}.get(old, "mixed") if count else None


def explain_same_tag(c: Cluster) -> str:
    old, count = _count_old_code(c)
    return f"In {old} of {pluralize(count, 'new pod')}, app.py still contains {LOOPBACK}."


def restart_with_same_tag(c: Cluster) -> Cluster:
    push_image(c, 1, ALL_ADDRESSES)
    c.kubectl("rollout restart deployment/menu")
    c.run(30)
    return c


def stage_same_tag(seed: int) -> Cluster:
    return restart_with_same_tag(stage_request(seed))


def answer_bad_release(c: Cluster) -> str | None:
    has_started = any(
        pod["spec"]["containers"][0]["image"] == f"{IMAGE}:3"
        and pod["status"]["phase"] == "Running"
        for pod in c.moment().list("Pod", "default", "app=menu")
    )
    if not has_started or not worlds.find_object(c, "Pod", "client"):
        return None
    return {0: "all", REQUESTS: "none"}.get(_send_requests(c, REQUESTS).count("status 200"), "some")


def explain_bad_release(c: Cluster) -> str:
    succeeded = _send_requests(c, REQUESTS).count("status 200")
    images = {
        pod["spec"]["containers"][0]["image"] for pod in worlds.list_ready_pods(c, "app=menu")
    }
    ready = f"The ready pods run {join_names(sorted(images))}" if images else "No pod is ready"
    return f"{succeeded} of {REQUESTS} requests succeed. {ready}."


def release_bad_version(c: Cluster) -> Cluster:
    push_image(c, 3, LOOPBACK)
    c.kubectl(f"set image deployment/menu main={IMAGE}:3")
    c.run(30)
    return c


def stage_bad_release(seed: int) -> Cluster:
    c = start_minikube(seed)
    return release_bad_version(
        deploy_app(c, ALL_ADDRESSES, readinessProbe={"httpGet": {"port": 8000}})
    )
