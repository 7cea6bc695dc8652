"""Describe one write to etcd: who requested it, what it compared and what it changed."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.past import read_key_at
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.stored_fields import diff_fields
from kubelab.explain.records.writers import get_author, get_request, iter_causes, list_messages
from kubelab.explain.wording.writes import describe_write
from kubelab.views.core.drawing.evidence import Fact, cite, cite_key, compute, constant
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.inspection.etcd_journal import Entry, Journal, get_journal, is_visible
from kubelab.views.etcd_view.conflicts import find_conflict
from kubelab.views.etcd_view.fields import Field, Version, describe_fields, rank_changes
from kubelab.views.etcd_view.leads import select_leads
from kubelab.views.etcd_view.leases import describe_lease

# The panel says how long a write took if it was at least this slow.
SLOW_WRITE_NS = 20_000_000


def find_cause(cluster: ClusterLike, journal: Journal, entry: Entry) -> Entry | None:
    """Return the write whose watch event made a component request this one."""
    if entry.event not in journal.causes:
        request = get_request(cluster.trace, cluster.trace[entry.event - 1])
        causes = iter_causes(cluster.trace, request) if request else ()
        notification = next((event for event in causes if event.verb == "watched"), None)
        journal.causes[entry.event] = (
            journal.find_notified(notification) if notification else _find_listed(journal, entry)
        )
    cause = journal.causes[entry.event]
    # A restored store uses its revisions again.
    return cause if cause and cause.event < entry.event else None


def _find_listed(journal: Journal, entry: Entry) -> Entry | None:
    """Return the owner that a starting controller has found in its first list, and acted on."""
    owner = journal.creators.get(entry.keys[0]) if entry.changes[:1] == ("create",) else None
    writes = journal.list_writes(owner, entry.event) if owner else []
    return writes[-1] if writes else None


def describe_entry(cluster: ClusterLike, entry: Entry, options: dict[str, Any]) -> dict[str, Any]:
    """Describe a journal entry with its writer and the keys that it changed."""
    event = cluster.trace[entry.event - 1]
    messages = list_messages(cluster.trace, event)
    writer = get_author(event)
    column: dict[str, Any] = {
        "event": entry.event,
        "verb": entry.type,
        "revision": entry.revision,
        "key": entry.keys[0] if entry.keys else "",
        "who": writer,
        "actor": get_actor(writer),
        "messages": [[cite(one, "actor"), cite(one, "target")] for one in messages],
        "changes": {},
        "source": None,
    }
    if entry.type == "write":
        column["source"] = cite(event, *entry.path, "revision")
        if messages and event.ns - messages[-1].ns >= SLOW_WRITE_NS:
            waited = compute("difference", cite(event, "ns"), cite(messages[-1], "ns"))
            column["took_ms"] = compute("quotient", waited, constant(1_000_000))
        several = len(entry.keys) > 1
        if several:
            column["key_count"] = compute("length", cite(event, *entry.path, "keys"))
        for index, key in enumerate(entry.keys):
            if is_visible(key, options):
                field = ("changes", index) if several else ("change",)
                column["changes"][key] = cite(event, *entry.path, *field)
        column["key"] = next(iter(column["changes"]), column["key"])
    elif entry.keys:
        column["changes"][entry.keys[0]] = cite(
            event, "succeeded" if entry.type == "failed" else "code"
        )
    return column


def describe_transaction(cluster: ClusterLike, entry: Entry) -> dict[str, Any]:
    """Describe why an entry happened: a comparison, an expired lease, a compaction or a plain
    call.
    """
    event = cluster.trace[entry.event - 1]

    def cite_field(name: str) -> Fact:
        return cite(event, *entry.path, name)

    if entry.type == "compact":
        return {"type": "compact", "facts": [cite_field("compacted")]}
    if entry.type == "defragment":
        return {"type": "defragment", "facts": []}
    if conflict := find_conflict(cluster, entry):
        return {"type": "stale", "facts": [cite_field("code"), conflict.sent, conflict.stored]}
    if entry.type in ("conflict", "refused"):
        return {"type": entry.type, "facts": list(map(cite_field, ("code", "reason", "message")))}
    if cite_field("revoked")["value"]:
        lease = describe_lease(cluster, entry.event, cite_field("revoked")["value"])
        count = (
            compute("length", cite_field("keys"))
            if entry.keys[1:]
            else compute("count", cite_field("key"))
        )
        return {
            "type": "expired" if cite_field("expired")["value"] else "revoked",
            "facts": [count, *([lease["ttl"]] if lease else [])],
        }
    if "compare" in event.detail:
        names = ("compare", "succeeded", "expected", "found")
        return {"type": "compare", "facts": [cite_field(name) for name in names]}
    return {"type": "call", "facts": [cite_field("change")]}


def describe_value(
    cluster: ClusterLike,
    entry: Entry,
    key: str,
    revision: int,
    event: int,
    told: MilestoneKind | None,
) -> tuple[list[Field], dict[str, Any]]:
    """Return the fields that an entry changed in a key, and the key's metadata afterward.

    `revision` and `event` identify the moment that the view shows. `told` is the kind of
    milestone that the entry is in its story.
    """
    revision = entry.revision if entry.type == "write" else min(entry.revision, revision)
    journal, place = get_journal(cluster), (entry, key, revision, told)
    # Each notification of a write shows the same value. Only its lease changes with time.
    if place not in journal.last_value:
        journal.last_value = {place: _describe_version(cluster, entry, key, revision, told)}
    fields, value = journal.last_value[place]
    lease = describe_lease(cluster, event, value["lease"]) if value["lease"] else None
    return fields, value | {"lease": lease}


def _describe_version(
    cluster: ClusterLike, entry: Entry, key: str, revision: int, told: MilestoneKind | None
) -> tuple[list[Field], dict[str, Any]]:
    after = read_key_at(cluster, revision, key)
    # A rejected write changes nothing, so its fields are those of the value that remains.
    before = None
    if entry.type == "write":
        before = read_key_at(cluster, revision - 1, key) if revision > 1 else None
    changes = []
    if before is not after:
        updates = get_journal(cluster).updates
        known = before and updates.get((key, revision))
        changes = known[1] if known else diff_fields(before, after)
        if before and after:
            updates[key, revision] = before, changes
    changes = rank_changes(changes, is_whole=not (before and after))
    kind = get_journal(cluster).find_kind(key)
    leads = select_leads(changes, kind, entry.get_change(key), told)
    changes = [*leads, *(one for one in changes if one not in leads)]
    fields = describe_fields(key, Version(before, revision - 1), Version(after, revision), changes)
    kv = after or before
    value: dict[str, Any] = {
        "what": "deleted" if after is None else "created" if before is None else "changed",
        "field_count": len(changes),
        "lead_count": len(leads),
        "exists": after is not None,
        "lease": after and after.lease,
    }
    objects = [one and one.value for one in (before, after)]
    is_object = key.startswith("/registry/") and all(
        one is None or isinstance(one, dict) for one in objects
    )
    value["meaning"], value["reason"] = "", ""
    if entry.type == "write" and is_object:
        write, name = cluster.trace[entry.event - 1], key.rpartition("/")[2]
        value["meaning"], value["reason"], _ = describe_write(write, kind or "key", name, *objects)
    for name in ("create_revision", "mod_revision", "version") if kv else ():
        value[name] = cite_key(key, revision - (after is None), getattr(kv, name), name)
    return fields, value
