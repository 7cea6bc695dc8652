"""Share computed results between equivalent pod specs.

Pods created from one template each have their own spec, but the specs usually differ only in the
node name and the name of the service account token volume. Anything that depends on neither can be
computed once, on the representative spec that `get_representative_spec` returns.

Invariants: two specs are equivalent only if all of their other subtrees are the same objects. The
caches depend only on the specs, so they are not part of any simulation's state.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from typing import Any

from kubelab.sim.host.cache import clear_if_full, create_memo
from kubelab.sim.tree import Obj, memoize_by_identity

# Admission names the service account token volume with this prefix and five characters.
TOKEN_VOLUME_PREFIX = "kube-api-access-"
_TOKEN_VOLUME_NAME = re.compile(f"{TOKEN_VOLUME_PREFIX}[a-z0-9]{{5}}")
MAX_CACHED_SPECS = 1024
# The first spec seen for each key. Referencing it keeps the ids in the key from being reused.
_REPRESENTATIVES: dict[tuple[Any, ...], Obj] = create_memo()
# The representative for specs that differ only in the node, such as before and after binding.
_BOUND: dict[tuple[Any, ...], tuple[Obj, Any]] = create_memo()


@memoize_by_identity
def get_representative_spec(spec: Any) -> Any:
    """Return the first equivalent spec seen, or the spec itself if it has no token volume."""
    if type(spec) is not Obj:
        return spec
    parts = _build_identity_key(spec, "nodeName")
    cached = _BOUND.get(parts)
    if cached is None:
        clear_if_full(_BOUND, MAX_CACHED_SPECS)
        cached = _BOUND[parts] = spec, _find_representative(spec)
    return cached[1]


def _find_representative(spec: Obj) -> Obj:
    named = [str(volume.get("name")) for volume in spec.get("volumes") or ()]
    tokens = [name for name in named if name.startswith(TOKEN_VOLUME_PREFIX)]
    if len(tokens) != 1 or not _TOKEN_VOLUME_NAME.fullmatch(tokens[0]):
        return spec
    clear_if_full(_REPRESENTATIVES, MAX_CACHED_SPECS)
    name = tokens[0]
    parts = (
        _build_identity_key(spec, "nodeName", "volumes", "initContainers", "containers"),
        _build_volumes_key(spec["volumes"], name),
        _get_containers_key(spec.get("initContainers"), name),
        _get_containers_key(spec.get("containers"), name),
    )
    return _REPRESENTATIVES.setdefault(parts, spec)


def _build_identity_key(value: Obj, *excluded: str) -> tuple[Any, ...]:
    """Build a cache key from an object's field names and value ids, excluding some fields."""
    rest = dict(value)
    for field in excluded:
        rest.pop(field, None)
    return (*rest, *map(id, rest.values()))


def _build_volumes_key(items: Any, name: str) -> Any:
    """Build a cache key for volumes or mounts that ignores the token volume's name."""
    if items is None:
        return None
    return tuple(
        [
            _build_identity_key(item, "name") if item.get("name") == name else id(item)
            for item in items
        ]
    )


def _get_containers_key(items: Any, name: str) -> Any:
    if items is None:
        return None
    return tuple(
        [
            (
                _build_identity_key(item, "volumeMounts"),
                _build_volumes_key(item.get("volumeMounts"), name),
            )
            for item in items
        ]
    )


def make_empty_check(look: Callable[[Any], Iterable[Any]]) -> Callable[[Any], bool]:
    """Return a predicate that is true if `look` yields nothing, cached for equivalent specs."""
    nothing = memoize_by_identity(lambda spec: not any(True for _ in look(spec)))
    return lambda spec: bool(nothing(get_representative_spec(spec)))
