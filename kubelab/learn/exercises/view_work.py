"""Save the work in views that has led to a passed check, so that a grader can repeat it."""

from __future__ import annotations

import json
from contextlib import suppress
from dataclasses import replace

from kubelab.api.credentials.private_files import is_key_data
from kubelab.learn.packs.results import ancestry
from kubelab.learn.packs.results.rendering import Renderable
from kubelab.learn.tasks import actions, attempts, own_states, practice_widget, releases, unrestored
from kubelab.learn.tasks.attempts import Attempt
from kubelab.views.core.controls.journal import FILES, Journal


def find_journal(answer: object) -> Journal | None:
    """Return the journal of the cluster that an answer is or contains, if a view has opened one."""
    parts = answer if isinstance(answer, tuple | list) else [answer]
    journals = (getattr(part, "journal", None) for part in parts)
    return next((one for one in journals if isinstance(one, Journal)), None)


def save_view_work(
    result: Renderable, id: str, answer: object, seed: int, since: int = 0
) -> Renderable:
    """Save the work on an item if its check has passed, and return the result with the record.

    `since` is the last event of the item's own setup, if it has one.
    """
    session, journal = practice_widget.find_session(id), find_journal(answer)
    if result and session is not None:
        session.record(True)
    elif result and journal is not None and actions.list_entries(journal):
        attempt = previous = Attempt(id, seed, claims_solved=True, in_workbench=True)
        with suppress(ValueError):
            previous = attempts.load(id, seed, in_workbench=True)
        commands = [json.dumps(_omit_keys(one)) for one in actions.list_actions(journal)]
        is_partial = actions.has_cell_changes(journal, since)
        attempt = replace(attempt, changes=sum(not actions.is_pause(one) for one in commands))
        # Such work has no ancestry, but the grader must recognize a pass of its own account.
        own_states.remember(state := ancestry.advance(""))
        attempt = replace(attempt, releases=(releases.get_current(),), pass_state=state)
        attempts.save(attempt.with_commands(commands, is_partial=is_partial), previous)
        unrestored.note_action(id)
    return attempts.attach_record(result, id)


def _omit_keys(action: actions.Action) -> actions.Action:
    """Leave private keys out of the files that an action copies from the notebook's folder.

    Unlike a task, a view cannot refuse them, because any cluster may later become an answer. If the
    pass has depended on a key, its replay fails, and the teacher is asked for a review.
    """
    if action[0] != FILES:
        return action
    copies = {
        name: None if text and is_key_data(name, text.encode("utf-8", "replace")) else text
        for name, text in json.loads(str(action[1])).items()
    }
    return [FILES, json.dumps(copies), *action[2:]]
