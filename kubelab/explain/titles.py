"""Put milestones into words: a title that says who does what, and the reason for it."""

from __future__ import annotations

import re
from collections.abc import Container, Iterable, Sequence

from kubelab.explain.decisions import describe_actor
from kubelab.explain.milestones import HOLD, Milestone
from kubelab.explain.sentences import join_sentences, shorten_note, to_lower, to_upper
from kubelab.explain.transitions import NETWORK
from kubelab.sim.plurals import format_count, get_natural_sort_key, join_names

# The space below a title, in characters.
MAX_REASON_LENGTH = 210
# A crowded story leaves out the steps with these labels, in this order.
MINOR_DETAILS = (
    "Rules", "VolumeAttachment created", "VolumeAttachment removed", "VolumeAttachment deleted",
    "Running", "Image pull", "Released", "Pods removed", "PersistentVolume created",
)  # fmt: skip
DETAILS = (
    *MINOR_DETAILS, "Repeats", "CrashLoopBackOff", "ImagePullBackOff", "Endpoints", "Scheduled",
)  # fmt: skip
# If one of these repeats for the same pods, it stands for the whole round.
FAILURES = ("Killed", "Exit", "Pull fails")
# If the recorded reasons for these differ from pod to pod, their rule says more than an example.
GENERAL_REASONS = ("Scheduled", "Pods removed")
# In these steps, it adds nothing to call a pod new.
AGELESS_STEPS = (
    "Create", "Killed", "Exit", "Restart", "Completed", "Terminating", "Pods removed",
    "Pods deleted",
)  # fmt: skip
SHORT_NAME = r"\1…"
COMMON_NOUNS = {
    "Pod": "pod",
    "Node": "node",
    "Key": "key",
    "PersistentVolumeClaim": "claim",
    "PersistentVolume": "volume",
}


def write_title(group: Sequence[Milestone], more: str = "") -> str:
    """Write one clause for milestones that have the same key."""
    transition = group[0].transition
    if transition.topic.startswith(HOLD):
        return to_upper(shorten_note(transition.note))
    is_plural = len({one.subject for one in group}) > 1
    actors = sorted({one.actor for one in group}, key=get_natural_sort_key)
    actor = describe_actor(actors[0])
    if actors[1:]:
        nodes = [one.partition("/")[2] for one in actors]
        actor = f"The kubelets on {join_names(nodes) if len(nodes) < 3 else f'{len(nodes)} nodes'}"
    notes = sorted({one.transition.note for one in group}, key=get_natural_sort_key)
    total = sum(int(one.transition.note) for one in group if one.transition.note.isdecimal())
    text = transition.text
    if is_plural:
        # Each kind of component elects its leader with a Lease of its own.
        text = text.replace("the leader Lease", "their leader Leases")
        text = text.replace("{total}", "a total of {total}")
    if notes[1:]:
        text = text.replace("its manifest", "their manifests")
        # "a and b go to x and y" would read as if a went to x.
        text = text.replace("assign{v} {who} to", "spread{v} {who} across")
        actor = "The kubelets" if actors[1:] else actor
    if group[0].kind == "Node" and "{who}" in text and actors[0].startswith("kubelet/"):
        actor = "The kubelets" if actors[1:] else "The kubelet"
    is_nodes = transition.label in ("Scheduled", "Rules")
    words = {
        "actor": actor if text.startswith("{actor}") else to_lower(actor),
        "v": "" if actors[1:] else "s",
        "who": _name_subjects(group, more),
        "is": "are" if is_plural else "is",
        "s": "" if is_plural else "s",
        "note": shorten_note(transition.note),
        "notes": f"{len(notes)} nodes" if is_nodes and len(notes) > 3 else join_names(notes, 4),
        "total": format_count(total, "ready endpoint"),
    }
    return to_upper(text.format_map(words))


def write_reason(group: Sequence[Milestone]) -> str:
    """Give the reason for milestones that have the same key. One must not stand for the others."""
    first = group[0]
    reasons = list(dict.fromkeys(one.reason or one.transition.why for one in group))
    is_plural = any(one.subject != first.subject for one in group)
    has_pronoun = is_plural and to_lower(reasons[0]).startswith(("it ", "its "))
    if (reasons[1:] or has_pronoun) and first.transition.label in GENERAL_REASONS:
        return join_sentences([first.transition.why])
    reasons = [shorten_note(one, MAX_REASON_LENGTH) for one in reasons if one]
    if first.transition.topic.startswith(HOLD):
        others = [one for one in group if one.subject != first.subject]
        also = f"The same goes for {_name_subjects(others, 'more ')}" if others else ""
        return join_sentences([*reasons[:1], also])
    if len(reasons) < 2:
        return join_sentences(
            f"In each case, {to_lower(one)}" if has_pronoun else one for one in reasons
        )
    if len(reasons) == 2 and len("".join(reasons)) < MAX_REASON_LENGTH:
        if first.source and all(one.source == first.source for one in group):
            return join_sentences([reasons[0], f"Then {to_lower(reasons[1])}"])
    return join_sentences([f"For example, {to_lower(reasons[0])}"])


def describe_repeats(milestones: Sequence[Milestone], known: Container[object]) -> tuple[str, str]:
    """Return the title and the reason for steps that the story has told before.

    `known` has each earlier milestone's step, paired with its subject.
    """
    groups = group_by_key(one for one in milestones if one.transition.topic != NETWORK)
    # Endpoints that both come and go, as in a rollout, add nothing to the story.
    endpoints = group_by_key(one for one in milestones if one.transition.topic == NETWORK)
    effect = write_title(endpoints[0]) if groups and len(endpoints) == 1 else ""
    groups = groups or endpoints
    # Of several rounds of scaling, only the last one is still true.
    groups = list({(one[0].step, one[0].subject): one for one in groups}.values())
    clauses: list[tuple[str, str]] = []
    for group in groups:
        is_known = [(one.step, one.subject) in known for one in group]
        title = write_title(group, "" if any(is_known) else "more ")
        # These say something new even about the same subject.
        is_new = group[0].transition.label.startswith(("Scaled", "Endpoints"))
        title = f"{title} again" if all(is_known) and not is_new else title
        clauses.append((group[0].transition.label, title))
    for group, (label, title) in zip(groups, clauses, strict=True):
        if len(groups) == 1 or (label in FAILURES and title.endswith(" again")):
            return title, join_sentences([write_reason(group), effect])
    while len(clauses) > 2 and sum(len(text) for _, text in clauses) > MAX_REASON_LENGTH:
        details = (one for label in (*DETAILS, "Ready") for one in clauses if one[0] == label)
        clauses.remove(next(details, clauses[-2]))
    steps = [one for group in groups for one in group]
    pods = [one for one in steps if one.subject[0] == "Pod"]
    subjects = [one for one in pods if one.kind == "new Pod"] or pods or steps
    is_more = not any((one.step, one.subject) in known for one in subjects)
    who = _name_subjects([one for one in subjects if one.name], "more " if is_more else "")
    return f"The same steps repeat{f' for {who}' if who else ''}", join_sentences(
        text for _, text in clauses
    )


def group_by_key(milestones: Iterable[Milestone]) -> list[list[Milestone]]:
    groups: dict[tuple[str, ...], list[Milestone]] = {}
    for one in milestones:
        groups.setdefault(one.key, []).append(one)
    return list(groups.values())


def _name_subjects(group: Sequence[Milestone], more: str = "") -> str:
    """Name the subjects of milestones, kind by kind. A pod without an owner is not a workload."""
    kinds: dict[tuple[str, bool], list[Milestone]] = {}
    for one in group:
        kinds.setdefault((one.subject[0], bool(one.group)), []).append(one)
    return join_names([_name_kind(part, more) for part in kinds.values()], 4, empty="")


def _name_kind(group: list[Milestone], more: str) -> str:
    first, names = group[0], sorted({one.name for one in group}, key=get_natural_sort_key)
    kind = first.subject[0]
    if not kind or (kind == "Node" and len(names) < 3):
        return join_names(map(to_lower, names))
    noun = COMMON_NOUNS.get(kind, kind)
    # Some of the pods may be old or new, and others not.
    age = first.kind.removesuffix(kind) if all(one.kind == first.kind for one in group) else ""
    if age == "new " and (more or first.transition.label in AGELESS_STEPS):
        age = ""
    # A StatefulSet's pods are known by their names, and other pods by their workload.
    is_named = not first.group or names[0].removeprefix(f"{first.group}-").isdigit()
    if len(names) == 1 and kind != "Pod":
        # A provisioned volume is named after the UID of its claim.
        return f"{age}{noun} {re.sub('^(pvc-.{8})-.{27}$', SHORT_NAME, names[0])}"
    if len(names) == 1 and is_named:
        return f"pod {names[0]}"
    counted = format_count(len(names), more + age + noun)
    if first.transition.label == "Blocked":
        # One failed read can hold up several pods on a node, but the trace names only one.
        counted = f"at least {counted}"
    if first.group:
        owners = list(dict.fromkeys(one.group for one in group))
        whose = join_names(owners) if len(owners) <= 3 else format_count(len(owners), "workload")
        # "2 pods of a and b" would read as if a had both.
        return f"{counted} (of {whose})" if 1 < len(owners) <= 3 else f"{counted} of {whose}"
    is_short = kind != "Node" and len("".join(names)) <= 24
    return f"{counted} ({join_names(names)})" if is_short else counted
