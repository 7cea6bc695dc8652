"""Adds a control plane node's etcd to the cluster, and removes it again.

A member joins as a learner, which has no vote. If it fails to start, the quorum is unaffected.

Upstream: cmd/kubeadm/app/phases/etcd/local.go and app/util/etcd.
"""

from __future__ import annotations

from urllib.parse import urlsplit

from kubelab.api.command_line import NotSimulated
from kubelab.api.objects import get
from kubelab.node.kubeadm import manifests
from kubelab.node.kubeadm.etcd_listener import Credentials
from kubelab.node.kubeadm.processes import FIRST_NODE, get_component_name
from kubelab.node.kubelet.static_pods import DIRECTORY as MANIFESTS
from kubelab.node.runtime.cri.runtime_service import Runtime
from kubelab.tools.etcdctl.connection import CallFailed, Connection
from kubelab.tools.etcdctl.host import Message
from kubelab.tools.nodetools.etcdctl import NodeHost
from kubelab.tools.nodetools.kubeadm import common
from kubelab.tools.nodetools.kubeadm.common import build_exit_error
from kubelab.tools.nodetools.kubeadm.workflow import Setup, run_once

PODS = "/api/v1/namespaces/kube-system/pods?labelSelector=component%3Detcd"
CLIENT_URLS = "kubeadm.kubernetes.io/etcd.advertise-client-urls"
PROMOTION_SECONDS = 120.0
MAX_MEMBERS = 7


def choose_slot(runtime: Runtime) -> str:
    """Return the name that determines the numbers of a machine's control plane components."""
    parts = runtime.world.components
    taken = [getattr(part, "control_plane_slot", "") for _, part in parts.peek_items()]
    slots = (f"{FIRST_NODE}-{number}" for number in range(2, MAX_MEMBERS + 1))
    free = [slot for slot in slots if slot not in taken]
    if not (runtime.control_plane_slot or free):
        raise NotSimulated(f"a control plane of more than {MAX_MEMBERS} nodes")
    return runtime.control_plane_slot or (runtime.node if runtime.node in free else free[0])


def _connect(setup: Setup) -> Connection:
    """Connect to the members, whose addresses are in the annotations of their mirror pods."""

    def find_endpoints() -> tuple[str, ...]:
        server = common.connect_as_admin(setup.run, setup.options)
        pods = common.request_or_fail(server, "GET", PODS)["items"]
        pods = sorted(pods, key=lambda pod: pod["spec"].get("nodeName") == setup.machine.name)
        return tuple(
            filter(None, (get(pod, "metadata", "annotations", CLIENT_URLS) for pod in pods))
        )

    endpoints = run_once(setup.run, lambda: setup.run.poll_until(find_endpoints, 60))
    files = ("ca.crt", "healthcheck-client.crt", "healthcheck-client.key")
    ca, cert, key = (setup.read(f"{manifests.PKI}/etcd/{file}") or "" for file in files)
    return Connection(NodeHost(setup.run), endpoints, Credentials(ca, cert, key))


def _call(etcd: Connection, method: str, doing: str = "", **fields: object) -> Message:
    try:
        return etcd.call(method, **fields)
    except CallFailed as error:
        raise build_exit_error(f"{doing}{error}") from None


def _get_address(member: Message) -> str:
    return str(urlsplit(member["peerURLs"][0]).hostname)


def check_health(setup: Setup) -> None:
    setup.print("[check-etcd] Checking that the etcd cluster is healthy")
    etcd, doing = _connect(setup), "etcd cluster is not healthy: "
    for member in _call(etcd, "member_list", doing)["members"]:
        for url in member.get("clientURLs", ()):
            _call(etcd.narrow(url), "status", f"{doing}failed to dial endpoint {url}: ")


def add_member(setup: Setup) -> None:
    etcd, machine = _connect(setup), setup.machine
    members = _call(etcd, "member_list")["members"]
    if machine.address not in map(_get_address, members):
        members = _call(
            etcd,
            "member_add",
            peerURLs=(f"https://{machine.address}:2380",),
            isLearner=True,
            component=get_component_name("etcd", setup.runtime.control_plane_slot),
        )["members"]
    own = next(one for one in members if _get_address(one) == machine.address)
    machine = machine._replace(
        members=tuple((one.get("name") or machine.name, _get_address(one)) for one in members),
        extra_args=(*machine.extra_args, ("etcd", "initial-cluster-state", "existing")),
    )
    setup.write({f"{MANIFESTS}/etcd.yaml": manifests.build_etcd_manifest(machine)})
    setup.print(
        "[etcd] Announced new etcd member joining to the existing etcd cluster",
        '[etcd] Creating static Pod manifest for "etcd"',
        "[etcd] Waiting for the new etcd member to join the cluster. This can take up to 40s",
    )

    def try_promotion() -> bool:
        try:
            return bool(etcd.call("member_promote", ID=own["ID"]))
        except CallFailed:
            return False

    if own.get("isLearner") and not setup.run.poll_until(try_promotion, PROMOTION_SECONDS):
        _call(etcd, "member_promote", ID=own["ID"])


def remove_member(setup: Setup) -> None:
    """Remove this node's member, unless it is the last one. Raises ProgramExit."""
    etcd = _connect(setup)
    members = _call(etcd, "member_list")["members"]
    for member in members if members[1:] else ():
        if _get_address(member) == setup.machine.address:
            _call(etcd, "member_remove", ID=member["ID"])
