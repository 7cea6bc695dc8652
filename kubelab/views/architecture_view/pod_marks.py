"""What a story has done to each pod: its mark, its place on its node, and one note."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.objects import (
    Obj,
    controller_of,
    get,
    key_of,
    labels_of,
    name_of,
    namespace_of,
    uid_of,
)
from kubelab.explain.index import Index
from kubelab.explain.milestone_kinds import MilestoneKind
from kubelab.sim.reasons import Subject
from kubelab.views.architecture_view.card_text import format_value, name_images
from kubelab.views.architecture_view.pod_rows import PodRow, Relevance, build_pod_row, name_pods
from kubelab.views.architecture_view.store import ObjectTree
from kubelab.views.architecture_view.story_state import StoryState, read_subject
from kubelab.views.core.drawing.marks import CHANGED, GONE, NEW
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.frames.words import plural
from kubelab.views.core.inspection.topic import Topic, get_app

REVISION = "deployment.kubernetes.io/revision"
# How a container's `env` and `envFrom` refer to each kind of settings.
REFERENCES = {"ConfigMap": "configMap", "Secret": "secret"}


def mark_pods(rows: list[PodRow], story: StoryState, tree: ObjectTree, index: Index) -> None:
    """Give each row a `mark`, a `place` by which to sort it, and the wordings of its `note`.

    A row `has_news` if its note is about a change, and does not only name its claim.
    """
    originals = story.list_originals("Pod")
    bindings = (one for one in story.milestones if one.kind is MilestoneKind.SCHEDULED)
    arrivals = story.mentioned | {one.subject: one.event for one in bindings}
    restarted = {one.subject for one in story.milestones if one.kind is MilestoneKind.RESTARTED}
    settings = [one for one in story.mentioned if one.kind in REFERENCES]
    featured = _list_changed_apps(story)
    pods: list[tuple[PodRow, Obj]] = []
    for row in rows:
        subject = Subject("Pod", row["name"])
        old = originals.get(subject)
        stored = tree.objects.get(("Pod", row["name"].partition("/")[0], row["short"]))
        # A row has a key of its own if its pod is no longer stored.
        pod = old if "key" in row else stored
        is_new = story.has_begun and pod is not None and not (old and uid_of(old) == uid_of(pod))
        has_arrived = is_new or (old is not None and not get(old, "spec", "nodeName"))
        arrival = arrivals.get(subject, story.cut.end) if has_arrived else 0
        row["place"] = [arrival, str(get(pod, "metadata", "creationTimestamp")), row["name"]]
        row["mark"], row["note"] = GONE if row["state"] == GONE else NEW if is_new else "", []
        row["is_featured"] = row["app"] in featured
        if row["name"].startswith("kube-system/") and not row["is_featured"]:
            row["mark"] = row["mark"] if subject in story.mentioned else ""
        elif pod is not None:
            pods.append((row, pod))
            is_told = not is_new and subject in story.mentioned
            if old and is_told and (note := _describe_update(old, pod)):
                row["mark"], row["note"] = CHANGED, note
            elif is_told and subject in restarted and row["state"] != GONE:
                # The kubelet has not been able to report it.
                row["mark"], row["note"] = CHANGED, ["restarted", "restart"]
            elif row["state"] == "ready":
                seen = (note for one in settings for note in _iter_seen(pod, one, story, index))
                row["note"] = next(seen, [])
    _note_versions(pods, tree)
    for row in rows:
        row["has_news"] = bool(row["note"])
        if row["mark"] == NEW and (row["state"] == "failed" or row["rejection"]):
            # The mark is green, which would read as a success.
            row["mark"] = ""
    for row, pod in pods:
        row["note"] = row["note"] or _name_claim(pod)


def _list_changed_apps(story: StoryState) -> set[str]:
    """Return the Deployments that the user has changed, or whose pods the user has changed.

    Evicting a node's pods is about the node, so it changes no app.
    """
    if any(one.kind == "Node" for one in story.written):
        return set()
    apps = {one.key for one in story.written if one.kind == "Deployment"}
    pods = filter(None, (story.find_original(one) for one in story.written if one.kind == "Pod"))
    return apps | {get_app(pod) for pod in pods if get(controller_of(pod), "kind") == "ReplicaSet"}


def rank_pods(rows: list[PodRow], topic: Topic, step_pods: list[str]) -> None:
    """Give each marked row its `relevance`."""
    apps, in_step = set(topic.apps), set(step_pods)
    for row in rows:
        # A step about many pods names their app, and none of them in particular.
        if topic.subject == ("Pod", row["name"]) and (topic.clicked or len(in_step) <= 1):
            row["relevance"] = Relevance.SUBJECT
        elif row["name"] in in_step or (row["app"] in topic.apps[:1] and row["state"] != GONE):
            row["relevance"] = Relevance.STEP
        elif row["state"] not in ("ready", "stopped", GONE):
            row["relevance"] = Relevance.TROUBLED
        elif row["app"] in apps or row["mark"] or row["has_news"]:
            row["relevance"] = Relevance.STORY
        else:
            row["relevance"] = Relevance.OTHER


def list_gone_pods(
    rows: list[PodRow], story: StoryState, pods: list[Obj], nodes: list[str]
) -> list[PodRow]:
    """Return a row for each of the user's pods that has left one of some nodes in the story."""
    uids = set(map(uid_of, pods))
    still_running = {row["name"] for row in rows if "key" in row}
    featured = _list_changed_apps(story)
    gone = [
        build_pod_row(pod) | {"key": f"gone/{subject.key}", "state": GONE, "status": GONE}
        for subject, pod in story.list_originals("Pod").items()
        if uid_of(pod) not in uids
        and get(pod, "spec", "nodeName") in nodes
        and (namespace_of(pod) != "kube-system" or get_app(pod) in featured)
        and subject.key not in still_running
    ]
    if gone:
        name_pods([*rows, *gone], get_workload_colors(story.cluster, story.cut.end))
    return gone


def _describe_update(old: Obj, new: Obj) -> list[str]:
    if old is new:
        return []
    restarts = build_pod_row(new)["restarts"]
    if restarts > build_pod_row(old)["restarts"]:
        return [plural(restarts, "restart"), "restart"]
    return ["relabeled", "labels"] if labels_of(old) != labels_of(new) else []


def _name_claim(pod: Obj) -> list[str]:
    volumes = get(pod, "spec", "volumes") or ()
    claims = (get(one, "persistentVolumeClaim", "claimName") for one in volumes)
    return next(([f"PVC {name}", name] for name in claims if name), [])


def _note_versions(pods: list[tuple[PodRow, Obj]], tree: ObjectTree) -> None:
    """Note the image or else the revision, in each workload whose pods differ in them."""
    workloads: dict[str, list[tuple[PodRow, Obj]]] = {}
    for row, pod in pods:
        if row["owner"]:
            workloads.setdefault(row["app"], []).append((row, pod))
    for members in workloads.values():
        if len({_get_template(pod) for _, pod in members}) == 1:
            continue
        images = [name_images(pod).split(", ") for _, pod in members]
        shared = set(images[0]).intersection(*images)
        for (row, pod), own in zip(members, images, strict=True):
            owner = tree.objects.get(("ReplicaSet", namespace_of(pod), row["owner"]))
            revision = get(owner, "metadata", "annotations", REVISION)
            note = [f"revision {revision}", f"rev {revision}"] if revision else []
            if image := next((one for one in own if one not in shared), ""):
                note = [image, image.rpartition(":")[2]]
            row["note"] = row["note"] or note


def _get_template(pod: Obj) -> str:
    labels = labels_of(pod)
    return str(labels.get("pod-template-hash") or labels.get("controller-revision-hash"))


def _iter_seen(pod: Obj, source: Subject, story: StoryState, index: Index) -> Iterator[list[str]]:
    """Yield the value that a pod's environment has for each key that the story has changed."""
    old = story.find_original(source)
    if old is None or namespace_of(old) != namespace_of(pod):
        return
    before = get(old, "data", default={})
    now = get(read_subject(story.snapshot, source), "data", default={})
    changed = [key for key in {**before, **now} if before.get(key) != now.get(key)]
    for container in get(pod, "spec", "containers") or ():
        start = index.find_last(f"start/{key_of(pod)}/{container['name']}", story.cut.end)
        for key in changed if start else ():
            if variable := _find_variable(container, old, key):
                value = get(_read_at_start(old, source, story, index, start), "data", key)
                if value is None:
                    yield [f"no {variable}", "not set"]
                elif source.kind == "Secret":
                    age = "new" if value == now.get(key) else "old"
                    yield [f"{age} {variable}", f"{age} value", age]
                else:
                    yield [f"{variable}={format_value(value)}", format_value(value)]


def _find_variable(container: Obj, source: Obj, key: str) -> str:
    """Return the environment variable that a container takes from a key, if any."""
    field, variables = REFERENCES[source["kind"]], container.get("env") or ()
    for variable in variables:
        reference = get(variable, "valueFrom", f"{field}KeyRef")
        if (get(reference, "name"), get(reference, "key")) == (name_of(source), key):
            return str(variable["name"])
    for row in container.get("envFrom") or ():
        name = f"{row.get('prefix', '')}{key}"
        is_overridden = any(variable["name"] == name for variable in variables)
        if get(row, f"{field}Ref", "name") == name_of(source) and not is_overridden:
            return name
    return ""


def _read_at_start(
    original: Obj, source: Subject, story: StoryState, index: Index, start: int
) -> Obj | None:
    """Return the settings that a container started with. An old revision may need a replay."""
    if start <= story.origin and (write := index.find_last("write", start)):
        revision = story.cluster.trace[write - 1].detail.get("revision", 0)
        if int(get(original, "metadata", "resourceVersion", default=0)) <= revision:
            return original
    return read_subject(story.cluster.at(event=start), source)
