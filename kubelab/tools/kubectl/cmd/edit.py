"""kubectl edit: open an object in an editor and send the changes as a patch.

The editor comes from KUBE_EDITOR or EDITOR. If the result is invalid, the file is reopened with
the error at the top, and saving it unchanged cancels the edit. Any other refusal ends the command.

Upstream: k8s.io/kubectl/pkg/cmd/util/editor.
"""

from __future__ import annotations

__lazy_modules__ = ["tempfile"]

import json
import os
import shlex
import sys
import tempfile
from typing import Any

from kubelab.api import kinds
from kubelab.api.errors import ApiError
from kubelab.api.formats import manifests
from kubelab.api.objects import Arr, Obj, annotations_of, get, name_of, with_
from kubelab.api.patching import strategic
from kubelab.api.rest import MERGE_PATCH, STRATEGIC_PATCH
from kubelab.sim.host import storage
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.cmd.apply.patcher import LAST_APPLIED, read_last_applied
from kubelab.tools.kubectl.errors import CommandError, format_server_error, make_command_error
from kubelab.tools.kubectl.paths import build_resource_path
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.resources import Target, fetch_targets, select_targets
from kubelab.tools.kubectl.session import Session

HEAD = (
    "# Please edit the object below. Lines beginning with a '#' will be ignored,\n"
    "# and an empty file will abort the edit. If an error occurs while saving this file will be\n"
    "# reopened with the relevant failures.\n#\n"
)
NO_EDITOR = (
    "no editor is available; set KUBE_EDITOR or EDITOR, or use kubectl patch, set or apply instead"
)


def edit(session: Session, args: list[str]) -> None:
    """Run `kubectl edit`."""
    _edit_objects(
        session,
        fetch_targets(session, select_targets(session, args, everything=True)),
        _save_object,
    )


def edit_last_applied(session: Session, args: list[str]) -> None:
    """Run `kubectl apply edit-last-applied`."""
    noted = []
    for target, obj in fetch_targets(session, select_targets(session, args)):
        if LAST_APPLIED in annotations_of(obj):
            noted.append((target, read_last_applied(obj)))
    _edit_objects(session, noted, _save_last_applied)


def edit_before_create(session: Session, target: Target, obj: Obj) -> Obj | None:
    """Edit an object for `kubectl create --edit`. Return None if the edit is canceled."""
    edited: list[Obj] = []
    _edit_objects(session, [(target, obj)], lambda *args: edited.append(args[-1]), is_new=True)
    return edited[0] if edited else None


def _edit_objects(
    session: Session, found: list[tuple[Target, Obj]], store: Any, *, is_new: bool = False
) -> None:
    """Edit one object, or several as a List, until the edit is saved or canceled."""
    if session.failed or not found:
        return
    objects = [output.without_managed_fields(obj) for _, obj in found]
    whole = objects[0]
    if len(objects) > 1:
        whole = Obj(apiVersion="v1", items=Arr(objects), kind="List", metadata=Obj())
    form = session.flags.get_string("output", "yaml")
    original = output.to_json(whole) + "\n" if form == "json" else output.to_yaml(whole)
    text, why, path = original, "", ""
    console = session.console
    launch_editor = _launch_editor if console is None else console.edit
    remove_file = os.unlink if console is None else console.remove_file
    while True:
        before = text
        text, path = launch_editor(f"{HEAD}{why}{text}", form)
        text = "".join(line for line in text.splitlines(True) if not line.startswith("#"))
        if not why and text == original:
            remove_file(path)
            session.warn("Edit cancelled, no changes made.")
            return
        if why and text == before:
            session.warn(f'A copy of your changes has been stored to "{path}"')
            raise make_command_error("Edit cancelled, no valid changes were saved.")
        refusals: list[ApiError] = []
        try:
            edited = _parse_edited(text, len(found))
            for (target, _), old, new in zip(found, objects, edited, strict=True):
                _check_identity(old, new, path, is_new=is_new)
                if new == old:
                    session.warn(f"{target.shown} skipped")
                    continue
                try:
                    store(session, target, old, new)
                except ApiError as error:
                    refusals.append(error)
                    session.record_failure(_describe_refusal(target, error))
        except _InvalidEditError as error:
            target = found[0][0]
            reasons = "".join(f"# {line}\n" for line in str(error).splitlines() if line)
            why = f'# {target.kind.resource} "{target.name}" was not valid:\n{reasons}#\n'
            session.warn(f'error: {target.kind.resource} "{target.name}" is invalid')
            continue
        if not refusals:
            remove_file(path)
        elif all(refusal.code == 404 for refusal in refusals):
            session.warn(f'The edits you made on deleted resources have been saved to "{path}"')
        else:
            session.warn(f"You can run `kubectl replace -f {path}` to try this update again.")
        return


def _describe_refusal(target: Target, error: ApiError) -> CommandError:
    problem = f"could not be patched: {error.status.get('message', '')}"
    if error.code == 404:
        problem = "could not be found on the server"
    return make_command_error(f'{target.kind.resource} "{target.name}" {problem}')


class _InvalidEditError(Exception):
    """Raised when the edited text is invalid. The message is shown as comments in the file."""


def _launch_editor(text: str, form: str) -> tuple[str, str]:
    """Open text in the editor. Return the result and the file's path."""
    filesystem.check_writes_allowed("an editor")
    editor = os.environ.get("KUBE_EDITOR") or os.environ.get("EDITOR")
    if not editor and sys.stdin.isatty():
        editor = "vi"
    if not editor or sys.platform == "emscripten":
        raise make_command_error(NO_EDITOR)
    import subprocess

    handle, path = tempfile.mkstemp(f".{form}", "kubectl-edit-")
    with os.fdopen(handle, "w", encoding="utf-8") as file:
        file.write(text)
    try:
        command = shlex.split(storage.keep_windows_paths(editor))
        ended = subprocess.run([*command, path], check=False)
    except OSError:
        raise make_command_error(f'unable to launch the editor "{editor}"') from None
    if ended.returncode:
        raise make_command_error(f'there was a problem with the editor "{editor}"')
    return manifests.read_file(path), path


def _parse_edited(text: str, count: int) -> list[Obj]:
    try:
        objects = manifests.load(text)
    except manifests.ManifestError as error:
        message = f'<nil>: Invalid value: "The edited file failed validation": {error}'
        raise _InvalidEditError(f"* {message}") from None
    if len(objects) != count:
        raise _InvalidEditError(
            "* The edited file had a syntax error: the number of objects changed"
        )
    return [output.without_managed_fields(obj) for obj in objects]


def _check_identity(old: Obj, new: Obj, path: str, *, is_new: bool) -> None:
    """Fail if the apiVersion or kind was changed, or the name of an existing object."""
    fields = [("apiVersion",), ("kind",), *([] if is_new else [("metadata", "name")])]
    if any(get(old, *field) != get(new, *field) for field in fields):
        raise CommandError(
            f'A copy of your changes has been stored to "{path}"\n'
            "error: At least one of apiVersion, kind and name was changed"
        )


def _save_object(session: Session, target: Target, old: Obj, new: Obj) -> None:
    """Send the changes as a patch."""
    kind = target.kind
    custom = kinds.find(kind.api_version, kind.kind) is None
    change = strategic.create_three_way_patch(old, new, old, kind)
    if session.flags.on("output-patch"):
        session.print(f"Patch: {output.compact_json(change)}")
    _send_patch(session, target, change, MERGE_PATCH if custom else STRATEGIC_PATCH, "edited")


def _save_last_applied(session: Session, target: Target, old: Obj, new: Obj) -> None:
    """Save an edited last-applied annotation."""
    text = output.compact_json(new) + "\n"
    change = with_(Obj(), ("metadata", "annotations", LAST_APPLIED), text)
    _send_patch(session, target, change, MERGE_PATCH, "edited")


def _send_patch(session: Session, target: Target, change: Obj, media: str, verb: str) -> None:
    manager = session.flags.get_string("field-manager", "kubectl-edit")
    path = build_resource_path(
        target.kind, target.namespace, target.name, session.flags.get_string("subresource")
    )
    asked = f"{path}?fieldManager={manager}&fieldValidation=Strict"
    try:
        obj = session.call("PATCH", asked, json.dumps(change).encode(), {"Content-Type": media})
    except ApiError as error:
        # A 400 stands in for the real kubectl's own validation of the file.
        if error.code not in (400, 422):
            raise
        causes = get(error.status, "details", "causes", default=())
        lines = [f"* {cause.get('field', '')}: {cause.get('message', '')}" for cause in causes]
        raise _InvalidEditError("\n".join(lines) or f"* {format_server_error(error)}") from None
    shown = f"{target.shown.rpartition('/')[0]}/{name_of(obj)}"
    output.print_result(session, obj, shown, verb)
