"""Kubelet startup under systemd: read the unit files, the flags and the files that they name.

The kubelet exits immediately if a flag is invalid or if its configuration or credentials are
missing. The error messages match the real ones, because users search the journal for them.

Upstream: cmd/kubelet/app/server.go, pkg/kubelet/certificate/bootstrap, and the unit files in
kubernetes/release. The journal lists the flags and fields that have no effect.
"""

from __future__ import annotations

import posixpath
import re
import shlex
from datetime import datetime
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from kubelab.api import manifests, x509
from kubelab.api.ignored_settings import describe_ignored_setting, find_ignored_settings
from kubelab.api.objects import EMPTY, Obj, get
from kubelab.node.kubeadm import certificates, flags, objects
from kubelab.node.kubelet import config as kubelet_config
from kubelab.node.runtime.filesystem.disk import Disk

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


class StartupError(Exception):
    """Raised when the kubelet exits at startup, with its error messages and exit status."""

    def __init__(self, *said: str, status: int = 1, program: str = "") -> None:
        super().__init__(*said)
        self.messages, self.status, self.program = said, status, program


class KubeletSettings(NamedTuple):
    """The settings that a kubelet starts with."""

    config: str
    # The API server URL from the kubeconfig.
    server: str = ""
    # The contents of the bootstrap kubeconfig, if the kubelet has no valid certificate yet.
    first: str = ""
    # The path of the kubelet's own kubeconfig.
    login: str = ""
    # The journal's lines about flags and fields that have no effect.
    notices: tuple[str, ...] = ()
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


def get_command_line(disk: Disk, text: str) -> list[str]:
    """Return a unit's command line with its variables expanded."""
    values: dict[str, str] = {}
    line = ""
    for row in text.splitlines():
        name, equals, value = row.partition("=")
        if not equals or row.lstrip().startswith(("#", ";")):
            continue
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
        raise StartupError(f"failed to parse kubelet flag: {text}") from None


def load_settings(disk: Disk, text: str, now: datetime) -> KubeletSettings:
    """Load the settings for the kubelet that a unit starts. Raises StartupError if it would
    exit.
    """
    words = get_command_line(disk, text)
    program = words[0] if words else ""
    if not disk.is_file(program):
        raise StartupError(program, status=203, program=program)
    options = _parse_flags(words[1:])
    path = options.get("config", "")
    if path:
        _check_config(disk, path)
    try:
        document = manifests.load_configuration(disk.text(path) or "") if path else {}
        kubelet_config.build_config(document, options)
    except ValueError as error:
        why = str(error).replace('"', '\\"')
        raise StartupError(f"failed to validate kubelet configuration, error: {why}") from None
    notices = [
        describe_ignored_setting(f"--{name}", "the kubelet's command line")
        for name in options
        if name not in ("config", "kubeconfig", "bootstrap-kubeconfig", *kubelet_config.FLAG_FIELDS)
    ]
    notices += list_config_notices(disk, path)
    return KubeletSettings(
        path,
        *_load_credentials(disk, options, now),
        options.get("kubeconfig", ""),
        tuple(notices),
        Obj(options),
    )


def list_config_notices(disk: Disk, path: str = kubelet_config.PATH) -> list[str]:
    """Describe the fields of the configuration file that were changed but have no effect."""
    try:
        given = manifests.load_configuration(disk.text(path) or "")
        kubelet_config.build_config(given)
    except ValueError as error:
        return [f"kubelab: the kubelet uses its defaults, because {path} is invalid: {error}"]
    defaults = objects.build_kubelet_configuration(objects.RUNTIME)
    names = find_ignored_settings(given, defaults, kubelet_config.DEFAULTS)
    return [describe_ignored_setting(name, path) for name in names]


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
    authority = get(config, "authentication", "x509", "clientCAFile", default="")
    if authority and not disk.is_file(authority):
        raise StartupError(
            "failed to construct kubelet dependencies: unable to load client CA file "
            f"{authority}: open {authority}: no such file or directory"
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


def _load_credentials(disk: Disk, options: dict[str, str], now: datetime) -> tuple[str, str]:
    """Return the API server URL and, if it is needed, the bootstrap kubeconfig. Raises
    StartupError.
    """
    path, bootstrap_path = options.get("kubeconfig", ""), options.get("bootstrap-kubeconfig", "")
    if not path:
        return "", ""
    text, problem = disk.text(path), ""
    if text is None:
        why = "no such file or directory"
        if not bootstrap_path:
            raise StartupError(f"failed to run Kubelet: invalid kubeconfig: stat {path}: {why}")
    else:
        problem = check_credentials(disk, path, text, now)
    if text is None or problem:
        bootstrap = disk.text(bootstrap_path) if bootstrap_path else None
        if bootstrap is None:
            lacks = (
                f"unable to load bootstrap kubeconfig: stat {bootstrap_path}: no such file or "
                "directory"
            )
            last = lacks if bootstrap_path else f"invalid kubeconfig: {problem}"
            raise StartupError(
                *([problem] if problem and bootstrap_path else []), f"failed to run Kubelet: {last}"
            )
        return get_server_url(bootstrap), bootstrap
    return get_server_url(text), ""


def get_server_url(kubeconfig: str) -> str:
    """Return the server URL in a kubeconfig."""
    match = re.search(r"server: *(\S+)", kubeconfig)
    return match[1].strip("\"'") if match else ""


def read_client_certificate(disk: Disk, path: str, text: str) -> tuple[str, str]:
    """Return a kubeconfig's client certificate, and its path if it is in a separate file."""
    match = re.search(r"client-certificate: *(\S+)", text)
    if match is None:
        return certificates.extract_client_certificate(text), ""
    return disk.text(posixpath.join(posixpath.dirname(path), match[1])) or "", match[1]


def check_credentials(disk: Disk, path: str, text: str, now: datetime) -> str:
    """Return the error for a kubeconfig's credentials, or an empty string if they are usable."""
    try:
        manifests.load_configuration(text)
    except manifests.ManifestError as error:
        return f'error loading config file \\"{path}\\": {error}'
    pem, file = read_client_certificate(disk, path, text)
    if file and not pem:
        prefix = (
            f"unable to read existing bootstrap client config from {path}: invalid configuration"
        )
        why = f"open {file}: no such file or directory"
        return f"{prefix}: unable to read client-cert {file} due to {why}"
    try:
        certificate = x509.parse_certificate(pem)
    except ValueError:
        return ""
    if now <= certificate.ends:
        return ""
    ended = f"{certificate.ends:%Y-%m-%d %H:%M:%S} +0000 UTC"
    return f"part of the existing bootstrap client certificate in {path} is expired: {ended}"


def get_listener_for_url(url: str) -> str:
    """Return the component that a URL addresses, which may not exist."""
    parts = urlsplit(url)
    port = parts.port or (443 if parts.scheme == "https" else 80)
    return f"door/{parts.hostname}" if port == 6443 else f"{parts.hostname}:{port}"
