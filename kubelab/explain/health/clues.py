"""The last step of an explanation: from a root cause to the setting that decides it.

`diagnose` prints every clue, and an ending tells the first. A clue is a clause that is true by
itself. Those that take a test request are in `traffic/own_requests.py`, and two values that should
agree are in `links`.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterator, Sequence

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.helpers.marks import is_mark
from kubelab.api.helpers.podresources import LIMIT_RANGER
from kubelab.api.helpers.volumes import explain_mismatches, get_storage_class_name
from kubelab.api.objects import Obj, controller_of, get, key_of, labels_of, name_of, namespace_of
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.control_plane.scheduler.plugins.volume_helpers import get_pod_claim_refs
from kubelab.explain.health.cpu_waits import explain_probe_timeout
from kubelab.explain.health.doubts import find_target_port, iter_loopback_servers
from kubelab.explain.health.inference import (
    Stored,
    is_active,
    is_rolling_out,
)
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.health.refusals import (
    choose_probe_cause,
    describe_refusal,
    find_gap,
    find_refusal,
)
from kubelab.explain.index import index_of
from kubelab.explain.readers.rejections import explain_no_preemption
from kubelab.explain.readers.transitions import get_container, list_container_statuses
from kubelab.explain.records.holds import describe_survival, find_subject
from kubelab.explain.records.logs import read_exit_message
from kubelab.explain.records.origins import explain_refusal, find_refused_request
from kubelab.explain.records.secrets import mask_secrets
from kubelab.explain.records.settings import get_pod_component
from kubelab.explain.sentences import shorten_note
from kubelab.node.kubelet.pod.container_actions import is_sidecar
from kubelab.node.kubelet.pod.env import expand_probe_command
from kubelab.node.kubelet.volume.contents import SUPPORTED_TYPES, get_volume_type
from kubelab.node.runtime.filesystem.refusals import Cause, get_request_key, is_limit
from kubelab.node.runtime.gaps import build_gap, is_node_file
from kubelab.node.runtime.image_records.known import get_record
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.records.passages import Stage
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

# The reasons for which a container's command and log are the evidence.
EXITS = (Reason.CRASH_BACK_OFF, Reason.RESTARTS, Reason.INIT_CONTAINER, Reason.FAILED)
# Where a real cluster shows a container's error.
SOURCES = {
    "log": "see `kubectl logs`",
    "no log": "there is no log, so see `kubectl describe pod`",
    "status": "see `kubectl describe pod`",
    "events": "see the Events in `kubectl describe pod`",
}
MAX_COMMAND_LENGTH, MAX_NAMES = 300, 6


def list_clues(problems: Problems, root: Problem) -> list[str]:
    """Return the settings behind a root cause that its own text leaves out."""
    stored = problems.stored
    obj = find_subject(stored.moment, root.subject)
    if obj is None:
        return []
    if obj["kind"] == "Pod":
        return list(_iter_pod_clues(problems, root, obj))
    if root.reason == Reason.FIRST_CONSUMER:
        return _list_pinned_users(stored, obj)
    if root.reason == Reason.REFUSED:
        return _list_value_origins(problems.cluster, root)
    return []


def _list_value_origins(cluster: ClusterLike, root: Problem) -> list[str]:
    """Tell who has set the value over which a controller's request was refused."""
    origin = explain_refusal(cluster, find_refused_request(cluster, root.hold)) if root.hold else ""
    return [origin] if origin else []


def _list_pinned_users(stored: Stored, claim: Obj) -> list[str]:
    """Tell of a pod that uses a claim, and that has its node without the scheduler."""
    for pod in filter(is_active, stored.list_kind("Pod")):
        node = get(pod, "spec", "nodeName")
        if node and any(one.key == key_of(claim) for one in get_pod_claim_refs(parse_pod(pod))):
            return [f"nodeName: {node} bypasses the scheduler, which the claim waits for"]
    return []


def _iter_unusable_volumes(stored: Stored, pod: Obj) -> Iterator[str]:
    """Tell of the volumes that nearly fit a claim which waits for a pod's node."""
    classes = {name_of(one): one for one in stored.list_kind("StorageClass")}
    for reference in get_pod_claim_refs(parse_pod(pod)):
        claim = find_subject(stored.moment, Subject("PersistentVolumeClaim", reference.key))
        if claim and not get(claim, "spec", "volumeName"):
            own = classes.get(get_storage_class_name(claim))
            if reasons := explain_mismatches(claim, stored.list_kind("PersistentVolume"), own):
                yield f"volume {reasons}"


def _iter_pod_clues(problems: Problems, root: Problem, pod: Obj) -> Iterator[str]:
    container = find_container(pod, root)
    refusal = find_container_refusal(problems.cluster, root, pod)
    if refusal and not is_limit(refusal):
        yield describe_refusal(refusal, pod)
    if sidecar := describe_sidecar(problems.cluster, root, pod):
        yield sidecar
    if root.reason == Reason.GRACE_PERIOD:
        yield describe_survival(root.values)
    if root.reason == Reason.UNSCHEDULABLE and isinstance(
        obstacle := root.values.get("obstacle"), Obj
    ):
        yield explain_no_preemption(obstacle)
    if "VolumeBinding" in root.plugins:
        yield from _iter_unusable_volumes(problems.stored, pod)
    if "NodeResourcesFit" in root.plugins:
        yield from list_default_requests(pod)
    elif root.reason == Reason.PULL_FAILED:
        if root.values.get("state") == "ErrImageNeverPull":
            yield "its imagePullPolicy is Never, and the node does not have the image"
    elif container and f"{root.values.get('probe')}Probe" in container:
        if root.reason == Reason.PROBE_ERROR:
            return
        if timeout := explain_probe_timeout(problems, root, pod):
            yield timeout
        yield from _iter_redirects(problems.cluster, pod, container, root.values["probe"])
        yield from _iter_unreachable_probes(problems.cluster, pod, container, root)
        yield _describe_probe(problems.cluster, pod, container, str(root.values["probe"]))
    elif root.reason in EXITS and root.values.get("exit_code") == 0 and not refusal:
        yield "its program finishes, and restartPolicy Always restarts it even so"


def describe_sidecar(cluster: ClusterLike, root: Problem, pod: Obj) -> str:
    """Tell of a server that holds up its pod, because it is not declared as a sidecar."""
    if root.reason == Reason.OTHER_CONTAINERS and get(controller_of(pod), "kind") == "Job":
        return "a sidecar belongs under initContainers, with `restartPolicy: Always`"
    # An init container that opens no port may well be waiting for something.
    if root.reason == Reason.INIT_CONTAINER and root.values["goal"] == "finished":
        ports = list_open_ports(cluster, pod)
        containers = get(pod, "spec", "initContainers", default=())
        if ports and not any(map(is_sidecar, containers)):
            return "it is a server, so as a sidecar it needs its own `restartPolicy: Always`"
    return ""


def find_container_refusal(cluster: ClusterLike, root: Problem, pod: Obj) -> Obj | None:
    """Return the recorded cause of a container's exit, or of the failure of its probe or hook."""
    container, refusal = find_container(pod, root), root.values.get("refusal")
    if container is None:
        return None
    if check := root.values.get("probe"):
        if probe := container.get(f"{check}Probe"):
            command = expand_probe_command(probe, container)
        else:
            command = tuple(get(container, "lifecycle", str(check), "exec", "command", default=()))
        if command:
            refusal = find_refusal(cluster, pod, container["name"], command)
        elif root.reason != Reason.PROBE_ERROR and f"{check}Probe" in container:
            refusal = _find_probe_refusal(cluster, pod, container, str(check))
    elif root.reason == Reason.MOUNT:
        refusal = _find_volume_gap(cluster, pod, container, root.values.get("volume"))
    elif root.reason in EXITS or root.values.get("state") == "RunContainerError":
        # A pod that the kubelet has rejected or evicted did not end by itself.
        if not get(pod, "status", "reason"):
            refusal = find_refusal(cluster, pod, container["name"])
        if root.reason == Reason.INIT_CONTAINER:
            # It may be waiting for a file that nothing writes here.
            refusal = refusal or find_gap(cluster, pod, container["name"])
    return refusal if isinstance(refusal, Obj) else None


def _find_probe_refusal(cluster: ClusterLike, pod: Obj, container: Obj, kind: str) -> Obj | None:
    """Return why a probe that connects to a port fails, if the server or the runtime knows."""
    name, port = container["name"], _get_probed_port(container, kind)
    gap, refusal = find_gap(cluster, pod, name), None
    if (action := container[f"{kind}Probe"].get("httpGet")) and isinstance(port, int):
        refusal = find_refusal(cluster, pod, name, get_request_key(port, action.get("path", "")))
    return choose_probe_cause(refusal, gap, has_ports=bool(list_open_ports(cluster, pod)))


def _find_volume_gap(cluster: ClusterLike, pod: Obj, container: Obj, name: object) -> Obj | None:
    """Return the gap behind a volume that a real node may be able to mount."""
    volumes = get(pod, "spec", "volumes", default=())
    volume = next((one for one in volumes if one["name"] == name), None)
    if volume is None or cluster.imported is not None:
        return None
    if (kind := get_volume_type(volume)) not in SUPPORTED_TYPES:
        return build_gap(Cause.UNKNOWN_STORAGE, kind, container=container["name"])
    if (source := volume.get("hostPath")) is None:
        return None
    path, is_special = source["path"], source.get("type") in ("Socket", "CharDevice", "BlockDevice")
    if not (is_special or is_node_file(path)):
        return None
    return build_gap(Cause.UNKNOWN_NODE_FILE, path, container=container["name"])


def describe_limit(problems: Problems, root: Problem) -> str:
    """Say what kubelab does not know or simulate, if a pod's problem may rest on that."""
    pod = find_subject(problems.stored.moment, root.subject) if root.subject.kind == "Pod" else None
    refusal = find_container_refusal(problems.cluster, root, pod) if pod else None
    return describe_refusal(refusal) if refusal and is_limit(refusal) else ""


def find_source(cluster: ClusterLike, root: Problem, pod: Obj) -> str:
    """Return where a real cluster shows the error of a container: a key of `SOURCES`."""
    if "probe" in root.values or root.reason == Reason.CANNOT_START:
        return "events"
    container = find_container(pod, root) or Obj()
    _, has_not_started = read_exit_message(cluster, pod, container.get("name", ""))
    if has_not_started:
        return "no log"
    is_killed = root.values.get("exit_reason") == "OOMKilled"
    return "status" if is_killed or root.values.get("exit_code") == 0 else "log"


def _iter_redirects(cluster: ClusterLike, pod: Obj, container: Obj, kind: object) -> Iterator[str]:
    kubelet = cluster.world.components.get(f"kubelet/{get(pod, 'spec', 'nodeName')}")
    key = (get(pod, "metadata", "uid"), container["name"], kind)
    probe = kubelet.prober.probes.get(key) if kubelet else None
    if probe and probe.target and probe.target.location:
        url = mask_secrets(cluster, pod, probe.target.location, container["image"])
        yield f"the server redirects the probe to {url}, and the kubelet follows"


def _iter_unreachable_probes(
    cluster: ClusterLike, pod: Obj, container: Obj, root: Problem
) -> Iterator[str]:
    probe = container[f"{root.values['probe']}Probe"]
    action = probe.get("httpGet") or probe.get("tcpSocket") or Obj()
    if action.get("host") in ("127.0.0.1", "localhost") and not get(pod, "spec", "hostNetwork"):
        yield f"the kubelet sends the probe, so its host {action['host']} is the node, not the pod"
    elif port := find_target_port(Obj(targetPort=action["port"]), pod) if action else None:
        yield from iter_loopback_servers(cluster, pod, port, "the kubelet's probe")


def find_container(pod: Obj, problem: Problem) -> Obj | None:
    """Return the container that a problem is about, or else the first that is not ready."""
    name = problem.values.get("container")
    for status in () if name else list_container_statuses(pod):
        if not status.get("ready") and get(status, "state", "terminated", "exitCode") != 0:
            name = name or status["name"]
    return get_container(pod, name) or None


def format_command(cluster: ClusterLike, pod: Obj, container: Obj) -> str:
    """Return a container's command line, or "" if it is hidden or a public image's default."""
    runtime = cluster.world.components.get(f"runtime/{get(pod, 'spec', 'nodeName')}")
    image = runtime.images.get(container["image"]) if runtime else None
    custom = image.custom if image else None
    command, args = (tuple(container.get(field) or ()) for field in ("command", "args"))
    if not (command or args or custom):
        return ""
    record = get_record(container["image"], custom)
    line = _join_command(cluster, pod, record.get_argv(command, args))
    has_unknown_start = not command and not record.knows_command and record.contents == "unknown"
    return f"<entrypoint> {line}" if line and has_unknown_start else line


def _join_command(cluster: ClusterLike, pod: Obj, words: Sequence[str]) -> str:
    if any(map(is_mark, words)):
        return ""
    masked = (mask_secrets(cluster, pod, word) for word in words)
    return shorten_note(shlex.join(masked), MAX_COMMAND_LENGTH)


def _describe_probe(cluster: ClusterLike, pod: Obj, container: Obj, kind: str) -> str:
    probe, text = container[f"{kind}Probe"], f"the {kind} probe"
    delay = probe.get("initialDelaySeconds", 0)
    if kind != "readiness":
        # An app that starts slowly is killed if this is too short.
        text += f" starts after {delay} s and"
    if action := probe.get("httpGet"):
        path = mask_secrets(cluster, pod, action.get("path", "/"), container["image"])
        text += f" requests {path} on port {action['port']}"
    elif action := probe.get("tcpSocket") or probe.get("grpc"):
        text += f" connects to port {action['port']}"
    else:
        command = _join_command(cluster, pod, get(probe, "exec", "command") or ())
        return f"{text} runs “{command}”" if command else f"{text} runs a command"
    port = _get_probed_port(container, kind)
    if port != action["port"]:
        text += f" ({port})"
    ports = name_missed_ports(cluster, pod, container, kind)
    return f"{text}, and the pod listens on {ports}" if ports else text


def _get_probed_port(container: Obj, kind: str) -> object:
    probe = container.get(f"{kind}Probe") or Obj()
    port = get(probe.get("httpGet") or probe.get("tcpSocket") or probe.get("grpc"), "port")
    named = (one for one in container.get("ports") or () if port and one.get("name") == port)
    return next((one["containerPort"] for one in named), port)


def name_missed_ports(cluster: ClusterLike, pod: Obj, container: Obj, kind: str) -> str:
    """Name the ports that a pod listens on, if a container's probe misses them all."""
    statuses = [one for one in list_container_statuses(pod) if one["name"] == container["name"]]
    is_running = any(get(one, "state", "running") for one in statuses)
    # The API server's port is served outside its pod, so the kernel does not list it there.
    is_listed = is_running and not get_pod_component(pod).startswith("apiserver")
    port, ports = _get_probed_port(container, kind), list_open_ports(cluster, pod)
    is_missed = is_listed and port and ports is not None and ("TCP", port) not in ports
    return name_open_ports(cluster, pod) if is_missed else ""


def list_open_ports(cluster: ClusterLike, pod: Obj) -> list[tuple[str, int]] | None:
    """Return the protocols and ports that a pod listens on, or None if that is unknown."""
    kernel = cluster.world.components.get(f"kernel/{get(pod, 'spec', 'nodeName')}")
    if kernel is None or cluster.imported is not None:
        return None
    return sorted({key[1:] for key, one in kernel.listeners.items() if one.pod == key_of(pod)})


def name_open_ports(cluster: ClusterLike, pod: Obj) -> str:
    """Name the ports that a pod listens on, or return "" if that is unknown."""
    ports = list_open_ports(cluster, pod)
    if ports is None:
        return ""
    names = [f"{port or 'any port'}/{protocol}" for protocol, port in ports]
    return join_names(names, MAX_NAMES, empty="no port")


def list_default_requests(pod: Obj) -> list[str]:
    """Tell of the requests that are not in the pod's manifest."""
    # Admission lists the defaults that it has added, as in "cpu request for container web".
    added = get(pod, "metadata", "annotations", LIMIT_RANGER, default="").partition(": ")[2]
    requests = [one for one in added.split("; ") if " request for " in one]
    return [f"a LimitRange set the {join_names(requests)}"] if requests else []


def list_outdated(stored: Stored, pod: Obj) -> list[str]:
    """Tell of a failing pod that its StatefulSet does not replace after a correction."""
    reference = controller_of(pod)
    if reference is None or reference["kind"] != "StatefulSet" or not is_active(pod):
        return []
    subject = Subject("StatefulSet", f"{namespace_of(pod)}/{reference['name']}")
    owner = find_subject(stored.moment, subject)
    if owner is None or not is_rolling_out(owner):
        return []
    if labels_of(pod).get("controller-revision-hash") == get(owner, "status", "updateRevision"):
        return []
    return [f"{name_of(pod)} has an earlier template; delete it to get the current one"]


def find_last_denial(cluster: ClusterLike, user: str, until: int) -> Event | None:
    """Return the latest request of a user that authorization has refused."""
    number = index_of(cluster, "denials", _get_denied_user).find_last(user, until)
    return cluster.trace[number - 1] if number else None


def list_last_denials(cluster: ClusterLike, until: int) -> list[Event]:
    """Return that request for each user who has been refused."""
    users = index_of(cluster, "denials", _get_denied_user).ids
    return list(filter(None, (find_last_denial(cluster, user, until) for user in users)))


def _get_denied_user(event: Event) -> str:
    is_denied = event.detail.get("refused_in") == Stage.AUTHORIZATION
    return str(event.detail.get("user", "")) if is_denied else ""
