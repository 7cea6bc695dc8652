"""Prepare the request of a `curl` check: where its host leads, and which certificate it trusts."""

from __future__ import annotations

import shlex
from collections.abc import Iterator
from urllib.parse import urlsplit

from kubelab.api.objects import Obj, get, key_of
from kubelab.cluster.cluster import Cluster
from kubelab.explain.health import routes
from kubelab.explain.health.certificates import explain_choice
from kubelab.explain.health.problems import Problems
from kubelab.explain.past import find_object
from kubelab.learn.packs.items import CheckSpec
from kubelab.learn.packs.playing.observations import format_namespace
from kubelab.network.addresses import is_address
from kubelab.network.podclient import OUTSIDE, CurlOptions


class UnusableSecretError(Exception):
    """Raised when the Secret that a check trusts has no certificate. The message says why."""


def build_options(cluster: Cluster, spec: CheckSpec, sender: str, namespace: str) -> CurlOptions:
    """Return the options for the request of a check. Raises UnusableSecretError."""
    name = spec.wants.get("certificate", "")
    key = name if "/" in name else f"{namespace}/{name}"
    return CurlOptions(
        headers=spec.wants.get("headers", ()),
        resolve=_resolve_from_outside(cluster, spec) if sender == OUTSIDE else "",
        authorities=_read_certificate(cluster, key) if name else "",
    )


def format_command(spec: CheckSpec, sender: str) -> str:
    """Return a command that sends the request of a check."""
    # The learner may have no file with the certificate, so the command shows it instead.
    words = ["curl", "-sSkv" if "certificate" in spec.wants else "-sS", "-m", "5"]
    for header in spec.wants.get("headers", ()):
        words += ["-H", ": ".join(header)]
    request = shlex.join([*words, spec.what])
    namespace, _, pod = sender.rpartition("/")
    if pod == OUTSIDE:
        return request
    return f"kubectl exec {pod}{format_namespace(namespace)} -- {request}"


def _read_certificate(cluster: Cluster, key: str) -> str:
    from kubelab.addons.ingress.certificates import load_secret

    choice = load_secret("", key, find_object(cluster.moment(), "Secret", key))
    if choice.fault:
        raise UnusableSecretError(explain_choice(Problems(cluster), Obj(choice._asdict()), ""))
    return choice.chain


def _resolve_from_outside(cluster: Cluster, spec: CheckSpec) -> str:
    """Stand in for the DNS record that points a host at the Gateway or Ingress that has it."""
    from kubelab.addons.ingress.gateways import intersect_hostnames

    parts = urlsplit(spec.what)
    host, port = parts.hostname or "", parts.port or (443 if parts.scheme == "https" else 80)
    served = [(name, address) for name, address in _iter_hosts(Problems(cluster)) if address]
    addresses = [address for name, address in served if name and intersect_hostnames(name, [host])]
    # A rule without a host serves every name, and the task's own name is expected to have a record.
    if "certificate" in spec.wants and not is_address(host):
        addresses += [address for name, address in served if not name]
    return f"{host}:{port}:{addresses[0]}" if addresses else ""


def _iter_hosts(problems: Problems) -> Iterator[tuple[str, str | None]]:
    """Yield the host of each rule, which may be a wildcard or empty, and its proxy's address."""
    from kubelab.addons.ingress.nginx import find_controller

    for route in routes.list_objects(problems, "HTTPRoute"):
        for parent in routes.list_parents(route):
            gateway = routes.find_gateway(problems, routes.get_parent_key(route, parent))
            listeners = routes.list_named_listeners(gateway, parent) if gateway else []
            inherited = [str(one.get("hostname", "")) for one in listeners]
            for name in routes.list_hostnames(route) or inherited:
                yield name, get(gateway, "status", "addresses", 0, "value")
    for ingress in routes.list_objects(problems, "Ingress"):
        # The controller serves an Ingress for up to a minute before it publishes the address.
        if controller := find_controller(problems.cluster.world, key_of(ingress)):
            address = next((one.get("ip") for one in controller.addresses()), None)
            for rule in routes.list_rows(ingress, "spec", "rules"):
                yield rule.get("host", ""), address
