"""The stand-in for `k3d`.

As in K3s, the control plane has no pods, server nodes run workloads, and Traefik and
metrics-server are installed unless they are disabled.

Upstream: cmd and pkg/config in github.com/k3d-io/k3d.
"""

from __future__ import annotations

import re
from typing import Any

from kubelab.api.release import CURRENT
from kubelab.tools.standins import images, nodes, provisioning, services
from kubelab.tools.standins.docker_images import ImageCommands
from kubelab.tools.standins.invocation import CommandError, NotSimulated
from kubelab.tools.standins.local_cluster import CONTROL_PLANE_ROLE, LocalCluster, PortMapping
from kubelab.tools.standins.tool import Session, Tool, get_field, parse_number
from kubelab.tools.standins.workstation import validate_cluster_name

TOOL = Tool("k3d", "verbose trace timestamps")
K3D_VERSION = "v5.8.3"
DEFAULT_NAME = "k3s-default"
DEFAULT_REGISTRY_PORT = 5000
ADDONS = ("traefik", "metrics-server")
CONFIG_FIELDS = (
    "apiVersion",
    "kind",
    "metadata",
    "name",
    "servers",
    "agents",
    "image",
    "ports",
    "registries",
    "options",
)
NODE_FILTER = re.compile(r"(server|agent)s?(?::(\*|[\d,]+)|\[(\*|[\d,]+)\])?(?::direct|:proxy)?")


def _list_chosen(session: Session) -> list[LocalCluster]:
    """Return the clusters that the arguments or `--all` select."""
    if session.is_on("all"):
        return session.workstation.list_clusters("k3d")
    return [_require_cluster(session, name) for name in session.args or [DEFAULT_NAME]]


def _require_cluster(session: Session, name: str) -> LocalCluster:
    local = session.workstation.find_cluster("k3d", name)
    if local is None:
        raise CommandError(f"FATA No nodes found for cluster '{name}'")
    return local


def _require_running(local: LocalCluster) -> LocalCluster:
    if not local.is_running:
        raise CommandError(
            f"FATA Cluster '{local.name}' is stopped; run `k3d cluster start {local.name}`"
        )
    return local


@TOOL.command(
    "cluster create",
    "agents|a= servers|s= port|p= config|c= image|i= k3s-arg= k3s-node-label= registry-create= "
    "registry-use= network= wait timeout= no-rollback no-image-volume "
    "kubeconfig-update-default kubeconfig-switch-context",
    ignored="api-port= volume|v= env|e= no-lb agents-memory= servers-memory= registry-config= "
    "subnet= token= gpus= host-alias= runtime-label= lb-config-override=",
)
def create_cluster(session: Session) -> None:
    """Create a cluster, optionally from a configuration file."""
    name = _merge_config(session) if session.get_flag("config") else ""
    name = validate_cluster_name(next(iter(session.args), name or DEFAULT_NAME))
    workstation = session.workstation
    if workstation.find_cluster("k3d", name) is not None:
        raise CommandError(
            f"FATA Failed to create cluster '{name}' because a cluster with that name already "
            "exists"
        )
    servers, agents = (
        session.get_number("servers", 1, 1, 5000),
        session.get_number("agents", 0, 0, 5000),
    )
    provisioning.check_node_count(servers + agents)
    names = [f"k3d-{name}-server-{number}" for number in range(servers)]
    names += [f"k3d-{name}-agent-{number}" for number in range(agents)]
    provisioning.note_version(session, session.get_flag("image"), CURRENT.version)
    disabled = _parse_k3s_arguments(session)
    mappings = [
        m for text in session.flags.get("port", ()) for m in _parse_port(session, text, names)
    ]
    labels = session.flags.get("k3s-node-label", [])
    manifests = [_make_node(node, _select_labels(labels, node, names)) for node in names]
    registry, _, address = session.get_flag("registry-create").partition(":")
    registry_port = _parse_registry_port(address)

    def prepare(local: LocalCluster) -> None:
        provisioning.replace_storage_class(
            local, "local-path", "rancher.io/local-path", "WaitForFirstConsumer"
        )
        local.cluster.kubectl("scale deployment coredns -n kube-system --replicas=1")
        for addon in ADDONS:
            if addon not in disabled:
                local.cluster.apply(provisioning.load_manifest(addon))
        provisioning.wait_for_deployments(local)
        local.cluster.settle(10)

    local = workstation.create_cluster(
        "k3d", name, manifests, port_mappings=mappings, prepare=prepare
    )
    if registry:
        workstation.docker.registries[registry] = registry_port
    session.print(
        f"INFO Simulating Kubernetes {CURRENT.version} on {', '.join(names)} (kubelab)",
        f"INFO Cluster '{name}' created successfully!",
        "INFO You can now use it like this:",
        "kubectl cluster-info",
    )
    services.note_moved_ports(session, local)


def _merge_config(session: Session) -> str:
    """Turn the configuration file into flags, which the command line overrides. Return its name."""
    config = session.read_config(session.get_flag("config"))
    if config.get("kind") != "Simple" or not str(config.get("apiVersion")).startswith("k3d.io/"):
        raise CommandError(
            "FATA the configuration must have apiVersion k3d.io/v1alpha5 and kind Simple"
        )
    session.note_ignored_fields(config, CONFIG_FIELDS)
    k3s = get_field(get_field(config, "options", dict), "k3s", dict)
    registry = get_field(get_field(config, "registries", dict), "create", dict)
    flags: dict[str, list[str]] = {
        field: [str(config[field])] for field in ("servers", "agents", "image") if field in config
    }
    for flag, parent, field, key in (
        ("port", config, "ports", "port"),
        ("k3s-arg", k3s, "extraArgs", "arg"),
        ("k3s-node-label", k3s, "nodeLabels", "label"),
    ):
        flags[flag] = [
            f"{get_field(row, key, str)}@{';'.join(map(str, get_field(row, 'nodeFilters', list)))}"
            for row in get_field(parent, field, list)
        ]
    if registry:
        flags["registry-create"] = [
            f"{registry.get('name', 'registry')}:{registry.get('hostPort', '')}"
        ]
    for flag, values in flags.items():
        if values:
            session.flags[flag] = [*values, *session.flags.get(flag, ())]
    name: str = get_field(get_field(config, "metadata", dict), "name", str)
    return name or str(get_field(config, "name", str))


def _make_node(name: str, labels: dict[str, str]) -> dict[str, Any]:
    role = {CONTROL_PLANE_ROLE: "true"} if re.search(r"-server-\d+$", name) else {}
    return provisioning.make_node(
        name, {"node.kubernetes.io/instance-type": "k3s", **role, **labels}
    )


def _select_nodes(filters: str, names: list[str]) -> list[str]:
    """Return the nodes that filters such as `agent:0,1;server:*` match."""
    chosen = []
    for text in filters.split(";"):
        match = NODE_FILTER.fullmatch(text)
        if text in ("", "all"):
            return names
        if match is None:
            raise CommandError(f"FATA invalid node filter '{text}'; expected one like agent:0")
        numbers = (match[2] or match[3] or "*").split(",")
        for name in names:
            _, role, number = name.rsplit("-", 2)
            if role == match[1] and (numbers == ["*"] or number in numbers):
                chosen.append(name)
    if not chosen:
        raise CommandError(f"FATA the node filter '{filters}' matches no node")
    return chosen


def _select_labels(labels: list[str], node: str, names: list[str]) -> dict[str, str]:
    pairs = [text.partition("@") for text in labels]
    own = [label for label, _, filters in pairs if node in _select_nodes(filters, names)]
    return {key: value for key, _, value in (label.partition("=") for label in own)}


def _parse_k3s_arguments(session: Session) -> list[str]:
    """Return the add-ons that the arguments for K3s disable."""
    disabled = []
    for text in session.flags.get("k3s-arg", ()):
        argument = text.partition("@")[0]
        flag, _, value = argument.replace(" ", "=").partition("=")
        if flag in ("--disable", "--no-deploy"):
            disabled += value.split(",")
        if flag not in ("--disable", "--no-deploy") or not {*value.split(",")} <= {*ADDONS}:
            session.note(f"the K3s argument {argument} is not fully simulated.")
    return disabled


def _parse_port(session: Session, text: str, names: list[str]) -> list[PortMapping]:
    """Parse `[HOST:][HOSTPORT:]PORT[/PROTOCOL][@NODEFILTER]`, where ports can be ranges."""
    ports, _, filters = text.partition("@")
    is_balanced = filters in ("", "all") or filters.startswith("loadbalancer")
    node = "" if is_balanced else _select_nodes(filters, names)[0]
    return [mapping._replace(node=node) for mapping in provisioning.parse_ports(session, ports)]


def _parse_registry_port(address: str) -> int:
    port = address.rpartition(":")[2]
    is_given = port not in ("", "random")
    return parse_number(port, "the registry port", 1, 65535) if is_given else DEFAULT_REGISTRY_PORT


@TOOL.command("cluster edit", "port-add=")
def edit_cluster(session: Session) -> None:
    """Add port mappings to a cluster."""
    local = _require_cluster(session, session.require_args(1, 1, "NAME --port-add MAPPING")[0])
    texts = session.flags.get("port-add", ())
    mappings = [mapping for text in texts for mapping in _parse_port(session, text, local.nodes)]
    session.workstation.check_ports([mapping.host_port for mapping in mappings])
    local.port_mappings = [*local.port_mappings, *mappings]
    services.note_moved_ports(session, local)
    session.print(f"INFO Successfully updated {local.name}")


@TOOL.command("cluster list, cluster ls, cluster get", "no-headers output|o=")
def list_clusters(session: Session) -> None:
    """List the clusters."""
    rows = []
    for local in (
        _list_chosen(session) if session.args else session.workstation.list_clusters("k3d")
    ):
        row: dict[str, object] = {"name": local.name}
        for role, is_server in (("servers", True), ("agents", False)):
            own = [node for node in local.nodes if local.is_control_plane(node) == is_server]
            row |= {f"{role}Running": sum(map(local.is_powered_on, own)), f"{role}Count": len(own)}
        rows.append(row)
    if session.get_choice("output", "table", "json") == "json":
        session.print_json(rows)
        return
    cells = ("{name}", "{serversRunning}/{serversCount}", "{agentsRunning}/{agentsCount}", "true")
    table = [[cell.format_map(row) for cell in cells] for row in rows]
    _print_list(session, ["NAME", "SERVERS", "AGENTS", "LOADBALANCER"], table)


def _print_list(session: Session, header: list[str], rows: list[list[str]]) -> None:
    session.print_table(rows if session.is_on("no-headers") else [header, *rows])


@TOOL.command("cluster stop", "all|a")
def stop_cluster(session: Session) -> None:
    """Stop clusters and keep their state."""
    for local in _list_chosen(session):
        session.workstation.stop_cluster(local)
        session.print(f"INFO Stopped cluster '{local.name}'")


@TOOL.command("cluster start", "all|a wait timeout=")
def start_cluster(session: Session) -> None:
    """Start clusters that were stopped."""
    for local in _list_chosen(session):
        session.workstation.start_cluster(local)
        session.print(f"INFO Started cluster '{local.name}'")


@TOOL.command("cluster delete, cluster del, cluster rm", "all|a config|c=")
def delete_cluster(session: Session) -> None:
    """Delete clusters."""
    workstation = session.workstation
    names = session.args or [
        (session.get_flag("config") and _merge_config(session)) or DEFAULT_NAME
    ]
    chosen = [
        c for c in workstation.list_clusters("k3d") if session.is_on("all") or c.name in names
    ]
    for local in chosen:
        workstation.delete_cluster(local)
        session.print(f"INFO Successfully deleted cluster {local.name}!")
    if not chosen:
        session.print("INFO No clusters found")


@TOOL.command("node list, node ls, node get", "no-headers")
def list_nodes(session: Session) -> None:
    """List the nodes of all clusters."""
    rows = [
        [
            node,
            "server" if local.is_control_plane(node) else "agent",
            local.name,
            "running" if local.is_powered_on(node) else "exited",
        ]
        for local in session.workstation.list_clusters("k3d")
        for node in local.nodes
    ]
    _print_list(session, ["NAME", "ROLE", "CLUSTER", "STATUS"], rows)


@TOOL.command("node create", "cluster|c= role= replicas= k3s-node-label= wait")
def create_node(session: Session) -> None:
    """Add agent nodes to a cluster."""
    (name,) = session.require_args(1, 1, "NAME [--cluster NAME]")
    local = _require_running(_require_cluster(session, session.get_flag("cluster", DEFAULT_NAME)))
    if session.get_flag("role", "agent") != "agent":
        raise NotSimulated("adding a server node", "Use `k3d cluster create --servers`.")
    count = session.get_number("replicas", 1, 1, 5000)
    provisioning.check_node_count(len(local.nodes) + count)
    labels = {
        k: v for k, _, v in (text.partition("=") for text in session.get_list("k3s-node-label"))
    }
    added = [f"k3d-{validate_cluster_name(name)}-{number}" for number in range(count)]
    for node in added:
        local.add_node(provisioning.make_node(node, labels))
    for node in added:
        nodes.wait_for_node(session, local, node)
    session.print(f"INFO Successfully created {count} node(s)!")


def _require_node(session: Session, name: str) -> LocalCluster:
    for local in session.workstation.list_clusters("k3d"):
        if name in local.nodes:
            return _require_running(local)
    raise CommandError(f"FATA No such node: {name}")


@TOOL.command("node stop")
def stop_node(session: Session) -> None:
    """Power a node off."""
    for name in session.require_args(1, None, "NODE"):
        nodes.set_power(_require_node(session, name), name, is_on=False)


@TOOL.command("node start")
def start_node(session: Session) -> None:
    """Power a node on."""
    for name in session.require_args(1, None, "NODE"):
        nodes.set_power(_require_node(session, name), name, is_on=True)


@TOOL.command("node delete")
def delete_node(session: Session) -> None:
    """Remove an agent node from its cluster."""
    for name in session.require_args(1, None, "NODE"):
        nodes.remove_node(_require_node(session, name), name)
    session.print(f"INFO Successfully deleted {len(session.args)} node(s)!")


@TOOL.command("image import, images import", "cluster|c= mode|m= keep-tarball|k keep-tools|t")
def import_images(session: Session) -> None:
    """Copy images from Docker to the nodes."""
    docker, loaded = ImageCommands(session, None), []
    for name in session.require_args(1, None, "IMAGE [--cluster NAME]"):
        loaded += docker.read_archive(name) if name.endswith(".tar") else [docker.require(name)]
    names = session.get_list("cluster")
    substitute = None if names else session.workstation.find_substitute("k3d")
    chosen = (
        [substitute]
        if substitute
        else [_require_cluster(session, n) for n in names or [DEFAULT_NAME]]
    )
    for local in map(_require_running, chosen):
        for image in loaded:
            images.load_image(local.cluster, local.list_simulated_nodes(), image)
    session.print(
        f"INFO Successfully imported {len(loaded)} image(s) into {len(chosen)} cluster(s)"
    )


@TOOL.command("kubeconfig get", "all|a")
def print_kubeconfig(session: Session) -> None:
    """Print a kubeconfig for a cluster."""
    clusters = map(_require_running, _list_chosen(session))
    session.stdout.append("---\n".join(map(session.workstation.get_kubeconfig, clusters)))


@TOOL.command(
    "kubeconfig merge, kubeconfig write",
    "all|a kubeconfig-merge-default|d kubeconfig-switch-context|s output|o= update|u overwrite",
)
def merge_kubeconfig(session: Session) -> None:
    """Add a cluster to a kubeconfig file, and print the file's path."""
    for local in map(_require_running, _list_chosen(session)):
        session.workstation.start_cluster(local)
        session.print(session.workstation.export_kubeconfig(local, session.get_flag("output")))


@TOOL.command("registry create", "port|p= image|i= default-network= no-help")
def create_registry(session: Session) -> None:
    """Create a registry that `docker push` and the clusters share."""
    name = f"k3d-{next(iter(session.require_args(0, 1, '[NAME] [--port PORT]')), 'registry')}"
    registries = session.workstation.docker.registries
    if name in registries:
        raise CommandError(f"FATA A registry node with the name '{name}' already exists")
    registries[name] = _parse_registry_port(session.get_flag("port"))
    session.print(f"INFO Successfully created registry '{name}' at {name}:{registries[name]}")
    session.note(
        "the registry works with `docker push` and pods, but its HTTP API is not simulated."
    )


@TOOL.command("registry list, registry ls, registry get", "no-headers")
def list_registries(session: Session) -> None:
    """List the registries."""
    rows = [
        [name, "registry", str(port), "running"]
        for name, port in session.workstation.docker.registries.items()
    ]
    _print_list(session, ["NAME", "ROLE", "PORT", "STATUS"], rows)


@TOOL.command("registry delete", "all|a")
def delete_registry(session: Session) -> None:
    """Delete registries."""
    registries = session.workstation.docker.registries
    for name in list(registries) if session.is_on("all") else session.require_args(1, None, "NAME"):
        if not (registries.pop(name, None) or registries.pop(f"k3d-{name}", None)):
            raise CommandError(f"FATA No such registry: {name}")


@TOOL.command("version")
def show_version(session: Session) -> None:
    """Print the version of k3d that this stand-in follows."""
    session.print(
        f"k3d version {K3D_VERSION} (simulated by kubelab)", f"k3s version {CURRENT.version}-k3s1"
    )


@TOOL.command("completion")
def print_completion(session: Session) -> None:
    """Print an empty completion script."""
    session.print("# kubelab: completion for k3d is not simulated.")
