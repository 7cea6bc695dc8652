"""The journal of a task, which applies the learner's inputs and can list them for a replay.

Each input has a mode, which decides its permissions and any unrecorded time after it. A stored
input keeps its mode, so a change to either needs a new mode, and leaves earlier work as it was.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Sequence
from functools import partial

from kubelab.api.credentials.private_files import RefusedKeyError
from kubelab.learn.packs.items import QUESTION
from kubelab.learn.packs.playing import folders
from kubelab.learn.packs.playing.runner import MAX_EVENTS
from kubelab.learn.packs.session import PracticeSession
from kubelab.learn.tasks import actions, rules
from kubelab.learn.tasks.folder_journal import FolderJournal
from kubelab.learn.tasks.old_records import rules as old_rules
from kubelab.learn.tasks.old_records.attempts import OLD_CHALLENGE, OLD_PAUSE_SECONDS, OLD_PRACTICE
from kubelab.learn.tasks.replies import SILENCE, Replies, Reply, parse_replies
from kubelab.sim.running.history import EventLimitReached
from kubelab.tools.terminal.preview import Page
from kubelab.tools.terminal.session import TerminalSession, make_printable
from kubelab.views.core.controls.control import Refused
from kubelab.views.core.controls.dispatch import COPY
from kubelab.views.core.controls.journal import (
    FILES,
    ROLLED_BACK,
    TASK_FILES,
    Checkpoint,
    Entry,
    Journal,
    RestoreView,
)
from kubelab.views.core.controls.pauses import PAUSE, UNANSWERED, pace_line, parse_seconds

# The mode of the terminal widget in `practice`. The inputs of views have no mode.
PRACTICE = "practice"
# The simulated time that passes after each input to that widget, without being recorded.
PAUSE_SECONDS = {PRACTICE: 0, OLD_PRACTICE: OLD_PAUSE_SECONDS}
MAX_SCREEN_LENGTH = 50_000


class TaskJournal(FolderJournal):
    """The journal of a task's cluster.

    Args:
        sitting: Its current item is the task.
        in_workbench: Whether views use the task's terminal, instead of the cluster's own.

    Attributes:
        transcript: The end of the output in the terminal widget.
        page: The page that the last input to that widget has loaded, if any.
        reply: What `answer` or `cause` replied during the last input.
        typed_answer: The answer that was typed last, to detect one that was given from Python.
        run_typed: Runs `check`, `hint` or `solution` within an input. A replay has none.
        on_rollback: Called when an input has been undone, with any check that it has run.
        on_request: Called with each session command and its arguments, after their input.
    """

    def __init__(self, sitting: PracticeSession, in_workbench: bool) -> None:
        self.sitting, self.stage, self.runner = sitting, sitting.stage, sitting.stage.runner
        super().__init__(self.stage.cluster, TerminalSession(self.stage.cluster))
        item, self.in_workbench = self.stage.item, in_workbench
        self.starting_files = self.stage.read_handouts()
        self.terminal.copy_files(self.starting_files)
        self._apply_rules("")
        self._first_terminal = self._copy_terminal()
        if in_workbench:
            self.session, self.is_task = self.terminal, True
            self.task_folder = item.manifests
            self.task_key = format_task_key(sitting)
        self.transcript = self.reply = self.typed_answer = ""
        self.page: Page | None = None
        self.on_request: Callable[[str, str], object] = lambda *_: None
        self.on_rollback: Callable[[], object] = lambda: None
        self.run_typed: rules.RunCommand | None = None
        # The replies of the input that is being applied, and those that a replay has for the next.
        self._replies: Replies | None = None
        self._next_replies: list[Reply] = []
        self._requests: dict[str, str] = {}
        self._task_start = self.mark()
        self.runner.read_manifests = self.read_manifests
        self.runner.has_edited_files = self.has_edited_files

    def has_edited_files(self) -> bool:
        """Check whether the files differ from those that the task began with."""
        self.load_files()
        return self.read_files() != self.starting_files

    def read_manifests(self) -> dict[str, str]:
        """Return the learner's files in the task's folder of manifests, and record them."""
        self.load_files()
        return folders.read_manifests(self.terminal, self.stage.item.manifests)

    @property
    def is_in_input(self) -> bool:
        """Whether an input is being applied, so that neither the record nor the folder has it."""
        return self._replies is not None

    def load_files(self, command: str = "") -> None:
        if not self.is_in_input:
            super().load_files(command)

    # Permissions and the task's own commands.

    def _apply_rules(self, mode: str) -> None:
        if mode == OLD_CHALLENGE:
            old_rules.apply_challenge_rules(self.terminal, self.runner)
        elif mode == OLD_PRACTICE:
            old_rules.apply_practice_rules(self.terminal, self.runner, self._run_word)
        elif mode in ("", PRACTICE):
            rules.apply_rules(self.terminal, self.stage.item, self._run_word)
        else:
            raise ValueError("the recorded actions are damaged")

    def _run_word(self, word: str, args: list[str], stdin: str) -> tuple[str, int]:
        moves = [one for one in self._requests if one in ("again", "next", "back")]
        if moves and word in rules.IMMEDIATE_COMMANDS and self.run_typed and self._replies:
            refusal = f"kubelab: {moves[0]} takes effect after this line, so type {word} separately"
            return self._replies.record(lambda: (refusal, 1))
        if word in rules.SESSION_COMMANDS:
            self._requests[word] = " ".join(args)
            if word not in rules.IMMEDIATE_COMMANDS or self._replies is None:
                return SILENCE
            if self.run_typed is None:
                return self._replies.repeat()
            return self._replies.record(partial(self.run_typed, word, args, stdin))
        limit, answer = self.cluster.history.end, self.runner.answer
        self.reply = self.sitting.run_command(word, " ".join(args)).plain()
        self.cluster.history.end = limit
        if self.runner.answer != answer:
            self.typed_answer = self.runner.answer
        # The explanation of a question is shown next to its options.
        return "" if self.stage.item.kind == QUESTION else f"{self.reply}\n", 0

    def run_requests(self) -> None:
        requests, self._requests = self._requests, {}
        for word, rest in requests.items():
            self.on_request(word, rest)

    def _require_allowed(self, command: str) -> None:
        """Offer a fork for a command that the terminal would refuse. Raises Refused."""
        verb = command.strip().partition(" ")[0]
        forbidden = rules.list_forbidden_verbs(rules.list_allowed(self.stage.item))
        # Without a workbench there is no fork to offer, and the terminal itself refuses.
        if self.in_workbench and verb in forbidden and not self.stage.item.has_only_terminal:
            raise Refused(
                f"{verb} is not allowed in this challenge, but you can test your answer on a fork. "
                "What you do there does not count.",
                ("Try it on a fork", COPY),
            )

    # Inputs.

    def run(
        self,
        commands: Sequence[str],
        *,
        keeps_failure: bool = False,
        restore_view: RestoreView = None,
    ) -> str:
        for command in commands:
            self._require_allowed(command)
        return super().run(commands, keeps_failure=keeps_failure, restore_view=restore_view)

    def type(
        self,
        kind: str,
        text: str | None,
        *,
        in_notebook: bool = False,
        stops_clock: bool = False,
        pauses_after: bool = False,
    ) -> None:
        if kind == "feed" and self.terminal.is_idle:
            self._require_allowed(text or "")
        self._requests = {}
        super().type(
            kind, text, in_notebook=in_notebook, stops_clock=stops_clock, pauses_after=pauses_after
        )

    def enter(self, kind: str, text: str | None) -> None:
        """Handle an input to the terminal widget of `practice`."""
        self.load_files(text or "")
        self.reply, self._requests = "", {}
        transcript = self.transcript
        line = f"{self.terminal.prompt or ''}{text}\n" if kind == "feed" else ""

        def report_rollback() -> None:
            self.transcript, self.reply = f"{transcript}{make_printable(line)}{ROLLED_BACK}", ""

        with self.rolling_back(restore_view=report_rollback):
            if kind in ("feed", "page"):
                self._enter_line(kind, text)
            else:
                self.perform(kind, text, PRACTICE)
        self.run_requests()

    @property
    def _awaits_answer(self) -> bool:
        return self.stage.item.is_prediction and not self.runner.answer

    def _enter_line(self, kind: str, text: str | None) -> None:
        start, pause = self.mark(), partial(self.pause, mode=PRACTICE)
        with pace_line(self.terminal, text or "", pause, stops_clock=self._awaits_answer):
            self._perform_with_files(kind, text)
        self.transcript += self._take_busy_note()
        if self._awaits_answer and self.has_sent(start):
            self.transcript += UNANSWERED

    def _perform_with_files(self, kind: str, text: str | None) -> None:
        try:
            if kind == "feed" and (copies := self.read_named_files(self.terminal, text or "")):
                self.perform(FILES, json.dumps(copies), PRACTICE)
        except RefusedKeyError as error:
            self.terminal.report_refusal(text or "", str(error))
            self.transcript += self.terminal.poll().output
            return
        except ValueError:
            # The input reports a line that is too long, and the command a file that did not fit.
            pass
        self._perform_within_budget(kind, text, PRACTICE)

    def perform(self, kind: str, text: str | None, mode: str = "") -> tuple[str, int]:
        if kind == "answer":
            self.runner.answer = self.typed_answer = text or ""
            return "", 0
        if kind == actions.REPLIES:
            self._next_replies = parse_replies(text or "")
            return "", 0
        self._apply_rules(mode)
        before, replies = self._copy_terminal(), Replies(self._next_replies)
        self._replies, self._next_replies = replies, []
        try:
            result, entries = self._apply_input(kind, text, mode)
        finally:
            self._replies = None
        sent = tuple(self.cluster.history.inputs[entries[-1].start.inputs :])
        entries[-1] = entries[-1]._replace(
            mode=mode, terminal=before, sent=sent, replies=tuple(replies.given)
        )
        return result

    def _apply_input(self, kind: str, text: str | None, mode: str) -> tuple[Reply, list[Entry]]:
        """Return an input's output and exit status, and the list that now ends with its entry."""
        entries, result = self.entries, SILENCE
        if mode in PAUSE_SECONDS:
            entries = self.observed
            self._perform_in_widget(kind, text, PAUSE_SECONDS[mode])
        elif self.in_workbench:
            result = super().perform(kind, text)
        elif kind == TASK_FILES:
            super().perform(kind, text)
            # The widget's inputs stay in one list, which keeps their order.
            entries = self.observed
            entries.append(self.entries.pop())
        else:
            result = Journal.perform(self, kind, text)
        return result, entries

    def _perform_in_widget(self, kind: str, text: str | None, pause_seconds: int) -> None:
        start, problem = self.mark(), ""
        if kind != PAUSE:
            self.page = None
        with self._save_files(self.observed):
            if kind == FILES:
                self.terminal.receive_files(json.loads(text or ""))
            elif kind == PAUSE:
                problem = self._type_in_widget(kind, None, parse_seconds(text))
            else:
                problem = self._type_in_widget(kind, text, pause_seconds)
            self.observe(kind, text, start)
        update = self.terminal.poll()
        self.page = self.page or update.page
        output = update.output + problem + self._take_notices()
        self.transcript = (("" if update.clear else self.transcript) + output)[-MAX_SCREEN_LENGTH:]

    def _type_in_widget(self, kind: str, text: str | None, pause_seconds: float) -> str:
        """Apply an input, wait until the terminal needs the next, and return any problem."""
        limit = self.cluster.history.end
        self.runner.limit_events()
        try:
            if kind != PAUSE:
                self._press_in_widget(kind, text)
                self.terminal.wait_for_input()
            self.terminal.advance(pause_seconds)
            return ""
        except EventLimitReached:
            problem = f"stopped the command after {MAX_EVENTS:,} events"
        except ValueError as error:
            problem = str(error)
        finally:
            self.cluster.history.end = limit
        self.terminal.interrupt()
        return f"kubelab: {problem}\n"

    def _press_in_widget(self, kind: str, text: str | None) -> None:
        terminal, line = self.terminal, text or ""
        if kind == "interrupt":
            terminal.interrupt()
        elif kind == "end_input":
            terminal.end_input()
        elif kind == "close_editor":
            terminal.close_editor(text)
        elif kind == "page":
            self.page = terminal.open_page(line)
        elif re.fullmatch(r"answer \w", line) and not terminal.is_idle:
            # The button of an option also works while the learner is in another shell.
            self._run_word("answer", [line[-1]], "")
        else:
            terminal.type_and_wait(line)

    # Going back.

    def _copy_terminal(self) -> TerminalSession:
        return self.terminal.copy_for(self.cluster, self.cluster)

    def _restore_terminal(self, earlier: TerminalSession) -> None:
        self.terminal.restore(earlier.copy_for(self.cluster, self.cluster))

    def roll_back(self, checkpoint: Checkpoint) -> None:
        super().roll_back(checkpoint)
        self._requests = {}
        self.on_rollback()

    def _take_checkpoint(self, label: str, restore_view: RestoreView) -> Checkpoint:
        if self.in_workbench:
            return super()._take_checkpoint(label, restore_view)
        # Undo in a view also drops what has been typed in the widget since.
        terminal = self._copy_terminal()

        def restore() -> None:
            self._restore_terminal(terminal)
            if restore_view is not None:
                restore_view()

        return super()._take_checkpoint(label, restore)

    def _forget_entries(self, entries: list[Entry]) -> None:
        """Return the terminal to where a replay of the remaining entries would leave it."""
        super()._forget_entries(entries)
        own = [entry for entry in entries if entry.terminal is not None]
        if not own:
            return
        first = min(own, key=actions.get_order)
        assert isinstance(first.terminal, TerminalSession)
        self._restore_terminal(first.terminal)
        self.cluster.kubeconfig = first.start.client_state[0]
        if self.in_workbench:
            self.prompt = "$ " if self.terminal.is_idle else self.terminal.prompt or ""
        self._show_editor()
        self._keep_beginning(first)
        if self.folder is not None:
            self.on_change()

    def _keep_beginning(self, entry: Entry) -> None:
        """Keep a command that a rewind has cut short, if the cluster has received part of it."""
        remaining = self.cluster.history.inputs[entry.start.inputs :]
        sent = tuple(old for old, new in zip(entry.sent, remaining, strict=False) if old == new)
        if not sent or sent[-1].position >= len(self.cluster.trace):
            return
        event = self.cluster.trace[sent[-1].position]
        inputs = entry.start.inputs + len(sent)
        end = entry.start._replace(ns=event.ns, events=event.id, last_event=event, inputs=inputs)
        entries = self.observed if entry.mode in PAUSE_SECONDS else self.entries
        entries.append(entry._replace(end=end, sent=sent, is_cut=True))

    def start_over(self, restore_view: RestoreView = None) -> None:
        """Return the same cluster object, and its terminal, to the start of the task."""
        answer = self.runner.answer

        def restore() -> None:
            self.runner.answer = answer
            if restore_view is not None:
                restore_view()

        self.start_from(self.stage.before.cluster.fork(), restore)
        self._restore_terminal(self._first_terminal)
        self.screen = self.last_command = self.last_output = self.runner.answer = ""

    # The record.

    def list_actions(self) -> tuple[str, ...]:
        """Return the actions that lead from the start to the present, and the answer."""
        done = actions.list_actions(self, self._task_start)
        if not (self.in_workbench or actions.list_entries(self)):
            # If cells did all the work, opening the task again must not repeat their waits.
            done = []
        answer = self.runner.answer if self.in_workbench else self.typed_answer
        return tuple(map(json.dumps, [*done, ["answer", answer]] if answer else done))

    def list_work(self) -> list[str | None]:
        """Return the inputs that changed the cluster, a file or the kubeconfig, and the answers."""
        work = [
            entry.text
            for entry in actions.list_entries(self)
            if entry.has_written
            or self.has_changes(entry.start.inputs, entry.end.inputs)
            or entry.start.client_state[0] != entry.end.client_state[0]
        ]
        return work + [word for word in (self.runner.answer, self.runner.cause) if word]

    def has_texts(self) -> bool:
        """Check whether the inputs have done more than look, or hold a text that no file keeps."""
        typed = [one for one in actions.list_entries(self) if one.kind != TASK_FILES]
        has_document = any(mark in (one.text or "") for one in typed for mark in ("\n", "<<"))
        return bool(has_document or self.list_work())

    @property
    def is_partial(self) -> bool:
        """Whether Python has made changes that the actions do not repeat."""
        has_other_answer = not self.in_workbench and self.runner.answer != self.typed_answer
        return has_other_answer or actions.has_cell_changes(self, self.stage.since)

    def repeat(self, recorded: Sequence[str]) -> None:
        """Repeat actions, without the folder or the progress file. Raises ValueError."""
        folder, saves_progress = self.folder, self.sitting.saves_progress
        self.folder, self.sitting.saves_progress = None, False
        run_typed, self.run_typed = self.run_typed, None
        try:
            # In `practice`, each input has its own limit on events.
            for batch in [recorded] if self.in_workbench else [[one] for one in recorded]:
                actions.repeat_actions(self, batch)
        finally:
            self.folder, self.sitting.saves_progress = folder, saves_progress
            self.run_typed, self._next_replies = run_typed, []
        kinds = [entry.kind for entry in self.entries if entry.kind in ("run", "feed")]
        if kinds and kinds[-1] == "run":
            # The last of a control's commands is often a wait that the learner never saw.
            self.last_command = self.last_output = self.last_error = ""


def format_task_key(sitting: PracticeSession) -> str:
    """Return the name under which the browser keeps the drafts of the current task."""
    return f"{sitting.item.id} {sitting.seed}"
