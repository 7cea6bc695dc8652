"""The option parser that all simulated commands share.

A command declares its options in a `Syntax`. Each option is implemented, or is harmless because it
would change nothing in the simulation. A few that lab sheets need to get past are reported and
skipped. Any other option is refused, so none is silently ignored.

Upstream: getopt_long(3), spf13/pflag and Go's flag package.
"""

from __future__ import annotations

import re
from collections import deque
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import cached_property
from typing import Literal, NamedTuple

# The exit status after a refusal. For grep, diff and test, a status of 1 would be an answer.
REFUSED = 2
GO_BOOLEANS = {"true": True, "t": True, "1": True, "false": False, "f": False, "0": False}


class NotSimulated(ValueError):
    """Raised for a feature of a real command that kubelab lacks."""

    def __init__(self, feature: str, advice: str = "", *, verdict: str = "not simulated") -> None:
        super().__init__(f"{feature} is {verdict}" + (f". {advice}" if advice else ""))

    def describe(self, command: str) -> str:
        """Return the message for the user, in kubelab's own voice."""
        return f"kubelab: {command}: {self}"


class UnknownOption(NotSimulated):
    """Raised for an option that a command has not declared."""

    def __init__(self, option: str, syntax: Syntax) -> None:
        super().__init__(f"option {option}", verdict="unknown or not simulated")
        self.option, self.syntax = option, syntax


class MissingValue(ValueError):
    """Raised when the command line ends before the value of an option."""

    def __init__(self, option: str) -> None:
        super().__init__(f"option {option} requires an argument")
        self.option = option


class Options:
    """A parsed command line. Each option is stored under the first name in its declaration."""

    def __init__(self) -> None:
        self.values: dict[str, list[str]] = {}
        # The names and values in the order of the command line.
        self.sequence: list[tuple[str, str]] = []
        self.operands: list[str] = []

    def __contains__(self, name: str) -> bool:
        return name in self.values

    def add(self, name: str, value: str = "") -> None:
        self.values.setdefault(name, []).append(value)
        self.sequence.append((name, value))

    def has(self, *names: str) -> bool:
        """Check whether any of these options was given."""
        return any(name in self.values for name in names)

    def get(self, name: str, default: str = "") -> str:
        """Return the last value of an option."""
        return self.values[name][-1] if name in self.values else default

    def get_all(self, name: str) -> list[str]:
        """Return all values of an option that can be repeated."""
        return self.values.get(name, [])

    def get_list(self, name: str) -> list[str]:
        """Return all values of an option that can be repeated or separated by commas."""
        return [item for value in self.get_all(name) for item in value.split(",") if item]

    def get_number(self, name: str, default: int) -> int:
        """Return the value of an option as an integer. Raises ValueError."""
        try:
            return int(self.get(name, str(default)))
        except ValueError:
            raise ValueError(f"invalid number '{self.get(name)}'") from None

    def get_choice(self, name: str, choices: Collection[str], default: str = "") -> str:
        """Return the value of an option, and refuse any value that is not among the choices."""
        if name in self and self.get(name) not in choices:
            advice = f"Use one of: {', '.join(filter(None, choices))}"
            raise NotSimulated(f"the value '{self.get(name)}' of {_spell(name)}", advice)
        return self.get(name, default)

    def find_last(self, *names: str) -> str:
        """Return the last of several options that override each other, or an empty string."""
        return next((name for name, _ in reversed(self.sequence) if name in names), "")


class Declaration(NamedTuple):
    """An option's names, the suffix that describes its value, and why it is refused."""

    names: tuple[str, ...]
    suffix: str
    advice: str | None

    @property
    def name(self) -> str:
        """The name under which the option is stored."""
        return self.names[0]

    @property
    def value_count(self) -> int:
        """The number of values that the option requires."""
        return 0 if self.suffix.startswith("=?") else self.suffix.count("=")


@dataclass(frozen=True)
class Syntax:
    """The options of a command, such as `Syntax("r|R|recursive t|target-directory=")`.

    Spaces separate the options, and `|` separates the names of one option. The suffix `=` means
    that it takes a value, `==` that it takes two, and `=?` that a value may be attached.
    kubectl adds the type of the value after that (see `tools/kubectl/flags.py`).

    Attributes:
        implemented: The options that the command acts on.
        harmless: The options that would make no difference in the simulation.
        refused: Advice for options that are not simulated, by their declarations.
        style: `gnu` for getopt_long. `pflag` adds `-o=json` and `--flag=false`. `go` also lets long
            names have a single dash, so letters cannot be combined.
        stops_after: The number of operands after which all words are operands, if not 0.
        number: The option that a word such as `-5` stands for.
        operand: A regular expression for the operands that start with a dash.
        max_operands: The number of operands beyond which the command line is an error.
        ignored: The options that are not simulated, but without which the command is still useful.
            The command must call `report_ignored`.
    """

    implemented: str = ""
    harmless: str = ""
    refused: Mapping[str, str] = field(default_factory=dict)
    style: Literal["gnu", "pflag", "go"] = "gnu"
    stops_after: int = 0
    number: str = ""
    operand: str = ""
    max_operands: int | None = None
    ignored: str = ""

    @cached_property
    def declarations(self) -> dict[str, Declaration]:
        """The declaration for each name of each option."""
        table = {}
        for text, advice in (
            *self.refused.items(),
            (self.harmless, None),
            (self.ignored, None),
            (self.implemented, None),
        ):
            for word in text.split():
                head, equals, tail = word.partition("=")
                names = tuple(head.split("|"))
                table.update(dict.fromkeys(names, Declaration(names, equals + tail, advice)))
        return table

    def extend(
        self, implemented: str = "", harmless: str = "", refused: Mapping[str, str] | None = None
    ) -> Syntax:
        """Return the syntax of a subcommand, which has these options as well."""
        return replace(
            self,
            implemented=f"{self.implemented} {implemented}",
            harmless=f"{self.harmless} {harmless}",
            refused={**self.refused, **(refused or {})},
        )

    def list_accepted(self) -> list[str]:
        """Return the accepted options with their dashes."""
        return sorted(
            (_spell(name) for name, each in self.declarations.items() if each.advice is None),
            key=lambda option: (len(option) > 2, option),
        )

    def parse(self, args: Sequence[str]) -> Options:
        """Parse the words after a command's name.

        Raises:
            NotSimulated: An option is refused or has not been declared.
            ValueError: An option lacks its value, or the command line is invalid in another way.
        """
        options, words = Options(), deque(args)
        while words and not 0 < self.stops_after <= len(options.operands):
            word = words.popleft()
            if word == "--":
                break
            if self._is_operand(word):
                options.operands.append(word)
            else:
                self._parse_word(word, words, options)
        options.operands += words
        if self.max_operands is not None and len(options.operands) > self.max_operands:
            raise ValueError(f"extra operand '{options.operands[self.max_operands]}'")
        return options

    def find_subcommand(self, args: Sequence[str], names: Collection[str]) -> tuple[str, list[str]]:
        """Return the longest subcommand or group of subcommands, and all other words.

        A name can have several words, such as `snapshot save`. The options of this syntax may come
        before or between them. The name is empty if the first operand starts no subcommand.
        """
        name, words = "", deque(args)
        skipped: list[str] = []
        while words and any(each.startswith(f"{name} ".lstrip()) for each in names):
            start, word = len(args) - len(words), words.popleft()
            longer = f"{name} {word}".lstrip()
            if any(f"{each} ".startswith(f"{longer} ") for each in names):
                name = longer
                continue
            if self._is_operand(word):
                return name, [*skipped, *args[start:]]
            try:
                self._parse_word(word, words, Options())
            except ValueError:
                # The caller reports this when it parses the remaining words.
                return name, [*skipped, *args[start:]]
            skipped += args[start : len(args) - len(words)]
        return name, [*skipped, *words]

    def require_subcommand(
        self, args: Sequence[str], names: Collection[str]
    ) -> tuple[str, list[str]]:
        """Return a subcommand and all other words, and refuse any that is not among the names."""
        name, rest = self.find_subcommand(args, names)
        if name in names:
            return name, rest
        advice = f"Use one of: {', '.join(names)}"
        if words := replace(self, stops_after=1).parse(rest).operands:
            command = f"{name} {words[0]}".lstrip()
            raise NotSimulated(
                f"the command '{command}'", advice, verdict="unknown or not simulated"
            )
        raise NotSimulated("a command", advice, verdict="required")

    def report_ignored(
        self, options: Options, command: str, report: Callable[[str], object]
    ) -> None:
        """Tell the user which of the given options have no effect."""
        for word in self.ignored.split():
            if (name := re.split("[|=]", word)[0]) in options:
                option = f"-{name}" if self.style == "go" else _spell(name)
                report(f"kubelab: {command}'s option {option} is not simulated and was ignored")

    def _is_operand(self, word: str) -> bool:
        if word == "-" or not word.startswith("-"):
            return True
        return bool(self.operand and re.fullmatch(self.operand, word))

    def read_options(
        self, word: str, words: deque[str]
    ) -> Iterator[tuple[str, Declaration, str | None]]:
        """Yield each option in a word, with its declaration and its value if it has one.

        A required value that is not part of the word is removed from `words`.
        """
        for option, value in self._split_word(word):
            declaration = self._look_up(option)
            if not declaration.value_count:
                yield option, declaration, value
                continue
            if value is not None:
                words.appendleft(value)
            if len(words) < declaration.value_count:
                raise MissingValue(option)
            for _ in range(declaration.value_count):
                yield option, declaration, words.popleft()

    def _split_word(self, word: str) -> Iterator[tuple[str, str | None]]:
        if word.startswith("--") or self.style == "go":
            option, equals, value = word.partition("=")
            yield option, value if equals else None
            return
        for position, letter in enumerate(word[1:], 2):
            option, rest = f"-{letter}", word[position:]
            if self.style == "pflag" and rest.startswith("="):
                yield option, rest[1:]
                return
            if self._look_up(option).suffix:
                yield option, rest or None
                return
            yield option, None

    def _look_up(self, option: str) -> Declaration:
        name = option[1:].removeprefix("-")
        declaration = self.declarations.get(name)
        if declaration is None:
            raise UnknownOption(option, self)
        # To pflag, the first name is a long one even if it is a single letter, as in `--v`.
        is_long = self.style == "pflag" and name == declaration.name
        if self.style != "go" and option != _spell(name) and not is_long:
            raise UnknownOption(option, self)
        if declaration.advice is not None:
            raise NotSimulated(f"option {option}", declaration.advice)
        return declaration

    def _parse_word(self, word: str, words: deque[str], options: Options) -> None:
        if self.number and word[1:].isdecimal():
            options.add(self.number, word[1:])
            return
        for option, declaration, value in self.read_options(word, words):
            name = declaration.name
            if declaration.suffix or value is None:
                options.add(name, value or "")
            elif self.style == "gnu":
                raise ValueError(f"option '{option}' doesn't allow an argument")
            elif value.lower() not in GO_BOOLEANS:
                raise ValueError(
                    f'invalid argument "{value}" for "{option}" flag: use true or false'
                )
            elif GO_BOOLEANS[value.lower()]:
                options.add(name)
            else:
                options.values.pop(name, None)
                options.sequence.append((name, "false"))


def _spell(name: str) -> str:
    return f"-{name}" if len(name) == 1 else f"--{name}"
