"""kube-proxy's configuration, from config.conf in the ConfigMap kube-system/kube-proxy.

The configuration selects the proxy mode. An unknown mode or invalid YAML is an error that would
prevent kube-proxy from starting.

Upstream: KubeProxyConfiguration and its validation in pkg/proxy/apis/config. Fields that are not
simulated are reported if they are changed.
"""

from __future__ import annotations

from functools import lru_cache
from ipaddress import ip_network
from typing import NamedTuple

from kubelab.api.formats import manifests
from kubelab.api.objects import Obj, get
from kubelab.network.addresses import is_address
from kubelab.sim.records.differences import ALL_NODES, CONTENTS, Difference, compare_settings

NAMESPACE, NAME, FILE = "kube-system", "kube-proxy", "config.conf"
PATH, KUBECONFIG_PATH = f"/var/lib/kube-proxy/{FILE}", "/var/lib/kube-proxy/kubeconfig.conf"
KUBECONFIG_FIELD = "clientConnection.kubeconfig"
MODES = ("iptables", "ipvs", "nftables")
SCHEDULERS = ("rr", "wrr", "lc", "wlc", "lblc", "lblcr", "sh", "dh", "sed", "nq", "mh")
HEALTHZ_ADDRESS, METRICS_ADDRESS = ("0.0.0.0", 10256), ("127.0.0.1", 10249)
SIMULATED = (
    "mode",
    "healthzBindAddress",
    "metricsBindAddress",
    "clusterCIDR",
    "ipvs.scheduler",
    *(f"{mode}.masqueradeAll" for mode in MODES),
)
DEFAULT_MODE_WARNING = (
    "No kube-proxy mode specified: defaulting to 'iptables'. Note that in Kubernetes 1.40 the "
    "default mode will switch to 'nftables'. If you wish to continue using 'iptables' mode, you "
    "must explicitly specify 'mode: iptables' in the kube-proxy config file, or '--proxy-mode "
    "iptables' on the kube-proxy command line."
)
IPVS_WARNING = (
    "The ipvs proxier has been deprecated and will be disabled by default in Kubernetes 1.40 and "
    "removed in Kubernetes 1.43. Migrate to the 'nftables' proxier instead."
)


class Config(NamedTuple):
    """The configuration fields that take effect."""

    mode: str = "iptables"
    scheduler: str = "rr"
    masquerade_all: bool = False
    cluster_cidrs: tuple[str, ...] = ()
    healthz_address: tuple[str, int] = HEALTHZ_ADDRESS
    metrics_address: tuple[str, int] = METRICS_ADDRESS
    is_mode_set: bool = False

    @property
    def warning(self) -> str:
        """What kube-proxy logs about the future of its mode when it starts."""
        if self.mode == "ipvs":
            return IPVS_WARNING
        return "" if self.is_mode_set else DEFAULT_MODE_WARNING


def read(config_map: Obj | None) -> Config:
    """Read the configuration from a ConfigMap, or return the defaults. Raises ValueError."""
    return parse(get(config_map, "data", FILE, default="") if config_map is not None else "")


@lru_cache(maxsize=8)
def parse(text: str) -> Config:
    """Parse the file, caching the result because all nodes share it. Raises ValueError."""
    try:
        fields = manifests.load_configuration(text)
    except manifests.ManifestError as error:
        raise ValueError(f"failed to decode: {error}") from None
    mode = fields.get("mode") or "iptables"
    if mode not in MODES:
        raise ValueError(
            f'KubeProxyConfiguration.Mode: Invalid value: "{mode}": must be '
            f"{','.join(MODES)} or blank (blank means the best-available proxy [currently "
            "iptables])"
        )
    for name in MODES:
        if not isinstance(fields.get(name) or {}, dict):
            raise ValueError(f"failed to decode: KubeProxyConfiguration.{name} must be an object")
    section = fields.get(mode) or {}
    scheduler = (fields.get("ipvs") or {}).get("scheduler") or "rr"
    if scheduler not in SCHEDULERS:
        raise ValueError(
            f"KubeProxyConfiguration.KubeProxyIPVSConfiguration.Scheduler: Invalid value: "
            f'"{scheduler}": must be in [{" ".join(SCHEDULERS)}], blank means the default '
            "algorithm method (currently rr)"
        )
    cidrs = tuple(part for part in str(fields.get("clusterCIDR") or "").split(",") if part)
    for cidr in cidrs:
        try:
            ip_network(cidr.strip(), strict=False)
        except ValueError:
            raise ValueError(
                f'KubeProxyConfiguration.ClusterCIDR: Invalid value: "{cidr}": must be a valid CIDR'
            ) from None
    return Config(
        mode,
        scheduler,
        bool(section.get("masqueradeAll")),
        cidrs,
        _parse_bind_address(fields.get("healthzBindAddress"), "Healthz", HEALTHZ_ADDRESS),
        _parse_bind_address(fields.get("metricsBindAddress"), "Metrics", METRICS_ADDRESS),
        bool(fields.get("mode")),
    )


def _parse_bind_address(value: object, name: str, default: tuple[str, int]) -> tuple[str, int]:
    text = str(value or default[0])
    if is_address(text):
        return text, default[1]
    host, _, port = text.rpartition(":")
    if not (is_address(host.strip("[]")) and port.isdecimal() and 0 < int(port) < 65536):
        raise ValueError(
            f'KubeProxyConfiguration.{name}BindAddress: Invalid value: "{text}": must be IP:port'
        )
    return host.strip("[]"), int(port)


@lru_cache(maxsize=8)
def compare(text: str | None, initial: Config, *, in_pod: bool) -> tuple[Difference, ...]:
    """Compare a file with the one that has the CIDRs that the cluster began with.

    Outside of a pod, kube-proxy has no kubeconfig and never exits.
    """
    cidrs = ",".join(initial.cluster_cidrs)
    generated = render("", cidrs)
    if text in (generated, render("iptables", cidrs)):
        return ()
    whole = Difference(NAME, ALL_NODES, PATH, CONTENTS, "valid", text and "invalid", in_pod)
    if not text:
        return (whole,)
    try:
        parse(text)
    except ValueError as error:
        return (whole._replace(error=str(error) if in_pod else ""),)
    old, new = map(manifests.load_configuration, (generated, text))
    has_kubeconfig = in_pod and get_kubeconfig_path(text)
    simulated = (*SIMULATED, KUBECONFIG_FIELD) if has_kubeconfig else SIMULATED
    # The other generated fields spell out the defaults, so removing one changes nothing.
    required = ("apiVersion", "kind", KUBECONFIG_FIELD) if in_pod else ()
    return tuple(
        one
        for one in compare_settings(NAME, ALL_NODES, PATH, old, new, simulated)
        if one.actual is not None or one.setting in ("mode", *required)
    )


@lru_cache(maxsize=8)
def get_kubeconfig_path(text: str) -> str:
    """Return the kubeconfig that a valid file names, or an empty string."""
    connection = manifests.load_configuration(text).get("clientConnection")
    return str(connection.get("kubeconfig") or "") if isinstance(connection, dict) else ""


def render(mode: str, cluster_cidr: str) -> str:
    """Render the file as kubeadm writes it."""
    return TEMPLATE.format(mode=mode, cluster_cidr=cluster_cidr)


TEMPLATE = """apiVersion: kubeproxy.config.k8s.io/v1alpha1
bindAddress: 0.0.0.0
bindAddressHardFail: false
clientConnection:
  acceptContentTypes: ""
  burst: 0
  contentType: ""
  kubeconfig: /var/lib/kube-proxy/kubeconfig.conf
  qps: 0
clusterCIDR: {cluster_cidr}
configSyncPeriod: 0s
conntrack:
  maxPerCore: null
  min: null
  tcpBeLiberal: false
  tcpCloseWaitTimeout: null
  tcpEstablishedTimeout: null
  udpStreamTimeout: 0s
  udpTimeout: 0s
detectLocal:
  bridgeInterface: ""
  interfaceNamePrefix: ""
detectLocalMode: ""
enableProfiling: false
healthzBindAddress: ""
hostnameOverride: ""
iptables:
  localhostNodePorts: null
  masqueradeAll: false
  masqueradeBit: null
  minSyncPeriod: 0s
  syncPeriod: 0s
ipvs:
  excludeCIDRs: null
  minSyncPeriod: 0s
  scheduler: ""
  strictARP: false
  syncPeriod: 0s
  tcpFinTimeout: 0s
  tcpTimeout: 0s
  udpTimeout: 0s
kind: KubeProxyConfiguration
logging:
  flushFrequency: 0
  options:
    json:
      infoBufferSize: "0"
    text:
      infoBufferSize: "0"
  verbosity: 0
metricsBindAddress: ""
mode: "{mode}"
nftables:
  masqueradeAll: false
  masqueradeBit: null
  minSyncPeriod: 0s
  syncPeriod: 0s
nodePortAddresses: null
oomScoreAdj: null
portRange: ""
showHiddenMetricsForVersion: ""
winkernel:
  enableDSR: false
  forwardHealthCheckVip: false
  networkName: ""
  rootHnsEndpointName: ""
  sourceVip: ""
"""
