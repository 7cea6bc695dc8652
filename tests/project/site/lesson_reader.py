"""A reader of a lesson's page, who sends the messages of the site's scripts. It runs in Pyodide."""

import json
from base64 import b64decode

from kubelab.learn.packs import packs
from kubelab.learn.playground import worker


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
        self.type(packs.load_item(*packs.resolve_location(name)).solution.text)
        self.send("task", do="check")
        assert self.read_task()["solved"], self.read_task()["results"]

    def hand_in(self):
        report = self.ask("report", lesson="tour")
        reply = self.post(to=report["id"], content={"do": "save", "isHandIn": True})
        assert reply["content"]["succeeded"], reply["content"]
        return b64decode(reply["files"][0])

    def finish(self, experiments, tasks):
        """Take each experiment to its verdict, solve each task, hand in, and load the work."""
        for name in experiments:
            head = self.open("figure", name, step=1000, choice="a")["head"]
            assert head["experiment"]["answer"], name
        for name, tab in tasks:
            self.solve(name, tab)
            self.send("task", do="save", name="notes.yaml", text="kind: Pod")
            self.send("check", text="kind: Pod")
        self.hand_in()
        self.ask("load", file=self.copy["file"], stored=self.copy["digest"])
