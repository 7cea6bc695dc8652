"""Tell a story for the view of one pod, without what happens to other pods and workloads."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get
from kubelab.explain.chapters.chapter import ENDING, Chapter
from kubelab.explain.chapters.outline import Outline, Wave
from kubelab.explain.endings.apps import find_restart, find_result
from kubelab.explain.endings.comparison import App
from kubelab.explain.endings.record import Ending, Rank
from kubelab.explain.endings.wording import describe_fact, list_evidence, write_ending
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.health.summary import explain
from kubelab.explain.index import index_of
from kubelab.explain.past import find_object
from kubelab.explain.readers.event_reader import read_action
from kubelab.explain.readers.milestone_kinds import NETWORK, MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.actions import is_action
from kubelab.explain.records.holds import find_subject, name_subject
from kubelab.explain.sentences import join_sentences, shorten_message, split_title, to_upper
from kubelab.explain.story import Story, get_story
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.sim.trace import Trace
from kubelab.views.core.frames.account import Account
from kubelab.views.kubelet_view.life import get_pod


def list_pod_chapters(cluster: ClusterLike, story: Story, pod: str) -> list[Chapter]:
    """Return the chapters about the user's actions, the pod, its node and the control plane."""
    trace = cluster.trace
    last = index_of(cluster, "pods", get_pod).find_last(pod, story.seen)
    stored = find_object(cluster.at(event=story.seen), "Pod", pod)
    node = trace[last - 1].target.partition("/")[2] if last else get(stored, "spec", "nodeName")
    excerpts, node = story.outline.excerpts, node or ""
    if (pod, node) not in excerpts:
        excerpts[pod, node] = Outline(
            story.start, _select_waves(cluster, story, pod, node)
        ).chapters
    tails = story.list_chapters(cluster)[len(story.outline.chapters) :]
    tails = [one for one in tails if one.kind == ENDING or _may_hold_up(trace, one, pod, node)]
    return [*excerpts[pod, node], *tails]


def _select_waves(cluster: ClusterLike, story: Story, pod: str, node: str) -> list[Wave]:
    trace, waves = cluster.trace, []
    if story.start <= len(trace) and is_action(cluster, action := trace[story.start - 1]):
        if not any(one.is_user for wave in story.waves for one in wave.milestones):
            waves.append(Wave([read_action(cluster, action)], story.start))
    for wave in story.waves:
        # Without its workload, the pod is called by its name.
        own = [
            one if one.is_user else one._replace(workload="")
            for one in wave.milestones
            if _concerns_pod(trace, one, pod, node)
        ]
        if own:
            # A wait belongs to the milestone that ends it.
            has_pause = own[0].event == wave.milestones[0].event
            waves.append(Wave(own, wave.limit, wave.pause if has_pause else None))
    return waves


def is_about_routing(chapter: Chapter) -> bool:
    """Check for a chapter that tells only of endpoints and rules, which this view does not draw."""
    return {one.row.topic for one in chapter.milestones} == {NETWORK}


def describe_pod(cluster: ClusterLike, pod: str, event: int) -> Account:
    """Say how a pod stands after an event."""
    problems, subject = Problems(cluster, event), Subject("Pod", pod)
    stored, name = find_subject(problems.stored.moment, subject), pod.partition("/")[2]
    story = get_story(cluster, event)
    last = index_of(cluster, "pods", get_pod).find_last(pod, event)
    events = (last,) if last else ()
    chapters = story.list_chapters(cluster) if event >= story.seen else []
    ending = chapters[-1].ending if chapters else None
    if problem := problems.find(subject):
        is_stale = (
            problem.reason == Reason.NODE_LOST and get(stored, "status", "phase") == "Running"
        )
        text = f"pod {name} keeps its last reported phase, Running" if is_stale else ""
        return _describe_problem(problem, text, ending)._replace(events=events)
    if stored is None:
        return Account(f"Pod {name} is gone" if last else f"No kubelet has pod {name}", "", events)
    own = [one for one in story.milestones if one.subject == subject and one.event <= event]
    restart = find_restart(own)
    fact = restart[0] if restart else find_result(None, App(stored, [stored], None))
    title = to_upper(describe_fact(fact, subject))
    is_own = ending and (ending.subject == subject or (restart and fact in ending.headline.facts))
    if ending and is_own and ending.headline.rank is Rank.APP:
        # The story ends with this pod's result, so only the ending's reason is new.
        return Account(title, write_ending(ending).why, events, tells_ending=True)
    return Account(title, events=events)


def _describe_problem(problem: Problem, text: str, ending: Ending | None) -> Account:
    """Tell a pod's problem. If the story ends in the same one, add only its evidence."""
    details = []
    if problem.reason == Reason.PULL_FAILED:
        text = f"{name_subject(problem.subject)} cannot start"
        details = [shorten_message(str(problem.values.get("message", "")))]
    title = to_upper(explain(problem, text))
    # The pods of a workload have the same problem, although each is its subject.
    root = ending.root_cause if ending else None
    if ending is None or root is None or root.reason != problem.root_cause.reason:
        return Account(title)
    if problem.values.get("state") == "RunContainerError":
        # The ending has the runtime's error, or else its cause.
        title = split_title(title)[0]
        if ending.subject == problem.subject:
            why = write_ending(ending).why
            return Account(title, why, is_failure=ending.is_failure, tells_ending=True)
    if root.subject.kind != "Pod" or root == problem.root_cause:
        details += list_evidence(ending)
    return Account(title, join_sentences(details), is_failure=ending.is_failure, tells_ending=True)


def _concerns_pod(trace: Trace, milestone: Milestone, pod: str, node: str) -> bool:
    event = trace[milestone.event - 1]
    if milestone.is_user:
        return True
    if milestone.kind is MilestoneKind.IMAGE_PULL:
        return milestone.target.key == pod
    if milestone.kind is MilestoneKind.REFUSED:
        return event.target == "you" or get_pod(event) == pod
    if milestone.subject.kind and milestone.kind is not MilestoneKind.DECIDED:
        return milestone.subject in (Subject("Node", node), Subject("Pod", pod))
    return milestone.row.topic != NETWORK


def _may_hold_up(trace: Trace, pause: Chapter, pod: str, node: str) -> bool:
    """Check that a wait is not that of another pod or another node."""
    if pause.wait is None:
        return True
    role, _, place = pause.wait.holder.partition("/")
    if role in ("kubelet", "runtime") and place != node:
        return False
    return not pause.wait.cause or get_pod(trace[pause.wait.cause - 1]) in ("", pod)
