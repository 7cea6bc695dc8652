"""Choose a view's headline. The first of these that applies takes it:

1. A sweep, a question, a preview or the checkup.
2. What the user has clicked or stepped to.
3. The account of the view's component, followed by the story's own headline.
4. The picture's description.

If the story has ended with something broken, the last picture says so after any of 2 to 4. A step
from before that story then no longer leads, because what it says may have stopped being true.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING

from kubelab.api.clusterlike import ClusterLike
from kubelab.control_plane.controllers.narration import ACTORS
from kubelab.explain.chapters.chapter import ACTION, CHAPTER, ENDING, STATE, STEP, Chapter
from kubelab.explain.endings.wording import describe_traffic
from kubelab.explain.health.components import describe_dns, find_scheduler_outage
from kubelab.explain.health.summary import summarize
from kubelab.explain.records.outages import find_last_link_change, list_faults_until
from kubelab.explain.records.writers import get_decision
from kubelab.explain.sentences import to_lower, to_upper
from kubelab.explain.story import find_latest_start, get_story
from kubelab.explain.wording.decisions import describe_actor
from kubelab.sim.running.settling import next_work_time
from kubelab.views.core.controls.journal import get_journal
from kubelab.views.core.frames import headline, script_failure
from kubelab.views.core.frames.account import Account
from kubelab.views.core.frames.broken_links import describe_broken_link, describe_finding
from kubelab.views.core.frames.headline import Headline
from kubelab.views.core.frames.words import Words
from kubelab.views.core.inspection import causes, health
from kubelab.views.core.inspection.items import explain_item
from kubelab.views.core.kind import BY_CHAPTER, SWEEP
from kubelab.views.core.stepping import moves, projection

if TYPE_CHECKING:
    from kubelab.views.core.view import View

PRESS_STEP = "Press Step to see what follows, or End for the outcome."
RUN_CLOCK = "Simulated time stands still until you press Step or End, or call c.settle()."


def choose_headline(
    view: View, frame: Mapping[str, object], words: Words, question: Mapping[str, object]
) -> Headline:
    """Return the headline of a picture. `question` describes the cluster's What if… question."""
    if view.by == SWEEP:
        return Headline.from_parts(causes.split_sentence(words.sentence))
    if "options" in question and not (frame.get("preview") or view.is_preview):
        return Headline(str(question["what"]).removesuffix("."), str(question["why"]))
    if any(map(frame.get, ("preview", "what_if", "is_outcome", "is_checkup"))):
        return _describe_picture(view, words)
    if standstill := _describe_standstill(view):
        return Headline(standstill, RUN_CLOCK)
    breakage = find_breakage(view)
    if "answer" in question and _ends_on_write(view):
        chosen = _describe_step(view, words)
    elif clicked := _describe_clicked(view, words):
        chosen = _add_breakage(view, clicked, breakage)
    elif view.cursor.shows != STEP:
        chosen = headline.describe_moment(view, words)
        chosen = chosen.add(words.hint if view.cursor.is_ending and not breakage else "")
    elif account := _find_account_of_later_story(view, breakage):
        chosen = _replace_old_step(view, words, account, breakage)
    else:
        step = headline.lead_step(view, _describe_step(view, words))
        chosen = _add_breakage(view, step, breakage)
    chosen = script_failure.add_to_headline(view, chosen, breakage)
    chosen = chosen.add(describe_broken_link(view, chosen.to_sentence()["text"]))
    chosen = chosen.add(describe_finding(view, chosen.to_sentence()["text"]))
    chosen = _guide(view, chosen).add(view.player.tour.describe_step())
    if view.remedy:
        return chosen._replace(what=f"Preview: {chosen.what}")
    return chosen if view.desk.experiment else _hide_cause(view.owner, chosen, words)


def find_breakage(view: View) -> Chapter | None:
    """Return the story's ending, if something is broken there and the view has come to it."""
    # The setup of a question or a quiz can be broken on purpose, and its verdict tells the rest.
    if view.game or view.desk.experiment:
        return None
    if not (_keeps_to_story(view) or view.kind.stepper.has_one_request):
        return None
    # A tab that has no step of its own to end on is at the end as soon as the cluster is.
    is_opened = view.is_tab and view.is_present and not view.position.is_stepping
    if not (is_opened or moves.shows_outcome(view)):
        return None
    chapters = get_story(view.cluster, view.cursor.event).list_chapters(view.cluster)
    last = chapters[-1] if chapters and chapters[-1].kind == ENDING else None
    return last if last and last.ending and last.ending.has_breakage else None


def _keeps_to_story(view: View) -> bool:
    """Check that the user has given a view no subject of its own, which a tab never has."""
    return view.player.stepper.tells_story or (
        view.is_tab and not view.kind.stepper.has_one_request
    )


# What the user has clicked or stepped to.


def _describe_clicked(view: View, words: Words) -> Headline | None:
    item = None if view.player.has_moved else view.options.get("item")
    if item and (text := explain_item(item, view.cluster, view.cursor)):
        return Headline.from_parts(causes.split_sentence(text))
    return _describe_picture(view, words) if words.is_chosen else None


def _ends_on_write(view: View) -> bool:
    """Check for a view that goes write by write, whose last step answers a question."""
    return view.cursor.shows == STATE and view.by != BY_CHAPTER and bool(view.cursor.focus)


def describe_words(cluster: ClusterLike, focus: int, words: Words, by: str) -> dict[str, str]:
    """Choose between the sentence of a step and the result of its stage, and name the actor."""
    result = words.result if by == BY_CHAPTER or not words.sentence else None
    description = causes.describe_event(cluster, focus, result.text if result else words.sentence)
    if result:
        description |= {"what": result.title, "tail": "", "why": result.why}
        description |= headline.FAILED if result.is_failure else {}
    if words.actor or words.who:
        description |= {"actor": words.actor or description["actor"], "who": words.who}
    if result and words.result_who:
        description["who"] = words.result_who
    decision = get_decision(cluster.trace[focus - 1]) if result and focus else None
    if decision and decision.actor in ACTORS:
        # The result of a write names the controller, and not the manager that runs it.
        description["who"] = describe_actor(decision.actor)
    return description | {"why": f"{description['why']} {words.why}".strip()}


def _describe_picture(view: View, words: Words) -> Headline:
    return Headline.from_parts(describe_words(view.cluster, view.cursor.focus, words, view.by))


def _describe_step(view: View, words: Words) -> Headline:
    """Describe what happened in the current step, and why. An old step says when that was."""
    step, is_stage = _describe_picture(view, words), moves.shows_stage(view)
    if words.shows_state:
        return step
    age = headline.describe_age(view) if is_stage or words.tells_age else ""
    step = step._replace(cause=step.why if step.is_failure else "", timing=age)
    return step.add(age, _describe_later_fault(view) if is_stage else "")


def _describe_later_fault(view: View) -> str:
    """Name the last stop, start, partition or heal that the step in the picture precedes."""
    cluster, cursor = view.cluster, view.cursor
    stops = list_faults_until(cluster, cursor.event)
    last = max((find_last_link_change(cluster, cursor.event), *stops[-1:]))
    if not 0 < cursor.focus < last:
        return ""
    return f"After this step, {to_lower(cluster.tell(cluster.trace[last - 1]))}"


# What has broken.


def _find_account(view: View, breakage: Chapter | None) -> Account | None:
    return projection.find_account(view, view.cursor._replace(chapter=breakage, shows=STATE))


def _add_breakage(view: View, chosen: Headline, breakage: Chapter | None) -> Headline:
    """Follow a step with what has broken, unless it is the component's own step that says so."""
    if breakage is None:
        return chosen
    account = _find_account(view, breakage) if view.cursor.shows == STEP else None
    if account and account.tells_ending and chosen.is_failure:
        return chosen
    return chosen.add(f"{breakage.title}.", projection.describe_failure(breakage))


def _find_account_of_later_story(view: View, breakage: Chapter | None) -> Account | None:
    """Return the account that outdates a step from an earlier story, if there is one."""
    cluster, cursor = view.cluster, view.cursor
    if not _keeps_to_story(view) or view.player.tour.chosen or view.desk.experiment:
        return None
    if cursor.focus >= get_story(cluster, cursor.event).start:
        return None
    if breakage:
        # A decision about the clicked pod still holds, which a response need not.
        is_asked_for = view.desk.clicked and view.kind.stepper.has_stages_of_story
        return (
            None if is_asked_for else headline.find_account(view) or _find_account(view, breakage)
        )
    # In a task, finding a component that does not work is the learner's job.
    if view.position.is_stepping or get_journal(cluster).is_task or cluster.history.followed:
        return None
    account = _find_account(view, None)
    return account if account and account.is_failure and not account.events else None


def _replace_old_step(
    view: View, words: Words, account: Account, breakage: Chapter | None
) -> Headline:
    chosen = Headline(account.title, account.why, is_failure=account.is_failure)
    if breakage:
        chosen = headline.lead_with(account, headline.describe_ending(view, breakage))
    is_outdated = view.cursor.focus and not words.shows_state
    return chosen.add(headline.date_picture(view) if is_outdated else "")


# What the user can do next.


def _describe_standstill(view: View) -> str:
    """Say so if a plain view has opened before the clock has run far enough for its story."""
    cluster, kind = view.cluster, view.kind
    if not (view.is_plain and view.is_present) or view.player.has_moved:
        return ""
    if view.has_acted or view.desk.experiment or get_journal(cluster).is_task:
        return ""
    if (
        kind.component is None
        or kind.stepper.has_one_request
        or next_work_time(cluster.world) is None
    ):
        return ""
    if kind.stepper.has_stages_of_story and find_latest_start(cluster):
        chapters = get_story(cluster, view.cursor.event).list_chapters(cluster)
        has_begun = any(one.kind != ACTION for one in chapters)
        is_waiting = not (has_begun or view.options.get("pod"))
        is_waiting = is_waiting and not find_scheduler_outage(cluster, view.cursor.event)
        return "The cluster has not acted on your change yet" if is_waiting else ""
    if not health.is_starting(cluster, view.cursor):
        return ""
    if not cluster.trace:
        return "The cluster has not started yet"
    # Most components act from the first event on, but a request needs those that start last.
    is_early = kind.action and describe_dns(
        cluster, view.cursor.event, view.cursor.read_store(cluster)
    )
    return "The cluster has not finished starting yet" if is_early else ""


def _guide(view: View, chosen: Headline) -> Headline:
    """After a control has been used, say how to go on, or else how the running load fares."""
    cursor, summarizes = view.cursor, view.kind.stepper.summarizes
    if not view.has_acted or cursor.shows == STEP:
        return chosen
    if cursor.shows == CHAPTER:
        if summarizes:
            is_open = not (headline.build_track(view)["at"] or chosen.is_failure)
        else:
            is_open = bool(cursor.chapter and cursor.chapter.kind == ACTION and not chosen.why)
        return chosen.add(PRESS_STEP if is_open and view.is_present else "")
    # A countdown has its own subject, and an ending or an outage tells the traffic itself.
    if not summarizes or chosen.tells_traffic or headline.find_countdown(view):
        return chosen
    start = get_story(view.cluster, cursor.event).start
    traffic = describe_traffic(view.cluster, start, cursor.event)
    return chosen._replace(why=f"{traffic} {chosen.why}".strip())


def _hide_cause(view: View, chosen: Headline, words: Words) -> Headline:
    """Open a task with its symptom alone, because finding the cause is the learner's job."""
    journal = get_journal(view.cluster)
    if not (journal.is_task and view.is_present and journal.is_at_start) or view.desk.selection:
        return chosen
    if journal.is_false_lead and journal.is_false_lead(view.position.chapter):
        counts = to_upper(summarize(view.cluster, view.cursor.event).counts)
        return Headline((words.summary or counts).removesuffix("."))
    return chosen._replace(tail="", why=words.hint)
