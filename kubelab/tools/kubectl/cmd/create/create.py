"""kubectl create: create objects from files or from flags.

Each subcommand has a generator function that builds the object with the same fields as the real
kubectl. Defaults are left to the server.

Upstream: k8s.io/kubectl/pkg/cmd/create.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

from kubelab.api import kinds
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, freeze, name_of, with_, without
from kubelab.tools.kubectl.cmd.apply.apply import build_query
from kubelab.tools.kubectl.cmd.apply.patcher import with_last_applied, without_resource_version
from kubelab.tools.kubectl.cmd.create import configmap_secret, rbac
from kubelab.tools.kubectl.cmd.create.cronjob import generate_cronjob
from kubelab.tools.kubectl.cmd.create.deployment import generate_deployment
from kubelab.tools.kubectl.cmd.create.ingress import generate_ingress
from kubelab.tools.kubectl.cmd.create.job import generate_job
from kubelab.tools.kubectl.cmd.create.namespace import generate_namespace
from kubelab.tools.kubectl.cmd.create.pdb import generate_pdb
from kubelab.tools.kubectl.cmd.create.priorityclass import generate_priority_class
from kubelab.tools.kubectl.cmd.create.quota import generate_quota
from kubelab.tools.kubectl.cmd.create.service import SERVICE_TYPES, generate_service
from kubelab.tools.kubectl.cmd.create.serviceaccount import generate_service_account
from kubelab.tools.kubectl.cmd.create.token import create_token
from kubelab.tools.kubectl.cmd.edit import edit_before_create
from kubelab.tools.kubectl.cmd.kustomize.name_references import compute_content_hash
from kubelab.tools.kubectl.cmd.replace import send_raw
from kubelab.tools.kubectl.errors import build_usage_error, make_command_error
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.resources import from_files, get_kind_word
from kubelab.tools.kubectl.session import Session, get_dry_run_suffix

# The text after "failed to create", where it is not "TYPE:". None means that the server's error is
# shown unchanged.
ERROR_LABELS: dict[str, str | None] = {
    "secret": "secret",
    "poddisruptionbudget": "poddisruptionbudgets:",
    "role": None,
    "clusterrole": None,
    "namespace": None,
    **{f"service {form}": f"{name} service:" for form, name in SERVICE_TYPES.items()},
}


def run(session: Session, args: list[str]) -> None:
    """Run `kubectl create`."""
    if session.files and session.flags.has("raw"):
        send_raw(session, "POST")
        return
    if session.files:
        _create_from_files(session)
        return
    if not args:
        raise make_command_error("must specify one of -f and -k")
    word = args[0]
    if word == "token":
        create_token(session, args[1:])
        return
    if word not in GENERATORS:
        raise build_usage_error("create", f"Unexpected args: [{' '.join(args)}]")
    generated = GENERATORS[word](session, args[1:])
    if session.flags.on("append-hash"):
        name = generated["metadata"]["name"]
        generated["metadata"]["name"] = f"{name}-{compute_content_hash(generated, name)}"
    obj = freeze(generated)
    if session.flags.on("save-config"):
        obj = with_last_applied(obj, declared=True)
    if word == "service":
        word = f"{word} {args[1]}"
    create_object(session, obj, ERROR_LABELS.get(word, f"{word}:"))


def _create_from_files(session: Session) -> None:
    ending = get_dry_run_suffix(session)
    for target in from_files(session):
        assert target.obj is not None
        obj = target.obj
        if target.namespace:
            obj = with_(obj, ("metadata", "namespace"), target.namespace)
        if session.flags.on("edit"):
            if (edited := edit_before_create(session, target, obj)) is None:
                continue
            obj = edited
        if session.flags.on("save-config"):
            obj = with_last_applied(obj)
        if session.flags.get_string("dry-run") != "client":
            path = (
                f"{build_resource_path(target.kind, target.namespace)}"
                f"?{build_query(session, 'kubectl-create')}"
            )
            try:
                obj = session.call("POST", path, without_resource_version(obj))
            except ApiError as error:
                session.record_failure(error, f'error when creating "{target.source}"')
                continue
        shown = f"{get_kind_word(target.kind)}/{name_of(obj)}"
        output.print_result(session, obj, shown, "created" + ending)


def create_object(
    session: Session,
    obj: Obj,
    unmade: str | None = None,
    manager: str = "kubectl-create",
    done: str = "created",
) -> Obj:
    """Create a generated object, print the `done` message and return the result.

    If `unmade` is given, errors are reported as "failed to create", followed by that text.
    """
    kind = kinds.get_by_kind(obj["apiVersion"], obj["kind"])
    flags, ending = session.flags, get_dry_run_suffix(session)
    namespaced = kind.namespaced
    if session.flags.get_string("dry-run") != "client":
        if namespaced:
            obj = with_(obj, ("metadata", "namespace"), session.namespace)
        path = (
            f"{build_resource_path(kind, session.namespace if namespaced else '')}"
            f"?{build_query(session, manager)}"
        )
        try:
            obj = session.call("POST", path, _without_status(obj))
        except ApiError as error:
            if unmade is None:
                raise
            raise make_command_error(
                f"failed to create {unmade} {error.status.get('message', '')}"
            ) from None
    elif namespaced and flags.has("namespace"):
        obj = with_(obj, ("metadata", "namespace"), session.namespace)
    shown = f"{get_kind_word(kind)}/{name_of(obj)}"
    output.print_result(session, obj, shown, done + ending, as_sent=True)
    return obj


def _without_status(obj: Obj) -> Obj:
    """Remove the empty status, which kubectl shows only in a dry run."""
    return without(obj, ("status",))  # type: ignore[no-any-return]


GENERATORS: dict[str, Callable[[Session, list[str]], Any]] = {
    "namespace": generate_namespace,
    "serviceaccount": generate_service_account,
    "deployment": generate_deployment,
    "configmap": configmap_secret.generate_config_map,
    "secret": configmap_secret.generate_secret,
    **rbac.GENERATORS,
    "service": generate_service,
    "job": generate_job,
    "cronjob": generate_cronjob,
    "ingress": generate_ingress,
    "poddisruptionbudget": generate_pdb,
    "quota": generate_quota,
    "priorityclass": generate_priority_class,
}
