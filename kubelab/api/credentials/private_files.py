"""Recognize a user's real credentials, which must not get into shared work along with a folder."""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path, PurePosixPath

from kubelab.api.formats.manifests import decode_text

# A credential is recognized by its beginning, so that large files are not read twice.
HEAD_BYTES = 32_000
# A shorter value may occur in another text by chance.
MIN_SECRET_LENGTH = 8
KEY_NAME = re.compile(
    r"id_(?:rsa|dsa|ecdsa|ed25519)(?!.*\.pub$).*|kaggle\.json|client_secret.*\.json"
    r"|.*\.(?:p12|pfx|jks|keystore|kdbx|ppk|ovpn|keychain-db|tfstate)",
    re.I,
)
KEY_TEXT = re.compile(
    r"^-----BEGIN [A-Z ]*PRIVATE KEY|^PuTTY-User-Key-File|\"private_key\": *\"-----BEGIN"
    r"|^ *aws_secret_access_key *=|Secret access key\r?$",
    re.M,
)
KUBECONFIG = re.compile(r"""^ *"?kind"?: *"?Config\b""", re.M)
LOGIN = re.compile(r"""^ *"?(?:token|password|client-key-data|id-token)"?: *(\S+)""", re.M)
PEM_KEY = re.compile(r"-----BEGIN [A-Z ]*PRIVATE KEY.*?(?:-----END [A-Z ]*-----|\Z)", re.S)
# Lessons have files with such names too, as the input of `kubectl create secret`.
SUSPECT_NAME = re.compile(
    r"(?:.*[ ._-])?(?:passwords?|passwd|credentials?|secrets?|tokens?|api[_-]?keys?|logins)"
    r"(?:[ ._-].*)?|.*\.env",
    re.I,
)
# These are the formats in which students answer.
ANSWER_SUFFIXES = (".ipynb", ".py", ".yaml", ".yml")
MAKE_THROWAWAY = (
    "To make a throwaway key, type: openssl req -x509 -newkey rsa:2048 -nodes -keyout tls.key "
    "-out tls.crt -subj /CN=example.com"
)


class RefusedKeyError(ValueError):
    """A line needs a key that its task must not record. The message is for the user."""


def has_key_name(name: str) -> bool:
    """Check whether a file has a name that only keys and password stores have."""
    return KEY_NAME.fullmatch(PurePosixPath(name).name) is not None


def is_key(name: str, path: Path) -> bool:
    """Check whether a file is a private key, a password store or a kubeconfig with a login."""
    try:
        with path.open("rb") as file:
            head = file.read(HEAD_BYTES)
    except OSError:
        head = b""  # The caller reports that it cannot be read.
    return is_key_data(name, head)


def is_key_data(name: str, data: bytes) -> bool:
    """Do the same for the contents of a file."""
    if has_key_name(name):
        return True
    if name.endswith((".ipynb", ".py")):
        return False
    text = decode_text(data[:HEAD_BYTES])
    return bool(KEY_TEXT.search(text) or (KUBECONFIG.search(text) and LOGIN.search(text)))


def list_secrets(text: str) -> set[str]:
    """Return the PEM keys and the logins in a key's file, or else its whole text."""
    logins = [value.strip("\"',") for value in LOGIN.findall(text)]
    secrets = [*PEM_KEY.findall(text), *(one for one in logins if len(one) >= MIN_SECRET_LENGTH)]
    return set(secrets or [text])


def has_new_secret(text: str, known: Iterable[str]) -> bool:
    """Check whether a key's file has a secret that none of some other texts has."""
    # An editor may change the indentation and the line endings.
    others = ["".join(one.split()) for one in known]
    secrets = ("".join(one.split()) for one in list_secrets(text))
    return not all(any(secret in other for other in others) for secret in secrets)


def is_suspect(name: str) -> bool:
    """Check whether a file's name, such as `passwords.csv`, suggests that it holds credentials."""
    file = PurePosixPath(name).name
    return not file.endswith(ANSWER_SUFFIXES) and SUSPECT_NAME.fullmatch(file) is not None
