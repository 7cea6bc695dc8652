"""Split the text of an `%%experiment` cell into commands for the simulated shell."""

from __future__ import annotations

import difflib
import re
import textwrap
from collections.abc import Sequence
from typing import NamedTuple

from kubelab.learn.packs.items import ScriptCommand
from kubelab.learn.packs.loading import scripts
from kubelab.learn.packs.loading.source import PackError
from kubelab.learn.packs.playing.runner import ROLE, has_roles
from kubelab.learn.workspace.errors import CellError
from kubelab.node.programs.shell.language.lexer import Lexer, ShellSyntaxError
from kubelab.node.programs.shell.language.parser import compile_script
from kubelab.tools.terminal.command_text import MAX_COMMAND_LINES, split_commands, tokenize
from kubelab.tools.terminal.remarks import name_pasted_characters
from kubelab.tools.terminal.session import MAX_INPUT_LENGTH

# The magic is the first line of the cell.
FIRST_LINE = 2
# After one of these, only running the cell can tell which commands exist.
_DEFINITION = re.compile(r"\(\s*\)|\b(?:function|alias|source|eval|PATH)\b|(?<!\S)\. ")


class CellCommand(NamedTuple):
    """A command for the shell, and its line in the cell. If it `fails`, that is expected."""

    line: int
    text: str
    # The command as the learner wrote it.
    shown: str
    fails: bool = False

    @property
    def words(self) -> list[str]:
        return [token.text for token in tokenize(self.text)]

    @property
    def is_wait(self) -> bool:
        """Whether the command only lets time pass."""
        return re.fullmatch(r"settle|skip \d{1,9} ?[smhd]?", " ".join(self.words)) is not None


def parse_cell(text: str, known: Sequence[str]) -> list[CellCommand]:
    """Return a cell's commands, given the names of those that exist. Raises CellError."""
    if len(text) > MAX_INPUT_LENGTH:
        raise CellError(1, f"a cell is limited to {MAX_INPUT_LENGTH:,} characters")
    text = re.sub(r"\r\n?", "\n", text.removeprefix("\ufeff"))
    try:
        return [quote_step(step) for step in scripts.parse(f"\n{text}").steps]
    except (PackError, RecursionError):
        return _parse_shell_script(text, known)


def _parse_shell_script(text: str, known: Sequence[str]) -> list[CellCommand]:
    commands: list[CellCommand] = []
    has_definitions = False
    for index, whole, is_complete in split_commands(textwrap.dedent(text).split("\n")):
        command = whole.lstrip(" \t").removeprefix("$ ").rstrip("\n")
        has_definitions |= _DEFINITION.search(command) is not None
        line = FIRST_LINE + index
        try:
            _check_syntax(command, is_complete=is_complete)
            problem = "" if has_definitions else _describe_unknown(command, known)
        except ShellSyntaxError as error:
            problem = f"{error}."
            if is_complete and "<<" not in command:
                # The shell stopped reading at the line with the mistake.
                line += command.count("\n")
        if problem:
            raise CellError(line, " ".join([problem, *name_pasted_characters(command)]))
        if tokenize(command):
            commands.append(CellCommand(line, command, command, command.startswith("! ")))
        if len(commands) > scripts.MAX_COMMANDS:
            raise CellError(line, f"a cell is limited to {scripts.MAX_COMMANDS} commands")
    return commands


def _check_syntax(command: str, *, is_complete: bool) -> None:
    """Raise ShellSyntaxError unless the shell can run a command."""
    lexer = Lexer(command)
    try:
        lexer.tokenize()
        if (end := lexer.missing_delimiter) is not None:
            raise ShellSyntaxError(f"the here-document is not closed; add a line with only {end}")
        if not is_complete and command.count("\n") + 1 >= MAX_COMMAND_LINES:
            raise ShellSyntaxError(f"a command is limited to {MAX_COMMAND_LINES} lines")
        compile_script(command)
    except RecursionError:
        raise ShellSyntaxError("the command is nested too deeply") from None


def _describe_unknown(command: str, known: Sequence[str]) -> str:
    """Return an error if a command begins with a plain name that is not known, or else nothing."""
    match compile_script(command):
        case [("run", [[part], *_], *_), *_] if part.kind == "text":
            name: str = part.text[:100]
        case _:
            return ""
    if name in known or "/" in name:
        return ""
    matches = difflib.get_close_matches(name, known, n=1, cutoff=0.7) if name.isascii() else []
    return f"unknown command `{name}`" + (f"; did you mean `{matches[0]}`?" if matches else ".")


def quote_step(step: ScriptCommand) -> CellCommand:
    """Write a command of the packs' language so that it means the same to the shell.

    That language has no variables, so it leaves `$NAME` and `*` to a pod, a node or a template.
    """
    rest = "" if step.word == "settle" else _quote_arguments(step)
    text = f"{step.word} {rest}".rstrip()
    if step.stdin:
        is_filled = step.filled and step.word not in scripts.VERBS
        # A script may leave out the blank line that ends a transaction.
        ending = "\n" if step.word == "etcdctl" and step.rest.startswith("txn") else ""
        text += _format_here_document(step.stdin + ending, is_filled=is_filled)
    shown = f"{step.shown} <<EOF\n{step.stdin}EOF" if step.stdin else step.shown
    return CellCommand(step.line, text, shown, step.fails)


def _quote_arguments(step: ScriptCommand) -> str:
    text = step.rest
    spans, pieces, skipped = scripts.find_substitutions(text), [], 0
    # Patterns and lists such as `web-{1,2}` are of no use to kubectl itself, except in a value.
    own_end = len(text.partition(" -- ")[0]) if step.word == "kubectl" else 0
    is_value = False
    for at, letter, quote in scripts.scan_characters(text):
        is_value = letter == "=" or (is_value and letter != " ")
        if at < skipped:
            continue
        if spans and at == spans[0][0]:
            skipped = spans.pop(0)[1]
            pieces.append(_quote_substitution(text[at:skipped]))
        elif has_roles(step) and (role := ROLE.match(text, at)):
            pieces.append(f"'{role[0]}'" if quote == "'" else role[0])
            skipped = role.end()
        else:
            is_expansion = letter in "$`" and quote in ("", '"')
            is_pattern = letter in "{*?[~" and not quote and (is_value or at >= own_end)
            pieces.append(f"\\{letter}" if is_expansion or is_pattern else letter)
    return "".join(pieces)


def _quote_substitution(text: str) -> str:
    word, _, rest = text[2:-1].strip().partition(" ")
    if word not in ("kubectl", "ssh"):
        return text
    return f"$({word} {_quote_arguments(ScriptCommand(0, word, rest))})"


def _format_here_document(text: str, *, is_filled: bool) -> str:
    delimiter = "EOF"
    while delimiter in text.split():
        delimiter += "_"
    spans = scripts.find_substitutions(text) if is_filled else []
    if not spans:
        return f" <<'{delimiter}'\n{text}{delimiter}"
    body, at = "", 0
    for begin, end, _ in [*spans, (len(text), len(text), "")]:
        body += re.sub(r"[$`\\]", r"\\\g<0>", text[at:begin]) + _quote_substitution(text[begin:end])
        at = end
    return f" <<{delimiter}\n{body}{delimiter}"
