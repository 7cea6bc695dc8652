"""Questions for notebook 05: elections, majorities and a write during a network partition."""

from __future__ import annotations

from typing import Any

from kubelab.etcd import EtcdCluster, EtcdError
from kubelab.learn import traces
from kubelab.learn.catalog import ELSE
from kubelab.learn.units.nb05_raft.exercises import try_write
from kubelab.learn.worlds import Member

ORDER = b"/order"


def members_of(e: Any) -> dict[str, Any]:
    """Return the members of an etcd cluster by name."""
    parts = e.history.world.components
    return {name: part for name, part in parts.items() if isinstance(part, Member)}


def start_etcd(count: int, seed: int) -> EtcdCluster:
    """Build an etcd cluster and wait for it to elect a leader."""
    e = EtcdCluster(count, seed=seed)
    e.run_until(lambda etcd: bool(etcd.leader), 10)
    e.run(1)
    return e


def find_first_election(e: Any) -> tuple[int, int]:
    """Find the first election timeout and the event that elected a leader, or return (0, 0)."""
    timer = lead = 0
    for event in traces.iter_events_after(e, 0):
        if event.verb == "election_timeout" and not timer:
            timer = event.id
        if event.detail.get("role") == "leader":
            lead = event.id
            break
    return (timer, lead) if timer and lead and len(members_of(e)) > 1 else (0, 0)


def answer_election(e: Any) -> str | None:
    """Determine why the first leader was elected."""
    timer, lead = find_first_election(e)
    if not lead:
        return None
    return "timer" if e.trace[timer - 1].target == e.trace[lead - 1].target else "vote"


def explain_election(e: Any) -> str:
    """Report which member started the election, and when."""
    timer, lead = find_first_election(e)
    asked, won = e.trace[timer - 1], e.trace[lead - 1]
    waited = (asked.ns - e.trace[0].ns) / 1e9
    return (
        f"The election timeout of {asked.target} expired first, {waited:.1f} s after startup. "
        f"That member requested votes, and {won.target} became the leader."
    )


def find_election_cause(e: Any) -> tuple[int, ...]:
    """Find the election timeout."""
    timer, _ = find_first_election(e)
    return (timer,) if timer else ()


def stage_election(seed: int) -> EtcdCluster:
    """Run three members until one is elected."""
    return start_etcd(3, seed)


def list_stopped(e: Any) -> list[str]:
    """Return the names of the stopped members."""
    return [name for name, part in members_of(e).items() if part.stopped]


def find_last_stop(e: Any) -> tuple[int, ...]:
    """Find the last event that stopped a member."""
    event = traces.find_last(e, lambda v: v.target == "faults" and v.verb == "halt")
    return (event,) if event else ()


def answer_lost_quorum(e: Any) -> str | None:
    """Determine what an etcd cluster can do without a majority."""
    if not list_stopped(e):
        return None
    twin = e.fork()
    twin.run(3)
    if try_write(twin):
        return ELSE
    try:
        twin.range(ORDER)
        return ELSE
    except EtcdError:
        return "old" if _serves_stale_reads(twin) else ELSE


def _serves_stale_reads(e: Any) -> bool:
    try:
        return e.range(ORDER, serializable=True) is not None
    except EtcdError:
        return False


def describe_majority(e: Any) -> str:
    """Describe how many members remain and how many make a majority."""
    count = len(members_of(e))
    left = count - len(list_stopped(e))
    are = "is" if left == 1 else "are"
    return f"{left} of {count} members {are} left, and a majority is {count // 2 + 1}."


def explain_lost_quorum(e: Any) -> str:
    """Report the error of a write, and which reads still work."""
    twin = e.fork()
    twin.run(3)
    try:
        twin.put(ORDER, b"?")
        return f"{describe_majority(e)} Both reads and writes work."
    except EtcdError as error:
        message = error.message
    if not _serves_stale_reads(twin):
        return f"{describe_majority(e)} A write fails with: {message}. Reads fail too."
    return f"{describe_majority(e)} A write fails with: {message}. Only serializable reads work."


def stage_lost_quorum(seed: int) -> EtcdCluster:
    """Stop two of three members."""
    e = start_etcd(3, seed)
    e.put(ORDER, b"1")
    e.faults.stop(*[name for name in members_of(e) if name != "etcd-1"][:2])
    e.run(3)
    return e


def find_partitioned_write(e: Any) -> tuple[int, int, str]:
    """Return the last partition's event, the first write after it, and the member that got it."""
    cut = traces.find_last(e, lambda event: event.target == "faults" and event.verb == "partition")
    write = (
        traces.find_first(e, cut, lambda v: v.verb == "call" and v.detail.get("method") == "put")
        if cut
        else None
    )
    return (cut, write.id, str(write.detail["member"])) if write is not None else (0, 0, "")


def get_write_outcome(e: Any) -> tuple[bool, bool]:
    """Return whether that write was confirmed, and whether it is stored now."""
    _, write, _ = find_partitioned_write(e)
    matches = any(
        event.verb == "answered"
        and event.target == "you/etcd"
        and event.detail.get("method") == "put"
        and "error" not in event.detail
        and write in traces.list_ancestors(e, event.id)
        for event in traces.iter_events_after(e, write)
    )
    key = str(e.trace[write - 1].detail["key"]).encode()
    return matches, bool(e.fork().range(key).kvs)


def answer_minority_write(e: Any) -> str | None:
    """Determine what happened to a write that was sent to the leader in the minority."""
    _, write, _ = find_partitioned_write(e)
    healed = traces.find_last(e, lambda event: event.verb == "heal")
    if not write or healed < write or traces.get_seconds_between(e, healed, len(e.trace)) < 2:
        return None
    return "gone" if get_write_outcome(e) == (False, False) else ELSE


def explain_minority_write(e: Any) -> str:
    """Explain what happened to the write and to the leadership."""
    cut, _, name = find_partitioned_write(e)
    told, there = get_write_outcome(e)
    if told or there:
        message = "was confirmed" if told else "was not confirmed in time"
        return (
            f"The write to {name} {message}, and it was {'kept' if there else 'lost'}. An entry "
            "is committed as soon as a majority has stored it."
        )
    down = traces.find_first(e, cut, lambda v: v.target == name and v.detail.get("was") == "leader")
    up = traces.find_first(e, cut, lambda v: v.detail.get("role") == "leader" and v.target != name)
    first = f"{name} could not replicate the write to a majority, so it was never confirmed. "
    if down is not None and up is not None:
        waited = (down.ns - e.trace[cut - 1].ns) / 1e9
        first += (
            f"After {waited:.1f} s without a majority, {name} stepped down, and {up.target} "
            "led the others. "
        )
    return first + "When the partition healed, the new leader's log overwrote the write."


def find_minority_write_cause(e: Any) -> tuple[int, ...]:
    """Find the partition."""
    cut, _, _ = find_partitioned_write(e)
    return (cut,) if cut else ()


def stage_minority_write(seed: int) -> EtcdCluster:
    """Isolate the leader of five members in a minority, write to it, and heal the partition."""
    e = start_etcd(5, seed)
    lead = e.leader or ""
    others = [name for name in members_of(e) if name != lead]
    e.faults.partition([lead, others[0]], others[1:])
    e.call("put", member=lead, key=ORDER, value=b"on the wrong side")
    e.run(6)
    e.faults.heal()
    e.run(4)
    return e


def answer_four_members(e: Any) -> str | None:
    """Determine how many of four members can fail."""
    if not list_stopped(e) or (len(members_of(e)) == 4 and len(list_stopped(e)) == 1):
        return None
    twin = e.fork()
    twin.run(5)
    borne = (len(members_of(e)) - 1) // 2
    assert try_write(twin) == (len(list_stopped(e)) <= borne)
    return {1: "one", 2: "two"}.get(borne, ELSE)


def explain_four_members(e: Any) -> str:
    """Explain how many failures the cluster tolerates."""
    count = len(members_of(e))
    return (
        f"{describe_majority(e)} Therefore, {count} "
        f"{'member tolerates' if count == 1 else 'members tolerate'} "
        f"{(count - 1) // 2 or 'no'} failure{'s' if count > 4 else ''}."
    )


def stage_four_members(seed: int) -> EtcdCluster:
    """Stop two of four members."""
    e = start_etcd(4, seed)
    e.faults.stop("etcd-2", "etcd-3")
    e.run(5)
    return e
