"""The Python side of the playground, driven by messages as in the worker."""

from __future__ import annotations

import functools
import json
import re
import shutil
import zlib
from base64 import b64decode, b64encode, urlsafe_b64decode
from pathlib import Path
from unittest.mock import Mock

import pytest

from kubelab import Cluster
from kubelab.learn.packs.results import progress
from kubelab.learn.playground import practice, worker
from kubelab.learn.playground import session as playground
from kubelab.learn.saved_work import work
from kubelab.node.programs.pyapp import compiler
from kubelab.views.dashboard_view.tabs import TABS

# The playground of release b8b38ae made these links in Chromium.
OLD_LINKS = json.loads(Path(__file__).with_name("links_b8b38ae.json").read_text("utf-8"))

# These come from kubectl's quick reference and the documentation on managing workloads.
COMMANDS = """\
kubectl get services
kubectl get pods --all-namespaces
kubectl get pods -o wide
kubectl get deployment web
kubectl get pods
kubectl get deployment web -o yaml
kubectl describe nodes node-1
kubectl describe deployment web
kubectl get services --sort-by=.metadata.name
kubectl get pods --sort-by='.status.containerStatuses[0].restartCount'
kubectl get pods --selector=app=web -o jsonpath='{.items[*].metadata.name}'
kubectl get pods --field-selector=status.phase=Running
kubectl get nodes -o jsonpath='{.items[*].status.addresses[?(@.type=="InternalIP")].address}'
kubectl get pods --show-labels
kubectl get events --sort-by=.metadata.creationTimestamp
kubectl events --types=Warning
kubectl set image deployment/web web=nginx:1.28
kubectl rollout history deployment/web
kubectl rollout status deployment/web
kubectl rollout undo deployment/web
kubectl rollout status -w deployment/web
kubectl rollout restart deployment/web
kubectl scale --replicas=2 deployment/web
kubectl autoscale deployment web --min=2 --max=10
kubectl label pods client new-label=awesome
kubectl label pods client new-label-
kubectl annotate pods client icon-url=http://goo.gl/XXBTWq
kubectl patch node node-1 -p '{"spec":{"unschedulable":true}}'
kubectl uncordon node-1
kubectl cordon node-2
kubectl drain node-2 --ignore-daemonsets --force
kubectl uncordon node-2
kubectl taint nodes node-3 dedicated=special-user:NoSchedule
kubectl taint nodes node-3 dedicated-
kubectl exec client -- ls /
kubectl logs deploy/web
kubectl create deployment nginx --image=nginx
kubectl expose deployment nginx --port=80 --target-port=8000
kubectl create configmap special --from-literal=how=very
kubectl api-resources --namespaced=true
kubectl explain pods.spec.containers
kubectl auth can-i create deployments
kubectl cluster-info
kubectl version
kubectl delete pod,service nginx --ignore-not-found
kubectl delete deployment nginx""".splitlines()


create_cluster = functools.cache(worker.create_cluster)


class Browser:
    """Sends messages to a page, as the site's scripts do."""

    def __init__(self, page=None):
        if page is None:
            playground.start(create_cluster().fork())
        self.page = page or worker.page

    def post(self, **message):
        worker.page = self.page
        return json.loads(worker.take(json.dumps(message)))

    def ask(self, what, /, **values):
        return self.post(ask=1, what=what, **{"with": values})[-1]["value"]

    def send(self, kind, *arguments):
        return self.ask("terminal", kind=kind, arguments=arguments)

    def run(self, text):
        """Enter commands, let time pass until the prompt returns, and return the screen's text."""
        update = self.send("feed", text)
        output = update["output"]
        for _ in range(1000):
            if update["prompt"] is not None:
                return output
            update = self.ask("tick", seconds=0.7)
            output += update["output"]
        raise AssertionError(f"{text} does not finish: {output}")

    def command(self, view, command, **values):
        """Send a command to a view, and return the header of its new picture."""
        messages = self.post(to=view["id"], content={"command": command, **values})
        return messages[-1]["content"]["update"]["head"]

    def reply(self, command, **values):
        """Send a command to the workbench, and return its whole reply."""
        content = {"command": command, **values}
        return self.post(to=self.page.live.widget.model_id, content=content)[-1]["content"]

    def use(self, name, value=""):
        """Use a control, and return its error, if any."""
        return self.reply("control", name=name, value=value).get("refusal", {}).get("text", "")

    def share(self):
        """Open this page's link in another browser, which must arrive at the same events."""
        other, link = Browser(), self.ask("state")
        assert other.ask("restore", link=link).get("differs") is False
        assert other.events == self.events
        assert other.ask("state")["actions"] == link["actions"]
        return other

    def check(self):
        count = len(self.ask("tick")["task"]["checks"])
        return [self.ask("check", index=index)["passed"] for index in range(count)]

    @property
    def events(self):
        return [(event.ns, event.target, event.verb) for event in self.page.cluster.trace]


@pytest.fixture(autouse=True)
def worker_environment(monkeypatch, tmp_path):
    """Give the test a worker's environment, and undo what a page replaces."""
    monkeypatch.setattr(compiler, "compile_source", compiler.compile_source)
    monkeypatch.setattr(progress, "_OPEN", {})
    monkeypatch.setenv("KUBELAB_STILL", "1")
    monkeypatch.chdir(tmp_path)


def decode(fragment):
    return json.loads(zlib.decompress(urlsafe_b64decode(fragment[1:] + "==="), -15))


@pytest.mark.slow
def test_the_commands_of_the_official_pages_run():
    browser = Browser()
    browser.run("k apply -f examples/web.yaml; k run client --image=busybox -- sleep 9999; skip 30")
    outputs = {line: browser.run(f"{line}; echo status=$?") for line in COMMANDS}
    assert {line: text for line, text in outputs.items() if not text.endswith("status=0\n")} == {}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("right", "wrong", "line", "said"),
    [
        ("  replicas: 3", "  replicass: 3", 6, "unknown field"),
        ("  replicas: 3", "  replicas: three", 6, "cannot unmarshal"),
        ("containerPort: 8080", "containerPort: 80800", 19, "between 1 and 65535"),
        ("  replicas: 3", " replicas: 3", 6, "error converting YAML"),
        ("name: web\nspec", "name: web\nspec", 0, ""),
    ],
)
def test_an_error_is_reported_on_its_line(right, wrong, line, said):
    browser = Browser()
    before = browser.ask("state")
    errors = browser.ask("validate", text=worker.DEPLOYMENT.replace(right, wrong, 1))
    assert [error["line"] for error in errors] == ([line] if line else [])
    assert all(said in error["text"] for error in errors)
    assert browser.ask("state") == before


@pytest.mark.sweep
@pytest.mark.slow
@pytest.mark.parametrize("ending", [["step"], ["back", "back", "back"], ["back", "back", "rewind"]])
def test_a_link_opens_at_the_same_step(ending):
    browser = Browser()
    view = browser.ask("open", name="map", width=860)
    screen = browser.run("k apply -f examples/web.yaml")
    browser.command(view, "step")
    browser.command(view, "step")
    screen += browser.run("k rollout status deployment/web; echo 日本語-🚀 > note")
    update = browser.send("feed", "k edit deployment web")
    screen += update["output"]
    while not update["editor"]:
        update = browser.ask("tick", seconds=0.1)
    edited = update["editor"]["text"].replace("  replicas: 3", "  replicas: 4")
    screen += browser.send("close_editor", edited)["output"]
    screen += browser.ask("tick", seconds=3.3)["output"]
    for text in ("a", "ab", "abc"):
        browser.send("write_file", "draft", text)
    assert browser.ask("preview")["page"]["status"] == 200
    browser.command(view, "control", name="power-node-2", value="")
    assert browser.page.journal.last_command == "stop_node node-2"
    screen += browser.run("skip 7; k get pods; k scale deployment web --replicas=5")
    head = [browser.command(view, command) for command in ending][-1]
    state = browser.ask("state")
    assert [action[-1] for action in state["actions"] if action[1] == "write_file"] == ["abc"]

    other = Browser()
    update = other.ask("restore", link=state)
    assert not update["differs"]
    assert update["output"] == screen
    assert other.events == browser.events
    restored = other.ask("open", name="map", width=860)["whole"]["head"]
    for field in ("event", "focus", "mode", "sentence", "clock"):
        assert restored[field] == head[field]
    assert other.ask("state") == state
    assert other.run("cat note draft").endswith("日本語-🚀\nabc\n")


@pytest.mark.sweep
@pytest.mark.slow
def test_a_link_repeats_controls_and_undo():
    browser = Browser()
    browser.ask("open")
    browser.run("k apply -f examples/web.yaml; sleep 9")
    browser.send("feed", "k get deployment web -w")
    browser.ask("tick", seconds=1)
    browser.reply("select", kind="Deployment", name="default/web")
    assert not browser.use("selected-replicas", "4")
    assert "already exists" in browser.use("add-deployment", {"name": "web"})
    assert "4/4" in browser.ask("tick", seconds=9)["output"]
    events = browser.events
    assert not browser.use("power-node-2")
    browser.ask("tick", seconds=3)
    browser.send("write_file", "note", "kept")
    browser.reply("undo")
    assert browser.events == events
    assert "was rewound" in browser.ask("tick", seconds=1)["output"]
    assert browser.run("cat note").endswith("kept\n")
    # In the present, a rewind only takes the clock back to the last event.
    browser.reply("rewind")
    assert not browser.use("selected-replicas", "5")
    other = browser.share()
    other.ask("open")
    other.reply("undo")
    other.reply("undo")
    assert "3/3" in other.run("k get deployment web")
    other.reply("redo")
    assert "4/4" in other.run("k get deployment web")
    assert "4/4" in other.share().run("k get deployment web")


@pytest.mark.slow
def test_a_link_repeats_the_laboratories_but_no_what_if():
    browser = Browser()
    browser.ask("open")
    browser.reply("tab", name="scheduler")
    assert not browser.use("new-pod")
    for tab, control, value in (("etcd", "put", {}), ("dns", "look-up", "")):
        browser.reply("tab", name=tab)
        assert not browser.use(control, value)
        browser.ask("tick", seconds=0.3)
    browser.reply("act")
    head = browser.reply("step")["update"]["head"]
    link = browser.ask("state")
    browser.reply("fork")
    assert not browser.use("coredns", "0")
    assert not browser.ask("tick")["stale_view"]
    assert browser.ask("state") == link
    restored = browser.share().ask("open", name=link["view"]["scene"])["whole"]["head"]
    assert (restored["tab"], restored["sentence"]) == ("dns", head["sentence"])


@pytest.mark.sweep
@pytest.mark.slow
def test_a_task_decides_which_verbs_are_allowed():
    browser = Browser()
    browser.ask("reset", item="cka/node-port")
    browser.run("again")
    browser.ask("open")
    events, link = browser.events, browser.ask("state")
    assert "not allowed in this task" in browser.use("power-node-1")
    assert (browser.events, browser.ask("state")["actions"]) == (events, link["actions"])
    assert "not allowed in this task" in browser.run("stop_node node-1")
    assert "ssh NODE" in browser.run("etcdctl del --prefix /")
    assert not browser.use("add-deployment", {"name": "mine"})
    assert "mine" in browser.share().run("k get deployments")
    link["actions"].append([link["end"], "control", ["add_node"], False])
    browser.ask("restore", link=link)
    assert browser.events == events
    browser.ask("reset")
    browser.ask("open")
    assert not browser.use("power-node-1")


@pytest.mark.slow
def test_save_downloads_the_cluster_with_the_visitors_files():
    browser = Browser()
    browser.ask("open")
    browser.run("echo kept > note; k create configmap mine; cd /tmp")
    download = browser.reply("control", name="save", value={"file": "a"})["download"]
    Path(download["name"]).write_bytes(b64decode(download["data"]))
    output = Cluster.open("a.kubelab").terminal("cat note; k get cm mine -o name")
    assert output == "kept\nconfigmap/mine\n"


@pytest.mark.slow
def test_a_link_that_used_scenes_opens():
    """Release c517777 made it, with a scene of each of four tabs."""
    link = json.loads(Path(__file__).with_name("link_c517777.json").read_text("utf-8"))
    browser = Browser()
    assert not browser.ask("restore", link=link)["differs"]
    assert browser.ask("open", name=link["view"]["scene"])["whole"]["head"]["tab"] == "dns"
    assert all(name in browser.run("k get pods -A") for name in ("web-", "report", "api-", "shop"))
    assert "blue" in browser.run("etcdctl get /demo/color")


@pytest.mark.slow
def test_a_question_leaves_the_link_and_the_visitors_cluster_alone():
    browser = Browser()
    assert browser.ask("open")["whole"]["head"]["starts"]
    events = browser.events
    browser.reply("question", name="dns/other-namespace")
    assert browser.reply("finish")["update"]["head"]["experiment"]["answer"]
    assert (browser.events, browser.ask("state")["actions"]) == (events, [])
    assert not browser.ask("tick", seconds=1)["stale_view"]
    browser.share().ask("open")


@pytest.mark.slow
def test_the_address_of_a_question_may_be_wrong():
    browser = Browser()
    for name in ("", "scheduler/none", "scheduler/gpu", "scheduler/big", "tour/../etcd/race"):
        assert browser.ask("question", name=name)["error"]
    ask = functools.partial(browser.ask, "question", name="scheduler/affinity")
    assert "the answer" in ask(step=1, choice="z")["error"]
    assert ask(step=-1)["whole"]["head"]["experiment"]["options"]
    assert ask(step=10**9)["whole"]["head"]["experiment"]["suggestion"]
    browser.reply("leave")
    assert browser.ask("state")["actions"] == []


@pytest.mark.slow
def test_an_empty_hand_in_is_refused():
    """Without HTTPS, the kernel's folder is empty."""
    connection = work.WorkConnection(Mock, work.WorkReport())

    def hand_in():
        connection.on_message(None, {"do": "save", "isHandIn": True}, [])
        return connection.widget.send.call_args.args

    reply, files = hand_in()
    assert "nothing to hand in" in reply["text"] and not reply["succeeded"] and not files
    Path("mine.py").write_text("from kubelab import Cluster", "utf-8")
    reply, files = hand_in()
    assert reply["succeeded"] and files


@pytest.mark.slow
def test_a_link_of_version_2_opens():
    """Release 9db6b6d made it, with buttons of its DNS and Objects tabs."""
    link = json.loads(Path(__file__).with_name("link_9db6b6d.json").read_text("utf-8"))
    browser = Browser()
    assert "service/web created" in browser.ask("restore", link=link)["output"]
    assert browser.ask("open", name=link["view"]["scene"])["whole"]["head"]["tab"] == "map"
    assert any(target.startswith("resolver/") for _, target, _ in browser.events)
    assert re.search("node-2 +NotReady", browser.run("k get nodes"))
    assert not browser.use("power-node-2", "true")
    browser.share()


@pytest.mark.slow
def test_a_link_follows_a_replaced_cluster():
    browser = Browser()
    browser.ask("open", name="map")
    browser.run("minikube start")
    assert browser.ask("tick")["stale_view"]
    browser.run("k create deployment a --image=nginx; sleep 5")
    browser.ask("open")
    assert not browser.use("add-deployment", {"name": "b"})
    other = Browser()
    assert not other.ask("restore", link=browser.ask("state"))["differs"]
    assert other.events == browser.events
    assert "minikube " in other.run("k get nodes")


@pytest.mark.slow
def test_python_from_a_link_needs_consent():
    browser = Browser()
    browser.send("write_file", "app/main.py", "print('the app', 'ran')")
    dockerfile = 'FROM python:3.12\nCOPY main.py /\nCMD ["python", "/main.py"]\n'
    browser.send("write_file", "app/Dockerfile", dockerfile)
    browser.run("docker build -t app:1 app; k run app --image=app:1 --restart=Never; sleep 10")
    assert "the app ran" in browser.run("k logs app")
    link = browser.ask("state")
    other = Browser()
    update = other.ask("restore", link=link)
    assert update["blocked_python"]
    assert "the app ran" not in update["output"]
    update = other.ask("restore", link=link, trusted=True)
    assert not update["blocked_python"]
    assert "the app ran" in update["output"]


def test_a_link_from_b8b38ae_opens():
    link = decode(OLD_LINKS["deployment"])
    browser = Browser()
    assert browser.ask("restore", link=link)["seconds"] == 40
    assert browser.ask("files", path="manifest.yaml")["text"] == link["text"]
    # A new link that continues from it contains the old one.
    browser.run("k label configmap note seen=yes")
    other = Browser()
    assert not other.ask("restore", link=browser.ask("state"))["differs"]
    assert re.search("web +5/5", other.run("k get deployments"))
    assert re.search("node-2 +Ready,SchedulingDisabled", other.run("k get nodes"))
    assert re.search(r"from: b8b38ae.*seen: .yes", other.run("k get cm note -o yaml"), re.DOTALL)
    assert any(target.startswith("resolver/") for _, target, _ in other.events)


@pytest.mark.slow
def test_a_link_to_a_task_from_b8b38ae_opens():
    browser = Browser()
    browser.ask("restore", link=decode(OLD_LINKS["task"]))
    assert set(browser.check()) == {True}


@pytest.mark.slow
def test_an_old_link_repeats_edits_and_faults():
    cluster = worker.story()
    edited = cluster.kubectl("get service web -o yaml").replace("targetPort: 8080", "targetPort: 9")
    acts = [
        [[0, 6 * 10**9], "kubectl", "edit service web", "", [edited]],
        [[0, 7 * 10**9], "fault", "stop_node", "node-3"],
        [
            [0, 8 * 10**9],
            "view",
            "cluster",
            "",
            {"command": "do", "what": "stop_node", "name": "node-1"},
        ],
    ]
    browser = Browser()
    browser.ask("restore", link={"nodes": 3, "seed": 0, "acts": acts, "end": [0, 80 * 10**9]})
    assert "targetPort: 9" in browser.run("k get service web -o yaml")
    assert browser.run("k get nodes").count("NotReady") == 2


@pytest.mark.slow
@pytest.mark.parametrize(
    "change",
    [
        {"version": 8},
        {"releases": [[0]]},
        {"start": {"nodes": 10**9}},
        {"start": {"nodes": "3"}},
        {"start": {"item": "cka"}},
        {"start": {"acts": [[[0, 0], "exec", "1"]], "end": [0, 0]}},
        {"start": {"acts": [], "end": [0, 10**30]}},
        {"end": 10**30},
        {"end": None},
        {"actions": [[0, "run", "ls"]]},
        {"actions": [[0, "feed"]]},
        {"actions": [[0, "control", "ls", False]]},
        {"actions": [[0, "control", [5], False]]},
        {"actions": [[0, "probe", "map", {}]]},
        {"actions": [[0, "practice", "__init__", ""]]},
        {"actions": [[0, "step", 10**9, 10**30]]},
        {"actions": [[0, "interrupt"]] * 2001},
        {"actions": 5},
    ],
)
def test_a_damaged_link_leaves_the_page_unchanged(change):
    browser = Browser()
    browser.run("echo kept > note")
    before = browser.ask("state")
    error = browser.ask("restore", link=before | change)["error"]
    assert re.match("it is damaged|a link|this version|it was made by a newer", error)
    assert browser.ask("state") == before
    assert browser.run("cat note").endswith("kept\n")


@pytest.mark.slow
def test_a_link_that_replays_differently_says_so():
    browser = Browser()
    link = browser.ask("state") | {"last": [1, "kubelet", "gone"], "field": "of a later release"}
    assert browser.ask("restore", link=link)["differs"]


@pytest.mark.slow
@pytest.mark.parametrize("duration", ["1e12", "2d", "-1", "soon", ""])
def test_skip_refuses_bad_durations(duration):
    assert "at most one day" in Browser().run(f"skip {duration}")


@pytest.mark.sweep
@pytest.mark.slow
def test_checks_pass_as_a_task_is_solved():
    browser = Browser()
    browser.run("touch earlier")
    browser.ask("reset", item="cka/node-port")
    assert "earlier" not in browser.ask("files")["files"]
    events = browser.events
    assert False in browser.check()
    assert browser.events == events
    assert len(browser.ask("practice", word="hint")["task"]["hints"]) == 1
    assert browser.ask("practice", word="solution")["task"]["warning"]
    solution = browser.ask("practice", word="solution")["task"]["solution"]
    browser.run(solution)
    assert set(browser.check()) == {True}
    browser.run("again")
    assert False in browser.check()
    browser.run(solution)
    assert "Solved." in browser.run("check")
    other = Browser()
    update = other.ask("restore", link=browser.ask("state"))
    assert (update["differs"], update["task"]["solved"]) == (False, True)


@pytest.mark.slow
@pytest.mark.parametrize("item", ["ckad/kustomize", "ckad/fixed-settings", "cka/static-pod"])
def test_a_solution_can_be_pasted(item):
    """These use the pack's files, here-documents and commands on a node."""
    browser = Browser()
    browser.ask("reset", item=item)
    assert browser.ask("practice", word="solution")["task"]["warning"]
    browser.run(browser.ask("practice", word="solution")["task"]["solution"])
    assert "Solved." in browser.run("check")


@pytest.mark.slow
def test_an_exam_says_that_a_task_was_not_answered():
    browser = Browser()
    browser.page._start({"exam": "cka", "tasks": ["most-cpu"], "seed": 0})
    (result,) = browser.ask("practice", word="finish")["task"]["exam"]["results"]
    assert result["reasons"] == ["not answered"]


@pytest.mark.sweep
@pytest.mark.slow
def test_an_exam_shows_results_only_at_the_end():
    browser = Browser()
    task = browser.ask("exam", pack="ckad", minutes=15, seed=4, solved=[])["task"]
    assert len(task["exam"]["opened"]) > 1
    assert task["checks"] == []
    assert "error" in browser.ask("check", index=0)
    assert "error" in browser.ask("state")
    assert "not shown" in browser.run("solution")
    browser.run(browser.page.session.item.solution.text)
    second = browser.ask("practice", word="next")["task"]
    assert second["title"] != task["title"]
    first = browser.ask("practice", word="back", rest="1")["task"]
    assert (first["title"], first["solved"]) == (task["title"], False)
    results = browser.ask("practice", word="finish")["task"]["exam"]["results"]
    assert results[0]["share"] >= 0.8
    assert {result["share"] for result in results[1:]} == {0}


def test_an_exam_is_restored_from_the_last_visit_but_not_from_a_link():
    browser = Browser()
    browser.ask("pack", files=encode_files(quiz__first=TASK, quiz__second=TASK))
    browser.ask("exam", pack="packs/quiz", minutes=15, seed=4, solved=[])
    browser.run("echo one > note; kubectl scale deployment web --replicas=3")
    browser.ask("tick", seconds=5)
    browser.ask("practice", word="next")
    browser.run("echo two > note")
    record = browser.ask("state", is_shared=False)
    browser = Browser()
    assert browser.ask("restore", link=record) == {"error": "an exam cannot be shared"}
    assert not browser.ask("restore", link=record, trusted=True)["differs"]
    assert browser.ask("files", path="note")["text"] == "two\n"
    browser.ask("practice", word="back", rest="1")
    assert browser.ask("files", path="note")["text"] == "one\n"
    results = browser.ask("practice", word="finish")["task"]["exam"]["results"]
    assert [result["share"] for result in results] == [1, 0]


@pytest.mark.slow
def test_an_exam_prefers_unsolved_tasks_that_a_browser_can_run():
    items = next(pack["items"] for pack in practice.build_catalog() if pack["name"] == "cka")
    first = [f"cka/{name}" for _, name in practice.choose_exam("cka", 30, 1, [])]
    second = [f"cka/{name}" for _, name in practice.choose_exam("cka", 30, 1, first)]
    assert not set(first) & set(second)
    everything = {f"cka/{name}" for _, name in practice.choose_exam("cka", 240, 1, [])}
    assert everything <= {item["id"] for item in items}


TASK = """\
kind: Task
title: One pod is not enough
text: Let there be three.
start: {do: kubectl create deployment web --image=nginx}
checks:
- that: three pods are ready
  wait: deployment/web jsonpath={.status.readyReplicas}=3
solution: kubectl scale deployment web --replicas=3
"""


def encode_files(**files: str) -> dict[str, str]:
    """Encode files as the page does."""
    return {
        name.replace("__", "/") + ".yaml": b64encode(text.encode()).decode()
        for name, text in files.items()
    }


@pytest.mark.sweep
@pytest.mark.slow
def test_a_teachers_pack_is_tested_solved_and_shared():
    browser = Browser()
    files = encode_files(week3__more=TASK, week3__wrong=TASK.replace("wait:", "wiat:"))
    pack = browser.ask("pack", files=files)
    assert [item["id"] for item in pack["items"]] == ["packs/week3/more"]
    (wrong,) = pack["wrong"]
    assert wrong.startswith("wrong.yaml:7: `wiat` is not a field of a check; did you mean `wait`")
    assert pack["files"] == files
    assert browser.ask("selftest", item="packs/week3/more")["text"].startswith("✓ week3/more")
    assert browser.ask("exam", pack="packs/week3", minutes=15, seed=1, solved=[])["error"] == wrong
    browser.ask("reset", item="packs/week3/more")
    browser.run(TASK.rpartition("solution: ")[2])
    link = browser.ask("state")
    shutil.rmtree("packs")
    other = Browser()
    assert other.ask("restore", link=link) == {"needs": "week3"}
    other.ask("pack", files=files)
    assert other.ask("restore", link=link)["task"]["title"] == "One pod is not enough"
    assert "Solved." in other.run("check")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("files", "said"),
    [
        (encode_files(readme="a: 1"), "no items found"),
        ({"a.zip": ""}, "a.zip is not a readable zip"),
        (
            encode_files(week3__pack="format: 99", week3__more=TASK),
            "pack.yaml:1: this version of kubelab only reads",
        ),
        ({}, "no items found"),
    ],
)
def test_an_invalid_pack_is_reported(files, said):
    browser = Browser()
    assert said in browser.ask("pack", files=files)["error"]
    assert "node-1" in browser.run("kubectl get nodes")


@pytest.mark.slow
def test_a_pack_replaces_only_its_own_earlier_version():
    browser, stored = Browser(), {}

    def load(link="", **tasks):
        files = encode_files(**{f"week3__{name}": text for name, text in tasks.items()})
        pack = browser.ask("pack", files=files, link=link, stored=list(stored.values()))
        stored[pack["name"]] = pack
        return pack["name"]

    other = TASK.replace("One pod", "A single pod")
    assert load("https://a.example", more=TASK) == "week3"
    assert load("https://b.example", more=other) == "~2/week3"
    assert load("https://a.example", more=TASK, new=TASK) == "week3"
    assert load("https://moved.example", more=other) == "~2/week3"
    assert load(more=other + "# Revised\n") == "~2/week3"
    assert load(more=TASK.replace("One pod", "A lonely pod")) == "~3/week3"
    for name, title in (("week3", "One pod"), ("~2/week3", "A single pod")):
        assert stored[name]["title"] == "week3"
        task = browser.ask("reset", item=stored[name]["items"][0]["id"])["task"]
        assert task["title"].startswith(title) and browser.page.session.item.id == "week3/more"
        assert browser.ask("state")["pack"] == "week3"
        exam = browser.ask("exam", pack=f"packs/{name}", minutes=15, seed=1, solved=[])
        assert exam["task"]["title"].startswith(title)


@pytest.mark.slow
def test_no_pack_leaves_its_folder():
    browser = Browser()
    Path("mine").write_text("kept")
    before = sorted(Path.cwd().parent.glob("*.yaml"))
    browser.ask(
        "pack", files=encode_files(**{"..__..__out": TASK, "..__mine": TASK, "__abs": TASK})
    )
    browser.ask("pack", files=encode_files(**{"..__more": TASK}))
    assert Path("mine").read_text() == "kept"
    assert sorted(Path.cwd().parent.glob("*.yaml")) == before
    assert not list(Path.cwd().glob("*.yaml"))


@pytest.mark.slow
def test_every_view_opens_on_an_empty_cluster():
    browser = Browser()
    for name in TABS:
        assert "error" not in browser.ask("open", name=name, width=860)
    assert "did you mean" in browser.ask("reset", item="cka/drian")["error"]
    assert "node-1" in browser.run("kubectl get nodes")


@pytest.mark.sweep
@pytest.mark.slow
def test_a_link_keeps_its_selection_and_its_subject():
    def reopen(link):
        other = Browser()
        assert not other.ask("restore", link=link)["differs"]
        other.ask("open", name="map")
        view = other.ask("state")["view"]
        assert view["selection"] == ["Node", "node-2"]
        return view["is_subject"]

    browser = Browser()
    browser.ask("open", name="map")
    browser.run("k create deployment web --image=nginx; sleep 5")
    browser.reply("select", kind="Node", name="node-2")
    clicked = browser.ask("state")
    browser.run("k scale deployment web --replicas=2; sleep 5")
    acted = browser.ask("state")
    assert reopen(clicked) and not reopen(acted)
    # In earlier releases, whose links lack this key, the selection was always the subject.
    del acted["view"]["is_subject"]
    assert reopen(acted)
