"""Where a node's rules come from: a Service's pods and objects, and what kube-proxy has written."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TypedDict

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import get
from kubelab.explain.captions import Caption, join_sentences
from kubelab.explain.chapters.chapter import STEP
from kubelab.explain.health.inference import Stored
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestones import WORKLOAD_KINDS
from kubelab.explain.records.actions import has_changes
from kubelab.explain.records.outages import Outages
from kubelab.explain.story import Story, get_story
from kubelab.explain.traffic.packets import shorten
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.drawing.evidence import Fact, cite
from kubelab.views.core.drawing.marks import CHANGED, GONE, NEW
from kubelab.views.core.drawing.workload_colors import get_workload_tone
from kubelab.views.core.frames.words import Table, Words, plural
from kubelab.views.core.inspection.topic import Topic
from kubelab.views.core.stepping import cursors, search
from kubelab.views.core.view import View
from kubelab.views.request_parts.chapters import list_requests, open_at
from kubelab.views.request_parts.hops import parse_host
from kubelab.views.request_parts.scene import Client, list_endpoints
from kubelab.views.request_parts.stored_service import (
    Row,
    StoredService,
    Watch,
    choose_mark,
    describe_ports,
    list_selected_pods,
    read_stored_service,
)
from kubelab.views.traffic_view.node_rules import (
    Rules,
    compute_rules,
    iter_syncs,
    list_targets,
    read_rules,
)
from kubelab.views.traffic_view.rule_chapters import (
    API_SERVICE,
    RuleStory,
    changes_rules,
    choose_node,
    read_rule_story,
)


class SelectedPod(TypedDict):
    """A pod that the Service selects, or did. `state` is empty once it no longer does."""

    key: str
    state: str
    mark: str
    tone: str


class RuleOrigin(StoredService, Watch):
    """All that the picture shows."""

    node: str
    # The client, if it runs on that node.
    client: Client | None
    selector: str
    # The ports in the EndpointSlices.
    ports: str
    pods: list[SelectedPod]
    # The workload of those pods, once the user has changed it in this story.
    workload: Row | None
    # What the rules match, or what they last did, and their mark.
    matches: list[str]
    match_mark: str
    # A row for each endpoint's rule, and those of the rows that disagree with the stored objects.
    rules: list[Row]
    wrong: list[Row]
    targets: list[str]
    is_stale: bool
    mode: str
    is_stopped: bool
    # Names kube-proxy, if this step is its own.
    actor: Fact | None


def open_on_rules(view: View, cursor: Cursor) -> Cursor:
    """Like `open_at`, but a change to a Service is the subject until the user sends a request."""
    story = get_story(view.cluster, cursor.event)
    told = read_rule_story(view.cluster, story, view.options) if cursor.chapter else None
    if told is None or list_requests(view.cluster, cursor.event):
        return open_at(view, cursor)
    if not told.service:
        # The story has nothing for this view, so the latest request stays in the picture.
        return cursors.at_event(view, cursor.event)
    # The frame keeps the data of an earlier request, but not of one that a program has sent since.
    stop = view.stops.find_last_stop(story.start - 1)
    return cursor._replace(focus=stop, part=view.parts(stop) - 1 if cursor.is_ending else 0)


def read_rule_origin(
    cluster: ClusterLike, cursor: Cursor, options: Mapping[str, object]
) -> RuleOrigin | None:
    """Describe the Service that a step by chapter is about, or return None if it has none."""
    if not options.get("by_stage") or options.get("is_prediction") or not cursor.event:
        return None
    pod, experiment = str(options["pod"]), get_desk(cluster).experiment
    if experiment and experiment.announced_service and not cursor.focus:
        if not has_changes(cluster, experiment.since, cursor.event):
            # The question opens on the rules that its commands will change.
            return read_question_rules(cluster, cursor, options)
    story = get_story(cluster, cursor.event)
    if cursor.focus >= story.start:
        return None
    if cursor.shows == STEP and options.get("url"):
        # The view was opened to send a request, which an unfinished story does not keep it from.
        is_over = story.is_latest and search.has_ended(cluster)
        if not (is_over and changes_rules(cluster, story, options)):
            return None
    told = read_rule_story(cluster, story, options)
    if told is None or not told.service:
        return None
    subject = cursor.chapter.subject if cursor.chapter and not cursor.is_ending else None
    key = subject.key if subject and subject.kind == "Service" else told.service
    return _read_origin(cluster, cursor, story, told._replace(service=key), pod)


def read_question_rules(
    cluster: ClusterLike, cursor: Cursor, options: Mapping[str, object]
) -> RuleOrigin | None:
    """Describe the rules that a question or a detour is about, unless a request is shown."""
    pod, experiment = str(options["pod"]), get_desk(cluster).experiment
    service = experiment.announced_service if experiment else options.get("service")
    if not service or cursor.focus:
        return None
    if not options.get("by_stage") or options.get("is_prediction") or not cursor.event:
        return None
    node = options.get("node") or choose_node(cluster, [cursor.read_store(cluster)], pod)
    unchanged = RuleStory(str(node), str(service), [], [], False, False)
    return _read_origin(cluster, cursor, None, unchanged, pod)


def _read_origin(
    cluster: ClusterLike, cursor: Cursor, story: Story | None, told: RuleStory, pod: str
) -> RuleOrigin | None:
    key, node, cut = told.service, told.node, cursor.get_cut()
    rules, outages = read_rules(cluster, node, key, cut), Outages(cluster, cursor.event)
    if rules is None:
        return None
    before = story.start - 1 if story else cursor.event
    then, now = cluster.at(event=before), cursor.read_store(cluster)
    updates = [one for one in told.updates if one.key == key and cut.includes(one.events[0].id)]
    versions: list[Rules] = [*(dict(one.before) for one in updates), rules]
    syncs = iter_syncs(cluster, node, 0, cursor.event)
    mode = next((str(one.detail["mode"]) for one in syncs if "mode" in one.detail), "iptables")
    proxy = f"kube-proxy/{node}"
    is_stopped, is_cut_off = proxy in outages.stopped, outages.is_cut_off(node)
    was_behind = not updates and compute_rules(then, node, key, mode) != rules
    # Otherwise, a difference only means that the news is still on its way.
    may_be_stale = is_stopped or is_cut_off or was_behind
    expected = compute_rules(now, node, key, mode) if may_be_stale else rules
    moments = [then, *(cluster.at(event=one.events[0].id) for one in updates), now]
    # A stale rule can outlive its pod's endpoint, so only an earlier moment has the pod's name.
    earlier = next(iter_syncs(cluster, node, cluster.history.begins, before), None)
    if earlier and compute_rules(then, node, key, mode) != versions[0]:
        moments.insert(0, cluster.at(event=earlier.id))
    rows, wrong = _list_rows(moments, key, versions, expected)
    matches = [[port.match for port in one.values()] or None for one in versions]
    service = find_object(now, "Service", key)
    selector = get(service, "spec", "selector") or {}
    told_events = cursor.chapter.events if cursor.chapter and cursor.chapter.actor == proxy else ()
    sync = next((one.events[0] for one in updates[::-1] if one.events[0].id in told_events), None)
    watched = cluster.trace[sync.cause - 1] if sync and sync.cause else None
    stored = read_stored_service(then, now, key)
    # As among the rules, a new row comes last, so that the others keep their places.
    stored["endpoints"].sort(key=lambda row: row["mark"] == NEW)
    return RuleOrigin(
        **stored,
        is_cut_off=is_cut_off,
        message=[cite(watched, end) for end in ("actor", "target")]
        if watched and watched.actor.startswith("apiserver")
        else [],
        node=node,
        client=_find_client(cluster, now, pod, node),
        selector=",".join(f"{name}={value}" for name, value in selector.items()),
        ports=describe_ports(now, key),
        pods=_list_pods(cluster, then, now, key),
        workload=_find_workload(cluster, cursor, story, key) if story else None,
        matches=next(filter(None, reversed(matches)), []),
        match_mark=choose_mark(matches[0], matches[-1]) if rules or not updates else GONE,
        rules=rows,
        wrong=wrong,
        targets=sorted(list_targets(rules)),
        is_stale=expected != rules,
        mode=mode,
        is_stopped=is_stopped,
        actor=cite(sync, "target") if sync else None,
    )


def _find_client(cluster: ClusterLike, moment: SnapshotLike, key: str, node: str) -> Client | None:
    pod = find_object(moment, "Pod", key)
    if pod is None or get(pod, "spec", "nodeName") != node:
        return None
    address = get(pod, "status", "podIP", default="")
    return Client(key, address, get_workload_tone(cluster, key, "api"), is_ready(pod))


def _list_pods(
    cluster: ClusterLike, then: SnapshotLike, now: SnapshotLike, key: str
) -> list[SelectedPod]:
    service = find_object(now, "Service", key)
    # The pods that a new Service selects are not new themselves.
    old, new = (list_selected_pods(Stored(moment, 0), service) for moment in (then, now))
    return [
        SelectedPod(
            key=pod,
            state=new.get(pod, ""),
            mark=choose_mark(old.get(pod), new.get(pod)),
            tone=get_workload_tone(cluster, pod, "api"),
        )
        for pod in old | new
    ]


def _find_workload(cluster: ClusterLike, cursor: Cursor, story: Story, key: str) -> Row | None:
    topic, cut = Topic(cluster, cursor), cursor.get_cut()
    apps, then = topic.list_apps(Subject("Service", key)), cluster.at(event=story.start - 1)
    for milestone in story.milestones:
        subject = milestone.subject
        if not (milestone.is_user and cut.includes(milestone.event)) or milestone.is_pod:
            continue
        if subject.kind in WORKLOAD_KINDS and subject.key in (key, *apps):
            old, new = (find_object(moment, *subject) for moment in (then, topic.moment))
            text = f"{subject.kind} {shorten(subject.key)}"
            return Row(text=text, note="", mark=choose_mark(old, new), key="")
    return None


def _group_ports(rules: Rules) -> dict[str, str]:
    """Return the ports that the rules use at each address, such as `80,443`."""
    ports: dict[str, list[str]] = {}
    for endpoint in sorted(list_targets(rules)):
        ports.setdefault(parse_host(endpoint), []).append(endpoint.rpartition(":")[2])
    return {address: ",".join(numbers) for address, numbers in ports.items()}


def _list_rows(
    moments: Sequence[SnapshotLike], key: str, versions: Sequence[Rules], expected: Rules
) -> tuple[list[Row], list[Row]]:
    """Return a row for each address that has had a rule or lacks one, and those that are wrong."""
    pods = {row["address"]: row["name"] for one in moments for row in list_endpoints(one, key)[0]}
    history, wanted = [_group_ports(one) for one in versions], _group_ports(expected)
    latest = {address: ports for one in history for address, ports in one.items()}
    rows, wrong = [], []
    unnamed = "API server" if key == API_SERVICE else "no known pod"
    for address, ports in (latest | wanted | history[-1]).items():
        pod, before, after = (
            pods.get(address, ""),
            history[0].get(address),
            history[-1].get(address),
        )
        name, host = pod.partition("/")[2], f"[{address}]" if ":" in address else address
        mark = choose_mark(before, after)
        if address in latest and not after:
            mark = GONE
        elif after and before == after and any(address not in one for one in history):
            # The rule has gone and come back.
            mark = NEW
        note = f"{host}:{before} → {after}" if mark == CHANGED else f"{host}:{ports}"
        row = Row(text=name or unnamed, note=note, mark=mark, key=pod if name and after else "")
        if after != wanted.get(address):
            row["note"] = f"{note}, stale" if after else "has no rule"
            wrong.append(row)
        rows.append(row)
    return rows, wrong


def summarize_rules(origin: RuleOrigin) -> Caption:
    name, node = f"Service {shorten(origin['key'])}", origin["node"]
    state = "cannot reach the API server" if origin["is_cut_off"] else "has not caught up"
    state = "is stopped" if origin["is_stopped"] else state
    if origin["is_stale"]:
        why = f"kube-proxy {state}, so the kernel keeps applying the rules that it last wrote."
        return Caption(f"The rules for {name} on {node} are out of date", why, is_failure=True)
    if not origin["matches"] or origin["match_mark"] == GONE:
        return Caption(f"There are no rules for {name} on {node}")
    count = len({parse_host(one) for one in origin["targets"]})
    title = f"The rules on {node} send requests for {name} to {plural(count, 'endpoint')}"
    if not count:
        title = f"The rules on {node} have no endpoint for {name}"
    if origin["is_stopped"] or origin["is_cut_off"]:
        return Caption(title, f"kube-proxy {state}, so they will not follow the next change.")
    return Caption(title, "kube-proxy only writes them, and the kernel applies them.")


def describe_rule_origin(origin: RuleOrigin, hint: str) -> Words:
    """Say where the rules send requests, and list everything that the picture shows."""
    result = summarize_rules(origin)
    rules, endpoints = (
        tuple((row["text"], row["note"], row["mark"]) for row in rows)
        for rows in (origin["rules"], origin["endpoints"])
    )
    pods = tuple((shorten(one["key"]), one["state"], one["mark"]) for one in origin["pods"])
    tables = (
        Table(f"Rules on {origin['node']}", ("pod", "destination", "change"), rules),
        Table("Stored endpoints", ("pod", "state", "change"), endpoints),
        Table("Selected pods", ("pod", "state", "change"), pods),
    )
    return Words(
        alt=result.text,
        summary=result.title,
        actor="proxy",
        who="kube-proxy",
        tables=tuple(one for one in tables if one.rows),
        result=result._replace(why=join_sentences(result.why, hint)),
        shows_state=True,
        hint=hint,
    )
