"""The picture of an app as the output of `c.diagnose()`, which needs no kernel and no widget.

It has an image for each theme and for a narrow screen, among which a style sheet chooses. An
untrusted notebook drops that style sheet, and shows the first image.
"""

from __future__ import annotations

from base64 import b64encode
from collections.abc import Sequence

from kubelab.explain.checkup.graph import text
from kubelab.explain.checkup.graph.record import AppGraph
from kubelab.explain.sentences import join_sentences
from kubelab.views.app_view.drawing import Tones
from kubelab.views.app_view.view import draw_graph
from kubelab.views.core.drawing.palette import DARK, DARK_PAGES, LIGHT
from kubelab.views.core.drawing.picture import FONT, WIDTH, escape_text

# The height that is left for the picture in a window of 650 px, and the width of a phone's cell.
ROOM, NARROW_WIDTH, NARROW_BELOW = 400, 260, 600


def _darken(selector: str, rules: str) -> str:
    return ",".join(f"{page} .kl-app{selector}" for page in DARK_PAGES) + f"{{{rules}}}"


STYLE = "".join(
    (
        ".kl-app{container-type:inline-size}",
        _darken("", f"background-color:{DARK['paper']}!important;color:{DARK['ink']}!important"),
        _darken(" .kl-alarm", f"color:{DARK['deep-alarm']}!important"),
        _darken(" .kl-muted", f"color:{DARK['muted']}!important"),
        _darken(" .kl-light", "display:none!important"),
        _darken(" .kl-dark", "display:block!important"),
        f"@container (width<{NARROW_BELOW}px){{",
        ".kl-app .kl-wide{display:none!important}.kl-app .kl-narrow{display:block!important}}",
    )
)


def render_html(
    graph: AppGraph, tones: Tones, findings: Sequence[str], all_clear: str, notes: Sequence[str]
) -> str:
    """Render the worst finding or else `all_clear`, the picture, and the other findings."""
    title, why = text.split_finding(findings[0]) if findings else (all_clear, "")
    color = f'class="kl-alarm" style="color: {LIGHT["deep-alarm"]}"' if findings else ""
    others = "".join(
        f"<div>{escape_text(join_sentences([f'Also, {one}']))}</div>" for one in findings[1:]
    )
    return (
        f'<style>{STYLE}</style><div class="kl-app" style="max-width: {WIDTH + 20}px; width: 100%; '
        "box-sizing: border-box; overflow-wrap: anywhere; "
        f"padding: 8px; border-radius: 10px; background-color: {LIGHT['paper']}; "
        f'color: {LIGHT["ink"]}; font-family: {FONT}; font-size: 14px; line-height: 1.35">'
        f'<div style="font-size: 19px; font-weight: bold"><span {color}>'
        f"{escape_text(title.removesuffix('.'))}.</span></div>"
        f'<div style="margin-bottom: 10px">{escape_text(why)}</div>'
        f"{_render_images(graph, tones) if graph.boxes else ''}{others}"
        f'<div class="kl-muted" style="font-size: 13px; color: {LIGHT["muted"]}">'
        f"{escape_text(' '.join(notes))}</div></div>"
    )


def _render_images(graph: AppGraph, tones: Tones) -> str:
    alt = escape_text(" ".join((text.format_graph(graph) or "The cluster's apps").split()))
    markup = ""
    for size, width in (("wide", WIDTH), ("narrow", NARROW_WIDTH)):
        picture, images = draw_graph(graph, tones, width, ROOM), ""
        for name, theme in (("light", LIGHT), ("dark", DARK)):
            data = b64encode(picture.svg(theme).encode()).decode()
            images += (
                f'<img class="kl-{name}" alt="{alt}" src="data:image/svg+xml;base64,{data}" '
                f'style="max-width: 100%; margin: 0; display: {_show(name == "light")}">'
            )
        markup += f'<div class="kl-{size}" style="display: {_show(size == "wide")}">{images}</div>'
    return markup


def _show(is_shown: bool) -> str:
    return "block" if is_shown else "none"
