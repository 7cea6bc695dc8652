"""Converts records to and from JSON values, following their type annotations.

The annotations alone determine which classes are created, so a file cannot name a class or run
code. A named tuple is an object, bytes are a Latin-1 string, and a file with a mode or owner is an
object instead of a string. Each custom image is stored once, and is referred to by its position.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import cache
from types import NoneType, UnionType
from typing import TypeVar, Union, cast, get_args, get_origin, get_type_hints

from kubelab.api.objects import Obj, freeze
from kubelab.node.runtime.custom_images.description import ImageDescription
from kubelab.node.runtime.custom_images.image import CustomImage
from kubelab.node.runtime.filesystem.modes import FileContents, with_permissions

T = TypeVar("T")
# The fields whose name in a file differs from their name in the code.
STORED_NAMES = {"program_state": "redis_keys"}
FIELD_NAMES = {stored: name for name, stored in STORED_NAMES.items()}
PLAIN_TYPES = frozenset((int, float, bool, NoneType))
LONG_TEXT_LENGTH = 4096


@cache
def _get_stored_names(kind: type) -> list[str]:
    return [STORED_NAMES.get(name, name) for name in getattr(kind, "_fields", ())]


@cache
def get_field_types(record: type) -> dict[str, object]:
    # These two are imported only for type checking by the modules that refer to them.
    names = {"CustomImage": CustomImage, "ImageDescription": ImageDescription}
    return get_type_hints(record, localns=names)


class Encoder:
    """Encodes values, and collects their custom images in `images`.

    `replace_long` gets each long text outside API objects, and returns what to store in its place.
    """

    def __init__(self, replace_long: Callable[[str], str] = lambda text: text) -> None:
        self._replace_long = replace_long
        self.images: list[object] = []
        self._positions: dict[CustomImage, int] = {}

    def encode(self, value: object) -> object:
        if type(value) in PLAIN_TYPES:
            return value
        if type(value) is str:
            return self._encode_text(value)
        if isinstance(value, CustomImage):
            if value not in self._positions:
                self._positions[value] = len(self.images)
                self.images.append(self.encode(value._asdict()))
            return self._positions[value]
        if isinstance(value, FileContents):
            return {
                "text": self._encode_text(value),
                "mode": value.mode,
                "owner": value.owner,
                "padding": value.padding,
            }
        if isinstance(value, bytes):
            return self._encode_text(value.decode("latin-1"))
        if isinstance(value, (tuple, list)):
            items = [item if type(item) in PLAIN_TYPES else self.encode(item) for item in value]
            fields = _get_stored_names(type(value))
            return dict(zip(fields, items, strict=True)) if fields else items
        if type(value) is dict:
            return {key: self.encode(item) for key, item in value.items()}
        return value

    def _encode_text(self, text: str) -> str:
        return text if len(text) < LONG_TEXT_LENGTH else self._replace_long(text)


class Decoder:
    """Decodes values and checks their types. Its methods raise ValueError.

    Unless `allow_code` is set, the images cannot run the Python files that they contain.
    """

    def __init__(self, images: Sequence[object], *, allow_code: bool) -> None:
        self.images: list[CustomImage] = []
        for data in images:
            image = self._decode_record(CustomImage, data, "images")
            has_code = image.runs_python or image.needs_consent
            self.images.append(
                image._replace(
                    runs_python=has_code and allow_code, needs_consent=has_code and not allow_code
                )
            )

    def decode(self, kind: type[T], data: object) -> T:
        return cast(T, self._decode(kind, data, "contents"))

    def _decode(self, kind: object, data: object, path: str) -> object:
        if kind is type(data) or (kind is float and type(data) is int):
            return data
        origin, arguments = get_origin(kind), get_args(kind)
        if origin in (Union, UnionType):
            return self._decode_union(arguments, data, path)
        if origin is tuple and isinstance(data, list):
            kinds = arguments[:1] * len(data) if arguments[-1] is ... else arguments
            if len(kinds) == len(data):
                return tuple(self._decode(*pair, path) for pair in zip(kinds, data, strict=True))
        elif kind is CustomImage:
            if type(data) is int and 0 <= data < len(self.images):
                return self.images[data]
        elif kind is bytes and isinstance(data, str):
            return data.encode("latin-1")
        elif isinstance(data, dict):
            if origin is dict:
                return {key: self._decode(arguments[1], item, path) for key, item in data.items()}
            if kind is Obj:
                return freeze(data)
            if kind in (str, FileContents):
                return self._decode_file(data, path)
            if isinstance(kind, type) and hasattr(kind, "_fields"):
                return self._decode_record(kind, data, path)
        raise ValueError(f"{path} has a value of the wrong type")

    def _decode_union(self, kinds: Sequence[object], data: object, path: str) -> object:
        if type(data) in kinds:
            return data
        *others, last = (kind for kind in kinds if kind is not NoneType)
        for kind in others:
            try:
                return self._decode(kind, data, path)
            except ValueError:
                continue
        return self._decode(last, data, path)

    def _decode_record(self, record: type[T], data: object, path: str) -> T:
        if not isinstance(data, dict):
            raise ValueError(f"{path} has a value of the wrong type")
        kinds = get_field_types(cast(type, record))
        data = {FIELD_NAMES.get(name) or name: item for name, item in data.items()}
        if unknown := [name for name in data if name not in kinds]:
            raise ValueError(f"{path} has the unknown field {unknown[0][:50]!r}")
        defaults = vars(record)["_field_defaults"]
        if missing := [name for name in kinds if name not in data and name not in defaults]:
            raise ValueError(f"{path}.{missing[0]} is missing")
        return record(
            **{name: self._decode(kinds[name], data[name], f"{path}.{name}") for name in data}
        )

    def _decode_file(self, data: Mapping[str, object], path: str) -> FileContents:
        match data:
            case {"text": str(text), "mode": int(mode), "owner": [int(uid), int(gid)]}:
                file = with_permissions(text, mode, (uid, gid))
                if padding := self._decode(int, data.get("padding"), path):
                    file.padding = cast(int, padding)
                return file
        raise ValueError(f"{path} has a value of the wrong type")
