"""Record the verdict that a program reads. Run this here, with release ab7a3c9 on PYTHONPATH."""

import functools
import json
from pathlib import Path

from kubelab import Cluster

TABS = ("map", "scheduler", "etcd", "dns", "node")
STORIES = {
    "finished": lambda c: c.kubectl("scale deployment web --replicas=3"),
    "stuck": lambda c: c.kubectl("set image deployment web nginx=nginx:nope"),
    "unschedulable": lambda c: c.kubectl("set resources deployment web --requests=cpu=99"),
    "request": lambda c: c.curl("client", "http://web/"),
    "failed": lambda c: c.curl("client", "http://wbe/"),
}


@functools.cache
def boot():
    cluster = Cluster(nodes=2)
    cluster.kubectl("create deployment web --image=nginx:1.27 --replicas=2")
    cluster.kubectl("expose deployment web --port=80")
    cluster.kubectl("run client --image=busybox -- sleep infinity")
    cluster.settle()
    cluster.run(10)
    return cluster


def open_workbench(story, tab):
    cluster = boot().fork()
    STORIES[story](cluster)
    workbench = cluster.show()
    workbench.select("tab", tab)
    return workbench


if __name__ == "__main__":
    labels = {
        story: {tab: open_workbench(story, tab).end().chapters[-1].label for tab in TABS}
        for story in STORIES
    }
    Path("verdicts.json").write_text(json.dumps(labels, indent=1) + "\n")
