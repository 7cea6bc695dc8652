"""Split a notebook cell into statements, and find the global names that each of them uses."""

from __future__ import annotations

import ast
import symtable
import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass, field

Function = ast.FunctionDef | ast.AsyncFunctionDef
Comprehension = ast.ListComp | ast.SetComp | ast.DictComp | ast.GeneratorExp
# IPython turns a cell with one of these magics into a call whose last argument is Python code.
PYTHON_MAGICS = tuple(f"get_ipython().run_cell_magic('{name}'," for name in ("time", "capture"))
# A method whose name starts with one of these words is assumed to modify its object.
MODIFYING_METHODS = (
    *("add", "append", "clear", "discard", "extend", "insert", "pop", "register", "remove"),
    *("reverse", "rotate", "seed", "set", "sort", "subtract", "update"),
)


@dataclass
class Names:
    """The global names in a statement. `later` ones are used only when its functions are called."""

    bound: set[str] = field(default_factory=set)
    read: set[str] = field(default_factory=set)
    modified: set[str] = field(default_factory=set)
    # The names whose methods are called.
    receivers: set[str] = field(default_factory=set)
    read_later: set[str] = field(default_factory=set)
    modified_later: set[str] = field(default_factory=set)
    modifies_arguments: bool = False


@dataclass
class Statement:
    """A top-level statement."""

    node: ast.stmt
    text: str
    names: Names

    @property
    def is_import(self) -> bool:
        return isinstance(self.node, ast.Import | ast.ImportFrom)

    @property
    def is_definition(self) -> bool:
        return isinstance(self.node, Function | ast.ClassDef)

    @property
    def replaces_names(self) -> bool:
        """Whether the earlier statements that bound the same names no longer matter."""
        if isinstance(self.node, ast.Import):
            return bool(self.node.names[0].asname) or "." not in self.node.names[0].name
        return not isinstance(self.node, ast.If | ast.Try | ast.For | ast.While | ast.Match)


def split_cell(source: str) -> list[Statement]:
    """Return a cell's statements, with one import per name. A cell that is invalid has none."""
    with suppress(SyntaxError, ValueError):
        return list(_iter_statements(ast.parse(source).body, source.split("\n")))
    return []


def _iter_statements(nodes: list[ast.stmt], lines: list[str]) -> Iterator[Statement]:
    for node in nodes:
        text = _get_text(node, lines)
        match node:
            case ast.Import() | ast.ImportFrom():
                for alias in node.names:
                    single = type(node)(**{**vars(node), "names": [alias]})
                    yield Statement(single, ast.unparse(single), _find_names(single))
            case ast.If() if ast.unparse(node.test) == "__name__ == '__main__'":
                yield from _iter_statements(node.body, lines)
            case ast.Expr(ast.Call(args=[_, _, body])) if text.startswith(PYTHON_MAGICS):
                yield from split_cell(ast.literal_eval(body))
            case _:
                yield Statement(node, text, _find_names(node))


def _get_text(node: ast.stmt, lines: list[str]) -> str:
    """Return a statement with its comments, or reformat it if it is indented or shares a line."""
    first = min(part.lineno for part in (node, *getattr(node, "decorator_list", ())))
    own = lines[first - 1 : node.end_lineno]
    if node.col_offset or own[-1].encode()[node.end_col_offset :].lstrip().startswith(b";"):
        return ast.unparse(node)
    return "\n".join(own).rstrip()


def _find_names(*nodes: ast.AST) -> Names:
    finder = _NameFinder()
    finder.visit_all(*nodes)
    return finder.names


class _NameFinder(ast.NodeVisitor):
    """Visits code in the order in which it runs, so a name that it binds first is not an input."""

    def __init__(self) -> None:
        self.names = Names()
        self.scopes = [self.names.bound]

    def visit_all(self, *nodes: ast.AST | None) -> None:
        for node in filter(None, nodes):
            self.visit(node)

    @contextmanager
    def open_scope(self) -> Iterator[None]:
        self.scopes.append(set())
        yield
        self.scopes.pop()

    def add_root(self, names: set[str], node: ast.expr) -> None:
        """Add the `a` of an expression such as `a.b[c]`, if it comes from another statement."""
        while isinstance(node, ast.Attribute | ast.Subscript):
            node = node.value
        if isinstance(node, ast.Name) and not any(node.id in scope for scope in self.scopes):
            names.add(node.id)

    def visit_Name(self, node: ast.Name) -> None:
        if isinstance(node.ctx, ast.Store):
            self.scopes[-1].add(node.id)
        else:
            self.add_root(self.names.read, node)

    def visit_Attribute(self, node: ast.Attribute | ast.Subscript) -> None:
        if not isinstance(node.ctx, ast.Load):
            self.add_root(self.names.modified, node)
        self.generic_visit(node)

    def visit_Call(self, node: ast.Call) -> None:
        self.note_call(node.func)
        if isinstance(node.func, ast.Name) and node.func.id == "setattr" and node.args:
            self.add_root(self.names.modified, node.args[0])
        self.generic_visit(node)

    def note_call(self, function: ast.expr) -> None:
        if isinstance(function, ast.Attribute):
            self.add_root(self.names.receivers, function)
            if function.attr.startswith(MODIFYING_METHODS):
                self.add_root(self.names.modified, function)

    def visit_Assign(self, node: ast.Assign) -> None:
        self.visit_all(node.value, *node.targets)

    def visit_AnnAssign(self, node: ast.AnnAssign) -> None:
        self.visit_all(node.annotation, node.value, node.value and node.target)

    def visit_AugAssign(self, node: ast.AugAssign) -> None:
        self.add_root(self.names.read, node.target)
        self.visit_all(node.value, node.target)

    def visit_For(self, node: ast.For) -> None:
        self.visit_all(node.iter, node.target, *node.body, *node.orelse)

    def visit_ExceptHandler(self, node: ast.ExceptHandler | ast.MatchAs | ast.MatchStar) -> None:
        if node.name:
            self.scopes[-1].add(node.name)
        self.generic_visit(node)

    def visit_Import(self, node: ast.Import | ast.ImportFrom) -> None:
        for alias in node.names:
            if isinstance(node, ast.ImportFrom) and alias.name == "*":
                module = sys.modules.get(node.module or "")
                public = [name for name in dir(module) if not name.startswith("_")]
                self.scopes[-1].update(getattr(module, "__all__", public))
            else:
                self.scopes[-1].add(alias.asname or alias.name.partition(".")[0])

    def visit_ListComp(self, node: Comprehension) -> None:
        with self.open_scope():
            for loop in node.generators:
                self.visit_all(loop.iter, loop.target, *loop.ifs)
            self.visit_all(*(getattr(node, part, None) for part in ("elt", "key", "value")))

    def visit_decorators(self, node: Function | ast.ClassDef) -> None:
        for decorator in node.decorator_list:
            self.note_call(decorator)
            self.visit(decorator)

    def visit_ClassDef(self, node: ast.ClassDef) -> None:
        self.visit_decorators(node)
        with self.open_scope():
            self.visit_all(*node.bases, *node.keywords, *node.body)
        self.scopes[-1].add(node.name)

    def visit_FunctionDef(self, node: Function) -> None:
        self.visit_decorators(node)
        self.visit_all(node.returns)
        self.visit_Lambda(node)
        self.scopes[-1].add(node.name)

    def visit_Lambda(self, node: Function | ast.Lambda) -> None:
        self.visit(node.args)
        body = node.body if isinstance(node.body, list) else [node.body]
        changes = _NameFinder()
        # Nested functions count too, as in a decorator that takes arguments.
        for part in (part for statement in body for part in ast.walk(statement)):
            if isinstance(part, ast.Call):
                changes.note_call(part.func)
            elif isinstance(part, ast.Attribute | ast.Subscript) and type(part.ctx) is not ast.Load:
                changes.add_root(changes.names.modified, part)
        tables = symtable.symtable(ast.unparse(node), "<cell>", "exec").get_children()
        for table in tables:
            tables += table.get_children()
            for symbol in table.get_symbols():
                name = symbol.get_name()
                if symbol.is_parameter():
                    self.names.modifies_arguments |= name in changes.names.modified
                elif symbol.is_global():
                    self.names.read_later.add(name)
                    if symbol.is_assigned() or name in changes.names.modified:
                        self.names.modified_later.add(name)

    visit_Subscript = visit_Attribute
    visit_MatchAs = visit_MatchStar = visit_ExceptHandler
    visit_ImportFrom = visit_Import
    visit_SetComp = visit_DictComp = visit_GeneratorExp = visit_ListComp
    visit_AsyncFunctionDef = visit_FunctionDef
