"""Replies are dispatched by name, so the type checker cannot see a misspelled one."""

import ast
from collections import Counter, defaultdict

import pytest

from tests.support.tidy import ROOT

pytestmark = pytest.mark.slow

PARAMETERS = ("reply", "then")


@pytest.mark.sweep
def test_every_reply_string_names_a_method():
    methods, positions, calls = defaultdict(set), defaultdict(set), []
    for path in (ROOT / "kubelab").rglob("*.py"):
        group, *inner = path.relative_to(ROOT).parts[1:]
        package = inner[0] if group in ("api", "control_plane") else group
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
                calls.append((path, package, node))
            elif isinstance(node, ast.ClassDef):
                for method in (one for one in node.body if isinstance(one, ast.FunctionDef)):
                    methods[package].add(method.name)
                    for i, parameter in enumerate(method.args.args[1:]):
                        if parameter.arg in PARAMETERS:
                            positions[package, method.name].add(i)
    checked, missing = Counter(), []
    for path, package, call in calls:
        indexes = positions[package, call.func.attr]
        if package == "controllers" and getattr(call.func.value, "attr", "") != "process":
            # Controllers pass the reply by position. `Client` has methods with the same names.
            indexes = indexes | positions["client", call.func.attr]
        values = [keyword.value for keyword in call.keywords if keyword.arg in PARAMETERS]
        for value in values or [call.args[i] for i in indexes if i < len(call.args)]:
            if isinstance(value, ast.JoinedStr):
                value = value.values[-1]
            text = value.value if isinstance(value, ast.Constant) else None
            name = text.rpartition(".")[2] if isinstance(text, str) else ""
            if name.isidentifier() and name.islower():
                checked[package] += 1
                if name not in methods[package] and name not in methods["client"]:
                    missing.append(f"{path.relative_to(ROOT)}:{call.lineno}: {text}")
    # If one of these packages moves, its names must not silently drop out.
    assert methods["client"] and checked["controllers"] > 30 and checked.total() > 120, checked
    assert not missing, "\n".join(missing)
