"""Look up registry credentials for an image in a pod's pull secrets.

Upstream: keyring.go and secrets/secrets.go in pkg/credentialprovider. Node credentials are not
simulated, and registries are matched by host only.
"""

from __future__ import annotations

import base64
import json
from typing import TYPE_CHECKING, Any

from kubelab.node.kubelet.volume import contents
from kubelab.node.runtime import images

if TYPE_CHECKING:
    from kubelab.node.kubelet.pod.pod_worker import PodWorker

# The host name that Docker's configuration uses for Docker Hub.
DOCKER_HUB = "index.docker.io"


def lookup_credentials(worker: PodWorker, image: str) -> tuple[str, ...]:
    """Return the `user:password` from each pull secret that covers the image's registry."""
    credentials = []
    for ref in contents.pull_secrets(worker.pod):
        secret = worker.kubelet.objects.get_known(ref)
        for host, entry in _parse_docker_config(
            contents.decode_data(secret) if secret is not None else {}
        ):
            if host == images.parse(image).domain:
                credentials.append(_decode_credentials(entry))
    return tuple(credentials)


def _parse_docker_config(data: dict[str, str]) -> list[tuple[str, dict[str, Any]]]:
    """Return the registries and their entries from a Secret in either Docker format."""
    try:
        auths = json.loads(data.get(".dockerconfigjson", "{}")).get("auths") or {}
        auths = {**auths, **json.loads(data.get(".dockercfg", "{}"))}
    except (ValueError, AttributeError):
        return []
    rows = []
    for key, entry in auths.items():
        host = key.partition("//")[2] or key
        host = host.partition("/")[0]
        rows.append(("docker.io" if host == DOCKER_HUB else host, entry))
    return rows


def _decode_credentials(entry: dict[str, Any]) -> str:
    if entry.get("username"):
        return f"{entry['username']}:{entry.get('password', '')}"
    return base64.b64decode(entry.get("auth") or "").decode("utf-8", "replace")
