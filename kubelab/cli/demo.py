"""`kubelab demo`: trace a Deployment from `apply` to its first HTTP response.

The demo applies a Deployment and a Service to a new cluster, then calls the Service by name from
another pod. It prints the chapters of both stories, as the map and the DNS view tell them, and
the keys that the first one added to etcd.
"""

from __future__ import annotations

import textwrap
from collections.abc import Iterable
from typing import TextIO

from kubelab import views
from kubelab.cluster.cluster import Cluster
from kubelab.explain.chapters.chapter import Chapter

MAX_WIDTH = 100
WEB = """
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 3
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
      - {name: web, image: "kubelab/http:1", ports: [{containerPort: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{port: 80, targetPort: 8080}]
"""
CLIENT = """
apiVersion: v1
kind: Pod
metadata: {name: client}
spec:
  containers: [{name: client, image: "kubelab/sleep:1"}]
"""


class EventPrinter:
    """Prints the sections of the demo."""

    def __init__(self, out: TextIO, cluster: Cluster) -> None:
        self.out = out
        self.cluster = cluster
        self.use_color = out.isatty()

    def print_heading(self, text: str) -> None:
        self.out.write(f"\n{text}\n{'-' * len(text)}\n")

    def print_chapters(self, chapters: Iterable[Chapter]) -> None:
        """Print each chapter's time and title, with its reason below."""
        for chapter in chapters:
            time = f"{(chapter.ns - self.cluster.world.epoch) / 1e9:7.3f} s  "
            indent = " " * len(time)
            lines = _wrap(f"{chapter.title}.", time, indent)
            if self.use_color:
                lines = [f"\033[1m{line}\033[0m" for line in lines]
            lines += _wrap(chapter.why, indent, indent)
            self.out.writelines(f"{line}\n" for line in lines)

    def print_keys(self, since: int) -> None:
        """Print each key that was written after a revision, with its writers in order."""
        writers: dict[str, list[str]] = {}
        for change in self.cluster.changes(since=since):
            writers.setdefault(change.key, []).append(change.writer.partition("/")[0])
        width = max(map(len, writers))
        self.out.write(f"  {'KEY':{width}}  WRITES  BY\n")
        for key, names in writers.items():
            self.out.write(f"  {key:{width}}  {len(names):6}  {', '.join(dict.fromkeys(names))}\n")


def run_demo(out: TextIO, *, seed: int = 0) -> int:
    """Run the demo and return the exit status."""
    cluster = Cluster(nodes=3, seed=seed)
    cluster.apply(CLIENT)
    cluster.settle()
    printer = EventPrinter(out, cluster)
    out.write("Started a cluster with 3 nodes, CoreDNS and a pod named client.\n")
    printer.print_heading("You apply a Deployment with 3 replicas and a Service")
    out.write(textwrap.indent(WEB.lstrip(), "  ") + "\n")
    revision = cluster.revision
    cluster.apply(WEB)
    cluster.settle()
    printer.print_chapters(views.architecture(cluster).chapters)
    printer.print_heading("What the API server stored in etcd, apart from Events and heartbeats")
    printer.print_keys(revision)
    printer.print_heading("From pod client: curl http://web/")
    out.write("  curl asks DNS for the name's IPv4 (A) and IPv6 (AAAA) addresses.\n\n")
    exchange = cluster.curl("default/client", "http://web/")
    printer.print_chapters(views.dns(cluster).chapters)
    out.write(
        "\nRun `kubelab lab` to open the course, and step through such stories with pictures.\n"
    )
    return 0 if exchange.status == 200 else 1


def _wrap(text: str, start: str, indent: str) -> list[str]:
    return textwrap.wrap(
        text, MAX_WIDTH, initial_indent=start, subsequent_indent=indent, break_on_hyphens=False
    )
