"""kubectl cluster-info: print the addresses of the control plane and cluster services.

Upstream: k8s.io/kubectl/pkg/cmd/clusterinfo.
"""

from __future__ import annotations

from kubelab.api import kinds
from kubelab.tools.kubectl.cmd import cluster_info_dump
from kubelab.tools.kubectl.request_log import get_server_url
from kubelab.tools.kubectl.session import Session


def cluster_info(session: Session, args: list[str]) -> None:
    """Run `kubectl cluster-info`."""
    if args[:1] == ["dump"]:
        cluster_info_dump.dump(session)
        return
    server = get_server_url(session.cluster)
    session.print(f"Kubernetes control plane is running at {server}")
    namespace = session.flags.get_string("namespace") or "kube-system"
    services = session.list(
        kinds.get_by_qualified_name("v1/Service"),
        namespace,
        "kubernetes.io/cluster-service=true",
    )
    for service in services:
        name, labels = service["metadata"]["name"], service["metadata"].get("labels") or {}
        port = (service["spec"].get("ports") or [{}])[0].get("name", "")
        where = f"{server}/api/v1/namespaces/{namespace}/services/{name}:{port}/proxy"
        session.print(f"{labels.get('kubernetes.io/name', name)} is running at {where}")
    session.print()
    session.print(
        "To further debug and diagnose cluster problems, use 'kubectl cluster-info dump'."
    )
