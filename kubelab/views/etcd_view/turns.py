"""Decide in which chapter each write joins the chain, so that the chain only ever grows.

A write's turn is the last event of that chapter. Rows and columns are sorted by their first turn.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Mapping
from math import inf

from kubelab.explain.chapters.chapter import ACTION
from kubelab.views.core.inspection.etcd_journal import Entry
from kubelab.views.etcd_view.story_keys import StoryKeys

AT_ENDING = inf


def assign_turns(story: StoryKeys, writers: Mapping[Entry, str]) -> dict[Entry, float]:
    """Return the turn of each entry, given the entries in their true order with their writers."""
    chapters, stored = story.story.outline.chapters, story.journal.by_event
    told = {event: one.end for one in chapters[::-1] for event in one.events if event in stored}
    actions = {one.end for one in chapters if one.kind == ACTION}
    ends = [*sorted(set(told.values()) - actions), AT_ENDING]
    system = {one.event for wave in story.story.waves for one in wave.milestones if one.is_system}
    turns: dict[Entry, float] = {}
    # The first turn of each writer and of each key.
    opened: dict[str, float] = {}
    latest, side_effects = 0, []
    for entry, writer in writers.items():
        if entry.event in told:
            turns[entry] = told[entry.event]
            latest = max(latest, told[entry.event])
        elif story.is_by_user(entry):
            turns[entry] = entry.event
        else:
            # A write without a chapter must not appear before a write that may have caused it.
            turns[entry] = ends[bisect_left(ends, max(latest, entry.event))]
            if entry.event not in story.told or entry.event in system:
                side_effects.append(entry)
                continue
        for name in (writer, *entry.keys):
            opened[name] = min(opened.get(name, AT_ENDING), turns[entry])
    # No headline mentions these, such as a Service's empty EndpointSlice or a pod of CoreDNS,
    # so they open no row or column before the ending.
    for entry in side_effects:
        waits = (opened.get(name, AT_ENDING) for name in (writers[entry], entry.keys[0]))
        turns[entry] = max(turns[entry], *waits)
    return turns
