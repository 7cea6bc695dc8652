"""Search a text for private keys and logins.

The search does not parse the text, because a credential may be in a manifest, a script, a command,
a notebook or a damaged file. It ignores indentation, quoting and JSON's escapes, and it also reads
whatever is encoded in base64, such as the values of a Secret.
"""

from __future__ import annotations

import re
from base64 import b64decode
from collections.abc import Iterator
from contextlib import suppress
from typing import Literal, NamedTuple

from kubelab.api.credentials import signing, x509
from kubelab.api.formats.manifests import decode_text

# A dump of etcd encodes a Secret, which encodes a kubeconfig, which encodes its key.
MAX_ENCODINGS = 3
MIN_DECODED_LENGTH = 20
BASE64 = "[A-Za-z0-9+/]"
# What can stand between two lines of one value in YAML, JSON, a script or a comment.
GAP = r"""[\s"',#>\\]"""
ESCAPED_LINE_END = re.compile(r"\r\n?|\\(?<!\\\\)\\*+[nr]")
ESCAPED_MARK = re.compile(r"""\\(?<!\\\\)\\*+(?:(["/])|t)""")
PEM_KEY = re.compile(
    r"-----BEGIN [A-Z0-9 ]{0,20}PRIVATE KEY(?: BLOCK)?-----"
    rf"(?:{GAP}*+(?:Proc-Type|DEK-Info|Version|Comment): .{{0,200}}+){{0,4}}+"
    # A placeholder such as `...`, or a command that only mentions the first line, is no key.
    rf"(?!{GAP}*+(?:REDACTED\b|[Xx]++{GAP}*+-|{BASE64}{{0,63}}+(?:\.\.\.|…)))"
    # Source code may join the lines with `+`, or begin them with `//`.
    rf"(?=(?:{GAP}|[+/])*+{BASE64}{{16}}|\n *+{BASE64}++(?:$|\x22))"
    rf"((?:{GAP}*+[A-Za-z0-9+/=]++)++)",
    re.M,
)
PUTTY_KEY = re.compile(rf"Private-Lines: \d+((?:{GAP}*+[A-Za-z0-9+/=]++)++)")
AWS_KEYS = (
    # Code has the same name, as in `aws_secret_access_key=os.environ["KEY"]`.
    re.compile(r"""aws_secret_access_key *= *["']?([^\s"'$<{][^\s"'(),\[]*+)(?![^\s"'])"""),
    # Manifests often give this variable a made-up value, so only one of a real key's form counts.
    re.compile(
        rf"""AWS_SECRET_ACCESS_KEY[\s"',:=]++(?:value[\s"':]++)?({BASE64}{{40}})"""
        rf"(?<!EXAMPLEKEY)(?!{BASE64})"
    ),
    re.compile(r"Secret access key\n+(.*,[^\s\"']+)"),
)
KUBECONFIG = re.compile(r"""kind["']? *: *["']?Config\b|clusters["']? *:""")
DOCUMENT_START = re.compile(r"^ *--- *(?:#.*)?$", re.M)
USERS = re.compile(r"""\busers["']? *:""")
USER = re.compile(r"""\buser["']? *:""")
LOGIN = re.compile(
    r"""(?:token|password|client-key-data|client-secret)["']? *: *"""
    # A value may be on the next line, but so may the field that follows an empty one.
    r"""(?:[|>][-+]?\s+|\n *+(?=[^\s:]++$))?["']?([^\s"'$<{][^\s"',}]*)""",
    re.M,
)
# `kubectl config view` prints these in the place of a login.
PLACEHOLDERS = ("REDACTED", "DATA+OMITTED", "null")
REGISTRY_AUTH = re.compile(rf'"auth" *: *"({BASE64}+)=*"')
REGISTRY_PASSWORD = re.compile(r'"(?:password|identitytoken|registrytoken)" *: *"([^"$][^"]*)"')
# Programs wrap base64 after 60 characters or more.
ENCODED = re.compile(
    rf"(?<!{BASE64})(?={BASE64}{{32}})(?:(?:{BASE64}{{4}}){{15,}}+{GAP}++)*+{BASE64}*+"
)
NOT_BASE64 = re.compile(r"[^A-Za-z0-9+/]+")


class Credential(NamedTuple):
    """The secret part of a credential, which is the same however the text is laid out."""

    kind: Literal["key", "login", "registry login"]
    value: str


def find_credentials(text: str) -> set[Credential]:
    """Return the credentials in a text, except for keys that the terminal's `openssl` has made."""
    return {one for one in _iter_credentials(text, MAX_ENCODINGS) if not _is_simulated(one)}


def _iter_credentials(text: str, encodings: int) -> Iterator[Credential]:
    if "\\" in text or "\r" in text:
        text = ESCAPED_MARK.sub(lambda one: one[1] or " ", ESCAPED_LINE_END.sub("\n", text))
    for body in (*PEM_KEY.findall(text), *PUTTY_KEY.findall(text)):
        yield Credential("key", NOT_BASE64.sub("", body))
    for pattern in AWS_KEYS:
        yield from (Credential("login", value) for value in pattern.findall(text))
    yield from _iter_kubeconfig_logins(text)
    yield from _iter_registry_logins(text)
    for encoded in ENCODED.findall(text) if encodings else ():
        decoded = _decode(encoded)
        # Most of these are pictures, hashes and the insides of certificates.
        # Only the start can tell, because a value without padding runs on into the next word.
        if "\ufffd" not in decoded[:MIN_DECODED_LENGTH]:
            yield from _iter_credentials(decoded, encodings - 1)


def _iter_kubeconfig_logins(text: str) -> Iterator[Credential]:
    # A password in a manifest's next object, or in an app's own list of users, is no kubeconfig's.
    for document in DOCUMENT_START.split(text):
        users = KUBECONFIG.search(document) and USERS.search(document)
        user = users and USER.search(document, users.end())
        for value in LOGIN.findall(document, user.end()) if user else ():
            # An embedded key is found as a key, which shows whether it is a simulated one.
            if value not in PLACEHOLDERS and not PEM_KEY.search(_decode(value)):
                yield Credential("login", value)


def _iter_registry_logins(text: str) -> Iterator[Credential]:
    if (start := text.find('"auths"')) >= 0:
        passwords = REGISTRY_PASSWORD.findall(text, start)
        passwords += [_decode(one).partition(":")[2] for one in REGISTRY_AUTH.findall(text, start)]
        yield from (Credential("registry login", one) for one in passwords if one)


def _decode(text: str) -> str:
    return decode_text(_decode_bytes(text))


def _decode_bytes(text: str) -> bytes:
    """Decode base64 that may be wrapped, cut short or without its padding."""
    letters = NOT_BASE64.sub("", text)
    return b64decode((letters[:-1] if len(letters) % 4 == 1 else letters) + "==")


def _is_simulated(credential: Credential) -> bool:
    """Recognize a key of the terminal's `openssl`, which has more primes than a real one."""
    if credential.kind == "key":
        with suppress(ValueError):
            pem = x509.encode_pem("RSA PRIVATE KEY", _decode_bytes(credential.value))
            return len(x509.read_private_key(pem).parts) == signing.PRIME_COUNT
    return False
