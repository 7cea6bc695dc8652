"""Adds the context of a simulated cluster to a kubeconfig's contents, and removes it again.

A cluster entry that kubelab wrote carries an extension that names its owner and the context that
was current before. Other programs' entries, such as those of a real minikube, are never changed,
and neither are those of another simulated cluster that is still running.

Upstream: pkg/minikube/kubeconfig in k8s.io/minikube, which marks its entries in the same way.
"""

from __future__ import annotations

import base64
import re
import socket
import ssl
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from kubelab.tools.kubeconfig import writer
from kubelab.tools.kubeconfig.loader import LIST_FIELDS, ConfigError, find_entry

EXTENSION = "kubelab"
CURRENT, PREVIOUS = "current-context", "previous-context"
LOOPBACK = "127.0.0.1"
PROBE_SECONDS = 1
# Earlier releases of `kubelab serve` wrote no extension, but their CA has this validity period.
UNMARKED_VALIDITY = b"200101000000Z\x17\x0d491231000000Z"

Config = dict[str, Any]


class NameTakenError(ConfigError):
    """A kubeconfig has an entry with the wanted name that must not be replaced."""


class Owner(NamedTuple):
    """The folder of a registry, and the name of a cluster in that registry."""

    home: str
    cluster: str


class Endpoint(NamedTuple):
    """The URL of an API server, its CA certificate in PEM format and the administrator's token."""

    url: str = ""
    authority: str = ""
    token: str = ""


def build_entries(name: str, endpoint: Endpoint, namespace: str = "") -> Config:
    """Return the cluster, user and context entries for an endpoint, by kubeconfig field."""
    cluster: Config = {"server": endpoint.url}
    if endpoint.authority:
        cluster["certificate-authority-data"] = base64.b64encode(
            endpoint.authority.encode()
        ).decode()
    elif endpoint.url.startswith("http:"):
        # Some clients use plain HTTP only if TLS verification is turned off.
        cluster["insecure-skip-tls-verify"] = True
    context = {"cluster": name, "user": name, **({"namespace": namespace} if namespace else {})}
    return {
        "clusters": {"name": name, "cluster": cluster},
        "users": {"name": name, "user": {"token": endpoint.token} if endpoint.token else {}},
        "contexts": {"name": name, "context": context},
    }


def get_settings(data: Config, field: str, name: str) -> Config:
    """Return the settings of a cluster, user or context, which are empty if it does not exist."""
    return (find_entry(data, field, name) or {}).get(field[:-1]) or {}


def _find_mark(data: Config, name: str) -> Config | None:
    rows = get_settings(data, "clusters", name).get("extensions")
    for row in rows if isinstance(rows, list) else ():
        match row:
            case {"name": key, "extension": dict(mark)} if key == EXTENSION:
                return mark
    return None


def find_owner(data: Config, name: str) -> Owner | None:
    """Return the owner of a cluster entry, or None if it does not have kubelab's extension."""
    mark = _find_mark(data, name)
    return None if mark is None else Owner(str(mark.get("home")), str(mark.get("cluster", name)))


def falls_back_to_simulated(data: Config, name: str) -> bool:
    """Check whether the context that was current before this one is also one of kubelab's."""
    previous = (_find_mark(data, name) or {}).get(PREVIOUS, "")
    return bool(find_owner(data, get_settings(data, "contexts", previous).get("cluster", "")))


def is_left_over(data: Config, name: str) -> bool:
    """Check whether an entry belongs to a simulated cluster that has stopped."""
    server = str(get_settings(data, "clusters", name).get("server"))
    return find_owner(data, name) is not None and not _is_listening(server)


def check_name(data: Config, path: str, name: str, owner: Owner, url: str) -> None:
    """Raise NameTakenError unless the owner, which listens at `url`, may use a name in a file."""
    if _is_foreign(data, name):
        raise NameTakenError(
            f"{path} already has an entry named {name!r} that kubelab did not create; rename it, "
            "or use `kubelab shell`, which has a kubeconfig of its own"
        )
    server = str(get_settings(data, "clusters", name).get("server", url))
    if find_owner(data, name) != owner and server != url and _is_listening(server):
        raise NameTakenError(
            f"the context {name} in {path} belongs to another simulated cluster, which is running "
            f"at {server}; stop that cluster first, or choose another file with --kubeconfig"
        )


def _is_foreign(data: Config, name: str) -> bool:
    if get_settings(data, "contexts", name).get("cluster", name) != name:
        return True
    if find_entry(data, "clusters", name) is not None:
        return find_owner(data, name) is None and not _is_from_earlier_server(data, name)
    # `kubectl config delete-cluster` leaves the user with kubelab's token behind.
    user = get_settings(data, "users", name)
    others = [row.get("context") or {} for row in data.get("contexts") or () if row["name"] != name]
    return bool(user) and (
        not re.fullmatch(r"[\w-]{43}", str(user.get("token")))
        or any(context.get("user") == name for context in others)
    )


def _is_from_earlier_server(data: Config, name: str) -> bool:
    cluster = get_settings(data, "clusters", name)
    if str(cluster.get("server")).startswith(f"http://{LOOPBACK}:"):
        is_anonymous = not get_settings(data, "users", name)
        return name == "kubelab" and is_anonymous and "insecure-skip-tls-verify" in cluster
    try:
        pem = base64.b64decode(str(cluster.get("certificate-authority-data"))).decode()
        return UNMARKED_VALIDITY in ssl.PEM_cert_to_DER_cert(pem)
    except ValueError:
        return False


def _is_listening(url: str) -> bool:
    """Check whether the port in one of kubelab's own entries is still open on this computer."""
    try:
        socket.create_connection((LOOPBACK, urlsplit(url).port or 0), PROBE_SECONDS).close()
    except (OSError, ValueError):
        return False
    return True


def add(data: Config, name: str, owner: Owner, endpoint: Endpoint, namespace: str = "") -> None:
    """Add a context and make it the current one. If the owner has it already, update it."""
    current, mark = data.get(CURRENT) or "", _find_mark(data, name)
    if find_owner(data, name) == owner:
        namespace = get_settings(data, "contexts", name).get("namespace") or namespace
    previous = current if current != name else (mark or {}).get(PREVIOUS, "")
    if mark is not None and current != name:
        _pass_on_previous_context(data, name, mark)
    entries = build_entries(name, endpoint, namespace)
    extension = {**owner._asdict(), PREVIOUS: str(previous)}
    entries["clusters"]["cluster"]["extensions"] = [{"name": EXTENSION, "extension": extension}]
    if not data:
        data.update(apiVersion="v1", kind="Config")
    for field, row in entries.items():
        writer.set_entry(data, field, row)
    data[CURRENT] = name


def remove(data: Config, name: str, owner: Owner) -> None:
    """Remove a context if it belongs to the owner, and restore the one that was current before."""
    mark = _find_mark(data, name)
    if mark is None or find_owner(data, name) != owner:
        return
    _pass_on_previous_context(data, name, mark)
    for field in LIST_FIELDS:
        writer.remove_entry(data, field, name)
    if data.get(CURRENT) == name:
        data[CURRENT] = mark.get(PREVIOUS, "")


def _pass_on_previous_context(data: Config, name: str, mark: Config) -> None:
    """Make the contexts that would fall back to this one fall back to its predecessor."""
    for row in data.get("clusters") or ():
        other = _find_mark(data, row["name"])
        if other is not None and other.get(PREVIOUS) == name:
            other[PREVIOUS] = mark.get(PREVIOUS, "")
