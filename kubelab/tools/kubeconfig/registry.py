"""The registry of a user's simulated clusters, and of the kubeconfig files that lead to them.

`kubelab start`, `kubelab shell`, `kubelab serve` and `Cluster.serve` all add and remove their
contexts through it, and it records each change of a current context for them to announce. A process
holds a lock for each cluster that it runs. The operating system releases that lock when the process
dies, so any other process can then remove the contexts that were left behind.
"""

from __future__ import annotations

import itertools
import json
import os
from collections.abc import Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import asdict, dataclass, field
from pathlib import Path
from typing import BinaryIO

from kubelab.sim.host import storage
from kubelab.tools.kubeconfig import contexts, home_folder, loader, writer
from kubelab.tools.kubeconfig.contexts import CURRENT, Config, Endpoint, Owner
from kubelab.tools.kubeconfig.loader import LIST_FIELDS, ConfigError

VERSION = 2
SERVED_NAME = "kubelab-served"


@dataclass
class Placement:
    """A cluster's context in one kubeconfig file.

    Attributes:
        files: All the files that kubectl merges with this one, in order of precedence.
        namespace: The default namespace, which is remembered while the cluster is stopped.
        added_fields: The top-level fields that the file did not have before.
        is_present: Whether the context may be in the file at the moment.
    """

    context: str
    files: list[str]
    namespace: str = ""
    added_fields: list[str] = field(default_factory=list)
    is_present: bool = True


@dataclass
class Record:
    """A registered cluster. `served_by` is empty for a cluster of the background process."""

    endpoint: Endpoint = field(default_factory=Endpoint)
    served_by: str = ""
    pid: int = 0
    nodes: int = 0
    placements: dict[str, Placement] = field(default_factory=dict)


class Registry:
    """The registry in a folder, or one in memory that no other process sees if `folder` is None.

    The methods raise OSError or ValueError if a file cannot be used.
    """

    def __init__(self, folder: Path | None) -> None:
        self.folder = folder
        self._records: dict[str, Record] = {}
        # The locks of the clusters that were registered through this object and are running.
        self._locks: dict[str, BinaryIO | None] = {}
        # The current context of each file before and after its unannounced changes.
        self._changes: dict[str, tuple[str, str]] = {}
        self._notices: list[str] = []
        # The dead clusters whose kubeconfigs a periodic cleanup need not read again.
        self._examined: dict[str, Endpoint] = {}
        if folder is not None:
            home_folder.create(folder)

    # The registry's file.

    @contextmanager
    def _update(self) -> Iterator[dict[str, Record]]:
        if self.folder is None or not self.folder.exists():
            yield self._records
            return
        file = self.folder / "registry.json"
        with storage.lock(file):
            # The running clusters are registered again if the file was deleted or damaged.
            own = {name: self._records[name] for name in self._locks}
            self._records = self._read(file)
            for name, record in own.items():
                self._records.setdefault(name, record)
            yield self._records
            self._save()

    def _read(self, file: Path) -> dict[str, Record]:
        try:
            data = json.loads(file.read_bytes())
            storage.check_version(file, data["version"], VERSION)
            return {name: _parse_record(row) for name, row in data["clusters"].items()}
        except FileNotFoundError:
            return {}
        except storage.NewerVersionError:
            raise
        except (ValueError, LookupError, TypeError, AttributeError, RecursionError):
            copy = storage.back_up(file, "damaged")
            self._notices.append(f"the registry of clusters was damaged, and is now in {copy}.")
            return {}

    def _save(self) -> None:
        if self.folder is not None and self.folder.exists():
            file = self.folder / "registry.json"
            clusters = {name: asdict(record) for name, record in self._records.items()}
            data = json.dumps({"version": VERSION, "clusters": clusters}).encode()
            if not file.exists() or file.read_bytes() != data:
                storage.write_file(file, data, storage.PRIVATE)

    def migrate(self, file: Path) -> None:
        """Take over format 1, which maps each background cluster to its namespace in each file."""
        if not file.exists():
            return
        storage.back_up(file, "v1")
        with self._update() as records, suppress(ValueError, AttributeError):
            for name, namespaces in json.loads(file.read_bytes()).items():
                for path, namespace in namespaces.items():
                    placement = Placement(name, [path], str(namespace))
                    records.setdefault(name, Record()).placements[path] = placement
        file.unlink()

    # Clusters.

    def _try_lock(self, name: str) -> BinaryIO | None:
        return storage.try_lock(self.folder / f".running-{name}.lock") if self.folder else None

    def _is_running(self, name: str) -> bool:
        if name in self._locks:
            return True
        lock = self._try_lock(name)
        if lock is not None:
            lock.close()
        return lock is None

    def list_running(self) -> dict[str, Record]:
        with self._update() as records:
            return {name: record for name, record in records.items() if self._is_running(name)}

    def list_served(self) -> dict[str, Record]:
        """Return the running clusters of `kubelab serve` and `Cluster.serve`, oldest first."""
        return {name: record for name, record in self.list_running().items() if record.served_by}

    def find_cluster(self, files: Sequence[str], context: str = "") -> tuple[str, str]:
        """Return the running cluster and the namespace of a context, by default the current one.

        Both are empty if the context leads anywhere else.
        """
        with suppress(ConfigError, OSError):
            data = loader.merge(files).data
            settings = contexts.get_settings(data, "contexts", context or data[CURRENT])
            url = contexts.get_settings(data, "clusters", settings.get("cluster", "")).get("server")
            for name, record in self.list_running().items():
                if record.endpoint.url == url:
                    return name, str(settings.get("namespace") or "")
        return "", ""

    def register(self, name: str, endpoint: Endpoint, served_by: str = "", nodes: int = 0) -> str:
        """Record that this process runs a cluster. Return `name`, or else a free name."""
        with self._update() as records:
            numbered = (f"{SERVED_NAME}-{number}" for number in itertools.count(2))
            candidates = itertools.chain([SERVED_NAME], numbered)
            name = name or next(one for one in candidates if one not in records)
            placements = records.get(name, Record()).placements
            records[name] = Record(endpoint, served_by, os.getpid(), nodes, placements)
            self._save()
            if name not in self._locks:
                self._locks[name] = self._try_lock(name)
        return name

    def release(self, name: str, keep: str = "") -> None:
        """Remove the contexts of a cluster that has stopped, except the one in the file `keep`.

        A failure becomes a notice, and `clean_up` tries again.
        """
        try:
            with self._update() as records:
                if name in records:
                    records[name].placements.pop(keep, None)
                    self._remove_contexts(name)
                # The name is free as soon as another process can read the registry.
                self._unlock(name)
        except (OSError, ValueError) as error:
            self._unlock(name)
            self._notices.append(f"the registry of clusters could not be updated: {error}")

    def _unlock(self, name: str) -> None:
        if lock := self._locks.pop(name, None):
            lock.close()

    def forget(self, name: str) -> None:
        """Drop the default namespaces of a deleted cluster."""
        with self._update() as records:
            record = records.pop(name, Record())
            if any(placement.is_present for placement in record.placements.values()):
                records[name] = record

    def clean_up(self, *, is_unattended: bool = False) -> None:
        """Remove the contexts of the clusters whose process has ended.

        If no user is there to read an announcement, a current context gives way only to another
        simulated cluster. Otherwise it stays, so that kubectl fails instead of reaching a real one.
        """
        with self._update() as records:
            for name, record in list(records.items()):
                if not self._is_running(name):
                    if is_unattended and self._examined.get(name) == record.endpoint:
                        continue
                    self._examined[name] = record.endpoint
                    changes = dict(self._changes)
                    self._remove_contexts(name, is_unattended)
                    if record.served_by and changes != self._changes:
                        self._notices.append(
                            f"the cluster {name} is gone, because the process that ran "
                            f"`{record.served_by}` has ended."
                        )

    # Contexts.

    def _get_owner(self, name: str) -> Owner:
        return Owner(str(self.folder or f"process {os.getpid()}"), name)

    def check_name(self, name: str, files: Sequence[str], context: str = "") -> None:
        """Raise ConfigError if a file is invalid, or NameTakenError if the context is taken."""
        url = self._records.get(name, Record()).endpoint.url if name in self._locks else ""
        for file in filter(os.path.isfile, files):
            contexts.check_name(
                writer.read_for_editing(file), file, context or name, self._get_owner(name), url
            )

    def use(self, name: str, files: Sequence[str], alias: str = "") -> str:
        """Make a running cluster the current context for a kubectl that reads these files.

        Returns the context's name: `alias` if no other cluster needs that name, or else `name`.
        """
        path, owner = loader.get_default_file(files), self._get_owner(name)
        if os.path.exists(path) and not os.path.isfile(path):
            raise ConfigError(f"{path} is not a regular file, so it cannot hold a context")
        with self._update() as records:
            if name not in records:
                raise ConfigError(f"the cluster {name} has just stopped")
            record = records[name]
            placement = record.placements.get(path) or Placement(
                self._choose_context(name, files, alias), []
            )
            self.check_name(name, files, placement.context)

            def change(data: Config) -> None:
                contexts.check_name(data, path, placement.context, owner, record.endpoint.url)
                if data and not contexts.find_owner(data, placement.context):
                    placement.added_fields = [k for k in (*LIST_FIELDS, CURRENT) if k not in data]
                placement.files, placement.is_present = list(files), True
                record.placements[path] = placement
                # Saving this first means that a crash cannot leave an unrecorded context behind.
                self._save()
                contexts.add(data, placement.context, owner, record.endpoint, placement.namespace)

            with self._track_current_context(path, files):
                writer.edit(path, change)
        return placement.context

    def _choose_context(self, name: str, files: Sequence[str], alias: str) -> str:
        # A stopped background cluster will need its name again.
        if alias and not self._records.get(alias, Record()).placements.keys() & files:
            with suppress(contexts.NameTakenError):
                self.check_name(name, files, alias)
                return alias
        return name

    def disregard(self, name: str, path: str) -> None:
        """Leave a cluster's context in a file for good, even after a crash."""
        with self._update() as records:
            del records[name].placements[path]

    def _remove_contexts(self, name: str, is_unattended: bool = False) -> None:
        record = self._records[name]
        for path, placement in record.placements.items():
            try:
                if placement.is_present:
                    self._remove_context(self._get_owner(name), path, placement, is_unattended)
            except (ConfigError, OSError) as error:
                self._notices.append(
                    f"the context {placement.context} could not be removed: {error}"
                )
        if record.served_by and not any(one.is_present for one in record.placements.values()):
            del self._records[name]

    def _remove_context(
        self, owner: Owner, path: str, placement: Placement, is_unattended: bool
    ) -> None:
        def change(data: Config) -> None:
            contexts.remove(data, name, owner)
            for key in placement.added_fields:
                if not data.get(key):
                    data.pop(key, None)

        writer.remove_stale_lock(path)
        name, data = placement.context, loader.read(path) if os.path.isfile(path) else {}
        if contexts.find_owner(data, name) == owner:
            if is_unattended and not contexts.falls_back_to_simulated(data, name):
                return
            placement.namespace = contexts.get_settings(data, "contexts", name).get("namespace", "")
            with self._track_current_context(path, placement.files):
                writer.edit(path, change)
        placement.is_present = False

    # Announcements.

    @contextmanager
    def _track_current_context(self, path: str, files: Sequence[str]) -> Iterator[None]:
        before = self._changes[path][0] if path in self._changes else read_current_context(files)
        yield
        after = read_current_context(files)
        self._changes[path] = before, after
        if before == after:
            del self._changes[path]

    def take_change(self, path: str) -> str:
        """Return the announcement for one file, or "" if its current context is unchanged."""
        if path not in self._changes:
            return ""
        is_shell = self.folder is not None and path == str(self.folder / "kubeconfig")
        return describe_change("kubelab shell" if is_shell else path, *self._changes.pop(path))

    def take_notices(self) -> list[str]:
        """Return what the user has not been told yet, including changes of a current context."""
        notices, self._notices = list(dict.fromkeys(self._notices)), []
        return [*notices, *map(self.take_change, list(self._changes))]


def read_current_context(files: Sequence[str]) -> str:
    """Return the context that kubectl would use, ignoring the files that cannot be read."""
    for file in filter(os.path.isfile, files):
        with suppress(ConfigError, OSError):
            if name := loader.read(file).get(CURRENT):
                return str(name)
    return ""


def describe_change(place: str, before: str, after: str) -> str:
    before, after = (name if name.isprintable() else repr(name) for name in (before, after))
    earlier = f" It was {before}." if before else ""
    return f"the current context in {place} is now {after or 'unset'}.{earlier}"


def _parse_record(row: Config) -> Record:
    placements = {path: Placement(**values) for path, values in row["placements"].items()}
    return Record(
        Endpoint(*row["endpoint"]), row["served_by"], row["pid"], row["nodes"], placements
    )
