"""Builds the requests of `get`, `put`, `del` and `txn` from their arguments."""

from __future__ import annotations

import re
import shlex
from collections.abc import Callable

from kubelab.api.command_line import Options, Syntax
from kubelab.sim.tree import Obj
from kubelab.tools.etcdctl.host import BAD_FEATURE, INVALID_INPUT, CommandFailed, Message

GET_OPTIONS = (
    "prefix from-key keys-only count-only print-value-only limit= rev= order= sort-by= "
    "consistency= min-create-rev= max-create-rev= min-mod-rev= max-mod-rev="
)
PUT_OPTIONS = "lease= prev-kv ignore-value ignore-lease"
DELETE_OPTIONS = "prefix from-key prev-kv range"
NO_END = b"\0"
SORT_TARGETS = {"MODIFY": "MOD", **{name: name for name in ("KEY", "CREATE", "VALUE", "VERSION")}}
# The target of each function in a comparison, and the field that holds its operand.
COMPARE_TARGETS = {
    **dict.fromkeys(("ver", "version"), ("VERSION", "version")),
    **dict.fromkeys(("c", "create"), ("CREATE", "create_revision")),
    **dict.fromkeys(("m", "mod"), ("MOD", "mod_revision")),
    **dict.fromkeys(("val", "value"), ("VALUE", "value")),
    "lease": ("LEASE", "lease"),
}
COMPARE_RESULTS = {"=": "EQUAL", "!=": "NOT_EQUAL", "<": "LESS", ">": "GREATER"}
QUOTED = r'("[^"\\]*(?:\\.[^"\\]*)*")'
COMPARISON = re.compile(rf"(\w+)\({QUOTED}\) +(!=|[=<>]) +{QUOTED}")


def encode(text: str) -> bytes:
    return text.encode(errors="surrogateescape")


def parse_integer(text: str, template: str = "{}", base: int = 10, *, signed: bool = True) -> int:
    """Parse a 64-bit integer, or fail with Go's error inside `template`."""
    problem = "invalid syntax"
    if re.fullmatch("[-+]?" * signed + ("[0-9]+" if base == 10 else "[0-9a-fA-F]+"), text):
        if len(text) < 64 and abs(int(text, base)) < 2 ** (64 - signed):
            return int(text, base)
        problem = "value out of range"
    error = f'strconv.Parse{"Int" if signed else "Uint"}: parsing "{text}": {problem}'
    raise CommandFailed(template.format(error))


def is_serializable(options: Options) -> bool:
    level = options.get("consistency", "l")
    if level not in ("l", "s"):
        raise CommandFailed(f'unknown consistency flag "{level}"', BAD_FEATURE)
    return level == "s"


def _reject_both(options: Options, first: str, second: str) -> None:
    if first in options and second in options:
        raise CommandFailed(
            f"`--{first}` and `--{second}` cannot be set at the same time, choose one"
        )


def build_key_range(command: str, options: Options) -> dict[str, bytes]:
    """Return the `key` and `range_end` that the operands, `--prefix` and `--from-key` select."""
    if not options.operands:
        raise CommandFailed(
            f"{command} command needs one argument as key and an optional argument as range_end"
        )
    _reject_both(options, "prefix", "from-key")
    key, *rest = map(encode, options.operands)
    if not options.has("prefix", "from-key"):
        return {"key": key, "range_end": rest[0] if rest else b""}
    if rest:
        raise CommandFailed(
            "too many arguments, only accept one argument when `--prefix` or `--from-key` is set"
        )
    stem = key.rstrip(b"\xff") if "prefix" in options else b""
    return {
        "key": key or NO_END,
        "range_end": stem[:-1] + bytes([stem[-1] + 1]) if stem else NO_END,
    }


def build_get(options: Options) -> Message:
    keys = build_key_range("get", options)
    _reject_both(options, "keys-only", "count-only")
    order, target = options.get("order"), options.get("sort-by") or "KEY"
    if order.upper() not in ("", "ASCEND", "DESCEND"):
        raise CommandFailed(f"bad sort order {order}", BAD_FEATURE)
    if target.upper() not in SORT_TARGETS:
        raise CommandFailed(f"bad sort target {target}", BAD_FEATURE)
    bounds = {
        f"{end}_{field}_revision": options.get_number(f"{end}-{field}-rev", 0)
        for end in ("min", "max")
        for field in ("create", "mod")
    }
    fields = {
        "limit": options.get_number("limit", 0),
        "revision": max(options.get_number("rev", 0), 0),
        "sort_order": order.upper() or "NONE",
        "sort_target": SORT_TARGETS[target.upper()],
        "serializable": is_serializable(options),
        "keys_only": "keys-only" in options,
        "count_only": "count-only" in options,
    }
    return Obj({**keys, **bounds, **fields})


def build_put(options: Options, read_value: Callable[[], str] = str) -> Message:
    words, keeps_value = options.operands, "ignore-value" in options
    if keeps_value and len(words) > 1:
        raise CommandFailed("put command needs only 1 argument when 'ignore-value' is set")
    if len(words) == 1 and (keeps_value or (value := read_value())):
        words = [*words, "" if keeps_value else value]
    if len(words) < 2:
        raise CommandFailed("put command needs 1 argument and input from stdin or 2 arguments")
    lease = parse_integer(options.get("lease", "0"), "bad lease ID ({}), expecting ID in Hex", 16)
    return Obj(
        key=encode(words[0]),
        value=encode(words[1]),
        lease=lease,
        prev_kv="prev-kv" in options,
        ignore_value=keeps_value,
        ignore_lease="ignore-lease" in options,
    )


def build_delete(options: Options) -> Message:
    return Obj({**build_key_range("del", options), "prev_kv": "prev-kv" in options})


OPERATIONS: dict[str, tuple[str, str, Callable[[Options], Message]]] = {
    "get": ("request_range", GET_OPTIONS, build_get),
    "put": ("request_put", PUT_OPTIONS, build_put),
    "del": ("request_delete_range", DELETE_OPTIONS, build_delete),
}


def parse_operation(line: str) -> Message:
    """Parse a request in a transaction, such as `put color blue`."""
    command, *words = shlex.split(line)
    if not words:
        raise CommandFailed(f"invalid txn compare request: {line}", INVALID_INPUT)
    if command not in OPERATIONS:
        raise CommandFailed(f"invalid txn request: {line}", INVALID_INPUT)
    field, declared, build = OPERATIONS[command]
    return Obj({field: build(Syntax(declared, style="pflag").parse(words))})


def parse_comparison(line: str) -> Message:
    """Parse a condition in a transaction, such as `mod("color") > "0"`."""
    match = COMPARISON.match(line)
    if match is None or match[1] not in COMPARE_TARGETS:
        reason = f" (unknown target {match[1]})" if match else ""
        raise CommandFailed(f"malformed comparison: {line}{reason}", INVALID_INPUT)
    target, field = COMPARE_TARGETS[match[1]]
    key, text = (encode(match[at][1:-1]).decode("unicode_escape") for at in (2, 4))
    try:
        value = text.encode("latin-1") if target == "VALUE" else parse_integer(text)
    except CommandFailed:
        raise CommandFailed(f"invalid txn compare request: {line}", INVALID_INPUT) from None
    result = COMPARE_RESULTS[match[3]]
    return Obj({"key": key.encode("latin-1"), "target": target, "result": result, field: value})
