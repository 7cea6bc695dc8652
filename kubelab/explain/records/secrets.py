"""Keep passwords and the values of Secrets out of what views and `diagnose` quote."""

from __future__ import annotations

import re

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, namespace_of
from kubelab.node.runtime.secret_values import iter_secret_values, mask_values
from kubelab.sim.records.passages import HIDDEN

PASSWORD_NAME = r"pass|pwd|secret|token|credential|auth(?![a-z])|(?:api|[_.-])key|(?<![a-z])pw\b"
PASSWORD_OPTION = re.compile(rf"--?[\w.-]*(?:{PASSWORD_NAME})[\w.-]*", re.I)
PASSWORD_KEY = re.compile(r"(?:password|passwd|token|api[_-]?key)$", re.I)
# These clients have a short option for the password, which means something else to other programs.
SHORT_OPTIONS = {"mysql": "-p", "mariadb": "-p", "mongo": "-p", "sshpass": "-p", "redis-cli": "-a"}
QUOTED = r""""[^"\n]*"|'[^'\n]*'"""
# The first group of each pattern is what comes before the password.
PASSWORD_PATTERNS = (
    # A line of a YAML file, with the indented lines that continue it.
    rf"^(([ \t]*)[\w.-]{{0,40}}(?:{PASSWORD_NAME})[\w.-]{{0,40}}: +)"
    r"(?:[|>][-+]?(?:\n\2[ \t].*)+|\S.*)",
    # As in `PGPASSWORD=x`, `"password": "x"` or `<password>x`.
    rf"((?:{PASSWORD_NAME})[\w.-]{{0,40}}"
    r"""(?:["']?[ \t]*[:=][ \t]*(?:basic +|bearer +)?|>(?=\S)))"""
    rf"(?:{QUOTED}|\S+)",
    r"((?:pass(?:word)?|masterauth|bearer|authorization:? *(?:basic|token)|identified by"
    rf"|--[\w-]{{0,40}}(?:token|secret|api-?key|passwd|pwd)) +)(?:{QUOTED}|\S+)",
    *(
        rf"(\b{client}[^\n;|&]{{0,200}}? (?-i:{option}) ?)(?:{QUOTED}|[^\s-]\S*)"
        for client, option in SHORT_OPTIONS.items()
    ),
    r"(\bcurl [^\n;|&]{0,200}?(?:-u|--user)[ =]?[^\s:]{1,100}:)\S+",
    # In a URL, a password can have any character, and a token can take the place of the user.
    r"(://[^\s:/@]{0,100}:)(?!\d+/)\S{1,200}(?=@(?!sha256:))",
    r"(https?://)[^\s:/@]{1,200}(?=@)",
    r"(:)[^\s:/]{1,200}(?=@(?!sha256:))",
)
PASSWORDS = [re.compile(one, re.I | re.M) for one in PASSWORD_PATTERNS]


def mask_secrets(cluster: ClusterLike, pod: Obj, text: str, image: str = "") -> str:
    """Mask the Secrets of a pod's namespace in a command line, a log line or a probe's output.

    That includes the earlier values that its node has fetched. Mask a text before quoting or
    shortening it, because either can change a value beyond recognition. `image` is that of the
    container, if it is not the pod's first.
    """
    components, space = cluster.world.components, namespace_of(pod)
    runtime = components.get(f"runtime/{get(pod, 'spec', 'nodeName')}")
    values = [*getattr(runtime, "secret_values", {}).get(space, ())]
    if text and "apiserver-1" in components:
        for secret in cluster.moment().list("Secret", space):
            values += iter_secret_values(secret)
    containers = get(pod, "spec", "containers") or [Obj()]
    return mask_values(text, tuple(values), image or containers[0].get("image", ""))


def is_password_name(name: object) -> bool:
    """Check whether the name of a variable, a key or a header suggests a password."""
    return isinstance(name, str) and bool(re.search(PASSWORD_NAME, name, re.I))


def mask_passwords(value: object, secrets: tuple[str, ...] = ()) -> object:
    """Mask the passwords in a part of an object, and the values in `secrets`."""
    if isinstance(value, str):
        for pattern in PASSWORDS:
            value = pattern.sub(rf"\1{HIDDEN}", value)
        return mask_values(value, secrets, "")
    if isinstance(value, dict):
        is_password = is_password_name(value.get("name"))
        return {
            key: HIDDEN
            if (is_password and key == "value") or (isinstance(one, str) and _has_password(key))
            else mask_passwords(one, secrets)
            for key, one in value.items()
        }
    if isinstance(value, list):
        return [
            HIDDEN if _is_password_word(value, at) else mask_passwords(one, secrets)
            for at, one in enumerate(value)
        ]
    return value


def _has_password(key: object) -> bool:
    """Check for a key such as `password`. One such as `secretName` only refers to a Secret."""
    return bool(PASSWORD_KEY.search(str(key)))


def _is_password_word(words: list[object], at: int) -> bool:
    """Check whether a word of a command is a password, or has one after a short option."""
    word, previous = words[at], words[at - 1] if at else ""
    if not (isinstance(word, str) and isinstance(previous, str)):
        return False
    if PASSWORD_OPTION.fullmatch(previous) or (previous in ("-u", "--user") and ":" in word):
        return True
    program = str(words[0]).rpartition("/")[2]
    if program.startswith("-"):
        # `args` can lack the program, so the short option of any client counts.
        has_user = any(str(one).startswith(("-u", "--user")) for one in words)
        if has_user and word.startswith("-p"):
            return word != "-p"
        # Without a user, `-p8080` is a port, and `-port` is an option of its own.
        is_attached = re.fullmatch(r"-p(?!\d+$|[a-z.-]*(?:=|$)).+", word)
        follows_option = previous == "-a" or (has_user and previous == "-p")
        return bool(is_attached) or (follows_option and not word.startswith("-"))
    option = next((one for name, one in SHORT_OPTIONS.items() if program.startswith(name)), None)
    return option is not None and (previous == option or (word != option == word[:2]))
