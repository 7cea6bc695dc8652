"""The stages of the key-value store lab, which run on a standalone etcd with one member."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from typing import Any, ClassVar

from kubelab.diy.cluster_trial import draw_steps
from kubelab.diy.embedding import require_methods
from kubelab.diy.hosting import Replacement
from kubelab.diy.lab import Lab
from kubelab.diy.labs.etcd import EtcdTrial, LabEtcd, StoreInstaller
from kubelab.diy.labs.store.host import COMPACTION, COMPARE_AND_SWAP, REVISIONS, WATCH, Store
from kubelab.diy.search import Stage, Step
from kubelab.etcd import EtcdCluster, records, status
from kubelab.etcd.mvcc import Store as Archive

# The first two keys exist at the start. The last two nearly match the prefix `/pods/`.
KEYS = ("/pods/web", "/nodes/node-1", "/pods/api", "/podtemplates/web", "/logs/pods/web")
WEB, NODE, API, TEMPLATE, LOG = KEYS
PREFIXES = ("/pods/", "/nodes/", "/")
# Long enough for a watch that starts in the past to catch up.
CATCH_UP_SECONDS = 0.2


@cache
def create_snapshot() -> bytes:
    etcd = EtcdCluster()
    for key in (NODE, WEB, NODE, API):
        etcd.put(key.encode(), b"v0")
    # The last write is a deletion, so the store's revision is greater than that of any record.
    etcd.call("delete_range", key=API.encode())
    return bytes(etcd.snapshot().blob)


class RevisionsTrial(EtcdTrial):
    """Sends requests to the store. Its host compares each answer with the archive's."""

    headings = ("What your store said", "What was true")
    topics: ClassVar[tuple[str, ...]] = (REVISIONS,)
    methods: ClassVar[tuple[str, ...]] = ()

    @classmethod
    def prepare(cls, program: type) -> EtcdCluster:
        require_methods(program, Store, cls.methods)
        etcd = LabEtcd(Replacement(StoreInstaller(), program), 1, create_snapshot())
        etcd.call("range", key=WEB.encode())
        etcd.run(0.01)
        return etcd

    def __init__(self, base: EtcdCluster) -> None:
        super().__init__(base)
        self.first_revision = self.archive.revision
        self.values = 0

    @property
    def archive(self) -> Archive:
        return status.find_freshest_member(self.cluster.world).store

    def _send(self, method: str, **fields: Any) -> None:
        """Send a request and let it finish. `check` then reports any finding."""
        self.cluster.call(method, **fields)
        self.cluster.run(0.01)

    def _build_put(self, key: str) -> records.RequestOp:
        self.values += 1
        put = records.PutRequest(key.encode(), f"v{self.values}".encode())
        return records.RequestOp(request_put=put)

    def _get_revision(self, key: str) -> int:
        record = self.archive.latest.get(key.encode())
        return record.mod_revision if record else 0

    def put(self, key: str) -> str:
        self._send("txn", success=(self._build_put(key),))
        return f"Set {key} to v{self.values}."

    def put_empty(self, key: str) -> str:
        self._send("put", key=key.encode(), value=b"")
        return f"Set {key} to the empty value b''."

    def move(self, source: str, target: str) -> str | None:
        if not self._get_revision(source):
            return None
        delete = records.RequestOp(request_delete_range=records.DeleteRangeRequest(source.encode()))
        self._send("txn", success=(delete, self._build_put(target)))
        return f"Delete {source} and set {target} to v{self.values}, in one commit."

    def delete(self, key: str) -> str | None:
        if not self._get_revision(key):
            return None
        self._send("delete_range", key=key.encode())
        return f"Delete {key}."

    def swap(self, *conditions: tuple[str, str]) -> str:
        """Write keys in one commit, expecting each to be `current`, `stale` or `absent`."""
        expected = {}
        for key, state in conditions:
            current = self._get_revision(key)
            expected[key] = {"current": current, "stale": max(current - 1, 1), "absent": 0}[state]
        compares = [records.Compare(k.encode(), "MOD", mod_revision=r) for k, r in expected.items()]
        self._send("txn", compare=tuple(compares), success=tuple(map(self._build_put, expected)))
        parts = [
            f"{key} if it " + (f"is at revision {revision}" if revision else "does not exist")
            for key, revision in expected.items()
        ]
        return f"Set {' and '.join(parts)}{', in one commit' if parts[1:] else ''}."

    def put_if_absent(self, key: str, other: str) -> str:
        """Write one key, with an expectation about another key that is not written."""
        compare = records.Compare(other.encode(), "MOD", mod_revision=0)
        self._send("txn", compare=(compare,), success=(self._build_put(key),))
        return f"Set {key} if {other} does not exist."

    def watch(self, prefix: str, back: int) -> str:
        """Open a watch that has seen everything except the last `back` revisions."""
        return self._open_watch(prefix, max(self.archive.revision - back, self.first_revision))

    def watch_from_before_load(self, prefix: str) -> str:
        return self._open_watch(prefix, self.first_revision - 1)

    def _open_watch(self, prefix: str, after: int) -> str:
        start = prefix.encode()
        self.cluster.watch(start, records.get_prefix_end(start), start_revision=after + 1)
        self.cluster.run(CATCH_UP_SECONDS)
        return f"Watch {prefix} for the changes after revision {after}."

    def compact(self, back: int) -> str | None:
        """Discard the history, except for the last `back` revisions."""
        revision = self.archive.revision - back
        if revision <= max(self.first_revision, self.archive.compacted - 1):
            return None
        self._send("compact", revision=revision + 1)
        return f"Compact the history up to and including revision {revision}."

    def finish(self) -> None:
        for key in KEYS:
            self._send("range", key=key.encode())
        for prefix in map(str.encode, PREFIXES):
            self._send("range", key=prefix, range_end=records.get_prefix_end(prefix))
        self.check()


class SwapTrial(RevisionsTrial):
    topics: ClassVar[tuple[str, ...]] = (REVISIONS, COMPARE_AND_SWAP)


class WatchTrial(RevisionsTrial):
    topics: ClassVar[tuple[str, ...]] = (REVISIONS, COMPARE_AND_SWAP, WATCH)
    methods: ClassVar[tuple[str, ...]] = ("changes",)


class CompactionTrial(RevisionsTrial):
    topics = (REVISIONS, COMPARE_AND_SWAP, WATCH, COMPACTION)
    methods = ("changes", "compact")


def put(key: str) -> Step:
    return Step("put", key)


WRITES: Sequence[Step] = [*map(put, KEYS), *(Step("delete", key) for key in (WEB, NODE, API))]
STATES = ("current", "stale", "absent")
SWAPS = [
    *(Step("swap", (key, state)) for key in (WEB, API) for state in STATES),
    *(Step("swap", (WEB, "current"), (NODE, state)) for state in STATES),
]
WATCHES = [Step("watch", prefix, back) for prefix in PREFIXES[:2] for back in (0, 1, 2, 4)]
COMPACTIONS = [Step("compact", back) for back in (1, 2)] * 3

LAB = Lab(
    name="store",
    title="key-value store",
    base=Store,
    methods=("load", "get", "list", "commit"),
    installer=StoreInstaller(),
    stages=(
        Stage(
            "Give every write a revision",
            RevisionsTrial,
            lambda rng: draw_steps(rng, WRITES),
            examples=[
                [*map(put, KEYS)],
                [put(WEB), Step("delete", WEB), put(WEB)],
                [Step("move", WEB, API)],
                [Step("put_empty", WEB)],
            ],
            hint="The whole store shares one counter, which starts at the revision that load "
            "receives. Each commit adds 1 to it, gives the result to every key that it writes, and "
            "returns it. Only the value None deletes a key. list returns only the records whose "
            "keys start with the prefix, sorted by key.",
        ),
        Stage(
            "Compare and swap",
            SwapTrial,
            lambda rng: draw_steps(rng, [*WRITES, *SWAPS]),
            examples=[
                SWAPS[:6],
                *([step] for step in SWAPS[6:]),
                [Step("delete", WEB), *SWAPS[1:3]],
                [Step("swap", (WEB, "stale"), (NODE, "current"))],
                [Step("put_if_absent", API, WEB), Step("put_if_absent", WEB, LOG)],
            ],
            hint="Check all the expectations before you change anything, including the revision. "
            "An expectation can be about a key that the commit does not write. A key that does "
            "not exist counts as revision 0, even if it existed before.",
        ),
        Stage(
            "Resume a watch",
            WatchTrial,
            lambda rng: draw_steps(rng, [*WRITES, *SWAPS[6:8], *WATCHES]),
            runs=20,
            examples=[
                [Step("watch", "/pods/", 0), put(WEB), put(API), Step("delete", WEB)],
                [put(API), put(WEB), put(LOG), put(WEB), put(API), Step("watch", "/pods/", 4)],
                [SWAPS[6], SWAPS[7], put(API), Step("watch", "/", 2)],
                [Step("move", WEB, API), Step("put_empty", API), Step("watch", "/pods/", 2)],
                [Step("watch", "/pods/", 0), put(NODE), Step("watch", "/pods/", 1)],
            ],
            hint="A watcher needs every change after its revision, in order, including deletions "
            "and values that have since been overwritten. The current records are not enough. If "
            "nothing under the prefix has changed, return an empty list rather than None.",
        ),
        Stage(
            "Compact the history",
            CompactionTrial,
            lambda rng: draw_steps(rng, [*WRITES, *WATCHES, *COMPACTIONS], 5),
            runs=20,
            examples=[
                [put(WEB), put(API), put(WEB), Step("compact", 1), Step("watch", "/pods/", 1)],
                [put(WEB), put(API), put(WEB), Step("compact", 1), Step("watch", "/pods/", 2)],
                [put(API), put(WEB), put(WEB), Step("compact", 2), Step("watch", "/pods/", 2)],
                [put(NODE), put(WEB), Step("compact", 1), Step("watch", "/pods/", 2)],
                [Step("delete", WEB), put(API), Step("compact", 1)],
                [Step("watch_from_before_load", "/pods/")],
            ],
            hint="Remember where your history starts: at the revision of load, and then at that of "
            "the last compaction. A watcher that is further behind must get None, whatever its "
            "prefix. Every other watcher must get all of its changes. Compaction never touches the "
            "current records.",
        ),
    ),
)
