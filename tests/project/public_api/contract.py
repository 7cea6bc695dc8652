"""The contract for the results of the public API, and a way to collect them from an example."""

import ast
import importlib.util
import json
import pickle
import re

import yaml

from kubelab.sim.interface.tables import MAX_CELL_LENGTH
from kubelab.sim.tree import Obj

MAX_LINES, MAX_WIDTH = 150, 2 * MAX_CELL_LENGTH
# A display that has neither rows nor lines must be shorter still.
MAX_SINGLE_LINE = 300
# Data for programs, which is shown in full to those who ask for it.
RAW_DATA = ("blob", "body", "frame", "to_records", "value")


class _Recorder(ast.NodeTransformer):
    """Passes the value of every call, attribute and index to `_record`."""

    def visit_Call(self, node):
        name = getattr(getattr(node, "func", node), "attr", "")
        self.generic_visit(node)
        if not isinstance(getattr(node, "ctx", ast.Load()), ast.Load):
            return node
        return ast.Call(ast.Name("_record", ast.Load()), [ast.Constant(name), node], [])

    visit_Attribute = visit_Subscript = visit_Call

    def visit_ClassDef(self, node):
        # The simulation calls this code, with its own arguments.
        return node

    visit_FunctionDef = visit_Lambda = visit_ClassDef


def record_results(test, documented):
    """Make a doctest collect what the documented name returns, and all of kubelab's objects."""
    results = []

    def record(name, value):
        is_own = type(value).__module__.startswith("kubelab.")
        is_code = isinstance(value, type) or (callable(value) and not is_own)
        is_new = not any(value is other for _, other in results)
        if (is_own or name == documented) and is_new and not is_code and name not in RAW_DATA:
            results.append((name, value))
        return value

    test.globs["_record"] = record
    for example in test.examples:
        example.source = ast.unparse(_Recorder().visit(ast.parse(example.source))) + "\n"
    return results


def display(value):
    """Return the text that a notebook shows for a value."""
    from IPython.lib.pretty import pretty

    return pretty(value)


def find_violations(name, value):
    """Describe each way in which a result, a slice of it or its first item breaks the contract."""
    parts = {name: value}
    if isinstance(value, (list, tuple)) and value and not hasattr(value, "_fields"):
        parts |= {f"{name}[:2]": value[:2], f"{name}[0]": value[0]}
        if hasattr(value, "to_records") and value[:2].to_records() != value.to_records()[:2]:
            yield f"{name}: a slice has other rows"
        if isinstance(value[0], (Obj, tuple)) and not hasattr(value, "to_records"):
            yield f"{name}: a list of records is not a table"
    for label, part in parts.items():
        for check in (_check_display, _check_table, _check_data):
            yield from (f"{label} ({type(part).__name__}): {text}" for text in check(part))


def _check_display(value):
    # Views, charts and questions display as pictures and widgets, which have their own tests.
    if hasattr(value, "_repr_mimebundle_") or not importlib.util.find_spec("IPython"):
        return
    text = display(value)
    lines = text.split("\n")
    if re.search(r" at 0x[0-9a-f]+", text):
        yield "displays a memory address"
    if isinstance(value, str) and "\n" in value.strip() and text == repr(value):
        yield "displays its lines in quotes"
    if isinstance(value, str) and text == value.rstrip("\n"):
        # The output of a command is as long as in a terminal.
        return
    width = max(map(len, lines))
    if len(lines) > MAX_LINES or width > (MAX_WIDTH if lines[1:] else MAX_SINGLE_LINE):
        yield f"displays {len(lines)} lines of up to {width} characters"


def _check_table(value):
    if type(value).__name__ == "DataFrame":
        return
    if not hasattr(value, "to_records"):
        if hasattr(value, "_build_table"):
            yield "is a table without to_records"
        return
    records = value.to_records()
    if not all(type(record) is dict for record in records):
        yield "has records that are not plain dictionaries"
    if importlib.util.find_spec("pandas") and len(value.to_pandas()) != len(records):
        yield "has other rows as a DataFrame"


def _check_data(value):
    is_objects = isinstance(value, list) and all(isinstance(one, Obj) for one in value)
    if not (is_objects or isinstance(value, Obj) or (isinstance(value, str) and len(value) < 9999)):
        return
    plain = json.loads(json.dumps(value))
    if not yaml.safe_dump(value) == yaml.dump(value) == yaml.safe_dump(plain):
        yield "does not dump as plain YAML"
    if pickle.loads(pickle.dumps(value)) != plain:
        yield "changes when it is pickled"
