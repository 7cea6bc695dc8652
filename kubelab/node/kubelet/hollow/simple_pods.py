"""Simple pods, whose lifecycle can be computed from the manifest without running anything.

A simple pod has a single server container, which runs until it is stopped and then exits
immediately. It has no probes and no volumes other than its service account token. This module
computes what a kubelet would report for such a pod, and when. All other pods need a fully simulated
node.

Invariants: the times match those of a real kubelet and runtime (`kubelet/pod/pod_worker.py` and
`kubelet/pod/start_container.py`), and the status matches the one from
`kubelet/status/pod_status.py`.

Upstream: similar to the statuses that sigs.k8s.io/kwok writes.
"""

from __future__ import annotations

import hashlib
from functools import lru_cache
from typing import Any, NamedTuple

from kubelab.api import quantity
from kubelab.api.helpers.podspecs import get_representative_spec
from kubelab.api.helpers.qos import get_qos_class
from kubelab.api.objects import (
    EMPTY,
    NOTHING,
    Obj,
    annotations_of,
    controller_of,
    freeze,
    get,
    labels_of,
    merge_fields,
    name_of,
    namespace_of,
    uid_of,
)
from kubelab.node.kubelet import usage
from kubelab.node.kubelet.images import image_manager
from kubelab.node.kubelet.object_cache import LONG_LIVED_TTL_NS
from kubelab.node.kubelet.pod import security_context, start_container
from kubelab.node.kubelet.status import container_status, pod_resources
from kubelab.node.kubelet.status.pod_status import SANDBOX_NOT_READY, STOPPED_SANDBOX
from kubelab.node.runtime import images, resource_usage
from kubelab.node.runtime.cri.api import ImageStatus
from kubelab.node.runtime.cri.containerd import Containerd
from kubelab.node.runtime.cri.runtime_service import CREATE_SECONDS, SANDBOX_SECONDS, START_SECONDS
from kubelab.node.runtime.launcher import Launcher
from kubelab.sim.kernel import SECOND, format_timestamp, parse_timestamp
from kubelab.sim.links import DEFAULT_NS
from kubelab.sim.tree import Arr, memoize_by_identity

# Fields whose values do not affect how a pod starts or stops.
ALLOWED_SPEC_FIELDS = frozenset((
    "affinity", "automountServiceAccountToken", "containers", "dnsPolicy", "enableServiceLinks",
    "hostname", "nodeName", "nodeSelector", "preemptionPolicy", "priority", "priorityClassName",
    "restartPolicy", "schedulerName", "securityContext", "serviceAccount", "serviceAccountName",
    "subdomain", "terminationGracePeriodSeconds", "tolerations", "topologySpreadConstraints",
    "volumes",
))  # fmt: skip
ALLOWED_CONTAINER_FIELDS = frozenset(
    (
        "args",
        "command",
        "env",
        "image",
        "imagePullPolicy",
        "name",
        "ports",
        "resources",
        "terminationMessagePath",
        "terminationMessagePolicy",
        "volumeMounts",
    )
)
# Environment variables that change a program's resource usage or shutdown behavior.
BEHAVIOR_VARIABLES = ("CPU", "MEMORY", "IGNORE_SIGTERM", "TERM_DELAY")
TOKEN_MOUNT = "/var/run/secrets/kubernetes.io/serviceaccount"
# Each step takes its own time plus one round trip. A status check takes only the round trip.
ROUND_TRIP_NS = 2 * DEFAULT_NS
CREATE_NS, START_NS, SANDBOX_NS = (
    round(seconds * SECOND) + ROUND_TRIP_NS
    for seconds in (CREATE_SECONDS, START_SECONDS, SANDBOX_SECONDS)
)
# The default resource usage of a container.
USED_BYTES = quantity.to_whole_units(resource_usage.DEFAULT_MEMORY)
USED_CPU = int(quantity.parse(resource_usage.DEFAULT_CPU) * usage.NANO)
# The duration of a pull in seconds, indexed by whether the node already has the image.
PULL_DURATIONS = (images.PULL_SECONDS, images.CACHED_PULL_SECONDS)
PREFIX = Containerd.prefix
# Conditions whose reason becomes PodCompleted when a pod succeeds.
COMPLETED = ("Initialized", "Ready", "ContainersReady")
CREATING = Obj(waiting=Obj(reason="ContainerCreating"))


@lru_cache(maxsize=1024)
def _find_image(name: str) -> ImageStatus | None:
    try:
        return images.fetch_image(images.with_default_tag(name))
    except (images.InvalidName, images.PullError):
        return None


def get_simple_pod_image(pod: Obj, launcher: Launcher) -> ImageStatus | None:
    """Return the image of a simple pod, or None if the pod is not simple."""
    if annotations_of(pod) or labels_of(pod).get("kubernetes.io/os", "linux") != "linux":
        return None
    owner = controller_of(pod)
    if owner is not None and owner["kind"] in ("Job", "Node"):
        return None
    program = _get_simple_program(get_representative_spec(pod["spec"]))
    return _find_image(program[0]) if program and launcher.is_simple_server(*program) else None


@memoize_by_identity
def _get_simple_program(spec: Obj) -> tuple[str, tuple[str, ...], tuple[str, ...], str] | None:
    """Return the image, command, arguments and PATH of a pod spec, or None if it is not simple."""
    container, *others = spec["containers"]
    if (
        others
        or not spec.keys() <= ALLOWED_SPEC_FIELDS
        or not container.keys() <= ALLOWED_CONTAINER_FIELDS
    ):
        return None
    if spec.get("securityContext") or start_container.is_one_off(spec, container):
        return None
    ports = container.get("ports") or NOTHING
    if any("hostPort" in port for port in ports) or len(ports) > len(
        dict.fromkeys(port["containerPort"] for port in ports)
    ):
        return None
    if any(
        "valueFrom" in row or row["name"] in BEHAVIOR_VARIABLES
        for row in container.get("env") or ()
    ):
        return None
    if any(mount["mountPath"] != TOKEN_MOUNT for mount in container.get("volumeMounts") or ()):
        return None
    if any("projected" not in volume for volume in spec.get("volumes") or ()):
        return None
    limit = get(container, "resources", "limits", "memory")
    if limit is not None and quantity.to_whole_units(limit) < USED_BYTES:
        return None
    command, args = (tuple(container.get(field) or ()) for field in ("command", "args"))
    env = {row["name"]: row.get("value", "") for row in container.get("env") or ()}
    return container["image"], command, args, env.get("PATH", "")


class HostState(NamedTuple):
    """The state of a node that determines how long a pod takes to start."""

    # The offset of the last assigned pod IP address.
    offset: int = 1
    # When the current image pull finishes.
    pulls_until: int = 0
    # The images, each with the time at which it becomes available.
    images: tuple[tuple[ImageStatus, int], ...] = ()
    # The namespaces whose root CA certificate is cached, each with the time of the fetch.
    certificates: tuple[tuple[str, int], ...] = ()


class StartupTimeline(NamedTuple):
    """A starting pod's image, its pod and host IP addresses, and the time of each step."""

    image: ImageStatus
    address: str
    host_ip: str
    heard: int
    sandbox: int
    # When the image was checked, and when its pull started and ended (0 if it was not pulled).
    looked: int
    pull: int
    pulled: int
    created: int
    # When the process started, and when the kubelet learned of it.
    started: int
    running: int


def plan_startup(
    pod: Obj, image: ImageStatus, address: str, host_ip: str, host: HostState, now: int
) -> tuple[StartupTimeline, HostState]:
    """Compute the startup timeline of a pod that arrives now, and the node's resulting state."""
    spec, namespace = pod["spec"], namespace_of(pod)
    ready = now
    if spec.get("volumes"):
        # Fetch the token and the root CA certificate. The latter requires a read from etcd.
        known = dict(host.certificates)
        if known.get(namespace, -LONG_LIVED_TTL_NS) + LONG_LIVED_TTL_NS <= now:
            known[namespace] = now + 2 * ROUND_TRIP_NS
            host = host._replace(certificates=tuple(known.items()))
        ready = max(now + ROUND_TRIP_NS, known[namespace])
    sandbox = ready + SANDBOX_NS + ROUND_TRIP_NS
    looked, pull, pulled = sandbox + ROUND_TRIP_NS, 0, 0
    available = dict(host.images)
    if spec["containers"][0].get("imagePullPolicy") == "Always" or (
        available.get(image, looked) > looked - DEFAULT_NS
    ):
        pull = max(looked, host.pulls_until)
        began = pull + DEFAULT_NS
        cached = available.get(image, began + 1) <= began
        arrived = began + round(PULL_DURATIONS[cached] * SECOND)
        pulled = arrived + DEFAULT_NS
        available.setdefault(image, arrived)
        host = host._replace(pulls_until=pulled, images=tuple(available.items()))
    created = (pulled + ROUND_TRIP_NS if pulled else looked) + CREATE_NS
    return StartupTimeline(
        image,
        address,
        host_ip,
        now,
        sandbox,
        looked,
        pull,
        pulled,
        created,
        created + DEFAULT_NS,
        created + START_NS,
    ), host


def build_status(pod: Obj, start: StartupTimeline, *, runs: bool) -> Obj:
    """Build the status of a pod that has a sandbox or, if `runs` is set, is running."""
    container, generation = pod["spec"]["containers"][0], pod["metadata"].get("generation")
    heartbeat_time = format_timestamp(start.heard)
    ready = format_timestamp(start.running) if runs else heartbeat_time
    wait = "" if runs else f"containers with unready status: [{container['name']}]"
    scheduled = next(
        (
            row["lastTransitionTime"]
            for row in pod["status"].get("conditions") or NOTHING
            if row["type"] == "PodScheduled" and row["status"] == "True"
        ),
        heartbeat_time,
    )
    size = _get_resource_status(container.get("resources") or EMPTY)
    return Obj(
        {
            "observedGeneration": generation,
            "phase": "Running" if runs else "Pending",
            "conditions": _build_conditions(
                format_timestamp(start.sandbox), heartbeat_time, wait, ready, scheduled, generation
            ),
            "hostIP": start.host_ip,
            "hostIPs": Arr([Obj(ip=start.host_ip)]),
            "podIP": start.address,
            "podIPs": Arr([Obj(ip=start.address)]),
            "startTime": heartbeat_time,
            **size,
            "qosClass": get_qos_class(pod),
            "containerStatuses": Arr([_build_container_status(pod, container, start, runs)]),
        }
    )


def build_terminated_status(pod: Obj, now: str) -> Obj:
    """Build the status of a pod whose container has been stopped."""
    previous, generation = pod["status"], get(pod, "metadata", "generation")
    rows = []
    for row in previous["conditions"]:
        stays_true = row["type"] in ("Initialized", "PodScheduled")
        reason = "PodCompleted" if row["type"] in COMPLETED else ""
        since = row["lastTransitionTime"] if stays_true else now
        state = {"status": "True" if stays_true else "False", "lastTransitionTime": since}
        why = {"reason": reason} if reason else {}
        if row["type"] == "PodReadyToStartContainers":
            why = {"reason": SANDBOX_NOT_READY, "message": STOPPED_SANDBOX}
        rows.append(merge_fields(row, observedGeneration=generation, **state, **why))
    container = previous["containerStatuses"][0]
    terminated = {
        "exitCode": 0,
        "reason": "Completed",
        "startedAt": container["state"]["running"]["startedAt"],
        "finishedAt": now,
        "containerID": container["containerID"],
    }
    stopped = merge_fields(container, state={"terminated": terminated}, ready=False, started=False)
    return merge_fields(
        previous,
        phase="Succeeded",
        conditions=rows,
        observedGeneration=generation,
        containerStatuses=[stopped],
    )


@lru_cache(maxsize=1024)
def _build_conditions(
    sandbox: str, heartbeat_time: str, wait: str, ready: str, scheduled: str, generation: int
) -> Arr:
    """Build a pod's conditions from their transition times and the not-ready message."""
    rows = (
        ("PodReadyToStartContainers", "", sandbox),
        ("Initialized", "", heartbeat_time),
        ("Ready", wait, ready),
        ("ContainersReady", wait, ready),
        ("PodScheduled", "", scheduled),
    )
    return Arr([_build_condition(*row, generation) for row in rows])


@lru_cache(maxsize=4096)
def _build_condition(type_: str, wait: str, since: str, generation: int) -> Obj:
    """Build a condition, cached so that pods that start together share it."""
    why = {"reason": "ContainersNotReady", "message": wait} if wait else EMPTY
    return freeze(  # type: ignore[no-any-return]
        {
            "type": type_,
            "observedGeneration": generation,
            "status": "False" if wait else "True",
            "lastProbeTime": None,
            "lastTransitionTime": since,
            **why,
        }
    )


@memoize_by_identity
def _get_container_user(spec: Obj) -> Obj:
    """Return the user that a pod's only container runs as."""
    return Obj(linux=security_context.get_container_user(Obj(spec=spec), spec["containers"][0]))


@memoize_by_identity
def _get_resource_status(resources: Obj) -> Obj:
    """Return the resource fields of a pod's status, which depend only on its one container."""
    return pod_resources.compute_allocation(Obj(containers=Arr([Obj(resources=resources)]))).told


def _build_container_status(pod: Obj, container: Obj, start: StartupTimeline, runs: bool) -> Obj:
    state: Any = CREATING
    if runs:
        state = Obj(running=Obj(startedAt=format_timestamp(start.started)))
    body = {
        "name": container["name"],
        "state": state,
        "lastState": EMPTY,
        "ready": runs,
        "restartCount": 0,
        "image": start.image.name if runs else container["image"],
        "imageID": start.image.id if runs else "",
        "started": runs,
    }
    if container.get("volumeMounts"):
        mounts = [
            freeze(container_status.build_volume_mount_status(row))
            for row in container["volumeMounts"]
        ]
        body["volumeMounts"] = Arr(mounts)
    if runs:
        resources = container.get("resources") or EMPTY
        if resources.get("requests"):
            body["allocatedResources"] = resources["requests"]
        body["containerID"] = PREFIX + get_container_id(pod)
        body["resources"] = resources
        body["user"] = _get_container_user(get_representative_spec(pod["spec"]))
    return Obj(body)


def get_container_id(pod: Obj) -> str:
    """Return a unique container ID for a pod's only container."""
    return hashlib.sha256(uid_of(pod).encode()).hexdigest()


def get_startup_events(pod: Obj, start: StartupTimeline) -> list[tuple[int, str, str]]:
    """Return the time, reason and message of each Event in a pod's startup."""
    name, looked = pod["spec"]["containers"][0]["image"], start.looked
    events = [(looked, "Pulled", image_manager.format_already_present_message(name))]
    if start.pulled:
        times = start.pulled - start.pull, start.pulled - start.sandbox
        text = image_manager.format_pulled_message(name, *times, start.image.size_bytes)
        events = [
            (looked, "Pulling", image_manager.format_pulling_message(name)),
            (start.pulled, "Pulled", text),
        ]
    events.append((start.created, "Created", start_container.CREATED))
    return [*events, (start.running, "Started", start_container.STARTED)]


def get_usage_row(pod: Obj) -> usage.PodUsage | None:
    """Return a running pod's resource usage for metrics-server."""
    state = get(pod, "status", "containerStatuses", 0, "state", "running", "startedAt")
    if state is None:
        return None
    name = pod["spec"]["containers"][0]["name"]
    used = (name, USED_CPU, USED_BYTES, parse_timestamp(state))
    return namespace_of(pod), name_of(pod), (used,)
