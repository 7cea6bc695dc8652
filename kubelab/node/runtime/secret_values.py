"""Mask the values of Secrets in what is recorded or told about a container.

A value is found by its text, so it does not matter whether it came from `$(NAME)`, from a shell's
variable or from a file. The container itself, its log and the API's objects keep the real value.
"""

from __future__ import annotations

import base64
import re
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from urllib.parse import urlsplit

from kubelab.api.objects import Obj
from kubelab.sim.records.passages import HIDDEN

# A shorter value, or a plain word, also occurs by chance inside other words.
MIN_DISTINCT_LENGTH = 6
# A shorter line of a file, such as a closing brace, tells nothing.
MIN_LINE_LENGTH = 8
# A ServiceAccount's token is in no Secret, but it is one.
TOKEN = r"eyJ[\w-]{8,}\.[\w-]+\.[\w-]+"


def iter_secret_values(secret: Obj) -> Iterator[str]:
    """Yield each value of a Secret, with its base64 form and its lines."""
    data = secret.get("data")
    for encoded in map(str, data.values()) if isinstance(data, dict) else ():
        with suppress(ValueError):
            if text := base64.b64decode(encoded).decode(errors="replace").strip():
                lines = map(str.strip, text.splitlines())
                yield from (text, encoded, *(one for one in lines if len(one) >= MIN_LINE_LENGTH))


def is_given_away(value: str, host: str) -> bool:
    """Check whether a host shows a value. The host of a whole URL is only a harmless part of it."""
    with suppress(ValueError):
        return "://" not in value and urlsplit(f"//{value.strip()}").hostname == host.lower()
    return False


def mask_values(text: str, values: tuple[str, ...], image: str) -> str:
    """Replace the values in a text about a container of an image."""
    present = tuple(value for value in values if value in text)
    if not present and "eyJ" not in text:
        return text
    return _compile(present, image).sub(HIDDEN, text)


@lru_cache(maxsize=64)
def _compile(values: tuple[str, ...], image: str) -> re.Pattern[str]:
    program = re.split("[:@]", image.rpartition("/")[2])[0]
    # Masking a text again changes nothing.
    patterns = [re.escape(HIDDEN), TOKEN]
    for value in sorted(values, key=len, reverse=True):
        pattern = re.escape(value)
        if value == program:
            # A user named postgres must not hide the program, or its paths.
            pattern = rf"(?<=[=:]){pattern}(?![^\W_])"
        elif len(value) < MIN_DISTINCT_LENGTH or (value.isalpha() and value.islower()):
            # As in `mysql -pVALUE`, a value can follow its option without a space.
            pattern = rf"(?:(?<![^\W_])|(?<=^-[a-z])|(?<=\s-[a-z])){pattern}(?![^\W_])"
        patterns.append(pattern)
    return re.compile("|".join(patterns))
