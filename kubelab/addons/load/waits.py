"""What the requests of a load wait for, besides their own work.

A server records a wait for a worker, or for a call that gets no response, when a request meets it.
Each container's CPU queue adds up its own waits, and the generator reads them once per second.
"""

from __future__ import annotations

from collections import Counter
from enum import StrEnum, auto
from typing import TYPE_CHECKING, NamedTuple

from kubelab.node.runtime.cpu import CpuShare

if TYPE_CHECKING:
    from kubelab.addons.load.generator import LoadGenerator
    from kubelab.addons.load.routing import RouteTarget
    from kubelab.addons.load.statistics import Recorder
    from kubelab.addons.load.steps import RequestResult
    from kubelab.node.runtime.work import OutboundCall

# The queues are not read in a second in which every request has taken less than this.
MIN_WAIT_SECONDS = 0.02


class Awaited(StrEnum):
    CPU = auto()
    WORKER = auto()
    # A call to another server, until its timeout.
    CALL = auto()


class Wait(NamedTuple):
    """One thing for which requests wait in a pod.

    Attributes:
        pod: The pod, as `namespace/name`.
        container: The name of the container that waits for the CPU.
        share: The CPU that it gets, and why it gets no more.
        is_overloaded: Whether some requests have timed out in the queue for it.
        workers: How many workers the server has.
        url: The call that gets no response.
        address: The IP address at which that call has failed.
        reason: Why it has failed.
    """

    awaited: Awaited
    pod: str
    container: str = ""
    share: CpuShare | None = None
    is_overloaded: bool = False
    workers: int = 0
    url: str = ""
    address: str = ""
    reason: str = ""


def find_call_wait(server: RouteTarget, call: OutboundCall, result: RequestResult) -> Wait | None:
    """Return the wait of a server whose call has failed, unless the call has failed at once."""
    last = result.targets[-1] if result.targets else None
    if (
        result.status
        or last is None
        or not (result.error == "timeout" or last.is_lookup_unanswered)
    ):
        return None
    address, reason = last.path.original_address, result.root_reason or result.reason
    return Wait(Awaited.CALL, server.pod, url=call.url, address=address, reason=reason)


def record_cpu_waits(generator: LoadGenerator, recorder: Recorder) -> None:
    """Add the time that the requests of the current second have waited for the CPU of each pod."""
    is_slow = recorder.unanswered or max(recorder.latencies, default=0.0) >= MIN_WAIT_SECONDS
    arrivals: Counter[str] = Counter()
    for (_, pod), count in recorder.edges.items() if is_slow else ():
        arrivals[pod] += count
    for key, node in list(generator.servers.items()):
        runtime = generator.world.components.get(f"runtime/{node}")
        container = runtime.containers.get(key) if runtime else None
        if container is None or not container.running:
            del generator.servers[key]
        elif container.pod in arrivals and (queue := container.queue).mean_wait > 0:
            name = container.config.name
            wait = Wait(Awaited.CPU, container.pod, name, queue.share, queue.is_overloaded)
            recorder.add_wait(wait, queue.mean_wait * arrivals[container.pod])
