"""The etcd view's entry point, sentences, tables and inputs."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.endings.wording import describe_etcd
from kubelab.explain.story import get_story
from kubelab.explain.write_reader import HEARTBEAT_KEYS
from kubelab.explain.writes import describe_woken
from kubelab.sim.plurals import join_names
from kubelab.sim.templates import describe_component, format_subject
from kubelab.views.core import health
from kubelab.views.core.arguments import Misuse, require_cluster, require_string
from kubelab.views.core.etcd_journal import get_journal, get_kind_of_key, is_visible
from kubelab.views.core.palette import get_actor
from kubelab.views.core.view import Kind, View
from kubelab.views.core.words import Table, Words, plural
from kubelab.views.entries import describe_key
from kubelab.views.etcd_view import controls, drawing, model
from kubelab.views.etcd_view.story_keys import Opened, StoryKeys

# A step by decision waits this long for the writes that follow from it.
LANDS_NS = 20_000_000
VERBS = {"created": "create", "changed": "update", "deleted": "delete"}
# The API server writes these on its own, when it allocates a Service's address and ports.
ALLOCATION_KEYS = ("/registry/ipaddresses/", "/registry/ranges/")
PAST_TENSE = {"created": "created", "changed": "updated", "deleted": "deleted"}


def etcd(
    cluster: ClusterLike,
    prefix: str | None = None,
    *,
    noise: bool = False,
    by: str = "message",
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show the writes to etcd, revision by revision. For a table, use `Cluster.changes`.

    Args:
        cluster: The cluster, or a standalone `EtcdCluster`.
        prefix: Show only keys with this prefix. The default is all of the API server's keys, or all
            keys of a standalone etcd.
        noise: Whether to include heartbeats and Events.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.etcd(c, "/registry/pods/").back()
    """
    if prefix is None:
        prefix = "/registry/" if "apiserver-1" in require_cluster(cluster).world.components else ""
    return View(
        cluster,
        KIND,
        {"prefix": require_string(prefix, "a prefix of keys"), "noise": noise},
        by=by,
        play=play,
        projector=projector,
    )


def _describe_step(data: dict[str, Any]) -> str:
    """Describe a step other than a write, or return "" to use the event's own sentence."""
    current, expiry = data["current"], data["expiry"]
    if "read" in data:
        return str(data["read"]["sentence"])
    if expiry:
        client, oldest = describe_component(data["notification"][1]["value"]), expiry["oldest"]
        if expiry["direct"]:
            return f"etcd cancels a watch: it has compacted its history up to revision {oldest}."
        return (
            f"The API server sends 410 Gone to {client}: the watch starts at revision "
            f"{expiry['from']}, but the cache only goes back to {oldest}."
        )
    if current is None:
        if data["revision"] == 1:
            return "etcd has no keys yet: put one."
        if data["prefix"] and not data["count"]:
            return (
                f"No key begins with {data['prefix']} yet; the API server's keys begin with "
                "/registry/."
            )
        return ""
    if current["verb"] != "write" or not data["notification"]:
        return ""
    name = current["key"]
    name = f"{data['kind']} {model.split_key(name)[1]}" if data["kind"] else name
    sender, receiver = (fact["value"] for fact in data["notification"])
    # The kubelets of a large cluster share one watch, but real ones do not.
    sender = "apiserver-1" if sender == "kubelets" else sender
    who = "apiserver-1" if current["key"].startswith(ALLOCATION_KEYS) else current["who"]
    change = f"{format_subject(who)} {PAST_TENSE[data['value']['what']]} {name}"
    return (
        f"{format_subject(sender)} notifies {describe_component(receiver)} of revision "
        f"{current['revision']}: {change}."
    )


def _describe_write(data: dict[str, Any]) -> Caption | None:
    """Say what the step's write means, and whom it wakes."""
    current = data["current"]
    if not current or (current["verb"], current["event"]) != ("write", data["focus"]):
        return None
    value, transaction, keys = data["value"], data["transaction"], list(current["changes"])
    title, why = value["meaning"], value["reason"]
    if transaction["type"] in ("expired", "revoked"):
        ttl = "".join(f" of {fact['value']} s" for fact in transaction["facts"][1:])
        end = "ran out" if transaction["type"] == "expired" else "was revoked"
        title = f"etcd deletes {join_names(keys)}"
        why = f"{'Their' if keys[1:] else 'Its'} lease{ttl} {end}."
    elif keys[1:] or not title:
        who = format_subject(current["who"])
        subject = f"{len(keys)} keys at once" if keys[1:] else keys[0]
        title = f"{who} {VERBS[value['what']]}{'s' * (who != 'You')} {subject}"
    readers = (row for row in data["readers"] if not row["stopped"] and row["state"] != "expired")
    woken = describe_woken(
        name for row in readers if row["actor"] != "api" for name in row["woken"]
    )
    return Caption(title, join_sentences(why, woken or f"This is revision {current['revision']}."))


def _describe_current(data: dict[str, Any]) -> str:
    current = data["current"]
    if current is None:
        return ""
    if current["verb"] == "compact":
        return f" The history is compacted up to revision {data['compacted']['value']}."
    if current["verb"] != "write":
        return f" A write to {current['key']} by {describe_component(current['who'])} was rejected."
    is_expiry = data["transaction"]["type"] == "expired"
    cause = (
        "because its lease ran out"
        if is_expiry
        else "at your request"
        if describe_component(current["who"]) == "you"
        else f"at the request of {describe_component(current['who'])}"
    )
    return f" Revision {current['revision']}: {current['key']} was {data['value']['what']} {cause}."


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text, the sentence and the tables for a frame."""
    alt = f"etcd at revision {data['revision']} with {plural(data['count'], 'key')}."
    alt += _describe_current(data)
    readers = (row for row in data["readers"] if row["missed"])
    if behind := [row["label"] + " (stopped)" * row["stopped"] for row in readers]:
        alt += f" Behind: {join_names(behind)}."
    since = data["since"] or {"rows": []}
    if since["rows"]:
        count = plural(len(since["rows"]), "key")
        alt += f" From revision {since['from']} to {since['to']}, {count} changed."
    differences = [(row["key"], row["what"], row["fields"]) for row in since["rows"]]
    revisions = [
        (
            str(column["revision"]),
            join_names(list(column["changes"]), 5) if column["changes"] else "",
            column["verb"],
            column["who"],
        )
        for column in data["ribbon"]
    ]
    outcome = data["outcome"]
    changed = outcome["fields"] if outcome and outcome["first_revision"] else data["fields"]
    fields = [(row["path"], row["old"], row["new"]) for row in changed]
    watchers = [
        (row["label"], row["state"], ", ".join(map(str, row["missed"])) or "–")
        for row in data["readers"]
    ]
    keys = [
        (row["key"], f"{row['lease']['left']['value']:.0f} s" if row["lease"] else "–")
        for row in data["rows"]
    ]
    tables: tuple[Table, ...] = (
        Table(
            "Difference between the revisions",
            ("key", "change", "first fields"),
            tuple(differences),
        ),
        Table("Revisions", ("revision", "keys", "type", "requested by"), tuple(revisions)),
        Table("Fields changed", ("field", "old", "new"), tuple(fields)),
        Table("Watchers", ("watcher", "this revision", "not seen yet"), tuple(watchers)),
        Table("Keys", ("key", "lease left"), tuple(keys)),
    )
    tables = tuple(table for table in tables if table.rows)
    # A notification is handled by its receiver, but the sentence names its sender first.
    sender = data["notification"][0]["value"] if data["notification"] else ""
    sender = "apiserver-1" if sender == "kubelets" else sender
    actor, who = (get_actor(sender), format_subject(sender)) if sender else ("", "")
    write = None if "read" in data else _describe_write(data)
    if write and data["transaction"]["type"] not in ("expired", "revoked"):
        actor, who = data["current"]["actor"], format_subject(data["current"]["who"])
    return Words(alt, _describe_step(data), actor=actor, who=who, tables=tables, result=write)


def describe_stored(cluster: ClusterLike, options: Mapping[str, object]) -> str:
    """Say which keys the latest story has changed, or else how etcd stands."""
    trace, story = cluster.trace, get_story(cluster, len(cluster.trace))
    changes: dict[str, str] = {}
    for event in (trace[number - 1] for number in sorted(set(story.reader.writes.values()))):
        for write in (*event.detail.get("earlier", ()), event.detail):
            keys = write.get("keys") or [str(write.get("key"))]
            for key, change in zip(keys, write.get("changes") or [write["change"]], strict=True):
                is_shown = key.startswith(str(options["prefix"])) and not key.startswith(
                    HEARTBEAT_KEYS
                )
                # A key that the story has created is new, however often it is updated.
                if is_shown and (key not in changes or change != "update"):
                    changes[key] = f"{change}d"
    # Routine reports during the story are not its doing, and the picture leaves them out.
    told = StoryKeys(cluster, len(trace), options).keys
    changes = {key: changes[key] for key in told if key in changes} or changes
    is_fault = bool(changes) and trace[story.start - 1].target == "faults"
    if not changes or (is_fault and not any(map(get_kind_of_key, told))):
        return describe_etcd(cluster)
    groups = {
        verb: [key for key in changes if changes[key] == verb] for verb in PAST_TENSE.values()
    }
    return "etcd has " + join_names(
        f"{verb} {plural(len(keys), 'key') if keys[1:] or len(changes) > 2 else keys[0]}"
        for verb, keys in groups.items()
        if keys
    )


def get_title(data: dict[str, Any]) -> str:
    """Return the title of the view."""
    return f"{data['stand_in'] or 'etcd'} · {data['prefix'] or 'all keys'}"


def on_pick(view: View, kind: str, name: str) -> bool:
    """Show the key, the store at the revision, or the keys in the folder that was clicked."""
    key = name if kind == "key" else get_journal(view.cluster).find_key(kind, name)
    if key and is_visible(key, view.options):
        view.options = {**view.options, "opened": Opened(key, view.cursor.event), "read": None}
    if kind not in ("folder", "revision", "column"):
        return False
    view.desk.selection, view.options = None, {**view.options, "opened": None}
    if kind == "folder":
        view.change(prefix=name, owner="").desk.refresh()
        return True
    for column in view.frame["ribbon"]:
        if name == model.get_column_name(column):
            view.jump(column["event"])
            return True
    return False


def apply_input(view: View, name: str, value: str) -> View:
    """Apply one of the view's inputs."""
    if name == "since":
        writes = (column for column in view.frame["ribbon"] if column["verb"] == "write")
        return view.compare({str(write["revision"]): write["event"] for write in writes}.get(value))
    if name == "prefix":
        return view.change(prefix=value.strip(), owner="")
    if name == "noise":
        return view.change(noise=value == controls.ALL_WRITES)
    raise Misuse(f"the etcd view has no input {name!r}")


KIND = Kind(
    "etcd",
    get_title,
    model.build_frame,
    drawing.draw,
    describe_frame,
    model.select_stops,
    routine=model.has_routine_stops,
    controls=controls.list_controls,
    selection_controls=controls.list_selection_controls,
    use=apply_input,
    pick=on_pick,
    answer=describe_stored,
    before=lambda data: data | {"in_flight": True} if data["notification"] else None,
    folds=model.is_routine_report,
    outage=health.describe_etcd,
    lands_ns=LANDS_NS,
    panels={"key": describe_key},
)
