"""Turn a likely miss into the commands that make its two ends agree.

No command discards or moves data, or spells out a value of a Secret. An object that has the wrong
name is copied and stays, and a bound claim or volume is never recreated. An object that a
controller has made is left to that controller.
"""

from __future__ import annotations

import json
import shlex
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from kubelab.api.helpers.links.record import End, FieldPath, Grade, Link, Miss, Patch, set_field
from kubelab.api.helpers.links.table import CLAIM, TEMPLATES, VOLUME, list_references
from kubelab.api.helpers.status_conditions import is_ready
from kubelab.api.objects import Obj, get, name_of, namespace_of, owners_of, walk_leaves
from kubelab.explain.health.inference import Stored, get_subject
from kubelab.explain.health.links.wording import NOUNS, format_value, name_holder
from kubelab.explain.health.problems import Problems
from kubelab.explain.past import find_object
from kubelab.explain.readers.edits import Edit, list_edits
from kubelab.explain.records.origins import find_last_write
from kubelab.sim.kernel import SECOND
from kubelab.sim.records.reasons import Subject

# The API server refuses a change to any path that has one of these steps.
IMMUTABLE: dict[str, tuple[str, ...]] = {
    "Pod": ("spec",),
    "Job": ("template",),
    "StatefulSet": ("serviceName", "volumeClaimTemplates"),
    CLAIM: ("spec",),
    VOLUME: ("nodeAffinity",),
    "RoleBinding": ("roleRef",),
    "ClusterRoleBinding": ("roleRef",),
}
# The fields that the cluster has filled in for one object, and that a new one must not repeat.
ASSIGNED: dict[str, tuple[str, ...]] = {
    "Service": ("clusterIP", "clusterIPs", "nodePort", "healthCheckNodePort"),
    "Job": ("selector", "controller-uid", "batch.kubernetes.io/controller-uid"),
    "PriorityClass": ("globalDefault",),
}
# The writes of one apply follow each other at least this closely.
SAME_COMMAND_NS = SECOND // 10
DEFAULT_MARK = "is-default-class"
# The labels and annotations by which a tool knows the objects that it may update or delete.
MANAGER_MARKS = (
    *("app.kubernetes.io/managed-by", "meta.helm.sh/", "helm.sh/", "argocd.argoproj.io/"),
    *("kustomize.toolkit.fluxcd.io/", "helm.toolkit.fluxcd.io/", "applyset.kubernetes.io/"),
    "kubectl.kubernetes.io/last-applied-configuration",
)


class Mend(NamedTuple):
    """A remedy for a broken link.

    Attributes:
        label: A few words for a button.
        text: A sentence that says what changes, and whether anything is recreated.
        commands: The lines to type. There are none if the request itself has to change.
        target: The object that they change or copy.
        patch: The JSON patch that they apply to it.
        is_fix: Whether a fork has shown that it removes the finding, and brings no other.
    """

    label: str
    text: str
    commands: tuple[str, ...] = ()
    target: Subject | None = None
    patch: Patch = ()
    is_fix: bool = False

    @property
    def is_scaling(self) -> bool:
        """Whether it changes how many pods its target should have."""
        return any(step["path"] == "/spec/replicas" for step in self.patch)

    @property
    def clause(self) -> str:
        """The text as a part of another sentence."""
        return self.text[0].lower() + self.text[1:].removesuffix(".")


def describe_mends(mends: Sequence[Mend]) -> str:
    """Return one sentence for some alternatives. It is a question unless they are fixes."""
    clauses = ", or ".join(one.clause for one in mends)
    if all(one.is_fix for one in mends):
        return f"{clauses[0].upper()}{clauses[1:]}." if clauses else ""
    return f"Did you mean to {clauses}?"


def list_mends(problems: Problems, miss: Miss | None) -> list[Mend]:
    """Return an untried remedy for each end of a likely miss, the newer value's first."""
    if miss is None or miss.grade is not Grade.LIKELY:
        return []
    pairs = [(miss.wanted, miss.found), (miss.found, miss.wanted)]
    edits = list_edits(problems.cluster, until=problems.event)
    pairs.sort(key=lambda pair: _find_origin(problems, edits, pair[0]), reverse=True)
    mends = [
        mend._replace(target=get_subject(end.obj), patch=end.patch)
        for end, other in pairs
        if end.obj and end.patch and (mend := _build_mend(problems.stored, miss, end, other))
    ]
    if not mends and miss.wanted.obj is None and miss.link in (Link.NAME, Link.WORKLOAD):
        return [Mend("", f"Use the name {miss.found.value}.")]
    return mends


def are_simultaneous(problems: Problems, miss: Miss) -> bool:
    """Check whether one command has brought both values, so that neither is the newer one."""
    edits, trace = list_edits(problems.cluster, until=problems.event), problems.cluster.trace
    first, second = sorted(
        max(_find_origin(problems, edits, one)) for one in (miss.wanted, miss.found)
    )
    if not (miss.wanted.obj and miss.found.obj) or first <= trace.begins:
        # A reopened or imported cluster has no record of either.
        return bool(miss.wanted.obj and miss.found.obj) and second <= trace.begins
    return trace[second - 1].ns - trace[first - 1].ns <= SAME_COMMAND_NS


def _find_origin(problems: Problems, edits: Sequence[Edit], end: End) -> tuple[int, int]:
    """Return the event that gave an end its value. Failing that, return the last write to it."""
    if end.obj is None:
        return 0, 0
    subject = get_subject(end.obj)
    for edit in (one for one in reversed(edits) if one.subject == subject):
        if edit.path == end.path[: len(edit.path)] or edit.path[: len(end.path)] == end.path:
            return edit.event, 0
    return 0, find_last_write(problems.cluster, subject, problems.event)


def list_patch_commands(stored: Stored, obj: Obj, path: FieldPath, patch: Patch) -> tuple[str, ...]:
    """Return the commands that patch a field, and that make the change reach the object's pods."""
    command = f"kubectl patch {_format_target(obj)} {_format_patch(patch)}"
    return command, *_iter_stuck_pods(stored, obj, path)


def _build_mend(stored: Stored, miss: Miss, end: End, other: End) -> Mend | None:
    obj, who, value = end.obj or Obj(), name_holder(end), format_value(other.value)
    kind = obj["kind"]
    if owners_of(obj):
        return None
    if end.path == ("metadata", "namespace"):
        text = f"Copy {who} to namespace {value}."
        return Mend(f"Copy it to {value}", text, (_build_copy(obj, end.patch),))
    if end.path == ("metadata", "name"):
        text = f"Copy {who} to the name {value}."
        return Mend(f"Copy it as {value}", text, (_build_copy(obj, end.patch),))
    label, text = _describe_change(miss, end, other)
    is_immutable = any(step in IMMUTABLE.get(kind, ()) for step in end.path)
    if not is_immutable:
        command, *stuck = list_patch_commands(stored, obj, end.path, end.patch)
        if stuck and kind == "CronJob":
            text += f", and delete its stuck {'Jobs' if stuck[1:] else 'Job'}"
        return Mend(label, f"{text}.", (command, *stuck))
    if _holds_data(obj):
        return None
    commands = [_build_pipeline(obj, end.patch, "replace --force")]
    if "volumeClaimTemplates" in end.path:
        commands = list(_iter_template_change(stored, obj, commands[0]))
    text += f", which recreates the {NOUNS.get(kind, 'pod' if kind == 'Pod' else kind)}."
    return Mend(f"Recreate it with {value}", text, tuple(commands))


def _describe_change(miss: Miss, end: End, other: End) -> tuple[str, str]:
    who, step = name_holder(end), end.patch[0]
    old, new = format_value(end.value), format_value(step.get("value", other.value))
    if miss.link is Link.POLICY_PORT and other.phrase:
        return f"Allow {other.phrase} too", f"Allow {other.phrase} too in {who}"
    if end is miss.found and end.key_of is not None:
        noun = "key" if miss.link is Link.KEY else "label"
        return f"Add the {noun} {other.value}", f"Add the {noun} {other.value} to {who}"
    if miss.link is Link.RULE and isinstance(end.value, list):
        added = format_value(other.value)
        return f"Add {added}", f"Add {added} to the {end.path[-1]} of {who}"
    if miss.link is Link.ROUTE:
        # The request is newer than any object, so the slip may well be in what was typed.
        return f"Change it to {new}", f"Request {old} instead, or change it to {new} in {who}"
    if isinstance(step.get("value"), dict):
        new = format_value(other.value)
    if end.value is None:
        return f"Set it to {new}", f"Set {end.path[-1]} to {new} in {who}"
    place = "on" if get(end.obj, "kind") == "Node" else "in"
    return f"Change it to {new}", f"Change {old} to {new} {place} {who}"


def _holds_data(obj: Obj) -> bool:
    """Check whether deleting an object could delete files, or cut them off from their claim."""
    if obj["kind"] == "StatefulSet":
        policy = get(obj, "spec", "persistentVolumeClaimRetentionPolicy", "whenDeleted")
        return bool(policy == "Delete")
    if obj["kind"] == "Pod":
        # Once a container has run, it may have written to an emptyDir.
        fields = ("initContainerStatuses", "containerStatuses")
        statuses = [one for field in fields for one in get(obj, "status", field, default=())]
        volumes = get(obj, "spec", "volumes", default=())
        has_disk = any("emptyDir" in one or "ephemeral" in one for one in volumes)
        return has_disk and any(one.get("containerID") for one in statuses)
    return obj["kind"] in (CLAIM, VOLUME) and get(obj, "status", "phase") in ("Bound", "Released")


def _iter_stuck_pods(stored: Stored, obj: Obj, path: FieldPath) -> Iterator[str]:
    """Delete the pods that a changed template does not reach, because they never became Ready."""
    has_rollout = obj["kind"] in ("Deployment", "DaemonSet")
    if obj["kind"] not in TEMPLATES or "template" not in path or has_rollout:
        return
    if obj["kind"] == "CronJob":
        # A Job keeps the old template, and would only create the same pod again.
        for job in stored.list_owned(obj):
            phases = {get(pod, "status", "phase") for pod in stored.list_pods(job)}
            if phases == {"Pending"}:
                yield f"kubectl delete {_format_target(job)}"
        return
    for pod in stored.list_pods(obj):
        if not is_ready(pod):
            yield f"kubectl delete {_format_target(pod)}"


def _iter_template_change(stored: Stored, owner: Obj, replace: str) -> Iterator[str]:
    """Recreate a StatefulSet, and then those of its claims that have never had a volume."""
    yield replace
    for pod in stored.list_pods(owner):
        keys = [one.key for one in list_references(pod) if one.kind == CLAIM]
        claims = filter(None, (find_object(stored.moment, CLAIM, key) for key in keys))
        own = [one for one in claims if name_of(one).endswith(f"-{name_of(pod)}")]
        if pending := [one for one in own if not get(one, "spec", "volumeName")]:
            yield from (f"kubectl delete {_format_target(one)}" for one in pending)
            yield f"kubectl delete {_format_target(pod)} --ignore-not-found"


def _build_copy(obj: Obj, patch: Patch) -> str:
    """Return the command that creates a changed copy, which no tool or controller manages."""
    marks: list[FieldPath] = [
        ("metadata", field, key)
        for field in ("labels", "annotations")
        for key in get(obj, "metadata", field, default=())
        if key.startswith(MANAGER_MARKS)
    ]
    marks += [("metadata", "finalizers")] if get(obj, "metadata", "finalizers") else []
    removals = (op for path in marks for op in set_field(obj, path, None))
    return _build_pipeline(obj, (*patch, *removals), "create")


def _build_pipeline(obj: Obj, patch: Patch, verb: str) -> str:
    """Return the command that pipes a changed copy of an object to a kubectl verb."""
    assigned = dict.fromkeys(_iter_assigned_paths(obj))
    removals = tuple(op for path in assigned for op in set_field(obj, path, None))
    return (
        f"kubectl get {_format_target(obj)} -o yaml | kubectl patch --local -f - "
        f"{_format_patch((*patch, *removals))} -o yaml | kubectl {verb} -f -"
    )


def _iter_assigned_paths(obj: Obj) -> Iterator[tuple[str | int, ...]]:
    fields = ASSIGNED.get(obj["kind"], ())
    for path, value in walk_leaves(obj):
        depth = next((at for at, step in enumerate(path) if step in fields), None)
        # A headless Service has the ClusterIP None, and stays headless.
        if depth is not None and value != "None" and path[0] != "status":
            if "managedFields" not in path:
                yield path[: depth + 1]
        elif path[:2] == ("metadata", "annotations") and str(path[-1]).endswith(DEFAULT_MARK):
            yield path


def _format_target(obj: Obj) -> str:
    namespace = namespace_of(obj)
    words = [obj["kind"].lower(), name_of(obj)] + ["-n", namespace] * bool(namespace)
    return shlex.join(words)


def _format_patch(patch: Patch) -> str:
    return f"--type=json -p {shlex.quote(json.dumps(patch, separators=(',', ':')))}"
