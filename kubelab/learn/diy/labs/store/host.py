"""Runs a student's key-value store inside an etcd member.

Every read of the current state, every write and every watch event comes from the student's class.
The member's built-in store becomes an archive of the writes that the student's class accepted. The
archive supplies what the lab leaves out (leases, version counts and reads of past revisions), feeds
the views, and is the reference that each answer is audited against.

Upstream: go.etcd.io/etcd/server/v3/storage/mvcc.
"""

from __future__ import annotations

import builtins
from collections.abc import Callable, Sequence
from itertools import pairwise
from typing import Any

from kubelab.control_plane.etcd import records
from kubelab.control_plane.etcd.records import EtcdError, Failure, KeyValue, ResponseHeader
from kubelab.control_plane.etcd.server import validation
from kubelab.control_plane.etcd.server.maintenance import ReplicatedState
from kubelab.control_plane.etcd.server.member import Member
from kubelab.control_plane.etcd.store import txn
from kubelab.control_plane.etcd.store.keys import NO_END
from kubelab.control_plane.etcd.store.watch import Delivery, Watch, Watchers
from kubelab.learn.diy.embedding import EmbeddingHost, is_defined
from kubelab.learn.diy.hosting import Program
from kubelab.learn.diy.labs.store import hints
from kubelab.sim.tree import freeze
from kubelab.sim.user_code.guard import Guard
from kubelab.sim.user_code.mistakes import Mistake

# The gRPC code of an internal error.
INTERNAL = 13
# The topics of the audit, in the order in which the lab teaches them.
REVISIONS, COMPARE_AND_SWAP, WATCH, COMPACTION = "revisions", "swap", "watch", "compaction"
# The number of records that a finding lists.
MAX_LISTED = 4

Record = dict[str, Any]


class Store(Program):
    """The base class of a key-value store, which takes the place of etcd's storage engine.

    A record is a dict with a `key` (a string), a `value` and the `revision` that wrote it. Treat
    values as opaque. The object's attributes are its disk, so they survive a restart. Until you
    define `changes` and `compact`, the built-in store does their work.

    Example:
        >>> from kubelab import diy
        >>> c.replace("store", diy.get_lab("store").solution)
    """

    def load(self, revision: int, records: builtins.list[Record]) -> None:
        """Take over the existing data. This is called once, before any other method.

        Args:
            revision: The revision of the latest write.
            records: The record of every key that exists.
        """
        raise NotImplementedError

    def get(self, key: str) -> Record | None:
        """Return the record of a key, or None if the key does not exist.

        Args:
            key: The key to look up.
        """
        raise NotImplementedError

    def changes(self, prefix: str, after: int) -> builtins.list[Record] | None:
        """Return the changes since a revision, oldest first.

        Args:
            prefix: Only keys that start with this prefix are included.
            after: Only changes with a greater revision are included.

        Returns:
            A record for each change. The result is None, whatever the prefix, if `after` is lower
            than the revision that was passed to `load` or to the last `compact`.
        """
        raise NotImplementedError

    def list(self, prefix: str) -> builtins.list[Record]:
        """Return the records of all keys that start with a prefix, sorted by key.

        Args:
            prefix: The start of the keys.
        """
        raise NotImplementedError

    def commit(self, expected: dict[str, int], writes: dict[str, Any]) -> int | None:
        """Apply all the writes in one new revision, provided that every expectation is met.

        Args:
            expected: The revision that each of these keys must have, or 0 if it must not exist.
            writes: The new value of each key, or None to delete the key.

        Returns:
            The new revision, which is one more than the last, or None if nothing was written.
        """
        raise NotImplementedError

    def compact(self, revision: int) -> None:
        """Discard old changes.

        Args:
            revision: The changes up to and including this revision are discarded. It is
                greater in each call.
        """
        raise NotImplementedError


def decode_key(key: bytes) -> str:
    return key.decode("utf-8", "surrogateescape")


def to_record(kv: KeyValue) -> Record:
    return {"key": decode_key(kv.key), "value": kv.value, "revision": kv.mod_revision}


def is_in_range(key: bytes, start: bytes, end: bytes) -> bool:
    return key == start or (bool(end) and key > start and (end == NO_END or key < end))


def find_prefix(start: bytes, end: bytes) -> bytes:
    """Return a prefix that all keys in a range share."""
    if not end or end == records.get_prefix_end(start):
        return start
    shared = (start[:length] for length in range(len(start), -1, -1))
    return b"" if end == NO_END else next(filter(end.startswith, shared))


def describe_records(kvs: Sequence[KeyValue] | None) -> str:
    """Describe an answer for a finding, such as `/a at revision 7, /b deleted at revision 8`."""
    if kvs is None:
        return "None"
    parts = []
    for kv in kvs[:MAX_LISTED]:
        value = f" = {kv.value!r:.40}" if isinstance(kv.value, bytes) else ""
        parts.append(
            f"{decode_key(kv.key)}{value if kv.version else ' deleted'} at revision "
            f"{kv.mod_revision}"
        )
    more = f" and {len(kvs) - MAX_LISTED} more" if len(kvs) > MAX_LISTED else ""
    return ", ".join(parts) + more or "nothing"


def is_same(first: KeyValue, second: KeyValue) -> bool:
    return (first.key, first.mod_revision, first.value) == (
        second.key,
        second.mod_revision,
        second.value,
    )


def explain_answer(call: str, kvs: list[KeyValue], truth: list[KeyValue], prefix: bytes) -> str:
    """Return the rule that a wrong answer from `get`, `list` or `changes` breaks."""
    extra = [kv for kv in kvs if not any(is_same(kv, other) for other in truth)]
    missing = [kv for kv in truth if not any(is_same(kv, other) for other in kvs)]
    is_history = call.startswith("changes")
    if not extra and not missing and len(kvs) == len(truth):
        return hints.ORDER if is_history else hints.SORTED
    if not all(kv.key.startswith(prefix) for kv in extra):
        return hints.PREFIX
    if is_history and missing:
        return hints.HISTORY if missing[0].version else hints.DELETIONS
    if is_history:
        return hints.AFTER if extra else hints.HISTORY
    if extra and missing:
        return hints.RECORD
    return hints.PREFIX if missing and call.startswith("list") else hints.KEYS


def parse_record(record: Any) -> KeyValue:
    """Convert one of the student's records. Raises TypeError if it is malformed."""
    if not (
        isinstance(record, dict)
        and isinstance(record.get("key"), str)
        and type(record.get("revision")) is int
        and isinstance(record.get("value", ""), (bytes, dict, type(None)))
    ):
        raise TypeError(
            'must return records, which are dicts with a "key", an unchanged "value" and an '
            f'integer "revision", got {record!r:.100}'
        )
    key = record["key"].encode("utf-8", "surrogateescape")
    revision, value = record["revision"], record["value"]
    if value is None:
        return KeyValue(key, 0, revision)
    return KeyValue(key, revision, revision, 1, freeze(value) if isinstance(value, dict) else value)


def parse_optional_record(record: object) -> list[KeyValue]:
    return [] if record is None else [parse_record(record)]


def parse_records(answer: object) -> list[KeyValue]:
    if not isinstance(answer, (list, tuple)):
        raise TypeError(f"must return a list of records, got {answer!r:.100}")
    return [parse_record(record) for record in answer]


def parse_changes(answer: object) -> list[KeyValue] | None:
    return None if answer is None else parse_records(answer)


def parse_revision(answer: object) -> int | None:
    if answer is not None and type(answer) is not int:
        raise TypeError(f"must return the new revision or None, got {answer!r:.100}")
    return answer


class StoreMember(EmbeddingHost, Member):
    """An etcd member whose keys are in a student's `Store`."""

    def use_store(self, program: type) -> None:
        """Switch to a student's class, which gets the current keys when it is first needed."""
        self.database: Guard = self.create_guard(program)
        # The revision that the student's store last reported, and the start of its history.
        self.reported_revision = self.history_start = self.store.revision

    def _call_store(
        self, method: str, *args: object, convert: Callable[[Any], Any] | None = None
    ) -> Any:
        self._ensure_loaded()
        return self.call_guard(self.database, method, *args, convert=convert)

    def _ensure_loaded(self) -> None:
        """Create the student's store, or create it again if the guard had to discard it."""
        if self.database.instance is None:
            self.reported_revision = self.history_start = self.store.revision
            existing = [to_record(kv) for _, kv in sorted(self.store.latest.items())]
            self.call_guard(self.database, "load", self.store.revision, existing)

    def has_method(self, method: str) -> bool:
        return is_defined(self.database.program, Store, method)

    def reset_watches(self) -> None:
        super().reset_watches()
        self.watchers = StoreWatchers(self)

    def load_state(self, state: ReplicatedState) -> None:
        super().load_state(state)
        self.use_store(self.database.program)

    def _execute(self, method: str, request: Any) -> Any:
        try:
            if method == "range":
                validation.check_range(request)
                return txn.execute_range(self, request, self._build_header())
            if method == "txn":
                return self._run_txn(request)
            if method in ("put", "delete_range"):
                operation = records.RequestOp(**{f"request_{method}": request})
                (response,) = self._run_txn(records.TxnRequest((), (operation,))).responses
                return getattr(response, f"response_{method}")._replace(header=self._build_header())
            if method == "lease_revoke" and request.ID in self.store.lessor.ttl:
                keys = self.store.lessor.keys(request.ID)
                if keys:
                    self._commit({}, [KeyValue(key) for key in keys])
            result = super()._execute(method, request)
            if isinstance(result, records.CompactionResponse):
                self._compact(request.revision - 1)
            return result
        except EtcdError as error:
            return Failure(error.code, error.message)
        except Mistake as mistake:
            return Failure(INTERNAL, str(mistake))

    def _build_header(self) -> ResponseHeader:
        return self.store.build_header()._replace(revision=self.reported_revision)

    # Reads.

    def read_window(
        self, start: bytes, end: bytes, revision: int = 0, limit: int = 0
    ) -> tuple[list[KeyValue], int]:
        """Return up to `limit` pairs in a range, and the total number in the range."""
        if revision > 0:
            return self.store.read_window(start, end, revision, limit)
        if end:
            prefix = find_prefix(start, end)
            call = f"list({decode_key(prefix)!r})"
            kvs = self._call_store("list", decode_key(prefix), convert=parse_records)
            truth, _ = self.store.read_window(
                prefix or b"\0", records.get_prefix_end(prefix) or NO_END
            )
        else:
            call = f"get({decode_key(start)!r})"
            kvs = self._call_store("get", decode_key(start), convert=parse_optional_record)
            truth, _ = self.store.read_window(start, b"")
        self._audit_answer(REVISIONS, call, kvs, truth, find_prefix(start, end))
        kvs = [self._complete(kv) for kv in kvs if kv.version and is_in_range(kv.key, start, end)]
        return (kvs[:limit] if limit > 0 else kvs), len(kvs)

    def _complete(self, kv: KeyValue) -> KeyValue:
        """Add the fields of a record that only the archive has."""
        known = self.store.get(kv.key, kv.mod_revision) if kv.version else None
        return kv if known is None else known._replace(mod_revision=kv.mod_revision, value=kv.value)

    def _audit_answer(
        self, topic: str, call: str, kvs: list[KeyValue], truth: list[KeyValue], prefix: bytes
    ) -> None:
        if len(kvs) == len(truth) and all(map(is_same, kvs, truth)):
            return
        # Show the answers from the point at which they differ.
        pairs = enumerate(zip(kvs, truth, strict=False))
        shared = next((at for at, pair in pairs if not is_same(*pair)), min(len(kvs), len(truth)))
        skipped = shared if max(len(kvs), len(truth)) > MAX_LISTED else 0
        lead = f"after {skipped} correct records, " if skipped else ""
        believed, actual = (lead + describe_records(part[skipped:]) for part in (kvs, truth))
        self.record_finding(
            topic,
            f"{call} returned a wrong answer.",
            call,
            believed,
            actual,
            hint=explain_answer(call, kvs, truth, prefix),
        )

    # Writes.

    def _run_txn(self, request: records.TxnRequest) -> records.TxnResponse:
        """Run a transaction. The student's store makes the comparisons that Kubernetes uses."""
        expected: dict[bytes, int] = {}
        is_possible = True
        for compare in request.compare:
            is_simple = (compare.target, compare.result, compare.range_end) == ("MOD", "EQUAL", b"")
            if is_simple and compare.key not in expected:
                expected[compare.key] = compare.mod_revision
            else:
                is_possible = is_possible and txn.apply_compare(self.store, compare)
        responses = self._run_branch(expected, request.success) if is_possible else None
        succeeded = responses is not None
        if responses is None:
            responses = self._run_branch({}, request.failure) or ()
        return records.TxnResponse(self._build_header(), succeeded, responses)

    def _run_branch(
        self, expected: dict[bytes, int], operations: tuple[records.RequestOp, ...]
    ) -> tuple[records.ResponseOp, ...] | None:
        """Run one branch of a transaction, or return None if an expectation is not met."""
        change, _, responses = txn.prepare_txn(self.store, records.TxnRequest((), operations))
        if change.changes:
            if not self._commit(expected, change.changes):
                return None
            change.commit()
            return responses
        if not self._has_revisions(expected):
            return None
        header = ResponseHeader(revision=self.reported_revision)
        return tuple(
            response if read is None else records.ResponseOp(txn.execute_range(self, read, header))
            for (read, *_), response in zip(operations, responses, strict=True)
        )

    def _has_revisions(self, expected: dict[bytes, int]) -> bool:
        """Check expectations against what the student's store returns for each key."""
        return all(
            max((kv.mod_revision for kv in self.read_window(key, b"")[0]), default=0) == revision
            for key, revision in expected.items()
        )

    def _commit(self, expected: dict[bytes, int], changes: list[KeyValue]) -> bool:
        """Offer a write to the student's store, and return whether it was accepted."""
        conditions = {decode_key(key): revision for key, revision in expected.items()}
        writes = {decode_key(kv.key): kv.value if kv.version else None for kv in changes}
        call = f"commit(expected={conditions}) of {', '.join(list(writes)[:MAX_LISTED])}"
        revision = self._call_store(
            "commit", dict(conditions), dict(writes), convert=parse_revision
        )
        actual = {key: self.store.latest.get(key, txn.MISSING_KEY).mod_revision for key in expected}
        state = ", ".join(
            f"{decode_key(key)} " + (f"is at revision {at}" if at else "does not exist")
            for key, at in actual.items()
        )
        unmet = [key for key in expected if actual[key] != expected[key]] or expected
        hint = hints.EXPECTED if all(actual[k] and expected[k] for k in unmet) else hints.ABSENT
        if revision is None:
            if actual == expected:
                topic = COMPARE_AND_SWAP if expected else REVISIONS
                text = (
                    f"{call} returned None, which refuses the write, although every expectation "
                    "was met. A successful commit must return the new revision."
                )
                self.record_finding(
                    topic,
                    text,
                    "conflict",
                    "yes",
                    f"no: {state}" if state else "no",
                    hint=hint if expected else hints.COUNTER,
                )
            if self._has_revisions(expected):
                # Reporting a conflict would make the API server retry forever.
                raise EtcdError(INTERNAL, "the store refused a write whose expectations were met")
            return False
        if actual != expected:
            text = f"{call} was accepted, so it overwrote a change that its writer had not seen."
            self.record_finding(
                COMPARE_AND_SWAP, text, "conflict", "no", f"yes: {state}", hint=hint
            )
        if revision != self.store.revision + 1:
            self.record_finding(
                REVISIONS,
                f"{call} did not return the next revision. Each successful commit adds exactly 1.",
                "new revision",
                str(revision),
                str(self.store.revision + 1),
                hint=hints.COUNTER,
            )
        self.reported_revision = revision
        return True

    # History.

    def _compact(self, revision: int) -> None:
        self._ensure_loaded()
        if revision > self.history_start and self.has_method("compact"):
            self.history_start = revision
            self._call_store("compact", revision)

    def read_changes(self, request: records.WatchRequest, after: int) -> list[KeyValue] | None:
        """Return the changes that the student's store reports for a watch, or None if compacted."""
        start, end = request.key, request.range_end
        prefix = find_prefix(start, end)
        call = f"changes({decode_key(prefix)!r}, after={after})"
        try:
            kvs = self._call_store("changes", decode_key(prefix), after, convert=parse_changes)
        except Mistake:
            return None
        history = f"the history has the changes from revision {self.history_start + 1} onward"
        if kvs is None:
            if after >= self.history_start:
                text = f"{call} returned None, although the store still has all of those changes."
                topic = COMPACTION if self.store.compacted > 0 else WATCH
                self.record_finding(
                    topic, text, call, "some were compacted", history, hint=hints.AVAILABLE
                )
            return None
        if after < self.history_start:
            text = (
                f"{call} must return None, because the changes up to and including revision "
                f"{self.history_start} were compacted or happened before load."
            )
            self.record_finding(
                COMPACTION, text, call, describe_records(kvs), history, hint=hints.COMPACTED
            )
        elif after + 1 >= self.store.compacted:
            truth = [
                kv
                for revision in range(after + 1, self.store.revision + 1)
                for kv in sorted(self.store.get_changes_at(revision))
                if kv.key.startswith(prefix)
            ]
            # The changes within one revision may be in any order.
            is_ordered = all(a.mod_revision <= b.mod_revision for a, b in pairwise(kvs))
            given = sorted(kvs, key=lambda kv: (kv.mod_revision, kv.key)) if is_ordered else kvs
            self._audit_answer(WATCH, call, given, truth, prefix)
        return [self._complete(kv) for kv in kvs if is_in_range(kv.key, start, end)]


class StoreWatchers(Watchers):
    """The watches of a `StoreMember`, whose events come from the student's `changes` method."""

    def __init__(self, member: StoreMember) -> None:
        super().__init__(member.store)
        self.member = member

    def _build_responses(
        self, key: tuple[int, int], watch: Watch, changes: list[KeyValue], header: ResponseHeader
    ) -> list[Delivery]:
        member = self.member
        if not member.has_method("changes"):
            return super()._build_responses(key, watch, changes, header)
        # A synced watch has seen everything before the latest revision.
        after = self.store.revision - 1 if watch.synced else watch.next_revision - 1
        reported = member.read_changes(watch.request, after)
        if reported is None:
            self._remove(key)
            oldest = member.history_start + 1
            response = records.WatchResponse(header, key[1], canceled=True, compact_revision=oldest)
            return [Delivery(watch.client, watch.call_id, response)]
        return super()._build_responses(key, watch, reported, header)

    def _is_compacted(self, watch: Watch) -> bool:
        return not self.member.has_method("changes") and super()._is_compacted(watch)

    def _read_history(self, watch: Watch) -> tuple[list[KeyValue], int]:
        if self.member.has_method("changes"):
            return [], self.store.revision + 1
        return super()._read_history(watch)
