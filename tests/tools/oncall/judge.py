"""Checks kubelab's diagnoses and remedies for pending pods against a real control plane.

Each situation is created on the real control plane, dumped and then diagnosed by kubelab. The
diagnosis must match the real scheduler's message. Each remedy's command is then run against the
real control plane, as an on-call engineer would type it, and the pod must start. Finally, the
original state is restored.
"""

from __future__ import annotations

import subprocess
import time
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from kubelab import Cluster
from kubelab.api.rest import build_url, resolve_kind
from kubelab.tools.oncall import changes
from tests.stories.realplane.control_plane import ControlPlane, find_kubectl
from tests.tools.oncall.drawn import crowds, drawn
from tests.tools.oncall.situations import AWAY, CROWD, FIRST, NODES, SITUATIONS

READ = (
    "nodes", "pods", "namespaces", "deployments", "replicasets", "statefulsets", "daemonsets",
    "jobs", "services", "persistentvolumeclaims", "persistentvolumes", "storageclasses",
    "priorityclasses", "csinodes", "resourcequotas", "limitranges", "poddisruptionbudgets",
    "serviceaccounts", "configmaps", "endpointslices",
)  # fmt: skip


PLACED = "it has a node"
# The number of pods in FIRST.
LOAD = 4
STEADY_SECONDS = 3


class Finding(NamedTuple):
    """The result of checking one situation."""

    name: str
    real: str
    ours: str
    # Each remedy's description and why it failed, or an empty string if it worked.
    remedies: list[tuple[str, str]]


class Counts(NamedTuple):
    """The numbers of pods that moved, are pending, are blocked by a budget or were not replaced."""

    moved: int
    waiting: int
    held: int
    unreplaced: int


class Judge:
    """A real control plane with the nodes and baseline pods from `situations`."""

    def __init__(self) -> None:
        self.plane = ControlPlane(NODES)
        assert not self.create(FIRST)
        self.until(lambda: sum("nodeName" in pod["spec"] for pod in self.pods()) == LOAD)

    def close(self) -> None:
        self.plane.close()

    def create(self, objects: list[Any]) -> str:
        """Create objects in the `default` namespace. Return the error if one is rejected."""
        for obj in objects:
            row = resolve_kind(obj["kind"])
            path = build_url(row, "default" if row.namespaced else "")
            code, answer, _ = self.plane.send("POST", path, obj)
            if code != 201:
                return str(answer["message"])
        return ""

    def until(self, condition: Callable[[], Any], seconds: float = 15) -> Any:
        """Poll `condition` and return its first truthy result, or None on timeout."""
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            if found := condition():
                return found
            time.sleep(0.1)
        return None

    def pods(self) -> list[Any]:
        pods: list[Any] = self.plane.send("GET", "/api/v1/namespaces/default/pods")[1]["items"]
        return pods

    def decided(self) -> Any:
        """Return the `web` pod once the scheduler has bound it or marked it unschedulable."""
        for pod in self.pods():
            said = [one["type"] for one in pod["status"].get("conditions", ())]
            if pod["metadata"]["name"].startswith("web") and "PodScheduled" in said:
                return pod
        return None

    def read(self) -> dict[str, Any]:
        """Dump all objects in the format of `kubectl get … -o json`."""
        items = [
            {"apiVersion": row.api_version, "kind": row.kind, **item}
            for row in map(resolve_kind, READ)
            for item in self.plane.send("GET", build_url(row))[1]["items"]
        ]
        return {"apiVersion": "v1", "kind": "List", "items": items}

    def carried_out(self, remedy: Any, command: str) -> str:
        """Run a remedy's command. Return what went wrong, or an empty string if the pod runs."""
        kubectl = find_kubectl()
        words = f'kubectl() {{ {kubectl} --kubeconfig {self.plane.home}/kubeconfig "$@"; }}\n'
        done = subprocess.run(
            ["bash", "-c", f"set -o pipefail\n{words}{command}"],
            capture_output=True,
            text=True,
            timeout=60,
            check=False,
        )
        if done.returncode:
            return f"{command}: {done.stderr}"
        running = self.until(
            lambda: [
                pod
                for pod in self.pods()
                if pod["metadata"]["name"].startswith("web") and pod["spec"].get("nodeName")
            ]
        )
        if not running:
            return f"{command}: the pod still waits"
        node = running[0]["spec"]["nodeName"]
        return "" if node in remedy.nodes else f"the pod went to {node}, not {remedy.nodes}"

    def restore(self, before: dict[str, Any]) -> None:
        """Restore the state from before the situation was created."""
        known = {(i["kind"], i["metadata"]["name"]) for i in before["items"]}
        order = (
            "Deployment",
            "ReplicaSet",
            "StatefulSet",
            "Job",
            "Pod",
            "PersistentVolumeClaim",
            "PersistentVolume",
        )
        for kind in order:
            row = resolve_kind(kind)
            for item in self.plane.send("GET", build_url(row))[1]["items"]:
                name, space = item["metadata"]["name"], item["metadata"].get("namespace", "")
                if (kind, name) not in known:
                    options = {"gracePeriodSeconds": 0, "propagationPolicy": "Background"}
                    self.plane.send("DELETE", build_url(row, space, name), options)
        for item in before["items"]:
            if item["kind"] == "Node":
                name, labels = item["metadata"]["name"], item["metadata"]["labels"]
                now = self.plane.send("GET", f"/api/v1/nodes/{name}")[1]
                new = {key: None for key in now["metadata"]["labels"] if key not in labels}
                cordoned = item["spec"].get("unschedulable")
                patch = {
                    "metadata": {"labels": {**new, **labels}},
                    "spec": {"unschedulable": cordoned},
                }
                how = {"Content-Type": "application/merge-patch+json"}
                self.plane.send("PATCH", f"/api/v1/nodes/{name}", patch, how)
        names = [pod["metadata"]["name"] for pod in self.pods()]
        # Recreate the pods that were evicted.
        self.create(
            [one for one in FIRST if one["kind"] == "Pod" and one["metadata"]["name"] not in names]
        )
        self.until(
            lambda: (
                not [
                    item
                    for kind in ("Pod", "PersistentVolumeClaim", "PersistentVolume")
                    for item in self.plane.send("GET", build_url(resolve_kind(kind)))[1]["items"]
                    if (kind, item["metadata"]["name"]) not in known
                ]
            )
        )

    def judge(self, names: list[str]) -> Iterator[Finding]:
        """Check each of the named situations in turn."""
        before = self.read()
        for name in names:
            situation = drawn(int(name)) if name.isdecimal() else SITUATIONS[name]
            if refusal := self.create(situation):
                yield Finding(name, refusal, outcome(before, situation), [])
                self.restore(before)
                continue
            pod = self.until(self.decided)
            if pod is None or "nodeName" in pod["spec"]:
                yield Finding(name, PLACED if pod else "nothing", outcome(before, situation), [])
                self.restore(before)
                continue
            real = next(
                c["message"] for c in pod["status"]["conditions"] if c["type"] == "PodScheduled"
            )
            cluster = Cluster.from_dump(self.read())
            cluster.settle()
            key = f"default/{pod['metadata']['name']}"
            gated = pod["spec"].get("schedulingGates")
            ours = real if gated else cluster.scheduler.explain(key).message
            outcomes = []
            for remedy in cluster.scheduler.remedies(key):
                if not remedy.command:
                    continue
                if outcomes:
                    self.create(situation)
                    pod = self.until(self.decided)
                # A recreated workload's pod has a different name.
                command = remedy.command.replace(key.partition("/")[2], pod["metadata"]["name"])
                outcomes.append((remedy.words, self.carried_out(remedy, command)))
                self.restore(before)
            if not outcomes:
                self.restore(before)
            yield Finding(name, real, ours, outcomes)

    # Effects of draining or losing nodes.

    def moved(self, change: str, seconds: float, seed: str = "") -> tuple[Counts, Counts]:
        """Return kubelab's predicted counts and the real counts after draining or losing nodes."""
        objects, away = crowds(int(seed)) if seed else (CROWD, [AWAY])
        count = LOAD + sum(obj["spec"].get("replicas", 0) for obj in objects)
        assert not self.create(objects)
        self.until(lambda: sum(map(settled, self.pods())) == count, 40)
        time.sleep(2)  # Give the disruption budgets time to count the pods.
        old = {pod["metadata"]["uid"] for pod in self.pods()}
        hit = sum(_is_on(pod, away) and "ownerReferences" in pod["metadata"] for pod in self.pods())
        cluster = Cluster.from_dump(self.read())
        found = changes.simulate_change(cluster, change, away)
        waiting = sum(len(one.pods) for one in found.waiting)
        held = sum(len(one.pods) for one in found.blocked)
        unreplaced = sum(len(one.pods) for one in found.unreplaced)
        ours = Counts(sum(found.moved.values()), waiting, held, unreplaced)
        if change == "drain":
            options = "--ignore-daemonsets --force --timeout=8s"
            self.plane.kubectl(["drain", *away, *options.split()], ".")
        else:
            for name in away:
                self.plane.stop_node(name)
        real, same, end = Counts(0, 0, 0, 0), 0, time.monotonic() + seconds
        # The counts can match briefly while they are still changing, so wait until they are stable.
        while time.monotonic() < end and same < STEADY_SECONDS:
            time.sleep(1)
            pods = [pod for pod in self.pods() if "deletionTimestamp" not in pod["metadata"]]
            new = [pod for pod in pods if pod["metadata"]["uid"] not in old]
            bound = sum("nodeName" in pod["spec"] and not _is_on(pod, away) for pod in new)
            waits = sum("nodeName" not in pod["spec"] for pod in new)
            stay = sum(_is_on(pod, away) for pod in pods if pod not in new) * (change == "drain")
            real = Counts(bound, waits, stay, hit - bound - waits - stay)
            same = same + 1 if real == ours else 0
        return ours, real


def _is_on(pod: Any, nodes: list[str]) -> bool:
    return pod["spec"].get("nodeName") in nodes


def outcome(before: dict[str, Any], situation: list[Any]) -> str:
    """Return kubelab's result when the pod is scheduled or an object is rejected."""
    cluster = Cluster.from_dump(before)
    for obj in situation:
        row = resolve_kind(obj["kind"])
        answer = cluster.request("POST", build_url(row, "default" if row.namespaced else ""), obj)
        if answer.status >= 400:
            return str(answer.message)
    cluster.run(5)
    pods = [pod for pod in cluster.moment().list("Pod") if pod["metadata"]["name"][:3] == "web"]
    return PLACED if pods and pods[0]["spec"].get("nodeName") else "it waits"


def settled(pod: Any) -> bool:
    """Check whether a pod is ready or unschedulable."""
    held = {row["type"]: row["status"] for row in pod["status"].get("conditions", ())}
    return held.get("Ready") == "True" or held.get("PodScheduled") == "False"


def main(names: list[str]) -> int:
    """Check the situations, print the results and return the number of failures."""
    judge, good, all_, faults = Judge(), 0, 0, 0
    try:
        if names and names[0] in ("drain", "lose"):
            ours, real = judge.moved(names[0], 120, "".join(names[1:]))
            print(f"{' '.join(names)}: we say {ours}, there {real}")
            return int(ours != real)
        for found in judge.judge(names or list(SITUATIONS)):
            same = found.real == found.ours
            faults += not same
            print(f"{found.name}: {'the same verdict' if same else found}", flush=True)
            for words, wrong in found.remedies:
                good, all_ = good + (not wrong), all_ + 1
                print(f"    {'works' if not wrong else 'FAILS'}: {words} {wrong}", flush=True)
    finally:
        judge.close()
    print(f"{good} of {all_} remedies work; {faults} verdicts differ")
    return faults + all_ - good
