"""Play each question of the course once, for all the tests that need its story.

The tests of one lesson run in one process and one after another, whichever file they are in.
"""

from copy import copy
from dataclasses import dataclass
from functools import lru_cache
from pathlib import Path

import pytest

from kubelab import Cluster, learn
from kubelab.explain.index import get_readings
from kubelab.learn.decks import frames
from kubelab.views.core.cursor import get_time_ns
from kubelab.views.core.exports import export
from tests.learn.core.lesson import find_experiments, iter_steps, run_cell
from tests.support.page import Page

# What Kubernetes does, as the letter of the option that says so.
QUESTIONS = dict(
    f"{path.stem}/{line}".split()
    for path in sorted(Path(__file__).with_name("answers").iterdir())
    for line in path.read_text().splitlines()
)
# More than any lesson has.
MAX_CACHED_PLAYS = 16


@dataclass
class Play:
    """A question that was answered with its first option, and stepped to its verdict."""

    question: dict
    # The header after each step.
    heads: list[dict]
    # A copy of the cluster at the verdict, which no test may change.
    cluster: Cluster
    picture_ns: int
    evidence_ns: int
    decided_ns: int
    # The last picture as the site and the slides have it, and the verdict on each choice.
    recorded: dict
    slide: dict
    verdicts: list[dict]
    # The page, until a test has taken it.
    page: Page | None

    @property
    def headlines(self):
        return [head["sentence"]["text"] for head in self.heads]


def group_by_lesson(id):
    """Return the marker for the tests of a lesson, given its ID or that of a question."""
    return pytest.mark.xdist_group(f"lesson-{id.partition('/')[0]}")


def list_cases(ids):
    return [pytest.param(one, marks=group_by_lesson(one)) for one in ids]


@lru_cache(maxsize=MAX_CACHED_PLAYS)
def play(id):
    """Play a question, in its lesson's cell if it has one."""
    is_in_lesson = id in find_experiments(id.partition("/")[0])
    page = run_cell(id) if is_in_lesson else Page(learn.what_if(id, tabs=False))
    question, heads = page.head["experiment"], list(iter_steps(page))
    view = page.live.view
    cluster, experiment = view.cluster.fork(), view.desk.experiment
    get_readings(cluster).closing_event = view.desk.readings.closing_event
    times = get_time_ns(cluster.trace, view.cursor), experiment.evidence_ns, experiment.decided_ns
    [[_, recorded]] = export.record_states([{**view.state(), "before": None}], view.by)
    verdicts, other = [], copy(experiment)
    for choice in ("", *question["options"]):
        other.choice = choice
        verdicts.append(other.describe(view))
    return Play(question, heads, cluster, *times, recorded, frames._capture(view), verdicts, page)


def take_page(id):
    """Return a question's page at the verdict, for a test to go on with, and its headlines."""
    played = play(id)
    if played.page is None:
        played = play.__wrapped__(id)
    page, played.page = played.page, None
    return page, played.headlines
