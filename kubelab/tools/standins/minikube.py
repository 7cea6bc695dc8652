"""The stand-in for `minikube`: profiles, nodes, Services and the shell on a node.

The `addons` and `image` commands are in `minikube_addons.py` and `minikube_images.py`.

Upstream: cmd/minikube/cmd in k8s.io/minikube.
"""

from __future__ import annotations

import re
import shlex

from kubelab.api.objects import get
from kubelab.api.release import PREVIOUS
from kubelab.network import podclient
from kubelab.tools.standins import minikube_addons, minikube_images, nodes, provisioning, services
from kubelab.tools.standins.component_settings import ComponentSettings, copy_kubelet_flags
from kubelab.tools.standins.dashboard import announce_url, start_dashboard
from kubelab.tools.standins.invocation import CommandError, OpenNodeShell, OpenUrl, RunKubectl
from kubelab.tools.standins.jupyter_urls import note_browser_urls
from kubelab.tools.standins.local_cluster import CONTROL_PLANE_ROLE, LocalCluster
from kubelab.tools.standins.minikube_profiles import (
    TOOL,
    find_profile,
    get_profile_name,
    require_own_cluster,
    require_running,
)
from kubelab.tools.standins.routes import LOOPBACK
from kubelab.tools.standins.tool import Session, parse_number
from kubelab.tools.standins.workstation import validate_cluster_name

# Importing the modules with the other commands registers them.
__all__ = ["TOOL", "minikube_addons", "minikube_images"]

MINIKUBE_VERSION = "v1.37.0"
RUNTIMES = ("containerd", "docker", "cri-o", "crio")
# The programs behind the component names of `--extra-config`.
COMPONENTS = {
    "apiserver": "kube-apiserver",
    "controller-manager": "kube-controller-manager",
    "etcd": "etcd",
    "kubelet": "kubelet",
    "scheduler": "kube-scheduler",
}
# The exit code of `minikube status` when something is stopped.
EXIT_STOPPED = 7
# These flags only concern the virtual machine or the download, so they need no note.
MACHINE_FLAGS = (
    "driver|d|vm-driver= disk-size= force vm wait= wait-timeout= delete-on-failure embed-certs "
    "interactive install-addons base-image= image-mirror-country= image-repository= "
    "insecure-registry= registry-mirror= network-plugin= preload cache-images no-vtx-check "
    "force-systemd iso-url= hyperv-virtual-switch= host-only-cidr= binary-mirror= cri-socket="
)

TOOL.advice |= {
    "mount": "Copy files to the node with `minikube cp`, or put them in a ConfigMap.",
    "ssh-key": "Use `minikube ssh`.",
    "podman-env": "Use `minikube docker-env`.",
}


@TOOL.command(
    "start",
    "nodes|n= cpus= memory= cni= kubernetes-version= container-runtime|c= addons= ports= ha "
    "dry-run download-only extra-config= " + MACHINE_FLAGS,
    ignored="feature-gates= mount mount-string= apiserver-ips= apiserver-name= "
    "apiserver-names= apiserver-port= dns-domain= service-cluster-ip-range= listen-address= "
    "network= subnet= static-ip= gpus|g= docker-env= docker-opt= bootstrapper|b= namespace= "
    "enable-default-cni keep-context extra-disks= cert-expiration= disable-metrics output|o=",
)
def start(session: Session) -> None:
    """Create a cluster, or start one that is stopped."""
    workstation, name = session.workstation, get_profile_name(session)
    addons, settings = session.get_list("addons"), _parse_extra_config(session)
    provisioning.note_version(
        session, _get_setting(session, "kubernetes-version"), PREVIOUS.version
    )
    if session.get_flag("cni", "auto") != "auto":
        session.note(
            f"--cni={session.get_flag('cni')} is not simulated; {provisioning.NETWORK_NOTE}"
        )
    session.print(f"* minikube {MINIKUBE_VERSION}, simulated by kubelab")
    if session.is_on("dry-run") or session.is_on("download-only"):
        validate_cluster_name(name)
        provisioning.check_node_count(session.get_number("nodes", 1, 1, 5000))
        _parse_resources(session)
        session.print(
            f"* {'dry-run validation' if session.is_on('dry-run') else 'Download'} complete!"
        )
        return
    local = workstation.find_cluster("minikube", name)
    if local is None:
        local = _create_cluster(session, validate_cluster_name(name), settings)
    else:
        count = session.get_number("nodes", len(local.nodes), 1, provisioning.MAX_NODES)
        if count != len(local.nodes):
            session.log(
                "! You cannot change the number of nodes for an existing minikube cluster. Please "
                "use 'minikube node add' to add nodes to an existing cluster."
            )
        action = "Using the running" if local.is_running else "Restarting the"
        session.print(f'* {action} "{name}" cluster')
        workstation.start_cluster(local)
        _resume_control_plane(session, local)
        settings.apply(local)
    for addon in addons:
        try:
            minikube_addons.enable_addon(session, local, addon)
        except CommandError as error:
            session.log(str(error))
    session.print(
        f"* Enabled addons: {', '.join(local.addons)}",
        f'* Done! kubectl is now configured to use "{name}" cluster and "default" namespace by '
        "default",
    )


def _get_setting(session: Session, name: str) -> str:
    return session.get_flag(name, session.workstation.minikube_config.get(name, ""))


def _parse_extra_config(session: Session) -> ComponentSettings:
    settings = ComponentSettings(session)
    for text in session.flags.get("extra-config", ()):
        match = re.fullmatch(r"([\w-]+)\.([^=]{1,200})=(.*)", text)
        if match is None:
            raise CommandError(f"error: --extra-config must be COMPONENT.KEY=VALUE, got {text!r}")
        component, key, value = match.groups()
        if component in COMPONENTS:
            settings.add_flag(COMPONENTS[component], key, value)
        elif component == "kube-proxy":
            *sections, name = key.split(".")
            patch: dict[str, object] = {name: {"true": True, "false": False}.get(value, value)}
            for section in reversed(sections):
                patch = {section: patch}
            settings.patch_proxy(patch)
        else:
            settings.note_ignored(f"--extra-config={component}.{key}")
    return settings


def _create_cluster(session: Session, name: str, settings: ComponentSettings) -> LocalCluster:
    leaders = 3 if session.is_on("ha") else 1
    count = max(session.get_number("nodes", 1, 1, 5000), leaders)
    provisioning.check_node_count(count)
    runtime = _get_setting(session, "container-runtime") or "containerd"
    if runtime not in RUNTIMES:
        raise CommandError(f"error: --container-runtime must be one of {', '.join(RUNTIMES[:3])}")
    resources = _parse_resources(session)
    manifests = [
        _make_node(name, number, resources, is_control_plane=number <= leaders)
        for number in range(1, count + 1)
    ]
    mappings = [
        mapping._replace(node=name)
        for text in session.get_list("ports")
        for mapping in provisioning.parse_ports(session, text)
    ]

    def prepare(local: LocalCluster) -> None:
        provisioning.replace_storage_class(local, *minikube_addons.STORAGE_CLASS)
        local.addons += minikube_addons.DEFAULT_ADDONS
        local.cluster.kubectl("scale deployment coredns -n kube-system --replicas=1")
        settings.apply(local)
        provisioning.wait_for_deployments(local)

    local = session.workstation.create_cluster(
        "minikube",
        name,
        manifests,
        port_mappings=mappings,
        prepare=prepare,
        control_plane="kubeadm",
        etcd=leaders,
        runtime=runtime,
    )
    session.print(f"* Started Kubernetes {PREVIOUS.version} on {', '.join(local.nodes)}")
    return local


def _get_node_name(profile: str, number: int) -> str:
    return profile if number == 1 else f"{profile}-m{number:02}"


def _make_node(
    profile: str, number: int, resources: dict[str, str], *, is_control_plane: bool = False
) -> dict[str, object]:
    labels = {
        "minikube.k8s.io/name": profile,
        "minikube.k8s.io/primary": str(number == 1).lower(),
        "minikube.k8s.io/version": MINIKUBE_VERSION,
        **({CONTROL_PLANE_ROLE: ""} if is_control_plane else {}),
    }
    return provisioning.make_node(_get_node_name(profile, number), labels, (), resources)


def _parse_resources(session: Session) -> dict[str, str]:
    """Return the capacity of a node according to `--cpus` and `--memory`."""
    resources, unlimited = {}, ("", "max", "no-limit")
    if (cpus := _get_setting(session, "cpus")) not in unlimited:
        resources["cpu"] = str(parse_number(cpus, "--cpus", 2, 1024))
    if (memory := _get_setting(session, "memory").lower()) not in unlimited:
        match = re.fullmatch(r"(\d{1,7}(?:\.\d{1,3})?)\s?([mg]?)i?b?", memory)
        megabytes = int(float(match[1]) * (1024 if match[2] == "g" else 1)) if match else 0
        if megabytes < 1000:
            raise CommandError(
                f"error: --memory must be at least 1000 MB, written like 4096 or 4g, got {memory!r}"
            )
        resources["memory"] = f"{megabytes}Mi"
    return resources


@TOOL.command("status", "format|f= output|o= node|n=")
def show_status(session: Session) -> None:
    """Show whether the nodes and their components are running."""
    local = require_own_cluster(session)
    wanted = session.get_flag("node")
    rows = [
        _get_node_status(local, n)
        for n in ([local.require_node(wanted)] if wanted else local.nodes)
    ]
    if any("Stopped" in row.values() for row in rows):
        session.status = EXIT_STOPPED
    if session.get_choice("output", "text", "json") == "json":
        session.print_json(rows if len(rows) > 1 else rows[0])
        return
    for row in rows:
        if session.get_flag("format"):
            session.print_template(session.get_flag("format"), row)
            continue
        fields = (
            ("Host", "Kubelet") if row["Worker"] else ("Host", "Kubelet", "APIServer", "Kubeconfig")
        )
        session.print(str(row["Name"]), f"type: {'Worker' if row['Worker'] else 'Control Plane'}")
        session.print(*(f"{field.lower()}: {row[field]}" for field in fields), "")


def _get_node_status(local: LocalCluster, node: str) -> dict[str, object]:
    is_on, is_worker = local.is_powered_on(node), not local.is_control_plane(node)

    def describe(component: str) -> str:
        if is_on and local.is_paused and component == "apiserver-1":
            return "Paused"
        return "Running" if is_on and not local.is_stopped(component) else "Stopped"

    return {
        "Name": node,
        "Host": describe(f"kernel/{node}"),
        "Kubelet": describe(f"kubelet/{node}"),
        "APIServer": "Irrelevant" if is_worker else describe("apiserver-1"),
        "Kubeconfig": "Irrelevant" if is_worker else "Configured" if is_on else "Stopped",
        "Worker": is_worker,
    }


@TOOL.command("stop", "all keep-context-active")
def stop(session: Session) -> None:
    """Stop a cluster and keep its state."""
    workstation = session.workstation
    chosen = (
        workstation.list_clusters("minikube")
        if session.is_on("all")
        else [require_own_cluster(session)]
    )
    for local in chosen:
        names = local.nodes
        workstation.stop_cluster(local)
        session.print(*(f'* Stopping node "{name}" ...' for name in names))
        session.print(f"* {len(names)} node{'s' * (len(names) > 1)} stopped.")


@TOOL.command("pause")
def pause(session: Session) -> None:
    """Stop the control plane, while the applications keep running."""
    require_own_cluster(session)
    local = require_running(session)
    local.set_paused(True)
    session.print(f"* Paused the control plane of {local.name}")


@TOOL.command("unpause, resume")
def unpause(session: Session) -> None:
    """Start the control plane again."""
    local = require_running(session)
    _resume_control_plane(session, local)
    session.print(f"* Unpaused the control plane of {local.name}")


def _resume_control_plane(session: Session, local: LocalCluster) -> None:
    if local.is_paused:
        local.set_paused(False)
        session.workstation.wait_until(
            local.cluster,
            lambda: not local.is_stopped("apiserver-1"),
            provisioning.READY_TIMEOUT_SECONDS,
        )


@TOOL.command("logs", "node= length|n= file=")
def print_logs(session: Session) -> None:
    """Print the kubelet's log on a node."""
    local, count = require_running(session), session.get_number("length", 60, 1, 10000)
    node = local.require_node(session.get_flag("node"))
    text = nodes.run_checked(local, node, f"journalctl -u kubelet | tail -n {count}")
    session.note("only the kubelet's log is included. Use `kubectl logs` for the other components.")
    if path := session.get_flag("file"):
        session.invocation.files.write_text(path, text)
    else:
        session.stdout.append(text)


@TOOL.command("delete", "all purge")
def delete(session: Session) -> None:
    """Delete a cluster and its state."""
    workstation = session.workstation
    names = [get_profile_name(session)]
    if session.is_on("all"):
        names = [local.name for local in workstation.list_clusters("minikube")]
    for name in names:
        local = workstation.find_cluster("minikube", name)
        if local is None:
            session.print(f'* "{name}" profile does not exist, so there is nothing to delete.')
            continue
        workstation.delete_cluster(local)
        if workstation.minikube_config.get("profile") == name:
            del workstation.minikube_config["profile"]
        session.print(f'* Removed all traces of the "{name}" cluster.')


@TOOL.command("ip", "node|n=")
def show_ip(session: Session) -> None:
    """Print the address at which the cluster's NodePorts and Ingresses can be reached."""
    local = require_running(session)
    local.require_node(session.get_flag("node"))
    session.print(LOOPBACK)
    services.note_moved_ports(session, local)


@TOOL.command("service", "url https all namespace|n= wait= interval= format=")
def open_service(session: Session) -> None:
    """Open a Service in the browser, or print its URL with --url."""
    local, namespace = require_running(session), session.get_flag("namespace", "default")
    names = session.args
    if session.is_on("all"):
        names = [obj["metadata"]["name"] for obj in local.list_objects("Service", namespace)]
        names = [name for name in names if (namespace, name) != ("default", "kubernetes")]
    elif not names:
        raise CommandError("usage: minikube service [--url] [-n NAMESPACE] SERVICE")
    scheme = "https" if session.is_on("https") else "http"
    for name in names:
        entries = services.open_service(session, local, namespace, name)
        urls = [f"{scheme}://{entry.address}" for entry in entries]
        if template := session.get_flag("format"):
            for entry in entries:
                session.print_template(template, {"IP": LOOPBACK, "Port": entry.port, "Name": name})
        elif session.is_on("url"):
            session.print(*urls)
        else:
            session.print_table(
                [("NAMESPACE", "NAME", "URL"), *((namespace, name, u) for u in urls)]
            )
            session.print(f"* Opening service {namespace}/{name} in default browser...")
            session.handoff = session.handoff or OpenUrl(urls[0])
        note_browser_urls(session, *urls)


@TOOL.command("service list", "namespace|n= output|o=")
def list_services(session: Session) -> None:
    """List the Services and their URLs."""
    local, routes = require_running(session), session.workstation.update_ports()
    rows = []
    for service in local.list_objects("Service", session.get_flag("namespace") or None):
        namespace, name = service["metadata"]["namespace"], service["metadata"]["name"]
        entries = services.select_service_routes(routes, local, f"{namespace}/{name}")
        urls = [f"http://{entry.address}" for entry in entries]
        rows.append({"Namespace": namespace, "Name": name, "URLs": urls})
        note_browser_urls(session, *urls)
    if session.get_choice("output", "table", "json") == "json":
        session.print_json(rows)
    else:
        cells = ((r["Namespace"], r["Name"], " ".join(r["URLs"]) or "No node port") for r in rows)
        session.print_table([("NAMESPACE", "NAME", "URL"), *cells])


@TOOL.command("tunnel", "cleanup|c", ignored="bind-address=")
def open_tunnel(session: Session) -> None:
    """Make LoadBalancer Services listen on their own ports on 127.0.0.1."""
    local = require_running(session)
    local.has_tunnel = True
    session.print("* Tunnel successfully started")
    services.print_load_balancers(session, local)
    session.note("the tunnel stays open in the background, so it needs no terminal of its own.")


@TOOL.command("dashboard", "url port=")
def open_dashboard(session: Session) -> None:
    """Open kubelab's workbench, which replaces the Kubernetes Dashboard."""
    url = start_dashboard(session, require_running(session))
    advice = "This is kubelab's workbench instead." if url else "Use kubelab's views instead."
    session.note(f"the Kubernetes Dashboard is not simulated. {advice}")
    if url:
        announce_url(session, url)


@TOOL.command("ssh", "node|n= native-ssh", flags_end_after=1)
def open_ssh(session: Session) -> None:
    """Open a shell on a node, or run one command there."""
    local = require_running(session)
    node = local.require_node(session.get_flag("node"))
    if not local.is_powered_on(node):
        raise CommandError(f'error: {node} is stopped; run "minikube node start {node}"')
    words = [word for index, word in enumerate(session.args) if (index, word) != (1, "--")]
    nodes.install_docker(local, node)
    if not words:
        session.handoff = OpenNodeShell(local.context, node)
        return
    text, session.status = podclient.run(local.cluster, node, " ".join(words))
    session.stdout.append(text)


@TOOL.command("cp")
def copy_file(session: Session) -> None:
    """Copy a text file to or from a node."""
    source, target = session.require_args(2, 2, "[NODE:]SOURCE [NODE:]TARGET")
    local, files = require_running(session), session.invocation.files
    if ":/" in source:
        node, _, path = source.partition(":")
        text = nodes.run_checked(local, local.require_node(node), f"cat {shlex.quote(path)}")
        if ":/" not in target:
            files.write_text(target, text)
            return
    else:
        text = files.read_text(source)
    node, _, path = target.rpartition(":")
    path += source.rpartition("/")[2] if path.endswith("/") else ""
    nodes.write_node_file(local, local.require_node(node), path, text)


@TOOL.command("kubectl", flags_end_after=1)
def run_kubectl(session: Session) -> None:
    """Run kubectl against the cluster."""
    words = session.args
    if words[1:2] == ["--"]:
        words = [words[0], *words[2:]]
    local = find_profile(session)
    session.handoff = RunKubectl(local.context if local and local.is_running else "", tuple(words))


@TOOL.command("node list")
def list_nodes(session: Session) -> None:
    """List the nodes and their addresses in the simulated network."""
    local = require_own_cluster(session)
    session.print(*(f"{node}\t{local.get_node_address(node)}" for node in local.nodes))


@TOOL.command("node add", "worker delete-on-failure")
def add_node(session: Session) -> None:
    """Add a worker node."""
    require_own_cluster(session)
    local = require_running(session)
    provisioning.check_node_count(len(local.nodes) + 1)
    number = len(local.nodes) + len(local.deleted_nodes) + 1
    capacity = get(local.find_object("Node", local.nodes[0]), "status", "capacity", default={})
    resources = {name: capacity[name] for name in ("cpu", "memory") if name in capacity}
    name = _get_node_name(local.name, number)
    local.add_node(_make_node(local.name, number, resources))
    copy_kubelet_flags(local, name)
    nodes.wait_for_node(session, local, name)
    session.print(f"* Successfully added m{number:02} to {local.name}!")


def _require_node_argument(session: Session) -> tuple[LocalCluster, str]:
    (name,) = session.require_args(1, 1, "NODE")
    require_own_cluster(session)
    local = require_running(session)
    return local, local.require_node(name)


@TOOL.command("node stop")
def stop_node(session: Session) -> None:
    """Power a node off."""
    local, node = _require_node_argument(session)
    nodes.set_power(local, node, is_on=False)
    session.print(f"* Successfully stopped node {node}")


@TOOL.command("node start", "delete-on-failure")
def start_node(session: Session) -> None:
    """Power a node on."""
    local, node = _require_node_argument(session)
    nodes.set_power(local, node, is_on=True)
    nodes.wait_for_node(session, local, node)
    session.print(f"* Successfully started node {node}!")


@TOOL.command("node delete")
def delete_node(session: Session) -> None:
    """Remove a worker node from the cluster."""
    local, node = _require_node_argument(session)
    nodes.remove_node(local, node)
    session.print(f"* Node {node} was successfully deleted.")


@TOOL.command("profile")
def select_profile(session: Session) -> None:
    """Print the active profile, or make another one active."""
    if not session.require_args(0, 1, "[NAME]"):
        session.print(get_profile_name(session))
        return
    name = "minikube" if session.args[0] == "default" else session.args[0]
    session.flags["profile"] = [name]
    local = require_own_cluster(session)
    session.workstation.minikube_config["profile"] = name
    if local.is_running:
        session.workstation.start_cluster(local)
    session.print(f"* minikube profile was successfully set to {name}")


@TOOL.command("profile list", "output|o= light|l")
def list_profiles(session: Session) -> None:
    """List the profiles."""
    clusters, active = session.workstation.list_clusters("minikube"), get_profile_name(session)
    states = [(local, "OK" if local.is_running else "Stopped") for local in clusters]
    if session.get_choice("output", "table", "json") == "json":
        valid = [{"Name": one.name, "Status": s, "Active": one.name == active} for one, s in states]
        session.print_json({"invalid": [], "valid": valid})
        return
    if not clusters:
        raise CommandError(
            '* No minikube profile was found. You can create one using "minikube start".', 14
        )
    rows = [
        (
            one.name,
            "kubelab",
            LOOPBACK,
            PREVIOUS.version,
            state,
            len(one.nodes),
            "*" * (one.name == active),
        )
        for one, state in states
    ]
    session.print_table(
        [("PROFILE", "DRIVER", "IP", "VERSION", "STATUS", "NODES", "ACTIVE"), *rows]
    )


@TOOL.command("update-context")
def update_context(session: Session) -> None:
    """Make the cluster kubectl's current context."""
    local = require_running(session)
    session.workstation.start_cluster(local)
    session.print(f'* Current context is "{local.context}"')


@TOOL.command("config set")
def set_config(session: Session) -> None:
    """Set a default for `minikube start`, such as cpus or memory."""
    name, value = session.require_args(2, 2, "NAME VALUE")
    session.workstation.minikube_config[name] = value
    if name not in (
        "cpus",
        "memory",
        "container-runtime",
        "kubernetes-version",
        "profile",
        "driver",
    ):
        session.note(f"the setting {name} is not simulated and has no effect.")
    session.log("! These changes will take effect upon a minikube delete and then a minikube start")


@TOOL.command("config unset")
def unset_config(session: Session) -> None:
    """Remove a default."""
    session.workstation.minikube_config.pop(session.require_args(1, 1, "NAME")[0], None)


@TOOL.command("config get")
def get_config(session: Session) -> None:
    """Print a default."""
    (name,) = session.require_args(1, 1, "NAME")
    if name not in session.workstation.minikube_config:
        raise CommandError("Error: specified key could not be found in config", 14)
    session.print(session.workstation.minikube_config[name])


@TOOL.command("config view")
def view_config(session: Session) -> None:
    """Print all defaults."""
    session.print(
        *(f"- {key}: {value}" for key, value in session.workstation.minikube_config.items())
    )


@TOOL.command("version", "short")
def show_version(session: Session) -> None:
    """Print the version of minikube that this stand-in follows."""
    long = f"minikube version: {MINIKUBE_VERSION} (simulated by kubelab)"
    session.print(MINIKUBE_VERSION if session.is_on("short") else long)


@TOOL.command("completion")
def print_completion(session: Session) -> None:
    """Print an empty completion script."""
    session.print("# kubelab: completion for minikube is not simulated.")
