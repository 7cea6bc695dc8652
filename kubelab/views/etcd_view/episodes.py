"""List the writes that the steps of an etcd output cover, if only the user has written."""

from __future__ import annotations

from kubelab.explain.cut import Cut
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.inspection.etcd_journal import Entry
from kubelab.views.core.stepping.episodes import Episode
from kubelab.views.core.view import View
from kubelab.views.etcd_view.story_keys import StoryKeys, is_default_scope
from kubelab.views.etcd_view.subjects import awaits_chain


def list_episodes(view: View, last: Cursor, with_others: bool) -> list[Episode]:
    """List the user's writes and refusals, back to a display or to a component's write."""
    if not is_default_scope(view.options):
        return []
    story = StoryKeys(view.cluster, last.event, view.options)
    own = story.list_own(Cut(last.event))
    if not own or story.has_component_writes() or awaits_chain(story):
        return []
    # One event can have several entries, as when two leases expire.
    entries = {one.event: one for one in (*story.iter_unseen(), *own)}
    return [
        Episode((event,), "write", _name_entry(entries[event]), is_brief=True)
        for event in sorted(entries)
    ]


def _name_entry(entry: Entry) -> str:
    if entry.type == "write":
        return f"Revision {entry.revision}"
    return "Compacted" if entry.type == "compact" else "Refused"
