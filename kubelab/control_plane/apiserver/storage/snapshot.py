"""Read-only snapshots of a cluster's objects.

A `Moment` reads the store directly at one revision, without sending a request or advancing time.
Views, `c.at` and wait conditions use it. The closest real equivalent is `etcdctl get --rev`.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from kubelab.api import errors, references, selectors
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, labels_of
from kubelab.api.rest import resolve_kind
from kubelab.control_plane.apiserver.crd import discovery
from kubelab.control_plane.apiserver.defaults.defaults import apply_defaults
from kubelab.control_plane.apiserver.handlers import versioning
from kubelab.control_plane.apiserver.storage import etcd_keys
from kubelab.control_plane.etcd.records import KeyValue
from kubelab.control_plane.etcd.store.mvcc import Store
from kubelab.sim.tree import VIEW_CACHE_LIMIT, memoize_by_identity


class Moment:
    """The cluster's objects at one revision of the store."""

    def __init__(self, store: Store, revision: int = 0) -> None:
        self._store = store
        self.revision = revision or store.revision
        self._records: dict[bytes, object] = {}

    def __repr__(self) -> str:
        return f"<the cluster at revision {self.revision}>"

    def _read_range(self, start: bytes, end: bytes = b"") -> Any:
        stored = tuple(self._store.read_window(start, end, self.revision)[0])
        replaced = [key for key in self._records if key == start or _is_between(key, start, end)]
        if not replaced:
            return stored
        records = {kv.key: kv for kv in stored} | {key: self._records[key] for key in replaced}
        return tuple(records[key] for key in sorted(records) if records[key] is not None)

    def _read_undamaged(self, kv: KeyValue) -> Obj | None:
        """Return the last version that could be decoded, which the components still act on."""
        while kv.version > 1 and kv.mod_revision > self._store.compacted:
            kv = self._store.read_window(kv.key, b"", kv.mod_revision - 1)[0][0]
            if obj := etcd_keys.decode(kv):
                return obj
        return None

    def decode_key(self, key: str) -> Obj | None:
        """Return the object under an etcd key, or None if it is absent or damaged."""
        kvs = self._read_range(key.encode())
        return etcd_keys.decode(kvs[0]) if kvs else None

    def find_damage(self) -> dict[str, str]:
        """Return the key of each object that the API server cannot serve, with the reason."""
        return etcd_keys.find_damage(self.keys())

    def fill_defaults(self, obj: Obj) -> Obj:
        """Return an object with the defaults that the API server would give it at this revision."""
        return apply_defaults(self.row_of(obj["kind"]), obj)

    def with_records(self, records: Mapping[str, object]) -> Moment:
        """Return a snapshot in which some keys have other etcd records. None removes a key."""
        moment = Moment(self._store, self.revision)
        moment._records = {key.encode(): record for key, record in records.items()}
        return moment

    def row_of(self, word: str) -> Kind:
        """Look up a built-in or custom kind by any of its names, or raise ApiError."""
        try:
            return resolve_kind(word)
        except errors.ApiError:
            wanted = word.lower()
            for definition in self.list("CustomResourceDefinition"):
                for resolved_kind in discovery.build_custom_kinds(definition):
                    if wanted in get_names(resolved_kind):
                        return resolved_kind
            raise

    def resolve_reference(
        self, kind: references.NameOrObject, name: str | None, namespace: str
    ) -> tuple[str, str, str]:
        """Return the kind, name and namespace, expanding a reference such as `pod/web`."""
        kind = references.to_text(kind)
        if name is not None:
            return kind, name, namespace
        if "/" not in str(kind):
            raise ValueError(f"expected a kind and a name, as in 'pod/web', got only {kind!r}")
        resolved_kind, namespace, name = references.parse(
            self, kind, None if namespace == "default" else namespace
        )
        return f"{resolved_kind.api_version}/{resolved_kind.kind}", name, namespace

    def get(
        self, kind: references.NameOrObject, name: str | None = None, namespace: str = "default"
    ) -> Obj:
        """Return an object, or raise ApiError 404 if it did not exist at this revision."""
        kind, name, namespace = self.resolve_reference(kind, name, namespace)
        resolved_kind = self.row_of(kind)
        obj = self.find(resolved_kind, name, namespace)
        if obj is None:
            raise errors.not_found(resolved_kind, name)
        return obj

    def find(self, kind: Kind, name: str, namespace: str = "default") -> Obj | None:
        """Return an object, or None if it did not exist at this revision."""
        if not kind.prefix:
            # A client learns a custom kind from discovery, which does not say where it is stored.
            defined = self._find_custom_kind(kind)
            return self.find(defined, name, namespace) if defined else None
        space = namespace if kind.namespaced else ""
        kvs = self._read_range(etcd_keys.build_key(kind, space, name))
        obj = (etcd_keys.decode(kvs[0]) or self._read_undamaged(kvs[0])) if kvs else None
        return versioning.from_stored(kind, obj) if obj else None

    def _find_custom_kind(self, kind: Kind) -> Kind | None:
        definition = self.find(resolve_kind("CustomResourceDefinition"), kind.resource)
        versions = discovery.build_custom_kinds(definition) if definition else []
        return next((one for one in versions if one.version == kind.version), None)

    def list(
        self, kind: str | Kind, namespace: str | None = None, selector: Any = None
    ) -> list[Obj]:
        """Return the objects of a kind in key order, optionally filtered by namespace and
        labels.
        """
        resolved_kind = kind if isinstance(kind, Kind) else self.row_of(kind)
        start, end = etcd_keys.get_prefix_range(resolved_kind.prefix, namespace or "")
        kvs = self._read_range(start, end)
        VIEW_CACHE_LIMIT.grow_to_fit(len(kvs))
        objects = [obj for kv in kvs if (obj := _read(kv) or self._read_undamaged(kv))]
        if text := format_label_selector(selector):
            parsed = selectors.parse_labels(text)
            objects = [obj for obj in objects if parsed.matches(labels_of(obj))]
        return [versioning.from_stored(resolved_kind, obj) for obj in objects]

    def keys(self, prefix: str = "/registry/") -> Any:
        """Return the raw etcd key-value records under a prefix, in key order."""
        start = prefix.encode()
        end = start[:-1] + bytes([start[-1] + 1]) if start else b"\0"
        return self._read_range(start or b"\0", end)


# Cache the decoding, because successive snapshots contain mostly the same objects.
_read = memoize_by_identity(etcd_keys.decode, VIEW_CACHE_LIMIT)


def _is_between(key: bytes, start: bytes, end: bytes) -> bool:
    return start <= key and (key < end or end == b"\0")


def get_names(row: Kind) -> tuple[str, ...]:
    """Return all names of a kind, in lowercase."""
    names = (row.kind, row.plural, row.singular, row.resource, f"{row.api_version}/{row.kind}")
    return tuple(name.lower() for name in (*names, *row.short_names))


def format_label_selector(selector: Any) -> str:
    """Convert a label selector, given as a string or a dict, to a string."""
    if isinstance(selector, dict):
        for key, value in selector.items():
            if not isinstance(key, str) or not isinstance(value, str):
                raise TypeError(f"selector keys and values must be strings, got {selector!r}")
        return ",".join(f"{key}={value}" for key, value in selector.items())
    if selector is None or isinstance(selector, str):
        return selector or ""
    raise TypeError(
        f"selector must be a string such as 'app=web' or a dict of labels, got {selector!r}"
    )
