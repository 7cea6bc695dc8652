"""The DNS view's own headline between steps: what a story did to names, or why it did nothing."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import EMPTY
from kubelab.explain.chapters.chapter import STEP, Chapter
from kubelab.explain.endings.record import Connection
from kubelab.explain.health.components import describe_dns
from kubelab.explain.past import find_object
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.records.actions import has_changes
from kubelab.explain.records.corefile import COREFILE
from kubelab.explain.records.outages import list_stopped_components
from kubelab.explain.sentences import to_lower
from kubelab.explain.story import Story, get_story
from kubelab.explain.traffic.dns.outcome import judge_lookup
from kubelab.explain.traffic.dns.record import LookupRecord
from kubelab.explain.traffic.packets import list_consequences
from kubelab.explain.traffic.probes import DNS_SERVICE
from kubelab.network.addresses import is_address
from kubelab.network.dns.zone import HEADLESS, describe_target
from kubelab.sim.interface.plurals import join_names
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.frames.absence import Bystander
from kubelab.views.core.frames.account import Account
from kubelab.views.core.frames.words import plural
from kubelab.views.core.inspection import health
from kubelab.views.core.inspection.topic import Topic
from kubelab.views.core.stepping.verdicts import is_refusal, is_verdict
from kubelab.views.core.view import View
from kubelab.views.dns_view.origin import list_subjects, read_origin, summarize_records
from kubelab.views.dns_view.record_chapters import describe_updates, list_missing
from kubelab.views.request_parts.chapters import PROGRAMS, is_in_request, list_requests
from kubelab.views.request_parts.records import get_short_name, list_servers
from kubelab.views.request_parts.watch_chapters import Update
from kubelab.views.request_parts.zones import list_zone_events

BYSTANDER = Bystander("DNS", "coredns", ("Service", "EndpointSlice", "Endpoints", "NetworkPolicy"))
UNCHANGED = "No DNS record has changed"


def build_account(view: View, cursor: Cursor) -> Account:
    cluster, ending = view.cluster, cursor.chapter if cursor.is_ending else None
    story = get_story(cluster, cursor.event)
    if lookup := _describe_lookup(cluster, cursor):
        return lookup
    if cursor.chapter and is_refusal(cursor.chapter):
        return Account(UNCHANGED)
    milestones = [one for one in story.milestones if one.event <= cursor.event]
    reloads = tuple(one.event for one in milestones if one.kind is MilestoneKind.RELOADED)
    is_edited = any(one.subject == COREFILE for one in milestones)
    is_broken = bool(ending and ending.ending and ending.ending.has_breakage)
    if ending and (is_edited or _affects_lookups(ending)):
        return Account(ending.title, ending.why, reloads, is_broken, tells_ending=True)
    if health.is_starting(cluster, cursor):
        return Account("CoreDNS has not started yet", "The cluster is new.")
    if outage := describe_dns(cluster, cursor.event, cursor.read_store(cluster)):
        return Account(outage, is_failure=True)
    if reloads:
        return Account("CoreDNS has begun to use its new Corefile", events=reloads)
    if is_edited:
        return Account("CoreDNS still uses its old Corefile")
    topic = Topic(cluster, cursor)
    subjects = list_subjects(topic, view.options)
    servers = list_servers(
        topic.moment, cursor.event, list_stopped_components(cluster, cursor.event)
    )
    origin = read_origin(topic, subjects, servers) if subjects else None
    updates = _list_net_updates(cluster, story, cursor)
    is_stale = origin is not None and any(one["is_stale"] for one in origin["replicas"])
    # Records that have not changed are beside the point if something else has broken.
    is_result = ending is not None and not ending.is_failure and (updates or not is_broken)
    if origin and (is_stale or is_result):
        title, why, is_failure = summarize_records(origin)
        events = tuple(one.events[0].id for one in updates)
        return Account(title, why, events, is_failure, tells_ending=not is_broken)
    if updates:
        # The picture shows one Service, which is the likeliest to matter.
        shown = [one for one in updates if [one.key] == subjects[:1]]
        return _describe_change(shown or updates)
    if not (topic.apps or has_changes(cluster, story.start - 1, cursor.event)):
        count = plural(len(topic.moment.list("Service")), "Service")
        return Account(f"CoreDNS answers for {count}")
    return Account(UNCHANGED, _explain_no_change(topic, subjects))


def find_aside(view: View) -> Account | None:
    """Lead with the lookup if the view opens on the end of a request, which is not about DNS."""
    cluster, cursor = view.cluster, view.cursor
    if cursor.shows != STEP:
        return BYSTANDER.describe(view)
    # A step that the user has moved to, or that answers a question, is about the request itself.
    if view.position.is_stepping or view.desk.experiment or not cursor.focus:
        return None
    requests = list_requests(cluster, cursor.event)
    if not requests or cursor.focus < requests[-1]:
        return None
    if not is_in_request(cluster, cluster.trace[cursor.focus - 1]):
        return None
    return _describe_lookup(cluster, cursor)


def _describe_lookup(cluster: ClusterLike, cursor: Cursor) -> Account | None:
    """Tell the result of the story's last lookup, if the user has made one."""
    for request in list_requests(cluster, cursor.event)[-1:]:
        events = list_consequences(cluster, cluster.trace[request - 1], cursor.event)
        start = next((one for one in events if one.verb == "lookup"), None)
        end = next((one for one in events if one.verb == "resolved"), None)
        if start and end and not is_address(start.detail["name"]):
            title, why, is_failure = judge_lookup(LookupRecord.read(cluster, start, end.id)).caption
            # The ending of a lookup is its result, and a request ends there if its lookup fails.
            is_result = is_failure or cluster.trace[request - 1].verb not in PROGRAMS
            last = next(one for one in reversed(events) if one.target == events[0].target)
            if not is_result and last.detail.get("error"):
                title = f"The request fails, although {to_lower(title)}"
            is_ending = cursor.chapter is not None and is_verdict(cursor.chapter)
            return Account(title, why, (start.id,), is_failure, is_result and is_ending)
        if start is None or is_address(start.detail["name"]):
            return Account("DNS has no part in this request")
    return None


def _affects_lookups(chapter: Chapter) -> bool:
    finding = chapter.ending.headline if chapter.ending else None
    return isinstance(finding, Connection) and finding.subject == DNS_SERVICE


def _list_net_updates(cluster: ClusterLike, story: Story, cursor: Cursor) -> list[Update]:
    """Return each Service's entry before the story and at the cursor, if the two differ."""
    updates: dict[str, Update] = {}
    told = {one.subject.key for one in story.milestones if one.subject.kind == "Service"}
    earlier = cluster.at(event=story.start - 1)
    created = {key for key in told if find_object(earlier, "Service", key) is None}
    for event in list_zone_events(cluster, story.start, cursor.event, has_syncs=bool(created)):
        for key, change in event.detail["zone_changes"].items():
            # A pod that starts during the story learns of every Service, and not only of new ones.
            if event.detail.get("ready") and key not in created:
                continue
            first = updates.get(key) or Update(key, change["before"] or EMPTY, EMPTY, [])
            updates[key] = first._replace(after=change["after"] or EMPTY, events=[event])
    return [one for one in updates.values() if one.before != one.after]


def _describe_change(updates: list[Update]) -> Account:
    key, before, after, _ = updates[0]
    events = tuple(one.events[0].id for one in updates)
    if len(updates) == 1 and before.get("target") == after.get("target") == HEADLESS:
        name, kept = get_short_name(key), set(after["records"].values())
        lost = [one for one in list_missing(before, after) if one in before["records"].values()]
        lost = [f"{one}.{name}" for one in lost if one not in kept]
        if lost and len(lost) == before["total"] - after["total"]:
            verb = "resolve" if lost[1:] else "resolves"
            why = f"Service {name} is headless, and only its ready endpoints have records."
            return Account(f"{join_names(lost)} no longer {verb}", why, events)
    (title, why, _), _ = describe_updates(updates)
    return Account(title, why, events)


def _explain_no_change(topic: Topic, subjects: list[str]) -> str:
    service = find_object(topic.moment, "Service", subjects[0]) if subjects else None
    if service is None:
        return "Records follow only the Services and their ready endpoints."
    target, name = describe_target(service), get_short_name(subjects[0])
    if target == HEADLESS:
        return f"CoreDNS has the same ready endpoints for {name} as before."
    return f"The name {name} stands for {target}, whatever happens to pods."
