"""What the controller manager's card compares: the pods that a workload wants and has."""

from __future__ import annotations

from typing import TypedDict

from kubelab.explain.inference import is_active
from kubelab.explain.past import split_name
from kubelab.views.architecture_view.pod_rows import get_pod_state
from kubelab.views.architecture_view.store import (
    WORKLOAD_KINDS,
    Identity,
    ObjectTree,
    get_row,
    is_system_object,
    summarize_object,
)
from kubelab.views.core.evidence import Fact, cite_object, compute, constant
from kubelab.views.core.workload_colors import WorkloadColors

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
    tree: ObjectTree, selected: Identity, colors: WorkloadColors, moment: int
) -> dict[str, object]:
    """Choose the `workload` of the step or the selection, or else one that is not ready.

    If a step is about something else, `reconciled` names that.
    """
    lineage = tree.list_lineage(tree.subject)
    own = [
        one
        for one in tree.children.get(None, ())
        if one[0] in WORKLOAD_KINDS and not is_system_object(one)
    ]
    unready = [one for one in own if not get_row(tree.objects[one])["ready"]]
    roots = [*lineage[:1], *tree.list_lineage(selected)[:1], *unready]
    workloads = [one for one in roots if one[0] in WORKLOAD_KINDS] or own[: len(own) <= MAX_NAMED]
    subject = lineage[0] if lineage else tree.subject
    return {
        "workload": _describe_workload(tree, workloads[0], colors, moment) if workloads else None,
        "workloads": compute("count", *(cite_object(tree.objects[one], "kind") for one in own)),
        "reconciled": _name_subject(subject) if subject and subject not in workloads else "",
    }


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
