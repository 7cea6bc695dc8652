"""Replace the words in the tables of milestones, holds, decisions and endings with nonsense."""

from kubelab.api.client.reasons import REASONS
from kubelab.explain.checkup.blame.suspects import Symptom
from kubelab.explain.checkup.record import Concern
from kubelab.explain.endings.texts import TEXTS
from kubelab.explain.endings.wording import SYMPTOMS
from kubelab.explain.health.problems import Problem
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.hold_reasons import HOLD_REASONS
from kubelab.explain.records.waits import TIMERS
from kubelab.explain.story import Story

NONSENSE = "blorp"
SENTENCES = (
    *("text", "why", "preface", "addendum"),
    *("sentence", "purpose", "rule", "remedy"),
    *("action", "because", "detail", "plural"),
)


def garble_row(row, fields):
    texts = {name: text for name, text in row._asdict().items() if name in fields and text}
    for name, text in texts.items():
        texts[name] = NONSENSE if isinstance(text, str) else dict.fromkeys(text, NONSENSE)
    return row._replace(**texts)


def garble(monkeypatch, fields):
    for kind in MilestoneKind:
        monkeypatch.setattr(kind, "row", garble_row(kind.row, fields))
    for table in (REASONS, HOLD_REASONS):
        for name, row in table.items():
            monkeypatch.setitem(table, name, garble_row(row, fields))
    for timer in TIMERS.values():
        for name in vars(timer).keys() & fields:
            monkeypatch.setitem(vars(timer), name, NONSENSE)


def garble_endings(monkeypatch):
    for table in (TEXTS, SYMPTOMS):
        for name in table:
            monkeypatch.setitem(table, name, NONSENSE)


def read_again(cluster, story):
    again = Story(cluster, story.start)
    again.read_until(cluster, story.seen)
    return again


def get_facts(chapter):
    """Return everything about a chapter but its words, including the records behind its reason."""
    return strip_words(chapter._replace(title="", label="", why="")._asdict())


def strip_words(record):
    if isinstance(record, Milestone):
        return record._replace(narration="")
    if isinstance(record, Problem):
        return [(one.reason, one.subject) for one in record.chain]
    if isinstance(record, Concern):
        return strip_words(record._replace(statement="", cause="", root=None)._asdict())
    if isinstance(record, Symptom):
        # The rest of it is functions, which are made anew for each reading.
        return record.subject
    if isinstance(record, dict):
        return {name: strip_words(value) for name, value in record.items()}
    return list(map(strip_words, record)) if isinstance(record, tuple) else record
