"""A stand-in for the kubelets of an imported cluster, until a node is instantiated.

For most nodes, only the heartbeats and pod status changes are visible, so this component writes
them directly. A bound pod starts two seconds later and then behaves like its siblings
(`sibling_status.py`). A deleted pod is removed after one second. Pods that existed at import keep
their status.

Invariant: the API shows what kubelets would have written, so a client cannot tell when a node was
instantiated.

Upstream: similar in purpose to sigs.k8s.io/kwok, which simulates kubelets for a real API server.
"""

from __future__ import annotations

import ipaddress
from collections.abc import Iterable
from typing import Any

from kubelab.api.client.informer import index_by_node
from kubelab.api.helpers.qos import get_qos_class
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    freeze,
    get,
    key_of,
    merge_fields,
    name_of,
    namespace_of,
    uid_of,
)
from kubelab.api.rest import MERGE_PATCH
from kubelab.node.kubelet.hollow import sibling_status
from kubelab.node.kubelet.hollow.on_demand import Factory, OnDemandNodes
from kubelab.node.kubelet.hollow.sibling_status import PodOutcome
from kubelab.node.kubelet.node.node_status import NO_PRESSURE_CONDITIONS, get_internal_ips
from kubelab.node.kubelet.status.pod_status import SANDBOX_NOT_READY, STOPPED_SANDBOX
from kubelab.sim.kernel import SECOND, RoutineTimer, format_micro_timestamp, parse_timestamp
from kubelab.sim.records.reasons import Subject

TICK_SECONDS = 10
# A Lease is renewed every fourth tick, within the 50-second grace period. Node status is written
# every five minutes, as by a kubelet with no changes to report.
LEASE_TICKS, STATUS_TICKS = 4, 30
START_SECONDS, END_SECONDS = 2, 1
# The waiting reasons of a starting container, and how long until it counts as stuck.
STARTING_REASONS, STUCK_NS = ("ContainerCreating", "PodInitializing"), 120 * SECOND

# The conditions of a healthy node.
HEALTHY_CONDITIONS = {
    type_: {"type": type_, "status": "False", "reason": reason, "message": message}
    for type_, reason, message in NO_PRESSURE_CONDITIONS
} | {
    "Ready": {
        "type": "Ready",
        "status": "True",
        "reason": "KubeletReady",
        "message": "kubelet is posting ready status",
    }
}


class ImportedNodes(OnDemandNodes):
    """The `kubelets` component of an imported cluster."""

    def __init__(
        self,
        servers: tuple[str, ...],
        nodes: Iterable[str],
        factory: Factory,
        silent: Iterable[str] = (),
    ) -> None:
        super().__init__(servers, {name: at for at, name in enumerate(nodes, 1)}, factory)
        self.silent = tuple(silent)

    @property
    def off(self) -> dict[str, None]:
        """The nodes that are powered off."""
        return self.world.silent

    def start(self) -> None:
        # Pods that are about to start or terminate, by key.
        self.busy: dict[str, str] = {}
        # Pods that keep their imported status, mapping each UID to its deletion timestamp.
        self.resting: dict[str, str] = {}
        # The last pod IP address assigned on each node.
        self.last: dict[str, int] = {}
        self.began = False
        self.off.update(dict.fromkeys(self.silent))
        super().start()
        self.informers["pods"].index("programs", sibling_status.get_sibling_key)
        self.after(TICK_SECONDS, "beat", background=True)

    def informed(self, informer: str) -> None:
        self.began = all(known.synced for known in self.informers.values())

    # Heartbeats.

    def beat(self) -> None:
        """Send the heartbeats that are due in this ten-second tick."""
        self.after(TICK_SECONDS, "beat", background=True)
        tick = self.now // (TICK_SECONDS * SECOND)
        for name, number in self.played.items():
            if name not in self.off:
                if (tick - number) % LEASE_TICKS == 0:
                    self._renew_lease(name, self.now)
                if (tick - number) % STATUS_TICKS == 0:
                    self._report_status(name)

    def _renew_lease(self, name: str, ns: int) -> None:
        """Renew a node's Lease."""
        renewed = {"spec": {"renewTime": format_micro_timestamp(ns)}}
        kind = "coordination.k8s.io/v1/Lease"
        self.patch(
            kind, "kube-node-lease", name, renewed, style=MERGE_PATCH, author=f"kubelet/{name}"
        )

    def _report_status(self, name: str) -> None:
        """Refresh the heartbeat time of a node's conditions, and reset any that are Unknown."""
        node, now = self.informers["nodes"].get(name), self.timestamp
        rows = [
            {
                **(
                    {**HEALTHY_CONDITIONS[row["type"]], "lastTransitionTime": now}
                    if _is_unknown(row)
                    else {}
                ),
                "type": row["type"],
                "lastHeartbeatTime": now,
            }
            for row in get(node, "status", "conditions", default=NOTHING)
            if row.get("lastHeartbeatTime")
        ]
        if rows:
            self.patch(
                "v1/Node",
                "",
                name,
                {"status": {"conditions": rows}},
                "status",
                author=f"kubelet/{name}",
            )

    def routine(self, verb: str, args: tuple[Any, ...]) -> RoutineTimer | None:
        return RoutineTimer(TICK_SECONDS * SECOND, free=True) if verb == "beat" else None

    # Power.

    def switch(self, node: str, on: bool) -> None:
        """Power a node off or on."""
        self.note(node=node, on=on)
        self.promote()
        pods = self.informers["pods"].get_by_index("node", node)
        if not on:
            # Write the last heartbeat that was due, because its exact time matters from now on.
            self._renew_lease(node, self.now - self.now % (TICK_SECONDS * SECOND))
            self.off[node] = None
            for pod in pods:
                self.busy.pop(key_of(pod), None)
            return
        if self.off.pop(node, "") is not None:
            return
        self._renew_lease(node, self.now)
        self._report_status(node)
        for pod in pods:
            if not self.is_frozen(pod) and get(pod, "status", "phase") in ("Pending", "Running"):
                # Restart every pod that was running, unless it is being deleted.
                self._sync_pod(pod, again=True)

    # Pods.

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        super().on_pod(old, new)
        pod = new or old
        assert pod is not None
        node, key, status = index_by_node(pod), key_of(pod), pod.get("status") or EMPTY
        if not pod["spec"].get("hostNetwork"):
            alive = new is not None and status.get("phase") in ("Pending", "Running")
            for row in status.get("podIPs") or NOTHING:
                if alive:
                    self.addresses[row["ip"]] = node
                elif self.addresses.get(row["ip"]) == node:
                    del self.addresses[row["ip"]]
        if new is None:
            self.busy.pop(key, None)
            self.resting.pop(uid_of(pod), None)
        elif node not in self.off and not self.began and self._is_stuck(new):
            self.resting[uid_of(new)] = get(new, "metadata", "deletionTimestamp", default="")
        elif node in self.played and node not in self.off and not self.is_frozen(new):
            self._sync_pod(new)

    def _is_stuck(self, pod: Obj) -> bool:
        """Check whether an imported pod is stuck for a reason that the simulation cannot know."""
        deleted = pod["metadata"].get("deletionTimestamp")
        if deleted:
            return parse_timestamp(deleted) <= self.now or bool(pod["metadata"].get("finalizers"))
        status = get(pod, "status", default=EMPTY)
        if status.get("phase") != "Pending" or not status.get("startTime"):
            return False
        reasons = [
            get(row, "state", "waiting", "reason", default="")
            for field in ("initContainerStatuses", "containerStatuses")
            for row in status.get(field) or NOTHING
        ]
        late = self.now - parse_timestamp(status["startTime"]) > STUCK_NS
        return late or any(reason and reason not in STARTING_REASONS for reason in reasons)

    def is_frozen(self, pod: Obj) -> bool:
        deleted_at = self.resting.get(uid_of(pod))
        return deleted_at is not None and deleted_at == pod["metadata"].get("deletionTimestamp", "")

    def _sync_pod(self, pod: Obj, again: bool = False) -> None:
        """Schedule a pod's startup or termination if either is needed."""
        key, deleted = key_of(pod), pod["metadata"].get("deletionTimestamp")
        if deleted and self.busy.get(key) != "end":
            self.busy[key] = "end"
            self.after(END_SECONDS, "end", key)
        elif not deleted and key not in self.busy:
            if again or get(pod, "status", "phase", default="Pending") == "Pending":
                self.busy[key] = "begin"
                self.after(START_SECONDS, "begin", key)

    def _take_scheduled(self, key: str, what: str) -> Obj | None:
        """Return the pod if the given action is still scheduled for it, and None otherwise."""
        if self.busy.get(key) != what:
            return None
        del self.busy[key]
        return self.informers["pods"].get(key)

    def begin(self, key: str) -> None:
        """Start a pod."""
        pod = self._take_scheduled(key, "begin")
        if pod is None:
            return
        candidates = self.informers["pods"].get_by_index(
            "programs", sibling_status.get_sibling_key(pod)
        )
        siblings = sibling_status.select_siblings(pod, candidates)
        fate = sibling_status.predict_outcome(pod, siblings)
        self.note(pod=key, siblings=len(siblings) - 1, becomes=fate.phase)
        if fate.after_ns:
            self.busy[key] = "become"
            self.after(fate.after_ns / SECOND, "become", key, freeze(fate._asdict()))
            fate = sibling_status.get_initial_outcome(pod)
        self._write_status(pod, fate, is_new=True)

    def become(self, key: str, fate: Obj) -> None:
        """Move a pod to the state that its siblings reached."""
        pod = self._take_scheduled(key, "become")
        if pod is not None:
            self._write_status(pod, PodOutcome(**fate))

    def end(self, key: str) -> None:
        """Remove a deleted pod."""
        if (pod := self._take_scheduled(key, "end")) is not None:
            kubelet = f"kubelet/{pod['spec']['nodeName']}"
            self.decide(Subject("Pod", key_of(pod)), "remove-pod", kubelet)
            namespace, _, name = key.partition("/")
            self.delete("v1/Pod", namespace, name, body={"gracePeriodSeconds": 0}, author=kubelet)

    def _write_status(self, pod: Obj, fate: PodOutcome, *, is_new: bool = False) -> None:
        """Write a pod's status."""
        self.promote()
        node = self.informers["nodes"].get(pod["spec"]["nodeName"]) or EMPTY
        status = self._build_status(pod, node, fate, is_new)
        kubelet = f"kubelet/{pod['spec']['nodeName']}"
        self.decide(Subject("Pod", key_of(pod)), "report-pod-status", kubelet)
        body = {"metadata": {"uid": uid_of(pod)}, "status": status}
        self.patch("v1/Pod", namespace_of(pod), name_of(pod), body, "status", author=kubelet)

    def _build_status(self, pod: Obj, node: Obj, fate: PodOutcome, is_new: bool) -> dict[str, Any]:
        now, previous = self.timestamp, get(pod, "status", default=EMPTY)
        host = get_internal_ips(node)
        own = [row["ip"] for row in get(previous, "podIPs", default=NOTHING)]
        if not own:
            own = host if get(pod, "spec", "hostNetwork") else [self._allocate_ip(node)]
        finished = fate.phase in ("Succeeded", "Failed")
        reason = {"Succeeded": "PodCompleted", "Failed": "PodFailed"}.get(fate.phase, "")
        unready = {"reason": reason or "ContainersNotReady"}
        stopped = {"reason": SANDBOX_NOT_READY, "message": STOPPED_SANDBOX}
        rows = [
            ("PodReadyToStartContainers", not finished, stopped),
            ("Initialized", True, {}),
            ("Ready", fate.ready, unready),
            ("ContainersReady", fate.ready, unready),
            ("PodScheduled", True, {}),
        ]
        before = {row["type"]: row for row in get(previous, "conditions", default=NOTHING)}
        conditions = []
        for type_, true, why in rows:
            state, old = "True" if true else "False", before.get(type_, EMPTY)
            since = old.get("lastTransitionTime") if old.get("status") == state else None
            conditions.append(
                {
                    "type": type_,
                    "status": state,
                    "lastProbeTime": None,
                    "lastTransitionTime": since or now,
                    "reason": None,
                    "message": None,
                    **({} if true else why),
                }
            )
        known = {row["name"]: row for row in get(previous, "containerStatuses", default=NOTHING)}
        return {
            "phase": fate.phase,
            "startTime": previous.get("startTime") or now,
            "qosClass": get_qos_class(pod),
            "hostIP": (host or [""])[0],
            "hostIPs": [{"ip": ip} for ip in host],
            "podIP": own[0],
            "podIPs": [{"ip": ip} for ip in own],
            "conditions": conditions,
            "containerStatuses": [
                self._build_container_status(item, fate, known.get(item["name"], EMPTY), is_new)
                for item in pod["spec"]["containers"]
            ],
        }

    def _build_container_status(
        self, item: Obj, fate: PodOutcome, before: Obj, is_new: bool
    ) -> dict[str, Any]:
        """Build a container's status. `is_new` means that the container has just been created."""
        now = self.timestamp
        kind, details = sibling_status.unpack_state(
            fate.states.get(item["name"]) or {"running": EMPTY}
        )
        began = get(before, "state", "running", "startedAt", default=None)
        began = now if is_new or began is None else began
        times = {
            "running": {"startedAt": began},
            "terminated": {"startedAt": began, "finishedAt": now},
        }.get(kind, {})
        runs = kind == "running"
        id_ = before.get("containerID")
        if is_new or not id_:
            id_ = f"containerd://{self.chance.random_uint64():064x}"
        # A patch merges states, so the previous state must be removed explicitly.
        gone = dict.fromkeys(get(before, "state", default=EMPTY))
        return {
            "name": item["name"],
            "image": item["image"],
            "imageID": item["image"],
            "containerID": id_,
            "ready": runs and fate.ready,
            "started": runs,
            "restartCount": int(before.get("restartCount", -1)) + is_new,
            "state": {**gone, kind: {**details, **times}},
            "lastState": {},
        }

    def _allocate_ip(self, node: Obj) -> str:
        """Allocate the next free IP address in a node's pod CIDR."""
        name = name_of(node)
        network = ipaddress.ip_network(self.get_pod_cidr(node))
        number = self.last.get(name, 1)
        for _ in range(network.num_addresses):
            number = number + 1 if number + 2 < network.num_addresses else 2
            if str(network[number]) not in self.addresses:
                break
        self.last[name] = number
        self.addresses[str(network[number])] = name
        return str(network[number])

    def get_pod_cidr(self, node: Obj) -> str:
        """Return a node's pod CIDR, or a synthetic one if only its CNI plugin knows it."""
        cidr = get(node, "spec", "podCIDR", default="")
        number = self.played.get(name_of(node), 0)
        return str(cidr or f"100.{64 + number // 256}.{number % 256}.0/24")

    # Instantiating nodes.

    def makes(self, part: str) -> bool:
        return super().makes(part) and part.partition("/")[2] not in self.off

    def get_node_manifest(self, node: Obj) -> Obj:
        spec = merge_fields(node.get("spec") or EMPTY, podCIDR=self.get_pod_cidr(node))
        return merge_fields(node, spec=spec)


def _is_unknown(row: Obj) -> bool:
    """Check whether a node condition is Unknown because its kubelet stopped reporting."""
    return row["status"] == "Unknown" and row["type"] in HEALTHY_CONDITIONS
