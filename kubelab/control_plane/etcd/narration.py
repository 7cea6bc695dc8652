"""Narration for etcd: the key-value store, its clients and Raft.

`STORE` describes client requests and their results, and `RAFT` describes the messages between
members. Two tables take precedence over them: `ROLES` when an event changes a member's role, and
`WAITING` when a request has to wait for other members.
"""

from __future__ import annotations

from typing import Any

from kubelab.api.etcd_events import changes_keys
from kubelab.sim.kernel import Event
from kubelab.sim.templates import (
    Outcomes,
    Table,
    choose_sentence,
    default_sentence,
    describe_component,
    join_object_names,
)
from kubelab.sim.templates import tell as from_table

UNAVAILABLE = "etcd is not responding at {away}, so {whose} request waits until it is back."
WRITE: Outcomes = {
    "away": UNAVAILABLE,
    "unchanged": "etcd finds nothing to delete at {key}, so the revision does not change.",
    "rejected": (
        "etcd rejects {whose} write because {compared} is at revision {found}, not {expected}."
    ),
    "taken": "etcd rejects {whose} write because {compared} already exists at revision {found}.",
    "vanished": "etcd rejects {whose} write because {compared} does not exist.",
    "failed": (
        "etcd finds {whose} condition {compare:…} false, so the transaction does not succeed."
    ),
    "confirmed": (
        "etcd updates {keys} at revision {revision}{notice}; the key had not changed since "
        "revision {expected}."
    ),
    "change": "etcd {writes} {keys} at revision {revision}{notice}.",
    "": "etcd serves a read for {by} at revision {revision}.",
}

STORE: Table = {
    "start": {
        "leads": "etcd starts with its store at revision {revision}.",
        "": "{who} starts as a follower in term {term}, with its store at revision {revision}.",
    },
    # The proxy for an external etcd polls it for availability and for writes by other clients.
    "poll": {
        "away": "The cluster waits because etcd is not responding at {away}.",
        "reread": "The cluster reloads {reread:key} from etcd at revision {revision}.",
        "": "The cluster polls etcd for writes by other clients.",
    },
    "range": {
        "away": UNAVAILABLE,
        "at": "etcd reads {key} as of revision {at} for {by} and finds {count:key}.",
        "": "etcd reads {key} for {by} and finds {count:key}.",
    },
    "put": WRITE,
    "delete_range": WRITE,
    "txn": WRITE,
    "watch": {
        "start": "etcd opens a watch on {key} for {by}, starting at revision {start}.",
        "key": "etcd opens a watch on {key} for {by}.",
    },
    "catch_up": {
        "notified": (
            "etcd sends past events to {notified} so that watches from an earlier revision "
            "can catch up."
        ),
        "": "etcd checks for watches that have fallen behind and finds none.",
    },
    "expire": {
        "change": "etcd deletes {keys} at revision {revision}{notice} because the lease expired.",
        "ended": "etcd revokes {ended:expired lease}.",
        "": "etcd checks for expired leases and finds none.",
    },
    "lease_grant": {"": "etcd grants {by} a lease with a TTL of {ttl} seconds."},
    "lease_keep_alive": {
        "ttl": "etcd renews {whose} lease for {ttl} seconds.",
        "": "etcd cannot renew {whose} lease because it has expired.",
    },
    "lease_revoke": {
        "change": (
            "etcd deletes {keys} at revision {revision}{notice} because {by} revoked the lease."
        ),
        "": "etcd revokes {whose} lease, which had no keys attached.",
    },
    "lease_time_to_live": {"": "etcd reports the remaining TTL of a lease to {by}."},
    "lease_leases": {"": "etcd lists all leases for {by}."},
    "compact": {
        "": (
            "etcd compacts its store, as {by} requested, discarding the history before "
            "revision {compacted}."
        ),
    },
    "status": {"": "etcd reports its status to {by}."},
    "member_list": {"": "etcd lists its members for {by}."},
    "snapshot": {"": "etcd sends {by} a snapshot of its store."},
    "watch_cancel": {"": "etcd cancels a watch, as {by} requested."},
    "watch_progress": {"": "etcd tells {by} which revision the watches have reached."},
    "notify_progress": {
        "": "etcd sends a progress notification with the current revision to idle watches."
    },
    "alarm": {"": "etcd responds to {whose} alarm request."},
    "hash_kv": {"": "etcd sends {by} a hash of its store."},
    "defragment": {"": "etcd defragments its database to reclaim the space that compaction freed."},
    "disconnect": {
        "watches": "etcd loses its connection to {by} and cancels {watches:watch}.",
        "": "etcd loses its connection to {by}.",
    },
    "undelivered": {
        "watches": "etcd cannot reach {client} and cancels {watches:watch}.",
        "client": "{who} cannot reach {client}.",
    },
}

# Templates for a request that has to wait for other members.
WAITING: Outcomes = {
    "expiring": (
        "{who} appends the revocation of {ended:expired lease} to its log as entry {index}."
    ),
    "forwarded": "{who} forwards {whose} {call} to the leader, {forwarded}.",
    "no_leader": "{who} holds {whose} {call} because there is no leader.",
    "waits": "{who} requests the current commit index before it serves {whose} {call}.",
    "sole_member": "{who} appends {whose} {call} to its log as entry {index}.",
    "unreplicated": (
        "{who} appends {whose} {call} to its log as entry {index}, but the entry does not reach "
        "{lost}."
    ),
    "appended": "{who} appends {whose} {call} to its log as entry {index} to replicate it.",
}

ROLES: Outcomes = {
    "wins": "{who} becomes the leader for term {term} because a majority voted for it.",
    "asks": "{who} requests pre-votes because its election timer expired.",
    "asks_early": "{who} requests pre-votes immediately, as you requested.",
    "takes_over": (
        "{who} becomes a candidate in term {term} because {by} is transferring leadership to it."
    ),
    "times_out": "{who} becomes a candidate in term {term} because its election timer expired.",
    "stands": "{who} becomes a candidate in term {term} because a majority would vote for it.",
    "isolated": "{who} steps down as leader because a majority has not responded in time.",
    "deposed": "{who} steps down as leader because {by} is already in term {term}.",
    "follows": "{who} becomes a follower of {leader}, the leader for term {term}.",
    "back": "{who} becomes a follower in term {term}.",
}

# Templates for a message that Raft does not act on.
IGNORED: Outcomes = {
    "newer_term": (
        "{who} does not accept a message from {by} because it is from term {term}, and {who} is "
        "already in term {newer_term}."
    ),
    "not_leader": "{who} ignores a message from {by} because only a leader can act on it.",
}

RAFT: Table = {
    "request_pre_vote": {"": "{who} receives a pre-vote request from {by} for term {term}."},
    "request_vote": {"": "{who} receives a vote request from {by} for term {term}."},
    "pre_vote_result": {
        "reject": "{who} is denied a pre-vote by {by} for term {term}.",
        "": "{who} receives a pre-vote from {by} for term {term}.",
    },
    "vote_result": {
        "reject": "{who} is denied a vote by {by} in term {term}.",
        "": "{who} receives a vote from {by} in term {term}.",
    },
    "append_entries": {
        "one_replaced": (
            "{who} overwrites entry {one_replaced}, which was never committed, with the "
            "entry from {by}."
        ),
        "replaced": (
            "{who} overwrites entries {replaced}, which were never committed, with the entries "
            "from {by}."
        ),
        "declined": (
            "{who} rejects AppendEntries from {by} because its log does not have the leader's "
            "entry {index}."
        ),
        "duplicate": "{who} receives entries from the leader, {by}, that it already has.",
        "single": "{who} appends entry {last} from the leader, {by}, to its log.",
        "entries": "{who} appends entries {first} to {last} from the leader, {by}, to its log.",
        "": "{who} learns from the leader, {by}, that entry {leader_commit} is committed.",
    },
    "append_result": {
        "reject": "{who} learns that {by}'s log did not match its own at entry {index}.",
        "duplicate": "{who} gets a reply from {by}, which has already acknowledged entry {index}.",
        "": "{who} learns that {by} has stored entry {index}.",
    },
    "apply": {
        "change": (
            "{who} applies committed entry {index}, which {writes} {keys} at revision {revision}."
        ),
        "voters": "{who} applies a membership change; the voting members are now {voters}.",
        "call": (
            "{who} applies committed entry {index}, {whose_call} {call}, which changes no keys."
        ),
        "begins_term": (
            "{who} applies entry {index}, the empty entry that a new leader appends at the start "
            "of its term."
        ),
        "": "{who} applies committed entry {index}, which changes no keys.",
    },
    "give_up": {
        "timed_out": (
            "{who} returns a timeout error to {late} because the request did not complete "
            "within 7 s."
        ),
        "": "{who} checks for requests that have timed out and finds none.",
    },
    "heartbeat": {"": "{who} receives a heartbeat from {by}, the leader for term {term}."},
    "heartbeat_result": {"": "{who} receives a heartbeat response from {by}."},
    "heartbeat_timeout": {
        "lost": "{who} sends heartbeats to its followers, but they do not reach {lost}.",
        "": "{who} sends heartbeats as the leader.",
    },
    "election_timeout": {"": "{who} campaigns again because it still has not heard from a leader."},
    "campaign_now": {
        "already_leads": "{who} does not start an election because it is already the leader.",
        "": "{who} starts an election immediately, as you requested.",
    },
    "install_snapshot": {
        "": (
            "{who} installs a snapshot from {by} because the leader's log no longer has the "
            "entries that it is missing."
        ),
    },
    "timeout_now": {
        "": "{who} starts an election immediately because {by} is transferring leadership to it."
    },
    "forward_proposal": {"": "{who} receives a proposal that {by} forwarded to the leader."},
    "read_index": {
        "": "{who} receives a ReadIndex request from {by}, which needs the current commit index."
    },
    "read_index_result": {
        "reject": "{who} gets no commit index from {by} and will ask again.",
        "": (
            "{who} learns that the commit index is {read_index} and can serve the read once "
            "it has applied that entry."
        ),
    },
    "no_leader": {
        "watches": "{who} cancels {watches:watch} because it has had no leader for 3 s.",
        "": "{who} has had no leader for 3 s, but has no watches to cancel.",
    },
    "retry_read": {"": "{who} requests the current commit index again."},
    "forward_call": {"": "{who} receives a lease or membership request forwarded by {by}."},
    "call_answered": {"": "{who} receives the leader's response to a forwarded request."},
    "disturb": {"": "{who} now has an unreliable link to {to}."},
    "set_clock_rate": {"": "The clock on {who} now runs at a different speed."},
    "fsync": {
        "": "{who} has waited {took_ms} ms for its disk to store the log up to entry {synced}."
    },
    "publish": {"": "{who} announces its name and client URLs to the cluster."},
    "leave": {"": "{who} stops because it is no longer a member of the cluster."},
    "member_add": {"": "{who} receives {whose} request to add a member."},
    "member_remove": {"": "{who} receives {whose} request to remove a member."},
    "member_promote": {
        "": "{who} receives {whose} request to promote a learner to a voting member."
    },
    "move_leader": {"": "{who} receives {whose} request to transfer leadership."},
}

# Templates for the user's own etcd client.
CLIENT: Table = {
    "start": {"": "Your etcd client starts."},
    "call": {
        "key": "You send a {call} for key {key} to {member}.",
        "": "You send a {call} to {member}.",
    },
    "answered": {
        "error": "You receive an error for your {call}: {error:…}.",
        "": "You receive the response to your {call} from {by}.",
    },
    "watch_response": {
        "canceled": "Your watch is canceled by {by}.",
        "": "You receive {events:event} from your watch at revision {revision}.",
    },
    "relay": {
        "key": "etcdctl sends a {call} for key {key} to {member}.",
        "member": "etcdctl sends a {call} to {member}.",
        "": "etcdctl waits for the next response from etcd.",
    },
    "abandon": {"": "etcdctl stops waiting for etcd."},
    "hang_up": {"": "etcdctl closes its connection to etcd."},
    "watch_again": {"": "You resume your watch from the last revision that you received."},
    "undelivered": {"": "You get no response from {unanswered}."},
}

CALLS = {
    "txn": "transaction",
    "put": "write",
    "range": "read",
    "delete_range": "delete request",
    "compact": "compaction",
    "lease_grant": "lease request",
    "lease_revoke": "lease revocation",
    "lease_keep_alive": "lease renewal",
    "expire": "check for expired leases",
    "status": "status request",
    "member_list": "member list request",
}
WRITES = {"create": "creates", "update": "updates", "delete": "deletes"}


def name_member(event: Event) -> str:
    """Name the member that handled an event. In the store's own work, members act as one."""
    is_waiting = "revision" not in event.detail and "error" not in event.detail
    is_waiting = is_waiting and bool(choose_sentence(WAITING, event, **_derive_values(event)))
    return event.target if event.verb in RAFT or is_waiting else "etcd"


def tell(event: Event) -> str:
    """Describe an event that an etcd member handled."""
    if event.detail.get("said"):
        # Events imported from a real cluster carry their own sentence.
        return str(event.detail["said"])
    detail, values = event.detail, _derive_values(event)
    if "error" in detail:
        whose, call = values["whose_by"], values["call"]
        return choose_sentence({"": f"etcd rejects {whose} {call}: {{error:…}}."}, event, **values)
    sentence = ""
    if detail.get("role") not in (None, detail.get("was")) and "was" in detail:
        sentence = choose_sentence(ROLES, event, **values)
    if event.verb in RAFT:
        sentence = sentence or choose_sentence(IGNORED, event, **values)
        sentence = sentence or from_table(RAFT, event, **values)
    elif "revision" not in detail:
        sentence = sentence or choose_sentence(WAITING, event, **values)
    sentence = sentence or from_table(STORE, event, **values)
    return sentence or default_sentence(event)


def tell_client(event: Event) -> str:
    """Describe an event that the user's own etcd client handled."""
    call = _describe_call(event.detail.get("method", "call"))
    error = str(event.detail.get("error", "")).removeprefix("etcdserver: ")
    return from_table(CLIENT, event, call=call, error=error) or "You receive a message from etcd."


def _describe_call(method: Any) -> str:
    return CALLS.get(str(method), str(method).replace("_", " "))


def _format_possessive(name: str) -> str:
    return "your" if describe_component(name) == "you" else f"{describe_component(name)}'s"


def _derive_values(event: Event) -> dict[str, Any]:
    """Derive the extra conditions and placeholder values that the templates need."""
    detail = event.detail
    succeeded, actual, expected = (detail.get(k) for k in ("succeeded", "found", "expected"))
    change = detail["change"] if changes_keys(detail) else None
    failed = succeeded is False
    notified = join_object_names([describe_component(name) for name in detail.get("woken") or ()])
    entries, before = detail.get("entries") or 0, detail.get("index") or 0
    first, last = detail.get("overwritten") or (0, 0)
    return {
        "whose_by": _format_possessive(event.actor),
        "error": str(detail.get("error", "")).removeprefix("etcdserver: "),
        # Writes.
        "change": change,
        "unchanged": event.verb == "delete_range" and not change,
        "rejected": failed and actual and expected,
        "taken": failed and actual and expected == 0,
        "vanished": failed and actual == 0 and expected,
        "failed": failed,
        "confirmed": change == "update" and expected,
        "writes": WRITES.get(str(change)),
        "keys": _describe_keys(detail),
        "notified": notified if detail.get("woken") else None,
        "notice": f" and notifies {notified}" if detail.get("woken") else "",
        "leads": detail.get("role") in ("leader", None),
        "ended": len(detail.get("leases") or ()),
        "client": describe_component(str(detail.get("client", ""))),
        # Requests that wait for other members.
        "call": _describe_call(detail.get("method", event.verb))
        if event.verb != "apply" or "method" in detail
        else None,
        "whose_call": _format_possessive(str(detail.get("client", ""))),
        "appended": "index" in detail,
        "unreplicated": "lost" in detail,
        "expiring": event.verb == "expire" and "index" in detail,
        # Raft.
        **_derive_role_change(event),
        "one_replaced": first if first == last else None,
        "replaced": f"{first} to {last}" if first else None,
        "single": entries == 1,
        "first": before + 1,
        "last": before + entries,
        "late": join_object_names(
            dict.fromkeys(describe_component(name) for name in detail.get("timed_out") or ())
        ),
    }


def _describe_keys(detail: Any) -> str:
    """Name the first key that a revision changed, and count the others."""
    more = len(detail.get("keys") or ()) - 1
    words = f" and {more} more key{'s' if more > 1 else ''}" if more > 0 else ""
    return f"key {detail.get('key')}{words}"


def _derive_role_change(event: Event) -> dict[str, Any]:
    """Derive the conditions that describe a change in a member's role."""
    detail = event.detail
    role, was_leader = detail.get("role"), detail.get("was") == "leader"
    return {
        "wins": role == "leader",
        "asks": role == "pre-candidate" and event.verb != "campaign_now",
        "asks_early": role == "pre-candidate",
        "takes_over": event.verb == "timeout_now",
        # A Raft without pre-votes starts its candidacy directly from the timer.
        "times_out": role == "candidate" and event.verb in ("election_timeout", "campaign_now"),
        "stands": role == "candidate",
        "isolated": was_leader and event.verb == "heartbeat_timeout",
        "deposed": was_leader and event.actor != event.target,
        "follows": bool(detail.get("leader")),
        "back": True,
    }
