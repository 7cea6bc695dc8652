"""Decide the next action for a pod's containers: kill one, start one, or do nothing.

The decision is a pure function of the pod, the runtime's state and the probe results. Containers
that must be restarted are killed first. Init containers then run one at a time until each completes
or, for a sidecar, until it has started. Finally, regular containers start in manifest order.
In-place resizing is handled in `resize.py`.

Upstream: computePodActions in pkg/kubelet/kuberuntime/kuberuntime_manager.go, and
computeInitContainerActions in kuberuntime_container.go.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from kubelab.api.objects import NOTHING, Obj, get
from kubelab.node.runtime.cri.api import EXITED, RUNNING, ContainerStatus

KILL, START, END = "kill", "start", "end"


class ContainerAction(NamedTuple):
    """An action on a container. `why` is the message for the Killing Event.

    END means that no container would be left running, so the whole pod is terminated.
    """

    kind: str
    name: str
    why: str = ""
    cause: str = ""


def init_containers(pod: Obj) -> list[Obj]:
    """Return a pod's init containers, including sidecars."""
    return pod["spec"].get("initContainers") or NOTHING


def get_regular_containers(pod: Obj) -> list[Obj]:
    """Return a pod's regular containers."""
    return pod["spec"].get("containers") or NOTHING


def get_ephemeral_containers(pod: Obj) -> list[Obj]:
    """Return the ephemeral containers that were added to a pod for debugging."""
    return pod["spec"].get("ephemeralContainers") or NOTHING


def is_sidecar(container: Obj) -> bool:
    """Check whether an init container is a sidecar."""
    return container.get("restartPolicy") == "Always"


def find_container(pod: Obj, name: str) -> tuple[Obj, str] | None:
    """Return a container's spec and its field path for Events, or None."""
    for container in init_containers(pod):
        if container["name"] == name:
            return container, f"spec.initContainers{{{name}}}"
    for container in get_regular_containers(pod):
        if container["name"] == name:
            return container, f"spec.containers{{{name}}}"
    for container in get_ephemeral_containers(pod):
        if container["name"] == name:
            return container, f"spec.ephemeralContainers{{{name}}}"
    return None


def restart_policy(pod: Obj, container: Obj) -> str:
    """Return a container's restart policy, which defaults to the pod's."""
    return str(
        container.get("restartPolicy") or get(pod, "spec", "restartPolicy", default="Always")
    )


def match_restart_rule(container: Obj, exit_code: int) -> str:
    """Return the action of the first restart rule that matches an exit code, or an empty string."""
    for rule in get(container, "restartPolicyRules", default=NOTHING):
        codes = get(rule, "exitCodes", "values", default=NOTHING)
        wanted = get(rule, "exitCodes", "operator", default="In") == "In"
        if (exit_code in codes) is wanted:
            return str(rule["action"])
    return ""


def should_restart(pod: Obj, container: Obj, exit_code: int, *, init: bool = False) -> bool:
    """Check whether a container should be restarted after exiting with the given code."""
    if match_restart_rule(container, exit_code):
        return True
    policy = restart_policy(pod, container)
    if policy == "Always" and not (init and not is_sidecar(container)):
        return True
    return policy != "Never" and exit_code != 0


class PodState(NamedTuple):
    """The inputs to `next_action`. The mappings are keyed by container name."""

    pod: Obj
    newest: Mapping[str, ContainerStatus]
    sandbox_id: str
    started: Mapping[str, bool]
    failing: Mapping[str, str]
    skipped: Mapping[str, None]

    def find_current_container(self, name: str) -> ContainerStatus | None:
        """Return the newest container with a name, if it belongs to the current sandbox."""
        record = self.newest.get(name)
        return record if record is not None and record.sandbox_id == self.sandbox_id else None


def next_action(state: PodState) -> ContainerAction | None:
    """Return the next action, or None if there is nothing to do but wait."""
    kill = _get_probe_failure_action(state)
    if kill is not None:
        return kill
    for container in get_ephemeral_containers(state.pod):
        # Ephemeral containers are never restarted.
        if container["name"] not in state.newest and container["name"] not in state.skipped:
            return ContainerAction(START, container["name"])
    has_started = any(
        state.find_current_container(item["name"]) for item in get_regular_containers(state.pod)
    )
    action, done = _next_init_action(state, has_started)
    if action is not None or not done:
        return action
    for container in get_regular_containers(state.pod):
        name = container["name"]
        record = state.find_current_container(name)
        if name in state.skipped or (record is not None and record.state == RUNNING):
            continue
        if record is None:
            # Containers that completed in a previous sandbox are not run again.
            record = state.newest.get(name)
            if record is None or should_restart(state.pod, container, record.exit_code):
                return ContainerAction(START, name)
        elif record.state != EXITED or should_restart(state.pod, container, record.exit_code):
            return ContainerAction(START, name)
    return None


def _get_probe_failure_action(state: PodState) -> ContainerAction | None:
    """Return an action for a running container that has failed its liveness or startup probe."""
    before = [item["name"] for item in init_containers(state.pod)]
    for container in [*init_containers(state.pod), *get_regular_containers(state.pod)]:
        name = container["name"]
        record = state.find_current_container(name)
        if record is None or record.state != RUNNING or name in state.skipped:
            continue
        failing = state.failing.get(name)
        if failing and name in before:
            return ContainerAction(
                KILL, name, f"Init container {name} failed {failing} probe", failing
            )
        if failing:
            why = f"Container {name} failed {failing} probe"
            if restart_policy(state.pod, container) != "Never":
                return ContainerAction(KILL, name, f"{why}, will be restarted", failing)
            others_run = any(
                _will_run(state, item)
                for item in get_regular_containers(state.pod)
                if item["name"] != name
            )
            return ContainerAction(KILL if others_run else END, name, why, failing)
    return None


def _will_run(state: PodState, container: Obj) -> bool:
    """Check whether a regular container is running or will be started."""
    record = state.find_current_container(container["name"])
    return (
        record is None
        or record.state != EXITED
        or should_restart(state.pod, container, record.exit_code)
    )


def get_image_change_action(state: PodState) -> ContainerAction | None:
    """Return an action that kills a running container whose image has changed in the spec.

    The container is restarted regardless of its restart policy.
    """
    for container in [*init_containers(state.pod), *get_regular_containers(state.pod)]:
        name = container["name"]
        record = state.find_current_container(name)
        if record is None or record.state != RUNNING or name in state.skipped:
            continue
        if record.asked_image == container["image"]:
            continue
        if container in get_regular_containers(state.pod):
            why = f"Container {name} definition changed, will be restarted"
            return ContainerAction(KILL, name, why, "definition")
        if is_sidecar(container) and state.started.get(name, False):
            return ContainerAction(
                KILL, name, f"Init container {name} definition changed", "definition"
            )
    return None


def _next_init_action(state: PodState, has_started: bool) -> tuple[ContainerAction | None, bool]:
    """Return the next action for the init containers, and whether regular containers can start.

    The last init container that was started determines the pod's progress; among the earlier ones,
    only sidecars matter. Once initialization has moved past a sidecar, its backoff does not block
    other containers.
    """
    wanted, done = _init_containers_to_start(state, has_started)
    for container in wanted:
        if container["name"] not in state.skipped:
            return ContainerAction(START, container["name"]), False
        if not is_sidecar(container):
            return None, False
    return None, done


def _init_containers_to_start(state: PodState, has_started: bool) -> tuple[list[Obj], bool]:
    """Return the init containers to start, in order, and whether the pod is initialized."""
    items = init_containers(state.pod)
    wanted: list[int] = []
    passed = done = has_started or not items
    for index in range(len(items) - 1, -1, -1):
        container = items[index]
        record, sidecar = state.find_current_container(container["name"]), is_sidecar(container)
        if record is None or (passed and not sidecar):
            if passed and sidecar:
                wanted.append(index)
            continue
        if record.state == RUNNING:
            complete = sidecar and state.started.get(container["name"], False)
        elif record.state == EXITED and record.exit_code == 0 and not sidecar:
            complete = True
        elif sidecar or should_restart(state.pod, container, record.exit_code, init=True):
            wanted.append(index)
            complete = False
        else:
            return [], False
        if complete and index == len(items) - 1:
            done = True
        elif complete and not passed:
            wanted.append(index + 1)
        passed = True
    if not passed:
        wanted.append(0)
    return [items[index] for index in sorted(wanted)], done


def is_finished(state: PodState) -> bool:
    """Check whether all regular containers have finished, or an init container has failed for
    good.
    """
    if _has_init_failed(state):
        return True
    for container in get_regular_containers(state.pod):
        record = state.newest.get(container["name"])
        if record is None or record.state != EXITED:
            return False
        if should_restart(state.pod, container, record.exit_code):
            return False
    return bool(get_regular_containers(state.pod))


def _has_init_failed(state: PodState) -> bool:
    for container in init_containers(state.pod):
        record = state.newest.get(container["name"])
        ended = record is not None and record.state == EXITED and record.exit_code != 0
        if ended and not is_sidecar(container) and record is not None:
            if not should_restart(state.pod, container, record.exit_code, init=True):
                return True
    return False
