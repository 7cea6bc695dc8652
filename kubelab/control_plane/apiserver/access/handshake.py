"""What TLS decides before a request arrives: whether the client and the server trust each other.

Only an API server in a static pod has certificates. A client without a kubeconfig of its own, such
as the user's, trusts the cluster's CA. It has a certificate from that CA or a service account.

Upstream: crypto/tls, and pkg/authentication/request/x509 in k8s.io/apiserver.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.api.credentials import clientcmd, x509
from kubelab.api.credentials.users import EXPIRED_CERTIFICATE_USER, SERVICE_ACCOUNT
from kubelab.api.objects import Obj
from kubelab.api.rest import Request
from kubelab.sim.kernel import to_datetime

if TYPE_CHECKING:
    from kubelab.control_plane.apiserver.server import APIServer


def shake_hands(server: APIServer, client: str, request: Request) -> Request:
    """Return a request with the credentials that count. Raises the client's ConnectionError."""
    config = getattr(server.world.components.get(client), "client_config", None)
    # The endpoints for programs (`door/`) pass the certificate on instead of checking it.
    if not client.startswith("door/") and (error := _check_server(server, config)):
        raise ConnectionError(error)
    if not request.user or request.user.startswith(SERVICE_ACCOUNT):
        return request
    if config is not None and not config.certificate:
        if config.token_file:
            return request
        token = {"Authorization": f"Bearer {config.token}"} if config.token else {}
        return request._replace(user="", groups=(), headers=Obj({**request.headers, **token}))
    if not server.client_ca:
        return request._replace(user="", groups=())
    is_trusted = server.trusts_cluster_ca
    if config is not None:
        is_trusted = not x509.verify_client(config.certificate, server.client_ca)
    return request if is_trusted else request._replace(user=EXPIRED_CERTIFICATE_USER, groups=())


def _check_server(server: APIServer, config: clientcmd.ClientConfig | None) -> str:
    if server.now > server.certificate_ends and not (config and config.is_insecure):
        certificate = x509.parse_certificate(server.certificate)
        return x509.UNTRUSTED + x509.check_validity_period(certificate, to_datetime(server.now))
    if config is None:
        return server.certificate_error
    return clientcmd.check_server(config, server.certificate)
