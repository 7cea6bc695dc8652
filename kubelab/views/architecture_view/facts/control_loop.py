"""What the controller manager's card compares: the pods that a workload wants and has."""

from __future__ import annotations

from collections.abc import Iterator
from typing import TypedDict

from kubelab.explain.health.inference import is_active
from kubelab.explain.past import split_name
from kubelab.explain.records.writers import get_decision
from kubelab.sim.kernel import Event
from kubelab.views.architecture_view.facts.pod_rows import get_pod_state
from kubelab.views.architecture_view.facts.store import (
    WORKLOAD_KINDS,
    Identity,
    ObjectTree,
    get_row,
    is_system_object,
    summarize_object,
)
from kubelab.views.architecture_view.facts.story_state import StoryState
from kubelab.views.core.drawing.evidence import Fact, cite_object, compute, constant
from kubelab.views.core.drawing.workload_colors import WorkloadColors
from kubelab.views.core.inspection.topic import Topic

# With more workloads than this, the card counts them while all are ready.
MAX_NAMED = 3
MAX_DOTS = 6


class Workload(TypedDict):
    """A workload and its state in a few words. `dots` has the style of each of a few replicas."""

    kind: str
    name: str
    text: str
    tone: str
    has: Fact | None
    dots: list[str]
    facts: list[Fact]


def describe_control_loop(
    tree: ObjectTree, topic: Topic, story: StoryState, colors: WorkloadColors, step: Event | None
) -> dict[str, object]:
    """Choose the `workload` of the step or the subject, or else one of the story's apps.

    If a step is about something else, `reconciled` names that.
    """
    lineage, moment = tree.list_lineage(tree.subject), story.cut.end
    # A workload's topmost owner can be an operator's custom resource, which then names the app.
    apps = {one: top for top in tree.children.get(None, ()) for one in _iter_workloads(tree, top)}
    stored = list(apps)
    by_app = {f"{top[1]}/{top[2]}": one for one, top in apps.items()}
    by_app |= {f"{one[1]}/{one[2]}": one for one in stored}
    own = list(dict.fromkeys(by_app[app] for app in topic.apps if app in by_app))
    own = [one for one in own if not is_system_object(one)] or own
    named = topic.list_apps(topic.subject) if topic.subject else []
    # The ending of a story about many apps counts them.
    if len(own) > MAX_NAMED and not (topic.clicked or topic.cursor.focus):
        named = []
    own = own or [one for one in stored if not is_system_object(one)]
    unready = [one for one in own if not get_row(tree.objects[one])["ready"]]
    roots = [
        *(one for one in lineage if one in apps),
        *(by_app[app] for app in named if app in by_app),
        *unready,
    ]
    workloads = [one for one in roots if one[0] in WORKLOAD_KINDS] or own[: len(own) <= MAX_NAMED]
    workload = _describe_workload(tree, workloads[0], colors, moment) if workloads else None
    if workload and (compared := _find_compared(tree, step, workloads[0])):
        # In a rollout, a ReplicaSet wants and has only some of its Deployment's pods.
        part = _describe_workload(tree, compared, colors, moment)
        workload = workload if part["text"] == workload["text"] else part
    if not (set(lineage) & set(workloads) or by_app.keys() & topic.apps):
        workload = _describe_deleted(story, tree) or workload
    subject = next((one for one in lineage if one in apps), lineage[0] if lineage else tree.subject)
    return {
        "workload": workload,
        "workloads": compute("count", *(cite_object(tree.objects[one], "kind") for one in own)),
        "reconciled": _name_subject(subject) if subject and subject not in workloads else "",
    }


def _find_compared(tree: ObjectTree, step: Event | None, owner: Identity) -> Identity | None:
    """Return the ReplicaSet of a workload whose pods the controller has counted in a step."""
    decision = get_decision(step) if step else None
    if decision is None or decision.actor != "replicaset":
        return None
    compared = (decision.subject.kind, *split_name(decision.subject.key))
    return compared if owner in tree.list_lineage(compared) else None


def _iter_workloads(tree: ObjectTree, identity: Identity) -> Iterator[Identity]:
    """Yield an object if it is a workload, or else the topmost workloads that it owns."""
    if identity[0] in WORKLOAD_KINDS:
        yield identity
        return
    for child in tree.children.get(identity, ()):
        yield from _iter_workloads(tree, child)


def _describe_deleted(story: StoryState, tree: ObjectTree) -> Workload | None:
    """Describe the first workload that the user has deleted in the story, if there is one."""
    for kind, key in story.written:
        if kind in WORKLOAD_KINDS and (kind, *split_name(key)) not in tree.objects:
            return Workload(
                kind=kind,
                name=key,
                text="deleted",
                tone="",
                has=None,
                dots=[],
                facts=[constant(key)],
            )
    return None


def _name_subject(subject: Identity) -> str:
    kind, _, name = subject
    # The key of a periodic check names no object, as in `(all nodes)`.
    return f"checks {name.strip('()')}" if name.startswith("(") else f"{kind} {name}"


def _describe_workload(
    tree: ObjectTree, identity: Identity, colors: WorkloadColors, moment: int
) -> Workload:
    (kind, namespace, name), obj = identity, tree.objects[identity]
    text, facts = summarize_object(obj)
    wanted, has, dots = cite_object(obj, "spec", "replicas"), None, []
    if isinstance(wanted["value"], int) and identity != tree.deleted:
        keys = (("Pod", *split_name(key)) for key in tree.list_pods_of(identity))
        pods = [
            tree.objects[key]
            for key in keys
            if key != tree.deleted and is_active(tree.objects[key])
        ]
        has = compute(
            "count", *(cite_object(pod, "metadata", "name", event=moment) for pod in pods)
        )
        text, facts = f"wants {wanted['value']}, has {has['value']}", [wanted, has]
        ready = sum(get_pod_state(pod)[0] == "ready" for pod in pods)
        if max(wanted["value"], len(pods)) <= MAX_DOTS:
            dots = ["solid"] * ready + ["outline"] * (len(pods) - ready)
            dots += ["dashed"] * (wanted["value"] - len(pods))
    elif identity == tree.deleted:
        text, facts = "deleted", []
    return {
        "kind": kind,
        "name": f"{namespace}/{name}",
        "text": text,
        "tone": colors.get_tone(kind, f"{namespace}/{name}"),
        "has": has,
        "dots": dots,
        "facts": [*facts, constant(name)],
    }
