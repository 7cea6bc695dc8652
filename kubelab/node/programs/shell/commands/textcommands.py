"""Shell commands that produce text, such as echo, printf and seq.

Each takes the script and its arguments, prints with `write` and `error`, and returns an exit code.
Error messages match those of BusyBox.
"""

from __future__ import annotations

import base64
import re
from collections import deque
from collections.abc import Callable
from decimal import Decimal
from typing import TYPE_CHECKING, Any

from kubelab.api.command_line import NotSimulated, Syntax
from kubelab.node.programs.shell.language import endless
from kubelab.node.programs.shell.language.control import READ
from kubelab.node.programs.shell.language.lexer import expand_escapes
from kubelab.node.programs.shell.language.operands import ENDLESS_DEVICES, from_bytes, to_bytes
from kubelab.node.programs.shell.language.operands import NO_SUCH_FILE as NO_SUCH_FILE
from kubelab.node.programs.shell.language.operands import resolve_path as resolve_path
from kubelab.node.programs.shell.language.streams import MAX_TEXT_LENGTH, OutOfMemory

if TYPE_CHECKING:
    from kubelab.node.programs.shell.language.script import Script

MAX_SEQUENCE_LENGTH = 100_000
PRINTF = Syntax("v=", stops_after=1)
SEQ = Syntax("s|separator= w|equal-width f|format=", operand=r"-[\d.]+")
BASE64 = Syntax("d|D|decode i|ignore-garbage w|wrap=", max_operands=1)
BASENAME = Syntax("a|multiple s|suffix=", stops_after=1)


def echo(script: Script, args: list[str]) -> int:
    """Run `echo [-neE] WORDS`. As in every shell, any other option is printed as a word."""
    process, letters = script.process, ""
    while args and re.fullmatch(r"-[neE]+", args[0]):
        letters, args = letters + args[0], args[1:]
    text = " ".join(args) + "\n" * ("n" not in letters)
    # dash always expands escapes.
    is_dash = script.shell in ("sh", "dash") and process.record.sh == "dash"
    if letters.rfind("e") > letters.rfind("E") or is_dash:
        stop = next((at.start() for at in re.finditer(r"\\.", text) if at[0] == "\\c"), None)
        text = text[:stop]
        if script.shell == "bash":
            # In bash, an octal escape must start with a zero.
            text = re.sub(r"\\(.)", lambda at: "\\" * (at[1] in "1234567") + at[0], text)
        text = unescape(text)
    script.write(text)
    return 0


def unescape(text: str) -> str:
    """Expand the backslash escapes in a text."""
    return from_bytes(to_bytes(expand_escapes(text, quotes=False)))


_FORMAT = re.compile(r"%([-0+ #']*)(\*|\d*)(\.\*|\.\d*)?l*(.?)", re.DOTALL)


def printf(script: Script, args: list[str]) -> int:
    """Run `printf [-v NAME] FORMAT WORDS`, repeating the format until all words are used."""
    # BusyBox's printf has no options, so its format can start with a dash.
    has_options = script.process.system.gnu or args[:1] in (["-v"], ["--"])
    options = PRINTF.parse(args if has_options else ["--", *args])
    if not options.operands:
        script.error("printf: usage: printf [-v var] format [arguments]")
        return 2
    form, values, text, invalid = options.operands[0], deque(options.operands[1:]), "", []

    def take_value(kind: str) -> str | float:
        word = values.popleft() if values else ""
        if kind in "sbqc":
            return word
        if len(word) > 1 and word[0] in "'\"":
            return ord(word[1])
        is_float = kind in "eEfFgG"
        digits = (
            r"(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?" if is_float else r"0[xX][\da-fA-F]+|0[0-7]*|\d+"
        )
        number = match[0] if (match := re.match(rf"\s*[-+]?({digits})", word)) else ""
        if number != word:
            invalid.append(word)
        if is_float or not number:
            return float(number or 0)
        return int(number, 8 if re.fullmatch(r"\D*0\d+", number) else 0)

    while True:
        count = len(values)
        text += format_values(expand_escapes(form), take_value)
        if len(text) > MAX_TEXT_LENGTH:
            raise OutOfMemory
        if len(values) in (0, count):
            break
    for word in invalid:
        script.error(f"sh: printf: {word}: invalid number")
    if "v" in options:
        script.assign(options.get("v"), text)
    else:
        script.write(from_bytes(to_bytes(text)))
    return int(bool(invalid))


def format_values(form: str, take_value: Callable[[str], str | float]) -> str:
    """Fill in a printf format. `take_value` returns the next value for a conversion letter."""

    def replace(match: re.Match[str]) -> str:
        flags, width, precision, kind = match.groups("")
        if kind == "%":
            return "%"
        if not kind or kind not in "sdiuxXoeEfFgGcbq":
            raise NotSimulated(f"the format {match[0]!r}", verdict="invalid or not simulated")
        width = str(int(take_value("d"))) if width == "*" else width
        precision = f".{int(take_value('d'))}" if precision == ".*" else precision
        if any(len(size) > 7 for size in (width, precision)):
            raise OutOfMemory
        value, specifier = take_value(kind), f"%{flags.replace(chr(39), '')}{width}{precision}"
        if not isinstance(value, str):
            number = int(value) % 2**64 if kind in "uxXo" else value
            return (f"{specifier}{kind}" % number).replace("0o", "0")
        if kind == "q" and re.search(r"[\n\t\r]", value):
            value = "$'" + repr(value + '"')[1:-2] + "'"
        elif kind == "q":
            value = re.sub(r"^[#~]|[^\w./:=@%+#~-]", r"\\\g<0>", value) or "''"
        elif kind != "s":
            value = unescape(value) if kind == "b" else value[:1]
        return from_bytes(f"{specifier}s".encode() % to_bytes(value))

    return _FORMAT.sub(replace, form)


def pwd(script: Script, args: list[str]) -> int:
    """Run `pwd`."""
    options, path = Syntax("L P").parse(args), resolve_path(script, ".")
    script.write(f"{script.files.resolve_links(path) if 'P' in options else path}\n")
    return 0


def seq(script: Script, args: list[str]) -> int:
    """Run `seq [FIRST [STEP]] LAST`."""
    options = SEQ.parse(args)
    words = options.operands
    if not 1 <= len(words) <= 3 or not all(
        re.fullmatch(r"-?(\d{0,9}\.\d{1,9}|\d{1,18})", word) for word in words
    ):
        raise ValueError("invalid number")
    (first, step, *_), last = map(Decimal, (*words[:-1], "1", "1")), Decimal(words[-1])
    if not step:
        raise ValueError("the step must not be zero")
    count = int((last - first) / step + 1)
    if count > MAX_SEQUENCE_LENGTH:
        script.error(f"kubelab: seq stops after {MAX_SEQUENCE_LENGTH:,} numbers")
    width = max(map(len, (words[0], words[-1], str(last + 0 * step)))) if "w" in options else 1

    def show(number: Decimal) -> str:
        if "f" in options:
            return format_values(options.get("f"), lambda _: float(number))
        return f"{number:0{width}f}"

    if "f" in options and not re.fullmatch(
        r"[^%]*%[-+ 0]*\d{0,2}(\.\d?)?[efg][^%]*", options.get("f").replace("%%", "")
    ):
        raise ValueError(f"format '{options.get('f')}' needs one %e, %f or %g directive")
    texts = [show(first + at * step) for at in range(min(count, MAX_SEQUENCE_LENGTH))]
    script.write(options.get("s", "\n").join(texts) + "\n" * bool(texts))
    return 0


def which(script: Script, args: list[str]) -> int:
    """Run `which NAME…`."""
    from kubelab.node.programs.shell import dispatch

    paths = [
        dispatch.locate_command(script, name) for name in Syntax(harmless="a").parse(args).operands
    ]
    script.write("".join(f"{path}\n" for path in paths if path))
    return int(not all(paths))


def stty(script: Script, args: list[str]) -> int:
    """Run `stty size`, which prints the terminal's rows and columns."""
    words = Syntax().parse(args).operands
    if words in (["sane"], ["echo"]):
        return 0
    if words not in ([], ["size"]):
        raise NotSimulated(f"the setting {words[0]}")
    columns, lines = script.variable("COLUMNS") or "0", script.variable("LINES") or "0"
    script.write(f"{lines} {columns}\n" if "size" in args else "speed 38400 baud; line = 0;\n")
    return 0


def base64_(script: Script, args: list[str]) -> Any:
    """Run `base64 [-d] [-w COLUMNS] [FILE]`."""
    options = BASE64.parse(args)
    name = (options.operands or ["-"])[0]
    if name in ENDLESS_DEVICES:
        return script.pipe_device(name, ["base64", *(word for word in args if word != name)])
    content = script.take_all() if name == "-" else script.files.read(resolve_path(script, name))
    is_partial = name == "-" and "d" not in options and endless.is_fed_forever(script)
    if is_partial and script.peek_input().isascii():
        # Three bytes make four characters, so this many fill whole lines.
        size, unit = len(script.peek_input()), 3 * max(options.get_number("w", 76), 1)
        content = script.take_some(size - size % unit)
    if content is None:
        if name == "-":
            return READ
        raise FileNotFoundError(name)
    data = content.encode("utf-8", "surrogateescape")
    if "d" not in options:
        text, width = base64.b64encode(data).decode(), options.get_number("w", 76)
        lines = (f"{text[at : at + width]}\n" for at in range(0, len(text), max(width, 1)))
        script.write("".join(lines) if width > 0 else text)
        return READ if is_partial else 0
    if "i" in options:
        data = re.sub(rb"[^A-Za-z0-9+/=]", b"", data)
    # Decode as much as is valid. Several padded texts can follow each other.
    valid, rest = re.split(rb"(?=[^A-Za-z0-9+/=]|\Z)", data.replace(b"\n", b""), maxsplit=1)
    for part in re.findall(rb"[^=]+", valid):
        whole = part[:-1] if len(part) % 4 == 1 else part
        script.write(base64.b64decode(whole + b"==").decode("utf-8", "surrogateescape"))
    if rest or len(valid) % 4:
        raise ValueError("invalid input")
    return 0


def basename(script: Script, args: list[str]) -> int:
    """Run `basename PATH [SUFFIX]` or `basename -a PATH…`."""
    options = BASENAME.parse(args)
    words, suffix = options.operands, options.get("s")
    if not words or (words[2:] and not options.values):
        raise ValueError(f"extra operand '{words[2]}'" if words else "missing operand")
    if words[1:] and not options.values:
        suffix = words.pop()
    for word in words:
        name = word.rstrip("/").rpartition("/")[2] or word[:1]
        script.write(f"{name.removesuffix(suffix) or name}\n")
    return 0


def dirname(script: Script, args: list[str]) -> int:
    """Run `dirname PATH…`."""
    words = Syntax().parse(args).operands
    if not words:
        raise ValueError("missing operand")
    for word in words:
        folder = word.rstrip("/").rpartition("/")[0].rstrip("/")
        script.write((folder or ("/" if word.startswith("/") else ".")) + "\n")
    return 0


COMMANDS: dict[str, Any] = {
    "echo": echo,
    "printf": printf,
    "pwd": pwd,
    "seq": seq,
    "which": which,
    "stty": stty,
    "base64": base64_,
    "basename": basename,
    "dirname": dirname,
}
