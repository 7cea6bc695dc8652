"""What stands in a story's way: a refusal, a pod that fits no node, or a changed setting."""

from __future__ import annotations

from typing import TypedDict

from kubelab.api.objects import Obj
from kubelab.api.status_conditions import get_condition
from kubelab.explain.endings.record import Fate
from kubelab.explain.inference import get_subject
from kubelab.explain.milestone_kinds import MilestoneKind
from kubelab.explain.settings import Settings, describe_setting, name_setting
from kubelab.explain.writers import get_request
from kubelab.sim.differences import CONTENTS, DATA, EMPTY_DATA, Difference
from kubelab.sim.kernel import SECOND, Event
from kubelab.sim.reasons import Subject
from kubelab.views.architecture_view.story_state import StoryState

# The check that answers with each reason, unless admission has recorded a refuser.
REFUSERS = {
    "Unauthorized": "authentication",
    "Invalid": "validation",
    "BadRequest": "validation",
    "Conflict": "the resourceVersion check",
}
# The details in which admission names the object that it enforces.
RULE_KINDS = {"quota": "ResourceQuota", "budget": "PodDisruptionBudget"}
# The faults that change the look of no component.
INVISIBLE_FAULTS = ("impaired", "expired")


class Refusal(TypedDict):
    """A request that has stopped at the API server. `rule` is the object that forbids it."""

    client: str
    request: str
    refuser: str
    rule: list[str]
    message: str


def find_refusal(story: StoryState) -> Refusal | None:
    """Return the story's latest refusal, unless its client has since succeeded."""
    refusals = (one for one in reversed(story.milestones) if one.kind is MilestoneKind.REFUSED)
    last = next(refusals, None)
    if last is None:
        return None
    trace = story.cluster.trace
    response = trace[last.event - 1]
    verdict = trace[(response.cause or response.id) - 1]
    request = get_request(trace, verdict)
    if request is None:
        return None
    asked = request.detail
    retries = (one for one in story.milestones if one.ns > last.ns + SECOND // 2)
    for one in retries:
        if (one.actor, one.source, one.subject.kind) == (
            last.actor,
            last.source,
            asked.get("kind"),
        ):
            return None
    refuser, rule = _name_refuser(request, verdict), []
    for field, kind in RULE_KINDS.items():
        if name := verdict.detail.get(field):
            refuser, rule = f"{kind} {name}", [kind, f"{asked.get('namespace')}/{name}"]
    verb = "evict" if last.values["is_eviction"] else asked.get("verb")
    # The start of a message only names the object again.
    message = last.values["message"].split(" is forbidden: ")[-1].split(" is invalid: ")[-1]
    return {
        "client": response.target,
        "request": " ".join(filter(None, (verb, asked.get("kind"), asked.get("name")))),
        "refuser": refuser,
        "rule": rule,
        "message": message.split('": ')[-1] if last.values["code"] == 409 else message,
    }


def _name_refuser(request: Event, verdict: Event) -> str:
    reason = verdict.detail.get("reason", "")
    if refuser := verdict.detail.get("refuser"):
        return str(refuser)
    if reason == "Forbidden":
        return "admission" if request.detail.get("authorized_by") else "RBAC"
    return REFUSERS.get(reason, "")


def list_causes(story: StoryState, refusal: Refusal | None) -> list[Subject]:
    """Return the objects that the refusal and the ending blame."""
    causes = [Subject(*refusal["rule"])] if refusal and refusal["rule"] else []
    if ending := story.ending:
        problems = [ending.headline.problem, *(one.problem for one in ending.clients.lost)]
        # A controller whose request is refused is not at fault.
        causes += [one.root.subject for one in problems if one and one.root.reason != "refused"]
    return causes


def is_unanswered(story: StoryState) -> bool:
    change = story.ending.change if story.ending else None
    return bool(change and change.fate is Fate.REFUSED and change.problem)


def describe_misfit(story: StoryState, waiting: list[Obj]) -> str:
    """Quote the scheduler's reasons for the first of the story's pods that fits no node."""
    for pod in waiting:
        condition = get_condition(pod, "PodScheduled")
        if condition.get("reason") == "Unschedulable" and get_subject(pod) in story.mentioned:
            return str(condition.get("message")).split(". ")[0].split("available: ")[-1]
    return ""


def describe_machine_change(story: StoryState) -> str:
    """Describe what the story has changed outside etcd, such as a flag in a manifest."""
    world, hidden_until = story.cluster.world, story.cluster.history.hidden_until
    changed = Settings(world, story.cut.end, hidden_until).changed
    if changed and changed[0].event > story.origin and changed[0].node:
        return _describe_difference(changed[0])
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
