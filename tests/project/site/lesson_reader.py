"""A reader of a lesson's page, who sends the messages of the site's scripts. It runs in Pyodide."""

import json
from base64 import b64decode, b64encode

from kubelab.learn.packs import packs
from kubelab.learn.playground import worker
from kubelab.views.dashboard_view.tabs import TABS

# What a curious reader types, apart from the solutions.
COMMANDS = """\
help; kubectl --help; kubectl get --help; kubectl version; kubectl cluster-info
kubctl get pods; kubectl gte pods; kubectl get pdos; kubectl get pods --wide
kubectl create deployment own --image=nginx; kubectl expose deployment own --port=80
kubectl run box --image=busybox -- sleep 999; kubectl run typo --image=ngnix; skip 10s
kubectl get all -A -o wide; kubectl describe nodes,deploy,svc,pods; kubectl events
kubectl get pod box -o yaml > box.yaml; kubectl diff -f box.yaml; kubectl apply -f box.yaml
kubectl get pods -o jsonpath='{.items[*].spec.nodeName}' --sort-by=.metadata.name
kubectl get pods -o custom-columns=N:.metadata.name; kubectl get pod box -o json | jq .spec
kubectl explain pod.spec.tolerations; kubectl api-resources; kubectl config view
kubectl logs deploy/own; kubectl top nodes; kubectl auth can-i get pods; kubectl get pods -v=8
kubectl exec box -- sh -c 'nslookup own; wget -qO- own; cat /etc/resolv.conf; ping -c1 own'
kubectl exec deploy/own -- curl -s own
kubectl create configmap own; kubectl create secret generic own --from-literal=a=b
kubectl create cronjob own --image=busybox --schedule='* * * * *' -- date
kubectl create job own --image=busybox -- date; kubectl autoscale deployment own --max=2
kubectl set image deploy/own nginx=nginx:1.27; kubectl rollout status deploy/own
kubectl rollout history deploy/own; kubectl rollout undo deploy/own
kubectl label node node-1 a=b; kubectl taint node node-1 a=b:NoSchedule
ls -l; cat box.yaml | sed s/a/b/ | awk '{print $1}' | sort | head; echo a | base64; date
etcdctl get /registry/pods/default/box; etcdctl endpoint status -w table
ssh node-1 crictl ps; ssh node-1 iptables-save; ssh node-1 journalctl -u kubelet
kubectl drain node-1 --ignore-daemonsets --force; kubectl uncordon node-1
kubectl edit deployment own"""


def format_solution(item):
    """Return the commands that solve a task, once the solution's files have been saved."""
    apply = f"kubectl apply -f {item.manifests}/\n" if item.solution_files else ""
    return apply + item.solution.text


class Reader:
    def __init__(self):
        self.page, self.copy = worker.page, None

    def post(self, **message):
        replies = json.loads(json.dumps(self.page.handle(message)))
        self.copy = replies[0].get("copy", self.copy)
        assert "error" not in (self.copy or {}), self.copy
        return replies[-1]

    def ask(self, what, **values):
        value = self.post(ask=1, what=what, **{"with": values})["value"]
        assert "error" not in value, value
        return value

    def open(self, what, name, **values):
        self.view = self.ask(what, name=name, **values)
        return self.view["whole"]

    def send(self, command, **values):
        reply = self.post(to=self.view["id"], content={"command": command, **values})["content"]
        assert "alert" not in reply, reply["alert"]
        return (
            self.send("wait")
            if reply.get("update", {}).get("head", {}).get("is_waiting")
            else reply
        )

    def type(self, text):
        return self.send("type", kind="feed", text=text)

    def read_task(self):
        return self.send("here")["task"]

    def solve(self, name, tab=""):
        self.open("task", name, tab=tab)
        for action in ("check", "hint", "files"):
            self.send("task", do=action)
        assert not self.read_task()["solved"]
        item = packs.load_item(*packs.resolve_location(name))
        for path, text in item.solution_files.items():
            self.send("task", do="save", name=path, text=text)
        self.type(format_solution(item))
        self.send("task", do="check")
        assert self.read_task()["solved"], self.read_task()["results"]

    def hand_in(self):
        report = self.ask("report", lesson="tour")
        reply = self.post(to=report["id"], content={"do": "save", "isHandIn": True})
        assert reply["content"]["succeeded"], reply["content"]
        return b64decode(reply["files"][0])

    def restore(self, data, name="my-work.zip", **fields):
        report = self.ask("report", lesson="tour")["id"]
        self.post(to=report, content={"do": "upload"}, files=[b64encode(data).decode()])
        return self.post(to=report, content={"do": "restore", "name": name, **fields})["content"]

    def finish(self, experiments, tasks):
        """Take each experiment to its verdict, solve each task, hand in, and load the work."""
        for name in experiments:
            head = self.open("figure", name, step=1000, choice="a")["head"]
            assert head["experiment"]["answer"], name
        for name, tab in tasks:
            self.solve(name, tab)
            self.send("task", do="save", name="notes.yaml", text="kind: Pod")
            self.send("check", text="kind: Pod")
        assert self.restore(self.hand_in())["succeeded"]
        assert not self.restore(b'\xef\xbb\xbf{"cells": []}', "empty.ipynb")["succeeded"]
        self.ask("load", file=self.copy["file"])

    def explore(self, name):
        """Type ordinary commands in a task, and open each of its tabs."""
        self.open("task", name)
        for line in COMMANDS.splitlines():
            self.type(line)
        for tab in TABS:
            self.send("tab", name=tab)
