"""How much memory an app can hold: its container's limit, and a bound that protects the host."""

from __future__ import annotations

from kubelab.node.runtime import resource_usage
from kubelab.node.runtime.process import Process
from kubelab.node.runtime.work import iter_live_programs

# The bytes that the variables of all apps in a cluster can hold together.
MAX_HELD_BYTES = 512 << 20
# An app that holds less than this is never stopped because of the others.
SMALL_BYTES = 1 << 20


def _get_room_in_container(process: Process) -> int | None:
    container = process.runtime.containers[process.container_id]
    limit = container.config.memory_limit_bytes
    return max(SMALL_BYTES, limit - resource_usage.get_base_memory(container)) if limit else None


def get_allowance(process: Process) -> int:
    """Return the most bytes that an app's variables could hold."""
    return min(_get_room_in_container(process) or MAX_HELD_BYTES, MAX_HELD_BYTES)


def explain_excess(process: Process, size: int) -> str | None:
    """Return None if an app can hold this many bytes, or else the text for its log."""
    if size < SMALL_BYTES:
        return None
    if size > (_get_room_in_container(process) or size):
        # The OOM killer leaves nothing in the log.
        return ""
    programs = iter_live_programs(process.runtime.world)
    others = sum(program.held_bytes for key, program in programs if key != process.container_id)
    if size + others <= MAX_HELD_BYTES:
        return None
    return (
        f"kubelab stopped this app because the Python apps of a cluster can hold at most "
        f"{MAX_HELD_BYTES >> 20}Mi together; set a lower memory limit, or use a described image "
        "for a larger leak\n"
    )
