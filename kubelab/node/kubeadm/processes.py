"""Startup and failure of the control plane programs in their containers.

Each container represents a simulated component, which runs for as long as the container does. For
example, `kube-apiserver` runs `apiserver-1`. The manifest's flags are parsed first, and an unknown
flag, an invalid value or a missing file makes the container exit with the real program's message.
The API server also needs valid certificates and an etcd that listens at `--etcd-servers`, for which
it retries for 20 seconds. The effects of the flags are in `flag_effects.py`.

Upstream: cmd/kube-apiserver/app and its counterparts for the other programs.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from typing import Any
from urllib.parse import urlsplit

from kubelab.api import x509
from kubelab.network.payloads import Exchange, HttpRequest, HttpResponse
from kubelab.node.kubeadm import certificates, flag_effects, flags, metrics_port
from kubelab.node.runtime.hosted import StatefulHostedProgram
from kubelab.node.runtime.process import Deferred, Process, Refuse
from kubelab.sim.kernel import from_datetime, to_datetime
from kubelab.sim.logbook import format_klog

# The component that each program runs. Components on additional nodes are numbered.
COMPONENTS = {
    "etcd": "etcd-{}",
    "kube-apiserver": "apiserver-{}",
    "kube-controller-manager": "controller-manager",
    "kube-scheduler": "scheduler",
}
# The path of etcd's database within its data directory.
DATABASE = "member/snap/db"
# The node on which `kubeadm init` ran.
FIRST_NODE = "control-plane"
ETCD_TIMEOUT_SECONDS = 20.0
AUTH_RETRY_SECONDS = 10.0
# Flags that name a file, grouped by how the program accesses it.
OPENED_FILE_FLAGS = (
    "tls-cert-file", "tls-private-key-file", "client-ca-file", "service-account-key-file",
    "service-account-signing-key-file", "requestheader-client-ca-file", "root-ca-file",
    "kubelet-client-certificate", "kubelet-client-key", "service-account-private-key-file",
    "cert-file", "key-file", "trusted-ca-file", "peer-cert-file", "peer-key-file",
    "peer-trusted-ca-file", "config",
)  # fmt: skip
KUBECONFIG_FLAGS = ("kubeconfig", "authentication-kubeconfig", "authorization-kubeconfig")
ETCD_FILE_FLAGS = ("etcd-cafile", "etcd-certfile", "etcd-keyfile")
NO_SUCH_FILE = "no such file or directory"
NO_EFFECT = "has no effect in kubelab"
# The error for a kubeconfig with no cluster, such as the empty file that a volume creates.
NO_CONFIGURATION = (
    "invalid configuration: no configuration has been provided, try setting KUBERNETES_MASTER "
    "environment variable"
)


def get_control_plane_program(process: Process) -> ControlPlane | None:
    """Return the program for a control plane static pod, or None for any other pod."""
    name, node = process.config.name, process.runtime.node
    if name not in COMPONENTS or process.pod_name != f"{name}-{node}":
        return None
    slot = process.runtime.control_plane_slot
    exists = get_component_name(name, slot) in process.runtime.world.components
    return ControlPlane(name) if exists else None


def get_node_number(node: str) -> int:
    """Return the number of a control plane node, where `control-plane` is 1."""
    last = node.rpartition("-")[2]
    return int(last) if last.isdigit() else 1


def get_component_name(program: str, node: str) -> str:
    """Return the name of the component that a program runs on a node."""
    number, name = get_node_number(node), COMPONENTS[program]
    if "{" in name:
        return name.format(number)
    return name if number == 1 else f"{name}-{number}"


def locate_manifest(component: str) -> tuple[str, str]:
    """Return a control plane component's node and manifest, or empty strings for other
    components.
    """
    number = component.rpartition("-")[2]
    node = f"{FIRST_NODE}-{number}" if number.isdigit() and number != "1" else FIRST_NODE
    for program in COMPONENTS:
        if component == get_component_name(program, node):
            return node, f"{program}.yaml"
    return "", ""


def get_empty_component_name(process: Process) -> str:
    """Return an empty name, because the component is assigned only when it starts."""
    return ""


class ControlPlane(StatefulHostedProgram):
    """One of the four control plane programs."""

    def __init__(self, program: str) -> None:
        super().__init__(get_empty_component_name)
        self.program = program
        self.flags: dict[str, str] = {}
        self.waited = 0.0
        self.data = ""
        self.process: Process | None = None

    # Startup.

    def start(self, process: Process) -> None:
        self.process = process
        try:
            self.flags = flags.parse_flags(self.program, process.argv[1:])
        except ValueError as error:
            process.log(str(error))
            process.exit(2 if self.program == "etcd" else 1)
            return
        if self.was_serving:
            self.begin(process)
            return
        name = get_component_name(self.program, process.runtime.control_plane_slot)
        component = process.runtime.world.components[name]
        problem = self.check_files(process) or flag_effects.validate_flags(
            component, self.flags, process
        )
        if self.program == "etcd":
            problem = problem or self.check_membership(process, name)
        if problem:
            self.fail(process, problem)
        elif self.program == "kube-apiserver":
            self.connect_to_etcd(process)
        else:
            self.begin(process)

    def check_files(self, process: Process) -> str:
        """Return the error for the first missing file that a flag names, or an empty string."""
        for names, verb in ((OPENED_FILE_FLAGS, "open"), (KUBECONFIG_FLAGS, "stat")):
            for name in names:
                path = self.flags.get(name, "")
                if path and not process.files.is_file(path):
                    return f"{verb} {path}: {NO_SUCH_FILE}"
        path = self.flags.get("kubeconfig", "")
        return NO_CONFIGURATION if path and not process.files.text(path) else ""

    def check_membership(self, process: Process, name: str) -> str:
        """Return the error for a member without data that its peers do not expect."""
        if process.files.is_file(f"{self.flags.get('data-dir', 'default.etcd')}/{DATABASE}"):
            return ""
        parts = process.runtime.world.components
        others = (parts[one] for one in list(parts) if one.startswith("etcd-") and one != name)
        peer = next((one for one in others if not one.stopped), None)
        if self.flags.get("initial-cluster-state") != "existing":
            is_second = peer is not None and "," not in self.flags.get("initial-cluster", "")
            return "kubelab: a second etcd cluster is not simulated" if is_second else ""
        if peer is None:
            return "cannot fetch cluster info from peer urls"
        if name not in peer.ids:
            return "error validating peerURLs: member count is unequal"
        if name in peer.published:
            return f"member {peer.ids[name]:x} has already been bootstrapped"
        return ""

    def fail(self, process: Process, why: str) -> None:
        """Log an error and exit immediately."""
        if self.program == "etcd":
            process.log(f'{{"level":"fatal","msg":"discovery failed","error":"{why}"}}')
        else:
            process.log(
                format_klog_line(process, "E", "run.go:72", f'"command failed" err="{why}"')
            )
        process.exit(1)

    def timer(self, process: Process, name: str) -> None:
        if name == "login":
            self.log_unauthorized(process)
        elif name == "etcd":
            self.connect_to_etcd(process)
        else:
            super().timer(process, name)

    def connect_to_etcd(self, process: Process) -> None:
        """Start the API server if it reaches etcd, and otherwise try again or exit."""
        for flag in ETCD_FILE_FLAGS:
            path = self.flags.get(flag, "")
            if path and not process.files.is_file(path):
                self.fail_storage(process, f"open {path}: {NO_SUCH_FILE}")
                return
        why = check_etcd_connection(process, self.flags)
        if not why:
            self.begin(process)
            return
        url = self.flags.get("etcd-servers", "").partition(",")[0]
        address = urlsplit(url).netloc
        text = (
            f'grpc: addrConn.createTransport failed to connect to {{Addr: "{address}", ServerName: '
            f'"{address}", }}. Err: connection error: desc = "transport: {why}"'
        )
        process.log(format_klog_line(process, "W", "logging.go:55", f"[core] {text}"))
        self.waited += 5
        if self.waited > ETCD_TIMEOUT_SECONDS:
            self.fail_storage(process, "context deadline exceeded")
        else:
            process.after(5, "etcd")

    def fail_storage(self, process: Process, why: str) -> None:
        """Exit because the API server cannot reach its storage."""
        text = f"Error creating leases: error creating storage factory: {why}"
        process.log(format_klog_line(process, "F", "instance.go:233", text))
        process.exit(1)

    def begin(self, process: Process) -> None:
        """Apply the flags and start the component."""
        world = process.runtime.world
        name = get_component_name(self.program, process.runtime.control_plane_slot)
        try:
            ignored = flag_effects.apply_flags(
                self.program, world.components[name], self.flags, process
            )
        except ValueError as error:
            self.fail(process, str(error))
            return
        for flag in ignored if self.program != "etcd" else ():
            process.log(format_klog_line(process, "W", "kubelab.go:1", f"{flag} {NO_EFFECT}"))
        port = {
            "etcd": 2381,
            "kube-apiserver": 0,
            "kube-controller-manager": 10257,
            "kube-scheduler": 10259,
        }[self.program]
        port = int(self.flags.get("secure-port", port)) if port != 2381 else port
        if self.program == "etcd":
            for url in self.flags.get("listen-client-urls", "").split(","):
                if urlsplit(url).port:
                    process.listen(int(urlsplit(url).port or 0))
        if self.program == "kube-apiserver" and port not in (0, 6443):
            # The server listens on a port that no client uses.
            text = f"Serving securely on [::]:{port}"
            process.log(format_klog_line(process, "I", "secure_serving.go:211", text))
            return
        if port and self.program != "kube-apiserver":
            process.listen(port)
        door = world.components.get(f"door/{process.ip}")
        if self.program == "kube-apiserver" and door is not None:
            door.listen()
        if self.program == "etcd":
            self.load_etcd_data(process, world, name)
            world.components[name].advertise(self.flags, process.image.tag)
        self.component = name
        if self.program in ("kube-controller-manager", "kube-scheduler"):
            world.components[name].container = (process.runtime.name, process.container_id)
        self.load_certificates()
        world.begin(name)
        if self.is_certificate_expired():
            process.after(0, "login", background=True)

    def load_certificates(self) -> None:
        """Load the component's certificates, at startup and whenever the files change."""
        if self.process is None or not self.component:
            return
        files = self.process.files
        component: Any = self.process.runtime.world.components[self.component]
        if self.program == "kube-apiserver":
            component.certificate = files.text(self.flags.get("tls-cert-file", "")) or ""
            component.client_ca = files.text(self.flags.get("client-ca-file", "")) or ""
            component.certificate_ends = _get_expiration_time(component.certificate)
        elif self.program != "etcd" and not component.login_ends:
            # The client certificate in the kubeconfig is read only once.
            text = files.text(self.flags.get("kubeconfig", "")) or ""
            component.login_ends = _get_expiration_time(
                certificates.extract_client_certificate(text)
            )

    def is_certificate_expired(self) -> bool:
        """Check whether the component's client certificate has expired."""
        component: Any = self.process and self.process.runtime.world.components[self.component]
        return bool(0 < getattr(component, "login_ends", 0) < component.now)

    def log_unauthorized(self, process: Process) -> None:
        """Log that the API server rejected the component's credentials."""
        lock = f"kube-system/{self.program}"
        why = f"error retrieving resource lock {lock}: Unauthorized"
        process.log(format_klog_line(process, "E", "leaderelection.go:436", why))
        process.after(AUTH_RETRY_SECONDS, "login", background=True)

    def load_etcd_data(self, process: Process, world: Any, name: str) -> None:
        """Initialize etcd from its data directory, which has its previous data or a snapshot."""
        self.data = f"{self.flags.get('data-dir', 'default.etcd')}/{DATABASE}"
        text, component = process.files.text(self.data), world.components[name]
        if self.was_serving or text == component.kept:
            return
        joins = text is None and self.flags.get("initial-cluster-state") == "existing"
        has_peers = "," in self.flags.get("initial-cluster", "") or (
            text is not None and len(component.raft.members) > 1
        )
        if has_peers and not joins:
            # In a multi-member cluster, each member catches up from the others.
            if text and component.kept:
                process.log(
                    "kubelab: restoring a cluster of several members is not simulated, "
                    "so this member keeps its previous data"
                )
            return
        fresh = type(component)(name, members=(name,), joining=joins)
        if text:
            fresh.restore(text.encode())
        elif text is None:
            with suppress(OSError):
                process.files.make_directory(self.data.rpartition("/")[0])
                process.files.write(self.data, "")
        switches = world.switches.get(name, ())
        world.remove(name)
        world.add(fresh, start=False)
        if not joins and len(component.written):
            fresh.mark_replacement()
        world.switches[name] = switches

    def end(self, world: Any) -> None:
        """Stop the component. etcd saves its state to its data directory."""
        super().end(world)
        component: Any = world.components.get(self.component)
        if component is not None and self.program != "etcd":
            component.login_ends = 0
        if self.program == "etcd" and component is not None and self.process is not None:
            component.kept = component.save_snapshot().decode()
            # The data directory may have been deleted.
            with suppress(OSError):
                self.process.files.write(self.data, component.kept)

    # Serving.

    def request(self, process: Process, port: int, protocol: str, payload: Any) -> Any:
        """Respond to a health check or a scrape."""
        component = process.runtime.world.components.get(self.component)
        if component is None or component.stopped or not isinstance(payload, HttpRequest):
            return Refuse
        path = payload.path.partition("?")[0]
        if (self.program, path) == ("etcd", "/health"):
            if component.raft.leader or "serializable=true" in payload.path:
                return HttpResponse(200, '{"health":"true","reason":""}', tls=payload.tls)
            return HttpResponse(
                503, '{"health":"false","reason":"RAFT NO LEADER"}', tls=payload.tls
            )
        if path != metrics_port.PATH:
            if not path.startswith(("/healthz", "/livez", "/readyz")):
                notice = f"kubelab: the path {path} of {self.program} is unknown or not simulated\n"
                return HttpResponse(404, notice, tls=payload.tls)
            return HttpResponse(200, "ok", tls=payload.tls)
        if self.program == "etcd":
            return metrics_port.build_page(component, tls=payload.tls)
        if not payload.tls:
            return HttpResponse(400, "Client sent an HTTP request to an HTTPS server.\n")
        return Deferred

    def handle(self, process: Process, flow: int, port: int, payload: HttpRequest) -> None:
        metrics_port.check_access(process, flow, payload)

    def answered(self, process: Process, key: str, result: Exchange) -> None:
        component = process.runtime.world.components[self.component]
        process.respond(int(key), metrics_port.build_response(component, result))


def _get_expiration_time(text: str) -> int:
    """Return a certificate's expiration time, or 0 if it cannot be parsed."""
    try:
        return from_datetime(x509.parse_certificate(text).ends)
    except ValueError:
        return 0


def format_klog_line(process: Process, level: str, where: str, text: str) -> str:
    """Format a log line in klog's format."""
    return format_klog(process.now, level, where, text)


def check_etcd_connection(process: Process, given: Mapping[str, str]) -> str:
    """Return the error that keeps an API server from reaching etcd, or an empty string."""
    where = "nothing"
    for url in given.get("etcd-servers", "").split(","):
        parts = urlsplit(url)
        where = parts.netloc
        if _is_listening(process, parts.hostname or "", parts.port or 2379):
            return _check_certificate(process, given.get("etcd-certfile", ""))
    return f"Error while dialing: dial tcp {where}: connect: connection refused"


def _is_listening(process: Process, host: str, port: int) -> bool:
    """Check whether a process on a control plane node listens at an address."""
    components = process.runtime.world.components
    own = process.ip if host in ("127.0.0.1", "localhost") else host
    return any(
        components[name.replace("runtime/", "kernel/")].find_listener(own, "TCP", port) is not None
        for name in list(components)
        if name.startswith("runtime/") and components[name].control_plane_slot
    )


def _check_certificate(process: Process, path: str) -> str:
    """Return the handshake error for an invalid or expired certificate, or an empty string."""
    try:
        certificate = x509.parse_certificate(process.files.text(path) or "")
    except ValueError as error:
        return f"authentication handshake failed: {error}"
    why = x509.check_validity_period(certificate, to_datetime(process.now))
    prefix = "authentication handshake failed: tls: failed to verify certificate: "
    return f"{prefix}{why}" if why else ""
