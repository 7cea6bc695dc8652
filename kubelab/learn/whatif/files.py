"""The files that a question's commands name."""

from __future__ import annotations

import shlex
from contextlib import suppress
from itertools import pairwise

from kubelab.api import manifests
from kubelab.learn.packs import paths, source
from kubelab.learn.packs.items import Item, Script
from kubelab.learn.packs.parser import substitute_variables

FILE_FLAGS = ("-f", "--filename", "-k", "--kustomize", "--from-file", "--from-env-file")


def _split_words(command: str) -> list[str]:
    """Split a command into words, with each flag apart from its value."""
    try:
        words = shlex.split(command)
    except ValueError:
        words = command.split()
    return [part for word in words for part in (word.split("=", 1) if word[:1] == "-" else [word])]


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
        for flag, word in pairwise(_split_words(step.shown)):
            if flag in FILE_FLAGS:
                texts |= read_files(word.rpartition("=")[2], item)
    return texts


def expand_words(command: str, item: Item) -> list[object]:
    """Return the words of a command, with the contents of its files in the place of their paths."""
    words: list[object] = []
    for flag, word in pairwise(["", *_split_words(command)]):
        texts = read_files(word, item) if flag in FILE_FLAGS else {}
        words.append([_parse(text) for text in texts.values()] or word)
    return words


def _parse(text: str) -> object:
    """Return a manifest's objects, so that comments and layout do not count, or else the lines."""
    try:
        return manifests.load(text)
    except ValueError:
        return text.splitlines()
