"""Recognize a user's real credentials, which must not get into shared work along with a folder."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import lru_cache
from pathlib import Path, PurePosixPath

from kubelab.api.credentials.search import Credential, find_credentials
from kubelab.api.formats.manifests import decode_text

# No work file has room for a larger file.
MAX_SEARCHED_BYTES = 50_000_000
MIN_CACHED_BYTES = 200_000
# A shorter value may occur in another text by chance.
MIN_SECRET_LENGTH = 8
KEY_NAME = re.compile(
    r"id_(?:rsa|dsa|ecdsa|ed25519)(?!.*\.pub$).*|kaggle\.json|client_secret.*\.json"
    r"|.*\.(?:p12|pfx|jks|keystore|kdbx|ppk|ovpn|keychain-db|tfstate)",
    re.I,
)
SECRET_MANIFEST = re.compile(r"""kind["']? *: *["']?Secret\b""")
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


def is_key(name: str, path: Path, known: Iterable[str] = ()) -> bool:
    """Check whether a file on disk has a key or a login that none of the `known` texts has."""
    try:
        status = path.stat()
        if status.st_size > MAX_SEARCHED_BYTES:
            return has_key_name(name)
        if status.st_size < MIN_CACHED_BYTES:
            keys = find_keys(name, path.read_bytes())
        else:
            keys = _search_large_file(name, path.absolute(), status.st_size, status.st_mtime_ns)
    except OSError:
        return has_key_name(name)  # The caller reports that it cannot be read.
    return bool(omit_known(keys, known))


@lru_cache(maxsize=256)
def _search_large_file(name: str, path: Path, *_version: int) -> set[Credential]:
    """Read each version of a file once, although Binder saves the work after every change."""
    return find_keys(name, path.read_bytes())


def is_key_data(name: str, data: bytes, known: Iterable[str] = ()) -> bool:
    """Do the same as `is_key` for the contents of a file."""
    return bool(omit_known(find_keys(name, data), known))


def find_keys(name: str, data: bytes) -> set[Credential]:
    """Return the credentials for which a task refuses a file, and a work file leaves it out."""
    if name.endswith((".ipynb", ".py")):
        return set()
    text = decode_text(data)
    credentials = find_credentials(text)
    if has_key_name(name):
        return credentials or {Credential("key", "".join(text.split()))}
    if credentials and SECRET_MANIFEST.search(text):
        # Writing a pull secret with a made-up password is a common exercise.
        return {one for one in credentials if one.kind != "registry login"}
    return credentials


def omit_known(credentials: set[Credential], known: Iterable[str]) -> set[Credential]:
    """Return the credentials that none of some texts has. The texts are read only if needed."""
    for text in known if credentials else ():
        # A task's statement gives a password in a sentence.
        letters, others = "".join(text.split()), find_credentials(text)
        credentials = {
            one
            for one in credentials - others
            if not (len(one.value) >= MIN_SECRET_LENGTH and one.value in letters)
        }
        if not credentials:
            break
    return credentials


def is_suspect(name: str) -> bool:
    """Check whether a file's name, such as `passwords.csv`, suggests that it holds credentials."""
    file = PurePosixPath(name).name
    return not file.endswith(ANSWER_SUFFIXES) and SUSPECT_NAME.fullmatch(file) is not None
