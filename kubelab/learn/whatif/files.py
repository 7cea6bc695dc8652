"""The files that a question's commands name, and the comparison of a cell with its question."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from contextlib import suppress
from itertools import pairwise
from posixpath import basename, normpath

from kubelab.api.formats import manifests
from kubelab.learn.packs.items import Item, Script
from kubelab.learn.packs.loading import paths, source
from kubelab.learn.packs.loading.parser import substitute_variables
from kubelab.learn.whatif.cell_text import CellCommand, quote_step
from kubelab.tools.terminal.command_text import PathReader, split_flags, tokenize
from kubelab.tools.terminal.notebook_folder import MANIFEST_SUFFIXES, Copies


def read_files(path: str, item: Item) -> dict[str, str]:
    """Return the text of a file in an item's folder, or of each file in a subfolder, by path."""
    texts = {}
    # kubectl reports a missing or unreadable file when the command runs.
    with suppress(ValueError, OSError):
        for name, file in paths.walk(item.folder, [path]):
            if file.is_file():
                text = source.read_pack_file(file, manifests.MAX_MANIFEST_BYTES)
                texts[name] = substitute_variables(text, item.names)
    return texts


def read_script_files(script: Script, item: Item) -> dict[str, str]:
    """Return the text of every file that a script names, by path."""
    texts: dict[str, str] = {}
    for step in script.steps:
        for path in list_paths(step.shown):
            texts |= read_files(path, item)
    return texts


def list_paths(command: str) -> list[str]:
    return [one.path for one in PathReader(lambda name: "").iter_paths(command) if one.path]


def is_question(cell: Sequence[CellCommand], copies: Copies, item: Item) -> bool:
    """Check whether a cell, with the files that it names, says the same as a question."""
    names, files = item.names, read_script_files(item.broken, item)
    own = {path: substitute_variables(text, names) for path, text in copies.items() if text}
    expected = [_describe(quote_step(step).text, files) for step in item.broken.steps]
    return [_describe(command.text, own) for command in cell] == expected


def _describe(command: str, files: Mapping[str, str]) -> list[object]:
    """Return a command's words without their spelling, and with files in the place of paths."""
    words = []
    for token in tokenize(command.removeprefix("! ")):
        parts = (one.text if one.kind == "text" else f"\0{one.text}\0" for one in token.word)
        text = "".join(parts)
        words.append(text if token.kind == "word" else f"\0{token.text}{text.rstrip()}")
    if words[:1] == ["k"]:
        words[0] = "kubectl"
    paths, description = list_paths(command), list[object]()
    for flag, word in pairwise(["", *split_flags(words)]):
        key, _, path = word.rpartition("=")
        texts = _select_files(path, flag, files) if path in paths else {}
        if not texts:
            description.append(word)
        elif flag == "--from-file":
            description.append(
                [(key or basename(n), text.splitlines()) for n, text in texts.items()]
            )
        else:
            description.append([_parse(text) for text in texts.values()])
    return description


def _select_files(path: str, flag: str, files: Mapping[str, str]) -> dict[str, str]:
    """Return the file at a path, or the files of that folder that are compared."""
    files = {normpath(name): files[name] for name in sorted(files)}
    if (path := normpath(path)) in files:
        return {path: files[path]}
    prefix = f"{path}/".removeprefix("./")
    suffixes = MANIFEST_SUFFIXES if flag in ("-f", "--filename") else ""
    return {n: text for n, text in files.items() if n.startswith(prefix) and n.endswith(suffixes)}


def _parse(text: str) -> object:
    """Return a manifest's objects, so that comments and layout do not count, or else the lines."""
    try:
        return manifests.load(text)
    except ValueError:
        return text.splitlines()
