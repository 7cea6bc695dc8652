"""Say what the controllers have done in a story, what holds them up, or that they had no work."""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.clusterlike import SnapshotLike
from kubelab.explain.health.controllers import MANAGER, OPERATOR
from kubelab.explain.health.inference import is_deleted
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.holds import describe_hold, find_subject, get_reason, list_holds
from kubelab.explain.records.writers import get_author, get_decision
from kubelab.explain.sentences import join_sentences, split_title, to_upper
from kubelab.explain.story import Story, get_story
from kubelab.explain.wording.decisions import describe_actor, describe_outage
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.records.reasons import Hold
from kubelab.views.controllers_view.chapters import get_results, is_shown
from kubelab.views.controllers_view.gauges import Slot
from kubelab.views.controllers_view.totals import list_clauses
from kubelab.views.controllers_view.wording import NOUNS
from kubelab.views.controllers_view.work import get_holder
from kubelab.views.core.cursor import Cursor
from kubelab.views.core.frames.account import Account
from kubelab.views.core.inspection.etcd_journal import REGISTRY
from kubelab.views.core.view import View
from kubelab.views.etcd_view.names import name_key
from kubelab.views.etcd_view.own_writes import explain_undoing
from kubelab.views.etcd_view.story_keys import StoryKeys


def give_account(view: View, cursor: Cursor) -> Account:
    """Lead with what keeps the controllers from working, and otherwise with their work."""
    if outage := describe_outage(view.cluster, cursor.event, view.options["controller"]):
        return Account(outage)
    story = get_story(view.cluster, cursor.event)
    return (
        _describe_obstacle(view, story, cursor)
        or _describe_work(view, story, cursor)
        or _describe_reply(view, cursor)
        or _describe_rest(view)
    )


def _describe_obstacle(view: View, story: Story, cursor: Cursor) -> Account | None:
    """Tell the controller's hold that the ending's problem leads through, if there is one."""
    ending = cursor.chapter.ending if cursor.chapter else None
    problem = ending.headline.problem if ending else None
    links = problem.chain if problem else []
    holds = [one.hold for one in links if one.hold]
    wait = cursor.chapter.wait if cursor.chapter and not ending else None
    if wait and wait.hold:
        holds = [wait.hold]
    elif ending is None:
        holds = list_holds(view.cluster, cursor.event)
        holds = [one for one in holds if story.reach.includes(one.subject) and not one.until_ns]
    hold = next((one for one in holds if _is_own(view, one)), None)
    if hold is None:
        return None
    # A problem can know more than its holder, such as why no pod matches.
    text = next((one.text for one in links if one.hold == hold), "")
    title, rest = split_title(text or describe_hold(hold))
    is_failure = bool(ending and ending.is_failure)
    if cursor.chapter and problem and hold == problem.hold and ending and ending.is_failure:
        # The ending itself leads with that hold.
        return Account(cursor.chapter.title, cursor.chapter.why, (hold.event,), True, True)
    account = Account(to_upper(title), join_sentences([rest]), (hold.event,), is_failure)
    return account._replace(tells_cause=problem is not None and hold == problem.root.hold)


def _is_own(view: View, hold: Hold) -> bool:
    holder = get_holder(hold)
    return bool(holder) and get_reason(hold).blocks and is_shown(Slot(holder), view.options)


def _describe_work(view: View, story: Story, cursor: Cursor) -> Account | None:
    """Add up the work of the controller that has acted on pods, or else of the first to act."""
    groups: dict[str, list[Milestone]] = {}
    for slot, results in get_results(view.cluster, story).items():
        if is_shown(slot, view.options):
            groups.setdefault(slot.actor, []).extend(
                one for one in results if one.event <= cursor.event
            )
    groups = {actor: results for actor, results in groups.items() if results}
    if not groups:
        return None
    moment = cursor.read_store(view.cluster)
    totals = {actor: _add_up(moment, results) for actor, results in groups.items()}
    first = min(
        groups,
        key=lambda actor: (
            not totals[actor],
            all(one.subject.kind != "Pod" for one in groups[actor]),
        ),
    )
    count = format_count(len({one.subject for one in groups[first]}), "object")
    title = f"{to_upper(describe_actor(first))} {totals[first] or f'changed {count}'}"
    return Account(title, events=tuple(one.event for one in groups[first]))


def _add_up(moment: SnapshotLike, results: Sequence[Milestone]) -> str:
    """Sum up some writes. An object that is still stored has only been marked for deletion."""
    deleted = (one for one in results if one.kind is MilestoneKind.DELETED)
    marked = [
        one for one in deleted if (obj := find_subject(moment, one.subject)) and is_deleted(obj)
    ]
    # Outside of its row, an object cannot be called "it".
    done = [one._replace(source=None) for one in results if one not in marked]
    clauses = list_clauses(done, is_complete=True)
    if marked:
        first, *others = dict.fromkeys(one.subject.kind for one in marked)
        noun = "object" if others else NOUNS.get(first, first)
        clauses.append(
            f"marked {format_count(len({one.subject for one in marked}), noun)} for deletion"
        )
    return join_names(clauses, empty="")


def _describe_reply(view: View, cursor: Cursor) -> Account | None:
    """Tell of a controller's write to the user's object, if that has been no milestone."""
    trace, keys = view.cluster.trace, StoryKeys(view.cluster, cursor.event, {"prefix": REGISTRY})
    writes = {one.event: key for key in keys.keys if key in keys.own for one in keys.writes[key]}
    actors = {
        event: decision.actor
        for event in sorted(writes)
        if (decision := get_decision(trace[event - 1]))
        and get_author(trace[event - 1]).startswith((MANAGER, OPERATOR))
        and is_shown(Slot(decision.actor), view.options)
    }
    if not actors:
        return None
    undoing = explain_undoing(keys)
    if undoing and undoing.events[-1] in actors:
        return undoing._replace(events=undoing.events[-1:])
    last = max(actors)
    name = name_key(keys.journal, writes[last])
    return Account(f"{to_upper(describe_actor(actors[last]))} wrote to {name}", events=(last,))


def _describe_rest(view: View) -> Account:
    chosen = view.options["controller"]
    if chosen and f"{OPERATOR}{chosen}" in view.cluster.world.components:
        chosen = f"{OPERATOR}{chosen}"
    who = f"{to_upper(describe_actor(chosen))} has" if chosen else "The controllers have"
    return Account(f"{who} made no change in this story")
