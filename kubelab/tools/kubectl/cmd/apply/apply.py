"""kubectl apply: create or update objects so that they match their manifests.

Upstream: k8s.io/kubectl/pkg/cmd/apply.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from typing import Any

from kubelab.api.errors import ApiError
from kubelab.api.objects import Arr, Obj, annotations_of, get, name_of, with_
from kubelab.api.rest import MERGE_PATCH
from kubelab.tools.kubectl.cmd import edit
from kubelab.tools.kubectl.cmd.apply import patcher, prune, server_side
from kubelab.tools.kubectl.cmd.delete import delete_targets
from kubelab.tools.kubectl.errors import CommandError, format_server_error, make_command_error
from kubelab.tools.kubectl.flags import FALSE
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.resources import (
    Target,
    fetch_targets,
    from_files,
    get_kind_word,
    select_targets,
)
from kubelab.tools.kubectl.session import Session, get_dry_run_suffix

CLIENT_SIDE = "kubectl-client-side-apply"
MISSING = (
    "Warning: resource {} is missing the {} annotation which is required by kubectl apply. "
    "kubectl apply should only be used on resources created declaratively by either kubectl create "
    "--save-config or kubectl apply. The missing annotation will be patched automatically."
)
DELETING = "Warning: Detected changes to resource {} which is currently being deleted."


class RequestError(ApiError):
    """An API error, together with the method and body of the request that caused it."""

    def __init__(self, error: ApiError, method: str, sent: Any) -> None:
        super().__init__(error.status)
        self.method, self.sent = method, sent


def build_query(session: Session, manager: str) -> str:
    """Build a write's query string from the field manager, validation and dry-run flags."""
    flags = session.flags
    given = flags.get_string("validate", "strict").lower()
    level = "Ignore" if given in ("ignore", *FALSE) else "Warn" if given == "warn" else "Strict"
    manager = flags.get_string("field-manager", manager)
    dry = "&dryRun=All" if flags.get_string("dry-run") == "server" else ""
    return f"fieldManager={manager}&fieldValidation={level}{dry}"


def apply(session: Session, args: list[str]) -> None:
    """Run `kubectl apply` or one of its `*-last-applied` subcommands."""
    flags = session.flags
    if args[:1] == ["view-last-applied"]:
        _view_last_applied(session, args[1:])
        return
    if args[:1] == ["edit-last-applied"]:
        edit.edit_last_applied(session, args[1:])
        return
    if args[:1] == ["set-last-applied"]:
        _set_last_applied(session)
        return
    if args:
        raise make_command_error(
            f"Unexpected args: [{' '.join(args)}]\nSee 'kubectl apply -h' for help and examples"
        )
    if not session.files:
        raise make_command_error("must specify one of -f and -k")
    ending = get_dry_run_suffix(session)
    check_flags(session)
    prune.validate_flags(session)
    applied: list[tuple[Target, Obj]] = []
    targets = from_files(session)
    for invalid in session.later:
        session.note_refusal(invalid)
    for target in targets:
        try:
            if flags.on("server-side"):
                asked = build_query(session, server_side.MANAGER)
                obj = server_side.apply(session, target, with_namespace(target), asked)
                word = "serverside-applied"
            else:
                obj, word = _apply_client_side(session, target)
        except ApiError as error:
            if target.kind.built_in_name == "Secret":
                # The error can quote the Secret's values, which must not enter the trace.
                session.note_refusal(CommandError(f"Secret {target.name} got status {error.code}"))
            else:
                session.note_refusal(error)
            session.record_failure(
                error, "" if flags.on("server-side") else _write_error_context(error, target)
            )
            continue
        except CommandError as error:
            session.note_refusal(error)
            session.record_failure(error)
            continue
        applied.append((target, obj))
        if flags.get_string("output") in ("", "name"):
            shown = f"{get_kind_word(target.kind)}/{name_of(obj)}"
            output.print_result(session, obj, shown, word + ending)
    objects = [obj for _, obj in applied]
    if objects and flags.get_string("output") not in ("", "name"):
        listed = Obj(apiVersion="v1", items=Arr(objects), kind="List", metadata=Obj())
        output.print_object(
            session, objects[0] if len(objects) == 1 else listed, flags.get_string("output")
        )
    if flags.on("prune") and not session.failed:
        prune.prune(session, applied, ending)


def check_flags(session: Session) -> None:
    """Reject combinations of flags that contradict each other."""
    flags = session.flags
    if flags.on("force-conflicts") and not flags.on("server-side"):
        raise make_command_error("--force-conflicts only works with --server-side")
    if flags.on("server-side") and flags.get_string("dry-run") == "client":
        raise make_command_error(
            "--dry-run=client doesn't work with --server-side (did you mean --dry-run=server "
            "instead?)"
        )
    if flags.on("force") and flags.on("server-side"):
        raise make_command_error("--force cannot be used with --server-side")
    if flags.on("force") and flags.get_string("dry-run") == "server":
        raise make_command_error("--dry-run=server cannot be used with --force")


def _get_retrieval_error_context(target: Target) -> str:
    return (
        f"error when retrieving current configuration of:\n{_format_target(target)}\nfrom server "
        "for: "
        f'"{target.source}"'
    )


def _check_patch(session: Session, target: Target, desired: Obj, live: Obj) -> None:
    """Fail as kubectl does if no patch can be computed, such as when a merge key is missing."""
    try:
        patcher.create_patch(target.kind, desired, live)
    except ApiError as error:
        reason = error.status.get("message")
        session.warn(f"warning: error calculating patch from openapi v3 spec: {reason}")
        raise make_command_error(
            f'error when applying patch:\n\nto:\n{_format_target(target)}\nfor: "{target.source}": '
            f'error when patching "{target.source}": creating patch with:\n'
            f"original:\n{annotations_of(live).get(patcher.LAST_APPLIED, '')}\n"
            f"modified:\n{output.compact_json(desired)}\n\n"
            f"current:\n{output.compact_json(live)}\n\nfor: {reason}"
        ) from None


def _write_error_context(error: ApiError, target: Target) -> str:
    """Return the context that kubectl prints before an error from a write."""
    method = error.method if isinstance(error, RequestError) else "POST"
    if error.code == 404 and method == "GET":
        return ""
    if isinstance(error, RequestError) and method == "PATCH":
        sent = json.dumps(error.sent, separators=(",", ":"), sort_keys=True, ensure_ascii=False)
        return (
            f"error when applying patch:\n{sent}\nto:\n{_format_target(target)}\nfor: "
            f'"{target.source}": '
            f'error when patching "{target.source}"'
        )
    return f'error when creating "{target.source}"'


def _format_target(target: Target) -> str:
    """Identify an object as kubectl does in error messages."""
    kind, version = target.kind, f"{target.kind.group}/{target.kind.version}"
    return (
        f'Resource: "{version}, Resource={kind.plural}", GroupVersionKind: "{version}, '
        f'Kind={kind.kind}"\nName: "{target.name}", Namespace: "{target.namespace}"'
    )


def _apply_client_side(session: Session, target: Target) -> tuple[Obj, str]:
    """Apply an object with a three-way merge. A client dry run only computes the result."""
    obj = with_namespace(target)
    prefix = get(obj, "metadata", "generateName")
    if prefix:
        raise make_command_error(f"from {prefix}: cannot use generate name with apply")
    if not target.name:
        raise make_command_error(
            f"{_get_retrieval_error_context(target)}: resource name may not be empty"
        )
    try:
        live = session.find(target.kind, target.namespace, target.name)
    except ApiError as error:
        raise CommandError(
            format_server_error(error, _get_retrieval_error_context(target))
        ) from None
    if live is not None and patcher.LAST_APPLIED not in annotations_of(live):
        session.warn(MISSING.format(f"{target.kind.plural}/{target.name}", patcher.LAST_APPLIED))
    if live is not None and get(live, "metadata", "deletionTimestamp"):
        session.warn(DELETING.format(target.name))
    if live is not None:
        _check_patch(session, target, patcher.with_last_applied(obj), live)
    if session.flags.get_string("dry-run") == "client":
        desired = patcher.with_last_applied(obj)
        if live is None:
            return desired, "created"
        merged = patcher.apply_locally(target.kind, desired, live)
        return merged or live, "configured" if merged else "unchanged"
    try:
        return patcher.apply_object(make_writer(session, CLIENT_SIDE), obj, kind=target.kind)
    except ApiError as error:
        if live is None or error.code not in (409, 422) or not session.flags.on("force"):
            raise
    delete_targets(session, [target], silent=True)
    return patcher.apply_object(make_writer(session, CLIENT_SIDE), obj, kind=target.kind)[
        0
    ], "configured"


def with_namespace(target: Target) -> Obj:
    """Return the target's object with its namespace set."""
    assert target.obj is not None
    if not target.namespace:
        return target.obj
    placed: Obj = with_(target.obj, ("metadata", "namespace"), target.namespace)
    return placed


def make_writer(session: Session, manager: str) -> Callable[..., Any]:
    """Return a `call` function that uses this command's query parameters for writes."""

    def call(method: str, path: str, body: Any = None, headers: Any = None) -> Any:
        head, _, _ = path.partition("?")
        asked = f"{head}?{build_query(session, manager)}" if method != "GET" else path
        try:
            return session.call(method, asked, body, headers)
        except ApiError as error:
            raise RequestError(error, method, body) from None

    return call


def _serialize_last_applied(obj: Obj) -> str:
    """Serialize an object for the last-applied annotation, omitting empty annotations."""
    plain = json.loads(annotations_of(patcher.with_last_applied(obj))[patcher.LAST_APPLIED])
    if not plain["metadata"]["annotations"]:
        del plain["metadata"]["annotations"]
    return output.compact_json(plain) + "\n"


def _view_last_applied(session: Session, args: list[str]) -> None:
    for target, obj in fetch_targets(session, select_targets(session, args)):
        text = annotations_of(obj).get(patcher.LAST_APPLIED)
        if text is None:
            # kubectl prints nothing for an object that was named on the command line.
            if target.source:
                raise make_command_error(
                    "error when no last-applied-configuration annotation found on resource: "
                    f'{target.name}\n "{target.source}": <nil>'
                )
            continue
        applied = patcher.read_last_applied(obj)
        if session.flags.get_string("output", "yaml") == "json":
            session.print(json.dumps(applied, indent=2, sort_keys=True))
        else:
            session.out.append(output.to_yaml(applied))


def _set_last_applied(session: Session) -> None:
    ending = get_dry_run_suffix(session)
    for target, obj in fetch_targets(session, from_files(session)):
        if patcher.LAST_APPLIED not in annotations_of(obj) and not session.flags.on(
            "create-annotation"
        ):
            raise make_command_error(
                f"no last-applied-configuration annotation found on resource: {target.name}, "
                "to create the annotation, run the command with --create-annotation"
            )
        text = _serialize_last_applied(with_namespace(target))
        if annotations_of(obj).get(patcher.LAST_APPLIED) == text:
            session.print(f"set-last-applied {target.name}: no changes required.")
            continue
        if not ending:
            body = {"metadata": {"annotations": {patcher.LAST_APPLIED: text}}}
            path = build_resource_path(target.kind, target.namespace, target.name)
            headers = {"Content-Type": MERGE_PATCH}
            obj = session.call("PATCH", f"{path}?fieldManager=kubectl", body, headers)
        output.print_result(session, obj, target.shown, "configured" + ending)
