"""Name the pod templates of one workload by the field in which they differ."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from kubelab.api.helpers.marks import MARK
from kubelab.api.objects import Obj, get
from kubelab.explain.records.secrets import mask_passwords
from kubelab.sim.records.passages import HIDDEN
from kubelab.views.architecture_view.facts.card_text import format_value

Path = tuple[str, ...]
Fields = dict[Path, object]

IGNORED = ("pod-template-hash", "creationTimestamp", "$patch")
RESTARTED_AT = "kubectl.kubernetes.io/restartedAt"
MAX_VALUE_LENGTH = 24
# Such a value means nothing without the name of its field.
BARE_VALUE = re.compile(r'-?\d+|true|false|yes|no|on|off|""', re.IGNORECASE)
# The fields that say most about a release come first.
TELLING_FIELDS = ("image", "env", "envFrom", "command", "args", "resources", "spec", "metadata")


def list_fields(template: Obj) -> Fields:
    """Return every block and value of a template by its path. A block has the value `...`."""
    fields = _iter_fields(mask_passwords(template), ())
    return {path: value for path, value in fields if value != HIDDEN}


def _iter_fields(value: object, path: Path) -> Iterator[tuple[Path, object]]:
    if isinstance(value, list) and all(isinstance(one, dict) for one in value):
        value = {str(get(one, "name") or at): one for at, one in enumerate(value)}
    if not isinstance(value, dict):
        yield path, value
        return
    if value:
        yield path, ...
    for name, inner in value.items():
        if name not in IGNORED and (name, (inner,)) != ("name", path[-1:]):
            yield from _iter_fields(inner, (*path, name))


def name_templates(templates: Sequence[Fields], *, is_image_only: bool) -> list[list[str]]:
    """Return the wordings for each template, longest first, or none if no field tells it apart."""
    paths = dict.fromkeys(path for fields in templates for path in fields if _is_telling(path))
    best: list[list[str]] = [[] for _ in templates]
    for path in sorted(paths, key=_rank_path):
        values = [fields.get(path) for fields in templates]
        if values.count(values[0]) == len(values) or (is_image_only and path[-1] != "image"):
            continue
        # What an import has hidden may be the same in every template.
        if MARK.search(str(values)):
            continue
        names = [_name_value(path, value, values) for value in values]
        names = [[one for one in own if not BARE_VALUE.fullmatch(one)] for own in names]
        # A wording that two templates share would hide their difference.
        names = [[one for one in own if sum(one in row for row in names) == 1] for own in names]
        if sum(map(bool, names)) > sum(map(bool, best)):
            best = names
    return best


def _is_telling(path: Path) -> bool:
    return len(path) > 1 and path[-1] not in ("annotations", "labels", RESTARTED_AT)


def _rank_path(path: Path) -> tuple[int, int]:
    """Prefer a variable or an amount to its block, but a whole probe to one of its fields."""
    ranks = (at for at, field in enumerate(TELLING_FIELDS) if field in path)
    depth = -len(path) if "env" in path or "resources" in path else len(path)
    return next(ranks, len(TELLING_FIELDS)), depth


def _name_value(path: Path, value: object, values: list[object]) -> list[str]:
    *blocks, name = [one.rpartition("/")[2] for one in path if not one.isdecimal()]
    if "env" in blocks:
        name = path[path.index("env") + 1]
    elif name in ("name", "image") and blocks:
        name = blocks[-1].removesuffix("Ref")
    elif blocks[-1:] in (["limits"], ["requests"]):
        name = f"{name} {blocks[-1].removesuffix('s')}"
    names = [name, "probe" if name.endswith("Probe") else name.rpartition(" ")[2]]
    if value is None:
        return [f"no {one}" for one in names]
    if value is ... or ("valueFrom" in path and None in values):
        return names
    if path[-1] == "image":
        image = str(value).rpartition("/")[2]
        short = [image, image.rpartition(":")[2][:MAX_VALUE_LENGTH]]
        is_ambiguous = any(one != value and str(one).rpartition("/")[2] == image for one in values)
        return [str(value)] if is_ambiguous else short[:1] if None in values else short
    if isinstance(value, list):
        return _name_words(value, values)
    text = format_value(value) or '""'
    if len(text) > MAX_VALUE_LENGTH:
        return []
    return [f"{name} from {text}" if "valueFrom" in path else f"{name}={text}", text]


def _name_words(value: list[object], values: list[object]) -> list[str]:
    """Name a command by the words that the other commands lack."""
    rows = [" ".join(map(str, one)).split() if isinstance(one, list) else [] for one in values]
    words = [one for one in rows[values.index(value)] if any(one not in row for row in rows)]
    text = " ".join(words).rstrip(";")
    return [text] if 0 < len(text) <= MAX_VALUE_LENGTH else []
