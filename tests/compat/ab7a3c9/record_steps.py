"""Record where a program's calls land. Run this here, with release ab7a3c9 on PYTHONPATH.

`steps.json` has the programs of each scene. A program begins on a new view without `by`, and each
of its lines is stored with the event at which it lands. Words and pictures are free to change.
"""

import functools
import json
import re
from pathlib import Path

from kubelab import Cluster, views

SETUP = (
    "create deployment web --image=nginx:1.27 --replicas=2",
    "expose deployment web --port=80",
    "run client --image=busybox -- sleep infinity",
)
ACTIONS = {
    "create": lambda c: c.kubectl("create deployment shop --image=httpd --replicas=2"),
    "scale": lambda c: c.kubectl("scale deployment web --replicas=3"),
    "delete": lambda c: c.kubectl(f"delete pod {find_web_pod(c)} --wait=false"),
    "run": lambda c: c.kubectl("run solo --image=redis"),
    "put": lambda c: c.terminal("etcdctl put color blue"),
    "lookup": lambda c: c.dns.resolve("web", pod="client"),
    "request": lambda c: c.curl("client", "http://web/"),
    "load": lambda c: (c.load.start("http://web/", rps=10), c.run(30)),
}
# These return when they are finished, so there is no unsettled cluster to open a view on.
IMMEDIATE = ("put", "lookup", "request", "load")
# Each view, with the action that it is opened on.
VIEWS = {
    "architecture": (views.architecture, "create"),
    "cluster": (views.cluster, "scale"),
    "controllers": (views.controllers, "delete"),
    "dns": (views.dns, "lookup"),
    "dns-with-name": (lambda c: views.dns(c, pod="client", name="web"), "lookup"),
    "etcd": (views.etcd, "scale"),
    "kubelet": (views.kubelet, "run"),
    "load": (views.load, "load"),
    "owners": (views.owners, "scale"),
    "raft": (views.raft, "put"),
    "scheduler": (views.scheduler, "create"),
    "side-by-side": (lambda c: views.side_by_side(boot(1).fork(), c), "scale"),
    "timeline": (views.timeline, "scale"),
    "traffic": (views.traffic, "request"),
    "traffic-with-url": (lambda c: views.traffic(c, "client", url="http://web/"), "request"),
    "workbench": (views.dashboard, "create"),
}
# Every method is once the first call to a view, because that call takes the view from its chapters.
# `reopen` returns to the present and opens a new view, which is cheaper than a new cluster.
FORWARD = "step(); step(); step(3); back(); play(); replay().step(); reopen; play(2); back()"
AROUND = (
    "replay().step(); step(); step(4); back(); reopen; "
    "export(3); back(); export(2); back(2); step(); mine(); step(2); first(); step(); reopen; "
    "first(); step(2); back(); reopen; "
    "mine(); step(); play(); reopen; "
    "jump(middle); back(2); step()"
)
# On its other tabs, that release's workbench stepped a hidden map, which was wrong. What is right
# is that `frame` is the map's, and that the cluster advances if a tab has nothing to step through.
TAB_PROGRAMS = {
    "scheduler settled": "jump(middle)",
    "etcd settled": "jump(middle)",
    "node settled": "jump(middle)",
    "dns unsettled": "step(); step(2)",
}


def find_web_pod(cluster):
    return cluster.list("Pod", selector="app=web")[0]["metadata"]["name"]


@functools.cache
def boot(members):
    cluster = Cluster(nodes=2, etcd=members)
    for line in SETUP:
        cluster.kubectl(line)
    cluster.settle()
    cluster.run(10)
    return cluster


@functools.cache
def prepare(action, state):
    """Return a cluster after an action, and the ID of the event halfway through what followed."""
    cluster = boot(3 if action == "put" else 1).fork()
    start = len(cluster.trace)
    ACTIONS[action](cluster)
    if state == "settled":
        cluster.settle()
    return cluster, (start + len(cluster.trace)) // 2


class Scene:
    """A new view, such as `etcd settled`, or `workbench etcd settled` for a tab."""

    def __init__(self, name):
        kind, *self.tabs, state = name.split()
        self.open_view, action = VIEWS[kind]
        prepared, self.middle = prepare(action, state)
        self.cluster = prepared.fork()
        self.view = self.open_view(self.cluster)
        self.has_frame = kind in ("architecture", "cluster", "workbench")
        for tab in self.tabs:
            self.view.select("tab", tab)

    def run(self, line):
        """Run a line of a program, and describe where it lands."""
        if line == "reopen":
            self.view = self.open_view(self.view.now().cluster)
            return ""
        if match := re.fullmatch(r"export\((\d+)\)", line):
            return self.export(int(match[1]))
        names = {"view": self.view, "middle": self.middle, "chapter": self.find_chapter}
        eval(f"view.{line}", names)
        facts = [f"cluster at {self.describe_event(len(self.cluster.trace))}"]
        if self.has_frame:
            facts.append(describe_frame(self.view.frame))
        if not self.tabs:
            cursor = self.view.cursor
            facts.insert(0, self.describe_step(cursor.focus, cursor.part + 1, cursor.event))
        return "; ".join(facts)

    def export(self, steps):
        page = views.export(self.view, steps=steps)
        records = json.loads(re.search(r'id="record">(.*?)</script>', page)[1])
        heads = [after["head"] for _, after in records[0]["steps"]]
        return "; ".join(self.describe_step(h["focus"], h["part"], h["event"]) for h in heads)

    def describe_event(self, number):
        if not number:
            return "the beginning"
        event = self.cluster.trace[number - 1]
        seconds = (event.ns - self.cluster.trace[0].ns) / 1e9
        return f"{seconds:.6f} {event.target} {event.verb}"

    def describe_step(self, focus, part, drawn):
        text = f"{self.describe_event(focus)}, part {part}"
        return text if drawn == focus else f"{text}, drawn at {self.describe_event(drawn)}"

    def find_chapter(self, event, earlier):
        """Return a chapter's index by its first event, because a story can gain or lose others."""
        starts = [self.describe_event(chapter.start) for chapter in self.view.chapters]
        return [index for index, start in enumerate(starts) if start == event][earlier]

    def list_chapter_lines(self):
        """Yield lines that open the second and third chapters, or a shorter story's last two."""
        starts = [self.describe_event(chapter.start) for chapter in self.view.chapters]
        for index in range(len(starts))[:3][-2:]:
            earlier = starts[:index].count(starts[index])
            yield f"open_chapter(chapter({starts[index]!r}, {earlier})).step()"
            yield from ("step()", "reopen")


def describe_frame(frame):
    """Describe the keys that the compatibility policy promises."""
    facts = [f"{key} {frame[key]}" for key in ("revision", "down") if key in frame]
    if "tray" in frame:
        facts.append(f"{len(frame['tray'])} in the tray")
    facts.append(f"{len(frame['nodes'])} nodes")
    for node in frame["nodes"]:
        if "shares" in node:
            requested, allocatable = node["requested"]["value"], node["allocatable"]["value"]
            facts.append(f"{requested} of {allocatable} {node['shares']}")
    return ", ".join(facts)


def record_program(name, lines):
    scene, landings = Scene(name), []
    for line in lines:
        try:
            landings.append([line, scene.run(line)])
        except ValueError as error:
            # Without a name or a URL, these views refused to step past their last step. No program
            # relies on that, so the line is left out, and the program goes on in a new view.
            assert name in ("dns settled", "traffic settled"), error
            landings.append(["reopen", scene.run("reopen")])
    return landings


def main():
    scenes = {}
    forward, around = FORWARD.split("; "), AROUND.split("; ")
    for kind, (_, action) in VIEWS.items():
        if action not in IMMEDIATE:
            scenes[f"{kind} unsettled"] = [forward, around]
        name = f"{kind} settled"
        scenes[name] = [forward, [*Scene(name).list_chapter_lines(), *around]]
    scenes |= {f"workbench {name}": [text.split("; ")] for name, text in TAB_PROGRAMS.items()}
    record = {
        name: [record_program(name, lines) for lines in programs]
        for name, programs in scenes.items()
    }
    text = json.dumps(record, indent=1)
    # One line for each call keeps the file readable.
    text = re.sub(r'\[\s+(".*"),\s+(".*")\s+\]', r"[\1, \2]", text)
    Path("steps.json").write_text(text + "\n")


if __name__ == "__main__":
    main()
