"""Edit labels and preview cascading deletions in the owners view.

Labels and selectors are edited in a fork, where the controllers react as usual: a pod that no
longer matches is released and replaced, and a Service selects different pods. The preview of a
deletion is computed from the owner references for each of the three propagation policies, without
deleting anything.

Upstream: `kubectl label`, `kubectl set selector` and `kubectl delete --cascade`.
"""

from __future__ import annotations

from collections import Counter
from functools import partial
from typing import TYPE_CHECKING, Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.explain.past import find_object, split_name
from kubelab.sim.interface.plurals import join_names
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.control import Control, parse_labels
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.controls.objects import find_target
from kubelab.views.core.desk import get_desk
from kubelab.views.core.frames.words import plural
from kubelab.views.owners_view.tree import iter_rows

if TYPE_CHECKING:
    from kubelab.views.core.view import View

POLICIES = ("background", "foreground", "orphan")
NONE = "nothing"


def get_selected_object(
    cluster: ClusterLike, moment: Any, kinds: tuple[str, ...]
) -> dict[str, Any] | None:
    """Return the selected object with its labels as text, if it is of a kind that this view
    shows.
    """
    kind, name = get_desk(cluster).selection or ("", "")
    obj = find_object(moment, kind, name) if kind in kinds else None
    if obj is None:
        return None
    pairs = get(obj, "spec", "selector") if kind == "Service" else get(obj, "metadata", "labels")
    text = ", ".join(f"{key}={value}" for key, value in sorted((pairs or {}).items()))
    return {"kind": kind, "name": name, "short": split_name(name)[1], "labels": text}


def list_inputs(view: View, data: dict[str, Any]) -> list[Control]:
    """Return the search field, and the label editor and deletion preview for the selection."""
    selected, policy = data["chosen"], view.options.get("policy") or NONE
    controls = [Control("find", "Find", "text", view.options.get("find"))] if data["many"] else []
    if selected is None:
        return controls
    label = "Try selector" if selected["kind"] == "Service" else "Try labels"
    make = partial(Control, place="selection")
    controls.append(make("labels", label, "text", selected["labels"]))
    controls.append(make("policy", "Preview deletion", "choice", policy, options=[NONE, *POLICIES]))
    if policy != NONE and (target := find_target(view, selected["kind"], selected["name"])):
        command = target.kubectl("delete", f"--cascade={policy}", "--wait=false")
        controls.append(make("delete", "Delete as previewed", run=command, then=_show_deletion))
    return controls


def _show_deletion(view: View, start: int) -> None:
    view.desk.selection = None
    view.change(policy=NONE).settle()


def handle_input(view: View, name: str, value: str) -> View:
    """Search, edit labels in a fork, or preview a deletion."""
    if name in ("policy", "find"):
        view.change(**{name: value.strip()})
        if name == "find" and value.strip() and not view.frame["hits"]:
            view.alert = f"No object has {value.strip()!r} in its name."
        return view
    if name != "labels":
        raise Misuse(f"the owners view has no input {name!r}")
    labels, where = parse_labels(value), view if view.origin else view.fork()
    target = find_target(where.now(), *(view.desk.selection or ("", "")))
    if target is None:
        raise Misuse("no object is selected; click one in the picture, or call select(kind, name)")
    commands = target.set_labels(labels, get(target.obj, "metadata", "labels") or {})
    get_journal(where.cluster).run(
        [target.set_selector(labels)] if target.kind == "Service" else commands
    )
    return where.settle()


def preview_deletion(trees: list[dict[str, Any]], thing: dict[str, Any] | None, policy: str) -> str:
    """Set `fate` on the objects that a deletion would affect, and return a summary sentence."""
    if thing is None or policy not in POLICIES:
        return ""
    wanted = thing["kind"], thing["name"]
    root = next((row for row in iter_rows(trees) if (row["kind"], row["name"]) == wanted), None)
    if root is None:
        return (
            f"Only {thing['kind']} {thing['short']} would be deleted, because it has no dependents."
        )
    root["fate"] = "would be deleted"
    below = list(iter_rows(root["children"]))
    if policy == "orphan":
        for child in root["children"]:
            child["fate"] = "would be orphaned"
        orphans = join_names([f"{child['kind']} {child['short']}" for child in root["children"]])
        return f"Orphan: only {thing['short']} is deleted, leaving {orphans} without an owner."
    for row in below:
        row["fate"] = "would be deleted"
    counts = Counter(row["kind"] for row in below)
    dependents = join_names([plural(count, kind) for kind, count in counts.items()])
    if not below:
        return f"Only {thing['short']} would be deleted, because it has no dependents."
    if policy == "foreground":
        return f"Foreground: Kubernetes deletes {dependents} first, and then {thing['short']}."
    return f"Background: {thing['short']} is deleted immediately, followed by {dependents}."


def mark_matches(rows: list[dict[str, Any]], wanted: str) -> int:
    """Mark the objects whose name contains `wanted` and their owners, and count the matches."""
    count = 0
    for row in rows:
        below = mark_matches(row["children"], wanted)
        matches = bool(wanted) and wanted in row["name"]
        row["hit"], count = matches or below > 0, count + below + matches
    return count
