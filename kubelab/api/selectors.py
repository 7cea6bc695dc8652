"""Label and field selectors, which choose the objects for a list, a watch or a workload.

A selector is compiled once into an immutable list of requirements and then matched against many
objects. An object that lacks a key matches `!=`, `notin` and `!key`. The string form (`app=web,tier
in (a,b)`) and the JSON form (matchLabels and matchExpressions) compile to the same representation.
An empty selector matches everything, while a missing one (None) matches nothing, as workloads
expect.

Upstream: k8s.io/apimachinery/pkg/labels, pkg/fields and the helpers in pkg/apis/meta/v1.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Any, NamedTuple

from kubelab.api.kinds import CustomKind, Kind
from kubelab.sim.tree import EMPTY, memoize_by_identity

IN, NOT_IN, EXISTS, ABSENT, GREATER, LESS = "In", "NotIn", "Exists", "DoesNotExist", "Gt", "Lt"

_TOKEN = re.compile(r"\s*(==|!=|=|!|<|>|\(|\)|,|[^\s=!<>(),]+)")
# The Gt and Lt operators compare 64-bit integers.
_INTEGER, _MAX_INT64 = re.compile(r"[+-]?[0-9]+"), (1 << 63) - 1
_OPERATORS = ("=", "==", "!=", "in", "notin", "gt", "lt", ">", "<")
_SYMBOLS = ("=", "==", "!=", "!", "<", ">", "(", ")", ",")


class SelectorError(ValueError):
    """Raised for an invalid selector, with Kubernetes' error message."""


class Requirement(NamedTuple):
    """A single requirement of a label selector."""

    key: str
    operator: str
    values: tuple[str, ...] = ()

    def matches(self, labels: Mapping[str, str]) -> bool:
        """Check whether the labels meet the requirement."""
        key, operator, values = self
        actual = labels.get(key)
        if operator == IN:
            return actual in values
        if operator == NOT_IN:
            return actual not in values
        if operator == EXISTS:
            return actual is not None
        if operator == ABSENT:
            return actual is None
        if operator not in (GREATER, LESS) or actual is None or len(values) != 1:
            return False
        number, bound = _parse_int64(actual), _parse_int64(values[0])
        if number is None or bound is None:
            return False
        return number > bound if operator == GREATER else number < bound

    def __str__(self) -> str:
        key, values = self.key, self.values
        if self.operator == EXISTS:
            return key
        if self.operator == ABSENT:
            return f"!{key}"
        if self.operator in (GREATER, LESS):
            return f"{key}{'>' if self.operator == GREATER else '<'}{values[0]}"
        if len(values) == 1:
            return f"{key}{'=' if self.operator == IN else '!='}{values[0]}"
        return f"{key} {'in' if self.operator == IN else 'notin'} ({','.join(sorted(values))})"


def _parse_int64(text: str) -> int | None:
    """Parse a string as a 64-bit integer, or return None if it is not one."""
    number = int(text) if _INTEGER.fullmatch(text) else _MAX_INT64 + 1
    return number if -_MAX_INT64 - 1 <= number <= _MAX_INT64 else None


def parse_requirements(expressions: Iterable[Mapping[str, Any]] | None) -> tuple[Requirement, ...]:
    """Parse a list of matchExpressions."""
    return tuple(
        Requirement(item["key"], item["operator"], tuple(item.get("values") or ()))
        for item in expressions or ()
    )


def matches_all(labels: Mapping[str, str], conditions: Iterable[Requirement]) -> bool:
    """Check whether labels meet all requirements. The common `In` case is inlined for speed."""
    for condition in conditions:
        key, operator, values = condition
        if not (labels.get(key) in values if operator == IN else condition.matches(labels)):
            return False
    return True


class LabelSelector(NamedTuple):
    """Requirements that must all be met. If `nothing` is set, no object matches."""

    requirements: tuple[Requirement, ...] = ()
    nothing: bool = False

    @property
    def empty(self) -> bool:
        """Whether the selector matches every object."""
        return not self.requirements and not self.nothing

    def matches(self, labels: Mapping[str, str] | None) -> bool:
        """Check whether the selector matches the labels. None means no labels."""
        return not self.nothing and matches_all(
            EMPTY if labels is None else labels, self.requirements
        )

    def __str__(self) -> str:
        return ",".join(str(requirement) for requirement in self.requirements)


EVERYTHING = LabelSelector()
NOTHING = LabelSelector((), True)


def selector_from_set(labels: Mapping[str, str] | None) -> LabelSelector:
    """Build an equality-based selector, as used by a Service or ReplicationController."""
    return LabelSelector(
        tuple(Requirement(key, IN, (value,)) for key, value in sorted((labels or EMPTY).items()))
    )


@memoize_by_identity
def compile_selector(selector: Mapping[str, Any] | None) -> LabelSelector:
    """Compile a LabelSelector object. None matches nothing, and an empty one matches everything."""
    if selector is None:
        return NOTHING
    labels = selector_from_set(selector.get("matchLabels")).requirements
    return LabelSelector(labels + parse_requirements(selector.get("matchExpressions")))


@lru_cache(maxsize=4096)
def parse_labels(text: str) -> LabelSelector:
    """Parse a selector such as `app=web,tier in (a,b),!old`. Raises SelectorError."""
    parser = _Parser(text)
    requirements = []
    while parser.token:
        requirements.append(parser.parse_requirement())
        if parser.token == ",":
            parser.consume()
            if not parser.token:
                raise SelectorError("found '', expected: identifier after ','")
        elif parser.token:
            raise SelectorError(f"found '{parser.token}', expected: ',' or 'end of string'")
    return LabelSelector(tuple(sorted(requirements, key=lambda item: item.key)))


class _Parser:
    """A label selector parser with one token of lookahead."""

    def __init__(self, text: str) -> None:
        self.tokens = _TOKEN.findall(text)
        self.at = 0

    @property
    def token(self) -> str:
        return self.tokens[self.at] if self.at < len(self.tokens) else ""

    def consume(self) -> str:
        token = self.token
        self.at += 1
        return token

    def parse_requirement(self) -> Requirement:
        if self.token == "!":
            self.consume()
            return Requirement(self.parse_key(), ABSENT)
        key = self.parse_key()
        if self.token in ("", ","):
            return Requirement(key, EXISTS)
        operator = self.consume()
        if operator not in _OPERATORS:
            raise SelectorError(
                f"unable to parse requirement: found '{operator}', "
                "expected: in, notin, =, ==, !=, gt, lt"
            )
        if operator in ("in", "notin"):
            return Requirement(key, IN if operator == "in" else NOT_IN, self.parse_values())
        if operator in ("gt", ">", "lt", "<"):
            return Requirement(
                key, GREATER if operator in ("gt", ">") else LESS, (self.parse_value(),)
            )
        return Requirement(key, NOT_IN if operator == "!=" else IN, (self.parse_value(),))

    def parse_key(self) -> str:
        token = self.consume()
        if not token or token in _SYMBOLS:
            raise SelectorError(
                f"unable to parse requirement: found '{token}', expected: identifier"
            )
        return token

    def parse_value(self) -> str:
        if self.token in ("", ","):
            return ""
        token = self.consume()
        if token in _SYMBOLS:
            raise SelectorError(
                f"unable to parse requirement: found '{token}', expected: identifier"
            )
        return token

    def parse_values(self) -> tuple[str, ...]:
        if self.token != "(":
            raise SelectorError(f"unable to parse requirement: found '{self.token}' expected: '('")
        self.consume()
        values: dict[str, None] = {}
        while self.token != ")":
            if not self.token:
                raise SelectorError("unable to parse requirement: found '', expected: ',', or ')'")
            values[self.parse_value()] = None
            if self.token == ",":
                self.consume()
        self.consume()
        return tuple(sorted(values))


class FieldRequirement(NamedTuple):
    """A requirement that a field equals, or does not equal, a value."""

    field: str
    value: str
    equal: bool = True


class FieldSelector(NamedTuple):
    """Field requirements that must all be met."""

    requirements: tuple[FieldRequirement, ...] = ()

    @property
    def empty(self) -> bool:
        """Whether the selector matches every object."""
        return not self.requirements

    def matches(self, obj: Mapping[str, Any]) -> bool:
        """Check whether the selector matches an object."""
        return all(
            (format_field_text(obj, item.field) == item.value) == item.equal
            for item in self.requirements
        )

    def __str__(self) -> str:
        return ",".join(
            f"{item.field}{'=' if item.equal else '!='}{item.value}" for item in self.requirements
        )


def format_field_text(obj: Mapping[str, Any], field: str) -> str:
    """Return a field's value as a string for matching. A missing field yields its zero value."""
    if field.startswith("regarding."):
        field = f"involvedObject.{field[10:]}"
    value: Any = obj
    for step in _ALIASES.get(field, field).split("."):
        value = value.get(step) if isinstance(value, dict) else None
    if field in ("reportingComponent", "reportingController") and not value:
        value = (obj.get("source") or EMPTY).get("component")
    if value is None:
        return _ZERO_VALUES.get(field, "")
    if isinstance(value, bool):
        return "true" if value else "false"
    return str(value)


# Some field selectors have a different name than the field that they match.
_ALIASES = {
    "status.successful": "status.succeeded",
    "source": "source.component",
    "reportingController": "reportingComponent",
}
_ZERO_VALUES = {
    "spec.unschedulable": "false",
    "spec.hostNetwork": "false",
    "status.replicas": "0",
    "status.successful": "0",
}


@lru_cache(maxsize=4096)
def parse_fields(text: str) -> FieldSelector:
    """Parse a field selector such as `spec.nodeName=a,status.phase!=Running`."""
    requirements = []
    for part in re.split(r"(?<!\\),", text):
        if not part:
            continue
        match = re.fullmatch(r"([^=!\\]*(?:\\.[^=!\\]*)*)(!=|==|=)(.*)", part)
        if match is None:
            raise SelectorError(f"invalid selector: '{text}'; can't understand '{part}'")
        field, operator, value = match.groups()
        plain = _unescape_value(value)
        requirements.append(FieldRequirement(field, plain, operator != "!="))
    return FieldSelector(tuple(requirements))


def _unescape_value(value: str) -> str:
    """Unescape a value in which `=`, `,` and `\\` are preceded by a backslash."""
    for sequence, plain in re.findall(r"(\\.?)|([=,])", value):
        if plain:
            raise SelectorError(
                f"invalid field selector: unescaped character in value: {ord(plain)}"
            )
        if sequence not in ("\\\\", "\\,", "\\="):
            raise SelectorError(f"invalid field selector: invalid escape sequence: {sequence}")
    return re.sub(r"\\(.)", r"\1", value)


def check_fields(kind: Kind, selector: FieldSelector) -> None:
    """Raise SelectorError if the selector uses a field that the kind does not support."""
    metadata = ("metadata.name", "metadata.namespace")
    supported = (*metadata, *kind.field_labels)
    for item in selector.requirements:
        if item.field in supported:
            continue
        if kind.field_labels or isinstance(kind, CustomKind):
            raise SelectorError(f"field label not supported: {item.field}")
        raise SelectorError(
            f'"{item.field}" is not a known field selector: '
            'only "metadata.name", "metadata.namespace"'
        )
