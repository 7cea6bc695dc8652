"""Add a chapter to a story wherever CoreDNS's watch changes a record."""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import EMPTY, Obj
from kubelab.explain.captions import Caption
from kubelab.explain.chapters.chapter import Chapter
from kubelab.explain.story import Story
from kubelab.network.addresses import is_address
from kubelab.network.dns.zone import HEADLESS
from kubelab.sim.interface.plurals import join_names
from kubelab.sim.kernel import SECOND
from kubelab.views.core.frames.words import plural
from kubelab.views.request_parts.records import get_hostname, get_short_name
from kubelab.views.request_parts.watch_chapters import Update, Watcher, insert_updates
from kubelab.views.request_parts.zones import list_zone_events

ACTOR = "coredns"
# Pods that make the same change within this time make it in one step.
TOGETHER_NS = SECOND // 10


def retell(cluster: ClusterLike, story: Story, options: Mapping[str, object]) -> list[Chapter]:
    """Return the story's chapters, each followed by what it does to the records."""
    chapters = story.list_chapters(cluster)
    updates = _list_updates(cluster, story) if chapters else []
    return insert_updates(cluster, story, chapters, updates, Watcher(ACTOR, describe_updates))


def _list_updates(cluster: ClusterLike, story: Story) -> list[Update]:
    updates: list[Update] = []
    by_key: dict[str, list[Update]] = {}
    for event in list_zone_events(cluster, story.start, story.seen):
        for key, change in event.detail["zone_changes"].items():
            update = Update(key, change["before"] or EMPTY, change["after"] or EMPTY, [event])
            recent = [
                one for one in by_key.get(key, ()) if event.ns - one.events[0].ns < TOGETHER_NS
            ]
            if same := [one for one in recent if one[:3] == update[:3]]:
                same[-1].events.append(event)
            else:
                updates.append(update)
                by_key[key] = [*recent, update]
    return updates


def describe_updates(updates: list[Update]) -> tuple[Caption, str]:
    first, *others = updates
    caption = _describe_many(updates) if others else _describe(first)
    if "reloaded" in first.events[0].detail:
        caption = caption._replace(why="It has reloaded its Corefile.")
    return caption, "Records" if others else "Record"


def _describe_many(updates: list[Update]) -> Caption:
    if any((one.after or one.before).get("override") for one in updates):
        title = f"CoreDNS updates what it knows about {plural(len(updates), 'Service')}"
        return Caption(title, "It does not use its usual records for at least one of the names.")
    verb, news = "updates", "changes to the Services or their endpoints"
    if not any(one.after for one in updates):
        verb, news = "removes", "that the Services are deleted"
    elif all(one.after.get("total") and not one.before for one in updates):
        verb, news = "adds", "the new Services"
    return Caption(
        f"CoreDNS {verb} the records of {plural(len(updates), 'Service')}",
        f"Its watch reports {news}.",
    )


def _describe(update: Update) -> Caption:
    name, before, after = get_short_name(update.key), update.before, update.after
    if not (before or after):
        why = "Its watch reports the Service's creation and its deletion in quick succession."
        return Caption(f"CoreDNS learns that Service {name} has come and gone", why)
    if override := (after or before)["override"]:
        return describe_override(name, override)
    if not after:
        why = "Its watch reports that the Service is deleted, so its records go too."
        return Caption(f"CoreDNS removes the name {name}", why)
    target = after["target"]
    if before.get("override"):
        return Caption(f"CoreDNS answers for {name} from its Service again", explain_target(target))
    if before.get("target") == target == HEADLESS and before["ttl"] == after["ttl"]:
        return _describe_endpoints(name, before, after)
    why = (
        f"Its watch reports the {'changed' if before else 'new'} Service. {explain_target(target)}"
    )
    if not after["total"]:
        return Caption(f"CoreDNS knows Service {name}, but has no record for it", why)
    if before.get("target") == target:
        return Caption(f"CoreDNS updates the records of {name}", explain_target(target))
    target = plural(after["total"], "address") if target == HEADLESS else target
    if before:
        return Caption(f"CoreDNS points the name {name} at {target}", why)
    return Caption(f"CoreDNS adds the name {name}, for {target}", why)


def _describe_endpoints(name: str, before: Obj, after: Obj) -> Caption:
    added, dropped = list_missing(after, before), list_missing(before, after)
    why = "Its watch reports the changed EndpointSlice, and only ready endpoints have records."
    growth = after["total"] - before["total"]
    if added and len(added) == growth:
        return Caption(f"CoreDNS adds {_name_few(added)} to the name {name}", why)
    if dropped and len(dropped) == -growth:
        return Caption(f"CoreDNS drops {_name_few(dropped)} from the name {name}", why)
    return Caption(f"CoreDNS updates the addresses of the name {name}", why)


def _name_few(endpoints: list[str]) -> str:
    return plural(len(endpoints), "address") if endpoints[2:] else join_names(endpoints)


def list_missing(entry: Obj, other: Obj) -> list[str]:
    """Name the endpoints that only the first of two entries has."""
    return sorted(
        get_hostname(record, label) or record.partition(" ")[2]
        for record, label in entry["records"].items()
        if record not in other["records"]
    )


def describe_override(name: str, override: str) -> Caption:
    return Caption(
        f"The answer for {name} is up to {override}",
        "CoreDNS does not use its usual records for this name. Look it up to see the answer.",
    )


def explain_target(target: str) -> str:
    """Give the rule by which a type of Service gets its records."""
    if target == HEADLESS:
        return "A headless Service has one record for each ready endpoint."
    if is_address(target):
        return "The record holds the ClusterIP, which stays the same while pods come and go."
    return "An ExternalName Service has a CNAME record, and needs no pods."
