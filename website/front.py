"""Build the front page, which opens on the map in motion and offers three questions."""

from __future__ import annotations

from collections.abc import Mapping
from html import escape
from pathlib import Path

from kubelab.learn.playground import practice
from kubelab.views.core.exports import images
from website import frame, gallery
from website.recordings import Recording, get_steps_path, publish, render_player

TITLE = "See how Kubernetes works"
# The experiment that plays when the page opens.
STORY = "tour/deploy"
# The questions on the first screen, and the part of Kubernetes that each one shows.
LEADS = {
    "scheduler/too-big": "Scheduler",
    "etcd/leader-dies": "etcd",
    "dns/other-namespace": "DNS",
}
RECORDING_FILES = (get_steps_path(STORY, asks=False), *map(get_steps_path, LEADS))


def build(site: Path, recordings: Mapping[str, Recording]) -> None:
    """Write the front page, its icon and its preview image."""
    story = publish(site, STORY, asks=False)
    leads = [recordings[name] for name in LEADS]
    values = {
        "leads": "".join(
            f'<a href="gallery/{one.id}/" {gallery.format_colors(gallery.QUESTIONS[one.id])}>'
            f"<b>{LEADS[one.id]}</b> {escape(one.title)}</a>"
            for one in leads
        ),
        "questions": str(len(gallery.QUESTIONS)),
        "tasks": str(sum(len(pack["items"]) for pack in practice.build_catalog())),
        "players": "".join(map(render_player, [story, *leads])),
    }
    page = frame.page(TITLE, frame.fill_template("index.html", values), layout="front")
    frame.write(site / "index.html", page)
    (site / "preview.png").write_bytes(frame.draw_preview(TITLE, story.outcome))
    (site / "icon.png").write_bytes(images.rasterize(frame.load_logo(), 180 / 64))
