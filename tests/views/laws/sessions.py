"""Random sessions in the workbench: several apps and namespaces, and clicks between actions."""

from functools import cache
from random import Random

from kubelab import Cluster
from tests.support.page import Page

TABS = ("map", "scheduler", "etcd", "dns", "node")
# No name is an ordinary word of a headline, so that a law can search for it.
APPS = {"web": "default", "cart": "default", "billing": "shop"}
LOOK = "kubectl get pods -A"


def format_deploy(app, namespace):
    return (
        f"kubectl -n {namespace} create deployment {app} --image=nginx:1.27 --replicas=2 && "
        f"kubectl -n {namespace} expose deployment {app} --port=80"
    )


@cache
def build_cluster():
    cluster = Cluster(nodes=3)
    cluster.kubectl("create namespace shop")
    for app, namespace in APPS.items():
        for command in format_deploy(app, namespace).split(" && "):
            cluster.kubectl(command.removeprefix("kubectl "))
    cluster.settle()
    return cluster


class Session:
    """`play` yields after each thing that the user does. `log` lists them for a failure's message.

    Attributes:
        apps: The namespace of each app that has ever existed.
        interrupts: Whether the user also clicks in the middle of a story.
        target: The app at which the latest action was aimed, or an empty string.
    """

    def __init__(self, seed, tabs=TABS, *, interrupts=False):
        self.interrupts = interrupts
        self.chance, self.tabs, self.cluster = Random(seed), tabs, build_cluster().fork()
        self.page, self.apps = Page(self.cluster.show()), dict(APPS)
        self.log, self.target = [f"seed {seed}"], ""

    @property
    def view(self):
        return self.page.live.view

    @property
    def tab(self):
        return self.page.live.root.tab

    def play(self, actions=4):
        """Yield `tab`, `click`, `action`, `step`, `finish`, `replay`, `undo` or `redo`."""
        chance = self.chance
        for _ in range(actions):
            yield self.open(chance.choice(self.tabs))
            yield self.click()
            yield self.open(chance.choice(self.tabs))
            is_typed = chance.random() < 0.8
            yield self.act(self.choose_command(), is_typed)
            for _ in range(chance.randint(0, 4)):
                yield self.press("step")
            if self.interrupts and chance.random() < 0.4:
                yield self.click()
            yield self.open(chance.choice(self.tabs))
            yield self.press("finish")
            for tab in chance.sample(self.tabs, len(self.tabs)):
                yield self.open(tab)
            detours = [(), ("replay", "step", "finish")] + [("undo", "redo")] * is_typed
            for command in chance.choice(detours):
                yield self.press(command)

    def type_on(self, actions):
        """Like `play`, but never press End. Also yield `look` and `request`."""
        chance = self.chance
        for _ in range(actions):
            kind = chance.choice(["action"] * 4 + ["look", "look", "request", "undo"])
            if kind == "action":
                yield self.act(self.choose_command())
            elif kind == "undo":
                if self.page.head["console"]["undo"]:
                    yield self.press("undo")
            else:
                self.act(LOOK if kind == "look" else self.choose_request())
                yield kind
            if chance.random() < 0.5:
                yield self.open(chance.choice(self.tabs))
            if chance.random() < 0.25:
                yield self.click()
            if chance.random() < 0.25:
                yield self.press("step")

    def choose_request(self):
        app = self.target = self.chance.choice(list(self.apps))
        return f"kubectl exec client -- wget -qO- -T1 {app}.{self.apps[app]}"

    def open(self, tab):
        self.log.append(f"tab {tab}")
        self.page.select("tab", tab)
        return "tab"

    def click(self):
        """Click on an object in the picture, or on the background if there is none."""
        pieces = self.view.picture().pieces
        items = sorted({(one.kind, one.name) for one in pieces if one.kind[:1].isupper()})
        item = self.chance.choice([one for one in items if one[1]] or [("", "")])
        self.log.append(f"click {item}")
        self.page.select(*item)
        return "click"

    def press(self, command):
        self.log.append(command)
        self.page.ask(command)
        while self.page.head["searching"]:
            self.page.ask(command)
        return command

    def act(self, line, is_typed=True):
        """Type a line, or run it as another cell would."""
        self.log.append(line if is_typed else f"from Python: {line}")
        if is_typed or not line.startswith("kubectl"):
            self.page.ask("type", kind="feed", text=line)
        else:
            self.cluster.run(1)
            for command in line.split(" && "):
                self.cluster.kubectl(command.removeprefix("kubectl "))
            self.page.live.refresh()
        return "action"

    def choose_command(self):
        chance, moment, number = self.chance, self.cluster.moment(), len(self.log)
        deployments = [d for d in moment.list("Deployment") if d["metadata"]["name"] in self.apps]
        if len(deployments) < 2 or chance.random() < 0.15:
            self.target = f"blog{number}"
            self.apps[self.target] = chance.choice(["default", "shop"])
            return format_deploy(self.target, self.apps[self.target])
        if chance.random() < 0.15:
            self.target, node = "", f"node-{chance.randint(1, 3)}"
            return chance.choice(
                [
                    f"kubectl taint node {node} team{number}=a:PreferNoSchedule",
                    f"kubectl create configmap colors{number} --from-literal=a=b",
                    "stop_node node-2",
                ]
            )
        deployment = chance.choice(deployments)
        app = self.target = deployment["metadata"]["name"]
        replicas = chance.choice([n for n in (1, 3, 5) if n != deployment["spec"]["replicas"]])
        commands = [
            *[f"scale deployment {app} --replicas={replicas}"] * 2,
            f"set env deployment/{app} ROUND={number}",
            f"set image deployment/{app} nginx=nginx:0.0.{number}",
            f"set resources deployment {app} --requests=cpu={50 + number}",
            f"delete pod -l app={app} --wait=false",
            f"set selector service {app} app=typo{number}",
            f"delete deployment,service {app}",
        ]
        return f"kubectl -n {self.apps[app]} {chance.choice(commands)}"
