"""The restricted script language of packs, which are not trusted.

A script consists of `kubectl` lines in shell syntax, including quotes, line continuations, here-
documents and `$(kubectl …)`. It can also use `etcdctl`, `helm`, `openssl`, `ssh NODE 'COMMAND'`,
`skip 5m` and `settle` to advance time, `answer WORD`, and the fault commands in `VERBS`. A command
that follows `!` must fail. `etcdctl watch` may end in `&`. Other shell syntax (`|`, `>`, `;`) is
rejected, so that a script behaves the same when it is pasted into a real shell.

See also: `docs/reference/packs.md`.
"""

from __future__ import annotations

import difflib
import re
from collections.abc import Iterator
from dataclasses import replace

from kubelab.api.client.verbs import VERBS as VERBS
from kubelab.api.client.verbs import parse_duration as parse_duration
from kubelab.learn.packs.items import Script, ScriptCommand
from kubelab.learn.packs.loading.source import PackError, Scalar

# The commands that repair faults, which learners can also use.
REPAIR_VERBS = ("start", "start_node", "heal", "free_disk", "free_pids")
WORDS = (
    "kubectl",
    "skip",
    "settle",
    "answer",
    "cause",
    "ssh",
    "helm",
    "etcdctl",
    "await_probes",
    "openssl",
)
MAX_COMMANDS = 500
# The size of one command, not counting its here-document.
MAX_COMMAND_LINES = 200
MAX_COMMAND_LENGTH = 20_000
MAX_SUBSTITUTIONS = 50
_BALANCED = re.compile(r"""[^'"\\]*(?:(?:\\.|'[^']*'|"[^"\\]*(?:\\.[^"\\]*)*")[^'"\\]*)*""", re.S)
_HEREDOC = re.compile(r"<<-?\s*(['\"]?)(\w+)\1")
# The one pipe that a script may have, because a lease's ID cannot be known in advance.
_NEW_LEASE = re.compile(r"--lease=\$\(etcdctl lease grant \d+ \| cut -d' ' -f2\)$")
_SHELL = {
    "|": "pipes are not supported",
    ">": "scripts cannot write files",
    "<": "use `<<EOF` to provide input",
    ";": "write one command per line",
    "&": "write one command per line",
    "(": "put it in quotes",
    ")": "put it in quotes",
    "`": "use `$(kubectl …)` instead",
}


def parse(text: str, file: str = "script") -> Script:
    """Parse and validate a script. Raises PackError, with a line number, if it is invalid."""
    steps = tuple(split_steps(text, file))
    if len(steps) > MAX_COMMANDS:
        raise PackError(file, steps[0].line, f"a script is limited to {MAX_COMMANDS} commands")
    for step in steps:
        if why := validate_step(step):
            raise PackError(file, step.line, why)
    return Script(text.strip("\n"), steps)


def split_steps(text: str, file: str = "script") -> Iterator[ScriptCommand]:
    """Split a text into commands without validating them. Raises PackError on a syntax error."""
    lines = text.split("\n")
    place = text.get_file_line if isinstance(text, Scalar) else lambda number: number + 1
    at = 0
    while at < len(lines):
        first, line = at, lines[at].strip()
        at += 1
        if not line or line.startswith("#"):
            continue
        while True:
            if at - first > MAX_COMMAND_LINES or len(line) > MAX_COMMAND_LENGTH:
                limits = f"{MAX_COMMAND_LINES} lines and {MAX_COMMAND_LENGTH:,} characters"
                raise PackError(
                    file, place(first), f"a command is limited to {limits}; is a quote left open?"
                )
            if at >= len(lines) or not _is_continued(line):
                break
            line = line[:-1] + lines[at].strip() if line.endswith("\\") else f"{line}\n{lines[at]}"
            at += 1
        stdin, filled, mark = "", True, _find_heredoc(line)
        if mark is not None:
            begin = at
            while at < len(lines) and lines[at].strip() != mark[2]:
                at += 1
            if at == len(lines):
                raise PackError(
                    file,
                    place(first),
                    f"the here-document is not closed; add a line with only {mark[2]}",
                )
            stdin, filled = "\n".join(lines[begin:at]) + "\n", not mark[1]
            line, at = f"{line[: mark.start()]}{line[mark.end() :]}".rstrip(), at + 1
        word, _, rest = _strip_comment(line).removeprefix("! ").lstrip().partition(" ")
        yield ScriptCommand(place(first), word, rest.strip(), stdin, filled, line.startswith("! "))


def _is_continued(line: str) -> bool:
    """Check whether a command continues on the next line, after a backslash or in quotes."""
    return line.endswith("\\") or (_find_heredoc(line) is None and not _has_balanced_quotes(line))


def _strip_comment(line: str) -> str:
    """Remove a trailing comment from a line."""
    for at, letter, quote in scan_characters(line):
        if letter == "#" and not quote and line[at - 1 : at].isspace():
            return line[:at].rstrip()
    return line


def _has_balanced_quotes(line: str) -> bool:
    return _BALANCED.fullmatch(line) is not None


def _find_heredoc(line: str) -> re.Match[str] | None:
    """Find a here-document marker that is not inside quotes."""
    match = _HEREDOC.search(line)
    if match is None:
        return None
    return match if _has_balanced_quotes(line[: match.start()]) else None


def scan_characters(line: str) -> Iterator[tuple[int, str, str]]:
    """Yield each character's index, the character and the quote that encloses it."""
    quote, at = "", 0
    while at < len(line):
        letter = line[at]
        if letter == "\\" and quote != "'":
            yield at, letter, quote or "\\"
            at += 1
            if at < len(line):
                yield at, line[at], quote or "\\"
        elif letter in "'\"" and quote in ("", letter):
            yield at, letter, letter
            quote = "" if quote else letter
        else:
            yield at, letter, quote
        at += 1


def find_substitutions(line: str) -> list[tuple[int, int, str]]:
    """Return the start, end and enclosing quote of each `$(…)` that a shell would expand."""
    substitutions, end = [], 0
    for at, letter, quote in scan_characters(line):
        if at < end or letter != "$" or quote in ("'", "\\") or line[at : at + 2] != "$(":
            continue
        depth = 0
        for inner, other, is_quoted in scan_characters(line[at + 1 :]):
            depth += {"(": 1, ")": -1}.get(other, 0) if not is_quoted else 0
            if not depth:
                end = at + 1 + inner + 1
                substitutions.append((at, end, quote))
                break
        else:
            # An unclosed substitution swallows the rest of the line.
            break
    return substitutions


def validate_step(step: ScriptCommand) -> str:
    """Return the error in a command, or "" if it is valid."""
    if len(re.findall(r"\$\(\s*kubectl", step.rest + step.stdin)) > MAX_SUBSTITUTIONS:
        return f"a command is limited to {MAX_SUBSTITUTIONS} uses of `$(kubectl …)`"
    if step.word == "etcdctl":
        rest = step.rest.removesuffix("&") if step.rest.startswith("watch ") else step.rest
        step = replace(step, rest=_NEW_LEASE.sub("", rest))
        if "$(" in step.rest:
            return "etcdctl accepts only `--lease=$(etcdctl lease grant 8 | cut -d' ' -f2)`, last"
    spans = find_substitutions(step.rest)
    for begin, end, _ in spans:
        inner = step.rest[begin + 2 : end - 1].strip()
        if not inner.startswith(("kubectl ", "ssh ")):
            return f"`$({inner})`: only kubectl and ssh are allowed inside `$(…)`"
    for at, letter, quote in scan_characters(step.rest):
        if not quote and letter in _SHELL and not any(a <= at < b for a, b, _ in spans):
            return f"`{letter}` is shell syntax: {_SHELL[letter]}"
    if step.word in VERBS:
        least, most = VERBS[step.word]
        # A substitution counts as one word.
        count = len(step.rest.split()) - sum(len(step.rest[a:b].split()) - 1 for a, b, _ in spans)
        if not least <= count <= most:
            return f"`{step.word}` takes {_format_argument_count(least)}, got {count}"
    elif step.word == "skip":
        try:
            parse_duration(step.rest)
        except ValueError as error:
            return str(error)
    elif step.word == "await_probes" and len(step.rest.split()) != 1:
        return "`await_probes` takes a label selector, such as `app=web` or `shop/app=web`"
    elif step.word == "ssh" and len(step.rest.split()) < 2:
        return "`ssh` takes a node and a command, as in `ssh node-1 'systemctl status kubelet'`"
    elif step.word not in WORDS:
        return f"unknown command `{step.word}`{suggest(step.word, [*WORDS, *VERBS])}"
    if not _has_balanced_quotes(step.rest):
        return "a quote is not closed"
    return ""


def _format_argument_count(count: int) -> str:
    return "no arguments" if not count else "1 argument" if count == 1 else f"{count} arguments"


def suggest(word: str, known: list[str]) -> str:
    """Return a "did you mean" suffix for a misspelled word, or else list the valid words."""
    matches = difflib.get_close_matches(word[:100], [name[:100] for name in known], n=1, cutoff=0.6)
    return (
        f"; did you mean `{matches[0]}`?" if matches else f"; expected one of: {', '.join(known)}"
    )
