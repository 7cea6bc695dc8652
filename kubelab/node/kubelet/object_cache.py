"""A cache of the ConfigMaps, Secrets, claims and other objects that pods reference.

Objects are fetched on demand, and concurrent requests for the same object are combined. A cached
object is reused only briefly and a missing one is always refetched, so a pod created after a change
sees that change. Service account tokens come from a TokenRequest and are reused for 80% of their
lifetime. While the API server is unavailable, a ConfigMap or Secret that a real kubelet would still
be watching keeps its last fetched version.

Upstream: pkg/kubelet/util/manager, which watches each referenced object, and pkg/kubelet/token.
"""

from __future__ import annotations

import json
from collections.abc import Iterable
from typing import TYPE_CHECKING, NamedTuple
from zlib import crc32

from kubelab.api.helpers.origins import find_write_after
from kubelab.api.objects import Obj, freeze, get, name_of, namespace_of
from kubelab.api.rest import Response, build_url, resolve_kind
from kubelab.sim.kernel import SECOND
from kubelab.sim.tree import memoize_by_identity

if TYPE_CHECKING:
    from kubelab.node.kubelet.kubelet import Kubelet
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

TTL_NS = SECOND // 100
# A real kubelet stops watching a mutable object that nothing has read for this long.
MAX_IDLE_NS = 300 * SECOND
# The reply callback for a periodic refresh of a pod's mounted files.
REFRESH_REPLY = "mounting.on_objects_refreshed"
# What a pod fetches a Secret or a ConfigMap for, by reply callback. The default is a container.
PURPOSES = {
    REFRESH_REPLY: "refresh",
    "mounting.on_claims_fetched": "volume",
    "adopting.on_objects_fetched": "adoption",
}

# Every pod mounts the cluster's root CA certificate, which never changes.
CERTIFICATE = "kube-root-ca.crt"
LONG_LIVED_NAMES = (CERTIFICATE,)
LONG_LIVED_TTL_NS = 600 * SECOND

TOKEN = "TokenRequest"
# The API groups of kinds outside the core group.
GROUPS = {
    "ResourceClaim": "resource.k8s.io/",
    "RuntimeClass": "node.k8s.io/",
    "CSIDriver": "storage.k8s.io/",
}
# Tokens are renewed after this time, even if they would be valid for longer.
MAX_TOKEN_AGE_NS = 24 * 3600 * SECOND


class TokenSpec(NamedTuple):
    """The parameters of a token: its audience, its lifetime and the pod that it is bound to."""

    audience: str
    seconds: int
    pod: str
    uid: str

    @property
    def use_ns(self) -> int:
        """How long the token is used before it is renewed."""
        return min(self.seconds * SECOND * 4 // 5, MAX_TOKEN_AGE_NS)

    def build_request(self) -> Obj:
        """Build the TokenRequest."""
        bound = {"apiVersion": "v1", "kind": "Pod", "name": self.pod, "uid": self.uid}
        spec = {
            "audiences": [self.audience] if self.audience else [],
            "expirationSeconds": self.seconds,
            "boundObjectRef": bound,
        }
        kind = {"apiVersion": "authentication.k8s.io/v1", "kind": TOKEN}
        return freeze({**kind, "spec": spec})  # type: ignore[no-any-return]


Key = tuple[str, str, str, TokenSpec | None]


class ObjectRef(NamedTuple):
    """A pod's reference to a ConfigMap, Secret, RuntimeClass, claim or token.

    For a token, `name` is the name of the service account.
    """

    kind: str
    namespace: str
    name: str
    optional: bool = False
    token: TokenSpec | None = None

    @property
    def key(self) -> Key:
        """The cache key."""
        return self.kind, self.namespace, self.name, self.token

    @property
    def missing(self) -> str:
        """Kubernetes' error message for when the object does not exist."""
        return f'{self.kind.lower()} "{self.name}" not found'


class ObjectCache:
    """Objects by kind, namespace and name. An object that does not exist is stored as None."""

    def __init__(self, kubelet: Kubelet) -> None:
        self.kubelet = kubelet
        self.entries: dict[Key, tuple[Obj | None, int, str]] = {}
        for obj, since in kubelet.since.certificates if kubelet.since is not None else ():
            self.entries["ConfigMap", namespace_of(obj), name_of(obj), None] = (obj, since, "")
        # The last good result for each object whose latest fetch met an outage.
        self.kept: dict[Key, Obj | None] = {}
        # The waiters for each pending fetch, as (pod UID, epoch, reply).
        self.waiting: dict[Key, list[tuple[str, int, str]]] = {}
        self.missing: dict[tuple[str, int, str], int] = {}
        # The event that caused each waiter's request.
        self.causes: dict[tuple[str, int, str], int | None] = {}

    def forget_pod(self, uid: str) -> None:
        """Discard the tokens of a removed pod."""
        for key in [key for key in self.entries if key[3] is not None and key[3].uid == uid]:
            del self.entries[key]

    def get(self, ref: ObjectRef) -> Obj | None:
        """Return the most recently fetched version of an object."""
        return self.entries.get(ref.key, (None, 0, ""))[0]

    def get_known(self, ref: ObjectRef) -> Obj | None:
        """Return an object, or the version that was kept if the API server is unavailable."""
        if ref.key in self.kept:
            return self.kept[ref.key]
        return self.get(ref)

    def can_omit(self, ref: ObjectRef) -> bool:
        """Check whether an object that is unavailable is optional, and is known not to exist."""
        is_unknown = bool(self.fetch_error(ref)) and ref.key not in self.kept
        return ref.optional and not is_unknown

    def get_error_message(self, ref: ObjectRef) -> str:
        """Return the error message for an object that is unavailable."""
        return self.entries.get(ref.key, (None, 0, ""))[2] or ref.missing

    def fetch_error(self, ref: ObjectRef) -> str:
        """Return the error from fetching an object, unless it was simply not found."""
        return self.entries.get(ref.key, (None, 0, ""))[2]

    def fetch(self, worker: PodWorker, refs: Iterable[ObjectRef], reply: str) -> bool:
        """Fetch stale objects. Return True if all are fresh; otherwise `reply()` is called
        later.
        """
        waiter = (worker.uid, worker.epoch, reply)
        now = self.kubelet.now
        for ref in dict.fromkeys(refs):
            obj, fetched_ns, _ = self.entries.get(ref.key, (None, 0, ""))
            fresh = LONG_LIVED_TTL_NS if ref.name in LONG_LIVED_NAMES else TTL_NS
            if ref.token is not None:
                fresh = ref.token.use_ns
            if obj is not None and now - fetched_ns < fresh:
                self._record_use(waiter, ref.kind, ref.name, obj)
                continue
            first = ref.key not in self.waiting
            self.waiting.setdefault(ref.key, []).append(waiter)
            self.missing[waiter] = self.missing.get(waiter, 0) + 1
            self.causes[waiter] = self.kubelet.world.current
            if first:
                self._send_request(ref)
        return waiter not in self.missing

    def _send_request(self, ref: ObjectRef) -> None:
        kubelet = self.kubelet
        kubelet.note(fetches=f"{ref.kind} {ref.namespace}/{ref.name}")
        if ref.token is None:
            kind = f"{GROUPS.get(ref.kind, '')}v1/{ref.kind}"
            kubelet.get(kind, ref.namespace, ref.name, reply="objects.on_fetched", context=ref.key)
            return
        path = build_url(resolve_kind("ServiceAccount"), ref.namespace, ref.name, "token")
        kubelet.request(
            "POST",
            path,
            body=ref.token.build_request(),
            reply="objects.on_fetched",
            context=ref.key,
        )

    def on_fetched(
        self, response: Response, kind: str, namespace: str, name: str, token: TokenSpec | None
    ) -> None:
        """Cache the result of a fetch and notify the workers that have nothing left to wait for."""
        key = (kind, namespace, name, token)
        obj = response.body if response.ok else None
        error = "" if response.ok or (response.status == 404 and not token) else response.message
        cached, waiters = self.entries.get(key), self.waiting.pop(key, [])
        is_refresh = all(reply == REFRESH_REPLY for _, _, reply in waiters)
        if (
            cached
            and obj is not None
            and is_refresh
            and get_resource_version(cached[0]) != get_resource_version(obj)
        ):
            # Attribute a change found by a periodic refresh to the write that made it.
            self.kubelet.follows(find_write_after(self.kubelet.world, obj, 0))
        if obj is not None and token is not None:
            # Keep only the token to save memory, because every pod has one.
            obj = Obj(status=Obj(token=obj["status"]["token"]))
        if response.status >= 500 and self._survives_outage(key):
            self.kept.setdefault(key, self.entries[key][0])
        else:
            self.kept.pop(key, None)
        self.entries[key] = (obj, self.kubelet.now, error)
        self.kubelet.note(kind=kind, name=name, found=response.ok)
        if kind == "Secret" and obj is not None:
            self.kubelet.runtime.add_secret(obj)
        for number, waiter in enumerate(waiters):
            if obj is not None:
                self._record_use(waiter, kind, name, obj)
            self.missing[waiter] -= 1
            if not self.missing[waiter]:
                del self.missing[waiter]
                cause = self.causes.pop(waiter)
                worker = self.kubelet.workers.get(waiter[0])
                if worker is not None and worker.epoch == waiter[1]:
                    # The first waiter caused the request. Each of the others continues under its
                    # own cause.
                    before = self.kubelet.because(cause if number else None)
                    worker.resolve_callback(waiter[2])()
                    self.kubelet.because(before)

    def _survives_outage(self, key: Key) -> bool:
        """Check whether a real kubelet would know an object, or its absence, without asking."""
        if key[0] not in ("ConfigMap", "Secret") or key not in self.entries:
            return False
        obj, read_ns, error = self.entries[key]
        if key in self.kept:
            obj = self.kept[key]
        elif error:
            return False
        if get(obj, "immutable") or self.kubelet.now - read_ns < MAX_IDLE_NS:
            return True
        # A mounted object is read every minute, although a long skip leaves those reads out.
        return any(worker.mounting.has_mounted(key) for worker in self.kubelet.workers.values())

    def _record_use(self, waiter: tuple[str, int, str], kind: str, name: str, obj: Obj) -> None:
        """Record which version of a Secret or a ConfigMap a pod gets, and what for."""
        if kind not in ("Secret", "ConfigMap") or name == CERTIFICATE:
            return
        uid, _, reply = waiter
        if worker := self.kubelet.workers.get(uid):
            use = [PURPOSES.get(reply, "container"), f"{kind} {name}", hash_contents(obj)]
            pods = self.kubelet.world.detail.get("fetched_for", {})
            self.kubelet.note(fetched_for={**pods, worker.key: [*pods.get(worker.key, ()), use]})


@memoize_by_identity
def hash_contents(obj: Obj) -> str:
    """Identify the data of a Secret or a ConfigMap, which a change to its labels leaves alone."""
    contents = [obj.get(field) or {} for field in ("data", "binaryData")]
    return f"{crc32(json.dumps(contents, sort_keys=True).encode()):08x}"


def get_resource_version(obj: Obj | None) -> str:
    """Return an object's resourceVersion, or an empty string for None."""
    return str(get(obj, "metadata", "resourceVersion", default=""))
