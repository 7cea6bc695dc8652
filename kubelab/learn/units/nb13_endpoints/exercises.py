"""Exercises for notebook 13: Services and their endpoints."""

from __future__ import annotations

from typing import Any

from kubelab.api.objects import get, name_of
from kubelab.cluster import Cluster
from kubelab.learn import checks, traces, worlds
from kubelab.learn.checks import CheckFailedError, require

CONNECTIONS = 400


def send_requests(c: Cluster, service: str, times: int) -> list[str]:
    """Send requests and return the pods that responded. Raise `CheckFailedError` on the first
    failure.
    """
    names = []
    for number in range(1, times + 1):
        answer = c.curl("default/client", f"http://{service}/")
        if answer.status != 200:
            raise CheckFailedError(
                f"request {number} of {times} to http://{service}/, in a copy of your cluster",
                answer.error or f"status {answer.status}",
                "200 for every request",
            )
        names.append(str(answer.pod).rpartition("/")[2])
    return names


def _require_original_service(c: Cluster, name: str) -> Any:
    """Return a Service after checking that it was never replaced."""
    service = worlds.find_object(c, "Service", name)
    require(service is not None, f"Service {name}", "it is gone", "the original Service")
    write_events = traces.list_etcd_writes(
        c, 0, f"/registry/services/specs/default/{name}", "create"
    )
    require(
        len(write_events) == 1,
        f"Service {name}",
        "it was replaced",
        "the original Service, edited in place",
    )
    return service


def check_target_port(thing: Any, seed: int) -> str:
    """Check that the Service reaches every pod of both versions."""
    c = worlds.fork_cluster(checks.require_cluster(thing))
    c.settle()
    service = _require_original_service(c, "web")
    ports = [port["port"] for port in service["spec"]["ports"]]
    require(80 in ports, "Service web", f"ports {ports}", "port 80, which its clients use")
    pods = worlds.list_ready_pods(c, "app=web")
    kinds = {pod["spec"]["containers"][0]["ports"][0]["containerPort"] for pod in pods}
    require(
        kinds >= {8080, 9090},
        "pods with app=web",
        f"ports {sorted(kinds)}",
        "ready pods of both versions",
    )
    observed = set(send_requests(c, "web", 60))
    missed = sorted(name_of(pod) for pod in pods if name_of(pod) not in observed)
    require(
        not missed,
        "60 requests in a copy of your cluster",
        f"none reached {missed}",
        "requests to every pod",
    )
    return f"60 requests were served by {len(observed)} pods, on ports 8080 and 9090."


def check_canary(thing: Any, seed: int) -> str:
    """Check that about a quarter of the connections go to pods of version v2."""
    c = worlds.fork_cluster(checks.require_cluster(thing))
    checks.require_no_shortcuts(c, find_first_action(c))
    c.settle()
    service = _require_original_service(c, "shop")
    selector = dict(get(service, "spec", "selector", default={}))
    require(selector == {"app": "shop"}, "selector of Service shop", selector, "{'app': 'shop'}")
    for version in ("v1", "v2"):
        pods = worlds.list_ready_pods(c, f"app=shop,version={version}")
        require(pods, f"ready pods with app=shop, version={version}", "none", "one or more")
    new = {name_of(pod) for pod in worlds.list_ready_pods(c, "version=v2")}
    hits = sum(name in new for name in send_requests(c, "shop", CONNECTIONS))
    share = hits / CONNECTIONS
    require(
        0.18 <= share <= 0.32,
        f"{CONNECTIONS} connections in a copy of your cluster",
        f"{hits} to v2 ({share:.0%})",
        "about a quarter (18% to 32%)",
    )
    return f"{hits} of {CONNECTIONS} connections went to v2, and the Service was not changed."


def find_first_action(c: Cluster) -> int:
    """Find the user's first action."""
    event = traces.find_first(c, 0, lambda e: e.actor == "you" and e.verb in ("act", "ask"))
    return event.id if event else len(c.trace)


def check_endpoints(thing: Any, seed: int) -> str:
    """Compare the function's results with the EndpointSlices of hidden clusters."""
    function = checks.require_function(thing, "service", "pods")
    count = checks.run_test_cases(function, build_endpoint_cases(seed))
    return (
        f"In all {count} hidden cases, your function listed the same endpoints as the "
        "EndpointSlice controller."
    )


def build_endpoint_cases(seed: int) -> list[tuple[str, tuple[Any, ...], Any]]:
    """Build test cases with ready, unready, terminating, unscheduled, completed and foreign
    pods.
    """
    cases: list[tuple[str, tuple[Any, ...], Any]] = []
    for case in (seed * 2 + 1, seed * 2 + 2):
        app = worlds.name(case, "app")
        c = _build_mixed_pods(app, case)
        pods = [dict(pod) for pod in c.list("Pod") if pod["metadata"]["namespace"] != "kube-system"]
        for service in (app, "early", "none"):
            chosen = f"kubernetes.io/service-name={service}"
            expected = {
                end["addresses"][0]: end["conditions"]["ready"]
                for piece in c.list("EndpointSlice", "default", chosen)
                for end in piece.get("endpoints") or ()
            }
            words = f"Service {service} in a hidden cluster (seed {case})"
            cases.append((words, (dict(c.get("Service", service)), pods), expected))
    return cases


@worlds.cache_clusters
def _build_mixed_pods(app: str, case: int) -> Any:
    c = worlds.build_hidden_cluster(2, case)
    c.kubectl("create namespace next-door")
    probe = {"httpGet": {"path": "/ready", "port": 8080}, "periodSeconds": 5}
    labels = {"app": app, "tier": "front"}
    never = {"nodeSelector": {"disk": "none"}}
    once = {"restartPolicy": "Never"}
    c.apply(
        [
            worlds.build_deployment(
                app, 2 + worlds.make_rng(case, "pods").randbelow(2), labels={"tier": "front"}
            ),
            worlds.build_pod("ill", labels, env={"FAIL_AFTER": 1}, readinessProbe=probe),
            worlds.build_pod("leaving", labels, env={"TERM_DELAY": 25}),
            worlds.build_pod("unplaced", labels, spec=never),
            worlds.build_pod("done", labels, image="kubelab/job:1", spec=once),
            worlds.build_pod("half", {"app": app}),
            {
                **worlds.build_pod("stranger", labels),
                "metadata": {"name": "stranger", "namespace": "next-door", "labels": labels},
            },
            worlds.build_service(app, selector=labels),
            worlds.build_service("early", selector={"app": app}, publishNotReadyAddresses=True),
            worlds.build_service("none", selector={"app": app, "tier": "back"}),
        ]
    )
    c.run(30)
    c.request("DELETE", "/api/v1/namespaces/default/pods/leaving")
    c.run(4)
    return c
