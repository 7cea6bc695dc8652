"""Validation of admission policies, their bindings and webhook configurations.

CEL expressions are compiled when they are written. Syntax errors are reported with their position,
and references to undefined variables are rejected.

Upstream: pkg/apis/admissionregistration/validation.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any
from urllib.parse import urlsplit

from kubelab.api.cel import policies, types
from kubelab.api.fielderrors import (
    duplicate,
    invalid_value,
    not_allowed,
    required,
    too_many,
    unsupported,
)
from kubelab.control_plane.apiserver.validation import formats
from kubelab.control_plane.apiserver.validation.meta import (
    Errors,
    iter_invalid_errors,
    validate_label_selector,
    validate_required_format,
)
from kubelab.sim.tree import EMPTY, Obj, get

GROUP = "admissionregistration.k8s.io"
OPERATIONS = ("*", "CONNECT", "CREATE", "DELETE", "UPDATE")
NO_EFFECTS = ("None", "NoneOnDryRun")
REASONS = ("Forbidden", "Invalid", "RequestEntityTooLarge")
VERSIONS = ("v1", "v1beta1")
MAX_MATCH_CONDITIONS = 64
_URL = "desired format: https://host[/path]"


def _validate_enum(value: Any, field: str, allowed: Iterable[str]) -> Errors:
    if value is not None and value not in allowed:
        yield unsupported(field, value, allowed)


def _validate_cel_expression(
    text: str, field: str, declarations: types.Types, *wanted: str
) -> Errors:
    """Validate that a CEL expression compiles and evaluates to one of the expected types."""
    if not text.strip():
        return
    output_type, problem = types.check_output_type(text, declarations)
    if problem:
        yield invalid_value(field, text, f"compilation failed: {problem}")
    elif wanted and output_type not in ("", *wanted):
        expected = wanted[0] if len(wanted) == 1 else f"one of [{' '.join(wanted)}]"
        yield invalid_value(field, text, f"must evaluate to {expected} but got {output_type}")


# Rules.


def _validate_rule_with_operations(rule: Any, path: str) -> Errors:
    operations = rule.get("operations") or ()
    if not operations:
        yield required(f"{path}.operations")
    if len(operations) > 1 and "*" in operations:
        message = "if '*' is present, must not specify other operations"
        yield invalid_value(f"{path}.operations", operations, message)
    for index, operation in enumerate(operations):
        yield from _validate_enum(operation, f"{path}.operations[{index}]", OPERATIONS)
    for key, words in (("apiGroups", "API groups"), ("apiVersions", "API versions")):
        values = rule.get(key) or ()
        if not values:
            yield required(f"{path}.{key}")
        if len(values) > 1 and "*" in values:
            message = f"if '*' is present, must not specify other {words}"
            yield invalid_value(f"{path}.{key}", values, message)
        for index, version in enumerate(values if key == "apiVersions" else ()):
            if not version:
                yield required(f"{path}.{key}[{index}]")
    yield from _validate_resources(rule.get("resources") or (), f"{path}.resources")
    yield from _validate_enum(rule.get("scope"), f"{path}.scope", ("*", "Cluster", "Namespaced"))


def _validate_resources(resources: Any, path: str) -> Errors:
    if not resources:
        yield required(path)
    all_of: list[str] = []
    for_all: list[str] = []
    for index, word in enumerate(resources):
        if not word:
            yield required(f"{path}[{index}]")
        resource, slash, subresource = word.partition("/")
        if not slash:
            continue
        if resource in all_of:
            message = f"if '{resource}/*' is present, must not specify {word}"
            yield invalid_value(f"{path}[{index}]", word, message)
        if subresource in for_all:
            message = f"if '*/{subresource}' is present, must not specify {word}"
            yield invalid_value(f"{path}[{index}]", word, message)
        if subresource == "*":
            all_of.append(resource)
        if resource == "*":
            for_all.append(subresource)
    if len(resources) > 1 and "*/*" in resources:
        yield invalid_value(
            path, resources, "if '*/*' is present, must not specify other resources"
        )
    if "*" in resources and any("/" not in word and word != "*" for word in resources):
        message = "if '*' is present, must not specify other resources without subresources"
        yield invalid_value(path, resources, message)


def _validate_match_resources(match: Any, path: str) -> Errors:
    yield from _validate_enum(
        match.get("matchPolicy"), f"{path}.matchPolicy", ("Equivalent", "Exact")
    )
    for key in ("namespaceSelector", "objectSelector"):
        yield from validate_label_selector(match.get(key), f"{path}.{key}")
    for key in ("resourceRules", "excludeResourceRules"):
        for index, rule in enumerate(match.get(key) or ()):
            names: list[str] = []
            for number, name in enumerate(rule.get("resourceNames") or ()):
                place = f"{path}.{key}[{index}].resourceNames[{number}]"
                yield from iter_invalid_errors(place, name, formats.check_path_segment(name))
                if name in names:
                    yield duplicate(place, name)
                names.append(name)
            yield from _validate_rule_with_operations(rule, f"{path}.{key}[{index}]")


def _validate_match_conditions(entries: Any, path: str, declarations: types.Types) -> Errors:
    if len(entries) > MAX_MATCH_CONDITIONS:
        yield too_many(path, len(entries), MAX_MATCH_CONDITIONS)
    names: list[str] = []
    for index, entry in enumerate(entries):
        text, name = (entry.get("expression") or "").strip(), entry.get("name") or ""
        if not text:
            yield required(f"{path}[{index}].expression")
        else:
            yield from _validate_cel_expression(
                text, f"{path}[{index}].expression", declarations, "bool"
            )
        if not name:
            yield required(f"{path}[{index}].name")
        else:
            yield from iter_invalid_errors(
                f"{path}[{index}].name", name, formats.validate_qualified_name(name)
            )
            if name in names:
                yield duplicate(f"{path}[{index}].name", name)
            names.append(name)


# Policies.


def _validate_policy_spec(obj: Obj) -> Errors:
    """Validate the fields that validating and mutating policies have in common."""
    spec = obj.get("spec") or EMPTY
    params = spec.get("paramKind") is not None
    yield from _validate_enum(spec.get("failurePolicy"), "spec.failurePolicy", ("Fail", "Ignore"))
    for key in ("apiVersion", "kind") if params else ():
        if not spec["paramKind"].get(key):
            yield required(f"spec.paramKind.{key}")
    constraints = spec.get("matchConstraints")
    if constraints is None:
        yield required("spec.matchConstraints")
    else:
        yield from _validate_match_resources(constraints, "spec.matchConstraints")
        if not constraints.get("resourceRules"):
            yield required("spec.matchConstraints.resourceRules")
    entries = spec.get("matchConditions") or ()
    yield from _validate_match_conditions(
        entries, "spec.matchConditions", policies.declare_variables(spec, variables=0)
    )
    for index, entry in enumerate(spec.get("variables") or ()):
        path = f"spec.variables[{index}]"
        name, text = entry.get("name") or "", entry.get("expression") or ""
        if not name.strip():
            yield required(f"{path}.name", "name is not specified")
        elif not name.isidentifier():
            yield invalid_value(f"{path}.name", name, "name is not a valid CEL identifier")
        if not text.strip():
            yield required(f"{path}.expression", "expression is not specified")
        else:
            declarations = policies.declare_variables(spec, variables=index)
            yield from _validate_cel_expression(text, f"{path}.expression", declarations)


def validate_validating_admission_policy(obj: Obj) -> Errors:
    """Validate a ValidatingAdmissionPolicy."""
    yield from _validate_policy_spec(obj)
    spec = obj.get("spec") or EMPTY
    declarations = policies.declare_variables(spec)
    entries, notes = spec.get("validations") or (), spec.get("auditAnnotations") or ()
    if not entries and not notes:
        message = "validations or auditAnnotations must contain at least one item"
        yield required("spec.validations", message)
        yield required("spec.auditAnnotations", message)
    for index, entry in enumerate(entries):
        yield from _validate_validation(entry, f"spec.validations[{index}]", declarations)
    keys: list[str] = []
    for index, entry in enumerate(notes):
        path, key = f"spec.auditAnnotations[{index}]", entry.get("key") or ""
        if not (entry.get("valueExpression") or "").strip():
            yield required(f"{path}.valueExpression", "valueExpression is not specified")
        else:
            text = entry["valueExpression"]
            yield from _validate_cel_expression(
                text, f"{path}.valueExpression", declarations, "string", "null_type"
            )
        if key in keys:
            yield duplicate(f"{path}.key", key)
        keys.append(key)


def _validate_validation(entry: Any, path: str, declarations: types.Types) -> Errors:
    text, message = entry.get("expression") or "", entry.get("message") or ""
    if not text.strip():
        yield required(f"{path}.expression", "expression is not specified")
    else:
        yield from _validate_cel_expression(text, f"{path}.expression", declarations, "bool")
    message_expression = entry.get("messageExpression") or ""
    if message_expression and not message_expression.strip():
        yield invalid_value(
            f"{path}.messageExpression", message_expression, "must be non-empty if specified"
        )
    else:
        yield from _validate_cel_expression(
            message_expression, f"{path}.messageExpression", declarations, "string"
        )
    if message and not message.strip():
        yield invalid_value(f"{path}.message", message, "message must be non-empty if specified")
    elif "\n" in message.strip():
        yield invalid_value(f"{path}.message", message, "message must not contain line breaks")
    yield from _validate_enum(entry.get("reason"), f"{path}.reason", REASONS)


def validate_mutating_admission_policy(obj: Obj) -> Errors:
    """Validate a MutatingAdmissionPolicy."""
    yield from _validate_policy_spec(obj)
    spec = obj.get("spec") or EMPTY
    declarations = policies.declare_variables(spec)
    if not spec.get("mutations"):
        yield required("spec.mutations", "mutations must contain at least one item")
    for index, entry in enumerate(spec.get("mutations") or ()):
        path, kind = f"spec.mutations[{index}]", entry.get("patchType") or ""
        part = {"ApplyConfiguration": "applyConfiguration", "JSONPatch": "jsonPatch"}.get(kind)
        if part is None:
            yield unsupported(f"{path}.patchType", kind, ("ApplyConfiguration", "JSONPatch"))
        elif not get(entry, part, "expression", default="").strip():
            yield required(f"{path}.{part}.expression", "expression is not specified")
        else:
            text = entry[part]["expression"]
            yield from _validate_cel_expression(text, f"{path}.{part}.expression", declarations)
    policy = spec.get("reinvocationPolicy")
    if not policy:
        yield required("spec.reinvocationPolicy")
    yield from _validate_enum(policy or None, "spec.reinvocationPolicy", ("IfNeeded", "Never"))


def validate_policy_binding(obj: Obj) -> Errors:
    """Validate the binding of a validating or mutating policy."""
    spec = obj.get("spec") or EMPTY
    name = spec.get("policyName") or ""
    yield from validate_required_format("spec.policyName", name, formats.validate_dns1123_subdomain)
    reference = spec.get("paramRef")
    if reference is not None:
        yield from _validate_param_ref(reference, "spec.paramRef")
    if spec.get("matchResources") is not None:
        yield from _validate_match_resources(spec["matchResources"], "spec.matchResources")
    if obj.get("kind") != "ValidatingAdmissionPolicyBinding":
        return
    actions = spec.get("validationActions") or ()
    for index, action in enumerate(actions):
        yield from _validate_enum(
            action, f"spec.validationActions[{index}]", ("Audit", "Deny", "Warn")
        )
        if action in actions[:index]:
            yield duplicate(f"spec.validationActions[{index}]", action)
    if "Deny" in actions and "Warn" in actions:
        yield invalid_value(
            "spec.validationActions",
            actions,
            "must not contain both Deny and Warn (repeating the same validation failure "
            "information in the API response and headers serves no purpose)",
        )
    if not actions:
        yield required("spec.validationActions", "at least one validation action is required")


def _validate_param_ref(reference: Any, path: str) -> Errors:
    name, chosen = reference.get("name"), reference.get("selector")
    if name:
        yield from iter_invalid_errors(f"{path}.name", name, formats.check_path_segment(name))
        if chosen is not None:
            yield not_allowed(f"{path}.name", "name and selector are mutually exclusive")
    elif chosen is None:
        yield required(path, "one of name or selector must be specified")
    action = reference.get("parameterNotFoundAction")
    if not action:
        yield required(f"{path}.parameterNotFoundAction")
    yield from _validate_enum(action or None, f"{path}.parameterNotFoundAction", ("Allow", "Deny"))


# Webhooks.


def validate_webhook_configuration(obj: Obj) -> Errors:
    """Validate a validating or mutating webhook configuration."""
    names: list[str] = []
    for index, hook in enumerate(obj.get("webhooks") or ()):
        path, name = f"webhooks[{index}]", hook.get("name") or ""
        yield from _validate_webhook(hook, path)
        versions = hook.get("admissionReviewVersions") or ()
        listed = ", ".join(VERSIONS)
        if not versions:
            yield required(f"{path}.admissionReviewVersions", f"must specify one of {listed}")
        elif not any(version in VERSIONS for version in versions):
            message = f"must include at least one of {listed}"
            yield invalid_value(f"{path}.admissionReviewVersions", versions, message)
        if name and name in names:
            yield duplicate(f"{path}.name", name)
        names.append(name)


def _validate_webhook(hook: Any, path: str) -> Errors:
    name = hook.get("name") or ""
    if not name:
        yield required(f"{path}.name")
    elif name.count(".") < 2:
        message = "should be a domain with at least three segments separated by dots"
        yield invalid_value(f"{path}.name", name, message)
    else:
        yield from iter_invalid_errors(
            f"{path}.name", name, formats.validate_dns1123_subdomain(name)
        )
    for index, rule in enumerate(hook.get("rules") or ()):
        yield from _validate_rule_with_operations(rule, f"{path}.rules[{index}]")
    yield from _validate_enum(
        hook.get("failurePolicy"), f"{path}.failurePolicy", ("Fail", "Ignore")
    )
    yield from _validate_enum(
        hook.get("matchPolicy"), f"{path}.matchPolicy", ("Equivalent", "Exact")
    )
    again = hook.get("reinvocationPolicy")
    yield from _validate_enum(again, f"{path}.reinvocationPolicy", ("IfNeeded", "Never"))
    effects = hook.get("sideEffects")
    if effects is None:
        yield required(f"{path}.sideEffects", f"must specify one of {', '.join(NO_EFFECTS)}")
    yield from _validate_enum(effects, f"{path}.sideEffects", NO_EFFECTS)
    seconds = hook.get("timeoutSeconds")
    if seconds is not None and not 1 <= seconds <= 30:
        message = "the timeout value must be between 1 and 30 seconds"
        yield invalid_value(f"{path}.timeoutSeconds", seconds, message)
    for key in ("namespaceSelector", "objectSelector"):
        yield from validate_label_selector(hook.get(key), f"{path}.{key}")
    yield from validate_client_config(hook.get("clientConfig") or EMPTY, f"{path}.clientConfig")
    entries = hook.get("matchConditions") or ()
    yield from _validate_match_conditions(
        entries, f"{path}.matchConditions", policies.declare_variables(EMPTY)
    )


def validate_client_config(held: Any, path: str) -> Errors:
    """Validate a webhook's clientConfig, which must have either a URL or a Service."""
    url, service = held.get("url"), held.get("service")
    if (url is None) == (service is None):
        yield required(path, "exactly one of url or service is required")
    elif url is not None:
        yield from _validate_webhook_url(url, f"{path}.url")
    else:
        yield from _validate_webhook_service(service, f"{path}.service")


def _validate_webhook_url(url: str, path: str) -> Errors:
    parts = urlsplit(url)
    if parts.scheme != "https":
        yield invalid_value(path, parts.scheme, f"'https' is the only allowed URL scheme; {_URL}")
    if not parts.netloc:
        yield invalid_value(path, "", f"host must be specified; {_URL}")
    user = parts.netloc.rpartition("@")[0]
    for part, words in (
        (user, "user information is"),
        (parts.fragment, "fragments are"),
        (parts.query, "query parameters are"),
    ):
        if part:
            yield invalid_value(path, part, f"{words} not permitted in the URL")


def _validate_webhook_service(service: Any, path: str) -> Errors:
    for key in ("name", "namespace"):
        if not service.get(key):
            yield required(f"{path}.{key}")
    port, url_path = service.get("port", 443), service.get("path") or "/"
    for text in formats.check_port_number(port):
        yield invalid_value(f"{path}.port", port, f"port is not valid: {text}")
    if url_path in ("/", "//"):
        if url_path == "//":
            yield invalid_value(f"{path}.path", url_path, "segment[0] may not be empty")
        return
    if not url_path.startswith("/"):
        yield invalid_value(f"{path}.path", url_path, "must start with a '/'")
    for index, step in enumerate(url_path[1:].removesuffix("/").split("/")):
        if not step:
            yield invalid_value(f"{path}.path", url_path, f"segment[{index}] may not be empty")
        for text in formats.validate_dns1123_subdomain(step) if step else ():
            yield invalid_value(f"{path}.path", url_path, f"segment[{index}]: {text}")


CREATE: dict[tuple[str, str], Callable[[Obj], Errors]] = {
    (GROUP, "MutatingAdmissionPolicy"): validate_mutating_admission_policy,
    (GROUP, "MutatingAdmissionPolicyBinding"): validate_policy_binding,
    (GROUP, "MutatingWebhookConfiguration"): validate_webhook_configuration,
    (GROUP, "ValidatingAdmissionPolicy"): validate_validating_admission_policy,
    (GROUP, "ValidatingAdmissionPolicyBinding"): validate_policy_binding,
    (GROUP, "ValidatingWebhookConfiguration"): validate_webhook_configuration,
}
UPDATE: dict[tuple[str, str], Callable[[Obj, Obj], Errors]] = {
    (GROUP, "MutatingWebhookConfiguration"): lambda old, new: validate_webhook_configuration(new),
    (GROUP, "ValidatingWebhookConfiguration"): lambda old, new: validate_webhook_configuration(new),
}
