"""The attach/detach controller: attach CSI volumes to the nodes whose pods use them.

The controller creates a VolumeAttachment for each volume and node. The driver's attacher marks it
as attached, and the volume is then listed in the node's status. A single-node volume is not
attached to a second node until it is detached from the first. Detaching requires that its pods
there are gone, and that the kubelet has unmounted it, six minutes have passed on an unhealthy node,
or the node is marked out of service.

Upstream: pkg/controller/volume/attachdetach, and sigs.k8s.io/external-attacher, which runs inside
the controller manager here and serves every driver. Inline volumes and per-node limits are not
handled here.
"""

from __future__ import annotations

import hashlib

from kubelab.api.client.client import get_service_account_username
from kubelab.api.client.controller import Controller, subject_of
from kubelab.api.helpers import volumes as rules
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import NOTHING, Obj, freeze, get, key_of, name_of, with_
from kubelab.api.rest import Response
from kubelab.control_plane.controllers.volume.pod_claims import (
    PODS_WITH_CLAIMS,
    PodClaims,
    is_pod_terminated,
)
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

ATTACHMENT, DRIVER = "storage.k8s.io/v1/VolumeAttachment", "storage.k8s.io/v1/CSIDriver"
OUT_OF_SERVICE = "node.kubernetes.io/out-of-service"
# How long to wait for an unhealthy node to unmount a volume before forcing a detach.
MAX_WAIT_FOR_UNMOUNT_NS = 360 * SECOND
RETRY_SECONDS = 2.0
# The driver's service account.
ATTACHER = "directory-provisioner"


def get_attachment_name(volume: Obj, node: str) -> str:
    """Return the name of the VolumeAttachment for a volume and a node."""
    source = volume["spec"]["csi"]
    text = f"{source['volumeHandle']}{source['driver']}{node}"
    return f"csi-{hashlib.sha256(text.encode()).hexdigest()}"


class AttachDetachController(Controller):
    """Attaches and detaches volumes. Its queue keys are volume names."""

    name = "attachdetach"
    subject_kind = "PersistentVolume"
    account = "attachdetach-controller"

    def event_source(self) -> str:
        return "attachdetach-controller"

    def begin(self) -> None:
        self.users = PodClaims()
        # When each volume stopped being needed on a node, by volume and node.
        self.idle_ns: dict[tuple[str, str], int] = {}
        # The nodes on which each volume's wait for a detach has been reported.
        self.reported: dict[str, set[str]] = {}
        self.claims = self.watch(rules.CLAIM, "on_claim")
        self.volumes = self.watch(rules.VOLUME)
        self.nodes = self.watch("v1/Node", "on_node")
        self.drivers = self.watch(DRIVER)
        self.attachments = self.watch(ATTACHMENT, "on_attachment")
        self.pods = self.watch("v1/Pod", "on_pod", PODS_WITH_CLAIMS)

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the volumes of a changed pod's claims."""
        for claim in self.users.apply_change(old, new):
            self._enqueue_volume_of(self.claims.get(claim))

    def on_claim(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the volume of a changed claim that is in use."""
        if new is not None and self.users.get_pods_using_claim(key_of(new)):
            self._enqueue_volume_of(new)

    def _enqueue_volume_of(self, claim: Obj | None) -> None:
        name = get(claim, "spec", "volumeName") if claim is not None else None
        if name and self._needs_attaching(self.volumes.get(name)):
            self.enqueue(name)

    def on_attachment(self, old: Obj | None, new: Obj | None) -> None:
        """Queue the volume of a changed attachment."""
        attachment = new if new is not None else old
        assert attachment is not None
        name = get(attachment, "spec", "source", "persistentVolumeName")
        if name:
            self.enqueue(name)

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        """Queue a node's attached volumes when it is deleted or its volumesInUse changes."""
        before = get(old, "status", "volumesInUse") if old is not None else None
        after = get(new, "status", "volumesInUse") if new is not None else None
        if before != after or new is None:
            node = name_of(new if new is not None else old)
            for attachment in self.attachments:
                if attachment["spec"]["nodeName"] == node:
                    self.on_attachment(None, attachment)

    def _needs_attaching(self, volume: Obj | None) -> bool:
        name = get(volume, "spec", "csi", "driver")
        return bool(name) and rules.is_attach_required(self.drivers.get(name))

    def sync(self, key: str) -> None:
        """Reconcile a volume's attachments with the nodes that need it."""
        volume = self.volumes.get(key)
        # Attachments with other names are not managed by this controller.
        attached_nodes = {
            attachment["spec"]["nodeName"]: attachment
            for attachment in self.attachments
            if get(attachment, "spec", "source", "persistentVolumeName") == key
            and name_of(attachment).startswith("csi-")
        }
        needed_nodes = self._group_pods_by_node(volume) if volume is not None else {}
        self.note(desired=len(needed_nodes), current=len(attached_nodes), act="—")
        if waiting := self.reported.pop(key, set()) & (needed_nodes.keys() - attached_nodes.keys()):
            self.reported[key] = waiting
        for node, attachment in attached_nodes.items():
            self._sync_attachment(key, node, attachment, needed=node in needed_nodes)
        if volume is None or not self._needs_attaching(volume):
            return
        for node, pods in needed_nodes.items():
            if node not in attached_nodes:
                self._attach_volume(volume, node, pods, dict.fromkeys(attached_nodes))

    def _group_pods_by_node(self, volume: Obj) -> dict[str, list[Obj]]:
        """Return the pods that use a volume, grouped by node."""
        ref = get(volume, "spec", "claimRef")
        pods_by_node: dict[str, list[Obj]] = {}
        if ref:
            for key in self.users.get_pods_using_claim(f"{ref['namespace']}/{ref['name']}"):
                pod = self.pods.get(key)
                node = get(pod, "spec", "nodeName") if pod is not None else None
                if pod is not None and node and not is_pod_terminated(pod):
                    pods_by_node.setdefault(node, []).append(pod)
        return pods_by_node

    def _attach_volume(
        self, volume: Obj, node: str, pods: list[Obj], attached_nodes: dict[str, None]
    ) -> None:
        modes = get(volume, "spec", "accessModes", default=NOTHING)
        shared = "ReadWriteMany" in modes or "ReadOnlyMany" in modes
        if attached_nodes and not shared:
            users = [
                pod
                for other in attached_nodes
                for pod in self._group_pods_by_node(volume).get(other, ())
            ]
            text = (
                "Volume is already exclusively attached to one node, waiting on detach before it "
                "can be attached to another node"
            )
            if users:
                text = f"Volume is already used by pod(s) {', '.join(map(name_of, users))}"
            other = next(iter(attached_nodes))
            on = subject_of(users[0] if users else volume)
            self.decide("wait-to-attach", why=text)
            reported = self.reported.setdefault(self.key, set())
            for pod in pods:
                place = {"volume": name_of(volume), "node": other}
                self.hold(
                    Reason.ATTACHED_ELSEWHERE,
                    subject=subject_of(pod),
                    on=on,
                    slot=self.key,
                    **place,
                )
                message = f'Waiting for detach for volume "{name_of(volume)}" {text}'
                if node not in reported:
                    self.recorder.event(pod, "Warning", "FailedAttachVolume", message)
            reported.add(node)
            return
        self.decide("attach-volume", node=node)
        self.create(
            freeze(
                {
                    "apiVersion": "storage.k8s.io/v1",
                    "kind": "VolumeAttachment",
                    "metadata": {"name": get_attachment_name(volume, node)},
                    "spec": {
                        "attacher": volume["spec"]["csi"]["driver"],
                        "nodeName": node,
                        "source": {"persistentVolumeName": name_of(volume)},
                    },
                }
            )
        )

    def _sync_attachment(self, key: str, node: str, attachment: Obj, *, needed: bool) -> None:
        """Complete and report an attachment that is needed, or detach one that is not."""
        idle = (key, node)
        if needed:
            self.idle_ns.pop(idle, None)
            if not get(attachment, "status", "attached"):
                self.decide("record-attachment", node=node)
                # In Kubernetes, the driver's external-attacher sidecar makes this update.
                done = with_(attachment, ("status",), {"attached": True})
                self.update_status(done, user=get_service_account_username(ATTACHER))
            else:
                self._update_node_status(key, node, attached=True)
            return
        since = self.idle_ns.setdefault(idle, self.process.now)
        if self._can_detach(key, node, since):
            self.decide("detach-volume", node=node)
            self.idle_ns.pop(idle, None)
            self._update_node_status(key, node, attached=False)
            self.delete(ATTACHMENT, "", name_of(attachment))
        else:
            self.decide("wait-for-unmount", node=node)
            self.enqueue_after(key, RETRY_SECONDS, background=True)
            self.hold(Reason.UNMOUNT, on=Subject("Node", node), slot=node)

    def _can_detach(self, key: str, node_name: str, since: int) -> bool:
        node, volume = self.nodes.get(node_name), self.volumes.get(key)
        if node is None or volume is None:
            return True
        if rules.get_unique_name(volume) not in get(
            node, "status", "volumesInUse", default=NOTHING
        ):
            return True
        taints = get(node, "spec", "taints", default=NOTHING)
        if any(taint["key"] == OUT_OF_SERVICE for taint in taints):
            return True
        healthy = is_ready(node)
        return not healthy and self.process.now - since >= MAX_WAIT_FOR_UNMOUNT_NS

    def _update_node_status(self, key: str, node_name: str, *, attached: bool) -> None:
        """Add a volume to a node's status.volumesAttached, or remove it."""
        node, volume = self.nodes.get(node_name), self.volumes.get(key)
        unique = rules.get_unique_name(volume) if volume is not None else ""
        if node is None or not unique:
            return
        entries = get(node, "status", "volumesAttached", default=NOTHING)
        if attached == any(row["name"] == unique for row in entries):
            return
        updated = [row for row in entries if row["name"] != unique]
        if attached:
            updated.append(Obj(name=unique, devicePath=""))
        body = {"status": {"volumesAttached": updated}}
        self.patch(
            "v1/Node",
            "",
            node_name,
            body,
            "on_node_status_updated",
            key,
            node_name,
            attached,
            subresource="status",
        )

    def on_node_status_updated(
        self, response: Response, key: str, node: str, attached: bool
    ) -> None:
        """Record an Event for each pod once the node's status lists the volume as attached."""
        volume = self.volumes.get(key)
        if not response.ok or not attached or volume is None:
            return
        for pod in self._group_pods_by_node(volume).get(node, ()):
            text = f'AttachVolume.Attach succeeded for volume "{key}" '
            self.recorder.event(pod, "Normal", "SuccessfulAttachVolume", text)
