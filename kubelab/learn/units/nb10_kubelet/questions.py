"""Questions for notebook 10: what the kubelet does between binding and running a pod."""

from __future__ import annotations

import base64
from collections.abc import Iterator
from typing import Any

from kubelab.api.objects import get, uid_of
from kubelab.cluster import Cluster
from kubelab.learn import traces, worlds
from kubelab.learn.catalog import ELSE
from kubelab.learn.worlds import KubectlError
from kubelab.sim.kernel import Event

APP = worlds.build_pod(
    "app",
    {"app": "app"},
    env={},
    volumeMounts=[{"name": "db", "mountPath": "/etc/db"}],
    spec={"volumes": [{"name": "db", "secret": {"secretName": "db"}}]},
)
APP["spec"]["containers"][0]["env"] = [
    {"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": "db", "key": "password"}}}
]


def build_secret(password: str, name: str = "db") -> dict[str, Any]:
    """Return a Secret with one key."""
    return {
        "apiVersion": "v1",
        "kind": "Secret",
        "metadata": {"name": name},
        "stringData": {"password": password},
    }


def iter_pod_events(c: Cluster, name: str, *verbs: str) -> Iterator[Event]:
    """Yield the kubelet and runtime events for the latest pod with a name."""
    write_events = traces.list_etcd_writes(c, 0, f"/registry/pods/default/{name}", "create")
    for event in traces.iter_events_after(c, write_events[-1].id if write_events else len(c.trace)):
        if event.verb in verbs and event.detail.get("pod") == f"default/{name}":
            yield event


def answer_pod_arrival(c: Cluster) -> str | None:
    """Determine how the kubelet learned about the pod `app`."""
    event = next(iter_pod_events(c, "app", "watched"), None)
    if event is None:
        return None
    return "watch" if event.actor.startswith("apiserver") else "called"


def explain_pod_arrival(c: Cluster) -> str:
    """Describe the event that delivered the pod to the kubelet."""
    event = next(iter_pod_events(c, "app", "watched"))
    bound = traces.list_ancestors(c, event.id)
    took = traces.get_seconds_between(c, bound[-1], event.id) * 1000
    return (
        f"{c.tell(event.id)} That was {took:.0f} ms after you applied the pod, and nothing was "
        "running yet."
    )


def find_binding_write(c: Cluster) -> tuple[int, ...]:
    """Find the write of the binding."""
    event = next(iter_pod_events(c, "app", "watched"), None)
    if event is None:
        return ()
    return tuple(n for n in traces.list_ancestors(c, event.id) if c.trace[n - 1].verb == "txn")[:1]


def stage_waiting(seed: int) -> Cluster:
    """Apply the pod without its Secret."""
    c = worlds.build_cluster(3, seed)
    c.apply(APP)
    c.run(40)
    return c


def stage_running(seed: int) -> Cluster:
    """Create the missing Secret so that the pod can start."""
    c = stage_waiting(seed)
    c.apply(build_secret("one"))
    c.run(130)
    return c


def find_secret_wait(c: Cluster) -> tuple[int, int, int]:
    """Return the number of failed Secret reads, the Secret's creation and the container's start.

    The last two are event IDs, or 0 if the event has not happened.
    """
    asked = [
        event for event in iter_pod_events(c, "app", "response") if event.detail.get("code") == 404
    ]
    write_events = traces.list_etcd_writes(c, 0, "/registry/pods/default/app", "create")
    since = write_events[-1].id if write_events else len(c.trace)
    came = traces.list_etcd_writes(c, since, "/registry/secrets/default/db", "create")
    started = next(iter_pod_events(c, "app", "start_container"), None)
    return len(asked), came[0].id if came else 0, started.id if started else 0


def answer_missing_secret(c: Cluster) -> str | None:
    """Determine what happened to the pod whose Secret was created late."""
    _, came, started = find_secret_wait(c)
    if not came or not started or worlds.find_object(c, "Pod", "app") is None:
        return None
    return "same" if came < started else "restart"


def explain_missing_secret(c: Cluster) -> str:
    """Report how soon the container started after the Secret was created."""
    _, came, started = find_secret_wait(c)
    if started < came:
        return (
            "The container started without the Secret, because its manifest marks the Secret as "
            "optional."
        )
    pod = worlds.find_object(c, "Pod", "app")
    return (
        "The container "
        f"started {traces.get_seconds_between(c, came, started):.0f} s after the Secret was "
        "created, "
        "in "
        f"the same pod (UID {uid_of(pod)[:8]}…)."
    )


def find_missing_secret_cause(c: Cluster) -> tuple[int, ...]:
    """Find the write that created the Secret."""
    return (find_secret_wait(c)[1],)


def answer_startup_order(c: Cluster) -> str | None:
    """Determine whether the pod `app` got its IP address or its image first."""
    first = next(iter_pod_events(c, "app", "run_pod_sandbox", "pull_image"), None)
    last = next(iter_pod_events(c, "app", "start_container"), None)
    if first is None or last is None:
        return None
    return "address" if first.verb == "run_pod_sandbox" else "image"


def explain_startup_order(c: Cluster) -> str:
    """Report the runtime calls in order."""
    calls = ("run_pod_sandbox", "create_container", "start_container")
    result = list(iter_pod_events(c, "app", *calls))
    address = result[0].detail.get("ip")
    order = " → ".join(
        "".join(word.capitalize() for word in event.verb.split("_")) for event in result[:3]
    )
    return (
        f"The calls were {order}. RunPodSandbox gave the pod its IP address, {address}, "
        "before any container existed."
    )


def find_sandbox_call(c: Cluster) -> tuple[int, ...]:
    """Find the call that created the sandbox."""
    return tuple(event.id for event in iter_pod_events(c, "app", "run_pod_sandbox"))[:1]


def answer_rotation(c: Cluster) -> str | None:
    """Determine what a running container sees after its Secret changes."""
    changes = traces.list_etcd_writes(c, 0, "/registry/secrets/default/db", "update")
    started = next(iter_pod_events(c, "app", "start_container"), None)
    if not changes or started is None or changes[-1].id < started.id:
        return None
    if traces.get_seconds_between(c, changes[-1].id, len(c.trace)) < 100:
        return None
    file, env = read_container_values(c)
    now = get_password(c)
    if again(c):
        return ELSE
    return "file" if file == now != env else "neither" if now not in (file, env) else ELSE


def get_password(c: Cluster) -> str:
    """Return the password that is stored in the Secret."""
    contents = get(worlds.find_object(c, "Secret", "db"), "data", "password", default="")
    return base64.b64decode(contents).decode("utf-8", "replace")


def again(c: Cluster) -> int:
    """Return the container's restart count."""
    return int(
        worlds.find_object(c, "Pod", "app")["status"]["containerStatuses"][0]["restartCount"]
    )


def read_container_values(c: Cluster) -> tuple[str, str]:
    """Read the password from the container's file and environment, on a fork."""
    # Exec does not work on a node whose kubelet is stopped.
    event, changed = (
        _find_stopped_kubelet(c)[0],
        traces.list_etcd_writes(c, 0, "/registry/secrets/default/db")[-1].id,
    )
    twin = traces.fork_at(c, event - 1) if event > changed else c.fork()
    messages = []
    for command in ("cat /etc/db/password", "printenv PASSWORD"):
        try:
            messages.append(twin.kubectl(f"exec app -- {command}").strip())
        except KubectlError:
            messages.append("")
    return messages[0], messages[1]


def explain_rotation(c: Cluster) -> str:
    """Report the values of the file, the variable and the Secret."""
    file, env = read_container_values(c)
    count = again(c)
    times = "was not restarted" if not count else f"was restarted (restart count {count})"
    return (
        f"The file contains {file!r}, the environment variable is {env!r}, and the Secret now "
        f"has {get_password(c)!r}. The container {times}."
    )


def find_rotation_cause(c: Cluster) -> tuple[int, ...]:
    """Find the kubelet's next fetch of the Secret."""
    changes = traces.list_etcd_writes(c, 0, "/registry/secrets/default/db", "update")
    event = traces.find_first(
        c, changes[-1].id, lambda e: e.verb == "refetch" and e.detail.get("pod") == "default/app"
    )
    return (event.id,) if event is not None else ()


def stage_rotation(seed: int) -> Cluster:
    """Change the Secret while the app is running."""
    c = stage_running(seed)
    c.apply(build_secret("two"))
    c.run(120)
    return c


def answer_not_ready_delay(c: Cluster) -> str | None:
    """Determine how long a node took to become NotReady after its kubelet stopped."""
    took = measure_not_ready_delay(c)
    if took is None:
        return None
    return "fifty" if 40 <= took <= 55.5 else ELSE


def measure_not_ready_delay(c: Cluster) -> float | None:
    """Return the seconds from a kubelet's stop until its node's status became Unknown."""
    event, node = _find_stopped_kubelet(c)
    if not event:
        return None
    for write in traces.list_writes(c, event, "Node"):
        if write.detail.get("name") == node and write.actor == "controller-manager":
            return traces.get_seconds_between(c, event, write.id)
    return None


def find_not_ready_delay_cause(c: Cluster) -> tuple[int, ...]:
    """Find the node controller's check that found the heartbeat too old."""
    event, node = _find_stopped_kubelet(c)
    late = [
        write.id for write in traces.list_writes(c, event, "Node") if write.detail["name"] == node
    ]
    return traces.find_nearest(c, late[0], "sync") if late else ()


def _find_stopped_kubelet(c: Cluster) -> tuple[int, str]:
    event = traces.find_last(
        c,
        lambda e: (
            e.target == "faults"
            and e.verb == "halt"
            and any(str(name).startswith("kubelet/") for name in e.detail.get("stopped", ()))
        ),
    )
    names = c.trace[event - 1].detail["stopped"] if event else ("kubelet/",)
    return event, next(n for n in names if n.startswith("kubelet/")).partition("/")[2]


def explain_not_ready_delay(c: Cluster) -> str:
    """Report the delay and the age of the last heartbeat."""
    event, node = _find_stopped_kubelet(c)
    lease = traces.find_last(c, lambda e: e.id < event and _is_lease_renewal(e, node))
    gap = traces.get_seconds_between(c, lease, event) if lease else 0
    return (
        f"The last heartbeat from {node} was {gap:.1f} s old when its kubelet stopped. The "
        f"node controller set the Ready condition to Unknown {measure_not_ready_delay(c):.1f} s "
        "after the "
        "stop, because it allows 50 s without a heartbeat."
    )


def _is_lease_renewal(event: Event, node: str) -> bool:
    return event.actor == f"kubelet/{node}" and event.detail.get("kind") == "Lease"


def stage_not_ready_delay(seed: int) -> Cluster:
    """Stop the kubelet on the app's node."""
    c = stage_running(seed)
    c.faults.stop(f"kubelet/{get(worlds.find_object(c, 'Pod', 'app'), 'spec', 'nodeName')}")
    c.run(90)
    return c


def answer_stale_status(c: Cluster) -> str | None:
    """Determine what kubectl shows for app once its silent node is NotReady."""
    if measure_not_ready_delay(c) is None:
        return None
    pod = worlds.find_object(c, "Pod", "app")
    is_there = pod and get(pod, "spec", "nodeName") == _find_stopped_kubelet(c)[1]
    return "running" if is_there and worlds.get_pod_status(pod) == "Running" else ELSE


def explain_stale_status(c: Cluster) -> str:
    """Report how long the kubelet has been silent, and the pod's status."""
    event, node = _find_stopped_kubelet(c)
    pod = worlds.find_object(c, "Pod", "app")
    status = f"is listed as {worlds.get_pod_status(pod)}" if pod else "does not exist"
    seconds = traces.get_seconds_between(c, event, len(c.trace))
    return f"{seconds:.0f} s after the kubelet on {node} stopped, app {status}."


__all__ = ["APP", "build_secret"]
