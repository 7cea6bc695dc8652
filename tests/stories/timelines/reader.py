"""Build a timeline of a cluster's changes from the history in etcd.

Each row has the number of seconds since `mark`, the object, and what changed: a condition as
`Type=Status Reason: message`, a status field as `field=value`, an Event as `! Reason: message`, or
one of `made`, `leaving` and `gone`. Random parts of names are replaced with asterisks, so that the
result is the same for every seed.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from datetime import timedelta
from fnmatch import fnmatch
from textwrap import dedent
from typing import Any

from kubelab import Cluster
from kubelab.api.objects import Arr, Obj, get, name_of
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.sim.kernel import SECOND

SUFFIX = re.compile(r"-([a-z0-9]{8,10}-)?[bcdfghjklmnpqrstvwxz2456789]{5}(?![\w-])")
HASH = re.compile(r"-[0-9a-f]{8,10}(?![\w-])")
# Read at least this often, because etcd compacts its history after a few minutes.
CHUNK_SECONDS = 200.0
# Status fields to omit: derived values, timestamps and IP addresses.
QUIET = re.compile(r"observedGeneration|fullyLabeled|collision|Revision|Time$|IP$|qosClass|Version")


class Timeline:
    """Runs a cluster and records rows that match by object (`job/*`) or text (`pod/* leaving`)."""

    def __init__(self, cluster: Cluster, *about: str) -> None:
        self.cluster = cluster
        self.about = about
        # Each entry holds the second, the object, whether the row is an Event, and its text.
        self.rows: list[tuple[int, str, bool, str]] = []
        self.facts: dict[str, dict[str, str]] = {}
        self.seen = 0
        self.start = cluster.now
        self.mark()

    def mark(self) -> None:
        """Advance to the next whole second, restart the count there and discard earlier rows."""
        since = self.cluster.world.now - self.cluster.world.epoch
        self.cluster.run((-since % SECOND) / SECOND)
        self._read()
        self.start = self.cluster.now
        self.rows = []

    def run(self, seconds: float) -> str:
        """Advance the simulation and return the rows since `mark`, without duplicates.

        Rows in the same second are sorted by object, with state changes before Events, so that
        tests do not depend on millisecond differences.
        """
        end = self.cluster.world.now + round(seconds * SECOND)
        while (left := end - self.cluster.world.now) > 0:
            self.cluster.run(min(left / SECOND, CHUNK_SECONDS), quick=True)
            self._read()
        rows = sorted(self.rows, key=lambda row: row[:3])
        return "\n".join(dict.fromkeys(text for *_, text in rows))

    def _read(self) -> None:
        """Record all writes since the previous call."""
        member: Any = self.cluster.world.components["etcd-1"]
        first, self.seen = self.seen, len(member.written)
        for number in range(first, self.seen):
            revision, event_id = member.written[number]
            if revision < member.store.compacted:
                continue
            moment = self.cluster.trace[event_id - 1].time
            for kv in member.store.get_changes_at(revision):
                self._changed(moment, kv.key.decode(), etcd_keys.decode(kv) if kv.version else None)

    def _changed(self, moment: Any, key: str, obj: Obj | None) -> None:
        if obj is None:
            if key in self.facts:
                self._row(moment, self.facts.pop(key)["name"], "gone")
        elif obj.get("kind") == "Event":
            about, count = obj["involvedObject"], obj.get("count") or 1
            name = f"{about['kind'].lower()}/{about.get('name', '')}"
            times = f" x{count}" if count > 1 else ""
            self._row(moment, name, f"! {obj['reason']}: {obj['message']}{times}")
        else:
            self._compare(moment, key, obj)

    def _compare(self, moment: Any, key: str, obj: Obj) -> None:
        name, new = f"{obj['kind'].lower()}/{name_of(obj)}", dict(facts(obj))
        old = self.facts.get(key)
        self.facts[key] = {**new, "name": name}
        if old is None:
            self._row(moment, name, "made")
            old = {"name": name}
        texts = [text for fact, text in new.items() if old.get(fact) != text]
        texts += [f"{fact}=0" for fact in old if fact not in new and fact != "name"]
        numbers = [text for text in texts if "=" in text and " " not in text]
        if numbers:
            self._row(moment, name, " ".join(numbers))
        for text in texts:
            if text not in numbers:
                self._row(moment, name, text)

    def _row(self, moment: Any, name: str, text: str) -> None:
        """Record a row if its object or its text matches one of the patterns."""
        if moment < self.start:
            return
        row = f"{mask(name)} {mask(text)}".rstrip()
        if any(fnmatch(name, pattern) or fnmatch(row, pattern) for pattern in self.about):
            second = (moment - self.start) // timedelta(seconds=1)
            self.rows.append((second, mask(name), text.startswith("!"), f"{second} {row}"))


def facts(obj: Obj) -> Iterator[tuple[str, str]]:
    """Yield a key and a description for each condition and scalar status field of an object."""
    if obj["metadata"].get("deletionTimestamp"):
        yield "leaving", "leaving"
    for taint in get(obj, "spec", "taints", default=()):
        yield f"taint {taint['key']}:{taint['effect']}", f"taint {taint['key']}:{taint['effect']}"
    if get(obj, "spec", "replicas") is not None:
        yield "desired", f"desired={obj['spec']['replicas']}"
    for name, value in (obj.get("status") or {}).items():
        if name == "conditions":
            for item in value:
                text = f"{item['type']}={item['status']} {item.get('reason', '')}".strip()
                message = item.get("message", "")
                yield item["type"], f"{text}: {message}" if message else f"{text} "
        elif value and not QUIET.search(name) and not isinstance(value, (Arr, Obj)):
            yield name, f"{name}={value}"


def mask(text: str) -> str:
    """Replace random suffixes and hashes with asterisks."""
    return HASH.sub("-*", SUFFIX.sub("-*", text))


def table(text: str) -> str:
    """Remove the indentation and surrounding blank lines from a table written in a test."""
    return dedent(text).strip("\n")
