"""Find the components whose caches still hold the state from before a restore of etcd.

A restore sends no watch events, so a cache keeps what it had until it lists again. A cache that is
merely behind does not count: it equals the store at the revision that it has reached.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, get, key_of, namespace_of
from kubelab.api.selectors import parse_fields
from kubelab.sim.kernel import World
from kubelab.sim.records.reasons import Subject

# These are renewed or expire all the time, so a difference in them does not last.
HEARTBEATS = ("/registry/leases/", "/registry/masterleases/", "/registry/events/")


class Restore(NamedTuple):
    """The event in which etcd began to run on a snapshot, and the revision that it had then."""

    event: int
    revision: int


class Cache(NamedTuple):
    """A copy of one watch cache or informer. The objects are listed by namespace and name."""

    component: str
    prefix: str
    revision: int
    objects: Mapping[str, Obj]
    namespace: str = ""
    selector: str = ""


class StaleObject(NamedTuple):
    """What a component believes about a key, and what etcd has. One of the two can be None.

    `is_ahead` says that the cache has reached a revision that the store has not, so that a watch
    from there is never refused as too old.
    """

    component: str
    key: str
    subject: Subject
    cached: Obj | None
    stored: Obj | None
    is_ahead: bool


def find_restore(cluster: ClusterLike, event: int) -> Restore | None:
    """Return the last restore of etcd, if it precedes an event."""
    # Only a cluster with one member can be restored, and an empty store comes from no snapshot.
    member = cluster.world.components.get("etcd-1")
    restore = Restore(getattr(member, "replaced_event", 0), getattr(member, "restored_revision", 0))
    return (
        restore if cluster.trace.begins < restore.event <= event and restore.revision > 1 else None
    )


def copy_caches(world: World) -> list[Cache]:
    """Copy the filled caches of the components that are running."""
    caches: list[Cache] = []
    for name, component in world.components.peek_items():
        if component.stopped:
            continue
        own = getattr(component, "caches", {}).values() if name.startswith("apiserver") else ()
        caches += [Cache(name, it.prefix, it.revision, dict(it.objects)) for it in own if it.filled]
        for one in getattr(component, "informers", {}).values():
            kind: Kind = one.kind
            if one.synced and kind.prefix and one.revision.isdecimal():
                scope = one.namespace, one.selector
                caches.append(Cache(name, kind.prefix, int(one.revision), dict(one.store), *scope))
    return caches


def list_stale_objects(
    cluster: ClusterLike, restore: Restore, event: int, caches: list[Cache]
) -> list[StaleObject]:
    """Compare the caches that were copied after an event with the store."""
    now, stale = cluster.at(event=event), list[StaleObject]()
    stored: dict[str, dict[str, Obj]] = {}
    for cache in (one for one in caches if not one.prefix.startswith(HEARTBEATS)):
        if cache.prefix not in stored:
            stored[cache.prefix] = _list_objects(now, cache.prefix)
        objects = _select(cache, stored[cache.prefix])
        names = [
            name
            for name in {**objects, **cache.objects}
            if differs(cache.objects.get(name), objects.get(name))
        ]
        if not names:
            continue
        reached = cluster.at(revision=min(max(cache.revision, restore.revision), now.revision))
        expected = _select(cache, _list_objects(reached, cache.prefix))
        for name in names:
            cached = cache.objects.get(name)
            if differs(cached, expected.get(name)):
                subject = Subject((cached or objects[name])["kind"], name)
                states = cached, objects.get(name), cache.revision >= now.revision
                stale.append(StaleObject(cache.component, cache.prefix + name, subject, *states))
    return stale


def _list_objects(moment: SnapshotLike, prefix: str) -> dict[str, Obj]:
    objects = (moment.decode_key(one.key.decode("utf-8", "replace")) for one in moment.keys(prefix))
    return {key_of(obj): obj for obj in objects if obj}


def _select(cache: Cache, objects: dict[str, Obj]) -> dict[str, Obj]:
    selector = parse_fields(cache.selector)
    return {
        name: obj
        for name, obj in objects.items()
        if cache.namespace in ("", namespace_of(obj)) and selector.matches(obj)
    }


def differs(one: Obj | None, other: Obj | None) -> bool:
    """Compare which objects these are and what they ask for. A status is soon reported anew."""
    if one is None or other is None:
        return one is not other
    names = {*one, *other} - {"apiVersion", "kind", "metadata", "status"}
    metadata = ("uid", "labels", "deletionTimestamp")
    paths = [*((name,) for name in names), *(("metadata", name) for name in metadata)]
    return any(get(one, *path) != get(other, *path) for path in paths)
