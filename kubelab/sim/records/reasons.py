"""The records in which components say why they act, and why something waits.

A component calls `Component.decide` at the line where it decides. The requests that it then sends
carry the decision, and the event that stores each write records it together with its author. The
events' details are JSON data, so a decision is stored and sent as a record (`Decision.to_record`).
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.sim.tree import Obj

# The key of a decision's record in an event's detail.
DECISION_KEY = "decision_record"


class Subject(NamedTuple):
    """The object that a record is about, such as `Subject("Pod", "default/web")`."""

    kind: str
    key: str


class Decision(NamedTuple):
    """Why a component acts.

    Attributes:
        actor: The name of a component, or of a controller such as `replicaset`.
        subject: The object that the actor was looking at.
        reason: The name of a row in `kubelab/api/client/reasons.py`.
        values: The names and numbers that the row refers to.
        event: The ID of the event in which the actor decided.
    """

    actor: str
    subject: Subject
    reason: str
    values: Obj
    event: int

    def to_record(self) -> Obj:
        actor, (kind, key), reason, values, event = self
        return Obj(actor=actor, kind=kind, key=key, reason=reason, values=values, event=event)

    @classmethod
    def from_record(cls, record: Obj) -> Decision:
        subject = Subject(record["kind"], record["key"])
        return cls(record["actor"], subject, record["reason"], record["values"], record["event"])


def get_reason(detail: Obj) -> str:
    """Return the name of the reason in an event's detail, or "" if there is no decision."""
    record = detail.get(DECISION_KEY)
    return str(record["reason"]) if record else ""


class Origin(NamedTuple):
    """Where a write comes from. The event that stores or rejects the write records these fields.

    Attributes:
        author: The component that wants the write.
        decision: The record of its decision, if it made one.
        request_event: The event in which the API server received the request, or 0.
        call_event: The event in which etcd received the call, or 0.
        mutations: What admission has set in the object, by the name of the plugin.
    """

    author: str
    decision: Obj | None = None
    request_event: int = 0
    call_event: int = 0
    mutations: Obj | None = None

    def to_detail(self) -> dict[str, object]:
        names = ("author", DECISION_KEY, "request_event", "call_event", "mutations")
        return {name: value for name, value in zip(names, self, strict=True) if value}


class Hold(NamedTuple):
    """Why a subject is waiting, as recorded by the component that makes it wait.

    Attributes:
        subject: What waits.
        holder: The name of the component.
        reason: A key of the table in `explain/records/hold_reasons.py`.
        values: The values that the reason's sentences refer to.
        until_ns: When the holder will next act on its own, or 0 if it has no such time.
        since_ns: When the subject began to wait for this reason.
        event: The event that recorded these values.
        on: The object that the hold waits on in turn, such as a claim. It may not exist.
        controller: The controller within the holder, if any.
        slot: A holder has one hold for each subject and slot, so a new one replaces the old.
        uid: The subject's UID, where a later object may get the same name.
    """

    subject: Subject
    holder: str
    reason: str
    values: Obj
    until_ns: int
    since_ns: int
    event: int
    on: Subject | None = None
    controller: str = ""
    slot: str = ""
    uid: str = ""
