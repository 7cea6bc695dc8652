"""Show who has sent a request, and the binding and rule that allow it or come closest."""

from __future__ import annotations

from kubelab.api.credentials.users import MASTERS, SERVICE_ACCOUNT
from kubelab.api.objects import Obj
from kubelab.api.rbac.rules import AccessAttributes
from kubelab.explain.captions import Caption
from kubelab.explain.records.passages import Access, Grant, Passage
from kubelab.explain.records.permissions import explain_access, name_object, name_user
from kubelab.views.api_server_view.model import Entry, Panel, Scene, make_entry, make_panel
from kubelab.views.core.inspection.request_names import capitalize

CREDENTIALS = {"token": "bearer token", "certificate": "client certificate", "none": "none"}
MAX_RULE_VALUES = 4


def name_briefly(user: str) -> str:
    """Name a user. The step of authentication shows the full name."""
    if not user.startswith(SERVICE_ACCOUNT):
        return user
    return f"ServiceAccount {user.rpartition(':')[2]}"


def describe_action(ask: AccessAttributes, *, has_scope: bool = True) -> str:
    name = f" named {ask.name}" if ask.name and has_scope else ""
    place = f" in namespace {ask.namespace}" if ask.namespace and has_scope else ""
    if has_scope and not (ask.namespace or ask.name or ask.path):
        place = " cluster-wide"
    return f"{ask.verb} {ask.path or ask.full_resource}{name}{place}"


def tell_authentication(passage: Passage, access: Access) -> Scene:
    user, credential = name_briefly(access.user), CREDENTIALS.get(passage.credential, "")
    values = {
        "credential": credential,
        "belongs to": passage.caller,
        "acts as" if passage.caller else "user": access.user,
        "groups": ", ".join(access.groups),
    }
    panel = make_panel("Who is asking?", *(make_entry(*one) for one in values.items() if one[1]))
    note = access.user.rpartition(":")[2] if access.user.startswith(SERVICE_ACCOUNT) else user
    if passage.caller:
        caller = name_briefly(passage.caller)
        why = f"It comes from {caller}, who may act as another user (kubectl --as)."
        return Scene(Caption(f"The request continues as {user}", why), panel, f"as {note}")
    why = f"The {credential or 'credential'} proves who is asking, but not what they may do."
    if passage.credential == "none":
        why = "The request has no credentials."
    return Scene(Caption(f"Authentication identifies {user}", why), panel, note)


def tell_authorization(access: Access, *, is_review: bool = False) -> Scene:
    user = name_briefly(access.user)
    action = describe_action(access.question, has_scope=not access.is_allowed)
    why, panel = explain_decision(access), show_decision(access)
    if not access.is_allowed:
        title = f"{capitalize(name_user(access.user))} may not {action}"
        return Scene(Caption(title, why, is_failure=True), panel, "not allowed", "failed")
    note = f"group {MASTERS}" if access.reason == MASTERS else "allowed"
    if grant := _get_grant(access):
        is_built_in = grant.binding[1].rpartition("/")[2].startswith("system:")
        note = "a built-in role" if is_built_in else name_object(grant.binding)
    if is_review:
        action, note = "ask the question", "may ask"
        why = f"Asking is a request too, and this is not yet its answer. {why}"
    return Scene(Caption(f"Authorization lets {user} {action}", why), panel, note)


def _get_grant(access: Access) -> Grant | None:
    """Return the binding that explains a decision, unless another authorizer has made it."""
    grants = (one for one in access.grants if (one.allows and one.applies) == access.is_allowed)
    return next(grants, None)


def explain_decision(access: Access) -> str:
    if access.reason == MASTERS:
        return f"Any user in the group {MASTERS} may do anything, so RBAC is not consulted."
    if _get_grant(access):
        grants = [one._asdict() for one in access.grants]
        return f"{capitalize(explain_access(Obj(access._asdict(), grants=grants)))}."
    if access.is_allowed:
        return f"It is allowed by {access.reason or 'a rule'}."
    return (
        access.reason
        or "No binding grants a role for that, and RBAC refuses whatever no role allows."
    )


def show_decision(access: Access) -> Panel:
    title, grant = f"May {name_briefly(access.user)} do this?", _get_grant(access)
    asked = _list_attributes(access.question)
    for field, value in (
        ("apiGroups", access.question.group),
        ("resourceNames", access.question.name),
    ):
        if not value and not (grant and field in grant.misses):
            asked.pop(field, None)
    if grant is None or grant.rule is None:
        entries = [make_entry(label, value) for label, value in asked.values()]
        if access.reason == MASTERS:
            entries.append(make_entry("allowed by", f"the group {MASTERS}", state="passed"))
        elif grant:
            lack = "has no rule for it" if grant.has_role else "does not exist"
            role = f"{name_object(grant.role)} {lack}"
            entries.append(make_entry("role", role, state="failed"))
        elif not access.is_allowed:
            entries.append(make_entry("allowed by", "no rule", state="failed"))
        return make_panel(title, *entries)
    entries = [_compare(grant, grant.rule, field, *one) for field, one in asked.items()]
    note = f"The rule is in {name_object(grant.role)}, which {name_object(grant.binding)} grants."
    columns = ("", "asked", "matching rule" if access.is_allowed else "nearest rule")
    return make_panel(title, *entries, columns=columns, note=note)


def _list_attributes(ask: AccessAttributes) -> dict[str, tuple[str, str]]:
    """Return the label and value of each attribute, by the field of a rule that has to match it."""
    if ask.path:
        return {"verbs": ("verb", ask.verb), "nonResourceURLs": ("path", ask.path)}
    return {
        "verbs": ("verb", ask.verb),
        "apiGroups": ("API group", ask.group or "(core)"),
        "resources": ("resource", ask.full_resource),
        "resourceNames": ("name", ask.name or "(any)"),
        "namespace": ("namespace", ask.namespace or "(cluster-wide)"),
    }


def _compare(grant: Grant, rule: Obj, field: str, label: str, asked: str) -> Entry:
    if field == "namespace":
        scope = grant.binding[1].rpartition("/")[0] or "(cluster-wide)"
        return make_entry(label, asked, scope, state="passed" if grant.applies else "failed")
    values = [one or "(core)" for one in rule.get(field) or ()]
    if len(values) > MAX_RULE_VALUES:
        values = [*sorted(values, key=lambda one: one != asked)[: MAX_RULE_VALUES - 1], "…"]
    text = ", ".join(values) or ("(any)" if field == "resourceNames" else "(none)")
    return make_entry(label, asked, text, state="failed" if field in grant.misses else "passed")
