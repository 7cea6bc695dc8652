"""kube-proxy's configuration, from config.conf in the ConfigMap kube-system/kube-proxy.

The configuration selects the proxy mode. An unknown mode or invalid YAML is an error that would
prevent kube-proxy from starting.

Upstream: KubeProxyConfiguration and its validation in pkg/proxy/apis/config. Fields that are not
simulated are reported if they are changed.
"""

from __future__ import annotations

from functools import lru_cache
from typing import NamedTuple

from kubelab.api import manifests
from kubelab.api.ignored_settings import find_ignored_settings
from kubelab.api.objects import Obj, get
from kubelab.network.addresses import is_address

NAMESPACE, NAME, FILE = "kube-system", "kube-proxy", "config.conf"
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


class Config(NamedTuple):
    """The configuration fields that take effect."""

    mode: str = "iptables"
    scheduler: str = "rr"
    masquerade_all: bool = False
    cluster_cidrs: tuple[str, ...] = ()
    healthz_address: tuple[str, int] = HEALTHZ_ADDRESS
    metrics_address: tuple[str, int] = METRICS_ADDRESS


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
    return Config(
        mode,
        scheduler,
        bool(section.get("masqueradeAll")),
        cidrs,
        _parse_bind_address(fields.get("healthzBindAddress"), "Healthz", HEALTHZ_ADDRESS),
        _parse_bind_address(fields.get("metricsBindAddress"), "Metrics", METRICS_ADDRESS),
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
def find_ignored(text: str) -> tuple[str, ...]:
    """Return the changed fields that have no effect. Raises ValueError for an invalid file."""
    if text == render("", ",".join(parse(text).cluster_cidrs)):
        return ()
    given, defaults = map(manifests.load_configuration, (text, render("", "")))
    return tuple(find_ignored_settings(given, defaults, SIMULATED))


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
