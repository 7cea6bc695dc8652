"""Keeps local clusters and Docker's images in files, so that they survive the background process.

`clusters/NAME.kubelab` is an ordinary cluster file, which can be handed to other people. The
credentials and the port of its API server, and the consent to run its Python apps, are next to it
in `NAME.private.json`.
"""

from __future__ import annotations

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from typing import NamedTuple

from kubelab.api.credentials import token_stamps
from kubelab.api.formats.durations import human_duration
from kubelab.api.objects import name_of
from kubelab.cli.background.home import Home
from kubelab.cli.background.packing import Packer
from kubelab.cluster.saving import file, workstation
from kubelab.cluster.saving.capture import WorldReader
from kubelab.cluster.saving.clusters import check_opens, restore_cluster
from kubelab.cluster.saving.schema import SavedCluster, SavedDocker, SavedProfile, SavedWorld
from kubelab.sim.host import storage
from kubelab.tools.serve.credentials import ServerSecrets
from kubelab.tools.standins.invocation import CommandError
from kubelab.tools.standins.local_cluster import (
    CONTROL_PLANE_COMPONENTS,
    METRICS_SERVER,
    LocalCluster,
    get_context_name,
)
from kubelab.tools.standins.workstation import KUBELAB, Workstation

SUFFIX, PRIVATE_SUFFIX, PRIVATE_FORMAT = ".kubelab", ".private.json", 1
# The suffixes of format 1, and of the backup that its migration leaves.
OLD_SUFFIX, BACKUP_SUFFIX = ".zip", ".format-1"


class PrivateState(NamedTuple):
    """What stays the same across a cluster's restarts, but must not be shared with its file."""

    secrets: ServerSecrets | None = None
    port: int = 0
    allow_code: bool = True


class StateFolder:
    """Loads and saves the clusters and the Docker state of a workstation."""

    def __init__(self, home: Home, owner: Workstation) -> None:
        self.home, self.owner = home, owner
        self.private: dict[str, PrivateState] = {}
        # Why each file that could not be loaded must not be overwritten.
        self._protected: dict[Path, str] = {}
        self._saved_docker = workstation.capture_docker(owner)
        self._notices: list[str] = []
        # The packer of each cluster, with the seed and the key for which it removes stamps.
        self._packers: dict[str, tuple[tuple[str, bytes], Packer]] = {}

    def get_file(self, context: str, suffix: str = SUFFIX) -> Path:
        return self.home.clusters / f"{context}{suffix}"

    def check_writable(self, path: Path) -> None:
        if path in self._protected:
            raise CommandError(f"error: {self._protected[path]}")

    # Loading.

    def load(self) -> list[str]:
        """Load everything, with all clusters stopped, and return the notices for the learner."""
        home = self.home
        if home.old_docker_file.exists():
            with self._report_failure(home.old_docker_file):
                self._migrate_docker()
        for path in sorted(home.clusters.glob(f"*{OLD_SUFFIX}")):
            with self._report_failure(path):
                self._migrate_cluster(path)
        if home.docker_file.exists():
            with self._report_failure(home.docker_file):
                document = file.read(home.docker_file)
                saved, _ = file.parse(home.docker_file, document, SavedDocker, allow_code=True)
                workstation.restore_docker(self.owner, saved)
                self._saved_docker = saved
        for path in sorted(home.clusters.glob(f"*{SUFFIX}")):
            with self._report_failure(path):
                self.owner.clusters[path.stem] = self._load_cluster(path)
        return self._notices

    @contextmanager
    def _report_failure(self, path: Path) -> Iterator[None]:
        """Set a damaged file aside. One that a later attempt may be able to load stays in place."""
        try:
            yield
        except (storage.NewerVersionError, OSError) as error:
            notice = f"{path.name} could not be loaded, and is left as it is: {error}"
            self._protected[path.with_suffix(SUFFIX)] = notice
            self._notices.append(notice)
        except ValueError as error:
            aside = _rename_safely(path, ".unreadable")
            self._notices.append(f"{error}. The file is now {aside}.")

    def _load_cluster(self, path: Path) -> LocalCluster:
        document = file.read(path)
        seed, private = self._read_private_file(path.stem)
        if private.secrets is not None:
            stamp_key = bytes.fromhex(private.secrets.stamp_key)
            document = token_stamps.restore_stamps(document, stamp_key, seed)
        saved, needs_consent = file.parse(path, document, SavedCluster, allow_code=False)
        if str(saved.world.seed) != seed:
            # The file was copied here, so nothing that was granted to an earlier one applies.
            private = PrivateState(allow_code=not needs_consent)
        if needs_consent and private.allow_code:
            saved, _ = file.parse(path, document, SavedCluster, allow_code=True)
        elif needs_consent:
            self._notices.append(
                f"stand-ins run in place of the Python apps in {path.stem}. If you trust its file, "
                f'run `kubelab stop`, and set "allow_code" to true in '
                f"{self.get_file(path.stem, PRIVATE_SUFFIX)}."
            )
        if saved.world.imported or saved.world.hollow_nodes is not None:
            raise ValueError(f"{path} is a large or imported cluster, which only Cluster.open runs")
        profile = saved.profile
        if profile is None or get_context_name(profile.tool, profile.name) != path.stem:
            profile = SavedProfile(KUBELAB, path.stem, has_tunnel=True)
        with file.report_damage(path):
            local = workstation.restore_profile(profile, restore_cluster(_cut_power(saved.world)))
            local.is_running = False
        self.private[path.stem] = private
        return local

    def _read_private_file(self, context: str) -> tuple[str, PrivateState]:
        """Return the seed of the cluster that the private file belongs to, and its contents."""
        path = self.get_file(context, PRIVATE_SUFFIX)
        try:
            data = json.loads(path.read_bytes())
            storage.check_version(path, data["format"], PRIVATE_FORMAT)
            secrets = ServerSecrets(**data["secrets"])
            bytes.fromhex(secrets.stamp_key)
            return data["seed"], PrivateState(
                secrets, int(data["port"]), data["allow_code"] is True
            )
        except FileNotFoundError:
            pass
        except storage.NewerVersionError:
            raise
        except (ValueError, LookupError, TypeError):
            self._notices.append(f"{path} is damaged, so {context} gets new credentials.")
        return "", PrivateState(allow_code=False)

    def _migrate_docker(self) -> None:
        from kubelab.cli.background import migration

        old, new = self.home.old_docker_file, self.home.docker_file
        with file.report_damage(old):
            document = file.dump(migration.read_docker(old))
        if new.exists():
            _rename_safely(new, ".replaced")
        file.write(new, document, storage.PRIVATE)
        _rename_safely(old, BACKUP_SUFFIX)

    def _migrate_cluster(self, old: Path) -> None:
        from kubelab.cli.background import migration

        with file.report_damage(old):
            contents, secrets, port, problems = migration.read_cluster(old)
        if self.get_file(old.stem).exists():
            _rename_safely(self.get_file(old.stem), ".replaced")
        self._write_cluster(old.stem, contents, PrivateState(secrets, port))
        backup = _rename_safely(old, BACKUP_SUFFIX)
        notice = (
            f"the cluster {old.stem} was converted to a new file format. "
            f"The old file is now {backup}."
        )
        self._notices.append(" ".join([notice, *problems]))

    # Saving.

    def save_cluster(self, local: LocalCluster) -> None:
        """Save a cluster. Raises OSError or ValueError, and then the previous file is intact."""
        with local.cluster.lock:
            world = WorldReader(local.cluster.world).capture()
        contents = SavedCluster(world, profile=workstation.capture_profile(local))
        check_opens(local.cluster.world, self.get_file(local.context), contents)
        self._write_cluster(local.context, contents, self.private[local.context])

    def _write_cluster(self, context: str, contents: SavedCluster, private: PrivateState) -> None:
        assert private.secrets is not None
        seed, stamp_key = str(contents.world.seed), bytes.fromhex(private.secrets.stamp_key)
        data = {"format": PRIVATE_FORMAT, "seed": seed, **private._asdict()}
        data["secrets"] = private.secrets._asdict()
        storage.write_file(
            self.get_file(context, PRIVATE_SUFFIX), json.dumps(data, indent=1), storage.PRIVATE
        )
        if context not in self._packers or self._packers[context][0] != (seed, stamp_key):
            remove_stamps = partial(token_stamps.remove_stamps, secret=stamp_key, seed=seed)
            self._packers[context] = (seed, stamp_key), Packer(remove_stamps)
        path, (_, packer) = self.get_file(context), self._packers[context]
        storage.write_file(path, packer.pack(path, contents), storage.PRIVATE)

    def describe_saves(self) -> str:
        """Say when each cluster's file was written."""
        times = {name: self.get_file(name).stat().st_mtime for name in self.owner.clusters}
        return "; ".join(
            f"{name} at {time.strftime('%Y-%m-%d %H:%M:%S', time.localtime(seconds))}, "
            f"{human_duration(max(time.time_ns() - int(seconds * 1e9), 0))} ago"
            for name, seconds in times.items()
        )

    def save_docker(self) -> None:
        """Save Docker's state if it has changed."""
        saved = workstation.capture_docker(self.owner)
        if saved != self._saved_docker:
            self.check_writable(self.home.docker_file)
            file.write(self.home.docker_file, file.dump(saved), storage.PRIVATE)
            self._saved_docker = saved

    def delete_cluster(self, context: str) -> None:
        self.private.pop(context, None)
        self._packers.pop(context, None)
        for suffix in (SUFFIX, PRIVATE_SUFFIX, BACKUP_SUFFIX, ".old"):
            self.get_file(context, suffix).unlink(missing_ok=True)


def _rename_safely(path: Path, suffix: str) -> Path:
    """Give a file another suffix, without overwriting any file, and return its new path."""
    target = path.with_suffix(suffix)
    if target.exists():
        target = storage.choose_free_name(target, "later", path.read_bytes())
    return path.replace(target)


def _cut_power(world: SavedWorld) -> SavedWorld:
    """Return a world as `LocalCluster.power_off` would leave it."""
    nodes = [name_of(machine.manifest) for machine in world.machines]
    standalone = (*CONTROL_PLANE_COMPONENTS, METRICS_SERVER)
    stopped = (*world.faults.stopped, *standalone, *(f"kernel/{node}" for node in nodes))
    return world._replace(
        machines=tuple(machine._replace(kubelet=None) for machine in world.machines),
        faults=world.faults._replace(stopped=tuple(dict.fromkeys(stopped)), shutdowns={}),
        loads=(),
    )
