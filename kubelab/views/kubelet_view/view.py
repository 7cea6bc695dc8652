"""Collect the frames of the kubelet view.

The lifecycle is reconstructed from the events of the pod's kubelet and runtime, so the view also
works for a pod that has been deleted. If the history lacks its startup, its stored status fills in.

Unless the caller names a pod, the view shows the one that each step is about. A pod on a hollow
node has no steps for the kubelet's duties.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from functools import cache, partial
from typing import Any, cast

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, get
from kubelab.api.references import NameOrObject
from kubelab.explain.chapters.chapter import CHAPTER, ENDING, STATE, STEP, Chapter
from kubelab.explain.chapters.subjects import find_final_pod, is_request_step, list_pods
from kubelab.explain.cut import Cut
from kubelab.explain.health.components import describe_node, describe_unattended
from kubelab.explain.health.problems import Problems
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import WORKLOAD_KINDS
from kubelab.explain.readers.transitions import classify_unscheduled
from kubelab.explain.records.holds import list_holds
from kubelab.explain.records.outages import Outages
from kubelab.explain.records.secrets import mask_secrets
from kubelab.explain.scheduling.obstacles import describe_no_fit_at
from kubelab.explain.sentences import shorten_error
from kubelab.explain.story import Story, get_story, list_stories_since_change
from kubelab.sim.kernel import Event
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Hold, Subject
from kubelab.sim.trace import Trace
from kubelab.sim.tree import EMPTY
from kubelab.views.architecture_view.facts.pod_rows import get_pod_state
from kubelab.views.core.arguments import find_similar_pods, require_cluster, resolve_pod_name
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor, get_time_ns
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.evidence import cite, cite_fields
from kubelab.views.core.drawing.stand_ins import get_stand_in_name
from kubelab.views.core.drawing.workload_colors import get_workload_colors
from kubelab.views.core.frames.absence import Bystander
from kubelab.views.core.frames.account import Account, Component
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.inspection.arrivals import find_arrival, list_kubelet_work
from kubelab.views.core.inspection.decisions import is_decision
from kubelab.views.core.inspection.topic import Topic
from kubelab.views.core.stepping.steppers import StoryStepper
from kubelab.views.core.stepping.tour import list_checked_change
from kubelab.views.core.view import Kind, View
from kubelab.views.kubelet_view import command_fields, lives, preview, station, strip
from kubelab.views.kubelet_view.attempts import read_attempts
from kubelab.views.kubelet_view.chapters import (
    describe_pod,
    is_about_routing,
    list_pod_chapters,
)
from kubelab.views.kubelet_view.containers import stop_container
from kubelab.views.kubelet_view.duties import add_duties
from kubelab.views.kubelet_view.events import drop_namesakes, list_pod_events
from kubelab.views.kubelet_view.focus import choose_contact, choose_container
from kubelab.views.kubelet_view.inside import InsideReader
from kubelab.views.kubelet_view.interior import describe_interior
from kubelab.views.kubelet_view.life import (
    CALLS,
    STAGES,
    PodLifecycle,
    get_pod,
    to_cri_name,
)

# CRI calls that only query state.
QUERY_CALLS = ("pod_sandbox_status", "image_status")
# The maximum numbers of CRI calls and status reports in a frame.
MAX_CALLS, MAX_REPORTS = 8, 7
# The number of events within which the kubelet's status update reaches the API server.
MAX_REPORT_EVENTS = 100
NODE_ROLES = ("kernel", "kubelet", "runtime")
HOLLOW_NOTE = "A large cluster simulates only the status of a simple pod, not the kubelet's steps"


Message = dict[str, Any]


def kubelet(
    cluster: ClusterLike,
    pod: NameOrObject | None = None,
    *,
    namespace: str | None = None,
    by: str | None = None,
    play: bool = False,
    projector: bool = False,
) -> View:
    """Show a pod's life on its node: containers, probes and calls to the runtime.

    The runtime holds the image, in which whatever the pod replaces is struck out. A container shows
    its processes, with their ports on the pod's edge, and an arrow shows a start, a probe, a hook
    or a signal. The top bar has the API server's status, which can be out of date.

    Edit `command` or `args`, and press Enter to preview how the story of that change would end.
    Apply changes the pod's owner, or replaces a pod that has none.

    Args:
        cluster: The cluster.
        pod: The pod, as `web`, `shop/web` or `deploy/web`. By default, the view opens on the pod
            that your latest change is about, or else on one that is in trouble, or on the newest.
            Each step shows the pod that it is about.
        namespace: The namespace of the pod, if its name does not include one.
        by: The size of a step: `message`, `decision`, `chapter` or `outcome`. By default, the
            buttons step by chapter, and `step` by message.
        play: Whether to ask you to predict each step before showing it.
        projector: Whether to use larger text for presenting.

    Returns:
        The interactive view. Make it the last expression of a notebook cell to display it.

    Raises:
        ValueError: An argument is invalid.

    Example:
        >>> view = views.kubelet(c, "pod/client").back()
    """
    name = None if pod is None else resolve_pod_name(cluster, pod, namespace)
    require_cluster(cluster, KIND.name)
    return View(cluster, KIND, {"pod": name}, by=by, play=play, projector=projector)


def is_stop(event: Event, by: str, options: dict[str, Any]) -> bool:
    """Check whether the view stops at an event.

    It stops at status reports with `by="outcome"`, at changes to the pod with `by="decision"`, and
    also at CRI calls and probes with `by="message"`. Responses and watch events that only echo the
    kubelet's own status updates are skipped.
    """
    about = get_pod(event)
    if not about or options["pod"] not in (None, about):
        return False
    detail = event.detail
    if by == "outcome" or options["pod"] is None:
        return bool(detail.get("status"))
    echo = event.verb == "response" and detail.get("method") == "PATCH"
    is_routine_update = event.verb == "watched" and not (
        detail.get("arrives") or detail.get("ends") or detail.get("type") == "DELETED"
    )
    if echo or is_routine_update or event.verb == "changed" or _is_routine_query(event):
        return False
    if "stand_in" in detail and event.verb == "wake":
        return is_decision(event)
    if by == "message":
        return True
    steady = event.verb in ("probe", "answered") and not detail.get("changed")
    return event.target.startswith("kubelet/") and not steady


def _is_routine_query(event: Event) -> bool:
    """Check whether an event is a status query to the runtime that has no consequences."""
    detail = event.detail
    if event.verb in QUERY_CALLS:
        return True
    has_effect = detail.get("starts") or detail.get("event") or detail.get("status")
    return event.verb == "cri_answered" and detail.get("call") in QUERY_CALLS and not has_effect


def make_stop_filter(
    cluster: ClusterLike, by: str, options: dict[str, Any]
) -> Callable[[Event], bool]:
    return lambda event: is_stop(event, by, options)


def stops_at_probes(cluster: ClusterLike, by: str, options: dict[str, Any]) -> bool:
    """Check whether the view should step through the periodic probes of a running pod."""
    if by != "message" or not options["pod"]:
        return False
    pod = find_object(cluster.at(event=len(cluster.trace)), "Pod", options["pod"])
    if get(pod or {}, "status", "phase") != "Running":
        return False
    containers = get(pod, "spec", "containers")
    return any(name.endswith("Probe") for container in containers for name in container)


def build_frame(cluster: ClusterLike, cursor: Cursor, options: dict[str, Any]) -> dict[str, Any]:
    """Return a pod's lifecycle as its node knows it. If none was chosen, also list all pods."""
    moment, outages = cursor.read_store(cluster), Outages(cluster, cursor.event)
    data = {
        "revision": moment.revision,
        "pod": "",
        "node": "",
        "focus": cursor.focus,
        "shows_calls": bool(options.get("calls")),
    }
    pod = options["pod"]
    if pod is None and (node := options.get("node")):
        # The node had no pod when the user clicked it, but a later step may give it one.
        pod = Topic(cluster, cursor).find_pod_on(node)
        if not pod:
            pods = _list_pods(cluster, cursor, moment, outages)
            return data | {"pods": pods, "node": node, "without_pods": f"Node {node}"}
    elif pod is None:
        data["pods"] = _list_pods(cluster, cursor, moment, outages)
        chosen = choose_pod(cluster, cursor)
        subject = cursor.chapter.subject if cursor.chapter and cursor.shows == CHAPTER else None
        if subject and subject.kind in (*WORKLOAD_KINDS, "Service", "Node") and not chosen:
            return data | {"without_pods": f"{subject.kind} {subject.key.removeprefix('default/')}"}
        pod = chosen or next(iter(lives.rank_pods(moment, outages)), "")
        if pod.startswith("kube-system/") and not (chosen or cursor.focus):
            # On a new cluster, the only pods so far can be those of the boot.
            told = get_story(cluster, cursor.event).milestones
            if own := [one for one in told if one.subject.kind in WORKLOAD_KINDS]:
                return data | {"without_pods": f"{own[0].subject.kind} {own[0].name}"}
        if cursor.focus and cursor.shows == STEP:
            stepped = get_pod(cluster.trace[cursor.focus - 1])
            is_aside = stepped.startswith("kube-system/") and cursor.focus < cursor.event
            pod = stepped if stepped and not is_aside else pod
    return data | _describe_life(cluster, cursor, options, pod, moment, outages) if pod else data


def _list_pods(
    cluster: ClusterLike, cursor: Cursor, moment: SnapshotLike, outages: Outages
) -> list[dict[str, Any]]:
    now = cluster.trace[cursor.event - 1].ns if cursor.event else 0
    rows = lives.read_progress(moment, now, cursor.event)
    colors = get_workload_colors(cluster, cursor.event)
    latest = cluster.trace[cursor.event - 1].detail if cursor.event else {}
    report = latest.get("status")
    is_ready = isinstance(report, dict) and "Ready" in report.get("true", ())
    has_failed = isinstance(report, dict) and report.get("phase") == "Failed"
    for row in rows:
        row["tone"] = colors.get_tone("Pod", row["name"])
        state, word = outages.correct_pod(row["name"], row["node"], row["state"], row["word"])
        if is_ready and latest.get("pod") == row["name"] and state == row["state"] == "failed":
            # The kubelet's report has yet to reach the API server.
            state, word = "unreported", f"ready, API says {word}"
        elif has_failed and latest.get("pod") == row["name"] and word == "Running":
            state, word = "failed", "Failed, API says Running"
        if word != row["word"]:
            row |= {"state": state, "word": word, "stuck": 0, "done": False}
    return sorted(rows, key=lambda row: row["done"])


def _describe_life(
    cluster: ClusterLike,
    cursor: Cursor,
    options: Mapping[str, object],
    pod: str,
    moment: SnapshotLike,
    outages: Outages,
) -> dict[str, Any]:
    numbers = list_pod_events(cluster, pod, cursor.event)
    known = {number: cluster.trace[number - 1] for number in numbers}
    numbers = _select_on_one_node(list(known.values()), cursor)
    numbers = list(filter(cursor.get_cut().includes, numbers))
    now_ns = get_time_ns(cluster.trace, cursor)
    obj = find_object(moment, "Pod", pod)
    # A pod that is gone still has the Secrets of its namespace masked.
    named = obj or Obj(metadata=Obj(namespace=pod.partition("/")[0]))
    mask = cache(partial(mask_secrets, cluster, named))
    marked_from = _find_start(cluster, cursor)
    replay = partial(_replay_lifecycle, cluster, known, pod, now_ns, marked_from, mask)
    life = replay(numbers, cursor.get_cut(), moment)
    # A question's commands may be about to create the pod.
    absent = strip.NOT_CREATED if get_desk(cluster).experiment else "No such pod"
    absence = ["stopped", "Deleted"] if life["node"] else ["waiting", absent]
    data = {
        "pod": pod,
        "exists": obj is not None,
        "alike": [] if obj is not None else find_similar_pods(moment, pod),
        "stored": list(get_pod_state(obj)) if obj else absence,
        **life,
        "sends": [],
        "was": None,
        "tone": get_workload_colors(cluster, cursor.event).get_tone("Pod", pod),
        **_describe_outage(outages, pod, obj, life),
    }
    if not life["node"]:
        data["bound"] = get(obj, "spec", "nodeName", default="")
        if get(obj, "spec", "schedulingGates"):
            data["obstacle"] = "A scheduling gate keeps it out of the scheduler's queue."
        elif obj and (reason := describe_no_fit_at(cluster, obj, cursor.event)):
            if classify_unscheduled(obj) == Reason.UNSCHEDULABLE:
                data["unschedulable"] = reason
            else:
                data["obstacle"] = f"The scheduler reports: {shorten_error(reason)}."
        elif obj and (obstacle := describe_unattended(cluster, cursor.event, obj)):
            data["obstacle"] = obstacle
    runtime = cluster.world.components.get(f"runtime/{life['node']}")
    if life["node"] and runtime is None and "kubelets" in cluster.world.components:
        life["interior"]["note"] = life["interior"]["note"] or HOLLOW_NOTE
    if name := get_stand_in_name(cluster, "kubelet", cursor.event):
        data["stand_in"] = name
    data["flavour"] = getattr(runtime, "flavour", "")
    data["chain"] = list(getattr(runtime, "chain", ()))
    data["is_acting"] = bool(cursor.chapter and cursor.chapter.actor == f"kubelet/{life['node']}")
    if cursor.chapter and any(one.is_passive for one in cursor.chapter.milestones[:1]):
        # The step is about a container or a wait, which the kubelet only reports.
        data["is_passive"] = True
    data["sends"] = _list_messages(cluster.trace, cursor, pod, numbers, life["reports"])
    if cursor.chapter and cursor.shows == CHAPTER and list_kubelet_work(cursor.chapter):
        chapters = list_chapters(cluster, get_story(cluster, cursor.event), options)
        if arrival := find_arrival(cluster, chapters, cursor.chapter, pod):
            watch = _make_message(arrival, "api", "kubelet", "watch", watch=True, is_arrival=True)
            later = [beat for beat in data["sends"] if beat[0]["event"] != arrival.id]
            data["sends"] = [[watch], *later]
    data["contact"] = choose_contact(life["interior"]["containers"], cursor)
    chosen = str(options.get("container") or "")
    data["container"] = choose_container(life["interior"], data["contact"], chosen)
    data["fields"] = command_fields.describe_fields(cluster, obj, data["container"], mask)
    if draft := cast("preview.Draft | None", options.get("draft")):
        is_last = cursor.is_ending or cursor.event == len(cluster.trace)
        data |= {"draft": draft, "fields": draft["fields"], "is_outcome": is_last}
    moving = [message["event"] for (message,) in data["sends"]]
    if data["contact"] and data["contact"]["travels"]:
        moving.append(data["contact"]["event"])
    if moving:
        before = cursor.get_cut().before or Cut(moving[0] - 1)
        data["was"] = replay(filter(before.includes, numbers), before, before.read_store(cluster))
    return data


def _select_on_one_node(events: Sequence[Event], cursor: Cursor) -> list[int]:
    """Keep the events on the step's node, or else on the node where the pod arrived last.

    A StatefulSet reuses a pod's name, and the old pod may still be running on another node.
    """
    marks = [one for one in events if one.detail.get("arrives")]
    marks += [one for one in events if one.id == cursor.focus and cursor.shows == STEP]
    node = marks[-1].target.partition("/")[2] if marks else ""
    return [
        one.id
        for one in events
        if node in ("", one.target.partition("/")[2])
        or "memory_mib" in one.detail
        or not one.target.startswith(("kubelet/", "runtime/"))
    ]


def _suggest_fix(cluster: ClusterLike, holds: Sequence[Hold], store: SnapshotLike) -> str:
    """Suggest how the user can unblock a pod."""
    for hold in holds:
        if hold.reason == Reason.PULL_FAILED:
            return "; check the image name"
        if hold.on and hold.on.kind in ("Secret", "ConfigMap", "PersistentVolumeClaim"):
            if not find_object(store, *hold.on):
                return "; you can create it"
            if not find_object(cluster.at(event=max(hold.event, cluster.trace.begins)), *hold.on):
                return "; it has been created since"
    return ""


def _is_supplied(cluster: ClusterLike, hold: Hold, store: SnapshotLike) -> bool:
    """Check whether the settings that a pod waits for were written after the kubelet's last try."""
    if hold.on is None or hold.on.kind not in ("ConfigMap", "Secret"):
        return False
    source = find_object(store, *hold.on)
    tried = cluster.at(event=max(hold.event, cluster.trace.begins))
    return source is not None and source != find_object(tried, *hold.on)


def _find_start(cluster: ClusterLike, cursor: Cursor) -> int:
    """Return the first event whose changes are marked. A set-up is not part of any story."""
    journal, experiment = get_journal(cluster), get_desk(cluster).experiment
    if journal.is_task and journal.is_at_start:
        return cursor.event + 1
    start = get_story(cluster, cursor.event).start
    return max(start, min(experiment.since, cursor.event) + 1) if experiment else start


def _list_messages(
    trace: Trace, cursor: Cursor, pod: str, numbers: Sequence[int], reports: Sequence[Message]
) -> list[list[Message]]:
    """Return the messages of a step, or those with which a chapter does its part for a pod."""
    if cursor.shows == STATE:
        return []
    if cursor.chapter:
        own = [one for one in cursor.chapter.milestones if one.target == Subject("Pod", pod)]
        if not own or own[-1].actor.partition("/")[0] != "kubelet":
            return []
        event = trace[own[-1].event - 1]
        # A hold can begin with the runtime's reply to a call that an earlier step has told.
        is_late_reply = own[-1].is_passive and event.verb == "cri_answered" and own[-1].hold
        if own[-1].kind is MilestoneKind.MOUNTED or is_late_reply:
            return []
        if event.target.startswith(("kubelet/", "runtime/")):
            return build_messages(event)
        return _find_report(trace, cursor, reports)
    if cursor.focus not in numbers:
        return []
    return build_messages(trace[cursor.focus - 1]) + _find_report(trace, cursor, reports)


def _describe_outage(
    outages: Outages, pod: str, obj: Obj | None, life: dict[str, Any]
) -> dict[str, Any]:
    """Say what has become of a pod whose kubelet is stopped or cannot report."""
    node = life["node"] or get(obj, "spec", "nodeName", default="")
    reachable = outages.list_reachable(f"kubelet/{node}", outages.servers)
    server = next(iter(reachable), "apiserver-1")
    stopped = sorted(outages.stopped & {server, *(f"{role}/{node}" for role in NODE_ROLES)})
    data: dict[str, object] = {"server": server, "stopped": stopped, "outage": "", "real_state": ""}
    data["can_report"] = not (node and outages.members) or outages.can_write(f"kubelet/{node}")
    stored = get_pod_state(obj) if obj else ("leaving", "that it is deleted")
    state, word, reported = outages.observe_pod(pod, node, *stored)
    if life["station"] == "gone" or stored[0] == "stopped":
        return data
    if f"kernel/{node}" in outages.stopped:
        state, note = (
            "unknown",
            f"{node} is off, so the pod is not running. The API says {stored[1]}.",
        )
    elif reported:
        cause = "The kubelet cannot report"
        if f"runtime/{node}" in stopped and f"kubelet/{node}" not in stopped:
            cause = "The container runtime is stopped"
        note = f"{cause}. The pod is {word}, but the API says {reported}."
    else:
        return data
    if state != "unreported":
        ended = {"state": "stopped", "word": "not running"}
        data["containers"] = [row | ended for row in life["containers"]]
        for container in life["interior"]["containers"]:
            if container["state"] in ("ready", "working"):
                stop_container(container, "not running")
    if f"kernel/{node}" in stopped:
        life["interior"].update(has_sandbox=False, sandbox="no sandbox")
        for volume in life["interior"]["volumes"]:
            volume.update(state="absent", text="not in use", mark="")
    return data | {"outage": note, "real_state": state}


def _changes_pod(event: Event) -> bool:
    detail = event.detail
    is_ending = detail.get("ends") or detail.get("ended") or detail.get("type") == "DELETED"
    return bool(event.verb in CALLS or detail.get("status") or is_ending)


def _replay_lifecycle(
    cluster: ClusterLike,
    known: dict[int, Event],
    pod: str,
    now_ns: int,
    marked_from: int,
    mask: Callable[[str], str],
    numbers: Iterable[int],
    cut: Cut,
    store: SnapshotLike,
) -> dict[str, Any]:
    """Return the lifecycle at a cut as plain data, given the pod's events."""
    until, obj = cut.end, find_object(store, "Pod", pod)
    life, events = PodLifecycle(pod), [known[number] for number in numbers]
    events = drop_namesakes(events)
    # The processes outlive a restart of the kubelet, after which the pod arrives again.
    attempts = read_attempts(events, pod)
    arrivals = [at for at, event in enumerate(events) if event.detail.get("arrives")]
    events = events[max(arrivals, default=0) :]
    # A kubelet that has just started lists its pods, which may have been running for a long time.
    if not arrivals or events[0].verb != "watched":
        start = next((event.id - 1 for event in events if _changes_pod(event)), until)
        stored = obj if start == until else find_object(cluster.at(event=start), "Pod", pod)
        if stored is not None and get(stored, "status", "containerStatuses"):
            life.restore(stored, start)
    for event in events:
        life.apply_event(event)
    at, last = life.station, max([STAGES.index(name) for name in life.done], default=0)
    if obj is None and events:
        obj = find_object(cluster.at(event=events[0].id), "Pod", pod)
    experiment = get_desk(cluster).experiment
    if obj is None and experiment and experiment.subject.get("pod") == pod:
        obj = experiment.announced_pod
    earlier = find_object(cluster.at(event=marked_from - 1), "Pod", pod)
    if obj and get(earlier, "metadata", "uid") != get(obj, "metadata", "uid"):
        earlier = None
    holds = list_holds(cluster, until, Subject("Pod", pod))
    supplied = [one.on for one in holds if one.on and _is_supplied(cluster, one, store)]
    return {
        "interior": describe_interior(
            life,
            InsideReader(attempts, known, mask),
            obj or EMPTY,
            store,
            holds,
            supplied,
            earlier=earlier,
            start=marked_from,
            now_ns=now_ns,
        ),
        "stored_before": list(get_pod_state(earlier)) if earlier else None,
        "node": life.node,
        "phase": life.phase,
        "address": life.address,
        "waits": life.waits and life.waits + _suggest_fix(cluster, holds, store) + life.retry,
        "wait_facts": life.wait_facts if life.waits else [],
        "station": at,
        "stations": [_describe_stage(life, name, at, last) for name in STAGES],
        "containers": list(life.containers.values()),
        "calls": life.calls[-MAX_CALLS:],
        "reports": life.reports[-MAX_REPORTS:],
    }


def _make_message(event: Event, source: str, target: str, text: str, **more: Any) -> dict[str, Any]:
    ends = {"sender": cite(event, "actor"), "receiver": cite(event, "target")}
    return {"event": event.id, **ends, "source": source, "target": target, "text": text, **more}


def _find_report(
    trace: Trace, cursor: Cursor, reports: Sequence[dict[str, Any]]
) -> list[list[dict[str, Any]]]:
    """Return the status update that the step caused, if it has reached the API server."""
    if reports and reports[-1]["event"] == cursor.focus:
        for index in range(cursor.focus, min(cursor.event, cursor.focus + MAX_REPORT_EVENTS)):
            event = trace[index]
            if (event.cause, event.verb, event.detail.get("kind")) == (
                cursor.focus,
                "request",
                "Pod",
            ):
                return [[_make_message(event, "kubelet", "api", f"status: {reports[-1]['text']}")]]
    return []


def build_messages(event: Event) -> list[list[dict[str, Any]]]:
    """Return an event's messages to and from the kubelet, in animation order."""
    detail, verb = event.detail, event.verb
    make = partial(_make_message, event)
    if detail.get("probe") and detail.get("outcome"):
        # A probe has an arrow of its own, to the process or the port that it reaches.
        return []
    if event.actor == event.target:
        # A component's own timer, such as the end of an image pull, is not a message.
        return []
    if verb == "watched":
        word = {"ADDED": "new pod", "DELETED": "pod deleted"}.get(detail["type"], "pod changed")
        return [[make("api", "kubelet", word, watch=True)]]
    if verb == "response":
        what = f"{detail.get('kind', 'response')} {detail.get('name', '')}".strip()
        error = "" if int(detail.get("code") or 200) < 400 else detail.get("reason") or "failed"
        return [[make("api", "kubelet", what, actor="api", sub=error, stop=bool(error))]]
    if event.target.startswith("runtime/") and event.actor.startswith("kubelet/"):
        about = str(detail.get("image") or detail.get("container") or "")
        return [[make("kubelet", "runtime", to_cri_name(verb), actor="kubelet", sub=about)]]
    if verb == "cri_answered":
        call, error = to_cri_name(str(detail["call"])), str(detail.get("error") or "")
        more = {"sub": error or "done", "stop": bool(error), "facts": cite_fields(event, "error")}
        return [[make("runtime", "kubelet", call, actor="kubelet", **more)]]
    return []


def build_frame_before_step(data: dict[str, Any]) -> dict[str, Any] | None:
    """Return the frame to show while the step's messages are traveling."""
    if not data.get("was"):
        return None
    return {**data, **data["was"], "node": data["node"], "was": None, "still": True}


def _describe_stage(life: PodLifecycle, name: str, at: str, last: int) -> dict[str, Any]:
    """Describe a stage. `last` is the index of the furthest completed stage."""
    state = _stage_state(life, name, at)
    is_skipped = STAGES.index(name) < last and name not in life.done and name != at
    note = "not needed" if is_skipped else ""
    if life.done.get(name) == 0:
        note = "earlier"
    elif name == at == "stopping" and name in life.done:
        # A pod that has ended stays at this stage until it is deleted.
        note = "done"
    return {"name": name, "state": state, "event": life.done.get(name, 0), "note": note}


def _stage_state(life: PodLifecycle, name: str, at: str) -> str:
    if name == at:
        if life.waits:
            return "failed" if life.failing else "waiting"
        return "ready" if name in life.done else "working"
    return "ready" if name in life.done else "stopped" if at == "gone" else "waiting"


def describe_frame(data: dict[str, Any]) -> Words:
    """Return the alt text and the tables."""
    if data.get("is_outcome"):
        result = preview.describe_preview(data)
        return replace(_describe_pod(data), sentence="", result=result, is_chosen=True)
    if "pods" not in data:
        return _describe_pod(data)
    overview = lives.describe_frame(data)
    if not data["pod"]:
        return overview
    words = _describe_pod(data)
    return replace(words, alt=f"{words.alt} {overview.alt}", tables=words.tables + overview.tables)


def _describe_pod(data: dict[str, Any]) -> Words:
    if not data["node"]:
        why = strip.explain_missing_pod(data)
        return Words(alt=why, sentence="" if data["focus"] else why)
    waits = f", blocked: {data['waits']}" if data["waits"] else ""
    restarts = sum(row["restarts"] for row in data["containers"])
    has_stopped = any(row["note"] == "done" for row in data["stations"])
    stage = "has stopped" if has_stopped else f"is at stage {data['station']}"
    phase = data["phase"] or "No phase"
    if data["real_state"] not in ("", "unreported"):
        stage, phase = f"was last at stage {data['station']}", "Not running"
    alt = (
        f"Pod {data['pod']} on {data['node']} {stage}{waits}. "
        f"{phase}, IP address {data['address'] or 'none'}, "
        f"{plural(len(data['containers']), 'container')}, {plural(restarts, 'restart')}."
    )
    if data["outage"]:
        alt += f" {data['outage']}"
    elif data["interior"]["note"] and not waits:
        alt += f" {data['interior']['note'].rstrip('.')}."
    if strip.is_restored(data):
        alt += " The stages that are marked as earlier come from the pod's stored status."
    stations = tuple(
        (row["name"], _format_stage_state(row, data["station"])) for row in data["stations"]
    )
    lanes = tuple(
        (
            row["name"],
            row["word"],
            str(row["restarts"]),
            row["image"],
            summarize_probes(row["ticks"]),
        )
        for row in data["containers"]
    )
    calls = tuple(
        (row["title"], row["container"], ", ".join(row["steps"])) for row in data["calls"]
    )
    volumes = tuple((one["title"], one["text"]) for one in data["interior"]["volumes"])
    processes = tuple(
        (
            one["name"],
            process["title"],
            process["command"],
            process["note"],
            " ".join(process["ports"]),
        )
        for one in data["interior"]["containers"]
        for process in one["inside"]["processes"]
    )
    tables = (
        Table("Stages", ("stage", "state"), stations),
        Table("Volumes and variables", ("source", "state"), volumes),
        Table("Containers", ("container", "state", "restarts", "image", "probes"), lanes),
        Table("Processes", ("container", "process", "command", "note", "ports"), processes),
        Table("Runtime calls", ("call", "container", "steps"), calls),
    )
    sentence = "" if data["focus"] else f"Pod {data['pod']} is {data['phase']} on {data['node']}."
    return Words(
        alt=alt,
        sentence=sentence if data["phase"] else "",
        tables=tuple(table for table in tables if table.rows),
    )


def summarize_probes(ticks: dict[str, list[dict[str, Any]]]) -> str:
    """Summarize the latest result of each of a container's probes."""
    out = []
    for probe, row in ticks.items():
        last = row[-1]
        word = "passes" if last["good"] else f"failed {last['row']} of {last['threshold']} in a row"
        if not last["good"] and last["row"] > last["threshold"]:
            word = f"failed {last['row']} times in a row"
        if last.get("is_old"):
            word = f"{'passed' if last['good'] else 'failed'} before the restart"
        out.append(f"{probe} {word}")
    return ", ".join(out)


def _format_stage_state(row: dict[str, Any], at: str) -> str:
    """Return a stage's state for the table, where only the current stage can be `waiting`."""
    ahead = row["state"] == "waiting" and row["name"] != at
    return str(row["note"] or ("not reached" if ahead else row["state"]))


def format_title(data: dict[str, Any]) -> str:
    if not data["pod"]:
        return "kubelet"
    return f"kubelet · {data['pod']}{' on ' + data['node'] if data['node'] else ''}"


def list_chapters(
    cluster: ClusterLike, story: Story, options: Mapping[str, object]
) -> list[Chapter]:
    """Return the chapters for one pod, or for all pods if none was chosen."""
    pod = str(options["pod"] or "")
    chapters = list_pod_chapters(cluster, story, pod) if pod else story.list_chapters(cluster)
    # A question has chosen this tab for the whole of its story.
    if not get_desk(cluster).experiment:
        chapters = [one for one in chapters if not is_about_routing(one)]
    known = story.outline.duties
    if pod not in known or known[pod][:2] != (story.seen, chapters):
        known[pod] = story.seen, chapters, add_duties(cluster, story, chapters, pod)
    return list(known[pod][2])


def give_account(view: View, cursor: Cursor) -> Account:
    """Say how the pod that is shown stands."""
    cluster, event, pod = view.cluster, cursor.event, view.options["pod"]
    if not pod and (node := str(view.options.get("node") or "")):
        pod = Topic(cluster, Cursor(event, 0)).find_pod_on(node)
        if not pod:
            outage = describe_node(cluster, cursor.event, node)
            return Account(outage or f"Node {node} has no pods", is_failure=bool(outage))
    pod = pod or choose_pod(cluster, cursor)
    if not pod:
        pod = next(iter(lives.rank_pods(cluster.at(event=event), Outages(cluster, event))), "")
    if not pod:
        return Account("No kubelet has a pod to run")
    stored = find_object(cluster.at(event=event), "Pod", str(pod))
    if cursor.chapter is None and (node := get(stored, "spec", "nodeName")):
        # A pod's status does not show that its kubelet has only just stopped.
        is_well = Problems(cluster, event).find(Subject("Pod", str(pod))) is None
        if is_well and (outage := describe_node(cluster, event, node)):
            return Account(outage, is_failure=True)
    return describe_pod(cluster, str(pod), event)


def choose_pod(cluster: ClusterLike, cursor: Cursor) -> str:
    """Return a pod of what a chapter is about. A summary has the pod that the steps lead to."""
    if cursor.is_ending or (cursor.shows == STATE and not (cursor.chapter or cursor.pod)):
        return _find_story_pod(cluster, cursor.event)
    return Topic(cluster, cursor).story_pod if cursor.chapter else cursor.pod


def _find_story_pod(cluster: ClusterLike, event: int) -> str:
    """Return the pod that the steps have followed up to an event, or an empty string."""
    stories = list_stories_since_change(cluster, event)
    # The steps that set up an incident would give its cause away.
    if stories[0].start <= cluster.history.hidden_until:
        return ""
    told = (one for story in stories for one in list_chapters(cluster, story, {"pod": None}))
    chapters = [one for one in told if one.start <= event]
    if len(stories) > 1:
        # The ending is that of a request, which has only checked the change.
        chapters = [
            one for one in chapters if one.kind != ENDING and not is_request_step(cluster, one)
        ]
    if not chapters:
        return ""
    last = Cursor(min(event, stories[0].seen), 0, shows=STATE, chapter=chapters[-1])
    pod = find_final_pod(cluster, chapters, event) or Topic(cluster, last).story_pod
    # A question's verdict is written for the pod that its story has followed.
    if not pod or get_desk(cluster).experiment:
        return pod
    # A pod that the story has left in trouble, as on a lost node, says more than its replacement.
    moment = cluster.at(event=event)
    own = {key for one in chapters for key in list_pods(one)}
    ranked = [key for key in lives.rank_pods(moment, Outages(cluster, event)) if key in own]
    problems = Problems(cluster, event, moment)
    troubled = (key for key in (pod, *ranked[:1]) if problems.find(Subject("Pod", key)))
    return next((key for key in troubled if find_object(moment, "Pod", key)), pod)


def on_click(view: View, kind: str, name: str) -> bool:
    """Stay with the pod or the container that was selected."""
    if kind == "container" and not view.is_preview:
        view.options = view.options | {"container": name}
    if kind != "Pod" or view.options["pod"] is not None:
        return False
    view.change(pod=name)
    view.desk.refresh()
    return True


BYSTANDER = Bystander("The kubelet", "kubelet", ("Node", "Service"))
KIND = Kind(
    "kubelet",
    format_title,
    build_frame,
    strip.draw,
    describe_frame,
    make_stop_filter,
    routine=stops_at_probes,
    controls=station.list_inputs,
    use=station.handle_input,
    pick=on_click,
    details=station.describe_selection,
    before=build_frame_before_step,
    stepper=StoryStepper,
    component=Component(("kubelet", "runtime"), give_account, BYSTANDER.describe),
    retell=list_chapters,
    opens_on_result=True,
    list_episodes=list_checked_change,
)
