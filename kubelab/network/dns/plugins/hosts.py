"""The `hosts` plugin, which serves the names in its own block and in a hosts file.

An unknown name in its zones gets SERVFAIL unless `fallthrough` is set, whereas an unknown reverse
name is always passed on. The file is read again every five seconds by default. A line that does
not begin with an address is skipped without an error, so only a query's trail mentions it.

Upstream: plugin/hosts in CoreDNS.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass, replace
from functools import lru_cache
from typing import NamedTuple

from kubelab.network.addresses import format_address, is_address, parse_address
from kubelab.network.dns.chain import NO_FALLTHROUGH, Chain, Fallthrough, Place, Plugin
from kubelab.network.dns.controller import Controller, is_integer
from kubelab.network.dns.names import (
    PluginReply,
    extract_address_from_reverse,
    match_zone,
    normalize_name,
)
from kubelab.network.dns.trail import Failure, Outcome
from kubelab.network.dns.wire import Query
from kubelab.network.payloads import ResourceRecord

ORIGIN = "the hosts of the Corefile"


class Entry(NamedTuple):
    """The data of one record, and its line in the Corefile unless it is from the file."""

    type: str
    data: str
    place: Place | None


class SkippedEntry(NamedTuple):
    """A line in the plugin's block that does not begin with an address."""

    words: tuple[str, ...]
    place: Place
    # The number of the line, or 0 if it was imported.
    line: int


# The entries by name, and the PTR entries by address.
Table = Mapping[str, list[Entry]]


@dataclass(frozen=True)
class Hosts(Plugin):
    zones: tuple[str, ...]
    path: str
    # The file as it was when the Corefile was loaded.
    text: str
    inline: Table
    ttl: int = 3600
    fallthrough: Fallthrough = NO_FALLTHROUGH
    has_reverse: bool = True
    reload_seconds: float = 5
    skipped: tuple[SkippedEntry, ...] = ()

    def _find(self, key: str, text: str) -> list[Entry]:
        return [*_parse_file(text, self.zones).get(key, ()), *self.inline.get(key, ())]

    def takes_name(self, name: str) -> bool:
        is_passed = match_zone(self.fallthrough.zones, name) and not self._find(name, self.text)
        return bool(match_zone(self.zones, name)) and not is_passed

    def serve(self, chain: Chain, query: Query) -> PluginReply | None:
        name, is_reverse = query.name.lower(), query.type == "PTR"
        if not (self.has_reverse if is_reverse else match_zone(self.zones, name)):
            return None
        text = chain.poll_file(self.path, self.reload_seconds)
        key = extract_address_from_reverse(name) if is_reverse else name
        entries = self._find(key, self.text if text is None else text)
        if not entries:
            for words, place, _ in self.skipped:
                if name in (normalize_name(word).lower() for word in words):
                    chain.record(Outcome.SKIPPED, place, name=query.name, word=words[0])
            if is_reverse or self.fallthrough.passes(chain, query):
                return None
            return chain.fail(query, Failure.NOT_LISTED)
        typed = [one for one in entries if one.type == query.type]
        records = tuple(ResourceRecord(name, self.ttl, one.type, one.data) for one in typed)
        reply = PluginReply("NOERROR", records, origin=ORIGIN)
        return chain.answer(query, reply, (typed or entries)[0].place)


def _build_table(lines: Iterable[tuple[str, Place | None]], zones: tuple[str, ...]) -> Table:
    table: dict[str, list[Entry]] = {}
    for line, place in lines:
        address, *names = line.partition("#")[0].split() or [""]
        if not is_address(address := address.partition("%")[0]):
            continue
        address = format_address(*parse_address(address))
        for word in names:
            if (name := normalize_name(word).lower()) and match_zone(zones, name):
                type_ = "AAAA" if ":" in address else "A"
                table.setdefault(name, []).append(Entry(type_, address, place))
                table.setdefault(address, []).append(Entry("PTR", name, place))
    return table


@lru_cache(maxsize=16)
def _parse_file(text: str, zones: tuple[str, ...]) -> Table:
    return _build_table(((line, None) for line in text.splitlines()), zones)


def setup(c: Controller) -> Iterator[Plugin]:
    for place in c.iter_directives(once=True):
        words = c.read_arguments()
        # The first argument is always a file, even if it was meant as a zone.
        path = words[0] if words else "/etc/hosts"
        if (text := c.files.get_text(path)) is None and words:
            c.warn(f"File does not exist: {path}")
        hosts = Hosts(place, c.to_zones(words[1:]), path, text or "", {})
        lines: list[tuple[str, Place]] = []
        skipped = []
        for setting in c.iter_settings():
            if setting == "fallthrough":
                hosts = replace(hosts, fallthrough=Fallthrough(c.read_fallthrough(), c.place))
            elif setting == "no_reverse":
                hosts = replace(hosts, has_reverse=False)
            elif setting == "ttl":
                hosts = replace(hosts, ttl=_read_ttl(c))
            elif setting == "reload":
                hosts = replace(hosts, reload_seconds=_read_interval(c))
            elif hosts.fallthrough.zones:
                # Entries must come before `fallthrough`.
                raise c.make_property_error()
            else:
                entry = setting, *c.read_arguments()
                lines.append((" ".join(entry), c.place))
                if not is_address(setting.partition("%")[0]):
                    skipped.append(
                        SkippedEntry(entry, c.place, 0 if c.line.file else c.line.number)
                    )
        yield replace(hosts, inline=_build_table(lines, hosts.zones), skipped=tuple(skipped))


def _read_ttl(c: Controller) -> int:
    if not (words := c.read_arguments()):
        raise c.make_parse_error("ttl needs a time in second")
    if not is_integer(words[0]):
        raise c.make_parse_error("ttl needs a number of second")
    if not 0 < int(words[0]) <= 65535:
        raise c.make_parse_error("ttl provided is invalid")
    return int(words[0])


def _read_interval(c: Controller) -> float:
    if len(words := c.read_arguments()) != 1:
        raise c.make_parse_error("reload needs a duration (zero seconds to disable)")
    seconds = c.to_seconds(words[0], f"invalid duration for reload '{words[0]}': ")
    if seconds < 0:
        raise c.make_parse_error(f"invalid negative duration for reload '{words[0]}'")
    return seconds
