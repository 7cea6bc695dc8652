"""Build the front page: its first picture, its recording and the preview image for shared links."""

from __future__ import annotations

import json
from html import escape
from pathlib import Path
from typing import Any

from kubelab import Cluster, views
from kubelab.learn.playground import practice, worker
from kubelab.views.core import export, images
from kubelab.views.core.fonts import FAMILY
from kubelab.views.core.palette import LIGHT
from website import frame, shop

HERE = Path(__file__).resolve().parent
# The recording is made at these widths. The last one is the first picture, on a laptop.
WIDTHS = (340, 800, 1220)
# The node that hosts the shop's only database, so that its failure is the most visible one.
DATABASE = "db-"


def build(site: Path) -> None:
    """Write the front page, and the files that it shows before the live cluster has started."""
    cluster = shop.open_shop(worker.create_cluster())
    status = json.dumps(shop.describe(cluster)).replace("<", "\\u003c")
    switches = "".join(
        f'<div><button role="switch" aria-checked="true" data-node="{name}"><i></i>{name}</button>'
        '<ul class="pods"></ul></div>'
        for name in cluster.machines
    )
    values = {
        "still": _render_still(cluster),
        "status": status,
        "switches": switches,
        "tasks": str(sum(len(pack["items"]) for pack in practice.build_catalog())),
    }
    body = (HERE / "web/index.html").read_text("utf-8")
    for name, value in values.items():
        body = body.replace("{{" + name + "}}", value)
    page = frame.page("See how Kubernetes works", body, layout="front")
    (site / "index.html").write_text(page, "utf-8")
    (site / "preview.png").write_bytes(images.rasterize(draw_preview(cluster), 1))
    (site / "icon.png").write_bytes(images.rasterize(frame.load_logo(), 180 / 64))
    (site / "recording.json").write_text(record_outage(cluster.fork()), "utf-8")


def _capture(cluster: Cluster, width: int) -> dict[str, Any]:
    view = views.architecture(cluster)
    view.width = width
    return view.state() | {"before": None}


def _render_still(cluster: Cluster) -> str:
    """Return the map as inline SVG, which needs no script and follows the page's theme."""
    state = _capture(cluster, WIDTHS[-1])
    picture, head = state["picture"], state["head"]
    pieces = sorted(picture.pieces, key=lambda piece: piece.layer)
    markup = "".join(piece.markup() for piece in pieces if not piece.passing)
    return (
        f'<div class="kl still"><div class="kl-drawing"><svg role="img" aria-label="'
        f'{escape(head["alt"])}" viewBox="0 0 {picture.width} {picture.height}" '
        f'style="--wide:{picture.width}px">{markup}</svg></div></div>'
    )


def record_outage(cluster: Cluster) -> str:
    """Record each phase of a power failure, for browsers that cannot run the live cluster."""
    pods = cluster.moment().list("Pod")
    node = next(p["spec"]["nodeName"] for p in pods if p["metadata"]["name"].startswith(DATABASE))
    frames, statuses = [], []

    def capture() -> None:
        frames.append([_capture(cluster, width) for width in WIDTHS])
        statuses.append(shop.describe(cluster))

    capture()
    cluster.faults.stop_node(node)
    while statuses[-1]["phase"]["name"] != "recovered":
        # Show each phase a moment after it has begun, when its effect on requests is visible.
        shop.advance(cluster, 1)
        if shop.find_phase(cluster).name != statuses[-1]["phase"]["name"]:
            capture()
    records = [
        {"width": width, "steps": export.record_states(list(states), "decision")}
        for width, states in zip(WIDTHS, zip(*frames, strict=True), strict=True)
    ]
    events = [str(states[0]["head"]["event"]) for states in frames]
    by_event = dict(zip(events, statuses, strict=True))
    return json.dumps({"records": frame.present(records), "statuses": by_event})


def draw_preview(cluster: Cluster) -> str:
    """Draw the image that chat programs and social networks show for a link to the site."""
    picture = _capture(cluster, 1100)["picture"].svg()
    logo = frame.load_logo().replace("<svg ", '<svg x="50" y="42" ', 1)
    picture = picture.replace("<svg ", '<svg x="50" y="170" ', 1)
    return (
        '<svg xmlns="http://www.w3.org/2000/svg" width="1200" height="630" '
        f'font-family="{escape(FAMILY)}"><rect width="1200" height="630" fill="#fff"/>'
        f'<rect y="618" width="1200" height="12" fill="{LIGHT["api"]}"/>'
        f'<g transform="translate(-25 -25) scale(1.5)">{logo}</g>'
        f'<text x="168" y="88" font-size="54" font-weight="700" fill="{LIGHT["ink"]}">kubelab'
        f'</text><text x="170" y="128" font-size="27" fill="{LIGHT["muted"]}">'
        f"See how Kubernetes works. Break a cluster in your browser.</text>{picture}</svg>"
    )
