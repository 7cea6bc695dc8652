"""Find out when a load whose rate is a function has made its last change."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from kubelab.sim.kernel import SECOND, World

if TYPE_CHECKING:
    from kubelab.addons.load.state import Load

# The function is asked for the rates of this period after the load's start, at this interval.
HORIZON_SECONDS, INTERVAL_SECONDS = 1800, 5
# A load that still changes in the last third of that period is taken to go on forever.
MAX_SETTLING_SECONDS = 1200
# So is one that sends more requests than this before its last change, as a ramp without end does.
MAX_REQUESTS = 1_000_000
# The bounds on how long such a load is followed after its first change.
MIN_ENDLESS_SECONDS, MAX_ENDLESS_SECONDS = 120, 540


class Span(NamedTuple):
    """Until when a story follows a load's changes, and when it gives up, or 0 if it need not."""

    until_ns: int
    limit_ns: int = 0


def list_varying_loads(world: World) -> list[Load]:
    loads = getattr(world.components.get("load"), "loads", {})
    return [load for load in loads.values() if load.is_running and callable(load.spec.rps)]


def find_span(world: World, load: Load) -> Span:
    rates = _sample_rates(load)
    changes = [at for at in range(1, len(rates)) if rates[at] != rates[at - 1]] or [0]
    seconds = changes[-1] * INTERVAL_SECONDS
    requests = sum(rates[: changes[-1]]) * INTERVAL_SECONDS
    start_ns = world.epoch + round(load.since * SECOND)
    if (seconds <= MAX_SETTLING_SECONDS and requests <= MAX_REQUESTS) or len(changes) == 1:
        return Span(start_ns + seconds * SECOND)
    first_ns = start_ns + changes[0] * INTERVAL_SECONDS * SECOND
    return Span(first_ns + MIN_ENDLESS_SECONDS * SECOND, first_ns + MAX_ENDLESS_SECONDS * SECOND)


def _sample_rates(load: Load) -> list[float]:
    # Imported lazily, because most clusters have no load.
    from kubelab.addons.load.generator import get_rate_at

    rates: list[float] = []
    for seconds in range(0, HORIZON_SECONDS + 1, INTERVAL_SECONDS):
        try:
            rates.append(get_rate_at(load.spec, float(seconds), str(seconds)))
        except ValueError:
            # The load will stop there, as when a list of rates runs out.
            return [*rates, 0]
    return rates
