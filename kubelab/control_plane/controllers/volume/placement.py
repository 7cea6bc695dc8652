"""Decide in which zone or on which node a claim's volume is created, or why it cannot be.

With WaitForFirstConsumer, the scheduler has selected a node, and the volume follows it. With
Immediate binding, the provisioner must choose without knowing the pod.

Upstream: pkg/controller/topology.go in kubernetes-csi/external-provisioner.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from typing import NamedTuple

from kubelab.api.helpers.provisioners import (
    HOSTNAME_LABEL,
    PROVISIONERS,
    SHARED_MODES,
    ZONE_LABEL,
    Home,
    Provisioner,
)
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.helpers.volumes import SELECTED_NODE, is_topology_allowed
from kubelab.api.objects import Obj, annotations_of, get, labels_of, name_of
from kubelab.control_plane.controllers.util.template_hash import fnv32
from kubelab.sim.interface.plurals import get_natural_sort_key


class ProvisioningError(Exception):
    """A provisioner refuses a claim. `message` is its own, and `advice` says what it needs."""

    def __init__(self, message: str, advice: str) -> None:
        super().__init__(message)
        self.message, self.advice = message, advice


class Place(NamedTuple):
    """The node label that a volume's affinity requires."""

    key: str
    value: str


def place_volume(claim: Obj, storage_class: Obj, nodes: Iterable[Obj]) -> Place | None:
    """Return where a new volume lives, or None if it gets no affinity. Raises ProvisioningError."""
    provisioner = PROVISIONERS[storage_class["provisioner"]]
    selected = annotations_of(claim).get(SELECTED_NODE, "")
    _check_claim(provisioner, claim)
    if provisioner.home is Home.ANY_NODE:
        return None
    if selected:
        node = next((one for one in nodes if name_of(one) == selected), None)
        if node is None:
            message = f'failed to get target node: node "{selected}" not found'
            raise ProvisioningError(message, "The scheduler must select another node")
        return _locate_node(provisioner, node)
    if provisioner.immediate_error:
        advice = "Its StorageClass needs volumeBindingMode: WaitForFirstConsumer"
        raise ProvisioningError(provisioner.immediate_error, advice)
    allowed = [one for one in nodes if is_topology_allowed(storage_class, labels_of(one))]
    if provisioner.home is Home.ZONE:
        return Place(ZONE_LABEL, _choose_zone(claim, storage_class, allowed))
    return _locate_node(provisioner, _choose_node(claim, allowed))


def _check_claim(provisioner: Provisioner, claim: Obj) -> None:
    spec = claim["spec"]
    if provisioner.block_error and spec.get("volumeMode") == "Block":
        raise ProvisioningError(provisioner.block_error, "The claim needs volumeMode: Filesystem")
    if provisioner.source_error and (spec.get("dataSource") or spec.get("dataSourceRef")):
        raise ProvisioningError(provisioner.source_error, "It creates only empty volumes")
    if provisioner.selector_error and spec.get("selector") is not None:
        advice = "A claim with a selector needs an existing volume"
        raise ProvisioningError(provisioner.selector_error, advice)
    if provisioner.sharing_error and set(SHARED_MODES).intersection(spec["accessModes"]):
        advice = "Sharing a volume between nodes needs network storage, such as an nfs volume"
        raise ProvisioningError(provisioner.sharing_error, advice)


def _locate_node(provisioner: Provisioner, node: Obj) -> Place:
    labels = labels_of(node)
    if provisioner.home is Home.NODE:
        return Place(HOSTNAME_LABEL, labels.get(HOSTNAME_LABEL, name_of(node)))
    if not labels.get(ZONE_LABEL):
        advice = f"A disk's node needs the label {ZONE_LABEL}"
        raise ProvisioningError(f"{name_of(node)} is in no zone", advice)
    return Place(ZONE_LABEL, labels[ZONE_LABEL])


def _choose_zone(claim: Obj, storage_class: Obj, nodes: list[Obj]) -> str:
    """Choose among the class's zones, even if they have no nodes, or else among the nodes'."""
    zones = {
        zone
        for term in storage_class.get("allowedTopologies") or ()
        for rule in term.get("matchLabelExpressions") or ()
        if rule["key"] == ZONE_LABEL
        for zone in rule["values"]
    }
    zones = zones or {zone for node in nodes if (zone := labels_of(node).get(ZONE_LABEL))}
    if not zones:
        advice = f"A disk's node needs the label {ZONE_LABEL}"
        raise ProvisioningError("no allowed node is in a zone", advice)
    stem, ordinal = _split_claim_name(claim)
    return str(sorted(zones)[(fnv32(stem.encode()) + ordinal) % len(zones)])


def _choose_node(claim: Obj, nodes: list[Obj]) -> Obj:
    """Choose a node on which a pod can probably run.

    Only a StatefulSet's claims are spread, so that a pod with several claims finds them together.
    """
    if not nodes:
        advice = "The volume needs a node that matches the allowedTopologies of its StorageClass"
        raise ProvisioningError("no node is available", advice)
    usable = [node for node in nodes if _accepts_pods(node)] or nodes
    usable.sort(key=lambda node: get_natural_sort_key(name_of(node)))
    # A StatefulSet's claim has its labels, and a name of three parts, unlike pvc-1 and pvc-2.
    is_replica = bool(labels_of(claim)) and name_of(claim).count("-") > 1
    return usable[_split_claim_name(claim)[1] % len(usable) if is_replica else 0]


def _accepts_pods(node: Obj) -> bool:
    effects = {taint.get("effect") for taint in get(node, "spec", "taints") or ()}
    is_closed = get(node, "spec", "unschedulable") or effects & {"NoSchedule", "NoExecute"}
    return is_ready(node) and not is_closed


def _split_claim_name(claim: Obj) -> tuple[str, int]:
    """Split `data-db-2` into `db` and 2, which all the claims of the pod db-2 have in common."""
    match = re.fullmatch(r"(?:.*-)?([^-]+)-(\d+)", name_of(claim))
    return (match[1], int(match[2])) if match else (name_of(claim), 0)
