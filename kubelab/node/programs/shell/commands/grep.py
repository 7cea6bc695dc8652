"""grep, which prints the lines that match a pattern, as they arrive."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

from kubelab.api.command_line import NotSimulated, Options, Syntax
from kubelab.api.regexp.backtracking import BoundedPattern, compile_pattern
from kubelab.node.programs.shell.commands.inputs import (
    is_waiting,
    read_files,
    read_lines,
    split_lines,
)
from kubelab.node.programs.shell.language import control
from kubelab.node.programs.shell.language.operands import is_link, resolve_path, silence_errors
from kubelab.node.programs.shell.language.patterns import (
    compile_posix,
    matches_glob,
    translate_regex,
)

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

GREP = Syntax(
    "A|after-context= B|before-context= C|context= c|count e|regexp= f|file= E|extended-regexp "
    "F|fixed-strings G|basic-regexp P|perl-regexp H|with-filename h|no-filename i|ignore-case I "
    "l|files-with-matches L|files-without-match m|max-count= n|line-number o|only-matching "
    "q|quiet|silent r|recursive R s|no-messages v|invert-match w|word-regexp x|line-regexp "
    "include= exclude= exclude-dir= no-group-separator",
    harmless="a|text color|colour=? line-buffered",
    number="C",
)


@dataclass
class _Search:
    """The progress through one file."""

    line_number: int = 0
    matches: int = 0
    last_printed: int = 0
    # The number of lines still to print after a match, and the lines before the next one.
    trailing: int = 0
    recent: list[str] = field(default_factory=list)


def grep(script: Script, args: list[str]) -> Any:
    """Run `grep [-EFPHLchilnoqrsvwx] [-A N] [-B N] [-C N] [-m N] [-e] PATTERN [FILE…]`."""
    options = GREP.parse(args)
    words, patterns = (
        options.operands,
        [line for text in options.get_all("e") for line in text.split("\n")],
    )
    if "f" in options:
        if is_waiting(script, options.get_all("f")):
            return control.READ
        lines, missing = read_lines(script, "grep", options.get_all("f"))
        if missing:
            return 2
        patterns += lines
    elif not patterns and not words:
        script.error("Usage: grep [OPTION]... PATTERNS [FILE]...")
        return 2
    elif not patterns:
        patterns = words.pop(0).split("\n")
    try:
        pattern = _compile(patterns, options, "grep" if script.process.system.gnu else "busybox")
    except re.error as error:
        script.error(f"grep: bad regex '{patterns[0]}': {error}")
        return 2
    # GNU grep neither reads nor counts if it is obvious that no line can match.
    is_inverted = "v" in options and not options.has("x", "w")
    is_hopeless = set(patterns) == {""} and is_inverted if patterns else "v" not in options
    if (
        script.process.system.gnu
        and "L" not in options
        and (is_hopeless or not options.get_number("m", 1))
    ):
        return 1
    is_recursive = "r" in options or "R" in options
    shows_names = len(words) > 1 or "H" in options
    if is_recursive or words:
        paths = list(_walk_files(script, words or ["."], options))
        shows_names = shows_names or paths != words
        words = paths if words else [path.removeprefix("./") for path in paths]
        if not words:
            return 1
    # Unless it only counts or lists, GNU grep skips the file that it writes to.
    output = script.frames[-1].out[:2]
    own = [word for word in words if output == ("file", resolve_path(script, word))]
    own = own if script.process.system.gnu and not options.has("c", "l", "L", "q") else []
    for word in own:
        script.error(f"grep: {word}: input file is also the output")
    words = ["/dev/null" if word in own else word for word in words]
    total = missing = 0
    for word in words or ["-"]:
        with silence_errors(script, "s" in options):
            texts, _ = read_files(script, "grep", [word])
        if not texts:
            missing = 1
            continue
        name, text = texts[0]
        script.heard[:] = script.heard if name == "-" and script.heard else [_Search()]
        search, label = script.heard[0], "(standard input)" if name == "-" else name
        prefix = label if shows_names and "h" not in options else ""
        if total and not search.last_printed:
            # The first group of lines is separated from that of the previous file.
            search.last_printed = -1
        for line in split_lines("" if "I" in options and "\0" in text else text):
            _search_line(script, search, pattern, options, prefix, line)
        if search.matches and "q" in options:
            return 0
        is_done = search.matches >= options.get_number("m", search.matches + 1)
        if is_waiting(script, [name]) and not (is_done and not search.trailing):
            return control.READ
        if ("l" in options and search.matches) or ("L" in options and not search.matches):
            script.write(f"{label}\n")
        elif "c" in options and "l" not in options:
            script.write(f"{prefix}{':' * bool(prefix)}{search.matches}\n")
        total += search.matches
    return 2 if missing or own else int(not total)


def _compile(patterns: list[str], options: Options, dialect: str) -> BoundedPattern:
    if "F" in options:
        parts = [re.escape(text) for text in patterns]
    elif "P" in options:
        if any("[[:" in text for text in patterns):
            raise NotSimulated("a named character class with -P", "Use -E.")
        # Python has no \K, so the text after it becomes a group.
        parts = [re.sub(r"\\K(.*)", r"(?P<kept>\1)", text) for text in patterns]
    else:
        parts = [
            translate_regex(text, extended="E" in options, dialect=dialect) for text in patterns
        ]
    regex = "|".join(parts) if parts else "(?!)"
    template = "^(?:{})$" if "x" in options else r"(?<!\w)(?:{})(?!\w)" if "w" in options else "{}"
    compile_regex = compile_pattern if "P" in options else compile_posix
    return compile_regex(template.format(regex), re.IGNORECASE if "i" in options else 0)


def _search_line(
    script: Script, search: _Search, pattern: BoundedPattern, options: Options, name: str, line: str
) -> None:
    context = options.get_number("C", 0)
    before, after = options.get_number("B", context), options.get_number("A", context)
    search.line_number += 1
    is_match = bool(pattern.search(line)) != ("v" in options)
    is_match = is_match and search.matches < options.get_number("m", search.matches + 1)
    search.matches += is_match
    if any(letter in options for letter in "qclL"):
        return

    def print_line(number: int, mark: str, text: str) -> None:
        has_groups = options.has("A", "B", "C") and "no-group-separator" not in options
        if has_groups and search.last_printed and number > search.last_printed + 1:
            script.write("--\n")
        labels = [name] * bool(name) + [str(number)] * ("n" in options)
        script.write(mark.join([*labels, text]) + "\n")
        search.last_printed = number

    if is_match and "o" in options:
        for match in pattern.finditer(line):
            if text := match.groupdict().get("kept", match[0]):
                print_line(search.line_number, ":", text)
    elif is_match:
        for number, text in enumerate(search.recent, search.line_number - len(search.recent)):
            print_line(number, "-", text)
        print_line(search.line_number, ":", line)
        search.recent, search.trailing = [], after
    elif search.trailing:
        print_line(search.line_number, "-", line)
        search.trailing -= 1
    elif before:
        search.recent = [*search.recent, line][-before:]


def _walk_files(script: Script, names: list[str], options: Options) -> Iterator[str]:
    """Yield the files to search."""

    def matches(name: str, option: str) -> bool:
        return any(
            matches_glob(name.rpartition("/")[2], glob.rstrip("/"))
            for glob in options.get_all(option)
        )

    for name in names:
        path = resolve_path(script, name)
        if options.has("r", "R") and script.files.is_directory(path):
            inside = [
                f"{name.rstrip('/')}/{child}"
                for child in script.files.names(path)
                if "R" in options or not is_link(script.files, f"{path}/{child}")
            ]
            if name == "." or not matches(name, "exclude-dir"):
                yield from _walk_files(script, inside, options)
        elif ("include" not in options or matches(name, "include")) and not matches(
            name, "exclude"
        ):
            yield name


def egrep(script: Script, args: list[str]) -> Any:
    """Run `grep -E`."""
    return grep(script, ["-E", *args])


def fgrep(script: Script, args: list[str]) -> Any:
    """Run `grep -F`."""
    return grep(script, ["-F", *args])


COMMANDS: dict[str, Any] = {"grep": grep, "egrep": egrep, "fgrep": fgrep}
