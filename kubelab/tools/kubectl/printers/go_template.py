"""The subset of Go's text/template language that `-o go-template` needs.

A template is parsed into a tree and then executed on an object. Field paths, variables, pipelines,
`if`, `range`, `with` and the functions in `go_functions.py` are supported. Nested template
definitions are not, and errors do not include a dump of the object.

Upstream: k8s.io/cli-runtime/pkg/printers/template.go.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.kubectl.printers import go_functions
from kubelab.tools.kubectl.printers.go_functions import TemplateError, format_value, is_true

_ACTION = re.compile(r"\{\{(-\s)?\s*(/\*.*?\*/|.*?)\s*(\s-)?\}\}", re.DOTALL)
_TOKEN = re.compile(
    r"""\s*(?:(?P<text>"[^"\\]*(?:\\.[^"\\]*)*"|`[^`]*`)|(?P<number>[-+]?\d[\w.]*)
    |(?P<name>[A-Za-z_]\w*)|(?P<variable>\$\w*)|(?P<field>\.[A-Za-z_]\w*)|(?P<symbol>:=|[|(),=.]))""",
    re.VERBOSE,
)
# The position given to literal text, which never appears in errors.
NO_POSITION = -1
BRANCHES = ("if", "range", "with")
CONSTANTS = {"true": True, "false": False, "nil": None}
MAX_STEPS = 1_000_000


class LoopControl(Exception):
    """Raised by `break` and `continue` to unwind to the enclosing loop."""


class Operand(NamedTuple):
    """A constant, variable, dot or pipeline, with its field accesses and its position (`at`)."""

    form: str
    value: Any
    fields: tuple[str, ...]
    at: int
    text: str


class Node(NamedTuple):
    """A node of the parse tree, with its keyword, its pipeline and its child nodes."""

    word: str
    value: Any = None
    names: tuple[str, ...] = ()
    inner: tuple[Node, ...] = ()
    other: tuple[Node, ...] = ()


def validate_template(template: str) -> None:
    """Raise CommandError if the template cannot be parsed."""
    _parse(template)


def render(template: str, obj: Any, *, missing: bool = True) -> str:
    """Execute a template on an object, allowing missing keys if `missing` is true.

    Raises CommandError if the template is invalid or cannot be executed.
    """
    out: list[str] = []
    try:
        _run(_parse(template), _Scope(obj, {"$": [obj]}, missing, _ExecutionBudget()), out)
    except TemplateError as error:
        before = template[: error.at]
        line, column = 1 + before.count("\n"), error.at - before.rfind("\n") - 1
        raise make_command_error(
            f'error executing template "{template}": template: output:{line}:{column}: executing '
            f'"output" at <{error.text}>: {error}'
        ) from None
    except LoopControl:
        pass
    except RecursionError:
        raise make_command_error(
            "kubelab cannot run a template that is nested this deeply"
        ) from None
    return "".join(out)


# Parsing.


def _parse(template: str) -> tuple[Node, ...]:
    pieces = _split_actions(template)
    try:
        nodes, end = _parse_block(pieces)
        if end:
            raise TemplateError(f"unexpected {{{{{end}}}}}")
        _check_variables(nodes, ("$",))
    except TemplateError as error:
        line = 1 + template.count("\n")
        text = f"error parsing template {template}, template: output:{line}: {error}"
        raise make_command_error(text) from None
    return nodes


def _check_variables(nodes: tuple[Node, ...], known: tuple[str, ...]) -> None:
    for node in nodes:
        for name in _iter_variables(node.value) if isinstance(node.value, tuple) else ():
            if name not in known:
                raise TemplateError(f'undefined variable "{name}"')
        if node.word == "declare":
            known = (*known, *node.names)
        _check_variables(node.inner, (*known, *node.names))
        _check_variables(node.other, known)


def _iter_variables(commands: tuple[Any, ...]) -> Iterator[str]:
    for operand in (operand for command in commands for operand in command):
        if operand.form == "variable":
            yield operand.value
        elif operand.form == "pipeline":
            yield from _iter_variables(operand.value)


def _split_actions(template: str) -> Iterator[tuple[int, str]]:
    """Yield alternating literal text and actions, applying the `-` trim markers."""
    at, trims = 0, False
    for match in _ACTION.finditer(template):
        text = template[at : match.start()]
        text = text.lstrip() if trims else text
        yield NO_POSITION, text.rstrip() if match[1] else text
        if not match[2].startswith("/*"):
            yield match.start(2), match[2]
        at, trims = match.end(), bool(match[3])
    rest = template[at:].lstrip() if trims else template[at:]
    if "{{" in rest:
        raise _build_unclosed_action_error(template)
    yield NO_POSITION, rest


def _build_unclosed_action_error(template: str) -> CommandError:
    line = 1 + template[: template.rindex("{{")].count("\n")
    return make_command_error(
        f"error parsing template {template}, template: output:{line}: unclosed action"
    )


def _parse_block(
    pieces: Iterator[tuple[int, str]], within: str = ""
) -> tuple[tuple[Node, ...], str]:
    """Parse nodes up to the next `end` or `else`, and return them with that action."""
    nodes: list[Node] = []
    for at, text in pieces:
        word = re.match(r"\w*", text)[0] if at != NO_POSITION else ""  # type: ignore[index]
        if at == NO_POSITION:
            nodes.append(Node("text", text))
        elif word in ("end", "else"):
            return tuple(nodes), text
        elif word in BRANCHES:
            nodes.append(_parse_branch(pieces, word, text[len(word) :], at + len(word)))
        elif word in ("break", "continue"):
            nodes.append(Node(word))
        else:
            nodes.append(_ActionParser(text, at).parse_action())
    if within:
        raise TemplateError("unexpected EOF")
    return tuple(nodes), ""


def _parse_branch(pieces: Iterator[tuple[int, str]], word: str, text: str, at: int) -> Node:
    head = _ActionParser(text, at).parse_action()
    inner, end = _parse_block(pieces, word)
    other: tuple[Node, ...] = ()
    again = re.match(r"else\s+(if|with)\b(.*)", end, re.DOTALL)
    if again:
        other = (_parse_branch(pieces, again[1], again[2], at),)
    elif end == "else":
        other, _ = _parse_block(pieces, word)
    return Node(word, head.value, head.names, inner, other)


class _ActionParser:
    """Parses one action: optional variable assignments followed by a pipeline."""

    def __init__(self, text: str, start: int) -> None:
        self.text, self.start = text, start
        self.tokens: list[tuple[str, str, int]] = []
        at = 0
        while text[at:].strip():
            found = _TOKEN.match(text, at)
            if found is None:
                raise TemplateError(f"unexpected {text[at]!r} in command")
            kind = str(found.lastgroup)
            if kind == "field" and at and not text[at].isspace():
                # A field that follows an operand without a space is chained to it.
                kind = "part"
            group = str(found.lastgroup)
            self.tokens.append((kind, found[group], found.start(group)))
            at = found.end()
        self.end = at

    def consume(self, *symbols: str) -> str:
        if self.tokens and self.tokens[0][1] in symbols and self.tokens[0][0] == "symbol":
            return self.tokens.pop(0)[1]
        return ""

    def parse_action(self) -> Node:
        names: list[str] = []
        signs = [text for kind, text, _ in self.tokens if kind == "symbol"]
        word = "print"
        if ":=" in signs or "=" in signs:
            while not (sign := self.consume(":=", "=")):
                if not self.consume(","):
                    names.append(self.tokens.pop(0)[1])
            word = "declare" if sign == ":=" else "assign"
        if not self.tokens:
            raise TemplateError("missing value for command")
        pipeline = self.parse_pipeline()
        if self.tokens:
            raise TemplateError(f"unexpected {self.tokens[0][1]} in operand")
        return Node(word, pipeline, tuple(names))

    def parse_pipeline(self) -> tuple[Any, ...]:
        commands = [self.parse_command()]
        while self.consume("|"):
            commands.append(self.parse_command())
        return tuple(commands)

    def parse_command(self) -> tuple[Operand, ...]:
        operands = []
        while self.tokens and self.tokens[0][1] not in ("|", ")"):
            operands.append(self.parse_operand())
        if not operands:
            raise TemplateError("missing value for command")
        if operands[0].form == "function":
            text = " ".join(operand.text for operand in operands)
            operands[0] = operands[0]._replace(text=text)
        return tuple(operands)

    def parse_operand(self) -> Operand:
        kind, text, at = self.tokens.pop(0)
        form = "here"
        value: Any = None
        fields: list[str] = []
        if text == "(" and kind == "symbol":
            form, value = "pipeline", self.parse_pipeline()
            if not self.consume(")"):
                raise TemplateError("unclosed left paren")
        elif kind in ("text", "number"):
            read = go_functions.parse_string if kind == "text" else go_functions.parse_number
            form, value = "is", read(text)
        elif kind == "name" and text in CONSTANTS:
            form, value = "is", CONSTANTS[text]
        elif kind == "name":
            if text not in go_functions.FUNCTIONS:
                raise TemplateError(f'function "{text}" not defined')
            form, value = "function", text
        elif kind == "variable":
            form, value = "variable", text
        elif kind == "field":
            fields.append(text[1:])
        place = self.tokens[0][2] if self.tokens and self.tokens[0][0] == "part" else at
        while self.tokens and self.tokens[0][0] == "part":
            fields.append(self.tokens.pop(0)[1][1:])
        end = self.tokens[0][2] if self.tokens else self.end
        literal = self.text[at:end].strip()
        return Operand(form, value, tuple(fields), self.start + place, literal)


# Rendering.


class _ExecutionBudget:
    """Stops a template that would run for too long or build too much text."""

    def __init__(self) -> None:
        self.steps = self.characters = 0

    def spend(self, steps: int, value: object = "") -> None:
        self.steps += steps
        if isinstance(value, str):
            self.characters += len(value)
        if self.steps > MAX_STEPS or self.characters > go_functions.MAX_CHARACTERS:
            raise make_command_error(
                f"kubelab limits a template to {MAX_STEPS:,} steps and "
                f"{go_functions.MAX_CHARACTERS:,} characters"
            )


class _Scope(NamedTuple):
    """The current dot and variables, and whether missing keys are allowed."""

    here: Any
    # Each value is in a list of one, which inner scopes share so that they can assign to it.
    variables: dict[str, list[object]]
    missing: bool
    budget: _ExecutionBudget


def _run(nodes: tuple[Node, ...], scope: _Scope, out: list[str]) -> None:
    for node in nodes:
        scope.budget.spend(1, node.value)
        if node.word == "text":
            out.append(node.value)
        elif node.word in ("break", "continue"):
            raise LoopControl(node.word)
        elif node.word in BRANCHES:
            _run_branch(node, scope, out)
        else:
            value = _eval_pipeline(node.value, scope)
            if node.word == "print":
                out.append(format_value(value))
                scope.budget.spend(0, out[-1])
            elif node.word == "assign" and node.names[0] in scope.variables:
                scope.variables[node.names[0]][0] = value
            else:
                scope.variables[node.names[0]] = [value]


def _run_branch(node: Node, scope: _Scope, out: list[str]) -> None:
    value = _eval_pipeline(node.value, scope)
    if not is_true(value):
        _run(node.other, scope, out)
        return
    if node.word != "range":
        own = scope._replace(variables=dict(scope.variables))
        own.variables.update({name: [value] for name in node.names})
        _run(node.inner, own._replace(here=value) if node.word == "with" else own, out)
        return
    for pair in go_functions.iter_range(value):
        scope.budget.spend(2 + len(scope.variables))
        # A single variable receives the item. With two, the first receives the key.
        given = pair[-len(node.names) :] if node.names else ()
        declared = {name: [one] for name, one in zip(node.names, given, strict=True)}
        own = scope._replace(here=pair[1], variables=scope.variables | declared)
        try:
            _run(node.inner, own, out)
        except LoopControl as broken:
            if str(broken) == "break":
                break


def _eval_pipeline(commands: tuple[Any, ...], scope: _Scope) -> Any:
    piped: tuple[Any, ...] = ()
    for first, *rest in commands:
        if first.form == "function":
            given = [_eval_operand(operand, scope) for operand in rest]
            for argument in (*given, *piped):
                is_printed = first.value.startswith("print")
                scope.budget.spend(1, format_value(argument) if is_printed else argument)
            piped = (_call_function(first, [*given, *piped]),)
            scope.budget.spend(0, piped[0])
        elif rest or piped:
            raise TemplateError(
                "can't give argument to non-function " + first.text, first.at, first.text
            )
        else:
            piped = (_eval_operand(first, scope),)
    return piped[0]


def _call_function(function: Operand, given: list[Any]) -> Any:
    try:
        return go_functions.call_function(function.value, given)
    except TemplateError as error:
        raise TemplateError(str(error), function.at, function.text) from None


def _eval_operand(operand: Operand, scope: _Scope) -> Any:
    value = operand.value
    if operand.form == "here":
        value = scope.here
    elif operand.form == "pipeline":
        value = _eval_pipeline(value, scope)
    elif operand.form == "function":
        value = _call_function(operand, [])
    elif operand.form == "variable":
        value = scope.variables[value][0]
    for name in operand.fields:
        if isinstance(value, dict) and (name in value or scope.missing):
            value = value.get(name)
        elif isinstance(value, dict):
            why = f'map has no entry for key "{name}"'
            raise TemplateError(why, operand.at, operand.text)
        elif value is not None:
            why = f"can't evaluate field {name} in type interface {{}}"
            raise TemplateError(why, operand.at, operand.text)
    return value
