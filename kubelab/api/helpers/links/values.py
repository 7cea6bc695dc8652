"""Compare a claim with volumes, and a port with those that are declared or open."""

from __future__ import annotations

from collections.abc import Sequence
from typing import NamedTuple

from kubelab.api.helpers import volumes as rules
from kubelab.api.helpers.links.labels import compare_labels, read_labels, read_selector
from kubelab.api.helpers.links.nearness import is_near
from kubelab.api.helpers.links.record import End, FieldPath, Grade, Link, Miss, choose_nearest
from kubelab.api.helpers.links.table import iter_paths, read_end
from kubelab.api.helpers.volumes import Mismatch, iter_mismatches
from kubelab.api.objects import Obj, get

# Sizes that are this close differ only by their unit, as 1G and 1Gi do.
MIN_SIZE_SHARE = 0.9


class Port(NamedTuple):
    """A port, and the field that has its number."""

    holder: Obj | str
    path: FieldPath
    number: int
    protocol: str = "TCP"


def compare_volumes(claim: Obj, holder: Obj, path: FieldPath, volumes: list[Obj]) -> Miss | None:
    """Return the free volume that misses a claim by one field, unless one fits.

    `holder` has the claim's spec at `path`. It is the claim itself, or its StatefulSet.
    """
    rows = [
        [_compare_field(claim, holder, path, one, field) for field in iter_mismatches(one, claim)]
        for one in volumes
    ]
    if not all(rows):
        return None
    misses = [row[0] for row in rows if row[0] and not row[1:]]
    is_ambiguous = sum(one.grade is Grade.WEAK for one in misses) > 1
    return choose_nearest(one for one in misses if not (is_ambiguous and one.grade is Grade.WEAK))


def _compare_field(
    claim: Obj, holder: Obj, path: FieldPath, volume: Obj, field: Mismatch
) -> Miss | None:
    """Return the two ends of a mismatch, unless the claim has no value to compare."""

    def compare(grade: Grade, own: FieldPath, other: FieldPath = ()) -> Miss:
        wanted = End(holder, (*path, *own), get(claim, "spec", *own))
        found = read_end(volume, ("spec", *(other or own)))
        if grade is Grade.LIKELY:
            # Without the field, a new claim would get the default class.
            wanted = wanted.with_patch_to(found.value or "")
            found = found.with_patch_to(wanted.value or "")
        return Miss(Link.VOLUME, wanted, found, grade, field.value)

    match field:
        case Mismatch.CLASS:
            own, other = rules.get_storage_class_name(claim), rules.get_storage_class_name(volume)
            is_slip = is_near(own, other) or "" in (own, other)
            return compare(Grade.LIKELY if is_slip else Grade.WEAK, ("storageClassName",))
        case Mismatch.SIZE:
            size, needed = rules.get_capacity_bytes(volume), rules.get_requested_bytes(claim)
            grade = Grade.LIKELY if size >= MIN_SIZE_SHARE * needed else Grade.FACT
            return compare(grade, ("resources", "requests", "storage"), ("capacity", "storage"))
        case Mismatch.ACCESS:
            return compare(Grade.FACT, ("accessModes",))
        case Mismatch.MODE | Mismatch.ATTRIBUTES:
            return compare(Grade.FACT, (field.value,))
        case Mismatch.SELECTOR:
            demands = read_selector(holder, (*path, "selector"))
            return compare_labels(Link.VOLUME, demands, [read_labels(volume)])
    return None


def compare_port_name(
    wanted: End, owner: Obj, pattern: str, start: FieldPath, number: str = "containerPort"
) -> Miss | None:
    """Return the port that an unknown name may mean. `number` is the field that has its number."""
    ports = [
        End(owner, (*path, "name"), get(owner, *path, "name"), "", {number: port})
        for path in iter_paths(owner, pattern, start)
        if (port := get(owner, *path, number))
    ]
    if any(one.value == wanted.value for one in ports):
        return None
    if not ports:
        return Miss(Link.PORT_NAME, wanted, End(owner, (*start, "ports"), None), Grade.FACT)
    near = [one for one in ports if is_near(str(wanted.value), str(one.value or ""))]
    found, *others = near or sorted(ports, key=lambda one: one.value is None)
    if others and not near:
        names = tuple(str(one.value) for one in others if one.value)
        return Miss(Link.PORT_NAME, wanted, found, Grade.FACT, others=names)
    mended = wanted.with_patch_to(found.value) if found.value else wanted
    return Miss(Link.PORT_NAME, mended, found.with_patch_to(wanted.value), Grade.LIKELY)


def read_port(port: Port, *, by_protocol: bool) -> End:
    """Return the end of a link that is a port's number, or else the protocol beside it."""
    holder, path, number, protocol = port
    if not by_protocol:
        return End(holder, path, number)
    phrase, beside = f"{number}/{protocol}", {str(path[-1]): number}
    return End(holder, (*path[:-1], "protocol"), protocol, phrase, beside)


def compare_ports(link: Link, wanted: Port, offered: Sequence[Port]) -> Miss | None:
    """Return the port on offer that differs from a wanted one in its protocol or its number."""
    namesakes = [one for one in offered if one.number == wanted.number]
    if any(one.protocol == wanted.protocol for one in namesakes):
        return None
    candidates = namesakes or [one for one in offered if one.protocol == wanted.protocol]
    if not candidates:
        return None
    own = read_port(wanted, by_protocol=bool(namesakes))
    found = read_port(candidates[0], by_protocol=bool(namesakes))
    if candidates[1:] and not namesakes:
        others = tuple(str(one.number) for one in candidates[1:])
        return Miss(link, own, found, Grade.FACT, others=others)
    return Miss(link, own.with_patch_to(found.value), found.with_patch_to(own.value), Grade.LIKELY)
