"""Keeps internal attributes out of `help()` and tab completion.

Objects such as `Cluster` have methods that other packages of kubelab call, but that users should
not rely on. A leading underscore would mark them as private to their module, so the class lists
them in `_internal` instead.
"""

from __future__ import annotations

from collections.abc import Iterable
from textwrap import fill


def _filter_visible_names(owner: type, names: Iterable[str]) -> list[str]:
    hidden = {name for base in owner.__mro__ for name in vars(base).get("_internal", ())}
    return [name for name in names if name not in hidden]


class _PublicApiType(type):
    def __dir__(cls) -> list[str]:
        return _filter_visible_names(cls, super().__dir__())


class HidesInternals(metaclass=_PublicApiType):
    """A base class that omits the names in `_internal` from `dir()`. Subclasses add their own."""

    _internal: tuple[str, ...] = ()

    def __dir__(self) -> list[str]:
        return _filter_visible_names(type(self), super().__dir__())


class PublicApi(HidesInternals):
    """An object that controls a cluster from outside. A program in the cluster cannot keep one."""

    def __repr__(self) -> str:
        names = ", ".join(name for name in dir(self) if not name.startswith("_"))
        return fill(f"<{type(self).__name__} with {names}>", 100, subsequent_indent=" ")
