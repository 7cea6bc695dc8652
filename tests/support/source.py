"""A parsed source file for the lint rules, with its syntax tree and each node's parent.

`parse` returns a `File`. A rule iterates over nodes of certain types, as in `file.of(ast.Call)`,
and yields findings created by `file.found`.
"""

from __future__ import annotations

import ast
from collections.abc import Iterator
from itertools import chain
from typing import Any, NamedTuple

Function = (ast.FunctionDef, ast.AsyncFunctionDef)


class Finding(NamedTuple):
    """A rule violation, with its location and how to fix it."""

    path: str
    line: int
    what: str
    remedy: str

    def __str__(self) -> str:
        return f"{self.path}:{self.line}: {self.what}; {self.remedy}"


class File(NamedTuple):
    """A source file's path, text and syntax tree, with its nodes indexed by type and parent."""

    path: str
    text: str
    tree: ast.Module
    kinds: dict[type[ast.AST], list[Any]]
    parents: dict[ast.AST, ast.AST]

    @property
    def is_test(self) -> bool:
        return self.path.startswith("tests/")

    def of(self, *kinds: type[ast.AST]) -> Iterator[Any]:
        """Iterate over all nodes of the given types."""
        return chain.from_iterable(self.kinds.get(kind, ()) for kind in kinds)

    def above(self, node: ast.AST) -> Iterator[ast.AST]:
        """Yield a node's ancestors, innermost first."""
        while node in self.parents:
            node = self.parents[node]
            yield node

    def found(self, node: ast.AST | int, what: str, remedy: str) -> Finding:
        line = node if isinstance(node, int) else getattr(node, "lineno", 1)
        return Finding(self.path, line, what, remedy)


def parse(path: str, text: str) -> File:
    """Parse and index a file for the rules."""
    tree = ast.parse(text)
    nodes: list[ast.AST] = [tree]
    kinds: dict[type[ast.AST], list[Any]] = {}
    parents: dict[ast.AST, ast.AST] = {}
    for node in nodes:  # The list grows during the loop.
        kinds.setdefault(type(node), []).append(node)
        for name in node._fields:
            value = getattr(node, name, None)
            for child in value if type(value) is list else (value,):
                # Skip nodes without fields, such as `Load` and `Pass`, because no rule needs them.
                if isinstance(child, ast.AST) and child._fields:
                    parents[child] = node
                    nodes.append(child)
    return File(path, text, tree, kinds, parents)


def called(node: ast.AST) -> str:
    """Return the called function's name if the node calls a plain name, or '' otherwise."""
    if isinstance(node, ast.Call) and isinstance(node.func, ast.Name):
        return node.func.id
    return ""
