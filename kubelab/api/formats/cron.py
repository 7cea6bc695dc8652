"""Cron schedules: parsing them for validation, and finding the next time for the controller.

A schedule has five fields: minute, hour, day of the month, month, day of the week; each is a list
of numbers, names, ranges and steps. If both days are restricted, either may match. `next_after`
skips most of a day at once, so that a yearly schedule is found quickly. It gives up after 5 years.
`@every 90m` counts from the last time instead.

Upstream: ParseStandard in github.com/robfig/cron/v3, whose error messages these are.
"""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta, tzinfo
from functools import lru_cache
from typing import NamedTuple
from zoneinfo import ZoneInfo

from kubelab.api.formats import durations
from kubelab.sim.kernel import SECOND

MACROS = {
    "@yearly": "0 0 1 1 *",
    "@annually": "0 0 1 1 *",
    "@monthly": "0 0 1 * *",
    "@weekly": "0 0 * * 0",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@hourly": "0 * * * *",
}
MONTHS = ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"]
DAYS = ["sun", "mon", "tue", "wed", "thu", "fri", "sat"]
BOUNDS = ((0, 59), (0, 23), (1, 31), (1, 12), (0, 6))
MAX_SEARCH_YEARS = 5


class ScheduleError(ValueError):
    """Raised for an invalid schedule."""


class ZoneError(ScheduleError):
    """Raised for an unknown time zone."""


class Schedule(NamedTuple):
    """A parsed schedule: the sorted values of each field, and which day fields are wildcards."""

    minutes: tuple[int, ...]
    hours: tuple[int, ...]
    days: tuple[int, ...]
    months: tuple[int, ...]
    weekdays: tuple[int, ...]
    any_day: bool
    any_weekday: bool

    def matches_day(self, day: datetime) -> bool:
        """Check whether the schedule runs on the given day."""
        if day.month not in self.months:
            return False
        by_day, by_weekday = day.day in self.days, day.isoweekday() % 7 in self.weekdays
        if self.any_day or self.any_weekday:
            return by_day and by_weekday
        return by_day or by_weekday

    def next_after(self, moment: datetime) -> datetime | None:
        """Return the first scheduled time strictly after `moment`, in the same time zone.

        The search advances in absolute time. When the clocks change, it therefore never meets a
        skipped time, and meets a repeated one twice.
        """
        start = moment.astimezone(UTC).replace(second=0, microsecond=0)
        instant, end = start + timedelta(minutes=1), start + timedelta(days=366 * MAX_SEARCH_YEARS)
        while instant < end:
            local = instant.astimezone(moment.tzinfo)
            if not self.matches_day(local):
                # This stops short of midnight, because the day may lack an hour or two.
                minutes = 60 * max(1, 21 - local.hour) - local.minute
            elif local.hour not in self.hours:
                minutes = 60 - local.minute
            elif local.minute not in self.minutes:
                later = (one for one in self.minutes if one > local.minute)
                minutes = next(later, 60) - local.minute
            else:
                return local
            instant += timedelta(minutes=minutes)
        return None


class ConstantDelaySchedule(NamedTuple):
    """A schedule with a fixed interval, in seconds."""

    seconds: int

    def next_after(self, moment: datetime) -> datetime | None:
        """Return the next scheduled time after `moment`."""
        start = moment.astimezone(UTC).replace(microsecond=0)
        return (start + timedelta(seconds=self.seconds)).astimezone(moment.tzinfo)


@lru_cache(maxsize=256)
def parse(text: str) -> Schedule | ConstantDelaySchedule:
    """Parse a schedule. Raises ScheduleError."""
    if text.startswith("@every "):
        try:
            return ConstantDelaySchedule(
                max(1, durations.parse_go(text.removeprefix("@every ")) // SECOND)
            )
        except ValueError as error:
            raise ScheduleError(f"failed to parse duration {text}: {error}") from None
    if text.startswith("@") and text not in MACROS:
        raise ScheduleError(f"unrecognized descriptor: {text}")
    fields = MACROS.get(text, text).split()
    if len(fields) != 5:
        raise ScheduleError(f"expected exactly 5 fields, found {len(fields)}: [{' '.join(fields)}]")
    minutes, hours, days, months, weekdays = (
        _parse_field(field, index) for index, field in enumerate(fields)
    )
    return Schedule(
        minutes,
        hours,
        days,
        months,
        weekdays,
        _is_unrestricted(fields[2]),
        _is_unrestricted(fields[4]),
    )


def validate_schedule(schedule: str) -> str:
    """Return the parser's error for a schedule, or an empty string if it is valid."""
    try:
        parse(schedule)
    except ScheduleError as error:
        return str(error)
    return ""


def _is_unrestricted(field: str) -> bool:
    """Return whether a field contains a wildcard. `*/2` is a restriction, but `*/1` is not."""
    parts = (part.partition("/") for part in field.split(","))
    return any(span[:1] in ("*", "?") and int(step or 1) == 1 for span, _, step in parts)


def _parse_field(text: str, index: int) -> tuple[int, ...]:
    ranges = [
        _parse_range(part, *BOUNDS[index], {3: MONTHS, 4: DAYS}.get(index, []))
        for part in text.split(",")
        if part
    ]
    return tuple(sorted({value for values in ranges for value in values}))


def _parse_range(text: str, low: int, high: int, names: list[str]) -> range:
    span, *steps = text.split("/")
    ends = span.split("-")
    if ends[0] in ("*", "?"):
        start, end = low, high
    else:
        start = _parse_number(ends[0], low, names)
        if len(ends) > 2:
            raise ScheduleError(f"too many hyphens: {text}")
        end = high if steps and len(ends) == 1 else _parse_number(ends[-1], low, names)
    if len(steps) > 1:
        raise ScheduleError(f"too many slashes: {text}")
    step = _parse_number(steps[0], 0, []) if steps else 1
    if start < low:
        raise ScheduleError(f"beginning of range ({start}) below minimum ({low}): {text}")
    if end > high:
        raise ScheduleError(f"end of range ({end}) above maximum ({high}): {text}")
    if start > end:
        raise ScheduleError(f"beginning of range ({start}) beyond end of range ({end}): {text}")
    if step == 0:
        raise ScheduleError(f"step of range should be a positive number: {text}")
    return range(start, end + 1, step)


def _parse_number(text: str, first: int, names: list[str]) -> int:
    if text.lower() in names:
        return names.index(text.lower()) + first
    if not re.fullmatch(r"[+-]?[0-9]{1,18}", text):
        reason = "value out of range" if re.fullmatch(r"[+-]?[0-9]+", text) else "invalid syntax"
        raise ScheduleError(
            f'failed to parse int from {text}: strconv.Atoi: parsing "{text}": {reason}'
        )
    if int(text) < 0:
        raise ScheduleError(f"negative number ({int(text)}) not allowed: {text}")
    return int(text)


def load_zone(name: str | None) -> tzinfo:
    """Look up a time zone by name, defaulting to UTC. Raises ZoneError."""
    if not name:
        return UTC
    try:
        return ZoneInfo(name)
    except (LookupError, ValueError, OSError) as error:
        raise ZoneError(f"unknown time zone {name}") from error


def validate_time_zone(name: str) -> tuple[str, ...]:
    """Return the validation errors for a time zone name."""
    if not name:
        return ("timeZone must be nil or non-empty string",)
    messages = []
    if name.lower() == "local":
        messages.append(
            "timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones"
        )
    if not _is_known_zone(name) and _is_known_zone("Europe/Berlin"):
        messages.append(f"unknown time zone {name}")
    return tuple(messages)


def _is_known_zone(name: str) -> bool:
    """Check whether a time zone exists. This is always false if the host has no tz database."""
    try:
        ZoneInfo(name)
    except (KeyError, ValueError, OSError):
        return False
    return True
