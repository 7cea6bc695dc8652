"""Detect the running programs whose requests the API server refuses.

Such a pod stays Ready, and only its log tells. The latest refusal of each pod is judged again, so
that a repair ends the finding before the program's next attempt.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.credentials.users import SERVICE_ACCOUNT
from kubelab.api.helpers.podspecs import TOKEN_VOLUME_PREFIX
from kubelab.api.objects import Obj, get, namespace_of
from kubelab.api.rbac.grant_records import compare_grants
from kubelab.api.rbac.rules import AccessAttributes
from kubelab.explain.checkup.record import Concern, Harm, build_concern, find_app
from kubelab.explain.health.inference import get_subject, is_ready
from kubelab.explain.health.links.access import find_pod_miss
from kubelab.explain.health.problems import Problems
from kubelab.explain.index import index_of
from kubelab.explain.records.actions import is_own_request
from kubelab.explain.records.holds import find_subject, name_subject
from kubelab.explain.records.permissions import build_resolver, explain_access, name_user
from kubelab.explain.traffic.own_requests import RECENT_NS, identify_call
from kubelab.sim.kernel import Event, parse_timestamp
from kubelab.sim.records.passages import PASSAGES_KEY, Stage
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

# Where kubectl turns if it finds neither a kubeconfig nor a ServiceAccount's token.
FALLBACK_URL = "http://localhost:8080/api"
REFUSED, TOKENLESS = "refused", "tokenless"
# How many of the latest refusals are read, and how many events a request takes to arrive.
MAX_READ, MAX_HOPS = 32, 24


def _classify(event: Event) -> str:
    if event.detail.get("refused_in") in (Stage.AUTHENTICATION, Stage.AUTHORIZATION):
        return REFUSED if event.detail.get("credential") == "token" else ""
    is_fallback = event.verb == "curl" and str(event.detail.get("url")).startswith(FALLBACK_URL)
    return TOKENLESS if is_fallback else ""


def iter_refused_programs(problems: Problems) -> Iterator[Concern]:
    """Yield each app whose program has lately been refused, and would be again."""
    cluster, stored = problems.cluster, problems.stored
    index = index_of(cluster, "refused programs", _classify)
    seen: set[str] = set()
    for kind in (REFUSED, TOKENLESS):
        for event in index.list_latest(kind, problems.event, MAX_READ):
            if stored.now_ns - event.ns > RECENT_NS:
                break
            call = _find_call(cluster, event)
            # What the user has typed in a pod is not its program's request.
            if call is None or (key := call.detail["pod"]) in seen or is_own_request(cluster, call):
                continue
            seen.add(key)
            pod = find_subject(stored.moment, Subject("Pod", key or "/"))
            # A program that exits over the refusal has a status that leads to it.
            if pod and is_ready(pod) and _get_creation_ns(pod) <= call.ns:
                yield from filter(None, [_judge(problems, pod, event)])


def _find_call(cluster: ClusterLike, event: Event) -> Event | None:
    """Return the event in which a pod has sent a request."""
    for _ in range(MAX_HOPS):
        if identify_call(event):
            return event
        if not event.cause or event.cause <= cluster.trace.begins:
            break
        event = cluster.trace[event.cause - 1]
    return None


def _get_creation_ns(obj: Obj) -> int:
    return parse_timestamp(obj["metadata"]["creationTimestamp"])


def _judge(problems: Problems, pod: Obj, event: Event) -> Concern | None:
    stored, subject = problems.stored, get_subject(pod)
    name = get(pod, "spec", "serviceAccountName", default="default")
    account = Subject("ServiceAccount", f"{namespace_of(pod)}/{name}")
    who, miss = name_subject(find_app(stored, subject)), None
    symptom = f"the API server refuses the requests of {who}"
    stage = event.detail.get("refused_in")
    if stage == Stage.AUTHORIZATION:
        ask, cause = _authorize_again(problems, event)
        symptom = f"the API server refuses to let {who} {ask}"
        miss = find_pod_miss(problems, pod) if cause else None
    elif stage == Stage.AUTHENTICATION:
        cause = _explain_void_token(problems, pod, account)
    else:
        symptom, cause = f"{who} cannot use the API", _explain_missing_token(pod)
    if not cause:
        return None
    text, about = f"{symptom}, because {cause}", [account]
    return build_concern(
        problems, Harm.DENIED, subject, Reason.FORBIDDEN, text, cause=cause, miss=miss, about=about
    )


def _authorize_again(problems: Problems, denial: Event) -> tuple[str, str]:
    """Return what an account has asked for, and why RBAC still refuses that, if it does."""
    records = (one.get("access") for one in denial.detail.get(PASSAGES_KEY, ()))
    access = next((one for one in records if one and not one["is_allowed"]), None)
    if access is None or not access["user"].startswith(SERVICE_ACCOUNT):
        return "", ""
    user, groups = access["user"], tuple(access["groups"])
    ask, resolver = AccessAttributes(*access["question"]), build_resolver(problems.stored.list_kind)
    action = f"{ask.verb} {ask.path or ask.full_resource}"
    if resolver.find(user, groups, ask):
        return action, ""
    grants = compare_grants(resolver, user, groups, ask)
    if not grants:
        return action, f"no RoleBinding gives {name_user(user)} a role"
    return action, explain_access(Obj(user=user, grants=grants, is_allowed=False))


def _explain_void_token(problems: Problems, pod: Obj, account: Subject) -> str:
    obj = find_subject(problems.stored.moment, account)
    if obj is None:
        return f"its {name_subject(account)} has been deleted"
    if _get_creation_ns(obj) > _get_creation_ns(pod):
        return f"its token is for an earlier {name_subject(account)}, which has been deleted"
    return ""


def _explain_missing_token(pod: Obj) -> str:
    volumes = get(pod, "spec", "volumes", default=())
    if any(one["name"].startswith(TOKEN_VOLUME_PREFIX) for one in volumes):
        return ""
    # A proxy in the pod may serve that port.
    if pod["spec"]["containers"][1:]:
        return ""
    place = "" if "automountServiceAccountToken" in pod["spec"] else " in its ServiceAccount"
    return f"automountServiceAccountToken is false{place}, so it has no token"
