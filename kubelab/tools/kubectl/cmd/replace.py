"""kubectl replace: overwrite objects with their manifests.

Upstream: k8s.io/kubectl/pkg/cmd/replace.
"""

from __future__ import annotations

from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, get, with_
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.cmd.apply import patcher
from kubelab.tools.kubectl.cmd.apply.apply import build_query, with_namespace
from kubelab.tools.kubectl.cmd.delete import delete_targets
from kubelab.tools.kubectl.errors import make_command_error
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.resources import Target, from_files, read_sources
from kubelab.tools.kubectl.session import Session, get_dry_run_suffix


def replace(session: Session, args: list[str]) -> None:
    """Run `kubectl replace`."""
    if not session.files:
        raise make_command_error("must specify one of -f and -k")
    if session.flags.has("raw"):
        send_raw(session, "PUT")
        return
    for flag in ("grace-period", "timeout"):
        if session.flags.has(flag) and not session.flags.on("force"):
            raise make_command_error(f"--{flag} must have --force specified")
    ending = get_dry_run_suffix(session)
    targets = from_files(session)
    if session.flags.on("force") and not ending:
        if not _delete_first(session, targets):
            return
    for target in targets:
        try:
            obj = _replace_object(session, target)
        except ApiError as error:
            session.record_failure(error, f'error when replacing "{target.source}"')
            continue
        output.print_result(session, obj, target.shown, "replaced" + ending)


def _delete_first(session: Session, targets: list[Target]) -> bool:
    """Delete the objects that exist, and return whether that has succeeded."""
    existing = [target for target in targets if _read_if_allowed(session, target) is not None]
    complaints = session.complaints
    delete_targets(session, existing, told=False)
    if session.complaints > complaints:
        return False
    if session.is_restricted:
        # The real kubectl polls until each object is gone, which needs `get`.
        for target in existing:
            session.find(target.kind, target.namespace, target.name)
    return True


def _read_if_allowed(session: Session, target: Target) -> Obj | None:
    """Return the live object, None if it is missing, or an empty one if `get` is forbidden."""
    try:
        with session.ignoring(403):
            return session.find(target.kind, target.namespace, target.name)
    except ApiError as error:
        if error.code != 403:
            raise
        return Obj()


def send_raw(session: Session, method: str) -> None:
    """Send a file unchanged to the `--raw` path and print the raw response."""
    files, path = session.flags.get_list("filename"), session.flags.get_string("raw")
    if len(files) != 1 or filesystem.is_directory(files[0]):
        raise make_command_error("--raw can only use a single local file or stdin")
    if not path.startswith("/"):
        raise make_command_error(
            f'--raw must be a valid URL path: parse "{path}": invalid URI for request'
        )
    [(_, text)] = read_sources(session, files[0])
    answer = session.call(method, path, text.encode(), {"Content-Type": "application/json"})
    session.out.append(output.format_raw(answer, path))


def _replace_object(session: Session, target: Target) -> Obj:
    obj = with_namespace(target)
    if session.flags.get_string("dry-run") == "client":
        return obj
    asked = build_query(session, "kubectl-replace")
    if session.flags.on("force"):
        path = f"{build_resource_path(target.kind, target.namespace)}?{asked}"
        created: Obj = session.call("POST", path, patcher.without_resource_version(obj))
        return created
    live = _read_if_allowed(session, target)
    if live and not get(obj, "metadata", "resourceVersion"):
        version = get(live, "metadata", "resourceVersion")
        obj = with_(obj, ("metadata", "resourceVersion"), version)
    path = f"{build_resource_path(target.kind, target.namespace, target.name)}?{asked}"
    stored: Obj = session.call("PUT", path, obj)
    return stored
