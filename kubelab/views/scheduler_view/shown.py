"""Choose the pod that a frame shows, and load its decision and the nodes of that time."""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, key_of, uid_of
from kubelab.explain.chapters.subjects import list_pods
from kubelab.explain.health.components import is_unattended
from kubelab.explain.past import find_object
from kubelab.explain.scheduling.attempts import find_decision, get_event_pod
from kubelab.explain.story import find_story_span
from kubelab.sim.kernel import Event
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.stand_ins import get_stand_in_name
from kubelab.views.core.inspection.topic import Topic, get_app
from kubelab.views.core.stepping.position import get_subject
from kubelab.views.scheduler_view import draft, preview
from kubelab.views.scheduler_view.nodes import (
    Scene,
)
from kubelab.views.scheduler_view.record import DecisionRecord


class Shown(NamedTuple):
    """What a frame is about. Without a `record`, there is no decision to show."""

    key: str
    # The stored objects at the cursor, and the pod among them.
    moment: SnapshotLike
    pod: Obj | None
    scene: Scene
    record: DecisionRecord | None
    # The name of the app that a chapter is about.
    app: str
    # The pod's decision belongs to an earlier story than the chapter.
    is_earlier: bool = False
    # A question's commands are about to create the pod.
    is_announced: bool = False
    # The latest decision is about an earlier pod of the same name.
    is_namesake: bool = False


def choose_shown(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> Shown:
    moment = cursor.read_store(cluster)
    focus = cluster.trace[cursor.focus - 1] if cursor.focus else None
    key = options.get("pod") or (get_event_pod(focus) if focus else cursor.pod)
    app = ""
    is_told = cursor.chapter and not (focus or options.get("pod"))
    if is_told:
        key, app = find_subject(cluster, cursor)
    pod = find_object(moment, "Pod", key) if key else None
    event = find_decision(cluster, key, cursor.focus or cursor.event) if key else None
    if event and not focus and not cursor.get_cut().includes(event.id):
        event = None
    if event and pod and cursor.event >= len(cluster.trace):
        # A scheduler that is stopped has not heard that a new pod has taken the name.
        decided = find_object(cluster.at(event=event.id), "Pod", key)
        if decided and uid_of(decided) != uid_of(pod):
            scene = Scene(cluster, cursor.event, key, cursor.cut)
            return Shown(key, moment, pod, scene, None, app, is_namesake=True)
    # An earlier story's decision would put the nodes of that time under today's headline.
    is_earlier = bool(event and is_told and event.id < find_story_span(cluster, cursor.event)[0])
    if event and not is_earlier:
        record, scene = _load_decision(cluster, event, cursor.event, pod, options)
        return Shown(key, moment, pod, scene, record, app)
    scene = Scene(cluster, cursor.event, key, cursor.cut)
    experiment = get_desk(cluster).experiment
    is_announced = bool(experiment and experiment.subject.get("pod") == key and not pod)
    if experiment and is_announced and experiment.announced_pod:
        scene = scene.with_pod(experiment.announced_pod)
    return Shown(key, moment, pod, scene, None, app, is_earlier, is_announced)


def find_subject(cluster: ClusterLike, cursor: Cursor) -> tuple[str, str]:
    """Return a pod of the app that a chapter is about, if it has one, and the app's name."""
    store = cursor.read_store(cluster)
    topic = Topic(cluster, cursor)
    apps = topic.list_apps(subject) if (subject := get_subject(cursor)) else []
    app = next(iter(apps or topic.apps or topic.services), "")
    if not app:
        return cursor.pod, ""
    namespace, _, name = app.partition("/")
    if cursor.chapter and cursor.pod in list_pods(cursor.chapter):
        # The chapter that removes a pod is still about that pod.
        return cursor.pod, name
    keys = [key_of(pod) for pod in store.list("Pod", namespace) if get_app(pod) == app]
    return cursor.pod if cursor.pod in keys else next(iter(keys), ""), name


def _load_decision(
    cluster: ClusterLike, event: Event, shown: int, pod: Obj | None, options: dict[str, Any]
) -> tuple[DecisionRecord, Scene]:
    """Load a decision and its nodes. A draft is scheduled again."""
    key = event.detail["pod"]
    changes = draft.read_changes(options, key)
    if "spec" in changes and pod and not get_stand_in_name(cluster, "scheduler", shown):
        # A scheduler that is cut off does not know the present, so it repeats its last decision.
        changes["at"] = 0 if is_unattended(cluster, shown, pod) else shown
    record = preview.load_decision(cluster, event.id, changes)
    record.scene = record.scene or Scene(cluster, event.id, key)
    return record, record.scene
