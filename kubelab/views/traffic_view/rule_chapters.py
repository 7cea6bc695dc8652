"""Tell a story as it leads to one node's rules: from the pods, through the EndpointSlice.

A chapter stays only if it changes what the picture shows of a Service, and that Service becomes its
subject. The cluster's story mentions kube-proxy only in passing, so here it has its own chapters.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike, SnapshotLike
from kubelab.api.objects import Obj, get, key_of
from kubelab.explain.captions import join_sentences
from kubelab.explain.chapters.chapter import ACTION, ENDING, WAIT, Chapter
from kubelab.explain.chapters.outline import Outline, Wave
from kubelab.explain.cut import Cut, find_cut
from kubelab.explain.health.inference import Stored
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import SYSTEM, Milestone
from kubelab.explain.records.actions import REQUEST_VERBS, is_action
from kubelab.explain.records.outages import Outages
from kubelab.explain.story import Story
from kubelab.explain.traffic.packets import find_service
from kubelab.network.addresses import is_address
from kubelab.node.proxy.endpoints import get_service_ports
from kubelab.sim.host.cache import evict_oldest
from kubelab.sim.kernel import Event
from kubelab.sim.records.reasons import Subject
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.desk import get_desk
from kubelab.views.core.inspection.topic import Topic
from kubelab.views.core.spoilers import hides_drawings
from kubelab.views.request_parts.hops import parse_host_port
from kubelab.views.request_parts.stored_service import (
    describe_ports,
    list_selected_pods,
    read_stored_service,
)
from kubelab.views.request_parts.watch_chapters import Update, Watcher, insert_updates
from kubelab.views.traffic_view.node_rules import (
    AFTER,
    Rules,
    drop_empty,
    get_service,
    is_recorded,
    iter_syncs,
    read_change,
    read_rules,
)
from kubelab.views.traffic_view.rule_words import describe_updates

# A story is told for at most this many of the Services that it concerns.
MAX_SERVICES = 20
API_SERVICE = "default/kubernetes"
# The milestones that can add a pod to the picture, remove one, or change whether it is Ready.
POD_CHANGES = frozenset(
    MilestoneKind[name]
    for name in (
        *("CREATED", "DELETED", "REMOVED", "POD_REMOVED", "EVICTED", "PREEMPTED"),
        *("READY", "UNREADY", "MARKED_UNREADY", "POD_COMPLETED", "POD_FAILED", "EXITED"),
    )
)


class RuleStory(NamedTuple):
    """What a story does to the rules on a node.

    Attributes:
        node: The node.
        service: The Service that the story is mostly about, or an empty string if it has none.
        chapters: The chapters so far, without kube-proxy's and without the tail.
        updates: What kube-proxy has written.
        is_news: Whether anything has changed for a Service so far.
        creates_client: Whether the client's pod is new.
    """

    node: str
    service: str
    chapters: list[Chapter]
    updates: list[Update]
    is_news: bool
    creates_client: bool


class _RuleStories(dict[tuple[object, ...], tuple[Outline, RuleStory | None]]):
    """The stories that have been read, each with the outline for which it is valid."""


def retell(cluster: ClusterLike, story: Story, options: Mapping[str, object]) -> list[Chapter]:
    """Return the chapters of a story that the traffic view has a picture for."""
    chapters, told = story.list_chapters(cluster), read_rule_story(cluster, story, options)
    if told is None or not chapters:
        return chapters
    tail = chapters[len(story.outline.chapters) :]
    if not told.service:
        return [*told.chapters, *(one for one in tail if one.kind == ENDING)]
    subject = told.chapters[-1].subject if told.chapters else Subject("Service", told.service)
    tail = [one._replace(subject=subject) if one.kind == WAIT else one for one in tail]
    watcher = Watcher(f"kube-proxy/{told.node}", partial(describe_updates, told.node))
    # A step for several Services draws the first, which should be the one already in the picture.
    updates = sorted(told.updates, key=lambda one: one.key != told.service)
    return insert_updates(cluster, story, [*told.chapters, *tail], updates, watcher)


def changes_rules(cluster: ClusterLike, story: Story, options: Mapping[str, object]) -> bool:
    """Check whether a story changes what a client finds, rather than set that client up."""
    told = read_rule_story(cluster, story, options)
    return bool(told and told.is_news and not told.creates_client)


def read_rule_story(
    cluster: ClusterLike, story: Story, options: Mapping[str, object]
) -> RuleStory | None:
    """Return what a story does to the client's node or the chosen one, if that is to be told."""
    if story.start > story.seen or _is_hidden(cluster, story):
        return None
    known, pod, url = cluster.caches.of(_RuleStories), options["pod"], options.get("url")
    node = str(options.get("node") or "")
    key = story.start, story.seen, pod, url, node
    if key not in known or known[key][0] is not story.outline:
        evict_oldest(known, 8)
        known[key] = story.outline, _read(cluster, story, str(pod), str(url or ""), node)
    return known[key][1]


def _is_hidden(cluster: ClusterLike, story: Story) -> bool:
    """Check for the boot, the setup of a question, or a cluster whose causes are to be found."""
    history, experiment = cluster.history, get_desk(cluster).experiment
    if hides_drawings(cluster) or history.followed or get_journal(cluster).is_task:
        return True
    if story.start <= max(history.hidden_until, experiment.since if experiment else 0):
        return True
    return not is_action(cluster, cluster.trace[story.start - 1])


def _read(cluster: ClusterLike, story: Story, pod: str, url: str, node: str) -> RuleStory | None:
    if all(map(_is_request, story.milestones)):
        # A request changes nothing, and has its own steps.
        return None
    then, now = cluster.at(event=story.start - 1), cluster.at(event=story.seen)
    node = node or choose_node(cluster, (now, then), pod)
    syncs = list(iter_syncs(cluster, node, story.start, story.seen))[::-1]
    keys = _list_services(cluster, story, syncs)
    if url:
        keys = [_find_target(moment, pod, url) for moment in (now, then)]
    services = [
        key
        for key in dict.fromkeys(filter(None, keys))
        if any(get_service_ports(find_object(one, "Service", key)) for one in (now, then))
    ][:MAX_SERVICES]
    if not url:
        services = _drop_built_in(cluster, story, node, services)
    services = [
        one for one in services if read_rules(cluster, node, one, Cut(story.seen)) is not None
    ]
    updates: list[Update] = []
    for key in services:
        rules = read_rules(cluster, node, key, Cut(story.start - 1)) or {}
        updates += _iter_updates(key, rules, syncs)
    updates.sort(key=lambda one: one.events[0].id)
    chapters = Outline(story.start, list(_iter_waves(story))).chapters
    changed = list(_iter_changed_services(cluster, story, chapters, node, services))
    touched = [*filter(None, changed), *(one.key for one in updates)]
    # An action may have yet to reach the pods, as in scaling a Deployment.
    is_aimed = bool(services) and services[0] in _list_topic_services(cluster, story)
    service = next((one for one in services if one in touched), services[0] if is_aimed else "")
    is_drawn = bool(service and find_object(then, "Service", service))
    chapters = _select_chapters(chapters, changed, service, is_drawn=is_drawn)
    is_new = bool(find_object(now, "Pod", pod)) and not find_object(then, "Pod", pod)
    return RuleStory(node, service, chapters, updates, bool(touched), is_new)


def _drop_built_in(cluster: ClusterLike, story: Story, node: str, services: list[str]) -> list[str]:
    """Prefer the user's Services, and leave out those whose rules come with the cluster's boot."""
    if own := [one for one in services if not one.startswith(SYSTEM) and one != API_SERVICE]:
        return own
    aimed, start = _list_topic_services(cluster, story), Cut(story.start - 1)
    return [one for one in services if one in aimed or read_rules(cluster, node, one, start)]


def choose_node(cluster: ClusterLike, moments: Sequence[SnapshotLike], pod: str) -> str:
    """Return the client's node or, without a client in the cluster, the first with a kube-proxy."""
    nodes = (get(find_object(one, "Pod", pod), "spec", "nodeName") for one in moments)
    proxies = (name for name in cluster.world.components if name.startswith("kube-proxy/"))
    return str(next(filter(None, nodes), "") or next(proxies, "").partition("/")[2])


def _list_topic_services(cluster: ClusterLike, story: Story) -> list[str]:
    topic = Topic(cluster, Cursor(story.seen, 0))
    # The steps must not change with a click.
    topic.clicked = None
    return topic.services


def _list_services(cluster: ClusterLike, story: Story, syncs: Sequence[Event]) -> list[str]:
    """Return the Services that a story may concern, beginning with those of its action."""
    keys = _list_topic_services(cluster, story)
    keys += [get_service(part) for sync in syncs for part in sync.detail.get("matches", ())]
    if not keys and story.reader.has_fault:
        # A stopped kube-proxy concerns all of them alike.
        keys = [key_of(one) for one in cluster.at(event=story.seen).list("Service")]
    return sorted(keys, key=lambda key: key == API_SERVICE)


def _find_target(moment: SnapshotLike, pod: str, url: str) -> str:
    """Return the key of the Service that a client's URL names, which need not exist."""
    host, port = parse_host_port(url)
    if is_address(host):
        return find_service(moment, host, port)[0]
    name, _, domain = host.partition(".")
    return f"{domain.partition('.')[0] or pod.partition('/')[0]}/{name}"


def _iter_updates(key: str, rules: Rules, syncs: Sequence[Event]) -> Iterator[Update]:
    """Follow a Service's rules through some syncs."""
    for sync in (one for one in syncs if is_recorded(one, key)):
        before, change, is_full = rules, read_change(sync, key, AFTER), sync.detail["full"]
        rules = drop_empty(change if is_full else before | change)
        # A full sync lists every port, and any other only those that it has rewritten.
        if rules != before or (change and not is_full):
            yield Update(key, Obj(before), Obj(rules), [sync])


def _is_request(milestone: Milestone) -> bool:
    return milestone.is_user and not milestone.values.keys().isdisjoint(REQUEST_VERBS)


def _is_drawn(milestone: Milestone) -> bool:
    if milestone.is_user or milestone.subject.kind == "Service":
        return True
    return milestone.is_pod and milestone.kind in POD_CHANGES


def _iter_waves(story: Story) -> Iterator[Wave]:
    if not any(one.is_user for wave in story.waves for one in wave.milestones):
        yield Wave([one for one in story.milestones if one.is_user], story.start)
    for wave in story.waves:
        if milestones := list(filter(_is_drawn, wave.milestones)):
            yield Wave(milestones, wave.limit, wave.pause)


def _iter_changed_services(
    cluster: ClusterLike, story: Story, chapters: list[Chapter], node: str, services: list[str]
) -> Iterator[str]:
    """Yield the first Service whose picture each chapter changes, or an empty string."""
    then = cluster.at(event=story.start - 1)

    def summarize(cut: Cut) -> dict[str, tuple[object, dict[str, str]]]:
        stored, outages = Stored(cut.read_store(cluster), 0), Outages(cluster, cut.end)
        proxy = f"kube-proxy/{node}" in outages.stopped, outages.is_cut_off(node)
        summaries = {key: _summarize(then, stored, key) for key in services}
        return {key: ((proxy, objects), pods) for key, (objects, pods) in summaries.items()}

    before = summarize(Cut(story.start - 1)) if services else {}
    for index, chapter in enumerate(chapters):
        after = before
        if services and chapter.kind != WAIT:
            after = summarize(find_cut(cluster.trace, story, chapters, index))
        keys = [key for key in services if before[key] != after[key]]
        if chapter.milestones and all(one.is_pod for one in chapter.milestones):
            # A Service can change during a chapter about a pod that is not in its picture.
            pods = {one.subject.key for one in chapter.milestones}
            keys = [key for key in keys if pods & {*before[key][1], *after[key][1]}]
        yield next(iter(keys), "")
        before = after


def _summarize(then: SnapshotLike, stored: Stored, key: str) -> tuple[object, dict[str, str]]:
    """Return what the picture shows of a Service's objects, and of its pods."""
    now = stored.moment
    pods = list_selected_pods(stored, find_object(now, "Service", key))
    return (read_stored_service(then, now, key), describe_ports(now, key)), pods


def _select_chapters(
    chapters: list[Chapter], changed: list[str], service: str, *, is_drawn: bool
) -> list[Chapter]:
    """Keep the chapters that change the picture or send a request, and the waits before them.

    The first action also stays if the Service `is_drawn` by then, because it exists.
    """
    kept: list[Chapter] = []
    waits: list[Chapter] = []
    for chapter, key in zip(chapters, changed, strict=True):
        if chapter.kind == WAIT:
            waits = [chapter]
        elif key or (is_drawn and not kept) or any(map(_is_request, chapter.milestones)):
            subject = Subject("Service", key or service) if service else chapter.subject
            kept += [one._replace(subject=kept[-1].subject) for one in waits if kept]
            kept.append(chapter._replace(subject=subject))
            waits = []
        elif kept and chapter.kind == kept[-1].kind == ACTION:
            # The picture stays the same, but the command may be the cause of what follows.
            kept[-1] = kept[-1]._replace(
                why=join_sentences(kept[-1].why, f"{chapter.title}."),
                events=(*kept[-1].events, *chapter.events),
                end=chapter.end,
                ns=chapter.ns,
            )
    return kept
