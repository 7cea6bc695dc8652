"""Parse and validate the item files of a pack.

Errors are reported with their file and line. Throughout an item and the pack's files, `$name` is
replaced with a value that the seed picks from `vary`. Any other `$…` is left unchanged.

See also: `docs/reference/packs.md`.
"""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator
from functools import lru_cache
from pathlib import Path
from typing import Any

from kubelab.addons.ingress import gateway, nginx
from kubelab.learn.packs.items import (
    INCIDENT,
    KINDS,
    LETTERS,
    QUESTION,
    TASK,
    TERMINAL,
    Check,
    InitialCluster,
    Item,
    Option,
)
from kubelab.learn.packs.loading import paths, probes, scripts, source
from kubelab.learn.packs.loading.evidence import parse_evidence
from kubelab.learn.packs.loading.fields import Fields
from kubelab.learn.packs.loading.source import LocatedList, LocatedMapping, PackError, Scalar
from kubelab.node.runtime import images
from kubelab.node.runtime.custom_images import description, store
from kubelab.node.runtime.custom_images.image import ImageError
from kubelab.sim.rng import Rng

ALL = ("kind", "title", "domain", "minutes", "vary", "start", "notebooks", "files")
SOLVED = ("text", "checks", "hints", "solution", "alternatives", "cheats")
FIELDS = {
    TASK: (*ALL, *SOLVED, "allow", "manifests", "solution_files", "continues", "view"),
    INCIDENT: (*ALL, *SOLVED, "break", "since"),
    QUESTION: (*ALL, "ask", "then", "options", "view", "subject", "try", "evidence", "conclusion"),
}
# The views that can tell a question's story, and the fields of `subject` that each one needs.
VIEWS = {
    "map": (),
    "api_server": (),
    "controllers": (),
    "scheduler": ("pod",),
    "etcd": ("prefix",),
    "raft": (),
    "dns": ("pod", "name"),
    "node": ("pod",),
    "request": ("pod", "url"),
    "traffic": (),
    TERMINAL: (),
}
# The `Cluster` arguments that an item may set. The others could escape the sandbox.
OPTIONS = (
    "apiservers",
    "control_plane",
    "controller_managers",
    "dns",
    "etcd",
    "ip_families",
    "runtime",
    "scheduler_config",
    "schedulers",
)
MAX_NODES = 100
MAX_IMAGES = 20
# The longest series of tasks that continue each other, and the most files in a solution.
MAX_PARTS = MAX_SOLUTION_FILES = 20
# How many characters the values of `vary` may add to one file.
MAX_GROWTH = 200_000
# Built-in manifests that `start.apply` accepts by name.
INSTALLS = {
    "ingress-nginx": nginx.MANIFEST,
    "nginx-gateway": gateway.MANIFEST,
    "demo-shop": store.SHOP_MANIFEST,
}
_NAME = re.compile(r"\$(?:\{(\w+)\}|(\w+))")


def substitute_variables(text: str, names: dict[str, str]) -> str:
    """Replace each `$name` with its value. Raises PackError if the text would grow too much."""
    _check_growth([text], names, "vary")
    return _NAME.sub(lambda found: names.get(found[1] or found[2], found[0]), text)


def _check_growth(texts: Iterable[str], names: dict[str, str], file: str) -> None:
    references = (match[1] or match[2] for text in texts for match in _NAME.finditer(text))
    if sum(len(names.get(name, "")) for name in references) > MAX_GROWTH:
        raise PackError(file, 0, f"`vary` may add at most {MAX_GROWTH:,} characters to a file")


def _iter_strings(value: object) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, (dict, list)):
        for child in (*value, *value.values()) if isinstance(value, dict) else value:
            yield from _iter_strings(child)


def fill_nested(value: Any, names: dict[str, str]) -> Any:
    """Substitute variables throughout a value, preserving line numbers."""
    if isinstance(value, Scalar):
        return value.with_text(substitute_variables(value, names))
    filled: Any = value
    if isinstance(value, LocatedMapping):
        filled = LocatedMapping(
            {fill_nested(key, names): fill_nested(one, names) for key, one in value.items()}
        )
        filled.line = value.line
    elif isinstance(value, LocatedList):
        filled = LocatedList(fill_nested(one, names) for one in value)
        filled.line = value.line
    return filled


def _count_nodes(manifests: list[Any]) -> int:
    """Count Node manifests, including those nested in a List."""
    nested = (one.get("items") if isinstance(one, dict) else None for one in manifests)
    return sum(_count_nodes(items) if isinstance(items, list) else 1 for items in nested)


@lru_cache(maxsize=256)
def _load_yaml(path: Path, changed: float) -> Any:
    return source.parse_source(source.read_pack_file(path), path.name)


def parse_item(path: Path, id: str, seed: int = 0, names: dict[str, str] | None = None) -> Item:
    """Parse an item file, choosing its variables by seed. Raises PackError if it is invalid."""
    return _ItemParser(path, _load_tree(path), id, seed, names or {}).parse_item()


def _load_tree(path: Path) -> LocatedMapping:
    try:
        tree = _load_yaml(path, path.stat().st_mtime)
    except OSError as error:
        raise PackError(path.name, 0, f"cannot be read: {error.strerror}") from None
    if not isinstance(tree, LocatedMapping):
        raise PackError(
            path.name, 1, "an item must be a YAML mapping with fields such as `kind: Task`"
        )
    return tree


class _ItemParser:
    """The parser for one item."""

    def __init__(
        self,
        path: Path,
        tree: LocatedMapping,
        id: str,
        seed: int,
        names: dict[str, str],
        depth: int = 1,
    ) -> None:
        self.path, self.id = path, id
        kind = tree.get("kind")
        if kind not in KINDS:
            given = "is missing" if kind is None else f"cannot be `{kind}`"
            near = scripts.suggest(str(kind or ""), list(KINDS))
            raise PackError(path.name, getattr(kind, "line", 1), f"`kind` {given}{near}")
        self.kind = str(kind)
        self.previous = self._parse_previous(tree, seed, depth)
        inherited = self.previous.names if self.previous else {}
        self.names = inherited | self._choose_variables(tree, seed) | names
        rest = LocatedMapping({key: value for key, value in tree.items() if key != "vary"})
        rest.line = tree.line
        _check_growth(_iter_strings(rest), self.names, path.name)
        what = f"{'an' if kind == INCIDENT else 'a'} {kind}"
        self.fields = Fields(path.name, fill_nested(rest, self.names), FIELDS[self.kind], what)

    def _parse_previous(self, tree: LocatedMapping, seed: int, depth: int) -> Item | None:
        """Parse the task that this one continues."""
        if self.kind != TASK or "continues" not in tree:
            return None
        fields = Fields(self.path.name, tree, FIELDS[TASK], "a Task")
        name = fields.get_string("continues")
        if depth >= MAX_PARTS:
            problem = f"`continues` forms a circle, or a series of more than {MAX_PARTS} tasks"
            raise fields.build_error("continues", problem)
        path = self.resolve_file(name.with_text(name + self.path.suffix))
        other = f"{self.id.rpartition('/')[0]}/{name}"
        previous = _ItemParser(path, _load_tree(path), other, seed, {}, depth + 1).parse_item()
        if "/" in name or previous.manifests != fields.get_string("manifests"):
            problem = "`continues` must name a task of this pack that has the same `manifests`"
            raise fields.build_error("continues", problem)
        return previous

    def _parse_solution_files(self) -> dict[str, str]:
        """Return the solution's manifests, by their path in the learner's terminal."""
        fields = self.fields
        table = fields.table.get("solution_files")
        if table is None and "manifests" not in fields.table:
            return {}
        folder = fields.get_string("manifests")
        if "solution_files" not in fields.table:
            # A handout leaves them out.
            table = LocatedMapping()
        elif not isinstance(table, LocatedMapping) or not 0 < len(table) <= MAX_SOLUTION_FILES:
            problem = f"`solution_files` must map 1 to {MAX_SOLUTION_FILES} names to pack files"
            raise fields.build_error("solution_files", problem)
        for name in (folder, *table):
            if not re.fullmatch(r"\w[\w.-]{0,99}", name):
                problem = f"`{name}` must be a name of letters, digits, dots and hyphens"
                raise PackError(self.path.name, name.line, problem)
        sources = Fields(self.path.name, table, tuple(table), "`solution_files`")
        files = {}
        for name in sorted(table):
            text = source.read_pack_file(self.resolve_file(sources.get_string(name)))
            files[f"{folder}/{name}"] = substitute_variables(text, self.names)
        return files

    def _choose_variables(self, tree: LocatedMapping, seed: int) -> dict[str, str]:
        """Choose a value for each variable in `vary`."""
        given = tree.get("vary", LocatedMapping())
        names = given if isinstance(given, LocatedMapping) else LocatedMapping()
        fields = Fields(self.path.name, given, tuple(names) or ("app",), "`vary`")
        # An item varies in the same way wherever it has the same ID.
        stem = paths.compose_name(self.path.stem)
        chance = Rng(seed, f"practice/{stem if self.id.endswith(stem) else self.path.stem}")
        return {str(key): str(chance.choice(self._parse_words(fields, key))) for key in names}

    def _parse_words(self, fields: Fields, key: str) -> list[Scalar]:
        words = fields.get_strings(key)
        if not words or not key.isidentifier():
            raise fields.build_error(
                key, f"`{key}` in `vary` must be an identifier with a non-empty list of values"
            )
        return words

    def parse_item(self) -> Item:
        """Parse the whole item."""
        fields = self.fields
        question = self.kind == QUESTION
        view, subject = self._parse_view()
        item = Item(
            id=self.id,
            kind=self.kind,
            folder=self.path.parent,
            names=self.names,
            title=str(fields.get_string("title")).strip(),
            domain=str(fields.get_string("domain", "")),
            minutes=fields.get_int("minutes", 2 if question else 6, most=600),
            text=self._read_text_or_file("ask" if question else "text"),
            start=self._start(),
            broken=fields.get_script("then" if question else "break"),
            since=fields.get_script("since"),
            checks=() if question else tuple(map(self._parse_check, fields.get_list("checks"))),
            options=self._parse_options() if question else (),
            hints=tuple(str(hint).strip() for hint in fields.get_strings("hints")),
            solution=fields.get_script("solution"),
            alternatives=tuple(
                scripts.parse(one, self.path.name) for one in fields.get_strings("alternatives")
            ),
            cheats=tuple(
                scripts.parse(one, self.path.name) for one in fields.get_strings("cheats")
            ),
            files=self._parse_files(),
            allowed=self._parse_allowed(),
            manifests=str(fields.get_string("manifests", "")),
            solution_files=self._parse_solution_files(),
            previous=self.previous,
            notebooks=tuple(map(str, fields.get_strings("notebooks"))),
            view=view,
            subject=subject,
            suggestion=str(fields.get_string("try", "")).strip(),
            evidence=parse_evidence(fields),
            conclusion=" ".join(fields.get_string("conclusion", "").split()),
        )
        if self.kind == INCIDENT and not item.broken.steps:
            raise fields.build_error(
                "break", "an Incident needs a `break` script that causes the problem"
            )
        return item

    def _parse_view(self) -> tuple[str, dict[str, str]]:
        if self.kind == TASK and "view" in self.fields.table:
            return self._parse_task_view(), {}
        view = str(self.fields.get_string("view", "map"))
        if view not in VIEWS:
            near = scripts.suggest(view, list(VIEWS))
            raise self.fields.build_error("view", f"`view` cannot be `{view}`{near}")
        if "subject" not in self.fields.table:
            return view, {}
        if not VIEWS[view]:
            raise self.fields.build_error("subject", f"the view `{view}` takes no `subject`")
        fields = Fields(self.path.name, self.fields.table["subject"], VIEWS[view], "`subject`")
        subject = {name: str(fields.get_string(name)) for name in VIEWS[view]}
        if "/" not in subject.get("pod", "/"):
            subject["pod"] = f"default/{subject['pod']}"
        return view, subject

    def _parse_task_view(self) -> str:
        view = self.fields.get_string("view")
        if view != TERMINAL:
            problem = f"the `view` of a Task can only be `{TERMINAL}`, got `{view}`"
            raise self.fields.build_error("view", problem)
        if "manifests" in self.fields.table:
            problem = f"a Task with `manifests` needs the workbench, so remove `view: {TERMINAL}`"
            raise self.fields.build_error("view", problem)
        return TERMINAL

    def _parse_allowed(self) -> tuple[str, ...]:
        words, known = self.fields.get_strings("allow"), [*scripts.VERBS, "etcdctl"]
        for word in words:
            if word not in known:
                problem = f"`{word}` is not a command to allow{scripts.suggest(word, known)}"
                raise PackError(self.path.name, word.line, problem)
        return tuple(map(str, words))

    def _read_text_or_file(self, key: str) -> str:
        """Return a text field, which may instead name a Markdown file."""
        text = self.fields.get_string(key)
        if text.endswith(".md") and len(text.split()) == 1:
            return substitute_variables(
                source.read_pack_file(self.resolve_file(text)), self.names
            ).strip()
        return text.strip()

    def resolve_file(self, name: Scalar) -> Path:
        """Resolve a path in the pack. Raises PackError if it is missing or outside the pack."""
        folder = self.path.parent.resolve()
        try:
            place = paths.resolve_inside(folder, name)
        except paths.UnsafePathError as error:
            raise PackError(self.path.name, name.line, str(error)) from None
        if not os.path.exists(place):
            near = scripts.suggest(name, sorted(one.name for one in folder.iterdir()))
            raise PackError(self.path.name, name.line, f"there is no file `{name}`{near}")
        return place

    def _parse_files(self) -> tuple[str, ...]:
        """Return the names under `files`, after checking everything that they contain."""
        names = self.fields.get_strings("files")
        for name in names:
            self.resolve_file(name)
        try:
            list(paths.walk(self.path.parent, list(map(str, names))))
        except (paths.UnsafePathError, OSError) as error:
            raise self.fields.build_error("files", str(error)) from None
        return tuple(map(str, names))

    def _start(self) -> InitialCluster:
        table = self.fields.table.get("start")
        if table is None:
            return InitialCluster()
        fields = Fields(
            self.path.name, table, ("nodes", "with", "images", "apply", "do"), "`start`"
        )
        nodes = table.get("nodes")
        many = (
            source.to_python(nodes)
            if isinstance(nodes, LocatedList)
            else fields.get_int("nodes", 3, 0, MAX_NODES)
        )
        if isinstance(many, list) and _count_nodes(many) > MAX_NODES:
            raise fields.build_error("nodes", f"`nodes` is limited to {MAX_NODES} nodes")
        more = Fields(self.path.name, table.get("with", LocatedMapping()), OPTIONS, "`with`")
        configuration = more.table.get("scheduler_config", more.table)
        if not isinstance(configuration, LocatedMapping):
            raise more.build_error(
                "scheduler_config",
                "`scheduler_config` must be an inline KubeSchedulerConfiguration",
            )
        given = tuple(fields.get_strings("apply"))
        for one in given:
            if "\n" not in one and ": " not in one and one not in INSTALLS:
                self.resolve_file(one)
        return InitialCluster(
            many,
            source.to_python(more.table),
            given,
            fields.get_script("do"),
            self._parse_images(fields),
        )

    def _parse_images(self, start: Fields) -> dict[str, str]:
        """Return the description of each image, which is a file of the pack or a block of text."""
        table = start.table.get("images", LocatedMapping())
        if not isinstance(table, LocatedMapping) or len(table) > MAX_IMAGES:
            raise start.build_error(
                "images", f"`images` must map at most {MAX_IMAGES} names to descriptions"
            )
        descriptions = {}
        for name, value in table.items():
            if not isinstance(value, Scalar):
                raise PackError(
                    self.path.name, name.line, "a description must be a file name or a `|` block"
                )
            is_inline = "\n" in value or ": " in value
            text = (
                value
                if is_inline
                else substitute_variables(
                    source.read_pack_file(self.resolve_file(value)), self.names
                )
            )
            try:
                images.parse(name)
                description.parse(text, value)
            except images.InvalidName as error:
                raise PackError(self.path.name, name.line, f"`{name}`: {error}") from None
            except ImageError as error:
                if is_inline:
                    line = value.get_file_line(max(error.line - 1, 0))
                    raise PackError(self.path.name, line, error.text) from None
                raise PackError(value, error.line, error.text) from None
            # The final newline makes sure that the text is never taken for a path.
            descriptions[str(name)] = f"{text}\n" if not text.endswith("\n") else str(text)
        return descriptions

    def _parse_check(self, table: Any) -> Check:
        known = ("that", "story", "report", "each", "hint", *probes.FIELDS)
        fields = Fields(self.path.name, table, known, "a check")
        return self._build_check(fields, str(fields.get_string("that")).strip())

    def _build_check(self, fields: Fields, that: str) -> Check:
        spec = probes.parse_check(fields)
        if spec.kind == "result" and spec.what > len(self.fields.get_script("then").steps):
            raise fields.build_error("result", f"`then` has no command number {spec.what}")
        if spec.kind == "shows" and all(map(str.isdecimal, self.fields.get_strings("evidence"))):
            raise fields.build_error("shows", "`shows` needs a command in a Question's `evidence`")
        if spec.kind == "rebuild" and spec.what != self.fields.get_string("manifests", ""):
            raise fields.build_error("rebuild", "`rebuild` must name the folder in `manifests`")
        if "story" in fields.table and all(s.is_wait for s in fields.get_script("after").steps):
            raise fields.build_error("story", "`story` needs an `after` script that does something")
        return Check(
            that,
            spec,
            fields.get_script("after"),
            fields.get_seconds("for", 0),
            fields.get_int("points", 1, most=1000),
            str(fields.get_string("story", "")),
            probes.parse_reports(fields),
            probes.parse_each(fields),
            hint=str(fields.get_string("hint", "")).strip(),
        )

    def _parse_options(self) -> tuple[Option, ...]:
        rows = self.fields.get_list("options")
        if not 2 <= len(rows) <= len(LETTERS):
            raise self.fields.build_error(
                "options", f"a Question needs 2 to {len(LETTERS)} options"
            )
        return tuple(map(self._parse_option, rows))

    def _parse_option(self, table: Any) -> Option:
        fields = Fields(self.path.name, table, ("say", "when", "because"), "an option")
        option_text = str(fields.get_string("say")).strip()
        when = Fields(self.path.name, table.get("when"), probes.FIELDS, "`when`")
        return Option(
            option_text,
            self._build_check(when, option_text),
            str(fields.get_string("because", "")).strip(),
        )
