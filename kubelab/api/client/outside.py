"""Real programs that use a served cluster, each as a component named `outside/<program>`.

The component sends the program's requests and receives its watch events, so that the trace and the
views show the program under its own name. The name is only a label, and grants no permissions.

kubelab cannot see why a real program writes. It infers the cause: the latest change that the
program was sent about a related object. Such an event has the detail `inferred`.

See also: `docs/reference/serving.md`.
"""

from __future__ import annotations

import re
from contextlib import suppress
from typing import NamedTuple

from kubelab.api.client.user import UserClient
from kubelab.api.credentials import token_stamps
from kubelab.api.credentials.users import EXPIRED_CERTIFICATE_USER, SERVICE_ACCOUNT
from kubelab.api.helpers.origins import find_root_cause, find_write_event
from kubelab.api.objects import EMPTY, Obj, freeze, get
from kubelab.api.protobuf import wire
from kubelab.api.rest import ADMIN, Request, Response
from kubelab.sim.kernel import SECOND, World
from kubelab.sim.links import OUTSIDE

MAX_PROGRAMS, MAX_NAME_LENGTH, MAX_SIGHTINGS = 32, 40, 20_000
# A write to an unrelated object is attributed to a watch event that is at most this old.
MAX_REACTION_NS = 2 * SECOND
# These tools only carry out the user's commands.
USER_TOOLS = ("", "curl", "helm", "k9s", "kubectl", "kubelab", "mozilla", "wget", "you")
# These libraries do not reveal the name of the program that uses them.
LIBRARIES = {
    "openapi-generator": "api-client",
    "swagger-codegen": "api-client",
    "go-http-client": "go-client",
    "node-fetch": "node-client",
    "python": "python-client",
    "python-httpx": "python-client",
    "python-requests": "python-client",
    "python-urllib": "python-client",
    "python-urllib3": "python-client",
}
# A UID looks the same in JSON, YAML and protobuf.
UID = re.compile(rb"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
PATH = re.compile(
    r"/(?:api|apis/[^/]+)/[^/]+/(?:watch/)?"
    r"(?:namespaces/(?P<namespace>[^/]+)/(?!status$|finalize$))?"
    r"(?P<plural>[^/]+)(?:/(?P<name>[^/]+))?(?P<subresource>/.+)?"
)


def identify_client(world: World, request: Request) -> str:
    """Return the component that stands for the sender of a request on the socket."""
    headers = {name.lower(): str(value) for name, value in request.headers.items()}
    token = headers.get("authorization", "").partition(" ")[2].strip()
    user = request.user or token_stamps.read_subject(token)
    agent = headers.get("user-agent", "")
    name = _to_name(re.split("[/ ]", agent, maxsplit=1)[0].removesuffix(".exe"))
    if user in ("", EXPIRED_CERTIFICATE_USER):
        # A client without valid credentials does not get to choose a name.
        return "you" if name in USER_TOOLS else f"{OUTSIDE}anonymous"
    if user != ADMIN and (not name or name in LIBRARIES):
        name = _to_name(user.rpartition(":")[2])
    elif name in LIBRARIES:
        name = "python-client" if agent.endswith("/python") else LIBRARIES[name]
    if name in USER_TOOLS or re.fullmatch(r"kubectl[-._]?v?[\d.]+", name):
        return "you"
    if OUTSIDE + name in world.components:
        return OUTSIDE + name
    count = sum(one.startswith(OUTSIDE) for one in world.components)
    return OUTSIDE + (name if count < MAX_PROGRAMS else "other-programs")


def _to_name(text: str) -> str:
    return re.sub(r"[^a-z0-9._]+", "-", text[:MAX_NAME_LENGTH].lower()).strip("-")


class Sighting(NamedTuple):
    """A version of an object that a program was sent, and the event that explains it."""

    event: int
    description: str
    uid: str
    owners: tuple[str, ...]


class OutsideProgram(UserClient):
    def __init__(self, name: str, servers: tuple[str, ...]) -> None:
        super().__init__(servers=servers)
        self.name = name
        # The latest sighting by UID, by `owned/UID` for its owners, and by `plural/namespace/name`.
        self.sightings: dict[str, Sighting] = {}
        self.latest: Sighting | None = None
        self.latest_ns = 0

    def ask(self, token: int, request: Request, watch: bool) -> None:
        # The controller manager appends the service account of each controller to its User-Agent.
        agent = str(request.headers.get("User-Agent", ""))
        if SERVICE_ACCOUNT in agent:
            self.note(account=_to_name(agent.rpartition(":")[2]))
        if watch and "watch" in request.query:
            self.note(watches=True)
        if request.method != "GET" and (cause := self._infer_cause(request)):
            self.follows(cause.event)
            self.note(inferred=cause.description)
        super().ask(token, request, watch)

    def _infer_cause(self, request: Request) -> Sighting | None:
        path = PATH.fullmatch(request.path)
        if path is None or path["plural"].endswith(("leases", "reviews")):
            return None
        target = self.sightings.get(f"{path['plural']}/{path['namespace'] or ''}/{path['name']}")
        uids = [target.uid] if target else []
        # A binding or a status is about the object itself, whereas its owner decides the rest.
        if not (target and path["subresource"]):
            body = request.body if isinstance(request.body, bytes) else repr(request.body).encode()
            uids += [*(target.owners if target else ()), *map(bytes.decode, UID.findall(body))]
        related = (self.sightings.get(key) for uid in uids for key in (uid, f"owned/{uid}"))
        recent = self.latest if self.now - self.latest_ns <= MAX_REACTION_NS else None
        return max(filter(None, related), default=recent)

    def watched(self, call_id: int, type_: str, obj: Obj) -> None:
        super().watched(call_id, type_, obj)
        call, world = self.calls.get(call_id), self.world
        if call is None or type_ not in ("ADDED", "MODIFIED", "DELETED"):
            return
        metadata = obj.get("metadata", EMPTY)
        self.note(namespace=metadata.get("namespace", ""), name=metadata.get("name", ""))
        write = self._find_write(obj)
        if write and world.trace.get_root_cause_id(write) != find_root_cause(world, world.cause):
            # This is one of a watch's initial events, which report earlier writes.
            self.follows(write)
        sighting = self._remember(call.request, obj, obj.get("kind", ""), world.current)
        if sighting is not None:
            self.latest, self.latest_ns = sighting, self.now

    def response(self, call_id: int, response: Response) -> None:
        call, body = self.calls.get(call_id), response.body
        super().response(call_id, response)
        if call is None or call.request.method != "GET" or not response.ok:
            return
        if isinstance(body, bytes) and body.startswith(wire.PREFIX):
            with suppress(wire.WireError):
                body = freeze(wire.decode_metadata(body))
        if isinstance(body, Obj):
            kind, items = str(body.get("kind", "")), body.get("items")
            is_list = kind.endswith("List") and isinstance(items, (list, tuple))
            for obj in body["items"] if is_list else (body,):
                if isinstance(obj, Obj):
                    self._remember(
                        call.request, obj, kind.removesuffix("List"), self._find_write(obj)
                    )

    def _find_write(self, obj: Obj) -> int | None:
        revision = str(get(obj, "metadata", "resourceVersion"))
        return find_write_event(self.world, int(revision)) if revision.isdecimal() else None

    def _remember(
        self, request: Request, obj: Obj, kind: str, event: int | None
    ) -> Sighting | None:
        path, metadata = PATH.fullmatch(request.path), obj.get("metadata", EMPTY)
        if not (event and path and "uid" in metadata) or path["plural"] in ("leases", "events"):
            return None
        name, uid = metadata.get("name"), metadata["uid"]
        owners = tuple(owner.get("uid", "") for owner in metadata.get("ownerReferences") or ())
        what = f"{path['plural']}/{name}" if kind.startswith("PartialObject") else f"{kind} {name}"
        sighting = Sighting(event, what, uid, owners)
        place = f"{path['plural']}/{metadata.get('namespace', '')}/{name}"
        for key in (uid, place, *(f"owned/{owner}" for owner in owners)):
            self.sightings[key] = max(sighting, self.sightings.pop(key, sighting))
        while len(self.sightings) > MAX_SIGHTINGS:
            del self.sightings[next(iter(self.sightings))]
        return sighting

    def discard_past(self, event: int, ns: int) -> None:
        self.sightings = {key: one for key, one in self.sightings.items() if one.event > event}
