"""Validating and mutating admission policies, written in CEL.

A policy defines expressions, and a binding activates it, optionally with parameter objects. For
each matching binding and each of its parameters, the match conditions are evaluated first, followed
by the validations or mutations in order. The policy's `failurePolicy` decides how evaluation errors
are handled.

Upstream: k8s.io/apiserver/pkg/admission/plugin/policy/{validating,mutating}. Type checking of
expressions and cost limits are not simulated.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api import errors, kinds, selectors
from kubelab.api.cel import cel, evaluation
from kubelab.api.cel.evaluation import CelError
from kubelab.api.kinds import Kind
from kubelab.api.objects import EMPTY, NOTHING, Arr, Obj, freeze, get, labels_of, name_of
from kubelab.api.patching import apply, fieldsets, patch
from kubelab.api.rbac.rules import AccessAttributes
from kubelab.control_plane.apiserver.access import rbac
from kubelab.control_plane.apiserver.admission import matching
from kubelab.control_plane.apiserver.admission.matching import Attributes
from kubelab.control_plane.apiserver.handlers import versioning
from kubelab.control_plane.apiserver.handlers.pending import PendingRequest
from kubelab.sim.records.passages import Actor, Stage

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer

VALIDATING = "/registry/validatingadmissionpolicies/"
MUTATING = "/registry/mutatingadmissionpolicies/"
CODES = {"Forbidden": 403, "Unauthorized": 401, "RequestEntityTooLarge": 413}


class PolicyDenial(NamedTuple):
    """A denial by a policy. `binding` is None if the policy itself is misconfigured."""

    policy: Obj
    binding: Obj | None
    message: str
    reason: str = ""


class PolicyInvocation(NamedTuple):
    """One evaluation of a policy, with a binding and one of its parameters."""

    policy: Obj
    binding: Obj
    param: Obj | None


class _LazyVariables(Mapping[str, Any]):
    """A policy's variables, each evaluated on first access."""

    def __init__(self, variables: Any, bound: dict[str, Any]) -> None:
        self._texts = {entry["name"]: entry["expression"] for entry in variables or NOTHING}
        self._known: dict[str, Any] = {}
        self._bound = bound

    def __getitem__(self, name: str) -> Any:
        if name not in self._known:
            try:
                self._known[name] = cel.compile_expression(self._texts[name]).evaluate(self._bound)
            except CelError as error:
                raise CelError(f'composited variable "{name}" fails to evaluate: {error}') from None
        return self._known[name]

    def __iter__(self) -> Iterator[str]:
        return iter(self._texts)

    def __len__(self) -> int:
        return len(self._texts)


def validate(server: APIServer, pending: PendingRequest, asked: Attributes) -> None:
    """Evaluate the ValidatingAdmissionPolicies. Add their warnings, or raise ApiError."""
    refusals: list[PolicyDenial] = []
    evaluated = []
    for turn in _iter_invocations(server, VALIDATING, asked, refusals):
        evaluated.append(name_of(turn.policy))
        for denial in _evaluate_validations(server, turn, asked):
            actions = get(turn.binding, "spec", "validationActions", default=NOTHING)
            if "Deny" in actions:
                refusals.append(denial)
            if "Warn" in actions:
                pending.warn(
                    f"Validation failed for ValidatingAdmissionPolicy '{name_of(turn.policy)}' "
                    f"with binding '{name_of(turn.binding)}': {denial.message}"
                )
            if "Audit" in actions:
                server.note(audit_failure=f"{name_of(turn.policy)}: {denial.message}")
        refusals += _record_audit_annotations(server, turn, asked)
        if not refusals:
            pending.progress.add(Stage.VALIDATING, _identify(turn.policy))
    if evaluated:
        server.note(policies=evaluated)
    if refusals:
        pending.progress.enter(Stage.VALIDATING, _identify(refusals[0].policy))
        raise _build_denial_error(asked, refusals[0])


def _identify(policy: Obj) -> Actor:
    # Each of the two plugins has the name of its kind.
    return Actor(policy["kind"], policy["kind"], name_of(policy))


def _build_denial_error(attrs: Attributes, refusal: PolicyDenial) -> errors.ApiError:
    policy, binding = name_of(refusal.policy), refusal.binding
    by = f"'{policy}' with binding '{name_of(binding)}'" if binding is not None else f"'{policy}'"
    message = f"ValidatingAdmissionPolicy {by} denied request: {refusal.message}"
    return _build_status_error(attrs, message, message, refusal.reason or "Invalid")


def _build_status_error(attrs: Attributes, why: str, cause: str, reason: str) -> errors.ApiError:
    base = errors.new_forbidden(attrs.kind, attrs.name, why, [Obj(message=cause)])
    code = CODES.get(reason, 422)
    return errors.ApiError(Obj({**base.status, "reason": reason, "code": code}))


# Matching.


def _iter_invocations(
    server: APIServer, prefix: str, attrs: Attributes, refusals: list[PolicyDenial]
) -> Iterator[PolicyInvocation]:
    bindings = server.caches[prefix.replace("policies/", "policybindings/")].list_objects()
    if not bindings or matching.is_exempt(attrs.kind):
        return
    for policy in server.caches[prefix].list_objects():
        own = [b for b in bindings if get(b, "spec", "policyName") == name_of(policy)]
        constraints = get(policy, "spec", "matchConstraints", default=EMPTY)
        if not own or not matching.match_request(server, constraints, attrs):
            continue
        fail_closed = get(policy, "spec", "failurePolicy", default="Fail") == "Fail"
        param = get(policy, "spec", "paramKind")
        if param is not None and _resolve_param_kind(server, param) is None:
            version, kind = param.get("apiVersion"), param.get("kind")
            if fail_closed:
                refusals.append(
                    PolicyDenial(
                        policy,
                        None,
                        "failed to configure policy: failed to find resource referenced "
                        f"by paramKind: '{version}, Kind={kind}'",
                    )
                )
            continue
        for binding in own:
            if not matching.match_request(
                server, get(binding, "spec", "matchResources") or EMPTY, attrs
            ):
                continue
            try:
                params = _collect_params(server, param, get(binding, "spec", "paramRef"), attrs)
            except CelError as error:
                if fail_closed:
                    text = f"failed to configure binding: {error}"
                    refusals.append(PolicyDenial(policy, binding, text))
                continue
            yield from (PolicyInvocation(policy, binding, value) for value in params)


def _resolve_param_kind(server: APIServer, param: Any) -> Kind | None:
    version, kind = str(param.get("apiVersion", "")), str(param.get("kind", ""))
    built_in = kinds.find(version, kind)
    if built_in is not None:
        return built_in
    return next(
        (
            entry
            for entry in server.custom.values()
            if (entry.api_version, entry.kind) == (version, kind)
        ),
        None,
    )


def _collect_params(
    server: APIServer, param: Any, reference: Any, attrs: Attributes
) -> list[Obj | None]:
    """Return a binding's parameters, or raise CelError if they cannot be resolved."""
    if param is None or reference is None:
        return [None]
    kind = _resolve_param_kind(server, param)
    assert kind is not None
    namespace = reference.get("namespace") or ""
    if namespace and not kind.namespaced:
        raise CelError("paramRef.namespace must not be provided for a cluster-scoped `paramKind`")
    if kind.namespaced and not namespace:
        namespace = attrs.namespace
        if not namespace:
            raise CelError(
                "cannot use namespaced paramRef in policy binding that matches cluster-scoped "
                "resources"
            )
    cache = server.caches.get(kind.prefix)
    params = cache.list_objects(namespace) if cache is not None else []
    if reference.get("name"):
        params = [obj for obj in params if name_of(obj) == reference["name"]]
    elif reference.get("selector") is not None:
        chosen = selectors.compile_selector(reference["selector"])
        params = [obj for obj in params if chosen.matches(labels_of(obj))]
    if not params and reference.get("parameterNotFoundAction") == "Deny":
        raise CelError("no params found for policy binding with `Deny` parameterNotFoundAction")
    return [versioning.from_stored(kind, obj) for obj in params]


# Validation.


def build_cel_variables(
    server: APIServer, asked: Attributes, turn: PolicyInvocation
) -> dict[str, Any]:
    """Return the variables that are available to CEL expressions."""
    kind = asked.kind
    own = kind.kind == "Namespace" and not kind.group
    namespace = "" if own else asked.namespace
    type_meta = matching.get_type_meta(kind, asked.subresource)
    group, _, version = type_meta["apiVersion"].rpartition("/")
    about = {"group": group, "version": version, "kind": type_meta["kind"]}
    where = {"group": kind.group, "version": kind.version, "resource": kind.plural}
    request = {
        "kind": about,
        "resource": where,
        "subResource": asked.subresource,
        "requestKind": about,
        "requestResource": where,
        "requestSubResource": asked.subresource,
        "name": asked.name,
        "namespace": asked.namespace,
        "operation": asked.operation,
        "userInfo": asked.user,
        "dryRun": asked.dry,
        "options": asked.options,
    }
    # The request is converted through JSON, which omits these fields when they are empty.
    for field in ("name", "namespace", "subResource", "requestSubResource"):
        if not request[field]:
            del request[field]
    home = server.get_cached_object("/registry/namespaces/", namespace) if namespace else None
    bound: dict[str, Any] = {
        "object": _add_type_meta(kind, asked.obj),
        "oldObject": _add_type_meta(kind, asked.old),
        "request": request,
        "params": turn.param,
        "namespaceObject": home,
        "authorizer": _build_authorizer(server, asked),
    }
    bound["variables"] = _LazyVariables(get(turn.policy, "spec", "variables"), bound)
    return bound


def _add_type_meta(kind: Kind, obj: Obj | None) -> Obj | None:
    return None if obj is None else Obj({"apiVersion": kind.api_version, "kind": kind.kind, **obj})


def _build_authorizer(server: APIServer, attrs: Attributes) -> evaluation.Authorizer:
    user, groups = attrs.user.get("username", ""), tuple(attrs.user.get("groups") or ())

    def authorize_check(check: evaluation.Authorizer, verb: str) -> tuple[bool, str]:
        ask = AccessAttributes(
            verb,
            check.group,
            check.resource,
            check.subresource,
            check.namespace,
            check.name,
            check.path,
        )
        return rbac.is_allowed(server, check.user or user, groups if not check.user else (), ask)

    plain = evaluation.Authorizer(authorize_check)
    kind = attrs.kind
    own = plain._replace(
        group=kind.group,
        resource=kind.plural,
        subresource=attrs.subresource,
        namespace=attrs.namespace,
        name=attrs.name,
    )
    return plain._replace(request=own)


def _evaluate_validations(
    server: APIServer, turn: PolicyInvocation, attrs: Attributes
) -> list[PolicyDenial]:
    """Evaluate a policy's validations and return the failures."""
    spec = turn.policy["spec"]
    fail_closed = (spec.get("failurePolicy") or "Fail") == "Fail"
    bound = build_cel_variables(server, attrs, turn)
    try:
        if not evaluate_match_conditions(spec, bound, fail_closed):
            return []
    except CelError as error:
        return [PolicyDenial(turn.policy, turn.binding, str(error))]
    denials = []
    for entry in spec.get("validations") or NOTHING:
        text = entry["expression"]
        try:
            holds = cel.compile_expression(text).evaluate(bound)
        except CelError as error:
            if fail_closed:
                message = f"expression '{text}' resulted in error: {error}"
                denials.append(PolicyDenial(turn.policy, turn.binding, message))
            continue
        if holds is not True:
            message = _build_failure_message(entry, bound)
            reason = entry.get("reason") or "Invalid"
            denials.append(PolicyDenial(turn.policy, turn.binding, message, reason))
    return denials


def evaluate_match_conditions(spec: Any, bound: dict[str, Any], closed: bool) -> bool:
    """Check whether all match conditions are true. A false one takes precedence over errors."""
    problems = []
    for entry in spec.get("matchConditions") or NOTHING:
        try:
            if cel.compile_expression(entry["expression"]).evaluate(bound) is False:
                return False
        except CelError as error:
            problems.append(f"expression '{entry['expression']}' resulted in error: {error}")
    if problems and closed:
        raise CelError(problems[0] if len(problems) == 1 else f"[{', '.join(problems)}]")
    return not problems


def _build_failure_message(entry: Any, bound: dict[str, Any]) -> str:
    if entry.get("messageExpression"):
        try:
            message = cel.compile_expression(entry["messageExpression"]).evaluate(bound)
        except CelError:
            message = None
        if isinstance(message, str) and message.strip() and "\n" not in message.strip():
            return message.strip()
    plain = str(entry.get("message") or "").strip()
    return plain or f"failed expression: {entry['expression'].strip()}"


def _record_audit_annotations(
    server: APIServer, turn: PolicyInvocation, attrs: Attributes
) -> list[PolicyDenial]:
    """Record a policy's audit annotations, and return a denial for each that fails closed."""
    rows = get(turn.policy, "spec", "auditAnnotations", default=NOTHING)
    denials = []
    for entry in rows:
        bound = build_cel_variables(server, attrs, turn)
        try:
            message = cel.compile_expression(entry["valueExpression"]).evaluate(bound)
        except CelError as error:
            if get(turn.policy, "spec", "failurePolicy", default="Fail") == "Fail":
                text = f"expression '{entry['valueExpression']}' resulted in error: {error}"
                denials.append(PolicyDenial(turn.policy, turn.binding, text))
            continue
        if isinstance(message, str) and message.strip():
            server.note(audit={f"{name_of(turn.policy)}/{entry['key']}": message.strip()})
    return denials


# Mutation.


def mutate(server: APIServer, pending: PendingRequest, asked: Attributes) -> Obj:
    """Apply the MutatingAdmissionPolicies and return the object, or raise ApiError."""
    obj = asked.obj
    assert obj is not None
    refusals: list[PolicyDenial] = []
    changed = []
    for turn in _iter_invocations(server, MUTATING, asked, refusals):
        spec = turn.policy["spec"]
        fail_closed = (spec.get("failurePolicy") or "Fail") == "Fail"
        before = obj
        for entry in spec.get("mutations") or NOTHING:
            bound = build_cel_variables(server, asked._replace(obj=obj), turn)
            try:
                if not evaluate_match_conditions(spec, bound, fail_closed):
                    break
                obj = _apply_mutation(asked, obj, entry, bound)
            except (CelError, errors.ApiError) as error:
                if fail_closed:
                    refusals.append(PolicyDenial(turn.policy, turn.binding, str(error)))
                break
        if obj is not before and obj != before:
            changed.append(name_of(turn.policy))
            pending.progress.add(Stage.MUTATING, _identify(turn.policy), obj)
    if changed:
        server.note(mutated_by=changed)
    if refusals:
        first = refusals[0]
        pending.progress.enter(Stage.MUTATING, _identify(first.policy))
        by = f" with binding '{name_of(first.binding)}'" if first.binding is not None else ""
        message = f"policy '{name_of(first.policy)}'{by} denied request: {first.message}"
        status = _build_status_error(asked, message, message, "Invalid").status
        raise errors.ApiError(Obj({**status, "message": message}))
    return obj


def _apply_mutation(asked: Attributes, obj: Obj, mutation: Any, bound: dict[str, Any]) -> Obj:
    kind = asked.kind
    whole = _add_type_meta(kind, obj)
    assert whole is not None
    if mutation.get("patchType") == "JSONPatch":
        text = get(mutation, "jsonPatch", "expression", default="")
        operations = _evaluate_expression(text, bound)
        if not isinstance(operations, list):
            raise CelError("type mismatch: JSONPatchType.expression should evaluate to array")
        try:
            return patch.apply_json_patch(whole, freeze(operations))
        except errors.ApiError:
            if any(entry.get("op") == "test" for entry in operations):
                # A failed `test` operation means that the object should be left unchanged.
                return obj
            raise CelError("JSONPath: unable to apply the patch") from None
    text = get(mutation, "applyConfiguration", "expression", default="")
    configuration = _evaluate_expression(text, bound)
    if not isinstance(configuration, dict):
        raise CelError("type mismatch: ApplyConfiguration.expression should evaluate to an Object")
    typed_configuration = freeze(
        {**configuration, **matching.get_type_meta(kind, asked.subresource)}
    )
    return apply.merge_configuration(fieldsets.get_kind_type(kind), whole, typed_configuration)


def _evaluate_expression(text: str, bound: dict[str, Any]) -> Any:
    try:
        result = cel.compile_expression(text).evaluate(bound)
    except CelError as error:
        raise CelError(f"expression '{text}' resulted in error: {error}") from None
    return Arr(result) if isinstance(result, list) else result
