"""The Python side of a page whose figures and task go live in place, in the playground's worker.

The figures, the task and the report are those of a notebook, and they save to a course folder in
the worker's memory. Whenever that folder changes, the page gets a work file to keep in the browser.
The folder also holds the parts of restored work that no page shows, such as notebooks.
"""

from __future__ import annotations

import hashlib
import os
from base64 import b64decode, b64encode
from pathlib import Path

from kubelab.cluster import Cluster
from kubelab.learn.exercises.progress import ProgressReport
from kubelab.learn.packs.results import predictions, progress
from kubelab.learn.packs.results.progress_entries import Entries, clean_entry
from kubelab.learn.playground import worker
from kubelab.learn.saved_work import work, work_file
from kubelab.learn.saved_work.selection import Scope
from kubelab.learn.tasks import standing
from kubelab.learn.tasks.challenge_widget import Challenge, open_challenge
from kubelab.learn.whatif.menu import open_chosen
from kubelab.sim.host import storage
from kubelab.views.core.widgets.widget import LiveView

Message = dict[str, object]
COPY_NAME = "this browser's copy"
# These replace a task's sentences about folders, cells and JupyterLab.
PAGE_LABELS = {
    "earlier_pass": "You solved this task earlier, and that still counts.",
    "other_seed_files": "This browser keeps its files.",
    "files_location": "Your files are kept in this browser.",
    "newer_work": "This task has other work from a second tab. Reload the page to open it.",
}


class PageReport(ProgressReport):
    """A lesson's report without its missed questions, which the page's recordings ask again."""

    opens_views = False
    is_in_jupyter = False

    def list_missed(self) -> dict[str, str]:
        return {}


class LessonPage(worker.Page):
    """Handles the requests of a lesson, a question of the gallery or the front page."""

    def __init__(self, folder: Path) -> None:
        super().__init__(None)
        self.folder = folder
        self.views: dict[str, LiveView] = {}
        self._answers: Entries = {}
        # The digest of the work file that was last loaded.
        self._loaded = ""
        self._records: list[bytes] | None = self._read_records()

    def handle(self, message: Message) -> list[Message]:
        """Handle a message. The work comes first, so that the page keeps it before showing it."""
        replies = super().handle(message)
        try:
            copy = self._take_copy()
        except (OSError, ValueError) as error:
            copy = {"error": str(error)}
        return [{"copy": copy}, *replies] if copy else replies

    def command_view(self, widget: worker.Widget, content: Message) -> None:
        super().command_view(widget, content)
        if content.get("do") == "restore":
            # Restoring can change files without changing any record.
            self.on_copy()

    def on_figure(
        self, name: str, step: int = 0, choice: str = "", width: float = 0, asks: bool = True
    ) -> Message:
        """Open a question at the step that the reader of its recording has reached."""
        view = open_chosen(name)
        worker.resume_question(view, step, choice)
        assert view.desk.experiment is not None
        view.desk.experiment.was_asked = asks
        # Repeating the prediction must not replace a later one from another tab.
        self.on_answers(self._answers)
        return self._show(name, worker.connect_view(view, width))

    def on_task(self, name: str, tab: str = "", width: float = 0) -> Message:
        """Open a task, and repeat the work that has been done on it."""
        task = open_challenge(name, tab, resume=True, labels=PAGE_LABELS)
        if not isinstance(task, Challenge):
            raise ValueError(task.plain())
        task.show_outcome()
        return self._show(name, worker.connect_view(task.view, width))

    def on_workbench(self, width: float = 0) -> Message:
        """Open the workbench of the lecture's last cell. Work in it is not kept."""
        cluster = Cluster(nodes=3, etcd=3, apiservers=2)
        cluster.kubectl("create deployment web --image=nginx:1.27 --replicas=3")
        cluster.kubectl("expose deployment web --port=80")
        cluster.kubectl("run client --image=nicolaka/netshoot -- sleep infinity")
        cluster.settle()
        cluster.load.start("http://web/", rps=20)
        cluster.run(5)
        return self._show("workbench", worker.connect_view(cluster.show(), width))

    def _show(self, name: str, live: LiveView) -> Message:
        if name in self.views:
            self.views[name].close()
        self.views[name] = live
        return {"id": live.widget.model_id, "whole": live.widget.whole}

    def on_report(self, lesson: str) -> Message:
        """Open the buttons that save, hand in and restore the work of all lessons."""
        report = PageReport(progress.get_progress_store().entries, lesson=lesson)
        widget = work.WorkConnection(worker.Widget, report).widget
        return {"id": widget.model_id, "whole": widget.whole | {"isPage": True}}

    def on_answers(self, entries: Entries) -> Message:
        """Record the first and the latest prediction that the page has for each question."""
        self._answers = entries
        for name, entry in entries.items():
            match entry:
                case {"key": str(key), "right": bool(is_right)}:
                    known = progress.get_progress_store().entries.get(name, {})
                    if (known.get("key"), known.get("right")) == (key, is_right):
                        # An answer from Jupyter has more fields than the page keeps.
                        continue
                    first = predictions.get_first(clean_entry(entry))
                    for answer in (first or (key, is_right), (key, is_right)):
                        predictions.record_choice(name, answer[0])
                        predictions.record_result(name, answer[1])
        progress.get_progress_store().save()
        return {}

    def on_load(self, file: str) -> Message:
        """Restore the browser's work file, which an earlier visit or another tab has written."""
        data = b64decode(file)
        try:
            other = work_file.read_work(data, COPY_NAME)
        except storage.NewerVersionError:
            raise
        except ValueError:
            return {"is_damaged": True}
        work.restore(other, COPY_NAME)
        own = work_file.collect_work(self.folder, Scope.EVERYTHING)
        # Tabs with the same work must not keep sending it to each other. The first copy always
        # goes out, because the page's marks come with it.
        is_stored = self._loaded and (own.entries, own.files) == (other.entries, other.files)
        self._records = self._read_records() if is_stored else None
        self._loaded = hashlib.sha256(data).hexdigest()
        return {}

    def on_copy(self) -> Message:
        """Send the work again, even if its records have not changed."""
        self._records = None
        return {}

    def _read_records(self) -> list[bytes]:
        """Return the progress file and the tasks' markers, which any change to the work changes."""
        patterns = progress.FILE, f"{storage.TASKS_FOLDER}/*/{storage.TASK_MARKER}"
        return [path.read_bytes() for one in patterns for path in sorted(self.folder.glob(one))]

    def _take_copy(self) -> Message:
        """Return the work file with what the page says about it, if the work has changed."""
        before, self._records = self._records, self._read_records()
        if before == self._records:
            return {}
        collected = work_file.collect_work(self.folder, Scope.EVERYTHING)
        if not (
            collected.entries or collected.task_records or collected.files or collected.unrestored
        ):
            return {}
        data = work_file.format_work(collected)
        return {
            "file": b64encode(data).decode(),
            "digest": hashlib.sha256(data).hexdigest(),
            "loaded": self._loaded,
            "summary": f"{work.summarize(collected)} from the lessons' web pages",
            "warnings": [
                *work.list_left_out(collected),
                *work.list_grader_warnings(collected, data),
                *work.describe_unrestored(collected.unrestored).values(),
            ],
            "answers": {
                name: {field: entry[field] for field in ("key", "right", "first") if field in entry}
                for name, entry in collected.entries.items()
                if "key" in entry
            },
            "tasks": {
                name: standing.is_counted(entry)
                for name, entry in collected.entries.items()
                if entry.get("attempts")
            },
        }


def start(folder: str) -> LessonPage:
    """Make this worker serve a lesson's page, which saves its work in a new folder."""
    os.makedirs(folder)
    os.chdir(folder)
    os.environ.pop("KUBELAB_STILL", None)
    os.environ["KUBELAB_PROGRESS"] = os.path.join(folder, progress.FILE)
    page = worker.page = LessonPage(Path(folder))
    return page
