"""The evaluator for jq filters.

A filter yields items, each a value with the path at which it was found in the input. Assignments
and `del` use those paths. A value that a filter has computed has no path.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cache
from itertools import groupby, islice, product
from typing import Any, NamedTuple

from kubelab.api.regexp.backtracking import MatchLimitError
from kubelab.node.programs.shell.commands.jq import values
from kubelab.node.programs.shell.commands.jq.parser import IDENTITY, JqParser, JqSyntaxError, Node
from kubelab.node.programs.shell.commands.jq.values import JqError, get_sort_key, is_true

MAX_STEPS = 1_000_000
# The functions that are written in terms of others.
LIBRARY = """
def select(f): if f then . else empty end;
def map(f): [.[] | f];
def map_values(f): .[] |= f;
def recurse(f): ., (f | recurse(f));
def recurse: recurse(.[]?);
def error(message): message | error;
def values: select(. != null);
def objects: select(type == "object");
def arrays: select(type == "array");
def strings: select(type == "string");
def numbers: select(type == "number");
def scalars: select(type | . != "object" and . != "array");
def add: reduce .[] as $item (null; . + $item);
def any(items; f): [limit(1; items | select(f))] != [];
def all(items; f): any(items; f | not) | not;
def any(f): any(.[]; f);
def all(f): all(.[]; f);
def any: any(.);
def all: all(.);
def IN(items): . as $value | any(items; . == $value);
def in(container): . as $key | container | has($key);
def inside(whole): . as $part | whole | contains($part);
def first: .[0];
def last: .[-1];
def first(f): limit(1; f);
def last(f): [f] | .[-1];
def range($stop): range(0; $stop);
def index($part): indices($part)[0];
def sort_by(f): [group_by(f)[][]];
def unique_by(f): [group_by(f)[][0]];
def unique: unique_by(.);
def min_by(f): sort_by(f)[0];
def max_by(f): sort_by(f)[-1];
def min: sort[0];
def max: sort[-1];
def to_entries: [keys_unsorted[] as $key | {$key, value: .[$key]}];
def from_entries: map({(.key // .name // .Key // .Name | tostring):
  (if has("value") then .value else .Value end)}) | add // {};
def with_entries(f): to_entries | map(f) | from_entries;
def del(f): delpaths([path(f)]);
def paths: path(..) | select(. != []);
def paths(f): path(.. | select(f)) | select(. != []);
def pick(f): . as $all | reduce path(f) as $path (null; setpath($path; $all | getpath($path)));
def walk(f): if type == "object" or type == "array" then map_values(walk(f)) end | f;
def env: $ENV;
def fromdateiso8601: fromdate;
def todateiso8601: todate;
def match(regex; flags): _matches(regex; flags)[];
def match(regex): match(regex; null);
def test(regex; flags): _matches(regex; flags) != [];
def test(regex): test(regex; null);
def _groups: [.captures[] | select(.name) | {(.name): .string}] | add // {};
def capture(regex): match(regex) | _groups;
def scan(regex): match(regex; "g") | if .captures == [] then .string else [.captures[].string] end;
def sub(regex; new; flags): reduce (_matches(regex; flags) | reverse[]) as $match
  (.; .[:$match.offset] + ($match | _groups | new) + .[$match.offset + $match.length:]);
def sub(regex; new): sub(regex; new; null);
def gsub(regex; new): sub(regex; new; "g");
def gsub(regex; new; flags): sub(regex; new; flags + "g");
def split(regex; flags): gsub(regex; "\\u0000"; flags) | split("\\u0000");
def splits(regex): split(regex; null)[];
."""


class Item(NamedTuple):
    value: Any
    path: tuple[Any, ...] | None = None


# The variables by `$name`, and the functions by `name/arity`.
Scope = Mapping[str, Any]
Items = Iterator[Item]


class Closure(NamedTuple):
    parameters: tuple[str, ...]
    body: Node
    scope: Scope


class LimitExceeded(Exception):
    """Raised when a filter takes more than MAX_STEPS steps."""


@cache
def _parse_library() -> tuple[Node, ...]:
    node, definitions = JqParser(LIBRARY).parse(), []
    while node != IDENTITY:
        definitions.append(node[1:4])
        node = node[4]
    return tuple(definitions)


class Evaluator:
    """Runs a filter. Each `evaluate_` method handles one kind of node."""

    def __init__(self, text: str, variables: Mapping[str, Any]) -> None:
        self.filter, self.steps = JqParser(text).parse(), 0
        self.scope = dict(variables)
        for name, parameters, body in _parse_library():
            self.scope[f"{name}/{len(parameters)}"] = Closure(parameters, body, self.scope)

    def run(self, value: Any) -> Iterator[Any]:
        """Yield the filter's outputs. Raises JqError, JqSyntaxError or LimitExceeded."""
        return self.iter_values(self.filter, Item(value), self.scope)

    def _count_step(self) -> None:
        self.steps += 1
        if self.steps > MAX_STEPS:
            raise LimitExceeded

    def evaluate(self, node: Node, item: Item, scope: Scope) -> Items:
        self._count_step()
        items: Items = getattr(self, f"evaluate_{node[0]}")(item, scope, *node[1:])
        return items

    def iter_values(self, node: Node, item: Item, scope: Scope) -> Iterator[Any]:
        return (each.value for each in self.evaluate(node, item, scope))

    def list_paths(self, node: Node, item: Item, scope: Scope) -> list[list[Any]]:
        paths = []
        for value, path in self.evaluate(node, Item(item.value, ()), scope):
            if path is None:
                raise JqError(f"Invalid path expression with result {values.to_json(value)[:30]}")
            paths.append(list(path))
        return paths

    def evaluate_identity(self, item: Item, scope: Scope) -> Items:
        yield item

    def evaluate_literal(self, item: Item, scope: Scope, value: Any) -> Items:
        yield Item(value)

    def evaluate_variable(self, item: Item, scope: Scope, name: str) -> Items:
        if name not in scope:
            raise JqSyntaxError(f"{name} is not defined")
        yield Item(scope[name])

    def evaluate_pipe(self, item: Item, scope: Scope, left: Node, right: Node) -> Items:
        for each in self.evaluate(left, item, scope):
            yield from self.evaluate(right, each, scope)

    def evaluate_comma(self, item: Item, scope: Scope, _: str, left: Node, right: Node) -> Items:
        yield from self.evaluate(left, item, scope)
        yield from self.evaluate(right, item, scope)

    def evaluate_index(self, item: Item, scope: Scope, node: Node, key: Node) -> Items:
        for parent in self.evaluate(node, item, scope):
            yield from (_get_child(parent, each) for each in self.iter_values(key, item, scope))

    def evaluate_iterate(self, item: Item, scope: Scope, node: Node) -> Items:
        for parent in self.evaluate(node, item, scope):
            for key in values.list_keys(parent.value):
                self._count_step()
                yield _get_child(parent, key)

    def evaluate_slice(self, item: Item, scope: Scope, *nodes: Node) -> Items:
        for value, start, end in product(*(self.iter_values(node, item, scope) for node in nodes)):
            try:
                yield Item(None if value is None else value[start:end])
            except (TypeError, KeyError):
                raise JqError(f"Cannot index {values.get_type(value)} with object") from None

    def evaluate_array(self, item: Item, scope: Scope, node: Node) -> Items:
        yield Item(list(self.iter_values(node, item, scope)))

    def evaluate_object(
        self, item: Item, scope: Scope, entries: tuple[tuple[Node, Node], ...]
    ) -> Items:
        choices = (self.iter_values(node, item, scope) for entry in entries for node in entry)
        for parts in product(*choices):
            self._count_step()
            if not all(isinstance(key, str) for key in parts[::2]):
                raise JqError("Object keys must be strings")
            yield Item(dict(zip(parts[::2], parts[1::2], strict=True)))

    def evaluate_binary(
        self, item: Item, scope: Scope, sign: str, left: Node, right: Node
    ) -> Items:
        for second in self.iter_values(right, item, scope):
            for first in self.iter_values(left, item, scope):
                yield Item(values.apply_operator(sign, first, second))

    def evaluate_logical(
        self, item: Item, scope: Scope, word: str, left: Node, right: Node
    ) -> Items:
        for first in self.iter_values(left, item, scope):
            if is_true(first) == (word == "or"):
                yield Item(word == "or")
            else:
                yield from (
                    Item(is_true(second)) for second in self.iter_values(right, item, scope)
                )

    def evaluate_alternative(
        self, item: Item, scope: Scope, _: str, left: Node, right: Node
    ) -> Items:
        present = [
            each for each in self.evaluate_try(item, scope, left, None) if is_true(each.value)
        ]
        yield from present or self.evaluate(right, item, scope)

    def evaluate_if(
        self, item: Item, scope: Scope, test: Node, body: Node, otherwise: Node
    ) -> Items:
        for value in self.iter_values(test, item, scope):
            yield from self.evaluate(body if is_true(value) else otherwise, item, scope)

    def evaluate_try(self, item: Item, scope: Scope, node: Node, handler: Node | None) -> Items:
        try:
            yield from self.evaluate(node, item, scope)
        except JqError as error:
            if handler is not None:
                yield from self.evaluate(handler, Item(error.args[0]), scope)

    def evaluate_binding(
        self, item: Item, scope: Scope, source: Node, name: str, body: Node
    ) -> Items:
        for value in self.iter_values(source, item, scope):
            yield from self.evaluate(body, item, {**scope, name: value})

    def evaluate_fold(
        self,
        item: Item,
        scope: Scope,
        word: str,
        source: Node,
        name: str,
        start: Node,
        update: Node,
        extract: Node = IDENTITY,
    ) -> Items:
        """Run `reduce` or `foreach`."""
        for state in self.iter_values(start, item, scope):
            for value in self.iter_values(source, item, scope):
                inner = {**scope, name: value}
                state = [None, *self.iter_values(update, Item(state), inner)][-1]
                if word == "foreach":
                    yield from self.evaluate(extract, Item(state), inner)
            if word == "reduce":
                yield Item(state)

    def evaluate_assignment(
        self, item: Item, scope: Scope, sign: str, left: Node, right: Node
    ) -> Items:
        paths = self.list_paths(left, item, scope)
        for operand in [None] if sign == "|=" else self.iter_values(right, item, scope):
            result, deleted = item.value, []
            for path in paths:
                old = values.get_path(result, path)
                if sign == "|=":
                    new = list(islice(self.iter_values(right, Item(old), scope), 1))
                elif sign in ("=", "//="):
                    new = [old if sign == "//=" and is_true(old) else operand]
                else:
                    new = [values.apply_operator(sign[0], old, operand)]
                result = values.set_path(result, path, new[0]) if new else result
                deleted += [] if new else [path]
            yield Item(values.delete_paths(result, deleted))

    def evaluate_definition(
        self,
        item: Item,
        scope: Scope,
        name: str,
        parameters: tuple[str, ...],
        body: Node,
        rest: Node,
    ) -> Items:
        inner = dict(scope)
        inner[f"{name}/{len(parameters)}"] = Closure(parameters, body, inner)
        return self.evaluate(rest, item, inner)

    def evaluate_call(self, item: Item, scope: Scope, name: str, nodes: tuple[Node, ...]) -> Items:
        key = f"{name}/{len(nodes)}"
        if key in scope:
            yield from self._call_closure(scope[key], item, scope, nodes)
        elif key == "path/1":
            yield from map(Item, self.list_paths(nodes[0], item, scope))
        elif key == "group_by/1":
            yield Item(self._group_values(item.value, scope, nodes[0]))
        elif key == "now/0":
            yield Item(scope["$__now"])
        elif key in ("limit/2", "range/2", *values.FUNCTIONS):
            eager = nodes[:1] if name == "limit" else nodes
            for arguments in product(*(self.iter_values(node, item, scope) for node in eager)):
                yield from self._call_builtin(key, item, scope, nodes, arguments)
        elif key != "empty/0":
            raise JqSyntaxError(f"{key} is not defined, or kubelab does not simulate it")

    def _call_builtin(
        self,
        key: str,
        item: Item,
        scope: Scope,
        nodes: tuple[Node, ...],
        arguments: tuple[Any, ...],
    ) -> Items:
        try:
            if key == "limit/2":
                return islice(self.evaluate(nodes[1], item, scope), max(0, arguments[0]))
            if key == "range/2":
                return (next(self.evaluate(("literal", n), item, scope)) for n in range(*arguments))
            return iter([Item(values.FUNCTIONS[key](item.value, *arguments))])
        except MatchLimitError:
            raise
        except (TypeError, ValueError, AttributeError, LookupError, ArithmeticError, re.error):
            raise JqError(f"{values.describe(item.value)} is not a valid input for {key}") from None

    def _call_closure(
        self, closure: Closure, item: Item, scope: Scope, nodes: tuple[Node, ...]
    ) -> Items:
        pairs = list(zip(closure.parameters, nodes, strict=True))
        filters = {f"{name.lstrip('$')}/0": Closure((), node, scope) for name, node in pairs}
        variables = {
            name: self.iter_values(node, item, scope) for name, node in pairs if name[0] == "$"
        }
        for chosen in product(*variables.values()):
            bound = dict(zip(variables, chosen, strict=True))
            inner = {**closure.scope, **filters, **bound} if pairs else closure.scope
            yield from self.evaluate(closure.body, item, inner)

    def _group_values(self, array: Any, scope: Scope, node: Node) -> list[list[Any]]:
        if not isinstance(array, list):
            raise JqError(f"{values.describe(array)} cannot be sorted, as it is not an array")
        keys = [get_sort_key(list(self.iter_values(node, Item(value), scope))) for value in array]
        order = sorted(range(len(array)), key=keys.__getitem__)
        return [[array[at] for at in group] for _, group in groupby(order, key=keys.__getitem__)]


def _get_child(parent: Item, key: Any) -> Item:
    path = None if parent.path is None else (*parent.path, key)
    return Item(values.get_index(parent.value, key), path)
