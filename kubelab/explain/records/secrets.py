"""Keep passwords and the values of Secrets out of what views and `diagnose` quote."""

from __future__ import annotations

import re
from itertools import pairwise

from kubelab.api.clusterlike import ClusterLike
from kubelab.api.objects import Obj, get, namespace_of
from kubelab.node.runtime.secret_values import iter_secret_values, mask_values
from kubelab.sim.records.passages import HIDDEN

PASSWORD_NAME = r"pass|pwd|secret|token|credential|auth(?![a-z])|(?:api|[_.-])key|(?<![a-z])pw\b"
PASSWORD_OPTION = re.compile(rf"--?[\w.-]*(?:{PASSWORD_NAME})[\w.-]*", re.I)
# As in `password: x`, `PGPASSWORD=x`, `--requirepass x` or `Bearer x`.
ASSIGNED_PASSWORD = re.compile(
    rf"""((?:{PASSWORD_NAME})[\w.-]{{0,40}}["']?[ \t]*[:=][ \t]*|(?:pass(?:word)?|bearer) +)"""
    r"""(?:"[^"\n]*"|'[^'\n]*'|\S+)""",
    re.I,
)
URL_PASSWORD = re.compile(r"(?<=:)[^\s:/]{1,200}(?=@(?!sha256:))")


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
        text = URL_PASSWORD.sub(HIDDEN, ASSIGNED_PASSWORD.sub(rf"\1{HIDDEN}", value))
        return mask_values(text, secrets, "")
    if isinstance(value, dict):
        is_password = is_password_name(value.get("name"))
        return {
            key: HIDDEN if is_password and key == "value" else mask_passwords(one, secrets)
            for key, one in value.items()
        }
    if isinstance(value, list):
        return [
            HIDDEN if PASSWORD_OPTION.fullmatch(str(previous)) else mask_passwords(one, secrets)
            for previous, one in pairwise(["", *value])
        ]
    return value
