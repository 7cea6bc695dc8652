"""Say how a cluster stands at a moment: what runs, what does not, and why."""

from __future__ import annotations

import re
from bisect import bisect_right
from collections import Counter
from collections.abc import Container, Iterator
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.api.podstatus import PodSummary, is_true
from kubelab.api.status_conditions import get_condition
from kubelab.explain import transitions
from kubelab.explain.index import index_of
from kubelab.explain.milestones import get_workload, is_well_formed
from kubelab.explain.outages import Outages, list_stopped_components, list_unstarted_components
from kubelab.explain.past import inspect_at
from kubelab.explain.sentences import shorten_note, to_lower
from kubelab.explain.transitions import get_replica_failure
from kubelab.sim.kernel import SECOND, Event, World, to_datetime
from kubelab.sim.links import Links, get_role
from kubelab.sim.plurals import format_count, join_names
from kubelab.sim.templates import format_subject
from kubelab.sim.times import format_timestamp

MAX_PROBLEMS = 2
# An Event about creating a pod. The group is the pod's name without its suffix.
POD_CREATION = re.compile(r'(?:Failed|Successful)Create: .*?[Pp]ods?:? "?([\w.-]+)-')
PARTITIONED = "the network is partitioned"


class Trouble(str):
    """A fault or a problem in words. `subject` is the kind and name of the item to select."""

    subject: tuple[str, str]


def _attach(text: str, kind: str, item: Obj | str) -> Trouble:
    trouble = Trouble(text)
    name = item if isinstance(item, str) else f"{namespace_of(item)}/{name_of(item)}".lstrip("/")
    trouble.subject = kind, name
    return trouble


class Summary(NamedTuple):
    """The counts of what runs, the workloads that are held up, and the faults that are in force."""

    counts: str
    problems: list[str]
    faults: list[str]

    def describe_troubles(self, most: int = MAX_PROBLEMS) -> str:
        troubles = [*self.problems[:most], *self.faults[:most]]
        rest = len(self.problems) + len(self.faults) - len(troubles)
        return "; ".join(troubles) + (f"; and {format_count(rest, 'more problem')}" if rest else "")


def summarize(cluster: ClusterLike, event: int) -> Summary:
    """Summarize the state just after an event."""
    snapshot = cluster.at(event=event)
    stopped = sorted(
        list_stopped_components(cluster, event) - list_unstarted_components(cluster, event)
    )
    off = [name.partition("/")[2] for name in stopped if name.startswith("kernel/")]
    down = [one for one in stopped if one.partition("/")[2] not in off]
    # A CoreDNS server that went down with its node is reported as a pod.
    down = [
        one
        for one in down
        if not one.startswith("coredns/") or (not off and _has_running_pod(snapshot, one))
    ]
    faults = _state(off, "powered off")
    if down:
        labels = join_names([_name_component(name, cluster.world) for name in down])
        text = f"{labels} {'are' if down[1:] else 'is'} stopped"
        faults.append(_attach(text, "component", down[0]))
    members = [name for name in cluster.world.components if name.startswith("etcd-")]
    if len(members) > 1 and 2 * sum(name in stopped for name in members) >= len(members):
        faults[-1] = _attach(f"{faults[-1]}, so etcd has no quorum", "component", members[0])
    roles = {get_role(name) for name in down}
    if roles and roles <= {"scheduler", "controller-manager", "apiserver"}:
        running = set(cluster.world.components) - list_stopped_components(cluster, event)
        if roles <= {get_role(one) for one in running if "/" not in one}:
            others = "other replicas are" if down[1:] else "another replica is"
            faults[-1] = _attach(f"{faults[-1]}, but {others} running", "component", down[0])
    if _is_partitioned(cluster, event):
        faults.append(PARTITIONED)
    faults += _list_impairments(cluster, event)
    if "apiserver-1" not in cluster.world.components:
        return Summary(f"etcd is at revision {snapshot.revision}", [], faults)
    nodes, pods = _list(snapshot, "Node"), _list(snapshot, "Pod")
    unready = [name_of(node) for node in nodes if not is_true(node.get("status"), "Ready")]
    faults += _state([name for name in unready if name not in off], "NotReady")
    faults += _state(
        [name_of(one) for one in nodes if get(one, "spec", "unschedulable")], "cordoned"
    )
    for pressure in transitions.PRESSURES:
        affected = [name_of(node) for node in nodes if is_true(node.get("status"), pressure)]
        faults += _state(affected, f"under {pressure}")
    if "runtime/control-plane" in cluster.world.components:
        if index_of(cluster, "fault topics", _get_fault_topic).find_last("expire", event):
            for node, name in inspect_at(cluster, event, _list_expired_certificates):
                faults.append(
                    _attach(f"the {name} certificate on {node} has expired", "Node", node)
                )
    jobs = _list(snapshot, "Job")
    complete = {
        get(job, "metadata", "uid") for job in jobs if is_true(job.get("status"), "Complete")
    }
    leftovers = sum(_is_leftover(pod, complete) for pod in pods)
    pods = [pod for pod in pods if not _is_leftover(pod, complete)]
    own = [pod for pod in pods if namespace_of(pod) != "kube-system"]
    completed = sum(get(pod, "status", "phase") == "Succeeded" for pod in own)
    ready = sum(is_true(pod.get("status"), "Ready") for pod in own)
    counts = f"{len(nodes) - len(unready):,} of {format_count(len(nodes), 'node')}"
    if len(own) > completed:
        counts += f" and {ready:,} of {format_count(len(own) - completed, 'application pod')}"
    counts += " is" if len(nodes) == 1 and len(own) == completed else " are"
    counts += " reported Ready" if faults else " Ready"
    deployments = _list(snapshot, "Deployment")
    faults += [
        f"the rollout of {name_of(one)} is paused"
        for one in deployments
        if get(one, "spec", "paused")
    ]
    faults += [
        f"Job {name_of(job)} is suspended"
        for job in jobs
        if is_true(job.get("status"), "Suspended")
    ]
    if completed:
        counts += f", and {format_count(completed, 'pod')} completed"
    elif not own and not leftovers:
        counts += ", and there are no application pods"
    if leftovers:
        has_failed = any(get(pod, "status", "phase") == "Failed" for pod in pods)
        listed = format_count(leftovers, "other failed pod" if has_failed else "failed pod")
        counts += f"; {listed} {'are' if leftovers > 1 else 'is'} still listed"
    problems: list[str] = [
        _attach(f"Job {name_of(job)} has failed", "Job", job)
        for job in jobs
        if is_true(job.get("status"), "Failed")
    ]
    outages = Outages(cluster, event) if faults else None
    for key, node in outages.list_unlisted_pods(_list(snapshot, "Pod")) if outages else ():
        text = f"pod {key.partition('/')[2]} runs on {node}, but the API does not list it there"
        faults.append(_attach(text, "Node", node))
    problems += _iter_pod_problems(snapshot, pods, unready, outages)
    problems += _iter_other_problems(snapshot)
    if not problems:
        problems += _iter_missing_pods(cluster, event, pods, has_faults=bool(faults))
    if not problems and event >= len(cluster.trace):
        world = cluster.world
        if failing := sum(
            _is_in_liveness_loop(world, pod) or _was_just_killed_again(snapshot, pod, world.now)
            for pod in own
        ):
            problems.append(f"the liveness probe keeps failing in {format_count(failing, 'pod')}")
    for scaler in _list(snapshot, "HorizontalPodAutoscaler"):
        active = get_condition(scaler, "ScalingActive")
        if active.get("status") == "False":
            faults.append(f"the autoscaler {name_of(scaler)} cannot scale ({active.get('reason')})")
    faults += _iter_failing_loads(cluster, event)
    return Summary(counts if nodes else "the cluster has no nodes yet", problems, faults)


def has_restarting_pods(cluster: ClusterLike) -> bool:
    """Check whether a quiet cluster may only be between two restarts of a container."""
    return "apiserver-1" in cluster.world.components and any(
        _is_in_liveness_loop(cluster.world, pod, restarts=0)
        or any(status.get("restartCount") for status in transitions.list_container_statuses(pod))
        for pod in _list(cluster.at(event=len(cluster.trace)), "Pod")
    )


def _list(snapshot: SnapshotLike, kind: str) -> list[Obj]:
    return list(filter(is_well_formed, snapshot.list(kind)))


def _is_leftover(pod: Obj, complete_jobs: Container[str]) -> bool:
    """Check whether a pod has failed without holding up its owner, which no longer counts it."""
    if get(pod, "status", "phase") != "Failed" or get(pod, "metadata", "deletionTimestamp"):
        return False
    return any(
        owner.get("kind") in ("ReplicaSet", "ReplicationController")
        or owner.get("uid") in complete_jobs
        for owner in get(pod, "metadata", "ownerReferences") or ()
    )


def _state(names: list[str], state: str) -> list[str]:
    if not names:
        return []
    return [
        _attach(f"{join_names(names)} {'are' if names[1:] else 'is'} {state}", "Node", names[0])
    ]


def _name_component(name: str, world: World) -> str:
    """Name a component, and number the first of several replicas like the others."""
    label = to_lower(format_subject(name))
    has_replicas = "/" not in name and f"{name.removesuffix('-1')}-2" in world.components
    return f"{label[4:]} 1" if has_replicas and label.startswith("the ") else label


def _is_in_liveness_loop(world: World, pod: Obj, restarts: int = 2) -> bool:
    """Check for a pod that is Ready only between the restarts that its liveness probe causes."""
    for status in transitions.list_container_statuses(pod):
        if status.get("restartCount", 0) >= restarts:
            kubelet = dict(world.components.peek_items()).get(
                f"kubelet/{get(pod, 'spec', 'nodeName')}"
            )
            probes = getattr(getattr(kubelet, "prober", None), "probes", {})
            probe = probes.get((pod["metadata"].get("uid"), status["name"], "liveness"))
            if probe and probe.last == "failure":
                return True
    return False


def _was_just_killed_again(snapshot: SnapshotLike, pod: Obj, now_ns: int) -> bool:
    """Check for a liveness loop in which the probe passes for a while after each restart."""
    statuses = transitions.list_container_statuses(pod)
    return any(status.get("restartCount", 0) > 1 for status in statuses) and any(
        " failed liveness probe" in str(event.get("message"))
        and event.get("count", 1) > 1
        and str(event.get("lastTimestamp") or "") >= format_timestamp(now_ns - 60 * SECOND)
        for event in _list_events(snapshot, pod)
    )


def _has_running_pod(snapshot: SnapshotLike, component: str) -> bool:
    return any(
        name_of(pod) == component.partition("/")[2] and get(pod, "status", "phase") == "Running"
        for pod in _list(snapshot, "Pod")
    )


def _list_expired_certificates(world: World) -> list[tuple[str, str]]:
    """Return the node and the name of each expired certificate."""
    # Imported lazily, because only kubeadm clusters need it.
    from kubelab.node.kubeadm import expiry

    return [
        (component.partition("/")[2], name)
        for component, runtime in world.components.peek_items()
        if component.startswith("runtime/") and (disk := getattr(runtime, "disk", None))
        for name in expiry.NAMES
        if expiry.is_expired(name, disk, to_datetime(world.now))
    ]


def _get_fault_topic(event: Event) -> str:
    if event.target != "faults":
        return ""
    return "links" if event.verb in ("partition", "heal") else event.verb


def _is_partitioned(cluster: ClusterLike, event: int) -> bool:
    if event >= len(cluster.trace) and hasattr(cluster.world, "links"):
        return bool(cluster.world.links.groups)
    number = index_of(cluster, "fault topics", _get_fault_topic).find_last("links", event)
    return bool(number) and cluster.trace[number - 1].verb == "partition"


def _list_impairments(cluster: ClusterLike, event: int) -> list[str]:
    """Name the faults that stop nothing: slow disks, wrong clocks, and slow or bad links."""
    if event >= len(cluster.trace):
        return _read_impairments(cluster.world)
    index = index_of(cluster, "fault topics", _get_fault_topic)
    verbs = ("slow", "slow_disk", "spoil", "clock")
    was_impaired = any(index.find_last(verb, event) for verb in verbs)
    return inspect_at(cluster, event, _read_impairments) if was_impaired else []


def _read_impairments(world: World) -> list[str]:
    members = {
        name: world.components[name] for name in world.components if name.startswith("etcd-")
    }
    slow = [name for name, one in members.items() if getattr(one, "fsync_ns", 0)]
    lossy = [name for name, one in members.items() if getattr(one, "noise", None)]
    rates = {name: getattr(one, "clock_rate", 1000) for name, one in members.items()}
    normal = Links()
    links: list[str] = [
        _attach(f"the link between {a} and {b} has a latency of {ns / SECOND:g} s", "component", a)
        for (a, b), ns in getattr(world, "links", normal).overrides.items()
        if a < b and ns > normal.get_latency_ns(a, b)
    ]
    return links + [
        _attach(text.format(join_names(names)), "component", names[0])
        for text, names in (
            ("the disk is slow on {}", slow),
            ("messages from {} are unreliable", lossy),
            ("the clock runs fast on {}", [name for name in rates if rates[name] > 1000]),
            ("the clock runs slow on {}", [name for name in rates if rates[name] < 1000]),
        )
        if names
    ]


def _iter_failing_loads(cluster: ClusterLike, event: int) -> Iterator[str]:
    """Name the loads whose requests fail, which they can do while every pod is Ready."""
    if "load" not in cluster.world.components:
        return
    # Imported lazily, because most clusters have no load.
    from kubelab.addons.load.client import get_loads

    trace = cluster.trace
    for load in get_loads(cluster.world).values():
        seconds = load.recorder.seconds
        count = bisect_right(seconds, event, key=lambda second: second.event)
        if not count or (event >= len(trace) and not load.is_running):
            continue
        last = seconds[count - 1]
        failed = sum(number for _, number in last.failures)
        if failed and last.event > trace.begins:
            if trace[event - 1].ns - trace[last.event - 1].ns <= SECOND:
                total = format_count(last.requests, "request")
                yield f"{failed:,} of {total} to {load.spec.url} failed in the last second"


def _iter_pod_problems(
    snapshot: SnapshotLike, pods: list[Obj], unready: list[str], outages: Outages | None
) -> Iterator[str]:
    groups: dict[tuple[bool, str, str, bool], list[Obj]] = {}
    for pod in pods:
        is_fine = is_true(pod.get("status"), "Ready") or get(pod, "status", "phase") == "Succeeded"
        if not is_fine or get(pod, "metadata", "deletionTimestamp"):
            is_system, status = namespace_of(pod) == "kube-system", PodSummary(pod).label
            if outages and status in ("Pending", *transitions.STARTING_REASONS):
                node = get(pod, "spec", "nodeName", default="")
                if outages.correct_pod(key_of(pod), node, "working", status)[0] == "unreported":
                    status = f"running, but still reported as {status}"
            workload = get_workload(pod) or name_of(pod)
            has_unready_node = get(pod, "spec", "nodeName") in unready
            groups.setdefault((is_system, workload, status, has_unready_node), []).append(pod)
    for index, ((_, workload, status, has_unready_node), group) in enumerate(
        sorted(groups.items())
    ):
        who = (
            f"{format_count(len(group), 'pod')} of {workload}"
            if get_workload(group[0])
            else f"pod {workload}"
        )
        if status == "Running":
            status = "not Ready"
        elif not status.startswith(("Pending", "Terminating", "Terminated", "Evicted", "running")):
            status = f"in {status}"
        owners = get(group[0], "metadata", "ownerReferences") or [{}]
        if get(group[0], "status", "phase") == "Failed" and owners[0].get("kind") == "DaemonSet":
            # It is the DaemonSet that is stuck, with one failed pod after another.
            status += " and yet to be replaced"
        if has_unready_node:
            nodes = {pod["spec"]["nodeName"] for pod in group}
            why = _state([name for name in unready if name in nodes], "NotReady")[0]
        else:
            why = shorten_note(_explain_pod(snapshot, group[0])) if index < MAX_PROBLEMS else ""
        yield f"{who} {'are' if group[1:] else 'is'} {status}" + (f" ({why})" if why else "")


def _explain_pod(snapshot: SnapshotLike, pod: Obj) -> str:
    """Return the recorded reason for a pod's status, or an empty string if there is none."""
    node = get(pod, "spec", "nodeName")
    if get(pod, "metadata", "deletionTimestamp"):
        return _describe_finalizers(pod)
    if not node:
        scheduler = get(pod, "spec", "schedulerName", default="default-scheduler")
        return transitions.explain_unschedulable(pod) or f"no decision from {scheduler}"
    if message := get(pod, "status", "message"):
        return str(message).rstrip(". ")
    for status in transitions.list_container_statuses(pod):
        waiting = get(status, "state", "waiting") or {}
        ended = get(status, "state", "terminated") or get(status, "lastState", "terminated")
        if "Image" in waiting.get("reason", ""):
            return f"{transitions.get_wanted_image(pod, status)} cannot be pulled"
        if waiting.get("message") and waiting.get("reason") != "CrashLoopBackOff":
            return str(waiting["message"])
        if ended and not status.get("ready"):
            text = f"container {status['name']} exited with {transitions.describe_exit(ended)}"
            for event in _list_events(snapshot, pod):
                for probe in ("liveness", "startup"):
                    if f" {status['name']} failed {probe} probe" in str(event.get("message")):
                        return f"{text}, and has been killed for failing its {probe} probe"
            # An earlier exit does not explain why a container that runs now is not ready.
            if not get(status, "state", "running"):
                return text
    warnings = [
        str(event.get("message"))
        for event in _list_events(snapshot, pod)
        if event.get("type") == "Warning" and event.get("reason") != "FailedScheduling"
    ]
    return warnings[-1] if warnings else ""


def _list_events(snapshot: SnapshotLike, obj: Obj) -> list[Obj]:
    events = snapshot.list("Event", namespace_of(obj))
    return [
        one for one in events if get(one, "involvedObject", "uid") == obj["metadata"].get("uid")
    ]


def _count_wanted_pods(obj: Obj) -> int:
    if obj["kind"] == "Job":
        # How many pods a Job needs varies, but an unfinished one needs at least one.
        return int(not get(obj, "status", "conditions") and get(obj, "spec", "parallelism") != 0)
    count = get(obj, "spec", "replicas") or get(obj, "status", "desiredNumberScheduled")
    return count if isinstance(count, int) else 0


def _get_creating_workload(event: Event) -> str:
    """Return the key of the workload for which a controller has just tried to create a pod."""
    if event.verb != "response" or not str(event.detail.get("path")).endswith("/pods"):
        return ""
    match = POD_CREATION.match(str(event.detail.get("event")))
    return f"{event.detail['path'].split('/')[-2]}/{match[1]}" if match else ""


def _find_refusal(cluster: ClusterLike, event: int, obj: Obj) -> str:
    """Return why a workload's latest attempt to create a pod failed, or an empty string."""
    if events := _list_events(cluster.at(event=event), obj):
        last = max(reversed(events), key=lambda one: str(one.get("lastTimestamp")))
        return str(last.get("message")) if last.get("reason") == "FailedCreate" else ""
    # A large cluster stores its Events only once someone asks for them.
    index = index_of(cluster, "pod creations", _get_creating_workload)
    number = index.find_last(key_of(obj), event)
    return str(cluster.trace[number - 1].detail.get("message", "")) if number else ""


def _iter_missing_pods(
    cluster: ClusterLike, event: int, pods: list[Obj], *, has_faults: bool
) -> Iterator[str]:
    """Name the workloads that lack pods. Their status does not tell, if its controller is down."""
    snapshot = cluster.at(event=event)
    counts = Counter(
        get(owner, "uid") for pod in pods for owner in get(pod, "metadata", "ownerReferences") or ()
    )
    for kind in ("ReplicaSet", "ReplicationController", "StatefulSet", "DaemonSet", "Job"):
        for obj in _list(snapshot, kind):
            count, wanted = counts[obj["metadata"].get("uid")], _count_wanted_pods(obj)
            if count >= wanted or get(obj, "metadata", "deletionTimestamp"):
                continue
            if refusal := _find_refusal(cluster, event, obj):
                reason = shorten_note(refusal.rpartition(" is forbidden: ")[2])
                yield _describe_refusal(snapshot, kind, obj, reason)
            elif has_faults:
                amount = (
                    "no pods" if kind == "Job" else f"{count} of its {format_count(wanted, 'pod')}"
                )
                is_stale = get(obj, "status", "replicas") == wanted
                note = ", and its status is out of date" if is_stale else ""
                yield f"{kind} {name_of(obj)} has {amount}{note}"


def _describe_refusal(snapshot: SnapshotLike, kind: str, obj: Obj, reason: str) -> str:
    """Say why a workload cannot create pods, unless the quota that refused them is gone."""
    quota = reason.partition(" quota: ")[2].partition(" ")[0].rstrip(",:")
    quotas = {name_of(one) for one in snapshot.list("ResourceQuota", namespace_of(obj))}
    if quota and quota not in quotas:
        return _attach(f"{kind} {name_of(obj)} has yet to retry creating pods", kind, obj)
    return _attach(f"{kind} {name_of(obj)} cannot create pods ({reason})", kind, obj)


def _describe_finalizers(obj: Obj) -> str:
    finalizers = get(obj, "metadata", "finalizers")
    return f"held by the finalizer {finalizers[0]}" if finalizers else ""


def _iter_other_problems(snapshot: SnapshotLike) -> Iterator[str]:
    for obj in _list(snapshot, "ReplicaSet"):
        if reason := get_replica_failure(obj):
            yield _describe_refusal(snapshot, "ReplicaSet", obj, shorten_note(reason))
    for kind in ("Deployment", "StatefulSet", "DaemonSet"):
        for obj in _list(snapshot, kind):
            if get(obj, "metadata", "generation") != get(obj, "status", "observedGeneration"):
                yield f"no controller has acted on the latest change to {kind} {name_of(obj)}"
    for kind in ("Namespace", "PersistentVolumeClaim", "ConfigMap"):
        for obj in _list(snapshot, kind):
            if get(obj, "metadata", "deletionTimestamp"):
                yield f"{kind} {name_of(obj)} is {_describe_finalizers(obj) or 'Terminating'}"
            elif get(obj, "status", "phase") == "Pending":
                yield f"{kind} {name_of(obj)} is Pending"
    served = {
        (namespace_of(obj), get(obj, "metadata", "labels", "kubernetes.io/service-name"))
        for obj in _list(snapshot, "EndpointSlice")
        if any(get(row, "conditions", "ready") is not False for row in obj.get("endpoints") or ())
    }
    for obj in _list(snapshot, "Service"):
        if get(obj, "spec", "selector") and (namespace_of(obj), name_of(obj)) not in served:
            yield _attach(f"Service {name_of(obj)} has no ready endpoints", "Service", obj)
