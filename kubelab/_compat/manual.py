"""Earlier addresses of the manual, for the site's redirects and for learners' folders.

`moved_pages.json` maps `PAGE` or `PAGE#ANCHOR`, relative to `docs/`, to the current address.
An anchor without a row of its own moved with its page.
"""

from __future__ import annotations

import json
import posixpath
import re
from collections.abc import Iterable, Mapping
from pathlib import Path

MOVED_PAGES: dict[str, str] = json.loads(Path(__file__).with_name("moved_pages.json").read_bytes())
MANUAL_LINK = re.compile(r"\bdocs/([\w/-]+\.md)(?:#([\w-]+))?")


def find_address(old: str) -> str:
    """Return the current address of a page or a section, such as `views.md#chapters`."""
    if old in MOVED_PAGES:
        return MOVED_PAGES[old]
    page, mark, anchor = old.partition("#")
    return MOVED_PAGES.get(page, page).partition("#")[0] + mark + anchor


def add_forwarding_notes(course: Mapping[str, bytes], notebooks: Iterable[str]) -> dict[str, bytes]:
    """Return the course with a link to the new place at each old address that a notebook uses."""
    files = dict(course)
    for page, anchor in sorted({link for text in notebooks for link in MANUAL_LINK.findall(text)}):
        old = f"{page}#{anchor}" if anchor else page
        new = find_address(old)
        if new != old:
            link = posixpath.relpath(f"/{new}", posixpath.dirname(f"/{page}"))
            note = f"\n## {anchor or page}\n\nThis text has moved to [{new}]({link}).\n"
            files[f"docs/{page}"] = files.get(f"docs/{page}", b"") + note.encode()
    return files
