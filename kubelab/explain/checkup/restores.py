"""List the ways back to what an app had before: a value that the user has changed, or a volume.

Nothing here restores a Secret's value or any access, because the user may have removed those on
purpose.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from kubelab.api.helpers.links.record import FieldPath, Grade, Patch, format_pointer, set_field
from kubelab.api.helpers.links.table import CLAIM, TEMPLATES, VOLUME, list_references
from kubelab.api.helpers.volumes import get_storage_phase
from kubelab.api.objects import (
    Obj,
    freeze,
    get,
    name_of,
    namespace_of,
    owners_of,
    uid_of,
    walk_leaves,
)
from kubelab.api.patching.patch import apply_json_patch
from kubelab.explain.checkup.record import Concern, Harm
from kubelab.explain.health.inference import Stored, get_subject
from kubelab.explain.health.links.mends import Mend, list_patch_commands
from kubelab.explain.health.problems import Problems
from kubelab.explain.readers.edited_fields import read_field
from kubelab.explain.readers.edits import Edit, list_edits
from kubelab.explain.records.holds import find_subject, name_subject
from kubelab.explain.wording.edits import format_value, name_field, name_place
from kubelab.sim.records.reason_names import Reason
from kubelab.sim.records.reasons import Subject

# Only these kinds are restored. Roles, policies, Secrets and nodes say who may do or use what.
KINDS = (*TEMPLATES, "Service", "ConfigMap", "Ingress", "HTTPRoute")
# The fields that give a pod credentials or privileges, or that open an app to others.
ACCESS_FIELDS = frozenset(
    (
        *("serviceAccountName", "automountServiceAccountToken", "serviceAccountToken"),
        *("secret", "secretRef", "secretKeyRef", "secretName", "imagePullSecrets"),
        *("securityContext", "hostNetwork", "hostPID", "hostIPC", "hostPath"),
        *("readOnly", "defaultMode", "hostPort", "hostUsers", "runtimeClassName"),
        # These say from where a Service or a route can be reached, and whether that needs TLS.
        *("nodePort", "externalIPs", "loadBalancerSourceRanges", "tls"),
    )
)
ROUTES = ("Ingress", "HTTPRoute")
# A route's other fields say what is published, and to whom. Annotations can ask for a login.
BACKEND_FIELDS = frozenset(("backend", "defaultBackend", "backendRefs"))
ROUTE_TARGETS = ("rewrite-target", "backend-protocol")
# A write with more fields than this is restored only as a whole.
MAX_SINGLE_FIELDS = 3


def has_past(problems: Problems) -> bool:
    """Check quickly whether a cluster has any edit or volume that could be restored."""
    phases = map(get_storage_phase, problems.stored.list_kind(VOLUME))
    return "Released" in phases or any(one.path for one in list_edits(problems.cluster))


def iter_restores(problems: Problems, concern: Concern) -> Iterator[Mend]:
    """Yield the changes that would undo what has happened to the objects of a finding."""
    if _may_be_meant(concern):
        return
    stored = problems.stored
    objects = filter(None, (find_subject(stored.moment, one) for one in sorted(concern.about)))
    references = [one for obj in objects for one in list_references(obj)]
    subjects = {*concern.about, *(Subject(one.kind, one.key) for one in references)}
    yield from _iter_earlier_values(problems, concern, subjects)
    for subject in sorted(one for one in subjects if one.kind == CLAIM):
        if claim := find_subject(stored.moment, subject):
            yield from _iter_earlier_volumes(stored, claim)


def find_edit_restore(stored: Stored, concern: Concern, edit: Edit) -> Mend | None:
    """Return the untried way back from the one edit that a finding follows from, if it has one."""
    obj = _find_edited(stored, edit)
    if obj is None or _may_be_meant(concern) or not _can_restore(stored, concern, obj, edit):
        return None
    return _build_restore(stored, obj, [edit], _describe_restore(edit))


def _may_be_meant(concern: Concern) -> bool:
    """Check for a refusal, a fault or a setting, none of which an app's edit should undo."""
    root = concern.problem.root if concern.problem else None
    if concern.harm in (Harm.DENIED, Harm.FAULT):
        return True
    return root is not None and bool(root.reason == Reason.DENIED or root.is_fault or root.setting)


def _find_edited(stored: Stored, edit: Edit) -> Obj | None:
    """Return the object whose field an edit has changed, if it is still the user's to change."""
    if not edit.path or edit.subject.kind not in KINDS:
        return None
    obj = find_subject(stored.moment, edit.subject)
    is_same = obj is not None and uid_of(obj) == uid_of(edit.after or Obj())
    return obj if obj and is_same and not owners_of(obj) else None


def _can_restore(stored: Stored, concern: Concern, obj: Obj, edit: Edit) -> bool:
    if read_field(obj, edit.steps) != edit.new or _has_better_remedy(concern, edit):
        return False
    return _is_harmless(edit) and not _changes_policies(stored, edit)


def _iter_earlier_values(
    problems: Problems, concern: Concern, subjects: set[Subject]
) -> Iterator[Mend]:
    """Restore the latest write to any of some objects, first field by field and then as a whole."""
    edits = list_edits(problems.cluster)
    edits = [one for one in edits if one.subject in subjects and one.subject.kind in KINDS]
    edits = [one for one in edits if not one.is_restart]
    edits = [one for one in edits if one.path and one.event == edits[-1].event]
    obj = _find_edited(problems.stored, edits[0]) if edits else None
    if obj is None:
        return
    allowed = [one for one in edits if _can_restore(problems.stored, concern, obj, one)]
    for edit in allowed if len(allowed) <= MAX_SINGLE_FIELDS else ():
        yield _build_restore(problems.stored, obj, [edit], _describe_restore(edit))
    # The position of an item depends on the others that have come or gone.
    has_items = any(isinstance(one.path[-1], int) for one in edits)
    if allowed == edits and edits[1:] and not has_items:
        text = f"Undo your last change to {name_subject(edits[0].subject)}."
        yield _build_restore(problems.stored, obj, edits, text)


def _is_harmless(edit: Edit) -> bool:
    """Check that an old value can be shown, and that it gives back no access."""
    is_block = isinstance(edit.old, (dict, list))
    inner = [step for path, _ in walk_leaves(edit.old) for step in path] if is_block else []
    if edit.is_secret or not ACCESS_FIELDS.isdisjoint((*edit.path, *inner)):
        return False
    if edit.subject.kind in ROUTES:
        is_target = str(edit.path[-1]).endswith(ROUTE_TARGETS)
        return is_target or (edit.new is not None and not BACKEND_FIELDS.isdisjoint(edit.path))
    return edit.path != ("spec", "type") or edit.old not in ("NodePort", "LoadBalancer")


def _changes_policies(stored: Stored, edit: Edit) -> bool:
    """Check for a label of pods that a NetworkPolicy selects by, in its old or its new value."""
    if edit.subject.kind not in TEMPLATES or "labels" not in edit.path:
        return False
    blocks = (one for one in (edit.old, edit.new) if isinstance(one, dict))
    keys = {edit.path[-1], *(key for one in blocks for key in one)}
    return any(
        "podSelector" in path and (leaf if path[-1] == "key" else path[-1]) in keys
        for policy in stored.list_kind("NetworkPolicy")
        for path, leaf in walk_leaves(policy.get("spec"))
    )


def _has_better_remedy(concern: Concern, edit: Edit) -> bool:
    """Check for a new value that the user would rather correct than give up."""
    miss, root = concern.miss, concern.problem.root if concern.problem else None
    is_slip = miss is not None and miss.grade is Grade.LIKELY
    if edit.old is None:
        # The scheduler and admission have their own remedies, which keep a new request or rule.
        return is_slip or (
            root is not None and root.reason in (Reason.UNSCHEDULABLE, Reason.REFUSED)
        )
    ends = (miss.wanted, miss.found) if miss and is_slip else ()
    return any(
        end.obj and (get_subject(end.obj), end.path) == (edit.subject, edit.path) for end in ends
    )


def _describe_restore(edit: Edit) -> str:
    field, place, old = name_field(edit), name_place(edit), format_value(edit.old)
    if edit.old is None:
        return f"Remove {field} from {place} again."
    if edit.new is None:
        return f"Put {field} back in {place}."
    return f"Change {field} of {place} back{f' to {old}' if old else ''}."


def _build_restore(stored: Stored, obj: Obj, edits: Sequence[Edit], text: str) -> Mend:
    patch: Patch = ()
    for edit in edits:
        # An earlier step may have created this field's parent.
        patch += _build_patch(apply_json_patch(obj, freeze(list(patch))), edit)
    path: FieldPath = next((one.path for one in edits if "template" in one.path), edits[0].path)
    commands = list_patch_commands(stored, obj, path, patch)
    return Mend("Change it back", text, commands, get_subject(obj), patch)


def _build_patch(obj: Obj, edit: Edit) -> Patch:
    *parents, last = edit.path
    if edit.new is not None or not isinstance(last, int):
        return set_field(obj, edit.path, edit.old)
    if not (items := get(obj, *parents)):
        return set_field(obj, tuple(parents), [edit.old])
    place = format_pointer((*parents, min(last, len(items))))
    return ({"op": "add", "path": place, "value": edit.old},)


def _iter_earlier_volumes(stored: Stored, claim: Obj) -> Iterator[Mend]:
    """Give a claim the Released volume of its predecessor, which had the same name."""
    if get(claim, "spec", "volumeName"):
        return
    key, own = (namespace_of(claim), name_of(claim)), []
    for volume in stored.list_kind(VOLUME):
        reference = get(volume, "spec", "claimRef", default=Obj())
        is_own = (reference.get("namespace"), reference.get("name")) == key
        if is_own and get_storage_phase(volume) == "Released":
            own.append(volume)
    # If the claim has had several volumes, only the user knows which data they want.
    if len(own) == 1:
        volume, path = own[0], ("spec", "claimRef")
        patch = set_field(volume, path, {"namespace": key[0], "name": key[1]})
        text = f"Give the Released volume {name_of(volume)}, with its data, back to claim {key[1]}."
        commands = list_patch_commands(stored, volume, path, patch)
        yield Mend("Give it back", text, commands, get_subject(volume), patch)
