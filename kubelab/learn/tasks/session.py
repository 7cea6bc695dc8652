"""One learner's session with one task: its terminal, its files, its record and Check.

The widgets only display it. Files live in the task's folder and commands in the progress file, so
nothing that shortens the list of commands can take a file away.
"""

from __future__ import annotations

import json
import shlex
from collections.abc import Callable, Mapping
from contextlib import suppress
from dataclasses import replace

from kubelab.learn.packs.items import QUESTION, Item
from kubelab.learn.packs.playing import folders
from kubelab.learn.packs.playing.checks import CheckResult
from kubelab.learn.packs.results import sides
from kubelab.learn.packs.results.progress import get_progress_store
from kubelab.learn.packs.results.progress_entries import list_seeds
from kubelab.learn.packs.results.rendering import Renderable, is_static
from kubelab.learn.packs.session import PracticeSession, TextOutput
from kubelab.learn.tasks import (
    attempts,
    passed_checks,
    previews,
    releases,
    saved_notebooks,
    transfer,
    unrestored,
)
from kubelab.learn.tasks.attempts import Attempt
from kubelab.learn.tasks.folder import TaskFolder, find_base
from kubelab.learn.tasks.folder_journal import find_changes
from kubelab.learn.tasks.journal import TaskJournal
from kubelab.learn.tasks.standing import has_unaided_pass, list_unaided_passes
from kubelab.learn.tasks.task_commands import TaskCommands
from kubelab.learn.tasks.unrestored import NotebookWork
from kubelab.learn.tasks.versions import Offer, list_offers, list_whole_offers
from kubelab.sim.running.interrupts import SignalShield
from kubelab.views.core.controls.journal import RestoreView
from kubelab.views.core.desk import get_desk

# What a folder remembers having received: the files of current attempts, and the previous task's.
OWN_FILES, BROUGHT_FILES = "own files", "brought files"
NOT_RESTORED = "Not restored: {names} ({reason})."


class TaskSession(TaskCommands):
    """The work on the current item of a sitting.

    Args:
        sitting: Provides the task and its cluster, and keeps the score.
        in_workbench: Whether the learner works in the workbench, instead of a terminal widget.
        is_kept: Whether to save files and commands. Otherwise nothing is written.

    Attributes:
        attempt: The work as it was last recorded.
        alert: What the learner should know about the last action.
        on_change: Called after each input, once it has been recorded.
        on_request: Called after that with each session command that the input contains.
        output: What the last of the task's own commands has shown.
    """

    def __init__(
        self, sitting: PracticeSession, *, in_workbench: bool, is_kept: bool = True
    ) -> None:
        super().__init__(sitting)
        self.stage, self.in_workbench, self._is_kept = sitting.stage, in_workbench, is_kept
        self.alert = ""
        self.output: Renderable = TextOutput()
        # What a typed check has seen, until its line has been recorded.
        self._checked_state: object = None
        self._hinted_work: object = None
        self._is_pass_unaided = False
        self.on_change: Callable[[], object] = lambda: None
        self.on_request: Callable[[str, str], object] = lambda *_: None
        self.journal = TaskJournal(sitting, in_workbench)
        # The folder drops a byte order mark when it reads a file, which must not count as an edit.
        starting = {
            n: text.removeprefix("\ufeff") for n, text in self.journal.starting_files.items()
        }
        on_disk = is_kept and self.item.kind != QUESTION
        self.folder = TaskFolder(self.item.id, sitting.seed, starting, on_disk=on_disk)
        self.folder.end_preview, self.folder.list_given = self._end_preview, self._list_given
        # The notebook's unrestored work, while it is open instead of the folder's.
        self._preview: NotebookWork | None = None
        # Whether the seed is the running notebook's, because the learner has none.
        self.has_notebooks_seed = False
        self._connect_journal()
        self.attempt = Attempt(
            self.item.id, sitting.seed, in_workbench=in_workbench, version=sides.ANCESTRY_VERSION
        )
        # The stored attempt that this session continues, and the one that it has last seen there.
        self._base = self._seen = self.attempt
        # The releases that have made the changes to the present cluster.
        self._releases: set[str] = set()
        self._work = self._describe_work()
        self._recorded_files = self.journal.files

    def _list_given(self) -> list[str]:
        """Return the statement and the Secrets with which the task starts."""
        secrets = self.journal.stage.before.moment.list("Secret")
        return [self.item.text, *(str(one.get("data")) for one in secrets)]

    def _connect_journal(self) -> None:
        self.journal.folder = self.folder
        self.journal.on_change = self._on_input
        self.journal.on_request = self._on_request
        self.journal.on_rollback = self._forget_typed_check
        self.journal.run_typed = self.run_typed

    def _forget_typed_check(self) -> None:
        self.sitting.unsaved_scores.clear()
        if self._checked_state is not None:
            self.results, self._checked_state, self._is_pass_unaided = [], None, False

    def _on_input(self) -> None:
        self.alert = ""
        self.record(False)
        self.on_change()

    def _on_request(self, word: str, rest: str) -> None:
        if word in ("check", "solution"):
            self._finish_typed_check()
        if word == "solution":
            self._warn_of_solution()
        self.on_request(word, rest)

    def _add_alert(self, *sentences: str) -> None:
        self.alert = " ".join([self.alert, *sentences]).strip()

    # Opening.

    def open(self, *, resume: bool) -> None:
        """Find the learner's files and, with `resume`, repeat the latest attempt."""
        self._preview = self.folder.preview = None
        if self._is_kept:
            self._preview = previews.find_preview(self.item.id, self.sitting.seed)
        try:
            self._seen = self._load()
            if resume:
                self._resume(self._seen)
            if resume and self._preview is None:
                self._recover_unsaved_files(self._seen)
        except ValueError as error:
            self.alert = f"Your earlier work was not restored: {error}."
        if self._preview is not None:
            self._show_preview(self._preview)
        elif not is_static():
            self._adopt_old_attempts()
            self._mention_other_seed()
            self._mention_notebook()
            # Only the workbench goes on to check a resumed pass, in `recall_results`.
            is_unchecked = self.attempt.has_other_release and not self.in_workbench
            if is_unchecked or not self.attempt.claims_solved:
                self._mention_earlier_pass()
        self._mention_solution(self._seen)
        self.journal.load_files()
        self._work = self._describe_work()
        self._recorded_files = self.journal.files
        self._save_snapshot()
        self._add_alert(*self.folder.take_notices())

    def reopen(self) -> bool:
        """Open the latest attempt if Restore has replaced it, and return whether it has."""
        if self._preview and not previews.find_preview(self.item.id, self.sitting.seed):
            if not self.journal.is_partial:
                self._open_afresh()
            return self._preview is None
        try:
            stored = self._load()
        except ValueError:
            return False
        shown, doubted = self._seen.solution_shown, self._seen.solution_doubted
        if replace(stored, solution_shown=shown, solution_doubted=doubted) == self._seen:
            self._mention_solution(stored)
            return False
        if stored.ancestry is None and not stored.commands:
            return False
        if self.journal.is_partial:
            # No record could bring back what cells have done to this cluster.
            return False
        self._open_afresh()
        return True

    def _open_afresh(self) -> None:
        self._follow_doubt()
        if self.journal.list_actions() or self.journal.is_partial:
            self._reset_cluster(None)
        self.journal.forget_actions()
        self.folder.forget_unsaved()
        self.alert, self.results = "", []
        self.open(resume=True)

    def _mention_other_seed(self) -> None:
        """Say where the work has gone if the learner has set a seed after beginning the task."""
        seed = self.sitting.seed
        if not self.in_workbench or self._seen.has_work or self._seen.ancestry:
            return
        for other in list_seeds(get_progress_store().get_entry(self.item.id)):
            stored = attempts.list_stored(self.item.id, other).values()
            if other == seed or not any(one.has_work or one.folder for one in stored):
                continue
            self._add_alert(self.labels.fill("other_seed", other=other, seed=seed))
            if self.folder.starting or any(one.folder for one in stored):
                location = TaskFolder(self.item.id, other, {}).location
                self._add_alert(self.labels.fill("other_seed_files", folder=location))

    def _mention_earlier_pass(self) -> None:
        """Say that a task which looks unsolved has a pass, which a copy of the folder has too."""
        if not self._is_kept:
            return
        entry = get_progress_store().entries.get(self.item.id, {})
        if passes := list_unaided_passes(entry, self.item.id, self.sitting.seed):
            is_current = not all(one.has_other_release for one in passes)
            self._add_alert(self.labels["earlier_pass" if is_current else "earlier_release"])

    def _mention_solution(self, latest: Attempt) -> None:
        """Say that the solution has been shown, before the learner works for a mark in vain."""
        if not (self._is_kept and (latest.solution_shown or latest.solution_doubted)):
            return
        entries = [get_progress_store().get_entry(self.item.id)]
        entries += [self._preview.entry] if self._preview else []
        if any(has_unaided_pass(entry, self.item.id, self.sitting.seed) for entry in entries):
            return
        notice = self.labels["solution_shown" if latest.solution_shown else "solution_doubted"]
        if notice not in self.alert:
            self._add_alert(notice, self.labels["solution_of_other"])

    def _load(self) -> Attempt:
        if self._preview is not None:
            entry = saved_notebooks.prepare_entry(self._preview)
            return attempts.read_latest(entry, self.item.id, self.sitting.seed, self.in_workbench)
        return attempts.load(self.item.id, self.sitting.seed, in_workbench=self.in_workbench)

    def _resume(self, saved: Attempt) -> None:
        try:
            self.journal.repeat(saved.upgrade().commands)
        except ValueError:
            self._adopt_files(saved, self.journal)
            if self.in_workbench:
                self.journal.start_over()
                self.journal.forget_actions()
            raise
        self._adopt_files(saved, self.journal)
        self.attempt, self._base = saved.upgrade(), saved
        self._releases = set(saved.releases)
        if self._preview is not None:
            return
        if saved.is_partial and saved.is_full:
            self.alert = self.labels.fill("restored_beginning", count=f"{attempts.MAX_COMMANDS:,}")
            self._add_alert(self.labels["too_long"])
        elif saved.commands:
            self.alert = self.labels["restored_partly" if saved.is_partial else "restored"]
        if attempts.list_set_aside(saved):
            self._add_alert(self.labels["other_attempt"])

    def _recover_unsaved_files(self, saved: Attempt) -> None:
        """Give the folder the files that only the replayed commands have."""
        files = self.journal.read_files()
        hidden = [name for name in files if "/." in f"/{name}"]
        self.folder.write({name: files.get(name) for name in (*saved.unsaved_files, *hidden)})
        if set(saved.unsaved_files) - set(self.folder.unsaved):
            # The disk has accepted a file, and is its original from now on.
            self._base = replace(saved, unsaved_files=self._list_unsaved())
            attempts.save(self._base, saved)

    def _adopt_files(self, attempt: Attempt, journal: TaskJournal) -> None:
        """Write out the files of an attempt that is older than the folder, or came without it."""
        if self._preview is not None:
            return
        changes = find_changes(journal.starting_files, journal.read_files())
        saved = {n: text for n, text in changes.items() if n not in attempt.unsaved_files}
        if self.folder.has_received(attempt.folder):
            self.folder.keep_unknown(saved, notifies=False)
        elif attempt.is_old and attempt.commands:
            self.folder.adopt(changes, json.dumps(attempt.commands))
        elif changes:
            self.folder.adopt(changes, OWN_FILES)
            self.folder.keep_unknown(saved)

    def _adopt_old_attempts(self) -> None:
        others = sides.list_closed(get_progress_store().get_entry(self.item.id))
        closed = [one.get("commands") for side in others for one in side.attempts.values()]
        for attempt in attempts.list_stored(self.item.id, self.sitting.seed).values():
            if not (attempt.is_old and attempt.commands) or self.item.kind == QUESTION:
                continue
            if attempt.commands != self._seen.commands and list(attempt.commands) in closed:
                continue
            if not self.folder.has_adopted(json.dumps(attempt.commands)):
                journal = TaskJournal(self._open_sitting(self._entry.name), attempt.in_workbench)
                # A damaged attempt still has the files that were written before the damage.
                with suppress(ValueError):
                    journal.repeat(attempt.upgrade().commands)
                self._adopt_files(attempt, journal)

    def _open_sitting(self, name: str) -> PracticeSession:
        return PracticeSession([(self._entry.pack, name)], self.sitting.seed, in_workbench=True)

    # The running notebook's work.

    def _show_preview(self, work: NotebookWork) -> None:
        replayed = self.journal.read_files()
        files = previews.read_files(work, self.sitting.seed, self.folder.starting)
        if files is None:
            files = {name: text.removeprefix("\ufeff") for name, text in replayed.items()}
        files |= {name: replayed[name] for name in self._seen.unsaved_files if name in replayed}
        self.folder.preview = dict(sorted(files.items()))
        self._add_alert(self.labels["from_notebook"])

    def _mention_notebook(self) -> None:
        item, seed = self.item.id, self.sitting.seed
        store = unrestored.get_store()
        if unknown := previews.list_unknown(item, seed):
            self.alert = self.alert.removeprefix(self.labels["restored"])
            if others := sorted({one.notebook for one in unknown} & set(store.candidates)):
                self._add_alert(self.labels.fill("other_notebooks", names=", ".join(others)))
            else:
                self._add_alert(self.labels["notebook_differs"])
            if not self.is_in_output:
                self._add_alert(self.labels["notebook_unchanged"])
            return
        seeds = {one for work in unrestored.list_running([item]) for one in list_seeds(work.entry)}
        if other_seeds := [one for one in sorted(seeds) if previews.list_unknown(item, one)]:
            self._add_alert(self.labels.fill("notebook_seed", other=other_seeds[-1], seed=seed))
        elif store.is_blind and not (store.has_asked or self._seen.commands):
            # Restoring the notebook brings back all of its tasks, so one of them asks.
            store.has_asked = True
            self._add_alert(self.labels["notebook_unread"])

    @property
    def is_in_output(self) -> bool:
        """Whether the open work is what the notebook saves, which may still be other work."""
        works = unrestored.list_running([self.item.id])
        return self._preview is not None or not any(work.is_main for work in works)

    def _has_new_document(self) -> bool:
        """Check for a here-document, whose text only the record keeps if it was refused."""
        typed = sum("<<" in action for action in self.journal.list_actions())
        return typed > sum("<<" in action for action in self.attempt.commands)

    def _end_preview(self, *, keeps_pass: bool = True) -> None:
        """Restore the work that is being previewed, because the learner continues it."""
        work, files = self._preview, self.folder.preview
        if work is None or files is None:
            return
        self._preview = self.folder.preview = None
        if not previews.has_arrived(work, self.sitting.seed):
            previews.restore(work, self.sitting.seed, keeps_pass=keeps_pass)
            # A snapshot lacks the hidden files, and earlier releases took none.
            self.folder.write(find_changes(self.folder.starting, files))

    def _note_action(self) -> None:
        unrestored.note_action(self.item.id)
        if self.has_notebooks_seed and saved_notebooks.offer_seed(self.sitting.seed):
            self._add_alert(self.labels.fill("seed_restored", seed=self.sitting.seed))

    # The learner's commands.

    def run_command(self, word: str, rest: str = "", stdin: str = "") -> Renderable:
        if word == "check" and self.in_workbench and not self.stage.leads_to(self.stage.cluster):
            self.results, self.output = [], TextOutput(self.labels["rewound"], good=False)
        else:
            hints = self._entry.hints
            self.output = super().run_command(word, rest, stdin)
            if self._entry.hints > hints:
                self._hinted_work = self._describe_progress()
        return self.output

    def _describe_progress(self) -> object:
        return self._describe_work(), self.journal.files, self._entry.tries

    @property
    def is_hint_current(self) -> bool:
        """Whether there has been neither a change nor a Check since the latest hint."""
        return self._hinted_work == self._describe_progress()

    def check(self) -> list[CheckResult]:
        """Run the checks, and record the work that they have seen."""
        self.journal.load_files()
        # A command that a check suggests counts on its pause.
        get_desk(self.journal.cluster).position.is_stepping = False
        saves_progress = self.sitting.saves_progress
        self.sitting.saves_progress = saves_progress and self._preview is None
        # The line may still be interrupted, and a pass without its commands would go to review.
        self.sitting.defers_scores = self.journal.is_in_input
        try:
            super().check()
        finally:
            self.sitting.saves_progress, self.sitting.defers_scores = saves_progress, False
        if self.journal.is_in_input:
            self._checked_state = self._describe_state()
            self._is_pass_unaided |= self._all_checks_hold and not self._has_seen_solution()
        else:
            self._record_check()
        return self.results

    @property
    def _all_checks_hold(self) -> bool:
        return all(result.holds for result in self.results)

    def _describe_state(self) -> object:
        cluster, files = self.journal.cluster, self.journal.read_files()
        return cluster.world.now, len(cluster.history.inputs), files, self.stage.runner.answer

    def _finish_typed_check(self) -> None:
        """Record a check with its whole line, which is what a grader repeats."""
        checked, self._checked_state = self._checked_state, None
        is_unaided, self._is_pass_unaided = self._is_pass_unaided, False
        if checked is None:
            return
        if checked != self._describe_state():
            self.results = self.stage.run_checks()
        if is_unaided and self._all_checks_hold and self.attempt.solution_shown:
            # The line has shown the solution only after its check, as in `check && solution`.
            passed = replace(self.attempt, claims_solved=True, solution_shown=False)
            attempts.save_outcome(passed, self.attempt)
        self._record_check()

    def _record_check(self) -> None:
        self.record(self._all_checks_hold)
        if self._all_checks_hold and self._is_kept and self.in_workbench and not self._preview:
            passed_checks.record_pass(self.journal)

    def recall_results(self) -> list[CheckResult]:
        """Return the results of resumed work. The checks run only if their record is outdated."""
        if passed_checks.has_passed(self.journal):
            return [CheckResult(check) for check in self.item.checks]
        results = self.stage.run_checks()
        if not all(result.holds for result in results):
            self._mention_earlier_pass()
        elif not self._preview:
            passed_checks.record_pass(self.journal)
        return results

    def show_solution(self) -> Renderable:
        """Return the sample solution, and record that it was shown."""
        self._follow_doubt()
        solution = super().show_solution()
        if self._entry.shown and not self.journal.is_in_input:
            self.record(False)
            self._warn_of_solution()
        return solution

    def _is_mark_decided(self) -> bool:
        if not self._is_kept:
            return super()._is_mark_decided()
        return self._has_seen_solution() or self._is_pass_unaided or self._has_mark()

    def _has_seen_solution(self) -> bool:
        stored = self.attempt
        with suppress(ValueError):
            stored = self._load()
        return self._entry.shown or self.attempt.solution_shown or stored.solution_shown

    def _follow_doubt(self) -> None:
        """Forget a shown solution if Restore has closed the side on which it was shown."""
        with suppress(ValueError):
            stored = self._load()
            is_doubted = stored.solution_doubted and not stored.solution_shown
            if self.attempt.solution_shown and is_doubted:
                self._entry.shown = False
                self.attempt = replace(self.attempt, solution_shown=False, solution_doubted=True)

    def _has_mark(self) -> bool:
        stored = attempts.list_stored(self.item.id, self.sitting.seed).values()
        return any(one.is_unaided_pass for one in stored)

    def _warn_of_solution(self) -> None:
        if self.attempt.solution_shown and not self._has_mark():
            self._add_alert(self.labels["solution_shown"])
        elif self.attempt.solution_doubted and not self._has_mark():
            self._add_alert(self.labels["solution_doubted"])

    def start_over(self, restore_view: RestoreView = None) -> None:
        """Reset the cluster, and keep the files."""
        with SignalShield():
            self._start_over(restore_view)

    def _start_over(self, restore_view: RestoreView) -> None:
        self._end_preview(keeps_pass=False)
        if self._is_kept and self.item.kind != QUESTION and self.journal.has_texts():
            attempts.discard(self.attempt)
        self._reset_cluster(restore_view)
        self.results = []
        self.alert = self.labels["files_kept"] if self.folder.read() != self.folder.starting else ""
        self.record(False)
        self._mention_earlier_pass()
        self.on_change()

    def _reset_cluster(self, restore_view: RestoreView) -> None:
        earlier, self._releases = self._releases, set()

        def undo() -> None:
            self._releases |= earlier
            if restore_view is not None:
                restore_view()

        if self.in_workbench:
            self.journal.start_over(undo)
            return
        # A view may still show the old cluster.
        self.journal.folder, self.journal.on_change = None, lambda: None
        self.sitting.again()
        self.journal = TaskJournal(self.sitting, in_workbench=False)
        self._connect_journal()

    # The record.

    def _describe_work(self) -> tuple[list[str | None], bool]:
        return self.journal.list_work(), self.journal.is_partial

    def _list_unsaved(self) -> tuple[str, ...]:
        return tuple(sorted(self.folder.unsaved))

    def record(self, is_solved: bool) -> None:
        """Save the work so far, and whether it has just passed a check."""
        with SignalShield():
            self.sitting.save_scores()
            self._record(is_solved)

    def _record(self, is_solved: bool) -> None:
        if not is_solved:
            self.journal.load_files()
        if not self._is_kept:
            return
        has_acted = self._describe_work() != self._work
        has_acted |= self._entry.shown and not self.attempt.solution_shown
        preview = self._preview
        has_acted |= preview is not None and self._has_new_document()
        if preview and not (has_acted or previews.has_arrived(preview, self.sitting.seed)):
            if is_solved:
                passed = self.attempt.with_commands(self.journal.list_actions(), is_partial=False)
                self._preview = previews.record_pass(preview, passed)
            return
        self._end_preview()
        self._follow_doubt()
        if self.item.previous is not None and not self.can_bring:
            self.folder.adopt({}, BROUGHT_FILES)
        if self.journal.files != self.folder.starting:
            self.folder.adopt({}, OWN_FILES)
        stored = self._base
        with suppress(ValueError):
            stored = self._load()
        commands, earlier_work = self.journal.list_actions(), self._work
        changes, is_partial = self._work = self._describe_work()
        if changes and (changes != earlier_work[0] or not self._releases):
            self._releases.add(releases.get_current())
        # A command from another release remains a change even if today's release refuses it.
        has_other_work = bool(commands and self._releases - {releases.get_current()})
        # After Start over, the attempt may still have the only copy of a file.
        count = len(changes or self.folder.unsaved) or int(has_other_work)
        self.attempt = replace(
            self.attempt.with_commands(commands, is_partial=is_partial),
            claims_solved=is_solved,
            solution_shown=self.attempt.solution_shown
            or stored.solution_shown
            or self._entry.shown,
            solution_doubted=self.attempt.solution_doubted or stored.solution_doubted,
            changes=count,
            releases=tuple(sorted(self._releases or [releases.get_current()])) if count else (),
            unsaved_files=self._list_unsaved(),
        )
        if is_solved and preview:
            # The check itself has stored nothing, because it ran during the preview.
            get_progress_store().get_entry(self.item.id)["passed"] = True
        self._store(stored, is_look=self._work == earlier_work)
        files, self._recorded_files = self._recorded_files, self.journal.files
        if has_acted or is_solved or files != self.journal.files:
            self._note_action()
        if is_solved:
            self._warn_of_solution()
        if len(commands) > len(self.attempt.commands):
            self._add_alert(self.labels["too_long"])
        self._add_alert(*self.folder.take_notices())

    def _store(self, stored: Attempt, *, is_look: bool) -> None:
        """Make this the latest attempt, unless a mere look would displace other work."""
        # Undo and Start over are work too, although they may leave no command.
        has_moved_on = bool(stored.ancestry) and stored.ancestry != self._seen.ancestry
        is_other_work = (stored.has_work or has_moved_on) and stored.commands != self._base.commands
        is_news = is_other_work and stored.commands != self._seen.commands
        if is_other_work and is_look:
            attempts.save_outcome(self.attempt, stored)
            self._save_snapshot()
            if is_news:
                self._add_alert(self.labels["newer_work"])
            return
        is_blank = not (self.attempt.commands or stored.commands or self.attempt.solution_shown)
        snapshot = self._take_snapshot()
        is_changed = self.attempt != stored and (self.attempt.claims_solved or not is_blank)
        if is_changed or snapshot != stored.folder:
            self.attempt = replace(self.attempt.succeed(stored, is_look=is_look), folder=snapshot)
            attempts.save(self.attempt, self._base)
        self._base = self._seen = self.attempt
        if is_news and stored.has_work:
            self._add_alert(self.labels["other_attempt"])

    def _take_snapshot(self) -> dict[str, object]:
        return self.folder.take_snapshot(self.journal.read_files())

    def _save_snapshot(self) -> None:
        if self._is_kept and self._preview is None:
            with suppress(ValueError):
                attempts.save_snapshot(self._load(), self._take_snapshot())

    # Earlier versions.

    def list_versions(self) -> list[Offer]:
        """Return the files and attempts that the learner can get back."""
        return list_offers(self.folder, self.attempt, self.labels)

    def describe_files(self) -> dict[str, object]:
        """Return the state that `versions.js` displays."""
        labels, location, versions = self.labels, self.folder.location, self.list_versions()
        files = self.folder.read()
        notes = [labels.fill("files_location", folder=location)] if location else []
        return {
            "note": " ".join(notes if versions else [*notes, labels["no_versions"]]),
            "title": labels["versions"],
            "restore": labels["restore_version"],
            "versions": [offer.to_json(files, labels) for offer in versions],
        }

    @property
    def has_files(self) -> bool:
        """Whether there is a file or another attempt to tell the learner about."""
        if self.journal.files or self.folder.starting:
            return True
        others = attempts.list_set_aside(self.attempt) or attempts.list_discarded(self.attempt)
        return bool(
            others or self.folder.list_versions() or list_whole_offers(self.attempt, self.labels)
        )

    def restore_version(self, key: str, restore_view: RestoreView = None) -> None:
        """Bring back one of those. Whatever it replaces is offered in turn."""
        offer = next((one for one in self.list_versions() if one.key == key), None)
        if offer is None:
            self.alert = self.labels["version_gone"]
        elif offer.work is not None:
            self._open_whole(offer.work)
        elif offer.attempt is not None:
            self._end_preview()
            self._switch_to(offer.attempt, restore_view)
            self._note_action()
        else:
            self.folder.write({offer.name: offer.text})
            self.alert = self.labels.fill("version_restored", name=offer.name)
            self.record(False)
        self.on_change()

    def _open_whole(self, work: sides.Side | NotebookWork) -> None:
        if isinstance(work, NotebookWork):
            problems = previews.restore(work, self.sitting.seed)
        else:
            problems = transfer.open_side(find_base(), self.item.id, work)
        unrestored.note_action(self.item.id)
        self._open_afresh()
        if self._base is self._seen:
            self.alert = self.labels["side_opened"]
            self._mention_solution(self._seen)
        for name, reason in problems.items():
            self.folder.notify(NOT_RESTORED, name, reason)
        self._add_alert(*self.folder.take_notices())
        self._note_action()

    def _switch_to(self, other: Attempt, restore_view: RestoreView) -> None:
        self._reset_cluster(restore_view)
        self._resume(other)
        self._base = self._seen = attempts.switch_to(other)
        self._recover_unsaved_files(self._base)
        self.journal.load_files()
        self._work = self._describe_work()
        self._save_snapshot()

    # Tasks that continue each other.

    def read_previous_files(self, previous: Item) -> dict[str, str]:
        """Return the latest files of the previous task, or none if it has not been begun."""
        session = TaskSession(self._open_sitting(previous.id.rpartition("/")[2]), in_workbench=True)
        # The commands are repeated only for files that the folder lacks.
        stored = attempts.list_stored(previous.id, self.sitting.seed).values()
        has_unsaved_files = any(attempt.unsaved_files for attempt in stored)
        session.open(resume=has_unsaved_files or not session.folder.has_adopted(OWN_FILES))
        files = session._read_project()
        is_untouched = files.items() <= session.folder.starting.items()
        return {} if is_untouched and not self.is_solved(previous) else files

    def _read_project(self) -> dict[str, str]:
        """Return everything in the task's folder of manifests, including notes and subfolders."""
        files = self.journal.read_manifests() | self.journal.files
        prefix = f"{self.item.manifests}/"
        return {name: files[name] for name in sorted(files) if name.startswith(prefix)}

    def is_solved(self, item: Item) -> bool:
        """Check whether another challenge has passed Check with this seed."""
        return attempts.load_solved(item.id, self.sitting.seed) is not None

    def list_conflicts(self, files: Mapping[str, str]) -> list[str]:
        """Return the learner's own files that other files would replace."""
        own, starting = self.folder.read(), self.folder.starting
        return [n for n, text in files.items() if own.get(n) not in (None, text, starting.get(n))]

    def bring(
        self, files: Mapping[str, str], restore_view: RestoreView, *, keeps_own: bool
    ) -> None:
        """Save the previous task's files, and apply the manifests among them."""
        kept = self.list_conflicts(files) if keeps_own else []
        self.folder.write({name: text for name, text in files.items() if name not in kept})
        # This task's own files still have their gaps, so the folder is not applied as a whole.
        paths = [path for path in files if folders.is_manifest(path, self.item.manifests)]
        apply = "kubectl apply " + " ".join(f"-f ~/{shlex.quote(path)}" for path in paths)
        commands = [self._format_mkdir(), apply, "settle"] if paths else [self._format_mkdir()]
        notices = self.folder.take_notices()
        error = self.journal.run(commands, keeps_failure=True, restore_view=restore_view)
        self.journal.last_command = apply if paths else ""
        self._add_alert(error, *notices)

    def _format_mkdir(self) -> str:
        return f"mkdir -p ~/{self.item.manifests}"

    @property
    def can_bring(self) -> bool:
        """Whether the task continues another one, whose files this cluster has not been given."""
        commands = (entry.text for entry in self.journal.entries if entry.kind == "run")
        return self.item.previous is not None and self._format_mkdir() not in commands

    @property
    def needs_files(self) -> bool:
        """Whether the folder has never had those files either."""
        return self.can_bring and not self.folder.has_adopted(BROUGHT_FILES)

    def build_archive(self) -> bytes:
        """Return the learner's folder of manifests as a zip file."""
        return folders.build_archive(self._read_project())
