"""Parse the Corefile, which configures the plugins that CoreDNS runs for each zone.

A server block lists its zones and then, in braces, one plugin per line. Some plugins have a nested
block of settings. A query is handled by the block with the longest matching zone. Within a block,
plugins run in CoreDNS's fixed order, regardless of their order in the file: any, rewrite, autopath,
template, transfer, hosts, kubernetes, forward.

Upstream: the Caddyfile parser in coredns/caddy, and each plugin's setup.go. Imports, snippets,
environment variables and settings that cannot affect a simulated response are not supported.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from functools import lru_cache
from typing import NamedTuple

from kubelab.api.regexp.machine import RegexpError, compile_regexp
from kubelab.network.addresses import is_address
from kubelab.network.dns import templates
from kubelab.network.dns.names import KubernetesPluginOptions, to_fqdn
from kubelab.sim.records.differences import ALL_NODES, CONTENTS, Difference, compare_settings

NAME, PATH = "coredns", "/etc/coredns/Corefile"
# The plugins that serve HTTP, and their default ports.
HTTP_PLUGINS = {"health": 8080, "ready": 8181, "prometheus": 9153}
HOSTS_TTL = 3600
CACHE_SECONDS, MIN_TTL_SECONDS = 3600, 5

DEFAULT_COREFILE = """.:53 {
    errors
    health {
       lameduck 5s
    }
    ready
    kubernetes cluster.local in-addr.arpa ip6.arpa {
       pods insecure
       fallthrough in-addr.arpa ip6.arpa
       ttl 30
    }
    prometheus :9153
    forward . /etc/resolv.conf {
       max_concurrent 1000
    }
    cache 30 {
       disable success cluster.local
       disable denial cluster.local
    }
    loop
    reload
    loadbalance
}
"""

# Plugins that are accepted but have no effect on responses in the simulation.
IGNORED_PLUGINS = (
    "bufsize",
    "bind",
    "debug",
    "lameduck",
    "local",
    "nsid",
    "pprof",
    "trace",
    "minimal",
    "metadata",
    "dns64",
    "acl",
    "auto",
    "cancel",
    "chaos",
    "dnssec",
    "dnstap",
    "etcd",
    "file",
    "grpc",
    "header",
    "import",
    "k8s_external",
    "multisocket",
    "root",
    "secondary",
    "timeouts",
    "tls",
    "whoami",
)
# The settings in each plugin's block that take effect.
SIMULATED_SETTINGS = {
    "kubernetes": "pods ttl fallthrough endpoint_pod_names namespaces ignore noendpoints",
    "forward": "max_concurrent",
    "cache": "disable success denial",
    "health": "lameduck",
    "hosts": "fallthrough ttl",
    "rewrite": "name answer",
    "transfer": "to",
}
PLUGIN_FLAGS = {
    "loadbalance": "balanced",
    "errors": "errors",
    "log": "logged",
    "loop": "loops",
    "reload": "reloads",
    "any": "any",
    "autopath": "autopath",
}


class CorefileError(ValueError):
    """The Corefile would prevent CoreDNS from starting. The message is CoreDNS's own."""


class RewriteRule(NamedTuple):
    """A rule that rewrites query names. `kind` is exact, suffix, prefix, substring or regex."""

    kind: str
    old: str
    new: str

    def apply(self, name: str) -> str:
        """Return the rewritten name, or the original name if the rule does not match."""
        lowered = name.lower()
        if self.kind == "exact" and lowered == self.old:
            return self.new
        if self.kind == "suffix" and lowered.endswith(self.old):
            return name[: len(name) - len(self.old)] + self.new
        if self.kind == "prefix" and lowered.startswith(self.old):
            return self.new + name[len(self.old) :]
        if self.kind == "substring":
            return to_fqdn(lowered.replace(self.old, self.new))
        if self.kind == "regex" and (matched := compile_regexp(self.old).search(lowered)):
            groups = ["", *matched.groups]
            return to_fqdn(
                re.sub(r"\{(\d+)\}", lambda at: _get_capture_group(groups, at[1]), self.new)
            )
        return name


def _get_capture_group(groups: list[str], number: str) -> str:
    """Return the text of a capture group, or an empty string if there is no such group."""
    return groups[int(number)] if int(number) < len(groups) else ""


class ServerBlock(NamedTuple):
    """A server block: its zones and the settings of its plugins."""

    zones: tuple[str, ...]
    kubernetes: KubernetesPluginOptions | None = None
    forward: tuple[str, ...] = ()
    cache_seconds: int = 0
    # Zones for which positive and negative responses, respectively, are not cached.
    uncached: tuple[str, ...] = ()
    undenied: tuple[str, ...] = ()
    cache_zones: tuple[str, ...] = (".",)
    # The longest and the shortest time for which positive and negative responses are cached.
    success_ttls: tuple[int, int] = (CACHE_SECONDS, MIN_TTL_SECONDS)
    denial_ttls: tuple[int, int] = (CACHE_SECONDS, MIN_TTL_SECONDS)
    hosts: tuple[tuple[str, str], ...] = ()
    hosts_used: bool = False
    hosts_fallthrough: bool = False
    hosts_ttl: int = HOSTS_TTL
    rewrites: tuple[RewriteRule, ...] = ()
    balanced: bool = False
    errors: bool = False
    logged: bool = False
    loops: bool = False
    reloads: bool = False
    any: bool = False
    autopath: bool = False
    templates: tuple[templates.Template, ...] = ()
    # The addresses that may request a zone transfer, or `*` for all.
    transfers: tuple[str, ...] = ()
    # The maximum number of concurrent upstream queries, or 0 for no limit.
    max_concurrent: int = 0
    # How long the server keeps responding after it is asked to shut down.
    lameduck_seconds: float = 0.0
    # The HTTP plugins that can be reached from outside of the pod, with their ports.
    http_ports: tuple[tuple[str, int], ...] = ()
    # The text of each directive, by plugin.
    directives: tuple[tuple[str, str], ...] = ()
    # The plugins and settings that have no effect.
    ignored: tuple[str, ...] = ()

    def rewrite_name(self, name: str) -> str:
        """Apply the first rewrite rule that matches the name."""
        for rule in self.rewrites:
            changed = rule.apply(name)
            if changed != name:
                return changed
        return name


class Directive(NamedTuple):
    """A directive, with its arguments and the lines of its nested block."""

    number: int
    words: tuple[str, ...]
    inner: tuple[tuple[str, ...], ...] = ()


@lru_cache(maxsize=16)
def parse(text: str) -> tuple[ServerBlock, ...]:
    """Parse a Corefile into server blocks. Raises CorefileError if it is invalid."""
    tokens = _tokenize(text)
    blocks: list[ServerBlock] = []
    position = 0
    while position < len(tokens):
        number, words = tokens[position]
        if words[0] == "import":
            blocks.append(ServerBlock((), ignored=(f"`{' '.join(words)}`",)))
            position += 1
            continue
        if words[-1] != "{":
            raise CorefileError(f"{PATH}:{number} - Error during parsing: Expected '{{'")
        position, lines = _parse_block(tokens, position + 1)
        zones = tuple(_parse_zone(word.rstrip(",")) for word in words[:-1])
        block = _build_block(zones, lines)
        ports = [f"the port of {word}" for word in words if re.search(r":(?!53\b)\d+", word)]
        ignored = [setting for line in lines for setting in _find_ignored(line)]
        directives = tuple((line.words[0], _format_directive(line)) for line in lines)
        blocks.append(block._replace(ignored=(*ports, *ignored), directives=directives))
    return tuple(blocks)


def compare(text: str | None, path: str) -> list[Difference]:
    """Compare a Corefile with the default one. A setting is a plugin, after its zone if any."""
    if text == DEFAULT_COREFILE:
        return []
    if text is None:
        return [Difference(NAME, ALL_NODES, path, CONTENTS, "valid", None)]
    try:
        blocks = parse(text)
    except CorefileError as error:
        return [Difference(NAME, ALL_NODES, path, CONTENTS, "valid", "invalid", error=str(error))]
    old, new = _list_plugins(parse(DEFAULT_COREFILE)), _list_plugins(blocks)
    return compare_settings(NAME, ALL_NODES, path, old, new, old | new) + [
        Difference(NAME, ALL_NODES, path, setting, None, "set", is_simulated=False)
        for block in blocks
        for setting in block.ignored
    ]


def _list_plugins(blocks: tuple[ServerBlock, ...]) -> dict[str, str]:
    plugins: dict[str, list[str]] = {}
    for block in blocks:
        zones = () if "." in block.zones else block.zones
        for plugin, text in block.directives:
            if plugin not in IGNORED_PLUGINS:
                plugins.setdefault(" ".join((*zones, plugin)), []).append(text)
    return {name: "; ".join(texts) for name, texts in plugins.items()}


def _format_directive(line: Directive) -> str:
    inner = "; ".join(sorted(map(" ".join, line.inner)))
    return " ".join(line.words) + (f" {{ {inner} }}" if inner else "")


def _parse_http_port(line: Directive) -> tuple[tuple[str, int], ...]:
    """Return an HTTP plugin and its port, unless it listens only on the loopback interface."""
    plugin, *words = line.words
    default = "localhost" if plugin == "prometheus" else ""
    address = words[0] if words else f"{default}:{HTTP_PLUGINS[plugin]}"
    host, colon, port = address.rpartition(":")
    if not (colon and re.fullmatch("[0-9]{1,5}", port)):
        raise CorefileError(f"plugin/{plugin}: address {address}: missing port in address")
    return () if host in ("localhost", "127.0.0.1") else ((plugin, int(port)),)


def _parse_ttl(line: Directive, args: list[str]) -> int:
    if not re.fullmatch("[0-9]{1,5}", " ".join(args)):
        raise _make_parse_error(line, "ttl needs a number of seconds")
    return int(args[0])


def find_block(blocks: tuple[ServerBlock, ...], name: str) -> ServerBlock | None:
    """Return the block with the longest zone that contains the given lowercase name."""
    best: tuple[int, ServerBlock] | None = None
    for block in blocks:
        for zone in block.zones:
            inside = zone == "." or name == zone or name.endswith("." + zone)
            if inside and (best is None or len(zone) > best[0]):
                best = (len(zone), block)
    return best[1] if best else None


def _tokenize(text: str) -> list[tuple[int, list[str]]]:
    """Split the text into numbered lines of tokens. A brace always ends a line."""
    out: list[tuple[int, list[str]]] = []
    for number, raw in enumerate(text.splitlines(), 1):
        words: list[str] = []
        for quoted, unquoted in re.findall(r'"([^"]*)"|(\S+)', raw):
            word = unquoted or quoted
            if unquoted.startswith("#"):
                break
            if word == "}" and words:
                out.append((number, words))
                words = []
            words.append(word)
            if word in ("{", "}"):
                out.append((number, words))
                words = []
        if words:
            out.append((number, words))
    return out


def _parse_block(tokens: list[tuple[int, list[str]]], position: int) -> tuple[int, list[Directive]]:
    """Read directives up to the closing brace, and return the next position along with them."""
    lines: list[Directive] = []
    while position < len(tokens):
        number, words = tokens[position]
        position += 1
        if words == ["}"]:
            return position, lines
        if words[-1] != "{":
            lines.append(Directive(number, tuple(words)))
            continue
        inner: list[tuple[str, ...]] = []
        while position < len(tokens) and tokens[position][1] != ["}"]:
            inner.append(tuple(tokens[position][1]))
            position += 1
        position += 1
        lines.append(Directive(number, tuple(words[:-1]), tuple(inner)))
    raise CorefileError(f"{PATH}:{len(tokens)} - Error during parsing: Unexpected EOF")


def _parse_zone(word: str) -> str:
    """Convert a block's key, such as `example.org:53` or `dns://.:53`, to an absolute zone."""
    word = word.partition("://")[2] or word
    name, colon, port = word.rpartition(":")
    return to_fqdn((name if colon and port.isdigit() else word).lower() or ".")


def _build_block(zones: tuple[str, ...], lines: list[Directive]) -> ServerBlock:
    block = ServerBlock(zones)
    for line in lines:
        plugin, *words = line.words or ("{",)
        if plugin in HTTP_PLUGINS:
            block = block._replace(http_ports=block.http_ports + _parse_http_port(line))
        if plugin == "kubernetes":
            block = block._replace(kubernetes=_parse_kubernetes_plugin(line, zones))
        elif plugin == "forward":
            if len(words) < 2:
                raise _make_parse_error(
                    line, "Wrong argument count or unexpected line ending after 'forward'"
                )
            max_concurrent = next(
                (
                    int(inner[1])
                    for inner in line.inner
                    if inner[0] == "max_concurrent" and inner[1:][:1] and inner[1].isdigit()
                ),
                0,
            )
            block = block._replace(forward=tuple(words[1:]), max_concurrent=max_concurrent)
        elif plugin == "cache":
            seconds = int(words[0]) if words and words[0].isdigit() else CACHE_SECONDS
            block = block._replace(
                cache_seconds=seconds,
                cache_zones=tuple(to_fqdn(w.lower()) for w in words if not w.isdigit()) or (".",),
                success_ttls=_parse_cache_ttls(line, "success", seconds),
                denial_ttls=_parse_cache_ttls(line, "denial", seconds),
                uncached=_parse_disabled_zones(line, "success", zones),
                undenied=_parse_disabled_zones(line, "denial", zones),
            )
        elif plugin == "hosts":
            block = _parse_hosts_plugin(block, line)
        elif plugin == "rewrite":
            block = block._replace(rewrites=(*block.rewrites, *_parse_rewrite_rule(line)))
        elif plugin in PLUGIN_FLAGS:
            block = block._replace(**{PLUGIN_FLAGS[plugin]: True})  # type: ignore[arg-type]
        elif plugin == "template":
            try:
                template = templates.parse_template(tuple(words), line.inner, zones)
            except templates.TemplateError as mistake:
                raise _make_parse_error(line, f"plugin/template: {mistake}") from mistake
            block = block._replace(templates=(*block.templates, template))
        elif plugin == "transfer":
            named = [word for inner in line.inner if inner[0] == "to" for word in inner[1:]]
            block = block._replace(transfers=tuple(named))
        elif plugin == "health":
            ends = [inner[1] for inner in line.inner if inner[0] == "lameduck" and inner[1:]]
            block = block._replace(lameduck_seconds=_parse_duration(ends[0]) if ends else 0.0)
        elif plugin not in IGNORED_PLUGINS and plugin not in HTTP_PLUGINS:
            raise _make_parse_error(line, f"Unknown directive '{plugin}'")
    return block


def _find_ignored(line: Directive) -> Iterator[str]:
    """Yield the parts of a directive that have no effect."""
    plugin, *words = line.words
    if plugin in IGNORED_PLUGINS or (plugin == "rewrite" and not _parse_rewrite_rule(line)):
        yield f"`{' '.join(line.words)}`"
        return
    unused = {
        "hosts": words,
        "log": words,
        "errors": words,
        "loop": words,
        "loadbalance": [word for word in words if word != "round_robin"],
        "reload": words,
        "forward": words[:1],
    }
    yield from (
        f"the argument {word} of {plugin}" for word in unused.get(plugin, ()) if word != "."
    )
    for name, *_ in line.inner if plugin != "template" else ():
        if name not in SIMULATED_SETTINGS.get(plugin, "").split() and not is_address(name):
            yield f"the setting {name} of {plugin}"


def _parse_duration(text: str) -> float:
    """Convert a duration such as `5s` or `500ms` to seconds."""
    matched = re.fullmatch(r"(\d+(?:\.\d+)?)(ms|s|m|h)", text)
    factors = {"ms": 0.001, "s": 1.0, "m": 60.0, "h": 3600.0}
    return float(matched[1]) * factors[matched[2]] if matched else 0.0


def _parse_cache_ttls(line: Directive, what: str, seconds: int) -> tuple[int, int]:
    """Return the two times in `success|denial CAPACITY [TTL] [MINTTL]`."""
    ttls = [seconds, MIN_TTL_SECONDS]
    for name, *args in line.inner:
        if name == what:
            if not re.fullmatch(r"[0-9]{1,9}( [1-9][0-9]{0,8}( [0-9]{1,9})?)?", " ".join(args)):
                usage = "a capacity, and optionally a positive TTL and a minimum TTL"
                raise _make_parse_error(line, f"plugin/cache: {what} takes {usage}")
            ttls[: len(args) - 1] = map(int, args[1:])
    return ttls[0], ttls[1]


def _parse_disabled_zones(line: Directive, what: str, zones: tuple[str, ...]) -> tuple[str, ...]:
    """Return the zones in `disable success|denial [ZONES…]`, which default to the block's zones."""
    out: list[str] = []
    for inner in line.inner:
        if inner[:2] == ("disable", what):
            out += [to_fqdn(zone.lower()) for zone in inner[2:]] or zones
    return tuple(out)


def _make_parse_error(line: Directive, what: str) -> CorefileError:
    return CorefileError(f"{PATH}:{line.number} - Error during parsing: {what}")


def _parse_kubernetes_plugin(line: Directive, zones: tuple[str, ...]) -> KubernetesPluginOptions:
    named = tuple(to_fqdn(word.lower()) for word in line.words[1:]) or zones
    forward = [zone for zone in named if not zone.endswith(".arpa.")]
    reverse = tuple(zone for zone in named if zone.endswith(".arpa."))
    options = KubernetesPluginOptions(
        forward[0] if forward else "cluster.local.", reverse, 5, "disabled", False, ()
    )
    for word, *args in line.inner:
        if word == "pods":
            if args[:1] not in (["disabled"], ["insecure"], ["verified"]):
                mode = args[0] if args else ""
                raise _make_parse_error(
                    line,
                    f"wrong value for pods: {mode},  must be one of: disabled, verified, insecure",
                )
            options = options._replace(pods=args[0])
        elif word == "ttl":
            options = options._replace(ttl=_parse_ttl(line, args))
        elif word == "fallthrough":
            through = tuple(to_fqdn(zone) for zone in args) or named
            options = options._replace(fallthrough=through)
        elif word == "endpoint_pod_names":
            options = options._replace(endpoint_pod_names=True)
        elif word == "namespaces":
            options = options._replace(namespaces=tuple(args))
        elif word == "ignore" and args == ["empty_service"]:
            options = options._replace(ignore_empty_service=True)
        elif word == "noendpoints":
            options = options._replace(endpoints=False)
        elif word not in KUBERNETES_SETTINGS:
            raise _make_parse_error(line, f"unknown property '{word}'")
    return options


KUBERNETES_SETTINGS = (
    "endpoint",
    "tls",
    "kubeconfig",
    "namespaces",
    "labels",
    "noendpoints",
    "ignore",
    "upstream",
    "transfer",
    "namespace_labels",
    "apiserver_qps",
    "apiserver_burst",
    "startup_timeout",
)


def _parse_hosts_plugin(block: ServerBlock, line: Directive) -> ServerBlock:
    entries: list[tuple[str, str]] = []
    block = block._replace(hosts_used=True)
    for word, *args in line.inner:
        if word == "fallthrough":
            block = block._replace(hosts_fallthrough=True)
        elif word == "ttl":
            block = block._replace(hosts_ttl=_parse_ttl(line, args))
        elif is_address(word):
            entries += [(to_fqdn(name.lower()), word) for name in args]
    return block._replace(hosts=tuple(entries))


def _parse_rewrite_rule(line: Directive) -> tuple[RewriteRule, ...]:
    """Parse `rewrite [stop|continue] name [KIND] OLD NEW [answer …]`. Other forms are ignored."""
    words = [word for word in line.words[1:] if word not in ("stop", "continue")]
    if line.inner and not words:
        words = [word for inner in line.inner if inner[0] == "name" for word in inner]
    if words[:1] != ["name"]:
        return ()
    words = words[1:]
    kind = words.pop(0) if words and words[0] in REWRITE_KINDS else "exact"
    if len(words) < 2:
        raise _make_parse_error(line, "rule type name requires at least 2 arguments")
    if kind == "regex":
        try:
            compile_regexp(words[0])
        except RegexpError as error:
            raise _make_parse_error(
                line, f"invalid regex pattern in a name rule: {words[0]}"
            ) from error
        return (RewriteRule(kind, words[0], words[1]),)
    old, new = words[0].lower(), words[1]
    if kind in ("prefix", "substring"):
        return (RewriteRule(kind, old, new),)
    return (RewriteRule(kind, to_fqdn(old), to_fqdn(new)),)


REWRITE_KINDS = ("exact", "prefix", "suffix", "substring", "regex")
