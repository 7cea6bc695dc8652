"""An additional scheduler, which runs in any pod of the `kube-scheduler` image.

It reads its profiles and its leader election settings from `--config` and its flags. It has the
permissions of its kubeconfig's certificate, or else of the pod's service account. Unless it is told
otherwise, it competes with the default scheduler for the Lease `kube-scheduler`.

Upstream: cmd/kube-scheduler/app.
"""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.api.credentials import signing, x509
from kubelab.api.credentials.clientcmd import NO_CONFIGURATION, NO_SUCH_FILE, load_client_config
from kubelab.api.credentials.users import get_effective_groups
from kubelab.api.formats import manifests
from kubelab.api.objects import EMPTY, Obj, freeze
from kubelab.api.rest import Response
from kubelab.control_plane.scheduler.scheduler import Scheduler
from kubelab.network.load_balancer import resolve_api_servers
from kubelab.network.payloads import HttpRequest, HttpResponse
from kubelab.node.kubeadm import flags
from kubelab.node.kubeadm.processes import SCHEDULER_NOT_READY, format_klog_line
from kubelab.node.kubeadm.review import compare_scheduler_configuration
from kubelab.node.runtime.hosted import HostedProgram
from kubelab.node.runtime.process import ANONYMOUS, Process, Refuse
from kubelab.sim.kernel import to_datetime
from kubelab.sim.records.differences import compare_settings, list_notices, name_flags
from kubelab.sim.records.logbook import format_klog
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

PROGRAM, PORT = "kube-scheduler", 10259
ELECTION_FLAGS = {
    "leader-elect": "leaderElect",
    "leader-elect-resource-name": "resourceName",
    "leader-elect-resource-namespace": "resourceNamespace",
}
FLAGS = [f"--{name}" for name in ("config", "kubeconfig", "secure-port", *ELECTION_FLAGS)]
FIELDS = [f"leaderElection.{field}" for field in ELECTION_FLAGS.values()]


class PodScheduler(Scheduler):
    """The component `scheduler/<pod>`, which exists while its container runs."""

    def __init__(self, process: Process, servers: tuple[str, ...], configuration: Obj) -> None:
        suffix = "" if process.namespace == "kube-system" else f".{process.namespace}"
        name = f"scheduler/{process.pod_name}{suffix}"
        super().__init__(name, servers, configuration, alone=False)
        self.hostname = process.sandbox.config.hostname
        self.pod = Subject("Pod", f"{process.namespace}/{process.pod_name}")

    def _get_hostname(self) -> str:
        return self.hostname

    def campaign(self) -> None:
        lease = f"{self.lease_namespace}/{self.lease_name}"
        self._log("I", "leaderelection.go:257", f"attempting to acquire leader lease {lease}...")
        super().campaign()

    def lead(self) -> None:
        lease = f"{self.lease_namespace}/{self.lease_name}"
        self._log("I", "leaderelection.go:271", f"successfully acquired lease {lease}")
        super().lead()

    def response(self, call_id: int, response: Response) -> None:
        if response.status in (401, 403):
            self._log("E", "runtime.go:226", response.message)
            # The retries go on until the user grants a role, so settling must not wait for them.
            self.world.background = True
            self.hold(self.pod, Reason.FORBIDDEN, slot="access", message=response.message)
        super().response(call_id, response)
        if response.ok and all(one.synced for one in self.informers.values()):
            self.release(self.pod, "access")

    def log_watch_error(self, error: str) -> None:
        """Do nothing, because `response` has logged the error."""

    def _log(self, level: str, where: str, text: str) -> None:
        self.log(format_klog(self.now, level, where, text))


class SchedulerProgram(HostedProgram):
    """The scheduler's container, which answers its probes."""

    def accept_handshake(self, process: Process, port: int, request: HttpRequest) -> bool:
        return True

    def request(self, process: Process, port: int, protocol: str, payload: object) -> object:
        scheduler = process.runtime.world.components.get(self.component)
        if scheduler is None or scheduler.stopped or not isinstance(payload, HttpRequest):
            return Refuse
        status, body = 200, "ok"
        if payload.path not in ("/healthz", "/livez", "/readyz"):
            advice = f"read its metrics with c.metrics({self.component!r})"
            status, body = 501, f"kubelab: this scheduler serves only its health checks; {advice}\n"
        elif payload.path == "/readyz" and not scheduler.has_synced():
            status, body = 500, SCHEDULER_NOT_READY
        return HttpResponse(status, body, tls=payload.tls)


def create_scheduler(process: Process, servers: tuple[str, ...]) -> PodScheduler | None:
    """Create the scheduler that a container's command line describes, or exit with the error."""
    try:
        given = flags.parse_flags(PROGRAM, flags.join_values(PROGRAM, process.argv))
        path = given.get("config", "")
        config = freeze(manifests.load_configuration(_read_file(process, path))) if path else EMPTY
        try:
            scheduler = PodScheduler(process, servers, config)
            _configure_election(scheduler, config, given)
            # As upstream, the flag is ignored if there is a configuration file.
            source = (config.get("clientConnection") or EMPTY) if path else given
            kubeconfig = str(source.get("kubeconfig") or "")
        except (TypeError, AttributeError, KeyError):
            raise ValueError(f"decoding {path}: a field is missing or has the wrong type") from None
        _connect(scheduler, process, kubeconfig)
        if port := int(given.get("secure-port", PORT)):
            process.listen(port)
    except (ValueError, OSError) as error:
        process.log(format_klog_line(process, "E", "run.go:72", f'"command failed" err="{error}"'))
        process.exit(1)
        return None
    node, source = process.runtime.node, "the scheduler's command line"
    differences = compare_settings(PROGRAM, node, source, {}, name_flags(given), FLAGS)
    differences += compare_scheduler_configuration(node, path, config, *FIELDS)
    for line in list_notices(differences):
        process.log(line)
    return scheduler


def _read_file(process: Process, path: str) -> str:
    text = process.files.text(path)
    if text is None:
        raise ValueError(f"open {path}: {NO_SUCH_FILE}")
    return text


def _configure_election(scheduler: PodScheduler, config: Obj, given: Mapping[str, str]) -> None:
    section = config.get("leaderElection") or EMPTY
    elects, name, namespace = (
        str(given.get(flag, section.get(field, ""))) for flag, field in ELECTION_FLAGS.items()
    )
    scheduler.elects = elects in ("", *flags.TRUE_VALUES)
    scheduler.lease_name = name or scheduler.lease_name
    scheduler.lease_namespace = namespace or scheduler.lease_namespace


def _connect(scheduler: PodScheduler, process: Process, kubeconfig: str) -> None:
    scheduler.user, runtime = process.account(), process.runtime
    scheduler.groups = get_effective_groups(scheduler.user)
    if not kubeconfig:
        if scheduler.user == ANONYMOUS:
            raise ValueError(NO_CONFIGURATION)
        return
    config = load_client_config(process.files.text, kubeconfig)
    if not config.certificate:
        raise ValueError(f"kubelab: {kubeconfig} must contain client-certificate-data")
    key = signing.derive_pki_key("ca", runtime.world.pki_seed)
    x509.authenticate_client(config.certificate, to_datetime(process.now), key=key)
    servers = scheduler.servers
    if process.sandbox.config.host_network:
        hosts = runtime.disk.text("/etc/hosts") or ""
        servers = resolve_api_servers(runtime.world, config.server, runtime.node, hosts)
    scheduler.use_kubeconfig(config, servers)
