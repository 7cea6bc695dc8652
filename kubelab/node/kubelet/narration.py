"""Narration for the kubelet.

`DECISIONS` describes decisions that the kubelet can make during any event, the most important
first. If it made none, `CALLS` describes a response from the container runtime, and `KUBELET`
describes all other events.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.client import narration
from kubelab.sim.kernel import Event
from kubelab.sim.templates import Outcomes, Table, choose_sentence, join_object_names
from kubelab.sim.templates import tell as from_table

DECISIONS: Outcomes = {
    "call_failed": "{who} gets an error from the container runtime for pod {pod}: {error:…}.",
    "killing": (
        "{who} restarts container {container} in pod {pod} because its {probe} probe failed "
        "{in_a_row:time} in a row."
    ),
    "unready": (
        "{who} marks pod {pod} as not ready because the readiness probe for container "
        "{container} failed {in_a_row:time} in a row."
    ),
    "ready": (
        "{who} marks pod {pod} as ready because the {probe} probe for container {container} "
        "succeeded."
    ),
    "passed": "{who} records that the {probe} probe for container {container} succeeded.",
    "still_unready": (
        "{who} finds that the {probe} probe for container {container} is still failing."
    ),
    "still_failing": (
        "{who} records a failed {probe} probe for container {container} in pod {pod} "
        "(failure {in_a_row} of {threshold})."
    ),
    "still_passing": (
        "{who} records another successful {probe} probe for container {container} in pod {pod}."
    ),
    "evicts": "{who} evicts pod {pod} because the node is low on {short_of}.",
    "unreadable": "{who} cannot use the manifest {unreadable}: {manifest_error:…}.",
    "manifest": "{who} terminates pod {pod} because its manifest was {manifest_change}.",
    "ends": "{who} terminates pod {pod} because {ends}.",
    "waits_for": (
        "{who} delays starting pod {pod} because its volumes are not ready yet ({waits_for})."
    ),
    "waits_seconds": (
        "{who} waits {left} s before restarting container {container} in pod {pod} because "
        "it is in CrashLoopBackOff."
    ),
    "image_back_off": (
        "{who} waits {left} s before pulling {image} again because pod {pod} is in "
        "ImagePullBackOff."
    ),
    "pull_backs_off": (
        "{who} checks whether the image for container {starts} in pod {pod} is on the node; it "
        "cannot pull the image before its back-off expires."
    ),
    "restarts": "{who} restarts container {starts} in pod {pod} because it exited.",
    "starts": "{who} prepares to start container {starts} in pod {pod} because {ready_for_start}.",
    "sandboxes": "{who} asks the container runtime to create a sandbox for pod {pod}.",
    "registers": "{who} starts and registers its node with the API server.",
    "does": "{who} {does}.",
    "accepts": (
        "{who} sees through its watch that pod {pod} is bound to its node; the pod is {phase}."
    ),
    "node_ready": "{who} reports that its node is Ready.",
    "reported": "{who} reports that its node is NotReady.",
}

# Templates for a response from the container runtime, by CRI call.
CALLS: Outcomes = {
    "run_pod_sandbox": (
        "{who} learns that the sandbox for pod {pod} was created with IP address {ip}."
    ),
    "pod_sandbox_status": "{who} confirms that the sandbox for pod {pod} is ready.",
    "refreshes": (
        "{who} asks the container runtime to pull {image} again because imagePullPolicy is Always."
    ),
    "pulls": (
        "{who} asks the container runtime to pull {image} because the image is not on the node yet."
    ),
    "reason": "{who} cannot use image {image}: {message:…}.",
    "has": "{who} skips pulling {image} because the image is already on the node.",
    "image_status": "{who} confirms that the image for pod {pod} is on the node.",
    "pull_image": "{who} learns that {image} has been pulled.",
    "create_container": (
        "{who} asks the container runtime to start a newly created container in pod {pod}."
    ),
    "ends_at_once": (
        "{who} learns that a container in pod {pod} exited immediately after starting ({ended_as})."
    ),
    "runs": "{who} learns that a container in pod {pod} has started; the pod is {phase}.",
    "started": "{who} learns that a container in pod {pod} has started.",
    "stop_container": "{who} learns that a container in pod {pod} has stopped.",
    "stop_pod_sandbox": (
        "{who} learns that the sandbox for pod {pod} has stopped; the pod is {phase}."
    ),
    "stopped": "{who} learns that the sandbox for pod {pod} has stopped.",
    "remove_container": "{who} learns that an old container has been removed.",
    "remove_image": "{who} learns that an unused image has been removed.",
    "commanded": "{who} learns that a command in a container has finished.",
    "attach": "{who} learns that the process a client was attached to has exited.",
    "": "{who} learns that the container runtime has finished cleaning up.",
}

KUBELET: Table = {
    "answered": {"": "{who} receives the response to a request that it sent to a container."},
    "attach_to": {
        "": "{who} attaches a client to container {container} in pod {pod}.",
    },
    "changed": {
        "gone": (
            "{who} learns from the container runtime that a container in a deleted pod has exited."
        ),
        "": "{who} learns from the container runtime that a container in pod {pod} has exited.",
    },
    "container_logs": {"": "{who} returns the logs of container {container} in pod {pod}."},
    "end_critical": {
        "": (
            "{who} terminates the critical pods because the shutdown grace period for regular pods "
            "has ended."
        )
    },
    "exec_in": {
        "": "{who} runs a command in container {container} in pod {pod}, as {by} requested.",
    },
    "exec_output": {"": "{who} returns {bytes:byte} of output from a command."},
    "received": {"": "{who} responds to a request on port {port}."},
    "file_changed": {"": "{who} detects that {file} has changed."},
    "follow": {
        "lines": "{who} streams {lines:new log line} to a client.",
        "": "{who} stops streaming a log because no client is reading it.",
    },
    "forward_connect": {"": "{who} connects to port {port} inside pod {pod}."},
    "forward_ports": {"": "{who} sets up port forwarding to pod {pod}."},
    "hook_over": {"": "{who} resumes syncing pod {pod} now that its lifecycle hook has finished."},
    "page": {"": "{who} serves a request for {path}."},
    "port_forward": {"": "{who} forwards a request to port {port} in pod {pod}."},
    "probe": {
        "skipped": (
            "{who} skips the {probe} probe for container {container} in pod {pod} because "
            "{skipped}."
        ),
        "": "{who} runs the {probe} probe for container {container} in pod {pod}.",
    },
    "probe_timeout": {
        "": "{who} times out waiting for the {probe} probe for container {container}.",
    },
    "refetch": {
        "": (
            "{who} refreshes the ConfigMaps and Secrets that pod {pod} uses, in case they have "
            "changed."
        )
    },
    "reflect": {"": "{who} retries creating the mirror pod for a static pod."},
    "register": {"": "{who} retries registering its node."},
    "relist": {
        "pods": "{who} relists the containers of {pods} to detect state changes.",
        "": "{who} relists containers after one exited, but its pod is already gone.",
    },
    "renew_lease": {"": "{who} renews its Lease, which is the node's heartbeat."},
    "renew_tokens": {
        "": (
            "{who} requests new service account tokens for pod {pod} because the current ones "
            "expire "
            "soon."
        )
    },
    "report_node": {
        "short_of": "{who} detects that its node is low on {short_of}.",
        "": "{who} checks its node's status and finds no changes.",
    },
    "resume": {"": "{who} resumes syncing its pods because the container runtime is back."},
    "runtime_back": {"": "{who} reconnects to the container runtime."},
    "runtime_gone": {"": "{who} loses its connection to the container runtime."},
    "shut_down": {
        "": (
            "{who} terminates its pods because the node will shut down in "
            "{shuts_down_in_seconds} s."
        )
    },
    "start": {"error": "{who} cannot start: {error:…}."},
    "stream_closed": {"": "{who} closes a stream because the client disconnected."},
    "stream_input": {"": "{who} forwards {bytes:byte} from a client to a container."},
    "usage": {"": "{who} reports the CPU and memory usage of {pods:pod}."},
    "wake": {"": "{who} syncs pod {pod} again after a delay."},
    "worker_retry": {"": "{who} retries a failed request for pod {pod}."},
}

# Templates for the component that stands in for the kubelets of all hollow nodes.
SHARED: Table = {
    "add_program": {"": "{who} can now run the image {image}."},
    "close_registry": {"": "{who} now need credentials to pull from {registry}."},
    "complete": {"": "The kubelet on {node} has taken over the node's pods."},
    "end": {
        "gone": "{who} delete pod {pod} now that its final status has been written.",
        "": "{who} report that the container in pod {pod} has exited.",
    },
    "make": {
        "node": (
            "The simulator gives {node} its own kubelet because the node is being inspected or "
            "changed."
        )
    },
    "needed": {
        "part": (
            "The simulator gives {node} its own kubelet because {sender} needs to reach the node."
        ),
        "": "{who} report the CPU and memory usage of {pods:pod}.",
    },
    "renew_leases": {"": "{who} renew their Leases, which are the nodes' heartbeats."},
    "report_nodes": {"": "{who} check whether the status of any node has changed."},
    "show": {
        "runs": "{who} report pod {pod} as Running because its container has started.",
        "": "{who} report that pod {pod} has IP address {ip} while its image is being pulled.",
    },
    "write": {"": "{who} retry a failed request."},
}

# Why a container can start now, by the step that came before.
START_REASONS = {
    "pod_sandbox_status": "the pod's sandbox is ready",
    "run_pod_sandbox": "the pod's sandbox is ready",
    "stop_container": "the old container has stopped",
    "start_container": "the previous container has started",
    "relist": "a container in the pod has exited",
    "retry": "its retry timer has fired",
}
RESOURCE_NAMES = {"pids": "process IDs", "ephemeral-storage": "disk space"}
SKIP_REASONS = {
    "startup": "the startup probe has not succeeded yet",
    "initial delay": "initialDelaySeconds has not elapsed yet",
}


def tell(event: Event) -> str:
    """Describe an event that a kubelet handled."""
    detail, values = event.detail, _derive_values(event)
    sentence = choose_sentence(DECISIONS, event, **values)
    if not sentence and event.verb == "cri_answered":
        sentence = choose_sentence(CALLS, event, **{str(detail.get("call")): True, **values})
    return (
        sentence or from_table(KUBELET, event, **values) or narration.describe_client_event(event)
    )


def describe_hollow_nodes_event(event: Event) -> str:
    """Describe an event that the shared component for hollow nodes handled."""
    detail = event.detail
    values = {"runs": detail.get("phase") == "Running", "who": "The kubelets"}
    sentence = from_table(SHARED, event, **values)
    if not sentence and (node := str(detail.get("path")).partition("/kube-node-lease/leases/")[2]):
        # A heartbeat belongs to its own kubelet, although one component simulates them all.
        event = event._replace(target=f"kubelet/{node}")
    return sentence or narration.describe_client_event(event)


def _derive_values(event: Event) -> dict[str, Any]:
    """Derive the extra conditions and placeholder values that the templates need."""
    detail = event.detail
    status = detail.get("status") or {}
    ready = "Ready" in status.get("true", ())
    kind, outcome = detail.get("probe"), detail.get("outcome")
    threshold_reached = bool(detail.get("changed")) and event.verb != "changed"
    call, left = str(detail.get("call")), detail.get("left_seconds") or detail.get("waits_seconds")
    does = detail.get("does")
    return {
        "manifest_error": detail.get("manifest_errors", {}).get(detail.get("unreadable")),
        "call_failed": "error" in detail and "call" in detail,
        "short_of": RESOURCE_NAMES.get(str(detail.get("short_of")), detail.get("short_of")),
        "phase": f"{status.get('phase')}{' and ready' if ready else ''}" if status else None,
        "ready": ready and outcome == "success" and threshold_reached,
        "killing": outcome == "failure" and threshold_reached and kind != "readiness",
        "unready": outcome == "failure" and threshold_reached,
        "passed": outcome == "success" and threshold_reached,
        "still_unready": outcome == "failure"
        and detail.get("in_a_row", 0) > detail.get("threshold", 0),
        "still_failing": outcome == "failure" and "in_a_row" in detail,
        "still_passing": outcome == "success",
        "skipped": SKIP_REASONS.get(str(detail.get("skipped"))),
        "left": f"{left:.0f}" if left is not None else None,
        "waits_for": join_object_names(detail["waits_for"]) if detail.get("waits_for") else None,
        "image_back_off": detail.get("reason") == "ImagePullBackOff",
        "restarts": event.verb == "relist" and detail.get("starts") in status.get("ended", ()),
        "ready_for_start": START_REASONS.get(call)
        or START_REASONS.get(str(detail.get("why")) if event.verb == "wake" else event.verb)
        or "it is next in line",
        "sandboxes": does == "makes a sandbox",
        "registers": does == "registers the node",
        "accepts": detail.get("arrives") and event.verb == "watched",
        "node_ready": detail.get("reported") and detail.get("ready"),
        "refreshes": detail.get("pulls") and detail.get("present"),
        "has": detail.get("present"),
        "ends_at_once": call == "start_container" and bool(status.get("ended")),
        "ended_as": next(iter(status.get("ended", {}).values()), None),
        "runs": call == "start_container" and status.get("phase") == "Running",
        "started": call == "start_container",
        "stopped": call == "stop_pod_sandbox",
        "commanded": call in ("exec", "exec_sync", "exec_stream"),
    }
