"""The import hook that applies the compatibility table.

Importing an old module path returns the current module itself, never a second copy. Old attribute
names are resolved by a module-level `__getattr__` that the hook adds, so they appear neither in
`dir()` nor to the type checker, and new code cannot come to depend on them by accident.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Sequence
from functools import cache, partial
from importlib import import_module
from importlib.machinery import ModuleSpec
from importlib.util import find_spec
from operator import attrgetter
from types import ModuleType
from typing import TYPE_CHECKING

from kubelab._compat.table import MOVED, RENAMED, SPLIT

if TYPE_CHECKING:
    from importlib.abc import Loader, MetaPathFinder
else:
    # The base classes are optional, and their module is slow to import.
    Loader = MetaPathFinder = object

# These packages import a submodule on first access, so that a name such as
# `kubelab.addons.ingress.nginx.MANIFEST` works after a plain `import kubelab`.
LAZY_PACKAGES = (
    "kubelab",
    "kubelab.addons",
    "kubelab.addons.devices",
    "kubelab.addons.ingress",
    "kubelab.addons.metrics",
    "kubelab.learn",
    "kubelab.views",
)
# A lesson whose questions have moved to its `lesson.yaml` used to define these constants.
UNITS_PREFIX = "kubelab.learn.units.nb"
UNIT_CONSTANTS = ("UNIT", "MOMENTS", "FORMER", "EXERCISES")


def current_path(name: str) -> str:
    """Return the current path of a module, given an old or a current one."""
    if name in MOVED:
        return MOVED[name]
    parent, _, child = name.rpartition(".")
    if not parent:
        return name
    path = f"{current_path(parent)}.{child}"
    return MOVED.get(path, path)


def _index_by_package() -> dict[str, dict[str, str]]:
    index: dict[str, dict[str, str]] = {}
    for old_path in MOVED:
        parent, _, child = old_path.rpartition(".")
        index.setdefault(current_path(parent), {})[child] = old_path
    return index


# Current package path: the names that its submodules used to have, with their old paths.
OLD_SUBMODULES = _index_by_package()


@cache
def _index_by_old_name() -> dict[str, list[tuple[str, str]]]:
    index: dict[str, list[tuple[str, str]]] = {}
    for module_name, names in RENAMED.items():
        for old_name, new_name in names.items():
            if "." not in old_name and ":" not in new_name:
                index.setdefault(old_name, []).append((module_name, new_name))
    return index


def resolve_old_name(module_name: str, name: str) -> object:
    """Look up an attribute that a module had in an earlier release.

    Raises:
        AttributeError: The module never had that attribute.
    """
    if name == "__path__":
        # Python asks for this attribute in every `from module import name`.
        raise AttributeError(name)
    if replacement := RENAMED.get(module_name, {}).get(name):
        owner, _, new_name = replacement.rpartition(":")
        return attrgetter(new_name)(import_module(owner or module_name))
    if name in UNIT_CONSTANTS and module_name.startswith(UNITS_PREFIX):
        number = module_name.removeprefix(UNITS_PREFIX).partition("_")[0]
        unit = import_module("kubelab.learn.exercises.lookup").load_unit(number)
        return unit if name == "UNIT" else getattr(unit, name.lower())
    if old_path := OLD_SUBMODULES.get(module_name, {}).get(name):
        return import_module(MOVED[old_path])
    if module_name in SPLIT and not _is_submodule(module_name, name):
        parts = (import_module(part) for part in SPLIT[module_name])
        if name == "__all__":
            names = [key for part in parts for key in vars(part)]
            names += [key for part in SPLIT[module_name] for key in RENAMED.get(part, {})]
            return [key for key in names if not key.startswith("_") and "." not in key]
        for part in () if name.startswith("__") else parts:
            if hasattr(part, name):
                return getattr(part, name)
    if (
        module_name in LAZY_PACKAGES
        and not name.startswith("_")
        and _is_submodule(module_name, name)
    ):
        return import_module(f"{module_name}.{name}")
    # A program may have reached a renamed definition through another module that imports it.
    namespace = vars(sys.modules[module_name])
    for owner, new_name in _index_by_old_name().get(name, ()):
        defined = vars(sys.modules[owner]) if owner in sys.modules else {}
        is_imported = new_name in namespace and namespace[new_name] is defined.get(new_name)
        if is_imported and not _is_submodule(module_name, name):
            return namespace[new_name]
    raise AttributeError(f"module {module_name!r} has no attribute {name!r}")


def _is_submodule(package: str, name: str) -> bool:
    is_package = "__path__" in vars(sys.modules[package])
    return is_package and name.isidentifier() and find_spec(f"{package}.{name}") is not None


def _add_old_names(module: ModuleType) -> None:
    namespace = vars(module)
    namespace.setdefault("__getattr__", partial(resolve_old_name, module.__name__))
    for old_name, new_name in RENAMED.get(module.__name__, {}).items():
        class_name, _, old_method = old_name.rpartition(".")
        if class_name:
            setattr(namespace[class_name], old_method, _MethodAlias(new_name))
    # Importing a submodule sets an attribute on its package, which would replace a function such
    # as `views.cluster`. Python skips that step for a module that is already in `sys.modules`.
    for child, old_path in OLD_SUBMODULES.get(module.__name__, {}).items():
        if child in namespace:
            sys.modules[old_path] = import_module(MOVED[old_path])


class _MethodAlias:
    """The old name of a method or attribute. It follows overrides in subclasses."""

    def __init__(self, new_name: str) -> None:
        self.new_name = new_name

    def __get__(self, instance: object, owner: type) -> object:
        return getattr(owner if instance is None else instance, self.new_name)

    def __set__(self, instance: object, value: object) -> None:
        setattr(instance, self.new_name, value)


class _AliasLoader(Loader):
    def create_module(self, spec: ModuleSpec) -> None:
        return None

    def exec_module(self, module: ModuleType) -> None:
        sys.modules[module.__name__] = import_module(current_path(module.__name__))


class _PostImportLoader(Loader):
    """Runs a function on a module after its real loader has executed it."""

    def __init__(self, loader: Loader, on_loaded: Callable[[ModuleType], None]) -> None:
        self.loader = loader
        self.on_loaded = on_loaded

    def __getattr__(self, name: str) -> object:
        # Tools such as runpy and pkgutil call `get_code` and `get_data` on the loader.
        return getattr(self.loader, name)

    def exec_module(self, module: ModuleType) -> None:
        assert module.__spec__ is not None
        module.__loader__ = module.__spec__.loader = self.loader
        self.loader.exec_module(module)
        self.on_loaded(module)


class CompatFinder(MetaPathFinder):
    """Finds kubelab's modules under their old paths, and adds old names to current modules."""

    def find_spec(
        self, name: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if not name.startswith("kubelab."):
            return None
        current = current_path(name)
        if current != name:
            exists = name in MOVED or find_spec(current) is not None
            return ModuleSpec(name, _AliasLoader()) if exists else None
        tables = (RENAMED, SPLIT, OLD_SUBMODULES, LAZY_PACKAGES)
        if not name.startswith(UNITS_PREFIX) and not any(name in table for table in tables):
            return None
        for finder in sys.meta_path:
            if isinstance(finder, CompatFinder):
                continue
            spec = finder.find_spec(name, path, target)
            if spec is not None and spec.loader is not None:
                spec.loader = _PostImportLoader(spec.loader, _add_old_names)
                return spec
        return None


def install() -> None:
    """Install the hook ahead of Python's own finders.

    The position matters: otherwise Python would find the submodules of a moved package on the
    package's `__path__`, and load each of them a second time under its old name.
    """
    if not any(isinstance(finder, CompatFinder) for finder in sys.meta_path):
        sys.meta_path.insert(0, CompatFinder())
