"""Leave changes out of a replay, until one of them is shown to have done the harm.

A change is blamed only if the full replay has the harm, the replay without that change lacks it,
and that change also does the harm by itself, without the others and without any fault.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from math import inf

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain import forks
from kubelab.explain.checkup.blame.replay import LONG_WAIT_NS, Replay, TooCostly
from kubelab.explain.checkup.blame.suspects import Suspects, Symptom, Verdict, list_command_starts
from kubelab.explain.readers.edits import Edit, list_edits, merge_edits
from kubelab.explain.records.holds import find_subject
from kubelab.sim.host.gc_pause import pause_gc

# A harm can wait for a restart, so the changes of this many earlier commands are tried too.
MAX_EARLIER_COMMANDS = 2


@pause_gc()
def search(cluster: ClusterLike, suspects: Suspects, budget: float = inf) -> Suspects:
    """Return the one change that has done a harm, or else the verdict on all of them.

    No replay starts if the search is expected to simulate more events than `budget`.
    """
    symptom = suspects.symptom
    if suspects.verdict is not Verdict.UNTESTED or symptom is None:
        return suspects
    result = suspects._replace(verdict=Verdict.TOO_COSTLY)
    with suppress(TooCostly):
        result = _search_since(cluster, suspects.since, symptom, budget)
        if result.verdict is Verdict.CLEARED:
            return _search_earlier(cluster, suspects.since, symptom, budget) or result
        if result.verdict is Verdict.NO_SINGLE_CHANGE:
            return _search_lesser_harms(cluster, suspects.since, symptom, budget) or result
    return result


def _search_earlier(
    cluster: ClusterLike, since: int, symptom: Symptom, budget: float
) -> Suspects | None:
    for start in list_command_starts(cluster, since)[:MAX_EARLIER_COMMANDS]:
        past = forks.fork_disposable(cluster, start)
        if not find_subject(past.moment(), symptom.subject) or symptom.is_shown(past):
            break
        if list_edits(cluster, start, since):
            result = _search_since(cluster, start, symptom, budget)
            if result.verdict in (Verdict.BLAMED, Verdict.NO_SINGLE_CHANGE):
                return result
        since = start
    return None


def _search_lesser_harms(
    cluster: ClusterLike, since: int, symptom: Symptom, budget: float
) -> Suspects | None:
    """Find the change that does a harm, although another one decides how far it spreads.

    For example, `maxUnavailable` only decides whether pods that cannot start make requests fail.
    """
    if symptom.is_partly_shown is None:
        return None
    lesser = Symptom(symptom.subject, symptom.is_partly_shown)
    result = _search_since(cluster, since, lesser, budget)
    return result._replace(symptom=symptom) if result.verdict is Verdict.BLAMED else None


def _search_since(cluster: ClusterLike, since: int, symptom: Symptom, budget: float) -> Suspects:
    edits = merge_edits(list_edits(cluster, since))
    result = Suspects(tuple(edits), Verdict.CLEARED, since, symptom)
    if not edits:
        return result
    replay = Replay(cluster, since, symptom)
    # Besides one replay for each halving, there are the full one and one of the culprit alone.
    if (len(edits).bit_length() + 2) * replay.estimate_events() > budget:
        raise TooCostly
    if not replay.shows_harm():
        replay.max_wait_ns = LONG_WAIT_NS
        if not replay.shows_harm():
            return result._replace(verdict=Verdict.UNTESTABLE)
    if (culprit := _find_needed(replay, edits)) is None:
        is_cleared = len(edits) == 1 or replay.shows_harm(edits)
        return result if is_cleared else result._replace(verdict=Verdict.NO_SINGLE_CHANGE)
    others = [one for one in edits if one is not culprit]
    if (others or replay.has_faults) and not replay.shows_harm(others, with_faults=False):
        return result._replace(verdict=Verdict.NO_SINGLE_CHANGE)
    return result._replace(edits=(culprit,), verdict=Verdict.BLAMED)


def _find_needed(replay: Replay, edits: Sequence[Edit]) -> Edit | None:
    """Return a change without which the harm stays away. Halving saves most of the replays."""
    is_confirmed = False
    while len(edits) > 1:
        first, rest = edits[: len(edits) // 2], edits[len(edits) // 2 :]
        is_confirmed = not replay.shows_harm(first)
        edits = first if is_confirmed else rest
    return edits[0] if is_confirmed or not replay.shows_harm(edits) else None
