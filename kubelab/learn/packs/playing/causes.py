"""Match a learner's answer against the root cause of an incident.

The events from a pack's `break` script show what it affected: an object that was written
(`quota/budget`), a component or machine with a fault (`kubelet/node-2`), or a service or file that
a command touched (`kube-apiserver`).
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import PurePosixPath
from typing import Any

from kubelab.sim.links import is_user_client

_WORD = re.compile(r"[\w.:/-]+")


def matches_cause(what: str, events: Iterable[Any], moment: Any) -> bool:
    """Check whether a name refers to something that the events affected.

    Raises ApiError if the name has an unknown kind.
    """
    kind, _, rest = what.partition("/")
    space, _, name = rest.rpartition("/")
    for event in events:
        detail = event.detail
        if event.verb == "shell":
            if what in set(_iter_command_targets(detail["node"], detail["command"])):
                return True
        elif event.target == "faults" or event.verb == "write_file":
            if what in set(_iter_fault_targets(event)):
                return True
        elif (
            is_user_client(event.actor)
            and event.verb == "request"
            and detail.get("stores")
            and rest
        ):
            stored = detail["stores"].rpartition("/")[2], detail.get("kind")
            if (name, moment.row_of(kind).kind) == stored and space in (
                "",
                detail.get("namespace"),
            ):
                return True
    return False


def _iter_fault_targets(event: Any) -> Iterable[str]:
    """Yield the components and machines in a fault, with and without the node name."""
    detail = event.detail
    groups = (name for group in detail.get("groups", ()) for name in group)
    names = *detail.get("stopped", ()), detail.get("node"), detail.get("runtime"), event.target
    for one in (*names, *groups):
        if one:
            yield from (one, *one.split("/"))


def _iter_command_targets(node: str, command: str) -> Iterable[str]:
    """Yield the services and files in a command. A static pod is named after its file."""
    words = _WORD.findall(command)
    services = words[words.index("systemctl") + 2 :] if "systemctl" in words else []
    for word in words:
        if word.startswith("/"):
            yield word
            services.append(PurePosixPath(word).stem)
    for one in services:
        name = one.removesuffix(".service")
        pod = f"{name}-{node}"
        yield from (name, f"{name}/{node}", pod, f"pod/{pod}", f"pod/kube-system/{pod}")
