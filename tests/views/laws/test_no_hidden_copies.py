"""No accepted change is lost, and the picture shows the terminal's cluster unless it says so.

A walk uses only the page's messages. Each change creates a ConfigMap with a new name, so that it
can be recognized wherever it ends up.
"""

from functools import cache
from random import Random

import pytest

from kubelab.explain.past import find_object
from kubelab.learn.playground import worker
from kubelab.views.core.widgets.widget import refresh_stale_views
from tests.project.site.test_lab import Browser, worker_environment  # noqa: F401
from tests.support.boots import fork_settled
from tests.support.page import Page
from tests.support.tiers import mark_others

pytestmark = pytest.mark.slow

STEPS = 22
APP = "kubectl create deployment web --image=nginx; kubectl expose deployment web --port=80"
MANIFEST = "{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {}}}}}"
TABS = ("map", "map", "scheduler", "etcd", "dns", "node")


def list_changes(cluster):
    names = (one["metadata"]["name"] for one in cluster.moment().list("ConfigMap", "default"))
    return {name for name in names if name.startswith("change-")}


def get_selector(cluster):
    return find_object(cluster.moment(), "Service", "default/web")["spec"]["selector"]["app"]


@cache
def build_app():
    cluster = fork_settled(nodes=2)
    cluster.terminal(f"{APP}; settle")
    return cluster


class Sandbox:
    def __init__(self):
        self.cluster = build_app().fork()
        self.page = Page(self.cluster.show())

    @property
    def live(self):
        return self.page.live

    def ask(self, command, **content):
        return self.page.ask(command, **content)

    def type(self, line):
        return self.ask("type", kind="feed", text=line)

    def list_in_terminal(self):
        return self.type("kubectl get configmaps -o name")["screen"].rpartition("-o name")[2]

    def reload(self, chance):
        """Reload the page or run `c.show()` again. Return whether the user has been warned."""
        if chance.random() < 0.6:
            self.page.close = lambda: None
            self.live.close()
            self.page = Page(self.cluster.show())
            refresh_stale_views()
        return False


class Playground:
    def __init__(self):
        self.browser = Browser()
        self.browser.run(APP)
        self.browser.ask("tick", seconds=10)
        self.browser.ask("open")

    @property
    def live(self):
        return self.browser.page.live

    @property
    def cluster(self):
        return self.browser.page.cluster

    def ask(self, command, **content):
        reply = self.browser.reply(command, **content)
        assert "alert" not in reply, reply["alert"]
        return reply

    def type(self, line):
        self.browser.run(line)
        return {}

    def list_in_terminal(self):
        return self.browser.run("kubectl get configmaps -o name")

    def reload(self, chance):
        # play.mjs asks before the page closes if the header lists a fork.
        has_asked = bool(self.ask("whole")["update"]["head"]["forks"])
        visit = self.browser.ask("state", is_shared=False)
        self.browser = Browser()
        assert not self.browser.ask("restore", link=visit, trusted=True, is_shared=False)["differs"]
        self.browser.ask("open")
        return has_asked


class Walk:
    def __init__(self, host, seed):
        self.host, self.chance, self.accepted, self.count = host, Random(seed), set(), 0

    @property
    def head(self):
        return self.host.ask("whole")["update"]["head"]

    @property
    def worked_on(self):
        """The cluster that the screen says the controls change."""
        return self.host.live.view.owner.cluster if self.head["copy"] else self.host.cluster

    def answer(self, reply):
        """Choose any of a question's offers, and return whether the request has gone through."""
        if (refusal := reply.get("refusal")) and refusal["offers"]:
            _, where = self.chance.choice(refusal["offers"])
            return "refusal" not in self.host.ask(**refusal["request"] | {"where": where})
        return not refusal

    def click(self, command, **content):
        for _ in range(self.chance.choice([1, 1, 2])):
            self.host.ask(command, **content)

    def finish(self):
        while self.host.ask("finish").get("update", {}).get("head", {}).get("searching"):
            pass

    def change(self):
        self.count += 1
        name, is_typed = f"change-{self.count}", self.chance.random() < 0.5
        if is_typed:
            reply = self.host.type(f"kubectl create configmap {name}")
        else:
            value = {"text": MANIFEST.format(name)}
            reply = self.host.ask("control", name="add-manifest", value=value)
        assert self.answer(reply)
        is_beside = is_typed and isinstance(self.host, Playground)
        assert name in list_changes(self.host.cluster if is_beside else self.worked_on)
        self.accepted.add(name)

    def go_back(self):
        self.finish()
        self.click(self.chance.choice(["back", "replay"]))

    def switch_tab(self):
        self.click("tab", name=self.chance.choice(TABS))

    def fork(self):
        self.click("fork")
        assert self.head["copy"] == "fork"

    def leave(self):
        was_preview = self.head["preview"]
        self.host.ask("leave")
        assert was_preview or not self.head["copy"], "forks do not nest"
        self.click("leave")

    def return_to_fork(self):
        if forks := self.head["forks"]:
            self.click("return", index=self.chance.choice(forks)["index"])
            assert self.head["copy"] == "fork"

    def mend(self):
        self.host.ask("tab", name="map")
        self.host.ask("now")
        self.answer(self.host.type("kubectl set selector service web app=wbe"))
        self.finish()
        if "mend" not in [one["name"] for one in self.head["controls"].get("picture", ())]:
            return
        self.click("control", name="mend")
        assert self.head["preview"] and get_selector(self.worked_on) == "wbe"
        if self.chance.random() < 0.7:
            assert self.answer(self.host.ask("control", name="apply"))
            assert get_selector(self.worked_on) == "web" and not self.head["preview"]

    def undo(self):
        cluster = self.worked_on
        before, reply = list_changes(cluster), self.host.ask("undo")
        if "refusal" in reply:
            self.answer(reply)
        elif self.chance.random() < 0.5:
            self.host.ask("redo")
            assert list_changes(cluster) == before
        else:
            assert len(before - list_changes(cluster)) <= 1 and self.head["console"]["redo"]
        self.accepted -= before - list_changes(cluster)

    def reload(self):
        own = list_changes(self.host.cluster)
        if self.host.reload(self.chance):
            self.accepted &= own

    def take_step(self):
        weights = {
            self.change: 7,
            self.go_back: 3,
            self.switch_tab: 1,
            self.fork: 2,
            self.leave: 3,
            self.return_to_fork: 2,
            self.mend: 2,
            self.undo: 2,
            self.reload: 1,
        }
        self.chance.choices(list(weights), list(weights.values()))[0]()
        head = self.head
        if not (head["copy"] or head["preview"]):
            assert self.host.live.view.cluster is self.host.cluster

    def collect_changes(self):
        """Return the changes in the user's cluster, and in each fork that a button brings back."""
        for _ in range(2):
            self.host.ask("leave")
        changes = list_changes(self.host.live.view.cluster)
        listed = {line.partition("/")[2] for line in self.host.list_in_terminal().split()}
        assert {name for name in listed if name.startswith("change-")} == changes
        for fork in self.head["forks"]:
            self.host.ask("return", index=fork["index"])
            changes |= list_changes(self.host.live.view.cluster)
        return changes


@pytest.mark.parametrize("seed", mark_others(range(15), "sweep", keep=1))
@pytest.mark.parametrize("host", [Sandbox, Playground])
def test_no_work_is_lost_and_every_copy_is_named(host, seed, monkeypatch):
    monkeypatch.setattr(worker, "page", worker.page)
    walk = Walk(host(), seed)
    for _ in range(STEPS):
        walk.take_step()
    assert walk.accepted <= walk.collect_changes()
