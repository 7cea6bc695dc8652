"""The /healthz, /livez and /readyz endpoints.

Only the etcd checks can fail in the simulation, which happens while etcd is not responding to the
server. Clients can request a single check or exclude checks.

Upstream: k8s.io/apiserver/pkg/server/healthz, which contacts etcd for each check.
"""

from __future__ import annotations

from kubelab.api.objects import Obj
from kubelab.api.rest import Request, Response

TEXT = Obj({"Content-Type": "text/plain; charset=utf-8", "X-Content-Type-Options": "nosniff"})
PATHS = ("/healthz", "/livez", "/readyz")
ALIVE, READY = ("healthz", "livez"), ("readyz",)
ALL = (*ALIVE, *READY)
# The checks, and the endpoints that include each of them.
CHECKS: dict[str, tuple[str, ...]] = {
    "ping": ALL,
    "log": ALL,
    "loopback-serving-certificate": ALIVE,
    "etcd": ALL,
    "etcd-readiness": READY,
    "informer-sync": READY,
    "poststarthook/start-apiserver-admission-initializer": ALL,
    "poststarthook/generic-apiserver-start-informers": ALL,
    "poststarthook/max-in-flight-filter": ALL,
    "poststarthook/storage-object-count-tracker-hook": ALL,
    "poststarthook/start-apiextensions-informers": ALL,
    "poststarthook/start-apiextensions-controllers": ALL,
    "poststarthook/crd-informer-synced": ALL,
    "poststarthook/start-system-namespaces-controller": ALL,
    "poststarthook/peer-endpoint-reconciler-controller": ALL,
    "poststarthook/start-cluster-authentication-info-controller": ALL,
    "poststarthook/start-kube-apiserver-identity-lease-controller": ALL,
    "poststarthook/start-kube-apiserver-identity-lease-garbage-collector": ALL,
    "poststarthook/storage-readiness": ALL,
    "poststarthook/start-legacy-token-tracking-controller": ALL,
    "poststarthook/start-service-ip-repair-controllers": ALL,
    "poststarthook/rbac/bootstrap-roles": ALL,
    "poststarthook/scheduling/bootstrap-system-priority-classes": ALL,
    "poststarthook/priority-and-fairness-config-producer": ALL,
    "poststarthook/bootstrap-controller": ALL,
    "poststarthook/start-kubernetes-service-cidr-controller": ALL,
    "poststarthook/start-kube-aggregator-informers": ALL,
    "poststarthook/apiservice-status-local-available-controller": ALL,
    "poststarthook/apiservice-status-remote-available-controller": ALL,
    "poststarthook/apiservice-registration-controller": ALL,
    "poststarthook/apiservice-wait-for-first-sync": ALL,
    "poststarthook/apiservice-discovery-controller": ALL,
    "poststarthook/kube-apiserver-autoregistration": ALL,
    "autoregister-completion": ALL,
    "poststarthook/apiservice-openapi-controller": ALL,
    "poststarthook/apiservice-openapiv3-controller": ALL,
    "shutdown": READY,
}


def is_health_path(path: str) -> bool:
    """Check whether a path is a health endpoint."""
    return path in PATHS or any(path.startswith(f"{root}/") for root in PATHS)


def serve_health(path: str, request: Request, *, stores: bool) -> Response:
    """Serve a health endpoint. `stores` is whether etcd is reachable."""
    root, _, check = path.strip("/").partition("/")
    names = [name for name in CHECKS if root in CHECKS[name]]
    failing = () if stores else ("etcd", "etcd-readiness")
    if check:
        if check in names and check in failing:
            return Response(500, TEXT, "internal server error: etcd failed\n")
        exists = check in names
        return Response(200, TEXT, "ok") if exists else Response(404, TEXT, "404 page not found\n")
    excluded = [word for word in request.query.get("exclude", "").split(",") if word]
    failed = [name for name in names if name in failing and name not in excluded]
    if not failed and "verbose" not in request.query:
        return Response(200, TEXT, "ok")
    lines = [
        f"[-]{name} failed: reason withheld"
        if name in failed
        else f"[+]{name} {'excluded: ok' if name in excluded else 'ok'}"
        for name in names
    ]
    unknown = ",".join(f'"{name}"' for name in excluded if name not in names)
    if unknown:
        lines.append(f"warn: some health checks cannot be excluded: no matches for {unknown}")
    end = f"{root} check {'failed' if failed else 'passed'}\n"
    return Response(500 if failed else 200, TEXT, "\n".join([*lines, end]))
