"""The causes on a query's way: a NetworkPolicy, a Service without endpoints, or the network."""

from __future__ import annotations

from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import labels_of, name_of, namespace_of
from kubelab.explain.captions import join_sentences
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.past import find_object
from kubelab.explain.records.holds import find_subject
from kubelab.explain.records.load_counts import DNS_SERVICE
from kubelab.explain.records.logs import read_log
from kubelab.explain.sentences import shorten_note, to_upper
from kubelab.explain.traffic.dns.cause import Cause, Decider
from kubelab.explain.traffic.dns.client import explain_name_server
from kubelab.explain.traffic.dns.record import LookupRecord, Query
from kubelab.explain.traffic.packets import Failure, name_root_cause
from kubelab.network.dns.resolver import PORT
from kubelab.network.resolvconf import CLUSTER_DNS
from kubelab.sim.records.differences import LOOPING
from kubelab.sim.records.reason_names import Reason

MAX_LOG_LINES, MAX_ERROR_LENGTH = 5, 260


def explain_silence(record: LookupRecord, query: Query) -> Cause:
    """Explain a query that no server responded to."""
    server = query.server or record.start.detail["servers"][0]
    failure = Failure(record.problems, query.packets, server, PORT) if query.packets else None
    # Outside the DNS view, a query could be any kind of request.
    problem = failure.find_problem("DNS query" if record.present else "query") if failure else None
    silent = f"the name server {server} does not respond"
    setting = explain_name_server(record.start) if server != CLUSTER_DNS else ""
    if failure is None or problem is None:
        return Cause(Decider.NAME_SERVER if setting else Decider.NETWORK, silent, setting, query)
    why = join_sentences(problem.detail, name_root_cause(problem.cause))
    cause = Cause(Decider.NETWORK, problem.text, why, query, problem=problem)
    if query.is_truncated:
        title = "the answer is truncated, and the retry over TCP fails"
        why = join_sentences(f"{to_upper(problem.text)}.", why)
        return cause._replace(decider=Decider.TRUNCATED, title=title, why=why)
    if problem.reason == Reason.DENIED:
        return cause._replace(decider=Decider.NETWORK_POLICY)
    if setting:
        why = join_sentences(setting, f"The cause is that {problem.text}.")
        return Cause(Decider.NAME_SERVER, silent, why, query)
    if server == CLUSTER_DNS and not find_object(failure.moment, "Service", DNS_SERVICE):
        why = f"Pods send their queries to its ClusterIP, {CLUSTER_DNS}."
        return cause._replace(title=f"Service {DNS_SERVICE} does not exist", why=why)
    if not (failure.lacks_endpoints and server == CLUSTER_DNS):
        return cause
    pods = failure.moment.list("Pod", "kube-system")
    is_up = any(is_ready(one) and labels_of(one).get("k8s-app") == "kube-dns" for one in pods)
    title = "its query cannot reach CoreDNS" if is_up else "CoreDNS is down"
    why = join_sentences(f"{problem.text}.", _explain_outage(record, problem) or why)
    return cause._replace(decider=Decider.NO_ENDPOINTS, title=title, why=why)


def _explain_outage(record: LookupRecord, problem: Problem) -> str:
    """Quote the error that keeps CoreDNS from starting or from becoming ready, if it has one."""
    root = problem.root
    if root.setting and root.setting.actual == LOOPING:
        return f"CoreDNS exits, because {root.text}."
    if root.setting and root.setting.component == "coredns" and root.setting.error:
        return f"CoreDNS does not start: {root.setting.error.rstrip('.')}."
    if record.hides_causes or root.subject.kind != "Pod":
        return ""
    # Only the present log is kept, which tells of an earlier outage only while that lasts.
    present = record.present or Problems(record.cluster)
    pod, lasting = find_subject(present.stored.moment, root.subject), present.find(root.subject)
    if not (pod and lasting and lasting.root_cause == root.root_cause):
        return ""
    place = pod["spec"].get("nodeName", ""), namespace_of(pod), name_of(pod)
    log = read_log(record.cluster, *place, pod["spec"]["containers"][0]["name"])
    errors = [one for one in log[-MAX_LOG_LINES:] if one.startswith(("[FATAL]", "[ERROR]"))]
    # The link to CoreDNS's manual, and what follows it, would push the error out of the headline.
    lines = [shorten_note(one.partition(", see https:")[0], MAX_ERROR_LENGTH) for one in errors]
    return f"CoreDNS logs: {lines[-1].rstrip('.')}." if lines else ""
