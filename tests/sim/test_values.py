"""Immutable trees, logs shared between forks, and platform-independent random numbers."""

from __future__ import annotations

import copy
import json
import pickle
import re
from typing import Any

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab.sim.host.cache import MAX_ENTRIES
from kubelab.sim.log import AppendOnlyLog
from kubelab.sim.rng import Rng
from kubelab.sim.tree import (
    Arr,
    ImmutableError,
    Obj,
    freeze,
    get,
    memoize_by_identity,
    thaw,
    walk_leaves,
    with_,
    without,
)

json_values = st.recursive(
    st.none() | st.booleans() | st.integers() | st.text(max_size=5),
    lambda inner: (
        st.lists(inner, max_size=4) | st.dictionaries(st.text(max_size=4), inner, max_size=4)
    ),
    max_leaves=20,
)


@given(json_values)
def test_freeze_and_thaw_preserve_the_value(value: object) -> None:
    frozen = freeze(value)
    assert frozen == value
    assert json.loads(json.dumps(frozen)) == value
    assert thaw(frozen) == value
    assert freeze(frozen) is frozen
    assert pickle.loads(pickle.dumps(frozen)) == frozen


def test_frozen_tree_rejects_every_mutation() -> None:
    obj, arr = freeze({"a": {"b": 1}}), freeze([1, 2])
    for write in (
        lambda: obj.update(a=1),
        lambda: obj.pop("a"),
        lambda: obj.clear(),
        lambda: obj.popitem(),
        lambda: obj.setdefault("x", 1),
        lambda: arr.append(1),
        lambda: arr.sort(),
        lambda: arr.extend([1]),
        lambda: arr.insert(0, 1),
        lambda: arr.reverse(),
        lambda: arr.pop(),
        lambda: arr.remove(1),
        lambda: arr.clear(),
        lambda: obj.__setitem__("a", 1),
        lambda: obj.__delitem__("a"),
        lambda: arr.__setitem__(0, 1),
        lambda: arr.__delitem__(0),
        lambda: obj.__ior__({}),
        lambda: arr.__iadd__([1]),
        lambda: arr.__imul__(2),
    ):
        with pytest.raises(ImmutableError):
            write()
    assert copy.deepcopy(obj) is obj
    assert obj == {"a": {"b": 1}} and arr == [1, 2]


def test_with_copies_the_path_and_shares_the_rest() -> None:
    old = freeze({"a": {"b": [1, {"c": 2}]}, "x": {"y": 1}})
    new = with_(old, ("a", "b", 1, "c"), 3)
    assert new == {"a": {"b": [1, {"c": 3}]}, "x": {"y": 1}}
    assert old["a"]["b"][1]["c"] == 2
    assert new["x"] is old["x"]
    assert with_(None, ("a", "b"), 1) == {"a": {"b": 1}}
    assert without(new, ("a", "b")) == {"a": {}, "x": {"y": 1}}
    assert without(new, ("no", "where")) is new
    assert get(new, "a", "b", 7, default="-") == "-"
    assert list(walk_leaves(freeze({"a": [1, {"b": 2}]}))) == [(("a", 0), 1), (("a", 1, "b"), 2)]
    assert isinstance(new["a"]["b"], Arr) and isinstance(new, Obj)


@given(st.lists(st.integers(), max_size=60), st.lists(st.integers()), st.lists(st.integers()))
def test_forked_logs_grow_independently(past: list[int], left: list[int], right: list[int]) -> None:
    log: AppendOnlyLog[int] = AppendOnlyLog()
    old, AppendOnlyLog.CHUNK = AppendOnlyLog.CHUNK, 7
    try:
        for item in past:
            log.append(item)
        twin = log.fork()
        for item in left:
            log.append(item)
        for item in right:
            twin.append(item)
        assert list(log) == past + left == log[:]
        assert list(twin) == past + right == twin[:]
        assert log == past + left
        if past:
            assert log[0] == past[0] and twin[-len(past + right)] == past[0]
    finally:
        AppendOnlyLog.CHUNK = old


def test_random_sequence_is_the_same_on_every_python() -> None:
    stream = Rng(7, "scheduler")
    assert [stream.randbelow(1000) for _ in range(5)] == DRAWS
    other = Rng(7, "kubelet")
    assert [other.randbelow(1000) for _ in range(5)] != DRAWS
    assert sorted(Rng(1, "x").shuffled(range(10))) == list(range(10))
    uids = [other.generate_uid() for _ in range(100)]
    assert len(dict.fromkeys(uids)) == 100
    assert all(re.fullmatch(UUID4, uid) for uid in uids)


UUID4 = r"[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}"
DRAWS = [636, 793, 854, 724, 129]


def test_memoization_is_by_identity_and_bounded() -> None:
    asked = []

    @memoize_by_identity
    def size(tree: Any) -> int:
        asked.append(tree)
        return len(tree)

    tree = Obj({"a": 1})
    assert [size(tree), size(tree), size(Obj({"a": 1}))] == [1, 1, 1]
    assert len(asked) == 2
    for number in range(MAX_ENTRIES + 1):
        size(Obj({"n": number}))
    assert size(tree) == 1 and len(asked) == MAX_ENTRIES + 4
