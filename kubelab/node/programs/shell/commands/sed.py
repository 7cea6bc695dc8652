"""sed, which edits a stream or a file in place.

Upstream: GNU sed. Not simulated: the commands `e`, `F`, `l`, `R`, `w`, `W` and `z`.
"""

from __future__ import annotations

import re
from collections import deque
from functools import partial
from typing import TYPE_CHECKING, Any, NamedTuple

from kubelab.api.command_line import NotSimulated, Options, Syntax
from kubelab.api.regexp.backtracking import BoundedPattern, compile_pattern
from kubelab.node.programs.shell.commands.inputs import is_waiting, read_files, split_lines
from kubelab.node.programs.shell.commands.textcommands import unescape
from kubelab.node.programs.shell.language import control
from kubelab.node.programs.shell.language.operands import is_link, resolve_path, write_file
from kubelab.node.programs.shell.language.patterns import (
    REGEX_BRACKET,
    compile_posix,
    translate_regex,
)
from kubelab.node.programs.shell.language.streams import MAX_TEXT_LENGTH, OutOfMemory

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

# A line number, `first~step`, `+count`, `$`, or the start of a regular expression.
ADDRESS = re.compile(r"[ \t]*(\d+(?:~\d+)?|\+\d+|\$|/|\\.)")
MAX_JUMPS = 100_000
SED = Syntax(
    "e|expression= f|file= n|quiet|silent E|r|regexp-extended i|in-place=? s|separate z|null-data "
    "follow-symlinks",
    harmless="u|unbuffered",
)


class SedCommand(NamedTuple):
    """A sed command. An address that is a regular expression starts with a slash.

    `text` is a replacement, a label or the text to add. For `{`, `end` is the index of its `}`.
    """

    first: str
    last: str
    inverted: bool
    letter: str
    text: str = ""
    pattern: str = ""
    flags: str = ""
    end: int = 0


class _Parser:
    def __init__(self, script: str, *, extended: bool) -> None:
        self.rest, self.extended = script, extended

    def take(self, pattern: str) -> str:
        """Consume text that matches a pattern, and return it or its group."""
        match = re.match(pattern, self.rest, re.DOTALL)
        assert match is not None
        self.rest = self.rest[match.end() :]
        return match[match.lastindex or 0]

    def skip_separators(self) -> bool:
        """Skip separators and comments, and return whether a command follows."""
        self.take(r"(?:[\s;]+|#[^\n]*)*")
        return bool(self.rest)

    def take_delimited(self, delimiter: str, letter: str, *, is_regex: bool = False) -> str:
        # In a regular expression, the delimiter has no special meaning inside brackets.
        for token in re.finditer(
            rf"(?s)\\.|{REGEX_BRACKET}|." if is_regex else r"(?s)\\.|.", self.rest
        ):
            if token[0] == delimiter:
                text, self.rest = self.rest[: token.start()], self.rest[token.end() :]
                return text
        raise ValueError(f"unterminated `{letter}' command")

    def translate(self, text: str, delimiter: str, *, ignores_case: bool) -> str:
        text = re.sub(r"\\(.)", lambda pair: pair[1] if pair[1] == delimiter else pair[0], text)
        regex = translate_regex(text, extended=self.extended)
        compile_pattern(regex)
        return f"(?i:{regex})" if ignores_case and regex else regex

    def parse_address(self) -> str:
        match = ADDRESS.match(self.rest)
        if match is None:
            return ""
        self.rest = self.rest[match.end() :]
        if match[1][0] not in "/\\":
            return match[1]
        text = self.take_delimited(match[1][-1], "/", is_regex=True)
        return "/" + self.translate(text, match[1][-1], ignores_case=bool(self.take("I?")))

    def parse_command(self) -> SedCommand:
        first = self.parse_address()
        last = ""
        if first and self.take(r"\s*(,?)") and not (last := self.parse_address()):
            raise ValueError("unexpected `,'")
        command = SedCommand(first, last, bool(self.take(r"\s*(!?)")), self.take(r"\s*(.?)"))
        letter = command.letter
        if first == "0" and not last.startswith("/"):
            raise ValueError("invalid usage of line address 0")
        if letter in ("s", "y"):
            delimiter = self.take(".?")
            old = self.take_delimited(delimiter, letter, is_regex=letter == "s")
            new = self.take_delimited(delimiter, letter)
            if letter == "y" and len(_unescape(old)) != len(_unescape(new)):
                raise ValueError("strings for `y' command are different lengths")
            flags = self.take(r"[gpiI\d]*")
            if flag := self.take(r"[ \t]*([^;}\n#]?)"):
                if flag in "emMw":
                    raise NotSimulated(f"the flag {flag} of `s'")
                raise ValueError(f"unknown option to `{letter}'")
            if letter == "s":
                old = self.translate(old, delimiter, ignores_case="i" in flags.lower())
                for digit in re.findall(r"\\(.)", new) if old else ():
                    if digit in "123456789" and int(digit) > re.compile(old).groups:
                        raise ValueError(f"invalid reference \\{digit} on `s' command's RHS")
            return command._replace(pattern=old, text=new, flags=flags)
        if letter in ("a", "i", "c"):
            if not self.rest.strip():
                raise ValueError("expected \\ after `a', `c' or `i'")
            if self.take(r"[ \t]*(\\\Z|)"):
                # `$a\` adds nothing but a missing final newline.
                return command._replace(letter="r")
            text = self.take(r"(?:\\\n?)?((?:[^\\\n]+|\\.?)*)")
            return command._replace(text="" if text == "\\" else _unescape(text))
        if letter in (":", "b", "t", "T", "q", "Q"):
            return command._replace(text=self.take(r"[ \t]*([^;}\s]*)"))
        if letter == "r":
            return command._replace(pattern=self.take(r"[ \t]*([^\n]*)"))
        if letter and letter in "eFlRwWz":
            raise NotSimulated(f"the command `{letter}'")
        if not letter or letter not in "{}=dDgGhHnNpPx":
            raise ValueError(f"unknown command: `{letter}'")
        if letter != "{" and self.take(r"[ \t]*([^;}\n#]?)"):
            raise ValueError("extra characters after command")
        return command


def _unescape(text: str) -> str:
    def replace(match: re.Match[str]) -> str:
        return unescape(match[0]) if match[1][0] in "afnrtvx" else match[1]

    return re.sub(r"(?s)\\(x[0-9a-fA-F]{2}|.)", replace, text)


def parse(script: str, *, extended: bool = False) -> list[SedCommand]:
    """Parse a sed script. Raises ValueError or re.error."""
    parser, commands, blocks = _Parser(script, extended=extended), [], []
    while parser.skip_separators():
        commands.append(parser.parse_command())
        if commands[-1].letter == "{":
            blocks.append(len(commands) - 1)
        elif commands[-1].letter == "}":
            if not blocks:
                raise ValueError("unexpected `}'")
            start = blocks.pop()
            commands[start] = commands[start]._replace(end=len(commands) - 1)
    if blocks:
        raise ValueError("unmatched `{'")
    labels = {command.text: at for at, command in enumerate(commands) if command.letter == ":"}
    for at, command in enumerate(commands):
        if command.letter in "btT":
            if command.text and command.text not in labels:
                raise ValueError(f"can't find label for jump to `{command.text}'")
            commands[at] = command._replace(end=labels.get(command.text, len(commands)))
    return commands


def _expand_replacement(text: str, match: re.Match[str]) -> str:
    """Expand `&`, backreferences and the case conversions `\\U`, `\\L`, `\\u` and `\\E`."""
    result, mode, first_mode = "", "", ""
    for token in re.findall(r"\\x[0-9a-fA-F]{2}|\\.|.", text, re.DOTALL):
        if token in ("\\U", "\\L", "\\u", "\\l", "\\E"):
            mode, first_mode = (token[1], first_mode) if token.isupper() else (mode, token[1])
            continue
        if token == "&" or (len(token) == 2 and token[1] in "0123456789"):
            group = 0 if token == "&" else int(token[1])
            if group > len(match.groups()):
                raise ValueError(f"invalid reference {token} on `s' command's RHS")
            piece = match[group] or ""
        else:
            piece = _unescape(token)
        if piece := {"U": piece.upper(), "L": piece.lower()}.get(mode, piece):
            first = {"u": piece[0].upper(), "l": piece[0].lower()}.get(first_mode, piece[0])
            result, first_mode = result + first + piece[1:], ""
    return result


class _SedRun:
    """One run of a list of commands over a text, which can arrive in parts."""

    def __init__(self, commands: list[SedCommand], *, quiet: bool, separator: str = "\n") -> None:
        self.commands, self.quiet, self.separator = commands, quiet, separator
        # The text of `a` and `r`, which is printed before the next line is read.
        self.appended: list[str] = []
        # The commands whose range is active, with the line at which it began. `0,/x/` starts open.
        self.open = {at: 0 for at, command in enumerate(commands) if command.first == "0"}
        self.lines: deque[str] = deque()
        self.out: list[str] = []
        self.space = self.hold = self.last_regex = ""
        self.number = self.jumps = self.status = 0
        self.is_complete = self.has_quit = self.has_replaced = self.has_appended = False

    def _compile(self, regex: str) -> BoundedPattern:
        """Compile a regular expression. An empty one stands for the last one that was used."""
        self.last_regex = regex or self.last_regex
        if not self.last_regex:
            raise ValueError("no previous regular expression")
        return compile_posix(self.last_regex)

    def _matches(self, address: str) -> bool:
        if address.startswith("/"):
            return self._compile(address[1:]).search(self.space) is not None
        if address == "$":
            return self.is_complete and not self.lines
        first, _, step = address.partition("~")
        distance = self.number - int(first)
        return distance >= 0 and distance % int(step) == 0 if int(step or 0) else not distance

    def selects_line(self, at: int, command: SedCommand) -> bool:
        """Check whether a command's addresses select the current line."""
        if not command.last:
            return not command.first or self._matches(command.first)
        is_first = at not in self.open
        if is_first and not self._matches(command.first):
            return False
        if not is_first and command.last.isdecimal() and self.number > int(command.last):
            # The range's last line has been skipped.
            del self.open[at]
            return False
        start, last = self.open.setdefault(at, self.number), command.last
        if last.lstrip("+").isdecimal():
            has_ended = self.number >= int(last) + start * last.startswith("+")
        else:
            # A regular expression is only tested from the next line on.
            has_ended = not (is_first and last != "$") and self._matches(last)
        if has_ended:
            del self.open[at]
        return True

    def feed(self, text: str, *, is_complete: bool) -> str:
        """Process more input, and return the output for it."""
        self.lines += text.removesuffix(self.separator).split(self.separator) if text else []
        self.is_complete = is_complete
        # A command that looks ahead must wait for the next line.
        looks_ahead = any("$" in each[:2] or each.letter in "nN" for each in self.commands)
        while self.lines and not self.has_quit and (is_complete or not looks_ahead):
            self.space = self._read_line()
            self._run_cycle()
        output, self.out = "".join(line + self.separator for line in self.out), []
        is_unterminated = (
            text and text[-1] != self.separator and not (self.lines or self.has_appended)
        )
        return output[:-1] if is_unterminated and output[:-1].endswith(self.space) else output

    def _read_line(self) -> str:
        self.out += self.appended
        self.appended, self.has_appended = [], False
        self.number += 1
        self.has_replaced = False
        return self.lines.popleft()

    def _run_cycle(self) -> None:
        at, prints = 0, not self.quiet
        while at < len(self.commands):
            command, letter = self.commands[at], self.commands[at].letter
            if self.selects_line(at, command) == command.inverted:
                at = command.end if letter == "{" else at
            elif letter == "D" and "\n" in self.space:
                self.space, at = self.space.partition("\n")[2], self._jump(-1)
            elif letter in "cdD":
                self.out += [command.text] * (letter == "c" and at not in self.open)
                prints = False
                break
            elif letter in "qQ" or (letter in "nN" and not self.lines):
                self.has_quit, prints = True, prints and letter != "Q"
                self.status = int(command.text or 0)
                break
            elif letter in "btT":
                if letter == "b" or self.has_replaced == (letter == "t"):
                    at = self._jump(command.end)
                self.has_replaced = self.has_replaced and letter == "b"
            elif letter in "ar":
                self.appended += [command.text] if letter == "a" else split_lines(command.text)
                self.has_appended = True
            else:
                self._edit(command)
            if len(self.space) + len(self.hold) > MAX_TEXT_LENGTH:
                raise OutOfMemory
            at += 1
        self.out += [self.space] * prints + self.appended
        self.appended = []

    def _jump(self, target: int) -> int:
        self.jumps += 1 + len(self.space) // 1000
        if self.jumps > MAX_JUMPS:
            raise ValueError("kubelab stopped the script, because it does not seem to end")
        return target

    def _edit(self, command: SedCommand) -> None:
        letter, space = command.letter, self.space
        if letter == "s":
            self.space = self.replace(command, space)
        elif letter == "y":
            table = dict(zip(_unescape(command.pattern), _unescape(command.text), strict=False))
            self.space = "".join(table.get(char, char) for char in space)
        elif letter in "pPi=":
            first_line = space.partition("\n")[0]
            self.out.append(
                {"p": space, "P": first_line, "=": str(self.number)}.get(letter, command.text)
            )
        elif letter == "n":
            self.out += [] if self.quiet else [space]
            self.space = self._read_line()
        elif letter == "N":
            self.space = f"{space}\n{self._read_line()}"
        elif letter in "gGx":
            self.space = f"{space}\n{self.hold}" if letter == "G" else self.hold
        if letter in "hHx":
            self.hold = f"{self.hold}\n{space}" if letter == "H" else space

    def replace(self, command: SedCommand, line: str) -> str:
        """Apply a substitution to a line."""
        wanted, count = int(re.sub(r"\D", "", command.flags) or 1), 0

        def replace_match(match: re.Match[str]) -> str:
            nonlocal count
            count += 1
            if count * len(command.text) > MAX_TEXT_LENGTH:
                raise OutOfMemory
            is_wanted = count >= wanted if "g" in command.flags else count == wanted
            return _expand_replacement(command.text, match) if is_wanted else match[0]

        changed = self._compile(command.pattern).sub(replace_match, line)
        if count >= wanted:
            self.has_replaced = True
            self.out += [changed] * ("p" in command.flags)
        return changed


def _load_commands(script: Script, options: Options) -> list[SedCommand]:
    """Parse the scripts of -e and -f, and read the files that `r` inserts."""
    sources = []
    for name, value in options.sequence:
        text = script.files.read(resolve_path(script, value)) if name == "f" else value
        if text is None:
            raise FileNotFoundError(value)
        sources += [text] * (name in ("e", "f"))
    commands = parse("\n".join(sources), extended="E" in options)
    for at, command in enumerate(commands):
        if command.letter == "r":
            path = resolve_path(script, command.pattern)
            text = script.take_all() if path == "/dev/stdin" else script.files.read(path) or ""
            if text is None:
                raise NotSimulated("inserting input that has not ended yet")
            commands[at] = command._replace(text=text)
    return commands


def sed(script: Script, args: list[str]) -> Any:
    """Run `sed [-nE] [-i[SUFFIX]] [-e] COMMANDS [FILE…]`."""
    options = SED.parse(args)
    words, separator = options.operands, "\0" if "z" in options else "\n"
    if "i" in options and words[:1] == [""] and (words[2:] or "e" in options):
        script.error("kubelab: sed: -i '' was read as on macOS. On Linux, leave out the ''.")
        del words[0]
    if not options.has("e", "f"):
        if not words:
            raise ValueError("no script specified")
        options.add("e", words.pop(0))
    commands = _load_commands(script, options)
    start = partial(_SedRun, commands, quiet="n" in options, separator=separator)
    if "i" in options and not words:
        raise ValueError("no input files")
    if "z" in options and is_waiting(script, words):
        return control.READ
    texts, missing = read_files(script, "sed", words)
    script.heard[:] = script.heard or [start()]
    run, is_complete = script.heard[0], not is_waiting(script, words)
    if options.has("i", "s") and words:
        for name, text in texts:
            run = start()
            changed = run.feed(text, is_complete=True)
            if suffix := options.get("i"):
                write_file(
                    script, suffix.replace("*", name) if "*" in suffix else name + suffix, text
                )
            path = resolve_path(script, name)
            if "i" in options and "follow-symlinks" not in options and is_link(script.files, path):
                script.files.remove(path)
            write_file(script, name if "i" in options else "/dev/stdout", changed)
            if run.has_quit and run.lines:
                break
    else:
        parts = [text for _, text in texts if text]
        parts[:-1] = [text.removesuffix(separator) for text in parts[:-1]]
        script.write(run.feed(separator.join(parts), is_complete=is_complete))
    return (2 * missing or run.status) if is_complete or run.has_quit else control.READ


COMMANDS = {"sed": sed}
