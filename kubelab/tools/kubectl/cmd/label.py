"""kubectl label: add, change or remove labels. `kubectl annotate` shares this code.

Upstream: k8s.io/kubectl/pkg/cmd/label.
"""

from __future__ import annotations

from typing import Any

from kubelab.api import names
from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, annotations_of, labels_of
from kubelab.api.patching.patch import merge_patch
from kubelab.api.rest import MERGE_PATCH
from kubelab.tools.kubectl.cmd.util import is_client_dry_run, send_patch
from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.resources import Target, fetch_targets, from_files, select_targets
from kubelab.tools.kubectl.session import CAUSE, Session, get_dry_run_suffix


def label(session: Session, args: list[str]) -> None:
    """Run `kubectl label`."""
    update_metadata(session, args, "labels")


def parse_arguments(args: list[str]) -> tuple[list[str], dict[str, str], list[str]]:
    """Split arguments into resources, pairs to set and keys to remove."""
    objects: list[str] = []
    pairs: dict[str, str] = {}
    removed: list[str] = []
    for arg in args:
        key, equals, value = arg.partition("=")
        if equals and key:
            pairs[key] = value
        elif arg.endswith("-") and len(arg) > 1:
            removed.append(arg[:-1])
        elif pairs or removed:
            raise make_command_error(f"all resources must be specified before label changes: {arg}")
        else:
            objects.append(arg)
    return objects, pairs, removed


def update_metadata(session: Session, args: list[str], field: str) -> None:
    flags = session.flags
    named, pairs, removed = parse_arguments(args)
    if not pairs and not removed and not flags.on("list"):
        word = "label" if field == "labels" else "annotation"
        raise make_command_error(f"at least one {word} update is required")
    _validate_changes(field, pairs, removed)
    ending = get_dry_run_suffix(session)
    for target, obj in _load_targets(session, named, field):
        current = labels_of(obj) if field == "labels" else annotations_of(obj)
        if flags.on("list"):
            session.out += [f"{key}={current[key]}\n" for key in sorted(current)]
            continue
        try:
            word, obj = _update_object(session, target, obj, field, pairs, removed)
        except (ApiError, CommandError) as error:
            session.record_failure(error)
            continue
        output.print_result(session, obj, target.shown, word + ending)


def _validate_changes(field: str, pairs: dict[str, str], removed: list[str]) -> None:
    """Reject conflicting or invalid changes."""
    both = ", ".join(key for key in pairs if key in removed)
    if both and field == "labels":
        raise make_command_error("can not both modify and remove a label in the same command")
    if both:
        raise make_command_error(
            "can not both modify and remove the following annotation(s) in the same "
            f"command: {both}"
        )
    for key, value in pairs.items() if field == "labels" else ():
        if "=" in value or "," in value:
            raise make_command_error(f"invalid label spec: {key}={value}")
        if problems := names.validate_label_value(value):
            raise make_command_error(f'invalid label value: "{key}={value}": {"; ".join(problems)}')


def _load_targets(session: Session, args: list[str], field: str) -> list[tuple[Target, Obj]]:
    """Return the objects to modify, from the cluster or, with `--local`, from files."""
    flags = session.flags
    if flags.on("local"):
        if not session.files:
            name = "pod" if field == "labels" else "rsrc"
            raise make_command_error(
                f"can only use local files by -f {name}.yaml or --filename={name}.json when "
                "--local=true is set"
            )
        return [(target, target.obj) for target in from_files(session) if target.obj is not None]
    targets = select_targets(session, args, everything=False)
    if flags.has("resource-version") and (flags.on("all") or len(targets) > 1):
        raise make_command_error("--resource-version may only be used with a single resource")
    return fetch_targets(session, targets)


def _update_object(
    session: Session,
    target: Target,
    obj: Obj,
    field: str,
    pairs: dict[str, str],
    removed: list[str],
) -> tuple[str, Obj]:
    """Update one object, and return the verb to print and the resulting object."""
    current = labels_of(obj) if field == "labels" else annotations_of(obj)
    if not session.flags.on("overwrite"):
        _validate_no_overwrites(current, field, pairs)
    change: dict[str, Any] = {
        key: value for key, value in pairs.items() if current.get(key) != value
    }
    for key in removed:
        if key in current:
            change[key] = None
        elif field == "labels":
            session.print(f'label "{key}" not found.')
    metadata: dict[str, Any] = {field: change}
    if session.flags.has("resource-version"):
        metadata["resourceVersion"] = session.flags.get_string("resource-version")
    merged = merge_patch(obj, {"metadata": metadata})
    stays = is_client_dry_run(session) or session.flags.on("local")
    if change and not stays:
        manager = "kubectl-label" if field == "labels" else "kubectl-annotate"
        obj = send_patch(session, target, {"metadata": metadata}, MERGE_PATCH, manager)
    if field == "labels" or stays:
        # kubectl prints what it sent rather than the server's response.
        obj = merged
    if field == "annotations":
        return "annotated", obj
    kinds = sorted({value is None for value in change.values()})
    words = {(): "not labeled", (False,): "labeled", (True,): "unlabeled"}
    return words.get(tuple(kinds), "modified"), obj


def _validate_no_overwrites(current: Obj, field: str, pairs: dict[str, str]) -> None:
    taken = [
        key
        for key, value in pairs.items()
        # The change-cause annotation can always be overwritten.
        if current.get(key, value) != value and key != CAUSE
    ]
    if not taken:
        return
    texts = [f"'{key}' already has a value ({current[key]})" for key in taken]
    if field == "labels":
        raise make_command_error(f"{'; '.join(texts)}, and --overwrite is false")
    raise make_command_error(
        "--overwrite is false but found the following declared annotation(s): " + "; ".join(texts)
    )
