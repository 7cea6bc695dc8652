"""Says what to write when the user guesses an attribute that a cluster does not have."""

from __future__ import annotations

from kubelab.api import kinds
from kubelab.cluster.faults import Faults

FAULT_EXAMPLE = "c.faults.stop_node('node-1')"
FAULT_WORDS = frozenset(
    ("break", "chaos", "crash", "fail", "fault", "kill", "power", "reboot", "shutdown", "stop")
)


def suggest_for_guess(name: str) -> str:
    """Return advice such as "write c.list('nodes')", or "" if there is none."""
    if name.startswith("_"):
        return ""
    if name in dir(Faults):
        return f"write c.faults.{name}(...)"
    word = name.removeprefix("get_").removeprefix("list_")
    kind = kinds.resolve(word)
    if kind is None:
        is_fault = not FAULT_WORDS.isdisjoint(name.split("_"))
        return f"faults are in c.faults, as in {FAULT_EXAMPLE}" if is_fault else ""
    if kind.kind == "Node":
        return f"write c.list({word!r}), or {FAULT_EXAMPLE} to make one fail"
    if kind.namespaced:
        return f"write c.list({word!r}) for all namespaces, or c.list({word!r}, 'default')"
    return f"write c.list({word!r})"
