"""Validation of FlowSchemas and PriorityLevelConfigurations.

Upstream: pkg/apis/flowcontrol/validation.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from kubelab.api.fielderrors import invalid_value, not_allowed, required, unsupported
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.meta import Errors, iter_invalid_errors
from kubelab.sim.tree import EMPTY, Obj

GROUP = "flowcontrol.apiserver.k8s.io"
VERBS = (
    "create",
    "delete",
    "deletecollection",
    "get",
    "list",
    "patch",
    "proxy",
    "update",
    "watch",
)
# The field that identifies each kind of subject.
SUBJECTS = {"Group": "group", "ServiceAccount": "serviceAccount", "User": "user"}
MAX_PRECEDENCE, MAX_QUEUES = 10_000, 10_000_000
EXEMPT = "exempt"


def validate_flow_schema(obj: Obj) -> Errors:
    """Validate a FlowSchema."""
    spec = obj.get("spec") or EMPTY
    rank, path = spec.get("matchingPrecedence") or 0, "spec.matchingPrecedence"
    if rank <= 0:
        yield invalid_value(path, rank, "must be a positive value")
    if rank > MAX_PRECEDENCE:
        yield invalid_value(path, rank, f"must not be greater than {MAX_PRECEDENCE}")
    if rank == 1 and obj["metadata"].get("name") != EXEMPT:
        message = "only the schema named 'exempt' may have matchingPrecedence 1"
        yield invalid_value(path, rank, message)
    method = spec.get("distinguisherMethod")
    if method is not None and method.get("type") not in ("ByNamespace", "ByUser"):
        internal = Obj({"Type": method.get("type") or ""})
        yield unsupported("spec.distinguisherMethod.type", internal, ("ByNamespace", "ByUser"))
    level = (spec.get("priorityLevelConfiguration") or EMPTY).get("name") or ""
    path = "spec.priorityLevelConfiguration.name"
    if level:
        yield from iter_invalid_errors(path, level, formats.validate_dns1123_subdomain(level))
    else:
        yield required(path, "must reference a priority level")
    for index, rule in enumerate(spec.get("rules") or ()):
        yield from _validate_policy_rules(rule, f"spec.rules[{index}]")


def _validate_policy_rules(rule: Any, path: str) -> Errors:
    subjects = rule.get("subjects") or ()
    for index, subject in enumerate(subjects):
        yield from _validate_subject(subject, f"{path}.subjects[{index}]")
    if not subjects:
        yield required(f"{path}.subjects", "subjects must contain at least one value")
    resources, others = rule.get("resourceRules") or (), rule.get("nonResourceRules") or ()
    if not resources and not others:
        message = "at least one of resourceRules and nonResourceRules has to be non-empty"
        yield required(path, message)
    for index, item in enumerate(resources):
        yield from _validate_resource_rule(item, f"{path}.resourceRules[{index}]")
    for index, item in enumerate(others):
        yield from _validate_non_resource_rule(item, f"{path}.nonResourceRules[{index}]")


def _validate_subject(subject: Any, path: str) -> Errors:
    kind = subject.get("kind") or ""
    if kind not in SUBJECTS:
        yield unsupported(f"{path}.kind", kind, SUBJECTS)
        return
    field = SUBJECTS[kind]
    config, place = subject.get(field), f"{path}.{field}"
    if config is None:
        yield required(place, f"{field} is required when subject kind is '{kind}'")
    else:
        name = config.get("name") or ""
        if not name:
            yield required(f"{place}.name")
        elif kind == "ServiceAccount" and name != "*":
            yield from iter_invalid_errors(
                f"{place}.name", name, formats.validate_dns1123_subdomain(name)
            )
        space = config.get("namespace") or ""
        if kind == "ServiceAccount" and not space:
            message = "must specify namespace for service account"
            yield required(f"{place}.namespace", message)
        elif kind == "ServiceAccount":
            yield from iter_invalid_errors(
                f"{place}.namespace", space, formats.validate_dns1123_label(space)
            )
    for other, key in SUBJECTS.items():
        if other != kind and subject.get(key) is not None:
            message = f"{key} is forbidden when subject kind is not '{other}'"
            yield not_allowed(f"{path}.{key}", message)


def _validate_wildcard(values: Sequence[str], path: str, what: str) -> Errors:
    """Reject a list that contains `*` together with other values."""
    if len(values) > 1 and "*" in values:
        yield invalid_value(path, values, f"if '*' is present, must not specify other {what}")


def _validate_verbs(verbs: Sequence[str], path: str) -> Errors:
    if not verbs:
        yield required(path, "verbs must contain at least one value")
    yield from _validate_wildcard(verbs, path, "verbs")
    if "*" not in verbs and any(verb not in VERBS for verb in verbs):
        yield unsupported(path, verbs, VERBS)


def _validate_resource_rule(rule: Any, path: str) -> Errors:
    yield from _validate_verbs(rule.get("verbs") or (), f"{path}.verbs")
    for key, singular, plural in (
        ("apiGroups", "api group", "api groups"),
        ("resources", "resource", "resources"),
    ):
        values = rule.get(key) or ()
        if not values:
            yield required(f"{path}.{key}", f"resource rules must supply at least one {singular}")
        yield from _validate_wildcard(values, f"{path}.{key}", plural)
    spaces = rule.get("namespaces") or ()
    if not spaces and not rule.get("clusterScope"):
        message = "resource rules that are not cluster scoped must supply at least one namespace"
        yield required(f"{path}.namespaces", message)
    yield from _validate_wildcard(spaces, f"{path}.namespaces", "namespaces")
    for index, name in enumerate(() if "*" in spaces else spaces):
        for problem in formats.validate_dns1123_label(name):
            message = f"each member of this list must be '*' or a DNS-1123 label; {problem}"
            yield invalid_value(f"{path}.namespaces[{index}]", name, message)


def _validate_non_resource_rule(rule: Any, path: str) -> Errors:
    yield from _validate_verbs(rule.get("verbs") or (), f"{path}.verbs")
    urls, path = rule.get("nonResourceURLs") or (), f"{path}.nonResourceURLs"
    if not urls:
        yield required(path, "nonResourceURLs must contain at least one value")
    yield from _validate_wildcard(urls, path, "non-resource URLs")
    for index, url in enumerate(() if "*" in urls else urls):
        if not url:
            yield invalid_value(f"{path}[{index}]", url, "must not be empty")
        elif not url.startswith("/"):
            yield invalid_value(f"{path}[{index}]", url, "must start with slash")
        elif "*" in url[:-1]:
            yield invalid_value(f"{path}[{index}]", url, "wildcard can only do suffix matching")


def validate_priority_level_configuration(obj: Obj) -> Errors:
    """Validate a PriorityLevelConfiguration. Only the level named `exempt` may be unlimited."""
    spec, name = obj.get("spec") or EMPTY, obj["metadata"].get("name")
    kind, limited, exempt = (spec.get(key) for key in ("type", "limited", "exempt"))
    if (kind == "Exempt") != (name == EXEMPT):
        message = "must be 'Exempt' if and only if `name` is 'exempt'"
        yield invalid_value("spec.type", kind or "", message)
    if kind == "Exempt":
        if limited is not None:
            yield not_allowed("spec.limited", "must be nil if the type is not Limited")
        if exempt is not None:
            yield from _validate_shares(exempt, "spec.exempt")
    elif kind == "Limited":
        if exempt is not None:
            yield not_allowed("spec.exempt", "must be nil if the type is Limited")
        if limited is None:
            yield required("spec.limited", "must not be empty when type is Limited")
        else:
            yield from _validate_limited_configuration(limited, "spec.limited")
    else:
        yield unsupported("spec.type", kind or "", ("Exempt", "Limited"))
    if name == EXEMPT and kind != "Exempt":
        config = Obj({"NominalConcurrencyShares": 0, "LendablePercent": 0}) if exempt else None
        internal = Obj({"Type": kind, "Limited": None, "Exempt": config})
        message = "spec of 'exempt' except the 'spec.exempt' field must equal the fixed value"
        yield invalid_value("spec", internal, message)


def _validate_shares(config: Any, path: str) -> Errors:
    shares, lent = config.get("nominalConcurrencyShares"), config.get("lendablePercent")
    if shares is not None and shares < 0:
        message = "must be a non-negative integer"
        yield invalid_value(f"{path}.nominalConcurrencyShares", shares, message)
    if lent is not None and not 0 <= lent <= 100:
        yield invalid_value(f"{path}.lendablePercent", lent, "must be between 0 and 100, inclusive")


def _validate_limited_configuration(config: Any, path: str) -> Errors:
    yield from _validate_shares(config, path)
    borrowed = config.get("borrowingLimitPercent")
    if borrowed is not None and borrowed < 0:
        message = "if specified, must be a non-negative integer"
        yield invalid_value(f"{path}.borrowingLimitPercent", borrowed, message)
    answer, path = config.get("limitResponse") or EMPTY, f"{path}.limitResponse"
    kind, queuing = answer.get("type") or "", answer.get("queuing")
    if kind == "Reject":
        if queuing is not None:
            message = "must be nil if limited.limitResponse.type is not Limited"
            yield not_allowed(f"{path}.queuing", message)
    elif kind != "Queue":
        yield unsupported(f"{path}.type", kind, ("Queue", "Reject"))
    elif queuing is None:
        message = "must not be empty if limited.limitResponse.type is Limited"
        yield required(f"{path}.queuing", message)
    else:
        yield from _validate_queuing_configuration(queuing, f"{path}.queuing")


def _validate_queuing_configuration(config: Any, path: str) -> Errors:
    length, hand, queues = (
        config.get(key) or 0 for key in ("queueLengthLimit", "handSize", "queues")
    )
    if length <= 0:
        yield invalid_value(f"{path}.queueLengthLimit", length, "must be positive")
    if queues <= 0:
        yield invalid_value(f"{path}.queues", queues, "must be positive")
    elif queues > MAX_QUEUES:
        yield invalid_value(f"{path}.queues", queues, f"must not be greater than {MAX_QUEUES}")
    if hand <= 0:
        yield invalid_value(f"{path}.handSize", hand, "must be positive")
    elif hand > queues:
        yield invalid_value(
            f"{path}.handSize", hand, f"should not be greater than queues ({queues})"
        )


CREATE: dict[tuple[str, str], Callable[[Obj], Errors]] = {
    (GROUP, "FlowSchema"): validate_flow_schema,
    (GROUP, "PriorityLevelConfiguration"): validate_priority_level_configuration,
}
