"""Keep each output of a notebook at its own cell's story.

An output follows its cluster until that cluster is displayed again after a further action, or
after a cell has run its story further. From then on, it shows its *bookmark*: a pinned copy of the
view as it was displayed, or as the user last left it.

The view that Python holds goes on following, and takes the output back when it is moved.
earlier_output.py handles the buttons of an output that shows its bookmark.

Outputs with no action between them move together. One whose story has been undone keeps its
pictures. Docked and embedded views, terminals, tasks and experiments always follow, as do the views
of a cluster that is served or followed, or that cannot be forked.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import TYPE_CHECKING

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.records.actions import get_action_log
from kubelab.explain.story import get_story
from kubelab.sim.kernel import SECOND, Event
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.desk import list_desks, lock_of
from kubelab.views.core.nesting import list_clusters
from kubelab.views.core.widgets.pinned_copy import pin_copy

if TYPE_CHECKING:
    from kubelab.views.core.view import View
    from kubelab.views.core.widgets.widget import LiveView

GONE = "The cluster has gone back, so this story is no longer part of its history."


class Bookmark:
    """A pinned copy of a view, and how it relates to the clusters that it was taken from.

    Attributes:
        cluster: The user's cluster. The copy has a fork of it.
        last_actions: For each cluster in the picture, the latest action at the time.
        group: A token shared by the outputs that stopped following at the same time.
        view: The copy.
        trace: The events of the copy that have really happened. A step can add others to the fork.
        ns: The time up to which they have happened.
    """

    def __init__(self, view: View) -> None:
        self.cluster: ClusterLike = view.cluster
        self.last_actions = {one: find_last_action(one) for one in list_clusters(view)}
        self._moments = {one: (len(one.trace), one.world.now) for one in self.last_actions}
        self.group: object = None
        self.move_to(pin_copy(view))

    def move_to(self, view: View) -> None:
        """Hold a copy whose fork has not run by itself."""
        self.view, self.trace = view, view.cluster.trace.fork()
        self.ns: int = view.cluster.world.now
        # A rewind replaces the cluster's trace, so one that has had all of the events keeps them.
        self._complete_trace: object = None

    def count_remaining_events(self) -> int:
        """Return how many of the events the cluster still has, after any Undo or rewind."""
        trace = self.cluster.trace
        # A served cluster discards its oldest events, which leaves nothing to compare.
        if trace is self._complete_trace or trace.begins != self.trace.begins:
            return len(self.trace)
        count = trace.count_shared(self.trace)
        self._complete_trace = trace if count == len(self.trace) else None
        return count

    @property
    def is_gone(self) -> bool:
        """Whether the cluster has lost a part of the story, and not only later heartbeats."""
        count = self.count_remaining_events()
        if count == len(self.trace):
            return False
        return count < _find_last_milestone(self.view.cluster, len(self.trace))

    def is_behind(self, cluster: ClusterLike) -> bool:
        """Check whether the user has since changed, run or rewound a cluster in the picture."""
        if cluster not in self.last_actions:
            return False
        if self.last_actions[cluster] != find_last_action(cluster) or self.is_gone:
            return True
        size, ns = self._moments[cluster]
        if cluster.world.now - ns >= SECOND:
            return True
        # A command that only reads also adds events, but none that the story tells.
        latest = len(cluster.trace)
        return latest > size and _find_last_milestone(cluster, latest) > size


def _find_last_milestone(cluster: ClusterLike, event: int) -> int:
    story = get_story(cluster, event)
    return story.waves[-1].milestones[-1].event if story.waves else story.start


def find_last_action(cluster: ClusterLike) -> Event | None:
    log = get_action_log(cluster)
    event = max([0, *log.actions[-1:], *log.changes[-1:]])
    return cluster.trace[event - 1] if event > cluster.trace.begins else None


def must_follow(live: LiveView) -> bool:
    """Check whether an output is a place to work or to watch, rather than a cell's result."""
    view = live.following
    if live.is_embedded or view.desk.experiment or not hasattr(view.cluster, "fork"):
        return True
    journal = get_journal(view.cluster)
    return journal.is_task or journal.has_running_clock


def take_bookmark(live: LiveView) -> Bookmark | None:
    """Record what an output shows, unless it has to keep following."""
    if must_follow(live):
        return None
    with lock_of(live.following.cluster):
        try:
            live.view.owner.player.catch_up()
            return Bookmark(live.following)
        except (ValueError, TypeError):
            # The cluster has a real etcd, or an object of the user's that cannot be copied.
            return None


def iter_bookmarks() -> Iterator[tuple[LiveView, Bookmark]]:
    """Iterate over the outputs that have a bookmark."""
    for desk in list_desks():
        for view in desk.iter_views():
            live = view.live
            if live is not None and live.source is view and live.bookmark is not None:
                yield live, live.bookmark


def find_sequel(bookmark: Bookmark) -> ClusterLike | None:
    """Return a cluster that has what followed a bookmark. After a rewind, a later output may."""
    size = len(bookmark.trace)
    if bookmark.cluster.trace.begins != bookmark.trace.begins:
        return None
    if bookmark.count_remaining_events() == size:
        return bookmark.cluster
    forks: list[ClusterLike] = [
        other.view.cluster
        for _, other in iter_bookmarks()
        if other.cluster is bookmark.cluster
        and len(other.trace) > size
        and other.trace.count_shared(bookmark.trace) == size
    ]
    return max(forks, key=lambda fork: len(fork.trace), default=None)


def list_companions(live: LiveView) -> list[tuple[LiveView, Bookmark]]:
    """Return the other outputs that no action or wait separates from this one."""
    if live.bookmark is None:
        return []
    return [
        (other, bookmark)
        for other, bookmark in iter_bookmarks()
        if other is not live
        and other.is_earlier == live.is_earlier
        and bookmark.group is live.bookmark.group
        and bookmark.cluster is live.bookmark.cluster
        and bookmark.last_actions == live.bookmark.last_actions
        and bookmark.is_gone == live.bookmark.is_gone
    ]


def pin_earlier_outputs(displayed: View) -> None:
    """Send outputs back to their bookmarks, if a new one shows their cluster further on."""
    clusters, group = list_clusters(displayed), object()
    with lock_of(displayed.cluster):
        for live, bookmark in iter_bookmarks():
            if live.is_earlier or must_follow(live):
                continue
            # A workbench goes along when kubectl turns to another cluster.
            shown = live.source.follow_terminal().cluster
            has_switched = shown is not bookmark.cluster and shown in clusters
            if has_switched or any(map(bookmark.is_behind, clusters)):
                bookmark.group = group
                live.stop_waiting()
                live.display(bookmark.view)
