"""Pictures, which consist of keyed SVG pieces, and the functions that fit text into them."""

from __future__ import annotations

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from kubelab.views.core.drawing import palette, shapes
from kubelab.views.core.drawing.fonts import (
    clip_text,
    measure_text,
    wrap_code,
    wrap_text,
)
from kubelab.views.core.drawing.picture import Picture, draw_text


@given(st.text(max_size=60), st.integers(20, 300))
def test_a_clipped_text_fits(words: str, room: int) -> None:
    """Whatever the text, what is shown is not wider than its place."""
    assert measure_text(clip_text(words, room)) <= max(room, measure_text("…"))


@given(st.text(alphabet="ab <&\"'", max_size=80))
def test_lines_are_short_enough(words: str) -> None:
    """A long text is broken into lines that all fit, and nothing of it is lost."""
    lines = wrap_text(words, 100, 13)
    assert all(measure_text(line, 13) <= 100 for line in lines)
    assert "…" in "".join(lines) or " ".join(lines).split() == words.split()


def test_text_is_escaped() -> None:
    assert "<b>" not in draw_text(0, 0, "<b>&")


def test_two_pieces_never_share_a_key() -> None:
    picture = Picture(10)
    picture.add("a", 0, 0, "")
    with pytest.raises(AssertionError, match="'a'"):
        picture.add("a", 1, 1, "")


def test_every_state_has_its_own_pattern() -> None:
    """No two pod states look the same, even without color."""
    drawn = [
        re.sub(r"var\(--kl-[a-z]+\)", "", shapes.draw_pod(state)) for state in shapes.POD_STATES
    ]
    assert len(set(drawn)) == len(shapes.POD_STATES)


def test_a_still_needs_nothing_from_its_page() -> None:
    """Still images use no IDs, styles or CSS variables, so that several can share a page."""
    picture = Picture(50)
    picture.add("pod", 10, 10, shapes.draw_pod("failed"), kind="Pod", name="a")
    svg = picture.svg()
    assert not re.search(r"\bid=|url\(|<style|var\(|foreignObject", svg)


@pytest.mark.parametrize(
    ("name", "actor", "label"),
    [
        ("apiserver-1", "api", "API server"),
        ("apiserver-2", "api", "API server 2"),
        ("etcd-3", "etcd", "etcd 3"),
        ("kubelet/node-1", "kubelet", "Kubelet node-1"),
        ("kube-proxy/node-2", "proxy", "kube-proxy node-2"),
        ("coredns/x", "dns", "CoreDNS x"),
        ("controller-manager", "controllers", "Controller manager"),
        ("you", "you", "You"),
    ],
)
def test_components_have_actors_and_names(name: str, actor: str, label: str) -> None:
    """A component's name determines its color and label."""
    assert (palette.get_actor(name), palette.get_label(name)) == (actor, label)


@pytest.mark.parametrize("columns", range(1, 40))
def test_wrapped_code_loses_nothing_and_keeps_an_address_whole(columns):
    address = "192.168.0.10"
    text = f"kube-apiserver --advertise-address={address} /registry/masterleases/{address}"
    lines = wrap_code(text, columns)
    assert "".join(lines) == text and all(0 < len(line) <= columns for line in lines)
    assert sum(line.count(address) for line in lines) == (2 if columns >= len(address) else 0)
