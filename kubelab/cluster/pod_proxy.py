"""Starts a node's kube-proxy from its pod's command line, configuration and kubeconfig.

Upstream: cmd/kube-proxy/app.
"""

from __future__ import annotations

import json
import re

from kubelab.api.credentials import clientcmd
from kubelab.api.credentials.users import get_effective_groups
from kubelab.api.objects import Obj, get
from kubelab.api.release import PREVIOUS
from kubelab.control_plane.controllers.manager import ROOT_CA
from kubelab.network import load_balancer
from kubelab.node.kubeadm import certificates, flags, packages
from kubelab.node.programs.shell.language.invocation import SHELLS, basename
from kubelab.node.proxy import config
from kubelab.node.proxy.config import NAME
from kubelab.node.proxy.proxy import KubeProxy
from kubelab.node.runtime.arguments import list_arguments
from kubelab.node.runtime.cri.errors import CannotStart
from kubelab.node.runtime.process import TOKEN_PATH, Process
from kubelab.sim.kernel import to_datetime
from kubelab.sim.records.differences import (
    ALL_NODES,
    CONTENTS,
    Difference,
    blame,
    compare_settings,
    list_notices,
    name_flags,
)
from kubelab.sim.records.logbook import format_klog

PROGRAM, SOURCE = "/usr/local/bin/kube-proxy", "DaemonSet kube-proxy"


class ProxyStartup:
    """One start of kube-proxy in a container. `spec` and `container` are from its pod."""

    def __init__(self, process: Process, spec: Obj, container: Obj) -> None:
        self.process, self.spec, self.world = process, spec, process.runtime.world
        self.proxy: KubeProxy = self.world.components[f"{NAME}/{process.runtime.node}"]
        self.program = (*process.config.command, PROGRAM)[0]
        self.words = flags.join_values(NAME, list_arguments(process))
        if basename(self.program) in SHELLS:
            self.words = ()
        self.differences = self._compare_pod(container)
        # The settings and the files that the current step reads.
        self.sources: tuple[str, ...] = ()

    def _compare_pod(self, container: Obj) -> list[Difference]:
        process, options = self.process, flags.split_flags(NAME, self.words)
        if hostname := options.get("hostname-override"):
            options["hostname-override"] = hostname.replace(process.runtime.node, "$(NODE_NAME)")
        is_release = any(
            process.image.tag == f"v{one}" for row in packages.RELEASES.values() for one in row
        )
        image = f"registry.k8s.io/{NAME}:{process.image.tag if is_release else PREVIOUS.version}"
        generated = {
            "command": PROGRAM,
            "image": image,
            "--config": config.PATH,
            "--hostname-override": "$(NODE_NAME)",
            "hostNetwork": True,
            "privileged": True,
        }
        actual = {
            "command": PROGRAM if self.program == NAME else self.program,
            "image": container.get("image", image),
            **name_flags(options),
            "hostNetwork": process.sandbox.config.host_network,
            "privileged": get(container, "securityContext", "privileged") if container else True,
        }
        simulated = ["--config"] if options.get("config") else []
        return compare_settings(NAME, ALL_NODES, SOURCE, generated, actual, simulated)

    def check_command(self) -> None:
        """Raise CannotStart if the image does not contain the container's program."""
        if self.program not in (PROGRAM, NAME) and basename(self.program) not in SHELLS:
            problem = CannotStart(self.program)
            # If the program was removed, the first flag has taken its place.
            flag = self.program.split("=")[:1]
            self._record(
                blame(self.differences, f'exec: "{self.program}": {problem.why}', "command", *flag)
            )
            raise problem

    def run(self, *, was_serving: bool) -> str:
        """Configure kube-proxy and return its component's name, or exit and return nothing."""
        process = self.process
        self.proxy.container = (process.runtime.name, process.container_id)
        try:
            self._configure()
        except ValueError as error:
            # In a saved cluster, the files may have changed since the container started.
            if was_serving:
                return self.proxy.name
            text = str(error).removeprefix("Error: ")
            sources = self.sources or re.findall(r"--[\w.-]+", text)
            self._record(blame(self.differences, text, *sources))
            line = f'"command failed" err={json.dumps(text)}'
            process.log(format_klog(process.now, "E", "run.go:72", line))
            process.exit(1)
            return ""
        self._record(self.differences)
        # kube-proxy logs the notices about the ConfigMap itself, because it reloads it.
        own = (one for one in self.differences if one.file != config.PATH or self.proxy.own_config)
        for notice in list_notices(own):
            process.log(notice)
        return self.proxy.name

    def _record(self, differences: list[Difference]) -> None:
        self.world.differences.record(self.world.current, NAME, ALL_NODES, differences)

    def _configure(self) -> None:
        proxy, path = self.proxy, flags.parse_flags(NAME, self.words).get("config")
        proxy.user = self.process.account()
        proxy.groups, proxy.own_config = get_effective_groups(proxy.user), None
        kubeconfig = config.get_kubeconfig_path(self._load_config(path)) if path else ""
        if kubeconfig:
            self._load_kubeconfig(kubeconfig)
        else:
            proxy.client_config, proxy.server = None, 0
            proxy.servers = self.world.components[f"kubelet/{proxy.node}"].servers

    def _load_config(self, path: str) -> str:
        proxy, text = self.proxy, self.process.files.text(path)
        self.sources = ("--config", path)
        try:
            if text is None:
                raise ValueError(f"failed complete: open {path}: {clientcmd.NO_SUCH_FILE}")
            if not text.strip():
                raise ValueError("failed complete: failed to decode: Object 'Kind' is missing")
            loaded = config.parse(str(text))
        except ValueError:
            self._add_unusable_file(path, config.PATH)
            raise
        rows = config.compare(str(text), proxy.initial_config or loaded, in_pod=True)
        self.differences += (one._replace(file=path) for one in rows)
        sources = [get(volume, "configMap", "name") for volume in self.spec.get("volumes", ())]
        if path != config.PATH or (sources and NAME not in sources):
            proxy.own_config = loaded
        return str(text)

    def _load_kubeconfig(self, path: str) -> None:
        runtime = self.process.runtime
        self.sources = (config.KUBECONFIG_FIELD, path)
        try:
            client = clientcmd.load_client_config(self._read_file, path)
        except clientcmd.KubeconfigError:
            self._add_unusable_file(path, config.KUBECONFIG_PATH)
            raise
        route = (self.world, client.server, runtime.node, runtime.disk.text("/etc/hosts") or "")
        if not (client.token_file or client.certificate):
            # Without its service account's token, the API server decides who it is.
            self.proxy.user, self.proxy.groups = NAME, ()
        self.proxy.use_kubeconfig(client, load_balancer.resolve_api_servers(*route))
        generated = {
            "server": load_balancer.find_right_url(*route),
            "certificate-authority": certificates.CLUSTER_CA,
            "tokenFile": TOKEN_PATH,
        }
        simulated = [
            name
            for name in clientcmd.SIMULATED_FIELDS
            if name != "tokenFile" or not client.token_file
        ]
        actual = clientcmd.summarize(client)
        self.differences += compare_settings(NAME, ALL_NODES, path, generated, actual, simulated)

    def _read_file(self, path: str) -> str | None:
        """Read a file. The placeholder that pods get as `ca.crt` stands for the cluster's CA."""
        text = self.process.files.text(path)
        if text == ROOT_CA:
            return certificates.create_ca("ca", to_datetime(self.world.epoch), self.world.pki_seed)
        return text

    def _add_unusable_file(self, path: str, generated_path: str) -> None:
        actual = "invalid" if self.process.files.is_file(path) else None
        if actual or path == generated_path:
            self.differences.append(Difference(NAME, ALL_NODES, path, CONTENTS, "valid", actual))
