"""Helpers for examining and generating the syntax trees of an app."""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator

_DEFINITIONS = (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)
Fragment = ast.AST | list[ast.stmt]


def get_hidden_name(name: str) -> str:
    """Return the name that a hook or a generated variable has in an app's code."""
    return f"__kubelab_{name}__"


class _Filler(ast.NodeTransformer):
    def __init__(self, fragments: dict[str, Fragment]) -> None:
        self.fragments = {get_hidden_name(name): node for name, node in fragments.items()}

    def visit_Name(self, node: ast.Name) -> Fragment:
        return self.fragments.get(node.id, node)

    def visit_Expr(self, node: ast.Expr) -> Fragment:
        if isinstance(node.value, ast.Name):
            return self.visit_Name(node.value) or ast.copy_location(ast.Pass(), node)
        return self.generic_visit(node)


def build_statements(template: str, at: ast.AST, **fragments: Fragment) -> list[ast.stmt]:
    """Parse generated code at the position of a node. `$name` is a fragment or a hidden name."""
    tree = ast.parse(re.sub(r"\$(\w+)", get_hidden_name(r"\1"), template))
    for node in ast.walk(tree):
        ast.copy_location(node, at)
    _Filler(fragments).visit(tree)
    return tree.body


def build_expression(template: str, at: ast.AST, **fragments: Fragment) -> ast.expr:
    statement = build_statements(template, at, **fragments)[0]
    assert isinstance(statement, ast.Expr)
    return statement.value


def walk_scope(nodes: Iterable[ast.AST]) -> Iterator[ast.AST]:
    """Yield nodes and their descendants, except for what belongs to a nested scope."""
    pending = list(nodes)
    while pending:
        node = pending.pop()
        yield node
        if isinstance(node, ast.comprehension):
            pending += (node.iter, *node.ifs)
        elif not isinstance(node, (*_DEFINITIONS, ast.Lambda)):
            pending += ast.iter_child_nodes(node)


def contains(nodes: Iterable[ast.AST], *kinds: type) -> bool:
    return any(isinstance(node, kinds) for node in walk_scope(nodes))


def list_variables(function: ast.FunctionDef) -> list[str]:
    """Return the names of a function's parameters and local variables."""
    names, declared = [], []
    for node in walk_scope([function.args, *function.body]):
        if isinstance(node, ast.arg):
            names.append(node.arg)
        elif isinstance(node, ast.Name) and not isinstance(node.ctx, ast.Load):
            names.append(node.id)
        elif isinstance(node, ast.alias):
            names.append(node.asname or node.name.partition(".")[0])
        elif isinstance(node, (ast.Global, ast.Nonlocal)):
            declared += node.names
        elif name := getattr(node, "name", None) or getattr(node, "rest", None):
            names.append(name if isinstance(name, str) else name.id)
    return [name for name in dict.fromkeys(names) if name not in declared]


def get_called_name(node: ast.AST) -> str:
    """Return the last part of the name that a call uses, or an empty string."""
    function = node.func if isinstance(node, ast.Call) else None
    return str(getattr(function, "id", "") or getattr(function, "attr", ""))


def is_endless(node: ast.AST) -> bool:
    """Check for a loop that only an exception can end."""
    if isinstance(node, ast.While):
        repeats = isinstance(node.test, ast.Constant) and bool(node.test.value)
    else:
        repeats = isinstance(node, ast.For) and get_called_name(node.iter) in ("count", "cycle")
    return repeats and not contains([node], ast.Break, ast.Return, ast.Raise)
