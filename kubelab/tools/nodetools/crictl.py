"""crictl, which inspects a node's pods, containers and images without using the API server.

Upstream: sigs.k8s.io/cri-tools. The commands that create pods and containers are not simulated.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from dataclasses import replace
from typing import Any

from kubelab.api.command_line import NotSimulated, Options, Syntax
from kubelab.api.formats import yamltext
from kubelab.api.objects import freeze, labels_of
from kubelab.api.regexp.backtracking import compile_pattern
from kubelab.node.kubelet import cgroups, usage
from kubelab.node.runtime import images as registry
from kubelab.node.runtime.cri.api import RUNNING, Sandbox
from kubelab.node.runtime.cri.container import Container
from kubelab.node.runtime.custom_images import store
from kubelab.node.runtime.host_shell import HOST
from kubelab.tools.kubectl.errors import CommandError
from kubelab.tools.kubectl.printers import go_template, tabwriter
from kubelab.tools.nodetools import crictl_inspect
from kubelab.tools.nodetools.requests import ProgramRun, run_program

RPC = "rpc error: code = "
UNTIL_COLLECTED = "until the kubelet removes it, because restarts are counted from these records"
CRICTL = Syntax(
    "v|version",
    harmless="r|runtime-endpoint= i|image-endpoint= c|config= t|timeout=",
    style="pflag",
    stops_after=1,
)
LISTING = "quiet|q latest|l last|n= name= namespace= id= state|s= label= output|o= no-trunc"
# The minimum column width in crictl's tables.
MIN_COLUMN_WIDTH = 20


def _print_table(script: Any, rows: list[list[str]]) -> int:
    script.write(tabwriter.format_rows(rows, least=MIN_COLUMN_WIDTH))
    return 0


def _print_structured(script: Any, data: Any, line: Options) -> int:
    """Print a value as JSON or YAML, or through a Go template."""
    if line.get("output") == "go-template":
        try:
            script.write(f"{go_template.render(line.get('template'), freeze(data))}\n")
        except CommandError as error:
            script.error(f"FATA[0000] {error.text}")
            return 1
    elif line.get("output") == "yaml":
        script.write(yamltext.to_yaml(freeze(data)))
    else:
        script.write(f"{json.dumps(data, indent=2, sort_keys=True)}\n")
    return 0


def _list_containers(script: Any) -> list[Container]:
    """Return all containers, newest first."""
    containers = script.process.runtime.containers
    return [container for id_, container in reversed(list(containers.items())) if id_ != HOST]


def _format_age(script: Any, since: int) -> str:
    """Format the time since an event as crictl does."""
    seconds = (script.process.now - since) // 10**9
    for size, unit in ((86400, "days"), (3600, "hours"), (60, "minutes")):
        if seconds >= 2 * size:
            return f"{seconds // size} {unit} ago"
    return "About a minute ago" if seconds >= 60 else f"{seconds} seconds ago"


def _shorten_id(id_: str) -> str:
    """Abbreviate an ID or an image's digest."""
    return id_.rpartition(":")[2][:13]


def _matches(script: Any, line: Options, owner: Container | Sandbox, state: str) -> bool:
    """Check a container or a sandbox against the filters that `ps` and `pods` share."""
    labels = crictl_inspect.build_labels(owner)
    if "label" in line and isinstance(owner, Sandbox):
        # A sandbox does not store its pod's labels, so they come from the kubelet.
        runtime = script.process.runtime
        kubelet = runtime.world.components[f"kubelet/{runtime.node}"]
        if kubelet.stopped:
            raise NotSimulated("`pods --label` while the kubelet is stopped", "Use --name.")
        if worker := kubelet.workers.get(owner.config.uid):
            labels.update(labels_of(worker.pod))
    wanted = (text.partition("=") for text in line.get_list("label"))
    return bool(
        owner.id.startswith(line.get("id"))
        and compile_pattern(line.get("name")).search(owner.config.name)
        and compile_pattern(line.get("namespace")).search(labels["io.kubernetes.pod.namespace"])
        and state.lower().startswith(line.get("state").lower())
        and all(labels.get(key) == value for key, _, value in wanted)
    )


def ps(script: Any, line: Options) -> int:
    """Run `crictl ps [-a] [-q] [--latest] [--name NAME] [--state STATE] [--pod ID] [-o json]`."""
    containers = [
        container
        for container in _list_containers(script)
        if (container.status.state == RUNNING or line.has("all", "state", "latest", "last"))
        and container.sandbox.id.startswith(line.get("pod"))
        and _matches(script, line, container, container.status.state)
    ]
    containers = containers[: 1 if "latest" in line else line.get_number("last", 0) or None]
    if "quiet" in line:
        script.write("".join(f"{container.id}\n" for container in containers))
        return 0
    if line.get("output") in ("json", "yaml"):
        rows = [crictl_inspect.describe_container(container)["status"] for container in containers]
        return _print_structured(script, {"containers": rows}, line)
    head = [
        "CONTAINER",
        "IMAGE",
        "CREATED",
        "STATE",
        "NAME",
        "ATTEMPT",
        "POD ID",
        "POD",
        "NAMESPACE",
    ]
    table = [head]
    for container in containers:
        status, config = container.status, container.sandbox.config
        table.append(
            [
                container.id if "no-trunc" in line else _shorten_id(container.id),
                _shorten_id(status.image_id),
                _format_age(script, status.created_ns),
                status.state.capitalize(),
                container.config.name,
                str(container.config.attempt),
                _shorten_id(container.sandbox.id),
                config.name,
                config.namespace,
            ]
        )
    return _print_table(script, table)


def pods(script: Any, line: Options) -> int:
    """Run `crictl pods [-q] [--name NAME] [--namespace NAMESPACE] [--state STATE]`."""
    sandboxes = [
        sandbox
        for sandbox in reversed(list(script.process.runtime.sandboxes.values()))
        if _matches(script, line, sandbox, "ready" if sandbox.ready else "notready")
    ]
    sandboxes = sandboxes[: 1 if "latest" in line else line.get_number("last", 0) or None]
    if "quiet" in line:
        script.write("".join(f"{sandbox.id}\n" for sandbox in sandboxes))
        return 0
    if line.get("output") in ("json", "yaml"):
        items = [crictl_inspect.describe_pod(sandbox)["status"] for sandbox in sandboxes]
        return _print_structured(script, {"items": items}, line)
    rows = [["POD ID", "CREATED", "STATE", "NAME", "NAMESPACE", "ATTEMPT", "RUNTIME"]]
    for sandbox in sandboxes:
        config = sandbox.config
        rows.append(
            [
                sandbox.id if "no-trunc" in line else _shorten_id(sandbox.id),
                _format_age(script, sandbox.created_ns),
                "Ready" if sandbox.ready else "NotReady",
                config.name,
                config.namespace,
                str(config.attempt),
                config.handler or "(default)",
            ]
        )
    return _print_table(script, rows)


def images(script: Any, line: Options) -> int:
    """Run `crictl images [-q]`."""
    stored = sorted(script.process.runtime.images.images.values())
    # `crictl image ls` is a common habit from Docker.
    if names := [word for word in line.operands if word not in ("ls", "list")]:
        stored = [image for image in stored if f"/{names[0]}:" in f"/{image.name}:"]
    if "quiet" in line:
        script.write("".join(f"{image.id.rpartition('@')[2]}\n" for image in stored))
        return 0
    rows = [["IMAGE", "TAG", "IMAGE ID", "SIZE"]]
    for image in stored:
        name, _, tag = image.name.partition("@")[0].rpartition(":")
        rows.append([name, tag, _shorten_id(image.id), f"{image.size_bytes / 1e6:.3g}MB"])
    return _print_table(script, rows)


def stats(script: Any, line: Options) -> int:
    """Run `crictl stats [ID]`, which shows the resource usage of running containers."""
    rows = [["CONTAINER", "NAME", "CPU %", "MEM", "DISK", "INODES", "SWAP"]]
    wanted = (line.operands or [""])[0]
    for container in _list_containers(script):
        if container.running and container.id.startswith(wanted) and container.process is not None:
            runtime = script.process.runtime
            pod = cgroups.find_pod(runtime.world.components[f"kubelet/{runtime.node}"], container)
            cpu = usage.get_cpu_nanocores(pod, container) / 1e7
            memory = usage.get_memory_bytes(pod, container) / 1e6
            files = container.process.files.own
            size = sum(map(len, files.values())) / 1e3
            rows.append(
                [
                    container.id if "no-trunc" in line else _shorten_id(container.id),
                    container.config.name,
                    f"{cpu:.2f}",
                    f"{memory:.4g}MB",
                    f"{size:.4g}kB",
                    str(len(files)),
                    "0B",
                ]
            )
    return _print_table(script, rows)


def logs(script: Any, line: Options) -> int:
    """Run `crictl logs [--tail N] [-t] CONTAINER`."""
    container = _find_container(script, line)
    if container is None:
        return 1
    lines = list(container.read_log())
    tail = line.get("tail")
    shown = lines[max(len(lines) - int(tail), 0) :] if tail.isdigit() else lines
    for ns, text in shown:
        stamp = f"{crictl_inspect.format_time(ns)} " if "timestamps" in line else ""
        script.write(f"{stamp}{text}\n")
    if "follow" in line:
        script.error("kubelab: --follow is not simulated; this is the output so far")
    return 0


def stop(script: Any, line: Options) -> int:
    """Run `crictl stop CONTAINER…`. The kubelet then starts replacements."""
    for word in line.operands:
        container = _find_container(script, line, word)
        if container is None:
            return 1
        script.process.runtime.signal(container.id, "SIGKILL")
        script.write(f"{container.id}\n")
    return 0


def remove(script: Any, line: Options) -> int:
    """Run `crictl rm [-f] CONTAINER…`."""
    runtime = script.process.runtime
    for word in line.operands:
        container = _find_container(script, line, word)
        if container is None:
            return 1
        if container.running and "force" not in line:
            script.error(f'ERRO[0000] container "{word}" is running, please stop it first')
            script.error("FATA[0000] unable to remove container(s)")
            return 1
        if container.running:
            runtime.signal(container.id, "SIGKILL")
        script.write(f"{word}\n")
    script.error(f"kubelab: `crictl ps -a` lists a container {UNTIL_COLLECTED}")
    return 0


def inspect(script: Any, line: Options) -> int:
    """Run `crictl inspect CONTAINER`."""
    container = _find_container(script, line)
    return (
        1
        if container is None
        else _print_structured(script, crictl_inspect.describe_container(container), line)
    )


def inspect_pod(script: Any, line: Options) -> int:
    """Run `crictl inspectp POD`."""
    sandbox = _find_sandbox(script, line)
    return (
        1
        if sandbox is None
        else _print_structured(script, crictl_inspect.describe_pod(sandbox), line)
    )


def stop_pod(script: Any, line: Options) -> int:
    """Run `crictl stopp POD` or `crictl rmp POD`. The kubelet then recreates the sandbox."""
    sandbox = _find_sandbox(script, line)
    if sandbox is None:
        return 1
    runtime = script.process.runtime
    runtime.note_effect("signal")
    runtime.end_sandbox(sandbox)
    runtime.send(f"kubelet/{runtime.node}", "changed", sandbox.config.uid)
    script.write(f"Stopped sandbox {sandbox.id}\n")
    return 0


def _find_image(script: Any, word: str) -> Any:
    """Find an image by name or digest prefix, and print an error if there is none."""
    store = script.process.runtime.images
    for candidate in store.images.values():
        if (
            _shorten_id(candidate.id).startswith(word[:13])
            or candidate.id.rpartition("@")[2] == word
        ):
            return candidate
    image = store.get(word)
    if image is None:
        script.error(f'FATA[0000] no such image "{word}" present')
    return image


def inspect_image(script: Any, line: Options) -> int:
    """Run `crictl inspecti IMAGE`."""
    image = _find_image(script, (line.operands or [""])[0])
    return (
        1
        if image is None
        else _print_structured(script, crictl_inspect.describe_image(image), line)
    )


def remove_images(script: Any, line: Options) -> int:
    """Run `crictl rmi IMAGE…`, `crictl rmi --prune` or `crictl rmi --all`."""
    runtime = script.process.runtime
    used = {image.status.image: None for image in _list_containers(script)}
    chosen = [_find_image(script, word) for word in line.operands]
    if "prune" in line:
        chosen = [image for image in runtime.images.images.values() if image.name not in used]
    if "all" in line:
        chosen = list(runtime.images.images.values())
    for image in chosen:
        if image is None:
            return 1
        runtime.note_effect("image")
        runtime.images.remove(image.name)
        script.write(f"Deleted: {image.name}\n")
    return 0


def pull(script: Any, line: Options) -> Any:
    """Run `crictl pull IMAGE`."""
    runtime, word = script.process.runtime, (line.operands or [""])[0]

    def run(run: ProgramRun) -> int:
        def fetch_image() -> str:
            reachable = not runtime.world.links.is_partitioned(runtime.name, "kernel/internet")
            try:
                image = registry.fetch_image(
                    word,
                    runtime.private,
                    (),
                    reachable=reachable,
                    own=runtime.programs,
                    added=store.added_images(runtime.world),
                )
            except registry.PullError as error:
                return str(runtime.pull_problem(word, registry.parse(word), error))
            except registry.InvalidName as error:
                return str(error)
            runtime.note_effect("image")
            runtime.images.put(image)
            return ""

        run.sleep(registry.PULL_SECONDS)
        if why := run.call_once(fetch_image):
            script.error(f"FATA[0002] pulling image: {why}")
            return 1
        name = registry.compute_image_id(registry.parse(word))
        script.write(f"Image is up to date for {name}\n")
        return 0

    return run_program(script, run)


def execute(script: Any, line: Options) -> Any:
    """Run `crictl exec [-it] CONTAINER COMMAND…`."""
    container = _find_container(script, line, (line.operands or [""])[0])
    if container is None:
        return 1

    def run(run: ProgramRun) -> int:
        answer = run.run_command(container.id, tuple(line.operands[1:]))
        if not answer.ok:
            script.error(f"FATA[0000] execing command in container: {answer.error}")
            return 1
        script.write(answer.value.stdout)
        if answer.value.stderr:
            script.error(answer.value.stderr.removesuffix("\n"))
        return int(answer.value.exit_code)

    return run_program(script, run)


def version(script: Any, line: Options) -> int:
    """Run `crictl version`."""
    name, _, number = script.process.runtime.version.partition("://")
    script.write(
        f"Version:  0.1.0\nRuntimeName:  {name}\nRuntimeVersion:  v{number}\n"
        "RuntimeApiVersion:  v1\n"
    )
    return 0


def info(script: Any, line: Options) -> int:
    """Run `crictl info`, which shows whether the runtime and the network are ready."""
    kernel = script.process.runtime.kernel
    states = {"RuntimeReady": True, "NetworkReady": bool(kernel.pod_cidr)}
    rows = [
        {"message": "", "reason": "", "status": status, "type": name}
        for name, status in states.items()
    ]
    return _print_structured(script, {"status": {"conditions": rows}}, line)


def _find_container(script: Any, line: Options, word: str | None = None) -> Container | None:
    """Find a container by ID prefix, by default from the first argument, or print an error."""
    wanted = word if word is not None else (line.operands or [""])[0]
    for container in _list_containers(script):
        if wanted and container.id.startswith(wanted):
            return container
    why = f"container with ID starting with {wanted} not found: ID does not exist"
    text = f'could not find container "{wanted}": {why}'
    script.error(f"FATA[0000] {RPC}NotFound desc = {text}")
    return None


def _find_sandbox(script: Any, line: Options) -> Sandbox | None:
    wanted = (line.operands or [""])[-1]
    for candidate in script.process.runtime.sandboxes.values():
        if wanted and candidate.id.startswith(wanted):
            sandbox: Sandbox = candidate
            return sandbox
    text = f'an error occurred when try to find sandbox "{wanted}": not found'
    lead = f"getting the status of the pod sandbox {wanted}"
    script.error(f"FATA[0000] {lead}: {RPC}NotFound desc = {text}")
    return None


VERBS: dict[str, Callable[[Any, Options], Any]] = {
    "ps": ps, "pods": pods, "images": images, "image": images, "img": images, "logs": logs,
    "stop": stop, "rm": remove, "exec": execute, "inspect": inspect, "inspectp": inspect_pod,
    "inspecti": inspect_image, "stats": stats, "rmi": remove_images, "pull": pull,
    "stopp": stop_pod, "rmp": stop_pod, "version": version, "info": info,
}  # fmt: skip
OPTIONS: dict[object, Syntax] = {
    ps: Syntax(f"{LISTING} all|a pod|p=", max_operands=0),
    pods: Syntax(LISTING, max_operands=0),
    images: Syntax("quiet|q"),
    logs: Syntax("tail= timestamps|t follow|f", max_operands=1),
    stop: Syntax(harmless="f|force", ignored="timeout|t="),
    remove: Syntax("force|f"),
    stop_pod: Syntax(harmless="f|force"),
    execute: Syntax(harmless="i|interactive t|tty s|sync", stops_after=1),
    remove_images: Syntax("prune|q all|a"),
    **dict.fromkeys((inspect, inspect_pod, inspect_image, info), Syntax("output|o= template=")),
}


def crictl(script: Any, args: list[str]) -> Any:
    """Run `crictl [--runtime-endpoint SOCKET] COMMAND …`."""
    runtime, options = script.process.runtime, CRICTL.parse(args)
    name, rest = Syntax().require_subcommand(
        ["version"] if "v" in options else options.operands, VERBS
    )
    verb = VERBS[name]
    syntax = replace(OPTIONS.get(verb, Syntax(max_operands=1)), style="pflag")
    line = syntax.parse(rest)
    line.get_choice("output", ("json", "yaml", "table" if verb in (ps, pods) else "go-template"))
    syntax.report_ignored(line, "crictl", script.error)
    if runtime.stopped:
        why = "dial unix /run/containerd/containerd.sock: connect: connection refused"
        text = f'connection error: desc = "transport: Error while dialing: {why}"'
        script.error(f"FATA[0000] {RPC}Unavailable desc = {text}")
        return 1
    if verb not in (inspect, inspect_pod, inspect_image, stop_pod):
        return verb(script, line)
    status = 0
    for word in line.operands or [""]:
        line.operands = [word]
        status |= verb(script, line)
    if name == "rmp" and not status:
        script.error(f"kubelab: `crictl pods` lists a sandbox {UNTIL_COLLECTED}")
    return status
