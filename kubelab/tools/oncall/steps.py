"""The steps that make up a remedy, each with its equivalent shell command.

Steps are plain data, so they can be displayed, tested on a copy and applied. Repairing a machine
and adding one have no command.
"""

from __future__ import annotations

import json
import shlex
from collections.abc import Sequence
from typing import Any, NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.podstatus import is_true
from kubelab.api.objects import Obj, namespace_of, thaw, without
from kubelab.api.patching.strategic import strategic_merge_patch
from kubelab.api.rest import STRATEGIC_PATCH, build_url, resolve_kind

SERVER_FIELDS = ("uid", "resourceVersion", "creationTimestamp", "generation", "managedFields")
DRY = "?dryRun=All"


class PatchStep(NamedTuple):
    """A strategic merge patch. `short` is a simpler kubectl command, if there is one."""

    kind: str
    namespace: str
    name: str
    patch: Obj
    short: str = ""

    @property
    def command(self) -> str:
        """The equivalent shell command."""
        if self.short:
            return self.short
        return f"kubectl patch {_format_target(self)} -p {_quote_json(self.patch)}"

    def carry_out(self, cluster: ClusterLike, query: str = "") -> Any:
        """Send the patch and return the response."""
        path = build_url(resolve_kind(self.kind), self.namespace, self.name)
        return cluster.request("PATCH", path + query, self.patch, {"Content-Type": STRATEGIC_PATCH})


class RecreateStep(NamedTuple):
    """Delete an object with an immutable spec, and recreate it with a patch applied."""

    kind: str
    namespace: str
    name: str
    patch: Obj

    @property
    def command(self) -> str:
        """The equivalent shell command."""
        return (
            f"kubectl get {_format_target(self)} -o yaml | "
            f"kubectl patch --local -f - -p {_quote_json(self.patch)} -o yaml | "
            "kubectl replace --force -f -"
        )

    def carry_out(self, cluster: ClusterLike, query: str = "") -> Any:
        """Delete the object, wait until it is gone and create the patched version."""
        row = resolve_kind(self.kind)
        old = cluster.moment().get(self.kind, self.name, self.namespace)
        new = strip_server_fields(strategic_merge_patch(old, self.patch, row))
        if query:
            trial = thaw(new)
            trial["metadata"]["name"] = "kubelab-dry-run"
            return cluster.request("POST", build_url(row, self.namespace) + query, trial)
        options = {"gracePeriodSeconds": 0, "propagationPolicy": "Background"}
        cluster.request("DELETE", build_url(row, self.namespace, self.name), options)
        cluster.run_until(
            lambda c: c.moment().find(row, self.name, self.namespace) is None, timeout=60
        )
        return cluster.request("POST", build_url(row, self.namespace), new)


class CreateStep(NamedTuple):
    """Create a new object."""

    obj: Obj

    @property
    def command(self) -> str:
        """The equivalent shell command."""
        return f"echo {_quote_json(self.obj)} | kubectl create -f -"

    def carry_out(self, cluster: ClusterLike, query: str = "") -> Any:
        """Create the object and return the response."""
        row = resolve_kind(self.obj["kind"])
        space = namespace_of(self.obj) if row.namespaced else ""
        return cluster.request("POST", build_url(row, space) + query, self.obj)


class DeleteStep(NamedTuple):
    """Delete a pod, so that its owner recreates it from the updated template."""

    namespace: str
    name: str

    @property
    def command(self) -> str:
        """The equivalent shell command."""
        return f"kubectl delete pod {self.name} -n {self.namespace}"

    def carry_out(self, cluster: ClusterLike, query: str = "") -> Any:
        """Delete the pod and return the response."""
        return cluster.request(
            "DELETE", build_url(resolve_kind("Pod"), self.namespace, self.name) + query
        )


class RepairStep(NamedTuple):
    """Bring a failed machine back, or end its shortage of disk space or process IDs."""

    node: str
    command: str = ""

    def carry_out(self, cluster: ClusterLike, query: str = "") -> Any:
        """Undo the fault that the node's conditions point to."""
        if query:
            return
        status = cluster.moment().get("Node", self.node).get("status")
        if is_true(status, "DiskPressure"):
            cluster.faults.free_disk(self.node)
        if is_true(status, "PIDPressure"):
            cluster.faults.free_pids(self.node)
        if not is_true(status, "Ready"):
            cluster.faults.start_node(self.node)


class JoinStep(NamedTuple):
    """Add machines that are like an existing one."""

    like: str
    machines: int = 1
    command: str = ""

    def carry_out(self, cluster: ClusterLike, query: str = "") -> Any:
        """Add the machines."""
        return None if query else cluster.add_nodes(self.machines, like=self.like)


class CommandStep(NamedTuple):
    """Type a line that consists of kubectl commands."""

    command: str

    def carry_out(self, cluster: ClusterLike, query: str = "") -> Any:
        """Run the line, and raise ValueError if it fails."""
        output = cluster.terminal_session.run(self.command, pause=0)
        if output.status:
            raise ValueError(f"{self.command}: {output}")


Step = CommandStep | PatchStep | RecreateStep | CreateStep | DeleteStep | RepairStep | JoinStep


def carry_out(steps: Sequence[Step], cluster: ClusterLike) -> None:
    """Take some steps, and raise ValueError if the API server refuses one."""
    for step in steps:
        answer = step.carry_out(cluster)
        if answer is not None and getattr(answer, "status", 200) >= 400:
            raise ValueError(answer.message)


def strip_server_fields(obj: Obj) -> Obj:
    """Return an object without its server-set fields, ready to be created."""
    for field in SERVER_FIELDS:
        obj = without(obj, ("metadata", field))
    stripped: Obj = without(without(obj, ("status",)), ("spec", "nodeName"))
    return stripped


def _format_target(step: Any) -> str:
    space = f" -n {step.namespace}" if step.namespace else ""
    return f"{step.kind.lower()} {step.name}{space}"


def _quote_json(value: Any) -> str:
    return shlex.quote(json.dumps(value, separators=(",", ":")))
