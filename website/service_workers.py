"""Fill in the service workers, which identify each of their files by a digest of its contents.

See also: `docs/reference/website.md`.
"""

from __future__ import annotations

import gzip
import json
import os
from collections.abc import Iterable
from pathlib import Path

from website import frame
from website.frame import compute_digest

WEB = frame.HERE / "web"
# These files are cached once Python has started. Others are cached when they are first used.
LIVE_FILES = (
    "*.mjs",
    "*.css",
    "*.woff2",
    "index.html",
    "play/index.html",
    "logo.svg",
    "pyodide/pyodide*",
    "playground.zst",
    "data.zip",
)
LARGE_FILES = ("*.zst", "*.zip", "pyodide/*")
LESSON_FILES = ("lessons/**/*", "gallery/**/*.json", "download.json")


def format_worker(template: str, folder: Path, files: Iterable[Path], **values: object) -> str:
    """Return the script of a folder's worker, with JSON in the place of each `"{{NAME}}"`."""
    digests = {
        Path(os.path.relpath(path, folder)).as_posix(): compute_digest(path.read_bytes())
        for path in sorted(files)
        if path.is_file()
    }
    values |= {"files": digests, "version": compute_digest(json.dumps(digests).encode())}
    script = (WEB / template).read_text("utf-8")
    for name, value in values.items():
        script = script.replace('"{{' + name + '}}"', json.dumps(value))
    return (WEB / "keep.js").read_text("utf-8") + script


def find_files(site: Path, patterns: Iterable[str]) -> dict[str, Path]:
    """Return files by address. Browsers request an index page by the name of its folder."""
    paths = sorted({path for pattern in patterns for path in site.glob(pattern)})
    return {path.relative_to(site).as_posix().removesuffix("index.html"): path for path in paths}


def write_service_worker(site: Path, front_recordings: Iterable[str] = ()) -> None:
    """Write the service worker of the front page, the lessons and the playground."""
    live = find_files(site, [*LIVE_FILES, *front_recordings])
    write_download_sizes(site, live)
    query, shared = frame.compute_version_query(), frame.build_shared_files()
    script = format_worker(
        "sw.js",
        site,
        find_files(site, [*LIVE_FILES, *LARGE_FILES, *LESSON_FILES]).values(),
        live=[f"./{name}{query if name in shared else ''}" for name in (*live, "download.json")],
        large=list(find_files(site, LARGE_FILES)),
        query=query,
    )
    frame.write(site / "sw.js", script)


def write_download_sizes(site: Path, files: dict[str, Path]) -> None:
    """Write how much a page downloads in order to go live, from a server that compresses."""
    sizes = {}
    for name, path in files.items():
        data = path.read_bytes()
        sizes[name] = len(data if path.suffix == ".zst" else gzip.compress(data, 6))
    frame.write(site / "download.json", json.dumps({"bytes": sum(sizes.values()), "files": sizes}))
