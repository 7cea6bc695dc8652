"""Read and validate the fields of a mapping in a pack file."""

from __future__ import annotations

from typing import Any

from kubelab.learn.packs.items import NOTHING, Script
from kubelab.learn.packs.loading import scripts
from kubelab.learn.packs.loading.source import LocatedList, LocatedMapping, PackError, Scalar

# The longest list of checks, cheats, hints, files or manifests in an item.
MAX_ENTRIES = 100
_LIMITED_LISTS = ("checks", "cheats", "hints", "files", "apply", "report")


class Fields:
    """Typed access to a mapping's fields, with errors that give the file and line."""

    def __init__(self, file: str, table: Any, known: tuple[str, ...], what: str) -> None:
        self.file, self.what = file, what
        if not isinstance(table, LocatedMapping):
            line = getattr(table, "line", 0)
            raise PackError(
                file, line, f"{what} must be a mapping with fields such as `{known[0]}: …`"
            )
        self.table = table
        allowed = frozenset(known)
        for key, value in table.items():
            if (
                key in _LIMITED_LISTS
                and isinstance(value, LocatedList)
                and len(value) > MAX_ENTRIES
            ):
                raise PackError(file, key.line, f"`{key}` is limited to {MAX_ENTRIES} entries")
            if key not in allowed:
                near = scripts.suggest(key, list(known))
                raise PackError(file, key.line, f"`{key}` is not a field of {what}{near}")

    def build_error(self, key: str, text: str) -> PackError:
        """Return an error located at a field."""
        value = self.table.get(key)
        return PackError(self.file, getattr(value, "line", self.table.line), text)

    def get_string(self, key: str, default: str | None = None) -> Scalar:
        """Return a string field, which is required unless it has a default."""
        value = self.table.get(key)
        if isinstance(value, Scalar) and (value.strip() or default is not None):
            return value
        if value is None and default is not None:
            return Scalar.from_text(default, self.table.line)
        message = "is missing" if value is None or value == "" else "must be a string"
        raise self.build_error(key, f"`{key}` of {self.what} {message}")

    def get_int(self, key: str, default: int, least: int = 1, most: int = 10**9) -> int:
        """Return an integer field, checking its range."""
        value = self.table.get(key)
        if value is None:
            return default
        if (
            isinstance(value, Scalar)
            and value.isdecimal()
            and len(value) < 20
            and least <= int(value) <= most
        ):
            return int(value)
        raise self.build_error(key, f"`{key}` must be an integer from {least} to {most}")

    def get_seconds(self, key: str, default: int) -> int:
        """Return a duration field in seconds."""
        try:
            return scripts.parse_duration(self.get_string(key, str(default)))
        except ValueError as error:
            raise self.build_error(key, str(error)) from None

    def get_strings(self, key: str) -> list[Scalar]:
        """Return a list of strings. A single string counts as a list of one."""
        value = self.table.get(key)
        rows = [] if value is None else value if isinstance(value, LocatedList) else [value]
        if not all(isinstance(one, Scalar) for one in rows):
            message = (
                f"`{key}` must be a list of strings; quote any that contain `: `, or use a `|` "
                "block"
            )
            raise self.build_error(key, message)
        return list(rows)

    def get_list(self, key: str) -> list[Any]:
        """Return a non-empty list."""
        value = self.table.get(key)
        if not isinstance(value, LocatedList) or not value:
            raise self.build_error(
                key, f"`{key}` of {self.what} must be a list with at least one entry"
            )
        return list(value)

    def get_script(self, key: str) -> Script:
        """Parse a script field, or return an empty script if it is absent."""
        return scripts.parse(self.get_string(key, ""), self.file) if key in self.table else NOTHING
