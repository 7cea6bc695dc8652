"""Find the keys of an object and of everything that it owns."""

from __future__ import annotations

from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get
from kubelab.explain.readers.milestones import is_well_formed
from kubelab.views.core.inspection.etcd_journal import get_journal, get_key_of


def narrow_options(cluster: ClusterLike, event: int, options: dict[str, Any]) -> dict[str, Any]:
    """Add the `keys` that the option `owner` stands for after an event, if it is set."""
    if not options.get("owner"):
        return options
    # A deleted object has no owner references left, but the record of its creation names its owner.
    owners = {key: [creator] for key, creator in get_journal(cluster).creators.items()}
    for kv in cluster.at(event=event).keys("/registry/"):
        if isinstance(kv.value, Obj) and is_well_formed(kv.value):
            namespace = get(kv.value, "metadata", "namespace", default="")
            owners[kv.key.decode("utf-8", "replace")] = [
                get_key_of(str(one.get("kind")), f"{namespace}/{one.get('name')}")
                for one in get(kv.value, "metadata", "ownerReferences") or ()
            ]
    keys = {options["owner"]}
    while owned := {key for key in owners if key not in keys and keys.intersection(owners[key])}:
        keys |= owned
    return {**options, "keys": keys}
