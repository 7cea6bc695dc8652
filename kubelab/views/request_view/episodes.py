"""List the lookups that the steps of a DNS output cover."""

from __future__ import annotations

from itertools import takewhile

from kubelab.explain.chapters.chapter import STEP
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.chips import MAX_CHIPS
from kubelab.views.core.stepping import by_stage
from kubelab.views.core.stepping.episodes import Episode
from kubelab.views.core.view import View
from kubelab.views.request_view.chapters import PROGRAMS
from kubelab.views.request_view.lookups import find_root
from kubelab.views.request_view.other_lookups import list_own_lookups

NOUN = "lookup"


def list_episodes(view: View, last: Cursor, with_others: bool) -> list[Episode]:
    """List the lookup or request that a picture draws, and the user's other lookups."""
    cluster = view.cluster
    lookups = list_own_lookups(cluster, last.event) if with_others else []
    lookups = [one for one in lookups if one.returned.id in view.stops]
    drawn = _list_stops(view, last.focus) if last.shows == STEP and last.focus in view.stops else []
    episodes = [Episode(drawn, NOUN)] if drawn else []
    # Of equal lookups, the latest has the chip. The picture only counts those beyond its chips.
    distinct: dict[object, int] = {}
    for lookup in reversed(lookups):
        distinct.setdefault((lookup.question, lookup.outcome), lookup.returned.id)
    named = list(distinct.values())[: MAX_CHIPS + 1]
    for lookup in lookups:
        end, name = lookup.returned.id, lookup.question.name
        if end in drawn:
            continue
        # The first lookup tells what the later ones skip, such as the way to CoreDNS.
        if end in named or lookup is lookups[0]:
            episodes.append(Episode(_list_stops(view, end), NOUN, name))
        else:
            stops = lookup.start.id, end
            episodes.append(Episode(stops, NOUN, name, is_brief=True, is_repeat=True))
    return sorted(episodes, key=lambda one: one.stops[0])


def _list_stops(view: View, stop: int) -> list[int]:
    """List the stops of a lookup and of its request. Those of other clients can lie in between."""
    subject = by_stage.read_stages(view, stop).subject
    root = find_root(view.cluster, stop, PROGRAMS) or find_root(view.cluster, stop, ("lookup",))
    end = by_stage.find_episode_end(view, stop)
    stops = takewhile(
        lambda one: one <= end, view.stops.iter_forward((root.id if root else stop) - 1)
    )
    return [one for one in stops if by_stage.read_stages(view, one).subject == subject]
