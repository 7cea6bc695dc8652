"""A component's kubeconfig: whom it connects to, which CA it trusts and what it presents.

A component loads the file once, and passes the result to `Client.use_kubeconfig`. The API server
then checks both certificates on each request.

Upstream: tools/clientcmd and transport in client-go.
"""

from __future__ import annotations

import base64
import posixpath
from collections.abc import Callable, Mapping
from functools import lru_cache
from typing import NamedTuple
from urllib.parse import urlsplit

from kubelab.api.credentials import x509
from kubelab.api.formats import manifests
from kubelab.api.objects import EMPTY, Obj, freeze

# The error for a kubeconfig with no cluster, such as the empty file that a volume creates.
NO_CONFIGURATION = (
    "invalid configuration: no configuration has been provided, try setting KUBERNETES_MASTER "
    "environment variable"
)
NO_SUCH_FILE = "no such file or directory"
PEM_FIELDS = ("certificate-authority", "client-certificate", "client-key")
SIMULATED_FIELDS = (
    *PEM_FIELDS,
    *(f"{field}-data" for field in PEM_FIELDS),
    *("server", "insecure-skip-tls-verify", "tls-server-name", "token", "tokenFile", "extensions"),
)
# The settings that can make a request fail.
CONNECTION_FIELDS = ("server", "tls-server-name", "token", "tokenFile", *PEM_FIELDS)
ReadFile = Callable[[str], str | None]


class KubeconfigError(ValueError):
    """Raised with client-go's message for a kubeconfig that makes its program exit."""


class ClientConfig(NamedTuple):
    """The current context of a kubeconfig, with the contents of the files that it names.

    Attributes:
        authority: The trusted CA certificates, in PEM.
        token_file: The path of a pod's token. The component then keeps the identity that it has.
        ignored: The fields of the cluster and the user that are not simulated.
    """

    server: str
    authority: str = ""
    certificate: str = ""
    token: str = ""
    token_file: str = ""
    is_insecure: bool = False
    server_name: str = ""
    ignored: tuple[str, ...] = ()


def check_structure(data: object) -> str:
    """Return the reason why a document is not a kubeconfig, or an empty string."""
    if not isinstance(data, dict):
        return "expected a YAML or JSON object"
    for field in ("clusters", "contexts", "users"):
        rows = data.get(field) or []
        is_named = isinstance(rows, list) and all(
            isinstance(row, dict)
            and isinstance(row.get("name"), str)
            and isinstance(row.get(field[:-1]) or {}, dict)
            for row in rows
        )
        if not is_named:
            return f"{field} must be a list of named entries"
    version, kind = data.get("apiVersion") or "v1", data.get("kind") or "Config"
    if (version, kind) != ("v1", "Config"):
        return f'no kind "{kind}" is registered for version "{version}"'
    return ""


def load_client_config(read: ReadFile, path: str) -> ClientConfig:
    """Load a kubeconfig and the files that it names. Raises KubeconfigError."""
    text = read(path)
    if text is None:
        raise KubeconfigError(f"stat {path}: {NO_SUCH_FILE}")
    context, cluster, user = _parse_context(str(text), path)

    def read_beside(name: str) -> str | None:
        return read(posixpath.join(posixpath.dirname(path), name))

    authority = _load_pem(read_beside, cluster, "certificate-authority", context.get("cluster"))
    certificate = _load_pem(read_beside, user, "client-certificate", context.get("user"))
    key = _load_pem(read_beside, user, "client-key", context.get("user"))
    is_insecure = cluster.get("insecure-skip-tls-verify") is True
    if authority and is_insecure:
        raise KubeconfigError(
            "specifying a root certificates file with the insecure flag is not allowed"
        )
    if authority and not x509.split_certificates(authority):
        raise KubeconfigError(
            "unable to load root certificates: unable to parse bytes as PEM block"
        )
    if certificate and not key:
        raise KubeconfigError(
            "invalid configuration: client-key-data or client-key must be specified for "
            f"{context.get('user')} to use the clientCert authentication method."
        )
    if certificate and (error := x509.check_key_pair(certificate, key)):
        raise KubeconfigError(error)
    token_file = str(user.get("tokenFile") or "")
    if token_file and read_beside(token_file) is None:
        raise KubeconfigError(f"open {token_file}: {NO_SUCH_FILE}")
    return ClientConfig(
        _validate_server(str(cluster["server"])),
        authority,
        certificate and x509.split_certificates(certificate)[0],
        str(user.get("token") or ""),
        token_file,
        is_insecure,
        str(cluster.get("tls-server-name") or ""),
        tuple(field for field in (*cluster, *user) if field not in SIMULATED_FIELDS),
    )


@lru_cache(maxsize=64)
def _parse_context(text: str, path: str) -> tuple[Obj, Obj, Obj]:
    """Return the current context, its cluster and its user. Raises KubeconfigError."""
    try:
        data = manifests.load_configuration(text)
        problem = check_structure(data)
    except manifests.ManifestError as error:
        problem = str(error)
    if problem:
        raise KubeconfigError(f'error loading config file "{path}": {problem}')

    def find(kind: str, name: object) -> Obj:
        rows = (row.get(kind) for row in data.get(f"{kind}s") or () if row["name"] == name)
        entry: Obj = freeze(next(rows, None) or EMPTY)
        return entry

    name = data.get("current-context")
    context = find("context", name)
    if name and not context:
        raise KubeconfigError(
            f"invalid configuration: [context was not found for specified context: {name}, "
            "cluster has no server defined]"
        )
    cluster = find("cluster", context.get("cluster"))
    if not cluster:
        raise KubeconfigError(NO_CONFIGURATION)
    if not cluster.get("server"):
        raise KubeconfigError(
            f'invalid configuration: no server found for cluster "{context["cluster"]}"'
        )
    return context, cluster, find("user", context.get("user"))


def _load_pem(read: ReadFile, entry: Mapping[str, object], field: str, owner: object) -> str:
    if data := entry.get(f"{field}-data"):
        try:
            return base64.b64decode("".join(str(data).split()), validate=True).decode("latin-1")
        except ValueError:
            raise KubeconfigError(f"illegal base64 data in {field}-data") from None
    path = entry.get(field)
    text = read(str(path)) if path else ""
    if text is None:
        name = field.replace("client-certificate", "client-cert")
        raise KubeconfigError(
            f"invalid configuration: unable to read {name} {path} for {owner} due to "
            f"open {path}: {NO_SUCH_FILE}"
        )
    return str(text)


def _validate_server(server: str) -> str:
    url = server if "://" in server else f"http://{server}"
    try:
        parts = urlsplit(url)
        is_valid = bool(parts.hostname) and parts.port != 0
    except ValueError:
        is_valid = False
    if not is_valid:
        raise KubeconfigError(f'host must be a URL or a host:port pair: "{server}"')
    return url.rstrip("/")


@lru_cache(maxsize=256)
def check_server(config: ClientConfig, certificate: str) -> str:
    """Return a client's error for an API server with this certificate, apart from its expiry."""
    url = urlsplit(config.server)
    if url.scheme == "http":
        return "Client sent an HTTP request to an HTTPS server."
    if url.scheme != "https":
        return f'unsupported protocol scheme "{url.scheme}"'
    if url.path:
        return "the server could not find the requested resource"
    if config.is_insecure:
        return ""
    host, issued = config.server_name or url.hostname, x509.parse_certificate(certificate).begins
    error = x509.verify_server(certificate, config.authority, host or "", issued)
    return error and f"{x509.UNTRUSTED}{error}"


def summarize(config: ClientConfig) -> dict[str, str]:
    """Return the settings to compare. Renewing a certificate changes none of them."""
    return {
        "server": config.server,
        "certificate-authority": x509.describe_certificates(config.authority),
        "client-certificate": x509.describe_certificates(config.certificate),
        "token": "set" if config.token else "",
        "tokenFile": config.token_file,
        "insecure-skip-tls-verify": "true" if config.is_insecure else "",
        "tls-server-name": config.server_name,
        **dict.fromkeys(config.ignored, "set"),
    }
