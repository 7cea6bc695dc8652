"""Say what a write to etcd means."""

from __future__ import annotations

from kubelab.api.objects import Obj, get
from kubelab.explain.decisions import describe_actor, describe_decision
from kubelab.explain.milestones import is_well_formed
from kubelab.explain.transitions import summarize_update
from kubelab.explain.writers import get_author, get_decision
from kubelab.sim.kernel import Event


def describe_write(write: Event, old: Obj | None, new: Obj | None) -> str:
    """Say who wrote an API object, to what end and why, in words that can follow a colon."""
    decision = get_decision(write)
    who = describe_actor(decision.actor if decision else get_author(write))
    who = who[0].lower() + who[1:] if who.partition(" ")[0] in ("The", "You") else who
    reason = describe_decision(decision).reason if decision else ""
    if old is None or new is None:
        what = "created it" if old is None else "deleted it"
    elif not (is_well_formed(old) and is_well_formed(new)):
        what = "changed it"
    elif new["kind"] == "Pod" and _is_newly_set(old, new, "spec", "nodeName"):
        what = f"bound it to {new['spec']['nodeName']}"
    elif _is_newly_set(old, new, "metadata", "deletionTimestamp"):
        what = "marked it for deletion"
    else:
        is_report = old.get("spec") == new.get("spec") and old.get("status") != new.get("status")
        change = summarize_update(old, new)
        fields = change.removeprefix("the change is ")
        if is_report:
            # A controller also reports the status after a decision about something else.
            what, reason = f"reported {'that ' * (fields == change)}{fields}", ""
        else:
            what = f"changed it ({fields})"
        what = what if change else "changed it"
    return f"{who} {what}, because {reason}." if reason else f"{who} {what}."


def _is_newly_set(old: Obj, new: Obj, *path: str) -> bool:
    return bool(get(new, *path)) and not get(old, *path)
