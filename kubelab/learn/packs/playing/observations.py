"""Say what a failed check saw, from the objects that its `report` names.

The causes come from `explain/health`, and this module only chooses which of them to reveal.
Nothing here decides whether a check passes, so a change of wording cannot change a mark.
"""

from __future__ import annotations

import json
import re
import shlex
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterable, Sequence
from itertools import product
from typing import NamedTuple

from kubelab.addons.load.statistics import FailureKind
from kubelab.api import kinds
from kubelab.api.clusterlike import SnapshotLike
from kubelab.api.formats import jsonpath
from kubelab.api.helpers.links.record import Grade, Link
from kubelab.api.objects import Obj, freeze, get, labels_of, name_of, namespace_of
from kubelab.api.rest import build_url
from kubelab.cluster.cluster import Cluster
from kubelab.explain.health import clues, doubts, placement, refusals
from kubelab.explain.health.inference import get_subject
from kubelab.explain.health.links.services import find_selector_miss
from kubelab.explain.health.links.wording import describe_candidate
from kubelab.explain.health.problems import Problem, Problems
from kubelab.explain.records.holds import find_subject
from kubelab.explain.records.outages import Outages
from kubelab.explain.sentences import join_sentences
from kubelab.explain.traffic.probes import Client, Probe, find_problem, send_probes
from kubelab.learn.packs.items import Report
from kubelab.learn.packs.playing import neighbors, obstacles, settings
from kubelab.learn.packs.playing.runner import CommandFailedError, Runner
from kubelab.learn.packs.results.verdicts import Finding, truncate_value
from kubelab.node.runtime.filesystem.refusals import LIMITS, Cause
from kubelab.sim.interface.plurals import format_count, join_names
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

# The part of a JSONPath that a reader does not need to recognize the field.
_PATH_START = re.compile(r".*(?:\]|\.spec|\.status|\.metadata)\.+|\.")
# What kubectl prints around the reason for which it refuses a file.
_PREAMBLE = re.compile(
    r"^error: |^Error from server[^:]*: |^from server for: |^for: \S+ |error when \w+ "
    r"|^The request is invalid: .*(?=strict decoding)|strict decoding error: "
    r"|\w+ in version \S+ cannot be handled as an? \w+: |error converting YAML to JSON: "
    r"|error validating (?:data: )?|; if you choose to ignore.*|resource mapping not found .* from "
    r"|,? regex used for validation is '.*?'(?=\))"
)
_NOT_FOUND = re.compile(r'Error from server \(NotFound\): (\w+)\S* "([^"]+)" not found')
_NAMED_TARGET = re.compile(r"(\w+)[ /](\w\S*)(?: -n (\S+))?")
_LISTED_TARGET = re.compile(r"(\w+) -n (\S+)")
_AGE = re.compile(r" \(\w+ ago\)")
AS_TABLE = "application/json;as=Table;v=v1;g=meta.k8s.io"
_ADDRESS = re.compile(r"\d+(?:\.\d+){3}")
# The start of a reason, which tells of the pods that only passed a request on.
_CALLERS = re.compile(r"^.*://\S+(?: failed)?: ")
# A request to the address of a pod that has gone times out within this time.
STALE_SECONDS = 15
# What a log does not show, and kubelab's own limits.
# The other refusals are for the learner to find.
REVEALED_CAUSES = (Cause.HIDDEN_BY_MOUNT, Cause.MOUNT_MISMATCH, *LIMITS)


def format_namespace(namespace: str) -> str:
    return "" if namespace in ("", "default") else f" -n {namespace}"


def describe_reports(
    runner: Runner,
    reports: Sequence[Report],
    seen: Finding,
    start: SnapshotLike,
    own: Cluster,
    *,
    has_load: bool,
) -> Finding | None:
    """Return the first missing object or problem, or else add the reports' fields to a finding.

    `runner` has the check's fork, and `own` is the learner's cluster.
    """
    listed: list[tuple[Report, Sequence[Obj]]] = []
    for report in reports:
        status, out, _ = runner.kubectl(f"get {report.target} --ignore-not-found -o json")
        if status:
            continue
        try:
            answer = freeze(json.loads(out or '{"items": []}'))
        except ValueError:
            continue
        objects = answer.get("items", [answer])
        if not objects:
            absence = _describe_absence(report.target, runner.cluster, start)
            is_selection = " -l " in report.target
            return absence._replace(needs=_find_workload(reports) if is_selection else None)
        if "RESTARTS" in report.fields and (restart := _describe_restart(objects)):
            return restart
        if report.fields:
            listed.append((report, objects))
        elif finding := _describe_first_problem(runner, objects):
            return finding
    if not listed:
        return None
    finding = _describe_fields(runner, listed, seen, has_load)
    objects = [obj for _, group in listed for obj in group]
    known = _explain_new_pending_pod(runner.cluster, objects, start)
    return finding._replace(cause=known or obstacles.quote_refusal(own, objects) or finding.cause)


def _find_workload(reports: Iterable[Report]) -> Subject | None:
    """Return the workload that a check's reports name, which should have the pods that it lists."""
    for match in filter(None, (_NAMED_TARGET.fullmatch(one.target) for one in reports)):
        kind = kinds.resolve(match[1])
        if kind and kind.kind in ("Deployment", "StatefulSet", "DaemonSet"):
            return Subject(kind.kind, f"{match[3] or 'default'}/{match[2]}")
    return None


def _explain_new_pending_pod(cluster: Cluster, objects: Sequence[Obj], start: SnapshotLike) -> str:
    """Say which cordons keep a pod Pending, unless that is what the task began with."""
    waiting = [one for one in objects if one["kind"] == "Pod" and not get(one, "spec", "nodeName")]
    if not waiting or not all(get(pod, "spec", "nodeName") for pod in start.list("Pod")):
        return ""
    return join_sentences([placement.describe_cordons(Problems(cluster).stored, waiting[0])])


def _describe_fields(
    runner: Runner, listed: Sequence[tuple[Report, Sequence[Obj]]], seen: Finding, has_load: bool
) -> Finding:
    """Say what happened, and what the settings do. Values are listed only for want of that."""
    values = [_describe_values(runner, report, objects) for report, objects in listed]
    meanings: dict[settings.Meaning, int] = {}
    for position, (report, objects) in enumerate(listed):
        for obj, field in product(objects, report.fields):
            if meaning := settings.explain_field(obj, field, runner.cluster, has_load=has_load):
                meanings.setdefault(meaning, position)
    if not meanings:
        listing = ", and ".join(one.observation for one in values)
        if seen.effect:
            return seen._replace(cause=f"It also saw {listing}.")
        return values[0]._replace(observation=listing)
    facts = ", and ".join(one.fact for one in meanings)
    why = next(iter(meanings)).why
    cause = f"{facts[0].upper()}{facts[1:]}. {why}".rstrip()
    if seen.effect:
        # The effect counts objects instead of quoting their names, so their table says more.
        command = values[0].command if has_load else seen.command.removesuffix(" -o name")
        return Finding(seen.effect, command, cause=cause)
    if 0 not in meanings.values():
        # The first report shows the effect, and a later one has the setting.
        return values[0]._replace(cause=cause)
    return Finding(f"that {facts}", values[0].command, cause=why)


def describe_new_pods(finding: Finding, fork: Cluster | None, own: Cluster) -> Finding:
    """Leave out the generated names of pods that only a check's fork has."""
    if fork is None:
        return finding
    known, saw = {name_of(pod) for pod in own.moment().list("Pod")}, finding.observation
    for pod in fork.moment().list("Pod"):
        name, prefix = name_of(pod), get(pod, "metadata", "generateName")
        if prefix and name not in known:
            app = prefix[:-1].removesuffix(f"-{labels_of(pod).get('pod-template-hash')}")
            saw = re.sub(rf"\bpod[ /]{re.escape(name)}\b", f"a new pod of {app}", saw)
    return finding._replace(observation=saw)


def _describe_absence(target: str, cluster: Cluster, start: SnapshotLike) -> Finding:
    what = target.replace(" -l ", " with the label ").replace(" -n ", " in the namespace ")
    # The list shows an object that has another name, label or namespace.
    flags = (" -A" if " -n " in target else "") + (" --show-labels" if " -l " in target else "")
    cause, match = "", _NAMED_TARGET.fullmatch(target)
    if match and (kind := kinds.resolve(match[1])):
        namespace = match[3] or "default"
        cause = neighbors.explain_absence(cluster.moment(), kind.kind, match[2], namespace, start)
    elif (match := _LISTED_TARGET.fullmatch(target)) and (kind := kinds.resolve(match[1])):
        cause = neighbors.explain_empty_list(cluster.moment(), kind.kind, match[2], start)
    return Finding(f"no {what}", f"kubectl get {target.split()[0]}{flags}", cause=cause)


def describe_not_found(
    error: str, command: str, cluster: Cluster, start: SnapshotLike
) -> Finding | None:
    """Name the object that a command has missed, if that is its error."""
    match = _NOT_FOUND.fullmatch(error.strip())
    kind = match and kinds.resolve(match[1])
    if not match or not kind:
        return None
    flag = re.search(r" (?:-n|--namespace)[ =](\S+)", command.partition(" -- ")[0])
    namespace = format_namespace(flag[1]) if flag and kind.namespaced else ""
    absence = _describe_absence(f"{kind.kind.lower()} {match[2]}{namespace}", cluster, start)
    key = f"{flag[1] if flag else 'default'}/{match[2]}" if kind.namespaced else match[2]
    return absence._replace(needs=Subject(kind.kind, key))


def count_objects(runner: Runner, command: str, output: str) -> str:
    """Say how many objects a `get KIND -o name` has listed."""
    match = re.fullmatch(r"get (\w+) -o name", command)
    kind = kinds.resolve(match[1]) if match else None
    if kind is None:
        return ""
    count = format_count(len(output.split()), kind.kind.lower())
    last = runner.done[-1].step if runner.done else None
    return f"{count} after `{last.shown}`" if last and last.word == "skip" else count


def name_fields(runner: Runner, command: str) -> str:
    """Say what a `get -o jsonpath` prints, with the names of its fields, unless it has a loop."""
    words = shlex.split(command)
    template = next((word for word in words if word.startswith("jsonpath=")), "")
    paths = re.findall(r"\{([^{}]*)\}", template)
    if words[:1] != ["get"] or not paths or not all(re.fullmatch(r"\..*\w", p) for p in paths):
        return ""
    status, out, _ = runner.kubectl(shlex.join("json" if w == template else w for w in words))
    answer = freeze(json.loads(out)) if out and not status else None
    if not answer or not answer.get("items", True):
        return ""
    values = ", ".join(_read_field(answer, path) for path in paths)
    if "items" in answer:
        return values
    return f"{answer['kind'].lower()} {name_of(answer)} with {values}"


def _describe_restart(pods: Sequence[Obj]) -> Finding | None:
    """Tell of the first restarted container, and of what its liveness probe asks for."""
    for pod in pods:
        statuses = get(pod, "status", "containerStatuses") or ()
        restarted = {one["name"] for one in statuses if one.get("restartCount")}
        for container in get(pod, "spec", "containers") or ():
            if container["name"] not in restarted:
                continue
            saw = f"that a container of pod {name_of(pod)} was restarted"
            if ports := jsonpath.find_values(".livenessProbe..port", container):
                path = get(container, "livenessProbe", "httpGet", "path") or "a connection"
                saw += f", and its liveness probe asks for {path} on port {ports[0]}"
            return Finding(saw, f"kubectl describe pod {_format_name(get_subject(pod))}")
    return None


def _describe_first_problem(runner: Runner, objects: Sequence[Obj]) -> Finding | None:
    problems = Problems(runner.cluster)
    for obj in objects:
        problem = problems.find(get_subject(obj))
        if problem and problem.is_lasting:
            return _describe_problem(runner, problems, problem)
        if obj["kind"] == "Service" and (finding := _describe_closed_port(runner, problems, obj)):
            return finding
    return None


def _describe_closed_port(runner: Runner, problems: Problems, service: Obj) -> Finding | None:
    """Tell of a wrong targetPort, which shows only when something connects to the Service."""
    subject, address = get_subject(service), get(service, "spec", "clusterIP")
    endpoints = _group_ready_endpoints(problems.stored.list_kind("EndpointSlice"))
    nodes = [row["nodeName"] for row in endpoints.get(subject.key, ()) if row.get("nodeName")]
    if not nodes or address in (None, "None"):
        return None
    probes = [
        Probe(Client(nodes[0]), "connect", (address, port["port"], "TCP"))
        for port in get(service, "spec", "ports") or ()
        if port["protocol"] == "TCP"
    ]
    results = send_probes(runner.cluster.fork(), probes)
    # If another port works, the closed one may have nothing to do with the check.
    if not results or not all(result.has_failed for result in results):
        return None
    problem = find_problem(problems, results[0], subject)
    if problem.root_cause.reason != Reason.CLOSED_PORT:
        return None
    ports = problem.root.values.get("open_ports")
    cause = ""
    if isinstance(ports, list):
        # The port may be right and the selector wrong, so say which pods these are.
        labels = get(service, "spec", "selector") or {}
        selector = ",".join(f"{key}={value}" for key, value in labels.items())
        pods = f"The Service selects the pods with {selector}, which" if selector else "Its pods"
        cause = f"{pods} listen on {join_names(map(str, ports))}."
    command = f"kubectl get service {_format_name(subject)} -o yaml"
    return Finding(f"that {problem.brief}", command, cause=cause)


def _group_ready_endpoints(slices: Iterable[Obj]) -> dict[str, list[Obj]]:
    """Return the ready pods in some EndpointSlices, by the key of their Service."""
    groups: dict[str, list[Obj]] = {}
    for one in slices:
        service = f"{namespace_of(one)}/{labels_of(one).get('kubernetes.io/service-name')}"
        for row in one.get("endpoints") or ():
            if get(row, "conditions", "ready") and get(row, "targetRef", "kind") == "Pod":
                groups.setdefault(service, []).append(row)
    return groups


def _describe_problem(runner: Runner, problems: Problems, problem: Problem) -> Finding:
    """Tell of the last object in a chain of problems that the learner can look at."""
    moment, root = runner.cluster.moment(), problem.root
    visible = [one for one in problem.chain if find_subject(moment, one.subject)] or [problem]
    subject = visible[-1].subject
    name, target = f"{subject.kind.lower()} {subject.key.rpartition('/')[2]}", _format_name(subject)
    obj = find_subject(moment, subject)
    cause = join_sentences([_reveal_clue(problems, root, obj)]) if obj else ""
    if problem.root_cause.reason == Reason.CRASH_BACK_OFF and root.values.get("exit_code") == 1:
        logs = f"logs {target} -c {root.values['container']}"
        status, out, _ = runner.kubectl(logs)
        if out.strip() and not status:
            last_line = out.strip().splitlines()[-1]
            return Finding(f"{name} crash with “{last_line}”", f"kubectl {logs}", cause=cause)
    command, reason = f"kubectl describe {subject.kind.lower()} {target}", root.brief.rstrip(".")
    if reason.lower().startswith(f"{name} "):
        return Finding(f"that {reason}", command, cause=cause)
    return Finding(f"a problem with {name}: {reason}", command, cause=cause)


def _reveal_clue(problems: Problems, root: Problem, obj: Obj) -> str:
    """Return the clue to a root cause that Kubernetes' own messages leave out, if any."""
    cluster = problems.cluster
    if root.reason == Reason.NO_MATCHING_PODS:
        miss = find_selector_miss(problems, obj)
        is_label = miss and miss.link is Link.POD_LABEL and miss.grade is not Grade.WEAK
        return describe_candidate(miss) if miss and is_label else ""
    if obj["kind"] != "Pod":
        return ""
    if root.reason == Reason.UNSCHEDULABLE:
        return placement.describe_first_rejection(problems.stored, root, obj)
    refusal = clues.find_container_refusal(cluster, root, obj)
    if refusal and refusal["cause"] in REVEALED_CAUSES:
        return refusals.describe_refusal(refusal, obj)
    if "probe" in root.values and (container := clues.find_container(obj, root)):
        ports = clues.name_missed_ports(cluster, obj, container, str(root.values["probe"]))
        return f"it listens on {ports}" if ports and root.reason != Reason.PROBE_ERROR else ""
    return clues.describe_sidecar(cluster, root, obj)


def _format_name(subject: Subject) -> str:
    namespace, _, name = subject.key.rpartition("/")
    return name + format_namespace(namespace)


def _describe_values(runner: Runner, report: Report, objects: Sequence[Obj]) -> Finding:
    """List the fields or columns of some objects. Those with the same values are counted."""
    command, stored = f"get {report.target}", Problems(runner.cluster).stored
    if objects[0]["kind"] == "Pod" and set(report.fields) - {"STATUS"} == {"NODE"}:
        cause = join_sentences([placement.describe_idle_node(stored, objects)])
        return Finding(_describe_placement(objects), f"kubectl {command} -o wide", cause=cause)
    if report.fields[0].startswith("."):
        command += " -o yaml"
        rows = {name_of(obj): [_read_field(obj, path) for path in report.fields] for obj in objects}
    else:
        tables = {name_of(obj): _read_columns(runner, obj) for obj in objects}
        columns = next(iter(tables.values()))
        if any(head not in columns or columns[head].is_wide for head in report.fields):
            command += " -o wide"
        rows = {
            name: [
                f"{head} {row[head].text if head in row else '<none>'}" for head in report.fields
            ]
            for name, row in tables.items()
        }
    groups: dict[str, list[str]] = {}
    for name, cells in rows.items():
        groups.setdefault(", ".join(dict.fromkeys(cells)), []).append(name)
    kind, clauses = objects[0]["kind"], []
    plural = runner.cluster.moment().row_of(kind).plural
    for values, names in groups.items():
        who = f"{len(names)} {plural}" if names[1:] else f"{kind.lower()} {names[0]}"
        clauses.append(f"{who} with {values}")
    shows_readiness = kind == "Pod" and "READY" in report.fields
    clue = doubts.describe_working_revision(stored, objects) if shows_readiness else ""
    return Finding("; ".join(clauses), f"kubectl {command}", cause=join_sentences([clue]))


def _describe_placement(pods: Sequence[Obj]) -> str:
    places = Counter(
        (get(pod, "spec", "nodeName") or "no node", get(pod, "status", "phase")) for pod in pods
    )
    clauses = [
        f"{format_count(count, 'pod' if phase == 'Running' else f'{phase} pod')} on {node}"
        for (node, phase), count in sorted(places.items())
    ]
    return join_names(clauses, len(clauses))


class Cell(NamedTuple):
    """An object's value in a column of `kubectl get`, and whether that needs `-o wide`."""

    text: str
    is_wide: bool


def _read_columns(runner: Runner, obj: Obj) -> dict[str, Cell]:
    """Return the API server's row for an object, by the headings that kubectl prints."""
    kind = runner.cluster.moment().row_of(f"{obj['apiVersion']}/{obj['kind']}")
    url = build_url(kind, namespace_of(obj), name_of(obj))
    response = runner.cluster.request("GET", url, headers={"Accept": AS_TABLE})
    if not response.ok:
        return {}
    cells = zip(response.body["columnDefinitions"], response.body["rows"][0]["cells"], strict=False)
    # The time since a restart will have changed when the learner looks.
    return {
        column["name"].upper(): Cell(_AGE.sub("", jsonpath.as_text(value)), column["priority"] > 0)
        for column, value in cells
    }


def _read_field(obj: Obj, path: str) -> str:
    """Return a field's name and values, or the name of the first part of it that is missing."""
    name = _PATH_START.sub("", path, count=1)
    if values := [one for one in jsonpath.find_values(path, obj) if one not in (None, {}, "")]:
        return f"{name.replace('..', ' ')} {_format_value(values)}"
    parent = path.rpartition(".")[0].rstrip(".")
    if "." in name and "\\" not in name and not jsonpath.find_values(parent, obj):
        return _read_field(obj, parent)
    return f"no {name.replace('..', ' ')}"


def _format_value(value: object) -> str:
    if isinstance(value, dict):
        return "(" + ", ".join(f"{key}={_format_value(one)}" for key, one in value.items()) + ")"
    if isinstance(value, (list, tuple)):
        return " ".join(map(_format_value, value))
    return jsonpath.as_text(value)


def explain_quorum(cluster: Cluster) -> str:
    """Say how many members of etcd are running, if they are too few."""
    if "etcd-1" not in cluster.world.components:
        return ""
    outages = Outages(cluster, len(cluster.trace))
    if not outages.lacks_majority():
        return ""
    running, size = len(set(outages.voters) - outages.stopped), len(outages.voters)
    learners = [name for name in outages.members if name not in {*outages.voters, *outages.stopped}]
    if learners:
        return f"That left {running} of {size} voters, because {learners[0]} is only a learner."
    return f"That left {running} of {size} members running, which is not a majority."


def describe_refusal(error: CommandFailedError) -> Finding:
    """Quote the first error of `kubectl apply`, which can be the cause of the others."""
    lines = [line for line in error.done.err.splitlines() if not line.startswith("Warning:")]
    first, *rest = lines or [""]
    if first.rstrip().endswith(":") and rest:
        # The reason follows either at once, or after a dump of the request.
        reasons = (line for line in rest if line.startswith(("for: ", "from server for: ")))
        first = next(reasons, f"{first} {rest[0].removeprefix('* ')}")
    if first == "error: no objects passed to apply":
        return Finding("that your files are still empty", error.done.step.shown)
    reason = truncate_value(_PREAMBLE.sub("", first), 170)
    return Finding(f"kubectl refuse a file: “{reason}”", error.done.step.shown)


def describe_failed_requests(cluster: Cluster, count: str, failure: FailureKind) -> Finding:
    """Say why requests failed, with the name of a pod that the load knows only by its address."""
    reason, key = _CALLERS.sub("", failure.reason).rstrip("."), failure.pod
    if service := _find_empty_service(cluster, failure):
        # It may have recovered by the time that the learner looks.
        reason = f"Service {service.rpartition('/')[2]} had no endpoints"
    addresses = _ADDRESS.findall(reason)
    for pod in _list_at(cluster, "Pod", failure.time - STALE_SECONDS):
        address = get(pod, "status", "podIP")
        if address in addresses and not get(pod, "spec", "hostNetwork"):
            reason = reason.replace(f"{address},", f"{address} ({name_of(pod)}),")
            key = get_subject(pod).key
    earlier = _group_ready_endpoints(
        _list_at(cluster, "EndpointSlice", failure.time - STALE_SECONDS)
    )
    if not key and service in earlier:
        lost = get(earlier[service][0], "targetRef", "name")
        reason, key = f"{reason} after losing pod {lost}", f"{service.partition('/')[0]}/{lost}"
    command = "kubectl get endpoints -A"
    if key:
        command = f"kubectl events --for pod/{_format_name(Subject('Pod', key))}"
    return Finding(f"{count}: {reason}", command, effect=count)


def _list_at(cluster: Cluster, kind: str, seconds: float) -> list[Obj]:
    ns = cluster.world.epoch + seconds * SECOND
    event = bisect_left(cluster.trace, ns, key=lambda one: one.ns)
    return list(cluster.at(event=event).list(kind))


def _find_empty_service(cluster: Cluster, failure: FailureKind) -> str:
    """Return the key of the Service that has refused a request for lack of endpoints."""
    exchange = failure.exchange
    is_refused = exchange.hops and exchange.hops[-1].is_endpoint_check
    for service in _list_at(cluster, "Service", failure.time) if is_refused else ():
        if get(service, "spec", "clusterIP") == exchange.address and failure.error != "timeout":
            return get_subject(service).key
    return ""
