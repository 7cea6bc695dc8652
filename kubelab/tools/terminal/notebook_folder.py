"""Copy the files that a typed command names from the notebook's folder into the terminal.

The folder appears as the home directory. `FolderReader` only reads it, before the command runs. Its
result is recorded and passed to `store_copies`, so a replay needs nothing but the record.

In an `%%experiment` cell, kubectl can also name files that must not be recorded, such as hidden
ones. `LoanReader` reads those, and `lend_files` provides them for one command.

See also: `docs/reference/terminal.md`.
"""

from __future__ import annotations

import os
import posixpath
import re
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager, suppress
from fnmatch import fnmatchcase
from pathlib import Path

from kubelab.api.credentials import private_files
from kubelab.api.formats import manifests
from kubelab.api.formats.manifests import decode_file
from kubelab.api.links import is_url
from kubelab.node.runtime.filesystem.disk import normalize_path
from kubelab.node.runtime.filesystem.files import DiskFull
from kubelab.sim.host.storage import holds_task_files
from kubelab.tools.terminal import command_text as uses
from kubelab.tools.terminal.computer import HOME, Computer
from kubelab.tools.terminal.downloads import Downloader
from kubelab.tools.terminal.files import TerminalFiles
from kubelab.tools.terminal.remarks import Remarks

# The limits of one input: the size of its files, and the number of paths that are examined.
MAX_BYTES, MAX_PATHS = 1_000_000, 2_000
MAX_LISTED = 3
MANIFEST_SUFFIXES = (".yaml", ".yml", ".json")
KUSTOMIZATIONS = ("kustomization.yaml", "kustomization.yml", "Kustomization")
# The fields of a kustomization whose values are paths.
PATH_FIELDS = (
    *("resources", "bases", "components", "crds", "configurations", "generators", "transformers"),
    *("patches", "patchesStrategicMerge", "path", "files", "env", "envs"),
)
WORK_SUFFIXES = (".ipynb", ".kubelab", "kubelab-progress.json", ".unrestored.json", "my-work.zip")
BUILD_ADVICE = "To build from the real folder, use `c.build_image` in a cell."
OUTSIDE = "is outside the notebook's folder. Move it there"
NOT_PLAIN = "is not a relative path with forward slashes, such as manifests/web.yaml"
HIDDEN = "is a hidden path"
KEY = "holds a private key or a login, and you will hand in what a task reads"
TOO_LARGE = "is over the limit of {} MB for the files of one command"
TOO_MANY = f"is over the limit of {MAX_PATHS:,} files and folders for one command"

# The text of each file by its relative path, or None to remove its copy. A folder ends in a slash.
# A downloaded manifest has its URL in place of a path.
Copies = Mapping[str, str | None]
# Checks whether a file, given by its name and text, has a key from outside a task.
KeyCheck = Callable[[str, str], bool]


class RefusedPathError(Exception):
    """Raised with a path that must not be copied, and the reason."""


class FolderReader:
    """Works out the `copies` that the commands of one input need, and in a cell their `loans`.

    A task passes `is_refused`, because its copies become part of a hand-in. A command that needs
    such a file raises RefusedKeyError.
    """

    max_bytes = MAX_BYTES

    def __init__(
        self,
        computer: Computer,
        folder: Path,
        *,
        in_cell: bool = False,
        is_refused: KeyCheck | None = None,
    ) -> None:
        self.computer, self.files = computer, computer.process.files
        self.root = Path(os.path.realpath(folder))
        self.copies: dict[str, str | None] = {}
        self.loans: dict[str, str] = {}
        self._in_cell, self._is_refused = in_cell, is_refused
        self._downloader = None if in_cell else Downloader(computer, self.copies)
        disabled = [
            name for name in uses.STAND_INS if in_cell or name in computer.disabled_commands
        ]
        self._paths = uses.PathReader(computer.shell.variable, computer.shell.aliases, disabled)
        self._directory = computer.shell.directory
        self._written: set[str] = set()
        self._sizes: dict[str, int] = {}
        self._visited: set[tuple[str, str]] = set()
        self._remarks = Remarks()

    def read_command(self, command: str) -> Remarks:
        """Add the files that a command names, and return what to tell the user about them."""
        remarks = self._remarks = Remarks()
        earlier = set(self.copies)
        outer_directories: list[str] = []
        lender = LoanReader(self.computer, self.root) if self._in_cell else None
        for word, use, is_for_kubectl in self._paths.iter_paths(command):
            if use == uses.URL:
                continue
            path = normalize_path(re.sub(r"^~(?=/|$)", HOME, word), self._directory)
            if use == uses.BEGIN_SUBSHELL:
                outer_directories.append(self._directory)
            elif use == uses.END_SUBSHELL and outer_directories:
                self._directory = outer_directories.pop()
            elif use == uses.WRITE:
                self._add_destination(path)
            elif word and path not in self._written and not path.startswith("/dev/"):
                self._add_path(word, path, use, lender if is_for_kubectl else None)
            if use == uses.ENTER:
                self._directory = path
        new = [name for name, text in self.copies.items() if text and name not in earlier]
        if new:
            remarks.notices.append(
                f"copied {_format_names(new, MAX_LISTED)} from the notebook's folder. "
                f"Work that you save or hand in includes {'them' if new[1:] else 'it'}."
            )
        if self._downloader is not None:
            remarks.notices += self._downloader.read_command(command)
        return remarks

    def _add_destination(self, path: str) -> None:
        """Provide the folder that a command writes into, but none of its files."""
        with suppress(RefusedPathError):
            real = self._locate(path)
            if os.path.isdir(real):
                self._add_copy(f"{path}/", "")
                return
            if os.path.isdir(real.parent):
                self._add_copy(f"{path.rpartition('/')[0]}/", "")
        self._written.add(path)

    def _add_path(self, word: str, path: str, use: str, lender: LoanReader | None) -> None:
        is_known = self.files.is_file(path) or self.files.is_directory(path)
        try:
            texts = self._read_or_borrow(word, path, use, lender)
        except RefusedPathError as error:
            culprit, reason = error.args
            is_error = culprit == path and reason in (OUTSIDE, HIDDEN, NOT_PLAIN)
            if reason == OUTSIDE and Path(path).is_relative_to(self.root):
                reason = NOT_PLAIN
            subject = "it" if culprit == path or reason in (TOO_LARGE, TOO_MANY) else culprit
            if reason == TOO_LARGE:
                reason = reason.format((lender or self).max_bytes // 10**6)
            remark = f"{word} was not copied, because {_get_name(subject)} {reason}."
            remark += f" {BUILD_ADVICE}" if use == uses.CONTEXT else ""
            # The command must not quietly use an earlier version.
            if self._remove_copies(path) or not is_error:
                self._remarks.notices.append(remark)
            elif not is_known:
                self._remarks.hints[word] = remark
            return
        if lender and use in (uses.DATA, uses.ARCHIVE, uses.MANIFESTS, uses.TREE):
            self._remarks.notices.extend(lender.explain_omissions(word, path, use))
        if texts is None:
            return
        if not (texts or is_known):
            self._remarks.hints[word] = f"there is no {word} in the notebook's folder."
        for name, text in texts.items():
            self._add_copy(name, text)
            if name.endswith(".sh"):
                self._explain_script(text)

    def _read_or_borrow(
        self, word: str, path: str, use: str, lender: LoanReader | None
    ) -> dict[str, str] | None:
        """Return the files to copy, or None if they became loans. Raises RefusedPathError."""
        try:
            return self.read_path(path, use)
        except RefusedPathError as error:
            if lender is None:
                raise
            texts = lender.read_path(path, use)
            # A path with backslashes was probably written for Windows.
            if not texts and NOT_PLAIN in error.args:
                raise
        if not texts:
            return {}
        self._remove_copies(path)
        for name, text in texts.items():
            if not (self._has_own_file(name) or _is_blocked(self.computer, name)):
                self.loans[_get_name(name)] = text
                self._remarks.notices.append(
                    f"read {word} from the notebook's folder for this command, and kept no copy."
                )
        return None

    def _explain_script(self, text: str) -> None:
        for word, use, _ in uses.PathReader(self.computer.shell.variable).iter_paths(text):
            path = normalize_path(word, self._directory)
            is_known = self.files.is_file(path) or self.files.names(path)
            if word and use not in (uses.WRITE, uses.URL) and not is_known:
                self._remarks.hints[word] = (
                    f"{word} was not copied, because only a script names it. "
                    "Paste the script's commands instead."
                )

    def _add_copy(self, path: str, text: str) -> None:
        name, own = _get_name(path), self.files.text(path)
        if path in self._written or _is_blocked(self.computer, path):
            return
        copied = self.computer.copied_files.get(path)
        is_unrecorded = path in self.computer.unrecorded_copies
        if path.endswith("/"):
            if is_unrecorded or not self.files.is_directory(path.rstrip("/")):
                self.copies[name] = ""
        elif copied is None and own not in (None, text):
            self._remarks.notices.append(
                f"used the terminal's own {name}. To use the one in the notebook's folder, "
                f"remove this one with `rm ~/{name}`."
            )
        elif own is None or copied != text or (is_unrecorded and own == text):
            self.copies[name] = text

    def _remove_copies(self, path: str, *, if_deleted: bool = False) -> bool:
        """Remove the unedited copies at or below a path, and return whether there are any."""
        names = [
            _get_name(copy)
            for copy, text in self.computer.copied_files.items()
            if f"{copy}/".startswith(f"{path}/") and not copy.endswith("/")
            if self.files.text(copy) == text and _is_in_home(path)
        ]
        for name in names:
            if not (if_deleted and os.path.exists(self.root / name)):
                self.copies[name] = None
        return bool(names)

    # The real folder.

    def read_path(self, path: str, use: str) -> dict[str, str]:
        """Return all that a command reads at a path or a pattern. Raises RefusedPathError."""
        sizes, self._visited = dict(self._sizes), set()
        try:
            matches = self._match(path)
            texts = {name: text for one in matches for name, text in self._iter_files(one, use)}
        except RefusedPathError:
            self._sizes = sizes
            raise
        # The notebook's folder may be Downloads, so `.` and `*` say little about what is wanted.
        is_unnamed = path in (HOME, f"{HOME}/*") and use != uses.KUSTOMIZATION
        if private := [name for name in texts if is_unnamed and self._is_private(name)]:
            rule = "" if self._is_refused else " Such a file is copied only if a command names it."
            self._remarks.notices.append(
                f"did not copy {_format_names(list(map(_get_name, private)), MAX_LISTED)}, which "
                f"may hold credentials.{rule}"
            )
        keys = [name for name, text in texts.items() if self._is_foreign_key(name, text)]
        for key in keys:
            # The terminal's own file of that name, such as a throwaway key, takes its place.
            if key not in private and not self._has_own_file(key):
                # Without the key, a command that reads a whole folder would still succeed.
                raise private_files.RefusedKeyError(
                    f"Nothing was run, because {_get_name(key)} {KEY}. "
                    + private_files.MAKE_THROWAWAY
                )
        omitted = {*private, *keys}
        return {name: text for name, text in texts.items() if name not in omitted}

    def _has_own_file(self, path: str) -> bool:
        is_own = self.files.text(path) not in (None, self.computer.copied_files.get(path))
        return is_own or path in self._written

    def _is_private(self, path: str) -> bool:
        if path.endswith("/") or path in self.computer.copied_files:
            return False
        return private_files.is_suspect(path) or self._is_key(path)

    def _is_key(self, path: str) -> bool:
        if path.endswith("/"):
            return False
        real = self._locate(path)
        # A link can give a key another name.
        return private_files.has_key_name(path) or private_files.is_key(real.name, real)

    def _is_foreign_key(self, path: str, text: str) -> bool:
        if self._is_refused is None or not self._is_key(path):
            return False
        return any(self._is_refused(name, text) for name in (path, self._locate(path).name))

    def _locate(self, path: str) -> Path:
        """Return the real place of one of the terminal's paths. Raises RefusedPathError."""
        # Backslashes and colons separate folders, drives and streams on Windows.
        if re.search(r"[\\:\x00\ud800-\udfff]", path):
            raise RefusedPathError(path, NOT_PLAIN)
        if not _is_in_home(path):
            raise RefusedPathError(path, OUTSIDE)
        if "/." in path:
            raise RefusedPathError(path, HIDDEN)
        real = self._resolve(path)
        if is_hidden(self.root, path):
            raise RefusedPathError(path, HIDDEN)
        return real

    def _resolve(self, path: str) -> Path:
        real = Path(os.path.realpath(self.root / posixpath.relpath(path, HOME)))
        # A second pass changes the result only if the first one stopped at a loop of links.
        if not real.is_relative_to(self.root) or os.path.realpath(real) != str(real):
            raise RefusedPathError(path, OUTSIDE)
        return real

    def _list_folder(self, path: str) -> list[str]:
        folder = self._locate(path)
        try:
            names = sorted(os.listdir(folder))
        except OSError:
            return []
        # `kubectl apply -R -f .` must not apply other tasks' files, or earlier versions.
        names = [name for name in names if not holds_task_files(folder / name)]
        return [f"{path}/{name}" for name in names if not name.startswith(".")]

    def _match(self, pattern: str) -> list[str]:
        """Return the paths that a pattern such as `*.yaml` matches, or a plain path itself."""
        if os.path.exists(self._locate(pattern)) or not re.search(r"[*?[]", pattern):
            return [pattern]
        paths = [HOME]
        for part in _get_name(pattern).split("/"):
            for folder in paths:
                self._remove_copies(folder, if_deleted=True)
            children = (child for folder in paths for child in self._list_folder(folder))
            paths = [child for child in children if fnmatchcase(child.rpartition("/")[2], part)]
            if len(paths) > MAX_PATHS:
                raise RefusedPathError(pattern, TOO_MANY)
        return paths

    def _iter_files(self, path: str, use: str) -> Iterator[tuple[str, str]]:
        """Yield the path and text of all that a command reads there. Raises RefusedPathError."""
        real = self._locate(path)
        if len(self._visited) > MAX_PATHS or len(self._sizes) > MAX_PATHS:
            raise RefusedPathError(path, TOO_MANY)
        if os.path.isfile(real):
            yield path, self._read(path)
        elif os.path.isdir(real) and (str(real), use) not in self._visited:
            self._visited.add((str(real), use))
            yield f"{path}/", ""
            yield from self._iter_folder(path, use)

    def _iter_folder(self, path: str, use: str) -> Iterator[tuple[str, str]]:
        if use == uses.LIST:
            self._announce_manifests(path)
        if use in (uses.LIST, uses.ENTER, uses.FILE):
            return
        self._remove_copies(path, if_deleted=True)
        if use == uses.CONTEXT:
            yield from self._iter_context(path)
            return
        for child in self._list_folder(path):
            if use == uses.KUSTOMIZATION:
                if child.rpartition("/")[2] in KUSTOMIZATIONS:
                    yield from self._iter_kustomization(child)
            elif os.path.isdir(self.root / posixpath.relpath(child, HOME)):
                if use in (uses.TREE, uses.ARCHIVE):
                    yield from self._iter_files(child, use)
            elif use in (uses.DATA, uses.ARCHIVE) or self._is_manifest(child):
                yield from self._iter_files(child, uses.FILE)

    def _iter_context(self, path: str) -> Iterator[tuple[str, str]]:
        """Yield what `.dockerignore` allows, except hidden files and the learner's coursework."""
        from kubelab.node.programs.custom.context import BuildContext

        folder = self._locate(path)
        try:
            names = [name[1:] for name in BuildContext(folder).paths]
        except (ValueError, OSError) as error:
            raise RefusedPathError(path, f"cannot be read ({error})") from None
        tasks = tuple(name for name in names if name[-1] == "/" and holds_task_files(folder / name))
        omitted = []
        for name in names:
            child = f"{path}/{name}"
            if name.endswith(("/", ".dockerignore")):
                continue
            if (
                name.startswith(tasks)
                or name.endswith(WORK_SUFFIXES)
                or is_hidden(self.root, child)
            ):
                omitted.append(name)
            else:
                yield from self._iter_files(child, uses.FILE)
        if omitted:
            self._remarks.notices.append(
                f"the build does not get {_format_names(omitted, MAX_LISTED)}, because hidden "
                f"files, notebooks and saved work are not copied. {BUILD_ADVICE}"
            )

    def _iter_kustomization(self, path: str) -> Iterator[tuple[str, str]]:
        for name, text in self._iter_files(path, uses.FILE):
            yield name, text
            # kubectl reports an invalid kustomization.
            with suppress(ValueError, RecursionError):
                for reference in _iter_references(manifests.load_documents(text)):
                    target = normalize_path(reference, path.rpartition("/")[0])
                    yield from self._iter_files(target, uses.KUSTOMIZATION)

    def _is_manifest(self, path: str) -> bool:
        """Tell a manifest from the other JSON beside a notebook, such as the progress file."""
        if not path.endswith(".json") or not os.path.isfile(self._locate(path)):
            return path.endswith(MANIFEST_SUFFIXES)
        return '"apiVersion"' in decode_file(self._read_bytes(path))

    def _read_bytes(self, path: str) -> bytes:
        try:
            with self._locate(path).open("rb") as file:
                return file.read(self.max_bytes + 1)
        except OSError as error:
            raise RefusedPathError(path, f"cannot be read ({error.strerror})") from None

    def _read(self, path: str) -> str:
        data = self._read_bytes(path)
        self._sizes[path] = len(data)
        if sum(self._sizes.values()) > self.max_bytes:
            raise RefusedPathError(path, TOO_LARGE)
        return decode_file(data)

    def _announce_manifests(self, path: str) -> None:
        """Complete the output of `ls`, which shows only what has been copied."""
        names, shown = [], self.files.names(path)
        for child in self._list_folder(path):
            name, is_folder = child.rpartition("/")[2], os.path.isdir(self.root / _get_name(child))
            if name not in shown and (is_folder or name.endswith((".yaml", ".yml"))):
                names.append(f"{name}/" if is_folder else name)
        if names:
            self._remarks.notices.append(
                f"the notebook's folder also has {_format_names(names, 10 * MAX_LISTED)}. "
                "A file is copied here when a command names it."
            )


class LoanReader(FolderReader):
    """Reads any file inside the folder that a command names, up to kubectl's own limit."""

    max_bytes = manifests.MAX_MANIFEST_BYTES

    def _locate(self, path: str) -> Path:
        has_separator = os.name == "nt" and re.search(r"[\\:]", path)
        if has_separator or re.search(r"[\x00\ud800-\udfff]", path):
            raise RefusedPathError(path, NOT_PLAIN)
        return self._resolve(path)

    def explain_omissions(self, word: str, path: str, use: str) -> list[str]:
        """Name the hidden files directly in a folder that the real kubectl would have read."""
        try:
            names = sorted(one.name for one in self._locate(path).glob(".*") if one.is_file())
        except (RefusedPathError, OSError):
            return []
        if use in (uses.MANIFESTS, uses.TREE):
            names = [name for name in names if name.endswith((".yaml", ".yml"))]
        if not names:
            return []
        return [
            f"naming the folder {word} does not include {_format_names(names, MAX_LISTED)}. "
            "A hidden file is read only if the command names it."
        ]


def is_hidden(folder: Path, name: str) -> bool:
    """Check whether a terminal's path is hidden, or links to a hidden file of the real folder."""
    path = posixpath.join(HOME, name)
    real = os.path.realpath(folder / posixpath.relpath(path, HOME))
    parts = Path(os.path.relpath(real, os.path.realpath(folder))).parts
    return "/." in path or any(part.startswith(".") for part in parts)


@contextmanager
def lend_files(computer: Computer, loans: Mapping[str, str]) -> Iterator[None]:
    """Put files into the terminal for the duration of a block, without any record of them."""
    own = computer.process.files.own
    texts = {posixpath.join(HOME, name): text for name, text in loans.items()}
    covered = {path: own[path] for path in texts if path in own}
    own.update(texts)
    try:
        yield
    finally:
        for path in texts:
            own.pop(path, None)
        own.update(covered)


def store_copies(computer: Computer, copies: object) -> None:
    """Put copies into the home directory. Raises ValueError if they are damaged or do not fit."""
    if not isinstance(copies, dict) or not all(isinstance(t, str | None) for t in copies.values()):
        raise ValueError("the copied files must be a dictionary of paths and texts")
    files = computer.process.files
    for name, text in copies.items():
        if is_url(name):
            computer.unrecorded_copies.pop(name, None)
            computer.copied_files.pop(name, None)
            if text is not None:
                computer.copied_files[name] = text
            continue
        path = f"{HOME}/{name}"
        if "/." in path or "//" in path or not name:
            raise ValueError(f"a copied file needs a plain relative path, got {name!r:.80}")
        computer.unrecorded_copies.pop(path, None)
        try:
            if text is None:
                files.remove(path)
                computer.copied_files.pop(path, None)
                continue
            folder, _, file = path.rpartition("/")
            if not files.is_directory(folder):
                files.make_directory(folder)
                computer.copied_files[f"{folder}/"] = ""
            if file:
                TerminalFiles(computer.shell).create_file(path, text)
                computer.copied_files[path] = text
        except (OSError, DiskFull) as error:
            raise ValueError(f"{name} cannot be copied into the terminal: {error}") from None


def _is_blocked(computer: Computer, path: str) -> bool:
    """Check whether the terminal has a file where a copy needs a folder, or the other way round."""
    files = computer.process.files
    parents = [path[: match.start()] for match in re.finditer("(?<=.)/", path)]
    return any(map(files.is_file, parents)) or (path[-1] != "/" and files.is_directory(path))


def _iter_references(value: object, field: str = "") -> Iterator[str]:
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from _iter_references(inner, key)
    elif isinstance(value, list):
        for inner in value:
            yield from _iter_references(inner, field)
    elif isinstance(value, str) and field in PATH_FIELDS and ":" not in value:
        yield value.rpartition("=")[2]


def _is_in_home(path: str) -> bool:
    return f"{path}/".startswith(f"{HOME}/")


def _get_name(path: str) -> str:
    return path.removeprefix(f"{HOME}/")


def _format_names(names: list[str], limit: int) -> str:
    return ", ".join(names[:limit]) + (f" and {len(names) - limit} more" if names[limit:] else "")
