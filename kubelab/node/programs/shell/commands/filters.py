"""Shell commands that filter text, such as cat, head, cut and tr.

Each reads the given files or stdin. Those that work line by line pass on their input as it arrives.
Error messages match those of BusyBox.
"""

from __future__ import annotations

import re
from functools import partial
from itertools import cycle, groupby, zip_longest
from typing import TYPE_CHECKING, Any

from kubelab.api.command_line import NotSimulated, Options, Syntax
from kubelab.node.programs.shell.commands import stress
from kubelab.node.programs.shell.commands.inputs import (
    STDIN_NAMES,
    is_waiting,
    read_files,
    read_lines,
    split_after_newlines,
    split_lines,
)
from kubelab.node.programs.shell.commands.largefiles import (
    MAX_DD_BYTES,
    build_contents,
    parse_size,
    write_endlessly,
)
from kubelab.node.programs.shell.commands.textcommands import unescape
from kubelab.node.programs.shell.language import control, endless
from kubelab.node.programs.shell.language.operands import (
    ENDLESS_DEVICES,
    Status,
    describe_missing,
    for_each_operand,
    from_bytes,
    resolve_path,
    to_bytes,
    write_file,
)
from kubelab.node.programs.shell.language.patterns import CHARACTER_CLASSES
from kubelab.node.runtime.filesystem.modes import READ, get_padding

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

CAT = Syntax(
    "n|number b|number-nonblank s|squeeze-blank A|show-all E|show-ends T|show-tabs e t v", "u"
)
HEAD = Syntax("n|lines= c|bytes= q|quiet|silent v|verbose", number="n")
TAIL = HEAD.extend("f follow=? F retry", harmless="s|sleep-interval=")
WC = Syntax("l|lines w|words c|bytes m|chars L|max-line-length")
CUT = Syntax(
    "d|delimiter= f|fields= c|characters|b|bytes= s|only-delimited complement output-delimiter="
)
TR = Syntax("c|C|complement d|delete s|squeeze-repeats", stops_after=1, max_operands=2)
TEE = Syntax("a|append", harmless="i|ignore-interrupts p")
PASTE = Syntax("d|delimiters= s|serial")
COLUMN = Syntax("t|table s|separator= o|output-separator=")
NL = Syntax("b|body-numbering= n|number-format= s|number-separator= w|number-width= v= i=")


def cat(script: Script, args: list[str]) -> Any:
    """Run `cat [-nAE] PATH…`."""
    options = CAT.parse(args)
    status, words, texts = 0, options.operands or ["-"], []
    if (options.values or len(words) > 1) and is_waiting(script, words):
        return control.READ
    if script.again:
        # The files before the device have already been written.
        words = [word for word in words if resolve_path(script, word) in ENDLESS_DEVICES]
    for word in words:
        path = resolve_path(script, word)
        if path in ENDLESS_DEVICES:
            generate = partial(endless.read_device, script, path)
            return write_endlessly(script, generate, endless.MAX_DEVICE_BYTES)
        text = script.take_some() if word in STDIN_NAMES else script.files.text(path)
        if text is None and script.files.is_directory(path):
            script.error("cat: read error: Is a directory")
            status = 1
        elif text is None or not (word in STDIN_NAMES or script.files.try_access(path, READ)):
            is_missing = text is None and script.files.try_access(path)
            reason = describe_missing(script, word) if is_missing else "Permission denied"
            script.error(f"cat: can't open '{word}': {reason}")
            status = 1
        elif text and script.frames[-1].out[:2] == ("file", path) and script.process.system.gnu:
            script.error(f"cat: {word}: input file is output file")
            status = 1
        elif options.values:
            texts.append(text)
        else:
            script.write(text)
    if texts:
        script.write(_decorate("".join(texts), options))
    return control.READ if is_waiting(script, words) else status


def _decorate(text: str, options: Options) -> str:
    """Apply the options of cat."""

    def show(byte: int) -> str:
        low = byte & 127
        return "M-" * (byte > 127) + (chr(low) if 32 <= low < 127 else f"^{chr(low ^ 64)}")

    if "s" in options:
        text = re.sub(r"(\A\n|\n\n)\n+", r"\1", text)
    if options.has("v", "A", "e", "t"):
        text = "".join(chr(byte) if byte in b"\t\n" else show(byte) for byte in to_bytes(text))
    if options.has("T", "A", "t"):
        text = text.replace("\t", "^I")
    lines, number = split_after_newlines(text), 0
    for at, line in enumerate(lines):
        if line != "\n" if "b" in options else "n" in options:
            number += 1
            lines[at] = f"{number:6}\t{line}"
    text = "".join(lines)
    return text.replace("\r\n", "^M\n").replace("\n", "$\n") if options.has("E", "A", "e") else text


def _parse_count(options: Options) -> tuple[str, int]:
    """Return the sign and the number of lines or bytes for head and tail."""
    text = options.get("c", options.get("n", "10")).strip()
    return text[:1], parse_size(text.lstrip("+-"))


def _print_parts(script: Script, command: str, options: Options) -> int:
    """Print the beginning (`head`) or the end (`tail`) of each file."""
    sign, count = _parse_count(options)
    texts, status = read_files(script, command, options.operands)

    def select(length: int) -> slice:
        rest = max(0, length - count)
        if command == "head":
            return slice(rest if sign == "-" else count)
        return slice(max(0, count - 1) if sign == "+" else rest, None)

    for place, (name, text) in enumerate(texts):
        if "v" in options or (len(options.operands) > 1 and "q" not in options):
            script.write(
                "\n" * bool(place) + f"==> {'standard input' if name == '-' else name} <==\n"
            )
        if "c" in options:
            data = to_bytes(text)
            script.write(from_bytes(data[select(len(data))]))
        else:
            lines = split_after_newlines(text)
            script.write("".join(lines[select(len(lines))]))
    return status


def tail(script: Script, args: list[str]) -> Any:
    """Run `tail [-n [+]N] [-c [+]N] [-f|-F] [FILE…]`."""
    args = [f"-n{word}" if not at and word[:1] == "+" else word for at, word in enumerate(args)]
    options = TAIL.parse([re.sub(r"^-(\d+)([fF])$", r"-\2n\1", word) for word in args])
    words = options.operands
    if is_waiting(script, words):
        return control.READ
    if "/dev/zero" in words:
        return control.keep_busy(script) if "c" in options else stress.fill_memory(script)
    status = _print_parts(script, "tail", options)
    if (
        not words
        or not options.has("f", "F", "follow")
        or (status and not options.has("F", "retry"))
    ):
        return status
    for word in words:
        path = resolve_path(script, word)
        script.followed[path] = len(script.files.text(path) or "")
        script.files.follow(path, script.process, script.key)
    return control.WAIT


def head(script: Script, args: list[str]) -> Any:
    """Run `head [-n [-]N] [-c N] [FILE…]`."""
    options = HEAD.parse(args)
    (sign, count), source = _parse_count(options), " ".join(options.operands)
    # More than a file can store is only counted, so the contents of a pipe do not matter.
    is_counted = not source and count > MAX_DD_BYTES and endless.is_fed_forever(script)
    if "c" in options and (source in ENDLESS_DEVICES or is_counted):
        if count > MAX_DD_BYTES and script.frames[-1].out.kind not in ("file", "null"):
            raise NotSimulated(f"printing more than {MAX_DD_BYTES:,} bytes", "Write to a file.")
        is_stored = count <= MAX_DD_BYTES
        script.write(
            endless.read_device(script, source, count) if is_stored else build_contents(count)
        )
        return 0
    # When stdin is a file, head leaves the remaining lines for the next command.
    leaves_rest = script.reads_file and not (source or options.has("c", "v")) and sign != "-"
    if not script.heard and not leaves_rest and not is_waiting(script, options.operands):
        return _print_parts(script, "head", options)
    if sign == "-" or "v" in options or len(options.operands) > 1:
        return control.READ
    printed = script.heard[0] if script.heard else 0
    if "c" in options:
        data = to_bytes(script.peek_input()[: count - printed])[: count - printed]
        # A character that the count cuts in two is consumed whole.
        script.take_some(len(data.decode(errors="replace")))
        script.write(from_bytes(data))
        printed += len(data)
    else:
        available = script.peek_input()
        lines = min(available.count("\n"), count - printed)
        rest = available.split("\n", lines)[-1]
        # The last line of the input need not end in a newline.
        is_last = lines < count - printed and not script.expects_input
        script.write(script.take_some(None if is_last else len(available) - len(rest)))
        printed += lines
    script.heard[:] = [printed]
    return control.READ if printed < count and script.expects_input else 0


def wc(script: Script, args: list[str]) -> Any:
    """Run `wc [-lwcm] [FILE…]`."""
    options = WC.parse(args)
    words = options.operands
    if is_waiting(script, words):
        return control.READ
    texts, status = read_files(script, "wc", words)
    # A directory is reported, but still gets a row.
    folders = [word for word in words if script.files.is_directory(resolve_path(script, word))]
    for word in folders:
        texts.insert(words.index(word), (word, ""))
    letters = [letter for letter in "lwmcL" if letter in options] or list("lwc")
    rows = []
    for name, text in texts:
        size = len(to_bytes(text)) + get_padding(text)
        counts = {"l": text.count("\n"), "w": len(text.split()), "m": len(text), "c": size}
        counts["L"] = max(map(len, text.expandtabs().split("\n"))) if "L" in options else 0
        rows.append((name, [counts[letter] for letter in letters], size))
    if len(words) > 1:
        columns = {letter: [0, *(row[1][at] for row in rows)] for at, letter in enumerate(letters)}
        totals = [max(each) if letter == "L" else sum(each) for letter, each in columns.items()]
        rows.append(("total", totals, sum(row[2] for row in rows)))
    width = 0 if len(letters) == len(rows) == 1 else 9
    if width and rows and script.process.system.gnu:
        width = len(str(rows[-1][2])) if (words or script.reads_file) and not folders else 7
    for name, numbers, _ in rows:
        script.write(" ".join([*(f"{n:{width}}" for n in numbers), *[name] * bool(words)]) + "\n")
    return status


def cut(script: Script, args: list[str]) -> Any:
    """Run `cut [-s] -d C -f N[,N-M…] [FILE…]` or `cut -c N-M [FILE…]`."""
    options = CUT.parse(args)
    mark, letters = options.get("d") or "\t", options.get("c")
    if len(mark) > 1 and script.process.system.gnu:
        raise ValueError("the delimiter must be a single character")
    if letters and options.has("d", "f", "output-delimiter"):
        raise NotSimulated("a delimiter for characters", verdict="invalid or not simulated")
    if not re.fullmatch(r"[\d,-]+", letters or options.get("f")):
        raise ValueError("you must specify a list of bytes, characters, or fields")
    ranges = [part.partition("-") for part in (letters or options.get("f")).split(",")]
    if any(not 0 < int(first or 1) <= int(last or first or 0) for first, _, last in ranges):
        raise ValueError("fields are numbered from 1, and ranges must not decrease")
    lines, status = read_lines(script, "cut", options.operands)
    for line in lines:
        fields = (
            list(to_bytes(line).decode("ascii", "surrogateescape")) if letters else line.split(mark)
        )
        selected = [
            field
            for at, field in enumerate(fields, 1)
            if ("complement" in options)
            != any(
                int(first or 1) <= at <= int((last or len(fields)) if dash else first)
                for first, dash, last in ranges
            )
        ]
        if letters or mark in line:
            text = ("" if letters else options.get("output-delimiter", mark)).join(selected)
            script.write(from_bytes(to_bytes(text)) + "\n")
        elif "s" not in options:
            script.write(f"{line}\n")
    return control.READ if is_waiting(script, options.operands) else status


def tr(script: Script, args: list[str]) -> Any:
    """Run `tr [-cds] SET [SET]`."""
    options = TR.parse(args)
    sets = [_expand_character_set(word) for word in options.operands]
    if len(sets) < (1 if "d" in options or "s" in options else 2):
        raise ValueError("missing operand")
    if "d" in options and "s" not in options and sets[1:]:
        raise ValueError(f"extra operand '{options.operands[1]}'")
    if sets[1:] == [""]:
        raise ValueError("when not truncating set1, string2 must be non-empty")
    # A run to squeeze may go on in the input that has yet to arrive.
    text = script.take_complete_lines() if "s" in options else script.take_some()
    if "c" in options:
        sets[0] = "".join(sorted(set(text) - set(sets[0])))
    if "d" in options:
        text = text.translate(dict.fromkeys(map(ord, sets[0])))
    elif sets[1:] and sets[1]:
        text = text.translate(
            str.maketrans(sets[0], sets[1].ljust(len(sets[0]), sets[1][-1])[: len(sets[0])])
        )
    if "s" in options:
        text = "".join(char if char in sets[-1] else "".join(run) for char, run in groupby(text))
    script.write(text)
    return control.READ if script.expects_input else 0


def _expand_character_set(text: str) -> str:
    """Expand the classes, the ranges such as `a-z`, and the escapes in a character set."""

    def expand(match: re.Match[str]) -> str:
        if match[1] is None and match[2] > match[3]:
            raise ValueError(
                f"range-endpoints of '{match[0]}' are in reverse collating sequence order"
            )
        if match[1] is None:
            return "".join(map(chr, range(ord(match[2]), min(ord(match[3]), 0xFFFF) + 1)))
        if match[1] not in CHARACTER_CLASSES:
            raise ValueError(f"invalid character class '{match[1]}'")
        return "".join(
            re.findall(f"[{CHARACTER_CLASSES[match[1]]}]", "".join(map(chr, range(128))))
        )

    if repeat := re.search(r"\[(\\?.\*\d*|=.=)\]", text):
        raise NotSimulated(f"the notation {repeat[0]}")
    # An escaped hyphen does not form a range, and other unknown escapes lose their backslash.
    parts = (re.sub(r"(\\[\\0-7abfnrtv])|\\(.)", r"\1\2", part) for part in text.split("\\-"))
    return "-".join(re.sub(r"(?s)\[:(\w+):\]|(.)-(.)", expand, unescape(part)) for part in parts)


def tee(script: Script, args: list[str]) -> Status:
    """Run `tee [-a] FILE…`."""
    options, text = TEE.parse(args), script.take_some()
    appends = "a" in options or bool(script.reading)
    words = [*options.operands, "/dev/stdout"]
    status = for_each_operand(
        script, "tee", words, lambda word: write_file(script, word, text, append=appends)
    )
    return control.READ if script.expects_input else status


def rev(script: Script, args: list[str]) -> Status:
    """Run `rev [FILE…]`, which reverses each line."""
    words = Syntax().parse(args).operands
    texts, status = read_files(script, "rev", words)
    for _, text in texts:
        script.write("\n".join(line[::-1] for line in text.split("\n")))
    return control.READ if is_waiting(script, words) else status


def tac(script: Script, args: list[str]) -> Status:
    """Run `tac [FILE…]`, which reverses the order of lines."""
    words = Syntax().parse(args).operands
    if is_waiting(script, words):
        return control.READ
    texts, status = read_files(script, "tac", words)
    for _, text in texts:
        script.write("".join(reversed(split_after_newlines(text))))
    return status


def nl(script: Script, args: list[str]) -> Status:
    """Run `nl [FILE…]`, which numbers lines."""
    options = NL.parse(args)
    alignments = {"ln": "<", "rn": ">", "rz": "0"}
    alignment = alignments[options.get_choice("n", alignments, "rn")]
    numbers_all, mark = options.get_choice("b", ("a", "t")) == "a", options.get("s", "\t")
    number, width = options.get_number("v", 1), options.get_number("w", 6)
    if not 0 < width < 1000:
        raise ValueError(f"invalid line number field width: '{width}'")
    if is_waiting(script, options.operands):
        return control.READ
    lines, status = read_lines(script, "nl", options.operands)
    for line in lines:
        if line or numbers_all:
            script.write(f"{number:{alignment}{width}}{mark}{line}\n")
            number += options.get_number("i", 1)
        else:
            script.write(" " * (width + len(mark)) + "\n")
    return status


def paste(script: Script, args: list[str]) -> Any:
    """Run `paste [-s] [-d C] [FILE…]`."""
    options = PASTE.parse(args)
    if is_waiting(script, options.operands):
        return control.READ
    texts, status = read_files(script, "paste", options.operands)
    columns = [split_lines(text) for _, text in texts]
    # Each `-` takes the next line of stdin in turn.
    readers = [place for place, (name, _) in enumerate(texts) if name == "-"]
    stdin = columns[readers[0]] if readers else []
    for turn, place in enumerate(readers):
        columns[place] = stdin[turn :: len(readers)]
    rows = columns if "s" in options else zip_longest(*columns, fillvalue="")
    marks = [mark.strip("\0") for mark in unescape(options.get("d", "\t")) or "\0"]
    for row in rows:
        script.write("".join([*map(str.__add__, row[:-1], cycle(marks)), *row[-1:], "\n"]))
    return status


def column(script: Script, args: list[str]) -> Any:
    """Run `column -t [-s C] [FILE…]`, which aligns a table."""
    options = COLUMN.parse(args)
    if "t" not in options:
        raise NotSimulated("filling columns", "Use -t to align a table.")
    if is_waiting(script, options.operands):
        return control.READ
    lines, status = read_lines(script, "column", options.operands)
    marks = re.escape(options.get("s"))
    rows = [
        re.split(f"[{marks}]", line) if marks else line.split() for line in lines if line.strip()
    ]
    widths = [max(map(len, cells)) for cells in zip_longest(*rows, fillvalue="")]
    for row in rows:
        cells = map(str.ljust, row + [""] * len(widths), [*widths[:-1], 0])
        script.write(options.get("o", "  ").join(cells) + "\n")
    return status


COMMANDS: dict[str, Any] = {
    "cat": cat,
    "tail": tail,
    "head": head,
    "wc": wc,
    "rev": rev,
    "tac": tac,
    "nl": nl,
    "cut": cut,
    "tr": tr,
    "tee": tee,
    "paste": paste,
    "column": column,
}
