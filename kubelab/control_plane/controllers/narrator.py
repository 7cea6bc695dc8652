"""Select and fill in the sentence for a controller manager event."""

from __future__ import annotations

import re
from typing import Any

from kubelab.api.client.narration import describe_client_event
from kubelab.api.client.reasons import IDLE, REASONS, fill_decision
from kubelab.control_plane.controllers.disruption import STALE_KEY_PREFIX
from kubelab.control_plane.controllers.narration import ACTORS, IDLE_SENTENCES
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import DECISION_KEY, Decision
from kubelab.sim.templates import choose_sentence

UID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}")

# The kind that a controller's keys refer to, for the templates that controllers share.
KINDS = {
    "replicaset": "ReplicaSet",
    "replication": "ReplicationController",
    "daemonset": "DaemonSet",
    "statefulset": "StatefulSet",
}


def format_controller_subject(controller: str) -> str:
    """Name a controller to start a sentence: `The Job controller`, `The garbage collector`."""
    if controller == "horizontalpodautoscaler":
        return "The horizontal pod autoscaler"
    label = ACTORS.get(controller, "Controller manager")
    first_word = label.partition(" ")[0]
    # Kinds keep their capital letters.
    if first_word in ("Deployment", "Job", "Endpoints") or not first_word.istitle():
        return f"The {label}"
    return f"The {label[0].lower()}{label[1:]}"


def tell(event: Event) -> str:
    """Describe an event that the controller manager handled."""
    detail = event.detail
    who = format_controller_subject(str(detail.get("controller", "")))
    if event.verb == "requeue" and "key" in detail:
        if str(detail["key"]).startswith("("):
            return f"{who} starts its next periodic check."
        if str(detail["key"]).startswith(STALE_KEY_PREFIX):
            pod = _format_key(detail["key"].removeprefix(STALE_KEY_PREFIX))
            return (
                f"{who} checks whether pod {pod}, which was marked for disruption, has been "
                "evicted."
            )
        # The garbage collector identifies objects only by UID.
        key = "an object" if UID.fullmatch(str(detail["key"])) else _format_key(detail["key"])
        return f"{who} requeues {key} after a delay."
    has_decided = detail.get("act", IDLE) != IDLE or "proposed" in detail
    if "key" in detail and (event.verb == "sync" or has_decided):
        return _describe_sync(who, event)
    return describe_client_event(event)


def _describe_sync(who: str, event: Event) -> str:
    """Describe what a controller did in one sync, and why."""
    detail, key = event.detail, _format_key(event.detail["key"])
    if DECISION_KEY in detail:
        decision = Decision.from_record(detail[DECISION_KEY])
        row = REASONS[decision.reason]
        if row.act.format_map(decision.values) == detail["act"]:
            return fill_decision(row.sentence, decision, who)
    if detail.get("act", IDLE) != IDLE:
        # The sync made several decisions, or the controller described its own action.
        return choose_sentence({"": "{who} reconciles {key}: {act:…}."}, event, who=who, key=key)
    controller, desired, current = (
        detail["controller"],
        detail.get("desired"),
        detail.get("current"),
    )
    sentence = choose_sentence(
        IDLE_SENTENCES.get(controller, {}),
        event,
        who=who,
        key=key,
        resource=f"{KINDS.get(controller)} {key}",
        periodic=key.startswith("("),
        same=desired == current,
        empty=desired == current == 0,
        late=desired - current if type(desired) is int and type(current) is int else None,
        tolerated=detail.get("patience") not in (None, "0 s", "for ever"),
        taints=None if detail.get("taints") == "none" else detail.get("taints"),
    )
    return sentence or f"{who} has nothing to do for {key}."


def _format_key(key: Any) -> str:
    """Format a work queue key for display, such as `web`, `shop/web` or `Pod web`."""
    kind, colon, name = str(key).partition(":")
    if colon and kind in ("pod", "claim"):
        return f"{kind} {name.removeprefix('default/')}"
    return str(key).replace(" default/", " ").removeprefix("default/")
