"""kubectl config: view and modify the kubeconfig.

An in-process cluster has no kubeconfig file, so it stores the configuration itself and changes such
as the default namespace persist. For a remote cluster, changes are written to the file that
`kubectl/remote.py` read.

Upstream: k8s.io/kubectl/pkg/cmd/config and client-go/tools/clientcmd.
"""

from __future__ import annotations

import base64
from collections.abc import Mapping
from typing import Any

from kubelab.api.credentials.clientcmd import NO_SUCH_FILE, PEM_FIELDS
from kubelab.api.objects import freeze, thaw
from kubelab.tools.kubeconfig.loader import find_entry
from kubelab.tools.kubectl import filesystem, help, options
from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.kubectl.flags import parse_flag_definitions
from kubelab.tools.kubectl.printers import output, tabwriter
from kubelab.tools.kubectl.session import Session

FILE = "~/.kube/config"
# Flags of `set-cluster`, `set-credentials` and `set-context`, and the fields that they set.
FIELDS = {
    "server": "server",
    "certificate-authority": "certificate-authority",
    "proxy-url": "proxy-url",
    "tls-server-name": "tls-server-name",
    "insecure-skip-tls-verify": "insecure-skip-tls-verify",
    "token": "token",
    "username": "username",
    "password": "password",
    "client-certificate": "client-certificate",
    "client-key": "client-key",
    "cluster": "cluster",
    "user": "user",
    "namespace": "namespace",
}
REQUIRED_FIELDS: dict[str, dict[str, str]] = {
    "cluster": {"server": ""},
    "context": {"cluster": "", "user": ""},
    "user": {},
}
# What `view` shows instead of certificates and credentials.
HIDDEN_FIELDS = {
    "certificate-authority-data": "DATA+OMITTED",
    "client-certificate-data": "DATA+OMITTED",
    "client-key-data": "DATA+OMITTED",
    "password": "REDACTED",
    "token": "REDACTED",
}
SETTERS = {"set-cluster": ("clusters", "Cluster"), "set-credentials": ("users", "User")}


def config(session: Session, args: list[str]) -> None:
    """Run `kubectl config`."""
    word, rest = args[0], args[1:]
    kubeconfig = _load_config(session)
    if word == "current-context":
        if not kubeconfig["current-context"]:
            raise make_command_error("current-context is not set")
        session.print(kubeconfig["current-context"])
    elif word == "get-contexts":
        _print_contexts(session, kubeconfig, rest)
    elif word in ("get-clusters", "get-users"):
        session.print("NAME")
        for row in kubeconfig[word.removeprefix("get-")] or ():
            session.print(row["name"])
    elif word == "view":
        _view(session, kubeconfig)
    else:
        changed = thaw(freeze(kubeconfig))
        message = _modify(session, changed, word, rest)
        session.server.keep_config(changed)
        session.print(message)


def _load_config(session: Session) -> Any:
    """Return the current kubeconfig, with empty values for what it leaves out."""
    kept = session.server.kubeconfig or {}
    lists = {f"{kind}s": _complete_entries(kept, kind) for kind in REQUIRED_FIELDS}
    return {"current-context": "", **kept, **lists}


def _complete_entries(kubeconfig: Mapping[str, Any], kind: str) -> list[dict[str, object]]:
    """Return the entries of a kind, with empty values for what a handwritten file leaves out."""
    return [
        {**row, kind: {**REQUIRED_FIELDS[kind], **(row.get(kind) or {})}}
        for row in kubeconfig.get(f"{kind}s") or ()
    ]


# Modifications. Each one edits the kubeconfig in place and returns kubectl's message.


def _modify(session: Session, kubeconfig: Any, word: str, args: list[str]) -> str:
    file = getattr(session.server, "config_file", FILE)
    if word == "use-context":
        _require_args(session, args, 1)
        if find_entry(kubeconfig, "contexts", args[0]) is None:
            raise make_command_error(f'no context exists with the name: "{args[0]}"')
        kubeconfig["current-context"] = args[0]
        return f'Switched to context "{args[0]}".'
    if word == "set-context":
        return _set_context(session, kubeconfig, args)
    if word in SETTERS:
        _require_args(session, args, 1)
        list_, shown = SETTERS[word]
        _upsert_entry(session, kubeconfig, list_, args[0])
        return f'{shown} "{args[0]}" set.'
    if word.startswith("delete-"):
        _require_args(session, args, 1)
        what = word.removeprefix("delete-")
        row = find_entry(kubeconfig, f"{what}s", args[0])
        if row is None:
            raise make_command_error(f"cannot delete {what} {args[0]}, not in {file}")
        kubeconfig[f"{what}s"].remove(row)
        if what == "context" and kubeconfig["current-context"] == args[0]:
            session.warn(
                'warning: this removed your active context, use "kubectl config '
                'use-context" to select a different one'
            )
        return f"deleted {what} {args[0]} from {file}"
    if word == "rename-context":
        _require_args(session, args, 2)
        return _rename_context(kubeconfig, args[0], args[1], file)
    _require_args(session, args, 2 if word == "set" else 1)
    _set_property(kubeconfig, args[0].split("."), args[1] if word == "set" else None)
    return f'Property "{args[0]}" {"set" if word == "set" else "unset"}.'


def _require_args(session: Session, args: list[str], wanted: int) -> None:
    if len(args) != wanted:
        command = session.flags.command
        raise CommandError(
            f"{help.render_help_page(command)}error: Unexpected args: [{' '.join(args)}]"
        )


def _upsert_entry(session: Session, kubeconfig: Any, list_: str, name: str) -> bool:
    """Create or update an entry from the flags. Return whether it already existed."""
    row = find_entry(kubeconfig, list_, name)
    one, existed = list_.removesuffix("s"), row is not None
    if row is None:
        row = {"name": name, one: dict(REQUIRED_FIELDS[one])}
        kubeconfig[list_] = sorted(
            [*(kubeconfig.get(list_) or ()), row], key=lambda entry: entry["name"]
        )
    known = parse_flag_definitions(options.load_commands()[session.flags.command].flags)
    for flag, field in FIELDS.items():
        if session.flags.has(flag) and (flag in known or list_ == "contexts"):
            row[one][field] = session.flags.values[flag]
            if field in PEM_FIELDS and row[one][field]:
                row[one].pop(f"{field}-data", None)
                if session.flags.on("embed-certs"):
                    row[one][f"{field}-data"] = _encode_file(flag, row[one].pop(field))
    return existed


def _encode_file(flag: str, path: str) -> str:
    try:
        return base64.b64encode(filesystem.read_file(path)).decode()
    except OSError:
        raise make_command_error(
            f"could not stat {flag} file {path}: stat {path}: {NO_SUCH_FILE}"
        ) from None


def _set_context(session: Session, kubeconfig: Any, args: list[str]) -> str:
    current = session.flags.on("current")
    if len(args) > 1:
        _require_args(session, args, 1)
    if args and current:
        raise make_command_error("you cannot specify both a context name and --current")
    name = kubeconfig["current-context"] if current else "".join(args)
    if not name:
        raise make_command_error(
            "no current context is set"
            if current
            else "you must specify a non-empty context name or --current"
        )
    existed = _upsert_entry(session, kubeconfig, "contexts", name)
    return f'Context "{name}" {"modified" if existed else "created"}.'


def _rename_context(kubeconfig: Any, old: str, new: str, file: str) -> str:
    row = find_entry(kubeconfig, "contexts", old)
    if row is None:
        raise make_command_error(f'cannot rename the context "{old}", it\'s not in {file}')
    if find_entry(kubeconfig, "contexts", new) is not None:
        raise make_command_error(
            f'cannot rename the context "{old}", the context "{new}" already exists in {file}'
        )
    row["name"] = new
    if kubeconfig["current-context"] == old:
        kubeconfig["current-context"] = new
    return f'Context "{old}" renamed to "{new}".'


def _set_property(kubeconfig: Any, path: list[str], value: str | None) -> None:
    """Set or unset a property such as `contexts.kubelab.namespace`."""
    if path[0] == "current-context" and len(path) == 1:
        kubeconfig["current-context"] = value or ""
        return
    if path[0] not in ("clusters", "contexts", "users"):
        raise make_command_error(f"unable to parse {'.'.join(path)} after [] at api.Config")
    if len(path) == 1:
        kubeconfig[path[0]] = []
        return
    row, one = find_entry(kubeconfig, path[0], path[1]), path[0].removesuffix("s")
    if len(path) == 2:
        kubeconfig[path[0]] = [other for other in kubeconfig[path[0]] if other is not row]
        return
    if row is None:
        row = {"name": path[1], one: {}}
        kubeconfig[path[0]].append(row)
    if value is None:
        row[one].pop(path[2], None)
    else:
        row[one][path[2]] = value


# Output.


def _print_contexts(session: Session, kubeconfig: Any, names: list[str]) -> None:
    rows = sorted(kubeconfig["contexts"] or (), key=lambda row: row["name"])
    known = [row["name"] for row in rows]
    if session.flags.get_string("output") == "name":
        session.out += [f"{name}\n" for name in known if not names or name in names]
        return
    head = ["CURRENT", "NAME", "CLUSTER", "AUTHINFO", "NAMESPACE"]
    lines = [] if session.flags.on("no-headers") else [head]
    for row in rows:
        if names and row["name"] not in names:
            continue
        about = row["context"]
        mark = "*" if row["name"] == kubeconfig["current-context"] else ""
        lines.append(
            [mark, row["name"], about["cluster"], about["user"], about.get("namespace", "")]
        )
    session.out.append(tabwriter.format_rows(lines))
    missing = [name for name in names if name not in known]
    if missing:
        raise make_command_error(f"context {missing[0]} not found")


def _order_fields(cluster: Any) -> dict[str, Any]:
    """Order a cluster's fields as kubectl does."""
    return {key: cluster[key] for key in sorted(cluster, key=lambda key: key != "server")}


def _view(session: Session, kubeconfig: Any) -> None:
    """Print the kubeconfig, hiding credentials unless `--raw` or `--flatten` is set."""
    flags = session.flags
    raw = flags.on("raw") or flags.on("flatten")
    lists = {name: list(kubeconfig.get(name) or ()) for name in ("clusters", "users", "contexts")}
    current = flags.get_string("context") or kubeconfig["current-context"]
    if flags.on("minify"):
        chosen = find_entry(kubeconfig, "contexts", current)
        if chosen is None:
            raise make_command_error(f"cannot locate context {current}")
        about = chosen["context"]
        wanted = {"clusters": about["cluster"], "users": about["user"], "contexts": current}
        for name, rows in lists.items():
            lists[name] = [row for row in rows if row["name"] == wanted[name]]
            if not lists[name]:
                raise make_command_error(f"cannot locate {name.removesuffix('s')} {wanted[name]}")
    shown = {
        "kind": "Config",
        "apiVersion": "v1",
        "clusters": [
            {
                "name": row["name"],
                "cluster": {
                    key: value if raw else HIDDEN_FIELDS.get(key, value)
                    for key, value in _order_fields(row["cluster"]).items()
                },
            }
            for row in lists["clusters"]
        ]
        or None,
        "users": [
            {
                "name": row["name"],
                "user": {
                    key: value if raw else HIDDEN_FIELDS.get(key, value)
                    for key, value in (row.get("user") or {}).items()
                },
            }
            for row in lists["users"]
        ]
        or None,
        "contexts": lists["contexts"] or None,
        "current-context": current,
    }
    form = flags.get_string("output", "yaml")
    session.out.append(output.render(freeze(shown), form, as_sent=True))
