"""kubectl patch: apply a strategic, merge or JSON patch to an object.

Upstream: k8s.io/kubectl/pkg/cmd/patch.
"""

from __future__ import annotations

import json

from kubelab.api.errors import ApiError
from kubelab.api.formats import manifests
from kubelab.api.kinds import Kind
from kubelab.api.objects import Obj, freeze
from kubelab.api.patching.patch import apply_json_patch, merge_patch
from kubelab.api.patching.strategic import strategic_merge_patch
from kubelab.api.rest import JSON_PATCH, MERGE_PATCH, STRATEGIC_PATCH
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.cmd.util import get_resource_version, is_client_dry_run, send_patch
from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.resources import Target, select_targets
from kubelab.tools.kubectl.session import Session, get_dry_run_suffix

PATCHES = {"json": JSON_PATCH, "merge": MERGE_PATCH, "strategic": STRATEGIC_PATCH}


def patch(session: Session, args: list[str]) -> None:
    """Run `kubectl patch`."""
    flags = session.flags
    form = flags.get_string("type", "strategic").lower()
    if form not in PATCHES:
        raise make_command_error(f'--type must be one of [json merge strategic], not "{form}"')
    if not flags.has("patch") and not flags.has("patch-file"):
        raise make_command_error(
            "must specify --patch or --patch-file containing the contents of the patch"
        )
    body = _patch_json(_patch_text(session))
    subresource, ending = flags.get_string("subresource"), get_dry_run_suffix(session)
    if flags.on("local") and not session.files:
        raise make_command_error("cannot specify --local and server resources")
    for target in select_targets(session, args):
        try:
            if flags.on("local"):
                before = target.obj or Obj()
            else:
                before = session.get(target.kind, target.namespace, target.name, subresource)
            if is_client_dry_run(session) or flags.on("local"):
                after = _patch_locally(before, body, form, target.kind)
            else:
                after = send_patch(
                    session, target, body, PATCHES[form], "kubectl-patch", subresource
                )
        except ApiError as error:
            _report_error(session, target, error, PATCHES[form])
            continue
        same = (
            before == after
            if not get_resource_version(after)
            else get_resource_version(before) == get_resource_version(after)
        )
        same = same and not ending
        ending = "" if flags.get_string("dry-run") == "server" else ending
        word = "patched (no change)" if same else "patched"
        shown = target.shown
        if subresource == "scale":
            shown = f"scale.autoscaling/{target.name}"
        output.print_result(session, after, shown, word + ending)


def _patch_text(session: Session) -> str:
    flags = session.flags
    if not flags.has("patch-file"):
        return flags.get_string("patch")
    if flags.has("patch"):
        raise make_command_error("cannot specify --patch and --patch-file together")
    path = flags.get_string("patch-file")
    try:
        return filesystem.read_manifest(path)
    except OSError:
        raise make_command_error(
            f"unable to read patch file: open {path}: no such file or directory"
        ) from None


def _patch_locally(obj: Obj, body: bytes, form: str, kind: Kind) -> Obj:
    """Apply a patch locally. Raises ApiError if it is invalid."""
    change = json.loads(body)
    if form == "json":
        changed: Obj = apply_json_patch(obj, change)
    elif form == "merge":
        changed = merge_patch(obj, freeze(change))
    else:
        changed = strategic_merge_patch(obj, change, kind)
    return changed


def _report_error(session: Session, target: Target, error: ApiError, form: str) -> None:
    """Report an API error, naming the kind if it does not support the patch type."""
    if error.code != 415:
        session.record_failure(error)
        return
    kind = f"{target.kind.api_version}, Kind={target.kind.kind}"
    message = error.status.get("message", "")
    session.record_failure(CommandError(f"error: {form} is not supported by {kind}: {message}"))


def _patch_json(text: str) -> bytes:
    """Convert a YAML patch to JSON. Text that looks like JSON is sent unchanged."""
    if text.lstrip().startswith(("{", "[")):
        return text.encode()
    try:
        document = manifests.load_documents(text)
    except manifests.ManifestError as error:
        raise make_command_error(f'unable to parse "{text}": {error}') from None
    return json.dumps(document[0] if document else {}).encode()
