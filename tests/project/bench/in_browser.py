"""Measure click latency in a browser: `python -m tests.project.bench.in_browser [NODES…]`.

This starts JupyterLab and headless Chromium, and clicks Back and Step in a view of a settled
cluster. A click is timed until the first frame after the view changes, so it includes the kernel,
the server and the page. Animations are turned off. After another 1,000 clicks, the benchmark
reports how much memory the page and the kernel have retained. These are wall times, so report the
machine's load with them.
"""

from __future__ import annotations

import os
import shutil
import sys
import tempfile
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from tests.views.browser.notebook import Notebook

CLICKS, LONG = 200, 1_000
USUAL = (3, 50, 1_000)
KINDS = ("cluster", "dashboard")

SOURCE = """
from tests.project.bench.bench_cluster import booted, deployment
c = booted({nodes})
c.apply(deployment({pods}))
c.settle(timeout=3600)
views.{kind}(c)
"""

CLICK = """async name => {
  const view = document.querySelector('.kl');
  const button = [...view.querySelectorAll('button')].find(b => b.ariaLabel === name);
  const changed = new Promise(done => {
    const watch = new MutationObserver(() => {
      watch.disconnect();
      requestAnimationFrame(() => setTimeout(done, 0));
    });
    watch.observe(view, {attributes: true, attributeFilter: ['data-event', 'data-part']});
  });
  const begun = performance.now();
  button.click();
  await changed;
  return performance.now() - begun;
}"""

RESIDENT = "int(open('/proc/self/statm').read().split()[1]) * 4096"


class Row(NamedTuple):
    """The results for one view and size: latency in milliseconds and memory growth in megabytes."""

    kind: str
    nodes: int
    median: float
    p95: float
    page: float
    kernel: float


def heap(notebook: Notebook) -> int:
    """Return the size of the page's JavaScript heap in bytes, after garbage collection."""
    tool = notebook.page.context.new_cdp_session(notebook.page)
    tool.send("Performance.enable")
    tool.send("HeapProfiler.collectGarbage")
    found = {row["name"]: row["value"] for row in tool.send("Performance.getMetrics")["metrics"]}
    tool.detach()
    return int(found["JSHeapUsedSize"])


def clicks(notebook: Notebook, count: int) -> list[float]:
    """Alternate between ten Backs and ten Steps, and return the milliseconds for each click."""
    names = ("Back", "Step")
    return [notebook.page.evaluate(CLICK, names[at // 10 % 2]) for at in range(count)]


def measure(notebook: Notebook, kind: str, nodes: int, count: int, long: int) -> Row:
    """Open a view and measure its click latency and memory growth."""
    pods = min(nodes * 2, 1_000)
    notebook.play(SOURCE.format(kind=kind, nodes=nodes, pods=pods))
    clicks(notebook, 20)
    times = sorted(clicks(notebook, count))
    before = heap(notebook), int(notebook.python(RESIDENT))
    clicks(notebook, long)
    after = heap(notebook), int(notebook.python(RESIDENT))
    page, kernel = ((b - a) / 1e6 for a, b in zip(before, after, strict=True))
    return Row(kind, nodes, times[count // 2], times[count * 95 // 100], page, kernel)


def main(*sizes: int) -> None:
    """Measure each view at each size and print a table."""
    from tests.views.browser.lab import Lab
    from tests.views.browser.notebook import Notebook

    chromium = shutil.which("chromium") or shutil.which("chromium-headless-shell")
    if chromium is None:
        sys.exit("no chromium: apt-get install chromium")
    print(f"load {os.getloadavg()[0]:.1f} on {os.cpu_count()} cores")
    print(
        f"{'view':10} {'nodes':>5} {'median ms':>9} {'p95 ms':>7} {'page MB':>8} {'kernel MB':>9}"
    )
    with tempfile.TemporaryDirectory() as folder:
        for nodes in sizes or USUAL:
            for kind in KINDS:
                with Lab(Path(folder), chromium, reduced_motion=True) as lab:
                    row = measure(Notebook(lab), kind, nodes, CLICKS, LONG)
                print(
                    f"{row.kind:10} {row.nodes:5} {row.median:9.0f} {row.p95:7.0f} "
                    f"{row.page:8.1f} {row.kernel:9.1f}",
                    flush=True,
                )


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
