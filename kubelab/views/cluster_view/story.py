"""Work out the actor, the objects and the messages of one step of the cluster view.

A step covers the events since the previous stop. Each write becomes an arrow from the client that
requested it to the object, so nothing in the picture changes without an arrow. The step's decision
also gets an arrow for the watch event that triggered it. Only the written objects, their owners and
their closest relatives are drawn.

Upstream: the audit log records who wrote an object, and `ownerReferences` record its owners.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get
from kubelab.api.podstatus import PodSummary, is_true
from kubelab.api.status_conditions import get_condition
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.past import find_object
from kubelab.explain.writers import get_author, get_decision, get_request
from kubelab.sim.kernel import Event
from kubelab.sim.reasons import DECISION_KEY
from kubelab.sim.trace import Trace
from kubelab.sim.tree import VIEW_CACHE_LIMIT, memoize_by_identity
from kubelab.views.core.decisions import (
    describe_action,
    is_decision,
    is_refusal,
)
from kubelab.views.core.evidence import Fact, cite, cite_name, compute
from kubelab.views.core.palette import get_actor, get_label

# The maximum number of events to search, and the maximum number of object cards.
MAX_SEARCHED_EVENTS, MAX_CARDS = 4_000, 4
# The components on a node, and how many causes to follow back to find the pod they act on.
ON_NODES, MAX_POD_CAUSES = ("kubelet/", "runtime/"), 4
WRITES = ("txn", "put", "delete_range", "apply", "change")
# Kinds that are never drawn: heartbeats, Events, and Endpoints, which mirror EndpointSlices.
HIDDEN_KINDS = ("Lease", "Event", "Endpoints", "")
# The fields to draw for each kind. A card shows the first two that are set.
FIELDS: dict[str, tuple[tuple[str, tuple[str, ...]], ...]] = {
    "Service": (("ClusterIP", ("spec", "clusterIP")),),
    "PersistentVolumeClaim": (
        ("status", ("status", "phase")),
        ("volume", ("spec", "volumeName")),
    ),
    "PersistentVolume": (("status", ("status", "phase")),),
    "Namespace": (("status", ("status", "phase")),),
    "CronJob": (("schedule", ("spec", "schedule")),),
    "HorizontalPodAutoscaler": (
        ("desired", ("status", "desiredReplicas")),
        ("current", ("status", "currentReplicas")),
    ),
    "PodDisruptionBudget": (("allowed", ("status", "disruptionsAllowed")),),
}
RANKS = (
    "Namespace",
    "CronJob",
    "Deployment",
    "StatefulSet",
    "DaemonSet",
    "Job",
    "ReplicaSet",
    "ReplicationController",
    "Service",
    "EndpointSlice",
    "PersistentVolumeClaim",
    "Pod",
)
POD = len(RANKS) - 1
# The status of a pod that is running but does not receive traffic yet.
UNREADY = "Running, not ready"
# The status that kubectl prints for a cordoned node.
CORDONED = "SchedulingDisabled"


class Write(NamedTuple):
    """A write of an object, and the client that requested it."""

    event: int
    kind: str
    name: str
    who: str
    text: str


def get_actor_name(trace: Any, event: Event) -> str:
    """Return the actor of an event, such as `scheduler` or `controller/replicaset`.

    For a rejected request, the actor is the client that sent it.
    """
    if event.target == "faults":
        return "you"
    if is_refusal(event):
        return _get_author_name(trace, event)
    controller = event.detail.get("controller")
    if controller and controller == event.detail.get("stand_in"):
        return str(event.target)
    return f"controller/{controller}" if controller else str(event.target)


def get_actor_label(who: str) -> str:
    """Return an actor's display name."""
    head, _, name = who.partition("/")
    if head == "controller":
        return ACTORS.get(name, f"{name.capitalize()} controller")
    return get_label(who)


def get_tone(who: str) -> str:
    """Return an actor's color."""
    return "controllers" if who.startswith("controller/") else get_actor(who)


def find_writes(cluster: ClusterLike, since: int, event: int) -> list[Write]:
    """Return the object writes after `since` and up to `event`, counting each revision once."""
    trace, out, newest = cluster.trace, [], 0
    for index in range(max(since, event - MAX_SEARCHED_EVENTS), event):
        item = trace[index]
        detail = item.detail
        if (
            item.verb not in WRITES
            or not item.target.startswith("etcd")
            or not detail.get("change")
        ):
            continue
        revision = int(detail.get("revision") or 0)
        if revision <= newest:
            continue
        newest = revision
        if item.actor == "cluster":
            # For an imported cluster, the trace contains the change but not the request behind it.
            if detail.get("name") and detail["kind"] not in HIDDEN_KINDS:
                full = "/".join(filter(None, (detail.get("namespace"), detail["name"])))
                caption = str(detail["change"])
                out.append(Write(item.id, detail["kind"], full, item.actor, caption))
            continue
        request = get_request(trace, item)
        kind = str(request.detail.get("kind") or "") if request is not None else ""
        if request is None or kind in HIDDEN_KINDS:
            continue
        name = str(detail["key"]).split("/")
        full = "/".join(name[-2:]) if request.detail.get("namespace") else name[-1]
        out.append(
            Write(
                item.id, kind, full, _get_author_name(trace, item), _classify_write(item, request)
            )
        )
    return out


def filter_visible_writes(moment: Any, before: Any, found: list[Write]) -> list[Write]:
    """Return the writes that change a card, or all of the writes if none does."""

    def is_visible(write: Write) -> bool:
        previous, now = (find_object(at, write.kind, write.name) for at in (before, moment))
        if previous is None or now is None:
            return True
        return describe_object(previous, write.kind) != describe_object(now, write.kind)

    return [write for write in found if is_visible(write)] or found


def _cite_author(write: Event) -> Fact:
    """Cite who asked for a write: the controller, if there is one, or else the component."""
    decision = get_decision(write)
    if decision is not None and decision.actor != get_author(write):
        return cite(write, DECISION_KEY, "actor")
    return cite(write, "author" if "author" in write.detail else "actor")


def _get_author_name(trace: Trace, write: Event) -> str:
    """Name the author of a write as `get_actor_name` names the actor of an event."""
    author, decision = get_author(write), get_decision(write)
    if decision is None:
        return author
    if decision.actor != author:
        return f"controller/{decision.actor}"
    is_operator = author.startswith("operator/")
    return get_actor_name(trace, trace[decision.event - 1]) if is_operator else author


def cite_request(trace: Trace, event: Event) -> list[Fact]:
    """Cite the sender and the receiver of the request behind a write or a rejection."""
    return [_cite_author(event), cite(get_request(trace, event) or event, "target")]


def get_trace_names(actor: str) -> tuple[str, ...]:
    """Return the names under which an actor of the picture appears in the trace."""
    role, _, name = actor.partition("/")
    if role == "you":
        return actor, "you", "you/*", "faults"
    # A fault that affects a whole machine names the node, and is drawn at its kubelet.
    if role == "kubelet":
        return actor, name
    return (actor, name, f"operator/{name}") if role == "controller" else (actor,)


def cite_fault_target(event: Event, actor: str) -> list[Fact]:
    """Cite who injects a fault, and the field of its event that names the affected component."""
    detail = event.detail
    paths: list[tuple[str | int, ...]] = [("node",), ("runtime",)]
    paths += [(key, n) for key in ("started", "stopped") for n in range(len(detail.get(key) or ()))]
    for index, group in enumerate(detail.get("groups") or ()):
        paths += [("groups", index, n) for n in range(len(group))]
    facts = (cite(event, *path) for path in paths)
    target = next(fact for fact in facts if fact["value"] in get_trace_names(actor))
    return [cite(event, "actor"), target]


def _classify_write(write: Event, request: Event) -> str:
    """Classify a write as `binding`, `status`, `create`, `delete` or `update`."""
    detail = request.detail
    if detail.get("subresource") == "binding":
        return "binding"
    if detail.get("subresource") == "status":
        return "status"
    return {"create": "create", "delete": "delete"}.get(str(write.detail["change"]), "update")


def watch_event(trace: Any, event: Event) -> Event | None:
    """Return the watch event that led to a decision, unless it led to an earlier one."""
    at: Event | None = event
    for _ in range(8):
        if at is None or (at is not event and is_decision(at)):
            return None
        if at.verb == "watched" and at.target == event.target:
            return at
        at = trace[at.cause - 1] if at.cause else None
    return None


def describe_watch_event(trace: Any, event: Event) -> tuple[str, str, str] | None:
    """Return the kind, object name and type of the watch event that led to a decision."""
    watched = watch_event(trace, event)
    detail = watched.detail if watched is not None else {}
    kind, name = str(detail.get("kind") or ""), str(detail.get("name") or "")
    if kind in HIDDEN_KINDS or not name:
        return None
    full = f"{detail['namespace']}/{name}" if detail.get("namespace") else name
    return kind, full, str(detail.get("type") or "")


def name_decision_subject(event: Event) -> str:
    """Name the subject of a similar decision: a node, a pod with its node, or an object."""
    detail = event.detail
    if event.verb == "schedule_one":
        return f"{detail.get('node') or 'no node'} for pod {str(detail['pod']).rpartition('/')[2]}"
    place = event.target.partition("/")[2]
    return place or str(detail.get("key", "")).removeprefix("default/")


def list_fault_targets(event: Event) -> list[list[str]]:
    """Return the key of the affected piece and an arrow label for each target of a fault."""
    detail, begins = event.detail, event.verb == "begin"
    if event.target != "faults" or detail.get("pod"):
        return []
    if detail.get("node"):
        captions = {"begin": "power on", "halt": "power off", "expire": "expire certificate"}
        caption = captions.get(event.verb, event.verb.replace("_", " "))
        return [[f"actor/kubelet/{detail['node']}", caption]]
    if detail.get("runtime"):
        caption = "fill the disk" if detail.get("full") else "free the disk"
        if event.verb == "take_pids":
            caption = "use up PIDs" if detail.get("gone") else "free PIDs"
        return [[f"actor/{detail['runtime']}", caption]]
    groups = sorted(detail.get("groups") or (), key=len)
    cut = [name for name in (groups[0] if groups else ()) if name.startswith("kubelet/")]
    parts = detail.get("started") or detail.get("stopped") or ()
    word = "cut off" if cut else "start" if begins else "stop"
    return [[f"actor/{name}", word] for name in (cut or parts)][:MAX_CARDS]


def _describe_program(event: Event) -> dict[str, str]:
    """Describe what a client pod does, and what the pod that responds to it does."""
    detail = event.detail
    pod, other = str(detail.get("pod") or ""), detail.get("answered_by")
    if other:
        return {
            pod: f"receives {detail.get('status')}",
            str(other): f"replies {detail.get('status')}",
        }
    caption = f"looks up {detail.get('name')}" if event.verb == "resolve" else "sends a request"
    return {pod: "gets no reply" if detail.get("error") else caption} if pod else {}


def describe_pod_actions(trace: Any, events: list[Event], written: set[str]) -> dict[str, str]:
    """Describe what is happening to each pod whose object was not written in this step."""
    out: dict[str, str] = {}
    for event in events:
        out |= _describe_program(event) if event.target.startswith("tools/") else {}
        if event.target == "faults" and event.detail.get("pod"):
            out[str(event.detail["pod"])] = "container killed"
    for event in events:
        at: Event | None = event
        for _ in range(MAX_POD_CAUSES if event.target.startswith(ON_NODES) else 0):
            if at is None or at.detail.get("pod"):
                break
            at = trace[at.cause - 1] if at.cause else None
        pod = str(at.detail.get("pod") or "") if at is not None else ""
        if pod and pod not in written and event.target.startswith(ON_NODES):
            verb, about = describe_action(event)
            out[pod] = verb if about == pod.rpartition("/")[2] else f"{verb} {about}".strip()
    return out


# The controller that creates each kind. For pods and Jobs, it depends on the owner.
CREATING_CONTROLLERS = {
    "ReplicaSet": "deployment",
    "EndpointSlice": "endpointslice",
    "Node": "nodelifecycle",
}


def controller_of(obj: Any, kind: str) -> str:
    """Return the controller that manages an object, or an empty string if there is none."""
    owner = next(
        (ref for ref in obj["metadata"].get("ownerReferences") or () if ref.get("controller")), None
    )
    name = CREATING_CONTROLLERS.get(kind) or (str(owner["kind"]).lower() if owner else "")
    return f"controller/{name}" if name in ACTORS else ""


def describe_object(obj: Any, kind: str) -> dict[str, Any]:
    """Return the data for an object's card: its kind, its name and up to two fields."""
    metadata = obj["metadata"]
    return {
        "kind": kind,
        "name": get_full_name(obj),
        "short": metadata["name"],
        "fields": [[label, value] for label, value in get_summary_fields(obj, kind) if value != ""][
            :2
        ],
        "leaving": bool(metadata.get("deletionTimestamp")),
    }


def get_full_name(obj: Any) -> str:
    """Return `namespace/name`, or only the name for a cluster-scoped object."""
    metadata = obj["metadata"]
    namespace = metadata.get("namespace")
    return f"{namespace}/{metadata['name']}" if namespace else str(metadata["name"])


def _get_status(pod: Any) -> str:
    word = PodSummary(pod).label
    return UNREADY if word == "Running" and not is_true(pod.get("status"), "Ready") else word


_status = memoize_by_identity(_get_status, VIEW_CACHE_LIMIT)


def get_summary_fields(obj: Any, kind: str) -> list[tuple[str, str]]:
    """Return the labels and values that summarize an object's state."""
    if kind == "Pod":
        node = str(get(obj, "spec", "nodeName", default="none"))
        return [("node", node), ("status", _status(obj))]
    if kind == "Node":
        ready = get_condition(obj, "Ready").get("status", "Unknown")
        taints = get(obj, "spec", "taints") or ()
        keys = dict.fromkeys(str(taint.get("key", "")).rpartition("/")[2] for taint in taints)
        evicts = any(taint.get("effect") == "NoExecute" for taint in taints)
        caption = ", ".join(keys) + " (NoExecute)" * evicts
        status = "Ready" if ready == "True" else "NotReady"
        status += f", {CORDONED}" if get(obj, "spec", "unschedulable") else ""
        return [("status", status), ("taint", caption or "none")]
    if kind == "EndpointSlice":
        rows = obj.get("endpoints") or ()
        ready = sum(get(row, "conditions", "ready", default=True) is not False for row in rows)
        return [("endpoints", str(len(rows))), ("ready", str(ready))]
    if kind == "Job":
        return [
            ("desired", str(get(obj, "spec", "completions", default=1))),
            ("succeeded", str(get(obj, "status", "succeeded", default=0))),
        ]
    if kind == "DaemonSet":
        return [
            ("desired", str(get(obj, "status", "desiredNumberScheduled", default=0))),
            ("ready", str(get(obj, "status", "numberReady", default=0))),
        ]
    if get(obj, "spec", "replicas") is not None:
        return [
            ("desired", str(get(obj, "spec", "replicas"))),
            ("ready", str(get(obj, "status", "readyReplicas", default=0))),
        ]
    return [(label, str(get(obj, *path, default=""))) for label, path in FIELDS.get(kind, ())]


def label_status_change(old: str, new: str) -> str:
    """Return a short arrow label for a change in the status of a pod or node."""
    if (old, new) == (UNREADY, "Running"):
        return "ready"
    if CORDONED in new or CORDONED in old:
        return "cordoned" if CORDONED in new else "uncordoned"
    return "delete" if new == "Terminating" else new


def choose_objects(
    moment: Any,
    before: Any,
    touched: list[tuple[str, str]],
    own: tuple[str, str] | None,
    unscheduled: Sequence[str] = (),
) -> tuple[list[Any], list[Any]]:
    """Return the objects that get a card and the relatives that do not, with owners first.

    `touched` lists the kind and name of each object in the step, and `own` is the first object that
    the decision itself wrote. An object that the step deleted is still drawn. The `unscheduled`
    pods are always included, because no node shows them.
    """
    involved: dict[tuple[str, str], Any] = {}
    for kind, name in touched:
        obj = find_object(moment, kind, name) or find_object(before, kind, name)
        if obj is not None:
            involved.setdefault((kind, name), obj)
    family = dict(involved)
    known: set[Any] = set()
    for (kind, _), obj in list(involved.items()):
        # Pods with the same owner have the same relatives.
        owner = _get_owner_uid(obj)
        if kind == "Pod" and owner in known:
            continue
        known.add(owner)
        for owner_kind, above in _list_owners(moment, obj):
            family.setdefault((owner_kind, get_full_name(above)), above)
        for other_kind, other in _list_relatives(moment, kind, obj):
            family.setdefault((other_kind, get_full_name(other)), other)
    unrelated = {("Pod", name) for name in unscheduled} - family.keys()
    pods = {("Pod", get_full_name(pod)): pod for pod in moment.list("Pod")} if unrelated else {}
    # Counting only the unscheduled pods of an owner that is drawn would hide its other pods.
    owners = {_get_owner_uid(pod) for key, pod in pods.items() if key in unrelated}
    owners &= {obj["metadata"].get("uid") for obj in family.values()} - {None}
    unrelated |= {key for key, pod in pods.items() if _get_owner_uid(pod) in owners} - family.keys()
    family |= {key: pod for key, pod in pods.items() if key in unrelated}
    names = sorted(family, key=lambda key: _sort_key(key, family[key]))
    room = MAX_CARDS if len(names) <= MAX_CARDS else MAX_CARDS - 1
    # Prefer the written object, then owners, then the step's other objects, then relatives.
    near = {key: at for at, key in enumerate(involved)}
    priority = {
        key: (
            key in unrelated,
            key != own,
            _get_kind_order(key[0]) >= POD,
            near.get(key, len(near)),
            at,
        )
        for at, key in enumerate(names)
    }
    kept = set(sorted(names, key=priority.__getitem__)[:room])
    rows = [(*key, family[key]) for key in names]
    return [row for row in rows if row[:2] in kept], [row for row in rows if row[:2] not in kept]


def summarize_objects(
    left: list[Any], read_at: Mapping[str, int] | None = None
) -> dict[str, Any] | None:
    """Return the data for the card that summarizes all objects without a card of their own."""
    if not left:
        return None
    kinds = list(dict.fromkeys(kind for kind, _, _ in left))
    noun = kinds[0] if len(kinds) == 1 else "object"
    read_at = read_at or {"": 0}
    groups: dict[str, list[Fact]] = {}
    for kind, name, obj in left:
        fact = cite_name(kind, name, read_at.get(f"{kind} {name}", read_at[""]))
        groups.setdefault(_status(obj) if noun == "Pod" else kind, []).append(fact)
    lines = [
        (word + "s" * (len(group) > 1 and noun != "Pod"), group) for word, group in groups.items()
    ]
    if lines[2:]:
        # The card has room for two lines.
        lines[1:] = [("others", [fact for _, group in lines[1:] for fact in group])]
    counts = [compute("count", *group) for _, group in lines]
    return {
        "title": f"{len(left)} more {noun}{'s' if len(left) > 1 else ''}",
        "fields": [[word, str(len(group))] for word, group in lines],
        "facts": [compute("sum", *counts), *counts],
        "names": [f"{kind} {name}" for kind, name, _ in left],
    }


def _get_owner_uid(obj: Obj) -> str | None:
    return next((ref.get("uid") for ref in obj["metadata"].get("ownerReferences") or ()), None)


def _get_kind_order(kind: str) -> int:
    return RANKS.index(kind) if kind in RANKS else len(RANKS)


def _sort_key(key: tuple[str, str], obj: Any) -> tuple[int, str, str]:
    return _get_kind_order(key[0]), str(obj["metadata"].get("creationTimestamp", "")), key[1]


def _list_owners(moment: Any, obj: Any) -> list[tuple[str, Any]]:
    """Return an object's chain of owners, starting with the direct owner."""
    out: list[tuple[str, Any]] = []
    while len(out) < MAX_CARDS:
        refs = obj["metadata"].get("ownerReferences") or ()
        ref = next((ref for ref in refs if ref.get("controller")), None)
        if ref is None:
            return out
        namespace = obj["metadata"].get("namespace", "")
        owner = find_object(moment, ref["kind"], f"{namespace}/{ref['name']}")
        if owner is None:
            return out
        out.append((ref["kind"], owner))
        obj = owner
    return out


def _list_relatives(moment: Any, kind: str, obj: Any) -> list[tuple[str, Any]]:
    """Return an object's dependents and siblings."""
    namespace = obj["metadata"].get("namespace")
    if namespace is None:
        return []
    uids = {obj["metadata"].get("uid")}
    uids |= {ref["uid"] for ref in obj["metadata"].get("ownerReferences") or () if "uid" in ref}
    if kind == "Service":
        name = obj["metadata"]["name"]
        slices = moment.list("EndpointSlice", namespace)
        label = "kubernetes.io/service-name"
        return [
            ("EndpointSlice", item)
            for item in slices
            if (item["metadata"].get("labels") or {}).get(label) == name
        ]
    out = []
    for child_kind in ("ReplicaSet", "Job", "Pod"):
        if child_kind == "ReplicaSet" and kind != "Deployment":
            continue
        for item in moment.list(child_kind, namespace):
            refs = item["metadata"].get("ownerReferences") or ()
            if any(ref.get("uid") in uids for ref in refs):
                out.append((child_kind, item))
    return out
