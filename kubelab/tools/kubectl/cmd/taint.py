"""kubectl taint: add, change or remove the taints of nodes.

Upstream: k8s.io/kubectl/pkg/cmd/taint.
"""

from __future__ import annotations

from typing import Any, NamedTuple

from kubelab.api import names
from kubelab.api.objects import (
    Obj,
    get,
    name_of,
    with_,
)
from kubelab.tools.kubectl.cmd.cordon import NODE
from kubelab.tools.kubectl.cmd.util import is_client_dry_run, send_patch
from kubelab.tools.kubectl.errors import CommandError, build_usage_error, make_command_error
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.resources import Target, fetch_targets, parse_targets
from kubelab.tools.kubectl.session import Session, get_dry_run_suffix

EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")


class Taint(NamedTuple):
    """A taint from the command line. An empty effect matches all effects."""

    key: str
    value: str
    effect: str


def _parse_taint(text: str) -> Taint:
    rest, *effects = text.split(":")
    key, *values = rest.split("=") if effects else [rest]
    if effects and effects[0] not in EFFECTS:
        raise build_usage_error(
            "taint", f"invalid taint effect: {effects[0]}, unsupported taint effect"
        )
    unclear = f"invalid taint spec: {text}"
    if len(effects) > 1 or len(values) > 1:
        raise build_usage_error("taint", unclear)
    problems = names.validate_label_value(values[0]) if values else ()
    if problems := problems or names.validate_qualified_name(key):
        raise build_usage_error("taint", f"{unclear}, {'; '.join(problems)}")
    return Taint(key, "".join(values), "".join(effects))


def _validate_changes(new: list[Taint], old: list[Taint]) -> None:
    """Reject duplicate taints, and taints that are both added and removed."""
    seen = []
    for taint in new:
        if (taint.key, taint.effect) in seen:
            shown = f"{{{taint.key} {taint.value} {taint.effect} <nil>}}"
            raise build_usage_error(
                "taint", f"duplicated taints with the same key and effect: {shown}"
            )
        seen.append((taint.key, taint.effect))
    both = [
        f"{gone.key}={gone.effect}"
        for gone in old
        for key, effect in seen
        if gone.key == key and gone.effect in ("", effect)
    ]
    if both:
        raise make_command_error(
            "can not both modify and remove the following taint(s) in the same command: "
            + ", ".join(both)
        )


def taint(session: Session, args: list[str]) -> None:
    """Run `kubectl taint`."""
    if not args:
        raise make_command_error("one or more resources must be specified as <resource> <name>")
    if parse_targets(session, args[:1])[0].kind != NODE:
        word = args[0].partition("/")[0]
        raise make_command_error(f"invalid resource type {word}, only node types are supported")
    nodes = [arg for arg in args[1:] if "=" not in arg and ":" not in arg and not arg.endswith("-")]
    changes = [arg for arg in args[1:] if arg not in nodes]
    if not changes:
        raise make_command_error("at least one taint update is required")
    new = [_parse_taint(arg) for arg in changes if not arg.endswith("-")]
    old = [_parse_taint(arg[:-1]) for arg in changes if arg.endswith("-")]
    _validate_changes(new, old)
    get_dry_run_suffix(session)
    targets = parse_targets(session, [args[0], *nodes])
    if not nodes or session.flags.on("all"):
        targets = [Target(NODE, "", name_of(node)) for node in _select_nodes(session)]
    for target, node in fetch_targets(session, targets):
        current_taints = list(get(node, "spec", "taints", default=()))
        try:
            left = _update_taints(session, node, current_taints, new, old)
        except CommandError as error:
            session.record_failure(error)
            continue
        node = with_(node, ("spec", "taints"), left)
        if not is_client_dry_run(session):
            change = {"spec": {"taints": left}}
            node = send_patch(
                session, target, change, "application/merge-patch+json", "kubectl-taint"
            )
        is_modified = session.flags.on("overwrite") or (new and old)
        word = "modified" if is_modified else "tainted" if new else "untainted"
        # The real kubectl does not mention a dry run here.
        output.print_result(session, node, target.shown, word, as_sent=True)


def _select_nodes(session: Session) -> Any:
    if session.flags.on("all") and session.flags.has("selector"):
        raise make_command_error("setting 'all' parameter with a non empty selector is prohibited")
    if not session.flags.on("all") and not session.flags.has("selector"):
        raise make_command_error(
            "at least one resource name must be specified since 'all' parameter is not set"
        )
    return session.list(NODE, labels=session.flags.get_string("selector"))


def _update_taints(
    session: Session, node: Obj, current_taints: list[Any], new: list[Taint], old: list[Taint]
) -> list[Any]:
    """Return a node's taints after the additions and removals."""
    for taint in old:
        kept = [
            item
            for item in current_taints
            if item["key"] != taint.key or (taint.effect and item["effect"] != taint.effect)
        ]
        if len(kept) == len(current_taints):
            effect = f":{taint.effect}" if taint.effect else ""
            raise make_command_error(f'taint "{taint.key}{effect}" not found')
        current_taints = kept
    taken = [
        taint.key
        for taint in new
        if any(i["key"] == taint.key and i["effect"] == taint.effect for i in current_taints)
    ]
    if taken and not session.flags.on("overwrite"):
        raise make_command_error(
            f"node {name_of(node)} already has {', '.join(taken)} taint(s) with same effect(s) and "
            "--overwrite is false"
        )
    set_now = [(taint.key, taint.effect) for taint in new]
    items = [
        {"key": t.key, "effect": t.effect, **({"value": t.value} if t.value else {})} for t in new
    ]
    return [
        *items,
        *(item for item in current_taints if (item["key"], item["effect"]) not in set_now),
    ]
