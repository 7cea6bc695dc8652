"""Read a test's tier from its markers, mark some cases of a test, and add up their cost."""

from collections import Counter

import pytest

TIERS = ("default", "rest", "sweep")


def get_tier(item):
    markers = {marker.name for marker in item.iter_markers()}
    if "sweep" in markers and "promise" not in markers:
        return "sweep"
    return "rest" if markers & {"slow", "browser", "sweep"} else "default"


def sum_by_folder(reports):
    """Add up the seconds of pytest's reports, for the first two levels of folders in `tests`."""
    seconds = Counter()
    for report in reports:
        if isinstance(report, pytest.TestReport):
            folders = report.nodeid.partition("::")[0].split("/")[:-1]
            seconds["/".join(folders[:3])] += report.duration
    return seconds


def mark_others(cases, marker, keep):
    """Return cases for `parametrize`, with a marker on all but the ones to keep.

    `keep` is a list of cases, or the number of cases to keep from the start. A tuple holds the
    values of several arguments.
    """
    cases = list(cases)
    kept = _pick(cases, keep)
    return [case if case in kept else _add_marker(case, marker) for case in cases]


def mark_promises(cases, chosen):
    """Return cases for `parametrize`, with `promise` on those chosen (a list, or the first few)."""
    cases = list(cases)
    chosen = _pick(cases, chosen)
    return [_add_marker(case, "promise") if case in chosen else case for case in cases]


def _pick(cases, wanted):
    picked = cases[:wanted] if isinstance(wanted, int) else wanted
    assert all(case in cases for case in picked), f"not all of these are cases: {picked}"
    return picked


def _add_marker(case, marker):
    if not isinstance(case, type(pytest.param())):
        case = pytest.param(*case) if type(case) is tuple else pytest.param(case)
    return case._replace(marks=[*case.marks, getattr(pytest.mark, marker)])
