"""RSA keys for service account tokens and certificates.

Keys are derived from a seed so that identical runs produce identical tokens. They protect only a
simulation and offer no real security. Every modulus has the 2,048 bits that clients require.

The key that signs tokens is the product of 32 primes, which RFC 8017 allows. This lets pure Python
sign a token for every pod quickly, and clients cannot tell the difference. However, OpenSSL cannot
sign with such a key, so the keys that are files on a node have two primes (see `primes.py`).

Those primes come from a public table, which avoids a slow search. Tokens are not signed with a
node's `sa.key`. A cluster that was first saved in format 1 keeps its keys, which OpenSSL cannot
sign with.

Upstream: jwt.go and openidmetadata.go in pkg/serviceaccount. See also RFCs 7515, 7517 and 8017.
"""

from __future__ import annotations

import base64
import hashlib
import json
import math
from functools import lru_cache
from typing import Any, NamedTuple

EXPONENT = 65537
PRIME_COUNT, PRIME_BITS = 32, 64
SMALL_PRIMES = [n for n in range(3, 2000, 2) if all(n % d for d in range(3, int(n**0.5) + 1, 2))]
SMALL_PRIMES_PRODUCT = math.prod(SMALL_PRIMES)
# These bases make the Miller-Rabin test exact for numbers up to 64 bits (Sinclair, 2011).
WITNESSES = (2, 325, 9375, 28178, 450775, 9780504, 1795265022)
# The DER DigestInfo prefix for a SHA-256 hash.
SHA256_PREFIX = bytes.fromhex("3031300d060960864801650304020105000420")
RSA_ENCRYPTION = bytes.fromhex("300d06092a864886f70d0101010500")
# The keys that sign other credentials. No other key of the same cluster equals one of them.
SIGNING_KEYS = ("ca", "front-proxy-ca", "etcd/ca", "sa")


class LegacySeed(str):
    """The seed of a saved cluster whose certificates were made with keys of 32 primes."""

    __slots__ = ()


class RSAKey(NamedTuple):
    """An RSA key. Each of `parts` is a prime, its private exponent and its CRT coefficient."""

    modulus: int
    parts: tuple[tuple[int, int, int], ...]
    name: str


@lru_cache(maxsize=64)
def derive_key(seed: str) -> RSAKey:
    """Derive a key from a seed."""
    primes: list[int] = []
    number = 0
    while len(primes) < PRIME_COUNT:
        number += 1
        digest = hashlib.sha256(f"{seed}/{number}".encode()).digest()[: PRIME_BITS // 8]
        # Set the top bits so that the modulus has its full length.
        prime = int.from_bytes(digest, "big") | 0x3F << (PRIME_BITS - 6) | 1
        if prime not in primes and (prime - 1) % EXPONENT and _is_prime(prime):
            primes.append(prime)
    return build_key(primes)


def build_key(primes: list[int]) -> RSAKey:
    """Build the key whose modulus is the product of these primes. Raises ValueError."""
    modulus = 1
    for prime in primes:
        modulus *= prime
    parts = []
    for prime in primes:
        others = modulus // prime
        share = others * pow(others, -1, prime) % modulus
        parts.append((prime, pow(EXPONENT, -1, prime - 1), share))
    name = encode_base64url(hashlib.sha256(encode_public_key(RSAKey(modulus, (), ""))).digest())
    return RSAKey(modulus, tuple(parts), name)


@lru_cache(maxsize=256, typed=True)
def derive_pki_key(name: str, seed: object) -> RSAKey:
    """Derive the key for one of a cluster's CA or component certificates."""
    label = f"{seed}/pki/{name}"
    if isinstance(seed, LegacySeed):
        return derive_key(label)
    from kubelab.api.credentials.primes import OFFSETS, get_prime

    # Two pairs differ if their primes are different distances apart in the table.
    count, reserved = len(OFFSETS), len(SIGNING_KEYS)
    distances = count // 2 - 1
    rest, first = divmod(_hash_text(label), count)
    slot = reserved + rest % (distances - reserved)
    if name in SIGNING_KEYS:
        slot = SIGNING_KEYS.index(name)
    distance = 1 + (_hash_text(str(seed)) + slot) % distances
    return build_key([get_prime(first), get_prime((first + distance) % count)])


def _hash_text(text: str) -> int:
    return int.from_bytes(hashlib.sha256(text.encode()).digest(), "big")


def encode_public_key(key: RSAKey) -> bytes:
    """Encode the public key in DER, as it appears in a certificate."""
    public = encode_der(0x30, encode_integer(key.modulus) + encode_integer(EXPONENT))
    return encode_der(0x30, RSA_ENCRYPTION + encode_der(0x03, b"\0" + public))


def _is_prime(number: int) -> bool:
    """Run the Miller-Rabin primality test, which is exact for numbers of this size."""
    if math.gcd(number, SMALL_PRIMES_PRODUCT) > 1:
        return False
    odd = number - 1
    twos = (odd & -odd).bit_length() - 1
    odd >>= twos
    for witness in WITNESSES:
        power = pow(witness, odd, number)
        if power in (1, number - 1):
            continue
        for _ in range(twos - 1):
            power = power * power % number
            if power == number - 1:
                break
        else:
            return False
    return True


def encode_der(tag: int, data: bytes) -> bytes:
    """Encode a DER element."""
    size = len(data)
    digits = size.to_bytes((size.bit_length() + 7) // 8, "big")
    length = bytes([size]) if size < 128 else bytes([0x80 | len(digits)]) + digits
    return bytes([tag]) + length + data


def encode_integer(value: int) -> bytes:
    """Encode a DER integer."""
    return encode_der(0x02, value.to_bytes(value.bit_length() // 8 + 1, "big"))


def _pad_digest(message: bytes, size: int = PRIME_COUNT * PRIME_BITS // 8) -> int:
    tail = SHA256_PREFIX + hashlib.sha256(message).digest()
    filling = b"\xff" * (size - len(tail) - 3)
    return int.from_bytes(b"\0\1" + filling + b"\0" + tail, "big")


def encode_base64url(data: bytes) -> str:
    """Encode bytes as unpadded base64url, as in a JWT."""
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


@lru_cache(maxsize=256)
def sign_bytes(key: RSAKey, message: bytes) -> bytes:
    """Sign a message and return the raw signature."""
    padded = _pad_digest(message)
    signed = sum(pow(padded % p, d, p) * share for p, d, share in key.parts) % key.modulus
    return signed.to_bytes(PRIME_COUNT * PRIME_BITS // 8, "big")


@lru_cache(maxsize=2048)
def sign(key: RSAKey, message: str) -> str:
    """Sign a message and return the signature as base64url.

    The result is cached because rewinding or reusing a seed signs the same tokens again.
    """
    return encode_base64url(sign_bytes(key, message.encode()))


def create_jwt(key: RSAKey, claims: dict[str, Any]) -> str:
    """Create a signed JSON Web Token with the given claims."""
    parts = ({"alg": "RS256", "kid": key.name}, claims)
    payload = ".".join(
        encode_base64url(json.dumps(part, separators=(",", ":")).encode()) for part in parts
    )
    return f"{payload}.{sign(key, payload)}"


def decode_base64url(text: str) -> bytes:
    """Decode base64url without padding. Raises ValueError, as Go does for `+` and `/`."""
    if "+" in text or "/" in text:
        raise ValueError("illegal base64 data")
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def verify(key: RSAKey, message: str, signature: str) -> bool:
    """Verify the base64url signature of a message."""
    try:
        signed = decode_base64url(signature)
    except ValueError:
        return False
    number = int.from_bytes(signed, "big")
    return number < key.modulus and pow(number, EXPONENT, key.modulus) == _pad_digest(
        message.encode()
    )


def verify_bytes(modulus: int, exponent: int, message: bytes, signed: bytes) -> bool:
    """Verify a raw signature against an arbitrary RSA public key."""
    size = (modulus.bit_length() + 7) // 8
    return pow(int.from_bytes(signed, "big"), exponent, modulus) == _pad_digest(message, size)


def to_jwks(key: RSAKey) -> dict[str, list[dict[str, str]]]:
    """Return the public key as a JSON Web Key Set."""
    numbers = {"n": key.modulus, "e": EXPONENT}
    encoded = {
        name: encode_base64url(value.to_bytes((value.bit_length() + 7) // 8, "big"))
        for name, value in numbers.items()
    }
    return {"keys": [{"use": "sig", "kty": "RSA", "kid": key.name, "alg": "RS256", **encoded}]}
