"""Say what a story has done to the rules that the client's packets meet."""

from __future__ import annotations

from kubelab.explain.story import get_story
from kubelab.sim.interface.plurals import format_count
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.frames.account import Account
from kubelab.views.core.stepping.verdicts import is_verdict
from kubelab.views.core.view import View
from kubelab.views.request_parts.chapters import list_requests
from kubelab.views.traffic_view.rule_chapters import read_rule_story
from kubelab.views.traffic_view.rule_origin import read_rule_origin, summarize_rules


def give_account(view: View, cursor: Cursor) -> Account:
    """Lead with the user's request, or else with what kube-proxy has written."""
    cluster, chapter = view.cluster, cursor.chapter
    requests = tuple(list_requests(cluster, cursor.event)[-1:])
    if chapter and requests and is_verdict(chapter):
        return Account(chapter.title, chapter.why, requests, chapter.is_failure, tells_ending=True)
    told = read_rule_story(cluster, get_story(cluster, cursor.event), view.options)
    if told is None:
        # In a task, what the rules say is for the learner to find with a request.
        return Account("No request is under way")
    updates = [one for one in told.updates if one.events[0].id <= cursor.event]
    events = tuple(one.events[0].id for one in updates)
    origin = read_rule_origin(cluster, cursor, view.options | {"by_stage": True})
    ending = chapter.ending if chapter else None
    is_broken = ending is not None and ending.has_breakage
    # Rules that have not changed are beside the point if something else has broken.
    is_result = ending is not None and not ending.is_failure and (updates or not is_broken)
    if origin and (origin["is_stale"] or is_result):
        title, why, is_failure = summarize_rules(origin)
        return Account(title, why, events, is_failure, tells_ending=not is_broken)
    if not updates:
        return Account(f"No rule on {told.node} has changed in this story")
    services = list(dict.fromkeys(one.key.removeprefix("default/") for one in updates))
    name = format_count(len(services), "Service") if services[1:] else f"Service {services[0]}"
    verb = "updated"
    if not (services[1:] or updates[-1].after):
        verb = "removed"
    elif not (services[1:] or updates[0].before):
        verb = "added"
    return Account(f"The rules for {name} on {told.node} have been {verb}", events=events)
