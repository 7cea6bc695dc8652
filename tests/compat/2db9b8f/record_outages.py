"""Record an attempt at each task in which a part of the control plane stops.

Run this here, with release 2db9b8f on PYTHONPATH. Each attempt is a link to the playground. After
the repair, it names the cluster's pods, so a replay has to generate the same names.
"""

import json
import os
import tempfile
from pathlib import Path

from tests.project.site.test_lab import Browser

TASKS = """
00/repair 02/symptom 31/unfinished assemble/unfinished etcd/survive-two
cka/all-pending cka/api-server-down cka/create-cluster cka/etcd-quorum cka/highly-available
cka/renew-certificates cka/restore-etcd cka/save-snapshot cka/upgrade-control-plane
"""


def list_pods(cluster):
    pods = [pod["metadata"] for pod in cluster.moment().list("Pod")]
    return {
        f"{pod['name']} -n {pod['namespace']}": "seen" in pod.get("annotations", {}) for pod in pods
    }


def record(task):
    browser = Browser()
    browser.ask("reset", item=task)
    browser.ask("open")
    browser.run("kubectl get pods")
    browser.run(browser.page.session.item.solution.text)
    browser.run("skip 1m")
    browser.run("kubectl create deployment later -n kube-public --image=nginx")
    browser.run("skip 20s")
    for pod in list_pods(browser.page.cluster):
        browser.run(f"kubectl annotate pod {pod} seen=yes")
    link, pods = browser.ask("state"), list_pods(browser.page.cluster)
    return {"link": link, "pods": pods, "checks": browser.check()}


if __name__ == "__main__":
    target = Path("outages.json").resolve()
    with tempfile.TemporaryDirectory() as scratch:
        os.chdir(scratch)
        target.write_text(json.dumps({task: record(task) for task in TASKS.split()}) + "\n")
