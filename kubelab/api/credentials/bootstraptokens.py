"""Bootstrap tokens, which let a joining node and the cluster authenticate each other.

A token has the form `id.secret`. The ID is public and names the Secret that stores the token. The
secret part signs `cluster-info` and authenticates its bearer until the token expires.

Upstream: k8s.io/cluster-bootstrap/token and pkg/apis/bootstrap.
"""

from __future__ import annotations

import base64
import hashlib
import hmac
import json
import re

from kubelab.api.credentials import signing
from kubelab.api.objects import Obj, get, name_of
from kubelab.sim.kernel import parse_timestamp

TYPE, PREFIX, NAMESPACE = "bootstrap.kubernetes.io/token", "bootstrap-token-", "kube-system"
TOKEN_PATTERN = re.compile(r"([a-z0-9]{6})\.([a-z0-9]{16})")
# The signed key in `cluster-info`, and the prefix of the keys that store the signatures.
KUBECONFIG_KEY, SIGNATURE_KEY_PREFIX = "kubeconfig", "jws-kubeconfig-"
GROUP = "system:bootstrappers"


def get_field(secret: Obj, name: str) -> str:
    """Return a decoded field of a token's Secret."""
    encoded = get(secret, "data", name, default="")
    return base64.b64decode(encoded).decode("utf-8", "replace") if encoded else ""


def get_remaining_ns(secret: Obj, now_ns: int) -> int | None:
    """Return the time until a token expires, or None if it never does."""
    until = get_field(secret, "expiration")
    try:
        return parse_timestamp(until) - now_ns if until else None
    except ValueError:
        return 0


def is_valid_for(secret: Obj, usage: str, now_ns: int) -> bool:
    """Check whether a Secret is a valid token for `signing` or `authentication`."""
    left = get_remaining_ns(secret, now_ns)
    return (
        secret.get("type") == TYPE
        and name_of(secret) == f"{PREFIX}{get_field(secret, 'token-id')}"
        and get_field(secret, f"usage-bootstrap-{usage}") == "true"
        and (left is None or left > 0)
    )


def compute_detached_signature(text: str, token_id: str, token_secret: str) -> str:
    """Compute a detached JWS signature (RFC 7515)."""
    claims = json.dumps({"alg": "HS256", "kid": token_id}, separators=(",", ":"))
    head = signing.encode_base64url(claims.encode())
    payload = f"{head}.{signing.encode_base64url(text.encode())}".encode()
    signature = hmac.new(token_secret.encode(), payload, hashlib.sha256).digest()
    return f"{head}..{signing.encode_base64url(signature)}"
