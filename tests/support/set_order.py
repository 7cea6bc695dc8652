"""A lint rule against depending on set order, which varies with PYTHONHASHSEED.

The rule tracks variables within their function and attributes of `self` within their class. A name
that is ever assigned a set may be tested for membership, counted or sorted, but not iterated over.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator

from tests.support.source import File, Finding, Function, called

# Functions whose result does not depend on the order of their argument.
ORDERLESS = {"sorted", "len", "any", "all", "sum", "min", "max", "set", "frozenset", "bool"}
ORDERED = {"list", "tuple", "iter", "enumerate", "zip", "map", "filter", "deque", "reversed"}
SETS = {"set", "frozenset"}
SET_METHODS = {"union", "intersection", "difference", "symmetric_difference"}
ANNOTATIONS = ("set[", "frozenset[", "Set[", "AbstractSet[")
# Nodes that can iterate over a set.
LOOPS = (ast.For, ast.AsyncFor, ast.ListComp, ast.DictComp, ast.GeneratorExp, ast.Starred, ast.Call)

# Maps each name that is assigned a set to the places where that happens.
Given = dict[str, list[ast.AST]]


def set_order(file: File) -> Iterator[Finding]:
    """Find iteration over a set, whose order depends on PYTHONHASHSEED."""
    remedy = "use a dict, or `sorted(...)`"
    given = _given(file)
    for node in file.of(*LOOPS):
        looped: list[ast.AST] = []
        if isinstance(node, (ast.For, ast.AsyncFor)):
            looped = [node.iter]
        elif isinstance(node, (ast.ListComp, ast.DictComp)):
            looped = [part.iter for part in node.generators]
        elif isinstance(node, ast.GeneratorExp) and called(file.parents[node]) not in ORDERLESS:
            looped = [part.iter for part in node.generators]
        elif isinstance(node, ast.Starred) and not isinstance(file.parents[node], ast.Set):
            looped = [node.value]
        elif called(node) in ORDERED and called(file.parents[node]) not in ORDERLESS:
            looped = list(node.args)
        elif isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
            if node.func.attr == "join":
                looped = list(node.args)
            elif node.func.attr == "pop" and not node.args:
                looped = [node.func.value]
        for part in looped:
            if is_set(file, given, part):
                yield file.found(part, f"the order of a set, `{ast.unparse(part)}`", remedy)


def is_set(file: File, given: Given, node: ast.AST) -> bool:
    """Check whether an expression is a set, judging only by its enclosing function or class."""
    if isinstance(node, (ast.Set, ast.SetComp)) or called(node) in SETS:
        return True
    if isinstance(node, ast.BinOp) and isinstance(
        node.op, (ast.BitOr, ast.BitAnd, ast.Sub, ast.BitXor)
    ):
        return is_set(file, given, node.left) or is_set(file, given, node.right)
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
        return node.func.attr in SET_METHODS and is_set(file, given, node.func.value)
    places = given.get(_name(node))
    if not places:
        return False
    within = Function if isinstance(node, ast.Name) else ast.ClassDef
    scope = next((up for up in file.above(node) if isinstance(up, within)), file.tree)
    return any(scope in file.above(place) for place in places)


def _given(file: File) -> Given:
    """Collect the variables and attributes of `self` that are assigned or annotated as a set."""
    given: Given = {}
    for node in file.of(ast.arg, ast.AnnAssign):
        if node.annotation and ast.unparse(node.annotation).startswith(ANNOTATIONS):
            name = node.arg if isinstance(node, ast.arg) else _name(node.target)
            given.setdefault(name, []).append(node)
    for node in file.of(ast.Assign):
        if isinstance(node.value, (ast.Set, ast.SetComp)) or called(node.value) in SETS:
            for target in node.targets:
                given.setdefault(_name(target), []).append(node)
    given.pop("", None)
    return given


def _name(node: ast.AST) -> str:
    """Return the name of a variable or an attribute of `self`, or '' for any other node."""
    if isinstance(node, ast.Name):
        return node.id
    if isinstance(node, ast.Attribute) and getattr(node.value, "id", "") == "self":
        return f"self.{node.attr}"
    return ""
