"""The node lifecycle controller: detect nodes that have stopped sending heartbeats.

Each kubelet renews a Lease every 10 seconds, and the controller only records the node's name when
it does. Every 5 seconds it processes these heartbeats and registers new nodes. If a node has sent
none for 50 seconds, its conditions are set to Unknown and its pods are marked not ready, so that
Services stop routing to them.

The conditions determine the taints (`condition_taints.py`). NoSchedule is applied immediately, and
NoExecute shortly afterward, one node at a time. `taint_eviction.py` then evicts the pods. They may
well still be running, since the node cannot be reached to check.

Upstream: pkg/controller/nodelifecycle/node_lifecycle_controller.go.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import takewhile

from kubelab.api.client.controller import Controller, subject_of
from kubelab.api.client.informer import index_by_node
from kubelab.api.helpers.origins import find_silencing_fault
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import (
    NOTHING,
    Arr,
    Obj,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    with_,
)
from kubelab.api.rest import MERGE_PATCH, Response
from kubelab.control_plane.controllers.nodelifecycle.condition_taints import (
    FULL,
    compute_zone_state,
    get_current_no_execute_key,
    get_desired_taints,
    get_eviction_rate,
    get_no_execute_key,
    get_node_taints,
    get_ready_status,
    get_zone_key,
)
from kubelab.control_plane.controllers.util import conditions
from kubelab.sim.kernel import SECOND, RoutineTimer, round_up_to_tick
from kubelab.sim.records.reason_names import DecisionReason, Reason
from kubelab.sim.records.reasons import Subject

MONITOR_PERIOD_SECONDS = 5
GRACE_SECONDS = 50
# A node that has been silent for this long has certainly missed a heartbeat.
MISSED_HEARTBEAT_SECONDS = 15
STARTUP_GRACE_SECONDS = 60
LEASE_NAMESPACE = "kube-node-lease"
# The queue key for the periodic health check. It is not a valid node name.
MONITOR_KEY = "(all nodes)"
# The queue key for applying NoExecute taints, and its delay after a node is marked Unknown.
NO_EXECUTE_KEY, EVICTION_PERIOD_SECONDS = "(nodes to be emptied)", 0.1
# Nodes with this label are ignored when a zone's state is computed.
EXCLUDED = "node.kubernetes.io/exclude-disruption"
MONITORED_CONDITIONS = ("Ready", "MemoryPressure", "DiskPressure", "PIDPressure")

# Why the controller adds each taint.
TAINT_REASONS = {
    "unschedulable": "the node is cordoned",
    "not-ready": "the node's Ready condition is False",
    "unreachable": "the node's Ready condition is Unknown",
    "disk-pressure": "the node is low on disk space",
    "memory-pressure": "the node is low on memory",
    "pid-pressure": "the node is low on process IDs",
    "network-unavailable": "the node's network is not configured",
}


class NodeLifecycleController(Controller):
    """Monitors node heartbeats. Its queue keys are node names, `MONITOR_KEY` and
    `NO_EXECUTE_KEY`.
    """

    name = "node-lifecycle"
    subject_kind = "Node"
    account = "node-controller"

    def begin(self) -> None:
        self.grace: float = getattr(self.process, "node_grace", 0) or GRACE_SECONDS
        # When each node last sent a heartbeat, oldest first.
        self.seen: dict[str, int] = {}
        self.heard: dict[str, None] = {}
        self.unready: dict[str, None] = {}
        # The event that last changed each node's readiness.
        self.readiness_causes: dict[str, int | None] = {}
        # Nodes that were added or removed since the last health check.
        self.added_nodes: dict[str, Obj] = {}
        self.left: dict[str, Obj] = {}
        # The NoExecute taint key that each node should have.
        self.no_execute_keys: dict[str, str] = {}
        self.next_eviction: dict[str, int] = {}
        self.all_zones_disrupted = False
        # The nodes whose grace period is running out.
        self.awaited: dict[str, None] = {}
        self.nodes = self.watch("v1/Node", "on_node")
        self.leases = self.watch("coordination.k8s.io/v1/Lease", "on_lease")
        self.pods = self.watch("v1/Pod")
        self.pods.index("node", index_by_node)
        self.enqueue_after(MONITOR_KEY, MONITOR_PERIOD_SECONDS, background=True)

    def event_source(self) -> str:
        return "node-controller"

    def on_lease(self, old: Obj | None, new: Obj | None) -> None:
        """Record a heartbeat for the next health check."""
        if new is not None and old is not None and namespace_of(new) == LEASE_NAMESPACE:
            self.heard[name_of(new)] = None
            if name_of(new) in self.awaited:
                self._hold_if_silent(name_of(new))

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Track a node's heartbeat and readiness, and queue it if its taints must change."""
        node = new if new is not None else old
        assert node is not None
        name = name_of(node)
        if new is None:
            for mapping in (
                self.seen,
                self.heard,
                self.unready,
                self.no_execute_keys,
                self.readiness_causes,
                self.awaited,
            ):
                mapping.pop(name, None)
            if self.added_nodes.pop(name, None) is None:
                self.left[name] = node
            return
        if name not in self.seen:
            self.seen[name] = self.process.now
            if get_current_no_execute_key(new):
                self.no_execute_keys[name] = get_current_no_execute_key(new)
            is_restored = getattr(self.process, "restored", False) and not self.nodes.synced
            if self.left.pop(name, None) is None and not is_restored:
                self.added_nodes[name] = new
        if old is None or _get_heartbeat_times(old) != _get_heartbeat_times(new):
            self.heard[name] = None
        if old is None or get_ready_status(old) != get_ready_status(new):
            self.readiness_causes[name] = self.process.world.current
        if get_ready_status(new) == "True":
            self.unready.pop(name, None)
        else:
            self.unready[name] = None
        if old is None or get_ready_status(old) != get_ready_status(new):
            self._hold_if_silent(name)
            self.process.release(subject_of(new), "taint")
            if name in self.no_execute_keys and name not in self.unready:
                self._hold_taint(name, Reason.UNTAINT, self._get_next_check_ns())
        if get_desired_taints(new, self.no_execute_keys.get(name, ""), "") != list(
            get_node_taints(new)
        ):
            self.enqueue(name)

    def on_fault(self) -> None:
        for name in self.seen:
            self._hold_if_silent(name)

    def _get_next_check_ns(self) -> int:
        return self.queue.delayed.get(MONITOR_KEY, (self.process.now,))[0]

    def _hold_if_silent(self, name: str) -> None:
        """Record when a node's grace period ends, if it has missed a heartbeat or is bound to."""
        process, world, kubelet = self.process, self.process.world, f"kubelet/{name}"
        due_ns = self._get_next_check_ns()
        # A heartbeat counts from the check that processes it.
        seen_ns = due_ns if name in self.heard else self.seen[name]
        is_silent = name in world.silent or len(world.switches.get(kubelet, ())) % 2 == 1
        is_silent |= process.now - seen_ns >= MISSED_HEARTBEAT_SECONDS * SECOND
        if world.links.groups:
            is_silent |= all(world.links.is_partitioned(kubelet, one) for one in process.servers)
        if is_silent and name not in self.unready:
            self.awaited[name] = None
            deadline_ns = seen_ns + round(self.grace * SECOND)
            last_check_ns = due_ns - MONITOR_PERIOD_SECONDS * SECOND
            process.hold(
                Subject("Node", name),
                Reason.HEARTBEAT,
                until_ns=round_up_to_tick(last_check_ns, MONITOR_PERIOD_SECONDS, deadline_ns),
                controller=self.name,
                seconds=self.grace,
            )
        elif self.awaited.pop(name, name) is None:
            process.release(Subject("Node", name), "heartbeat")

    def _hold_taint(self, name: str, reason: str, until_ns: int = 0) -> None:
        """Record why a node's NoExecute taint is not added or removed yet."""
        subject = Subject("Node", name)
        self.process.hold(subject, reason, until_ns=until_ns, controller=self.name, slot="taint")

    def sync(self, key: str) -> None:
        """Run a periodic pass over all nodes, or update the conditions and taints of one."""
        if key == MONITOR_KEY:
            self._monitor_node_health()
            return
        if key == NO_EXECUTE_KEY:
            self._do_no_execute_tainting_pass()
            return
        node = self.nodes.get(key)
        if node is None:
            return
        silent = (self.process.now - self.seen.get(key, self.process.now)) / SECOND
        self.note(desired=f"heard of within {self.grace} s", current=f"{silent:.0f} s ago", act="—")
        if self._is_overdue(node) and self._set_unknown(node):
            return
        self._sync_taints(node)

    def _monitor_node_health(self) -> None:
        """Process the recorded heartbeats, and find the nodes that are overdue."""
        now, world = self.process.now, self.process.world
        self._record_membership_events()
        if now < world.free_until:
            # Heartbeats are being skipped (`sim/running/time_skip.py`), so assume them for all
            # healthy nodes.
            self.heard |= dict.fromkeys(name for name in self.seen if name not in world.silent)
        for name in self.heard:
            if name in self.seen:
                # Reinsert at the end to keep the names ordered by last heartbeat.
                del self.seen[name]
                self.seen[name] = now
        heartbeat_count = len(self.heard)
        self.heard = {}
        late = []
        for name, moment in self.seen.items():
            if now - moment < self.grace * SECOND:
                break
            late.append(name)
        self.note(
            desired=len(self.seen),
            current=len(self.seen) - len(late),
            heard=heartbeat_count,
            act="—",
        )
        if late or self.unready or self.no_execute_keys:
            self._handle_overdue_nodes(late)
        self.enqueue_after(MONITOR_KEY, MONITOR_PERIOD_SECONDS, background=True)
        missed_ns = now - MISSED_HEARTBEAT_SECONDS * SECOND
        for name in (*self.awaited, *takewhile(lambda one: self.seen[one] <= missed_ns, self.seen)):
            self._hold_if_silent(name)

    def _record_membership_events(self) -> None:
        """Record Events for the nodes that were added or removed."""
        for nodes, reason, words in (
            (self.added_nodes, "RegisteredNode", "Registered Node {} in"),
            (self.left, "RemovingNode", "Removing Node {} from"),
        ):
            for name, node in nodes.items():
                text = f"Node {name} event: {words.format(name)} Controller"
                self.recorder.event(node, "Normal", reason, text)
            nodes.clear()

    def routine(self, key: str) -> RoutineTimer | None:
        """Allow health checks to be skipped while all nodes are healthy."""
        missed = any(name in self.seen for name in self.process.world.silent)
        busy = (
            missed
            or self.unready
            or self.no_execute_keys
            or self.all_zones_disrupted
            or self.added_nodes
            or self.left
        )
        return (
            RoutineTimer(MONITOR_PERIOD_SECONDS * SECOND)
            if key == MONITOR_KEY and not busy
            else None
        )

    def passed(self, key: str, due: int) -> None:
        """Account for skipped health checks, each of which would have seen every heartbeat."""
        self.seen = dict.fromkeys(self.seen, due - MONITOR_PERIOD_SECONDS * SECOND)

    def on_wake(self, gap_ns: int) -> None:
        self.seen = {name: seen_ns + gap_ns for name, seen_ns in self.seen.items()}

    def _handle_overdue_nodes(self, late: list[str]) -> None:
        silent = [name for name in late if self._is_overdue(self.nodes.get(name))]
        waiting = [name for name in silent if name not in self.unready] + [
            name for name in silent if name in self.unready and self._has_known_condition(name)
        ]
        if waiting:
            self.process.promote()
            self.decide(
                "find-silent-nodes", names=", ".join(waiting), late=len(late), grace=self.grace
            )
        world, servers = self.process.world, self.process.servers
        faults = [find_silencing_fault(world, f"kubelet/{name}", servers) for name in waiting]
        self.process.follows(max((fault for fault in faults if fault), default=None))
        for name, fault in zip(waiting, faults, strict=True):
            # If all the nodes share one cause, the current event already represents it.
            before = self.process.because(fault if len(set(faults)) > 1 else None)
            self.enqueue(name)
            self.process.because(before)
        self._do_no_execute_tainting_pass()

    def _has_known_condition(self, name: str) -> bool:
        node = self.nodes.get(name)
        node_conditions = {
            item["type"]: item["status"] for item in conditions.get_conditions(node or Obj())
        }
        return any(node_conditions.get(type_) != "Unknown" for type_ in MONITORED_CONDITIONS)

    def _is_overdue(self, node: Obj | None) -> bool:
        """Check whether a node's last heartbeat is older than its grace period."""
        if node is None or name_of(node) not in self.seen or name_of(node) in self.heard:
            return False
        new = conditions.find_condition(conditions.get_conditions(node), "Ready") is None
        grace = STARTUP_GRACE_SECONDS if new else self.grace
        return self.process.now - self.seen[name_of(node)] >= grace * SECOND

    def _set_unknown(self, node: Obj, reason: str = DecisionReason.MARK_NODE_UNKNOWN) -> bool:
        """Set a node's conditions to Unknown, or return False if they already are."""
        now = self.process.timestamp
        node_conditions = list(conditions.get_conditions(node))
        was_ready = get_ready_status(node) == "True"
        changed = False
        for type_ in MONITORED_CONDITIONS:
            old = conditions.find_condition(node_conditions, type_)
            if old is not None and old["status"] == "Unknown":
                continue
            changed = True
            created = node["metadata"].get("creationTimestamp", now)
            new = Obj(
                {
                    "type": type_,
                    "status": "Unknown",
                    "lastHeartbeatTime": old.get("lastHeartbeatTime", created) if old else created,
                    "lastTransitionTime": now,
                    "reason": "NodeStatusUnknown" if old else "NodeStatusNeverUpdated",
                    "message": (
                        "Kubelet stopped posting node status."
                        if old
                        else "Kubelet never posted node status."
                    ),
                }
            )
            node_conditions = (
                [new if item is old else item for item in node_conditions]
                if old
                else [*node_conditions, new]
            )
        if not changed:
            return False
        self.decide(reason)
        unreachable = with_(node, ("status", "conditions"), node_conditions)
        self.update_status(unreachable, "on_node_unreachable", was_ready)
        return True

    def on_node_unreachable(self, response: Response, was_ready: bool) -> None:
        """Record an Event for a node that became Unknown, and mark its pods as not ready."""
        self.enqueue_after(NO_EXECUTE_KEY, EVICTION_PERIOD_SECONDS)
        node = self.nodes.get(self.key)
        if not response.ok or node is None or not was_ready:
            return
        text = f"Node {self.key} status is now: NodeNotReady"
        self.recorder.event(node, "Normal", "NodeNotReady", text)
        for pod in self.pods.get_by_index("node", self.key):
            if not is_ready(pod):
                continue
            self.recorder.event(pod, "Warning", "NodeNotReady", "Node is not ready")
            ready = {
                "type": "Ready",
                "status": "False",
                "lastTransitionTime": self.process.timestamp,
            }
            patch = {
                "metadata": {"uid": pod["metadata"]["uid"]},
                "status": {"conditions": [ready]},
            }
            namespace, name = namespace_of(pod), name_of(pod)
            self.patch("v1/Pod", namespace, name, patch, subresource="status")

    def _do_no_execute_tainting_pass(self) -> None:
        """Assign NoExecute taints at the rate that each zone's state allows."""
        zones: dict[str, list[Obj]] = {}
        for node in self.nodes:
            if EXCLUDED not in labels_of(node):
                zones.setdefault(get_zone_key(node), []).append(node)
        states = {zone: compute_zone_state(nodes) for zone, nodes in zones.items()}
        gone = bool(states) and all(state == FULL for state in states.values())
        if self.all_zones_disrupted and not gone:
            # No heartbeat could arrive during the outage, so restart every node's grace period.
            self.seen = dict.fromkeys(self.seen, self.process.now)
        self.all_zones_disrupted = gone
        for name in [
            *self.no_execute_keys,
            *(name for name in self.unready if name not in self.no_execute_keys),
        ]:
            late = self.nodes.get(name)
            key = get_no_execute_key(late) if late is not None and not gone else ""
            if gone and name in self.unready and late is not None and get_no_execute_key(late):
                self._hold_taint(name, Reason.ALL_NODES_DOWN)
            if late is None or key == self.no_execute_keys.get(name, ""):
                continue
            if key and name not in self.no_execute_keys:
                zone = get_zone_key(late)
                rate = get_eviction_rate(states.get(zone, ""), len(zones.get(zone, ())))
                wait = self.next_eviction.get(zone, 0) - self.process.now
                if rate and wait > 0:
                    self.enqueue_after(NO_EXECUTE_KEY, wait / SECOND)
                if not rate or wait > 0:
                    reason = Reason.EVICTION_RATE if rate else Reason.ZONE_DOWN
                    self._hold_taint(name, reason, self.process.now + wait if rate else 0)
                    continue
                self.next_eviction[zone] = self.process.now + round(SECOND / rate)
            if not (gone and name in self.unready):
                self.process.release(Subject("Node", name), "taint")
            self.no_execute_keys[name] = key
            if not key:
                del self.no_execute_keys[name]
            self.process.promote()
            before = self.process.because(self.readiness_causes.get(name))
            self.enqueue(name)
            self.process.because(before)

    def _sync_taints(self, node: Obj) -> None:
        """Update a node's taints to match its conditions."""
        drive = self.no_execute_keys.get(name_of(node), "")
        after = get_desired_taints(node, drive, self.process.timestamp)
        if after == list(get_node_taints(node)):
            return
        words = ", ".join(f"{item['key']}:{item['effect']}" for item in after) or "none"
        changes = _diff_taints(get_node_taints(node), after)
        self.note(**changes)
        changed = changes.get("added") or changes.get("removed") or []
        noun = "the taints" if len(changed) > 1 else "the taint"
        if "added" in changes:
            name = changed[0].partition("/")[2].partition(":")[0]
            why = TAINT_REASONS.get(name, "the node's status changed")
            self.decide(DecisionReason.ADD_TAINTS, taints=words, taint=noun, why=why)
        else:
            self.decide(
                DecisionReason.REMOVE_TAINTS if changed else "reorder-taints",
                taints=words,
                taint=noun,
            )
        patch = {
            "metadata": {"resourceVersion": node["metadata"]["resourceVersion"]},
            "spec": {"taints": Arr(after) or None},
        }
        self.patch("v1/Node", "", key_of(node), patch, style=MERGE_PATCH)


def _diff_taints(before: Sequence[Obj], after: Sequence[Obj]) -> dict[str, list[str]]:
    """Return the taints that are added and removed, for the narration."""
    old, new = ([f"{row['key']}:{row['effect']}" for row in rows] for rows in (before, after))
    changes = {
        "added": [taint for taint in new if taint not in old],
        "removed": [taint for taint in old if taint not in new],
    }
    return {word: taints for word, taints in changes.items() if taints}


def _get_heartbeat_times(node: Obj) -> tuple[str, ...]:
    """Return the heartbeat times of a node's conditions, which show that its kubelet is alive."""
    return tuple(
        get(item, "lastHeartbeatTime", default="")
        for item in get(node, "status", "conditions", default=NOTHING)
    )
