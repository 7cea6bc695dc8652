"""The return types of `Cluster.kubectl`, `apply` and `list`.

They are ordinary strings and lists, but a notebook displays them as a terminal would: text without
quotes, and one line per object.

Upstream: k8s.io/cli-runtime/pkg/printers/name.go.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any

from kubelab.api.objects import Obj, name_of
from kubelab.tools.kubectl.flags import Flags
from kubelab.tools.kubectl.printers import table as printers


class CommandOutput(str):
    """The output of a kubectl command."""

    __slots__ = ()

    def _repr_pretty_(self, printer: Any, cycle: bool) -> None:
        printer.text(self.rstrip("\n"))


class ApplyResult(list[Obj]):
    """The applied objects, each displayed as created, configured or unchanged."""

    def __init__(self) -> None:
        super().__init__()
        self.lines: list[str] = []

    def add(self, obj: Obj, word: str) -> None:
        """Add an object, with kubectl's word for what happened to it."""
        group = obj["apiVersion"].rpartition("/")[0]
        resource = ".".join(part for part in (obj["kind"].lower(), group) if part)
        self.append(obj)
        self.lines.append(f"{resource}/{name_of(obj)} {word}")

    def _repr_pretty_(self, printer: Any, cycle: bool) -> None:
        printer.text("\n".join(self.lines))


class ListResult(list[Obj]):
    """A list of objects that is displayed as a `kubectl get` table."""

    def __init__(self, objects: Iterable[Obj], table: Callable[[], Obj]) -> None:
        super().__init__(objects)
        self.table = table

    def _repr_pretty_(self, printer: Any, cycle: bool) -> None:
        if not self:
            printer.text("No resources found")
            return
        every = len({obj["metadata"].get("namespace") for obj in self}) > 1
        flags = Flags("get", ["-A"] if every else [], "all-namespaces|A")
        printer.text(printers.format_table_text([self.table()], flags).rstrip("\n"))
