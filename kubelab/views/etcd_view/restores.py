"""Show what a restore has lost and brought back, and which caches still have the earlier state."""

from __future__ import annotations

from bisect import bisect_right
from typing import TypedDict

from kubelab.explain.captions import join_sentences
from kubelab.explain.health.faults import describe_stale_caches, name_stale_components
from kubelab.explain.health.problems import Problems
from kubelab.explain.records.stale_caches import differs
from kubelab.explain.sentences import to_upper
from kubelab.explain.story import find_previous_display
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.links import get_role
from kubelab.views.core.drawing.abbreviations import SHORT_KINDS
from kubelab.views.core.drawing.diagram import (
    draw_label,
    draw_panel,
    draw_paragraph,
    get_deep_shade,
    get_tint,
)
from kubelab.views.core.drawing.evidence import constant
from kubelab.views.core.drawing.fonts import clip_text
from kubelab.views.core.drawing.picture import (
    GROUND,
    HEIGHT,
    STACK_BELOW,
    Picture,
    draw_line,
    draw_rect,
)
from kubelab.views.core.drawing.scrolling import MAX_ROWS, add_scrolling_list
from kubelab.views.core.frames.account import Account
from kubelab.views.core.inspection.etcd_journal import NOISE
from kubelab.views.etcd_view.names import name_key
from kubelab.views.etcd_view.story_keys import LEGACY_ENDPOINTS, StoryKeys, rank_key
from kubelab.views.etcd_view.summaries import ALLOCATION_KEYS

LOST, BACK, SET_BACK = "lost", "back", "set back"
# What a key was before the restore, and so still is in a stale cache.
EARLIER = {LOST: "stored", BACK: "deleted", SET_BACK: "changed"}
ROW_HEIGHT, HEADER_HEIGHT, PANEL_HEIGHT, PADDING, MAX_COLUMN_WIDTH = 21, 31, 58, 12, 130


class RestoredKey(TypedDict):
    """`stale` lists the components whose caches are wrong about it."""

    key: str
    name: str
    change: str
    stale: list[str]


class Restoration(TypedDict):
    """The revisions `before` and `after` a restore, and the names of what is still `stale`."""

    event: int
    before: int
    after: int
    keys: list[RestoredKey]
    stale: list[str]
    finding: str
    remedy: str


def _find_last(events: list[int], until: int) -> int:
    index = bisect_right(events, until)
    return events[index - 1] if index else 0


def find_restoration(story: StoryKeys) -> Restoration | None:
    """Describe the last restore, if the user has not seen it yet or a cache has missed it."""
    cluster, journal = story.cluster, story.journal
    event = _find_last(journal.restores, story.event)
    if event <= cluster.trace.begins + 1:
        return None
    problems = Problems(cluster, story.event)
    fault = describe_stale_caches(problems.outages) if problems.stale_objects else None
    # After a restore, the user often restarts components, each of which begins a story.
    if event <= find_previous_display(cluster, story.event) and not fault:
        return None
    stale: dict[str, list[str]] = {}
    for one in problems.outages.stale_objects if fault else ():
        stale.setdefault(one.key, []).append(one.component)
    keys = [
        RestoredKey(key=key, name=name_key(journal, key), change=change, stale=stale.get(key, []))
        for key, change in _compare_stores(story, event).items()
    ]
    components = (name for names in stale.values() for name in names)
    return Restoration(
        event=event,
        before=cluster.at(event=event - 1).revision,
        after=cluster.at(event=event).revision,
        keys=keys,
        stale=name_stale_components(components, cluster.world),
        finding=f"{to_upper(fault.text)}." if fault else "",
        remedy=fault.remedy if fault else "",
    )


def _compare_stores(story: StoryKeys, event: int) -> dict[str, str]:
    """Say what a restore has done to each key, unless a later write has made up for it."""
    moments = [story.cluster.at(event=one) for one in (event - 1, event, story.event)]
    old, new, now = (
        {kv.key.decode("utf-8", "replace"): kv.mod_revision for kv in one.keys("")}
        for one in moments
    )
    changes, minor = {}, (*NOISE, *ALLOCATION_KEYS, LEGACY_ENDPOINTS)
    for key in {**old, **new}:
        is_system = "/kube-system/" in key or key.startswith(minor)
        if old.get(key) == new.get(key) or is_system or (key in new) != (key in now):
            continue
        if key not in old or key not in new:
            changes[key] = BACK if key in new else LOST
        elif not story.journal.find_kind(key) or differs(
            *(it.decode_key(key) for it in moments[:2])
        ):
            changes[key] = SET_BACK
    order = list(EARLIER)
    return dict(sorted(changes.items(), key=lambda one: (order.index(one[1]), rank_key(one[0]))))


def explain_restore(story: StoryKeys, has_own_writes: bool) -> Account | None:
    """Say what the store has lost by being replaced, and who has not noticed."""
    cluster, journal = story.cluster, story.journal
    if has_own_writes:
        return None
    unpacking, event = (
        _find_last(one, story.event) for one in (journal.unpackings, journal.restores)
    )
    if unpacking > max(event, find_previous_display(cluster, story.event)):
        folder = cluster.trace[unpacking - 1].detail["unpacked_snapshot"]
        title = f"etcd has not loaded the snapshot, which is only unpacked in {folder}"
        why = "A member reads its data directory when it starts, so it has to restart on that one."
        return Account(title, why, tells_ending=True)
    restoration = find_restoration(story)
    if restoration is None:
        return None
    if not cluster.at(event=event).keys(""):
        count = format_count(len(cluster.at(event=event - 1).keys("")), "key")
        title = f"etcd has started over with an empty store, and lost {count}"
        return Account(title, "Its data directory had no database.", (event,), is_failure=True)
    title = f"etcd has been restored from a snapshot, at revision {restoration['after']}"
    if restoration["finding"]:
        why = join_sentences(restoration["finding"], restoration["remedy"])
        return Account(title, why, (event,), is_failure=True, tells_ending=True)
    groups = {
        change: [one["name"] for one in restoration["keys"] if one["change"] == change]
        for change in EARLIER
    }
    lists = (
        f"{change.capitalize()}: {join_names(names, 2)}."
        for change, names in groups.items()
        if names
    )
    return Account(title, join_sentences(*lists) or "No object of yours has changed.", (event,))


def describe_caches(restoration: Restoration) -> str:
    """Name every component whose cache differs from the store."""
    if not (names := restoration["stale"]):
        return "Every write since the snapshot is undone, without a watch event for any of them."
    start = "A restore sends no watch events, so these still differ from etcd"
    return f"{start}: {join_names(names, len(names))}."


def add_restoration(picture: Picture, restoration: Restoration, top: float) -> None:
    """Draw a row for each key, from before the restore to what etcd and the caches have now."""
    width, keys = picture.width, restoration["keys"]
    is_stacked = width < STACK_BELOW
    headings = [
        ("Before", f"at {restoration['before']}"),
        ("Restored", f"to {restoration['after']}"),
    ]
    # For each column of caches, whether it has those of the API server. A phone has room for one.
    caches = {("API server's", "cache now"): [True], ("Its watchers'", "caches now"): [False]}
    caches = {("Caches", "now"): [True, False]} if is_stacked else caches
    caches = caches if restoration["stale"] else {}
    headings += caches
    left = max(width * 0.3, 130)
    w = min((width - left) / len(headings), MAX_COLUMN_WIDTH)
    for at, (first, second) in enumerate(headings):
        body = draw_label(w / 2, 12, first, w - 4, size=12, bold=True, anchor="middle")
        body += draw_label(w / 2, 25, second, w - 4, size=12, fill="muted", anchor="middle")
        facts = (constant(f"{first} {second}"),)
        picture.add(f"column/{at}", left + at * w, top, body, facts=facts)

    def add_row(index: int, y: float) -> None:
        row = keys[index]
        key, earlier = row["key"], EARLIER[row["change"]]
        kind, _, name = row["name"].partition(" ")
        name = f"{SHORT_KINDS.get(kind, kind) if is_stacked else kind} {name}"
        body = draw_rect(0, 3, left - 4, ROW_HEIGHT - 6, fill="paper")
        body += draw_label(1, 15, clip_text(name, left - 8, 12), left - 6, size=12)
        link = {"kind": "key", "name": key, "label": f"{key} {row['change']}"}
        picture.put(f"key/{key}", 0, y, left - 4, ROW_HEIGHT, body, facts=(constant(key),), **link)
        cells = [(earlier, "you"), (row["change"], "etcd")]
        for sides in caches.values():
            is_stale = any((get_role(one) == "apiserver") in sides for one in row["stale"])
            cells.append(((earlier if is_stacked else f"still {earlier}") * is_stale, "alarm"))
        picture.add(f"restored/{key}", left, y, _draw_cells(cells, w))

    height = PANEL_HEIGHT + 50 * is_stacked
    bottom = HEIGHT + 60 * is_stacked - height
    box = 0, top + HEADER_HEIGHT, width, bottom - top - HEADER_HEIGHT - 4
    count = min(len(keys), MAX_ROWS)
    add_scrolling_list(picture, "keys", box, count=count, row_height=ROW_HEIGHT, add_row=add_row)
    picture.put("panel", 0, bottom, width, height, draw_panel(width, height), layer=GROUND)
    text = describe_caches(restoration)
    body, _ = draw_paragraph(0, 13, text, width - 2 * PADDING, max_lines=int(height // 20))
    picture.add("caption", PADDING, bottom + 10, body, facts=(constant(text),))


def _draw_cells(cells: list[tuple[str, str]], w: float) -> str:
    body = draw_line(0, ROW_HEIGHT / 2, w * len(cells), ROW_HEIGHT / 2, stroke="room")
    for at, (text, tone) in enumerate(cells):
        if text:
            ink, x = get_deep_shade(tone), (at + 0.5) * w
            body += draw_rect(at * w + 5, 1.5, w - 10, 18, radius=9, fill=get_tint(tone))
            body += draw_label(x, 15, text, w - 16, size=12, fill=ink, bold=True, anchor="middle")
    return body
