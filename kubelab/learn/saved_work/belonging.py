"""Find the files that belong to the work, in a folder that may hold anything else too.

The search starts from what is certainly work: progress, packs, course folders, `my-kubernetes`, and
the notebooks and scripts that use kubelab. It adds the files that these name, and then the files
that the grader would take as answers: those beside the work, and the manifests that are named after
one of its items, at any depth and in archives. A name alone is weak evidence, because items have
names such as `deployment` and `database`, which a student's other projects use too.
"""

from __future__ import annotations

import json
import os
import posixpath
import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import suppress
from pathlib import Path, PurePosixPath

from kubelab.api.formats import manifests
from kubelab.api.links import DownloadError
from kubelab.api.objects import get
from kubelab.learn.packs import course, packs
from kubelab.learn.packs.loading import archives
from kubelab.learn.packs.loading.paths import is_plain_name
from kubelab.learn.packs.results import progress
from kubelab.learn.saved_work import inner_folders
from kubelab.learn.saved_work.answer_names import is_named_after
from kubelab.learn.tasks import unrestored
from kubelab.learn.tasks.attempts import MIME_TYPE
from kubelab.sim.host.storage import TASK_MARKER

COMPONENTS_FOLDER = "my-kubernetes"
PACK_HEADS = (packs.HEAD, "lesson.yaml")
# Unpacking a pack into one of these does not make all of it a pack.
PERSONAL_FOLDERS = ("Desktop", "Documents", "Downloads", "content", "MyDrive", "My Drive")
# A folder with one of these files is used as a whole.
APP_HEADS = ("Dockerfile", "Chart.yaml", "kustomization.yaml", "__init__.py")
YAML_SUFFIXES = (".yaml", ".yml")
# Browsers and editors append `.json` and `.txt` to files of other types.
TEXT_SUFFIXES = (".py", *YAML_SUFFIXES, ".json", ".txt", ".html", ".url", ".webloc", ".link")
MAX_TEXT_BYTES, MAX_NOTEBOOK_BYTES = 2_000_000, 50_000_000
# The most bytes and files in an archive that is searched for answers.
ARCHIVE_LIMITS = 10_000_000, 500
# A longer file, such as a browser's bookmarks, is not an answer that consists of links.
MAX_TEXT_BESIDE_LINKS = 2_000

# Such objects are often all that a personal manifest has, and a task that wants one names it.
DATA_KINDS = ("Secret", "ConfigMap")

IMPORTS_KUBELAB = re.compile(r"(?:^|;)\s*(?:from|import|%load_ext) +(?:[\w. ]+, *)*kubelab\b", re.M)
PACK_ITEM = re.compile(r"^kind: *(?:Task|Question|Incident)\s*$", re.M)
WORK_LINK = re.compile(r"/play(?:\.html)?(?:\?[^\s#]*)?#[\w-]{8,}", re.ASCII)
# Each is searched separately, because one kind of quotes can contain the other.
ARGUMENTS = (r'(?<=")[^"\n]+(?=")', r"(?<=')[^'\n]+(?=')", r"(?<= -[fk] )[\w./-]+")
SETUP_FIELD = re.compile(r"^(?:files|start|break|since|then):(.*(?:\n(?:[ -].*)?)*)", re.M)
WORD = re.compile(r"[\w-]+")
PATH = re.compile(r"[\w./\\-]+")
IMPORT = re.compile(r"^\s*(?:from +([\w.]+) +)?(?:import|%run) +([\w., ]+)", re.M)
DEFINITION = re.compile(r"^(?:def|class) +(?!main\b)(\w+)", re.M)
ITEM_ID = re.compile(r"""\b(?:check|practice|challenge)\(\s*["']([^"'\n]+)""")
EXERCISE_ID = re.compile(r"^  ([\w-]+):\s*$", re.M)
NUMBERED_EXERCISE = re.compile(r"(?<![\d.-])[0-3]\d[._-]\d$|-[0-3]\d[._-]\d$")
COMPOUND_NAME = re.compile(r"[-._][^/]+$")
MACOS_FILE = re.compile(r"(?:^|/)(?:__MACOSX/|\._|\.DS_Store$)")


def is_work_folder(path: Path) -> bool:
    """Check whether everything in a folder belongs to the work."""
    is_pack = any(os.path.exists(path / one) for one in PACK_HEADS)
    return is_pack or path.name == COMPONENTS_FOLDER or inner_folders.is_separate(path)


class WorkFinder:
    """Decides which files belong to the work. `files` has all candidates by relative name."""

    def __init__(self, folder: Path, files: Mapping[str, Path], items: Iterable[str]) -> None:
        self.files, self.items = files, set(items)
        self.by_folder: dict[str, list[str]] = {}
        for name in files:
            self.by_folder.setdefault(posixpath.dirname(name), []).append(name)
        self.top = folder.resolve()
        own_progress = progress.ProgressStore.path().name
        self.record_names = (*PACK_HEADS, progress.WORK_MANIFEST, unrestored.FILE, own_progress)
        self.found: set[str] = set()
        # The files that the work's code or a pack refers to.
        self.named: set[str] = set()
        # The words and the definitions in the work, by which its answers are recognized.
        self.words: set[str] = set()
        self.definitions: set[str] = set()
        # The answers from archives that also hold other files, by their path in the work file.
        self.unpacked: dict[str, bytes] = {}
        self._own_items: set[str] = set()
        self._shipped_items: set[str] = set()
        self._pending: list[str] = []

    def find(self) -> set[str]:
        """Return the names of the files that belong to the work."""
        is_personal = self.top.name in PERSONAL_FOLDERS or self.top == Path.home().resolve()
        folders = {one for name in self.by_folder for one in PurePosixPath(name, "x").parents}
        for folder in sorted(folders):
            if is_work_folder(self.top / folder) and (folder.name or not is_personal):
                self._add(self._list_below(folder.as_posix() if folder.name else ""))
        self._add(name for name in self.files if name not in self.found and self._is_work(name))
        self._follow_names()
        # Far from the work, only the name of an item that the student has met is evidence.
        self._own_items = set(self.items)
        self._read_built_in_items()
        # An answer can refer to a Secret or a ConfigMap in another file.
        for _ in range(2):
            self._add(self._list_answers())
            self._follow_names()
        for name in self.files:
            if name not in self.found and archives.is_archive(name):
                self._search_archive(name)
        return self.found

    def iter_pack_texts(self) -> Iterator[str]:
        """Yield the tasks among the files, and the files that they hand out or start from."""
        for name in self.files:
            if not (name.endswith(YAML_SUFFIXES) and PACK_ITEM.search(text := self._read(name))):
                continue
            yield text
            for path in PATH.findall("\n".join(SETUP_FIELD.findall(text))):
                path = posixpath.normpath(posixpath.join(posixpath.dirname(name), path))
                yield from map(self._read, [path] if path in self.files else self._list_below(path))

    def _add(self, names: Iterable[str]) -> None:
        new = [name for name in names if name not in self.found]
        self.found.update(new)
        self._pending += new

    def _list_below(self, folder: str) -> list[str]:
        return [name for name in self.files if not folder or name.startswith(f"{folder}/")]

    def _read(self, name: str) -> str:
        """Return the text of a file that can be work, and otherwise an empty string."""
        is_notebook = ".ipynb" in name
        is_text = name.lower().endswith(TEXT_SUFFIXES) or not PurePosixPath(name).suffix
        if is_notebook or is_text:
            with suppress(OSError):
                path = self.files[name]
                if path.stat().st_size <= (MAX_NOTEBOOK_BYTES if is_notebook else MAX_TEXT_BYTES):
                    return manifests.decode_text(path.read_bytes())
        return ""

    def _is_work(self, name: str) -> bool:
        file = posixpath.basename(name)
        if inner_folders.is_progress_name(name) or file in self.record_names:
            return True
        text = self._read(name)
        if (code := _read_cells(name, text)) is not None:
            return "kubelab" in code or MIME_TYPE in text
        if name.endswith(".py"):
            return bool(IMPORTS_KUBELAB.search(text))
        if name.endswith(YAML_SUFFIXES):
            return bool(PACK_ITEM.search(text))
        rest, links = WORK_LINK.subn("", text)
        return bool(links) and len(rest) < MAX_TEXT_BESIDE_LINKS

    def _follow_names(self) -> None:
        """Add the files that the new ones refer to, and collect what answers are recognized by."""
        while self._pending:
            name = self._pending.pop()
            if inner_folders.is_progress_name(name) or name.endswith(unrestored.FILE):
                continue
            text = self._read(name)
            cells = _read_cells(name, text)
            code = text if cells is None else cells
            self.words.update(WORD.findall(text.replace("\\n", " ")))
            self.definitions.update(DEFINITION.findall(code))
            self.items.update(ITEM_ID.findall(code))
            if name.endswith(YAML_SUFFIXES) and PACK_ITEM.search(text):
                self.items.add(PurePosixPath(name).stem)
            elif name.endswith(PACK_HEADS):
                self.items.update(EXERCISE_ID.findall(text))
            elif cells is None and not name.endswith((".py", *APP_HEADS)):
                continue  # A manifest or a note refers to no file.
            named = [
                file
                for path in _list_paths(code)
                for start in dict.fromkeys((posixpath.dirname(name), ""))
                for file in self._resolve(posixpath.normpath(posixpath.join(start, path)))
            ]
            self.named.update(named)
            self._add(named)

    def _resolve(self, path: str) -> list[str]:
        """Return the files that code uses when it names a path."""
        if path in self.files:
            return [path]
        heads = [name for one in APP_HEADS if (name := f"{path}/{one}") in self.files]
        if path == ".":
            return [one for one in APP_HEADS if one in self.files]
        if heads:
            return self._list_below(path)
        return [name for name in self.by_folder.get(path, ()) if self._list_objects(name)]

    def _list_answers(self) -> Iterator[str]:
        """Yield the manifests and scripts that answer an item."""
        places = {""} | {posixpath.dirname(one) for one in self.found if one.endswith(".ipynb")}
        words = {word.casefold().removesuffix("s") for word in self.words}
        for folder, names in self.by_folder.items():
            if folder not in places and posixpath.dirname(folder) not in places:
                for name in (one for one in names if one not in self.found):
                    items = self._match_own_items(name)
                    if items and self._is_distant_answer(items, self._list_objects(name)):
                        yield name
                continue
            for name in (one for one in names if one not in self.found):
                path = PurePosixPath(name)
                items = [item for item in self.items if is_named_after(name, item)]
                is_numbered = bool(NUMBERED_EXERCISE.search(path.stem))
                if path.suffix == ".py":
                    # A script that solves a shipped task imports kubelab, so it is work already.
                    is_named = is_numbered or not self._shipped_items.issuperset(items)
                    if is_named or self._is_answering_script(name):
                        yield name
                elif objects := self._list_objects(name):
                    is_named = is_numbered or any(not _is_kind(one, objects) for one in items)
                    if is_named or self._may_answer(objects, words, is_beside=folder in places):
                        yield name

    def is_doubtful(self, name: str) -> bool:
        """Check whether a file that `find` has left out may be an answer after all."""
        items = self._match_own_items(name)
        objects = self._list_objects(name) if items else []
        is_named = any(not _is_kind(item, objects) for item in items)
        return bool(objects) and (is_named or self._has_known_name(objects))

    def _match_own_items(self, *names: str) -> list[str]:
        items = sorted(self._own_items)
        return [item for item in items if any(is_named_after(one, item) for one in names)]

    def _has_known_name(self, objects: list[tuple[str, str]]) -> bool:
        return any(name in self.words for _, name in objects)

    def _is_distant_answer(self, items: list[str], objects: list[tuple[str, str]]) -> bool:
        """Check whether a manifest with the name of some items is an answer without credentials."""
        has_other_secret = any(kind == "Secret" and one not in self.words for kind, one in objects)
        is_kubeconfig = any(kind == "Config" for kind, _ in objects)
        if not objects or has_other_secret or is_kubeconfig:
            return False
        items = [item for item in items if not _is_kind(item, objects)]
        if self._has_known_name(objects):
            return bool(items)
        # The statement of a teacher's task may be elsewhere, so a name such as `one-more` must do.
        return any(COMPOUND_NAME.search(one) and one not in self._shipped_items for one in items)

    def _search_archive(self, name: str) -> None:
        """Take an archive that has nothing but answers, or else only the answers in it."""
        contents = self._read_archive(name)
        members = {one: data for one, data in contents.items() if not MACOS_FILE.search(one)}
        # A pack has the teacher's solutions, and a work file has work that was handed in before.
        records = (*self.record_names, progress.FILE, TASK_MARKER)
        if any(posixpath.basename(member) in records for member in members):
            return
        texts = {
            member: manifests.decode_text(data)
            for member, data in members.items()
            if member.lower().endswith(TEXT_SUFFIXES)
        }
        if any(map(PACK_ITEM.search, texts.values())):
            return
        answers = [
            member
            for member, text in texts.items()
            if not any(part.startswith(".") for part in member.split("/"))
            if (items := self._match_own_items(member, name))
            if self._is_distant_answer(items, _parse_objects(member, text))
        ]
        if answers and len(answers) == len(members):
            self.found.add(name)
            return
        for member in answers:
            if is_plain_name(path := f"{name}-answers/{member}"):
                self.unpacked[path] = members[member]

    def _read_archive(self, name: str) -> dict[str, bytes]:
        path = self.files[name]
        with suppress(OSError, DownloadError):
            if self._own_items and path.stat().st_size <= MAX_TEXT_BYTES:
                return archives.read_files(name, path.read_bytes(), "archive", ARCHIVE_LIMITS)
        return {}

    def _is_answering_script(self, name: str) -> bool:
        """Check whether a script defines what the work does, or checks one of its items."""
        code = self._read(name)
        ids = ITEM_ID.findall(code)
        has_item = any(one in self.items or NUMBERED_EXERCISE.search(one) for one in ids)
        return has_item or not self.definitions.isdisjoint(DEFINITION.findall(code))

    def _may_answer(self, objects: list[tuple[str, str]], words: set[str], is_beside: bool) -> bool:
        """Check whether a manifest could earn a mark. `words` are the work's, normalized.

        The grader tries every manifest, and a task may leave the names of objects to the student.
        """
        is_known = self._has_known_name(objects)
        if any(kind == "Secret" and name not in self.words for kind, name in objects):
            # A real Secret must not leak, so this takes more evidence.
            return is_known and "secret" in words
        # A kubeconfig is no answer, and the kind of an unreadable manifest is unknown.
        kinds = {kind for kind, _ in objects} - {*DATA_KINDS, "Config", ""}
        # A text may call a ResourceQuota a quota.
        spellings = {one for kind in kinds for one in (kind, *re.findall(r"[A-Z][a-z]+$", kind))}
        is_mentioned = any(one.casefold().removesuffix("s") in words for one in spellings)
        return is_known or is_mentioned or (is_beside and bool(kinds))

    def _read_built_in_items(self) -> None:
        """Learn the statements of the shipped tasks, which a terminal leaves in no notebook."""
        for root in (packs.BUILT_IN_PACKS, course.CORE_FOLDER):
            for path in root.glob("*/*.yaml"):
                if (item := f"{path.parent.name}/{path.stem}") in self.items:
                    self._shipped_items.add(item)
                    self.words.update(WORD.findall(path.read_text(encoding="utf-8")))
                elif root == packs.BUILT_IN_PACKS and "-" in path.stem:
                    # A task can be answered without opening it, but `app.yaml` could be anything.
                    self.items.add(path.stem)
                    self._shipped_items.add(path.stem)

    def _list_objects(self, name: str) -> list[tuple[str, str]]:
        """Return the kind and the name of each object in a manifest."""
        return [] if name.endswith(".ipynb") else _parse_objects(name, self._read(name))


def _is_kind(item: str, objects: list[tuple[str, str]]) -> bool:
    """Check whether an item's name only says what a manifest holds, as `deploy` or `secret` do."""
    word = re.sub(r"[\W_]", "", item.rpartition("/")[2]).casefold().removesuffix("s")
    return any(kind.casefold().startswith(word) for kind, _ in objects)


def _parse_objects(name: str, text: str) -> list[tuple[str, str]]:
    if name.endswith((".py", ".ipynb")) or "apiVersion" not in text:
        return []
    try:
        documents = [one for one in manifests.iter_documents(text) if isinstance(one, dict)]
    except manifests.ManifestError:
        # The grader tells the student why it cannot read an answer.
        kind = "Secret" if "Secret" in text else ""
        return [(kind, one) for one in re.findall(r"\bname: *([\w-]+)", text)[:1] or [""]]
    objects = [item for one in documents for item in _list_items(one)]
    pairs = ((get(one, "kind"), get(one, "metadata", "name")) for one in objects)
    return [(str(kind or ""), str(name or "")) for kind, name in pairs]


def _list_items(document: dict[str, object]) -> list[object]:
    items = document.get("items")
    return items if isinstance(items, list) else [document]


def _read_cells(name: str, text: str) -> str | None:
    """Return the code of a notebook, all the text of a damaged one, or None for another file."""
    if ".ipynb" not in name and not ('"cells"' in text and '"nbformat"' in text):
        return None
    try:
        cells = json.loads(text)["cells"]
        return "\n".join("".join(one["source"]) for one in cells if one["cell_type"] == "code")
    except (ValueError, LookupError, TypeError, RecursionError):
        return text


def _list_paths(code: str) -> set[str]:
    """Return the paths that some code may use, including those of the modules that it imports."""
    paths = {one for one in PATH.findall(code) if "." in one or "/" in one}
    paths.update(one for pattern in ARGUMENTS for one in re.findall(pattern, code))
    # A task can be inside an archive, as in `week3.zip/one-more`.
    paths |= {one.partition(".zip/")[0] + ".zip" for one in paths if ".zip/" in one}
    for package, names in IMPORT.findall(code):
        for module in (package, *(f"{package}.{one}" for one in re.findall(r"[\w.]+", names))):
            path = module.strip(".").replace(".", "/")
            paths.update((f"{path}.py", path) if path else ())
    return {one.replace("\\", "/") for one in paths}
