"""The layout that the site's pages share: head, navigation, colors and footer."""

from __future__ import annotations

import hashlib
import os
import re
from functools import cache
from html import escape
from pathlib import Path
from zlib import crc32

from kubelab.views.core.drawing.fonts import FAMILY, measure_text
from kubelab.views.core.drawing.palette import DARK, LIGHT
from kubelab.views.core.drawing.picture import Picture
from kubelab.views.core.exports import images
from kubelab.views.core.widgets.bundling import bundle_module
from kubelab.views.core.widgets.page import load_stylesheet

NAVIGATION = {
    "gallery/": "Gallery",
    "lessons/": "Course",
    "play/": "Playground",
    "play/#practice": "Practice",
    "course/lab/index.html?path=sandbox.ipynb": "Sandbox",
    "manual/": "Manual",
}

FOOTER = (
    "<footer>kubelab simulates nodes and containers. "
    "It is not affiliated with the Kubernetes project.</footer>"
)
ABOUT = "Step through a simulated Kubernetes cluster in your browser, break it and see why."
HERE = Path(__file__).resolve().parent


def colors() -> str:
    """Return the views' colors as CSS variables, for the light and the dark theme."""
    light, dark = (
        "".join(f"--kl-{name}:{value};" for name, value in theme.items()) for theme in (LIGHT, DARK)
    )
    return f':root{{{light}--kl-font:{FAMILY};}}\n:root[data-jp-theme-light="false"]{{{dark}}}\n'


def repository() -> str:
    """Return the repository's URL, or an empty string if it is not known."""
    pyproject = (HERE.parent / "pyproject.toml").read_text("utf-8")
    if match := re.search(r'^Repository = "(.+)"$', pyproject, re.MULTILINE):
        return match[1]
    place = os.environ.get("GITHUB_REPOSITORY", "")
    return f"{os.environ.get('GITHUB_SERVER_URL', 'https://github.com')}/{place}" if place else ""


def load_logo() -> str:
    """Return the logo as an SVG document."""
    return (HERE / "web/logo.svg").read_text("utf-8")


def write(path: Path, text: str) -> None:
    """Write a text file, creating its parent folders."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, "utf-8")


def fill_template(name: str, values: dict[str, str]) -> str:
    """Return a file of `web/` with each `{{NAME}}` in `values` replaced."""
    text = (HERE / "web" / name).read_text("utf-8")
    return re.sub(r"\{\{(\w+)\}\}", lambda match: values.get(match[1], match[0]), text)


@cache
def build_shared_files() -> dict[str, str]:
    """Return the style sheet of all pages and the scripts of the figures, by file name."""
    sheets = HERE.parent / "kubelab/learn/predictions/page.css", HERE / "web/site.css"
    return {
        "site.css": colors()
        + load_stylesheet()
        + "".join(one.read_text("utf-8") for one in sheets),
        "gallery.mjs": bundle_module(HERE / "web/gallery.mjs"),
        "live.mjs": bundle_module(HERE / "web/live.mjs"),
    }


def compute_digest(data: bytes) -> str:
    """Return the digest that `web/keep.js` computes for the same bytes."""
    return hashlib.sha256(data).hexdigest()[:16]


def compute_version_query() -> str:
    """Return a query for the shared files, so that a new page never gets old ones from a cache."""
    return f"?{crc32(''.join(build_shared_files().values()).encode()):08x}"


def draw_preview(title: str, picture: Picture) -> bytes:
    """Draw the PNG image that chat programs and social networks show for a link."""
    size = min(54, 54 * 980 / measure_text(title, 54, True))
    scale = min(1100 / picture.width, 450 / picture.height)
    svg = (
        '<svg xmlns="http://www.w3.org/2000/svg" width="1200" height="630" '
        f'font-family="{escape(FAMILY)}"><rect width="1200" height="630" fill="#fff"/>'
        f'<rect y="618" width="1200" height="12" fill="{LIGHT["api"]}"/>'
        f'<g transform="translate(50 38) scale(1.2)">{load_logo()}</g>'
        f'<text x="148" y="95" font-size="{size}" font-weight="700" fill="{LIGHT["ink"]}">'
        f'{escape(title)}</text><g transform="translate(50 144) scale({scale})">{picture.svg()}</g>'
        "</svg>"
    )
    return images.rasterize(svg, 1)


def page(
    title: str,
    body: str,
    *,
    root: str = "",
    layout: str = "text",
    here: str = "",
    description: str = ABOUT,
    preview: str = "preview.png",
) -> str:
    """Return a complete HTML page.

    Args:
        title: The title of the page.
        body: The contents of its `<main>` element.
        root: The relative path from the page to the front page.
        layout: The class of its body. Only `text` adds a heading, and `app` fills the window.
        here: The link in the navigation that leads to this page.
        description: The text of a link's preview.
        preview: The path of its image, from the front page.
    """
    links = "".join(
        f'<a href="{root}{to}"{" aria-current=page" if to == here else ""}>{name}</a>'
        for to, name in NAVIGATION.items()
    )
    source = f'<a class="source" href="{escape(repository())}">Source</a>' if repository() else ""
    full_title = escape(f"kubelab: {title}" if layout == "front" else f"{title} · kubelab")
    heading = f"<h1>{escape(title)}</h1>" if layout == "text" else ""
    version = compute_version_query()
    body = body.replace("{{root}}", root).replace("{{version}}", version)
    script = (HERE / "web/theme.js").read_text("utf-8")
    # Most programs that show previews require an absolute URL.
    public = os.environ.get("KUBELAB_SITE_URL", "").rstrip("/")
    image = escape(f"{public}/{preview}" if public else f"{root}{preview}")
    return f"""\
<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8">
<title>{full_title}</title>
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="description" content="{escape(description)}">
<meta property="og:type" content="website"><meta property="og:title" content="{full_title}">
<meta property="og:description" content="{escape(description)}">
<meta property="og:image" content="{image}">
<meta name="twitter:card" content="summary_large_image">
<link rel="icon" href="{root}logo.svg"><link rel="apple-touch-icon" href="{root}icon.png">
<link rel="stylesheet" href="{root}site.css{version}">
<script>{script}</script></head>
<body class="{layout}">
<header><a class="home" href="{root or "./"}" aria-label="kubelab">
<img src="{root}logo.svg" alt="" width="28" height="28"><span>kubelab</span></a>{links}{source}
<button onclick="changeTheme()" aria-label="Switch theme" title="Switch theme">◐</button></header>
<main>{heading}
{body}</main>
{"" if layout == "app" else FOOTER}
</body></html>
"""
