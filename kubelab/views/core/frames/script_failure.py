"""Explain a kubectl command that has failed in a script.

A script prints only what kubectl prints, so the story's ending carries the hint that the command
line would have added. The failure is not in the trace, because kubectl may have sent nothing.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.clusterlike import FailedCommand
from kubelab.explain.chapters.chapter import ENDING, Chapter
from kubelab.explain.records.actions import has_actions, has_changes
from kubelab.explain.sentences import shorten_error
from kubelab.explain.wording.titles import MAX_REASON_LENGTH
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.frames.headline import Headline
from kubelab.views.core.stepping import moves, projection
from kubelab.views.core.stepping.verdicts import UNWRITTEN

if TYPE_CHECKING:
    from kubelab.views.core.view import View


def add_to_headline(view: View, chosen: Headline, breakage: Chapter | None) -> Headline:
    """Return a headline with the failure, if the view shows an outcome that it has followed."""
    failure = _find_failure(view)
    if failure is None or not moves.shows_outcome(view):
        return chosen
    if _is_unsent_write(view, failure):
        return Headline(UNWRITTEN, _describe_unsent(failure, breakage), is_failure=True)
    return chosen.add(_describe_hint(view, failure))


def add_to_ending(view: View, last: Chapter) -> Chapter:
    """Do the same for the last of a view's chapters."""
    failure = _find_failure(view)
    if failure is None or last.kind != ENDING or not view.is_present:
        return last
    if _is_unsent_write(view, failure):
        why = _describe_unsent(failure, last if last.ending and last.ending.has_breakage else None)
        return last._replace(title=UNWRITTEN, label="Failed", why=why, is_failure=True)
    return last._replace(why=f"{last.why} {_describe_hint(view, failure)}".strip())


def _find_failure(view: View) -> FailedCommand | None:
    cluster = view.cluster
    if not (cluster.has_terminal and cluster.is_terminal_open):
        return None
    session = cluster.terminal_session
    failure = session.script_failure
    if failure is None or session.cluster is not cluster or failure.until > len(cluster.trace):
        return None
    # The setup of a question or a task is not the user's script.
    if view.game or view.desk.experiment or view.is_preview or get_journal(cluster).is_task:
        return None
    is_outdated = has_actions(cluster, failure.until) or has_changes(cluster, failure.until)
    return None if is_outdated else failure


def _has_own_story(view: View, failure: FailedCommand) -> bool:
    return has_actions(view.cluster, failure.after) or has_changes(view.cluster, failure.after)


def _is_unsent_write(view: View, failure: FailedCommand) -> bool:
    return failure.is_write and not _has_own_story(view, failure)


def _describe_unsent(failure: FailedCommand, breakage: Chapter | None) -> str:
    """Give the error and its hint, and then what was broken before, which still is."""
    error = shorten_error(failure.error, MAX_REASON_LENGTH)
    sentences = [error if error.endswith((".", "…", "?")) else f"{error}.", failure.hint]
    if breakage:
        sentences += [f"{breakage.title}.", projection.describe_failure(breakage)]
    return " ".join(filter(None, sentences))


def _describe_hint(view: View, failure: FailedCommand) -> str:
    # A look may fail on purpose, for example to show that a pod has gone.
    if not failure.hint or _has_own_story(view, failure):
        return failure.hint
    return f"`{failure.verb}` failed: {failure.hint}"
