"""Run the timelines in `tests/stories/timelines/*.txt` and render their actual results.

A timeline's header gives its subject, the number of nodes, and what to observe (see `reader.py`).
Each command after the header starts with `$` and is one of the following:

- a kubectl command
- `apply`, with names from `manifests.py`
- `fault`, with a method of `c.faults` and its arguments
- `request`, with an HTTP method and a path
- `wait`

The commands are followed by the time to wait and the rows expected in that time. A timeline passes
if running it reproduces the same text.

`python -m tests.stories.timelines.play NAME…` overwrites timelines with their actual results. Check
new results against the Kubernetes source before you trust them.
"""

from __future__ import annotations

import sys
from pathlib import Path

from kubelab import Cluster, KubectlError
from tests.stories.timelines.manifests import MANIFESTS
from tests.stories.timelines.reader import Timeline

HERE = Path(__file__).parent
SECONDS = 30


def stories() -> list[str]:
    """Return the names of all timelines."""
    return sorted(path.stem for path in HERE.glob("*.txt"))


def read(name: str) -> str:
    return (HERE / f"{name}.txt").read_text(encoding="utf-8")


def do(cluster: Cluster, command: str) -> str:
    """Run one command, and return kubectl's error message if there is one."""
    verb, _, rest = command.partition(" ")
    if verb == "apply":
        cluster.apply([MANIFESTS[name] for name in rest.split()])
    elif verb == "fault":
        call, *names = rest.split()
        getattr(cluster.faults, call)(*names)
    elif verb == "request":
        method, path = rest.split()
        cluster.request(method, path)
    elif verb != "wait":
        try:
            cluster.kubectl(command)
        except KubectlError as error:
            return str(error)
    return ""


def play(text: str) -> str:
    """Run a timeline and return its text with the actual results."""
    head, *scenes = text.split("\n$ ")
    settings = dict(line.split(": ", 1) for line in head.splitlines() if ": " in line[:10])
    cluster = Cluster(int(settings.get("nodes", "3")), dns=False)
    cluster.settle()
    timeline = Timeline(cluster, *settings["see"].split(", "))
    told = [head.rstrip("\n")]
    refusals: list[str] = []
    for scene in scenes:
        command, *rows = scene.splitlines()
        if not refusals:
            timeline.mark()
        refusals.append(do(cluster, command))
        told.append(f"\n$ {command}" if len(refusals) == 1 else f"$ {command}")
        if refusals[-1]:
            told.append(refusals[-1].rstrip())
        waits = next((row for row in rows if row.startswith("# ")), "")
        if waits:
            told += [waits, *timeline.run(float(waits.split()[1])).splitlines()]
            refusals = []
    return "\n".join(told) + "\n"


if __name__ == "__main__":
    for name in sys.argv[1:]:
        (HERE / f"{name}.txt").write_text(play(read(name)), encoding="utf-8")
