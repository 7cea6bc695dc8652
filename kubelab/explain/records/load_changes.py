"""Find out when a load whose rate is a function has made its last change."""

from __future__ import annotations

from typing import TYPE_CHECKING

from kubelab.sim.kernel import SECOND, World

if TYPE_CHECKING:
    from kubelab.addons.load.state import Load

# The function is asked for the rates of this period after the load's start, at this interval.
HORIZON_SECONDS, INTERVAL_SECONDS = 1800, 5
# A load that still changes in the last third of that period is taken to go on forever.
MAX_SETTLING_SECONDS = 1200
# So is one that sends more requests than this before its last change, as a ramp without end does.
MAX_REQUESTS = 1_000_000
# Such a load is followed for this long after its first change.
ENDLESS_SECONDS = 120


def list_varying_loads(world: World) -> list[Load]:
    loads = getattr(world.components.get("load"), "loads", {})
    return [load for load in loads.values() if load.is_running and callable(load.spec.rps)]


def find_last_change(world: World, load: Load) -> int:
    """Return the time until which a story has to follow a load to see its changes."""
    rates = _sample_rates(load)
    changes = [at for at in range(1, len(rates)) if rates[at] != rates[at - 1]] or [0]
    seconds = changes[-1] * INTERVAL_SECONDS
    requests = sum(rates[: changes[-1]]) * INTERVAL_SECONDS
    if seconds > MAX_SETTLING_SECONDS or requests > MAX_REQUESTS:
        seconds = min(seconds, changes[0] * INTERVAL_SECONDS + ENDLESS_SECONDS)
    return world.epoch + round((load.since + seconds) * SECOND)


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
