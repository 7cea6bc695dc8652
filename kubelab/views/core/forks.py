"""Open one fork at a time in a widget, and keep those in which the user has worked.

The cluster owns its forks, and no view does, so they outlive a cell that runs again and a page
that is reloaded. A What if… question counts as a fork once the user has made a change in it.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.records.actions import has_changes
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.desk import get_desk

if TYPE_CHECKING:
    from kubelab.views.core.view import View
    from kubelab.views.core.widgets.widget import LiveView

FORK, QUESTION = "fork", "question"
MAX_LABEL_LENGTH = 48


class _KeptForks(list[ClusterLike]):
    """The forks of one cluster that have had work in them. The page knows each by its index."""


def name_copy(live: LiveView) -> str:
    """Return what the controls act on, if that is not the cluster that the user has opened."""
    view = live.view.owner
    if view.cluster is live.root.cluster:
        return FORK if view.origin or live.root.origin else ""
    return QUESTION if view.desk.experiment else FORK


def name_departure(live: LiveView) -> str:
    """Return what Leave closes: `preview`, `fork`, `question` or `view`."""
    view = live.view
    if view.is_preview:
        return "preview"
    return name_copy(live) if view.outer and view.outer.cluster is not view.cluster else "view"


def show_fork(live: LiveView, twin: View) -> None:
    """Display a new fork in the place of any that is open, so that Leave leads to the original."""
    home = live.root
    while (inner := home.inner) and not inner.is_preview:
        if inner.cluster is not home.cluster and not inner.desk.experiment:
            break
        home = inner
    twin.origin = home
    home.show_inside(twin)


def keep_work(live: LiveView) -> None:
    """Keep the fork that is displayed, if the user has worked in it."""
    fork = live.view.owner.cluster
    if fork is live.root.cluster or not _has_work(fork):
        return
    kept = _get_kept(live)
    if fork not in kept:
        kept.append(fork)


def describe_kept(live: LiveView) -> list[dict[str, object]]:
    """Describe the forks that have work in them, beginning with the newest."""
    return [
        {
            "index": index,
            "kind": QUESTION if get_desk(fork).experiment else FORK,
            "last": _describe_last_action(fork),
            "is_shown": fork is live.view.owner.cluster,
        }
        for index, fork in reversed(list(enumerate(_get_kept(live))))
        # Only the workbench can show a question.
        if _has_work(fork) and (live.root.describe_tabs() or not get_desk(fork).experiment)
    ]


def return_to(live: LiveView, index: int) -> None:
    """Display a fork that has been left, at the step that it had reached."""
    kept = _get_kept(live)
    if not 0 <= index < len(kept):
        raise Misuse("that fork no longer exists")
    home = live.root.open_tab
    twin = home.copy_for(kept[index])
    twin.origin, twin.follows_story, twin.has_acted = home, home.follows_story, True
    home.show_inside(twin)
    if tab := live.root.describe_tabs().get("tab"):
        # The tab turns to the fork's own subject.
        live.root.select("tab", str(tab))


def _get_kept(live: LiveView) -> _KeptForks:
    kept: _KeptForks = live.source.cluster.caches.of(_KeptForks)
    return kept


def _has_work(fork: ClusterLike) -> bool:
    journal, experiment = get_journal(fork), get_desk(fork).experiment
    if experiment is None or not journal.done:
        return bool(journal.done)
    # A question repeats its own commands whenever it is opened.
    if experiment.end is None:
        return has_changes(fork, experiment.since)
    return journal.has_changes(experiment.end)


def _describe_last_action(fork: ClusterLike) -> str:
    label = get_journal(fork).done[-1].checkpoint.label
    return label if len(label) <= MAX_LABEL_LENGTH else f"{label[: MAX_LABEL_LENGTH - 1]}…"
