"""The result of a test or search, as text and as HTML."""

from __future__ import annotations

from collections.abc import Sequence
from html import escape
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.learn.diy.search import Belief, Failure, Trial, Violation
from kubelab.sim.interface.plurals import format_count

if TYPE_CHECKING:
    from kubelab.cluster import Cluster

# How many of the last log lines a failure displays.
MAX_LOG_LINES = 12
REPAIR_NOTE = (
    "After the last step, the tester restarts whatever is stopped, repairs the network, and waits."
)
_MARKS = {"passed": "✓", "failed": "✗", "not run": "·"}
_CELL = 'style="text-align:left;padding:2px 12px 2px 0;vertical-align:top"'
# Whole objects wrap over many rows, which must not push the hint out of sight.
_LOG = 'style="white-space:pre-wrap;overflow-wrap:anywhere;max-height:24em;overflow:auto"'


class StageResult(NamedTuple):
    """The outcome of one stage: `passed`, `failed` or `not run`, after `runs` stories."""

    number: int
    title: str
    outcome: str
    runs: int

    def __str__(self) -> str:
        runs = f" ({format_count(self.runs, 'run')})" if self.outcome == "passed" else ""
        return f"{_MARKS[self.outcome]} Stage {self.number}: {self.title}{runs}"


class Result:
    """The result of `diy.test` or `diy.test_operator`. It is true if the test passed.

    Attributes:
        passed: Whether every stage that was requested passed.
        stages: The outcome of each stage.
        seed: The seed that reproduces this result.
        violation: What went wrong, in one sentence, or an empty string.
        story: The steps of the shortest failing story that was found.
        beliefs: What the component believed at the mistake, next to what was true.
        log: What the component printed during that story.
        hint: The rule that was broken, or what to think about next.
    """

    def __init__(
        self,
        name: str,
        seed: int | str,
        stages: Sequence[StageResult],
        failure: Failure | None = None,
        hint: str = "",
    ) -> None:
        self.name, self.seed, self.stages, self.hint = name, seed, tuple(stages), hint
        self._failure = failure
        self.passed = failure is None
        self.violation = str(failure.error) if failure else ""
        self.story: tuple[str, ...] = failure.story if failure else ()
        self.log: tuple[str, ...] = tuple(failure.trial.list_log()) if failure else ()
        self.beliefs: tuple[Belief, ...] = ()
        self._caption = ""
        if failure and isinstance(failure.error, Violation):
            self.beliefs = failure.error.beliefs
            if not self.beliefs:
                self.beliefs = tuple(failure.trial.list_beliefs())
                self._caption = failure.trial.describe_beliefs_moment()

    @property
    def cluster(self) -> Cluster | None:
        """The cluster of the failing story, stopped at the violation, or None if there is none."""
        return getattr(self._failure.trial, "cluster", None) if self._failure else None

    def show(self) -> object:
        """Open a view at the mistake, with what the component believed next to what was true.

        Returns:
            The view. If the test passed or ran without a cluster, this is the result itself.
        """
        view = self._failure.trial.show(self.violation) if self._failure else None
        return self if view is None else view

    def assert_passed(self) -> None:
        """Raise AssertionError with the whole report unless the test passed. Use it in pytest."""
        __tracebackhide__ = True
        if not self.passed:
            raise AssertionError(str(self))

    def __bool__(self) -> bool:
        return self.passed

    def _format_headline(self) -> str:
        return f"{self.name} {'passed' if self.passed else 'failed'} (seed {self.seed})."

    def _format_story_heading(self) -> str:
        return (
            "The shortest story that shows it:" if self.story else "No steps are needed to show it."
        )

    def _format_log_heading(self) -> str:
        if len(self.log) <= MAX_LOG_LINES:
            return "The log:"
        return f"The end of the log (diy.test(...).log has all {len(self.log):,} lines):"

    def _list_table_rows(self) -> list[Sequence[str]]:
        if self._failure is None or not self.beliefs:
            return []
        shows_cache = self._failure.trial.headings == Trial.headings
        if shows_cache and all(one.believed == one.actual for one in self.beliefs):
            # A second column would suggest that the component's own calculation was right.
            return [("", "What was true"), *((one.subject, one.actual) for one in self.beliefs)]
        return [("", *self._failure.trial.headings), *self.beliefs]

    def __repr__(self) -> str:
        lines = [self._format_headline(), *map(str, self.stages)]
        if self.passed:
            return "\n".join(lines)
        lines += ["", self.violation, "", self._format_story_heading()]
        lines += [f"  {number}. {step}" for number, step in enumerate(self.story, 1)]
        if self._failure and self._failure.is_after_repair:
            lines.append(REPAIR_NOTE)
        if rows := self._list_table_rows():
            widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
            lines += ["", self._caption] if self._caption else [""]
            lines += [f"  {'  '.join(map(str.ljust, row, widths))}".rstrip() for row in rows]
        if self.log:
            lines += ["", self._format_log_heading(), *self.log[-MAX_LOG_LINES:]]
        return "\n".join([*lines, "", f"Hint: {self.hint}"] if self.hint else lines)

    def _repr_pretty_(self, printer: Any, cycle: bool) -> None:
        printer.text(repr(self))

    def _repr_html_(self) -> str:
        stages = "<br>".join(escape(str(stage)) for stage in self.stages)
        parts = [f"<p><b>{escape(self._format_headline())}</b><br>{stages}</p>"]
        if not self.passed:
            sentence, _, source = self.violation.partition("\n")
            parts.append(
                '<p style="border-left:4px solid #d1242f;padding-left:8px">'
                f"<b>{escape(sentence)}</b></p>"
            )
            parts += [f"<pre>{escape(source)}</pre>"] if source else []
            steps = "".join(f"<li>{escape(step)}</li>" for step in self.story)
            parts.append(f"<p>{self._format_story_heading()}</p><ol>{steps}</ol>")
        if self._failure and self._failure.is_after_repair:
            parts.append(f"<p>{REPAIR_NOTE}</p>")
        if rows := self._list_table_rows():
            parts += [f"<p>{escape(self._caption)}</p>"] if self._caption else []
            table = [_format_row(rows[0], "th")]
            table += [_format_row(row, "td", bold=row[1] != row[-1]) for row in rows[1:]]
            parts.append(f'<table style="margin-left:0">{"".join(table)}</table>')
        if self.log:
            log = escape("\n".join(self.log[-MAX_LOG_LINES:]))
            parts.append(f"<p>{self._format_log_heading()}</p><pre {_LOG}>{log}</pre>")
        if self.hint:
            parts.append(f"<p><b>Hint:</b> {escape(self.hint)}</p>")
        return f"<div>{''.join(parts)}</div>"


def _format_row(row: Sequence[str], tag: str, *, bold: bool = False) -> str:
    texts = (f"<b>{escape(text)}</b>" if bold else escape(text) for text in row)
    return f"<tr>{''.join(f'<{tag} {_CELL}>{text}</{tag}>' for text in texts)}</tr>"
