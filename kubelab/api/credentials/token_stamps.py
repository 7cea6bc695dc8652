"""Proof that a service account token was issued by one particular served cluster.

The key that signs tokens is derived from the cluster's seed, so any other process can derive it
too. That is harmless in memory, but not on a socket. While a cluster is served, the `jti` claim of
every new token therefore ends in a message authentication code under a real secret, and the socket
accepts only tokens that carry this stamp.

The secret is kept outside the simulated world, so it is never copied into a fork or a snapshot. The
simulation treats `jti` as opaque, and a cluster that is not served issues the same tokens as ever.
"""

from __future__ import annotations

import base64
import hmac
import json
import re
from weakref import WeakKeyDictionary

from kubelab.api.credentials import signing

# How much of the original `jti`, a UUID, is kept to make the token unique.
PREFIX_LENGTH = 14
# In a cluster file, tokens are stamped with the secret plus this suffix, which no socket accepts.
SAVED_SUFFIX = b"/saved"
# A token as it is in a file, and in the base64 of a Secret.
TOKEN = re.compile(rb"eyJhbGciOi[\w-]{1,200}\.[\w-]+\.[\w-]+")
ENCODED_TOKEN = re.compile(
    rb"ZXlKaGJHY2lP(?:[A-Za-z0-9+/]{4})+(?:[A-Za-z0-9+/]{2}[A-Za-z0-9+/=]=)?"
)

# The secret of each world that is being served.
SECRETS: WeakKeyDictionary[object, bytes] = WeakKeyDictionary()


def get_stamp_claims(world: object, claims: dict[str, object]) -> dict[str, object]:
    """Return the claims with a stamped `jti` if the world is served, and otherwise unchanged."""
    secret = SECRETS.get(world)
    return claims if secret is None else {**claims, "jti": _get_stamped_id(secret, claims)}


def is_stamped(secret: bytes, token: str) -> bool:
    """Return whether a JWT's claims were stamped with this secret. The signature is not checked."""
    try:
        claims = _read_claims(token)
        return hmac.compare_digest(str(claims["jti"]), _get_stamped_id(secret, claims))
    except (ValueError, LookupError, TypeError, RecursionError):
        return False


def read_subject(token: str) -> str:
    """Return the user that a JWT claims to be, or an empty string. Nothing is verified."""
    try:
        return str(_read_claims(token)["sub"])
    except (ValueError, LookupError, TypeError, RecursionError):
        return ""


def remove_stamps(document: bytes, secret: bytes, seed: int | str) -> bytes:
    """Make the tokens in a document useless on the socket. They still work in the simulation."""
    return _replace_stamps(document, secret, secret + SAVED_SUFFIX, seed)


def restore_stamps(document: bytes, secret: bytes, seed: int | str) -> bytes:
    """Undo `remove_stamps`, for a cluster that is served with the same secret again."""
    return _replace_stamps(document, secret + SAVED_SUFFIX, secret, seed)


def _replace_stamps(document: bytes, old: bytes, new: bytes, seed: int | str) -> bytes:
    def replace(match: re.Match[bytes]) -> bytes:
        if not is_stamped(old, token := match[0].decode()):
            return match[0]
        claims = _read_claims(token)
        claims["jti"] = _get_stamped_id(new, claims)
        return signing.create_jwt(signing.derive_key(str(seed)), claims).encode()

    def replace_encoded(match: re.Match[bytes]) -> bytes:
        return base64.b64encode(TOKEN.sub(replace, base64.b64decode(match[0])))

    return ENCODED_TOKEN.sub(replace_encoded, TOKEN.sub(replace, document))


def _read_claims(token: str) -> dict[str, object]:
    _, payload, _ = token.split(".")
    return dict(json.loads(base64.urlsafe_b64decode(payload + "=" * (-len(payload) % 4))))


def _get_stamped_id(secret: bytes, claims: dict[str, object]) -> str:
    prefix = str(claims.get("jti", "00000000-0000-"))[:PREFIX_LENGTH]
    message = json.dumps({**claims, "jti": prefix}, sort_keys=True).encode()
    code = hmac.new(secret, message, "sha256").hexdigest()
    return f"{prefix}{code[:4]}-{code[4:8]}-{code[8:20]}"
