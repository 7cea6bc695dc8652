"""Rewrites generator functions so that snapshots can record and restore their generators.

The body becomes an inner function whose variables are in its closure, and each `yield` becomes a
`return` with a number. To continue, the function is called with that number as its `place`, and
skips every statement until it gets there. A function that this cannot express is left as it is.
"""

from __future__ import annotations

import ast
from itertools import groupby
from typing import cast

from kubelab.node.programs.pyapp import syntax
from kubelab.node.programs.pyapp.library.iterators import FINISHED
from kubelab.node.programs.pyapp.syntax import build_statements, contains, walk_scope

YIELDS = (ast.Yield, ast.YieldFrom)

_YIELD = """
if not $place: return {number}, $value
$place = 0
$received = $receive()
"""
_YIELD_FROM = """
if not $place: {cursor} = $Cursor($value)
$received, $place = $receive if $place else None, 0
if {cursor}.advance($received): return {number}, {cursor}.value
$received = {cursor}.value
"""
_FOR = """
if not $place: {cursor} = $Cursor($items)
while {in_body} if $place else {cursor}.advance():
    if not $place: $target = {cursor}.value
    $body
else: $orelse
"""
_BRANCH = """
{keyword} ({in_body} if $place else $test): $body
else: $orelse
"""
_FUNCTION = """
if False: {targets} = None
def $resume($place, $receive):
    nonlocal {names}
    $declarations
    $body
    return {finished}, None
return $Generator($resume, {is_endless})
"""


def can_rewrite(function: ast.FunctionDef) -> bool:
    """Check that each `yield` is a statement or is assigned, and that none needs a cleanup."""
    nodes = list(walk_scope(function.body))
    simple = [node.value for node in nodes if isinstance(node, (ast.Expr, ast.Assign))]
    for node in nodes:
        if isinstance(node, YIELDS) and node not in simple:
            return False
        if isinstance(node, ast.Name) and node.id in ("super", "locals", "GeneratorExit"):
            return False
        if isinstance(node, ast.stmt) and contains([node], *YIELDS):
            if isinstance(node, ast.Try):
                if node.finalbody or contains([*node.handlers, *node.orelse], *YIELDS):
                    return False
            elif not isinstance(node, (ast.Expr, ast.Assign, ast.If, ast.While, ast.For)):
                return False
    return True


def rewrite(function: ast.FunctionDef, body: list[ast.stmt], is_endless: bool) -> list[ast.stmt]:
    """Return the statements that replace the body of a generator function."""
    rewriter = _Rewriter(syntax.list_variables(function))
    statements = rewriter.rewrite_block([rewriter.visit(statement) for statement in body])
    template = _FUNCTION.format(
        targets=" = ".join(rewriter.variables),
        names=", ".join(rewriter.variables),
        finished=FINISHED,
        is_endless=is_endless,
    )
    return build_statements(template, function, body=statements, declarations=rewriter.declarations)


class _Rewriter(ast.NodeTransformer):
    def __init__(self, variables: list[str]) -> None:
        self.variables = [*variables, "$received"]
        self.declarations: list[ast.stmt] = []
        self.last_yield = 0

    def visit(self, node: ast.AST) -> ast.stmt:
        """Adapt the statements whose meaning would change in the inner function."""
        if isinstance(node, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            return node
        if isinstance(node, ast.Return):
            value = node.value or syntax.build_expression("None", node)
            return build_statements(f"return {FINISHED}, $value", node, value=value)[0]
        if isinstance(node, ast.AnnAssign) and node.value:
            return ast.copy_location(ast.Assign([node.target], node.value), node)
        if isinstance(node, (ast.Global, ast.Nonlocal)):
            self.declarations.append(node)
        if isinstance(node, (ast.Global, ast.Nonlocal, ast.AnnAssign)):
            return ast.copy_location(ast.Pass(), node)
        return cast(ast.stmt, self.generic_visit(node))

    def rewrite_block(self, block: list[ast.stmt]) -> list[ast.stmt]:
        result = []
        for has_yield, group in groupby(block, lambda statement: contains([statement], *YIELDS)):
            statements = list(group)
            if not has_yield:
                result += build_statements("if not $place: $body", statements[0], body=statements)
                continue
            for statement in statements:
                body = self._rewrite_statement(statement)
                template = f"if $place <= {self.last_yield}: $body"
                result += build_statements(template, statement, body=body)
        return result

    def _add_cursor(self) -> str:
        self.variables.append(f"$cursor{len(self.variables)}")
        return self.variables[-1]

    def _rewrite_statement(self, node: ast.stmt) -> list[ast.stmt]:
        if isinstance(node, ast.Try):
            node.body = self.rewrite_block(node.body)
            return [node]
        if isinstance(node, (ast.If, ast.While, ast.For)):
            body = self.rewrite_block(node.body)
            in_body = f"$place <= {self.last_yield}"
            blocks = {"body": body, "orelse": self.rewrite_block(node.orelse)}
            if isinstance(node, ast.For):
                template = _FOR.format(cursor=self._add_cursor(), in_body=in_body)
                return build_statements(
                    template, node, items=node.iter, target=node.target, **blocks
                )
            template = _BRANCH.format(keyword=type(node).__name__.lower(), in_body=in_body)
            return build_statements(template, node, test=node.test, **blocks)
        assert isinstance(node, (ast.Expr, ast.Assign)) and isinstance(node.value, YIELDS)
        self.last_yield += 1
        if isinstance(node.value, ast.Yield):
            template = _YIELD.format(number=self.last_yield)
        else:
            template = _YIELD_FROM.format(number=self.last_yield, cursor=self._add_cursor())
        value = node.value.value or syntax.build_expression("None", node)
        node.value = ast.copy_location(
            ast.Name(syntax.get_hidden_name("received"), ast.Load()), node
        )
        return [*build_statements(template, node, value=value), node]
