"""The layout that the site's pages share: head, navigation, colors and footer."""

from __future__ import annotations

import json
import os
import re
from html import escape
from pathlib import Path
from typing import Any

from kubelab.views.core import export
from kubelab.views.core.fonts import FAMILY
from kubelab.views.core.palette import DARK, LIGHT
from kubelab.views.core.view import View

NAVIGATION = {
    "play/": "Playground",
    "play/#practice": "Practice",
    "course/lab/index.html?path=00-tour.ipynb": "Course",
    "course/lab/index.html?path=sandbox.ipynb": "Sandbox",
    "views/": "Views",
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


def recorded(view: View, steps: int) -> str:
    """Return a view's last steps as JSON for the player."""
    return json.dumps(present(export.record_view(view, steps=steps)), separators=(",", ":"))


def present(records: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Make a recording show each of its steps as the present, not as history."""
    for each in records:
        for _, land in each["steps"]:
            land["head"]["mode"] = "now"
    return records


def page(title: str, body: str, *, root: str = "", layout: str = "text", here: str = "") -> str:
    """Return a complete HTML page.

    Args:
        title: The title of the page.
        body: The contents of its `<main>` element.
        root: The relative path from the page to the front page.
        layout: `text` adds a heading, `front` does not, and `app` fills the window.
        here: The link in the navigation that leads to this page.
    """
    links = "".join(
        f'<a href="{root}{to}"{" aria-current=page" if to == here else ""}>{name}</a>'
        for to, name in NAVIGATION.items()
    )
    source = f'<a class="source" href="{escape(repository())}">Source</a>' if repository() else ""
    full_title = escape(f"kubelab: {title}" if layout == "front" else f"{title} · kubelab")
    heading = f"<h1>{escape(title)}</h1>" if layout == "text" else ""
    body = body.replace("{{root}}", root)
    script = (HERE / "web/theme.js").read_text("utf-8")
    # Most programs that show previews require an absolute URL.
    public = os.environ.get("KUBELAB_SITE_URL", "").rstrip("/")
    preview = escape(f"{public}/preview.png" if public else f"{root}preview.png")
    return f"""\
<!DOCTYPE html>
<html lang="en" data-kubelab="recorded"><head><meta charset="utf-8">
<title>{full_title}</title>
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="description" content="{ABOUT}">
<meta property="og:type" content="website"><meta property="og:title" content="{full_title}">
<meta property="og:description" content="{ABOUT}"><meta property="og:image" content="{preview}">
<meta name="twitter:card" content="summary_large_image">
<link rel="icon" href="{root}logo.svg"><link rel="apple-touch-icon" href="{root}icon.png">
<link rel="stylesheet" href="{root}site.css">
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
