"""kubectl cluster-info dump: write out the cluster's objects and pod logs for debugging.

Upstream: k8s.io/kubectl/pkg/cmd/clusterinfo/clusterinfo_dump.go.
"""

from __future__ import annotations

import os

from kubelab.api import kinds
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, name_of
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.session import Session

# The kinds dumped for each namespace, and their file names.
PARTS = {
    "v1/Event": "events",
    "v1/ReplicationController": "replication-controllers",
    "v1/Service": "services",
    "apps/v1/DaemonSet": "daemonsets",
    "apps/v1/Deployment": "deployments",
    "apps/v1/ReplicaSet": "replicasets",
    "v1/Pod": "pods",
}
REJECTED = "the server rejected our request for an unknown reason"


def dump(session: Session) -> None:
    """Run `kubectl cluster-info dump`."""
    flags = session.flags
    spaces = flags.get_list("namespaces") or list(dict.fromkeys(["kube-system", session.namespace]))
    if flags.on("all-namespaces"):
        spaces = [
            name_of(space) for space in session.list(kinds.get_by_qualified_name("v1/Namespace"))
        ]
    _write_list(session, "nodes", _list_objects(session, "v1/Node", ""))
    for space in spaces:
        for kind, name in PARTS.items():
            objects = _list_objects(session, kind, space)
            _write_list(session, f"{space}/{name}", objects)
        for pod in objects["items"]:
            _dump_logs(session, space, pod)
    folder = flags.get_string("output-directory")
    if folder not in ("", "-"):
        session.print(f"Cluster info dumped to {folder}")


def _list_objects(session: Session, kind: str, space: str) -> Obj:
    listing: Obj = session.call(
        "GET", build_resource_path(kinds.get_by_qualified_name(kind), space)
    )
    return listing


def _write_list(session: Session, name: str, listed: Obj) -> None:
    form = session.flags.get_string("output", "json")
    if session.flags.get_string("output-directory") in ("", "-"):
        output.print_object(session, listed, form, as_sent=True)
    else:
        _write_text(session, f"{name}.{form}", output.render(listed, form, as_sent=True))


def _write_text(session: Session, path: str, text: str) -> None:
    """Write text to a file in the output directory, or to stdout."""
    folder = session.flags.get_string("output-directory")
    if folder in ("", "-"):
        session.out.append(text)
        return
    folder = filesystem.resolve_output_path(folder, "writing a dump to files")
    full = os.path.join(folder, path)
    os.makedirs(os.path.dirname(full), exist_ok=True)
    with open(full, "w", encoding="utf-8") as file:
        file.write(text)


def _dump_logs(session: Session, space: str, pod: Obj) -> None:
    """Dump the log of each container in a pod between START and END lines."""
    name, texts = name_of(pod), []
    path = build_resource_path(kinds.get_by_qualified_name("v1/Pod"), space, name, "log")
    spec = pod["spec"]
    for container in (*(spec.get("initContainers") or ()), *spec["containers"]):
        about = f"logs for container {container['name']} of pod {space}/{name} ====\n"
        try:
            with session.ignoring(403):
                log = session.call(
                    "GET", f"{path}?container={container['name']}", None, {"Accept": "*/*"}
                )
            text = log if isinstance(log, str) else str(log or "")
        except ApiError:
            # The response includes the reason, but kubectl ignores it.
            text = f"Request log error: {REJECTED} (get pods {name})\n"
        texts.append(f"==== START {about}{text}==== END {about}")
    _write_text(session, f"{space}/{name}/logs.txt", "".join(texts))
