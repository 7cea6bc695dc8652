"""Checks that what a cluster recorded about its waits is true.

`check_story` runs on every test story. Each reason has a predicate on the stored objects, which
must be true in the middle of every hold that lasts, and a hold with an end must not outlast it.
"""

from bisect import bisect_right

from kubelab.api.helpers.status_conditions import get_condition, is_ready
from kubelab.api.objects import get, labels_of, name_of, namespace_of
from kubelab.api.selectors import compile_selector
from kubelab.explain.records.hold_reasons import HOLD_REASONS
from kubelab.explain.records.holds import (
    describe_hold,
    fill_hold_text,
    find_subject,
    list_hold_changes,
    list_holds,
)
from kubelab.explain.records.outages import Outages
from kubelab.sim.kernel import SECOND
from tests.explain.ending_checker import find_silent_endings
from tests.explain.order_checker import find_early_chapters

# A holder and the store may disagree for this long, while a write or a watch event is on its way.
LAG_NS = 3 * SECOND


class Scene:
    """A hold with the stored objects of one moment."""

    def __init__(self, cluster, event, hold):
        self.cluster, self.event, self.hold, self.values = cluster, event, hold, hold.values
        self.moment = cluster.at(event=event)
        self.obj = find_subject(self.moment, hold.subject)
        self.on = find_subject(self.moment, hold.on) if hold.on else None
        self.spec, self.status = get(self.obj, "spec") or {}, get(self.obj, "status") or {}

    @property
    def pods(self):
        selector = self.spec["selector"]
        if self.obj["kind"] == "Service":
            selector = {"matchLabels": selector}
        pods = self.moment.list("Pod", namespace_of(self.obj))
        return [pod for pod in pods if compile_selector(selector).matches(labels_of(pod))]

    @property
    def container(self):
        rows = [*self.spec.get("initContainers", ()), *self.spec["containers"]]
        rows += self.spec.get("ephemeralContainers", ())
        return next(row for row in rows if row["name"] == self.values["container"])

    @property
    def probe(self):
        return self.container[f"{self.values['probe']}Probe"]

    def is_running(self):
        fields = ("containerStatuses", "initContainerStatuses", "ephemeralContainerStatuses")
        rows = [row for field in fields for row in self.status.get(field, ())]
        name = self.values["container"]
        return any(row["name"] == name and "running" in row["state"] for row in rows)

    def has(self, condition, status="True"):
        return get_condition(self.obj, condition).get("status") == status

    def is_stopped(self, role):
        return f"{role}/{self.hold.subject.key}" in Outages(self.cluster, self.event).stopped


def is_deleted(obj):
    return bool(get(obj, "metadata", "deletionTimestamp"))


def is_tainted(node):
    return any(row["effect"] == "NoExecute" for row in get(node, "spec", "taints", default=()))


def is_pending(s):
    return s.status["phase"] == "Pending"


def has_no_node(s):
    return not s.spec.get("nodeName")


def is_not_ready(s):
    return not is_ready(s.obj)


def is_not_running(s):
    return not s.is_running() or is_not_ready(s)


def is_at_limit(s):
    available = s.status.get("availableReplicas", s.status.get("numberAvailable", 0))
    is_unfinished = len({pod["metadata"]["ownerReferences"][0]["uid"] for pod in s.pods}) > 1
    is_unfinished |= s.obj["kind"] != "Deployment" or s.status.get("updatedReplicas", 0) == 0
    return available <= s.values["least"] and is_unfinished


def has_delay(s):
    return s.probe["initialDelaySeconds"] == s.values["seconds"]


def exists(s):
    """The predicate for a reason of which the stored objects show nothing but the subject."""
    return s.obj is not None or not s.hold.subject.kind


PREDICATES = {
    "refused": lambda s: 400 <= s.values["code"] < 500 and s.values["message"],
    "retry": exists,
    "requeue": exists,
    "maxUnavailable": is_at_limit,
    "Recreate": lambda s: (
        s.spec["strategy"]["type"] == "Recreate" and s.pods and all(map(is_deleted, s.pods))
    ),
    "paused": lambda s: s.spec["paused"],
    "progress deadline": lambda s: s.spec["progressDeadlineSeconds"] == s.values["seconds"],
    "minReadySeconds": lambda s: s.spec["minReadySeconds"] and any(map(is_ready, s.pods)),
    "ordered": lambda s: s.on in s.pods and not is_ready(s.on),
    "ordered removal": lambda s: is_deleted(s.on),
    "name taken": lambda s: is_deleted(s.on),
    "old claim": lambda s: s.on is not None,
    "failed daemon": lambda s: any(pod["status"]["phase"] == "Failed" for pod in s.pods),
    "job back-off": lambda s: (
        not s.has("Failed")
        and (s.status.get("failed") or any(pod["status"]["phase"] == "Failed" for pod in s.pods))
    ),
    "ingress status": lambda s: s.status.get("loadBalancer") != {"ingress": s.values["addresses"]},
    "job deadline": lambda s: s.spec["activeDeadlineSeconds"] and not s.has("Complete"),
    "suspended": lambda s: s.spec.get("suspend"),
    "schedule": lambda s: s.spec["schedule"] == s.values["schedule"] and not s.spec["suspend"],
    "Forbid": lambda s: name_of(s.on) in [ref["name"] for ref in s.status["active"]],
    "TTL": lambda s: s.has("Complete") or s.has("Failed"),
    "budget": lambda s: s.status["disruptionsAllowed"] == 0,
    "no matching pods": lambda s: not s.pods,
    "load balancer": lambda s: not s.status["loadBalancer"],
    "no free address": lambda s: not s.status["loadBalancer"],
    "no class": lambda s: is_pending(s) and s.on is None,
    "no volume": lambda s: is_pending(s) and not s.spec.get("storageClassName"),
    "no match": is_pending,
    "named volume": lambda s: is_pending(s) and s.spec["volumeName"] == s.hold.on.key,
    "first consumer": is_pending,
    "provisioner": is_pending,
    "unknown provisioner": is_pending,
    "not provisioned": is_pending,
    "attached elsewhere": is_not_ready,
    "unmount": lambda s: get(s.on, "status", "volumesInUse"),
    "in use": lambda s: is_deleted(s.obj) and s.on is not None,
    "dependents": lambda s: is_deleted(s.obj),
    "finalizers": lambda s: (
        is_deleted(s.obj) and set(s.values["finalizers"]) <= set(s.obj["metadata"]["finalizers"])
    ),
    "built-in finalizer": lambda s: is_deleted(s.obj),
    "custom resources": lambda s: is_deleted(s.obj) and s.on is not None,
    "namespace content": lambda s: is_deleted(s.obj),
    "discovery": lambda s: get_condition(s.on, "Available")["status"] == "False",
    "heartbeat": lambda s: is_ready(s.obj),
    "all nodes down": lambda s: not any(map(is_ready, s.moment.list("Node"))),
    "zone down": lambda s: is_not_ready(s) and not is_tainted(s.obj),
    "eviction rate": lambda s: is_not_ready(s) and not is_tainted(s.obj),
    "untaint": lambda s: is_ready(s.obj) and is_tainted(s.obj),
    "toleration": lambda s: not is_deleted(s.obj) and (s.on is None or is_tainted(s.on)),
    "node deleted": lambda s: s.on is None,
    "next eviction": lambda s: (
        s.hold.until_ns - s.hold.since_ns <= 10 * SECOND
        or any(s.has(f"{one}Pressure") for one in ("Disk", "Memory", "PID"))
    ),
    "pressure": lambda s: s.has(s.values["condition"]),
    "runtime": lambda s: s.is_stopped("runtime") and is_ready(s.obj),
    "status report": lambda s: s.has("Ready", "Unknown"),
    "shutdown": is_not_ready,
    "power-off": lambda s: not s.is_stopped("kernel"),
    "scheduling gates": lambda s: s.spec["schedulingGates"],
    "scheduler error": lambda s: has_no_node(s) and s.has("PodScheduled", "False"),
    "unschedulable": lambda s: has_no_node(s) and s.has("PodScheduled", "False"),
    "volume binding": has_no_node,
    "permit": has_no_node,
    "network": is_not_ready,
    "no runtime": lambda s: f"runtime/{s.spec['nodeName']}" in Outages(s.cluster, s.event).stopped,
    "mount": is_not_ready,
    "sandbox": is_not_ready,
    "devices": is_not_ready,
    "pulling": lambda s: s.container["image"] == s.values["image"] and is_not_running(s),
    "pull failed": lambda s: s.container["image"] == s.values["image"] and is_not_running(s),
    "cannot start": is_not_running,
    "forbidden": exists,
    "killed": exists,
    "crash back-off": is_not_running,
    "init container": lambda s: s.container in s.spec["initContainers"] and is_not_ready(s),
    "hook": lambda s: s.values["hook"] in s.container["lifecycle"],
    "probe delay": lambda s: has_delay(s) and is_not_ready(s),
    "liveness delay": has_delay,
    "probe fails": lambda s: s.probe and is_not_ready(s),
    "probe error": lambda s: s.probe and s.is_running(),
    "failure threshold": lambda s: (
        s.probe["failureThreshold"] == s.values["threshold"] and s.is_running()
    ),
    "success threshold": lambda s: (
        s.probe["successThreshold"] == s.values["threshold"] and is_not_ready(s)
    ),
    "other containers": lambda s: s.is_running() and is_not_ready(s),
    "next probe": lambda s: s.probe["periodSeconds"] == s.values["seconds"],
    "readiness gates": lambda s: s.spec["readinessGates"] and is_not_ready(s),
    "program": lambda s: s.status["phase"] in ("Pending", "Running"),
    "pod deadline": lambda s: s.spec["activeDeadlineSeconds"] == s.values["seconds"],
    "grace period": lambda s: s.is_running(),
    "next check": exists,
    "stabilization": lambda s: (
        get_condition(s.obj, "AbleToScale")["reason"] == "ScaleDownStabilized"
    ),
    "no metrics": lambda s: s.has("ScalingActive", "False") or s.has("AbleToScale", "False"),
    "scan": exists,
    "provisioning": lambda s: s.obj is None,
    "unneeded": lambda s: "DeletionCandidate" in str(s.spec["taints"]),
    "lease": lambda s: s.spec["holderIdentity"],
    "renewal": lambda s: s.spec["holderIdentity"],
    "etcd lease": exists,
}


def list_spans(cluster, start):
    """Return each version of a hold that was open after an event, with its start and end."""
    start_ns = cluster.trace[start - 1].ns
    begun = {id(hold): (hold, start_ns) for hold in cluster.world.holds.list_open(start)}
    spans = []
    for change in list_hold_changes(cluster, start):
        if change.before is not None:
            spans.append((*begun.pop(id(change.before)), change.ns))
        if change.after is not None:
            begun[id(change.after)] = change.after, change.ns
    return spans + [(*pair, cluster.world.now) for pair in begun.values()]


def is_store_current(cluster, event, holder):
    """Check whether a holder could see and write the stored objects."""
    outages = Outages(cluster, event)
    return not outages.members or outages.can_write(holder)


def find_false_holds(cluster, start=1):
    """Yield a sentence for each hold after an event that is false, late or cannot be described."""
    trace, start = cluster.trace, max(start, cluster.trace.begins + 1)
    for hold, began_ns, ended_ns in list_spans(cluster, start):
        row, text = HOLD_REASONS[hold.reason], describe_hold(hold)
        for template in (row.purpose, row.rule, row.remedy):
            fill_hold_text(template, hold)
        if ended_ns - began_ns <= LAG_NS:
            continue
        middle_ns = (began_ns + ended_ns) // 2
        event = bisect_right(trace, middle_ns, start, len(trace), key=lambda one: one.ns)
        if not is_store_current(cluster, event, hold.holder):
            continue
        if hold.until_ns and ended_ns > hold.until_ns + LAG_NS:
            yield f"{(ended_ns - hold.until_ns) / SECOND:.1f} s late: {text}"
        is_shown = hold in list_holds(cluster, event, hold.subject)
        if is_shown and not PREDICATES[hold.reason](Scene(cluster, event, hold)):
            yield f"false at event {event}: {text}"


def check_story(cluster, start=1):
    """Run every check of what a story says. Each check yields its faults."""
    checks = (
        find_false_holds,
        find_silent_endings,
        find_early_chapters,
    )
    faults = [fault for check in checks for fault in check(cluster, start)]
    assert not faults, "\n".join(faults)
