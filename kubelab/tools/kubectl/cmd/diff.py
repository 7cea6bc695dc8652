"""kubectl diff: show what `kubectl apply` would change.

The server computes the result in a dry run. The live and the merged object are then written as YAML
and compared as `diff -u -N` would compare them. The values of Secrets are masked.

Upstream: k8s.io/kubectl/pkg/cmd/diff.
"""

from __future__ import annotations

import difflib

from kubelab.api.errors import ApiError
from kubelab.api.objects import Obj, annotations_of, get, with_, without
from kubelab.sim.kernel import format_timestamp
from kubelab.tools.kubectl.cmd.apply import patcher, server_side
from kubelab.tools.kubectl.cmd.apply.apply import (
    CLIENT_SIDE,
    build_query,
    check_flags,
    make_writer,
    with_namespace,
)
from kubelab.tools.kubectl.errors import CommandError, format_server_error
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.resources import Target, from_files
from kubelab.tools.kubectl.session import Session

LAST = ("metadata", "annotations", patcher.LAST_APPLIED)


def diff(session: Session, args: list[str]) -> None:
    """Run `kubectl diff`, which exits with 1 if there are differences and 2 on an error."""
    if not session.files:
        raise CommandError("error: must specify one of -f and -k", 2)
    session.flags.values["dry-run"] = "server"
    try:
        check_flags(session)
        targets = from_files(session)
        for target in targets:
            live = session.find(target.kind, target.namespace, target.name)
            if session.flags.on("server-side"):
                merged = server_side.apply(
                    session,
                    target,
                    with_namespace(target),
                    build_query(session, server_side.MANAGER),
                )
            else:
                call = make_writer(session, CLIENT_SIDE)
                merged, _ = patcher.apply_object(call, with_namespace(target), kind=target.kind)
            if target.kind.resource == "secrets" and not session.flags.on("show-secrets"):
                live, merged = (
                    _mask_secret(live, merged, "before") if live else None,
                    _mask_secret(merged, live, "after"),
                )
            _print_diff(session, target, live, merged)
    except CommandError as error:
        raise CommandError(error.text, 2) from None
    except ApiError as error:
        raise CommandError(format_server_error(error), 2) from None


def _mask_secret(secret: Obj, other: Obj | None, side: str) -> Obj:
    """Hide the values of a Secret, but still show which ones differ from the other version."""
    other_data = get(other, "data", default={})
    for key, value in get(secret, "data", default={}).items():
        is_changed = other_data.get(key, value) != value
        secret = with_(secret, ("data", key), f"*** ({side})" if is_changed else "***")
    return secret


def _to_yaml(session: Session, obj: Obj) -> str:
    return output.to_yaml(
        obj if session.flags.on("show-managed-fields") else output.without_managed_fields(obj)
    )


def _print_diff(session: Session, target: Target, live: Obj | None, merged: Obj) -> None:
    """Print the diff, ignoring the fields that change on every write."""
    before = _to_yaml(session, live) if live else ""
    for path in (("metadata", "resourceVersion"), LAST) if live else ():
        live_value = get(live, *path)
        merged = without(merged, path) if live_value is None else with_(merged, path, live_value)
    if live is None:
        merged = without(merged, LAST)
    if not annotations_of(merged) and (live is None or not annotations_of(live)):
        merged = without(merged, LAST[:2])
    after = _to_yaml(session, merged)
    if before == after:
        return
    kind = target.kind
    parts = (kind.group, kind.version, kind.kind, target.namespace, target.name)
    name = ".".join(part for part in parts if part)
    stamp = format_timestamp(session.now_ns).replace("T", " ").replace("Z", ".000000000 +0000")
    number = session.now_ns // 1000 % 10**10
    old, new = (f"/tmp/{side}-{number}/{name}" for side in ("LIVE", "MERGED"))
    session.print(f"diff -u -N {old} {new}")
    lines = difflib.unified_diff(
        before.splitlines(),
        after.splitlines(),
        old,
        new,
        stamp,
        stamp,
        lineterm="",
    )
    session.out += [line + "\n" for line in lines]
    session.failed = 1
