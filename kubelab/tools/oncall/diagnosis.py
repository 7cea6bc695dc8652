"""Diagnose why any object in a cluster is not running.

Objects are named as in kubectl: `web`, `shop/web`, `deploy/web` or `node/node-1`. Unscheduled pods
are handled by `waiting.py`, scheduled pods by `running.py`, and workloads by `owners.py`, which
diagnoses their pods.
"""

from __future__ import annotations

from functools import partial
from typing import Any

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.errors import ApiError
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.control_plane.scheduler.whatif.decide import is_running
from kubelab.tools.imported.agreement import get_unschedulable_message
from kubelab.tools.oncall import coverage, other_resources, owners, running, waiting
from kubelab.tools.oncall.answer import UNKNOWN, Answer

# How long the scheduler of a new copy may take to sync its caches.
START_SECONDS = 5
POD = "Pod"


def find_object(cluster: ClusterLike, what: str, namespace: str = "") -> tuple[Kind, Obj]:
    """Return the kind and object that a name refers to. Raises ApiError if there is none."""
    moment = cluster.moment()
    kind, space, name = _parse_name(moment, what, namespace)
    match: Obj = moment.get(f"{kind.api_version}/{kind.kind}", name, space)
    return kind, match


def explain_why_not_read(cluster: ClusterLike, what: str, namespace: str = "") -> str:
    """Explain why an object that the copy lacks may still exist in the real cluster."""
    facts, moment = coverage.get_import_facts(cluster), cluster.moment()
    if facts is None:
        return ""
    kind, space, name = _parse_name(moment, what, namespace)
    if moment.find(kind, name, space) is not None:
        return ""
    return coverage.explain_why_missing(facts, kind.kind, space if kind.namespaced else "")


def with_scheduler_running(cluster: ClusterLike) -> Any:
    """Return a fork whose scheduler has synced its caches, unless it is stopped."""
    twin = cluster.fork()
    if "scheduler" in twin.world.replacements:
        return twin
    scheduler = twin.scheduler.component
    twin.run_until(lambda c: scheduler().stopped or is_running(scheduler()), START_SECONDS)
    return twin


def _parse_name(moment: Any, what: str, namespace: str) -> tuple[Kind, str, str]:
    """Split a kubectl-style name into kind, namespace and name."""
    parts = what.split("/")
    if len(parts) == 1:
        kind, space, name = moment.row_of(POD), namespace or "default", what
    elif len(parts) == 3:
        kind, space, name = moment.row_of(parts[0]), parts[1], parts[2]
    else:
        kind, space, name = (
            _resolve_prefix(moment, parts[0], namespace),
            namespace or "default",
            parts[1],
        )
        if kind is None:
            kind, space = moment.row_of(POD), parts[0]
    return kind, space, name


def _resolve_prefix(moment: Any, word: str, namespace: str) -> Any:
    """Resolve the word before the slash to a kind, or return None if it is a namespace."""
    spaces = [name_of(one) for one in moment.list("Namespace")]
    try:
        return moment.row_of(word)
    except ApiError:
        if word in spaces and not namespace:
            return None
        raise


def diagnose(cluster: ClusterLike, what: str, namespace: str = "") -> Answer:
    """Explain the state of an object without advancing the cluster.

    Objects are read from `cluster` itself. Experiments run in a fork, whose controllers may
    already have changed things by the time its scheduler is ready.
    """
    if cluster.followed:
        cluster = cluster.fork()  # The watches would keep changing it.
    if reason := explain_why_not_read(cluster, what, namespace):
        return coverage.build_no_answer(what, reason)
    kind, obj = find_object(cluster, what, namespace)
    twin = with_scheduler_running(cluster)
    with twin.history.batch_run():
        diagnosis = _diagnose_object(cluster, twin, kind, obj)
    report = getattr(cluster, "imported", None)
    if report is None or kind.kind != POD:
        return diagnosis
    # The answer already says whether the two schedulers agree.
    more = [one for one in report.get_pod_caveats(obj) if "reported different reasons" not in one]
    return diagnosis._replace(notes=(*diagnosis.notes, *more))


def _diagnose_object(cluster: ClusterLike, twin: ClusterLike, kind: Kind, obj: Obj) -> Answer:
    space = f"{namespace_of(obj)}/" if kind.namespaced else ""
    about = f"{kind.singular}/{space}{name_of(obj)}"
    if reason := coverage.explain_why_undiagnosable(coverage.get_import_facts(cluster), obj):
        return coverage.build_no_answer(about, reason)
    of_pod = partial(_diagnose_pod, cluster, twin)
    if kind.kind == POD:
        return of_pod(obj)
    if (leaving := other_resources.diagnose_terminating(obj, about, cluster.world.now)) is not None:
        return leaving
    if kind.kind in owners.KINDS:
        return owners.diagnose_workload(cluster, obj, of_pod, twin)
    if kind.kind == "CronJob":
        return owners.diagnose_cronjob(cluster, obj, of_pod, twin)
    explainers = {
        "Node": other_resources.diagnose_node,
        "Service": other_resources.diagnose_service,
        "PersistentVolumeClaim": other_resources.diagnose_claim,
    }
    if kind.kind in explainers:
        return explainers[kind.kind](cluster, obj)
    return other_resources.diagnose_generic(cluster, obj, about)


def _diagnose_pod(cluster: ClusterLike, twin: ClusterLike, pod: Obj) -> Answer:
    facts, name = coverage.get_import_facts(cluster), f"{namespace_of(pod)}/{name_of(pod)}"
    about = f"pod/{name}"
    if get(pod, "spec", "nodeName"):
        diagnosis = running.diagnose_scheduled_pod(cluster, pod)
        no_events = coverage.explain_why_missing(facts, "Event", namespace_of(pod))
        if no_events and diagnosis.state in ("Starting", "NotReady"):
            note = f"The cause may be reported in an event, but {no_events}."
            return diagnosis._replace(sure=UNKNOWN, notes=(*diagnosis.notes, note))
        return diagnosis
    if (leaving := other_resources.diagnose_terminating(pod, about, cluster.world.now)) is not None:
        return leaving
    if reason := coverage.explain_why_unschedulable_is_unknown(facts, pod):
        if not (message := get_unschedulable_message(pod)):
            return coverage.build_no_answer(about, f"{name} is Pending, but {reason}")
        headline = f"{name} is Pending. The cluster's scheduler reported:"
        note = f"kubelab cannot verify this or suggest a fix, because {reason}."
        return Answer(about, "Unschedulable", headline, (message,), sure=UNKNOWN, notes=(note,))
    if replacement := twin.world.replacements.get("scheduler"):
        headline = f"{name} is Pending because {replacement.program.__name__} has not placed it."
        note = "kubelab can explain only the decisions of the built-in scheduler."
        return Answer(about, "Unschedulable", headline, (), sure=UNKNOWN, notes=(note,))
    scheduler = twin.scheduler.component()
    if scheduler.stopped or not is_running(scheduler):
        headline = f"{name} is Pending because no scheduler is running."
        return Answer(
            about, "NoScheduler", headline, advice=("Check that kube-scheduler is running.",)
        )
    return waiting.diagnose_pending_pod(twin, scheduler, pod)
