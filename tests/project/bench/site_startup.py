"""Compare how quickly two builds of the website appear, and the memory of their live tabs.

    python -m tests.project.bench.site_startup BASELINE_FOLDER NEW_FOLDER [--rounds N] [--mbit N]

Each round visits both builds with an empty cache, in alternating order. The times are medians of
wall time, so only their ratio is meaningful. The memory is what the tab's process shares with no
other, which only Linux reports. The exit status is 1 if a ratio exceeds `MAX_RATIO`.
"""

from __future__ import annotations

import argparse
import functools
import gzip
import http.server
import shutil
import statistics
import sys
import threading
import time
from collections import defaultdict
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from playwright.sync_api import Browser

MAX_RATIO = 1.25
# Each page's address, and the moments that are measured on it.
PAGES = {
    "front page": ("", ["first picture"]),
    "playground": ("play/", ["first picture", "live cluster"]),
}
LESSON = "lessons/kubelet/"
CHUNK_BYTES = 65_536
# Record the first frame that has a picture, and the moment at which the cluster is live.
OBSERVE = """
window.times = {};
new MutationObserver(() => {
  if (!times.pending && document.querySelector('img[src^="data:"], .kl-drawing svg g')) {
    times.pending = true;
    requestAnimationFrame(() => { times["first picture"] = performance.now(); });
  }
  if (document.documentElement.dataset.kubelab === "live")
    times["live cluster"] ??= performance.now();
}).observe(document, {subtree: true, childList: true, attributes: true});
"""


@functools.cache
def compress(path: Path) -> bytes:
    return gzip.compress(path.read_bytes(), 0 if path.suffix in (".zst", ".zip") else 6)


class Handler(http.server.SimpleHTTPRequestHandler):
    """Serves compressed files over one shared link of limited bandwidth, as a web host would."""

    bytes_per_second = 0.0
    link = threading.Lock()
    extensions_map = {".mjs": "text/javascript", ".wasm": "application/wasm"}

    def do_GET(self) -> None:
        path = Path(self.translate_path(self.path))
        path = path / "index.html" if path.is_dir() else path
        if not path.is_file():
            self.send_error(404)
            return
        body = compress(path)
        self.send_response(200)
        self.send_header("Content-Type", self.guess_type(path))
        self.send_header("Content-Encoding", "gzip")
        self.send_header("Cache-Control", "max-age=600")
        self.end_headers()
        try:
            for start in range(0, len(body), CHUNK_BYTES):
                chunk = body[start : start + CHUNK_BYTES]
                if self.bytes_per_second:
                    with self.link:
                        time.sleep(len(chunk) / self.bytes_per_second)
                self.wfile.write(chunk)
        except ConnectionError:
            pass  # The visit has ended.

    def log_message(self, *_: object) -> None:
        pass


def serve(folder: Path) -> str:
    handler = functools.partial(Handler, directory=str(folder))
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return f"http://127.0.0.1:{server.server_port}/"


def measure_live_lesson(browser: Browser, url: str) -> float:
    """Start a lesson's task, and return the private memory of its tab in megabytes."""
    with browser.new_context() as context:
        context.set_default_timeout(300_000)
        page = context.new_page()
        page.goto(url + LESSON)
        for label in ("Start the task", "Go live"):
            page.get_by_role("button", name=label).click()
        page.wait_for_selector(".task.live .kl:not([aria-busy])")
        page.wait_for_timeout(2000)
        processes = browser.new_browser_cdp_session().send("SystemInfo.getProcessInfo")
        tabs = [one["id"] for one in processes["processInfo"] if one["type"] == "renderer"]
        return max(map(read_private_megabytes, tabs))


def read_private_megabytes(pid: int) -> float:
    rows = Path(f"/proc/{pid}/smaps_rollup").read_text("ascii").splitlines()
    return sum(int(row.split()[1]) for row in rows if row.startswith("Private_")) * 1024 / 1e6


def main() -> int:
    from playwright.sync_api import sync_playwright

    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("folders", type=Path, nargs=2)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--mbit", type=float, default=0, help="bandwidth; unlimited by default")
    options = parser.parse_args()
    Handler.bytes_per_second = options.mbit * 1e6 / 8
    for folder in options.folders:
        for path in (*folder.glob("*.*"), *folder.glob("pyodide/*")):
            compress(path.resolve())
    urls = [serve(folder.resolve()) for folder in options.folders]
    samples = defaultdict(lambda: ([], []))
    chromium = shutil.which("chromium-headless-shell") or shutil.which("chromium")
    with sync_playwright() as playwright:
        browser = playwright.chromium.launch(executable_path=chromium, args=["--disable-gpu"])
        for number in range(options.rounds):
            builds = (0, 1) if number % 2 else (1, 0)
            for build in builds if sys.platform == "linux" else ():
                megabytes = measure_live_lesson(browser, urls[build])
                samples["live lesson", "private memory", "MB"][build].append(megabytes)
            for name, (path, moments) in PAGES.items():
                for build in builds:
                    with browser.new_context() as context:
                        page = context.new_page()
                        page.add_init_script(OBSERVE)
                        page.goto(urls[build] + path, wait_until="commit")
                        for moment in moments:
                            is_done = f"window.times?.['{moment}']"
                            page.wait_for_function(is_done, timeout=300_000, polling=200)
                            times = page.evaluate("times")
                            samples[name, moment, "ms"][build].append(times[moment])
        browser.close()
    ratios = []
    for (name, moment, unit), values in samples.items():
        before, after = map(statistics.median, values)
        ratios.append(after / before)
        figures = f"{before:.0f} {unit}, {after:.0f} {unit}, {ratios[-1]:.2f}x"
        sys.stdout.write(f"{name}, {moment}: {figures}\n")
    return int(max(ratios) > MAX_RATIO)


if __name__ == "__main__":
    sys.exit(main())
