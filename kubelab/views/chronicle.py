"""A text summary of your actions and of the decisions that the cluster made as a result.

Each action starts a paragraph, which lists the first decisions that followed and counts the rest.
Long pauses are mentioned explicitly, so that they are not overlooked.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.moments import resolve_moment
from kubelab.explain.records.actions import is_user_action
from kubelab.sim.interface.results import Text
from kubelab.sim.kernel import SECOND
from kubelab.views.core.frames.words import plural
from kubelab.views.core.inspection.causes import format_elapsed
from kubelab.views.core.inspection.decisions import is_decision

# Pauses between decisions are mentioned if they are longer than this.
QUIET_NS = 20 * SECOND


def story(
    cluster: ClusterLike,
    *,
    lines: int = 8,
    since_event: int = 0,
    since_revision: int | None = None,
    about: Any = None,
) -> str:
    """Describe each of your actions, and the decisions that followed it, as text.

    Args:
        cluster: The cluster.
        lines: The maximum number of decisions to list for each action.
        since_event: Start after the event with this ID.
        since_revision: Start after this etcd revision instead.
        about: Include only the causes of this event, event ID or object, such as `pod/web`.

    Returns:
        The text, with one numbered paragraph for each action.

    Example:
        >>> print(views.story(c, about="pod/client"))
        1. ...You ...
    """
    if since_revision is not None:
        since_event = resolve_moment(cluster, since_event or None, since_revision, "since_revision")
    trace = cluster.trace
    paragraphs: list[list[Any]] = []
    events_since = (trace[index] for index in range(max(since_event, trace.begins), len(trace)))
    for event in cluster.why(about) if about is not None else events_since:
        if is_user_action(event):
            paragraphs.append([event])
        elif paragraphs and is_decision(event):
            paragraphs[-1].append(event)
    if not paragraphs:
        if trace.begins:
            return "Your earlier actions were discarded from the history to save memory."
        return "You have done nothing yet."
    start = trace[0].ns
    text = "\n\n".join(
        f"{number}. {_format_paragraph(cluster, events, start, lines)}"
        for number, events in enumerate(paragraphs, 1)
    )
    return Text(text)


def _format_paragraph(cluster: ClusterLike, events: list[Any], start: int, lines: int) -> str:
    act, decisions = events[0], events[1:]
    out = [f"{format_elapsed(act.ns - start)}  {cluster.tell(act)}"]
    before = act.ns
    for event in decisions[:lines]:
        if event.ns - before > QUIET_NS:
            quiet = round((event.ns - before) / SECOND)
            out.append(f"   … {quiet} seconds pass …")
        before = event.ns
        out.append(f"   {format_elapsed(event.ns - start)}  {cluster.tell(event)}")
    rest = len(decisions) - lines
    if rest > 0:
        out.append(f"   … and {plural(rest, 'more decision')}.")
    return "\n".join(out)
