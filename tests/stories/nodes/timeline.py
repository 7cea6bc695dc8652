"""Runs scenarios written in YAML and records what an observer would see as a timeline.

Each case has these fields:

- `fact`: one sentence that states the behavior being tested.
- `pod`: a pod spec, in which a container's `env` is a mapping. Alternatively, `apply` lists
  complete manifests.
- `steps`: the kubectl commands, faults and manifests to apply at given seconds.
- `until`: the duration in seconds.
- `nodes`: the number of nodes, 1 by default.
- `line`: the expected rows, each with its time in seconds from the start.

A row is a new pod or node state, or an Event with its count. Routine startup Events (Scheduled,
Pulling, Pulled, Created, Started) are omitted unless the case sets `starts: true`. Random
identifiers appear as `<uid>` and `<id>`. Times may be off by one second, but the text must match
exactly. A repeated Event message is omitted, and a repeated long state message becomes `…`.

`pytest --update-golden` regenerates the rows. Check them against each `fact` before committing.
"""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import yaml

from kubelab import Cluster
from kubelab.api.client.client import Client
from kubelab.api.objects import EMPTY, Obj, get
from kubelab.sim.kernel import SECOND

UID = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}")
ID = re.compile(r"\b[0-9a-f]{64}\b")
# A parenthesized state message that is long enough to be shown only once.
LONG = re.compile(r"\((?:[^()]|\([^()]*\)){50,}\)")
# The explicit YAML indentation lets the rows start with right-aligned numbers.
ROWS = "  line: |2\n"
STARTS = ("Scheduled", "Pulling", "Pulled", "Created", "Started")
PRESENT = (
    "kubelab/http:1",
    "kubelab/crash:1",
    "kubelab/sleep:1",
    "kubelab/job:1",
    "busybox:1",
    "nginx:1",
)
Row = tuple[float, str]


class Onlooker(Client):
    """Watches pods, nodes and Events like `kubectl get -w`, and records each change."""

    def __init__(self) -> None:
        super().__init__("onlooker", user="you")
        self.groups = ("system:masters",)
        self.since = 0
        self.rows: list[Row] = []
        # Messages that have already been recorded.
        self.said: dict[str, None] = {}
        self.tells_starts = False

    def start(self) -> None:
        super().start()
        self.told: dict[str, str] = {}
        self.begin()
        for kind in ("Pod", "Node", "Event"):
            self.inform(f"v1/{kind}").add_event_handler(f"on_{kind.lower()}")

    def begin(self) -> None:
        """Discard the earlier rows and start recording."""
        self.since, self.rows, self.said = self.now, [], {}

    def note_row(self, text: str) -> None:
        """Record a row at the current time."""
        text = ID.sub("<id>", UID.sub("<uid>", text)).replace("\n", " / ").rstrip()
        for message in LONG.findall(text):
            if message in self.said:
                text = text.replace(message, "(…)")
            self.said[message] = None
        self.rows.append(((self.now - self.since) / SECOND, text))

    def on_pod(self, old: Obj | None, new: Obj | None) -> None:
        """Record the pod's state if it has visibly changed."""
        obj = new or old or EMPTY
        text = "gone" if new is None else pod_row(new)
        self._new(f"pod {obj['metadata']['name']}", text)

    def on_node(self, old: Obj | None, new: Obj | None) -> None:
        obj = new or old or EMPTY
        self._new(f"node {obj['metadata']['name']}", "gone" if new is None else node_row(new))

    def _new(self, what: str, text: str) -> None:
        if self.told.get(what) != text:
            self.told[what] = text
            self.note_row(f"{what}: {text}")

    def on_event(self, old: Obj | None, new: Obj | None) -> None:
        """Record a new or repeated Event."""
        if new is None or new["reason"] == "TaintManagerEviction":
            # Taint-based eviction is covered by the controller tests.
            return
        if new["reason"] in STARTS and not self.tells_starts:
            return
        about = new["involvedObject"]
        count = get(new, "series", "count") or new.get("count") or 1
        part = re.sub(r".*\{(.*)\}", r" \1", about.get("fieldPath", ""))
        who, known = f"{about['name']}{part}", old is not None and old["message"] == new["message"]
        if known:
            self.note_row(f"{new['type']} {new['reason']} {who}: {count} times")
        else:
            self.note_row(f"{new['type']} {new['reason']} {who}: {new.get('message', '')}")


def pod_row(pod: Obj) -> str:
    """Summarize a pod's phase, readiness, reason and container states."""
    held = get(pod, "status", default=EMPTY)
    words = [held.get("phase", "")]
    rows = {row["type"]: row["status"] for row in held.get("conditions", ())}
    if rows.get("Ready") == "True":
        words.append("ready")
    if pod["metadata"].get("deletionTimestamp"):
        words.append(f"deleting {pod['metadata'].get('deletionGracePeriodSeconds')}s")
    text = " ".join(words)
    if held.get("reason"):
        text += f" {held['reason']} ({held.get('message', '')})"
    for field in ("initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses"):
        for row in held.get(field, ()):
            text += f"; {row['name']} {container_row(row)}"
    return text


def container_row(row: Obj) -> str:
    """Summarize a container's state, reason, exit code, message and restart count."""
    kind, state = next(iter(row["state"].items()))
    words = [kind]
    if kind == "terminated":
        words.append(str(state["exitCode"]))
    if state.get("reason"):
        words.append(state["reason"])
    if row["restartCount"]:
        words.append(f"restarts={row['restartCount']}")
    return " ".join(words) + (f" ({state['message']})" if state.get("message") else "")


def node_row(node: Obj) -> str:
    """Summarize a node's unhealthy conditions."""
    odd: dict[str, list[str]] = {}
    for row in get(node, "status", "conditions", default=()):
        if row["status"] != ("True" if row["type"] == "Ready" else "False"):
            text = f"{row['status']} {row['reason']} ({row['message']})"
            odd.setdefault(text, []).append(row["type"])
    return "; ".join(f"{' '.join(types)}: {text}" for text, types in odd.items()) or "well"


def _container(given: dict[str, Any]) -> dict[str, Any]:
    made = {"name": "c", "image": "kubelab/sleep:1", **given}
    if isinstance(made.get("env"), dict):
        made["env"] = [{"name": key, "value": str(text)} for key, text in made["env"].items()]
    return made


def manifests(case: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the manifests that a case applies first."""
    found = list(case.get("apply", ()))
    if "pod" in case:
        spec = dict(case["pod"] or {})
        metadata = {"name": "web", **spec.pop("metadata", {})}
        spec["containers"] = [_container(item) for item in spec.get("containers") or [{}]]
        if "initContainers" in spec:
            spec["initContainers"] = [_container(item) for item in spec["initContainers"]]
        found.append({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec})
    return found


def do(c: Cluster, step: Any) -> None:
    """Run one step: apply a manifest, write a node file, run kubectl or inject a fault."""
    if isinstance(step, list):
        for one in step:
            do(c, one)
    elif isinstance(step, dict) and "path" in step:
        c.write_file(step["node"], step["path"], step.get("text"))
    elif isinstance(step, dict):
        c.apply(step)
    elif step.startswith("kubectl "):
        c.kubectl(step.removeprefix("kubectl "))
    else:
        fault, *words = step.split()
        getattr(c.faults, fault)(*(int(w) if w.isdigit() else w for w in words))


def play(settled: Cluster, case: dict[str, Any]) -> list[Row]:
    """Run a case on a fork of a cluster that has an `Onlooker`, and return the rows."""
    c = settled.fork()
    onlooker = c.world.components["onlooker"]
    assert isinstance(onlooker, Onlooker)
    start = c.world.now
    onlooker.begin()
    onlooker.tells_starts = case.get("starts", False)
    if found := manifests(case):
        c.apply(found)
    for second, step in sorted((case.get("steps") or {}).items()):
        c.run(max(0, second - (c.world.now - start) / SECOND), quick=True)
        do(c, step)
    c.run(case["until"] - (c.world.now - start) / SECOND, quick=True)
    return onlooker.rows


def settled(nodes: int = 1, **options: Any) -> Cluster:
    """Build a settled cluster with an `Onlooker`."""
    c = Cluster(nodes=nodes, dns=False, **options)
    c.settle()
    # Most cases do not test image pulls, so pull their images to the first node in advance.
    images = [{"name": f"c{n}", "image": name} for n, name in enumerate(PRESENT)]
    c.apply(
        {
            "kind": "Pod",
            "apiVersion": "v1",
            "metadata": {"name": "first"},
            "spec": {"nodeName": "node-1", "containers": images},
        }
    )
    c.run(20)
    c.delete("Pod", "first")
    c.run(30)
    c.world.add(Onlooker())
    c.run(10)
    return c


def load(path: Path) -> list[dict[str, Any]]:
    found: list[dict[str, Any]] = yaml.safe_load(path.read_text())
    return found


def written(rows: list[Row]) -> str:
    """Format rows as they appear in a case file."""
    return "".join(f"    {round(when):>5}  {text}\n" for when, text in rows)


def differences(case: dict[str, Any], rows: list[Row]) -> list[str]:
    """Describe each row that differs from the expected timeline."""
    wanted = [line.split(maxsplit=1) for line in case.get("line", "").splitlines()]
    found = []
    for place in range(max(len(wanted), len(rows))):
        when, text = rows[place] if place < len(rows) else (0.0, "(nothing)")
        said, words = wanted[place] if place < len(wanted) else ("0", "(nothing)")
        if text != words or abs(when - int(said)) > 1:
            found.append(f"{said:>5} {words}\n  is {when:.1f} {text}")
    return found


def rewrite(path: Path, found: dict[str, list[Row]]) -> None:
    """Replace the rows of the cases identified by `fact`, and keep the rest of the file."""
    parts = path.read_text().split("- fact: ")
    for place, part in enumerate(parts[1:], 1):
        head = part.partition(ROWS)[0]
        fact = yaml.safe_load("- fact: " + head)[0]["fact"]
        if fact in found:
            parts[place] = head.rstrip("\n") + "\n" + ROWS + written(found[fact]) + "\n"
    path.write_text("- fact: ".join(parts).rstrip("\n") + "\n")
