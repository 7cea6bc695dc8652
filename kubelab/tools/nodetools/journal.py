"""The lines that the kubelet's and the runtime's events leave in a node's journal.

Users search the journal for errors, so those have upstream's wording. The other lines are
kubelab's narration. A line depends only on what its event recorded, so it never changes.
"""

from __future__ import annotations

import json
from collections.abc import Iterator

from kubelab.api.objects import EMPTY, Obj
from kubelab.explain.narration import describe_event
from kubelab.sim.kernel import Event, World, to_datetime

# The source and the message of a failed request, by method and by a part of its path.
REQUEST_ERRORS = (
    ("POST", "/nodes", "kubelet_node_status.go:107", "Unable to register node with API server"),
    ("PATCH", "/nodes", "kubelet_node_status.go:486", "Error updating node status, will retry"),
    ("PUT", "/leases", "controller.go:195", "Failed to update lease"),
    ("", "/leases", "controller.go:145", "Failed to ensure lease exists, will retry"),
    ("", "/events", "event.go:368", "Unable to write event (may retry after sleeping)"),
    ("POST", "/pods", "kubelet.go:3221", "Failed creating a mirror pod"),
    ("DELETE", "/pods", "status_manager.go:1070", "Failed to delete status for pod"),
    ("PATCH", "/pods", "status_manager.go:1041", "Failed to update status for pod"),
    ("GET", "", "reflector.go:205", "Failed to watch"),
    ("", "", "kubelab.go:1", "Request failed"),
)


def format_lines(event: Event, world: World, pid: int) -> Iterator[str]:
    """Yield the lines of one event."""
    detail = event.detail
    prefix = f"E{to_datetime(event.ns):%m%d %H:%M:%S.%f} {pid:7}"
    yield from detail.get("notices", ())
    if event.verb == "start" and "error" in detail:
        yield f"kubelab: the kubelet uses its defaults, because it {detail['error']}"
    for path, error in detail.get("manifest_errors", EMPTY).items():
        fields = f"err={_quote(f'{path}: {error}')} path={_quote(path)}"
        yield f'{prefix} file.go:187] "Could not process manifest file" {fields}'
    for pod, facts in detail.get("other_pods", EMPTY).items():
        yield from format_lines(event._replace(detail=Obj({"pod": pod, **facts})), world, pid)
    for volume, error in detail.get("volume_errors", EMPTY).items():
        failure = f'MountVolume.SetUp failed for volume "{volume}" pod "{detail["pod"]}" : {error}'
        yield f"{prefix} nestedpendingoperations.go:348] Error: {failure}"
    if "tried" in detail:
        yield f"{prefix} {_format_request_error(detail, world)}"
    elif "manifest_errors" not in detail and "volume_errors" not in detail:
        yield describe_event(event, world.components.get(event.target))


def _format_request_error(detail: Obj, world: World) -> str:
    (method, server), path = detail["tried"], detail["unanswered"]
    source, message = next(
        row[2:] for row in REQUEST_ERRORS if row[0] in ("", method) and row[1] in path
    )
    url = server if "://" in server else f"https://{_get_server_address(world, server)}"
    address = url.partition("://")[2]
    dial_errors = {"refused": "connect: connection refused", "timeout": "i/o timeout"}
    why = detail["why"]
    cause = f"dial tcp {address}: {dial_errors[why]}" if why in dial_errors else why
    error = f'{method.title()} "{url}{path}": {cause}'
    return f'{source}] "{message}" err={_quote(error)}'


def _get_server_address(world: World, server: str) -> str:
    """Return the host and the port of an API server, or of an address that leads to none."""
    if ":" in server:
        return server
    if not server.startswith("door/"):
        server = next(name for name in world.components if name.startswith("door/"))
    return f"{server.partition('/')[2]}:6443"


def _quote(text: str) -> str:
    return json.dumps(text, ensure_ascii=False)
