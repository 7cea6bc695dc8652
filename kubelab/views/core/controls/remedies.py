"""Preview a remedy in the place of any view, and offer to apply it to that view's cluster."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.past import find_object
from kubelab.explain.records.actions import get_action_log
from kubelab.explain.traffic.own_requests import build_probes, identify_call
from kubelab.explain.traffic.probes import send_probes
from kubelab.sim.kernel import Event
from kubelab.views.core.controls.control import Control, join_command
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.controls.rehearsal import rehearse

if TYPE_CHECKING:
    from kubelab.views.core.view import View


class PreviewedRemedy(NamedTuple):
    """A remedy's commands, and the last change to the cluster on which they were tried."""

    commands: tuple[str, ...]
    last_change: Event | None
    button: str
    then: Callable[[View, int], object] | None


def preview_remedy(
    view: View,
    commands: Sequence[str],
    failed_request: int = 0,
    *,
    button: str = "",
    then: Callable[[View, int], object] | None = None,
) -> None:
    """Show the ending that some commands would have.

    If the story was about a request that failed in the event `failed_request`, repeat that request.
    `button` names the control that opens the preview, unless that control stays beside Apply.
    `then` moves the view after the commands, both in the preview and after Apply.
    """
    tab = view.open_tab
    source = tab.cluster.fork(tab.cursor.event) if tab.is_past else tab.cluster
    rehearsal = rehearse(source, commands)
    # One request that happens to succeed must not cover an ending at which something is broken.
    if failed_request and not rehearsal.describe_ending().is_failure:
        _repeat_request(rehearsal.fork, failed_request)
    twin = tab.copy_for(rehearsal.fork)
    twin.follows_story, twin.is_tab = tab.follows_story, False
    twin.is_preview, twin.previewed_commands = True, "\n".join(commands)
    twin.remedy = PreviewedRemedy(tuple(commands), _find_last_change(tab.cluster), button, then)
    if then:
        then(twin, rehearsal.start)
    twin.player.pass_to_present(None, was_over=False)
    tab.show_inside(twin)


def get_previewed_remedy(view: View) -> PreviewedRemedy | None:
    """Return the remedy whose preview stands in for a view, unless the cluster has changed."""
    preview = view.open_tab.inner
    remedy = preview.remedy if preview else None
    return remedy if remedy and remedy.last_change == _find_last_change(view.cluster) else None


def end_outdated_preview(shown: View) -> None:
    """Close a remedy's preview once a cell, a terminal or another tab has changed the cluster."""
    if shown.remedy and not get_previewed_remedy(shown.owner):
        shown.owner.end_preview()


def list_preview_controls(remedy: PreviewedRemedy) -> list[Control]:
    apply = Control(
        "apply", "Apply", run=remedy.commands, then=remedy.then, style="primary", place="status"
    )
    # The second click of a double click finds the preview open.
    again = Control(remedy.button, "", apply=lambda *_: None, place="unlisted")
    return [apply, again] if remedy.button else [apply]


def _find_last_change(cluster: ClusterLike) -> Event | None:
    event = max([0, *get_action_log(cluster).changes[-1:]])
    return cluster.trace[event - 1] if event > cluster.trace.begins else None


def _repeat_request(fork: ClusterLike, start: int) -> None:
    """Send the request that has failed once more, unless the pod that sent it is gone."""
    call = fork.trace[start - 1]
    pod = find_object(fork.moment(), "Pod", call.detail.get("pod") or "")
    if pod and identify_call(call):
        send_probes(fork, build_probes(pod, [call]))
    elif call.verb == "curl" and not call.detail.get("pod"):
        # Only the terminal resolves the host of an Ingress.
        command = join_command("curl", "-k", call.detail["url"])
        get_journal(fork).run([command], keeps_failure=True)
