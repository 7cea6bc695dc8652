"""Suggest changes for a pod that is waiting for storage: a claim, a volume or a new claim.

Each trial removes one claim from the pod. If the pod then fits, that claim is what blocks it. If
the claim's class has a working provisioner, it will create the volume. Otherwise, the suggested
change includes one.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import Any

from kubelab.api.helpers.volumes import (
    CLASS,
    Mismatch,
    get_storage_class_name,
    get_storage_phase,
    iter_mismatches,
)
from kubelab.api.objects import Obj, annotations_of, freeze, get, name_of
from kubelab.control_plane.scheduler.framework.interface import Lister
from kubelab.control_plane.scheduler.framework.pod_info import parse_pod
from kubelab.control_plane.scheduler.plugins.volume_helpers import (
    PV,
    PVC,
    get_pod_claim_refs,
    is_bound,
)
from kubelab.control_plane.scheduler.whatif.trial import Change, Spec, Trial

CREATE, PROVIDE, REPLACE = 1.5, 3.0, 4.0
DEFAULT_CLASS = "storageclass.kubernetes.io/is-default-class"
PROVISIONED_BY = "pv.kubernetes.io/provisioned-by"
EXAMPLE_SIZE = "1Gi"


def claim_changes(trial: Trial) -> Iterator[Change]:
    """Generate a change for each claim that the pod uses."""
    lister = trial.scheduler.handle.lister
    for ref in get_pod_claim_refs(parse_pod(trial.pod)):
        if ref.ephemeral:
            continue
        claim, without = lister.get(PVC, ref.key), partial(_remove_claim, ref.name)
        namespace = ref.key.partition("/")[0]
        if claim is None:
            example_claim = _build_claim(namespace, ref.name, {})
            description = f"create the claim {ref.name} (for example, with {EXAMPLE_SIZE})"
            volume = (
                ()
                if _has_working_provisioner(lister, example_claim)
                else (_build_volume(example_claim),)
            )
            description += _describe_volumes(volume)
            yield Change(description, CREATE, without, objects=(example_claim, *volume))
        elif not is_bound(claim) and not get(claim, "spec", "volumeName"):
            volume = (_build_volume(claim),)
            description = f"create {_name_volume(volume[0])} for the claim {ref.name}"
            if released := _list_released(lister, claim):
                description = (
                    f"leave the data in the Released volume {released[0]}, and {description}"
                )
            yield Change(description, PROVIDE, without, objects=volume)
        else:
            # A claim that names its volume can never be bound to another one.
            new = _build_claim(namespace, f"{ref.name}-2", claim["spec"])
            volume = () if _has_working_provisioner(lister, new) else (_build_volume(new),)
            description = f"replace the claim {ref.name} with a new, empty one"
            description += _describe_volumes(volume)
            edit = partial(_replace_claim, ref.name)
            yield Change(description, REPLACE, without, objects=(new, *volume), written=edit)


def _list_released(lister: Lister, claim: Obj) -> list[str]:
    """Return the volumes that would fit a claim, if they did not refer to a deleted one."""
    volumes = (one for one in lister.list(PV) if get_storage_phase(one) == "Released")
    return [
        name_of(one) for one in volumes if [*iter_mismatches(one, claim)] == [Mismatch.CLAIM_REF]
    ]


def _name_volume(volume: Obj) -> str:
    size, storage_class = volume["spec"]["capacity"]["storage"], volume["spec"]["storageClassName"]
    return f"a {size} volume{f' of class {storage_class}' if storage_class else ''}"


def _describe_volumes(volumes: tuple[Obj, ...]) -> str:
    """Name the volume that a new claim needs if no provisioner will create it."""
    return "".join(f", and create {_name_volume(one)} for it" for one in volumes)


def _remove_claim(claim: str, spec: Spec) -> None:
    spec["volumes"] = [
        volume
        for volume in spec.get("volumes") or ()
        if (volume.get("persistentVolumeClaim") or {}).get("claimName") != claim
    ]


def _replace_claim(claim: str, spec: Spec) -> None:
    for volume in spec.get("volumes") or ():
        source = volume.get("persistentVolumeClaim") or {}
        if source.get("claimName") == claim:
            source["claimName"] = f"{claim}-2"


def _build_claim(namespace: str, name: str, like: Any) -> Obj:
    spec = {
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": EXAMPLE_SIZE}},
        **{key: value for key, value in like.items() if key != "volumeName"},
    }
    metadata = {"name": name, "namespace": namespace}
    claim: Obj = freeze(
        {
            "apiVersion": "v1",
            "kind": "PersistentVolumeClaim",
            "metadata": metadata,
            "spec": spec,
        }
    )
    return claim


def _has_working_provisioner(lister: Lister, claim: Obj) -> bool:
    """Check whether the claim's class is the default or has provisioned a volume before."""
    classes = lister.list(CLASS)
    default = next((c for c in classes if annotations_of(c).get(DEFAULT_CLASS) == "true"), None)
    requested_class = get(claim, "spec", "storageClassName")
    storage_class = (
        default
        if requested_class is None
        else next((c for c in classes if name_of(c) == requested_class), None)
    )
    if storage_class is None:
        return False
    provisioners = (annotations_of(volume).get(PROVISIONED_BY) for volume in lister.list(PV))
    return storage_class is default or storage_class["provisioner"] in provisioners


def _build_volume(claim: Obj) -> Obj:
    """Build an example hostPath volume for a claim."""
    meta, spec = claim["metadata"], claim["spec"]
    name = f"{meta['namespace']}-{meta['name']}"
    volume: Obj = freeze(
        {
            "apiVersion": "v1",
            "kind": "PersistentVolume",
            "metadata": {"name": name},
            "spec": {
                "capacity": {"storage": get(spec, "resources", "requests", "storage")},
                "accessModes": spec["accessModes"],
                "storageClassName": get_storage_class_name(claim),
                "claimRef": {"namespace": meta["namespace"], "name": meta["name"]},
                "hostPath": {"path": f"/mnt/{name}"},
            },
        }
    )
    return volume
