"""The answer that ends a story.

It says what happened to the thing that was changed, how long that took, what the clients noticed
and what still holds it up. It is Stuck only if something that the story touched falls short of its
desired state, Settled if a fault, a timer or an earlier problem remains, and otherwise Done.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import get, name_of
from kubelab.explain import outcomes
from kubelab.explain.clients import EndpointHistory, describe_traffic
from kubelab.explain.comparison import MAX_RESULTS, Comparison, is_system
from kubelab.explain.faults import name_component
from kubelab.explain.holds import describe_hold, find_subject
from kubelab.explain.inference import get_subject
from kubelab.explain.logs import read_errors
from kubelab.explain.milestone_kinds import MilestoneKind
from kubelab.explain.milestones import Milestone
from kubelab.explain.outages import PERMANENT, Outages
from kubelab.explain.problems import Problem
from kubelab.explain.sentences import join_sentences, shorten_note, split_title, to_upper
from kubelab.explain.summary import describe_counts, list_troubles
from kubelab.explain.titles import MAX_REASON_LENGTH, describe_reason
from kubelab.explain.transitions import describe_memory_limit, get_container
from kubelab.sim.kernel import Event
from kubelab.sim.plurals import format_count, join_names
from kubelab.sim.reasons import Subject

DONE, SETTLED, STUCK = "Done", "Settled", "Stuck"
# The space for the headline and the rest together, in the smallest type.
MAX_LENGTH = 300
SETTINGS = ("ConfigMap", "Secret")
# Why a change to an object of some kind leaves the running pods alone.
NO_EFFECT = {
    **dict.fromkeys(SETTINGS, "pods are not restarted when their settings change"),
    **dict.fromkeys(("ResourceQuota", "LimitRange"), "these limits apply only to new pods"),
    "Node": "this change to the node affects only where new pods go",
    "NetworkPolicy": "a NetworkPolicy only filters their connections",
    "PodDisruptionBudget": "a budget only limits evictions",
    **dict.fromkeys(
        ("Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding"),
        "the API server checks permissions anew for each request",
    ),
}
REFRESH = (
    "The kubelet refreshes the mounted files in about a minute. Environment variables and files "
    "mounted with subPath are not refreshed until the container restarts"
)
KEEPS_RUNNING = "Pods that are running keep running, because they do not need the control plane"
COREDNS = Subject("Deployment", "kube-system/coredns")
DNS_SERVICE = Subject("Service", "kube-system/kube-dns")
# What a cluster cannot do while it lacks a role.
OUTAGES = {
    "apiserver": "nothing can be changed through the API",
    "controller-manager": "no controller reacts to changes",
    "scheduler": "new pods get no node",
}


class Ending(NamedTuple):
    """A label for the time track, a headline without a final period, and further sentences."""

    label: str
    title: str
    why: str


def write_ending(
    story: Comparison, endpoints: EndpointHistory, *, is_waiting: bool, cycle: str = ""
) -> Ending:
    """Return the ending. `cycle` tells what keeps repeating, if the story never comes to rest."""
    stuck = next(iter(story.list_stuck()), None)
    action, refusal = story.action, _describe_refusal(story)
    results = [*story.removals, *map(story.describe_arrival, story.arrived[:MAX_RESULTS])]
    traffic = describe_traffic(
        story.cluster, action.id if action else 0, len(story.cluster.trace), explains=not stuck
    )
    if len(story.arrived) > MAX_RESULTS and not story.removals:
        results.insert(0, f"{len(story.arrived)} workloads have reached their desired state")
    if not story.removals and all(map(is_system, story.changed)) and _describe_components(story):
        # The system's pods only follow the components that the story is about.
        results = []
    is_failure = bool(cycle or (refusal and story.written))
    if stuck:
        title, *details = outcomes.describe_failure(stuck)
        if stuck.reason == "node lost":
            # The pod may be running although its status says otherwise.
            troubles = list_troubles(story.problems)
            title = next((one.text for one in troubles if one.subject == stuck.subject), title)
        is_failure = stuck.root.reason != "paused"
        is_goal_met = any(story.is_written(get_subject(app.obj)) for app in story.arrived)
        if results and is_goal_met and not story.is_written(stuck.subject):
            title = f"{results.pop(0)}, but {title}"
        details += [*_list_evidence(story, stuck.root), *refusal[:1], *results[:1]]
    elif cycle:
        title, details = f"the same change keeps repeating: {cycle}", []
    elif refusal:
        title = refusal[0] if story.written else f"Nothing changed, because {refusal[0]}"
        details = [*refusal[1:], *results[:1]]
    elif results := [*results, *story.iter_recreated()]:
        title, details = results[0], results[1:MAX_RESULTS]
        for app in story.arrived[:1] if not story.removals else ():
            if old := story.before.apps.get(get_subject(app.obj)):
                details.insert(0, outcomes.describe_turnover(old, app))
                is_only_news = not (old.problem or story.written or results[1:])
                if is_only_news and (restart := describe_restart(story.milestones)):
                    title, *details = restart
    else:
        title, *details = _describe_other_change(story, endpoints)
    if not (stuck or cycle or refusal) and (closed := endpoints.find_closed_port(story.cluster)):
        title, details, is_failure = closed[0], [closed[1], title, *details], True
    if not is_failure and _has_lost_dns(story):
        effect = "every request fails, because " * traffic.startswith("100%")
        title, details = f"{effect}no name can be resolved", [title, *details]
    title, cause = split_title(title)
    remains = _list_remains(story, stuck, " ".join([title, cause, *details]))
    is_fault = action is not None and action.target == "faults"
    cut_ns = action.ns if action and story.is_power_cut else 0
    clients = traffic or endpoints.describe(cut_ns, is_fault=is_fault)
    is_open = remains or story.problems.faults or is_waiting
    label = STUCK if is_failure else SETTLED if is_open else DONE
    room = min(MAX_LENGTH - len(title), MAX_REASON_LENGTH) - len(cause)
    why = _fit(room, details, clients, remains, stuck.remedy if stuck else "")
    return Ending(label, to_upper(title), join_sentences([cause, why]))


def _has_lost_dns(story: Comparison) -> bool:
    """Check whether the story has taken the last ready pod from CoreDNS's Service."""
    had_pods = any(app.active for one, app in story.before.apps.items() if one == COREDNS)
    troubled = {one.subject for one in story.problems.list_all()} - story.before.troubled
    return had_pods and DNS_SERVICE in troubled


def describe_restart(milestones: Sequence[Milestone]) -> list[str]:
    """Tell of a restart and its cause, if the milestones are about one pod that had one."""
    own = [one for one in milestones if one.subject[0] == "Pod" and not one.is_system]
    labels = {one.kind: one for one in own}
    if len({one.name for one in own}) != 1 or MilestoneKind.RESTARTED not in labels:
        return []
    causes = [one for one in own if one.values.get("is_unreported")]
    causes += [
        labels[label] for label in (MilestoneKind.KILLED, MilestoneKind.EXITED) if label in labels
    ]
    return [
        f"the kubelet has restarted the container in pod {own[0].name}",
        *(describe_reason(one) for one in causes[:1]),
        "The pod keeps its name and its node",
    ]


def _list_evidence(story: Comparison, root: Problem) -> list[str]:
    """Add what lies behind a root cause, or say that it is only inferred."""
    name = root.subject.key.rpartition("/")[2]
    obj = find_subject(story.problems.stored.moment, root.subject)
    for one in story.milestones if root.subject.kind == "Pod" else ():
        if one.kind is MilestoneKind.REFUSED and one.actor.endswith(f"/{name}"):
            return [f"The API server refuses its requests: {describe_reason(one)}"]
        if one.kind is MilestoneKind.DROPPED:
            return [f"A NetworkPolicy drops connections: {describe_reason(one)}"]
    if obj and root.reason == "crash back-off":
        container = get_container(obj, root.values["container"])
        if root.values["exit_reason"] == "OOMKilled":
            return [describe_memory_limit(container)]
        return [
            f"Its log says: {shorten_note(line)}"
            for line in read_errors(story.cluster, obj, container)[:1]
        ]
    if root.subject.kind == "Service" and "endpoints" in root.text:
        is_headless = get(obj, "spec", "clusterIP") == "None"
        return ["Its name does not resolve" if is_headless else "Connections to it are refused"]
    return ["This is inferred from the stored objects"] if root.is_inferred else []


def _describe_refusal(story: Comparison) -> list[str]:
    """Tell the API server's refusal of the user's last request, and any budget behind it."""
    for one in reversed(story.milestones):
        if one.kind is MilestoneKind.REFUSED and one.actor == "you":
            message = describe_reason(one)
            holds = [hold for holds in story.problems.holds.values() for hold in holds]
            budgets = [hold for hold in holds if hold.reason == "budget" and "budget" in message]
            text = f"the API server refused your request: {message}"
            return [text, *map(describe_hold, budgets[:1])]
        if one.is_user:
            break
    return []


def _describe_other_change(story: Comparison, endpoints: EndpointHistory) -> list[str]:
    """Answer a story in which no app has changed."""
    problems, action, counts = story.problems, story.action, describe_counts(story.problems)
    for one in reversed(story.milestones):
        if one.kind in (MilestoneKind.RESPONSE, MilestoneKind.RESOLVED):
            return [one.narration.rstrip(".")]
    is_headless = problems.has_api and any(map(problems.find_outage, OUTAGES))
    spared = [KEEPS_RUNNING] if is_headless and not all(map(is_system, story.apps)) else []
    if clauses := _describe_components(story):
        return [*clauses, *spared]
    if action is None:
        return [counts]
    if (nodes := len(problems.stored.list_kind("Node"))) != story.before.nodes:
        amount = format_count(nodes, "node")
        return [f"the cluster now has {amount} instead of {story.before.nodes}", counts]
    for (kind, name), label in story.written.items():
        for fault in problems.faults:
            if fault.subject.key == name and fault.reason == "paused":
                return [fault.text]
        if label is MilestoneKind.USER_DELETED:
            effect = "Its name and address no longer lead to the pods" * (kind == "Service")
            return [f"{kind} {name} is deleted, and no pod changed", effect]
        if kind == "Ingress" and not any(
            one.kind is MilestoneKind.ADDRESS for one in story.milestones
        ):
            if label is MilestoneKind.USER_CREATED:
                return [
                    f"Ingress {name} has no address, because no ingress controller serves it yet"
                ]
        if kind == "Service" and (totals := endpoints.totals.get(name)):
            return [f"Service {name} has {format_count(totals[-1][1], 'ready endpoint')}"]
        for subject, app in story.apps.items():
            old = story.before.apps.get(subject)
            if old and (subject.kind, name_of(app.obj)) == (kind, name):
                if rule := outcomes.explain_old_pods(old, app):
                    return [f"no pod changed, because {rule}"]
        is_edit = label != "Create" or kind not in SETTINGS
        if kind in NO_EFFECT and is_edit and not all(map(is_system, story.apps)):
            return [f"no pod changed, because {NO_EFFECT[kind]}", REFRESH * (kind in SETTINGS)]
    if story.written:
        names = join_names(f"{kind} {name}" for kind, name in story.written)
        return [f"Your change to {names} is stored, and no pod changed"]
    if action.target == "load":
        return [f"the load {'has stopped' if action.verb == 'end' else 'is running'}", counts]
    if action.target == "faults" and problems.faults:
        lacking = next((text for role, text in OUTAGES.items() if problems.find_outage(role)), "")
        title = problems.faults[0].text + (f", and {lacking}" if lacking else "")
        return [title, *(spared or ["The same pods are on the same nodes as before"])]
    if action.verb == "ask" and action.detail.get("method") != "GET":
        return ["Nothing changed, because your request asked for nothing new", counts]
    return ["No pod changed", counts]


def _describe_components(story: Comparison) -> list[str]:
    """Answer a story about etcd, or about components that have been started."""
    outages, action, world = story.problems.outages, story.action, story.cluster.world

    def describe(names: list[str], one: str, several: str) -> str:
        labels = join_names(name_component(name, world) for name in names)
        return f"{labels} {several if names[1:] else one}"

    running = [
        name
        for name in world.components
        if name.startswith(PERMANENT) and name not in outages.stopped
    ]
    started = [name for name in running if name in story.before.stopped]
    if unstarted := sorted(name for name in outages.unstarted if "/" not in name):
        # The cluster is being assembled by hand.
        names = started or [name for name in running if "/" not in name] or running
        rest = describe(unstarted, "has not started yet", "have not started yet")
        return [describe(names, "is running", "are running"), rest] if names else [rest]
    if not story.problems.has_api or (action and outages.members[1:] and _concerns_etcd(action)):
        return [describe_etcd(story.cluster)]
    if started and action:
        # A command's node is only where it was typed.
        node = action.target == "faults" and action.detail.get("node")
        return [
            f"{node} is running" if node else describe(started, "is running", "are running"),
            describe_counts(story.problems),
        ]
    return []


def _concerns_etcd(action: Event) -> bool:
    groups = [action.detail.get("started") or (), action.detail.get("stopped") or ()]
    names = [name for group in (*groups, *action.detail.get("groups", ())) for name in group]
    return action.verb.endswith("_member") or any(name.startswith("etcd-") for name in names)


def _list_remains(story: Comparison, stuck: Problem | None, said: str) -> list[str]:
    """List the problems and faults that the answer has not accounted for yet."""
    chain = stuck.chain if stuck else []
    app = story.apps.get(stuck.subject) if stuck else None
    own_pods = set(map(get_subject, app.pods)) if app else set()
    subjects, reasons = {one.subject for one in chain}, {one.reason for one in chain}
    remains = []
    for problem in list_troubles(story.problems):
        root = problem.root
        if problem.subject in own_pods:
            is_told = root.reason in reasons or problem.reason == "left over"
        elif problem.subject.kind == "Pod":
            # The system's pods on a failed node are part of that node's fault.
            is_told = is_system(problem.subject) and any(
                one.subject.kind == "Node" for one in problem.chain
            )
        else:
            is_told = root.brief in said
        if not is_told and problem.subject not in subjects:
            remains.append(problem.text)
    said = " ".join([said, *remains])
    skipped = {"requests fail", *reasons.intersection(("partitioned", "paused", "NotReady"))}
    faults = story.problems.faults
    return remains + [
        one.text for one in faults if one.reason not in skipped and one.text not in said
    ]


def _fit(room: int, details: list[str], clients: str, remains: list[str], remedy: str) -> str:
    """Put the sentences together, leaving out the least important ones if they are too long."""
    details, shown = list(filter(None, details)), list(remains)
    while True:
        rest = len(remains) - len(shown)
        more = f"{format_count(rest, 'more problem')} {'remain' if rest > 1 else 'remains'}"
        why = join_sentences([*details, clients, *shown, more if rest else "", remedy])
        if len(why) <= room or not (shown or details):
            return why
        max(details, shown, key=len).pop()


def describe_etcd(cluster: ClusterLike) -> str:
    """Say how many members etcd has now, which of them leads, and whether it accepts writes."""
    outages, components = Outages(cluster, len(cluster.trace)), cluster.world.components
    revision = f"revision {cluster.at(event=len(cluster.trace)).revision}"
    members = [components[name] for name in outages.members if hasattr(components[name], "raft")]
    running = {one.name: one.raft for one in members if one.name not in outages.stopped}
    if not running:
        return "No etcd member is running" if members else f"etcd is at {revision}"
    voters = list(max(running.values(), key=lambda raft: raft.applied).voters)
    size = format_count(len(voters), "member")
    reach = {name: len(outages.list_reachable(name, voters)) for name in running}
    for name, raft in running.items():
        if raft.role == "leader" and 2 * reach[name] > len(voters):
            amount = "has" if reach[name] == len(voters) else f"works with {reach[name]} of"
            leader = f", and {name} leads term {raft.term}" if voters[1:] else ""
            return f"etcd {amount} {size} at {revision}{leader}"
    if 2 * max(reach.values()) > len(voters):
        return "etcd accepts no writes, because it has no leader"
    return f"etcd accepts no writes, because a quorum needs {len(voters) // 2 + 1} of its {size}"
