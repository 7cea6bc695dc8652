"""What makes a control plane program exit as it starts: its flags and the files that they name.

The checks change nothing, so they also predict what an edited manifest will do.

Upstream: the `Validate` and `Config` methods of each program's options, and etcd's embed package.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import lru_cache
from typing import NamedTuple

from kubelab.api.credentials import clientcmd, x509
from kubelab.api.credentials.clientcmd import NO_SUCH_FILE, ReadFile
from kubelab.api.formats.manifests import load_configuration
from kubelab.network.addresses import is_address
from kubelab.node.kubeadm import flags
from kubelab.node.kubeadm.etcd_listener import LOOPBACK, parse_endpoint

# The flags that name a file, by what the file must contain.
KEY_PAIRS = {
    "tls-cert-file": "tls-private-key-file",
    "etcd-certfile": "etcd-keyfile",
    "kubelet-client-certificate": "kubelet-client-key",
    "proxy-client-cert-file": "proxy-client-key-file",
    "cluster-signing-cert-file": "cluster-signing-key-file",
    "cert-file": "key-file",
    "peer-cert-file": "peer-key-file",
}
AUTHORITY_FLAGS = (
    "client-ca-file", "requestheader-client-ca-file", "root-ca-file", "etcd-cafile",
    "kubelet-certificate-authority", "trusted-ca-file", "peer-trusted-ca-file",
)  # fmt: skip
PRIVATE_KEY_FLAGS = ("service-account-signing-key-file", "service-account-private-key-file")
PUBLIC_KEY_FLAG = "service-account-key-file"
PEM_FLAGS = (*KEY_PAIRS, *KEY_PAIRS.values(), *AUTHORITY_FLAGS, *PRIVATE_KEY_FLAGS, PUBLIC_KEY_FLAG)
# Other files that a program opens, with the context that it adds to the error.
OTHER_FILES = {
    "audit-policy-file": 'loading audit policy file: failed to read file path "{0}": {1}',
    "encryption-provider-config": "error while parsing file: error while loading file: error "
    'reading encryption provider configuration file "{0}": {1}',
    "admission-control-config-file": "failed to apply admission: failed to read plugin config: "
    'unable to read admission control configuration from "{0}" [{1}]',
    "authentication-config": 'failed to load authentication configuration from file "{0}": {1}',
    "token-auth-file": "{1}",
    "config": "{1}",
}
NO_ISSUER = "--service-account-signing-key-file and --service-account-issuer are required flags"
REQUIRED_API_SERVER_FLAGS = {
    "etcd-servers": "--etcd-servers must be specified",
    "service-account-issuer": f"[service-account-issuer is a required flag, {NO_ISSUER}]",
    "service-account-signing-key-file": NO_ISSUER,
    PUBLIC_KEY_FLAG: "either `--service-account-key-file` or `--service-account-signing-endpoint` "
    "must be set",
}
# A repeated flag replaces the earlier value, except for these lists.
LIST_FLAGS = (
    "enable-admission-plugins", "disable-admission-plugins", "authorization-mode", "controllers",
    "etcd-servers",
)  # fmt: skip
PORTS = {"kube-apiserver": 6443, "kube-controller-manager": 10257, "kube-scheduler": 10259}
CLIENTS = ("kube-controller-manager", "kube-scheduler")
# The setting for the words of a command line that are not flags.
ARGUMENTS = "arguments"


class Failure(NamedTuple):
    """An error, with the settings and files that the failed step has read."""

    error: str
    sources: tuple[str, ...] = ()
    is_missing_file: bool = False


class Invocation:
    """A program's command line, with the files and the address that its container has."""

    def __init__(self, program: str, words: Sequence[str], read: ReadFile, address: str) -> None:
        self.program, self.read, self.address = program, read, address
        pairs, self.usage_errors = _parse_words(program, tuple(words))
        self.flags = dict(pairs)

    def read_flag(self, flag: str) -> str:
        """Return the contents of the file that a flag names, or an empty string."""
        path = self.flags.get(flag)
        return str(self.read(path) or "") if path else ""

    def blame(self, error: str, *names: str) -> Failure:
        """Attribute an error to some flags, and to any files that they name."""
        paths = (self.flags[name] for name in names if self.flags.get(name, "").startswith("/"))
        return Failure(error, (*(f"--{name}" for name in names), *paths))

    def get_kubeconfig_path(self) -> str:
        """Return the kubeconfig's path. As upstream, a configuration file overrides the flag."""
        if not self.flags.get("config"):
            return self.flags.get("kubeconfig", "")
        connection = load_configuration(self.read_flag("config")).get("clientConnection")
        return str(connection.get("kubeconfig") or "") if isinstance(connection, dict) else ""

    def iter_failures(self) -> Iterator[Failure]:
        """Yield every reason to exit. The program reports the first."""
        yield from self.usage_errors
        if self.program == "kube-apiserver":
            for name, error in REQUIRED_API_SERVER_FLAGS.items():
                if not self.flags.get(name):
                    yield self.blame(error, name)
        yield from self._check_files()
        if self.program == "etcd":
            yield from self._check_listen_urls()
        elif host := self.flags.get("bind-address"):
            port = self.flags.get("secure-port", PORTS[self.program])
            if error := self._check_bind(host, port):
                context = f"failed to create listener: failed to listen on {host}:{port}"
                yield self.blame(f"{context}: {error}", "bind-address")
        if self.program in CLIENTS:
            yield from self._check_kubeconfigs()

    def _check_files(self) -> Iterator[Failure]:
        for name in filter(self.flags.get, (*PEM_FLAGS, *OTHER_FILES)):
            path = self.flags[name]
            if self.read(path) is None:
                error = OTHER_FILES.get(name, "{1}").format(path, f"open {path}: {NO_SUCH_FILE}")
                yield self.blame(error, name)._replace(is_missing_file=True)
            elif content := _find_missing_content(name, self.read_flag(name)):
                yield self.blame(f"error reading {path}: data does not contain {content}", name)
        for pair in KEY_PAIRS.items():
            given = [name for name in pair if self.flags.get(name)]
            if len(given) == 2:
                if error := x509.check_key_pair(*map(self.read_flag, pair)):
                    yield self.blame(error, *pair)
            elif given and pair[0] in ("etcd-certfile", "cert-file", "peer-cert-file"):
                paths = f"[key: {self.flags.get(pair[1], '')}, cert: {self.flags.get(pair[0], '')}]"
                yield self.blame(f"KeyFile and CertFile must both be present{paths}", *pair)
            elif given and pair[0] in ("tls-cert-file", "cluster-signing-cert-file"):
                yield self.blame("missing filename for serving cert", *pair)

    def _check_bind(self, host: str, port: object) -> str:
        if host in (*LOOPBACK, "0.0.0.0", "::", self.address):
            return ""
        return f"listen tcp {host}:{port}: bind: cannot assign requested address"

    def _check_listen_urls(self) -> Iterator[Failure]:
        if self.flags.get("listen-client-urls") and not self.flags.get("advertise-client-urls"):
            error = "--advertise-client-urls is required when --listen-client-urls is set"
            yield self.blame(f"{error} explicitly", "advertise-client-urls")
        for kind, prefix in (("peer", "peer-"), ("client", ""), ("metrics", "")):
            name, pair = f"listen-{kind}-urls", (f"{prefix}cert-file", f"{prefix}key-file")
            for url in filter(None, self.flags.get(name, "").split(",")):
                scheme, host, port = parse_endpoint(url)
                if scheme not in ("http", "https"):
                    yield self.blame(f"URL scheme must be http, https, unix, or unixs: {url}", name)
                elif not port:
                    yield self.blame(f'URL address does not have the form "host:port": {url}', name)
                elif host != "localhost" and not is_address(host):
                    yield self.blame(f"expected IP in URL for binding ({url})", name)
                elif error := self._check_bind(host, port):
                    yield Failure(error, (f"--{name}", "hostNetwork"))
                elif scheme == "https" and not self.flags.get(pair[0]):
                    error = "KeyFile and CertFile are not presented"
                    yield self.blame(f"cannot listen on TLS for {host}:{port}: {error}", *pair)

    def _check_kubeconfigs(self) -> Iterator[Failure]:
        source = "config" if self.flags.get("config") else "kubeconfig"
        try:
            paths = {source: self.get_kubeconfig_path()}
        except ValueError as error:
            yield self.blame(str(error), source)
            return
        if not paths[source]:
            yield self.blame(clientcmd.NO_CONFIGURATION, source)
        for name in ("authentication-kubeconfig", "authorization-kubeconfig"):
            paths[name] = self.flags.get(name, "")
        for name in filter(paths.get, paths):
            try:
                clientcmd.load_client_config(self.read, paths[name])
            except clientcmd.KubeconfigError as error:
                yield Failure(str(error), (f"--{name}", paths[name]))


def _find_missing_content(flag: str, text: str) -> str:
    if flag in AUTHORITY_FLAGS and not x509.split_certificates(text):
        return "any valid RSA or ECDSA certificates"
    if flag in PRIVATE_KEY_FLAGS and not x509.read_key(text):
        return "a valid RSA or ECDSA private key"
    if flag == PUBLIC_KEY_FLAG and not x509.read_key(text, "PUBLIC"):
        if not (x509.read_key(text) or x509.split_certificates(text)):
            return "any valid RSA or ECDSA public keys"
    return ""


@lru_cache(maxsize=64)
def _parse_words(
    program: str, words: tuple[str, ...]
) -> tuple[tuple[tuple[str, str], ...], tuple[Failure, ...]]:
    """Return all flags, including the invalid ones, and the errors in the command line."""
    values: dict[str, str] = {}
    errors = []
    for word in filter(None, flags.join_values(program, words)):
        if not word.startswith("-"):
            error = f'Error: "{program}" does not take any arguments, got ["{word}"]'
            error = f"'{word}' is not a valid flag" if program == "etcd" else error
            errors.append(Failure(error, (ARGUMENTS,)))
            continue
        name, value = flags.split_flags(program, (word,)).popitem()
        try:
            flags.parse_flags(program, (word,))
        except ValueError as problem:
            errors.append(Failure(str(problem), (f"--{name}",)))
        is_bool = flags.load_flag_types(program).get(name) == "bool"
        if is_bool and value in flags.TRUE_VALUES:
            value = "true"
        values[name] = f"{values[name]},{value}" if name in LIST_FLAGS and name in values else value
    return tuple(values.items()), tuple(errors)
