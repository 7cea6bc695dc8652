"""The Python side of the playground: a terminal, practice tasks and shared links.

Every action of the visitor is logged with the time of the terminal session. The simulation is
deterministic, so a link only needs that log to rebuild the cluster, the files and the scrollback.
`docs/reference/website.md` lists a link's fields. Its kinds of action are those of
`Playground._perform` and `RecordingJournal.repeat`. An exam, which only the browser's record of a
visit can hold, starts from {"exam", "tasks", "seed"}.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, cast

from kubelab import views
from kubelab.cluster import Cluster
from kubelab.learn.packs.items import QUESTION
from kubelab.learn.packs.loading import scripts
from kubelab.learn.packs.packs import resolve_location
from kubelab.learn.packs.session import COMMANDS, PracticeSession
from kubelab.learn.playground import link_releases, old_links, practice, worker
from kubelab.learn.playground.kept_files import KeptFiles, parse_record
from kubelab.learn.playground.old_links import MAX_SECONDS, LinkRefusedError
from kubelab.learn.playground.recording import RecordingJournal, get_plain_options
from kubelab.learn.tasks import selftest
from kubelab.learn.tasks.folder_journal import find_changes
from kubelab.learn.tasks.journal import format_task_key
from kubelab.learn.tasks.live import LiveSession
from kubelab.node.programs.pyapp import compiler
from kubelab.node.runtime.custom_images.store import SHOP_MANIFEST
from kubelab.sim.kernel import EPOCH_NS, SECOND
from kubelab.sim.running.history import EventLimitReached
from kubelab.tools.terminal.preview import Page
from kubelab.tools.terminal.session import TerminalSession
from kubelab.views.core.controls.dispatch import find_control
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import Click
from kubelab.views.core.stepping import moves
from kubelab.views.core.view import View
from kubelab.views.core.widgets import widget as live
from kubelab.views.core.widgets.editing import close_editor
from kubelab.views.dashboard_view.tabs import MAP, TABS
from kubelab.views.dashboard_view.view import Workbench

# Version 3 only added kinds of action and fields of the cursor, so version 2 needs no conversion.
# In version 5, a task has the same rules as in a notebook, and Start over keeps its files.
# In version 6, `solution` warns first.
# Version 7 added `releases`, and an exam warns before a typed command discards or ends its work.
SHARED_RULES_VERSION, SOLUTION_WARNING_VERSION, EXAM_WARNING_VERSION = 5, 6, 7
LINK_VERSION = 7
# Limits on what a shared link can request. The visitor's own work has none.
MAX_NODES, MAX_ACTIONS, MAX_EVENTS = 100, 2000, 300_000
# The most simulated time that one command can skip. A day takes a browser several seconds.
MAX_SKIP_SECONDS = 86_400
# The actions that are methods of the terminal session.
TERMINAL_ACTIONS = ("feed", "interrupt", "end_input", "close_editor", "write_file", "resize")
# The terminal has its own `ssh`.
PRACTICE_COMMANDS = tuple(word for word in COMMANDS if word not in ("ssh", "skip"))
EXAMPLES = Path(__file__).with_name("examples")
HOME = "/home/learner/"
FIRST_FILE = "examples/web.yaml"
DEFAULT_START = {"nodes": 3, "seed": 0}

_compile_source = compiler.compile_source


class Playground(worker.Page):
    """Handles the requests of the playground. Most of them return the result of `_poll`."""

    def __init__(self, cluster: Cluster) -> None:
        super().__init__(cluster)
        # New sessions with the default settings start from a copy of this cluster.
        self.empty = cluster.fork()
        self.examples = {
            path.relative_to(EXAMPLES).as_posix(): path.read_text("utf-8")
            for path in sorted(EXAMPLES.rglob("*"))
            if path.is_file()
        } | {"shop.yaml": SHOP_MANIFEST.read_text("utf-8")}
        # Python apps run in the same interpreter as this module. Those from a link need consent.
        self.allows_python, self.blocked_python = True, False
        self.position: dict[str, Any] | None = None
        self._max_events: float = MAX_EVENTS
        self._start(DEFAULT_START)

    # Sessions.

    def _start(self, start: dict[str, Any]) -> None:
        """Begin a new terminal session, with an empty cluster or with that of a practice task."""
        nodes, seed = start.get("nodes", 3), int(start.get("seed", 0))
        session = None
        if "exam" in start and not start.get("item"):
            pack, _ = resolve_location(start["exam"])
            session = PracticeSession([(pack, name) for name in start["tasks"]], seed, exam=True)
        elif start.get("item"):
            session = PracticeSession(practice.choose_task(str(start["item"])))
        if session is not None:
            cluster = session.stage.cluster
        elif "acts" in start:
            cluster = worker.story(nodes, seed)
        else:
            cluster = (
                self.empty.fork() if start == DEFAULT_START else worker.create_cluster(nodes, seed)
            )
        self.start, self.session, self.cluster = start, session, cluster
        if "acts" in start:
            self._open_terminal(has_old_rules=True)
            cluster.history.end = MAX_EVENTS
            old_links.replay(cluster, session, start["acts"], start["end"])
            cluster.history.end = float("inf")
        self._open_terminal(has_old_rules="acts" in start)
        self.actions: list[list[Any]] = []
        self.releases = link_releases.extend_spans([], 0)
        self.results: Iterator[dict[str, object]] = iter(())
        if session is None:
            for name, text in self.examples.items():
                self.terminal.write_file(f"{HOME}examples/{name}", text)
        self._follow_cluster()

    def _open_terminal(self, *, has_old_rules: bool) -> None:
        self.task: LiveSession | None = None
        self.kept_files: KeptFiles | None = None
        self._missed_downloads = 0
        # The tasks that have been opened, by their positions in the exam.
        self.tasks: dict[int, LiveSession] = {}
        if self.session is None:
            self.terminal = TerminalSession(self.cluster)
        else:
            self.task = self.tasks[self.session.at] = LiveSession(self.session)
            self.terminal, self.task.has_old_rules = self.task.terminal, has_old_rules
            self.task.write_files(self.start.get("files", {}))
            self.kept_files = KeptFiles(self.task)
        self._attach_journal()

    def _attach_journal(self) -> None:
        journal = get_journal(self.cluster)
        if not isinstance(journal, RecordingJournal):
            journal = RecordingJournal(self.cluster, lambda: self.terminal)
            journal.is_task = self.session is not None
            journal.install()
        self.journal = journal
        if self.task is not None:
            self.task.apply_rules(journal.session)
        self.terminal.commands["skip"] = self.terminal.commands["run"] = self._skip_time
        journal.session.commands["skip"] = self._skip_time

    def _skip_time(self, arguments: list[str], stdin: str) -> tuple[str, int]:
        try:
            seconds = scripts.parse_duration(" ".join(arguments))
        except ValueError:
            seconds = -1
        if not 0 <= seconds <= MAX_SKIP_SECONDS:
            return "skip: expected a duration of at most one day, such as 30 or 5m\n", 2
        cast(Cluster, self.terminal.cluster).run(seconds, quick=True)
        return "", 0

    def _follow_cluster(self) -> None:
        """Follow a command that has replaced the cluster, or has moved to another task."""
        if self.task is not None:
            self.task.catch_up()
            previous, sitting = self.task, self.task.sitting
            if sitting.stage is not previous.stage:
                self.task = self.tasks.get(sitting.at) or LiveSession(sitting)
                self.task.continue_from(previous)
                self.tasks[sitting.at], self.kept_files = self.task, KeptFiles(self.task)
        self.cluster = self.terminal.cluster
        self._attach_journal()

    def _poll(self) -> dict[str, Any]:
        """Return everything that has changed for the terminal and the task panel."""
        update = self.terminal.poll()
        live.refresh_stale_views()
        editor, page = update.editor, update.page
        return {
            "output": update.output,
            "clear": update.clear,
            "prompt": update.prompt,
            "editor": editor and {"path": editor.path, "text": editor.text},
            "page": page and self._describe_page(page),
            "stale_view": self.live is None or self.live.source.cluster is not self.cluster,
            "seconds": (self.cluster.world.now - EPOCH_NS) // SECOND,
            "task": self.task and practice.describe(self.task),
            "task_key": format_task_key(self.session) if self.session else "",
            "files_changed": self.kept_files is not None and self.kept_files.take_change(),
            "blocked_python": self.blocked_python,
            "added_file": self.journal.added_file.removeprefix("~/"),
            "offers_paste": self._take_paste_offer(),
        }

    @property
    def _hides_workbench(self) -> bool:
        return self.session is not None and self.session.hides_workbench

    def _take_paste_offer(self) -> bool:
        """Check whether kubectl has just needed a URL, whose text the workbench could take."""
        before, self._missed_downloads = self._missed_downloads, self.terminal.missed_downloads
        if self._missed_downloads <= before or self.live is None or self._hides_workbench:
            return False
        return find_control(self.live.view.owner, "add-manifest") is not None

    # Actions.

    def _perform(self, kind: str, *arguments: Any) -> Any:
        """Perform one action, for the visitor or from a link."""
        result, task = None, self.task
        if task and link_releases.is_change(kind, arguments):
            task.note_change()
        if task and kind not in ("write_file", "resize"):
            task.finish_edit()
        if task and kind == "write_file":
            task.edit_file(*arguments)
        elif kind in TERMINAL_ACTIONS or kind == "open_page":
            result = getattr(self.terminal, kind)(*arguments)
        elif task and kind == "practice" and arguments[0] in (*PRACTICE_COMMANDS, "finish"):
            result = task.run_command(*map(str, arguments))
        elif task and kind == "task files":
            task.write_files(*arguments)
        elif task and kind == "old rules":
            task.has_old_rules = bool(arguments[0])
        elif task and kind == "warns":
            task.warns_first = bool(arguments[0])
        elif kind == "view":
            scene, options, content = arguments
            old_links.send_command(old_links.SCENES[scene](self.cluster).change(**options), content)
        else:
            self.journal.repeat(kind, *arguments)
        self._follow_cluster()
        return result

    def _act(self, kind: str, *arguments: Any) -> Any:
        """Perform and log one of the visitor's actions."""
        time = self.terminal.elapsed_ns
        result = self._perform(kind, *arguments)
        self.actions.append([time, kind, *arguments])
        return result

    def command_view(self, widget: worker.Widget, content: dict[str, Any]) -> None:
        """Pass a command to the workbench, and log what it did to the cluster."""
        assert self.live is not None
        time, before = self.terminal.elapsed_ns, self.journal.get_moment()
        self.journal.start_recording()
        super().command_view(widget, content)
        actions = self.journal.finish_recording(self.live.view.owner)
        if actions and actions[0][0] == "step" and self.actions:
            if self.actions[-1][1:] == ["step", *before]:
                # Play advances several times a second, which would soon fill the link.
                time = self.actions.pop()[0]
        self.actions += [[time, *action] for action in actions]

    def on_tick(self, seconds: float = 0) -> dict[str, Any]:
        """Let simulated time pass."""
        if seconds:
            self.terminal.advance(min(seconds, MAX_SKIP_SECONDS))
            self._follow_cluster()
            self.show_present()
        return self._poll()

    def on_terminal(
        self, kind: str, arguments: list[Any], request: dict[str, str | None] | None = None
    ) -> dict[str, Any]:
        """Pass a line, a control key, a saved file or a new width to the terminal."""
        if request:
            outcome = close_editor(self.terminal, request, lambda: self._act(kind, *arguments))
            return self._poll() | outcome
        self._act(kind, *arguments)
        previous = self.actions[-2] if len(self.actions) > 1 else []
        if kind in ("write_file", "resize") and previous[1:-1] == [kind, *arguments[:-1]]:
            # The editor saves continually, but a link only needs the last version.
            del self.actions[-2]
        return self._poll()

    def on_complete(self, line: str) -> dict[str, Any]:
        """Return the Tab completions of a line."""
        completion = self.terminal.complete(line)
        return {"start": completion.start, "candidates": list(completion.candidates)}

    def on_files(self, path: str = "") -> dict[str, Any]:
        """List the files in the home directory, and return the text of one of them."""
        files = [name.removeprefix(HOME) for name in self.terminal.list_files()]
        if path not in files:
            path = min(
                files, key=lambda name: (name != FIRST_FILE, name.startswith(".")), default=""
            )
        return {"files": files, "path": path, "text": path and self.terminal.read_file(HOME + path)}

    def on_validate(self, text: str) -> list[dict[str, Any]]:
        """Validate manifests on a fork of the cluster, and return the errors with line numbers."""
        errors = self.terminal.check_manifest(text)
        return [{"line": line, "text": message} for line, message in errors]

    def on_preview(self, url: str = "") -> dict[str, Any]:
        """List the URLs that lead to an app, and load one of them."""
        urls = list(self.terminal.list_urls())
        url = url or (*urls, "")[0]
        page = self._describe_page(self._act("open_page", url)) if url else None
        return {"urls": urls, "page": page}

    def _describe_page(self, page: Page) -> dict[str, object]:
        shown = {"url": page.url, "status": page.status, "html": page.html, "error": page.error}
        return shown | {"has_urls": bool(self.terminal.list_urls())}

    # Practice.

    def on_reset(self, item: str = "", kept: object = None) -> dict[str, Any]:
        """Start over with an empty cluster, or start a task with the files that were kept."""
        files, _ = parse_record(kept)
        self._start({"item": item, "files": files} if item else DEFAULT_START)
        if self.kept_files is not None:
            self.kept_files.receive(kept)
        self.allows_python, self.blocked_python = True, False
        return self._poll()

    def on_exam(self, pack: str, minutes: int, seed: int, solved: list[str]) -> dict[str, Any]:
        """Start an exam. The page keeps the time, and finishes the exam when it is up."""
        chosen = practice.choose_exam(pack, minutes, seed, solved)
        self._start({"exam": pack, "tasks": [name for _, name in chosen], "seed": seed})
        return self._poll()

    def on_practice(self, word: str, rest: str = "") -> dict[str, Any]:
        """Run a command of the task panel."""
        output = self._act("practice", word, rest)
        return self._poll() | {"message": output.plain()}

    def on_check(self, index: int) -> dict[str, Any]:
        """Run one of the task's checks. Index 0 takes a new copy of the cluster for all of them."""
        if self.task is None or self.task.sitting.exam or self.task.item.kind == QUESTION:
            raise ValueError("there is nothing to check")
        if index == 0:
            task = self.task
            self.results = practice.describe_results(task.item, task.iter_checks(), task.labels)
        return next(self.results)

    def on_keep(self, item: str, kept: object = None) -> dict[str, object]:
        """Return the browser's new record of a task's files. An exam has none."""
        if self.kept_files is None or item != self.start.get("item"):
            return {}
        return {"record": self.kept_files.build_record(kept)}

    def on_versions(self, kept: object = None) -> dict[str, object]:
        """Return what My files shows, which includes the texts in the browser's record."""
        if self.task is None or self.kept_files is None:
            raise ValueError("no task is open")
        self.kept_files.receive(kept)
        return self.task.describe_files()

    def on_version(self, key: str) -> dict[str, object]:
        """Bring back an earlier version. A link gets its text, because it has no versions."""
        if self.task is None:
            raise ValueError("no task is open")
        before = self.task.files
        self.task.restore_version(key)
        self._act("task files", find_changes(before, self.task.files))
        return self._poll() | {"message": self.task.alert}

    def on_pack(
        self,
        files: dict[str, str] | None = None,
        link: str = "",
        stored: Sequence[dict[str, Any]] = (),
    ) -> dict[str, Any]:
        """Load one of the visitor's own packs."""
        return practice.import_pack(files, link, stored)

    def on_selftest(self, item: str) -> dict[str, Any]:
        """Return the output of `kubelab practice --test` for one item."""
        return {"text": "\n".join(selftest.check_item(*resolve_location(item)).format_lines())}

    # Links.

    def on_state(self, is_shared: bool = True) -> dict[str, Any]:
        """Return the state that a link needs in order to reproduce this page."""
        if is_shared and "exam" in self.start:
            raise ValueError("an exam cannot be shared")
        if is_shared and (len(self.actions) > MAX_ACTIONS or len(self.cluster.trace) > MAX_EVENTS):
            raise ValueError(f"a link has at most {MAX_ACTIONS} actions and {MAX_EVENTS} events")
        if is_shared:
            _check_duration(self.actions, self.terminal.elapsed_ns)
        state = {
            "version": LINK_VERSION,
            "start": self.start,
            "actions": self.actions,
            "releases": [list(span) for span in self.releases],
            "end": self.terminal.elapsed_ns,
            "last": self._identify_last_event(),
        }
        if self.session is not None and practice.PACKS in Path(_locate_item(self.start)).parents:
            state["pack"] = self.session.entry.pack.title
        if self.live is not None and not self._hides_workbench:
            tab, view = cast(Workbench, self.live.root).get_resting_tab()
            state["view"] = {
                "scene": tab,
                "options": get_plain_options(view),
                "by": view.by,
                # JavaScript would round the time if it were a number.
                "cursor": [*view.cursor[:6], str(view.cursor.ns)],
                "past": view.is_past,
                "selection": view.desk.selection,
                "is_subject": view.desk.clicked is not None,
            }
        return state

    def _identify_last_event(self) -> list[Any]:
        event = self.cluster.trace[-1]
        return [event.ns - EPOCH_NS, event.target, event.verb]

    def on_restore(
        self, link: Any, trusted: bool = False, is_shared: bool = True
    ) -> dict[str, Any]:
        """Rebuild the session in a shared link, or in the browser's record of a visit.

        An invalid link raises ValueError and leaves the page unchanged. A link from another release
        may replay differently, which the result reports as `differs`.
        """
        before = dict(vars(self))
        try:
            link = _migrate(link)
            if "exam" in link["start"] and not trusted:
                raise LinkRefusedError("an exam cannot be shared")
            item = _locate_item(link["start"])
            if link.get("pack") and not any(Path(f"{item}.{e}").exists() for e in ("yaml", "yml")):
                return {"needs": str(link["pack"])}
            self.allows_python, self.blocked_python = trusted, False
            if is_shared:
                _check_limits(link)
            self._max_events = MAX_EVENTS if is_shared else float("inf")
            self._replay(link)
            differs = link.get("last") not in (None, self._identify_last_event())
            self.position = None if differs or self._hides_workbench else link.get("view")
        except Exception as error:
            vars(self).update(before)
            if isinstance(error, EventLimitReached):
                raise ValueError(f"a link has at most {MAX_EVENTS} events") from error
            raise (
                error if isinstance(error, LinkRefusedError) else ValueError("it is damaged")
            ) from error
        # Looking at a link does not replace the files that the browser has kept.
        update = self._poll() | {"files_changed": False}
        return update | {"differs": differs, "history": list(self.terminal.history)}

    def _replay(self, link: dict[str, Any]) -> None:
        start, actions, end = link["start"], link["actions"], link["end"]
        version = link.get("version", 1)
        warns_since = EXAM_WARNING_VERSION if "exam" in start else SOLUTION_WARNING_VERSION
        if _locate_item(start) and version < warns_since:
            actions = [[0, "warns", False], *actions, [end, "warns", True]]
        if start.get("item") and version < SHARED_RULES_VERSION:
            actions = [[0, "old rules", True], *actions, [end, "old rules", False]]
        spans = link_releases.parse_spans(link.get("releases"))
        self._start(start)
        if self.task is not None and start.get("acts"):
            # The inputs of a link of version 1 are part of the start.
            self.task.has_changes = self.task.has_other_changes = True
        for position, (time, kind, *arguments) in enumerate(actions):
            self._advance_to(time)
            if self.task is not None:
                self.task.is_other_release = link_releases.is_other(spans, position)
            self._perform(kind, *arguments)
        self.actions = list(actions)
        self.releases = link_releases.extend_spans(spans, len(actions))
        self._advance_to(end)
        for task in self.tasks.values():
            task.is_other_release = False
        for cluster in (self.cluster, *(task.stage.cluster for task in self.tasks.values())):
            cluster.history.end = float("inf")

    def _advance_to(self, time: int) -> None:
        self.cluster.history.end = self._max_events
        if time > self.terminal.elapsed_ns:
            self.terminal.advance_to(time)
            self._follow_cluster()

    def on_open(self, name: str = MAP, width: float = 0) -> dict[str, Any]:
        """Open the workbench at a tab and, if a link has just been restored, at the link's step."""
        tab = name if name in TABS else MAP
        position, self.position = self.position, None
        if position is not None:
            try:
                return self.display(_open_at(self.cluster, tab, position), width)
            except (ValueError, TypeError, LookupError, AttributeError):
                views.dashboard(self.cluster).select("", "").now()
        return self.display(views.dashboard(self.cluster).select("tab", tab), width)

    def on_question(
        self, name: str, step: int = 0, choice: str = "", width: float = 0
    ) -> dict[str, object]:
        """Open the workbench on a question, at the step that a reader of its recording reached."""
        bench = views.dashboard(self.cluster).select("question", name)
        worker.resume_question(bench.innermost, step, choice)
        return self.display(bench, width)

    def compile_app_source(self, source: Any, path: str) -> Any:
        """Compile a file of a Python app, unless it may come from a link that is not trusted."""
        if not self.allows_python:
            self.blocked_python = True
            raise PermissionError("kubelab does not run Python from a link until you allow it")
        return _compile_source(source, path)


def _locate_item(start: dict[str, Any]) -> str:
    """Return the path of a session's task, or of the first task of its exam."""
    if "exam" in start:
        return f"{start['exam']}/{start['tasks'][0]}"
    return str(start.get("item", ""))


def _check_limits(link: dict[str, Any]) -> None:
    """Raise LinkRefusedError if a shared link asks for too much."""
    start, actions = link["start"], link["actions"]
    sizes = [(start.get("nodes", 3) - 1, MAX_NODES - 1), (len(actions), MAX_ACTIONS)]
    sizes.append((len(start.get("acts", ())), MAX_ACTIONS))
    if not all(isinstance(size, int) and 0 <= size <= limit for size, limit in sizes):
        raise LinkRefusedError(f"a link has at most {MAX_NODES} nodes and {MAX_ACTIONS} actions")
    _check_duration(actions, link["end"])


def _check_duration(actions: list[list[Any]], end: int) -> None:
    times = [end, *(action[0] for action in actions)]
    times += [int(action[3]) for action in actions if action[1] == "step"]
    if max(times) > MAX_SECONDS * SECOND:
        raise LinkRefusedError("a link can cover at most a week of simulated time")


def _migrate(link: dict[str, Any]) -> dict[str, Any]:
    """Convert a link of version 1, whose manifest becomes a file."""
    if link.get("version", 1) in range(2, LINK_VERSION + 1):
        return link
    if "version" in link:
        raise LinkRefusedError("it was made by a newer version of kubelab")
    start = {key: link[key] for key in ("nodes", "seed", "item") if key in link}
    return {
        "start": start | {"acts": link.get("acts", []), "end": link.get("end", [0, 0])},
        "actions": [[0, "write_file", f"{HOME}manifest.yaml", str(link.get("text", ""))]],
        "end": 0,
        "last": link.get("last"),
        "pack": link.get("pack"),
    }


def _open_at(cluster: Cluster, tab: str, position: dict[str, Any]) -> View:
    bench = views.dashboard(cluster)
    if position["selection"]:
        kind, name = map(str, position["selection"])
        is_subject = position.get("is_subject", True)
        bench.desk.click = Click((kind, name), len(cluster.trace) if is_subject else 0)
    view = bench.select("tab", tab).innermost
    # The map stands in for a tab that no longer exists.
    if position["scene"] == tab:
        view.change(**position["options"])
    view.climb(position["by"])
    # Older links have fewer numbers.
    event, focus, part, since, told, shows, ns = [*map(int, position["cursor"]), *[0] * 5][:7]
    cursor = Cursor(event, focus, part, since, told, shows, ns)
    view.jump(cursor.event)
    with view.player.moving():
        # Step may have run the cluster slightly ahead of the picture.
        view.player.go(moves.restore(view, cursor), is_news=not position["past"])
    view.state()
    return bench


def start(cluster: Cluster | None = None) -> Playground:
    """Make this worker serve a new playground, and return it."""
    playground = worker.page = Playground(cluster or worker.create_cluster())
    compiler.compile_source = playground.compile_app_source  # type: ignore[assignment]
    return playground
