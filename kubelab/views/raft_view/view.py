"""The Raft view's entry point, stops, frames, sentences and controls.

The view works on both an `EtcdCluster` and a full cluster. The members' in-memory state at a point
in the past is obtained by replaying the simulation (see `explain/past.py`).

The cluster's own writes are folded into one cell. No time passes after a fault.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain import raft as story
from kubelab.explain import replication
from kubelab.explain.captions import Caption
from kubelab.explain.chapters.chapter import ACTION, CHAPTER, ENDING, STATE, STEP, Chapter
from kubelab.explain.past import inspect_at
from kubelab.explain.records.actions import has_actions
from kubelab.explain.story import Story
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.views.comparing import sweeps
from kubelab.views.core.arguments import require_cluster
from kubelab.views.core.controls.control import Control
from kubelab.views.core.controls.dispatch import show_action
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.evidence import Fact, cite, cite_fields, compute, constant
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.drawing.picture import STACK_BELOW, Picture
from kubelab.views.core.drawing.stand_ins import get_stand_in_name
from kubelab.views.core.frames.account import Account, Component
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.inspection.facts import HEAL
from kubelab.views.core.kind import BY_CHAPTER, Side
from kubelab.views.core.stepping import cursors
from kubelab.views.core.stepping.results import Arrival
from kubelab.views.core.stepping.steppers import StoryStepper
from kubelab.views.core.stepping.stop_filter import StatefulFilter
from kubelab.views.core.stepping.tour import list_checked_change
from kubelab.views.core.view import Kind, View
from kubelab.views.etcd_members import ANY_MEMBER, COLORS, DEMO_KEY, Members
from kubelab.views.raft_view import drawing, motion
from kubelab.views.raft_view.logs import Log, build_columns, summarize_entry
from kubelab.views.raft_view.members import get_members

MAX_ENTRIES = 12
HEARTBEAT_VERBS = ("heartbeat", "heartbeat_result", "heartbeat_timeout")
TIMERS = ("election_timeout", "campaign_now", "fsync")
# The label of each type of message between members.
MESSAGE_LABELS = {
    "request_pre_vote": "PreVote", "pre_vote_result": "PreVote",
    "request_vote": "RequestVote", "vote_result": "RequestVote",
    "append_entries": "AppendEntries", "append_result": "AppendEntries",
    "install_snapshot": "InstallSnapshot", "timeout_now": "TimeoutNow",
    "forward_proposal": "forwarded write",
    "read_index": "ReadIndex", "read_index_result": "ReadIndex",
}  # fmt: skip
OTHER_LABELS = {"heartbeat_result": "heartbeat", "answered": "reply", **story.CALLS}
CONTENTS = {
    "request_pre_vote": "term {term}", "pre_vote_result": "granted",
    "request_vote": "term {term}", "vote_result": "granted",
    "append_entries": "committed up to {leader_commit}", "append_result": "stored up to {index}",
}  # fmt: skip
REJECTIONS = {"pre_vote_result": "denied", "vote_result": "denied", "append_result": "logs differ"}


def raft(
    cluster: ClusterLike,
    *,
    beats: bool = False,
    by: str | None = None,
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show etcd's members, their Raft logs and their elections.

    An entry has the color of its term, and is dashed until the member knows that it is committed.
    Click a member to stop or isolate it. To cut the network, drag a line between two rows.

    Args:
        cluster: The cluster, or a standalone `EtcdCluster`.
        beats: Whether steps by message include heartbeats, and the cluster's own writes.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`, or `sweep` to
            compare alternatives. By default, the buttons step by chapter, and `step` by message.
            Both step by message with `beats`, and in an `EtcdCluster` that has only been started.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.raft(c).back()
    """
    is_alone = "apiserver-1" not in require_cluster(cluster).world.components
    if by is None and (beats or (is_alone and not has_actions(cluster, 0))):
        # No chapter tells a heartbeat, or how the members of a new cluster hold their election.
        by = "message"
    return View(cluster, KIND, {"beats": beats}, by=by, play=play, projector=projector)


@dataclass
class _FilterState:
    steps: set[int] = field(default_factory=set)
    followed: set[int] = field(default_factory=set)
    seen: int = 0


def make_stop_filter(
    cluster: ClusterLike, by: str, options: dict[str, Any]
) -> Callable[[Event], bool]:
    """Stop at the steps of the story and, by message, at the messages that follow from them."""

    def is_stop(event: Event, state: _FilterState) -> bool:
        if event.id > state.seen:
            state.steps.update(
                one.id for one in story.list_steps(cluster, state.seen + 1, len(cluster.trace))
            )
            state.seen = len(cluster.trace)
        if event.id in state.steps:
            state.followed.add(event.id)
            return True
        if by != "message" or not event.target.startswith(("etcd-", "apiserver", "you/etcd")):
            return False
        is_followed = event.cause in state.followed or event.actor == "you" or "was" in event.detail
        is_followed &= event.verb not in ("heartbeat_timeout", "watch_response")
        if is_followed:
            state.followed.add(event.id)
        verb = event.detail.get("lost") if event.verb == "undelivered" else event.verb
        if options.get("beats"):
            return verb in HEARTBEAT_VERBS or _is_message(event, verb)
        return is_followed and _is_message(event, verb)

    return StatefulFilter(is_stop, _FilterState())


def _is_message(event: Event, verb: object) -> bool:
    if event.target == story.USER_CLIENT:
        return verb in ("call", "answered") or (verb == "relay" and "member" in event.detail)
    is_write = verb in story.CALLS and "index" in event.detail
    is_raft = verb in MESSAGE_LABELS or verb in (*TIMERS, "apply")
    return event.target.startswith("etcd-") and (is_raft or is_write)


def has_periodic_traffic(cluster: ClusterLike, by: str, options: dict[str, Any]) -> bool:
    """Check whether Step should wait for the next heartbeat."""
    return by == "message" and bool(options.get("beats")) and "etcd-2" in cluster.world.components


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return the members, their logs, and whether they have a quorum."""
    event = cluster.trace[cursor.focus - 1] if cursor.focus else None
    chapter = cursor.chapter if cursor.shows == CHAPTER else None
    if chapter and chapter.kind == ACTION and cursor.focus < chapter.start:
        # The action has not reached etcd, whose latest message belongs to an earlier story.
        event = None
    caption = story.describe_step(cluster, event) if event else None
    if chapter and (chapter.why or event is None):
        caption = Caption(chapter.title, chapter.why, chapter.is_failure)
    if cursor.shows == STATE and cursor.event == len(cluster.trace):
        caption = story.conclude(cluster)
    is_playing = bool(cursor.ns) and cursor.shows == STEP
    message = None
    if event and cursor.shows != STATE and not is_playing and _involves_etcd(event):
        message = _describe_message(cluster, event)
    events = [*_list_other_copies(cluster, cursor), event] if event and message else []
    data = _describe_members(cluster, cursor.event)
    if event is not None and event.target == "faults" and cursor.event == cursor.focus:
        data |= _forget_roles(data, event.detail.get("started", ()))
    if is_playing:
        # Play draws what is in flight, instead of the message that arrived last.
        data["members"] = [motion.run_timer(member, cursor.ns) for member in data["members"]]
        data["playing_ns"] = cursor.ns
    is_animated = message and cursor.since and (cursor.event, cursor.shows) == (cursor.focus, STEP)
    experiment = get_desk(cluster).experiment
    if experiment is not None and cursor.event <= experiment.since:
        data["is_asking"] = True
    if cursor.shows == CHAPTER:
        data["is_chapter"] = True
    return data | {
        "flights": [
            {**one, "text": _get_label(one["verb"])}
            for one in data["flights"]
            if options.get("beats") or one["verb"] not in HEARTBEAT_VERBS
        ],
        "focus": cursor.focus,
        "message": message,
        "copies": [_describe_message(cluster, one) for one in events[:-1]],
        "new": {name: new for one in events for name, new in _find_new_entries(one).items()},
        "result_event": story.find_result(cluster),
        "was": _describe_members(cluster, cursor.since) if is_animated else None,
        "stand_in": get_stand_in_name(cluster, "raft", cursor.event),
        "caption": caption and list(caption),
    }


def _list_other_copies(cluster: ClusterLike, cursor: Cursor) -> list[Event]:
    """Return the copies that reach other followers in the same chapter as the focused one."""
    chapter, part = cursor.chapter, replication.classify(cluster.trace[cursor.focus - 1])
    if chapter is None or part != replication.COPY:
        return []
    return replication.list_events(cluster, chapter.start, cursor.focus - 1, part)


def _describe_members(cluster: ClusterLike, event: int) -> dict[str, Any]:
    """Describe the members after an event, and the user's writes that they have just lost."""
    data = dict(inspect_at(cluster, event, get_members))
    logs = data.pop("logs")
    struck: list[dict[str, Any]] = [
        {
            "member": step.target,
            "index": cite(step, "overwritten_writes", at, 0),
            "text": cite(step, "overwritten_writes", at, 1),
        }
        for step in story.list_recent_steps(cluster, event)
        for at in range(len(step.detail.get("overwritten_writes", ())))
    ]
    members = [one | _list_entries(log) for one, log in zip(data["members"], logs, strict=True)]
    columns = build_columns(logs, [one["index"]["value"] for one in struck])
    return data | {"members": members, "columns": columns, "struck": struck}


def _list_entries(log: Log) -> dict[str, Any]:
    entries = [
        {
            "index": index,
            "term": term,
            "committed": index <= log.commit,
            "said": summarize_entry(entry),
            "facts": [log.cite(index, "index"), log.cite(index, "term")],
        }
        for index, term, entry in log.entries[-MAX_ENTRIES:]
    ]
    return {"entries": entries, "before": log.start + len(log.entries) - len(entries)}


def _forget_roles(group: dict[str, Any], started: Collection[str]) -> dict[str, Any]:
    """Show members that are about to run their first event without the role that they once had."""
    fresh: dict[str, object] = {"role": "follower", "votes": [], "timer": "", "share": 0}
    members = [
        one | fresh if one["name"] in started and one["role"] != "stopped" else one
        for one in group["members"]
    ]
    leader = "" if group["leader"] in started else group["leader"]
    return {"members": members, "leader": leader}


def _involves_etcd(event: Event) -> bool:
    """Check whether the picture can show an event. "Why?" can lead to any event in the cluster."""
    if event.target == "faults" or event.target.startswith("etcd-"):
        return True
    return event.actor.startswith("etcd-") or event.target == story.USER_CLIENT


def _find_new_entries(event: Event) -> dict[str, list[int]]:
    """Return the indexes that a member appends or applies in a step."""
    index, count = event.detail.get("index", 0), event.detail.get("entries")
    if event.verb == "append_entries" and count and "declined" not in event.detail:
        return {event.target: list(range(index + 1, index + count + 1))}
    if replication.classify(event):
        return {event.target: [event.detail["user_entry"]]}
    return {event.target: [index]} if index and event.verb in ("apply", *story.CALLS) else {}


def build_frame_before_step(data: dict[str, Any]) -> dict[str, Any] | None:
    """Return the frame to show while the step's message is traveling."""
    if not data["was"]:
        return None
    return {**data, **data["was"], "was": None, "new": {}, "still": True}


def _get_label(verb: str) -> str:
    return MESSAGE_LABELS.get(verb) or OTHER_LABELS.get(verb, verb.replace("_", " "))


def _describe_message(cluster: ClusterLike, event: Event) -> dict[str, Any]:
    """Describe an event's message. A timer has no sender or receiver, and sets only `at`."""
    detail, verb, sub = event.detail, event.verb, ""
    sender, receiver = cite(event, "actor"), cite(event, "target")
    cause = cluster.trace[(event.cause or event.id) - 1]
    if verb == "abandon" and "member" in cause.detail:
        sender, receiver = cite(cause, "target"), cite(cause, "member")
        verb, sub = cause.detail["method"], "timed out"
    elif verb == "undelivered":
        # A stopped member does not answer at all, which is not a vote against the sender.
        sender, receiver = receiver, cite(event, "client" if "client" in detail else "unanswered")
        verb, sub = detail.get("lost", cause.verb), "unreachable"
    elif detail.get("refused"):
        sub = "unreachable"
    start, end = sender["value"], receiver["value"]
    content, facts = _describe_content(event, verb)
    # A call from the user to their own etcd client is not a network message either.
    is_alone = start in (end, end.partition("/")[0]) or end == "faults"
    return {
        "from": "" if is_alone else start,
        "to": "" if is_alone else end,
        "at": end if is_alone else "",
        "sender": sender,
        "receiver": receiver,
        "lost": bool(sub),
        "event": event.id,
        "verb": verb.replace("_", " "),
        "text": _get_label(verb),
        "sub": sub or content,
        "facts": facts,
        "reject": bool(detail.get("reject")),
        "actor": get_actor(start),
        "dropped": _describe_dropped(event),
    }


def _describe_dropped(event: Event) -> dict[str, Any] | None:
    """Describe the messages that were sent during an event but dropped by the network."""
    lost = event.detail.get("lost")
    if not lost or isinstance(lost, str):
        return None
    # The arrow points to one of the members, and its label names the others.
    nearest = min(range(len(lost)), key=lambda at: abs(int(lost[at][-1]) - int(event.target[-1])))
    return {
        "text": _get_label(event.detail.get("lost_kind", "message")),
        "sub": f"dropped on the way to {join_names(dict.fromkeys(lost), 2)}",
        "from": event.target,
        "to": list(lost),
        "lost": True,
        "actor": "etcd",
        "sender": cite(event, "target"),
        "receiver": cite(event, "lost", nearest),
        "count": compute("length", cite(event, "lost")),
        "facts": [constant(len(set(lost)) - 2)],
    }


def _describe_content(event: Event, verb: str) -> tuple[str, list[Fact]]:
    """Say what a message carries, such as a vote or an entry, and cite the numbers."""
    detail, facts = event.detail, cite_fields(event, "term", "index", "leader_commit")
    if verb == "append_entries" and detail.get("entries"):
        index, count = cite(event, "index"), cite(event, "entries")
        facts = [compute("sum", index, constant(1)), compute("sum", index, count)]
        first, last = (fact["value"] for fact in facts)
        return f"entry {last}" if first == last else f"entries {first} to {last}", facts
    templates = REJECTIONS if detail.get("reject") else CONTENTS
    return templates.get(verb, "").format_map(defaultdict(int, detail)), facts


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text and the tables."""
    members = data["members"]
    leaders = [f"{m['name']} leads term {m['term']}" for m in members if m["role"] == "leader"]
    leads = " and ".join(leaders) or "no leader"
    stopped = [m["name"] for m in members if m["role"] == "stopped"]
    alt = f"{plural(len(members), 'member')}, {leads}; entries up to {data['committed']} committed."
    if stopped:
        alt += f" Stopped: {join_names(stopped, 7)}."
    if data["cut"]:
        sides = " | ".join(", ".join(group) for group in data["groups"])
        alt += f" Network partition: {sides}." if sides else ""
        alt += f" {plural(len(data['cut']), 'link')} cut."
    if links := [f"from {sender} to {to}" for sender, to in data.get("lossy", ())]:
        alt += f" The network drops messages {join_names(links)}."
    if not data["able"]:
        alt += (
            f" Only {data['together']} of {data['voters']} members "
            f"{'is' if data['together'] == 1 else 'are'} connected and the quorum is "
            f"{data['quorum']}, so nothing can be committed."
        )
    rows = tuple(
        (
            m["name"],
            m["role"],
            str(m["term"]),
            m["vote"] or "none",
            str(m["commit"]),
            str(m["last"]),
            f"{m['left_ms']} ms" if m["timer"] else "none",
        )
        for m in members
    )
    logs = tuple(
        (
            m["name"],
            ", ".join(
                f"{e['index']} ({e['said']}, term {e['term']}"
                f"{'' if e['committed'] else ', not committed'})"
                for e in m["entries"][-5:]
            ),
        )
        for m in members
    )
    heads = ("member", "role", "term", "voted for", "committed up to", "last entry", "timer")
    for entry in data["struck"]:
        alt += f" Your write {entry['text']['value']} was overwritten on {entry['member']}."
    return Words(
        alt=alt,
        result=data["caption"] and Caption(*data["caption"]),
        # A chapter that the user has stepped to is one message, which says who sent it and why.
        is_chosen="is_chapter" in data,
        tables=(
            Table("Members", heads, rows),
            Table("Latest log entries", ("member", "entries"), logs),
        ),
    )


def format_title(data: dict[str, Any]) -> str:
    return f"{data['stand_in'] or 'raft'} · {plural(len(data['members']), 'member')}"


def list_controls(view: View, data: dict[str, Any]) -> list[Control]:
    """Return the buttons that write and read a value, and the menu of faults."""
    members = Members(view.cluster)
    put, get = _build_requests(members, data, ANY_MEMBER)
    controls = [
        replace(put, label="Write", at=("client", 56, 5), width=64),
        replace(get, label="Read", at=("client", 126, 5), width=64),
        members.build_menu(),
    ]
    # On a phone, the top left corner is free, because the quorum has a line of its own.
    corner = ("", 0, 0) if view.width < STACK_BELOW else ("", -drawing.SWITCH_WIDTH - 10, 0)
    if len(members.ids) == 1:
        controls += [
            replace(one, name="grow", at=corner, style="link", then=lambda view, _: view.run(0.1))
            for one in members.list_growth_controls()[:1]
        ]
    is_broken = data["cut"] or "lossy" in data
    return [*controls, replace(HEAL, label="Heal", at=corner) if is_broken else HEAL]


def list_selection_controls(
    view: View, kind: str, name: str, standard: list[Control]
) -> list[Control]:
    """Add requests through a member to its menu."""
    members = Members(view.cluster)
    if kind != "component" or name not in members.running:
        return standard
    put, get = _build_requests(members, view.frame, name)
    return [
        *standard,
        replace(put, name="selected-put", label="Write through it"),
        replace(get, name="selected-get", label="Read from it"),
        replace(
            get,
            name="selected-get-stale",
            label="Read its own copy, which may be stale",
            run=f"{get.run} --consistency=s",
        ),
    ]


def _build_requests(members: Members, data: dict[str, Any], member: str) -> list[Control]:
    """Return a put and a get. The value is one that the picture does not show yet."""
    texts = [cell["text"] for column in data["columns"] for cell in column["cells"].values()]
    texts += [entry["text"]["value"] for entry in data["struck"]]
    used = {text.partition("=")[2]: at for at, text in enumerate(texts)}
    color = min(COLORS, key=lambda one: used.get(one, -1))
    commands = {"put": (DEMO_KEY, color), "get": (DEMO_KEY,)}
    return [
        Control(
            verb,
            "",
            run=members.etcdctl(verb, *operands, member=member),
            keeps_failure=True,
            then=_show_request,
        )
        for verb, operands in commands.items()
    ]


def _show_request(view: View, start: int) -> None:
    """Begin a request's story. Other views show the result, or by message a write's start."""
    steps = story.list_steps(view.cluster, start + 1, len(view.cluster.trace))
    results = [one for one in steps if story.classify(one) in story.OUTCOMES]
    if not results:
        view.alert = "Your request times out, because no member is running."
        return
    if view.by == BY_CHAPTER or view.follows_story:
        show_action(view, start)
        return
    event = results[-1].id
    if view.by == "message" and story.classify(results[-1]) == story.COMMIT:
        event = view.stops.next(start) or event
    with view.player.moving():
        view.player.go(Arrival(cursors.at_event(view, event)), is_news=True)


def split_by_line(
    data: dict[str, Any], picture: Picture, side: Side
) -> tuple[list[str], list[str]]:
    """Split the members by the side of a line that the middle of their row is on."""
    rows = (piece for piece in picture.pieces if piece.kind == "log")
    sides = {row.name: side(picture.width / 2, row.y + row.h / 2) for row in rows}
    return [name for name in sides if sides[name]], [name for name in sides if not sides[name]]


def retell(cluster: ClusterLike, told: Story, options: Mapping[str, object]) -> list[Chapter]:
    """Return Raft's chapters. If it has had no part, the user's action precedes the ending."""
    chapters = story.list_chapters(cluster, told)
    if [one.kind for one in chapters] != [ENDING]:
        return chapters
    return [*told.list_chapters(cluster)[:-1][:1], *chapters]


def give_account(view: View, cursor: Cursor) -> Account:
    """Tell the result of the last request or fault, or else how the members stand."""
    cluster, chapter = view.cluster, cursor.chapter
    steps = tuple(one.id for one in story.list_recent_steps(cluster, cursor.event))
    ending = chapter.ending if chapter else None
    if ending is None and cursor.event < len(cluster.trace):
        # Who leads is known only for the present.
        return Account(f"etcd is at revision {cursor.read_store(cluster).revision}")
    title, why, is_failure = story.conclude(cluster)
    # What the apps have come to is no news about Raft, unless they are broken.
    return Account(title, why, steps, is_failure, not (ending and ending.has_breakage))


KIND = Kind(
    "raft",
    format_title,
    build_frame,
    drawing.draw,
    describe_frame,
    make_stop_filter,
    routine=has_periodic_traffic,
    controls=list_controls,
    selection_controls=list_selection_controls,
    cut=split_by_line,
    retell=retell,
    pace=motion.get_pace,
    sweep=sweeps.MEMBER_COUNT,
    before=build_frame_before_step,
    list_episodes=list_checked_change,
    stepper=StoryStepper,
    component=Component(("etcd",), give_account),
)
