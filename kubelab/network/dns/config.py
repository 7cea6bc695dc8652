"""Turn a Corefile into server blocks of plugins, and compare it with kubeadm's.

Within a block, plugins run in the order of `PLUGINS`, regardless of their order in the file.

Upstream: plugin.cfg and core/dnsserver/register.go in CoreDNS, and executeDirectives in Caddy.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from functools import lru_cache
from itertools import groupby
from typing import NamedTuple, TypeVar
from zlib import crc32

from kubelab.network.dns.chain import Plugin, Routes, ServerBlock
from kubelab.network.dns.controller import Controller
from kubelab.network.dns.corefile import (
    BUILT_IN_COREFILE,
    BUILT_IN_FILE,
    DEFAULT_COREFILE,
    NAME,
    PATH,
    CorefileError,
    Files,
    ParsedBlock,
    Parser,
    Token,
)
from kubelab.network.dns.names import DNS_PORT, parse_zones, split_zone_key
from kubelab.network.dns.plugins import (
    any_type,
    autopath,
    cache,
    errors,
    file,
    forward,
    health,
    hosts,
    kubernetes,
    loadbalance,
    log,
    loop,
    prometheus,
    ready,
    reload,
    rewrite,
    template,
    transfer,
    unsimulated,
)
from kubelab.sim.records.differences import (
    ALL_NODES,
    CONTENTS,
    LOOPING,
    Difference,
    compare_settings,
)
from kubelab.sim.tree import freeze

PLUGINS = (
    "root", "metadata", "geoip", "cancel", "tls", "quic", "grpc_server", "https", "https3",
    "timeouts", "multisocket", "reload", "nsid", "bufsize", "bind", "debug", "trace", "ready",
    "health", "pprof", "prometheus", "errors", "log", "dnstap", "local", "dns64", "any", "chaos",
    "loadbalance", "tsig", "cache", "rewrite", "acl", "header", "dnssec", "autopath", "minimal",
    "template", "transfer", "hosts", "route53", "azure", "clouddns", "k8s_external", "kubernetes",
    "file", "auto", "secondary", "etcd", "loop", "forward", "grpc", "erratic", "whoami", "on",
    "sign", "view", "nomad",
)  # fmt: skip
# The plugins that are simulated.
SETUPS: dict[str, Callable[[Controller], Iterable[Plugin]]] = {
    "any": any_type.setup, "autopath": autopath.setup, "cache": cache.setup,
    "errors": errors.setup, "file": file.setup, "forward": forward.setup, "health": health.setup,
    "hosts": hosts.setup, "kubernetes": kubernetes.setup, "loadbalance": loadbalance.setup,
    "log": log.setup, "loop": loop.setup, "prometheus": prometheus.setup, "ready": ready.setup,
    "reload": reload.setup, "rewrite": rewrite.setup, "template": template.setup,
    "transfer": transfer.setup,
}  # fmt: skip
# These plugins let several blocks share a zone, each for other clients or addresses.
SHARING_PLUGINS = ("view", "bind")

Kind = TypeVar("Kind", bound=Plugin)


class Config(NamedTuple):
    """A Corefile that CoreDNS accepts."""

    text: str
    path: str
    parsed: tuple[ParsedBlock, ...]
    routes: Routes
    # The plugins of all blocks, including those that see no queries.
    plugins: tuple[Plugin, ...]
    # The lines that CoreDNS logs while it loads the file, and what is not simulated.
    warnings: tuple[str, ...]
    ignored: tuple[str, ...]
    # For the trace: the CRC-32 of the text, and whether CoreDNS reloads it.
    stamp: Sequence[object]

    def list_plugins(self, kind: type[Kind]) -> list[Kind]:
        return [one for one in self.plugins if isinstance(one, kind)]

    @property
    def reload_seconds(self) -> float:
        """How often CoreDNS reads the file again, or 0 if it never does."""
        return next((one.seconds for one in reversed(self.list_plugins(reload.Reload))), 0.0)


def load(text: str, path: str = PATH, files: Files | None = None) -> Config:
    """Read a Corefile, and set up its plugins. Raises CorefileError."""
    return _Loader(text, path, files or Files()).load()


def find_error(text: str, path: str = PATH, files: Files | None = None) -> str:
    """Return the error with which CoreDNS would not start, and its line, or an empty string."""
    try:
        load(text, path, files)
    except CorefileError as error:
        return error.describe()
    return ""


class _Loader:
    def __init__(self, text: str, path: str, files: Files) -> None:
        self.text, self.path, self.files = text, path, files
        parser = Parser(text, path, files, PLUGINS)
        self.parsed = (
            parser.parse() or Parser(BUILT_IN_COREFILE, path, files, PLUGINS, BUILT_IN_FILE).parse()
        )
        self.warnings = parser.warnings
        self.ignored: list[str] = []
        self.keys = [self._read_keys(block) for block in self.parsed]
        self.directives = [
            sorted(block.directives, key=lambda tokens: PLUGINS.index(tokens[0].text))
            for block in self.parsed
        ]
        self.plugins: list[list[Plugin]] = [[] for _ in self.parsed]
        self.ignored_directives: list[list[int]] = [[] for _ in self.parsed]

    def load(self) -> Config:
        # The order decides which of several mistakes is reported.
        used = {tokens[0].text for directives in self.directives for tokens in directives}
        for name in filter(used.__contains__, PLUGINS):
            for number in range(len(self.parsed)):
                self._set_up(name, number)
        numbers = range(len(self.parsed))
        blocks = tuple(map(self._build_block, numbers))
        routes = Routes(blocks, self._route(blocks), _share(tuple(map(self._record, numbers))))
        plugins = tuple(plugin for block in self.plugins for plugin in block)
        notices = tuple(self.warnings), tuple(dict.fromkeys(self.ignored))
        stamp = crc32(self.text.encode(errors="replace")), "reload" in used
        return Config(self.text, self.path, self.parsed, routes, plugins, *notices, _share(stamp))

    def _read_keys(self, block: ParsedBlock) -> list[tuple[str, str, int]]:
        """Return the transport, the zone and the port for each of a block's zones."""
        keys = []
        for word, line in block.keys:
            transport, _, port = split_zone_key(word)
            if not (zones := parse_zones(word)):
                problem = f"zone is not a valid domain name: {word}"
                if word.endswith(":"):
                    problem = f'expecting data after last colon: "{word}"'
                raise CorefileError(f"error inspecting server blocks: {problem}", line, self.path)
            if port is not None and not 0 <= port <= 65535:
                raise CorefileError(f"address {port}: invalid port", line, self.path)
            if transport != "dns":
                self.ignored.append(f"the transport of {word}")
            keys += [(transport, zone, DNS_PORT if port is None else port) for zone in zones]
        return keys

    def _get_zones(self, number: int) -> tuple[str, ...]:
        return tuple(dict.fromkeys(zone.lower() for _, zone, _ in self.keys[number]))

    def _set_up(self, name: str, number: int) -> None:
        own = {at: one for at, one in enumerate(self.directives[number]) if one[0].text == name}
        if not own:
            return
        controller = Controller(own, self._get_zones(number), self.path, self.files)
        if name in SETUPS:
            self.plugins[number] += SETUPS[name](controller)
        else:
            unsimulated.check(controller)
            for index in own:
                controller.ignore_directive(index)
        self.warnings += controller.warnings
        self.ignored += controller.ignored
        self.ignored_directives[number] += controller.ignored_directives

    def _build_block(self, number: int) -> ServerBlock:
        handlers = (one for one in self.plugins[number] if type(one).serve is not Plugin.serve)
        names = tuple(tokens[0].text for tokens in self.directives[number])
        return ServerBlock(self._get_zones(number), self.keys[number][0][2], tuple(handlers), names)

    def _route(self, blocks: tuple[ServerBlock, ...]) -> dict[int, dict[str, int]]:
        ports: dict[int, dict[str, int]] = {}
        shares = [any(name in block.names for name in SHARING_PLUGINS) for block in blocks]
        for number in sorted(range(len(blocks)), key=shares.__getitem__):
            for transport, zone, port in self.keys[number]:
                if transport != "dns":
                    continue
                if zone in ports.setdefault(port, {}) and not shares[number]:
                    problem = f"cannot serve dns://{zone}:{port} - it is already defined"
                    raise CorefileError(problem, self.parsed[number].keys[0].line, self.path)
                ports[port].setdefault(zone, number)
        return ports

    def _record(self, number: int) -> tuple[object, ...]:
        """Describe a block in the form that `read_trail` reads."""
        zones, rows = self._get_zones(number), []
        defaults = _list_directives(_parse_default()).values() if zones == (".",) else ()
        for index, tokens in enumerate(self.directives[number]):
            first, *settings = dict.fromkeys(tuple(one.line) for one in tokens if one.text != "}")
            is_simulated = index not in self.ignored_directives[number]
            is_default = _format_directive(tokens) in defaults
            rows.append((tokens[0].text, first, tuple(settings), is_default, is_simulated))
        return zones, tuple(self.parsed[number].keys[0].line), tuple(rows)


@lru_cache(maxsize=8)
def _share(record: tuple[object, ...]) -> Sequence[object]:
    """Freeze a record once, so that all events of all replicas share it in the trace."""
    frozen: Sequence[object] = freeze(record)
    return frozen


@lru_cache(maxsize=1)
def _parse_default() -> tuple[ParsedBlock, ...]:
    return Parser(DEFAULT_COREFILE, PATH, Files(), PLUGINS).parse()


def _format_directive(tokens: tuple[Token, ...]) -> str:
    words = (one for one in tokens if one.text not in ("{", "}"))
    lines = groupby(words, key=lambda one: one.line)
    first, *settings = (" ".join(one.text for one in line) for _, line in lines)
    return f"{first} {{ {'; '.join(sorted(settings))} }}" if settings else first


def _list_directives(blocks: tuple[ParsedBlock, ...]) -> dict[str, str]:
    texts: dict[str, list[str]] = {}
    for block in blocks:
        keys = [key.text for key in block.keys]
        zones = [zone for key in keys for zone in parse_zones(key)]
        for tokens in block.directives:
            if (plugin := tokens[0].text) in SETUPS:
                name = " ".join((*(() if "." in zones else zones), plugin))
                texts.setdefault(name, []).append(_format_directive(tokens))
    return {name: "; ".join(directives) for name, directives in texts.items()}


def compare(config: Config) -> list[Difference]:
    """Compare a Corefile with the default one. A setting is a plugin, after its zone if any."""
    if config.text == DEFAULT_COREFILE:
        return []
    old, new = _list_directives(_parse_default()), _list_directives(config.parsed)
    if DNS_PORT not in config.routes.ports:
        old["port"], new["port"] = str(DNS_PORT), ", ".join(map(str, config.routes.ports))
    changes = compare_settings(NAME, ALL_NODES, config.path, old, new, old | new)
    return [one._replace(line=_find_skipped_line(config, one)) for one in changes] + [
        Difference(NAME, ALL_NODES, config.path, setting, None, "set", is_simulated=False)
        for setting in config.ignored
    ]


def _find_skipped_line(config: Config, change: Difference) -> int:
    """Return the line of the first entry that a changed hosts plugin skips, or 0."""
    skipped = (entry for one in config.list_plugins(hosts.Hosts) for entry in one.skipped)
    own = (one for one in skipped if " ".join(one.words) in (change.actual or ""))
    return next((one.line for one in own), 0) if change.setting.endswith("hosts") else 0


def report_loop(error: str, line: int, path: str) -> Difference:
    """Return what the cluster records when CoreDNS has detected a forwarding loop."""
    return Difference(NAME, ALL_NODES, path, CONTENTS, "valid", LOOPING, error=error, line=line)


def keep_loop(known: Sequence[Difference], config: Config) -> list[Difference]:
    """Return a Corefile's differences, with the loop that an earlier server has found in it.

    Otherwise, the cause of a crash loop would be unknown for a few seconds after each restart.
    """
    differences = compare(config)
    earlier = [one._replace(event=0) for one in known if one.file == config.path]
    is_same = [one for one in earlier if one.actual != LOOPING] == differences
    return earlier if is_same else differences


def report_rejection(error: CorefileError, path: str) -> Difference:
    """Return what the cluster records when CoreDNS has rejected a Corefile."""
    return Difference(NAME, ALL_NODES, path, CONTENTS, "valid", "invalid", error=error.describe())
