"""The copies of ConfigMaps and Secrets that the kubelets have recorded, by pod and by source."""

from __future__ import annotations

from collections.abc import Callable

from kubelab.api.objects import Obj, uid_of
from kubelab.explain.state_log import StateLog
from kubelab.sim.kernel import Event

Includes = Callable[[int], bool]


class ConfigLog(StateLog):
    """Each history has pairs of an event and what it recorded, oldest first."""

    def __init__(self) -> None:
        super().__init__()
        self._slots: dict[tuple[str, str], list[tuple[int, Obj]]] = {}
        self._sources: dict[tuple[str, str], list[tuple[int, Obj]]] = {}

    def read(self, event: Event) -> None:
        for namespace, uid, slot, copies in event.detail.get("config_copies", ()):
            self._slots.setdefault((uid, slot), []).append((event.id, Obj(copies)))
            for source, data in copies.items():
                history = self._sources.setdefault((namespace, source), [])
                if not history or history[-1][1] != data:
                    history.append((event.id, Obj(data)))

    def find_copies(self, pod: Obj, slot: str, includes: Includes) -> Obj | None:
        """Return what a container or a volume has at a moment, if that was recorded."""
        history = reversed(self._slots.get((uid_of(pod), slot), []))
        return next((copies for event, copies in history if includes(event)), None)

    def find_previous(self, namespace: str, source: str, data: Obj, includes: Includes) -> Obj:
        """Return a source's data with the last other values that any pod was given."""
        for event, copy in reversed(self._sources.get((namespace, source), [])):
            if includes(event) and any(data.get(key) != copy[key] for key in copy):
                return Obj({**data, **copy})
        return data
