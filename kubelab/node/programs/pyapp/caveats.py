"""Finds the code in an app that depends on state which snapshots cannot reach."""

from __future__ import annotations

import ast
from functools import lru_cache

from kubelab.node.programs.pyapp.library import catalog

_REPEATED = "is not undone by a rewind, and can be repeated after a wait"
_SIGNAL_PREFIXES = ("request_", "appcontext_", "got_request_", "template_", "before_", "message_")


@lru_cache(maxsize=256)
def list_caveats(source: str, path: str) -> tuple[str, ...]:
    """Return a line for the log about each way in which a valid file may behave differently."""
    nodes = list(ast.walk(ast.parse(source.encode("utf-8", "surrogateescape"), path)))
    libraries = [
        alias.asname or alias.name
        for node in nodes
        if isinstance(node, ast.Import)
        for alias in node.names
        if catalog.is_known(alias.name)
    ]
    notes = (_describe_caveat(node, path, libraries) for node in nodes)
    return tuple(dict.fromkeys(f"kubelab: {note}\n" for note in notes if note))


def _describe_caveat(node: ast.AST, path: str, libraries: list[str]) -> str:
    match node:
        case ast.FunctionDef(name="__del__"):
            return f"the __del__ methods in {path} are never called"
        case ast.Call(func=ast.Name(id="id")):
            return f"in {path}, id() of an object that a request creates changes at each wait"
        case ast.Attribute(attr="__subclasses__"):
            return f"in {path}, __subclasses__() can list a class again after a wait or a rewind"
        case ast.Attribute(ast.Name(id=module), name, ast.Store()) if module in libraries:
            return f"in {path}, the assignment to {module}.{name} {_REPEATED}"
        case ast.Attribute(ast.Name(id=name) | ast.Attribute(attr=name), "connect" | "connect_via"):
            if name.startswith(_SIGNAL_PREFIXES):
                return f"in {path}, connecting to the signal {name} {_REPEATED}"
    return ""
