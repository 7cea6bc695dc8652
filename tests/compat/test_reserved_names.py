"""No class uses a name that an alias has reserved.

The import hook sets each alias on its class. It would silently replace a new method of that name,
and redirect an assignment on `self` to another attribute.
"""

import ast
import importlib
import pkgutil
import sys
from functools import cache
from pathlib import Path

import pytest

import kubelab
from kubelab._compat import table

pytestmark = [pytest.mark.native, pytest.mark.promise]

SAMPLE = """
class Sample:
    field: int
    constant = first, second = 1, 2

    def method(self, other):
        local = other.foreign = self.read
        self.assigned, self.unpacked = 1, 2
        self.annotated: list = []

    class Inner:
        def nested(self):
            self.inner = 1
"""


def list_own_names(definition):
    """Return the names that a class statement defines, or assigns on `self`."""
    names = set()
    for statement in definition.body:
        if isinstance(statement, (ast.FunctionDef, ast.AsyncFunctionDef, ast.ClassDef)):
            names.add(statement.name)
        if isinstance(statement, ast.ClassDef):
            continue
        for node in ast.walk(statement):
            match node:
                case ast.Attribute(value=ast.Name(id="self"), attr=name, ctx=ast.Store()):
                    names.add(name)
                case ast.Name(id=name, ctx=ast.Store()):
                    if isinstance(statement, (ast.Assign, ast.AnnAssign)):
                        names.add(name)
    return names


@cache
def read_classes(module):
    tree = ast.parse(Path(sys.modules[module].__file__).read_bytes())
    return {one.name: list_own_names(one) for one in tree.body if isinstance(one, ast.ClassDef)}


def list_relatives(owner):
    """Return the classes whose code can run on an instance that has this class's aliases."""
    relatives = set(owner.__mro__)
    for subclass in type.__subclasses__(owner):
        relatives |= list_relatives(subclass)
    return {one for one in relatives if one.__module__.startswith("kubelab.")}


def find_conflicts(renamed):
    for module, names in renamed.items():
        for old_name, new_name in names.items():
            class_name, _, member = old_name.rpartition(".")
            if not class_name:
                continue
            for one in list_relatives(getattr(importlib.import_module(module), class_name)):
                if member in read_classes(one.__module__).get(one.__qualname__, ()):
                    yield (
                        f"{one.__module__}.{one.__name__} uses {member!r}, which is reserved as an "
                        f"alias of {class_name}.{new_name}. Choose another name."
                    )


def test_no_class_defines_or_assigns_an_aliased_name():
    # A subclass is known only after its module has been imported.
    for module in pkgutil.walk_packages(kubelab.__path__, "kubelab."):
        importlib.import_module(module.name)
    assert sorted(find_conflicts(table.RENAMED)) == []


def test_definitions_and_assignments_on_self_are_found():
    expected = "field constant first second method assigned unpacked annotated Inner"
    assert list_own_names(ast.parse(SAMPLE).body[0]) == set(expected.split())


def test_a_conflict_says_what_to_do():
    renamed = {"kubelab.control_plane.etcd.store.mvcc": {"Store.raft_term": "term"}}
    assert (
        "kubelab.control_plane.etcd.store.mvcc.Store uses 'raft_term', which is reserved as an "
        "alias of Store.term. Choose another name."
    ) in find_conflicts(renamed)
