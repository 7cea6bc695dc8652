"""Removes sensitive and bulky data from objects as soon as they arrive from a server or a file.

An object is walked along its schema, and only the text that `harmless.py` lists is kept. Any other
text, including that in unknown fields and custom resources, is replaced by a numbered mark.

Equal values get equal marks throughout a namespace, because controllers compare templates to tell
the revisions of a workload apart, and new pods find their siblings by their command. The number
only counts distinct values, so it says nothing about the value. Variables are counted separately
for each name and workload, and pods lose their values altogether. So do Secrets.

Of `managedFields`, which is often half of an object, only the last writer is kept.
"""

from __future__ import annotations

import hashlib
import itertools
import json
import re
from collections.abc import Callable, Iterator
from functools import cache, partial
from typing import Any, NamedTuple

from kubelab.api.helpers.marks import format_mark, may_be_equal
from kubelab.api.helpers.revisions import get_revision
from kubelab.api.objects import Obj, controller_of, freeze, get, thaw
from kubelab.api.schema import openapi
from kubelab.control_plane.controllers.serviceaccount.serviceaccounts_controller import (
    ROOT_CA_DESCRIPTION,
)
from kubelab.tools.imported import controller_messages, harmless, kubelet_messages

# Annotations that hold a full copy of the applied object.
APPLIED_ANNOTATIONS = (
    "kubectl.kubernetes.io/last-applied-configuration",
    "kapp.k14s.io/original",
    "objectset.rio.cattle.io/applied",
)
# Version 1 of HorizontalPodAutoscaler keeps its conditions here, as JSON.
AUTOSCALER_CONDITIONS = "autoscaling.alpha.kubernetes.io/conditions"
# Kinds that hold one revision of their owner's template.
REVISIONS = ("ReplicaSet", "ControllerRevision")
META = "io.k8s.apimachinery.pkg.apis.meta.v1"
# The definitions of scalars that are never free text.
SCALARS = ("Time", "MicroTime", "Quantity", "IntOrString", "FieldsV1")
# The controller that writes this description would write it again if it changed.
UNMARKED_TEXTS = ("", ROOT_CA_DESCRIPTION)
URL_SECRETS = re.compile(r"(?<=://)[^/?#]+(?=@)|(?<=[?#]).+", re.DOTALL)


class RedactionMarks:
    """Assigns the marks for one cluster. Use one instance for everything read from it."""

    def __init__(self) -> None:
        # Values are remembered only as hashes, which are never saved or shown.
        self._scopes: dict[tuple[str, ...], tuple[dict[bytes, int], Iterator[int]]] = {}

    def get_mark(self, scope: tuple[str, ...], text: str) -> str:
        """Return the mark for a text. Within a scope, equal texts get equal marks."""
        if text in UNMARKED_TEXTS:
            return text
        digest = hashlib.sha256(text.encode("utf-8", "surrogatepass")).digest()
        # The watch threads share this object. `setdefault` and `next` are atomic.
        numbers, counter = self._scopes.setdefault(scope, ({}, itertools.count(1)))
        return format_mark(numbers.get(digest) or numbers.setdefault(digest, next(counter)))

    def on_examined(self, *values: object) -> None:
        """Receive the values whose content has decided what is kept, for `patterns.py`."""


class Origin(NamedTuple):
    """The object that a value belongs to, and the marks of its cluster and namespace."""

    item: dict[str, Any]
    marks: RedactionMarks
    scope: tuple[str, ...]


# Returns the redacted copy of a value.
Rule = Callable[[Any, Origin], Any]
# The rule for each field of an object. None keeps a field as it is.
Rules = dict[str, Rule | None]


def redact(item: dict[str, Any], marks: RedactionMarks) -> dict[str, Any]:
    """Return a redacted copy of an object, which shares the parts that are kept."""
    name = openapi.get_definition_name(str(item.get("apiVersion")), str(item.get("kind")))
    rules = _get_rules(name) if name else _get_custom_rules()
    origin = Origin(item, marks, get_scope(item))
    redacted: dict[str, Any] = _redact_definition(name or "", rules)(item, origin)
    return redacted


def get_scope(item: dict[str, Any]) -> tuple[str, ...]:
    """Return the scope of an object's marks."""
    return (str(get(item, "metadata", "namespace")),)


# Rules for any value.


def _hide(value: Any, origin: Origin) -> Any:
    """Replace all text in a value of which nothing is known."""
    if isinstance(value, str):
        return origin.marks.get_mark(origin.scope, value)
    if isinstance(value, list):
        return [_hide(one, origin) for one in value]
    return _redact_fields(_get_unknown_rules(), value, origin) if isinstance(value, dict) else value


def _keep_scalar(value: Any, origin: Origin) -> Any:
    """Keep a field that is harmless by its name, unless an unknown API has put more into it."""
    return _hide(value, origin) if isinstance(value, (dict, list)) else value


def _redact_fields(rules: Rules, value: Any, origin: Origin) -> Any:
    """Apply the rules for its fields to an object, or to each object in a list."""
    if isinstance(value, dict):
        return {
            field: part if (rule := rules.get(field, _hide)) is None else rule(part, origin)
            for field, part in value.items()
        }
    if isinstance(value, list):
        return [_redact_fields(rules, one, origin) for one in value]
    return _hide(value, origin)


def _redact_map(rule: Rule, value: Any, origin: Origin) -> Any:
    if not isinstance(value, dict):
        return _hide(value, origin)
    return {key: rule(part, origin) for key, part in value.items()}


def _redact_specially(
    finish: Callable[[dict[str, Any], Origin], None], rules: Rules, value: Any, origin: Origin
) -> Any:
    """Apply the rules to an object or to those in a list, and let `finish` edit each copy."""
    if isinstance(value, list):
        return [_redact_specially(finish, rules, one, origin) for one in value]
    copy = _redact_fields(rules, value, origin)
    if isinstance(copy, dict):
        finish(copy, origin)
    return copy


# Rules for particular definitions.


def _finish_metadata(metadata: dict[str, Any], origin: Origin) -> None:
    if metadata.get("managedFields"):
        metadata["managedFields"] = get_last_writers(metadata["managedFields"])
    if annotations := metadata.get("annotations"):
        metadata["annotations"] = {
            key: _redact_annotation(key, value, origin)
            for key, value in annotations.items()
            if key not in APPLIED_ANNOTATIONS
        }
        if text := annotations.get(AUTOSCALER_CONDITIONS):
            metadata["annotations"][AUTOSCALER_CONDITIONS] = _redact_conditions_text(text, origin)
        if not metadata["annotations"]:
            del metadata["annotations"]


def _redact_annotation(key: str, value: Any, origin: Origin) -> Any:
    if key in harmless.URL_ANNOTATIONS and isinstance(value, str):
        return _redact_url(value, origin)
    return value if harmless.is_harmless_annotation(key) else _hide(value, origin)


def _redact_url(url: str, origin: Origin) -> str:
    """Mark the parts of a URL or a path that can hold a secret: credentials, query and fragment."""
    origin.marks.on_examined(url)
    return URL_SECRETS.sub(lambda match: _hide(match[0], origin), url)


def _redact_conditions_text(text: str, origin: Origin) -> str:
    origin.marks.on_examined(text)
    try:
        conditions = json.loads(text)
    except (ValueError, RecursionError):
        return origin.marks.get_mark(origin.scope, text)
    name = "io.k8s.api.autoscaling.v2.HorizontalPodAutoscalerCondition"
    redacted = _redact_definition(name, _get_rules(name))(conditions, origin)
    return text if redacted == conditions else json.dumps(redacted, separators=(",", ":"))


def _finish_variable(variable: dict[str, Any], origin: Origin) -> None:
    item = origin.item
    if item["kind"] == "Pod" or not variable.get("value"):
        variable.pop("value", None)
        return
    owner = controller_of(item) if item["kind"] in REVISIONS else None
    workload = owner["name"] if owner else get(item, "metadata", "name")
    scope = (*origin.scope, str(workload), str(variable.get("name")))
    variable["value"] = origin.marks.get_mark(scope, str(variable["value"]))


def _finish_secret(secret: dict[str, Any], _: Origin) -> None:
    keys = [*(secret.pop("data", None) or ()), *(secret.pop("stringData", None) or ())]
    if keys:
        secret["data"] = dict.fromkeys(keys, "")


def _finish_request(action: dict[str, Any], origin: Origin) -> None:
    if path := action.get("path"):
        action["path"] = _redact_url(path, origin)


def _finish_waiting(state: dict[str, Any], origin: Origin) -> None:
    _clean_message(state, "message", origin)


def _finish_terminated(state: dict[str, Any], origin: Origin) -> None:
    if state.get("reason") in (*kubelet_messages.START_FAILURES, "ContainerStatusUnknown"):
        _clean_message(state, "message", origin)
    elif state.get("message"):
        # The container has written this, or it is the end of its log.
        origin.marks.on_examined(state["message"], state.get("reason"))
        state["message"] = kubelet_messages.HIDDEN


def _finish_event(event: dict[str, Any], origin: Origin) -> None:
    source = event.get("source") or event.get("deprecatedSource")
    reporter = event.get("reportingComponent") or event.get("reportingController")
    reporter = get(source, "component") or reporter
    origin.marks.on_examined(reporter, event.get("reason"))
    # Of the Events without a reporter, only those about a container can be the kubelet's.
    subject = event.get("involvedObject") or event.get("regarding")
    if "kubelet" in str(reporter) or (not reporter and get(subject, "fieldPath")):
        _clean_message(event, "message", origin)
        _clean_message(event, "note", origin)
    else:
        about = get(subject, "apiVersion"), get(subject, "kind")
        origin.marks.on_examined(*about)
        is_own = controller_messages.is_kubernetes_event(reporter, event.get("reason"), *about)
        if not is_own:
            _hide_sentences(event, ("reason", "action"), origin)
        _redact_message(event, "message", origin, is_own=is_own)
        _redact_message(event, "note", origin, is_own=is_own)


def _finish_condition(own_types: tuple[str, ...], row: dict[str, Any], origin: Origin) -> None:
    origin.marks.on_examined(row.get("type"))
    is_own = row.get("type") in own_types
    _redact_message(row, "message", origin, is_own=is_own)
    if not is_own:
        _hide_sentences(row, ("reason",), origin)


def _hide_sentences(holder: dict[str, Any], fields: tuple[str, ...], origin: Origin) -> None:
    """Hide each field that should be a keyword, and holds a message instead."""
    for field in fields:
        origin.marks.on_examined(text := holder.get(field))
        if isinstance(text, str) and controller_messages.NOT_IN_KEYWORD.search(text):
            holder[field] = kubelet_messages.HIDDEN


def _finish_status(status: dict[str, Any], origin: Origin) -> None:
    _redact_message(status, "message", origin, is_own=True)


def _redact_message(holder: dict[str, Any], field: str, origin: Origin, *, is_own: bool) -> None:
    """Clean a message that Kubernetes has worded, and hide any other."""
    if message := holder.get(field):
        origin.marks.on_examined(message)
        is_kept = is_own and isinstance(message, str)
        holder[field] = (
            controller_messages.clean_message(message) if is_kept else kubelet_messages.HIDDEN
        )


def _clean_message(holder: dict[str, Any], field: str, origin: Origin) -> None:
    if message := holder.get(field):
        origin.marks.on_examined(message, holder.get("reason"))
        holder[field] = kubelet_messages.clean_message(message, holder.get("reason"))


def _drop_fields(fields: tuple[str, ...], holder: dict[str, Any], _: Origin) -> None:
    for field in fields:
        holder.pop(field, None)


# What finishes the copy of each such definition, and the fields that are left for it to redact.
SPECIAL: dict[str, tuple[Callable[[dict[str, Any], Origin], None], tuple[str, ...]]] = {
    "ObjectMeta": (_finish_metadata, ("annotations",)),
    "EnvVar": (_finish_variable, ("value",)),
    "Secret": (_finish_secret, ("data", "stringData")),
    "HTTPGetAction": (_finish_request, ("path",)),
    "ContainerStateWaiting": (_finish_waiting, ("message",)),
    "ContainerStateTerminated": (_finish_terminated, ("message",)),
    "Event": (_finish_event, ("message", "note")),
    "PodStatus": (_finish_status, ("message",)),
    "PersistentVolumeStatus": (_finish_status, ("message",)),
    **{
        name: (partial(_finish_condition, types), ("message",))
        for name, types in controller_messages.CONDITIONS.items()
    },
    # A mark would not be valid base64.
    **{
        name: (partial(_drop_fields, (field,)), (field,))
        for name, field in (
            ("WebhookClientConfig", "caBundle"),
            ("APIServiceSpec", "caBundle"),
            ("CertificateSigningRequestSpec", "request"),
            ("CertificateSigningRequestStatus", "certificate"),
        )
    },
}


# Deriving the rules from the schema.


def _redact_definition(name: str, rules: Rules) -> Rule:
    special = SPECIAL.get(name.rpartition(".")[2])
    if special is None:
        return partial(_redact_fields, rules)
    return partial(_redact_specially, special[0], rules)


@cache
def _get_rules(name: str) -> Rules:
    return _build_rules(name, {})


def _build_rules(name: str, built: dict[str, Rules]) -> Rules:
    """Return the rules for the fields of a definition. `built` ends the recursion of a schema."""
    if name in built:
        return built[name]
    short_name = name.rpartition(".")[2]
    rules = built[name] = {}
    for field, schema in openapi.load_definitions()[name].get("properties", {}).items():
        rules[field] = _choose_rule(short_name, field, schema, built)
    rules.update(dict.fromkeys(harmless.FIELDS_BY_DEFINITION.get(short_name, ())))
    if short_name in SPECIAL:
        rules.update(dict.fromkeys(SPECIAL[short_name][1]))
    return rules


def _choose_rule(
    definition: str, field: str, schema: openapi.Schema, built: dict[str, Rules]
) -> Rule | None:
    if "items" in schema:
        return _choose_rule(definition, field, schema["items"], built)
    if isinstance(values := schema.get("additionalProperties"), dict):
        rule = _choose_rule(definition, field, values, built)
        return rule and partial(_redact_map, rule)
    name = openapi.get_ref_name(schema)
    if name is None:
        is_text = schema.get("type") == "string" and "enum" not in schema
        return _hide if is_text and not harmless.is_harmless_field(definition, field) else None
    if name.rpartition(".")[2] in SCALARS:
        return None
    if definition == "ControllerRevision" and field == "data":
        # This is a patch with the template of a DaemonSet or a StatefulSet.
        name = "io.k8s.api.apps.v1.DaemonSet"
    elif "JSONSchemaPropsOr" in name:
        name = name.partition("Or")[0]
    elif "properties" not in openapi.resolve_ref(schema):
        return _hide
    return _redact_definition(name, _build_rules(name, built))


@cache
def _get_unknown_rules() -> Rules:
    """Return the rules for the fields that mean the same in every API."""
    rules = _get_rules(f"{META}.Condition")
    condition: Rules = {field: rule or _keep_scalar for field, rule in rules.items()}
    # Kubernetes writes none of these conditions, so only their reasons are kept.
    condition["message"] = None
    conditions = partial(_redact_specially, partial(_finish_condition, ()), condition)
    return {"apiVersion": _keep_scalar, "kind": _keep_scalar, "conditions": conditions}


@cache
def _get_custom_rules() -> Rules:
    name = f"{META}.ObjectMeta"
    return {**_get_unknown_rules(), "metadata": _redact_definition(name, _get_rules(name))}


# Comparing redacted objects.


def differs_only_in_marks(old: Obj, new: Obj) -> bool:
    """Check whether a workload's template has changed only by values that replace its marks."""
    before, after = get(old, "spec", "template"), get(new, "spec", "template")
    return bool(before != after) and may_be_equal(before, after)


def separate_revisions(items: list[Obj]) -> list[Obj]:
    """Migrate the objects of a format 1 dump, which has no marks.

    Revisions that differed only in a variable's value look identical there. The newest one is left
    as it is, so that it still matches its workload, and each older one gets a mark.
    """
    items = list(items)
    places = [at for at, item in enumerate(items) if item["kind"] in REVISIONS]
    seen: dict[str, list[Any]] = {}
    for at in sorted(places, key=lambda at: -get_revision(items[at])):
        owner, item = controller_of(items[at]), thaw(items[at])
        original = get(item.get("data") or item, "spec", "template", default={})
        unset = [
            variable
            for field in ("containers", "initContainers")
            for container in get(original, "spec", field) or ()
            for variable in container.get("env") or ()
            if "valueFrom" not in variable
        ]
        if owner is None or not unset:
            continue
        template = thaw(get(items[at].get("data") or items[at], "spec", "template"))
        get(template, "metadata", "labels", default={}).pop("pod-template-hash", None)
        newer = seen.setdefault(str(owner.get("uid")), [])
        if template in newer:
            unset[0]["value"] = format_mark(len(newer) + 1)
            items[at] = freeze(item)
        newer.append(template)
    return items


def get_last_writers(entries: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Return the newest `managedFields` entry and any scale entries, without their field sets.

    Status-only writers rank last. Scale entries have no timestamp, so they are always kept.
    """

    def get_rank(row: dict[str, Any]) -> tuple[bool, str]:
        return row.get("subresource") != "status", row.get("time") or ""

    # If timestamps are equal, prefer the entry that was added last.
    newest = max(reversed(entries), key=get_rank)
    kept = [
        newest,
        *(row for row in entries if row.get("subresource") == "scale" and row != newest),
    ]
    return [{**row, "fieldsType": "FieldsV1", "fieldsV1": {}} for row in kept]
