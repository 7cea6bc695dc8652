"""Split a Corefile into server blocks and directives, without knowing any plugin.

A server block lists its zones and then, in braces, one directive per line. A directive may have a
nested block of settings. `import` inserts a snippet or other files, and `{$NAME}` is an environment
variable. The rules for misplaced braces are Caddy's, so that the same mistakes are errors.

Upstream: caddyfile/lexer.go and parse.go in coredns/caddy.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Container, Iterable, Mapping
from fnmatch import fnmatchcase
from typing import NamedTuple

from kubelab.network import resolvconf
from kubelab.network.dns.trail import Line
from kubelab.sim.tree import EMPTY

NAME, PATH = "coredns", "/etc/coredns/Corefile"
DEFAULT_COREFILE = """.:53 {
    errors
    health {
       lameduck 5s
    }
    ready
    kubernetes cluster.local in-addr.arpa ip6.arpa {
       pods insecure
       fallthrough in-addr.arpa ip6.arpa
       ttl 30
    }
    prometheus :9153
    forward . /etc/resolv.conf {
       max_concurrent 1000
    }
    cache 30 {
       disable success cluster.local
       disable denial cluster.local
    }
    loop
    reload
    loadbalance
}
"""
# What CoreDNS runs if its Corefile is missing or has no server block.
BUILT_IN_COREFILE = ".:53 {\n    whoami\n    log\n}\n"
BUILT_IN_FILE = "CoreDNS's built-in Corefile"

# A comment that touches the word before it ends at the next space, and not with its line.
TOKEN = re.compile(r'#[^\n]*|"((?:[^"\\]|\\.)*)"?|([^\s#]+)\S*', re.DOTALL)
VARIABLE = re.compile(r"\{\$([^{}]+)\}|\{%([^{}%]+)%\}")
# These limits end a cycle of imports.
MAX_IMPORTS, MAX_TOKENS = 500, 200_000
# The trace and the messages show at most this much of a line.
MAX_LINE_LENGTH = 300


def _read_node_file(path: str) -> str | None:
    return resolvconf.render(resolvconf.NODE_CONF) if path == resolvconf.PATH else None


def _list_nothing(directory: str) -> Iterable[str]:
    return ()


class Files(NamedTuple):
    """What CoreDNS can read in its container. By default, that is only a node's resolv.conf."""

    read: Callable[[str], str | None] = _read_node_file
    list_names: Callable[[str], Iterable[str]] = _list_nothing
    environment: Mapping[str, str] = EMPTY

    def with_node_resolv_conf(self) -> Files:
        """Replace resolv.conf with a node's, for a pod whose own settings are unknown."""

        def read(path: str) -> str | None:
            return _read_node_file(path) or self.read(path)

        return self._replace(read=read)

    def get_text(self, path: str) -> str | None:
        """Read a file. The image's working directory is the root."""
        return self.read(posixpath.normpath(posixpath.join("/", path)))


class CorefileError(ValueError):
    """CoreDNS would not start. The message is its own, which does not always name the line."""

    def __init__(self, message: str, line: Line, path: str) -> None:
        super().__init__(message)
        self.line, self.path = line, line.file or path

    @property
    def location(self) -> str:
        """The line with the mistake, or an empty string if the message already names it."""
        if f"{self.path}:{self.line.number} - " in str(self):
            return ""
        return f"line {self.line.number} of {self.path}: {self.line.text}"

    def describe(self) -> str:
        return f"{self} ({self.location})" if self.location else str(self)

    def list_hints(self) -> list[str]:
        """Return what kubelab adds to the container's log."""
        return [f"kubelab: the error is in {self.location}"] if self.location else []


class Token(NamedTuple):
    text: str
    line: Line

    def precedes_line_of(self, other: Token) -> bool:
        """Check whether a line ends between this token and the next one."""
        last = self.line.number + self.text.count("\n")
        return self.line.file != other.line.file or last < other.line.number


class ParsedBlock(NamedTuple):
    """A server block. Each directive is its tokens, including its name and any braces."""

    keys: tuple[Token, ...]
    directives: tuple[tuple[Token, ...], ...]


def tokenize(text: str, file: str = "") -> list[Token]:
    text = text.removeprefix("\ufeff").replace("\r", "")
    lines = [
        Line(number, raw.strip().removesuffix(" {")[:MAX_LINE_LENGTH], file)
        for number, raw in enumerate(text.split("\n"), 1)
    ]
    tokens, row, previous = [], 0, 0
    for match in TOKEN.finditer(text):
        row += text.count("\n", previous, match.start())
        previous = match.start()
        if match[1] is not None:
            tokens.append(Token(match[1].replace('\\"', '"'), lines[row]))
        elif match[2]:
            tokens.append(Token(match[2], lines[row]))
    return tokens


class Cursor:
    """A position in a list of tokens. It starts before the first one."""

    def __init__(self, tokens: list[Token], path: str) -> None:
        self.tokens, self.path, self.index = tokens, path, -1

    @property
    def word(self) -> str:
        return self.tokens[self.index].text

    @property
    def line(self) -> Line:
        return self.tokens[min(self.index, len(self.tokens) - 1)].line

    def advance(self) -> bool:
        """Move to the next token, if there is one."""
        has_next = self.index + 1 < len(self.tokens)
        self.index += has_next
        return has_next

    def advance_in_line(self) -> bool:
        """Move to the next token, if it is on the same line."""
        pair = self.tokens[self.index : self.index + 2]
        if len(pair) < 2 or pair[0].precedes_line_of(pair[1]):
            return False
        # The line of a snippet can be earlier than that of the token before it.
        return pair[0].line.number <= pair[1].line.number and self.advance()

    def make_error(self, message: str) -> CorefileError:
        return CorefileError(message, self.line, self.path)

    def _locate(self, message: str) -> CorefileError:
        return self.make_error(f"{self.line.file or self.path}:{self.line.number} - {message}")

    def make_parse_error(self, message: str) -> CorefileError:
        return self._locate(f"Error during parsing: {message}")

    def make_syntax_error(self, expected: str) -> CorefileError:
        return self._locate(f"Syntax error: Unexpected token '{self.word}', expecting '{expected}'")

    def make_count_error(self) -> CorefileError:
        if self.word == "{":
            return self.make_parse_error("Unexpected token '{', expecting argument")
        problem = "Wrong argument count or unexpected line ending"
        return self.make_parse_error(f"{problem} after '{self.word}'")


class Parser(Cursor):
    """Reads a Corefile once. If `known` is given, any other directive is an error."""

    def __init__(
        self, text: str, path: str, files: Files, known: Container[str] | None, file: str = ""
    ) -> None:
        super().__init__([], path)
        self.files, self.known = files, known
        self.tokens = self._read(text, file)
        self.snippets: dict[str, list[Token]] = {}
        self.imports = 0
        self.warnings: list[str] = []

    def _read(self, text: str, file: str = "") -> list[Token]:
        def get_value(match: re.Match[str]) -> str:
            return self.files.environment.get(match[1] or match[2], "")

        return [Token(VARIABLE.sub(get_value, word), line) for word, line in tokenize(text, file)]

    def parse(self) -> tuple[ParsedBlock, ...]:
        """Return the server blocks. Raises CorefileError."""
        blocks = []
        while self.advance():
            keys, has_more = self._read_keys()
            if has_more and len(keys) == 1 and re.fullmatch(r"\(.*\)", keys[0].text):
                self._read_snippet(keys[0].text[1:-1])
                continue
            directives = self._read_directives() if has_more else ()
            if keys:
                blocks.append(ParsedBlock(keys, directives))
        return tuple(blocks)

    def _starts_line(self) -> bool:
        return not self.index or self.tokens[self.index - 1].precedes_line_of(
            self.tokens[self.index]
        )

    def _read_keys(self) -> tuple[tuple[Token, ...], bool]:
        """Return a block's zones, and whether anything follows them."""
        keys: list[Token] = []
        expects_key = False
        while True:
            if self.word == "import" and self._starts_line():
                self._import()
                if not self.advance():
                    return tuple(keys), False
                continue
            if self.word == "{":
                if expects_key:
                    problem = "Expected another address but had '{' - check for extra comma"
                    raise self.make_parse_error(problem)
                return tuple(keys), True
            if self.word:
                expects_key = self.word.endswith(",")
                keys.append(Token(self.word.removesuffix(","), self.line))
            if not self.advance():
                if expects_key:
                    raise self.make_parse_error("Unexpected EOF")
                return tuple(keys), False
            if not expects_key and self._starts_line():
                return tuple(keys), True

    def _read_snippet(self, name: str) -> None:
        if name in self.snippets:
            raise self.make_parse_error(f"redeclaration of previously declared snippet {name}")
        if self.word != "{":
            raise self.make_syntax_error("{")
        first, depth = self.index + 1, 1
        while depth:
            if not self.advance():
                raise self.make_syntax_error("}")
            depth += (self.word == "{") - (self.word == "}")
        self.snippets[name] = self.tokens[first : self.index]

    def _read_directives(self) -> tuple[tuple[Token, ...], ...]:
        # A file's only block needs no braces.
        has_brace = self.word == "{"
        self.index -= not has_brace
        directives = []
        while self.advance() and self.word != "}":
            if self.word == "import":
                self._import()
            else:
                directives.append(self._read_directive())
        if has_brace and self.word != "}":
            raise self.make_syntax_error("}")
        return tuple(directives)

    def _read_directive(self) -> tuple[Token, ...]:
        if self.known is not None and self.word not in self.known:
            raise self.make_parse_error(f"Unknown directive '{self.word}'")
        first, depth = self.index, 0
        while self.advance():
            if self.word == "{":
                depth += 1
            elif not depth and self._starts_line():
                self.index -= 1
                break
            elif self.word == "}":
                if not depth:
                    raise self.make_parse_error("Unexpected '}' because no matching opening brace")
                depth -= 1
            elif self.word == "import" and self._starts_line():
                self._import()
        if depth:
            raise self.make_parse_error("Unexpected EOF")
        return tuple(self.tokens[first : self.index + 1])

    def _import(self) -> None:
        """Replace an `import` line with its tokens, and stop before the first of them."""
        if not self.advance_in_line():
            raise self.make_count_error()
        pattern = self.word
        if not pattern:
            raise self.make_parse_error("Import requires a non-empty filepath")
        if self.advance_in_line():
            raise self.make_parse_error("Import takes only one argument (glob pattern or file)")
        self.imports += 1
        if self.imports > MAX_IMPORTS or len(self.tokens) > MAX_TOKENS:
            raise self.make_parse_error(f"maximum import depth exceeded by {pattern}")
        tokens = self.snippets[pattern] if pattern in self.snippets else self._read_files(pattern)
        self.tokens[self.index - 1 : self.index + 1] = tokens
        self.index -= 2

    def _read_files(self, pattern: str) -> list[Token]:
        importer = posixpath.join("/", self.line.file or self.path)
        path = posixpath.normpath(posixpath.join(posixpath.dirname(importer), pattern))
        if path.count("*") > 1 or path.count("?") > 1 or ("[" in path and "]" in path):
            problem = "Glob pattern may only contain one wildcard (*), but has others"
            raise self.make_parse_error(f"{problem}: {path}")
        paths = ["/"]
        for part in path.split("/"):
            paths = [
                posixpath.join(folder, name)
                for folder in paths
                for name in (self.files.list_names(folder) if {"*", "?"} & set(part) else [part])
                if name == part or fnmatchcase(name, part)
            ]
        texts = {one: text for one in paths if (text := self.files.get_text(one)) is not None}
        if not texts and not set("*?[]") & set(path):
            raise self.make_parse_error(f"File to import not found: {pattern}")
        if not texts:
            self.warnings.append(f"[WARNING] No files matching import glob pattern: {pattern}")
        return [token for file, text in texts.items() for token in self._read(text, file)]
