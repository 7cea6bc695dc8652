"""Build the front page, which plays three questions of the gallery."""

from __future__ import annotations

from html import escape
from pathlib import Path

from kubelab.learn.packs.course import START_PAGE
from kubelab.learn.playground import practice
from kubelab.views.core import images
from website import frame, gallery

TITLE = "See how Kubernetes works"
# The questions on the first screen, and the part of Kubernetes that each one shows.
LEADS = {
    "scheduler/too-big": "Scheduler",
    "etcd/leader-dies": "etcd",
    "dns/other-namespace": "DNS",
}


def build(site: Path, recordings: dict[str, gallery.Recording]) -> None:
    """Write the front page, its icon and its preview image."""
    leads = [recordings[name] for name in LEADS]
    values = {
        "leads": "".join(
            f'<a href="gallery/{one.id}/" {gallery.format_colors(one.group)}>'
            f"<b>{LEADS[one.id]}</b> {escape(one.title)}</a>"
            for one in leads
        ),
        "start": START_PAGE,
        "questions": str(len(recordings)),
        "tasks": str(sum(len(pack["items"]) for pack in practice.build_catalog())),
        "players": "".join(map(gallery.render_player, leads)),
    }
    page = frame.page(TITLE, frame.fill_template("index.html", values), layout="front")
    frame.write(site / "index.html", page)
    (site / "preview.png").write_bytes(frame.draw_preview(TITLE, leads[0].outcome))
    (site / "icon.png").write_bytes(images.rasterize(frame.load_logo(), 180 / 64))
