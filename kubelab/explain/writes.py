"""Say what a write to etcd means, and whom it wakes."""

from __future__ import annotations

from collections.abc import Iterable

from kubelab.api.objects import Obj, get
from kubelab.explain.decisions import describe_actor, describe_decision
from kubelab.explain.milestones import is_well_formed
from kubelab.explain.transitions import summarize_update
from kubelab.explain.writers import get_author, get_decision
from kubelab.sim.kernel import Event
from kubelab.sim.links import get_role
from kubelab.sim.plurals import join_names
from kubelab.sim.templates import describe_component

GRACE_PERIOD = ("metadata", "deletionGracePeriodSeconds")
WATCHER_NAMES = {"coredns": "CoreDNS", "you": "your watch"}


def describe_write(write: Event, old: Obj | None, new: Obj | None) -> str:
    """Say who wrote an API object, to what end and why, in words that can follow a colon."""
    decision = get_decision(write)
    who = describe_actor(decision.actor if decision else get_author(write))
    who = who[0].lower() + who[1:] if who.partition(" ")[0] in ("The", "You") else who
    reason = describe_decision(decision).reason if decision else ""
    what, outcome = "changed it", ""
    if old is None or new is None:
        what = "created it" if old is None else "deleted it"
    elif not (is_well_formed(old) and is_well_formed(new)):
        reason = ""
    elif new["kind"] == "Pod" and _is_newly_set(old, new, "spec", "nodeName"):
        what = f"bound it to {new['spec']['nodeName']}"
    elif _is_newly_set(old, new, "metadata", "deletionTimestamp"):
        what = "marked it for deletion"
    elif get(old, *GRACE_PERIOD) and get(new, *GRACE_PERIOD) == 0:
        what = "ended its grace period"
    else:
        change = summarize_update(old, new)
        fields = change.removeprefix("the change is ")
        if change and old.get("spec") == new.get("spec") and old.get("status") != new.get("status"):
            # A controller also reports the status after a decision about something else.
            return f"{who} reported {'that ' * (fields == change)}{fields}."
        if fields != change and "(removed)" not in fields:
            what = f"set {fields}"
        elif fields == change != "":
            outcome = f" {change[0].upper()}{change[1:]}."
    return f"{who} {what}{f', because {reason}' if reason else ''}.{outcome}"


def describe_woken(watchers: Iterable[str]) -> str:
    """Name the components whose watches select a write, or return an empty string."""
    roles: dict[str, list[str]] = {}
    for name in watchers:
        roles.setdefault(get_role(name), []).append(name)
    names: list[str] = []
    for role, members in roles.items():
        if role == "outside" or (not members[1:] and role not in ("coredns", "you")):
            names += map(describe_component, members)
        elif role in ("kubelet", "kube-proxy"):
            names.append(f"{describe_component(role)} on {len(members):,} nodes")
        else:
            names.append(WATCHER_NAMES.get(role) or describe_component(role))
    return f"This wakes {join_names(names, 5)}." if names else ""


def _is_newly_set(old: Obj, new: Obj, *path: str) -> bool:
    return bool(get(new, *path)) and not get(old, *path)
