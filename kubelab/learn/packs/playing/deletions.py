"""Find an object that the learner has deleted, and without which a check cannot pass.

`obstacles.py` knows what a check's own commands and requests have missed. An app can need anything
else too, such as a ConfigMap, so these objects are put back on a fork to see whether they matter.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.objects import Obj, key_of, name_of
from kubelab.cluster.cluster import Cluster
from kubelab.explain.health.inference import get_subject
from kubelab.explain.records.holds import name_subject
from kubelab.learn.packs.playing import changes, folders
from kubelab.learn.packs.playing.runner import Runner

# Each trial runs the check once more.
MAX_TRIALS = 4
KEPT_METADATA = ("name", "namespace", "labels", "annotations")


def list_deleted(runner: Runner, start: SnapshotLike) -> list[Obj]:
    """Return the objects of a task's start that have gone, and that Apply does not bring back."""
    now, deleted = runner.cluster.moment(), []
    for kind in changes.KINDS:
        present = set(map(key_of, now.list(kind)))
        deleted += [
            obj
            for obj in start.list(kind)
            if key_of(obj) not in present and not obj["metadata"].get("ownerReferences")
        ]
    files = runner.read_manifests() if deleted and runner.item.manifests else {}
    return [o for o in deleted if not folders.find_file(files, f"{o['kind'].lower()} {name_of(o)}")]


def describe_needed(runner: Runner, start: SnapshotLike, passes: Callable[[Cluster], bool]) -> str:
    """Return a clause about a deleted object with which a check `passes`, or an empty string."""
    deleted = list_deleted(runner, start)
    if not deleted or not passes(_restore(runner, deleted)):
        return ""
    for obj in deleted[:MAX_TRIALS]:
        others = [one for one in deleted if one is not obj]
        if not others or not passes(_restore(runner, others)):
            return f"{name_subject(get_subject(obj))} no longer exists"
    return ""


def _restore(runner: Runner, objects: Sequence[Obj]) -> Cluster:
    """Return a fork that has the objects again, as far as the API server accepts them."""
    trial = runner.fork()
    for obj in objects:
        metadata = {key: value for key, value in obj["metadata"].items() if key in KEPT_METADATA}
        trial.kubectl("create -f -", json.dumps({**obj, "metadata": metadata}))
    return trial.cluster
