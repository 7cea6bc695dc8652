"""A node's systemd, which starts the kubelet and restarts it ten seconds after it exits.

`systemctl` controls this component. Its journal entries are stored here and survive a reboot.

Upstream: systemd with the kubelet package's unit (`Restart=always`, `RestartSec=10`). Other units
are not simulated; containerd is simply running or stopped.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple, cast

from kubelab.api.credentials import clientcmd, x509
from kubelab.network import load_balancer
from kubelab.network.addresses import get_indexed_ip
from kubelab.node.kubeadm import certificates, packages
from kubelab.node.kubelet.config import load_config
from kubelab.node.kubelet.node.tls_bootstrap import TlsBootstrap
from kubelab.node.runtime.filesystem.disk import Disk
from kubelab.sim.kernel import SECOND, Component, Event, from_datetime, to_datetime
from kubelab.sim.log import AppendOnlyLog
from kubelab.tools.nodetools import kubelet_changes, kubelet_startup

RESTART_SECONDS = 10.0
# The percentage of a certificate's lifetime after which the kubelet rotates it.
ROTATION_PERCENT = 80
UNIT = "kubelet.service"
TITLE = "kubelet: The Kubernetes Node Agent"
FIRST_PID = 812


class StartFailure(NamedTuple):
    """A failed kubelet start, with its PID, command, exit status and time."""

    process: int
    command: str
    status: int
    since_ns: int
    timer: int

    @property
    def how(self) -> str:
        """The exit status as `systemctl status` formats it."""
        return f"(code=exited, status={self.status}/{'EXEC' if self.status > 1 else 'FAILURE'})"


class Systemd(Component):
    """The node's init process, `systemd/<node>`."""

    # The command line with which the kubelet was last started.
    command: Sequence[str] = (kubelet_startup.PROGRAM,)

    def __init__(self, name: str) -> None:
        super().__init__(name)
        self.node = name.partition("/")[2]
        # Persistent state: whether the kubelet starts at boot, and the journal.
        self.enabled = True
        self.journal: AppendOnlyLog[tuple[int, str, str]] = AppendOnlyLog()
        self.login_file = packages.KUBELET_KUBECONFIG

    def start(self) -> None:
        kernel, component = (
            cast(Any, self.world.components[f"{role}/{self.node}"])
            for role in ("kernel", "kubelet")
        )
        if not kernel.node_ip:
            kernel.configure(component.address)
        self._stop_tls_bootstrap()
        self.failure: StartFailure | None = None
        self.rotation: int | None = None
        self.restarts = 0
        self.process = FIRST_PID + len(self.list_start_times())
        self.unit = self.read_unit_files()
        self.command = kubelet_startup.get_command_line(self.disk, self.unit)
        if self.enabled and component.stopped:
            self.start_kubelet()

    @property
    def kubelet(self) -> str:
        """The name of the kubelet's component."""
        return f"kubelet/{self.node}"

    @property
    def login(self) -> str:
        """The name of the component that runs while the kubelet requests a certificate."""
        return f"kubelet-login/{self.node}"

    @property
    def disk(self) -> Disk:
        """The node's disk."""
        machine: Any = self.world.components[f"runtime/{self.node}"]
        disk: Disk = machine.disk
        return disk

    def read_unit_files(self) -> str:
        """Return the combined contents of the unit's files."""
        disk = self.disk
        return "\n".join(
            disk.text(path) or "" for path in kubelet_startup.get_unit_files(disk, UNIT)
        )

    def list_start_times(self) -> list[int]:
        """Return when the kubelet was started. Each start takes the next process ID."""
        return [ns for ns, _, text in self.journal if text.startswith("Started ")]

    def reload(self) -> None:
        """Reload the unit's files, as `systemctl daemon-reload` does."""
        self.unit = self.read_unit_files()

    def write(self, text: str, who: str = "systemd[1]") -> None:
        """Append a line to the journal."""
        self.journal.append((self.world.now, who, text))

    def start_kubelet(self) -> None:
        """Start the kubelet, and schedule a restart if it exits immediately."""
        if self.running:
            return
        self.forget()
        self.process += 1
        self.write(f"Started {UNIT} - {TITLE}.")
        component: Any = self.world.components[self.kubelet]
        machine: Any = self.world.components[f"runtime/{self.node}"]
        try:
            if machine.stopped:
                why = machine.unavailable().removeprefix("rpc error: ")
                raise kubelet_startup.StartupError(
                    f"failed to run Kubelet: validate service connection: {why}"
                )
            settings = kubelet_startup.load_settings(
                self.disk, self.unit, to_datetime(self.world.now)
            )
        except kubelet_startup.StartupError as end:
            self._log_differences(end)
            self._record_failure(end)
            return
        self.restarts = 0
        self.command = kubelet_startup.get_command_line(self.disk, self.unit)
        self._log_differences(None)
        version = packages.get_installed_version(self.disk.text(packages.DPKG))
        component.set_up(settings.config, self._resolve_servers(settings.client), version)
        component.flags = settings.flags
        self.login_file = settings.login
        if settings.client is not None and settings.first:
            self._start_tls_bootstrap(settings.client, component.servers)
        else:
            self._use_kubeconfig()
            self.world.begin(self.kubelet)

    def start_after_joining(self, cluster_dns: tuple[str, ...]) -> None:
        """Start the kubelet with the files that kubeadm has just written."""
        component = self.world.components[self.kubelet]
        component.cluster_dns, component.is_joining = cluster_dns, True
        self.start_kubelet()

    def resume(self) -> None:
        """Take over the running kubelet of a saved cluster.

        Its files may have been edited since it started, so they count only if they explain it.
        """
        component = self.world.components[self.kubelet]
        cidr = self.world.components["apiserver-1"].service_cidrs[0]
        component.cluster_dns = (get_indexed_ip(cidr, 10),)
        self.load_certificates()
        if component.stopped:
            return
        if not component.node.saved_report_ns:
            self._use_kubeconfig()
        try:
            settings = kubelet_startup.load_settings(self.disk, self.unit, to_datetime(self.now))
        except kubelet_startup.StartupError:
            return
        if load_config(self.disk, settings.config, settings.flags)[0] == component.config:
            self._record_differences(None)
            component.static.record_errors()

    def _record_differences(self, failure: kubelet_startup.StartupError | None) -> list[str]:
        world = self.world
        rows = kubelet_changes.list_differences(world.components[self.kubelet], self.unit, failure)
        return world.differences.record(world.current, "kubelet", self.node, rows)

    def _log_differences(self, failure: kubelet_startup.StartupError | None) -> None:
        for notice in self._record_differences(failure):
            self.write(notice, f"kubelet[{self.process}]")

    def _load_kubeconfig(self) -> clientcmd.ClientConfig | None:
        try:
            return clientcmd.load_client_config(self.disk.text, self.login_file)
        except clientcmd.KubeconfigError:
            return None

    def _use_kubeconfig(self) -> None:
        component = self.world.components[self.kubelet]
        component.client_config = None
        if client := self._load_kubeconfig():
            component.use_kubeconfig(client, component.servers)
        self.load_certificates()

    def _start_tls_bootstrap(
        self, client: clientcmd.ClientConfig, servers: tuple[str, ...]
    ) -> None:
        """Request the kubelet's first certificate with its bootstrap token."""
        kubeconfig = packages.create_kubelet_kubeconfig(client.server, client.authority)
        login = TlsBootstrap(
            self.login,
            servers=servers,
            token=client.token,
            files=(certificates.KUBELET_CLIENT_CERT, packages.KUBELET_KUBECONFIG, kubeconfig),
        )
        self.world.add(login)

    def logged_in(self) -> None:
        """Load a newly issued certificate, and start the kubelet if it is not running."""
        self.note(unit=UNIT, logged_in=True)
        self.world.remove(self.login)
        self._use_kubeconfig()
        self.world.begin(self.kubelet)

    def load_certificates(self) -> None:
        """Reload the kubelet's certificate if it has changed, and schedule its rotation."""
        component: Any = self.world.components[self.kubelet]
        client = self._load_kubeconfig()
        if client is None or not client.certificate:
            return
        certificate = x509.parse_certificate(client.certificate)
        ends, begins = from_datetime(certificate.ends), from_datetime(certificate.begins)
        if ends == component.login_ends:
            return
        component.login_ends = ends
        self.cancel(self.rotation)
        due = begins + (ends - begins) * ROTATION_PERCENT // 100 - self.world.now
        if due > 0:
            self.rotation = self.after(due / SECOND, "rotate", background=True)

    def rotate(self) -> None:
        """Request a new certificate while the current one is still valid."""
        self.rotation = None
        component: Any = self.world.components[self.kubelet]
        if not component.stopped and self.login not in self.world.components:
            files = (
                certificates.KUBELET_CLIENT_CERT,
                self.login_file,
                self.disk.text(self.login_file) or "",
            )
            self.world.add(
                TlsBootstrap(self.login, servers=component.servers, token="", files=files)
            )

    @property
    def running(self) -> bool:
        """Whether the kubelet's process is running."""
        return (
            self.login in self.world.components or not self.world.components[self.kubelet].stopped
        )

    def reaches(self, server: str) -> bool:
        """Check whether the address in the kubelet's kubeconfig leads to an API server."""
        return server in self._resolve_servers(self._load_kubeconfig())

    def _resolve_servers(self, client: clientcmd.ClientConfig | None) -> tuple[str, ...]:
        """Return the API servers behind a kubeconfig, or all of them if there is none."""
        if client is None:
            return tuple(name for name in self.world.components if name.startswith("apiserver-"))
        hosts = self.disk.text("/etc/hosts") or ""
        return load_balancer.resolve_api_servers(self.world, client.server, self.node, hosts)

    def _record_failure(self, end: kubelet_startup.StartupError) -> None:
        moment = to_datetime(self.world.now)
        for index, message in enumerate(end.messages):
            last = index == len(end.messages) - 1
            where, text = ("run.go:72", '"command failed" ') if last else ("bootstrap.go:266", "")
            text = text or '"Unhandled Error" '
            line = f'E{moment:%m%d %H:%M:%S.%f} {self.process:7} {where}] {text}err="{message}"'
            if end.status == 1:
                self.write(line, f"kubelet[{self.process}]")
        reason = "status=1/FAILURE"
        if end.status != 1:
            reason = "status=203/EXEC"
            self.write(f"{UNIT}: Failed at step EXEC spawning {end.program}: {end.messages[0]}")
        self.write(f"{UNIT}: Main process exited, code=exited, {reason}")
        self.write(f"{UNIT}: Failed with result 'exit-code'.")
        timer = self.after(RESTART_SECONDS, "start_again", background=True)
        command = dict(kubelet_startup.parse_unit(self.unit)).get("ExecStart", "")
        self.failure = StartFailure(
            self.process, f"ExecStart={command}", end.status, self.now, timer
        )

    def start_again(self) -> None:
        """Restart the kubelet after it has exited on its own."""
        self.restarts += 1
        self.write(f"{UNIT}: Scheduled restart job, restart counter is at {self.restarts}.")
        self.start_kubelet()
        self.note(unit=UNIT, failed=self.failure is not None, restarts=self.restarts)

    def _stop_tls_bootstrap(self) -> None:
        if self.login in self.world.components:
            self.world.stop_component(self.login)
            self.world.remove(self.login)

    def forget(self) -> None:
        """Clear the last failure and cancel the pending restart."""
        if self.failure is not None:
            self.cancel(self.failure.timer)
        self.failure = None

    def stop_kubelet(self) -> None:
        """Stop the kubelet, as `systemctl stop kubelet` does."""
        self.forget()
        self.restarts = 0
        if self.running:
            self._stop_tls_bootstrap()
            self.world.stop_component(self.kubelet, alone=True)
            self.write(f"Stopping {UNIT} - {TITLE}...")
            self.write(f"{UNIT}: Deactivated successfully.")
            self.write(f"Stopped {UNIT} - {TITLE}.")

    @staticmethod
    def tell(event: Event) -> str:
        if event.verb == "rotate":
            return "The kubelet requests a new certificate because its current one expires soon."
        if event.verb == "logged_in":
            return "The kubelet starts using its own client certificate."
        if event.verb == "start_again":
            ends = (
                "it exits again immediately" if event.detail.get("failed") else "it is now running"
            )
            return f"systemd restarts the kubelet after it exited; {ends}."
        return f"systemd on {event.target.partition('/')[2]} starts."
