"""Describe an event and the chain of its causes.

The sentences come from `Cluster.describe_event` and the chain from `Cluster.why`. This module adds
the actor, its color and the time.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.control_plane.controllers.narrator import format_controller_subject
from kubelab.explain.narration import name_handler
from kubelab.explain.records.actions import is_user_action
from kubelab.explain.sentences import mask_quotes
from kubelab.sim.kernel import Event
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.fonts import clip_text
from kubelab.views.core.drawing.palette import get_actor, get_label
from kubelab.views.core.inspection.decisions import describe_action, is_decision

# The middle of a longer chain is collapsed. The text version always includes every link.
MAX_CHAIN_LINKS = 14
# The number of breadcrumbs at each end, and a label's maximum length in characters and pixels.
CRUMBS_FIRST, CRUMBS_LAST, MAX_CRUMB_LENGTH, CRUMB_WIDTH = 2, 3, 26, 210
# The number of events that are read from each end of a chain to build the breadcrumbs.
CHAIN_END_EVENTS = 100

NO_CAUSES = {"crumbs": (), "chain": (), "followed": ()}

# The number of later events to search for effects, and the most effects to collect and to show.
EFFECT_SEARCH_WINDOW, MAX_EFFECTS, MAX_EFFECTS_SHOWN = 4000, 72, 6

# The maximum number of events that are listed between two stops.
MAX_SKIPPED_EVENTS = 60

# Labels for event verbs that would mean little to a beginner.
VERB_LABELS = {
    "txn": "writes", "put": "writes", "delete_range": "deletes", "range": "reads",
    "request": "gets a request",
    "response": "gets the reply", "answered": "gets the reply",
    "watched": "is notified", "watch_response": "is notified", "schedule_one": "decides",
    "sync": "compares", "ask": "asks", "act": "acts",
    "requeue": "checks again", "cri_answered": "gets the reply", "lookup": "looks up",
    "transmit": "sends", "packet": "forwards", "received": "answers", "resolved": "continues",
    "start": "starts", "halt": "stop", "begin": "start",
}  # fmt: skip
# Labels for what a kernel does with a packet that it does not forward.
VERDICT_LABELS = {
    "rejected": "rejects", "dropped": "drops", "lost": "cannot deliver", "late": "discards",
    "delivered": "delivers", "answered": "delivers", "refused": "delivers a refusal",
}  # fmt: skip


def format_clock(cluster: ClusterLike, cursor: Cursor) -> str:
    """Format the virtual time from the cluster's start to the cursor, such as `t+00:04.310`."""
    trace = cluster.trace
    if not len(trace) or not cursor.event:
        return "t+00:00.000"
    return format_elapsed(get_time_ns(trace, cursor) - trace[0].ns)


def format_elapsed(ns: int) -> str:
    """Format a duration in virtual time as minutes, seconds and milliseconds."""
    milliseconds = ns // 1_000_000
    minutes, rest = divmod(milliseconds, 60_000)
    hours, minutes = divmod(minutes, 60)
    head = f"{hours}:{minutes:02d}" if hours else f"{minutes:02d}"
    return f"t+{head}:{rest // 1000:02d}.{rest % 1000:03d}"


def describe_event(cluster: ClusterLike, focus: int, sentence: str = "") -> dict[str, str]:
    """Describe an event and its actor. A view can pass a more specific `sentence` to use
    instead.
    """
    if not focus:
        text = sentence or "Nothing has happened here yet; press Step to begin."
        return {"actor": "you", "who": "", "text": text, **split_sentence(text)}
    event = cluster.trace[focus - 1]
    text = sentence or cluster.tell(event)
    return {
        "actor": get_actor(event.target),
        "who": name_actor(event),
        "text": text,
        **split_sentence(text),
    }


def split_sentence(text: str) -> dict[str, str]:
    """Split a sentence before a colon, the word "because" or a semicolon, and change no word.

    The `tail` is the rest of the sentence, beginning with its punctuation.
    """
    for sign in (": ", " because ", "; "):
        at = mask_quotes(text).find(sign)
        what = text[:at].removesuffix(",")
        if at >= 0 and "{" not in what and "[" not in what:
            return {"what": what, "tail": text.removeprefix(what), "why": ""}
    return {"what": text, "tail": "", "why": ""}


def name_actor(event: Event) -> str:
    """Name the component, controller or program that handled an event, to start a sentence."""
    if stand_in := event.detail.get("stand_in"):
        return str(stand_in)
    if event.detail.get("controller") in ACTORS:
        return format_controller_subject(event.detail["controller"])
    return name_handler(event)


def describe_why(cluster: ClusterLike, cursor: Cursor) -> dict[str, object]:
    """Return the contents of the section "Why?"."""
    return {
        "crumbs": build_breadcrumbs(cluster, cursor.focus),
        "chain": describe_causes(cluster, cursor.focus),
        "followed": describe_effects(cluster, cursor.focus, cursor.event),
    }


def build_breadcrumbs(cluster: ClusterLike, focus: int) -> list[dict[str, Any]]:
    """Summarize the causes of an event as breadcrumbs: the user's action and the decisions after
    it.

    The messages between decisions are omitted. The middle of a long chain is collapsed, and only
    the two ends of a very long chain are read.
    """
    if not focus:
        return []
    way = cluster.trace.get_causal_chain(focus)
    unread = max(len(way) - 2 * CHAIN_END_EVENTS, 0)
    ends = (*way[:CHAIN_END_EVENTS], *way[CHAIN_END_EVENTS + unread :]) if unread else way
    chain = [cluster.trace[number - 1] for number in ends]
    out: list[Any] = []
    decisions = [event for event in chain[:-1] if is_decision(event) or is_user_action(event)]
    for event in decisions or chain[:-1]:
        # If a control loop repeats the same action, keep only the last repetition.
        if out and (out[-1].target, describe_action(out[-1])) == (
            event.target,
            describe_action(event),
        ):
            out.pop()
        out.append(event)
    out.append(chain[-1])
    links = [_build_breadcrumb(event) for event in out[:CRUMBS_FIRST]]
    folded = len(out) - CRUMBS_FIRST - CRUMBS_LAST
    if folded > 0 or unread:
        gap_label = "… many more …" if unread else f"… {folded} more …"
        links.append({"event": 0, "actor": "", "who": "", "text": gap_label})
    return links + [_build_breadcrumb(event) for event in out[CRUMBS_FIRST:][-CRUMBS_LAST:]]


def _label_verb(event: Event) -> str:
    if event.detail.get("refused") is True and event.actor != event.target:
        return "misses a message"
    if event.verb == "answered" and event.detail.get("error"):
        return "gets an error"
    if event.verb in ("packet", "transmit"):
        verdict = str(event.detail.get("verdict"))
        if verdict in ("forwarded", "refused") and event.detail.get("why"):
            return "refuses"
        if verdict in VERDICT_LABELS and (event.verb == "packet" or event.detail.get("why")):
            return VERDICT_LABELS[verdict]
    return VERB_LABELS.get(event.verb) or event.verb.replace("_", " ")


def summarize_event(event: Any) -> tuple[str, str]:
    """Return an event's actor and a summary of its action in two or three words."""
    verb, about = describe_action(event)
    if verb == event.verb.replace("_", " ") and event.verb in VERB_LABELS:
        verb, about = _label_verb(event), ""
    words = f"{verb} {about}".strip()
    who = ACTORS.get(str(event.detail.get("controller")), "") or get_label(event.target)
    who = event.detail.get("stand_in") or who
    return who, words if len(words) <= MAX_CRUMB_LENGTH else clip_text(verb, CRUMB_WIDTH)


def _build_breadcrumb(event: Any) -> dict[str, Any]:
    who, words = summarize_event(event)
    return {"event": event.id, "actor": get_actor(event.target), "who": who, "text": words}


def describe_causes(cluster: ClusterLike, focus: int) -> list[dict[str, Any]]:
    """List the causes of an event, starting with the user's action, with an actor and sentence
    each.
    """
    if not focus:
        return []
    trace = cluster.trace
    way = trace.get_causal_chain(focus)
    folded = len(way) - MAX_CHAIN_LINKS + 1 if len(way) > MAX_CHAIN_LINKS else 0
    last = way[5 + folded :]
    desk = get_desk(cluster)
    previous, desk.causes = desk.causes, {}
    for number in (*way[:5], *last):
        event, known = trace[number - 1], previous.get(number)
        desk.causes[number] = (
            known if known and known[0] is event else (event, _describe_link(cluster, event))
        )
    links = [link for _, link in desk.causes.values()]
    if folded:
        gap = {
            "event": 0,
            "actor": "",
            "who": "",
            "verb": f"… {folded} more …",
            "clock": "",
            "text": f"{folded} steps are not shown.",
        }
        return [*links[:5], gap, *links[5:]]
    return links


def _describe_link(cluster: ClusterLike, event: Any) -> dict[str, Any]:
    return {
        "event": event.id,
        "actor": get_actor(event.target),
        "who": event.detail.get("stand_in") or get_label(event.target),
        "verb": _label_verb(event),
        "clock": format_elapsed(event.ns - cluster.trace[0].ns),
        "text": cluster.tell(event),
    }


def find_effects(trace: Any, focus: int, until: int) -> list[int]:
    """Return the IDs of the first `MAX_EFFECTS` effects of an event, in order, up to event
    `until`.
    """
    reached = {focus}
    out: list[int] = []
    for index in range(focus, min(until, focus + EFFECT_SEARCH_WINDOW)):
        event = trace[index]
        if event.cause in reached:
            reached.add(event.id)
            out.append(event.id)
            if len(out) >= MAX_EFFECTS:
                break
    return out


def describe_effects(cluster: ClusterLike, focus: int, until: int) -> list[dict[str, Any]]:
    """Describe the first few effects of an event, up to event `until`."""
    if not focus or focus >= until:
        return []
    trace = cluster.trace
    effects = find_effects(trace, focus, until)[:MAX_EFFECTS_SHOWN]
    return [_describe_link(cluster, trace[number - 1]) for number in effects]


def describe_skipped_events(cluster: ClusterLike, before: int, focus: int) -> list[dict[str, Any]]:
    """Describe the events that a step skips between two stops."""
    trace = cluster.trace
    return [
        _describe_link(cluster, trace[at])
        for at in range(before, min(focus - 1, before + MAX_SKIPPED_EVENTS))
    ]


def format_causes(cluster: ClusterLike, focus: int) -> str:
    """Format the complete chain of causes as a numbered list."""
    if not focus:
        return "Nothing has happened here yet."
    start = cluster.trace[0].ns
    lines = [
        f"{number}. {format_elapsed(event.ns - start)}  {cluster.tell(event)}"
        for number, event in enumerate(cluster.why(focus), 1)
    ]
    return "\n".join(lines)
