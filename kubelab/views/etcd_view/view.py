"""The etcd view's entry point, sentences, tables and inputs.

The view lists up to 100 keys of a prefix, shows up to 1,200 lines of a value without its
`managedFields`, and finds who changed each field in the last 100 versions. Four seconds pass after
a fault from the Members menu. That menu cannot add a member to a kubeadm cluster.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.wording.writes import describe_woken
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.templates import describe_component, format_subject
from kubelab.views.core.arguments import Misuse, require_cluster, require_string
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.frames.account import MAX_WHY_LENGTH, Component
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.inspection.etcd_journal import get_journal, is_visible
from kubelab.views.core.stepping import moves
from kubelab.views.core.stepping.steppers import StoryStepper
from kubelab.views.core.view import Kind, View
from kubelab.views.entries import describe_key
from kubelab.views.etcd_view import controls, drawing, model
from kubelab.views.etcd_view.account import describe_inventory, give_account, put_aside
from kubelab.views.etcd_view.browsing import BACK, KEY_HISTORY, get_browsing
from kubelab.views.etcd_view.episodes import list_episodes
from kubelab.views.etcd_view.prefixes import Contents
from kubelab.views.etcd_view.restores import describe_caches
from kubelab.views.etcd_view.story_keys import Opened
from kubelab.views.etcd_view.subjects import OUT_OF_SCOPE, STORES_NOTHING
from kubelab.views.etcd_view.summaries import ALLOCATION_KEYS, find_actor, name_writer

# A step by decision waits this long for the writes that follow from it.
LANDS_NS = 20_000_000
VERBS = {"created": "create", "changed": "update", "deleted": "delete"}
PAST_TENSE = {"created": "created", "changed": "updated", "deleted": "deleted"}
NO_WRITE_NOTES = {
    STORES_NOTHING: "This step stores nothing in etcd.",
    OUT_OF_SCOPE: "This step writes to a key that the view leaves out.",
}


def etcd(
    cluster: ClusterLike,
    prefix: str | None = None,
    *,
    noise: bool = False,
    by: str | None = None,
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show who wrote what to etcd. For a table, use `Cluster.changes`.

    To see keys outside the story, press "What is in etcd?" or call `view.change(everything=True)`.

    Args:
        cluster: The cluster, or a standalone `EtcdCluster`.
        prefix: Show only keys with this prefix. The default, `/registry/`, also includes the
            keys that you put outside of it. For a standalone etcd, the default is all keys.
        noise: Whether to include heartbeats and Events.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`. By default, the view
            opens on the story so far. Its buttons step by chapter, and `step` by message.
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
    options: dict[str, Any] = {"prefix": require_string(prefix, "a prefix of keys"), "noise": noise}
    if by is None and not play:
        options["opens_at"] = len(require_cluster(cluster).trace)
    return View(cluster, KIND, options, by=by, play=play, projector=projector)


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
        if data["revision"] == 1 and data["prefix"].startswith("/registry/"):
            return "etcd has no keys yet: the API server writes the first ones when it starts."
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
    if not current or not (data["is_clicked"] or current["event"] == data["focus"]):
        return None
    if data["caption"]:
        return Caption(*data["caption"])
    if current["verb"] != "write":
        return Caption(_describe_current(data).strip(" .")) if data["is_clicked"] else None
    value, transaction, keys = data["value"], data["transaction"], list(current["changes"])
    title, why = value["meaning"], value["reason"]
    if transaction["type"] in ("expired", "revoked"):
        ttl = "".join(f" of {fact['value']} s" for fact in transaction["facts"][1:])
        end = "ran out" if transaction["type"] == "expired" else "was revoked"
        title = f"etcd deletes {join_names(keys)}"
        why = f"{'Their' if keys[1:] else 'Its'} lease{ttl} {end}."
    elif keys[1:] and all(key.startswith(ALLOCATION_KEYS) for key in keys[1:]):
        who, change = current["writer"], current["changes"][keys[0]]["value"]
        title = f"{who} {change}{'s' * (who != 'You')} {current['names'][0]}"
        verb = {"create": "reserves", "delete": "releases"}.get(change, "updates")
        parts = (
            f"address {model.split_key(key)[1]}"
            if key.startswith(ALLOCATION_KEYS[0])
            else "node ports"
            for key in keys[1:]
        )
        why = f"The API server also {verb} its {join_names(dict.fromkeys(parts))}."
    elif keys[1:] or not title:
        who = format_subject(current["who"])
        subject = f"{len(keys)} keys at once" if keys[2:] else join_names(current["names"])
        title = f"{who} {VERBS[value['what']]}{'s' * (who != 'You')} {subject}"
    workers = (one for one in data["receivers"] if one["has_work"])
    groups = ([one["controller"]] if one["controller"] else one["names"] for one in workers)
    write = "The highlighted write" if data["is_one_of_many"] else "This"
    woken = describe_woken((name for group in groups for name in group), write)
    why = data["chapter_reason"] or why
    note = woken or f"{write} is etcd revision {current['revision']}."
    if data.get("needs_writer"):
        note = f"{current['writer']} made the highlighted write."
    text = join_sentences(why, note)
    # After a long reason, the panel alone says whom the write wakes.
    return Caption(title, why if why and len(text) > MAX_WHY_LENGTH else text)


def _describe_current(data: dict[str, Any]) -> str:
    current = data["current"]
    if current is None:
        return ""
    if current["verb"] == "compact":
        return f" The history is compacted up to revision {data['compacted']['value']}."
    if current["verb"] == "defragment":
        return " The file is defragmented."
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


def _describe_contents(contents: Contents) -> Words:
    counts = tuple((one["name"], str(one["count"]["value"])) for one in contents["prefixes"])
    caption = describe_inventory(contents["total"]["value"], [name for name, _ in counts])
    text, tables = f"{caption.title}.", (Table("Prefixes", ("prefix", "keys"), counts),)
    return Words(
        text, text, caption.why, tables=tables, result=Caption(caption.title), summary=text
    )


def _list_tables(data: dict[str, Any]) -> tuple[Table, ...]:
    history, outcome, current = data["history"], data["outcome"], data["current"]
    titles = {row["name"]: row["title"] or row["name"] for row in history["rows"]}
    writers = [column["writer"] for column in history["columns"]]
    changed = outcome["fields"] if outcome and outcome["first_revision"] else data["fields"]
    if not outcome and current and current["verb"] != "write":
        changed = []
    tables: dict[tuple[str, ...], list[tuple[str, ...]]] = {
        ("Writes", "key", "requested by", "change", "writes"): [
            (titles[one["row"]], writers[one["column"]], one["text"], str(one["count"]))
            for one in history["cells"]
        ],
        ("Difference between the revisions", "key", "change", "first fields"): [
            (row["key"], row["what"], row["fields"])
            for row in (data["since"] or {}).get("rows", ())
        ],
        ("Revisions", "revision", "keys", "type", "requested by"): [
            (str(one["revision"]), join_names(one["changes"], 5, empty=""), one["verb"], one["who"])
            for one in data["ribbon"]
        ],
        ("Fields changed", "field", "old", "new"): [
            (row["path"], row["old"], row["new"]) for row in changed
        ],
        ("Fields that apply has kept", "key", "field", "set with"): [
            (one["key"], one["path"], one["manager"]) for one in data["kept"]
        ],
        ("Keys that the restore has changed", "key", "change", "stale in"): [
            (one["key"], one["change"], ", ".join(one["stale"]) or "–")
            for one in data.get("restoration", {}).get("keys", ())
        ],
        ("Watchers", "watcher", "this revision", "not seen yet"): [
            (row["label"], row["state"], ", ".join(map(str, row["missed"])) or "–")
            for row in data["readers"]
        ],
        ("Keys", "key", "lease left"): [
            (row["key"], f"{row['lease']['left']['value']:.0f} s" if row["lease"] else "–")
            for row in data["rows"]
        ],
    }
    return tuple(Table(head[0], head[1:], tuple(rows)) for head, rows in tables.items() if rows)


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text, the sentence and the tables for a frame."""
    return replace(_describe_frame(data), explains_story=True, is_chosen=data["is_chosen"])


def _describe_frame(data: dict[str, Any]) -> Words:
    if contents := data.get("contents"):
        words = _describe_contents(contents)
        if data["no_write"]:
            return replace(words, sentence="", why=NO_WRITE_NOTES[data["no_write"]])
        return words
    alt = f"etcd at revision {data['revision']} with {plural(data['count'], 'key')}."
    alt += _describe_current(data)
    if restoration := data.get("restoration"):
        alt += f" {describe_caches(restoration)}"
    readers = (row for row in data["readers"] if row["missed"])
    if behind := [row["label"] + " (stopped)" * row["stopped"] for row in readers]:
        alt += f" Behind: {join_names(behind)}."
    if (since := data["since"]) and since["rows"]:
        count = plural(len(since["rows"]), "key")
        alt += f" From revision {since['from']} to {since['to']}, {count} changed."
    tables = _list_tables(data)
    if silence := data["silence"]:
        ready, renewed = silence["ready"]["value"], silence["renewed"]["value"]
        alt += f" Ready is still {ready} for {silence['node']}, whose Lease dates from {renewed}."
    if data["no_write"] == STORES_NOTHING and data["history"]["routine"]:
        # An image pull, for example, is reported in Events, which raise the revision.
        return Words(alt, why="Apart from routine writes, this step stores nothing.", tables=tables)
    if data["no_write"]:
        return Words(alt, why=NO_WRITE_NOTES[data["no_write"]], tables=tables)
    # A notification is handled by its receiver, but the sentence names its sender first.
    sender = data["notification"][0]["value"] if data["notification"] else ""
    sender = "apiserver-1" if sender == "kubelets" else sender
    actor, who = (get_actor(sender), format_subject(sender)) if sender else ("", "")
    write = None if "read" in data else _describe_write(data)
    if write and data["transaction"]["type"] not in ("expired", "revoked"):
        actor, who = data["current"]["actor"], format_subject(data["current"]["who"])
    if write and data["is_clicked"]:
        return Words(alt, f"{write.title}.", write.why, actor, data["current"]["writer"], tables)
    return Words(alt, _describe_step(data), actor=actor, who=who, tables=tables, result=write)


def get_title(data: dict[str, Any]) -> str:
    """Return the title of the view."""
    return f"{data['stand_in'] or 'etcd'} · {data['prefix'] or 'all keys'}"


def on_pick(view: View, kind: str, name: str) -> bool:
    """Show the write, the key, the store at the revision, or the fold that was clicked."""
    if kind in ("write", "fold", "page", "line"):
        _browse(view, kind, name)
        return False
    key = name if kind == "key" else get_journal(view.cluster).find_key(kind, name)
    if key and is_visible(key, {**view.options, "noise": True}):
        browsing = get_browsing(view.cluster, view.cursor, view.options)._replace(write="")
        if browsing.writer and browsing.key != key:
            browsing = browsing.toggle(BACK)
        opened = Opened(key, view.cursor.event)
        view.options = {**view.options, "opened": opened, "read": None, "browsing": browsing}
    if kind not in ("folder", "revision", "column"):
        return False
    view.desk.selection, view.options = None, {**view.options, "opened": None}
    if kind == "folder":
        view.change(prefix=name, owner="", browsing=None).desk.refresh()
        return True
    entries = get_journal(view.cluster).iter_entries_before(view.cursor.event, {"noise": True})
    if entry := next((one for one in entries if one.name == name), None):
        view.options = {**view.options, "browsing": None}
        view.go_to(partial(moves.go_to_event, event=entry.event))
    return entry is not None


def _browse(view: View, kind: str, name: str) -> None:
    """Open a part of the history. The key of a clicked write becomes the subject of all views."""
    cluster, journal = view.cluster, get_journal(view.cluster)
    browsing = get_browsing(cluster, view.cursor, view.options)
    if (kind, name) == ("fold", KEY_HISTORY) and (outcome := view.frame["outcome"]):
        browsing = browsing._replace(writer=KEY_HISTORY, key=outcome["key"], last_column=None)
    elif kind == "fold":
        browsing = browsing.toggle(name)
    elif kind == "page" and name.isdecimal():
        browsing = browsing._replace(last_column=int(name))
    cells = view.frame["history"]["cells"] if kind == "write" else ()
    if cell := next((one for one in cells if drawing.name_cell(one) == name), None):
        if cell["row"] != cell["key"]:
            browsing = browsing._replace(folds=(*browsing.folds, cell["row"]))
        elif cell["count"] > 1:
            actor = find_actor(cluster, journal, journal.by_event[cell["event"]][0])
            browsing = browsing._replace(writer=name_writer(actor), last_column=None)
        browsing = browsing._replace(write=cell["name"], key=cell["key"])
        view.options = {**view.options, "read": None}
    view.options = {**view.options, "browsing": browsing}
    opened = view.options.get("opened")
    key = browsing.key if browsing.write else view.options.get("owner")
    if not browsing.write and opened and opened.event == view.cursor.event:
        key = opened.key
    if key and (object_kind := journal.find_kind(key)):
        view.desk.selection = object_kind, key.removeprefix(journal.find_key(object_kind, ""))
    else:
        view.desk.selection = ("key", key) if key else None


def apply_input(view: View, name: str, value: str) -> View:
    """Apply one of the view's inputs."""
    if name == "since":
        return view.compare(revision=int(value) if value.isdecimal() else None)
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
    list_episodes=list_episodes,
    is_general=lambda options: options["prefix"] == "/registry/",
    stepper=StoryStepper,
    component=Component(("etcd",), give_account, put_aside),
    before=lambda data: data | {"in_flight": True} if data["notification"] else None,
    folds=model.is_routine_report,
    lands_ns=LANDS_NS,
    panels={"key": describe_key},
)
