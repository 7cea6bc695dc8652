"""Find out when a load whose rate is a function has made its last change."""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

from kubelab.node.runtime.work import MAX_RPS
from kubelab.sim.interface import arguments
from kubelab.sim.kernel import SECOND, World
from kubelab.sim.user_code.guard import call_function
from kubelab.sim.user_code.isolation import copy_isolated
from kubelab.sim.user_code.mistakes import Mistake

if TYPE_CHECKING:
    from kubelab.addons.load.state import Load

# A copy of the function is asked for the rates of this period after its start, at this interval.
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
    start_ns = world.epoch + round(load.since * SECOND)
    rates = _predict_rates(load)
    if rates is None:
        return _build_endless_span(start_ns)
    changes = [at for at in range(1, len(rates)) if rates[at] != rates[at - 1]] or [0]
    seconds = changes[-1] * INTERVAL_SECONDS
    requests = sum(rates[: changes[-1]]) * INTERVAL_SECONDS
    if (seconds <= MAX_SETTLING_SECONDS and requests <= MAX_REQUESTS) or len(changes) == 1:
        return Span(start_ns + seconds * SECOND)
    return _build_endless_span(start_ns + changes[0] * INTERVAL_SECONDS * SECOND)


def _build_endless_span(first_ns: int) -> Span:
    return Span(first_ns + MIN_ENDLESS_SECONDS * SECOND, first_ns + MAX_ENDLESS_SECONDS * SECOND)


def _predict_rates(load: Load) -> list[float] | None:
    """Ask a copy of the load's function for its rates. Return None if the copy cannot tell."""
    try:
        # One call of the guard covers all the rates, so that they share its limit on lines.
        rates: list[float] = call_function(_sample_rates, load.spec.rps)
    except Mistake:
        return None
    return rates


def _sample_rates(original: object) -> list[float]:
    function, rates = copy_isolated(original), []
    for seconds in range(0, HORIZON_SECONDS + 1, INTERVAL_SECONDS):
        try:
            rates.append(arguments.validate_number(function(float(seconds)), "rps", 0, MAX_RPS))
        except (ArithmeticError, LookupError, TypeError, ValueError):
            # The load will stop there, as when a list of rates runs out.
            return [*rates, 0]
    return rates
