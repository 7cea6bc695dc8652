"""Collect the role, term, vote, timer and log of each etcd member.

A step is one timer, or one message that is delivered or dropped. The view works on both an
`EtcdCluster` and a full cluster. The members' in-memory state at a point in the past is obtained by
replaying the simulation (see `core/past.py`).
"""

from __future__ import annotations

from collections.abc import Callable, Collection
from dataclasses import replace
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.chapter import STEP
from kubelab.explain.ending import describe_etcd
from kubelab.explain.past import inspect_at
from kubelab.sim.kernel import Event
from kubelab.sim.plurals import join_names
from kubelab.views import sweeps
from kubelab.views.core import by_chapter
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.controls.control import Control
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.evidence import Fact, cite, cite_fields, cite_state, compute, constant
from kubelab.views.core.facts import HEAL
from kubelab.views.core.kind import Side
from kubelab.views.core.palette import get_actor
from kubelab.views.core.picture import Picture
from kubelab.views.core.stand_ins import get_stand_in_name
from kubelab.views.core.view import Kind, View
from kubelab.views.core.words import Table, Words, plural
from kubelab.views.etcd_members import ANY_MEMBER, Members
from kubelab.views.raft_view import motion, ring

MAX_ENTRIES = 12
NOTE_KEY = "kubelab/note"
HEARTBEAT_VERBS = ("heartbeat", "heartbeat_result", "heartbeat_timeout")
MESSAGE_VERBS = (
    "request_pre_vote",
    "pre_vote_result",
    "request_vote",
    "vote_result",
    "append_entries",
    "append_result",
    "forward_proposal",
    "install_snapshot",
    "timeout_now",
    "read_index",
    "read_index_result",
)
TIMERS = ("election_timeout", "campaign_now", "fsync")
WRITES = ("put", "txn", "delete_range")


def raft(
    cluster: ClusterLike,
    *,
    beats: bool = False,
    by: str = "message",
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show etcd's members, their Raft logs and their elections.

    Args:
        cluster: The cluster, or a standalone `EtcdCluster`.
        beats: Whether to include heartbeats.
        by: The size of a step: `message`, `decision` or `outcome`, or `sweep` to compare
            alternatives.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.raft(c).back()
    """
    return View(cluster, KIND, {"beats": beats}, by=by, play=play, projector=projector)


def is_stop(event: Event, by: str, options: dict[str, Any]) -> bool:
    """Check whether an event is a fault, a role change, a commit or, by message, any Raft
    message.
    """
    target, verb, detail = event.target, event.verb, event.detail
    if target == "faults":
        named = [*(detail.get("stopped") or ()), *(detail.get("started") or ())]
        cut = [name for group in detail.get("groups") or () for name in group]
        about = [*named, *cut, *(detail.get("between") or ()), str(detail.get("member", ""))]
        return verb == "heal" or any(name.startswith("etcd-") for name in about)
    if not target.startswith("etcd-"):
        is_relayed = verb == "abandon" or (verb == "relay" and "member" in detail)
        return target == "you/etcd" and (is_relayed or verb in ("call", "answered"))
    role_changed = "role" in detail and detail.get("role") != detail.get("was") and verb != "start"
    if role_changed or "overwritten" in detail or detail.get("timed_out"):
        return True
    if verb == "apply":
        return bool(detail.get("method")) if by != "message" else True
    if by != "message":
        return False
    if verb in HEARTBEAT_VERBS:
        return bool(options.get("beats"))
    if verb == "undelivered":
        return str(detail.get("client", "")).startswith("etcd-") and (
            options.get("beats") or detail.get("lost") not in HEARTBEAT_VERBS
        )
    return verb in MESSAGE_VERBS or verb in TIMERS or (verb in WRITES and "index" in detail)


def make_stop_filter(
    cluster: ClusterLike, by: str, options: dict[str, Any]
) -> Callable[[Event], bool]:
    return lambda event: is_stop(event, by, options)


def has_periodic_traffic(cluster: ClusterLike, by: str, options: dict[str, Any]) -> bool:
    """Check whether there is periodic Raft traffic, such as heartbeats or Lease renewals."""
    several = sum(name.startswith("etcd-") for name in cluster.world.components) > 1
    return several and (bool(options.get("beats")) or hasattr(cluster, "etcd"))


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return the members, their logs, and whether they have a quorum."""
    event = cluster.trace[cursor.focus - 1] if cursor.focus else None
    message = _describe_message(event) if event is not None and _involves_etcd(event) else None
    group = inspect_at(cluster, cursor.event, get_members)
    if event is not None and event.target == "faults" and cursor.event == cursor.focus:
        group = _forget_roles(group, event.detail.get("started", ()))
    previous = None
    if message is not None and cursor.since and cursor.event == cursor.focus:
        previous = inspect_at(cluster, cursor.since, get_members)
    flights = [
        {**one, "text": MESSAGE_LABELS.get(one["verb"], one["verb"].replace("_", " "))}
        for one in group["flights"]
        if options.get("beats") or one["verb"] not in HEARTBEAT_VERBS
    ]
    if cursor.ns and cursor.shows == STEP:
        # Play draws what is in flight, instead of the message that arrived last.
        members = [motion.run_timer(member, cursor.ns) for member in group["members"]]
        group, message, previous = (
            {**group, "members": members, "playing_ns": cursor.ns},
            None,
            None,
        )
    return {
        **group,
        "flights": flights,
        "focus": cursor.focus,
        "message": message,
        "new": _find_changed_entries(previous, group),
        "was": previous,
        "stand_in": get_stand_in_name(cluster, "raft", cursor.event),
    }


def _forget_roles(group: dict[str, Any], started: Collection[str]) -> dict[str, Any]:
    """Show members that are about to run their first event without the role that they once had."""
    fresh: dict[str, object] = {"role": "follower", "votes": [], "timer": "", "share": 0}
    members = [
        one | fresh if one["name"] in started and one["role"] != "stopped" else one
        for one in group["members"]
    ]
    leader = "" if group["leader"] in started else group["leader"]
    return group | {"members": members, "leader": leader}


def _involves_etcd(event: Event) -> bool:
    """Check whether the ring can show an event. "Why?" can lead to any event in the cluster."""
    if event.target == "faults" or event.target.startswith("etcd-"):
        return True
    return event.actor.startswith("etcd-") or (event.actor, event.target) == ("you", "you/etcd")


def _find_changed_entries(
    previous: dict[str, Any] | None, now: dict[str, Any]
) -> dict[str, list[int]]:
    """Return the indexes that a step appended or committed, for each member."""
    if previous is None:
        return {}
    out = {}
    for member in now["members"]:
        old = next((m for m in previous["members"] if m["name"] == member["name"]), None)
        if old is not None:
            old_entries = [(e["index"], e["term"], e["committed"]) for e in old["entries"]]
            out[member["name"]] = [
                e["index"]
                for e in member["entries"]
                if e["index"] > old["before"]
                and (e["index"], e["term"], e["committed"]) not in old_entries
            ]
    return {name: entries for name, entries in out.items() if entries}


def build_frame_before_step(data: dict[str, Any]) -> dict[str, Any] | None:
    """Return the frame to show while the step's message is traveling."""
    if not data["was"]:
        return None
    return {**data, **data["was"], "was": None, "new": {}, "still": True}


def get_members(world: Any) -> dict[str, Any]:
    """Return the state of a world's members, and whether a quorum of them is connected."""
    parts = sorted(
        (world.components[name] for name in world.components if name.startswith("etcd-")),
        key=lambda part: part.name,
    )
    leader = max(
        (part for part in parts if not part.stopped and part.raft.role == "leader"),
        key=lambda part: part.raft.term,
        default=None,
    )
    committed = max((part.raft.commit for part in parts), default=0)
    event = len(world.trace)
    members = [_describe_member(part, world.now, event) for part in parts]
    # A member that is down or has been removed may have an outdated list of voters.
    informed = max(parts, key=lambda part: part.raft.applied, default=None)
    voting = list(informed.raft.voters) if informed else []
    voters = len(voting) or 1
    quorum = voters // 2 + 1
    links = world.links
    cut = [
        [a["name"], b["name"]]
        for at, a in enumerate(members)
        for b in members[at + 1 :]
        if links.is_partitioned(a["name"], b["name"])
    ]
    running = [m["name"] for m in members if m["role"] != "stopped"]
    active = [name for name in running if name in voting]
    losses = {(p.name, to): link.loss for p in parts for to, link in p.noise.items() if link.loss}
    # Replication needs both directions of a link.
    broken = cut + [list(link) for link, loss in losses.items() if loss >= 1]
    connected = max((_list_reachable(one, active, broken) for one in active), key=len, default=[])
    together = len(connected)
    size = constant(voters)
    if informed:
        size = compute("length", cite_state(event, informed.name, voting, "raft", "voters"))
    stopped = (cite_state(event, name, False, "stopped") for name in connected)
    return {
        "revision": max((part.store.revision for part in parts), default=0),
        "members": members,
        "leader": leader.name if leader is not None else "",
        "term": max((m["term"] for m in members), default=0),
        "committed": committed,
        "voters": voters,
        "quorum": quorum,
        "together": together,
        "facts": [compute("count false", *stopped), size, compute("majority", size)],
        "able": together >= quorum,
        "cut": cut,
        **({"lossy": [list(link) for link in losses]} if losses else {}),
        "flights": motion.list_flights(world, [part.name for part in parts]),
        "groups": _find_partitions(running, cut) if cut else [],
    }


def _find_partitions(running: list[str], cut: list[list[str]]) -> list[list[str]]:
    """Return the sides of a network partition, or an empty list if a member still bridges them."""
    left, out = list(running), []
    while left:
        side = [left.pop(0)]
        for name in side:
            near = [other for other in left if sorted([name, other]) not in cut]
            side += near
            left = [other for other in left if other not in near]
        out.append(sorted(side))
    return out if len(out) > 1 else []


def _list_reachable(name: str, running: list[str], cut: list[list[str]]) -> list[str]:
    return [other for other in running if [name, other] not in cut and [other, name] not in cut]


def _describe_member(part: Any, now: int, event: int) -> dict[str, Any]:
    def read(value: Any, *field: str | int) -> Fact:
        return cite_state(event, part.name, value, *field)

    raft, log = part.raft, part.raft.log
    due = part.get_timer_due_ns()
    whole = raft.timeout_ns if raft.role != "leader" else 100_000_000
    whole = whole * 1000 // part.clock_rate
    left = max(due - now, 0) if due is not None else 0
    entries = [
        {
            "index": entry.index,
            "term": entry.term,
            "committed": entry.index <= raft.commit,
            "said": _summarize_entry(entry.entry),
            "facts": [
                read(getattr(entry, name), "raft", "log", "entries", position, name)
                for name in ("index", "term")
            ],
        }
        for position, entry in enumerate(
            log.entries[-MAX_ENTRIES:], max(len(log.entries) - MAX_ENTRIES, 0)
        )
    ]
    facts = [read(raft.term, "raft", "term")]
    if raft.role.endswith("candidate"):
        facts.append(compute("votes", read(dict(raft.votes), "raft", "votes")))
    disk = {}
    if part.fsync_ns:
        facts.append(compute("quotient", read(part.fsync_ns, "fsync_ns"), constant(1_000_000)))
        disk["fsync_ms"] = facts[-1]["value"]
    if due is not None:
        # The member stores the deadline on its own clock, which may run fast or slow.
        deadline = read(due, "raft_due", 0) if due == part.raft_due[0] else constant(due)
        facts.append(compute("milliseconds left", deadline, cite_state(event, "", now, "now")))
    return {
        **disk,
        "name": part.name,
        "short": part.name.removeprefix("etcd-"),
        "role": "stopped" if part.stopped else raft.role,
        "learner": part.name in raft.learners,
        "term": raft.term,
        "vote": raft.vote,
        "votes": [] if part.stopped else [name for name, yes in raft.votes.items() if yes],
        "commit": raft.commit,
        "last": log.last_index,
        "before": log.last_index - len(entries),
        "entries": entries,
        "facts": facts,
        "left_ms": left // 1_000_000,
        "share": round(min(left / whole, 1), 3) if whole and due is not None else 0,
        "timer": "" if due is None else "heartbeat" if raft.role == "leader" else "election",
    }


def _summarize_entry(entry: Any) -> str:
    """Summarize a log entry, for example as `put a` or `add etcd-2`."""
    if entry is None:
        return "begin"
    if hasattr(entry, "kind"):
        return f"{entry.kind} {entry.member}"
    request = entry.request
    for op in getattr(request, "success", ()):
        # For a transaction, name its first write.
        written = op.request_put or op.request_delete_range
        if written is not None:
            verb = "put" if op.request_put else "delete"
            return f"{verb} {written.key.decode('utf-8', 'replace').rpartition('/')[2]}"
    key = getattr(request, "key", b"")
    if isinstance(key, bytes) and key:
        return f"{entry.method} {key.decode('utf-8', 'replace').rpartition('/')[2]}"
    return str(entry.method).replace("_", " ")


# The label of each type of message.
MESSAGE_LABELS = {
    "request_pre_vote": "PreVote", "pre_vote_result": "PreVote",
    "request_vote": "RequestVote", "vote_result": "RequestVote",
    "append_entries": "AppendEntries", "append_result": "AppendEntries",
    "install_snapshot": "InstallSnapshot", "timeout_now": "TimeoutNow",
    "heartbeat_result": "heartbeat", "forward_proposal": "forwarded write",
    "read_index": "ReadIndex", "read_index_result": "ReadIndex",
    "answered": "reply", "call": "request", "relay": "request",
    "txn": "write", "delete_range": "delete",
}  # fmt: skip


def _describe_message(event: Event) -> dict[str, Any]:
    """Describe an event's message. A timer has no sender or receiver, and sets only `at`."""
    detail = event.detail
    lost = event.verb == "undelivered"
    start, end = event.actor, event.target
    verb = event.verb
    if lost:
        start, end, verb = event.target, str(detail.get("client", "")), str(detail.get("lost", ""))
    # A stopped member refuses the connection.
    refused = bool(detail.get("refused"))
    # A call from the user to their own etcd client is not a network message either.
    alone = start in (end, end.partition("/")[0])
    return {
        "from": "" if alone else start,
        "to": "" if alone else end,
        "at": end if alone else "",
        "sender": cite(event, "target" if lost else "actor"),
        "receiver": cite(event, "client" if lost else "target"),
        "lost": lost or refused,
        "event": event.id,
        "verb": verb.replace("_", " "),
        "text": MESSAGE_LABELS.get(verb, verb.replace("_", " ")),
        "sub": "dropped" if lost else "refused" if refused else _format_subtitle(verb, detail),
        "facts": _cite_subtitle(event),
        "reject": bool(detail.get("reject")),
        "actor": get_actor(start),
        "dropped": _describe_dropped(event),
    }


# The usual response to each event, for older traces that do not record what was dropped.
RESPONSE_VERBS = {
    "request_pre_vote": "pre_vote_result",
    "request_vote": "vote_result",
    "append_entries": "append_result",
    "heartbeat": "heartbeat_result",
    "heartbeat_timeout": "heartbeat",
    "election_timeout": "request_pre_vote",
    "pre_vote_result": "request_vote",
    "campaign_now": "request_vote",
}


def _describe_dropped(event: Event) -> dict[str, Any] | None:
    """Describe the messages that were sent during an event but dropped by the network."""
    lost = event.detail.get("lost")
    if not lost or isinstance(lost, str):
        return None
    verb = RESPONSE_VERBS.get(event.verb, "append_entries")
    if event.detail.get("role") == "candidate":
        # A Raft without pre-votes asks for votes as soon as its timer expires.
        verb = "request_vote"
    verb = event.detail.get("lost_kind", verb)
    return {
        "text": MESSAGE_LABELS.get(verb, verb),
        "from": event.target,
        "to": list(lost),
        "sender": cite(event, "target"),
        "receiver": cite(event, "lost", 0),
        "count": compute("length", cite(event, "lost")),
    }


def _format_subtitle(verb: str, detail: Any) -> str:
    """Return the second line of a message's label, such as a vote, an entry or a commit index."""
    if verb in ("vote_result", "pre_vote_result"):
        return "reply: refused" if detail.get("reject") else "reply: granted"
    if verb in ("request_vote", "request_pre_vote"):
        return f"term {detail['term']}"
    if verb == "append_entries":
        count, index = int(detail.get("entries") or 0), int(detail.get("index") or 0)
        if not count:
            return f"committed up to {detail.get('leader_commit', 0)}"
        return f"entry {index + 1}" if count == 1 else f"entries {index + 1} to {index + count}"
    if verb == "append_result":
        return "reply: " + ("refused" if detail.get("reject") else f"stored {detail.get('index')}")
    return "reply" if verb.endswith("_result") else ""


def _cite_subtitle(event: Event) -> list[Fact]:
    """Cite the numbers that `_format_subtitle` shows."""
    if event.verb != "append_entries":
        return cite_fields(event, "index" if event.verb == "append_result" else "term")
    index, count, commit = (
        compute("or zero", cite(event, name)) for name in ("index", "entries", "leader_commit")
    )
    if not count["value"]:
        return [commit]
    return [compute("sum", index, constant(1)), compute("sum", index, count)]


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
    alone = len(members) == 1 and not data["focus"]
    sentence = (
        "A single member forms a quorum by itself, so its writes are committed immediately."
        if alone
        else ""
    )
    return Words(
        alt=alt,
        sentence=sentence,
        tables=(
            Table("Members", heads, rows),
            Table("Latest log entries", ("member", "entries"), logs),
        ),
    )


def format_title(data: dict[str, Any]) -> str:
    return f"{data['stand_in'] or 'raft'} · {plural(len(data['members']), 'member')}"


def list_inputs(view: View, data: dict[str, Any]) -> list[Control]:
    """Return the controls for writing and reading a value, and for faults and repairs."""
    members = Members(view.cluster)
    via = view.options["via"] if view.options.get("via") in members.ids else ANY_MEMBER
    put = members.etcdctl("put", NOTE_KEY, data["committed"] + 1, member=via)
    get = members.etcdctl("get", NOTE_KEY, member=via)
    return [
        Control("put", "Put a value", run=put, keeps_failure=True, then=_show_request),
        Control("get", "Get it", run=get, keeps_failure=True, then=_show_request),
        *(replace(choice, name="via", value=via) for choice in members.list_choice()),
        members.build_menu(),
        HEAL,
        *(members.list_scenes() if len(members.ids) == 1 else ()),
    ]


def _show_request(view: View, start: int) -> None:
    """Go to the request, so that Step follows its messages. After a timeout, stay at the end."""
    own = [event for event in view.cluster.trace.iter_from(start) if event.target == "you/etcd"]
    requests = [event.id for event in own if event.verb == "relay" and "member" in event.detail]
    if requests and not any(event.verb == "abandon" for event in own):
        cursor = Cursor(requests[0], requests[0])
        by_chapter.reveal(view, cursor, has_advanced=True)
        view.desk.on_view_moved(view)


def handle_input(view: View, name: str, value: str) -> View:
    """Choose the member that receives the requests."""
    if name != "via":
        raise Misuse(f"the raft view has no input {name!r}")
    return view.change(via=value)


def split_by_line(
    data: dict[str, Any], picture: Picture, side: Side
) -> tuple[list[str], list[str]]:
    """Split the members by the side of a line that they are on."""
    at = {
        p.name: (p.x + p.w / 2, p.y + p.w / 2)
        for p in picture.pieces
        if p.key.startswith("member/")
    }
    return (
        [name for name, place in at.items() if side(*place)],
        [name for name, place in at.items() if not side(*place)],
    )


KIND = Kind(
    "raft",
    format_title,
    build_frame,
    ring.draw,
    describe_frame,
    make_stop_filter,
    routine=has_periodic_traffic,
    controls=list_inputs,
    use=handle_input,
    cut=split_by_line,
    answer=lambda cluster, options: describe_etcd(cluster),
    pace=motion.get_pace,
    sweep=sweeps.MEMBER_COUNT,
    before=build_frame_before_step,
)
