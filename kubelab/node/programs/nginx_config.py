"""Parsing of nginx configuration files, and matching of request paths to locations.

A directive is a list of words that ends with a semicolon or with a block of nested directives.
`include` is replaced by the contents of the named files.

Upstream: ngx_conf_file.c and ngx_http_core_module.c in nginx. `nginx_directives.py` lists the
directives that are simulated.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Iterator, Sequence
from fnmatch import fnmatchcase
from functools import lru_cache
from typing import TYPE_CHECKING, NamedTuple

from kubelab.api.regexp.backtracking import BoundedPattern, match_or_give_up

if TYPE_CHECKING:
    from kubelab.node.runtime.filesystem.files import FileSystem

_TOKEN = re.compile(
    r"""#[^\n]*|'[^'\\]*(?:\\[\s\S][^'\\]*)*'|"[^"\\]*(?:\\[\s\S][^"\\]*)*"|[{};]"""
    r"|(?:[^\s{};\\$]+|\\.|\$\{\w+\}|[\\$])+|\n"
)
COMMAND_LINE = "command line"
SINGLE_DIRECTIVES = ("daemon", "events", "http", "pid", "user", "worker_processes")


class BadConfiguration(ValueError):
    """Raised for an invalid configuration file, with nginx's error message."""

    def __init__(self, message: str, path: str = "") -> None:
        super().__init__(message)
        # The file whose contents are at fault, if one is.
        self.path = path


class Directive(NamedTuple):
    """A directive with its name, arguments and nested directives."""

    name: str
    words: tuple[str, ...]
    body: tuple[Directive, ...] = ()
    # The file and the line.
    place: str = ""

    @property
    def path(self) -> str:
        return self.place.rpartition(":")[0]


# The directives of a location, of its server and of the `http` block.
Scopes = tuple[tuple[Directive, ...], ...]


def read(files: FileSystem, path: str) -> Iterator[Directive]:
    """Yield the directives of a file and the files it includes. Raises BadConfiguration."""
    return _read_file(files, (path,))


def read_command_line(args: Sequence[str]) -> tuple[str, tuple[Directive, ...]]:
    """Return the file of `-c` or "", and the directives of `-g`. Raises BadConfiguration."""
    values, words = {"c": "", "g": ""}, iter(args)
    for word in words:
        match = re.fullmatch(r"-[?hvVtTq]*(?:([specg])(.*))?", word, re.DOTALL)
        if match is None:
            # nginx names the first letter of an option that it does not know.
            name = word[1:].lstrip("?hvVtTq")[:1] if word.startswith("-") else word
            raise BadConfiguration(f'invalid option: "{name}"')
        if match[1]:
            values[match[1]] = match[2] or next(words, "")
            if not values[match[1]]:
                raise BadConfiguration(f'option "-{match[1]}" requires parameter')
    directives, error = parse_config(values["g"], COMMAND_LINE)
    if error:
        raise BadConfiguration(f'unexpected end of parameter, expecting ";" in {COMMAND_LINE}')
    return values["c"], tuple(one._replace(place=COMMAND_LINE) for one in directives)


def reject_duplicates(directives: Sequence[Directive]) -> None:
    """Raise BadConfiguration if a top-level directive that may appear only once is repeated."""
    seen: list[str] = []
    for directive in directives:
        if directive.name in seen:
            raise BadConfiguration(
                f'"{directive.name}" directive is duplicate in {directive.place}', directive.path
            )
        if directive.name in SINGLE_DIRECTIVES:
            seen.append(directive.name)


def require_events(directives: Sequence[Directive]) -> None:
    """Raise BadConfiguration if a whole configuration lacks the one block that nginx needs."""
    if all(directive.name != "events" for directive in directives):
        raise BadConfiguration('no "events" section in configuration')


def _read_file(files: FileSystem, chain: tuple[str, ...], where: str = "") -> Iterator[Directive]:
    """Read the last of a chain of files, each of which includes the next."""
    path = chain[-1]
    text = files.text(path)
    if text is None:
        files.record_missing(path, path)
        raise BadConfiguration(f'open() "{path}" failed (2: No such file or directory){where}')
    if path in chain[:-1]:
        raise BadConfiguration(f'"{path}" includes itself{where}')
    blocks, error = parse_config(text, path)
    yield from _expand_includes(files, blocks, chain)
    if error:
        raise BadConfiguration(error, path)


def _expand_includes(
    files: FileSystem, blocks: tuple[Directive, ...], chain: tuple[str, ...]
) -> Iterator[Directive]:
    """Yield the directives, replacing each `include` with the contents of its files."""
    for block in blocks:
        if block.name == "include" and block.words:
            pattern = posixpath.join(posixpath.dirname(chain[0]), block.words[0])
            for path in _match_files(files, posixpath.normpath(pattern)):
                yield from _read_file(files, (*chain, path), f" in {block.place}")
        elif block.body:
            yield block._replace(body=tuple(_expand_includes(files, block.body, chain)))
        else:
            yield block


def _match_files(files: FileSystem, path: str) -> list[str]:
    """Return the files that an `include` needs. A pattern may match none."""
    # Bitnami's image has files of its own, which are not simulated.
    if not re.search(r"[*?[]", path) and not path.startswith("/opt/bitnami/"):
        return [path]
    folder, _, pattern = path.rpartition("/")
    return [f"{folder}/{name}" for name in files.names(folder) if fnmatchcase(name, pattern)]


@lru_cache(maxsize=256)
def parse_config(text: str, path: str) -> tuple[tuple[Directive, ...], str]:
    """Return the directives up to the first syntax error, and that error's message."""
    reader = ConfigParser(text, path)
    return reader.blocks(), reader.mistake


class ConfigParser:
    """A parser that stops at the end of the text or at the first error."""

    def __init__(self, text: str, path: str) -> None:
        self.path = path
        self.tokens = [match[0] for match in _TOKEN.finditer(text) if match[0][0] != "#"]
        self.at = 0
        self.line = 1
        self.mistake = ""

    def blocks(self, *, inner: bool = False) -> tuple[Directive, ...]:
        """Parse directives up to the end of the file or block."""
        directives: list[Directive] = []
        words: list[str] = []
        while self.at < len(self.tokens) and not self.mistake:
            token = self.tokens[self.at]
            self.at += 1
            if token == "\n":
                self.line += 1
            elif token == "}":
                if inner and not words:
                    return tuple(directives)
                self._fail('unexpected "}"')
            elif token in (";", "{"):
                if words:
                    place = f"{self.path}:{self.line}"
                    body = self.blocks(inner=True) if token == "{" else ()
                    directives.append(Directive(words[0], tuple(words[1:]), body, place))
                else:
                    self._fail(f'unexpected "{token}"')
                words = []
            else:
                words.append(_unquote(token))
        if inner or words:
            expected = ';" or "}' if words else "}"
            self._fail(f'unexpected end of file, expecting "{expected}"')
        return tuple(directives)

    def _fail(self, text: str) -> None:
        """Record the first error and its position."""
        self.mistake = self.mistake or f"{text} in {self.path}:{self.line}"


def _unquote(token: str) -> str:
    """Remove the quotes from a word."""
    if token[0] not in "'\"":
        return token
    return token[1:-1].replace("\\n", "\n").replace(f"\\{token[0]}", token[0])


def list_files(body: Sequence[Directive]) -> list[str]:
    """Return the paths of the files that the directives come from."""
    groups = ((block.path, *list_files(block.body)) for block in body)
    return list(dict.fromkeys(path for group in groups for path in group))


def get_http_block(directives: Sequence[Directive]) -> tuple[Directive, ...]:
    """Return the directives inside `http`."""
    return tuple(one for block in directives if block.name == "http" for one in block.body)


def find_directive(body: Sequence[Directive], name: str) -> tuple[str, ...]:
    """Return the arguments of the first directive with this name, or an empty tuple."""
    for block in body:
        if block.name == name:
            return block.words
    return ()


def inherit(scopes: Scopes, *names: str) -> list[Directive]:
    """Return the directives with these names from the innermost block that has any."""
    levels = ([directive for directive in body if directive.name in names] for body in scopes)
    return next(filter(None, levels), [])


def match_location(body: Sequence[Directive], path: str) -> tuple[str, tuple[Directive, ...]]:
    """Return the matched prefix and the directives of the location for a path.

    An exact match wins, followed by the first matching regular expression and then the longest
    prefix.
    """
    locations = [
        (block.words[0] if len(block.words) > 1 else "", block.words[-1], block.body)
        for block in body
        if block.name == "location" and block.words
    ]
    for kind, where, inner in locations:
        if kind == "=" and where == path:
            return where, inner
    candidates = [
        candidate
        for candidate in locations
        if candidate[0] in ("", "^~") and path.startswith(candidate[1])
    ]
    best = max(candidates, key=_prefix_length, default=("", "", ()))
    for kind, where, inner in locations if best[0] != "^~" else ():
        if kind in ("~", "~*") and match_or_give_up(
            BoundedPattern.search, where, path, re.IGNORECASE if "*" in kind else 0
        ):
            return "", inner
    return best[1], best[2]


def find_location(body: Sequence[Directive], name: str) -> Directive | None:
    """Return the location with exactly this name or path. Regular expressions do not count."""
    for block in body:
        if block.name == "location" and block.words in ((name,), ("=", name), ("^~", name)):
            return block
    return None


def _prefix_length(candidate: tuple[str, str, tuple[Directive, ...]]) -> int:
    return len(candidate[1])
