"""Lists of objects that display as `kubectl get` does, for the present and for the past."""

from __future__ import annotations

from collections.abc import Iterable

from kubelab.api.kinds import Kind
from kubelab.api.objects import EMPTY, Obj, get
from kubelab.control_plane.apiserver.storage.snapshot import Moment
from kubelab.control_plane.apiserver.tables.tables import convert_to_table
from kubelab.control_plane.etcd.records import KeyValue
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.sim.interface.results import RecordTuple, ResultList, tabulate
from kubelab.sim.interface.tables import Table, TableDisplay
from kubelab.tools.kubectl.results import ListResult


def build_list(kind: Kind, objects: Iterable[Obj], now_ns: int) -> ListResult:
    """Wrap the objects of a kind. Their ages are counted up to `now_ns`."""
    return ListResult(
        objects, lambda items: convert_to_table(kind, Obj(items=items, metadata=EMPTY), now_ns)
    )


class DisplayedMoment(Moment):
    """A snapshot whose lists display as tables."""

    def __init__(self, store: Store, revision: int, now_ns: int) -> None:
        super().__init__(store, revision)
        self._now_ns = now_ns

    def list(
        self, kind: str | Kind, namespace: str | None = None, selector: object = None
    ) -> ListResult:
        row = kind if isinstance(kind, Kind) else self.row_of(kind)
        return build_list(row, super().list(row, namespace, selector), self._now_ns)

    def keys(self, prefix: str = "/registry/") -> RecordTuple[KeyValue]:
        return RecordTuple(super().keys(prefix))


class WatchEvents(TableDisplay, ResultList[Obj]):
    """The events of a watch, which display as a table."""

    _columns = ("type", "namespace", "name", "resourceVersion")

    def to_records(self) -> list[dict[str, object]]:
        fields = ("namespace", "name", "resourceVersion")
        return [
            {
                "type": event["type"],
                **{one: get(event, "object", "metadata", one) for one in fields},
            }
            for event in self
        ]

    def _build_table(self) -> Table:
        return tabulate(self.to_records(), *([] if self else ["No events so far."]))
