"""List what a cluster has that a changed fork of it lacks: pods, claims, permissions, answers."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Collection, Iterator

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.credentials.users import SERVICE_ACCOUNT
from kubelab.api.helpers.links.table import CLAIM, VOLUME, list_references
from kubelab.api.objects import Obj, get, key_of, labels_of, name_of
from kubelab.api.rbac.rule_resolver import PREFIXES, RuleResolver
from kubelab.api.rbac.rule_resolver import Subject as Holder
from kubelab.api.rbac.rules import iter_uncovered_actions
from kubelab.explain import forks
from kubelab.explain.checkup.refusals import MAX_REMEMBERED
from kubelab.explain.health.inference import Stored, get_subject, is_deleted, is_ready
from kubelab.explain.health.links.access import is_possible
from kubelab.explain.health.links.objects import find_author, iter_references
from kubelab.explain.past import find_object
from kubelab.explain.records.actions import get_action_log
from kubelab.explain.records.permissions import build_resolver, name_user
from kubelab.explain.traffic.own_requests import build_probes, list_failures
from kubelab.explain.traffic.probes import Probe
from kubelab.sim.interface.plurals import format_count
from kubelab.sim.records.reasons import Subject

ZONE = "topology.kubernetes.io/zone"
# The pods of these workloads are meant to end.
FINITE_KINDS = ("Job", "CronJob")


def list_losses(before: Stored, after: Stored, spared: Collection[Subject] = ()) -> list[str]:
    """Return a sentence for each loss. The apps in `spared` may have fewer Ready pods."""
    old, new = group_ready_pods(before), group_ready_pods(after)
    pods = (_describe_fewer_pods(app, old[app], new[app]) for app in old if app not in spared)
    return [
        *filter(None, pods),
        *_iter_lost_disks(before, after),
        *_iter_moved_data(before, after),
        *_iter_lost_access(before, after),
    ]


def list_drawbacks(before: Stored, after: Stored) -> list[str]:
    """Return a sentence for each app that has lost Ready pods, or its spread over nodes."""
    old, new = group_ready_pods(before), group_ready_pods(after)
    sentences = (
        _describe_fewer_pods(app, pods, new[app]) or _describe_spread(after, app, pods, new[app])
        for app, pods in old.items()
    )
    return list(filter(None, sentences))


def compare_requests(cluster: ClusterLike, fork: ClusterLike) -> tuple[set[Probe], set[Probe]]:
    """Repeat the user's latest requests, and return those that fail in a cluster and its fork."""
    trace, probes = cluster.trace, []
    numbers = get_action_log(cluster).requests[-MAX_REMEMBERED:]
    for start in (trace[one - 1] for one in numbers if one > trace.begins):
        if pod := find_object(fork.moment(), "Pod", start.detail.get("pod") or ""):
            probes += build_probes(pod, [start])
    if not probes or forks.find_obstacle(cluster):
        return set(), set()
    failures = (list_failures(forks.fork_frozen(one), probes) for one in (cluster, fork))
    before, after = ({one.probe for one in rows} for rows in failures)
    return before, after


def group_ready_pods(stored: Stored) -> defaultdict[Subject, list[Obj]]:
    apps = defaultdict(list)
    for pod in (one for one in stored.list_kind("Pod") if is_ready(one) and not is_deleted(one)):
        app = get_subject(find_author(stored, pod))
        if app.kind not in FINITE_KINDS:
            apps[app].append(pod)
    return apps


def _name_app(app: Subject) -> str:
    return f"{app.kind} {app.key.rpartition('/')[2]}"


def _describe_fewer_pods(app: Subject, before: list[Obj], after: list[Obj]) -> str:
    if len(after) >= len(before):
        return ""
    left = format_count(len(after), "Ready pod")
    return f"{_name_app(app)} is left with {left} instead of {len(before)}."


def _describe_spread(stored: Stored, app: Subject, before: list[Obj], after: list[Obj]) -> str:
    zones = {name_of(one): labels_of(one).get(ZONE) for one in stored.list_kind("Node")}
    nodes = [{pod["spec"]["nodeName"] for pod in pods} for pods in (before, after)]
    domains = {"on": ("node", nodes), "in": ("zone", [set(map(zones.get, n)) for n in nodes])}
    for preposition, (noun, (old, new)) in domains.items():
        if len(new) < len(old):
            return (
                f"This undoes the spread of {_name_app(app)}: its {len(after)} pods end up "
                f"{preposition} {format_count(len(new), noun)} instead of {len(old)}."
            )
    return ""


def _iter_lost_disks(before: Stored, after: Stored) -> Iterator[str]:
    for claim in before.list_kind(CLAIM):
        # The claim of an ephemeral volume goes with its pod.
        is_ephemeral = get(claim, "metadata", "ownerReferences", 0, "kind") == "Pod"
        if get(claim, "status", "phase") == "Bound" and not (is_deleted(claim) or is_ephemeral):
            later, name = (
                find_object(after.moment, CLAIM, key_of(claim)),
                claim["spec"]["volumeName"],
            )
            is_kept = later and not is_deleted(later) and get(later, "spec", "volumeName") == name
            if not (is_kept and find_object(after.moment, VOLUME, name)):
                yield f"Claim {name_of(claim)} loses its volume {name}."


def _iter_moved_data(before: Stored, after: Stored) -> Iterator[str]:
    """Find the claims that a second app has begun to use, or that their only app has left."""
    if not before.list_kind(CLAIM):
        return
    old, new = _group_claim_users(before), _group_claim_users(after)
    for key, users in old.items():
        name, gained = key.rpartition("/")[2], sorted(new[key] - users)
        if gained and users & new[key]:
            yield f"{_name_app(gained[0])} shares claim {name} with {_name_app(min(users))}."
        elif not new[key] and find_object(after.moment, CLAIM, key) and _has_run(before, key):
            yield f"{_name_app(min(users))} leaves its data behind in claim {name}."


def _group_claim_users(stored: Stored) -> defaultdict[str, set[Subject]]:
    users = defaultdict(set)
    for reference in iter_references(stored, CLAIM):
        # The claim of an ephemeral volume has no field that names it, and goes with its pod.
        if reference.end.obj and reference.end.path:
            users[reference.key].add(get_subject(reference.end.obj))
    return users


def _has_run(stored: Stored, claim: str) -> bool:
    """Check whether a container has started in some pod that has a claim, and may have written."""
    fields = ("initContainerStatuses", "containerStatuses")
    return any(
        status.get("containerID")
        for pod in stored.list_kind("Pod")
        if any((one.kind, one.key) == (CLAIM, claim) for one in list_references(pod))
        for field in fields
        for status in get(pod, "status", field, default=())
    )


def _iter_lost_access(before: Stored, after: Stored) -> Iterator[str]:
    if all(before.list_kind(kind) == after.list_kind(kind) for kind in PREFIXES):
        return
    old, new = build_resolver(before.list_kind), build_resolver(after.list_kind)
    for holder, namespace in old.grants_by_subject:
        account = holder[1].removeprefix(SERVICE_ACCOUNT).replace(":", "/")
        is_account = holder[1].startswith(SERVICE_ACCOUNT)
        if is_account and not find_object(before.moment, "ServiceAccount", account):
            continue
        held = _list_rules(new, holder, namespace)
        rules = (one for one in _list_rules(old, holder, namespace) if one not in held)
        asks = (ask for rule in rules for ask in iter_uncovered_actions(held, rule))
        if ask := next((one for one in asks if is_possible(before, one)), None):
            who = name_user(holder[1]) if holder[0] == "User" else f"group {holder[1]}"
            yield f"The {who} may no longer {ask.verb} {ask.path or ask.full_resource}."


def _list_rules(resolver: RuleResolver, holder: Holder, namespace: str) -> list[Obj]:
    grants = resolver.iter_grants((holder,), namespace)
    return [rule for grant in grants for rule in resolver.get_role_rules(grant.role)]
