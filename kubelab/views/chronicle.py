"""A text summary of your actions and of the decisions that the cluster made as a result.

Each action starts a paragraph, which lists the first decisions that it caused and counts the rest.
A last paragraph has the decisions of the same period that had other causes.
Long pauses are mentioned explicitly, so that they are not overlooked.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.moments import resolve_moment
from kubelab.explain.records.actions import is_user_action
from kubelab.sim.interface.results import Text
from kubelab.sim.kernel import SECOND, Event
from kubelab.views.core.frames.words import plural
from kubelab.views.core.inspection.causes import format_elapsed
from kubelab.views.core.inspection.decisions import is_decision

# Pauses between decisions are mentioned if they are longer than this.
QUIET_NS = 20 * SECOND


def story(
    cluster: ClusterLike,
    *,
    lines: int = 8,
    since_event: int | Event = 0,
    since_revision: int | None = None,
    about: Any = None,
) -> str:
    """Describe each of your actions, and the decisions that it caused, as text.

    Args:
        cluster: The cluster.
        lines: The maximum number of decisions to list for each action.
        since_event: Start after this event, or the event with this ID.
        since_revision: Start after this etcd revision instead.
        about: Include only the causes of this event, event ID or object, such as `pod/web`.

    Returns:
        The text, with one numbered paragraph for each action. Decisions that none of these actions
        caused come last.

    Example:
        >>> print(views.story(c, about="pod/client"))
        1. ...You ...
    """
    since = 0
    if since_event or since_revision is not None:
        since = resolve_moment(cluster, since_event or None, since_revision, "since_revision")
    trace = cluster.trace
    if about is None:
        events = (trace[index] for index in range(max(since, trace.begins), len(trace)))
    else:
        events = (event for event in cluster.why(about) if event.id > since)
    paragraphs, others = _group_by_action(events)
    if not paragraphs:
        return _explain_absence(cluster, since, is_filtered=about is not None)
    start = trace[0].ns
    texts = []
    for number, (act, *decisions) in enumerate(paragraphs, 1):
        heading = f"{number}. {format_elapsed(act.ns - start)}  {cluster.tell(act)}"
        texts.append([heading, *_list_decisions(cluster, decisions, act.ns, lines)])
    if others:
        heading = "Meanwhile, for other reasons:"
        texts.append([heading, *_list_decisions(cluster, others, others[0].ns, lines)])
    return Text("\n\n".join(map("\n".join, texts)))


def _group_by_action(events: Iterable[Event]) -> tuple[list[list[Event]], list[Event]]:
    """Return each action with its decisions, and the other decisions since the first action."""
    paragraphs: list[list[Event]] = []
    others: list[Event] = []
    # For each event that follows from an action, the paragraph of the nearest such action.
    homes: dict[int | None, list[Event]] = {}
    for event in events:
        if is_user_action(event):
            paragraphs.append([event])
            homes[event.id] = paragraphs[-1]
            continue
        if event.cause in homes:
            homes[event.id] = homes[event.cause]
        if paragraphs and is_decision(event):
            homes.get(event.id, others).append(event)
    return paragraphs, others


def _explain_absence(cluster: ClusterLike, since: int, *, is_filtered: bool) -> str:
    if max(since, 0) < cluster.trace.begins:
        return "Your earlier actions were discarded from the history to save memory."
    if not is_filtered:
        return "You have done nothing since then." if since > 0 else "You have done nothing yet."
    if since > 0:
        return "None of your actions since then led to that."
    if cluster.world.is_reopened:
        return "None of your actions since the cluster was opened led to that."
    return "None of your actions led to that."


def _list_decisions(
    cluster: ClusterLike, decisions: list[Event], before_ns: int, lines: int
) -> list[str]:
    out, start = [], cluster.trace[0].ns
    for event in decisions[:lines]:
        if event.ns - before_ns > QUIET_NS:
            quiet = round((event.ns - before_ns) / SECOND)
            out.append(f"   … {quiet} seconds pass …")
        before_ns = event.ns
        out.append(f"   {format_elapsed(event.ns - start)}  {cluster.tell(event)}")
    rest = len(decisions) - lines
    if rest > 0:
        out.append(f"   … and {plural(rest, 'more decision')}.")
    return out
