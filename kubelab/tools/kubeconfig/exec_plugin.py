"""Exec credential plugins: external programs that supply a token or client certificate.

A plugin runs as it does under kubectl: with its configured arguments and environment, the request
in KUBERNETES_EXEC_INFO, and access to the terminal if it is interactive. Its credentials are cached
until they expire or the server rejects them.

Upstream: client-go's plugin/pkg/client/auth/exec.
"""

from __future__ import annotations

__lazy_modules__ = ["subprocess"]

import json
import os
import subprocess
import sys
from collections.abc import Mapping
from datetime import UTC, datetime
from threading import Lock
from typing import Any

from kubelab.api.formats import manifests
from kubelab.tools.kubeconfig.loader import ConfigError

GROUP = "client.authentication.k8s.io"
VERSIONS = (f"{GROUP}/v1", f"{GROUP}/v1beta1")
MODES = ("Never", "IfAvailable", "Always")


class ExecPlugin:
    """A user's exec plugin and its cached credentials."""

    def __init__(self, user: str, exec_: Mapping[str, Any], cluster: Mapping[str, Any]) -> None:
        self.exec = exec_
        self.cluster = cluster
        self.status: dict[str, Any] = {}
        self.lock = Lock()
        version, mode = exec_.get("apiVersion"), exec_.get("interactiveMode")
        if not exec_.get("command"):
            raise ConfigError(
                f"command must be specified for {user} to use exec authentication plugin"
            )
        if version not in VERSIONS:
            raise ConfigError(f'exec plugin: invalid apiVersion "{version or ""}"')
        if mode is None and version == VERSIONS[0]:
            raise ConfigError(
                f"interactiveMode must be specified for {user} to use exec authentication plugin"
            )
        if mode not in (None, *MODES):
            raise ConfigError(
                f'invalid interactiveMode for {user}: "{mode}": must be one of {", ".join(MODES)}'
            )

    def get_credentials(self) -> dict[str, Any]:
        """Return `token`, or `clientCertificateData` and `clientKeyData`. Raises ConfigError."""
        # Several watches may need credentials at the same time, so prompt the user only once.
        with self.lock:
            if not self.status or self._has_expired():
                self.status = self._run()
            return self.status

    def forget(self) -> None:
        """Discard the cached credentials after the server has rejected them."""
        self.status = {}

    def _has_expired(self) -> bool:
        until = self.status.get("expirationTimestamp")
        if not until:
            return False
        try:
            moment = datetime.fromisoformat(str(until).replace("Z", "+00:00"))
        except ValueError:
            return True
        return moment <= datetime.now(UTC)

    def _run(self) -> dict[str, Any]:
        command, mode = self.exec["command"], self.exec.get("interactiveMode") or "IfAvailable"
        interactive = mode != "Never" and sys.stdin is not None and sys.stdin.isatty()
        if mode == "Always" and not interactive:
            raise ConfigError(
                "getting credentials: exec plugin cannot support interactive mode: "
                "standard input is not a terminal"
            )
        spec: dict[str, Any] = {"interactive": interactive}
        if self.exec.get("provideClusterInfo"):
            spec["cluster"] = self.cluster
        version = self.exec["apiVersion"]
        info = {"kind": "ExecCredential", "apiVersion": version, "spec": spec}
        extra = {
            variable["name"]: str(variable.get("value", ""))
            for variable in self.exec.get("env") or ()
        }
        environment = {**os.environ, **extra, "KUBERNETES_EXEC_INFO": json.dumps(info)}
        try:
            process = subprocess.run(
                [command, *map(str, self.exec.get("args") or ())],
                env=environment,
                stdin=None if interactive else subprocess.DEVNULL,
                stdout=subprocess.PIPE,
                check=False,
            )
        except OSError as error:
            hint = self.exec.get("installHint")
            reason = "not found" if isinstance(error, FileNotFoundError) else f"failed: {error}"
            message = f"getting credentials: exec: executable {command} {reason}"
            raise ConfigError(f"{message}\n\n{hint}" if hint else message) from None
        if process.returncode:
            raise ConfigError(
                f"getting credentials: exec: executable {command} failed with exit code "
                f"{process.returncode}"
            )
        return self._parse_credential(process.stdout, version)

    def _parse_credential(self, output: bytes, version: str) -> dict[str, Any]:
        """Validate an ExecCredential and return its status. Raises ConfigError."""
        try:
            # client-go's decoder accepts YAML as well as JSON.
            credential = next(iter(manifests.load_documents(manifests.decode_text(output))), None)
        except (ValueError, manifests.ManifestError) as error:
            raise ConfigError(f"getting credentials: decoding stdout: {error}") from None
        if not isinstance(credential, dict):
            raise ConfigError("getting credentials: decoding stdout: couldn't get version/kind")
        if credential.get("kind") != "ExecCredential":
            raise ConfigError("getting credentials: exec plugin didn't return an ExecCredential")
        if credential.get("apiVersion") != version:
            raise ConfigError(
                f"getting credentials: exec plugin is configured to use API version {version}, "
                f"plugin returned version {credential.get('apiVersion')}"
            )
        status = credential.get("status")
        if not isinstance(status, dict):
            raise ConfigError("getting credentials: exec plugin didn't return a status field")
        pair = [bool(status.get(name)) for name in ("clientCertificateData", "clientKeyData")]
        if any(pair) and not all(pair):
            raise ConfigError(
                "getting credentials: exec plugin returned only certificate or key, not both"
            )
        if not any((status.get("token"), *pair)):
            raise ConfigError(
                "getting credentials: exec plugin didn't return a token or cert/key pair"
            )
        return status
