"""Parse YAML or JSON manifests into objects, as kubectl does.

A manifest is a sequence of documents separated by `---` lines. Empty documents are skipped, and a
List is expanded into its items. Input that starts with `{` is parsed as JSON, with YAML as the
fallback. Invalid input raises ManifestError with kubectl's message, in which line numbers are
relative to the document.

Files are decoded as UTF-8, or as UTF-16 if they start with its byte order mark. Invalid bytes
become `�`.

Upstream: YAMLOrJSONDecoder in k8s.io/apimachinery/pkg/util/yaml, and FileVisitor and StreamVisitor
in k8s.io/cli-runtime/pkg/resource.
"""

from __future__ import annotations

import json
import math
import os
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from typing import Any

from kubelab.api.formats import bodies, yamlreader
from kubelab.sim.tree import Obj, freeze

# The files of a folder that count as manifests.
SUFFIXES = (".yaml", ".yml", ".json")
# The largest manifests in common use, which contain operators' CRDs, are about 5 MB.
MAX_MANIFEST_BYTES = 10_000_000
YAML_ERROR_PREFIX = "error converting YAML to JSON: "


class ManifestError(ValueError):
    """Raised when a manifest cannot be parsed."""


def decode_text(data: bytes, errors: str = "replace") -> str:
    """Decode text in any form of Unicode, without its byte order mark."""
    return data.decode(json.detect_encoding(data), errors)


def _has_byte_order_mark(data: bytes) -> bool:
    return json.detect_encoding(data) in ("utf-8-sig", "utf-16")


def decode_manifest(data: bytes) -> str:
    """Decode a file as kubectl does, which knows neither UTF-32 nor UTF-16 without its mark."""
    return decode_text(data) if _has_byte_order_mark(data) else data.decode("utf-8", "replace")


def decode_file(data: bytes) -> str:
    """Decode a file that may be binary. Encoding it with `surrogateescape` restores its bytes.

    The exception is text with a byte order mark, which becomes plain UTF-8.
    """
    if _has_byte_order_mark(data):
        # A binary file can begin with the same bytes as a byte order mark.
        with suppress(UnicodeDecodeError):
            if "\0" not in (text := decode_text(data, "strict")):
                return text
    return data.decode("utf-8", "surrogateescape")


def read_file(path: str | os.PathLike[str]) -> str:
    """Read a file as text. Raises OSError, or ManifestError if the file is too large."""
    with open(path, "rb") as file:
        data = file.read(MAX_MANIFEST_BYTES + 1)
    _check_size(len(data))
    return decode_manifest(data)


def list_folder(path: str | os.PathLike[str]) -> list[str]:
    """Return the manifests directly in a folder, in kubectl's order. Raises FileNotFoundError."""
    paths = [os.path.join(path, name) for name in sorted(os.listdir(path))]
    if files := [one for one in paths if one.endswith(SUFFIXES) and os.path.isfile(one)]:
        return files
    raise FileNotFoundError(f'the folder "{path}" has no file that ends in {", ".join(SUFFIXES)}')


def read_text_or_path(manifest: Any) -> str:
    """Return the text of a manifest that is given either as a string or as a path.

    Raises TypeError, ManifestError or OSError (FileNotFoundError if the path does not exist).
    """
    if isinstance(manifest, os.PathLike):
        manifest = os.fspath(manifest)
    elif not isinstance(manifest, str):
        raise TypeError(
            "manifest must be a path, a YAML string, a dict or a list of these, got "
            f"{type(manifest).__name__}"
        )
    if "\n" in manifest or ":" in manifest.replace(":\\", "").replace("://", ""):
        return str(manifest)
    if not os.path.exists(manifest):
        raise FileNotFoundError(f'the path "{manifest}" does not exist')
    return read_file(manifest)


def load_configuration(text: str) -> dict[str, Any]:
    """Parse a configuration file with a single object, such as a kubeconfig. Raises
    ManifestError.
    """
    try:
        value = yamlreader.parse_first_document(text)[0]
    except yamlreader.YamlError as error:
        raise ManifestError(str(error)) from None
    if not isinstance(value, dict | None):
        raise ManifestError("the configuration must be a YAML or JSON object")
    return value or {}


@lru_cache(maxsize=32)
def load_first_document(text: str) -> tuple[Obj, ...]:
    """Return the objects in the first document of a static pod's file. Raises ManifestError."""
    return tuple(expand_list(next(iter_documents(text), {})))


def _check_size(size: int) -> None:
    if size > MAX_MANIFEST_BYTES:
        raise ManifestError(
            f"the manifest exceeds the size limit of {MAX_MANIFEST_BYTES // 10**6} MB"
        )


def load_documents(text: str) -> list[Any]:
    """Return all non-empty documents as plain JSON values. Raises ManifestError."""
    return list(iter_documents(text))


def iter_generated_documents(text: str) -> Iterator[Any]:
    """Yield the documents of machine-generated YAML, with no size limit. Raises ManifestError."""
    for part in _split_documents(text):
        try:
            value = yamlreader.parse_first_document(part, quick=True)[0]
        except yamlreader.YamlError as error:
            raise ManifestError(f"{YAML_ERROR_PREFIX}{error}") from None
        if value is not None:
            yield value


def iter_documents(text: str) -> Iterator[Any]:
    """Yield documents lazily, so that those before an invalid one are usable. Raises
    ManifestError.
    """
    _check_size(len(text))
    text = text.removeprefix("\ufeff")
    why = ""
    if text.lstrip()[:1] == "{":
        try:
            text = bodies.sanitize(text)
        except bodies.BodyError as error:
            raise ManifestError(str(error)) from None
        at, count, decoder = bodies.skip_whitespace(text, 0), 0, _make_decoder()
        while at < len(text) and not why:
            try:
                value, end = bodies.decode_value(text, at, decoder)
            except bodies.BodyError as error:
                why = str(error).replace(bodies.UNEXPECTED_END, "unexpected EOF")
                if count > 1:
                    # After two JSON values, the decoder no longer falls back to YAML.
                    raise ManifestError(why) from None
                why = f"json: offset {error.offset}: {why}" if error.offset else why
            else:
                yield value
                at, count = bodies.skip_whitespace(text, end), count + 1
        text = text[at:]
    for part in _split_documents(text):
        try:
            value = yamlreader.parse_first_document(part)[0]
        except yamlreader.YamlError as error:
            raise ManifestError(why or f"{YAML_ERROR_PREFIX}{error}") from None
        why = ""
        if value is not None:
            yield value


def _split_documents(text: str) -> Iterator[str]:
    """Split text at document separators. A leading separator is part of the first document."""
    lines: list[str] = []
    for line in text.split("\n"):
        line = line.removesuffix("\r") + "\n"
        if line.startswith("---"):
            trailing = line[3:].strip()
            if trailing and trailing[0] != "#":
                raise ManifestError(f"invalid Yaml document separator: {trailing}")
            if lines:
                yield "".join(lines)
                lines = []
                continue
        lines.append(line)
    if text.endswith("\n"):
        lines.pop()
    if lines:
        yield "".join(lines)


def _make_decoder() -> json.JSONDecoder:
    return bodies.make_decoder(parse_float=_parse_number, parse_int=_parse_number)


def _parse_number(text: str) -> int | float:
    """Parse a number as Go does, keeping whole numbers that fit in 64 bits as integers."""
    value = float(text)
    if not math.isfinite(value):
        raise ManifestError(f"json: cannot unmarshal number {text} into Go value of type float64")
    if not value.is_integer() or abs(value) >= 1 << 63:
        return value
    return int(text) if text.lstrip("-").isdigit() else int(value)


def load(text: str) -> list[Obj]:
    """Parse a manifest into objects, each with an apiVersion and kind. Raises ManifestError."""
    return [obj for document in iter_documents(text) for obj in expand_list(document)]


def validate_document(document: Any) -> str:
    """Return kubectl's error for a document that is not an API object, or an empty string."""
    if not isinstance(document, dict):
        return "invalid object to validate"
    missing = [
        f"{field} not set" for field in ("apiVersion", "kind") if document.get(field) is None
    ]
    if missing:
        return missing[0] if len(missing) == 1 else f"[{', '.join(missing)}]"
    for field in ("apiVersion", "kind"):
        if not isinstance(document[field], str):
            return f"{field} isn't string type"
    return ""


def expand_list(document: Any) -> list[Obj]:
    """Return a document as a list of objects, expanding it if it is a List. Raises
    ManifestError.
    """
    if not isinstance(document, dict):
        shown = type(document).__name__ if isinstance(document, list) else repr(document)
        raise ManifestError(f"a manifest must be a map with apiVersion and kind, got {shown}")
    for field in ("apiVersion", "kind"):
        value = document.get(field)
        if not value:
            raise ManifestError(f"{field} not set in {_summarize(document)}")
        if not isinstance(value, str):
            raise ManifestError(f"{field} must be a string, got {value!r}")
    metadata = document.get("metadata")
    _require_map("metadata", metadata)
    _require_map("metadata.annotations", (metadata or {}).get("annotations"))
    try:
        if str(document["kind"]).endswith("List") and isinstance(document.get("items"), list):
            return [obj for item in document["items"] for obj in expand_list(item)]
        frozen: Obj = freeze(document)
        bodies.check_depth(frozen)
    except TypeError as error:
        raise ManifestError(f"{YAML_ERROR_PREFIX}{error}") from None
    except RecursionError:
        raise ManifestError(bodies.TOO_DEEP) from None
    except bodies.BodyError as error:
        raise ManifestError(str(error)) from None
    return [frozen]


def _require_map(field: str, value: object) -> None:
    if value is not None and not isinstance(value, dict):
        is_pair = isinstance(value, str) and ":" in value
        hint = "; in YAML, a space must follow the colon" if is_pair else ""
        raise ManifestError(f"{field} must be a map, got {value!r:.200}{hint}")


def _summarize(document: dict[str, Any]) -> str:
    """Format a document on one line, truncated if it is long."""
    try:
        text = json.dumps(document, separators=(",", ":"), ensure_ascii=False)
    except (TypeError, ValueError):
        text = str(document)
    return text if len(text) <= 200 else f"{text[:200]}…"
