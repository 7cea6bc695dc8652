"""The Crew custom resource of notebook 20, with a correct controller and a flawed one."""

from __future__ import annotations

from typing import Any

from kubelab.api.errors import ApiError
from kubelab.api.objects import controller_of, uid_of
from kubelab.cluster import Cluster
from kubelab.learn import worlds
from kubelab.sim.kernel import Event

GROUP = "lab.example.com"
DEFINITION = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": f"crews.{GROUP}"},
    "spec": {
        "group": GROUP,
        "scope": "Namespaced",
        "names": {"kind": "Crew", "plural": "crews", "singular": "crew"},
        "versions": [
            {
                "name": "v1",
                "served": True,
                "storage": True,
                "schema": {
                    "openAPIV3Schema": {
                        "type": "object",
                        "properties": {
                            "spec": {
                                "type": "object",
                                "properties": {"size": {"type": "integer", "minimum": 0}},
                            }
                        },
                    }
                },
            }
        ],
    },
}
POD = worlds.build_pod("", {"app": "crew"}) | {"metadata": {"labels": {"app": "crew"}}}


class CrewController:
    """A controller that compares the desired number of pods with the current number."""

    kinds = ("Crew", "Pod")

    def reconcile(self, api: Any, key: str) -> None:
        """Create or delete pods until the crew has the desired size."""
        crew = api.get("Crew", key)
        if crew is None:
            return
        pods, desired = api.list("Pod", owner=crew), crew["spec"]["size"]
        api.note(desired=desired, current=len(pods))
        for _ in range(desired - len(pods)):
            api.create(POD, owner=crew)
        for pod in pods[desired:]:
            api.delete(pod)


class EdgeTriggeredController:
    """A flawed controller that reacts to events by creating as many pods as a crew has grown by."""

    kinds = ("Crew", "Pod")

    def on_change(self, api: Any, old: Any, new: Any) -> None:
        """Create pods for an increase in a crew's size."""
        if new and new["kind"] == "Crew":
            before = old["spec"]["size"] if old else 0
            for _ in range(new["spec"]["size"] - before):
                api.create(POD, owner=new)


def make_crew(name: str, size: int, namespace: str = "default") -> dict[str, Any]:
    """Return the manifest of a crew."""
    metadata = {"name": name, "namespace": namespace}
    return {
        "apiVersion": f"{GROUP}/v1",
        "kind": "Crew",
        "metadata": metadata,
        "spec": {"size": size},
    }


def resize_crew(c: Cluster, name: str, size: int, namespace: str = "default") -> None:
    """Change the size of a crew."""
    c.kubectl(
        [
            "patch",
            "crew",
            name,
            "-n",
            namespace,
            "--type=merge",
            "-p",
            f'{{"spec": {{"size": {size}}}}}',
        ]
    )


def build_cluster(seed: int, nodes: int = 2) -> Cluster:
    """Build a cluster that has the Crew CRD but no crews."""
    c = worlds.build_cluster(nodes, seed)
    c.apply(DEFINITION)
    c.run(1)
    return c


def list_crews(moment: Any) -> list[Any]:
    """List the crews in a snapshot. The list is empty if the CRD is not installed."""
    try:
        return list(moment.list("Crew"))
    except ApiError:
        return []


def list_members(moment: Any, crew: Any) -> list[Any]:
    """List the pods that a crew owns, directly or indirectly, except terminating ones."""
    owned = {uid_of(crew)}
    for kind in ("Deployment", "ReplicaSet", "StatefulSet", "Job"):
        owned |= {uid_of(one) for one in moment.list(kind) if _is_owned_by(one, owned)}
    pods = [pod for pod in moment.list("Pod") if _is_owned_by(pod, owned)]
    return [pod for pod in pods if not pod["metadata"].get("deletionTimestamp")]


def _is_owned_by(obj: Any, owners: set[str]) -> bool:
    owner = controller_of(obj)
    return owner is not None and owner["uid"] in owners


def is_operator_fault(event: Event, verb: str) -> bool:
    """Check whether an event stopped (`halt`) or started (`begin`) one of the learner's
    operators.
    """
    word = {"halt": "stopped", "begin": "started"}[verb]
    named = event.detail.get(word) or ()
    return (
        event.target == "faults"
        and event.verb == verb
        and any(str(name).startswith("operator/") for name in named)
    )
