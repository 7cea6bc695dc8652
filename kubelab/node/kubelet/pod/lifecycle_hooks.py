"""Lifecycle hooks, which run after a container starts or before it stops.

A hook is a command in the container, a request to it, or a sleep. The worker's reply callback
receives an Answer with either success or the reason for failure. Any HTTP status counts as success.
Hooks have no timeout of their own, but the caller can abandon them.

Upstream: pkg/kubelet/lifecycle/handlers.go.
"""

from __future__ import annotations

import json
from typing import TYPE_CHECKING, Any

from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.network.payloads import HttpRequest, RequestOutcome
from kubelab.node.kubelet.prober import targets
from kubelab.node.runtime.cri.api import CallResult, ContainerStatus, ExecResult
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker


def run_hook(
    worker: PodWorker,
    hook: Obj,
    container: Obj,
    record: ContainerStatus,
    reply: str,
    context: tuple[Any, ...] = (),
) -> None:
    """Start a hook, and call the worker's `reply(answer, *context)` when it finishes."""
    kubelet = worker.kubelet
    name = "preStop" if record.id in worker.stopping.stops else "postStart"
    slot = f"hook/{record.name}"
    # One event can start the hooks of several containers.
    started = {"pod": worker.key, "container": record.name, "name": name}
    kubelet.note(hooks=[*kubelet.world.detail.get("hooks", ()), started])
    if "sleep" not in hook:
        worker.hold(Reason.HOOK, slot, hook=name, container=record.name)
    if "exec" in hook:
        command = tuple(get(hook, "exec", "command", default=()))
        kubelet.note(hook="exec", command=kubelet.runtime.mask(record.id, " ".join(command))[:120])
        kubelet.cri(worker, reply, "exec_sync", record.id, command, context=context)
    elif "sleep" in hook:
        seconds = get(hook, "sleep", "seconds", default=0)
        kubelet.note(hook="sleep", seconds=seconds)
        kubelet.after(seconds, "hook_over", worker.uid, worker.epoch, reply, context)
        until_ns = kubelet.now + seconds * SECOND
        worker.hold(Reason.HOOK, slot, until_ns=until_ns, hook=name, container=record.name)
    elif "httpGet" in hook or "tcpSocket" in hook:
        try:
            target = targets.resolve_target(hook, worker.ip, container)
        except (targets.InvalidPortError, targets.NoSuchHostError) as error:
            worker.dispatch_response(
                worker.epoch, reply, CallResult(False, None, str(error)), *context
            )
            return
        kubelet.note(hook="httpGet" if target.scheme else "tcpSocket", url=target.url)
        token = ("hook", worker.uid, worker.epoch, reply, context, target)
        tls = target.scheme == "https"
        request = HttpRequest("GET", target.host, target.path, tls=tls) if target.scheme else None
        kubelet.kernel.open(
            kubelet.address, target.host, target.port, "TCP", request, kubelet.name, token
        )
    else:
        kubelet.after(0, "hook_over", worker.uid, worker.epoch, reply, context)


def request_result(target: targets.ProbeTarget, result: RequestOutcome) -> CallResult:
    """Convert the result of a hook's network request to an Answer."""
    return (
        CallResult(True)
        if result.ok
        else CallResult(False, None, target.format_error_message(result))
    )


def is_success(answer: CallResult) -> bool:
    """Check whether a hook succeeded."""
    if isinstance(answer.value, ExecResult):
        return answer.value.exit_code == 0
    return answer.ok


def summarize_failure(answer: CallResult) -> str:
    """Return a failed hook's exit code and output, or else its error."""
    if not isinstance(result := answer.value, ExecResult):
        return answer.error
    output = (result.stderr or result.stdout).strip()
    return f"exit code {result.exit_code}" + (f": {output}" if output else "")


def format_failure_message(worker: PodWorker, hook: Obj, container: Obj, answer: CallResult) -> str:
    """Return the container status message for a failed hook."""
    pod = f"{name_of(worker.pod)}_{namespace_of(worker.pod)}({worker.uid})"
    tail = f'for Container "{container["name"]}" in Pod "{pod}" failed - error: '
    if "exec" not in hook:
        path = get(hook, "httpGet", "path", default="")
        return f"HTTP lifecycle hook ({path}) {tail}{answer.error}"
    command = " ".join(get(hook, "exec", "command", default=()))
    error, output = answer.error, ""
    if isinstance(answer.value, ExecResult):
        result = answer.value
        error = f"command '{command}' exited with {result.exit_code}: {result.stderr}"
        output = result.stdout + result.stderr
    # For printable text, Go's quoting is the same as JSON's.
    quoted = json.dumps(output, ensure_ascii=False)
    return f"Exec lifecycle hook ([{command}]) {tail}{error}, message: {quoted}"
