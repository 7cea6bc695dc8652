"""The settings and the state of one load."""

from __future__ import annotations

import math
from collections.abc import Callable
from typing import NamedTuple

from kubelab.addons.load import apps
from kubelab.addons.load.routing import Client, Destination, RouteTarget
from kubelab.addons.load.statistics import Recorder, TracedRequest

Rate = float | Callable[[float], float]


class LoadSpec(NamedTuple):
    """The settings of a load.

    Attributes:
        url: The URL to request.
        rps: The requests per second, or a function of the seconds since these settings were made.
        source: The pod that sends the requests as `namespace/name`, `internet`, or an empty string
            for a client of the generator's own.
        node: The node of the source pod.
        namespace: The namespace in which the generator's own client looks up short names.
        keepalive: Whether connections are reused.
        connections: The number of connections that are kept open.
        timeout: How long the client waits for a response, in seconds.
        method: The HTTP method.
        headers: Additional request headers.
        workers: For hey and ab, the number of workers. Each sends its next request when the
        previous
            one has finished, and `rps` does not apply.
        worker_gap: The shortest time between two requests of one worker, in seconds.
        body: The request body.
        dns_cache: Whether the client and the servers reuse the results of DNS lookups.
        address: Where the host leads, if it is that of an Ingress or an HTTPRoute. The client is
            then outside the cluster.
    """

    url: str
    rps: Rate = 0.0
    source: str = ""
    node: str = ""
    namespace: str = "default"
    keepalive: bool = False
    connections: int = 20
    timeout: float = 5.0
    method: str = "GET"
    headers: tuple[tuple[str, str], ...] = ()
    workers: int = 0
    worker_gap: float = 0.0
    body: str = ""
    dns_cache: bool = True
    address: str = ""


class Load:
    """A load that is running or has run. Times are seconds since the world's epoch."""

    def __init__(self, name: str, spec: LoadSpec, now: float) -> None:
        self.name = name
        self.spec = spec
        self.is_running = True
        # When the current settings were made, and the ID of that event.
        self.since = now
        self.cause: int | None = None
        # The URL that it had before this one, if any, and when that was replaced.
        self.previous_url, self.url_since = "", now
        # When it was last started again on this URL after it had stopped.
        self.restarted_at: float | None = None
        # The rate for the current second.
        self.rps = 0.0
        # Why the load stopped by itself, if it did.
        self.problem = ""
        self.timer: int | None = None
        self.ticks = 0
        self.client: Client | None = None
        self.destination: Destination | None = None
        # The target of each keep-alive connection, or None while it is closed.
        self.connections: list[RouteTarget | None] = []
        self.recorder = Recorder()
        self.samples: list[TracedRequest] = []
        # Whether it can reach a Python app, how much of the app's code it may still run, and the
        # time of its next request while it does so.
        self.reaches_app, self.budget = False, apps.BUDGET
        self.next_arrival: float | None = None
        # For hey and ab: the requests left to send (negative for no limit), when to stop sending,
        # when the last request finished, and the runtime and script that wait for the result.
        self.unsent = -1
        self.ends = math.inf
        self.last_response = now
        self.caller: tuple[str, tuple[str, ...]] | None = None
