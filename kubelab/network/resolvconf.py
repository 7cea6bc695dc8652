"""A pod's /etc/resolv.conf, built from its dnsPolicy and dnsConfig.

The file lists the name servers, the search domains to append to short names, and options. A name
with at least `ndots` dots is tried as written before the search domains are. The kubelet writes the
file when the container starts, and the pod's resolver follows it.

Upstream: pkg/kubelet/network/dns/dns.go.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.objects import EMPTY, Obj, freeze, get, namespace_of
from kubelab.api.release import COREDNS, COREDNS_REPOSITORY
from kubelab.network.addresses import is_address
from kubelab.sim.tree import memoize_by_identity

CLUSTER_DNS = "10.96.0.10"
# The image of the cluster's DNS server.
DNS_IMAGE = f"{COREDNS_REPOSITORY}:{COREDNS}"
CLUSTER_DOMAIN = "cluster.local"

PATH = "/etc/resolv.conf"
# The initial resolv.conf of the nodes.
NODE_CONF = freeze({"nameservers": ["192.0.2.53"], "searches": [], "options": []})

MAX_NAMESERVERS = 3
MAX_SEARCH_PATHS = 32
MAX_SEARCH_LIST_CHARS = 2048
# The highest value that glibc accepts for `ndots`.
MAX_NDOTS = 15
# Not a real option: it tells the resolver which C library the program uses.
MUSL_OPTION = "musl:1"


class PodDnsConfig(NamedTuple):
    """The file's contents, and the `DNSConfigForming` Event messages for any exceeded limits."""

    conf: Obj
    warnings: tuple[str, ...] = ()
    lacks_cluster_dns: bool = False
    # The setting that chose the name servers, unless they are the cluster's.
    chosen_by: str = ""


def get_pod_dns(
    pod: Obj,
    cluster_dns: tuple[str, ...] = (CLUSTER_DNS,),
    cluster_domain: str = CLUSTER_DOMAIN,
    node_conf: Obj = NODE_CONF,
) -> PodDnsConfig:
    """Build a pod's configuration, with the fields `nameservers`, `searches` and `options`."""
    spec = pod["spec"]
    policy = get(spec, "dnsPolicy", default="ClusterFirst")
    chosen_by = "" if policy.startswith("ClusterFirst") else policy
    if policy == "ClusterFirst" and get(spec, "hostNetwork", default=False):
        policy, chosen_by = "Default", "hostNetwork"
    lacks_cluster_dns = policy.startswith("ClusterFirst") and not cluster_dns
    if lacks_cluster_dns:
        policy, chosen_by = "Default", "clusterDNS"
    nameservers: list[str] = []
    searches: list[str] = []
    options: list[str] = []
    if policy in ("ClusterFirst", "ClusterFirstWithHostNet"):
        namespace = namespace_of(pod) or "default"
        nameservers = list(cluster_dns)
        if cluster_domain:
            searches = [
                f"{namespace}.svc.{cluster_domain}",
                f"svc.{cluster_domain}",
                cluster_domain,
            ]
        searches += get(node_conf, "searches", default=())
        options = ["ndots:5"]
    elif policy == "Default":
        nameservers = list(get(node_conf, "nameservers", default=()))
        searches = list(get(node_conf, "searches", default=()))
        options = list(get(node_conf, "options", default=()))
    config = get(spec, "dnsConfig", default=EMPTY)
    nameservers = _omit_duplicates(nameservers + list(get(config, "nameservers", default=())))
    searches = _omit_duplicates(searches + list(get(config, "searches", default=())))
    options = _merge_options(options, get(config, "options", default=()))
    warnings: list[str] = []
    if len(nameservers) > MAX_NAMESERVERS:
        nameservers = nameservers[:MAX_NAMESERVERS]
        warnings.append(
            "Nameserver limits were exceeded, some nameservers have been omitted, "
            f"the applied nameserver line is: {' '.join(nameservers)}"
        )
    searches, truncated = _get_fit_search_limits(searches)
    if truncated:
        warnings.append(
            "Search Line limits were exceeded, some search paths have been omitted, "
            f"the applied search line is: {' '.join(searches)}"
        )
    conf = freeze({"nameservers": nameservers, "searches": searches, "options": options})
    return PodDnsConfig(conf, tuple(warnings), lacks_cluster_dns, chosen_by)


def _omit_duplicates(items: list[str]) -> list[str]:
    return list(dict.fromkeys(items))


def _merge_options(options: list[str], added: Any) -> list[str]:
    """Merge options by name. The pod's options take precedence."""
    by_name = {option.partition(":")[0]: option for option in options}
    for option in added:
        value = option.get("value")
        by_name[option["name"]] = option["name"] if value is None else f"{option['name']}:{value}"
    return list(by_name.values())


def _get_fit_search_limits(searches: list[str]) -> tuple[list[str], bool]:
    kept = searches[:MAX_SEARCH_PATHS]
    while kept and len(" ".join(kept)) > MAX_SEARCH_LIST_CHARS:
        kept.pop()
    return kept, len(kept) < len(searches)


@memoize_by_identity
def render(conf: Obj) -> str:
    """Render a configuration as the text of resolv.conf."""
    lines: list[str] = []
    searches = get(conf, "searches", default=())
    if searches:
        lines.append(f"search {' '.join(searches)}")
    lines += [f"nameserver {server}" for server in get(conf, "nameservers", default=())]
    options = get(conf, "options", default=())
    if options:
        lines.append(f"options {' '.join(options)}")
    return "\n".join(lines) + "\n"


def parse(text: str) -> Obj:
    """Parse the text of resolv.conf, ignoring unrecognized lines."""
    nameservers: list[str] = []
    searches: list[str] = []
    options: list[str] = []
    for line in text.splitlines():
        words = line.split("#")[0].split()
        if len(words) < 2:
            continue
        if words[0] == "nameserver":
            nameservers.append(words[1])
        elif words[0] in ("search", "domain"):
            searches = words[1:]
        elif words[0] == "options":
            options += words[1:]
    conf: Obj = freeze({"nameservers": nameservers, "searches": searches, "options": options})
    return conf


def apply_edits(conf: Obj, text: str | None) -> Obj:
    """Return a configuration with any changes that were made to the text of its file."""
    if text is None or text == render(conf):
        return conf
    edited = parse(text)
    # A resolver skips invalid addresses, and asks the local machine if none remains.
    servers = list(filter(is_address, edited["nameservers"])) or ["127.0.0.1"]
    result: Obj = freeze({**conf, **edited, "nameservers": servers})
    if servers != list(conf.get("nameservers", ())):
        result = freeze({**result, "chosen_by": "edited"})
    return result


@memoize_by_identity
def with_musl_rules(conf: Obj) -> Obj:
    """Mark a configuration for a program linked with musl, as all Alpine programs are."""
    marked: Obj = freeze({**conf, "options": [*get(conf, "options", default=()), MUSL_OPTION]})
    return marked


def without_musl_rules(conf: Obj) -> Obj:
    """Remove the mark of `with_musl_rules`, which the pod's file does not contain."""
    options = [one for one in get(conf, "options", default=()) if one != MUSL_OPTION]
    unmarked: Obj = freeze({**conf, "options": options})
    return unmarked


def get_option(conf: Obj, name: str, default: int) -> int:
    """Return the value of a numeric option such as `ndots:5`."""
    for item in get(conf, "options", default=()):
        key, _, value = item.partition(":")
        if key == name and value.isdigit():
            return int(value)
    return default


def has_option(conf: Obj, name: str) -> bool:
    """Check whether an option is present, with or without a value."""
    return any(item.partition(":")[0] == name for item in get(conf, "options", default=()))


def has_ndots(conf: Obj, name: str) -> bool:
    """Check whether a name has enough dots to be tried as written before the search domains."""
    return name.count(".") >= min(get_option(conf, "ndots", 1), MAX_NDOTS)


def list_candidates(conf: Obj, name: str) -> tuple[str, ...]:
    """Return the fully qualified names to try for a name, in order.

    A name that ends with a dot is already complete. A name with at least `ndots` dots is tried as
    written and then with each search domain. For any other name, the search domains come first.
    """
    if name.endswith("."):
        return (name,)
    as_is = f"{name}."
    searched = tuple(
        f"{name}.{domain.rstrip('.')}." if domain != "." else as_is
        for domain in get(conf, "searches", default=())
    )
    tried = (as_is, *searched) if has_ndots(conf, name) else (*searched, as_is)
    return tuple(dict.fromkeys(tried))
