"""The names among which a picture's labels are shortened.

These are all names that the cluster has had, and not only those that a step draws, so a label stays
the same while objects come and go. They are read only when a name does not fit.

Any text may contain a name, so the renderer provides them for a whole drawing, with `use_names_of`.
A function that shortens text must therefore not cache its result.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from contextlib import contextmanager
from contextvars import ContextVar
from functools import cached_property
from typing import TYPE_CHECKING

from kubelab.explain.index import index_of
from kubelab.explain.wording.naming import PROVISIONED_NAME
from kubelab.sim.rng import ALPHABET
from kubelab.views.core.drawing.abbreviations import Fits, Peers, abbreviate, abbreviate_generated

if TYPE_CHECKING:
    from kubelab.api.clusterlike import ClusterLike
    from kubelab.sim.trace import Event, Trace

# The kinds are named as in etcd's keys. `OTHER` is for names that are not those of objects.
NODES, CLAIMS, OTHER = "minions", "persistentvolumeclaims", ""
WORKLOADS = ("deployments", "statefulsets", "daemonsets", "cronjobs")
GENERATED = ("pods", "replicasets", "jobs", "endpointslices", "controllerrevisions", OTHER)
EVENTS_PREFIX = "/registry/events/"

# These only decide where a name is cut. They say nothing about an object's owner.
_HASH, _RANDOM = rf"(?:[{ALPHABET}]{{6,10}}|\d{{8}})", f"[{ALPHABET}]{{5}}"
GENERATED_NAME = re.compile(rf"(.+?)(?:-{_HASH})?-({_RANDOM}|{_HASH})")
# The API server cuts a long prefix to make room for the random suffix.
TRUNCATED_NAME = re.compile(rf"(?=.{{63}}$)(.+?)(?:-[{ALPHABET}]{{0,10}}-?)?({_RANDOM})")

_CLUSTER: ContextVar[ClusterLike | None] = ContextVar("drawn_cluster", default=None)


class Names:
    """Names by kind. A name's peers are the others of every kind that has it."""

    def __init__(self, kinds: Mapping[str, Iterable[str]]) -> None:
        self._kinds = {kind: frozenset(names) for kind, names in kinds.items()}
        self._workloads = Peers(name for kind in WORKLOADS for name in self._kinds.get(kind, ()))
        self._peers: dict[tuple[str, ...], Peers] = {}

    def __contains__(self, name: str) -> bool:
        return any(name in names for names in self._kinds.values())

    @cached_property
    def _hosts(self) -> Peers | None:
        """The nodes' names without their domains, unless those are needed, as in an IP address."""
        hosts = {name.partition(".")[0] for name in self._kinds[NODES]}
        is_enough = len(hosts) == len(self._kinds[NODES]) and not any(map(str.isdecimal, hosts))
        return Peers(hosts) if is_enough else None

    def _get_peers(self, name: str) -> Peers:
        kinds = self._list_kinds(name)
        if name in self._workloads.names:
            kinds += WORKLOADS
        if kinds not in self._peers:
            names = (one for kind in kinds for one in self._kinds.get(kind, ()))
            self._peers[kinds] = Peers(names, self._workloads)
        return self._peers[kinds]

    def _list_kinds(self, name: str) -> tuple[str, ...]:
        return tuple(kind for kind, names in self._kinds.items() if name in names)

    def abbreviate(self, name: str, fits: Fits) -> str:
        """Return the best label for a name that does not fit."""
        peers, kinds = self._get_peers(name), self._list_kinds(name)
        if NODES in kinds and self._hosts:
            # The domain needs no ellipsis, because a host name is a name by itself.
            return abbreviate(name.partition(".")[0], self._hosts, fits)
        if CLAIMS in kinds and (label := self._abbreviate_claim(name, peers, fits)):
            return label
        if PROVISIONED_NAME.match(name):
            # Volumes appear while a story runs, and the second must not change the first's label.
            label = abbreviate(name, Peers([name]), fits)
            if not peers.list_confusable(label, name):
                return label
        if not set(kinds) <= set(GENERATED):
            return abbreviate(name, peers, fits)
        stem, _, suffix = name.rpartition("-")
        if stem in self._workloads.names and suffix.isdecimal():
            return abbreviate_generated(name, stem, suffix, peers, self._get_peers(stem), fits)
        match = TRUNCATED_NAME.fullmatch(name) or GENERATED_NAME.fullmatch(name)
        if not match:
            return abbreviate(name, peers, fits)
        stem, suffix = match.groups()
        label = f"{stem}-…-{suffix}" if name.endswith(f"-{suffix}") else f"{stem}…{suffix}"
        if fits(label) and not peers.list_confusable(label, name):
            return label
        return abbreviate_generated(name, stem, suffix, peers, self._get_peers(stem), fits)

    def _abbreviate_claim(self, name: str, peers: Peers, fits: Fits) -> str:
        """Shorten the pod's name in a StatefulSet's claim, such as `data-mysql-0`, or return ""."""
        volume, _, pod = name.partition("-")
        if pod not in self._kinds.get("pods", ()):
            return ""

        def join(label: str) -> str:
            return f"{volume}-{label}".replace("-…", "…")

        label = join(self.abbreviate(pod, lambda one: fits(join(one))))
        return label if fits(label) and not peers.list_confusable(label, name) else ""


NO_NAMES = Names({})


def _get_created_key(event: Event) -> str:
    key = str(event.detail.get("key")) if event.detail.get("change") == "create" else ""
    return "" if key.startswith(EVENTS_PREFIX) else key


class NameReader:
    """Keeps the names of one cluster up to date."""

    def __init__(self) -> None:
        self.names, self.created = NO_NAMES, 0
        self.trace: Trace | None = None

    def read(self, cluster: ClusterLike) -> Names:
        created = index_of(cluster, "created keys", _get_created_key).ids
        if self.trace is cluster.trace and self.created == len(created):
            return self.names
        # Some objects are older than the part of the trace that is indexed.
        stored = cluster.at(event=len(cluster.trace)).keys("")
        kinds: dict[str, list[str]] = {}
        for key in (*created, *(one.key.decode("utf-8", "replace") for one in stored)):
            if not key.startswith(EVENTS_PREFIX):
                kind = key.split("/")[2] if key.startswith("/registry/") else OTHER
                kinds.setdefault(kind, []).append(key.rpartition("/")[2])
        self.names, self.trace, self.created = Names(kinds), cluster.trace, len(created)
        return self.names


@contextmanager
def use_names_of(cluster: ClusterLike) -> Iterator[None]:
    """Shorten names among those of a cluster. The caller must hold the cluster's lock."""
    token = _CLUSTER.set(cluster)
    try:
        yield
    finally:
        _CLUSTER.reset(token)


def get_names() -> Names:
    """Return the names of the cluster that is being drawn, if there is one."""
    cluster = _CLUSTER.get()
    return NO_NAMES if cluster is None else cluster.caches.of(NameReader).read(cluster)
