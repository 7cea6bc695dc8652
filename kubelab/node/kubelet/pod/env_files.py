"""Parse the env files that an init container can write to a volume for other containers.

Each line has the form `NAME='text'`. Values are always single-quoted and can span lines. An empty
value is treated as missing.

Upstream: pkg/kubelet/util/env, and the FileKeyRef case of makeEnvironmentVariables in
pkg/kubelet/kubelet_pods.go.
"""

from __future__ import annotations

import re

# A line is blank, a comment, or `NAME=` followed by whitespace (empty) or a quoted value.
_LINE = re.compile(r"[ \t]*(?:#[^\n]*)?(?:\n|$)")
_VARIABLE = re.compile(r"[ \t]*([^\s=]+)=(?:([ \t][^\n]*|$)|'([^']*)'[ \t]*(?:#[^\n]*)?)(?:\n|$)")


def read_variable(text: str, name: str) -> str:
    """Return a variable's value, or an empty string. Raises ValueError if the file is malformed."""
    position = 0
    while position < len(text):
        match = _LINE.match(text, position)
        if match is None:
            match = _VARIABLE.match(text, position)
            if match is None:
                raise ValueError(text[position:].partition("\n")[0])
            if match[1] == name:
                return match[3] or ""
        position = match.end()
    return ""
