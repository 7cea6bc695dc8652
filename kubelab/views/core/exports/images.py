"""Export a frame as an image, or a sequence of steps as an animation.

SVG needs no extra packages. PNG and GIF are rendered with resvg and Pillow, which are part of the
`lab` extra. Exporting moves neither the view nor the cluster.
"""

from __future__ import annotations

import os
from dataclasses import replace
from importlib.util import find_spec
from io import BytesIO
from itertools import groupby
from pathlib import Path
from typing import Any

from kubelab.explain.records.actions import is_user_action
from kubelab.explain.story import SAME_STORY_NS
from kubelab.sim.host import optional, storage
from kubelab.views.core.arguments import Misuse, require_one_of
from kubelab.views.core.drawing import diagram
from kubelab.views.core.drawing.fonts import wrap_text
from kubelab.views.core.drawing.palette import DARK, LIGHT, get_color_var
from kubelab.views.core.drawing.picture import (
    LINES,
    Picture,
    Piece,
    draw_text,
    escape_text,
    shift_path,
)
from kubelab.views.core.exports.export import choosing_steps, iter_states
from kubelab.views.core.exports.still import CODE_SPAN
from kubelab.views.core.kind import BY_CHAPTER
from kubelab.views.core.view import View

THEMES = {"light": LIGHT, "dark": DARK}
MARGIN = 10
MAX_STEPS = 200
DEJAVU_FILES = "mpl-data/fonts/ttf/DejaVu*.ttf"
MAX_SCALE = 8


def save_frame(
    view: View,
    path: str | os.PathLike[str],
    *,
    caption: bool = True,
    theme: str = "light",
    scale: float = 2,
) -> Path:
    """Save the step that a view shows as an image, for example for a slide.

    Args:
        view: The view.
        path: The file to write. Its extension, `.svg` or `.png`, selects the format.
        caption: Whether to include the step's sentence above the picture.
        theme: `light` or `dark`.
        scale: The number of pixels in a PNG for each pixel on the screen.

    Returns:
        The path of the file.

    Raises:
        ValueError: An argument is invalid.
        ImportError: PNG needs a package that is not installed.
        OSError: The file cannot be written.

    Example:
        >>> views.save_frame(views.architecture(c), "map.svg")  # doctest: +SKIP
    """
    target = _check_arguments(view, path, (".svg", ".png"), theme, scale)
    svg = render_frame_svg(view, caption=caption, theme=theme)
    storage.save_file(target, svg if target.suffix.lower() == ".svg" else rasterize(svg, scale))
    return target


def save_animation(
    view: View,
    path: str | os.PathLike[str],
    *,
    steps: int | None = None,
    seconds: float = 2,
    caption: bool = True,
    theme: str = "light",
    scale: float = 1,
) -> Path:
    """Save a view's most recent steps as an animated image that loops.

    Args:
        view: The view.
        path: The file to write. Its extension, `.svg`, `.gif` or `.png`, selects the format.
        steps: The number of steps, up to 200. The default is the chapters that the buttons step
            through, or else all steps since your last action.
        seconds: How long each step is shown.
        caption: Whether to include each step's sentence above the picture.
        theme: `light` or `dark`.
        scale: The number of pixels in a GIF or PNG for each pixel on the screen.

    Returns:
        The path of the file.

    Raises:
        ValueError: An argument is invalid.
        ImportError: GIF and PNG need a package that is not installed.
        OSError: The file cannot be written.

    Example:
        >>> views.save_animation(views.architecture(c), "story.gif")  # doctest: +SKIP
    """
    target = _check_arguments(view, path, (".svg", ".gif", ".png"), theme, scale)
    if steps is not None and not (isinstance(steps, int) and 1 <= steps <= MAX_STEPS):
        raise Misuse(f"steps must be an integer from 1 to {MAX_STEPS}, got {steps!r}")
    if not (isinstance(seconds, int | float) and 0.1 <= seconds <= 60):
        raise Misuse(f"seconds must be a number from 0.1 to 60, got {seconds!r}")
    if target.suffix.lower() == ".svg":
        svg = render_animation_svg(view, steps=steps, seconds=seconds, caption=caption, theme=theme)
        storage.save_file(target, svg)
        return target
    pictures = _record(view, steps, caption)
    pngs = [rasterize(picture.svg(THEMES[theme]), scale) for picture in pictures]
    optional.require("PIL.Image", "this format", instead="save an .svg file")
    from PIL import Image

    first, *rest = (Image.open(BytesIO(png)).convert("RGB") for png in pngs)
    output, form = BytesIO(), target.suffix[1:]
    first.save(output, form, save_all=True, append_images=rest, duration=seconds * 1000, loop=0)
    storage.save_file(target, output.getvalue())
    return target


def render_frame_svg(view: View, *, caption: bool = True, theme: str = "light") -> str:
    """Return the current step as an SVG document."""
    return _compose([view.innermost.state()], caption)[0].svg(THEMES[theme])


def render_animation_svg(
    view: View,
    *,
    steps: int | None = None,
    seconds: float = 2,
    caption: bool = True,
    theme: str = "light",
) -> str:
    """Return an SVG document that plays the steps with CSS.

    A piece is written once for each run of steps in which it stays the same, which keeps the file
    small. A viewer that does not animate shows the last step.
    """
    pictures = _record(view, steps, caption)
    count = len(pictures)
    pieces = [{piece.key: piece for piece in picture.pieces} for picture in pictures]
    runs: list[tuple[int, int, int, str]] = []
    for key in dict.fromkeys(key for step in pieces for key in step):
        versions = [step.get(key) for step in pieces]
        start = 0
        for markup, run in groupby(versions, _get_visible_markup):
            end, piece = start + len(list(run)), versions[start]
            if markup and piece is not None:
                if piece.way and piece.layer == LINES:
                    markup += _draw_moving_dot(piece.way, piece.actor or "ink", seconds)
                runs.append((piece.layer, start, end, markup))
            start = end
    style = "".join(
        f".s{start}-{end}{{animation:s{start}-{end} {count * seconds:g}s step-end infinite}}"
        f"@keyframes s{start}-{end}{{0%{{opacity:0}}{100 * start / count:.3f}%{{opacity:1}}"
        f"{100 * end / count:.3f}%,100%{{opacity:0}}}}"
        for start, end in sorted({(start, end) for _, start, end, _ in runs})
    )
    style += "@media(prefers-reduced-motion:reduce){g{animation:none!important}.dot{display:none}}"
    groups = "".join(
        f'<g class="s{start}-{end}" opacity="{int(end == count)}">{markup}</g>'
        for _, start, end, markup in sorted(runs, key=lambda run: run[0])
    )
    return pictures[-1].document(f"<style>{style}</style>{groups}", THEMES[theme])


def _get_visible_markup(piece: Piece | None) -> str:
    return "" if piece is None or piece.passing else piece.markup(data=False)


def _draw_moving_dot(way: str, tone: str, seconds: float) -> str:
    motion = f'<animateMotion path="{way}" dur="{seconds / 2:g}s" repeatCount="indefinite"/>'
    return (
        '<circle class="dot" r="4" '
        f'fill="{get_color_var(diagram.get_deep_shade(tone))}">{motion}</circle>'
    )


def _record(view: View, steps: int | None, caption: bool) -> list[Picture]:
    with choosing_steps(view, steps, MAX_STEPS, _count_story_steps) as (shown, count):
        return _compose(list(iter_states(shown, count)), caption)


def _count_story_steps(view: View) -> int:
    """Count the steps since the user's last action. If there is none, count all of them."""
    if view.by == BY_CHAPTER:
        return MAX_STEPS
    trace, stops = view.cluster.trace, view.stops.ids[-MAX_STEPS:]
    begin = None
    for number in range(len(trace), stops[0] - 1, -1) if stops else ():
        event = trace[number - 1]
        if begin is not None and begin.ns - event.ns > SAME_STORY_NS:
            break
        if is_user_action(event) and number <= stops[-1]:
            begin = event
    story = [stop for stop in stops if begin is None or stop >= begin.id]
    count = sum(view.parts(stop) if view.by == "message" else 1 for stop in story)
    return min(max(count, 1), MAX_STEPS)


def _compose(states: list[dict[str, Any]], caption: bool) -> list[Picture]:
    """Add a margin and the caption to each picture, and give all of them the same size."""
    width = max(state["picture"].width for state in states)
    captions = [_draw_caption(state["head"]["headline"], width) for state in states]
    top = max(height for _, height in captions) if caption else 0
    height = top + max(state["picture"].height for state in states)
    pictures = []
    for state, (markup, _) in zip(states, captions, strict=True):
        picture = Picture(height, width=width, margin=MARGIN)
        picture.pieces = [
            replace(one, y=one.y + top, way=shift_path(one.way, top))
            for one in state["picture"].pieces
        ]
        if caption:
            picture.add("image/caption", 0, 0, markup)
        pictures.append(picture)
    return pictures


def _draw_caption(headline: list[list[tuple[str, str]]], width: float) -> tuple[str, float]:
    markup, y = "", -5
    for spans, size, fill in zip(headline, (19, 14), ("ink", "muted"), strict=True):
        lines, is_bold = "", fill == "ink"
        words = CODE_SPAN.sub(r"\1", "".join(text for text, _ in spans))
        for line in wrap_text(words, width, size, is_bold):
            y += size + 5
            lines += draw_text(0, y, line, size=size, fill=fill, bold=is_bold)
        start, bracket, rest = lines.partition(">")
        for text, tone in spans:
            if tone:
                color, name = get_color_var(f"deep-{tone}"), escape_text(text)
                rest = rest.replace(name, f'<tspan fill="{color}">{name}</tspan>', 1)
        markup += start + bracket + rest
    return markup, y + 16


def _check_arguments(
    view: object, path: object, suffixes: tuple[str, ...], theme: str, scale: object
) -> Path:
    if not isinstance(view, View):
        raise Misuse(f"expected a view, such as views.architecture(c), got {type(view).__name__}")
    if not isinstance(path, str | os.PathLike) or Path(path).suffix.lower() not in suffixes:
        raise Misuse(f"path must be a file name that ends in {' or '.join(suffixes)}, got {path!r}")
    require_one_of(theme, list(THEMES), "theme")
    if not (isinstance(scale, int | float) and 0.1 <= scale <= MAX_SCALE):
        raise Misuse(f"scale must be a number from 0.1 to {MAX_SCALE}, got {scale!r}")
    return Path(path)


def rasterize(svg: str, scale: float) -> bytes:
    """Render an SVG document as a PNG image."""
    optional.require("resvg_py", "this format", instead="save an .svg file")
    import resvg_py

    # Matplotlib includes the DejaVu fonts, which many servers do not have.
    matplotlib = find_spec("matplotlib")
    folders = (matplotlib.submodule_search_locations or []) if matplotlib else []
    # Its last-resort font has a box for every character, and so would replace a whole line's font.
    fonts = [str(one) for folder in folders for one in sorted(Path(folder).glob(DEJAVU_FILES))]
    return bytes(resvg_py.svg_to_bytes(svg_string=svg, zoom=scale, font_files=fonts))
