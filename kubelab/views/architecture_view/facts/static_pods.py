"""The static pods of kube-system, in a story that is about them."""

from __future__ import annotations

from kubelab.api.objects import Obj, get, key_of
from kubelab.explain.health.faults import list_expired_certificates
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.records.outages import Outages
from kubelab.explain.records.settings import STATIC_PROGRAMS, get_component, is_static
from kubelab.explain.records.static_pods import NodeManifests, StaticState
from kubelab.views.architecture_view.facts.pod_rows import PodRow
from kubelab.views.architecture_view.facts.story_state import StoryState
from kubelab.views.core.drawing.marks import GONE
from kubelab.views.core.drawing.palette import get_actor
from kubelab.views.core.spoilers import hides_drawings

SYSTEM = "kube-system/"
KINDS = (MilestoneKind.STATIC_POD, MilestoneKind.STATIC_POD_STOPPED)
# The state and the status with which each is drawn, as for any other pod.
SYMBOLS = {
    StaticState.STARTING: ("working", "Running"),
    StaticState.NO_CONTAINER: ("working", "Pending"),
    StaticState.RUNNING: ("ready", "Running"),
    StaticState.NOT_READY: ("working", "Running"),
    StaticState.STOPPING: ("leaving", "Terminating"),
    StaticState.EXITED: ("failed", "Error"),
}


def add_static_pods(
    nodes: list[PodRow], story: StoryState, pods: list[Obj], outages: Outages
) -> None:
    """Give the nodes that have some a list `static`, with each pod's file, state and version."""
    # In a task, finding the broken manifest is the exercise.
    if not story.has_begun or hides_drawings(story.cluster):
        return
    # A copy of a real cluster has the mirror pods, but not the nodes' files.
    if story.cluster.imported is not None:
        return
    known = [*story.list_originals("Pod").values(), *pods]
    mirrors = {key_of(pod): pod for pod in known if _is_system_mirror(pod)}
    # The whole story decides, so that the picture keeps its layout from step to step.
    if not any(one.kind in KINDS or one.subject.key in mirrors for one in story.whole):
        return
    for node in (one for one in nodes if one["detailed"]):
        name = node["name"]
        manifests = outages.manifests.get(name, NodeManifests({}, ()))
        keys = [key for key, pod in mirrors.items() if get(pod, "spec", "nodeName") == name]
        keys += [key for key in manifests.pods if key.startswith(SYSTEM)]
        if keys:
            node["static"] = [_describe(key, node, manifests, outages) for key in sorted({*keys})]
            # The list has each of them once, even a mirror that the user has edited or deleted.
            node["gone"] = [row for row in node["gone"] if row["name"] not in keys]
            for row in (one for one in node["pods"] if one["name"] in keys):
                row["is_featured"] = False


def _is_system_mirror(pod: Obj) -> bool:
    return get(pod, "metadata", "namespace") == "kube-system" and is_static(pod)


def _describe(key: str, node: PodRow, manifests: NodeManifests, outages: Outages) -> PodRow:
    title = key.removeprefix(SYSTEM)
    program = title.removesuffix(f"-{node['name']}")
    mirror = next((row for row in node["pods"] if row["name"] == key), {"node": node["name"]})
    component = get_component(program, node["name"])
    # Its color links a pod to the component that it runs, which is drawn above.
    tone = get_actor(component) if program in STATIC_PROGRAMS else "muted"
    row: PodRow = {"name": key, "title": title, "caption": program, "component": "", "tone": tone}
    row = mirror | row | {"mark": "", "note": [], "more_notes": [], "is_featured": True}
    row |= {"is_old": False, "file": "", "version": ""}
    if f"kernel/{node['name']}" in outages.stopped:
        return row | {"state": "unknown", "word": "", "status": "node is off"}
    if (pod := manifests.pods.get(key)) is None:
        is_invalid = any(path.endswith(f"/{program}.yaml") for path in manifests.invalid)
        status = "bad manifest" if is_invalid else "no manifest"
        return row | {"state": GONE, "word": "", "status": status}
    state, word = SYMBOLS[pod.state]
    status = str(pod.state)
    if pod.state is StaticState.RUNNING and component in outages.stopped:
        # Its process is up, but it waits for something, as an API server does for etcd.
        state, status = "working", "not serving"
    version = pod.image.partition("@")[0].rpartition("/")[2].partition(":")[2]
    file = pod.path.rpartition("/")[2]
    return row | {"state": state, "word": word, "status": status, "file": file, "version": version}


def list_expired_servers(story: StoryState) -> list[str]:
    """List the API servers whose serving certificate has expired, except in a task."""
    if hides_drawings(story.cluster):
        return []
    expired = list_expired_certificates(story.cluster, story.cut.end)
    return [get_component("kube-apiserver", node) for node, name in expired if name == "apiserver"]
