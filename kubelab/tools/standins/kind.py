"""The stand-in for `kind`.

Upstream: pkg/cmd/kind and pkg/apis/config/v1alpha4 in sigs.k8s.io/kind.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from kubelab.api.release import PREVIOUS
from kubelab.node.proxy import config as proxy_config
from kubelab.node.runtime.cri.api import ImageStatus
from kubelab.tools.standins import images, provisioning, services
from kubelab.tools.standins.component_settings import ComponentSettings
from kubelab.tools.standins.docker_images import ImageCommands
from kubelab.tools.standins.invocation import CommandError, NotSimulated
from kubelab.tools.standins.kind_patches import NodePatcher, format_scalar
from kubelab.tools.standins.local_cluster import CONTROL_PLANE_ROLE, LocalCluster, PortMapping
from kubelab.tools.standins.tool import Session, Tool, get_field, parse_number
from kubelab.tools.standins.workstation import validate_cluster_name

TOOL = Tool("kind", "quiet|q verbosity|v=")
TOOL.advice |= {"export logs": "Use `kubectl logs` or `kubectl cluster-info dump`."}
KIND_VERSION = "v0.30.0"
API_VERSION = "kind.x-k8s.io/v1alpha4"
DEFAULT_NAME = "kind"
ROLES = ("control-plane", "worker")
# The fields of the configuration that have an effect.
CLUSTER_FIELDS = ("kind", "apiVersion", "name", "nodes", "networking", "kubeadmConfigPatches")
NODE_FIELDS = ("role", "image", "labels", "extraPortMappings", "kubeadmConfigPatches")
NETWORKING_FIELDS = ("kubeProxyMode", "disableDefaultCNI")
PORT_FIELDS = ("containerPort", "hostPort", "listenAddress", "protocol")
# The other fields that kind accepts, by the name of their Go type.
IGNORED_FIELDS = {
    "Cluster": "featureGates runtimeConfig kubeadmConfigPatchesJSON6902 "
    "containerdConfigPatches containerdConfigPatchesJSON6902",
    "Node": "extraMounts kubeadmConfigPatchesJSON6902",
    "Networking": "ipFamily apiServerPort apiServerAddress podSubnet serviceSubnet dnsSearch",
}


def _get_name(session: Session, default: str = DEFAULT_NAME) -> str:
    return session.get_flag("name") or session.invocation.env.get("KIND_CLUSTER_NAME") or default


def _require_cluster(session: Session) -> LocalCluster:
    name, workstation = _get_name(session), session.workstation
    local = workstation.find_cluster("kind", name)
    if local is None and name == DEFAULT_NAME:
        local = workstation.find_substitute("kind")
    if local is None:
        raise CommandError(f'ERROR: no nodes found for cluster "{name}"')
    if not local.is_running:
        raise CommandError(
            f"ERROR: {local.context} is stopped; run `kubelab start {local.context}`"
        )
    return local


@TOOL.command("create cluster", "name|n= config= image= wait= retain kubeconfig=")
def create_cluster(session: Session) -> None:
    """Create a cluster, optionally from a configuration file."""
    session.require_args(0, 0, "[--name NAME] [--config FILE]")
    config = _read_config(session)
    name = validate_cluster_name(_get_name(session, get_field(config, "name", str) or DEFAULT_NAME))
    if session.workstation.find_cluster("kind", name) is not None:
        raise CommandError(
            "ERROR: failed to create cluster: node(s) already exist for a cluster with the name "
            f'"{name}"'
        )
    entries = get_field(config, "nodes", list) or [{}]
    provisioning.check_node_count(len(entries))
    settings = ComponentSettings(session)
    mode = _parse_networking(session, get_field(config, "networking", dict))
    if mode != "iptables":
        settings.patch_proxy({"mode": mode})
    patches = get_field(config, "kubeadmConfigPatches", list)
    nodes, mappings = _parse_nodes(settings, name, entries, patches)
    leaders = sum(CONTROL_PLANE_ROLE in node["metadata"]["labels"] for node in nodes)
    if not leaders:
        raise CommandError(
            "ERROR: failed to create cluster: must have at least one control-plane node"
        )
    if leaders not in (1, 3):
        raise NotSimulated(f"a cluster with {leaders} control plane nodes", "Use one or three.")
    wanted = [session.get_flag("image"), *(get_field(entry, "image", str) for entry in entries)]
    image = next(filter(None, wanted), "").partition("@")[0]
    provisioning.note_version(session, image, PREVIOUS.version)

    def prepare(local: LocalCluster) -> None:
        provisioning.replace_storage_class(
            local, "standard", "rancher.io/local-path", "WaitForFirstConsumer"
        )
        settings.apply(local)
        provisioning.wait_for_deployments(local)

    local = session.workstation.create_cluster(
        "kind",
        name,
        nodes,
        port_mappings=mappings,
        prepare=prepare,
        control_plane="kubeadm",
        etcd=leaders,
    )
    if path := session.get_flag("kubeconfig"):
        session.workstation.export_kubeconfig(local, path)
    if not session.is_on("quiet"):
        session.log(
            f'Creating cluster "{name}" ...',
            f" ✓ Simulating Kubernetes {PREVIOUS.version} on {', '.join(local.nodes)} (kubelab)",
            f'Set kubectl context to "{local.context}"',
            "You can now use your cluster with:",
            "",
            f"kubectl cluster-info --context {local.context}",
        )
    services.note_moved_ports(session, local)


def _check_fields(
    session: Session, fields: dict[str, Any], kind: str, known: Sequence[str]
) -> None:
    """Reject the fields that kind does not have, and report those that are not simulated."""
    for name in fields:
        if name not in (*known, *IGNORED_FIELDS.get(kind, "").split()):
            raise CommandError(
                "ERROR: failed to create cluster: unable to decode config: yaml: unmarshal "
                f"errors:\n  field {name} not found in type v1alpha4.{kind}"
            )
    session.note_ignored_fields(fields, known)


def _read_config(session: Session) -> dict[str, Any]:
    if not session.get_flag("config"):
        return {}
    config = session.read_config(session.get_flag("config"))
    if (config.get("apiVersion"), config.get("kind")) != (API_VERSION, "Cluster"):
        raise CommandError(
            "ERROR: failed to create cluster: the configuration must have apiVersion "
            f"{API_VERSION} "
            f"and kind Cluster, got {config.get('apiVersion')} and {config.get('kind')}"
        )
    _check_fields(session, config, "Cluster", CLUSTER_FIELDS)
    return config


def _parse_nodes(
    settings: ComponentSettings, cluster: str, entries: Sequence[Any], patches: Sequence[object]
) -> tuple[list[dict[str, Any]], list[PortMapping]]:
    """Return the Node manifests and port mappings for the `nodes` of a configuration."""
    session = settings.session
    roles = [get_field(entry, "role", str) or "control-plane" for entry in entries]
    nodes, mappings = [], []
    for index, (entry, role) in enumerate(zip(entries, roles, strict=True)):
        if role not in ROLES:
            raise CommandError(
                f'ERROR: failed to create cluster: "{role}" is not a valid node role'
            )
        _check_fields(session, entry, "Node", NODE_FIELDS)
        number = roles[: index + 1].count(role)
        name = f"{cluster}-{role}{number if number > 1 else ''}"
        labels = {
            key: format_scalar(value) for key, value in get_field(entry, "labels", dict).items()
        }
        patcher = NodePatcher(settings, name, (role, number) == ("control-plane", 1), labels)
        for patch in patches:
            patcher.apply(patch, is_shared=True)
        for patch in get_field(entry, "kubeadmConfigPatches", list):
            patcher.apply(patch, is_shared=False)
        taints = []
        if role == "control-plane":
            labels[CONTROL_PLANE_ROLE] = ""
            # kind lets pods run on the control plane only if it is the cluster's only node.
            taints = [{"key": CONTROL_PLANE_ROLE, "effect": "NoSchedule"}] * (len(entries) > 1)
        nodes.append(provisioning.make_node(name, labels, taints))
        for row in get_field(entry, "extraPortMappings", list):
            mappings += _parse_port_mapping(session, row, name)
    return nodes, mappings


def _parse_port_mapping(session: Session, row: Any, node: str) -> list[PortMapping]:
    protocol = get_field(row, "protocol", str).upper() or "TCP"
    _check_fields(session, row, "PortMapping", PORT_FIELDS)
    node_port = parse_number(row.get("containerPort"), "containerPort", 1, 65535)
    if protocol != "TCP":
        session.note(f"the {protocol} mapping of port {node_port} is not simulated.")
        return []
    host_port = 0 if row.get("hostPort") == -1 else row.get("hostPort", 0)
    return [PortMapping(parse_number(host_port, "hostPort", 0, 65535), node_port, node)]


def _parse_networking(session: Session, networking: dict[str, Any]) -> str:
    """Check the `networking` section and return the mode of kube-proxy."""
    _check_fields(session, networking, "Networking", NETWORKING_FIELDS)
    if networking.get("disableDefaultCNI"):
        session.note(f"disableDefaultCNI is not simulated; {provisioning.NETWORK_NOTE}")
    mode: str = get_field(networking, "kubeProxyMode", str) or "iptables"
    if mode == "none":
        session.note("a cluster without kube-proxy is not simulated, so kube-proxy runs anyway.")
        return "iptables"
    if mode not in proxy_config.MODES:
        raise CommandError(f"ERROR: failed to create cluster: invalid kubeProxyMode: {mode}")
    return mode


@TOOL.command("delete cluster", "name|n= kubeconfig=")
def delete_cluster(session: Session) -> None:
    """Delete a cluster."""
    session.require_args(0, 0, "[--name NAME]")
    _delete(session, _get_name(session))


@TOOL.command("delete clusters", "all|A kubeconfig=")
def delete_clusters(session: Session) -> None:
    """Delete several clusters."""
    existing = [local.name for local in session.workstation.list_clusters("kind")]
    for name in existing if session.is_on("all") else session.require_args(1, None, "NAME | --all"):
        _delete(session, name)


def _delete(session: Session, name: str) -> None:
    session.log(f'Deleting cluster "{name}" ...')
    if local := session.workstation.find_cluster("kind", name):
        nodes = " ".join(f'"{node}"' for node in local.nodes)
        session.workstation.delete_cluster(local)
        session.log(f"Deleted nodes: [{nodes}]")


@TOOL.command("get clusters")
def list_clusters(session: Session) -> None:
    """List the clusters."""
    clusters = session.workstation.list_clusters("kind")
    session.print(*(local.name for local in clusters))
    if not clusters:
        session.log("No kind clusters found.")


@TOOL.command("get nodes", "name|n= all-clusters|A")
def list_nodes(session: Session) -> None:
    """List the nodes of a cluster."""
    name, clusters = _get_name(session), session.workstation.list_clusters("kind")
    chosen = [local for local in clusters if local.name == name or session.is_on("all-clusters")]
    session.print(*(node for local in chosen for node in local.nodes))
    if not chosen:
        session.log(f'No kind nodes found for cluster "{name}".')


@TOOL.command("get kubeconfig", "name|n=")
def print_kubeconfig(session: Session) -> None:
    """Print a kubeconfig for a cluster."""
    session.stdout.append(session.workstation.get_kubeconfig(_require_cluster(session)))


@TOOL.command("export kubeconfig", "name|n= kubeconfig=")
def export_kubeconfig(session: Session) -> None:
    """Make a cluster kubectl's current context."""
    local, workstation = _require_cluster(session), session.workstation
    if path := session.get_flag("kubeconfig"):
        workstation.export_kubeconfig(local, path)
    else:
        workstation.start_cluster(local)
    session.log(f'Set kubectl context to "{local.context}"')


@TOOL.command("load docker-image", "name|n= nodes=")
def load_docker_image(session: Session) -> None:
    """Copy images from Docker to the nodes."""
    docker, loaded = ImageCommands(session, None), []
    for name in session.require_args(1, None, "IMAGE"):
        image = docker.find(name)
        if image is None:
            raise CommandError(f'ERROR: image: "{name}" not present locally')
        loaded.append(image)
    _load_images(session, loaded)


@TOOL.command("load image-archive", "name|n= nodes=")
def load_image_archive(session: Session) -> None:
    """Copy the images in a file from `docker save` to the nodes."""
    (path,) = session.require_args(1, 1, "FILE")
    _load_images(session, ImageCommands(session, None).read_archive(path))


def _load_images(session: Session, loaded: Sequence[ImageStatus]) -> None:
    local = _require_cluster(session)
    nodes = [local.require_node(name) for name in session.get_list("nodes")]
    for image in loaded:
        for node in nodes or local.list_simulated_nodes():
            title = (
                f'Image: "{images.shorten_name(image.name)}" with ID '
                f'"sha256:{images.get_digest(image)}"'
            )
            if image in images.list_node_images(local.cluster, node):
                session.log(f'{title} found to be already present on node "{node}".')
            else:
                session.log(f'{title} not yet present on node "{node}", loading...')
                images.load_image(local.cluster, [node], image)


@TOOL.command("version")
def show_version(session: Session) -> None:
    """Print the version of kind that this stand-in follows."""
    session.print(f"kind {KIND_VERSION} (simulated by kubelab)")


@TOOL.command("completion")
def print_completion(session: Session) -> None:
    """Print an empty completion script."""
    session.print("# kubelab: completion for kind is not simulated.")
