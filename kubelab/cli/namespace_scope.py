"""Lets `kubelab operator` run with RBAC permissions in a single namespace.

An operator's informers list and watch cluster-wide, it learns about custom resources from their
CustomResourceDefinitions, and its leader election Lease is in kube-system. This module redirects
those requests to one namespace, and builds the definitions from API discovery, which is open to
every user.

Upstream: controller-runtime's `DefaultNamespaces` cache option and its discovery-based RESTMapper.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Mapping

from kubelab.api import kinds
from kubelab.api.objects import EMPTY, Obj, freeze, with_
from kubelab.api.rest import Response
from kubelab.tools.kubectl.remote import RemoteClient

DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/{}/leases"
SYSTEM_LEASES = LEASES.format("kube-system")
COLLECTION = re.compile(r"(/api/v1|/apis/[^/?]+/[^/?]+)/([^/?]+)(\?.*)?")
JSON = {"Accept": "application/json"}


class NamespaceScope:
    """Sends requests, confined to a namespace if `always` is set or once the server returns 403."""

    def __init__(
        self,
        remote: RemoteClient,
        namespace: str = "",
        always: bool = False,
        report: Callable[[str], object] = print,
    ) -> None:
        self.remote, self.namespace = remote, namespace or "default"
        self.always, self.report = always, report
        # The collections, by path, that are redirected.
        self.confined: set[str] = {SYSTEM_LEASES} if always else set()

    def is_emulated(self, path: str) -> bool:
        """Whether a collection is built from discovery, and therefore cannot be watched."""
        return path == DEFINITIONS and path in self.confined

    def get_scope_path(self, path: str) -> str:
        """Return the path to request instead, if its collection is confined to the namespace."""
        if path.startswith(SYSTEM_LEASES) and SYSTEM_LEASES in self.confined:
            return path.replace(SYSTEM_LEASES, LEASES.format(self.namespace), 1)
        match = COLLECTION.fullmatch(path)
        if match is None or path.partition("?")[0] not in self.confined:
            return path
        return f"{match[1]}/namespaces/{self.namespace}/{match[2]}{match[3] or ''}"

    def request(
        self, method: str, path: str, body: Obj | None, headers: Mapping[str, str]
    ) -> Response:
        """Send a request. Raises OSError or ConfigError if the server cannot be reached."""
        collection = SYSTEM_LEASES if path.startswith(SYSTEM_LEASES) else path.partition("?")[0]
        is_list = method == "GET" and COLLECTION.fullmatch(path) is not None
        if self.always and is_list and self._is_namespaced(collection):
            self.confined.add(collection)
        if collection not in self.confined:
            response = self.remote.request(method, path, body, headers)
            if response.status != 403:
                return response
            if is_list and self._is_namespaced(collection):
                self.report(
                    f"Listing {collection.rpartition('/')[2]} cluster-wide is forbidden, so only "
                    f"namespace {self.namespace} is watched."
                )
            elif collection not in (DEFINITIONS, SYSTEM_LEASES):
                return response
            self.confined.add(collection)
        if self.is_emulated(collection):
            listing = {"metadata": {"resourceVersion": "1"}, "items": list(self._iter_crds())}
            return Response(200, EMPTY, freeze(listing))
        if collection == SYSTEM_LEASES and body and "metadata" in body:
            body = with_(body, ("metadata", "namespace"), self.namespace)
        return self.remote.request(method, self.get_scope_path(path), body, headers)

    def _fetch_discovery_list(self, path: str, field: str) -> list[Obj]:
        response = self.remote.request("GET", path, None, JSON)
        is_valid = response.ok and isinstance(response.body, dict)
        return list(response.body.get(field) or ()) if is_valid else []

    def _is_namespaced(self, collection: str) -> bool:
        group_version, _, plural = collection.rpartition("/")
        resources = self._fetch_discovery_list(group_version, "resources")
        return any(row["name"] == plural and row.get("namespaced") for row in resources)

    def _iter_crds(self) -> Iterator[dict[str, object]]:
        """Yield a minimal CustomResourceDefinition for each custom resource that is served."""
        for group in self._fetch_discovery_list("/apis", "groups"):
            if group["name"] in kinds.list_groups() or not group.get("preferredVersion"):
                continue
            preferred = group["preferredVersion"]["version"]
            seen = set()
            for version in dict.fromkeys([preferred, *(v["version"] for v in group["versions"])]):
                for row in self._fetch_discovery_list(
                    f"/apis/{group['name']}/{version}", "resources"
                ):
                    if "/" in row["name"] or row["name"] in seen:
                        continue
                    seen.add(row["name"])
                    name = f"{row['name']}.{group['name']}"
                    yield {
                        "apiVersion": "apiextensions.k8s.io/v1",
                        "kind": "CustomResourceDefinition",
                        "metadata": {"name": name, "uid": name, "resourceVersion": "1"},
                        "spec": {
                            "group": group["name"],
                            "names": {"kind": row["kind"], "plural": row["name"]},
                            "scope": "Namespaced" if row.get("namespaced") else "Cluster",
                            "versions": [{"name": version, "served": True, "storage": True}],
                        },
                        "status": {"conditions": [{"type": "Established", "status": "True"}]},
                    }
