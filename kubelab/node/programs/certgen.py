"""kube-webhook-certgen, which creates a webhook's certificate Secret and registers its CA.

It runs as a Job. `create` stores a certificate unless one exists, and `patch` writes the CA into
the named webhook configurations. Both call the API server with the service account's token, so they
need the matching RBAC permissions.

Upstream: images/kube-webhook-certgen in ingress-nginx. The certificates are placeholders, because
nothing here verifies them.
"""

from __future__ import annotations

import base64
import hashlib
import json
from typing import Any

from kubelab.network.payloads import Exchange
from kubelab.node.runtime.arguments import get_option
from kubelab.node.runtime.process import TOKEN_PATH, Process, Server

WEBHOOK_API_PATH = "/apis/admissionregistration.k8s.io/v1"


def make_fake_pem(what: str, seed: str) -> str:
    """Return a fake PEM certificate or key, base64-encoded for a Secret."""
    lines = [hashlib.sha512(f"{seed}/{what}/{n}".encode()).digest()[:48] for n in range(12)]
    body = "\n".join(base64.b64encode(line).decode() for line in lines)
    return base64.b64encode(
        f"-----BEGIN {what}-----\n{body}\n-----END {what}-----\n".encode()
    ).decode()


class Certgen(Server):
    """The certgen program. `answered` handles each response from the API server."""

    def __init__(self) -> None:
        self.command = ""
        self.authority = ""
        # The webhook configurations that remain to be patched.
        self.left: list[str] = []

    def start(self, process: Process) -> None:
        words = [word for word in process.argv if not word.startswith("-")]
        self.command = next((word for word in words if word in ("create", "patch")), "")
        if not self.command or not get_option(process.argv, "secret-name"):
            process.log('Error: required flag(s) "secret-name" not set')
            process.exit(1)
            return
        self.send_api_request(process, "secret", "GET", self.secret(process))

    def secret(self, process: Process) -> str:
        """Return the API path of the Secret."""
        name = get_option(process.argv, "secret-name")
        return f"{self.get_secrets_path(process)}/{name}"

    def get_secrets_path(self, process: Process) -> str:
        """Return the API path of the Secrets in its namespace."""
        return (
            f"/api/v1/namespaces/{get_option(process.argv, 'namespace', process.namespace)}/secrets"
        )

    def send_api_request(
        self, process: Process, key: str, method: str, path: str, body: Any = None
    ) -> None:
        """Send a request to the API server."""
        token = (process.files.read(TOKEN_PATH) or "").strip()
        headers = [("Authorization", f"Bearer {token}")] if token else []
        headers += [("Accept", "application/json"), ("Content-Type", "application/json")]
        host = process.env.get("KUBERNETES_SERVICE_HOST", "kubernetes.default.svc")
        port = process.env.get("KUBERNETES_SERVICE_PORT", "443")
        url = f"https://{f'[{host}]' if ':' in host else host}:{port}{path}"
        text = "" if body is None else json.dumps(body)
        process.ask(key, "curl", url, method, tuple(headers), text, 0.0, True)

    def answered(self, process: Process, key: str, result: Any) -> None:
        assert isinstance(result, Exchange)
        succeeded = result.status < 400 and not result.error
        if key == "secret" and result.status == 404 and self.command == "create":
            process.log("creating new secret")
            self.send_api_request(
                process,
                "created",
                "POST",
                self.get_secrets_path(process),
                self.build_secret(process),
            )
        elif not succeeded and not (key == "created" and result.status == 409):
            process.log(f"error {key}: {result.error or _get_error_message(result.body)}")
            process.exit(1)
        elif self.command == "create":
            process.exit(0)
        elif key == "secret":
            data = json.loads(result.body).get("data") or {}
            self.authority = data.get(get_option(process.argv, "ca-name", "ca"), "")
            name, no = get_option(process.argv, "webhook-name"), "false"
            self.left = [
                f"{WEBHOOK_API_PATH}/{kind}webhookconfigurations/{name}"
                for kind in ("mutating", "validating")
                if get_option(process.argv, f"patch-{kind}", "true") != no
            ]
            self.process_next(process)
        elif key == "configuration":
            configuration = json.loads(result.body)
            policy = get_option(process.argv, "patch-failure-policy")
            for hook in configuration.get("webhooks") or []:
                hook["clientConfig"] = {**hook["clientConfig"], "caBundle": self.authority}
                hook["failurePolicy"] = policy or hook["failurePolicy"]
            self.send_api_request(process, "patched", "PUT", self.left.pop(0), configuration)
        else:
            self.process_next(process)

    def process_next(self, process: Process) -> None:
        """Fetch the next webhook configuration, or exit if none remain."""
        if self.left:
            self.send_api_request(process, "configuration", "GET", self.left[0])
        else:
            process.log("Patched hook(s)")
            process.exit(0)

    def build_secret(self, process: Process) -> dict[str, Any]:
        """Build the new Secret."""
        seed = process.container_id
        names = {
            part: get_option(process.argv, f"{part}-name", part) for part in ("ca", "cert", "key")
        }
        kinds = {"ca": "CERTIFICATE", "cert": "CERTIFICATE", "key": "EC PRIVATE KEY"}
        return {
            "apiVersion": "v1",
            "kind": "Secret",
            "metadata": {"name": get_option(process.argv, "secret-name")},
            "type": get_option(process.argv, "secret-type", "Opaque"),
            "data": {
                name: make_fake_pem(kinds[part], f"{seed}/{part}") for part, name in names.items()
            },
        }


class GatewayCerts(Certgen):
    """NGINX Gateway Fabric's `generate-certs`, which creates the server and agent Secrets."""

    def start(self, process: Process) -> None:
        names = [get_option(process.argv, f"{who}-tls-secret") for who in ("server", "agent")]
        self.left = [name for name in names if name]
        self.process_next(process)

    def process_next(self, process: Process) -> None:
        if not self.left:
            process.exit(0)
            return
        name = self.left.pop(0)
        data = {
            f"{part}.crt": make_fake_pem("CERTIFICATE", f"{process.container_id}/{name}/{part}")
            for part in ("ca", "tls")
        }
        data["tls.key"] = make_fake_pem("EC PRIVATE KEY", f"{process.container_id}/{name}")
        secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name}, "data": data}
        self.send_api_request(
            process,
            name,
            "POST",
            self.get_secrets_path(process),
            {**secret, "type": "kubernetes.io/tls"},
        )

    def answered(self, process: Process, key: str, result: Any) -> None:
        if result.error or result.status not in (201, 409):
            process.log(
                f"error creating Secret {key}: {result.error or _get_error_message(result.body)}"
            )
            process.exit(1)
        else:
            self.process_next(process)


def _get_error_message(body: str) -> str:
    """Return the message in an API server error response."""
    try:
        return str(json.loads(body)["message"])
    except (ValueError, KeyError, TypeError):
        return body
