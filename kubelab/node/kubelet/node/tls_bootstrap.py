"""TLS bootstrapping: a kubelet uses a bootstrap token to request its client certificate.

The kubelet submits a CertificateSigningRequest, waits for it to be approved and signed, and writes
the certificate to disk. From then on, it authenticates with its own identity. While it waits, the
process runs but the node is not registered.

Upstream: pkg/kubelet/certificate/bootstrap.
"""

from __future__ import annotations

import base64
from collections.abc import Sequence
from typing import Any

from kubelab.api import kinds
from kubelab.api.client.client import Client, InFlightRequest, get_component_identity
from kubelab.api.credentials import signing, x509
from kubelab.api.objects import Obj, freeze, get, name_of
from kubelab.api.rest import Request, Response, build_url
from kubelab.node.runtime.filesystem.modes import with_permissions
from kubelab.sim.kernel import Event

CSR_KIND = kinds.get_by_qualified_name("certificates.k8s.io/v1/CertificateSigningRequest")
SIGNER = "kubernetes.io/kube-apiserver-client-kubelet"
POLL_SECONDS, MAX_FOREGROUND_POLLS = 1.0, 10


class TlsBootstrap(Client):
    """The `kubelet-login/<node>` component, which runs until the kubelet has a certificate."""

    def __init__(self, name: str, *, servers: Sequence[str], token: str, files: Any) -> None:
        super().__init__(name, servers=servers, agent="kubelet")
        self.node = name.partition("/")[2]
        self.token = token
        # The certificate path, the kubeconfig path and the kubeconfig's contents.
        self.files: tuple[str, str, str] = files

    def start(self) -> None:
        super().start()
        self.polls = 0
        self.ask()

    @property
    def key(self) -> signing.RSAKey:
        """The kubelet's private key."""
        return signing.derive_pki_key(f"kubelet/{self.node}", self.world.pki_seed)

    def _send_request(self, method: str, path: str, body: Any, reply: str) -> None:
        """Send a request with the bootstrap token, or with the previous certificate if there is
        none.
        """
        if not self.token:
            name, groups = get_component_identity(f"kubelet/{self.node}")
            request = Request(
                method, path, headers=self.headers, body=body, user=name, groups=groups
            )
            self._dispatch(InFlightRequest(request, reply, (), 0, ""))
            return
        headers = Obj({"User-Agent": "kubelet", "Authorization": f"Bearer {self.token}"})
        self._dispatch(
            InFlightRequest(
                Request(method, path, headers=headers, body=body, user=""), reply, (), 0, ""
            )
        )

    def ask(self) -> None:
        """Submit the CertificateSigningRequest."""
        subject = (("O", "system:nodes"), ("CN", f"system:node:{self.node}"))
        pem = x509.create_request(subject, self.key)
        body = freeze(
            {
                "apiVersion": "certificates.k8s.io/v1",
                "kind": "CertificateSigningRequest",
                "metadata": {"generateName": "csr-"},
                "spec": {
                    "signerName": SIGNER,
                    "usages": ["digital signature", "client auth"],
                    "request": base64.b64encode(pem.encode()).decode(),
                },
            }
        )
        self.note(does="requests a client certificate")
        self._send_request("POST", build_url(CSR_KIND), body, "on_request_submitted")

    def on_request_submitted(self, response: Response) -> None:
        """Start polling the request, or try again later if it was rejected."""
        if response.ok:
            self.request_name = name_of(response.body)
            self.after(POLL_SECONDS, "look")
        else:
            self.note(error=response.message[:200])
            self.after(POLL_SECONDS * MAX_FOREGROUND_POLLS, "ask", background=True)

    def look(self) -> None:
        """Check whether the certificate has been issued."""
        self.polls += 1
        self._send_request(
            "GET", build_url(CSR_KIND, "", self.request_name), None, "on_request_fetched"
        )

    def on_request_fetched(self, response: Response) -> None:
        """Save the certificate if it has been issued, and then let the kubelet start."""
        pem = get(response.body, "status", "certificate", default="") if response.ok else ""
        if not pem:
            # The request needs approval, which may never come.
            late = self.polls >= MAX_FOREGROUND_POLLS
            self.after(POLL_SECONDS, "look", background=True if late else None)
            return
        self.promote()
        self.note(does="receives its client certificate")
        certificate_path, kubeconfig_path, text = self.files
        machine: Any = self.world.components[f"runtime/{self.node}"]
        credentials = base64.b64decode(pem).decode() + self._get_private_key_pem()
        machine.disk.write(certificate_path, with_permissions(credentials, 0o600))
        machine.disk.write(kubeconfig_path, with_permissions(text, 0o600))
        self.send(f"systemd/{self.node}", "logged_in")

    def _get_private_key_pem(self) -> str:
        return x509.encode_private_key(self.key)

    @staticmethod
    def tell(event: Event) -> str:
        node = event.target.partition("/")[2]
        if does := event.detail.get("does"):
            return f"The kubelet on {node} {does}."
        return f"The kubelet on {node} waits for its certificate."
