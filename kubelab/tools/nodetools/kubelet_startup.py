"""Kubelet startup under systemd: read the unit files, the flags and the files that they name.

The kubelet exits immediately if a flag is invalid or if its configuration or credentials are
missing. The error messages match the real ones, because users search the journal for them.

Upstream: cmd/kubelet/app/server.go, pkg/kubelet/certificate/bootstrap, and the unit files in
kubernetes/release.
"""

from __future__ import annotations

import re
import shlex
from datetime import datetime
from typing import Any, NamedTuple

from kubelab.api.credentials import clientcmd, x509
from kubelab.api.formats import manifests
from kubelab.api.objects import EMPTY, Obj, get
from kubelab.node.kubeadm import certificates, flags
from kubelab.node.kubelet import config as kubelet_config
from kubelab.node.kubelet.config_changes import CLIENT_CA
from kubelab.node.runtime.filesystem.disk import Disk
from kubelab.node.runtime.machine_files import check_executable

# The directories that contain unit files, in increasing order of precedence.
UNIT_DIRECTORIES = ("/usr/lib/systemd/system", "/lib/systemd/system", "/etc/systemd/system")
PROGRAM = "/usr/bin/kubelet"
# The Go types of configuration fields, used to report values of the wrong type.
FIELD_TYPES = {
    "clusterDNS": "[]string",
    "clusterDomain": "string",
    "staticPodPath": "string",
    "maxPods": "int32",
    "evictionHard": "map[string]string",
    "kubeReserved": "map[string]string",
    "systemReserved": "map[string]string",
    "cgroupDriver": "string",
    "containerRuntimeEndpoint": "string",
    "healthzPort": "int32",
    "rotateCertificates": "bool",
    "serializeImagePulls": "bool",
    "failSwapOn": "bool",
    "readOnlyPort": "int32",
    "imageGCHighThresholdPercent": "int32",
    "imageGCLowThresholdPercent": "int32",
}
PYTHON_TYPES = {
    "bool": bool,
    "int32": int,
    "string": str,
    "[]string": list,
    "map[string]string": dict,
}
JSON_TYPE_NAMES = {
    bool: "bool",
    int: "number",
    float: "number",
    str: "string",
    list: "array",
    dict: "object",
}
CONFIG_API_VERSION = "kubelet.config.k8s.io/v1beta1"
ENDPOINT_FIELD, ENDPOINT_FLAG = "containerRuntimeEndpoint", "container-runtime-endpoint"
RUNTIME_SOCKETS = (
    "/run/containerd/containerd.sock",
    "/run/crio/crio.sock",
    "/run/cri-dockerd.sock",
)


class StartupError(Exception):
    """Raised when the kubelet exits at startup, with its error messages and exit status.

    `sources` are the settings and the files that the failed step has read.
    """

    def __init__(
        self, *said: str, status: int = 1, program: str = "", sources: tuple[str, ...] = ()
    ) -> None:
        super().__init__(*said)
        self.messages, self.status, self.program, self.sources = said, status, program, sources


class KubeletSettings(NamedTuple):
    """The settings that a kubelet starts with."""

    config: str
    # The kubeconfig in use, unless the command line names none.
    client: clientcmd.ClientConfig | None = None
    # Whether that is the bootstrap kubeconfig, because the kubelet has no valid certificate.
    first: bool = False
    # The path of the kubelet's own kubeconfig.
    login: str = ""
    flags: Obj = EMPTY


def get_unit_files(disk: Disk, unit: str) -> list[str]:
    """Return a unit's file and its drop-ins, in the order in which they apply."""
    paths = [path for folder in UNIT_DIRECTORIES if disk.is_file(path := f"{folder}/{unit}")][-1:]
    drop_ins: dict[str, str] = {}
    for folder in UNIT_DIRECTORIES:
        entries, key = disk.locate_path(f"{folder}/{unit}.d")
        names = (name[len(key) + 1 :] for name in entries if name.startswith(f"{key}/"))
        drop_ins.update(
            {name: f"{folder}/{unit}.d/{name}" for name in names if name[-5:] == ".conf"}
        )
    return paths + [drop_ins[name] for name in sorted(drop_ins)]


def parse_unit(text: str) -> list[tuple[str, str]]:
    """Return the names and the values of a unit's directives, in order."""
    rows = (row.strip() for row in text.splitlines())
    joined = "\n".join(row for row in rows if not row.startswith(("#", ";"))).replace("\\\n", " ")
    parts = (row.partition("=") for row in joined.splitlines())
    return [(name.strip(), value.strip()) for name, equals, value in parts if equals]


def get_command_line(disk: Disk, text: str) -> list[str]:
    """Return a unit's command line with its variables expanded."""
    values: dict[str, str] = {}
    line = ""
    for name, value in parse_unit(text):
        if name == "ExecStart":
            line = value
        elif name == "Environment":
            values.update(_parse_assignments(value))
        elif name == "EnvironmentFile":
            for inner in (disk.text(value.lstrip("-")) or "").splitlines():
                # Unlike in a shell, the value is the rest of the line even without quotes.
                variable, _, rest = inner.strip().partition("=")
                values[variable] = " ".join(_split_words(rest))
    words: list[str] = []
    for word in _split_words(line):
        if re.fullmatch(r"\$\w+", word):
            words += _split_words(values.get(word[1:], ""))
        else:
            words.append(re.sub(r"\$\{(\w+)\}", lambda found: values.get(found[1], ""), word))
    return words


def _split_words(text: str) -> list[str]:
    try:
        return shlex.split(text)
    except ValueError:
        return text.split()


def _parse_assignments(text: str) -> dict[str, str]:
    pairs = (word.partition("=") for word in _split_words(text))
    return {name: value for name, equals, value in pairs if equals}


def _parse_flags(words: list[str]) -> dict[str, str]:
    """Parse the kubelet's flags, whose values can be separate arguments. Raises StartupError."""
    try:
        return flags.parse_flags("kubelet", flags.join_values("kubelet", words))
    except ValueError as error:
        text = str(error).removeprefix("Error: ").replace('"', '\\"')
        raise StartupError(
            f"failed to parse kubelet flag: {text}", sources=tuple(re.findall(r"--[\w.-]+", text))
        ) from None


def load_settings(disk: Disk, text: str, now: datetime) -> KubeletSettings:
    """Load the settings for the kubelet that a unit starts. Raises StartupError if it would
    exit.
    """
    words = get_command_line(disk, text)
    program = words[0] if words else ""
    if why := check_executable(disk, program):
        raise StartupError(why, status=203, program=program, sources=("command", program))
    options = _parse_flags(words[1:])
    path = options.get("config", "")
    try:
        if path:
            _check_config(disk, path)
        document = manifests.load_configuration(disk.text(path) or "") if path else {}
        kubelet_config.build_config(document, options)
    except StartupError as error:
        error.sources = ("--config", *_find_named_fields(error.messages[0], path))
        raise
    except ValueError as error:
        raise StartupError(
            f"failed to validate kubelet configuration, error: {_escape(error)}",
            sources=_find_named_fields(str(error), path),
        ) from None
    _check_client_ca(disk, document)
    _check_runtime_endpoint(options.get(ENDPOINT_FLAG) or document.get(ENDPOINT_FIELD) or "")
    login = options.get("kubeconfig", "")
    if path and not login and get(document, "authentication", "webhook", "enabled") is not False:
        raise StartupError(
            "failed to run Kubelet: no client provided, cannot use webhook authentication",
            sources=("--kubeconfig",),
        )
    return KubeletSettings(path, *_load_credentials(disk, options, now), login, Obj(options))


def _escape(error: object) -> str:
    return str(error).replace('"', '\\"')


def _find_named_fields(error: str, path: str) -> tuple[str, ...]:
    """Return the fields that an error names and their flags, or else the whole file."""
    fields = [name for name in {**FIELD_TYPES, **kubelet_config.DEFAULTS} if name in error]
    names = [f"--{flag}" for flag, field in kubelet_config.FLAG_FIELDS.items() if field in fields]
    return (*fields, *names) or (path,)


def _check_client_ca(disk: Disk, document: object) -> None:
    path = str(get(document, *CLIENT_CA.split(".")) or "")
    text = disk.text(path)
    if not path or x509.split_certificates(text or ""):
        return
    why = f"open {path}: no such file or directory"
    if text is not None:
        why = "data does not contain any valid RSA or ECDSA certificates"
    raise StartupError(
        f"failed to construct kubelet dependencies: unable to load client CA file {path}: {why}",
        sources=(CLIENT_CA, path),
    )


def _check_runtime_endpoint(endpoint: str) -> None:
    path = endpoint.removeprefix("unix://")
    if path and path.removeprefix("/var") not in RUNTIME_SOCKETS:
        raise StartupError(
            "failed to run Kubelet: validate service connection: validate CRI v1 runtime API for "
            f'endpoint \\"{endpoint}\\": dial unix {path}: connect: no such file or directory',
            sources=(ENDPOINT_FIELD, f"--{ENDPOINT_FLAG}"),
        )


def _check_config(disk: Disk, path: str) -> None:
    """Validate the kubelet's configuration file. Raises StartupError."""
    prefix = (
        f"failed to load kubelet config file, path: {path}, error: failed to load Kubelet config "
    )
    text, quoted = disk.text(path), f'\\"{path}\\"'
    if text is None:
        problem = (
            f"error failed to read kubelet config file {quoted}, error: open {path}: no such file"
        )
        raise StartupError(f"{prefix}file {path}, {problem} or directory")
    if not text.strip():
        raise StartupError(f"{prefix}file {path}, error kubelet config file {quoted} was empty")
    try:
        config: Any = manifests.load_configuration(text)
        wrong = _check_kind(config) or _check_field_types(config)
    except manifests.ManifestError as error:
        config, wrong = {}, str(error).replace('"', '\\"')
    if wrong:
        raise StartupError(f"{prefix}file {path}, error failed to decode: {wrong}")
    if problems := _validate_values(config):
        listed = problems[0] if len(problems) == 1 else f"[{', '.join(problems)}]"
        raise StartupError(
            f"failed to validate kubelet configuration, error: {listed}, path: "
            "&TypeMeta{Kind:,APIVersion:,}"
        )


def _check_kind(config: Any) -> str:
    version, kind = config.get("apiVersion") or "", config.get("kind") or ""
    for name, value in (("apiVersion", version), ("kind", kind)):
        if not value:
            return f"Object '{name}' is missing in it"
    if (version, kind) == (CONFIG_API_VERSION, "KubeletConfiguration"):
        return ""
    place = 'in scheme \\"pkg/kubelet/apis/config/scheme/scheme.go:33\\"'
    return f'no kind \\"{kind}\\" is registered for version \\"{version}\\" {place}'


def _check_field_types(config: Any) -> str:
    for name, type_ in FIELD_TYPES.items():
        value = config.get(name)
        if value is not None and type(value) is not PYTHON_TYPES[type_]:
            json_type = JSON_TYPE_NAMES.get(type(value), "value")
            where = f"Go struct field KubeletConfiguration.{name} of type {type_}"
            return f"json: cannot unmarshal {json_type} into {where}"
    return ""


def _validate_values(config: Any) -> list[str]:
    """Return the validation errors for a configuration's values."""
    errors = []
    for word in ("High", "Low"):
        value = config.get(f"imageGC{word}ThresholdPercent") or 0
        if not 0 <= value <= 100:
            named = f"imageGC{word}ThresholdPercent (--image-gc-{word.lower()}-threshold)"
            limits = "must be between 0 and 100, inclusive"
            errors.append(f"invalid configuration: {named} {value} {limits}")
    if (config.get("maxPods") or 0) < 0:
        errors.append(
            f"invalid configuration: maxPods (--max-pods) {config['maxPods']} must not be a "
            "negative number"
        )
    return errors


def _load_credentials(
    disk: Disk, options: dict[str, str], now: datetime
) -> tuple[clientcmd.ClientConfig | None, bool]:
    """Return the kubeconfig to use, and whether it is the bootstrap one. Raises StartupError."""
    path, bootstrap_path = options.get("kubeconfig", ""), options.get("bootstrap-kubeconfig", "")
    if not path:
        return None, False
    sources = ("--kubeconfig", path, certificates.KUBELET_CLIENT_CERT)
    try:
        client = clientcmd.load_client_config(disk.text, path)
    except clientcmd.KubeconfigError as error:
        if not bootstrap_path:
            message = f"failed to run Kubelet: invalid kubeconfig: {_escape(error)}"
            raise StartupError(message, sources=sources) from None
        problem = f"unable to read existing bootstrap client config from {path}: {_escape(error)}"
    else:
        ends = x509.parse_certificate(client.certificate).ends if client.certificate else now
        if now <= ends or not bootstrap_path:
            return client, False
        ended = f"{ends:%Y-%m-%d %H:%M:%S} +0000 UTC"
        problem = f"part of the existing bootstrap client certificate in {path} is expired: {ended}"
    try:
        return clientcmd.load_client_config(disk.text, bootstrap_path), True
    except clientcmd.KubeconfigError as error:
        raise StartupError(
            *([problem] if disk.is_file(path) else []),
            f"failed to run Kubelet: unable to load bootstrap kubeconfig: {_escape(error)}",
            sources=sources,
        ) from None


def get_server_url(kubeconfig: str) -> str:
    """Return the server URL in a kubeconfig."""
    match = re.search(r"server: *(\S+)", kubeconfig)
    return match[1].strip("\"'") if match else ""
