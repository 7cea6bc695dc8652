"""RESP, the protocol of Redis. Lengths count characters, because payloads are text."""

from __future__ import annotations


class SimpleString(str):
    """A simple string reply, such as OK."""


def encode(value: object) -> str:
    """Encode a command or a reply."""
    if isinstance(value, SimpleString):
        return f"+{value}\r\n"
    if isinstance(value, int):
        return f":{int(value)}\r\n"
    if isinstance(value, list):
        return f"*{len(value)}\r\n" + "".join(map(encode, value))
    return "$-1\r\n" if value is None else f"${len(str(value))}\r\n{value}\r\n"


def with_password(command: str, password: str) -> str:
    """Put an AUTH command before an encoded command, because connections are not kept open."""
    return encode(["AUTH", password]) + command if password else command


def decode(text: str) -> object:
    """Decode a single value or a flat array. Raises ValueError."""
    if not text.startswith("*"):
        return _decode_scalar(text, 0)[0]
    end = text.index("\r\n")
    items, position = [], end + 2
    for _ in range(int(text[1:end])):
        item, position = _decode_scalar(text, position)
        items.append(item)
    return items


def _decode_scalar(text: str, start: int) -> tuple[object, int]:
    """Return the value at a position, and the position after it."""
    end = text.index("\r\n", start)
    kind, head, end = text[start], text[start + 1 : end], end + 2
    if kind == "+":
        return head, end
    if kind == ":":
        return int(head), end
    if kind != "$":
        raise ValueError(f"unknown type {kind!r}")
    length = int(head)
    return (None, end) if length < 0 else (text[end : end + length], end + length + 2)
