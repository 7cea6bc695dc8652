"""Parse a command line into flags and arguments, as kubectl's parser (pflag) does.

Each command declares its flags in one line (see `options.py`), and these take precedence over the
global flags. The notation is:

- `name`: a boolean
- `name=`: a string
- `name=#`: an integer
- `name=~`: a duration
- `name=*`: a repeatable string
- `name=+`: a repeatable, comma-separated list
- `name==`: repeatable `key=value` pairs
- `name?x`: a string that is `x` if the flag is given without a value

A shorthand follows a comma, as in `output,o=`. Everything after `--` is left unparsed.

Upstream: spf13/pflag and spf13/cobra.
"""

from __future__ import annotations

import csv
from collections.abc import Sequence
from functools import cache
from typing import Any, NamedTuple

from kubelab.kubectl.errors import CommandError, build_usage_error

GLOBAL = (
    "as= as-group=* as-uid= as-user-extra=* cache-dir= certificate-authority= client-certificate= "
    "client-key= cluster= context= disable-compression help,h insecure-skip-tls-verify kubeconfig= "
    "kuberc= log-flush-frequency=~ match-server-version namespace,n= password= profile= "
    "profile-output= proxy-url= request-timeout= server,s= tls-server-name= token= user= username= "
    "v,v=# vmodule= warnings-as-errors"
)
TRUE = ("true", "True", "TRUE", "t", "T", "1")
FALSE = ("false", "False", "FALSE", "f", "F", "0")


class Flag(NamedTuple):
    """A flag definition. `takes` is the type character that follows `=` in the notation."""

    name: str
    short: str
    switch: bool
    takes: str
    alone: str | None

    @property
    def many(self) -> bool:
        """Whether the flag is repeatable."""
        return self.takes in ("*", "+", "=")

    @property
    def shown(self) -> str:
        """The flag's name in error messages, such as `-w, --watch`."""
        return f"-{self.short}, --{self.name}" if self.short else f"--{self.name}"


@cache
def parse_flag_definitions(line: str) -> dict[str, Flag]:
    """Parse a line of flag definitions, and index them by long and short name."""
    flags: dict[str, Flag] = {}
    for word in line.split():
        names, optional, alone = word.partition("?")
        names, equals, takes = names.partition("=")
        name, _, short = names.partition(",")
        switch = not equals and not optional
        flag = Flag(name, short, switch, takes, alone if optional else None)
        flags[name] = flag
        if short:
            flags[short] = flag
    return flags


class Flags:
    """A parsed command line. `args` are the positional arguments, and `rest` follows `--`."""

    def __init__(self, command: str, words: Sequence[str], line: str) -> None:
        self.command = command
        self.args: list[str] = []
        self.rest: list[str] | None = None
        self.values: dict[str, Any] = {}
        self._table = parse_flag_definitions(f"{GLOBAL} {line}")
        self._given: list[str] = []
        self._words = list(words)
        while self._words:
            self._parse_word(self._words.pop(0))

    def _parse_word(self, word: str) -> None:
        if word == "--":
            self.rest, self._words = self._words, []
        elif word.startswith("--"):
            name, equals, value = word[2:].partition("=")
            flag = self._table.get(name) if len(name) > 1 or name == "v" else None
            if flag is None:
                raise self._build_usage_error(f"unknown flag: --{name}")
            self._set_value(flag, value if equals else None, f"--{name}")
        elif word.startswith("-") and word != "-":
            self._parse_shorthands(word[1:])
        else:
            self.args.append(word)

    def _parse_shorthands(self, letters: str) -> None:
        while letters:
            letter, rest = letters[0], letters[1:]
            flag = self._table.get(letter)
            if flag is None:
                raise self._build_usage_error(f"unknown shorthand flag: '{letter}' in -{letters}")
            if rest.startswith("="):
                self._set_value(flag, rest[1:], f"-{letter}")
                return
            if flag.switch or flag.alone is not None:
                self._set_value(flag, None, f"-{letter}")
                letters = rest
                continue
            self._set_value(flag, rest or None, f"'{letter}' in -{letter}")
            return

    def _set_value(self, flag: Flag, value: str | None, shown: str) -> None:
        if value is None:
            if flag.switch:
                value = "true"
            elif flag.alone is not None:
                value = flag.alone
            elif self._words:
                value = self._words.pop(0)
            else:
                raise self._build_usage_error(f"flag needs an argument: {shown}")
        self._given.append(f"--{flag.name}={value}")
        trouble = _validate_value(flag, value)
        if trouble:
            raise self._build_usage_error(
                f'invalid argument "{value}" for "{flag.shown}" flag: {trouble}'
            )
        if flag.switch:
            self.values[flag.name] = value in TRUE
        elif flag.many:
            parts = next(csv.reader([value]), []) if flag.takes in ("+", "=") else [value]
            self.values.setdefault(flag.name, []).extend(parts)
        else:
            self.values[flag.name] = value

    def _build_usage_error(self, text: str) -> CommandError:
        command = " ".join(["kubectl", *self.command.split()])
        return CommandError(f"error: {text}\nSee '{command} --help' for usage.")

    @property
    def line(self) -> str:
        """The command as recorded in the change-cause annotation, with long flags at the end."""
        return " ".join(["kubectl", self.command.split()[0], *self.args, *self._given])

    # Accessors.

    def on(self, name: str, default: bool = False) -> bool:
        """Return the value of a boolean flag."""
        return bool(self.values.get(name, default))

    def get_string(self, name: str, default: str = "") -> str:
        """Return a flag's value as a string."""
        value = self.values.get(name, default)
        return ",".join(value) if isinstance(value, list) else str(value)

    def has(self, name: str) -> bool:
        """Check whether a flag was given."""
        return name in self.values

    def get_list(self, name: str) -> list[str]:
        """Return all values of a repeatable flag."""
        value = self.values.get(name, ())
        return [value] if isinstance(value, str) else list(value)

    def get_int(self, name: str, default: int = 0) -> int:
        """Return a flag's value as an integer."""
        return int(self.values.get(name, default))

    def require(self, *names: str) -> None:
        """Raise CommandError unless all of the flags were given."""
        missing = [f'"{name}"' for name in names if name not in self.values]
        if missing:
            raise CommandError(f"error: required flag(s) {', '.join(missing)} not set")


def name_from_args(flags: Flags, args: list[str]) -> str:
    """Return the new object's name, which must be the only argument."""
    if len(args) != 1:
        raise build_usage_error(flags.command, f"exactly one NAME is required, got {len(args)}")
    return args[0]


def _validate_value(flag: Flag, value: str) -> str:
    """Return Go's error message for an invalid flag value, or "" if it is valid."""
    if flag.switch and value not in (*TRUE, *FALSE):
        return f'strconv.ParseBool: parsing "{value}": invalid syntax'
    if flag.takes == "#" and not value.lstrip("+-").isdecimal():
        return f'strconv.ParseInt: parsing "{value}": invalid syntax'
    if flag.takes == "=" and not all("=" in pair for pair in value.split(",")):
        return "malformed pair, expect string=string"
    if flag.takes == "~":
        try:
            parse_duration(value)
        except ValueError as error:
            return str(error)
    return ""


UNITS = {"h": 3600.0, "m": 60.0, "s": 1.0, "ms": 0.001, "us": 1e-6, "ns": 1e-9}


def parse_duration(text: str) -> float:
    """Parse a Go duration, such as `1m30s`, into seconds. Raises ValueError if it is invalid."""
    total, number, rest = 0.0, "", text
    if rest in ("0", ""):
        return 0.0
    sign = -1.0 if rest.startswith("-") else 1.0
    rest = rest.lstrip("+-")
    while rest:
        size = 0
        while size < len(rest) and (rest[size].isdigit() or rest[size] == "."):
            size += 1
        number, rest = rest[:size], rest[size:]
        unit = next((u for u in ("ms", "us", "ns", "h", "m", "s") if rest.startswith(u)), None)
        if number and not rest:
            raise ValueError(f'time: missing unit in duration "{text}"')
        if unit is None or not number:
            raise ValueError(f'time: invalid duration "{text}"')
        total += float(number) * UNITS[unit]
        rest = rest[len(unit) :]
    return sign * total
