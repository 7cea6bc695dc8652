"""Say what a write to etcd means, and whom it wakes."""

from __future__ import annotations

import re
from collections.abc import Iterable

from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import Obj, get
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.captions import Caption
from kubelab.explain.readers.field_changes import describe_changes, list_changed_fields
from kubelab.explain.readers.milestones import is_well_formed
from kubelab.explain.readers.transitions import summarize_update
from kubelab.explain.records.writers import get_author, get_decision
from kubelab.explain.sentences import to_lower, to_upper
from kubelab.explain.wording.decisions import describe_actor, describe_decision
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.links import get_role
from kubelab.sim.templates import describe_component

GRACE_PERIOD = ("metadata", "deletionGracePeriodSeconds")
MAX_TITLE_LENGTH, MAX_FIELD_LENGTH = 68, 28
WATCHER_NAMES = {"coredns": "CoreDNS", "you": "your watch"}


def describe_write(write: Event, kind: str, name: str, old: Obj | None, new: Obj | None) -> Caption:
    """Say who writes an API object, to what end and why."""
    decision = get_decision(write)
    who = describe_actor(decision.actor if decision else get_author(write))
    reason = describe_decision(decision).reason if decision else ""
    # A reason that ends in its own consequence is a sentence already.
    why = reason and (f"{to_upper(reason)}." if ", so " in reason else f"That is because {reason}.")
    verb, before, after = "change", "", ""
    if old is None or new is None:
        verb = "create" if old is None else "delete"
    elif not (is_well_formed(old) and is_well_formed(new)):
        why = ""
    elif new["kind"] == "Pod" and _is_newly_set(old, new, "spec", "nodeName"):
        verb, after = "bind", f"to {new['spec']['nodeName']}"
    elif _is_newly_set(old, new, "metadata", "deletionTimestamp"):
        verb, after = "mark", "for deletion"
    elif get(old, *GRACE_PERIOD) and get(new, *GRACE_PERIOD) == 0:
        verb, before = "end", "the grace period of"
    elif change := summarize_update(old, new):
        field = _describe_assignment(old, new)
        if old.get("spec") == new.get("spec") and old.get("status") != new.get("status"):
            if new["kind"] == "Pod" and is_ready(new) and not is_ready(old):
                # The same report often makes the pod Running, which is not the same as Ready.
                change = "its Ready condition is now True"
            # A controller also reports the status after a decision about something else.
            verb, before, why = "report", "the status of", f"{to_upper(change)}."
        elif field and len(field) <= MAX_FIELD_LENGTH:
            verb, before = "set", f"{field} on"
        else:
            why = why or f"{to_upper(change)}."
    verb += "s" * (who != "You")
    for subject in (f"{kind} {name}", f"the {kind}"):
        title = " ".join(filter(None, (who, verb, before, subject, after)))
        if len(title) <= MAX_TITLE_LENGTH:
            break
    return Caption(title, why)


def describe_woken(watchers: Iterable[str], write: str = "This") -> str:
    """Name the controllers and components that a write gives work to, if there are any."""
    roles: dict[str, list[str]] = {}
    for name in watchers:
        roles.setdefault(get_role(name), []).append(name)
    names: list[str] = []
    for role, members in roles.items():
        if role in ACTORS:
            names.append(to_lower(describe_actor(role)))
        elif role in ("outside", "operator") or (
            not members[1:] and role not in ("coredns", "you")
        ):
            names += map(describe_component, members)
        elif role in ("kubelet", "kube-proxy"):
            names.append(f"{describe_component(role)} on {len(members):,} nodes")
        else:
            names.append(WATCHER_NAMES.get(role) or describe_component(role))
    return f"{write} wakes {join_names(names, 3)}." if names else ""


def _describe_assignment(old: Obj, new: Obj) -> str:
    """Return `path=value` for the first changed field, if its value is a single word."""
    changes = [] if new["kind"] == "EndpointSlice" else list_changed_fields(old, new)[:1]
    is_word = changes and re.fullmatch(r"[^\s,]+", changes[0].value or "")
    return describe_changes(changes) if is_word else ""


def _is_newly_set(old: Obj, new: Obj, *path: str) -> bool:
    return bool(get(new, *path)) and not get(old, *path)
