"""Saves local clusters and Docker's images, so that they survive the background process.

Each cluster is a ZIP file with two members. `world.pickle` is the whole powered-off simulation,
including the disks of its nodes, but only the same version of kubelab can read it. `cluster.json`
describes the cluster and lists the learner's API objects, so that any later version can rebuild the
cluster from it.
"""

from __future__ import annotations

import hashlib
import io
import json
import pickle
import sys
import zipfile
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

from kubelab import storage
from kubelab.cli.background import rebuild
from kubelab.cli.background.home import Home
from kubelab.cluster.cluster import Cluster
from kubelab.runtime.process import Program
from kubelab.runtime.pyapp.program import PythonApp
from kubelab.serve.credentials import ServerSecrets
from kubelab.sim.history import History
from kubelab.standins.images import Docker
from kubelab.standins.local_cluster import LocalCluster, PortMapping

FORMAT = 1
SETTINGS = ("tool", "name", "options", "addons", "tunneled_services", "has_tunnel")


class SavedCluster(NamedTuple):
    """A cluster that was read from its file, with the secrets and port of its API server."""

    local: LocalCluster
    secrets: ServerSecrets
    port: int
    # What the learner should know about it, such as that it had to be rebuilt.
    notice: str = ""


@cache
def compute_code_fingerprint() -> str:
    """Return a digest of kubelab's code and the Python version, on which a pickle depends."""
    digest = hashlib.sha256(repr(sys.version_info[:2]).encode())
    for file in sorted(Path(__file__).resolve().parents[2].rglob("*.py")):
        digest.update(file.read_bytes())
    return digest.hexdigest()


def get_cluster_file(home: Home, context: str) -> Path:
    return home.clusters / f"{context}.zip"


def save_cluster(home: Home, local: LocalCluster, secrets: ServerSecrets, port: int) -> None:
    """Save a cluster as if it had just lost power. Raises OSError."""
    with local.cluster.lock:
        twin = local.cluster.fork()
        assert isinstance(twin, Cluster)
        copy = replace(local, cluster=twin)
        if copy.is_running:
            copy.power_off()
        record = {
            "format": FORMAT,
            "fingerprint": compute_code_fingerprint(),
            **{name: getattr(local, name) for name in SETTINGS},
            "is_paused": local.is_paused,
            "port_mappings": local.port_mappings,
            "deleted_nodes": local.deleted_nodes,
            "secrets": secrets._asdict(),
            "port": port,
            "nodes": rebuild.list_node_manifests(copy),
            "objects": rebuild.list_portable_objects(twin),
        }
        try:
            world = _pickle_without_apps((twin.world, twin.new_token()))
        except (pickle.PicklingError, TypeError, AttributeError, RecursionError) as error:
            sys.stderr.write(f"only the API objects of {local.context} can be saved: {error}\n")
            world = b""
    buffer = io.BytesIO()
    with zipfile.ZipFile(buffer, "w") as archive:
        archive.writestr("cluster.json", json.dumps(record))
        archive.writestr("world.pickle", world)
    storage.write_file(get_cluster_file(home, local.context), buffer.getvalue(), storage.PRIVATE)


class _PoweredOffPickler(pickle.Pickler):
    """Leaves out the memory of Python apps, which cannot be pickled and is lost with the power."""

    def reducer_override(self, obj: object) -> Any:
        return (Program, ()) if type(obj) is PythonApp else NotImplemented


def _pickle_without_apps(value: object) -> bytes:
    buffer = io.BytesIO()
    _PoweredOffPickler(buffer, pickle.HIGHEST_PROTOCOL).dump(value)
    return buffer.getvalue()


def load_cluster(file: Path, docker: Docker) -> SavedCluster:
    """Read a stopped cluster. If it has to be rebuilt, it pulls the images that `docker` pushed.

    Raises ValueError or OSError if the file cannot be used.
    """
    try:
        with zipfile.ZipFile(file) as archive:
            record, world = json.loads(archive.read("cluster.json")), archive.read("world.pickle")
        if record["format"] != FORMAT:
            raise ValueError("a newer version of kubelab wrote it")
        settings: dict[str, Any] = {name: record[name] for name in SETTINGS}
        settings["port_mappings"] = [PortMapping(*row) for row in record["port_mappings"]]
        secrets = ServerSecrets(**record["secrets"])
    except (zipfile.BadZipFile, LookupError, TypeError) as error:
        raise ValueError(f"it is damaged ({error})") from None
    if world and record["fingerprint"] == compute_code_fingerprint():
        cluster, (state, last_token) = Cluster.__new__(Cluster), pickle.loads(world)
        cluster._adopt(History(state))
        cluster._tokens = last_token
        deleted = record["deleted_nodes"]
        local = LocalCluster(cluster=cluster, is_running=False, deleted_nodes=deleted, **settings)
        local.is_paused = record["is_paused"]
        return SavedCluster(local, secrets, record["port"])
    local, problems = rebuild.rebuild_cluster(settings, record["nodes"], record["objects"], docker)
    backup = file.with_suffix(".old")
    storage.write_file(backup, file.read_bytes(), storage.PRIVATE)
    notice = (
        f"{local.context} was saved by another version of kubelab, so it was rebuilt from its API "
        "objects. Its volumes are empty, and images must be loaded into it again. The old state is "
        f"in {backup}.{''.join(f' {problem}.' for problem in problems)}"
    )
    return SavedCluster(local, secrets, record["port"], notice)
