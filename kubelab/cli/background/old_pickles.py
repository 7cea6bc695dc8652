"""Reads the pickles of format 1 without importing or calling anything that they name.

The immutable values that a cluster file also holds are rebuilt. Every other object becomes an inert
record of its attributes, so this keeps working however the simulator's classes change.
"""

from __future__ import annotations

import io
import pickle
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

from kubelab.api.objects import Arr, Obj
from kubelab.cluster.saving.schema import SavedKey
from kubelab.network.fabric import LoadBalancer
from kubelab.network.interfaces import HostPort
from kubelab.node.runtime.cri import api
from kubelab.node.runtime.custom_images import description
from kubelab.node.runtime.custom_images.image import CustomImage
from kubelab.node.runtime.filesystem.modes import FileContents
from kubelab.tools.standins.local_cluster import PortMapping

# By their names in format 1. A pickle gives fields by position, so new fields must come last.
VALUE_CLASSES: dict[str, type] = {
    "sim.tree.Obj": Obj,
    "sim.tree.Arr": Arr,
    "etcd.records.KeyValue": SavedKey,
    "network.fabric.LoadBalancer": LoadBalancer,
    "network.interfaces.HostPort": HostPort,
    "runtime.cri.api.ContainerConfig": api.ContainerConfig,
    "runtime.cri.api.ContainerStatus": api.ContainerStatus,
    "runtime.cri.api.CpuConfig": api.CpuConfig,
    "runtime.cri.api.ImageStatus": api.ImageStatus,
    "runtime.cri.api.Mount": api.Mount,
    "runtime.cri.api.Sandbox": api.Sandbox,
    "runtime.cri.api.SandboxConfig": api.SandboxConfig,
    "runtime.custom.description.Dependency": description.Dependency,
    "runtime.custom.description.ImageDescription": description.ImageDescription,
    "runtime.custom.description.Route": description.Route,
    "runtime.custom.image.CustomImage": CustomImage,
    "runtime.filesystem.modes.FileContents": FileContents,
    "standins.local_cluster.PortMapping": PortMapping,
}


class Record:
    """Stands for any object or function. If that was a dictionary, `entries_` has its items."""

    entries_: dict[str, Record]

    def __new__(cls, *args: object, **kwargs: object) -> Record:
        record = super().__new__(cls)
        record.entries_ = {}
        return record

    def __setstate__(self, state: object) -> None:
        # An object with slots has two dictionaries.
        for attributes in state if isinstance(state, tuple) else (state,):
            if isinstance(attributes, dict):
                vars(self).update(attributes)

    def __setitem__(self, key: str, value: Record) -> None:
        self.entries_[key] = value

    def extend(self, items: Iterable[object]) -> None:
        """Discard the items of a queue."""

    def __call__(self, *args: object) -> Record:
        return Record()

    if TYPE_CHECKING:

        def __getattr__(self, name: str) -> Any: ...


class _Reader(pickle.Unpickler):
    def find_class(self, module: str, name: str) -> type:
        return VALUE_CLASSES.get(f"{module}.{name}".removeprefix("kubelab."), Record)


def load(data: bytes) -> tuple[Any, ...]:
    """Return the tuple that a file of format 1 holds."""
    return tuple(_Reader(io.BytesIO(data)).load())
