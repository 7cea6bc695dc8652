"""What stands in a story's way: a refusal, a pod that fits no node, or a changed setting."""

from __future__ import annotations

import re
from typing import TypedDict

from kubelab.api.helpers.status_conditions import get_condition
from kubelab.api.objects import Obj, get
from kubelab.explain.endings.record import Fate
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.problems import IN_PROGRAM
from kubelab.explain.past import split_name
from kubelab.explain.readers.milestone_kinds import MilestoneKind
from kubelab.explain.readers.milestones import Milestone
from kubelab.explain.records.settings import Settings, describe_setting, name_setting
from kubelab.explain.records.writers import get_request
from kubelab.explain.scheduling.obstacles import describe_no_fit_at
from kubelab.explain.wording.titles import describe_reason
from kubelab.sim.kernel import Event
from kubelab.sim.records.differences import CONTENTS, DATA, EMPTY_DATA, Difference
from kubelab.sim.records.passages import ESCALATION, IMPERSONATION, Actor, Stage
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject
from kubelab.sim.trace import Trace
from kubelab.views.architecture_view.facts.story_state import StoryState, read_subject

# The check that refuses a request in each stage that has no plugins.
REFUSERS = {
    Stage.AUTHENTICATION: "authentication",
    Stage.AUTHORIZATION: "RBAC",
    Stage.DECODING: "validation",
    Stage.VALIDATION: "validation",
}
# The details in which admission names the object that it enforces.
RULE_KINDS = {"quota": "ResourceQuota", "budget": "PodDisruptionBudget"}
# The parts of the API server's messages that repeat the object, or give advice.
MESSAGE_FRAME = re.compile(
    r'^.*? is (forbidden|invalid): |^Operation cannot .*?": | in API group ".*?"|; please .*'
    r"|Invalid value: \{.*\}: |error looking up service account \S+ "
    r'| \((pod or )?containers? ".*?\)'
)
# The faults that change the look of no component.
INVISIBLE_FAULTS = (Reason.IMPAIRED, Reason.EXPIRED)


class Refusal(TypedDict):
    """A request that has stopped at the API server. `rule` is the object that forbids it."""

    client: str
    request: str
    refuser: str
    rule: list[str]
    message: str
    is_timeout: bool


class PodTrouble(TypedDict):
    """What is wrong with a pod, and the pod or the component to write that beside."""

    place: str
    text: str


def find_refusal(story: StoryState) -> Refusal | None:
    """Return the story's latest refusal that no retry has overcome."""
    trace = story.cluster.trace
    later: dict[tuple[str, Subject | None], list[Milestone]] = {}
    for one in reversed(story.milestones):
        successes = later.setdefault((one.actor, None if one.actor == "you" else one.source), [])
        if one.kind is not MilestoneKind.REFUSED:
            successes.append(one)
            continue
        response = trace[one.event - 1]
        verdict = trace[(response.cause or response.id) - 1]
        request = get_request(trace, verdict)
        if request is None or _is_abandoned(story, one, request):
            continue
        # The user has moved on from a forbidden read, which left nothing undone.
        if one.actor == "you" and successes and request.detail.get("method") == "GET":
            continue
        if not any(_is_retry(write, one, request, trace) for write in successes):
            return _build_refusal(one, request, verdict, response)
    return None


def _is_abandoned(story: StoryState, refusal: Milestone, request: Event) -> bool:
    """Check whether the workload that wanted an object has gone with its namespace."""
    namespace = Subject("Namespace", request.detail.get("namespace") or "")
    is_gone = namespace in story.written and not read_subject(story.snapshot, namespace)
    return is_gone and refusal.actor != story.written[namespace].actor


def _is_retry(write: Milestone, refusal: Milestone, request: Event, trace: Trace) -> bool:
    """Check whether a client asked for the same thing again, once it knew of the refusal."""
    asked = request.detail
    if write.decided < refusal.event or write.subject.kind != asked.get("kind"):
        return False
    # A request to create an object has the name in its body, unless the server generates one.
    sent = trace[(request.cause or request.id) - 1].detail
    name = asked.get("name") or sent.get("object_name")
    return not name or split_name(write.subject.key) == (asked.get("namespace") or "", name)


def _build_refusal(last: Milestone, request: Event, verdict: Event, response: Event) -> Refusal:
    asked = request.detail
    refuser, rule = _name_refuser(verdict), []
    for field, kind in RULE_KINDS.items():
        if name := verdict.detail.get(field):
            refuser, rule = f"{kind} {name}", [kind, f"{asked.get('namespace')}/{name}"]
    # The card of a quota or a budget says as much as the message does.
    message = "" if rule else MESSAGE_FRAME.sub("", last.values["message"])
    if grant := get(last.values, "access", "grants", 0):
        lacks_rule = grant["has_role"] and not grant["allows"] and grant["role"][0] == "Role"
        rule = list(grant["role" if lacks_rule else "binding"])
    verb = "evict" if last.values["is_eviction"] else asked.get("verb")
    return {
        "client": response.target,
        "request": " ".join(filter(None, (verb, asked.get("kind"), asked.get("name")))),
        "refuser": refuser,
        "rule": rule,
        "message": message,
        "is_timeout": last.values["is_timeout"],
    }


def _name_refuser(verdict: Event) -> str:
    detail = verdict.detail
    stage, actor = detail.get("refused_in", ""), Actor(*detail.get("refuser", ()))
    if "sent_version" in detail:
        return "the resourceVersion check"
    if actor in (ESCALATION, IMPERSONATION):
        return "RBAC"
    if actor.kind == "webhook":
        return f"webhook {actor.name}"
    if stage == Stage.MUTATING:
        return f"{actor.part} admission"
    return actor.part if stage == Stage.VALIDATING else REFUSERS.get(stage, "")


def list_causes(story: StoryState, refusal: Refusal | None) -> list[Subject]:
    """Return the objects that the refusal and the ending blame."""
    causes = [Subject(*refusal["rule"])] if refusal and refusal["rule"] else []
    if ending := story.ending:
        problems = [ending.headline.problem, *(one.problem for one in ending.clients.lost)]
        # A controller whose request is refused is not at fault.
        roots = [one.root for one in problems if one and one.root.reason != Reason.REFUSED]
        # A Service's own shape shows that its pods are gone.
        causes += [
            one.subject
            for one in roots
            if one.subject.kind != "Service" or one.subject in story.written
        ]
    return causes


def is_unanswered(story: StoryState) -> bool:
    change = story.ending.change if story.ending else None
    return bool(change and change.fate is Fate.REFUSED and change.problem)


def describe_pod_trouble(story: StoryState, waiting: list[Obj]) -> PodTrouble | None:
    """Say why one of the story's pods fits no node, or else why the ending's pod has failed."""
    for pod in waiting:
        condition = get_condition(pod, "PodScheduled")
        if condition.get("reason") == "Unschedulable" and get_subject(pod) in story.mentioned:
            reasons = describe_no_fit_at(story.cluster, pod, story.cut.end)
            return {"place": "scheduler", "text": reasons}
    if story.ending is None:
        return None
    if problem := story.ending.headline.problem:
        root = problem.root
        is_pods_own = root.subject.kind == "Pod" and root.reason in IN_PROGRAM
        return {"place": root.subject.key, "text": root.gist or root.brief} if is_pods_own else None
    for fact in (fact for effect in story.ending.effects for fact in effect.facts):
        cause = fact.values.get("reason")
        if isinstance(cause, Milestone) and cause.kind in (
            MilestoneKind.KILLED,
            MilestoneKind.EXITED,
        ):
            text = describe_reason(cause).partition(". ")[0].rstrip(".")
            return {"place": cause.subject.key, "text": text} if text else None
    return None


def describe_machine_change(story: StoryState) -> str:
    """Describe what the story has changed outside etcd, such as a flag in a manifest."""
    world, hidden_until = story.cluster.world, story.cluster.history.hidden_until
    changed = Settings(world, story.cut.end, hidden_until).changed
    if edits := [one for one in changed if one.event > story.origin and one.node]:
        # One edit can change several settings, among which a flag says the most.
        edits.sort(key=lambda one: (not one.is_failure, not one.setting.startswith("--")))
        return _describe_difference(edits[0])
    remaining = set(map(name_setting, changed))
    for one in Settings(world, story.origin, hidden_until).changed if story.ending else ():
        if name_setting(one) not in remaining and one.setting not in (DATA, EMPTY_DATA):
            return f"{name_setting(one)} is restored"
    for effect in story.ending.effects if story.ending else ():
        if effect.problem and effect.problem.reason in INVISIBLE_FAULTS:
            return effect.problem.text
    return ""


def _describe_difference(one: Difference) -> str:
    if one.setting in (CONTENTS, DATA, EMPTY_DATA) or None in (one.generated, one.actual):
        return describe_setting(one)
    return f"{one.setting} → {one.actual} in {one.file.rpartition('/')[2]} on {one.node}"
