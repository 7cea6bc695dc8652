"""Describe one write to etcd: who requested it, what it compared and what it changed."""

from __future__ import annotations

import re
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.past import read_key_at
from kubelab.explain.writers import get_author, get_request, iter_causes, list_messages
from kubelab.explain.writes import describe_write
from kubelab.views.core.changes import diff_fields
from kubelab.views.core.etcd_journal import Entry, get_journal, is_visible
from kubelab.views.core.evidence import Fact, cite, cite_key, compute, constant
from kubelab.views.core.palette import get_actor
from kubelab.views.etcd_view.fields import Field, Version, describe_fields, rank_changes
from kubelab.views.etcd_view.leases import describe_lease

# The panel says how long a write took if it was at least this slow.
SLOW_WRITE_NS = 20_000_000
# The word for an update, by the beginning of its most significant field. `{}` is the new value.
WORDS = {
    "metadata.deletion": "ending",
    "spec.nodeName": "bound",
    "spec.replicas": "wants {}",
    "spec.template": "template",
    "spec.taints": "taints",
    "status.phase": "{}",
    "status.podIP": "has an IP",
    "status.readyReplicas": "{} ready",
    "status.replicas": "has {}",
    "metadata.labels": "labels",
}


def find_cause(cluster: ClusterLike, entry: Entry) -> Entry | None:
    """Return the write whose watch event made a component request this one."""
    request = get_request(cluster.trace, cluster.trace[entry.event - 1])
    causes = iter_causes(cluster.trace, request) if request else ()
    notification = next((event for event in causes if event.verb == "watched"), None)
    return get_journal(cluster).find_notified(notification) if notification else None


def _summarize(cluster: ClusterLike, column: dict[str, Any]) -> list[Any]:
    """Return a word or two for a write, followed by the facts behind them."""
    journal, key, revision = get_journal(cluster), column["key"], column["revision"]
    if column["verb"] != "write":
        return ["rejected"]
    change = column["changes"].get(key, {"value": "update"})["value"]
    is_object = key.startswith("/registry/")
    # Reading a compacted revision would replay the simulation.
    if change == "delete" or (change == "create" and is_object) or revision <= journal.compacted:
        return [f"{change}d"]
    if (key, revision) not in journal.updates:
        previous = read_key_at(cluster, revision - 1, key)
        changes = diff_fields(previous, read_key_at(cluster, revision, key))
        journal.updates[key, revision] = previous, changes
    for path, _, value in journal.updates[key, revision][1][:1]:
        word = next(
            (WORDS[head] for head in WORDS if path.startswith(head)), re.split(r"\W", path)[0]
        )
        text = (word if is_object else "{}").replace("{}", " ".join(value[:40].split()) or "none")
        return [text, cite_key(key, revision, value, "value", path)]
    return [f"{change}d"]


def describe_entry(cluster: ClusterLike, entry: Entry, options: dict[str, Any]) -> dict[str, Any]:
    """Describe a journal entry as a column of the grid."""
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
    elif entry.type != "compact":
        column["changes"][entry.keys[0]] = cite(
            event, "succeeded" if entry.type == "failed" else "code"
        )
    cause = find_cause(cluster, entry)
    return column | {"word": _summarize(cluster, column), "cause": cause and cause.revision}


def describe_transaction(cluster: ClusterLike, entry: Entry) -> dict[str, Any]:
    """Describe why an entry happened: a comparison, an expired lease, a compaction or a plain
    call.
    """
    event = cluster.trace[entry.event - 1]

    def cite_field(name: str) -> Fact:
        return cite(event, *entry.path, name)

    if entry.type == "compact":
        return {"type": "compact", "facts": [cite_field("compacted")]}
    if entry.type == "conflict":
        return {
            "type": "conflict",
            "facts": [cite_field("code"), cite_field("reason"), cite_field("message")],
        }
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
    cluster: ClusterLike, entry: Entry, key: str, revision: int, event: int
) -> tuple[list[Field], dict[str, Any]]:
    """Return the fields that an entry changed in a key, and the key's metadata afterward.

    `revision` and `event` identify the moment that the view shows.
    """
    revision = entry.revision if entry.type == "write" else min(entry.revision, revision)
    after = read_key_at(cluster, revision, key)
    before = after
    if entry.type == "write":
        before = read_key_at(cluster, revision - 1, key) if revision > 1 else None
    changes = []
    if before is not after:
        known = get_journal(cluster).updates.get((key, revision))
        changes = known[1] if known else diff_fields(before, after)
    changes = rank_changes(changes, is_whole=not (before and after))
    fields = describe_fields(key, Version(before, revision - 1), Version(after, revision), changes)
    kv = after or before
    value: dict[str, Any] = {
        "what": "deleted" if after is None else "created" if before is None else "changed",
        "field_count": len(changes),
        "exists": after is not None,
        "lease": describe_lease(cluster, event, after.lease) if after and after.lease else None,
    }
    objects = [one and one.value for one in (before, after)]
    is_object = key.startswith("/registry/") and all(
        one is None or isinstance(one, dict) for one in objects
    )
    value["meaning"], value["reason"] = "", ""
    if entry.type == "write" and is_object:
        write, name = cluster.trace[entry.event - 1], key.rpartition("/")[2]
        kind = get_journal(cluster).find_kind(key) or "key"
        value["meaning"], value["reason"], _ = describe_write(write, kind, name, *objects)
    for name in ("create_revision", "mod_revision", "version") if kv else ():
        value[name] = cite_key(key, revision - (after is None), getattr(kv, name), name)
    return fields, value
