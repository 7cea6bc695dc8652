"""Resolve a kubeconfig context to a server address, a trusted CA and credentials.

`resolve_context` looks up the context's cluster and user and validates both as kubectl does.
Unsupported settings are rejected by name instead of being silently ignored.

Upstream: client-go's tools/clientcmd/client_config.go and validation.go.
"""

from __future__ import annotations

import base64
import binascii
import os
import posixpath
from collections.abc import Mapping
from typing import Any, NamedTuple
from urllib.parse import quote

from kubelab.api.credentials.clientcmd import NO_SUCH_FILE, PEM_FIELDS, ReadFile
from kubelab.tools.kubeconfig.exec_plugin import ExecPlugin
from kubelab.tools.kubeconfig.loader import ConfigError, Kubeconfig

# The fields of an entry that no longer apply when a flag sets another.
REPLACED_FIELDS = {
    **{field: (field, f"{field}-data") for field in PEM_FIELDS},
    "insecure-skip-tls-verify": ("certificate-authority", "certificate-authority-data"),
    "token": ("tokenFile",),
}
# The fields of a user's entry that are not scalars.
USER_FIELD_TYPES = {"as-groups": list, "as-user-extra": dict, "auth-provider": dict, "exec": dict}


class Cluster(NamedTuple):
    """A server's address and the settings used to verify its certificate."""

    url: str
    # A PEM bundle, or None to use the system's trusted CAs.
    authority: bytes | None = None
    insecure: bool = False
    server_name: str = ""
    proxy: str = ""


class User:
    """A client's credentials: request headers or a client certificate."""

    def __init__(
        self,
        token: str = "",
        token_file: str = "",
        identity: bytes = b"",
        plugin: ExecPlugin | None = None,
        headers: Mapping[str, str] | None = None,
    ) -> None:
        self.token, self.token_file = token, token_file
        # The certificate and key, concatenated in PEM format.
        self._identity = identity
        self.plugin = plugin
        self._headers = dict(headers or {})

    def build_headers(self) -> dict[str, str]:
        """Return the current authentication headers for a request. Raises ConfigError."""
        token = self.token
        if self.token_file:
            try:
                with open(self.token_file, encoding="utf-8") as file:
                    token = file.read().strip() or token
            except (OSError, UnicodeDecodeError) as error:
                if not token:
                    raise ConfigError(f"unable to read tokenFile: {error}") from None
        if self.plugin is not None and not token:
            token = self.plugin.get_credentials().get("token") or ""
        headers = dict(self._headers)
        if token:
            headers["Authorization"] = f"Bearer {token}"
        return headers

    def get_client_certificate(self) -> bytes:
        """Return the client certificate and key in PEM format, or empty bytes if there are none."""
        if self.plugin is None or self._identity:
            return self._identity
        status = self.plugin.get_credentials()
        parts = [status.get(name) or "" for name in ("clientCertificateData", "clientKeyData")]
        return "\n".join(parts).encode() if all(parts) else b""

    def invalidate_credentials(self) -> bool:
        """Discard the plugin's credentials after a 401, and return whether a retry could help."""
        if self.plugin is None:
            return False
        self.plugin.forget()
        return True


def resolve_context(
    config: Kubeconfig,
    context: str = "",
    cluster: Mapping[str, Any] | None = None,
    user: Mapping[str, Any] | None = None,
    names: Mapping[str, str] | None = None,
    read: ReadFile | None = None,
) -> tuple[Cluster, User, str]:
    """Return the server, user and namespace of the named or current context.

    Fields in `cluster` and `user`, and entries in `names`, override those of the context. With
    `read`, files come from that function, and neither the host's files nor its programs are used.

    Raises ConfigError if the configuration is invalid, or LookupError if it names no server.
    """
    context_name = context or config.data["current-context"]
    context_entry = config.get_entry("contexts", context_name) if context_name else {}
    if context_entry is None:
        raise ConfigError(
            f'context "{context_name}" does not exist'
            if context
            else f"context was not found for specified context: {context_name}"
        )
    context_entry = {**context_entry, **(names or {})}
    entries: dict[str, tuple[str, dict[str, Any]]] = {}
    for field, overrides in (("clusters", cluster), ("users", user)):
        name = str(context_entry.get(field[:-1]) or "")
        entry = config.get_entry(field, name) if name else {}
        # As upstream, a context's user need not exist. The client then has no credentials.
        if entry is None and (field == "clusters" or "user" in (names or {})):
            kind = "cluster" if field == "clusters" else "auth info"
            raise ConfigError(f'{kind} "{name}" does not exist')
        _check_types(name, entry or {})
        overrides = overrides or {}
        replaced = [old for new in overrides for old in REPLACED_FIELDS.get(new, ())]
        entry = {key: value for key, value in (entry or {}).items() if key not in replaced}
        if read is None:
            entry = {**resolve_paths(entry, config.get_base_directory(field, name)), **overrides}
        else:
            folder = os.path.dirname(config.origins.get((field, name), ""))
            entry = {
                **inline_files(name, entry, folder, read),
                **inline_files(name, overrides, "", read),
            }
        entries[field] = name, entry
    (cluster_name, cluster_row), (user_name, user_row) = entries["clusters"], entries["users"]
    if not cluster_row.get("server"):
        raise LookupError(
            f'no server found for cluster "{cluster_name}"' if cluster_name else "no server"
        )
    server = parse_cluster(cluster_name, cluster_row)
    return (
        server,
        parse_user(user_name, user_row, server, cluster_row),
        context_entry.get("namespace") or "",
    )


def _check_types(name: str, entry: Mapping[str, object]) -> None:
    """Raise ConfigError if a field that holds a list or a mapping has another type."""
    for field, expected in USER_FIELD_TYPES.items():
        if entry.get(field) and not isinstance(entry[field], expected):
            shape = "list" if expected is list else "mapping"
            raise ConfigError(f"{field} of {name} must be a {shape}")
    extra = entry.get("as-user-extra")
    if isinstance(extra, dict) and not all(isinstance(each, list) for each in extra.values()):
        raise ConfigError(f"as-user-extra of {name} must be a mapping of lists")


def resolve_paths(entry: Mapping[str, Any], folder: str) -> dict[str, Any]:
    """Return a copy of an entry with its relative paths resolved against `folder`."""
    result = dict(entry)
    for field in ("certificate-authority", "client-certificate", "client-key", "tokenFile"):
        if result.get(field):
            result[field] = os.path.join(folder, result[field])
    command = (result.get("exec") or {}).get("command") or ""
    if os.sep in command:
        result["exec"] = {**result["exec"], "command": os.path.join(folder, command)}
    return result


def inline_files(
    name: str, entry: Mapping[str, Any], folder: str, read: ReadFile
) -> dict[str, Any]:
    """Return a copy of an entry with the contents of the files that it names.

    Raises ConfigError if a file is missing, or if the entry needs a program.
    """

    def read_beside(path: object) -> str | None:
        # The built-in `kubectl config` stores a path as typed, relative to the working directory.
        text = read(posixpath.join(folder, str(path)))
        return read(str(path)) if text is None else text

    result = dict(entry)
    if result.get("exec"):
        raise ConfigError(f"{name}: exec credential plugins are not supported in the simulation")
    for field in PEM_FIELDS:
        if path := result.pop(field, ""):
            if (text := read_beside(path)) is None:
                shown = field.replace("client-certificate", "client-cert")
                raise ConfigError(
                    f"unable to read {shown} {path} for {name} due to open {path}: {NO_SUCH_FILE}"
                )
            result[f"{field}-data"] = base64.b64encode(text.encode(errors="replace")).decode()
    if path := result.pop("tokenFile", ""):
        result["token"] = (read_beside(path) or "").strip()
    return result


def parse_cluster(name: str, row: Mapping[str, Any]) -> Cluster:
    """Validate a cluster entry and convert it to a `Cluster`. Raises ConfigError."""
    authority = load_pem(name, row, "certificate-authority") or None
    insecure = bool(row.get("insecure-skip-tls-verify"))
    if authority is not None and insecure:
        raise ConfigError(
            "specifying a root certificates file with the insecure flag is not allowed"
        )
    return Cluster(
        str(row["server"]).rstrip("/"),
        authority,
        insecure,
        row.get("tls-server-name") or "",
        row.get("proxy-url") or "",
    )


def parse_user(name: str, row: Mapping[str, Any], server: Cluster, cluster: Any) -> User:
    """Validate a user entry and convert it to a `User`. Raises ConfigError."""
    if not server.url.startswith("https:"):
        # Like kubectl, never send credentials over plain HTTP.
        return User(headers=build_impersonation_headers(name, row))
    if row.get("auth-provider"):
        kind = row["auth-provider"].get("name")
        raise ConfigError(f'no Auth Provider found for name "{kind}": use an exec plugin')
    basic = row.get("username") or row.get("password")
    methods = [
        method for method, present in (("token", row.get("token")), ("basicAuth", basic)) if present
    ]
    if len(methods) > 1:
        raise ConfigError(
            f"more than one authentication method found for {name}; "
            f"found [{' '.join(methods)}], only one is allowed"
        )
    certificate, key = (load_pem(name, row, f"client-{part}") for part in ("certificate", "key"))
    if certificate and not key:
        raise ConfigError(
            f"client-key-data or client-key must be specified for {name} "
            "to use the clientCert authentication method."
        )
    headers = build_impersonation_headers(name, row)
    if basic:
        pair = f"{row.get('username') or ''}:{row.get('password') or ''}".encode()
        headers["Authorization"] = f"Basic {base64.b64encode(pair).decode()}"
    plugin = (
        ExecPlugin(name, row["exec"], build_exec_cluster_info(cluster, server))
        if row.get("exec")
        else None
    )
    identity = b"\n".join((certificate, key)) if certificate else b""
    token = str(row.get("token") or "")
    return User(token, row.get("tokenFile") or "", identity, plugin, headers)


def build_impersonation_headers(name: str, row: Mapping[str, Any]) -> dict[str, str]:
    """Return the impersonation headers for a user entry. Raises ConfigError."""
    if not row.get("as"):
        if row.get("as-groups") or row.get("as-user-extra") or row.get("as-uid"):
            raise ConfigError(
                f"requesting uid, groups or user-extra for {name} without impersonating a user"
            )
        return {}
    headers = {"Impersonate-User": str(row["as"])}
    if row.get("as-uid"):
        headers["Impersonate-Uid"] = str(row["as-uid"])
    if row.get("as-groups"):
        headers["Impersonate-Group"] = "\n".join(map(str, row["as-groups"]))
    for key, values in (row.get("as-user-extra") or {}).items():
        headers[f"Impersonate-Extra-{quote(str(key), safe='')}"] = "\n".join(map(str, values))
    return headers


def load_pem(name: str, row: Mapping[str, Any], field: str) -> bytes:
    """Load a certificate or key from inline data or a file.

    Return empty bytes if neither is set.
    """
    data, file = row.get(f"{field}-data"), row.get(field)
    if data and file:
        raise ConfigError(
            f"{field}-data and {field} are both specified for {name}. {field}-data will override."
        )
    try:
        if data:
            return base64.b64decode("".join(str(data).split()), validate=True)
        if file:
            with open(file, "rb") as opened:
                return opened.read()
    except binascii.Error as error:
        raise ConfigError(f"{field}-data of {name} is not valid base64: {error}") from None
    except OSError as error:
        raise ConfigError(
            f"unable to read {field} {file} for {name} due to open {file}: "
            f"{(error.strerror or '').lower()}"
        ) from None
    return b""


def build_exec_cluster_info(row: Mapping[str, Any], server: Cluster) -> dict[str, Any]:
    """Return the cluster information for an exec plugin that sets `provideClusterInfo`."""
    info: dict[str, Any] = {"server": server.url}
    if server.authority is not None:
        info["certificate-authority-data"] = base64.b64encode(server.authority).decode()
    for field in ("tls-server-name", "insecure-skip-tls-verify", "proxy-url"):
        if row.get(field):
            info[field] = row[field]
    for extension in row.get("extensions") or ():
        if extension.get("name") == "client.authentication.k8s.io/exec":
            info["config"] = extension.get("extension")
    return info
