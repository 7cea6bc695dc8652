"""Choose which of the clues that `diagnose` would print explain an ending's headline.

To explain a crash, an ending repeats the program's last request on a fork. If the pod has ended, or
no fork may run, it reads the request that was recorded during the story.

The details name the settings of up to three more apps. Unlike `diagnose`, an ending does not repeat
the requests of Ready pods, or try a Service from several nodes.

The setting is left out in the cluster of a task, an incident or an exam, also in its forks and
after it is solved. A copy from `c.save` opens as an ordinary cluster.
"""

from __future__ import annotations

from kubelab.api.helpers.links.record import Grade, Link, Miss
from kubelab.api.objects import Obj, get, name_of, namespace_of
from kubelab.explain import forks
from kubelab.explain.endings.comparison import Comparison
from kubelab.explain.endings.record import Connection, Ending, Fact, Fate, Finding, Rank
from kubelab.explain.health import clues, doubts
from kubelab.explain.health.inference import is_active
from kubelab.explain.health.links.access import find_access_miss
from kubelab.explain.health.links.requests import find_route_miss
from kubelab.explain.health.links.walk import can_tell, find_miss
from kubelab.explain.health.problems import IN_PROGRAM, Problem
from kubelab.explain.health.routes import ROUTING_KINDS
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.records.actions import is_action
from kubelab.explain.records.logs import NETWORK_ERROR, read_exit_message, read_log
from kubelab.explain.sentences import shorten_note
from kubelab.explain.traffic import own_requests
from kubelab.explain.traffic.probes import explain_search_exit, find_problem
from kubelab.explain.traffic.requests import describe_request, judge_request
from kubelab.explain.wording.titles import MAX_REASON_LENGTH
from kubelab.node.runtime.filesystem.refusals import Cause
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

MAX_QUOTED_LENGTH = 80
MAX_OTHER_APPS = 3


def find_clues(story: Comparison, headline: Finding) -> tuple[Fact, ...]:
    """Return the setting that decides a headline, unless the learner has to find it."""
    problems = story.now.problems
    problem, subject = headline.problem, headline.subject
    if problem and problems.has_api and (limit := clues.describe_limit(problems, problem.root)):
        # No learner could find this, so a task tells it too.
        return (Fact("setting", {"text": limit, "is_limit": True}),)
    if problems.hides_causes or not problems.has_api:
        return ()
    if problem and problem.reason != Reason.NO_NAMED_PORT:
        return tuple(_list_problem_facts(story, headline, problem.root))
    texts: list[str] = []
    app = story.now.apps.get(subject) if subject else None
    # A StatefulSet's serviceName cannot change, so it is told only once.
    if app and (app.subject.kind == "DaemonSet" or app.subject not in story.before.apps):
        texts += doubts.iter_workload_doubts(problems, app.obj)
    return tuple(_name_first(texts))


def find_ending_miss(story: Comparison, ending: Ending) -> Miss | None:
    """Return the broken link behind an ending's headline, or behind the user's failed request."""
    problems, finding, change = story.now.problems, ending.missed or ending.headline, ending.change
    if not can_tell(problems) or story.action is None:
        return None
    miss = find_miss(problems, finding.problem)
    # A policy is meant to drop some test connections, so only a slip in it is news.
    if miss and (miss.grade is Grade.LIKELY or miss.link not in (Link.PEER, Link.POLICY_PORT)):
        return miss
    if finding is not change and not isinstance(finding, Connection):
        return None
    cluster = story.cluster
    if change.is_failed_request and change.request:
        return judge_request(cluster, cluster.trace[change.request - 1], len(cluster.trace))[1]
    refusals = [one for one in story.milestones if one.kind is MilestoneKind.REFUSED]
    if change.fate is Fate.REFUSED and refusals and (access := refusals[-1].values.get("access")):
        denial = clues.find_last_denial(cluster, access["user"], refusals[-1].event)
        return find_access_miss(problems, denial) if denial else None
    obj = story.now.find(change.subject) if change.subject and change.fate is Fate.WAITING else None
    return find_route_miss(problems, obj) if obj and obj["kind"] in ROUTING_KINDS else None


def find_other_clues(story: Comparison, ending: Ending) -> tuple[tuple[Subject, Fact], ...]:
    """Return the deciding settings of the first few further apps that the action has broken."""
    broken = [one for one in ending.effects if one.rank is Rank.BROKEN and one.problem]
    others = [one for one in broken if one.subject != ending.subject]
    return tuple(
        (effect.subject, fact)
        for effect in others[:MAX_OTHER_APPS]
        # The checkup gives the broken link of each app that has one.
        if not any(one.miss and effect.subject in one.about for one in ending.concerns)
        for fact in find_clues(story, effect)[:1]
        if fact not in ending.clues
    )


def _name_first(texts: list[str]) -> list[Fact]:
    return [Fact("setting", {"text": text}) for text in texts[:1] if text]


def _list_problem_facts(story: Comparison, headline: Finding, root: Problem) -> list[Fact]:
    problems = story.now.problems
    if root.values.get("is_early") and root.values["probe"] == "readiness":
        # No setting is at fault while the program is still starting.
        return []
    texts = clues.list_clues(problems, root)
    pod = story.now.find(root.subject) if root.subject.kind == "Pod" else None
    if pod is None:
        return _name_first(texts)
    if outdated := clues.list_outdated(problems.stored, pod):
        return _name_first(outdated)
    refusal = clues.find_container_refusal(story.cluster, root, pod)
    quote = "".join(str(fact.values["line"]) for fact in headline.facts if fact.name == "log")
    if refusal and refusal["cause"] == Cause.MISSING_VARIABLE and quote:
        # The log says so in plain words, and reading it is what a learner should take away.
        return []
    if refusal or root.reason == Reason.PROBE_ERROR:
        source = clues.SOURCES[clues.find_source(story.cluster, root, pod)]
        text = f"{texts[0]}; {source}" if texts else source[0].upper() + source[1:]
        if quote and len(f"Its log says: {quote}. {texts[0]}.") <= MAX_REASON_LENGTH:
            # The quotation shows where the error is.
            text = texts[0]
        return [Fact("setting", {"text": text, "is_recorded": True})]
    if root.reason not in IN_PROGRAM or root.values.get("exit_reason") == "OOMKilled":
        return _name_first(texts)
    if root.reason not in clues.EXITS:
        # A probe can fail because the app cannot reach what it depends on.
        return _name_first(texts) + _name_first([_explain_request(story, pod, root)])
    return _name_first(texts) or _list_exit_facts(story, headline, root, pod)


def _list_exit_facts(story: Comparison, headline: Finding, root: Problem, pod: Obj) -> list[Fact]:
    """Return the request that fails a program, or else its last words, or else its command."""
    container = clues.find_container(pod, root)
    # A pod that the kubelet has rejected or evicted did not end by itself.
    if container is None or get(pod, "status", "reason"):
        return []
    place = get(pod, "spec", "nodeName"), namespace_of(pod), name_of(pod), container["name"]
    last_line = "".join(read_log(story.cluster, *place)[-1:])
    if request := _explain_request(story, pod, root):
        if (
            last_line
            and root.reason != Reason.INIT_CONTAINER
            and not NETWORK_ERROR.search(last_line)
        ):
            # The program went on after that request, and may have exited for another reason.
            return _name_first([f"{_quote('Its log ends with', last_line)}. {request}"])
        return _name_first([request])
    if any(fact.name == "log" for fact in headline.facts):
        return []
    if last_line:
        return [Fact("cause", {"reason": _quote("Its log ends with", last_line)})]
    if message := read_exit_message(story.cluster, pod, container["name"])[0]:
        return [Fact("cause", {"reason": _quote("`kubectl describe pod` shows", message)})]
    command = clues.format_command(story.cluster, pod, container)
    return [Fact("cause", {"reason": _quote("Its command is", command)})] if command else []


def _quote(opening: str, text: str) -> str:
    return f"{opening} “{shorten_note(text, MAX_QUOTED_LENGTH)}”"


def _explain_request(story: Comparison, pod: Obj, root: Problem) -> str:
    """Say why a pod's latest request fails. Without a copy, only the story's own are known."""
    cluster = story.cluster
    recent = own_requests.list_recent_calls(cluster, pod)
    # What the user has typed in the pod is not its program's request.
    calls = [one for one in recent if not is_action(cluster, one)][:1]
    if not calls:
        return ""
    if not (is_active(pod) and forks.can_run(cluster)):
        has_exited = root.reason in (Reason.CRASH_BACK_OFF, Reason.FAILED)
        is_current = story.action is not None and calls[0].id > story.action.id
        failure = own_requests.recall_failure(cluster, calls) if has_exited and is_current else ""
        return failure or explain_search_exit(cluster, calls[0])
    twin, probes = forks.fork_frozen(cluster), own_requests.build_probes(pod, calls)
    failures = [one for one in own_requests.list_failures(twin, probes) if one.was_sent]
    if not failures:
        return explain_search_exit(cluster, calls[0])
    result = failures[0]
    verdict = describe_request(twin, result.events[0], result.events[-1].id)
    if result.is_denied and not result.failed_lookup:
        # The sentence about the rule may not fit, so the first one has to name the policy.
        denial = find_problem(story.now.problems, result, root.subject).root
        return f"The request times out, because {denial.brief}. {verdict.why}"
    return verdict.text
