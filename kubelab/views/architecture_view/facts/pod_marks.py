"""What a story has done to each pod: its mark, its place on its node, and one note."""

from __future__ import annotations

from kubelab.api.objects import (
    Obj,
    controller_of,
    get,
    labels_of,
    namespace_of,
    uid_of,
)
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.sim.records.reasons import Subject
from kubelab.views.architecture_view.facts.pod_notes import add_notes
from kubelab.views.architecture_view.facts.pod_rows import (
    PodRow,
    Relevance,
    build_pod_row,
    name_pods,
)
from kubelab.views.architecture_view.facts.store import WORKLOAD_KINDS, ObjectTree
from kubelab.views.architecture_view.facts.story_state import StoryState
from kubelab.views.architecture_view.facts.versions import Version, find_versions
from kubelab.views.core.drawing.marks import CHANGED, GONE, NEW
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.frames.words import plural
from kubelab.views.core.inspection.topic import Topic, get_app


def mark_pods(
    rows: list[PodRow], story: StoryState, tree: ObjectTree, topic: Topic
) -> dict[Subject, Version]:
    """Give each row a `mark`, a `place` by which to sort it, and the wordings of its `note`.

    A row `has_news` if its note is about a change, and does not only name its claim.
    Return the versions that the notes name, so that the cards can use the same words.
    """
    originals = story.list_originals("Pod")
    bindings = (one for one in story.milestones if one.kind is MilestoneKind.SCHEDULED)
    arrivals = story.mentioned | {one.subject: one.event for one in bindings}
    restarted = {one.subject for one in story.milestones if one.kind is MilestoneKind.RESTARTED}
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
        is_new = is_new and story.tells(subject)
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
    versions = find_versions(story, [pod for _, pod in pods], topic.apps)
    add_notes(pods, story, topic.apps, versions)
    for row in rows:
        row["has_news"] = bool(row["note"])
        if row["mark"] == NEW and (row["state"] == "failed" or row["rejection"]):
            # The mark is green, which would read as a success.
            row["mark"] = ""
    for row, pod in pods:
        row["note"] = row["note"] or _name_claim(pod)
    return versions


def _list_changed_apps(story: StoryState) -> set[str]:
    """Return the workloads that the user has changed, or whose pods the user has changed.

    Evicting a node's pods is about the node, so it changes no app.
    """
    if any(one.kind == "Node" for one in story.written):
        return set()
    apps = {one.key for one in story.written if one.kind in WORKLOAD_KINDS}
    # A pod that the user has created is its own app.
    apps |= {one.key for one in story.written if one.kind == "Pod" and not story.find_original(one)}
    pods = filter(None, (story.find_original(one) for one in story.written if one.kind == "Pod"))
    owned = (pod for pod in pods if get(controller_of(pod), "kind") in WORKLOAD_KINDS)
    return apps | set(map(get_app, owned))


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


def list_waiting_pods(rows: list[PodRow]) -> list[PodRow]:
    """Choose the pods to count among those without a node.

    A step's sentence leaves out the cluster's own pods beside the user's, unless they are stuck.
    """
    told = [
        row
        for row in rows
        if not row["name"].startswith("kube-system/") or row["is_featured"] or row["rejection"]
    ]
    return told or rows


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
        and story.tells(subject)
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
