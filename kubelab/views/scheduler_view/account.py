"""Say what the scheduler has done in a story, or why it has nothing to do."""

from __future__ import annotations

from itertools import takewhile

from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.helpers.podstatus import is_true
from kubelab.api.objects import Obj, get, key_of, name_of, namespace_of
from kubelab.explain.chapters.chapter import STEP
from kubelab.explain.health.components import describe_scheduler, describe_unattended
from kubelab.explain.index import index_of
from kubelab.explain.scheduling.attempts import ATTEMPTS, find_attempt
from kubelab.explain.scheduling.obstacles import describe_no_fit_at
from kubelab.explain.sentences import to_upper
from kubelab.explain.story import find_story_span
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import Reason
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.frames.absence import Bystander
from kubelab.views.core.frames.account import Account
from kubelab.views.core.frames.words import plural
from kubelab.views.core.view import View
from kubelab.views.scheduler_view.replicas import is_active
from kubelab.views.scheduler_view.waiting import explain_unqueued

BYSTANDER = Bystander("The scheduler", "scheduler", ("Node", "Service"))
IDLE = "The scheduler has nothing to do"
NO_WORK = "No pod is waiting for a node"


def give_account(view: View, cursor: Cursor) -> Account:
    """Tell of the pod that waits, or else of the story's decisions, or else why there are none."""
    store = cursor.read_store(view.cluster)
    wanted = view.options.get("pod")
    waiting = [pod for pod in _list_waiting(store) if key_of(pod) == (wanted or key_of(pod))]
    if waiting:
        pod = next((one for one in waiting if key_of(one) == cursor.pod), waiting[0])
        return _describe_waiting(view, cursor, pod)
    if outage := describe_scheduler(view.cluster, cursor.event, cursor.read_store(view.cluster)):
        return Account(outage, is_failure=True)
    attempts = [one for one in _list_attempts(view, cursor) if one.detail.get("node")]
    if attempts := [one for one in attempts if one.detail["pod"] == (wanted or one.detail["pod"])]:
        pods, nodes = ({one.detail[field] for one in attempts} for field in ("pod", "node"))
        who = plural(len(pods), "pod") if len(pods) > 1 else min(pods).rpartition("/")[2]
        where = plural(len(nodes), "node") if len(nodes) > 1 else min(nodes)
        return Account(f"The scheduler has placed {who} on {where}", events=(attempts[0].id,))
    return Account(IDLE, _explain_idleness(store))


def find_aside(view: View) -> Account | None:
    """Say why the scheduler has no work, if the picture rests on a decision of an earlier story."""
    cluster, cursor = view.cluster, view.cursor
    if cursor.shows != STEP:
        return BYSTANDER.describe(view)
    has_subject = view.options.get("pod") or view.options.get("app") or view.desk.clicked
    if has_subject or view.desk.experiment or view.player.has_moved:
        return None
    if not 0 < cursor.focus < find_story_span(cluster, cursor.event)[0]:
        return None
    store = cursor.read_store(cluster)
    # A label or a ConfigMap leaves the last decision as interesting as it was, but a lost node not.
    if _list_waiting(store) or not _list_stranded(store):
        return None
    return Account(IDLE, _explain_idleness(store))


def _list_waiting(store: SnapshotLike) -> list[Obj]:
    return [pod for pod in store.list("Pod") if not get(pod, "spec", "nodeName") and is_active(pod)]


def _list_stranded(store: SnapshotLike) -> list[Obj]:
    """List the user's pods that are still bound to a node which is not Ready."""
    lost = {name_of(one) for one in store.list("Node") if not is_true(one.get("status"), "Ready")}
    pods = (pod for pod in store.list("Pod") if namespace_of(pod) != "kube-system")
    return [pod for pod in pods if get(pod, "spec", "nodeName") in lost] if lost else []


def _explain_idleness(store: SnapshotLike) -> str:
    pods = _list_stranded(store)
    if not pods:
        return f"{NO_WORK}."
    names = join_names(map(name_of, pods), 2)
    nodes = join_names(dict.fromkeys(pod["spec"]["nodeName"] for pod in pods), 2)
    verb = "are" if pods[1:] else "is"
    return f"{names} {verb} still bound to {nodes}, and the scheduler never moves a pod."


def _get_attempt_topic(event: Event) -> str:
    is_attempt = event.verb in ATTEMPTS and event.target.startswith("scheduler")
    return "attempt" if is_attempt and event.detail.get("pod") else ""


def _list_attempts(view: View, cursor: Cursor) -> list[Event]:
    """List the story's attempts to place a pod, latest first."""
    cluster = view.cluster
    start = find_story_span(cluster, cursor.event)[0]
    events = index_of(cluster, "attempts", _get_attempt_topic).iter_backward(
        "attempt", cursor.event
    )
    return [cluster.trace[one - 1] for one in takewhile(lambda one: one >= start, events)]


def _describe_waiting(view: View, cursor: Cursor, pod: Obj) -> Account:
    cluster, name, store = view.cluster, name_of(pod), cursor.read_store(view.cluster)
    if outcome := explain_unqueued(cluster, cursor.event, store, key_of(pod)):
        return Account(outcome.title, outcome.why, is_failure=outcome.is_failure)
    if obstacle := describe_unattended(cluster, cursor.event, pod):
        return Account(
            f"No scheduler takes pod {name}", obstacle, is_failure=True, tells_ending=True
        )
    attempt = find_attempt(cluster, key_of(pod), cursor.event)
    if attempt is None:
        return Account(f"The scheduler has not decided on pod {name} yet")
    if node := attempt.detail.get("node"):
        return Account(f"The scheduler has chosen {node} for pod {name}", events=(attempt.id,))
    why = describe_no_fit_at(cluster, pod, cursor.event).rstrip(".")
    title = f"The scheduler has found no node for pod {name}"
    ending = cursor.chapter.ending if cursor.chapter else None
    root = ending.root_cause if ending else None
    is_root = root is not None and root.reason == Reason.UNSCHEDULABLE
    return Account(title, why and f"{to_upper(why)}.", (attempt.id,), True, tells_ending=is_root)
