"""Check the palette's contrast and its legibility with color blindness and in grayscale."""

from __future__ import annotations

import re
from itertools import combinations
from math import atan2, cos, degrees, exp, hypot, radians, sin, sqrt

import pytest

from kubelab.views.core.drawing import palette, shapes

THEMES = pytest.mark.parametrize("theme", [palette.LIGHT, palette.DARK], ids=["light", "dark"])

# Matrices that simulate dichromacy in linear RGB (Machado, Oliveira and Fernandes, 2009).
SIGHTS = {
    "usual": ((1, 0, 0), (0, 1, 0), (0, 0, 1)),
    "protanopia": (
        (0.152286, 1.052583, -0.204868),
        (0.114503, 0.786281, 0.099216),
        (-0.003882, -0.048116, 1.051998),
    ),
    "deuteranopia": (
        (0.367322, 0.860646, -0.227968),
        (0.280085, 0.672501, 0.047413),
        (-0.011820, 0.042940, 0.968881),
    ),
    "tritanopia": (
        (1.255528, -0.076749, -0.178779),
        (-0.078411, 0.930809, 0.147602),
        (0.004733, 0.691367, 0.303900),
    ),
}

Three = tuple[float, float, float]


def linear(colour: str) -> Three:
    """Convert `#RRGGBB` to linear RGB."""
    parts = [int(colour[at : at + 2], 16) / 255 for at in (1, 3, 5)]
    r, g, b = (p / 12.92 if p <= 0.04045 else ((p + 0.055) / 1.055) ** 2.4 for p in parts)
    return r, g, b


def lab(light: Three) -> Three:
    """Convert linear RGB to CIE L*a*b* with the D65 white point."""
    r, g, b = (min(max(part, 0), 1) for part in light)
    xyz = (
        (0.4124564 * r + 0.3575761 * g + 0.1804375 * b) / 0.95047,
        0.2126729 * r + 0.7151522 * g + 0.0721750 * b,
        (0.0193339 * r + 0.1191920 * g + 0.9503041 * b) / 1.08883,
    )
    x, y, z = (v ** (1 / 3) if v > 216 / 24389 else (24389 / 27 * v + 16) / 116 for v in xyz)
    return 116 * y - 16, 500 * (x - y), 200 * (y - z)


def distance(one: Three, other: Three) -> float:
    """Return the CIEDE2000 color difference (Sharma, Wu and Dalal, 2005)."""
    (l1, a1, b1), (l2, a2, b2) = one, other
    mean = (hypot(a1, b1) + hypot(a2, b2)) / 2
    grown = 1.5 - 0.5 * sqrt(mean**7 / (mean**7 + 25**7))
    c1, c2 = hypot(a1 * grown, b1), hypot(a2 * grown, b2)
    h1, h2 = (degrees(atan2(b, a * grown)) % 360 for a, b in ((a1, b1), (a2, b2)))
    turn = 0.0 if not c1 * c2 else (h2 - h1 + 180) % 360 - 180
    hue = h1 + h2 if not c1 * c2 else (h1 + turn / 2) % 360
    dl, dc, dh = l2 - l1, c2 - c1, 2 * sqrt(c1 * c2) * sin(radians(turn / 2))
    light, chroma = ((l1 + l2) / 2 - 50) ** 2, (c1 + c2) / 2
    t = 1 - 0.17 * cos(radians(hue - 30)) + 0.24 * cos(radians(2 * hue))
    t += 0.32 * cos(radians(3 * hue + 6)) - 0.20 * cos(radians(4 * hue - 63))
    sl = 1 + 0.015 * light / sqrt(20 + light)
    sc, sh = 1 + 0.045 * chroma, 1 + 0.015 * chroma * t
    bend = sin(radians(60 * exp(-(((hue - 275) / 25) ** 2))))
    rt = -2 * sqrt(chroma**7 / (chroma**7 + 25**7)) * bend
    parts = dl / sl, dc / sc, dh / sh
    return sqrt(sum(part * part for part in parts) + rt * parts[1] * parts[2])


def contrast(one: str, other: str) -> float:
    """Return the WCAG contrast ratio of two colors."""
    lights = [
        sum(w * p for w, p in zip((0.2126, 0.7152, 0.0722), linear(c), strict=True))
        for c in (one, other)
    ]
    return (max(lights) + 0.05) / (min(lights) + 0.05)


@pytest.mark.parametrize(
    ("one", "other", "far"),
    [
        ((50, 2.6772, -79.7751), (50, 0, -82.7485), 2.0425),
        ((50, -1.3802, -84.2814), (50, 0, -82.7485), 1.0000),
        ((50, 2.5, 0), (73, 25, -18), 27.1492),
        ((22.7233, 20.0904, -46.6940), (23.0331, 14.9730, -42.5619), 2.0373),
        ((90.8027, -2.0831, 1.4410), (91.1528, -1.6435, 0.0447), 1.4441),
    ],
)
def test_distances_are_those_of_the_paper(one: Three, other: Three, far: float) -> None:
    """Validate `distance` against published values, because the next test relies on it."""
    assert distance(one, other) == pytest.approx(far, abs=1e-4)


@THEMES
@pytest.mark.parametrize("sight", SIGHTS)
def test_actors_are_told_apart(theme: dict[str, str], sight: str) -> None:
    """The actor and alarm colors differ by at least 10 with every type of color vision."""
    seen = {}
    for name in (*palette.ACTORS, "alarm"):
        light = linear(theme[name])
        mixed = [sum(w * p for w, p in zip(row, light, strict=True)) for row in SIGHTS[sight]]
        seen[name] = lab((mixed[0], mixed[1], mixed[2]))
    near = {
        pair: round(distance(seen[pair[0]], seen[pair[1]]), 1) for pair in combinations(seen, 2)
    }
    assert min(near.values()) >= 10, sorted(near.items(), key=lambda row: row[1])[:4]


@THEMES
def test_text_and_edges_can_be_seen(theme: dict[str, str]) -> None:
    """Text has a contrast ratio of at least 4.5:1 on its backgrounds, and borders at least 3:1."""
    texts = [(f"on-{actor}", actor) for actor in (*palette.ACTORS, "alarm")]
    texts += [(ink, ground) for ink in ("ink", "muted") for ground in ("paper", "soft")]
    texts += [("ink", "fill")]
    edges = [
        (edge, ground) for edge in ("ink", "muted", "line", "alarm") for ground in ("paper", "soft")
    ]
    poor = {
        pair: round(contrast(theme[pair[0]], theme[pair[1]]), 2)
        for pairs, least in ((texts, 4.5), (edges, 3.0))
        for pair in pairs
        if contrast(theme[pair[0]], theme[pair[1]]) < least
    }
    assert not poor


@THEMES
def test_states_are_known_in_greyscale(theme: dict[str, str]) -> None:
    """No two pod states look the same in grayscale."""
    greys = {
        name: f"{round(sum(w * p for w, p in zip((30, 59, 11), linear(value), strict=True)))}"
        for name, value in theme.items()
        if value[0] == "#"
    }
    drawn = [palette.resolve_colors(shapes.draw_pod(state), greys) for state in shapes.POD_STATES]
    # Remove the gray levels, so that only shapes and patterns are compared.
    drawn = [re.sub(r"(fill|stroke)=\"\d+\"", r"\1", picture) for picture in drawn]
    assert len(set(drawn)) == len(shapes.POD_STATES)
