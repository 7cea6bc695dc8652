"""Collect the ownership trees and the pods that each Service selects.

The trees follow `ownerReferences` from a top-level object, such as a Deployment, down to its pods.
If a selector matches no pods, the labels of the closest pod are shown next to it, which makes typos
easy to spot. A step marks the objects that it is about, and draws each write as a request from the
component that made it.

A custom resource appears if it owns a pod or a workload.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import islice
from typing import Any, NamedTuple

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.links.labels import read_labels
from kubelab.api.helpers.revisions import REVISION
from kubelab.api.objects import Obj, controller_of, get, labels_of, name_of
from kubelab.api.selectors import selector_from_set
from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.cut import Cut
from kubelab.explain.health.links.services import Candidate, compare_selector
from kubelab.explain.past import find_object, split_name
from kubelab.explain.records.actions import is_user_action
from kubelab.explain.records.outages import Outages
from kubelab.sim.interface.plurals import get_natural_sort_key
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject
from kubelab.sim.templates import format_subject
from kubelab.sim.tree import EMPTY, memoize_by_identity
from kubelab.views.architecture_view.facts.pod_rows import describe_names, get_pod_state
from kubelab.views.architecture_view.facts.story_state import (
    Objects,
    StoryState,
    find_story,
    read_kind,
)
from kubelab.views.architecture_view.facts.traffic import is_primary_slice
from kubelab.views.core.arguments import require_cluster, require_string
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.drawing.evidence import Fact, cite_object, compute
from kubelab.views.core.drawing.marks import GONE
from kubelab.views.core.drawing.stand_ins import get_stand_in_names
from kubelab.views.core.drawing.workload_colors import WorkloadColors, get_workload_colors
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.inspection.facts import list_other_owners
from kubelab.views.core.stepping.steppers import SummaryStepper
from kubelab.views.core.stepping.stop_filter import StatefulFilter
from kubelab.views.core.stepping.tour import list_checked_change
from kubelab.views.core.view import Kind, View
from kubelab.views.owners_view import acting, places, tree, trial, writes

OWNER_KINDS = (
    "Deployment",
    "StatefulSet",
    "DaemonSet",
    "CronJob",
    "Job",
    "ReplicaSet",
    "ReplicationController",
)
KEY_PREFIXES = tuple(
    f"/registry/{name}/"
    for name in (
        "deployments",
        "replicasets",
        "statefulsets",
        "daemonsets",
        "jobs",
        "cronjobs",
        "controllers",
        "pods",
        "services/specs",
        "endpointslices",
    )
)
WRITES = ("put", "txn", "delete_range", "apply", "change", "gap")
# The label that links an EndpointSlice to its Service.
SERVICE_NAME_LABEL = "kubernetes.io/service-name"
SYSTEM = "kube-system"
# The search field appears when there are more objects than this.
SEARCH_THRESHOLD = 20
# A chapter marks all of its objects, but only this many of its writes can have an arrow.
MAX_READ_WRITES = 40
CARD_LISTS = ("trees", "gone", "services", "gone_services")
GONE_ROW = {"state": "leaving", "word": "deleted", "mark": GONE, "is_gone": True}
# The desired and the achieved count of the kinds that do not simply have replicas.
COUNT_FIELDS = {
    "Job": (("spec", "completions"), ("status", "succeeded")),
    "DaemonSet": (("status", "desiredNumberScheduled"), ("status", "numberReady")),
}
REPLICA_FIELDS = (("spec", "replicas"), ("status", "readyReplicas"))


def owners(
    cluster: ClusterLike,
    namespace: str | None = None,
    *,
    by: str | None = None,
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show which objects own which, and what their selectors match.

    Click an object to try other labels or to preview its deletion. Each step marks the objects that
    it is about. The cards of deleted objects stay until your next action.

    Args:
        cluster: The cluster.
        namespace: The namespace. The default is all except the system namespaces.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`. By default, the
            buttons step by chapter, and `step` by decision.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.owners(c, "default").back()
    """
    require_cluster(cluster, KIND.name)
    return View(
        cluster,
        KIND,
        {"namespace": namespace and require_string(namespace, "a namespace")},
        by=by,
        python_by="decision",
        play=play,
        projector=projector,
    )


def is_stop(event: Event, by: str, options: dict[str, Any]) -> bool:
    """Check whether an event is a user action, a creation, a deletion or, by message, an update."""
    if is_user_action(event) and not event.target.startswith("tools/"):
        return True
    detail = event.detail
    if event.verb not in WRITES or not event.target.startswith("etcd"):
        return False
    key = str(detail.get("key", ""))
    if not detail.get("change") or not key.startswith(KEY_PREFIXES):
        return False
    namespace = key.removeprefix(next(f for f in KEY_PREFIXES if key.startswith(f))).partition("/")[
        0
    ]
    wanted = options.get("namespace")
    if namespace != wanted if wanted else namespace == SYSTEM:
        return False
    return by == "message" or detail["change"] != "update"


@dataclass
class _FilterState:
    newest_revision: int = 0


def make_stop_filter(
    cluster: ClusterLike, by: str, options: dict[str, Any]
) -> Callable[[Event], bool]:

    def is_first_stop(event: Event, state: _FilterState) -> bool:
        if not is_stop(event, by, options):
            return False
        # Every etcd member applies the same write, but only the first one is a step.
        revision = int(event.detail.get("revision") or 0) if event.target.startswith("etcd") else 0
        is_new = revision > state.newest_revision
        state.newest_revision = max(revision, state.newest_revision)
        return is_new or not revision

    return StatefulFilter(is_first_stop, _FilterState())


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return the trees, the Services and the step's writes."""
    cut, story = cursor.get_cut(), find_story(cluster, cursor.event)
    state = StoryState(cluster, story, cut)
    moment = state.snapshot
    selected = trial.get_selected_object(cluster, moment, (*OWNER_KINDS, "Pod", "Service"))
    chapter = cursor.chapter if options.get("events") else None
    events = dict.fromkeys(chapter.events if chapter else [cursor.focus])
    steps = [step for one in islice(events, MAX_READ_WRITES) if (step := _read_step(cluster, one))]
    seen = _read_objects(state, options, selected, steps)
    who = _describe_actor(cluster, seen, steps, chapter)
    tones = acting.get_tones(chapter) if chapter else {}
    if who and not chapter:
        tones = {Subject(*steps[0].subject): who["actor"]}
    for row in _iter_cards(seen):
        row["writer"] = tones.get(Subject(row.get("kind", "Service"), row["name"]), "")
        row["changed"] = row["changed"] or bool(row["writer"])
    previous = None
    if who and who["arrows"] and (cut.before or cursor.event == cursor.focus):
        earlier = StoryState(cluster, story, cut.before or Cut(cursor.focus - 1))
        previous = _read_objects(earlier, options, selected, [], earlier.cut.end)
    colors = get_workload_colors(cluster, cursor.event)
    for objects in filter(None, (seen, previous)):
        _add_tones([row for name in CARD_LISTS for row in objects[name]], colors)
        _mark_dead_pods(objects["trees"], moment, Outages(cluster, cursor.event))
    return {
        "revision": moment.revision,
        "focus": cursor.focus,
        "chosen": selected,
        "event": cursor.focus,
        "namespace": options.get("namespace") or "",
        **seen,
        "who": who,
        "was": previous,
    }


def _iter_cards(seen: tree.Row) -> Iterator[tree.Row]:
    return tree.iter_rows([row for name in CARD_LISTS for row in seen[name]])


def _add_tones(rows: list[dict[str, Any]], colors: WorkloadColors) -> None:
    for row in tree.iter_rows(rows):
        row["tone"] = colors.get_tone(row.get("kind", "Service"), row["name"])
        if row.get("kind") == "Pod":
            row |= describe_names(row["name"], colors)


def _add_marks(rows: list[tree.Row], story: StoryState) -> None:
    stored: dict[str, Objects] = {}
    for row in tree.iter_rows(rows):
        subject = Subject(row.get("kind", "Service"), row["name"])
        if subject.kind not in stored:
            stored[subject.kind] = read_kind(story.snapshot, subject.kind)
        row["mark"] = story.find_mark(subject, stored[subject.kind].get(subject))


def _mark_dead_pods(rows: list[dict[str, Any]], moment: SnapshotLike, outages: Outages) -> None:
    """Correct the pods that are stored as Running only because nothing can report otherwise."""
    for row in tree.iter_rows(rows) if outages.stopped or outages.groups else ():
        if row["kind"] == "Pod" and row["word"] == "Running":
            node = get(find_object(moment, "Pod", row["name"]), "spec", "nodeName", default="")
            state, word = outages.correct_pod(row["name"], node, row["state"], row["word"])
            if state != "unreported":
                row["state"], row["word"] = state, word


class Step(NamedTuple):
    """The write of a step, with the object before and after it."""

    write: writes.Write
    before: Any
    old: Any
    new: Any

    @property
    def begins_deletion(self) -> bool:
        """Whether the write sets the deletionTimestamp, which is an update only to etcd."""
        old, new = (get(one, "metadata", "deletionTimestamp") for one in (self.old, self.new))
        return bool(new and not old)

    @property
    def subject(self) -> tuple[str, str]:
        """The kind and name of the affected card. An EndpointSlice maps to its Service."""
        kind, name = self.write.kind, self.write.name
        if kind != "EndpointSlice":
            return kind, name
        labels = (self.new or self.old)["metadata"].get("labels") or {}
        return "Service", f"{split_name(name)[0]}/{labels.get(SERVICE_NAME_LABEL, '')}"


def _read_step(cluster: ClusterLike, focus: int) -> Step | None:
    """Return the write that an event performs, or None."""
    write = writes.find_write(cluster.trace, cluster.trace[focus - 1]) if focus else None
    if write is None:
        return None
    before = cluster.at(event=focus - 1)
    old = find_object(before, write.kind, write.name)
    new = find_object(cluster.at(event=focus), write.kind, write.name)
    return Step(write, before, old, new) if old or new else None


def _describe_actor(
    cluster: ClusterLike, seen: tree.Row, steps: list[Step], chapter: Chapter | None
) -> tree.Row | None:
    """Describe who acts in a step, with an arrow for each card that it writes."""
    cards = {(row.get("kind", "Service"), row["name"]) for row in _iter_cards(seen)}
    drawn = [step for step in steps if step.subject in cards]
    if chapter is None:
        return _describe_writer(cluster, drawn) if drawn else None
    if not (leading := acting.list_leading_milestones(chapter)):
        return None
    who, events = acting.describe_actor(chapter, leading), {one.event for one in leading}
    if not (drawn := [step for step in drawn if step.write.event in events]):
        return who
    writer = _describe_writer(cluster, drawn)
    names = list(dict.fromkeys([*who["names"], *writer["names"]]))
    is_group = len({one.actor for one in leading}) > 1
    return writer | {"names": names, "label": (who if is_group else writer)["label"]}


def _describe_arrow(cluster: ClusterLike, step: Step) -> tree.Row:
    event = step.write.event
    sender, receiver = writes.cite_request(cluster.trace, cluster.trace[event - 1])
    target = places.get_card_key(*step.subject)
    return {"target": target, "event": event, "sender": sender, "receiver": receiver}


def _describe_writer(cluster: ClusterLike, steps: list[Step]) -> dict[str, Any]:
    """Describe the writer of some steps that are alike."""
    step = steps[0]
    write = step.write._replace(text="delete") if step.begins_deletion else step.write
    label = writes.get_actor_label(write.who)
    sentence_subject = format_subject(write.who) if write.who.startswith("kubelet/") else label
    if write.who.startswith("controller/") or write.who == "scheduler":
        sentence_subject = f"The {'scheduler' if write.who == 'scheduler' else label}"
    role, _, node = write.who.partition("/")
    if stand_in := get_stand_in_names(cluster, write.event).get(role):
        label = sentence_subject = f"{stand_in} on {node}" if node else stand_in
    return {
        "label": label,
        "names": list(writes.get_trace_names(write.who)),
        "actor": writes.get_tone(write.who),
        "subject": sentence_subject,
        "text": "endpoints" if write.kind == "EndpointSlice" else write.text,
        "target": places.get_card_key(*step.subject),
        "arrows": [_describe_arrow(cluster, one) for one in steps],
        "event": write.event,
        "said": _describe_write(step),
    }


def _describe_write(step: Step) -> list[str]:
    """Return a phrase for the write and, for a new object, a sentence about its owner."""
    write, obj = step.write, step.new or step.old
    what = f"{write.kind} {split_name(write.name)[1]}"
    if write.kind == "EndpointSlice":
        what = f"the endpoints of Service {split_name(step.subject[1])[1]}"
    verb = {"create": "creates", "delete": "deletes"}.get(write.text, "updates")
    verb = "updates" if write.kind == "EndpointSlice" else verb
    if step.new is None and get(step.old, "metadata", "finalizers"):
        # The deletion was requested earlier, possibly by another client.
        verb, what = "removes", f"the last finalizer of {what}, which completes its deletion"
    elif step.begins_deletion and write.kind != "EndpointSlice":
        verb, what = "requests", f"the deletion of {what}"
    if writes.get_actor_label(write.who) == "You":
        verb = verb.removesuffix("s")
    owner = _name_controller(obj) if write.text == "create" else ""
    return [f"{verb} {what}", owner and f"The new {write.kind} is owned by {owner}."]


def _name_controller(obj: Obj) -> str:
    owner = controller_of(obj)
    return f"{owner['kind']} {owner['name']}" if owner else ""


def _list_objects(
    snapshot: SnapshotLike, kind: str, namespace: str | None, deleted: Sequence[Obj] = ()
) -> list[Obj]:
    """List the objects of a kind that the view shows, and those among them that were deleted."""
    found = [*snapshot.list(kind, namespace)]
    if extra := [one for one in deleted if one["kind"] == kind]:
        # A StatefulSet's new pod takes over the card of the one that it replaces.
        stored = set(map(places.identify, found))
        found += [one for one in extra if places.identify(one) not in stored]
    if namespace:
        return [one for one in found if one["metadata"].get("namespace") == namespace]
    return [one for one in found if one["metadata"].get("namespace") != SYSTEM]


def _list_owned(
    snapshot: SnapshotLike, namespace: str | None, deleted: Sequence[Obj] = ()
) -> list[Obj]:
    """List the workloads and pods, and any other objects that own them."""
    kinds = (*OWNER_KINDS, "Pod")
    objects = [one for kind in kinds for one in _list_objects(snapshot, kind, namespace, deleted)]
    return [*objects, *list_other_owners(snapshot, objects)]


def _list_services(
    snapshot: SnapshotLike, namespace: str | None, deleted: Sequence[Obj] = ()
) -> list[Obj]:
    services = _list_objects(snapshot, "Service", namespace, deleted)
    return [one for one in services if get(one, "spec", "selector")]


def _list_gone_services(story: StoryState, namespace: str | None, shown: list[Obj]) -> list[Obj]:
    """List the Services that earlier steps have deleted, which keep their cards."""
    if not story.has_begun:
        return []
    present = set(map(places.identify, shown))
    originals = _list_services(story.cluster.at(event=story.origin), namespace)
    gone = [one for one in originals if places.identify(one) not in present]
    return [one for one in gone if story.tells(places.identify(one))]


def _read_objects(
    story: StoryState,
    options: dict[str, Any],
    selected: dict[str, Any] | None,
    steps: list[Step],
    event: int = 0,
) -> dict[str, Any]:
    """Return the trees and Services of a moment, including the objects that the step deleted.

    `event` is the event after which the objects are read, unless that is the moment shown.
    """
    moment, namespace = story.snapshot, options.get("namespace")
    deleted = [step.old for step in steps if step.new is None]
    objects = _list_owned(moment, namespace, deleted)
    originals = objects
    if story.has_begun:
        originals = _list_owned(story.cluster.at(event=story.origin), namespace)
    by_subject = {step.subject: step for step in steps}
    children: dict[str, list[Obj]] = {}
    known = {obj["metadata"].get("uid") for obj in objects}
    roots: list[Obj] = []
    for obj in objects:
        owner = get(controller_of(obj), "uid")
        if owner in known and owner is not None:
            children.setdefault(owner, []).append(obj)
        else:
            roots.append(obj)
    trees = [_build_tree(obj, children, by_subject, event) for obj in roots]
    hits = trial.mark_matches(trees, str(options.get("find") or ""))
    trees.sort(
        key=lambda row: (
            not row["hit"],
            not row["children"],
            row["kind"] == "Pod",
            get_natural_sort_key(row["name"]),
        )
    )
    pods = _list_objects(moment, "Pod", namespace)
    former = [obj for obj in (*originals, *deleted) if obj["kind"] == "Pod"]
    slices = _list_objects(moment, "EndpointSlice", namespace, deleted)
    stored = _list_services(moment, namespace, deleted)
    nearby = Surroundings(pods, former, stored, slices)
    services = [
        _describe_service(svc, nearby, steps, event) | (GONE_ROW if svc in deleted else {})
        for svc in stored
    ]
    _add_marks([*trees, *services], story)
    gone_services = [
        _describe_service(svc, nearby, steps, story.origin) | GONE_ROW
        for svc in _list_gone_services(story, namespace, stored)
    ]
    by_name = {places.identify(obj): obj for obj in (*originals, *objects)}
    present = {Subject(row["kind"], row["name"]) for row in tree.iter_rows(trees)}
    gone = [
        _build_tree(obj, {}, {}, story.origin) | GONE_ROW
        for subject, obj in by_name.items()
        if subject not in present and story.tells(subject)
    ]
    rows = tree.iter_rows([*trees, *gone])
    pairs = ((row, by_name[Subject(row["kind"], row["name"])]) for row in rows)
    places.add_places(pairs, originals)
    if options.get("only"):
        thing_kind, name = options["only"]
        trees, services = _filter_related(thing_kind, name, trees, services)
        homes = {places.get_card_key(row["kind"], row["name"]) for row in tree.iter_rows(trees)}
        gone = [row for row in gone if row["home"] in homes]
        gone_services = [row for row in gone_services if row["name"] == name]
    return {
        "hits": hits,
        "many": len(objects) > SEARCH_THRESHOLD,
        "deletion": trial.preview_deletion(trees, selected, str(options.get("policy") or "")),
        "trees": trees,
        "gone": gone,
        "services": services,
        "gone_services": gone_services,
    }


def build_frame_before_step(data: dict[str, Any]) -> dict[str, Any] | None:
    """Return the frame to show while the request travels, with cards at their final positions."""
    previous = data["was"]
    if not previous:
        return None
    before = {(row.get("kind"), row["name"]): row for row in _iter_cards(previous)}

    def get_earlier(row: tree.Row) -> tree.Row:
        old = before.get((row.get("kind"), row["name"]))
        earlier = {**(old or row), "ghost": old is None, "drawn_as": row}
        if "children" in row:
            earlier |= {"home": row["home"], "children": list(map(get_earlier, row["children"]))}
        return earlier

    cards = {name: list(map(get_earlier, data[name])) for name in CARD_LISTS}
    return {**data, **previous, **cards, "was": None, "still": True}


def _filter_related(
    kind: str, name: str, trees: list[dict[str, Any]], services: list[dict[str, Any]]
) -> tuple[list[dict[str, Any]], list[dict[str, Any]]]:
    """Keep only the trees and Services that are related to one object."""
    namespace = name.partition("/")[0]
    pods = {
        svc["name"]: {f"{namespace}/{pod}" for pod in svc["fits"] or [svc["near"]]}
        for svc in services
    }

    def collect_names(root: dict[str, Any], kind: str) -> set[str]:
        return {row["name"] for row in tree.iter_rows([root]) if row["kind"] == kind}

    if kind == "Service":
        services = [svc for svc in services if svc["name"] == name]
        return [
            root for root in trees if collect_names(root, "Pod") & pods.get(name, set())
        ], services
    trees = [root for root in trees if name in collect_names(root, kind)]
    related_pods = set().union(*(collect_names(root, "Pod") for root in trees))
    return trees, [svc for svc in services if svc["fits"] and related_pods & pods[svc["name"]]]


def _build_tree(
    obj: Any, children: Any, steps: dict[tuple[str, str], Step], event: int
) -> dict[str, Any]:
    metadata, (kind, name) = obj["metadata"], places.identify(obj)
    below = [_build_tree(o, children, steps, event) for o in children.get(metadata.get("uid"), ())]
    # List old, empty ReplicaSets after the active one.
    below.sort(key=lambda row: (not row["children"], get_natural_sort_key(row["name"])))
    state, word = _describe_state(kind, obj)
    notes = metadata.get("annotations") or {}
    step = steps.get((kind, name))
    fresh: list[str] = []
    event = _get_read_event(obj, [step] if step else [], event)
    facts: list[Fact] = []
    if kind in OWNER_KINDS and kind != "CronJob":
        revision = ("metadata", "annotations", REVISION)
        # The API omits counts that are zero.
        paths = COUNT_FIELDS.get(kind, REPLICA_FIELDS)
        facts = [compute("or zero", cite_object(obj, *p, event=event, kind=kind)) for p in paths]
        facts += [cite_object(obj, *revision, event=event, kind=kind)] * (revision[2] in notes)
    if step is not None and step.new is None and obj is step.old:
        state, word, fresh = "leaving", "deleted", ["deleted"]
    elif step is not None and step.old is not None and step.new is not None:
        # Highlight only what this write changed, and not any later changes.
        known = {_describe_state(kind, step.old)[1], *_format_labels(step.old)}
        fresh = [
            description
            for description in (_describe_state(kind, step.new)[1], *_format_labels(step.new))
            if description not in known
        ]
    return {
        "kind": kind,
        "name": name,
        "short": metadata["name"],
        "state": state,
        "word": word,
        "revision": str(notes.get(REVISION, "")),
        "read_at": event,
        "facts": facts,
        "owner": _name_controller(obj),
        "labels": _format_labels(obj),
        "changed": step is not None,
        "fresh": fresh,
        "fate": "",
        "hit": False,
        "children": below,
    }


def _get_read_event(obj: Any, steps: list[Step], event: int) -> int:
    """Return the event after which an object was read, which is earlier if a step deleted it."""
    return next((one.write.event - 1 for one in steps if one.new is None and obj is one.old), event)


def _format_labels(obj: Any) -> list[str]:
    return [*_format_pairs(obj["metadata"].get("labels") or EMPTY)]


@memoize_by_identity
def _format_pairs(labels: Any) -> list[str]:
    return [f"{key}={value}" for key, value in sorted(labels.items())]


def _describe_state(kind: str, obj: Any) -> tuple[str, str]:
    """Return an object's state for drawing, and a short status text."""
    if kind == "Pod":
        return get_pod_state(obj)
    desired, ready = _get_desired_count(kind, obj), get(obj, "status", "readyReplicas", default=0)
    ready = get(obj, "status", "numberReady", default=ready)
    ready = get(obj, "status", "succeeded", default=ready) if kind == "Job" else ready
    word = f"{ready} of {desired} ready" if desired is not None else ""
    if desired is not None and ready > desired:
        word = f"{ready} ready, wants {desired}"
    word = word.replace("ready", "done") if kind == "Job" else word
    state = "ready" if desired is None or ready == desired else "working"
    if get(obj, "metadata", "deletionTimestamp"):
        return "leaving", "Terminating"
    return ("stopped" if desired == 0 else state), word


def _get_desired_count(kind: str, obj: Any) -> int | None:
    if kind == "DaemonSet":
        return int(get(obj, "status", "desiredNumberScheduled", default=0))
    if kind == "Job":
        return int(get(obj, "spec", "completions", default=1))
    if kind == "CronJob" or kind not in OWNER_KINDS:
        return None
    return int(get(obj, "spec", "replicas", default=1))


class Surroundings(NamedTuple):
    """What a Service is compared with. `former` has the pods as they were earlier in the story."""

    pods: list[Obj]
    former: list[Obj]
    services: list[Obj]
    slices: list[Obj]


def _describe_service(
    svc: Any, nearby: Surroundings, steps: list[Step], event: int
) -> dict[str, Any]:
    metadata, namespace = svc["metadata"], svc["metadata"].get("namespace", "")
    selector = dict(get(svc, "spec", "selector") or {})

    def keep_local(objects: list[Obj]) -> list[Obj]:
        return [one for one in objects if one["metadata"].get("namespace") == namespace]

    def list_matching(pods: list[Obj]) -> list[str]:
        chosen = selector_from_set(selector)
        return [name_of(pod) for pod in keep_local(pods) if chosen.matches(labels_of(pod))]

    matching, former = list_matching(nearby.pods), list_matching(nearby.former)
    near = None
    if not matching:
        # If its own pods have been deleted, the selector has no typo.
        pods = [pod for pod in keep_local(nearby.pods) if not former or name_of(pod) in former]
        candidates = [Candidate(pod, read_labels(pod)) for pod in pods]
        miss = compare_selector(svc, candidates, keep_local(nearby.services))
        near = miss.found.obj if miss else None
    written = [step.old for step in steps if step.write.kind == "Pod" and step.old]
    lists = [
        cite_object(
            item, "endpoints", event=_get_read_event(item, steps, event), kind="EndpointSlice"
        )
        for item in nearby.slices
        if (item["metadata"].get("labels") or {}).get(SERVICE_NAME_LABEL) == metadata["name"]
        and item["metadata"].get("namespace") == namespace
        and is_primary_slice(item, svc)
    ]
    ready = compute("ready endpoints", *lists)
    total = compute("sum", *(compute("length", endpoints) for endpoints in lists))
    read_at = _get_read_event(svc, steps, event)
    close = (near["metadata"].get("labels") or {}) if near is not None and not matching else {}
    return {
        "name": f"{namespace}/{metadata['name']}",
        "short": metadata["name"],
        "selector": [[f"{k}={v}", not close or close.get(k) == v] for k, v in selector.items()],
        "fits": matching,
        "lost": [name for name in list_matching(written) if name not in matching],
        "former": former,
        "endpoints": total["value"],
        "ready": ready["value"],
        "read_at": read_at,
        "facts": [
            ready,
            total,
            cite_object(svc, "spec", "selector", event=read_at, kind="Service"),
        ],
        "near": near["metadata"]["name"] if close and near is not None else "",
        "near_labels": [
            [f"{k}={v}", selector.get(k) == v] for k, v in sorted(close.items()) if k in selector
        ],
        "changed": any(step.subject == places.identify(svc) for step in steps),
    }


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text and the tables."""
    rows: list[tuple[str, ...]] = []

    def walk(row: dict[str, Any], owner: str) -> None:
        named = f"{row['kind']} {row['name']}"
        rows.append((named, owner or "none", row["word"], ", ".join(row["labels"])))
        for child in row["children"]:
            walk(child, named)

    for root in data["trees"]:
        walk(root, root["owner"] and f"{root['owner']} (not shown or deleted)")
    services = tuple(
        (
            svc["name"],
            ", ".join(text for text, _ in svc["selector"]),
            ", ".join(svc["fits"]) or "none",
            f"{svc['ready']} of {svc['endpoints']} ready",
        )
        for svc in data["services"]
    )
    alt = f"{plural(len(rows), 'object')} in {plural(len(data['trees']), 'ownership tree')}, "
    alt += f"{plural(len(services), 'Service')}."
    alt += f" {data['deletion']}" if data["deletion"] else ""
    for svc in data["services"]:
        if not svc["fits"]:
            alt += f" Service {svc['name']} selects no pods."
            if svc["near"]:
                texts = ", ".join(text for text, _ in svc["near_labels"])
                alt += f" The closest match is {svc['near']} with {texts}."
    tables = (
        Table("Owners", ("object", "owned by", "state", "labels"), tuple(rows)),
        Table("Services", ("service", "selector", "matching pods", "endpoints"), services),
    )
    filled = tuple(table for table in tables if table.rows)
    who = data["who"]
    if who is None or not who["arrows"]:
        return Words(alt=alt, tables=filled)
    done, why = who["said"]
    sentence = f"{who['subject']} {done}."
    return Words(alt, sentence, why, actor=who["actor"], who=who["label"], tables=filled)


def format_title(data: dict[str, Any]) -> str:
    return f"owners · {data['namespace'] or 'all namespaces except kube-system'}"


KIND = Kind(
    "owners",
    format_title,
    build_frame,
    tree.draw,
    describe_frame,
    make_stop_filter,
    controls=trial.list_inputs,
    use=trial.handle_input,
    before=build_frame_before_step,
    list_episodes=list_checked_change,
    stepper=SummaryStepper,
    component=None,
)
