"""The return types of `Cluster.kubectl`, `apply` and `list`.

They are ordinary strings and lists, but a notebook displays them as a terminal would: text without
quotes, and one line per object.

Upstream: k8s.io/cli-runtime/pkg/printers/name.go.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import TYPE_CHECKING

from kubelab.api.objects import Obj, name_of, namespace_of
from kubelab.sim.interface import results
from kubelab.sim.interface.results import ResultList
from kubelab.sim.interface.tables import MAX_ROWS, Convertible, Printer
from kubelab.tools.kubectl.flags import Flags
from kubelab.tools.kubectl.printers import table as printers


class CommandOutput(results.Text):
    """The output of a kubectl command."""

    __slots__ = ()

    if not TYPE_CHECKING:

        def __getattr__(self, name: str) -> object:
            if name not in ("to_pandas", "to_records"):
                return object.__getattribute__(self, name)
            advice = f"write c.list(KIND).{name}(), as in c.list('pods').{name}()"
            raise AttributeError(f"kubectl's output is plain text; {advice}", name=None)


class ApplyResult(Convertible, ResultList[Obj]):
    """The applied objects, each displayed as created, configured or unchanged."""

    def __init__(self, objects: Iterable[Obj] = ()) -> None:
        super().__init__(objects)
        self._outcomes: list[tuple[Obj, str]] = []

    def add(self, obj: Obj, word: str) -> None:
        """Add an object, with kubectl's word for what happened to it."""
        self.append(obj)
        self._outcomes.append((obj, word))

    @property
    def lines(self) -> list[str]:
        """What kubectl prints for each object."""
        return [f"{row['resource']}/{row['name']} {row['result']}" for row in self.to_records()]

    def to_records(self) -> list[dict[str, object]]:
        return [
            {
                "resource": _format_resource(obj),
                "namespace": namespace_of(obj),
                "name": name_of(obj),
                "result": next((word for one, word in self._outcomes if one is obj), ""),
            }
            for obj in self
        ]

    def _repr_pretty_(self, printer: Printer, cycle: bool) -> None:
        printer.text("\n".join(self.lines))


def _format_resource(obj: Obj) -> str:
    group = obj["apiVersion"].rpartition("/")[0]
    return ".".join(part for part in (obj["kind"].lower(), group) if part)


class ListResult(Convertible, ResultList[Obj]):
    """A list of objects that is displayed as a `kubectl get` table.

    Its records have the namespace and the columns of `kubectl get -o wide`, in lowercase.
    """

    _name_advice = "; to find an object by its name, write c.get(KIND, NAME)"

    def __init__(
        self, objects: Iterable[Obj], table: Callable[[list[Obj]], Obj] | None = None
    ) -> None:
        # Functions such as `dataclasses.asdict` rebuild a list from its items alone.
        super().__init__(objects)
        self._convert_to_table = table

    def __reduce__(self) -> tuple[type[list[Obj]], tuple[list[Obj]]]:
        return list, (list(self),)

    def table(self) -> Obj:
        """Return the objects as the API server's Table."""
        if self._convert_to_table is None:
            raise TypeError("this copy of a list has no table; use the result of c.list() itself")
        return self._convert_to_table(self)

    def to_records(self) -> list[dict[str, object]]:
        table = self.table()
        columns = [column["name"].lower() for column in table["columnDefinitions"]]
        records = []
        for obj, row in zip(self, table["rows"], strict=True):
            namespace = namespace_of(obj)
            record: dict[str, object] = {"namespace": namespace} if namespace else {}
            for column, cell in zip(columns, row["cells"], strict=True):
                record[column] = None if cell == "<none>" else cell
            if "restarts" in record:
                # The cell is a text such as `2 (5s ago)`, which cannot be sorted or added up.
                record["restarts"] = int(str(record["restarts"]).split()[0])
            records.append(record)
        return records

    def _repr_pretty_(self, printer: Printer, cycle: bool) -> None:
        if self._convert_to_table is None:
            printer.pretty(list(self))
            return
        if not self:
            printer.text("No resources found")
            return
        every = len({obj["metadata"].get("namespace") for obj in self}) > 1
        flags = Flags("get", ["-A"] if every else [], "all-namespaces|A")
        text = printers.format_table_text([self[:MAX_ROWS].table()], flags).rstrip("\n")
        if len(self) > MAX_ROWS:
            text += f"\n{len(self)} objects, of which the first {MAX_ROWS} are shown."
        printer.text(text)
