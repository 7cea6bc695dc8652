"""Creates a CoreDNS server from its pod's command line and Corefile.

Upstream: coremain/run.go in CoreDNS.
"""

from __future__ import annotations

from kubelab.api.objects import Obj, get
from kubelab.api.release import SERIES
from kubelab.network.dns import config, corefile
from kubelab.network.dns.corefile import NAME, CorefileError
from kubelab.network.dns.plugins.kubernetes import Kubernetes
from kubelab.network.dns.server import CoreDNS, read_container
from kubelab.network.resolvconf import DNS_IMAGE
from kubelab.node.runtime.arguments import list_arguments
from kubelab.node.runtime.cri.errors import CannotStart
from kubelab.node.runtime.process import ANONYMOUS, TOKEN_PATH, Process
from kubelab.sim.records.differences import (
    ALL_NODES,
    CONTENTS,
    Difference,
    blame,
    compare_settings,
    list_notices,
)

PROGRAM, SOURCE = "/coredns", "Deployment coredns"
VALUE_FLAGS, SWITCHES = ("-conf", "-dns.port", "-p", "-pidfile"), ("-plugins", "-quiet", "-version")


def _split_flags(words: tuple[str, ...]) -> dict[str, str]:
    options, rest = {}, list(words)
    while rest:
        name, equals, value = rest.pop(0).partition("=")
        name = name[1:] if name.startswith("--") else name
        if not equals and name in VALUE_FLAGS:
            value = rest.pop(0) if rest else ""
        elif not equals:
            value = "true"
        options[name] = value
    return options


class DnsStartup:
    """One start of CoreDNS in a container. `spec` and `container` are from its pod."""

    def __init__(self, process: Process, spec: Obj, container: Obj) -> None:
        self.process, self.world = process, process.runtime.world
        kubelet = self.world.components[f"kubelet/{process.runtime.node}"]
        # An imported pod may lack its files, and CoreDNS also stands in for kube-dns.
        is_imported = kubelet.taken_over and kubelet.since is None
        self.is_foreign = is_imported or NAME not in process.image.last
        pod = f"{process.sandbox.config.namespace}/{process.pod_name}"
        self.is_addon = not self.is_foreign and pod.startswith(f"kube-system/{NAME}-")
        self.program = (*process.config.command, PROGRAM)[0]
        self.options = _split_flags(list_arguments(process))
        self.differences = self._compare_pod(spec, container)

    def _compare_pod(self, spec: Obj, container: Obj) -> list[Difference]:
        generated: dict[str, object] = {"command": PROGRAM, "-conf": corefile.PATH}
        actual: dict[str, object] = {"command": self.program, **self.options}
        if self.is_addon and container:
            is_known = any(container["image"] == one.coredns_image for one in SERIES)
            generated |= {
                "image": container["image"] if is_known else DNS_IMAGE,
                "dnsPolicy": "Default",
                "capabilities": ["NET_BIND_SERVICE"],
            }
            actual |= {
                "image": container["image"],
                "dnsPolicy": spec.get("dnsPolicy"),
                "capabilities": get(container, "securityContext", "capabilities", "add"),
            }
        source = SOURCE if self.is_addon else "the command line"
        return compare_settings(NAME, ALL_NODES, source, generated, actual, ("-conf", "dnsPolicy"))

    def check_command(self) -> None:
        """Raise CannotStart if the image does not contain the container's program."""
        if self.program.removeprefix(".") != PROGRAM and not self.is_foreign:
            problem = CannotStart(self.program)
            self._record(
                blame(self.differences, f'exec: "{self.program}": {problem.why}', "command")
            )
            raise problem

    def create_server(self, servers: tuple[str, ...]) -> CoreDNS | None:
        """Return the server, or exit the container if its flags or its Corefile are invalid."""
        process, path = self.process, self.options.get("-conf", "")
        for name, value in () if self.is_foreign else self.options.items():
            if error := _check_flag(name, value):
                self._exit(error, *self.options)
                return None
        text = process.files.text(path or "/Corefile")
        if text is None and self.is_foreign:
            text = corefile.DEFAULT_COREFILE
        if text is None and path:
            if path == corefile.PATH:
                self.differences.append(Difference(NAME, ALL_NODES, path, CONTENTS, "valid", None))
            self._exit(
                f"loading Caddyfile via flag: open {path}: no such file or directory", "-conf", path
            )
            return None
        path, files = path or "/Corefile", read_container(process)
        if self.is_foreign:
            files = files.with_node_resolv_conf()
        try:
            loaded = config.load(str(text or ""), path, files)
        except CorefileError as mistake:
            self._record([*self.differences, config.report_rejection(mistake, path)])
            for line in (str(mistake), *mistake.list_hints()):
                process.log(line)
            process.exit(1)
            return None
        if text is not None:
            known = self.world.differences.get(NAME, ALL_NODES) if self.is_addon else ()
            self.differences += config.keep_loop(known, loaded)
        if process.account() == ANONYMOUS and loaded.list_plugins(Kubernetes):
            self._exit(f"plugin/kubernetes: open {TOKEN_PATH}: no such file or directory")
            return None
        self._record(self.differences)
        for notice in list_notices(self.differences):
            process.log(notice)
        server = CoreDNS(
            f"coredns/{process.pod_name}",
            node=process.runtime.node,
            address=process.ip,
            servers=servers,
            config=loaded,
            user=process.account(),
        )
        server.is_addon = self.is_addon
        if any(process.image.tag == series.coredns for series in SERIES):
            server.version = process.image.tag.removeprefix("v")
        return server

    def _record(self, differences: list[Difference]) -> None:
        if self.is_addon:
            self.world.differences.record(self.world.current, NAME, ALL_NODES, differences)

    def _exit(self, error: str, *sources: str) -> None:
        self._record(blame(self.differences, error, *sources))
        self.process.log(error)
        self.process.exit(1)


def _check_flag(name: str, value: str) -> str:
    if not name.startswith("-"):
        return f"extra command line arguments: [{name}]"
    if name not in (*VALUE_FLAGS, *SWITCHES):
        return f"flag provided but not defined: {name}"
    return "" if value else f"flag needs an argument: {name}"
