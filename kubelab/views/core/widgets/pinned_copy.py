"""Copy a view, and pin the copy on a fork that the cluster's later history cannot reach.

A pin alone holds a position. However, only the latest story has an ending, and endings, previews
and new tabs all read the cluster's present. On a fork, that present stays what it was.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.index import get_readings
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.desk import get_desk
from kubelab.views.core.nesting import list_clusters

if TYPE_CHECKING:
    from kubelab.views.core.view import View


def fork_with_stories(cluster: ClusterLike, event: int | None = None) -> ClusterLike:
    """Return a fork that need not read the actions of the shared past again."""
    fork = cluster.fork(event)
    get_readings(fork).actions = get_readings(cluster).actions[:]
    return fork


def pin_copy(view: View, fork: ClusterLike | None = None) -> View:
    """Return a pinned copy of a view, with the tab or preview that is open in it.

    `fork` has to include the view's moment. The default is a fork of its cluster's present.
    """
    forks = {cluster: fork_with_stories(cluster) for cluster in list_clusters(view)}
    if fork is not None:
        forks[view.cluster] = fork
    _copy_surroundings(view, forks[view.cluster])
    return _copy_chain(view, forks, None)


def _copy_surroundings(view: View, fork: ClusterLike) -> None:
    """Give a fork the view's position and selection, and the text of its command line."""
    desk, journal, original = get_desk(fork), get_journal(fork), get_journal(view.cluster)
    desk.position = view.open_tab.position.copy_for(fork)
    desk.click, desk.since = view.desk.click, view.desk.since
    desk.has_read_hidden_file = view.desk.has_read_hidden_file
    original.prepare_fork(fork)
    journal.show_command(original.last_command, original.last_output, original.last_error)
    journal.screen, journal.has_command_line = original.screen, original.has_command_line


def _copy_chain(view: View, forks: Mapping[ClusterLike, ClusterLike], outer: View | None) -> View:
    twin = view.duplicate(forks.get(view.cluster, view.cluster))
    twin.outer = outer
    if view.origin is view.outer:
        twin.origin = outer
    if view.cluster in forks:
        # The tabs of a copy share its pin.
        twin.player.pinned_position = twin.desk.position
    for name, value in view.options.items():
        if isinstance(value, type(view.cluster)):
            twin.options[name] = forks.get(value, value)
    if view.inner is not None:
        twin.inner = _copy_chain(view.inner, forks, twin)
    return twin
