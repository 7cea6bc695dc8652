"""kubectl auth: inspect the current user's identity and permissions.

Upstream: k8s.io/kubectl/pkg/cmd/auth.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import kinds
from kubelab.api.objects import Obj
from kubelab.tools.kubectl.cmd import auth_reconcile
from kubelab.tools.kubectl.cmd.create import rbac
from kubelab.tools.kubectl.cmd.describe.policy import build_rule_rows
from kubelab.tools.kubectl.errors import CommandError
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.printers import output, tabwriter
from kubelab.tools.kubectl.printers.prefix_writer import format_list
from kubelab.tools.kubectl.resources import resolve_kind
from kubelab.tools.kubectl.session import Session

# The standard RBAC verbs, plus those for certificates.
VERBS = (*rbac.VERBS, "approve", "attest", "sign")
URL_VERBS = rbac.URL_VERBS
REVIEWS = "authorization.k8s.io/v1"


def auth(session: Session, args: list[str]) -> None:
    """Run `kubectl auth can-i`, `whoami` or `reconcile`."""
    if args[:1] == ["whoami"]:
        _whoami(session)
    elif args[:1] == ["can-i"]:
        _can_i(session, args[1:])
    else:
        auth_reconcile.run(session)


def _create_review(session: Session, api_version: str, kind: str, spec: Any) -> Obj:
    row = kinds.get_by_kind(api_version, kind)
    body: dict[str, Any] = {"apiVersion": api_version, "kind": kind, "metadata": {}}
    if spec:
        body["spec"] = spec
    answer: Obj = session.call("POST", build_resource_path(row), body)
    return answer


def _whoami(session: Session) -> None:
    review = _create_review(session, "authentication.k8s.io/v1", "SelfSubjectReview", {})
    form = session.flags.get_string("output")
    if form:
        session.out.append(output.render(review, form, as_sent=True))
        return
    user = (review.get("status") or {}).get("userInfo") or {}
    rows = [["ATTRIBUTE", "VALUE"], ["Username", user.get("username", "")]]
    if user.get("uid"):
        rows.append(["UID", user["uid"]])
    if user.get("groups"):
        rows.append(["Groups", f"[{' '.join(user['groups'])}]"])
    session.out.append(tabwriter.format_rows(rows))


def _can_i(session: Session, args: list[str]) -> None:
    flags = session.flags
    if flags.on("list"):
        _list_rules(session)
        return
    if len(args) != 2:
        raise CommandError(
            "error: you must specify two arguments: verb resource or verb resource/resourceName.\n"
            "See 'kubectl auth can-i -h' for help and examples."
        )
    verb, what = args[0], args[1]
    strange = f"Warning: verb '{verb}' is not a known verb\n"
    spec: dict[str, Any]
    if what.startswith("/"):
        if verb not in URL_VERBS:
            session.warn(strange)
        spec = {"nonResourceAttributes": {"path": what, "verb": verb}}
    else:
        word, _, name = what.partition("/")
        attributes = {"verb": verb, "resource": word, "name": name}
        try:
            kind = resolve_kind(session, word) if word != "*" else None
        except CommandError:
            kind = None
            plural, _, group = word.partition(".")
            where = f" in group '{group}'" if group else ""
            text = f"Warning: the server doesn't have a resource type '{plural}'{where}\n"
            session.warn(text)
        if verb not in VERBS:
            session.warn(strange)
        if kind is not None:
            attributes.update(group=kind.group, resource=kind.plural)
        if kind is None or kind.namespaced:
            attributes["namespace"] = "" if flags.on("all-namespaces") else session.namespace
        else:
            session.warn(
                f"Warning: resource '{kind.plural}' is not namespace scoped"
                + (f" in group '{kind.group}'" if kind.group else "")
                + "\n"
            )
        if flags.has("subresource"):
            attributes["subresource"] = flags.get_string("subresource")
        spec = {"resourceAttributes": {key: value for key, value in attributes.items() if value}}
    review = _create_review(session, REVIEWS, "SelfSubjectAccessReview", spec)
    status = review.get("status") or {}
    allowed = bool(status.get("allowed"))
    if not flags.on("quiet"):
        why = f" - {status['reason']}" if status.get("reason") and not allowed else ""
        session.print("yes" if allowed else f"no{why}")
    session.failed = 0 if allowed else 1


def _list_rules(session: Session) -> None:
    spec = {"namespace": session.namespace}
    review = _create_review(session, REVIEWS, "SelfSubjectRulesReview", spec)
    status = review.get("status") or {}
    head = ["Resources", "Non-Resource URLs", "Resource Names", "Verbs"]
    rows = [] if session.flags.on("no-headers") else [head]
    granted = [*(status.get("resourceRules") or ()), *(status.get("nonResourceRules") or ())]
    for resource, urls, names, verbs in build_rule_rows(granted):
        rows.append([resource, format_list(urls), format_list(names), format_list(verbs)])
    session.out.append(tabwriter.format_rows(rows))
