"""Grade the commands that were typed in a task's widget, by replaying them.

What a record claims never earns points. It only decides whether a failure is flagged.
"""

from __future__ import annotations

from functools import partial

from kubelab.grading import checks
from kubelab.grading.assignment import GradedItem
from kubelab.grading.job import Job
from kubelab.grading.results import Mark
from kubelab.grading.tasks import AssignedTasks, locate_task
from kubelab.practice import attempts, progress


def grade_attempts(job: Job, name: str, text: str) -> None:
    """Grade the attempts in a notebook or a progress file. Raises ValueError if it is damaged."""
    if attempts.MIME_TYPE in text:
        recorded = attempts.read_notebook(text)
    else:
        recorded = attempts.read_progress(progress.parse_entries(text.encode(), name))
    tasks = AssignedTasks(job.items)
    for attempt in recorded:
        if item := tasks.find_item(attempt.item):
            job.record_task_seed(item, attempt.seed)
            job.grade(item, partial(_grade_attempt, item, attempt))


def _grade_attempt(item: GradedItem, attempt: attempts.Attempt) -> Mark:
    if attempt.solution_shown:
        return Mark(item.id, 0, checks.USED_SOLUTION, checks.USED_SOLUTION)
    mark = checks.grade_task(item, attempts.replay(attempt, *locate_task(item)).stage)
    if attempt.is_partial:
        return checks.doubt_failure(item, mark, "Part of the work was done outside the widget.")
    if attempt.claims_solved:
        return checks.doubt_failure(item, mark, "The widget said Solved, but the replay fails.")
    return mark
