"""The object that an event writes, and the client that asked for the write."""

from __future__ import annotations

from typing import NamedTuple

from kubelab.api.etcd_events import changes_keys
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.records.writers import get_author, get_decision, get_request
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import DECISION_KEY
from kubelab.sim.trace import Trace
from kubelab.views.core.drawing.evidence import Fact, cite
from kubelab.views.core.drawing.palette import get_actor, get_label
from kubelab.views.core.inspection.decisions import (
    is_refusal,
)

WRITES = ("txn", "put", "delete_range", "apply", "change")
# Kinds that are never drawn: heartbeats, Events, and Endpoints, which mirror EndpointSlices.
HIDDEN_KINDS = ("Lease", "Event", "Endpoints", "")


class Write(NamedTuple):
    """A write of an object, and the client that requested it."""

    event: int
    kind: str
    name: str
    who: str
    text: str


def get_actor_name(trace: Trace, event: Event) -> str:
    """Return the actor of an event, such as `scheduler` or `controller/replicaset`.

    For a rejected request, the actor is the client that sent it.
    """
    if event.target == "faults":
        return "you"
    if is_refusal(event):
        return _get_author_name(trace, event)
    controller = event.detail.get("controller")
    if controller and controller == event.detail.get("stand_in"):
        return str(event.target)
    return f"controller/{controller}" if controller else str(event.target)


def get_actor_label(who: str) -> str:
    """Return an actor's display name."""
    head, _, name = who.partition("/")
    if head == "controller":
        return ACTORS.get(name, f"{name.capitalize()} controller")
    return get_label(who)


def get_tone(who: str) -> str:
    """Return an actor's color."""
    return "controllers" if who.startswith("controller/") else get_actor(who)


def find_write(trace: Trace, event: Event) -> Write | None:
    """Return the write of an object that an event stores, if it stores one."""
    detail = event.detail
    if event.verb not in WRITES or not event.target.startswith("etcd") or not changes_keys(detail):
        return None
    if event.actor == "cluster":
        # For an imported cluster, the trace contains the change but not the request behind it.
        if not detail.get("name") or detail["kind"] in HIDDEN_KINDS:
            return None
        full = "/".join(filter(None, (detail.get("namespace"), detail["name"])))
        return Write(event.id, detail["kind"], full, event.actor, str(detail["change"]))
    request = get_request(trace, event)
    kind = str(request.detail.get("kind") or "") if request is not None else ""
    if request is None or kind in HIDDEN_KINDS:
        return None
    name = str(detail["key"]).split("/")
    full = "/".join(name[-2:]) if request.detail.get("namespace") else name[-1]
    author = _get_author_name(trace, event)
    return Write(event.id, kind, full, author, _classify_write(event, request))


def _cite_author(write: Event) -> Fact:
    """Cite who asked for a write: the controller, if there is one, or else the component."""
    decision = get_decision(write)
    if decision is not None and decision.actor != get_author(write):
        return cite(write, DECISION_KEY, "actor")
    return cite(write, "author" if "author" in write.detail else "actor")


def _get_author_name(trace: Trace, write: Event) -> str:
    """Name the author of a write as `get_actor_name` names the actor of an event."""
    author, decision = get_author(write), get_decision(write)
    if decision is None:
        return author
    if decision.actor != author:
        return f"controller/{decision.actor}"
    is_operator = author.startswith("operator/")
    return get_actor_name(trace, trace[decision.event - 1]) if is_operator else author


def cite_request(trace: Trace, event: Event) -> list[Fact]:
    """Cite the sender and the receiver of the request behind a write or a rejection."""
    return [_cite_author(event), cite(get_request(trace, event) or event, "target")]


def get_trace_names(actor: str) -> tuple[str, ...]:
    """Return the names under which an actor of the picture appears in the trace."""
    role, _, name = actor.partition("/")
    if role == "you":
        return actor, "you", "you/*", "faults"
    # A fault that affects a whole machine names the node, and is drawn at its kubelet.
    if role == "kubelet":
        return actor, name
    return (actor, name, f"operator/{name}") if role == "controller" else (actor,)


def _classify_write(write: Event, request: Event) -> str:
    """Classify a write as `binding`, `status`, `create`, `delete` or `update`."""
    detail = request.detail
    if detail.get("subresource") == "binding":
        return "binding"
    if detail.get("subresource") == "status":
        return "status"
    return {"create": "create", "delete": "delete"}.get(str(write.detail["change"]), "update")
