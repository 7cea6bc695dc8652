"""Read the role, term, vote, timer and log of each etcd member, and the links between them."""

from __future__ import annotations

from itertools import combinations
from typing import Any

from kubelab.views.core.drawing.evidence import Fact, cite_state, compute, constant
from kubelab.views.raft_view import motion
from kubelab.views.raft_view.logs import Log

HEARTBEAT_NS = 100_000_000


def get_members(world: Any) -> dict[str, Any]:
    """Return the state of a world's members, and whether a quorum of them is connected."""
    names = sorted(name for name in world.components if name.startswith("etcd-"))
    parts, event = [world.components[name] for name in names], len(world.trace)
    leaders = (part for part in parts if not part.stopped and part.raft.role == "leader")
    leader = max(leaders, key=lambda part: part.raft.term, default=None)
    # A member that is down or has been removed may have an outdated list of voters.
    informed = max(parts, key=lambda part: part.raft.applied, default=None)
    voting = list(informed.raft.voters) if informed else []
    size = constant(1)
    if informed and voting:
        size = compute("length", cite_state(event, informed.name, voting, "raft", "voters"))
    cut = [list(pair) for pair in combinations(names, 2) if world.links.is_partitioned(*pair)]
    running = [part.name for part in parts if not part.stopped]
    active = [name for name in running if name in voting]
    losses = {(p.name, to): link.loss for p in parts for to, link in p.noise.items() if link.loss}
    # Replication needs both directions of a link.
    broken = cut + [list(link) for link, loss in losses.items() if loss >= 1]
    connected = max((_list_reachable(one, active, broken) for one in active), key=len, default=[])
    stopped = (cite_state(event, name, False, "stopped") for name in connected)
    together, quorum = compute("count false", *stopped), compute("majority", size)
    sides = dict.fromkeys(tuple(_list_reachable(name, running, cut)) for name in running)
    return {
        "revision": max((part.store.revision for part in parts), default=0),
        "members": [
            _describe_member(part, world.now, event, _list_reachable(part.name, active, broken))
            for part in parts
        ],
        "logs": [
            Log(p.name, event, p.raft.log.start, p.raft.commit, tuple(p.raft.log.entries))
            for p in parts
        ],
        "leader": leader.name if leader is not None else "",
        "term": max((part.raft.term for part in parts), default=0),
        "committed": max((part.raft.commit for part in parts), default=0),
        "voters": size["value"],
        "quorum": quorum["value"],
        "together": together["value"],
        "facts": [together, size, quorum],
        "able": together["value"] >= quorum["value"],
        "cut": cut,
        **({"lossy": [list(link) for link in losses]} if losses else {}),
        "flights": motion.list_flights(world, names),
        "groups": [list(side) for side in sides] if len(sides) > 1 else [],
    }


def _list_reachable(name: str, running: list[str], cut: list[list[str]]) -> list[str]:
    return [other for other in running if [name, other] not in cut and [other, name] not in cut]


def _describe_member(part: Any, now: int, event: int, reachable: list[str]) -> dict[str, Any]:
    def read(value: object, *field: str | int) -> Fact:
        return cite_state(event, part.name, value, *field)

    raft, due = part.raft, part.get_timer_due_ns()
    whole = (HEARTBEAT_NS if raft.role == "leader" else raft.timeout_ns) * 1000 // part.clock_rate
    left = max(due - now, 0) if due is not None else 0
    facts, disk = [read(raft.term, "raft", "term")], {}
    if raft.role.endswith("candidate"):
        facts.append(compute("votes", read(dict(raft.votes), "raft", "votes")))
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
        "reaches_leader": raft.leader in reachable,
        "term": raft.term,
        "vote": raft.vote,
        "votes": [] if part.stopped else [name for name, yes in raft.votes.items() if yes],
        "commit": raft.commit,
        "last": raft.log.last_index,
        "last_source": read(raft.log.last_index, "raft", "log", "last_index"),
        "facts": facts,
        "left_ms": left // 1_000_000,
        "share": round(min(left / whole, 1), 3) if whole else 0,
        "timer": "" if due is None else "heartbeat" if raft.role == "leader" else "election",
    }
