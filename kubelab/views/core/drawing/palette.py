"""The colors of all views, for a light and a dark theme.

Each actor has the same color in every picture, `alarm` marks failures and `ok` successes.
Drawings refer to colors by role, as CSS variables such as `var(--kl-api)`. In a standalone image,
the variables are replaced by a theme's values. The actors' colors differ by at least 10
(CIEDE2000), including under three kinds of color blindness, and text on them has a contrast ratio
of at least 4.5.
"""

from __future__ import annotations

import re
from functools import lru_cache

from kubelab.views.core.drawing.fonts import FAMILY

ACTORS = ("you", "api", "etcd", "controllers", "scheduler", "kubelet", "proxy", "dns")

LIGHT = {
    "you": "#1B1F24", "on-you": "#FFFFFF",
    "api": "#1B5FD0", "on-api": "#FFFFFF",
    "etcd": "#D9A62E", "on-etcd": "#1B1F24",
    "controllers": "#15805F", "on-controllers": "#FFFFFF",
    "scheduler": "#F072AC", "on-scheduler": "#1B1F24",
    "kubelet": "#37C3EA", "on-kubelet": "#1B1F24",
    "proxy": "#61196F", "on-proxy": "#FFFFFF",
    "dns": "#F7E733", "on-dns": "#1B1F24",
    "alarm": "#C62A00", "on-alarm": "#FFFFFF",
    "ok": "#15805F", "on-ok": "#FFFFFF",
    "ink": "#1B1F24", "muted": "#57606A", "line": "#838C96", "edge": "#838C96",
    "paper": "#FFFFFF", "soft": "#F4F6F9", "fill": "#DCE3EC", "room": "#ECEFF4", "rule": "#D0D6DE",
    "mark": ".28",
}  # fmt: skip

DARK = {
    "you": "#E8EAED", "on-you": "#14171C",
    "api": "#5B86FF", "on-api": "#14171C",
    "etcd": "#CFA24A", "on-etcd": "#14171C",
    "controllers": "#17795A", "on-controllers": "#FFFFFF",
    "scheduler": "#E676A4", "on-scheduler": "#14171C",
    "kubelet": "#77C7FF", "on-kubelet": "#14171C",
    "proxy": "#A8509A", "on-proxy": "#FFFFFF",
    "dns": "#FFF04A", "on-dns": "#14171C",
    "alarm": "#D23700", "on-alarm": "#FFFFFF",
    "ok": "#4CC79B", "on-ok": "#14171C",
    "ink": "#E8EAED", "muted": "#A6AEB9", "line": "#66707D", "edge": "#66707D",
    "paper": "#14171C", "soft": "#1C2027", "fill": "#3A424E", "room": "#262B34", "rule": "#3A424E",
    "mark": ".34",
}  # fmt: skip


def _blend(color: str, background: str, share: float) -> str:
    """Mix a share of a color into a background color."""
    channels = (
        int(color[at : at + 2], 16) * share + int(background[at : at + 2], 16) * (1 - share)
        for at in (1, 3, 5)
    )
    return "#" + "".join(f"{round(channel):02X}" for channel in channels)


def _add_shades(theme: dict[str, str], share: float, **deep: str) -> None:
    """Give each color a pale `tint-` for backgrounds and a `deep-` shade for text and lines."""
    for name in (*ACTORS, "alarm", "ok"):
        theme[f"tint-{name}"] = _blend(theme[name], theme["paper"], share)
        theme[f"deep-{name}"] = deep.get(name, theme[name])


_add_shades(
    LIGHT,
    0.12,
    etcd="#8A6100",
    controllers="#127355",
    scheduler="#B92B76",
    kubelet="#087299",
    dns="#7A6A00",
    alarm="#BE2800",
    ok="#127355",
)
_add_shades(DARK, 0.16, api="#7FA1FF", controllers="#4CC79B", proxy="#D98FCD", alarm="#FF8A66")
LIGHT["tint-etcd"] = _blend(LIGHT["etcd"], LIGHT["paper"], 0.17)
LIGHT["tint-alarm"] = _blend(LIGHT["alarm"], LIGHT["paper"], 0.07)
LIGHT["tint-dns"] = _blend(LIGHT["dns"], LIGHT["paper"], 0.24)

# Workloads have a light and a dark color each (see workload_colors.py). None is red, which marks
# failures. Not everyone can tell so many colors apart, so a drawing also names the workload.
_WORKLOAD_COLORS = {
    "blue": ("#1B5FD0", "#7FA1FF"), "amber": ("#B26200", "#F2B04E"),
    "violet": ("#7B3FB5", "#C79BF5"), "teal": ("#00808A", "#45CFD6"),
    "pink": ("#C42C86", "#F58CC4"), "green": ("#2F8420", "#7CD062"),
    "navy": ("#1C2F6B", "#C3D3FF"), "brown": ("#6B4226", "#C49A7A"),
    "olive": ("#7A7500", "#D9D95A"), "plum": ("#6A1B4D", "#C4739F"),
    "steel": ("#437AA3", "#559FC7"), "forest": ("#14503A", "#43A583"),
    "system": ("#6B7480", "#98A1AD"),
}  # fmt: skip
*WORKLOAD_TONES, SYSTEM_TONE = _WORKLOAD_COLORS
# The colors that have `on-`, `tint-` and `deep-` shades.
SHADED = frozenset((*ACTORS, "alarm", "ok", *_WORKLOAD_COLORS))


def _add_workload_colors() -> None:
    for name, colors in _WORKLOAD_COLORS.items():
        for theme, color in zip((LIGHT, DARK), colors, strict=True):
            theme[name] = theme[f"deep-{name}"] = color
            theme[f"on-{name}"] = theme["paper"]
            theme[f"tint-{name}"] = _blend(color, theme["paper"], 0.14)


_add_workload_colors()

# The prefix of a component's name determines its color.
_ROLES = (
    ("you", "you"), ("apiserver", "api"), ("etcd", "etcd"), ("controller-manager", "controllers"),
    ("kubeadm", "controllers"), ("scheduler", "scheduler"), ("kubelet", "kubelet"),
    ("runtime", "kubelet"), ("kernel", "kubelet"), ("kube-proxy", "proxy"), ("coredns", "dns"),
    ("kube-network-policies", "proxy"), ("resolver", "dns"), ("tools", "you"),
    ("metrics-server", "controllers"), ("operator", "controllers"),
    ("prometheus-adapter", "controllers"), ("cluster-autoscaler", "controllers"),
    ("cluster", "controllers"), ("outside/kube-scheduler", "scheduler"), ("outside", "controllers"),
)  # fmt: skip

_LABELS = {
    "you": "You",
    "faults": "You",
    "load": "Load generator",
    "controller-manager": "Controller manager",
    "scheduler": "Scheduler",
    "kubeadm": "kubeadm",
    "metrics-server": "metrics-server",
    "prometheus-adapter": "prometheus-adapter",
    "cluster-autoscaler": "Cluster autoscaler",
    "kubelets": "Kubelets (grouped)",
}

# How JupyterLab, VS Code and Colab mark a page that has a dark theme.
DARK_PAGES = ('[data-jp-theme-light="false"]', "body.vscode-dark", "html[theme=dark]")
_VARIABLE = re.compile(r"var\(--kl-([a-z-]+)\)")


@lru_cache(maxsize=4096)
def get_actor(component: str) -> str:
    """Return the actor (a color role) that a component belongs to. The default is `you`."""
    for head, actor in _ROLES:
        if component.startswith(head):
            return actor
    return "you"


@lru_cache(maxsize=4096)
def get_label(component: str) -> str:
    """Return a component's display name, such as `API server` or `Kubelet node-1`."""
    head, _, place = component.partition("/")
    if component in _LABELS:
        return _LABELS[component]
    if head.startswith("apiserver-"):
        number = head.rpartition("-")[2]
        return "API server" if number == "1" else f"API server {number}"
    if head.startswith("etcd-"):
        return "etcd" if head == "etcd-1" else f"etcd {head.rpartition('-')[2]}"
    if head == "outside":
        return f"{place} (outside)" if place else "Outside programs"
    if head == "you":
        return "You"
    named = {
        "coredns": "CoreDNS",
        "kube-proxy": "kube-proxy",
        "tools": "Program",
        "operator": "Controller",
    }
    word = named.get(head, head.capitalize())
    return f"{word} {place}" if place else word


def get_color_var(name: str) -> str:
    """Return the CSS variable reference for a color role."""
    return f"var(--kl-{name})"


def resolve_colors(markup: str, theme: dict[str, str] = LIGHT) -> str:
    """Replace every color variable in the markup with its value in a theme."""
    return _VARIABLE.sub(lambda found: theme[found[1]], markup)


def build_theme_css() -> str:
    """Return the CSS rules that define the color variables for the light and dark themes."""
    light = "".join(f"--kl-{name}:{value};" for name, value in LIGHT.items())
    light += f"--kl-font:{FAMILY};"
    dark = "".join(f"--kl-{name}:{value};" for name, value in DARK.items()) + "--kl-dark:1;"
    darkened = (*(f"{page} .kl" for page in DARK_PAGES), ".kl[data-theme=dark]")
    return f".kl{{{light}}}\n{','.join(darkened)}{{{dark}}}\n"
