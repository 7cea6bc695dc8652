"""Exercises for notebook 05: Raft and majorities."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from kubelab.etcd import EtcdCluster, EtcdError
from kubelab.learn import checks, worlds
from kubelab.learn.checks import CannotGradeError, CheckFailedError, require

ZONES = ("north", "south", "east", "west", "middle")
PROBE = b"/probe"


def try_write(e: Any) -> bool:
    """Attempt a write and return whether it succeeded."""
    try:
        e.put(PROBE, b"x")
    except EtcdError:
        return False
    return True


# 05.1


def check_placement(thing: Any, seed: int) -> str:
    """Ask for a placement across zones with random prices, and then fail each zone in turn."""
    function = checks.require_function(thing, "prices")
    for number in range(3):
        prices = _draw_prices(seed * 3 + number)
        places = checks.get_result(function, dict(prices))
        _require_best_placement(function.__name__, prices, places, seed)
    return (
        "In all three cases, writes survived the loss of any one zone, and the price was the "
        "lowest possible."
    )


def _draw_prices(case: int) -> dict[str, int]:
    chance = worlds.make_rng(case, "zones")
    names = chance.shuffled(ZONES)[: 3 + case % 3]
    prices = {name: 2 + chance.randbelow(6) for name in names}
    # Make one zone temptingly cheap.
    return prices | {names[-1]: 1}


def _require_best_placement(name: str, prices: dict[str, int], places: Any, seed: int) -> None:
    if not isinstance(places, dict) or not all(isinstance(n, int) for n in places.values()):
        raise CannotGradeError(
            f"{name} returned {checks.describe_value(places)}", "return {zone: number of members}"
        )
    strange = [zone for zone in places if zone not in prices]
    require(not strange, f"the zones {', '.join(prices)}", f"{strange} in your answer", "none")
    rows = [zone for zone, count in places.items() for _ in range(count)]
    require(1 <= len(rows) <= 7, "the number of members", len(rows), "1 to 7")
    for zone in prices:
        e = EtcdCluster(len(rows), seed=seed)
        e.run(3)
        lost = [f"etcd-{n}" for n, where in enumerate(rows, 1) if where == zone]
        if lost:
            e.faults.stop(*lost)
        e.run(5)
        require(
            len(lost) < len(rows) and try_write(e),
            f"a write after zone {zone} was lost ({places})",
            "no majority",
            "a successful write",
        )
    cost = sum(prices[zone] for zone in rows)
    least = sum(sorted(prices.values())[:3])
    require(cost == least, f"the price of {places} at {prices}", cost, least)


# 05.2


def check_partition(thing: Any, seed: int) -> str:
    """Partition clusters of 3, 5 and 7 members as proposed, and then join the first two groups."""
    function = checks.require_function(thing, "members")
    for count in (3, 5, 7):
        e = EtcdCluster(count, seed=seed + count)
        e.run(3)
        names = [member.name for member in e.members]
        groups = checks.get_result(function, list(names))
        _require_valid_partition(function.__name__, e, names, groups)
    return "With 3, 5 and 7 members, no group could write until the first two were joined."


def _require_valid_partition(name: str, e: Any, names: list[str], groups: Any) -> None:
    try:
        parts = [list(group) for group in groups]
        named = sorted(one for part in parts for one in part)
    except TypeError:
        raise CannotGradeError(
            f"{name} returned {checks.describe_value(groups)}", "return a list of lists of names"
        ) from None
    require(
        named == sorted(names) and len(parts) > 1,
        f"the groups of {len(names)} members",
        groups,
        "two or more groups, with each member in exactly one",
    )
    e.faults.partition(*parts)
    e.run(6)
    for member in names:
        if _accepts_write(e, member):
            raise CheckFailedError(
                f"a write through {member}, with the groups {groups}",
                "the write succeeded",
                "an error",
            )
    e.faults.partition(parts[0] + parts[1], *parts[2:])
    e.run(6)
    require(
        any(_accepts_write(e, member) for member in parts[0]),
        f"a write after joining the first two groups of {groups}",
        "the write failed",
        "a successful write",
    )


def _accepts_write(e: Any, member: str) -> bool:
    call = e.call("put", member=member, key=PROBE, value=b"x")
    e.run(1)
    return bool(call.done and call.error is None)


# 05.3


def check_fault_tolerance(thing: Any, seed: int) -> str:
    """Test the function on etcd clusters of 1 to 7 members, in random order."""
    function = checks.require_function(thing, "e")
    count = checks.run_test_cases(function, _build_size_cases(seed))
    return f"For all {count} etcd clusters, your function returned how many members can fail."


def _build_size_cases(seed: int) -> Iterator[tuple[str, tuple[Any, ...], int]]:
    for count in worlds.make_rng(seed, "sizes").shuffled((1, 2, 3, 4, 5, 7)):
        e = EtcdCluster(count, seed=seed)
        e.run(3)
        yield f"a hidden {count}-member etcd cluster", (e,), (count - 1) // 2
