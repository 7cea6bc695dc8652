"""The incident lab: `incident(n)` returns a broken cluster, and `check` scores its repair.

A repair is worth 60 points, plus 20 if nothing unrelated was changed or restarted, plus 20 for
identifying the root cause. Hints are counted, but they do not affect the score.
"""

from __future__ import annotations

from functools import lru_cache
from typing import Any

from kubelab.cluster.cluster import Cluster
from kubelab.learn.checks import (
    CannotGradeError,
    CheckFailedError,
    report_error,
    require_cluster,
    truncate_value,
)
from kubelab.learn.exercises.progress import get_progress_store
from kubelab.learn.exercises.view_work import save_view_work
from kubelab.learn.incidents.incident import Incident
from kubelab.learn.incidents.scenarios import SCENARIOS
from kubelab.learn.rendering import Note, Renderable, Verdict
from kubelab.learn.tasks import practice_widget

INCIDENTS = {scenario.number: scenario for scenario in SCENARIOS}
ID_PREFIX = "incident"
REPAIRED, UNHURT, CAUSE = 60, 20, 20
# The most recently started incident for each number.
_STARTED: dict[int, Incident] = {}


def incident(number: int | str, seed: int | None = None) -> Renderable:
    """Start a troubleshooting exercise on a broken cluster.

    Args:
        number: The number of the incident, or its ID in a practice pack.
        seed: A seed that varies the names and the location of the fault. The default is 0.

    Returns:
        The incident report, with the broken cluster as `cluster`. An invalid argument produces a
        note that explains the problem.

    Example:
        >>> broken = learn.incident(1).cluster
    """
    if isinstance(number, str) and "/" in number:
        return practice_widget.practice(number, seed or 0)
    if type(number) is not int or number not in INCIDENTS:
        todo = f"choose a number from 1 to {max(INCIDENTS)}"
        return Note(f"there is no incident {truncate_value(repr(number), 40)}", todo)
    if seed is not None and type(seed) is not int:
        return Note(
            f"the seed must be an integer, got {truncate_value(repr(seed), 40)}",
            "omit it, or use seed=7",
        )
    session = _STARTED[number] = _build_incident(number, seed or 0).again()
    return session


@lru_cache(maxsize=4)
def _build_incident(number: int, seed: int) -> Incident:
    """Build an incident. The result is cached so that restarting an incident is fast."""
    return Incident(INCIDENTS[number], seed)


def find_incident(number: int) -> Incident | None:
    """Return the incident with this number that was started last."""
    return _STARTED.get(number)


def parse_number(id: object) -> int | None:
    """Parse `incident 3`. Return 0 for an unknown incident, and None for any other kind of ID."""
    word, _, rest = str(id).strip().lower().partition(" ")
    if word != ID_PREFIX:
        return None
    return int(rest) if rest.isdecimal() and int(rest) in INCIDENTS else 0


def check_incident(number: int, thing: Any) -> Renderable:
    """Check a repaired cluster, or an event that the learner submits as the root cause."""
    if number not in INCIDENTS:
        todo = f'choose one from 1 to {max(INCIDENTS)}, as in check("incident 1", c)'
        return Note("there is no such incident", todo)
    current = _STARTED.get(number)
    if current is None:
        todo = f"start it with c = incident({number}).cluster"
        return Verdict(
            f"{ID_PREFIX} {number}", "open", "This incident has not been started.", todo=todo
        )
    if thing is ... or thing is None or thing is current:
        thing = current.cluster
    event = getattr(thing, "id", thing) if hasattr(thing, "cause") else thing
    try:
        if isinstance(event, int) and not isinstance(event, bool):
            return _check_cause(current, event)
        verdict = _check_repair(current, _require_incident_cluster(current, require_cluster(thing)))
        return save_view_work(verdict, current.id, thing, current.seed, current.since)
    except CheckFailedError as error:
        return _record_failure(current, error)
    except CannotGradeError as error:
        return Verdict(current.id, "refused", f"{error}.", todo=error.todo)
    except Exception as error:
        return report_error(current.id, error)


def _require_incident_cluster(current: Incident, c: Cluster) -> Cluster:
    """Return the cluster if it is the incident's own or a fork of it. Raise `CannotGradeError`
    otherwise.
    """
    if len(c.trace) < current.since or c.trace[current.since - 1] != current.last:
        raise CannotGradeError(
            f"this is not the cluster of incident {current.number}, "
            "or it was rewound to a point before the incident",
            f"repair the cluster that incident({current.number}) returns",
        )
    return c


def _check_repair(current: Incident, c: Cluster) -> Verdict:
    current.require_fair_repair(c)
    result = current.find_failed_check(c)
    if result is not None and result.failed is not None:
        if not result.failed.wanted:
            # A check with a pattern has no expected value to show, so its goal stands in.
            result.failed.wanted = result.check.that
            return _record_failure(current, result.failed)
        return _record_failure(current, result.failed, f"This check failed: {result.check.that}.")
    side_effects = current.list_side_effects(c)
    current.earned |= {"repaired": REPAIRED, "unhurt": 0 if side_effects else UNHURT}
    message = f"The repair passed all {len(current.item.checks)} checks. "
    if side_effects:
        message += f"However, it also changed unrelated objects: {', '.join(side_effects[:3])}. "
    todo = ""
    if "cause" not in current.earned:
        todo = (
            "find the event that was the root cause (use c.trace, c.why or views.timeline(c)), "
            f'and submit its number with check("{current.id}", NUMBER)'
        )
    points = sum(current.earned.values())
    return Verdict(current.id, "passed", message + _save_score(current), todo=todo, points=points)


def _record_failure(current: Incident, error: CheckFailedError, message: str = "") -> Verdict:
    """Count a failed attempt in the progress file, and return its verdict."""
    entry = get_progress_store().get_entry(current.id)
    entry["tries"] = entry.get("tries", 0) + 1
    get_progress_store().save()
    return Verdict(
        current.id,
        "failed",
        message,
        looked_at=error.looked_at,
        saw=error.saw,
        wanted=error.wanted,
        hint=current.hints[min(entry.get("hints", 0), len(current.hints) - 1)],
    )


def _check_cause(current: Incident, event: int) -> Verdict:
    c = current.cluster
    if not 1 <= event <= len(c.trace):
        todo = f"choose an event from 1 to {len(c.trace)}; c.trace lists them all"
        return Verdict(current.id, "refused", f"There is no event {event}.", todo=todo)
    description = c.tell(event)
    if event in current.causes:
        current.earned["cause"] = CAUSE
        return Verdict(
            current.id,
            "passed",
            f"Yes, this was the root cause: {description} {_save_score(current)}",
        )
    way = "earlier" if event > current.causes[0] else "later"
    return Verdict(
        current.id,
        "failed",
        f"Event {event}: {description}",
        wanted="the root cause",
        hint=f"the root cause happened {way}; c.why(event) shows what led to an event",
    )


def get_earned_share(number: int) -> float:
    """Return the fraction of an incident's points that its current attempt has earned."""
    earned = sum(_STARTED[number].earned.values()) if number in _STARTED else 0
    return earned / (REPAIRED + UNHURT + CAUSE)


def _save_score(current: Incident) -> str:
    """Save the score if it is the best so far, and return it as a sentence."""
    points, entry = sum(current.earned.values()), get_progress_store().get_entry(current.id)
    entry["score"] = max(points, entry.get("score", 0))
    get_progress_store().save()
    return f"{points} of {REPAIRED + UNHURT + CAUSE} points."


def next_hint(number: int) -> Note:
    """Return the next hint for an incident."""
    if number not in INCIDENTS:
        todo = f'choose one from 1 to {max(INCIDENTS)}, as in hint("incident 1")'
        return Note("there is no such incident", todo)
    hints, entry = INCIDENTS[number].hints, get_progress_store().get_entry(f"{ID_PREFIX} {number}")
    shown = entry.get("hints", 0)
    entry["hints"] = min(shown + 1, len(hints))
    get_progress_store().save()
    if shown >= len(hints):
        return Note(
            f"incident {number} has no more hints", "expand the solution below it in the notebook"
        )
    return Note(f"Hint {shown + 1} of {len(hints)} for incident {number}: {hints[shown]}")
