"""The fields in which the user edits a container's `command` and `args`. Enter opens a preview."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from typing import TYPE_CHECKING, Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get
from kubelab.explain.past import find_object
from kubelab.sim.records.passages import HIDDEN
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.control import Control
from kubelab.views.core.controls.dispatch import is_exercise, show_action
from kubelab.views.core.drawing.picture import STACK_BELOW
from kubelab.views.kubelet_view.command_edits import (
    find_field,
    format_field,
    parse_field,
    plan_change,
)
from kubelab.views.kubelet_view.preview import Draft, choose_pod, rehearse_edit
from kubelab.views.kubelet_view.strip import FIELDS_HEIGHT, measure_fields

if TYPE_CHECKING:
    from kubelab.views.core.view import View

FIELDS = {
    "command": "Replaces the image's ENTRYPOINT and CMD",
    "args": "Replaces the image's CMD",
}
GAP = 12


def describe_fields(
    cluster: ClusterLike, pod: Obj | None, container: str, mask: Callable[[str], str]
) -> dict[str, str]:
    """Return the text of each field, or nothing if the container cannot be edited here."""
    if pod is None or is_exercise(cluster):
        return {}
    field = find_field(pod["spec"], container)
    if not (field and pod["spec"].get("nodeName")) or get(pod, "metadata", "deletionTimestamp"):
        return {}
    spec = next(one for one in pod["spec"][field] if one["name"] == container)
    return {name: format_field([mask(word) for word in spec.get(name) or ()]) for name in FIELDS}


def list_controls(view: View, data: dict[str, Any]) -> list[Control]:
    """Return the fields and, in a preview, the button that applies it."""
    if not data.get("fields") or view.game is not None:
        return []
    room, controls = measure_fields(view.width), []
    if view.width < STACK_BELOW:
        places = [(0.0, 0, room), (0.0, FIELDS_HEIGHT, room)]
    else:
        places = [(0.0, 0, room / 2), (room / 2 + GAP, 0, room / 2 - GAP)]
    has_several = len({one["name"] for one in data["interior"]["containers"]}) > 1
    for (name, text), (x, y, width) in zip(data["fields"].items(), places, strict=True):
        label = f"{data['container']}: {name}" if has_several and name == "command" else name
        controls.append(
            Control(
                name,
                label,
                "text",
                text,
                title=f"{FIELDS[name]}. Press Enter for a preview.",
                width=width,
                at=("fields", x, y),
                apply=partial(_preview, data, name),
            )
        )
    draft: Draft | None = data.get("draft")
    if not draft:
        return controls
    then = partial(_show_result, has_owner=draft["has_owner"])
    run, at = draft["commands"], ("choice", -1, 0)
    apply = Control("apply", "Apply", style="primary", width=72, run=run, then=then, at=at)
    return [*controls, apply]


def _preview(data: dict[str, Any], name: str, view: View, text: str) -> None:
    """Show what the container would do with a field's new text, in place of the view."""
    if text.strip() == data["fields"][name]:
        return
    words, container, cluster = parse_field(name, text), data["container"], view.cluster
    if any(HIDDEN in word for word in words):
        raise Misuse(
            f"{name} contains a Secret's value, which is hidden here; "
            "replace it with a variable, such as $(PASSWORD)"
        )
    draft: Draft | None = data.get("draft")
    key, store = (draft or data)["pod"], cluster.at(event=len(cluster.trace))
    pod = find_object(store, "Pod", key)
    if pod is None or not find_field(pod["spec"], container):
        raise Misuse(f"pod {key} no longer exists; press End, and edit the pod that is shown then")
    edits = {**(draft["edits"] if draft else {}), name: words}
    change = plan_change(store, pod, container, edits)
    rehearsal = rehearse_edit(cluster, key, change.commands)
    draft = Draft(
        pod=key,
        edits=edits,
        fields={**data["fields"], name: format_field(words)},
        commands=change.commands,
        has_owner=change.has_owner,
        ending=rehearsal.describe_ending(),
    )
    options = {"pod": choose_pod(rehearsal, key), "container": container, "calls": False}
    view.show_preview(rehearsal.fork, change.commands, **options, draft=draft)


def _show_result(view: View, start: int, *, has_owner: bool) -> None:
    # The owner's new pod has another name.
    if has_owner:
        view.change(pod=None, node=None)
    show_action(view, start)
