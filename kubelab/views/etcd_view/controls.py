"""The etcd view's controls. Each one that changes something is an etcdctl command or a fault."""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator
from dataclasses import replace
from functools import partial
from typing import Any

from kubelab.api.etcdctl_lines import NEW_LEASE, STOP_WATCHES
from kubelab.explain.past import read_key_at
from kubelab.views.core.controls.control import (
    Control,
    join_command,
    make_choice,
    make_field,
    make_form,
    make_menu,
    parse_count,
    parse_word,
)
from kubelab.views.core.controls.dispatch import show_action, use_control
from kubelab.views.core.controls.objects import add_prefix, list_repairs
from kubelab.views.core.drawing.fonts import measure_text
from kubelab.views.core.drawing.picture import STACK_BELOW
from kubelab.views.core.inspection.etcd_journal import USER_CLIENT, get_journal, is_visible
from kubelab.views.core.view import View
from kubelab.views.etcd_members import ANY_MEMBER, COLORS, DEMO_KEY, ELECTION_SECONDS, Members
from kubelab.views.etcd_view.browsing import KEY_HISTORY, get_browsing
from kubelab.views.etcd_view.drawing import describe_scope
from kubelab.views.etcd_view.model import split_key
from kubelab.views.etcd_view.ownership import narrow_options
from kubelab.views.etcd_view.reading import Read

NOTHING = "nothing"
ALL_WRITES, WITHOUT_HEARTBEATS = "all writes", "without heartbeats"
MAX_NUMBER = 10**11
# Long enough for a write to reach its watchers.
DELIVERY_SECONDS = 0.05


class Laboratory:
    """Builds the controls for one frame."""

    def __init__(self, view: View, frame: dict[str, Any]) -> None:
        self.view, self.frame, self.members = view, frame, Members(view.cluster)
        kind, selected = view.desk.selection or ("", "")
        written = (column["key"] for column in reversed(frame["ribbon"]) if column["key"])
        shown = frame["outcome"] or frame.get("read")
        shown = shown or frame["current"]
        latest = shown["key"] if shown and shown["key"] else next(written, DEMO_KEY)
        self.key: str = selected if kind == "key" else latest
        # A write goes to one of Kubernetes' own keys only if the user has chosen it.
        is_foreign = self.key.startswith("/registry/") and kind != "key"
        self.own_key = DEMO_KEY if is_foreign else self.key

    def list_controls(self) -> list[Control]:
        repairs = list_repairs(self.view.cluster)
        # The top right corner is left to the workbench, for its switch between keys and members.
        is_stacked = self.view.width < STACK_BELOW
        put_at, race_x = (("", -1, 26), 0) if is_stacked else (("", -296, 0), -140)
        return [
            replace(self._build_put(), at=put_at, width=60),
            replace(self._build_race(), at=("", race_x, 0), width=150),
            *self._iter_slider(),
            *self._iter_key_controls(),
            self._build_watch(),
            self.members.build_menu(ELECTION_SECONDS),
            *(replace(one, label="Heal", seconds=ELECTION_SECONDS) for one in repairs),
        ]

    def _get_number(self, key: str, field: str) -> int:
        cluster = self.view.cluster
        revision = self.frame["revision"] if self.view.is_past else cluster.revision
        return getattr(read_key_at(cluster, revision, key), field, 0)

    # Keys.

    def _build_put(self) -> Control:
        def list_fields() -> list[Control]:
            color = COLORS[self._get_number(self.own_key, "version") % len(COLORS)]
            return [
                make_field("key", "Key", self.own_key, 150),
                make_field("value", "Value", color, 70),
                make_field("ttl", "Lease (s)", "", 40),
                *self.members.list_choice(),
            ]

        return _as_write(Control("put", "Put…", "form", fields=list_fields, run=self._put))

    def _put(self, key: str, value: str, ttl: str = "", member: str = ANY_MEMBER) -> str:
        words = (parse_word(key, "the key"), value and parse_word(value, "the value"))
        command = self.members.etcdctl("put", *words, member=member)
        if not ttl.strip():
            return command
        seconds = parse_count(ttl, "the lease", MAX_NUMBER)
        grant = self.members.etcdctl("lease", "grant", seconds, member=member)
        return f"{command} {NEW_LEASE.format(grant)}"

    def _get(self, key: str, revision: str, local: str = "", member: str = ANY_MEMBER) -> str:
        flags = ["--consistency=s"] * bool(local) + ["--prefix"] * key.endswith("/")
        if revision.strip():
            flags.append(f"--rev={parse_count(revision, 'the revision', MAX_NUMBER)}")
        return self.members.etcdctl("get", parse_word(key, "the key"), *flags, member=member)

    def _delete(self, key: str, prefix: str = "") -> str:
        return self.members.etcdctl("del", parse_word(key, "the key"), *["--prefix"] * bool(prefix))

    def _race(self, key: str, first: str, second: str, compares: str) -> list[str]:
        """Let two writers act on the same read of a key."""
        if not compares:
            return [self._put(key, first), self._put(key, second)]
        key, quote = parse_word(key, "the key"), partial(json.dumps, ensure_ascii=False)
        condition = f'mod({quote(key)}) = "{self._get_number(key, "mod_revision")}"'
        inputs = (f"{condition}\n\nput {quote(key)} {quote(one)}\n\n" for one in (first, second))
        return [f"{self.members.etcdctl('txn')} <<< {shlex.quote(text)}" for text in inputs]

    def _compact(self, revision: str) -> str:
        return self.members.etcdctl("compaction", parse_count(revision, "the revision", MAX_NUMBER))

    def _build_get(self) -> Control:
        key, choice = make_field("key", "Key", self.key, 150), self.members.list_choice()
        local = [Control("local", "Allow stale", "toggle", False)] * len(choice)
        revision = make_field("revision", "Revision", "", 50)
        get = make_form("get", "Get…", self._get, key, revision, *choice, *local)
        return replace(get, keeps_failure=True, shows_output=True)

    def _build_race(self) -> Control:
        writers = (
            make_field("key", "Key", self.own_key, 110),
            make_field("first", "First", "alice", 55),
            make_field("second", "Second", "bob", 55),
            Control("compares", "Compare and swap", "toggle", True),
        )
        return _as_write(make_form("race", "Race two writers…", self._race, *writers))

    def _iter_key_controls(self) -> Iterator[Control]:
        yield self._build_get()
        key = make_field("key", "Key", self.key, 300)
        prefix = Control("prefix", "and all keys with this prefix", "toggle", False)
        delete = _as_write(make_form("delete", "Delete…", self._delete, key, prefix))
        yield replace(delete, place="unlisted")
        latest = make_field("revision", "Up to revision", self.frame["revision"])
        yield make_form("compact", "Compact the history…", self._compact, latest)
        yield Control("wait", "Wait 10 seconds", run="skip 10s", place="unlisted")
        yield Control("folder", "Open a folder…", "form", fields=self._list_folders, apply=_open)
        filters = partial(list_filters, self.frame, self.view.options)
        yield Control("filter", "Filter or compare…", "form", fields=filters, apply=_apply_filters)

    def _list_folders(self) -> list[Control]:
        snapshot = self.view.cluster.at(event=self.view.cursor.event)
        keys = (kv.key.decode("utf-8", "replace") for kv in snapshot.keys(""))
        folders = {"/".join(key.split("/")[:-1][:3]) + "/" for key in keys if "/" in key}
        return [make_choice("folder", "Folder", *sorted(folders or "/"))]

    def list_selected_key_controls(self) -> list[Control]:
        """Return the controls for the selected key and its lease."""
        commands = {"delete": ("Delete from etcd", self.members.etcdctl("del", "--", self.key))}
        if lease := self._get_number(self.key, "lease"):
            lease_command = partial(self.members.etcdctl, "lease")
            commands["renew"] = (
                "Renew its lease",
                lease_command("keep-alive", "--once", f"{lease:x}"),
            )
            commands["revoke"] = "Revoke its lease", lease_command("revoke", f"{lease:x}")
        folder, is_object = split_key(self.key)[0], self.key.startswith("/registry/")
        scope = {"prefix": "/registry/", "owner": self.key} if is_object else {"prefix": folder}
        label = "Follow it and what it owns" if is_object else "Show only its folder"
        controls = [
            Control("follow", label, apply=lambda view, _: view.change(**scope)),
            self._build_get(),
            self._build_put(),
            *(_as_write(Control(name, label, run=run)) for name, (label, run) in commands.items()),
        ]
        return [add_prefix(control) for control in controls]

    # The user's watch.

    def _watch(self, key: str, revision: str = "") -> str:
        flags = ["--prefix"] * key.endswith("*")
        if revision.strip():
            flags.append(f"--rev={parse_count(revision, 'the revision', MAX_NUMBER)}")
        start = parse_word(key, "the key").removesuffix("*")
        return f"{self.members.etcdctl('watch', start, *flags)} &"

    def _build_watch(self) -> Control:
        cluster = self.view.cluster
        watch = get_journal(cluster).find_command_watch(len(cluster.trace))
        folder = split_key(self.own_key)[0]
        key = make_field("key", "Key, or prefix and *", f"{folder}*" if folder else self.key, 200)
        revision = make_field("revision", "From revision", "", 60)
        new = _as_write(make_form("watch", "Watch…", self._watch, key, revision))
        if watch is None:
            return new
        if watch.state == "watching":
            title = "Disconnect the watcher. It resumes from the first revision that it has missed."
            return _as_write(Control("pause", "Pause watch", run=STOP_WATCHES, title=title))
        subject = "*" if watch.key_range == ("\0", "\0") else watch.subject
        if watch.state == "paused":
            start = str(watch.next_revision)
            label = f"Resume from revision {start}"
            again = Control("resume", label, run=lambda _: self._watch(subject, start))
        else:
            keys = (subject.removesuffix("*"), *["--prefix"] * subject.endswith("*"))
            listing = self.members.etcdctl("get", *keys, f"--rev={cluster.revision}")
            start, label = str(cluster.revision + 1), "List the keys, and watch from there"
            again = Control("relist", label, run=lambda _: [listing, self._watch(subject, start)])
        return make_menu("watcher", "Watch", _as_write(again), replace(new, label="New watch…"))

    def _iter_slider(self) -> Iterator[Control]:
        frame = self.frame
        writes = [column["revision"] for column in frame["ribbon"] if column["verb"] == "write"]
        if not writes or frame["since"] or "contents" in frame or "restoration" in frame:
            return
        revision = frame["read"]["revision"] if "read" in frame else writes[-1]
        if frame["first_revision"]:
            writes = sorted([*writes, frame["first_revision"], frame["revision"]])
            revision = revision if "read" in frame else frame["revision"]
        if frame["current"] and frame["current"]["verb"] == "write" and not frame["outcome"]:
            writes = sorted([*writes, frame["current"]["revision"]])
            revision = revision if "read" in frame else frame["current"]["revision"]
        first = max(writes[0] - 1, 1)

        def read(view: View, value: str) -> None:
            chosen = min(max(parse_count(value, "the revision", MAX_NUMBER), first), writes[-1])
            position = Read(self.key, chosen, view.cursor.event, view.cursor.focus)
            view.options = {**view.options, "read": position}

        hint = join_command("etcdctl", "get", self.key, f"--rev={revision}")
        slider = Control("read", "Read at", "range", revision, str(revision), hint=hint, apply=read)
        at = "footer", -1, 0
        yield replace(slider, min=first, max=writes[-1], width=170, at=at)


def _as_write(control: Control) -> Control:
    """Keep a command that times out, because it may still take effect, and show its key."""
    return replace(control, keeps_failure=True, seconds=DELIVERY_SECONDS, then=_reveal_key)


def _reveal_key(view: View, start: int) -> None:
    """Show the folder of the key that a command has used, unless the view includes it."""
    options = narrow_options(view.cluster, len(view.cluster.trace), {**view.options, "noise": True})
    for event in view.cluster.trace.iter_from(start):
        if USER_CLIENT in (event.actor, event.detail.get("client")):
            key = event.detail.get("compared") or event.detail.get("key")
            if key and not (key.startswith(options["prefix"]) and is_visible(key, options)):
                view.change(prefix=split_key(key)[0], owner="")
                break
    show_action(view, start)


def list_filters(frame: dict[str, Any], options: dict[str, Any]) -> list[Control]:
    """Offer the key prefix, whether to show heartbeats, and a revision to compare with."""
    since = str(frame["since"]["revision"]) if frame["since"] else NOTHING
    revisions = [str(column["revision"]) for column in frame["ribbon"] if column["verb"] == "write"]
    noise = make_choice("noise", "Show", WITHOUT_HEARTBEATS, ALL_WRITES)
    return [
        make_field("prefix", "Keys below", options["prefix"], 130),
        replace(noise, value=ALL_WRITES) if options.get("noise") else noise,
        make_choice("since", "Compare with", *dict.fromkeys((since, NOTHING, *revisions))),
    ]


def _open(view: View, folder: str) -> None:
    use_control(view, "prefix", folder)


def _apply_filters(view: View, **values: str) -> None:
    # The revisions on offer belong to the current prefix, so the comparison comes first.
    for field in reversed(list_filters(view.frame, view.options)):
        if values[field.name] != field.value:
            use_control(view, field.name, values[field.name])


def _has_members(view: View) -> bool:
    """Check that there is an etcd to act on. A recording has only the names of its components."""
    return view.cluster.world.components.get("etcd-1") is not None


def list_controls(view: View, frame: dict[str, Any]) -> list[Control]:
    is_real = _has_members(view)
    controls = (
        Laboratory(view, frame).list_controls() if is_real else list_filters(frame, view.options)
    )
    at = "scope", measure_text(describe_scope(frame, view.width), 13) + 8, 0
    link = partial(Control, style="link", at=at)
    if "contents" in frame or "restoration" in frame:
        back = partial(_close_contents, root=frame["total"]["key"])
        return [*controls, link("story-keys", "Show all writes", apply=back)]
    return [*controls, link("all-keys", "What is in etcd?", apply=_show_contents)]


def _show_contents(view: View, _: str) -> None:
    browsing = get_browsing(view.cluster, view.cursor, view.options)
    view.options = {**view.options, "browsing": browsing._replace(shows_contents=True)}


def _close_contents(view: View, _: str, *, root: str) -> None:
    """Go back to the writes to all keys, even if the view was narrowed to some of them."""
    if view.options["prefix"] != root or view.options.get("owner"):
        view.change(prefix=root, owner="")
    browsing = get_browsing(view.cluster, view.cursor, {})._replace(shows_contents=False)
    view.options = {**view.options, "browsing": browsing}


def list_selection_controls(
    view: View, kind: str, name: str, standard: list[Control]
) -> list[Control]:
    # The menu can cover the panel's own link.
    history = Control(
        "history", "Its history", apply=lambda view, _: view.select("fold", KEY_HISTORY)
    )
    first = [add_prefix(history)] if view.frame["outcome"] else []
    if kind == "key" and _has_members(view):
        return [*first, *Laboratory(view, view.frame).list_selected_key_controls()]
    if key := get_journal(view.cluster).find_key(kind, name):
        select = Control("key", "Select its key", apply=lambda view, _: view.select("key", key))
        return [*first, *standard, add_prefix(select)]
    return [] if name == USER_CLIENT else standard
