"""Translation of globs and POSIX regular expressions into Python's regular expressions."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from functools import lru_cache
from itertools import islice

from kubelab.api.regexp.backtracking import BoundedPattern, compile_pattern

CHARACTER_CLASSES = {
    "alnum": "a-zA-Z0-9",
    "alpha": "a-zA-Z",
    "blank": r" \t",
    "cntrl": r"\x00-\x1f\x7f",
    "digit": "0-9",
    "graph": "!-~",
    "lower": "a-z",
    "print": " -~",
    "punct": r"!-/:-@\[-`{-~",
    "space": r" \t\n\r\f\v",
    "upper": "A-Z",
    "word": r"\w",
    "xdigit": "0-9a-fA-F",
}
# Characters that are literal in a basic regular expression, and special after a backslash.
BRE_ESCAPED = "(){}+?|"
_BRACKET = r"\[[!^]?\]?(?:\[:\w+:\]|[^\]])*\]"
REGEX_BRACKET = r"\[\^?\]?(?:\[:\w+:\]|(?!\[:\w+:\])[^\]])*\]"
# The characters that a backslash escapes outside and inside brackets, in each tool.
DIALECTS = {
    "grep": ("bBsSwW", ""),
    "sed": ("bBsSwWfntrx", "ntrx"),
    "awk": ("bBsSwWfntrx", "ntrx\\/.-[]^$*+?(){}|\"'"),
    "busybox": ("bBdDsSwWntrx", "ntr"),
}
_REGEX_TOKEN = re.compile(rf"\\.|{REGEX_BRACKET}|.", re.DOTALL)
_AWK_TOKEN = re.compile(r"\\.|\[\^?\]?(?:\[:\w+:\]|\\.|[^\]\\])*\]|.", re.DOTALL)
_GLOB_TOKEN = re.compile(rf"\\.|{_BRACKET}|[@+*?]\(|\*+(?!\()|.", re.DOTALL)


def _translate_bracket(text: str, negations: str, escapes: str = DIALECTS["awk"][1]) -> str:
    """Translate a bracket expression such as `[^[:digit:]_]`."""
    is_negated = text[1] in negations
    inner = text[1 + is_negated : -1]
    if not inner:
        return re.escape(text)
    members = ""
    for token in re.findall(rf"\[:\w+:\]|\\[\0{re.escape(escapes)}]|.", inner, re.DOTALL):
        if token.startswith("[:"):
            members += CHARACTER_CLASSES.get(token[2:-2], "")
        elif len(token) == 2:
            members += token
        else:
            members += f"\\{token}" if token in "[]\\^&~|" else token
    return f"[{'^' * is_negated}{members}]"


def translate_regex(text: str, *, extended: bool, dialect: str = "sed") -> str:
    """Translate a basic or extended regular expression. Raises re.error."""
    parts: list[str] = []
    escapes, bracket_escapes = DIALECTS[dialect]
    tokens = (_AWK_TOKEN if dialect == "awk" else _REGEX_TOKEN).findall(text)
    for token, following in zip(tokens, [*tokens[1:], ""], strict=False):
        previous = parts[-1] if parts else "("
        if len(token) > 1 and token[0] == "[":
            if token[2:-2] in CHARACTER_CLASSES and token[1] == ":" and dialect in ("grep", "sed"):
                raise re.error(f"character class syntax is [{token}], not {token}")
            token = _translate_bracket(token, "^", bracket_escapes)
        elif token in ("\\<", "\\>"):
            token = "\\b(?=\\w)" if token == "\\<" else "\\b(?!\\w)"
        elif not extended and token[-1] in BRE_ESCAPED:
            token = token[1] if len(token) == 2 else f"\\{token}"
        elif token == "*" and previous in ("^", "(", "|"):
            token = "" if extended and dialect == "grep" else "\\*"
        elif token == "$":
            token = "\\Z" if extended or following in ("", "\\)", "\\|") else "\\$"
        elif token == "^" and not extended and previous not in ("(", "|"):
            token = "\\^"
        elif len(token) == 2 and token[1].isalpha() and token[1] not in escapes:
            token = token[1]
        if token in ("*", "+", "?") and previous in ("*", "+", "?"):
            # POSIX has no lazy repetition, so `+?` is an optional `+`.
            parts[-1] = token if token == previous else "*"
        else:
            parts.append(token)
    return "".join(parts)


class PosixPattern(BoundedPattern):
    """A pattern whose `finditer` and `sub` follow POSIX rather than Python.

    They take the longest alternative instead of the first, and find no empty match right after
    another match.
    """

    def finditer(self, text: str) -> Iterator[re.Match[str]]:
        regex, at, last_end = self._check_cost(text), 0, -1
        while at <= len(text) and (match := regex.search(text, at)):
            while "|" in regex.pattern and (rest := len(text) - match.end()):
                if last_end < 0:
                    self._check_cost(text, exhaustive=True)
                # A longer match leaves fewer characters after it.
                pattern = re.compile(f"(?:{regex.pattern})(?!(?s:.{{{rest}}}))", regex.flags)
                if not (longer := pattern.match(text, match.start())):
                    break
                match = longer
            if match.end() != last_end:
                yield match
            at, last_end = match.end() + (not match[0]), match.end()

    def sub(self, replace: Callable[[re.Match[str]], str], text: str, count: int = 0) -> str:
        parts, at = [], 0
        for match in islice(self.finditer(text), count or None):
            parts += [text[at : match.start()], replace(match)]
            at = match.end()
        return "".join(parts) + text[at:]


@lru_cache(maxsize=256)
def compile_posix(regex: str, flags: int = 0) -> BoundedPattern:
    """Compile the result of `translate_regex`. Raises re.error."""
    return PosixPattern(regex, flags | re.DOTALL)


def compile_regex(
    text: str, *, extended: bool, flags: int = 0, dialect: str = "sed"
) -> BoundedPattern:
    """Compile a basic or extended regular expression. Raises re.error."""
    return compile_posix(translate_regex(text, extended=extended, dialect=dialect), flags)


def escape_glob(pieces: Iterable[tuple[str, bool]]) -> str:
    """Join pieces of text into a glob. A piece that is marked as quoted matches only itself."""
    return "".join(
        re.sub(r"[][*?\\()|]", r"\\\g<0>", text) if quoted else text for text, quoted in pieces
    )


def translate_glob(glob: str) -> str:
    """Translate a glob, which can contain bash's groups such as `+(a|b)`."""
    parts: list[str] = []
    groups: list[str] = []
    for token in _GLOB_TOKEN.findall(glob):
        if len(token) > 1 and token[0] == "[":
            parts.append(_translate_bracket(token, "!^"))
        elif len(token) == 2 and token[1] == "(" and token[0] != "\\":
            groups.append(token[0].strip("@"))
            parts.append("(?:")
        elif token in "|)" and groups:
            parts.append("|" if token == "|" else f"){groups.pop()}")
        else:
            parts.append({"*": ".*", "?": "."}.get(token[0]) or re.escape(token[-1]))
    return "".join(parts)


def compile_glob(glob: str, template: str = "{}") -> BoundedPattern:
    """Compile a glob inside a regular expression. An invalid glob matches only itself."""
    try:
        return compile_pattern(template.format(f"(?:{translate_glob(glob)})"), re.DOTALL)
    except re.error:
        return compile_pattern(template.format(re.escape(glob)), re.DOTALL)


def matches_glob(text: str, glob: str) -> bool:
    """Check whether a glob matches the whole text."""
    return compile_glob(glob).fullmatch(text) is not None
