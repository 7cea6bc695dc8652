"""Released functions and constants that kubelab itself no longer uses.

They are only reachable under their old names, through the compatibility table.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from pathlib import Path

from kubelab.api.objects import Obj, namespace_of
from kubelab.sim import guard

GUID = b"258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
SSH_MARK = "kubelab-directory "
SSH_ALIAS = re.compile(r"alias (\w+)=(.+)")
SSH_STATEFUL_LINE = re.compile(r"(?:export|unset)\s|[A-Za-z_]\w*=\S*$|\w+\(\)")
SSH_HEREDOC = re.compile(r"(?<!<)<<-?\s*['\"]?(\w+)['\"]?")
LARGEST_CONTROL_BYTES = 125
MOSAIC_MAX_ROWS, MOSAIC_MIN_CELL_SIZE = 40, 4.0
INTERNAL = frozenset((
    "act", "ask", "await_answer", "event", "history", "lock", "machines", "make_whole", "moment",
    "new_token", "refuse_watched", "row_of", "trouble", "whereabouts", "world",
))  # fmt: skip


def dns_sends(data: Obj) -> list[list[dict[str, object]]]:
    """Return the message that travels in a frame of the DNS view."""
    arrow = data["arrow"]
    if arrow is None:
        return []
    ends = {"source": arrow["source"], "target": arrow["target"]}
    return [[{"event": data["focus"], "actor": "dns", "text": arrow["words"], **ends}]]


def by_namespace(obj: Obj) -> str:
    """Index an object by its namespace."""
    return namespace_of(obj)


class TemporaryContext:
    """A context that is the current one in a file until `end` is called."""

    def __init__(self, path: str, name: str, cluster: Obj, user: Obj) -> None:
        from kubelab.client.kubeconfig import contexts, writer

        def add(data: contexts.Config) -> None:
            contexts.check_name(data, path, name, owner, cluster["server"])
            contexts.add(data, name, owner, contexts.Endpoint())
            contexts.get_settings(data, "clusters", name).update(cluster)
            writer.set_entry(data, "users", {"name": name, "user": user})

        self.path, self.name, owner = path, name, contexts.Owner("", name)
        writer.edit(path, add)

    def end(self) -> None:
        from kubelab.client.kubeconfig import contexts, writer

        owner = contexts.Owner("", self.name)
        writer.edit(self.path, lambda data: contexts.remove(data, self.name, owner))


def add_kubeconfig_context(
    path: str | None, url: str, pem: bytes | None, token: str
) -> TemporaryContext:
    """Add an administrator's context to a kubeconfig."""
    from kubelab.client.kubeconfig import contexts
    from kubelab.serve.registration import choose_kubeconfig

    rows = contexts.build_entries("kubelab", contexts.Endpoint(url, (pem or b"").decode(), token))
    cluster, user = rows["clusters"]["cluster"], rows["users"]["user"]
    return TemporaryContext(choose_kubeconfig(path), "kubelab", cluster, user)


def write_kubeconfig(path: str | None, url: str, pem: bytes | None, token: str) -> Path:
    """Add a permanent context to a kubeconfig, and return the file's path."""
    return Path(add_kubeconfig_context(path, url, pem, token).path)


def for_kubelet(pem: bytes, now_ns: int, seed: int | str) -> bytes:
    """Sign a kubelet's request for a client certificate, or return b"" if it is invalid."""
    from kubelab.controllers.certificates import signer

    try:
        return signer.sign_request(pem, ("digital signature", "client auth"), now_ns, None, seed)
    except signer.SigningError:
        return b""


def call_with_limit(
    function: Callable[..., object], *args: object, limit: int = guard.MAX_LINES
) -> object:
    """Call a function, raising NeverReturns if it executes more than `limit` lines."""
    return guard.LineCounter(limit).run(function, *args)
