"""Import a package's public names on first use, so that importing the package is fast."""

from __future__ import annotations

import sys
from types import ModuleType

from kubelab.sim.host.gc_pause import import_without_gc


def export_lazily(package: str, locations: dict[str, str], advice: str = "") -> None:
    """Make a package import each of its public names when the name is first read.

    Args:
        package: The package's `__name__`.
        locations: Where each name is defined, as `module:attribute`. The module is relative to the
            package, and the attribute can be left out if it has the same name.
        advice: What to write instead of a name that the package does not have.
    """

    class LazyPackage(ModuleType):
        def __getattribute__(self, name: str) -> object:
            if name not in locations or name in vars(self):
                try:
                    return super().__getattribute__(name)
                except AttributeError as error:
                    if advice and not name.startswith("_"):
                        error.args = (f"{error}. {advice}",)
                    raise
            module, _, attribute = locations[name].partition(":")
            return getattr(import_without_gc(f"{package}.{module}"), attribute or name)

        def __setattr__(self, name: str, value: object) -> None:
            # An old module path, such as `kubelab.views.cluster`, must not hide a function.
            if name not in locations or not isinstance(value, ModuleType):
                super().__setattr__(name, value)

    sys.modules[package].__class__ = LazyPackage
