"""The command line handling that the stand-ins share: subcommands, flags, help and output.

Flags are declared in a string such as `"nodes|n= url"`, as described in `api/command_line.py`.

Upstream: the flag syntax of github.com/spf13/cobra, which all four real programs use.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import replace
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api import command_line
from kubelab.api.errors import ApiError
from kubelab.api.formats import manifests
from kubelab.api.objects import freeze, get
from kubelab.tools.kubectl.errors import CommandError as TemplateError
from kubelab.tools.kubectl.errors import KubectlError
from kubelab.tools.kubectl.printers import go_template
from kubelab.tools.kubectl.printers.tabwriter import align_columns
from kubelab.tools.standins.invocation import (
    CommandError,
    Handoff,
    Invocation,
    NotSimulated,
    Result,
)

if TYPE_CHECKING:
    from kubelab.tools.standins.workstation import Workstation

MAX_CONFIG_BYTES = 200_000
JSON_ACTION = re.compile(r"\{\{ *json +(\.[\w.]*) *\}\}")


class Session:
    """One running command, with its parsed arguments and the output so far."""

    def __init__(self, workstation: Workstation, invocation: Invocation) -> None:
        self.workstation = workstation
        self.invocation = invocation
        self.name = invocation.argv[0]
        self.args: list[str] = []
        self.flags: dict[str, list[str]] = {}
        self.stdout: list[str] = []
        self.stderr: list[str] = []
        self.status = 0
        self.handoff: Handoff | None = None

    def get_flag(self, name: str, default: str = "") -> str:
        """Return the last value of a flag."""
        return self.flags.get(name, [default])[-1]

    def get_list(self, name: str) -> list[str]:
        """Return all values of a flag that may be repeated or separated by commas."""
        return [item for value in self.flags.get(name, ()) for item in value.split(",") if item]

    def get_number(self, name: str, default: int, minimum: int, maximum: int) -> int:
        """Return the value of an integer flag."""
        return parse_number(self.get_flag(name, str(default)), f"--{name}", minimum, maximum)

    def get_choice(self, name: str, *choices: str) -> str:
        """Return the value of a flag, which defaults to the first choice, and refuse any other."""
        value = self.get_flag(name, choices[0])
        if value not in choices:
            raise NotSimulated(f"--{name}={value}", f"Use one of {', '.join(choices)}.")
        return value

    def is_on(self, name: str) -> bool:
        return self.get_flag(name, "false").lower() not in ("false", "0")

    def require_args(self, minimum: int, maximum: int | None, usage: str) -> list[str]:
        """Return the positional arguments after checking how many there are."""
        if len(self.args) < minimum or (maximum is not None and len(self.args) > maximum):
            raise CommandError(f"usage: {self.name} {usage}".rstrip())
        return self.args

    def read_config(self, path: str) -> dict[str, Any]:
        """Read a YAML file, or standard input if the path is `-`."""
        invocation = self.invocation
        text = invocation.read_stdin() if path == "-" else invocation.files.read_text(path)
        if len(text) > MAX_CONFIG_BYTES:
            raise CommandError(f"error: {path} exceeds the limit of {MAX_CONFIG_BYTES // 1000} KB")
        try:
            documents = manifests.load_documents(text.removeprefix("\ufeff"))
        except manifests.ManifestError as error:
            raise CommandError(f"error: {path}: {error}") from None
        if len(documents) != 1 or not isinstance(documents[0], dict):
            raise CommandError(f"error: {path} must contain one YAML object")
        return documents[0]

    def print(self, *lines: str) -> None:
        self.stdout += [f"{line}\n" for line in lines]

    def log(self, *lines: str) -> None:
        """Write progress messages to stderr."""
        self.stderr += [f"{line}\n" for line in lines]

    def note(self, text: str) -> None:
        """Tell the learner, in kubelab's own voice, how the simulation differs."""
        if f"kubelab: {text}\n" not in self.stderr:
            self.log(f"kubelab: {text}")

    def print_table(self, rows: Iterable[Sequence[object]]) -> None:
        text = "".join("\t".join(map(str, row)) + "\n" for row in rows)
        self.print(*(line.rstrip() for line in align_columns(text, padding=3).splitlines()))

    def print_json(self, value: object) -> None:
        self.print(json.dumps(value, indent=4))

    def print_template(self, template: str, value: Mapping[str, object]) -> None:
        """Print a value through a Go template, as `--format` does."""

        def encode_field(match: re.Match[str]) -> str:
            field = get(value, *filter(None, match[1].split(".")))
            return f"{{{{{json.dumps(json.dumps(field, separators=(',', ':')))}}}}}"

        # kubectl's templates have no `json` function, so its results become string literals.
        expanded = JSON_ACTION.sub(encode_field, template.replace("\\t", "\t"))
        try:
            self.print(go_template.render(expanded, freeze(value)))
        except TemplateError as error:
            raise CommandError(
                f"error: cannot apply the template {template}: {error.text}"
            ) from None

    def print_records(self, rows: Sequence[Mapping[str, str]], titles: Mapping[str, str]) -> None:
        """Print a list as Docker does: as a table, as IDs with `--quiet`, or with `--format`."""
        template = "{{.ID}}" if self.is_on("quiet") else self.get_flag("format", "table")
        if template in ("json", "{{json .}}"):
            self.print(*map(json.dumps, rows))
        elif template == "table":
            self.print_table(
                [list(titles.values()), *([row[key] for key in titles] for row in rows)]
            )
        elif template.startswith("table"):
            start, header = len(self.stdout), {"State": "STATE", **titles}
            for row in (header, *rows):
                self.print_template(template.removeprefix("table").strip(), row)
            lines, self.stdout = self.stdout[start:], self.stdout[:start]
            self.print_table(line.rstrip("\n").split("\t") for line in lines)
        else:
            for row in rows:
                self.print_template(template, row)

    def parse_filters(self, *known: str) -> list[tuple[str, str]]:
        """Return the keys and values of `--filter`."""
        pairs = [text.partition("=")[::2] for text in self.flags.get("filter", ())]
        for key, _ in pairs:
            if key not in known:
                raise NotSimulated(f"the filter {key!r}", f"Use one of {', '.join(known)}.")
        return pairs

    def note_ignored_fields(self, config: Mapping[str, object], known: Sequence[str]) -> None:
        for field in config:
            if field not in known:
                self.note(f"the configuration field {field} is not simulated and has no effect.")


def get_field(parent: object, name: str, kind: type) -> Any:
    """Return a field of a configuration, or an empty value if it is missing, and check its type."""
    if not isinstance(parent, dict):
        raise CommandError(f"error: expected a mapping in the configuration, got {parent!r:.60}")
    value = parent.get(name)
    if value is not None and not isinstance(value, kind):
        expected = {"str": "a string", "list": "a list", "dict": "a mapping"}[kind.__name__]
        raise CommandError(
            f"error: the configuration field {name} must be {expected}, got {value!r:.60}"
        )
    return kind() if value is None else value


def parse_number(text: object, what: str, minimum: int, maximum: int) -> int:
    """Parse an integer from a flag or a configuration file, and check its range."""
    digits = str(text)
    if not (digits.isascii() and digits.isdigit() and len(digits) < 12):
        digits = "-1"
    if not minimum <= int(digits) <= maximum:
        raise CommandError(
            f"error: {what} must be an integer from {minimum} to {maximum}, got {text!r}"
        )
    return int(digits)


Handler = Callable[[Session], None]


class Command(NamedTuple):
    """A subcommand."""

    handler: Handler
    syntax: command_line.Syntax


class Tool:
    """A stand-in for one program, with its subcommands."""

    def __init__(self, name: str, global_flags: str = "") -> None:
        self.name = name
        self.syntax = command_line.Syntax(global_flags, harmless="help|h", style="pflag")
        self.commands: dict[str, Command] = {}
        # What to do instead of the subcommands that are not simulated.
        self.advice: dict[str, str] = {}

    def command(
        self,
        names: str,
        flags: str = "",
        *,
        flags_end_after: int = 0,
        ignored: str = "",
    ) -> Callable[[Handler], Handler]:
        """Register a subcommand under comma-separated names. Its docstring is its help text."""

        def register(handler: Handler) -> Handler:
            syntax = replace(
                self.syntax.extend(flags), stops_after=flags_end_after, ignored=ignored
            )
            self.commands |= dict.fromkeys(names.split(", "), Command(handler, syntax))
            return handler

        return register

    def run(self, workstation: Workstation, invocation: Invocation) -> Result:
        """Run a command line. Errors are reported in the result."""
        session = Session(workstation, invocation)
        try:
            self._dispatch(session, list(invocation.argv[1:]))
        except CommandError as error:
            session.log(str(error))
            session.status = error.status
        except command_line.UnknownOption as error:
            advice = f"Run `{session.name} --help` to see which flags are."
            session.log(str(NotSimulated(f"the flag {error.option} of `{session.name}`", advice)))
            session.status = 1
        except OSError as error:
            place = f"{error.filename}: " if error.filename else ""
            session.log(f"error: {place}{error.strerror or error}")
            session.status = 1
        except (ApiError, KubectlError, ValueError) as error:
            session.log(f"error: {error}")
            session.status = 1
        output = "".join(session.stdout), "".join(session.stderr)
        return Result(session.status, *output, session.handoff)

    def _dispatch(self, session: Session, words: list[str]) -> None:
        if words == ["--version"] or (words == ["-v"] and "v" not in self.syntax.declarations):
            words = ["version"]
        elif words[:1] == ["help"]:
            words = [*words[1:], "--help"]
        name, rest = self.syntax.find_subcommand(words, self.commands)
        command = self.commands.get(name)
        if command is None:
            self._handle_unknown_command(session, name, rest)
            return
        session.name = f"{self.name} {name}"
        parsed = command.syntax.parse(rest)
        session.args, session.flags = parsed.operands, parsed.values
        command.syntax.report_ignored(parsed, self.name, session.log)
        if session.is_on("help"):
            flags = [flag for flag in command.syntax.list_accepted() if len(flag) > 2]
            session.print(_summarize(command), "", f"Flags that kubelab accepts: {' '.join(flags)}")
        else:
            command.handler(session)

    def _handle_unknown_command(self, session: Session, group: str, words: list[str]) -> None:
        """Print the help of a group, or report that the subcommand is not simulated."""
        if operands := replace(self.syntax, stops_after=1).parse(words).operands:
            name = f"{group} {operands[0]}".strip()
            advice = self.advice.get(name, f"Run `{self.name} --help` to see what is.")
            raise NotSimulated(f"`{self.name} {name}`", advice)
        session.print(
            f"This is kubelab's stand-in for {self.name}. The real program is never run.",
            "",
            "Simulated commands:",
        )
        first_names: dict[Handler, str] = {}
        for name, command in self.commands.items():
            if name.startswith(group):
                first_names.setdefault(command.handler, name)
        session.print_table(
            (f"  {name}", _summarize(self.commands[name])) for name in first_names.values()
        )


def _summarize(command: Command) -> str:
    return (command.handler.__doc__ or "").partition("\n")[0]
