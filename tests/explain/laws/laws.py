"""Play a case in the workbench, and check what it draws and how it ends.

The cluster is observed through its API and with curl, on forks, and never with the code under test.
"""

import json
import random
from functools import lru_cache
from itertools import pairwise
from typing import NamedTuple

from kubelab import ApiError
from kubelab.explain.chapters.subjects import list_pods
from kubelab.explain.endings.record import EffectKind, Fate, Reach
from kubelab.views.core.drawing.names import use_names_of
from tests.explain.laws import cases, states
from tests.explain.laws.drawing import find_text_problems, is_drawn
from tests.explain.laws.length import check_length
from tests.support.endings import press
from tests.support.page import Page

MAX_PRESSES = 30
TABS = ("scheduler", "etcd", "dns", "node")
LOOKS = ("kubectl get pods -o wide", "kubectl auth can-i get pods", "etcdctl member list")
WEB = ("Service", "default/web")
REQUESTS = 4
# A notebook's cell and a phone.
WIDTHS = (800, 360)
DAY_SECONDS = 86400
DIAGNOSED_KINDS = ("Pod", "Deployment", "Service", "StatefulSet", "DaemonSet", "Job")

WRITTEN_KINDS = (*DIAGNOSED_KINDS, "CronJob", "Node", "ConfigMap", "Namespace", "NetworkPolicy")
# These run on, and show their outcome at once. Their stories are stepped through after Replay.
SHOWS_OUTCOME = ("add/add-configured-app", "add/add-namespace", "app/traffic", "service/traffic")


class Shot(NamedTuple):
    """What the map shows: its text, the node and status of each pod, and its marks."""

    text: str
    pods: dict
    marks: dict


def take_shot(page):
    frame = page.live.view.owner.frame
    rows = [*frame["tray"], *(pod for node in frame["nodes"] for pod in node["pods"])]
    pods = {row["name"]: (row["node"], row["word"]) for row in rows}
    sentence = page.head["sentence"]
    # Until the first Step, an invitation to press it takes the place of an action's reason.
    chapter = page.live.view.position.chapter
    why = "" if chapter and chapter.kind == "action" else sentence.get("why", "")
    rows += [pod for node in frame["nodes"] for pod in node.get("gone", ())]
    marks = {row.get("key", row["name"]): row["mark"] for row in rows if row.get("mark")}
    marks |= {card["key"]: card["mark"] for card in frame["cards"] if card["mark"]}
    return Shot(f"{sentence['what']} {why}", pods, marks)


def count_replies(cluster):
    """Return how many of the client's requests web answers, or None if there is no client."""
    fork = cluster.fork()
    try:
        return sum(fork.curl("client", "http://web/").status == 200 for _ in range(REQUESTS))
    except (ApiError, ValueError, LookupError):
        return None


def read_deployments(cluster):
    """Return whether each Deployment has what it asks for, or None if the API is down."""
    try:
        listed = json.loads(cluster.fork().kubectl("get deployments -o json"))["items"]
    except Exception:
        return None
    counts = ("replicas", "readyReplicas", "updatedReplicas")
    return {
        f"default/{one['metadata']['name']}": all(
            one.get("status", {}).get(count, 0) == one["spec"]["replicas"] for count in counts
        )
        for one in listed
    }


def read_requests(cluster):
    """Return what has been asked of the cluster: its objects' specs, and which processes run."""
    moment = cluster.moment()
    specs = [
        (one["metadata"]["uid"], one["metadata"].get("labels"), one.get("spec"), one.get("data"))
        for kind in WRITTEN_KINDS
        for one in moment.list(kind)
    ]
    return specs, [name for name, one in cluster.world.components.peek_items() if one.stopped]


def read_replicas(cluster, key):
    """Return the keys of the active pods of the controller that a pod is named after."""
    namespace, _, name = key.partition("/")
    return {
        f"{namespace}/{pod['metadata']['name']}"
        for pod in cluster.moment().list("Pod", namespace)
        for owner in pod["metadata"].get("ownerReferences") or ()
        if owner["name"] == name.rpartition("-")[0]
        and "deletionTimestamp" not in pod["metadata"]
        and pod["status"]["phase"] not in ("Succeeded", "Failed")
    }


class Run:
    """One case. `faults` has a law's name and a description for each time that it is broken."""

    def __init__(self, case):
        self.case, self.chance = case, random.Random(str(case))
        self.cluster = cases.build_cluster(case.surrounding, case.seed).fork()
        self.page = Page(self.cluster.show())
        self.faults, self.log, self.endings = [], [], []

    @property
    def position(self):
        return self.page.live.view.position

    def require(self, law, holds, description):
        if not holds:
            self.faults.append((law, description))

    def play(self):
        for action in self.case.actions:
            self.play_story(action)
        if self.case.surrounding == "crash-loop" and len(self.case.actions) == 1 and self.endings:
            self.check_bystanders(self.endings[0])
        if self.endings:
            self.check_redo()
        return self

    def play_story(self, action):
        page, start = self.page, len(self.cluster.trace)
        before, opening = self.cluster.fork(), take_shot(page)
        self.log.append("$ " + cases.perform(page, self.cluster, action))
        if self.position.story.start <= start:
            self.check_silence(before)
            return
        if action in SHOWS_OUTCOME:
            press(page, "finish")
        if action in SHOWS_OUTCOME or "+" in action:
            press(page, "replay")
        shots, chapters, history = [], [], states.History(self.cluster, start)
        detour = self.chance.randrange(4)
        for number in range(MAX_PRESSES):
            shots.append(take_shot(page))
            chapters.append(self.position.chapter)
            self.log.append(f"  {number}. {shots[-1].text}")
            self.check_drawing(number)
            history.add_picture(self.position.chapter, page.live.view.owner.frame)
            if page.head["is_over"]:
                break
            if number == detour:
                self.check_tabs()
            if number == max(detour, 1):
                self.check_look()
            self.check_step()
        else:
            self.require("ending", False, f"there is none after {MAX_PRESSES} steps")
            return
        self.check_order(shots, chapters)
        self.faults += [("states", text) for text in history.find_contradictions()]
        if "+" in action:
            early = sorted(shots[0].pods.keys() - opening.pods.keys())
            self.require("order", not early, f"{early} are drawn before the first Step")
        self.check_tabs()
        self.check_retracing(shots)
        ending = chapters[-1].ending
        self.endings.append(ending)
        for fault in check_length(self.cluster, chapters[-1], page.head["sentence"]["why"]):
            self.require("length", False, fault)
        self.check_clients(ending, before)
        self.check_effects(ending, before)
        self.check_steadiness(ending)

    def check_drawing(self, number):
        """No text overlaps or leaves the map, on which an ending's subject is drawn."""
        view, ending = self.page.live.view.owner, self.position.chapter.ending
        frame = view.frame
        for width in WIDTHS:
            with use_names_of(view.cluster):
                picture = view.kind.draw(frame, width)
            for problem in find_text_problems(picture):
                self.require("drawing", False, f"step {number} at {width} px: {problem}")
            if ending and ending.subject:
                is_there = is_drawn(picture, ending.subject)
                self.require("drawing", is_there, f"{ending.subject} is missing at {width} px")

    def check_step(self):
        """Take a step. Something else can interrupt a countdown, but not days before its end."""
        chapter = self.position.chapter
        press(self.page, "step")
        if chapter.kind == "wait":
            left = (chapter.wait.until_ns - self.cluster.world.now) / 1e9
            self.require("order", left < DAY_SECONDS, f"{left:.0f} s remain of: {chapter.title}")

    def check_silence(self, before):
        """An action without a story has changed nothing that waiting would not have."""
        before.run((self.cluster.world.now - before.world.now) / 1e9)
        is_same = read_requests(before) == read_requests(self.cluster)
        self.require("ending", is_same, "the action has changed the cluster, but begins no story")

    def check_redo(self):
        """After Undo, neither a tab nor a look takes Redo away."""
        page, state = self.page, read_requests(self.cluster)
        page.ask("undo")
        label, look = page.head["console"]["redo"], self.chance.choice(LOOKS)
        self.require("looking", label, "Undo leaves nothing to redo")
        page.select("tab", self.chance.choice(TABS))
        page.ask("type", kind="feed", text=look)
        self.require("looking", page.head["console"]["redo"] == label, f"{look} discards Redo")
        refusal = page.ask("redo").get("refusal")
        is_back = not refusal and read_requests(self.cluster) == state
        self.require("looking", is_back, f"Redo fails after {look}: {refusal}")

    def check_order(self, shots, chapters):
        """Nothing is drawn before its chapter, and no pod moves backward."""
        for number, chapter in enumerate(chapters):
            for event in chapter.events if chapter and number else ():
                self.check_write(event, number, shots)
        for number, (old, new) in enumerate(pairwise(shots), 1):
            for name in old.pods.keys() & new.pods.keys():
                # A StatefulSet's replacement has the name of its predecessor.
                if not name.startswith("default/db-"):
                    (node, word), (new_node, new_word) = old.pods[name], new.pods[name]
                    is_back = node not in ("", new_node)
                    is_back |= word == "Running" and new_word in ("Pending", "ContainerCreating")
                    self.require("order", not is_back, f"{name} moves backward in step {number}")

    def check_write(self, event, number, shots):
        key = str(self.cluster.trace[event - 1].detail.get("key"))
        if not key.startswith("/registry/pods/default/") or "/db-" in key:
            return
        name = key.removeprefix("/registry/pods/")
        old, new = (self.read_node(name, at) for at in (event - 1, event))
        drawn = shots[number - 1].pods.get(name, [None])[0]
        if old is None and new is not None:
            self.require("order", drawn is None, f"{name} is drawn before step {number} creates it")
        elif not old and new:
            self.require("order", not drawn, f"{name} has a node before step {number} binds it")

    def read_node(self, name, event):
        for pod in self.cluster.at(event=event).list("Pod", "default"):
            if f"default/{pod['metadata']['name']}" == name:
                return pod["spec"].get("nodeName", "")
        return None

    def check_retracing(self, shots):
        """Step stands still after the end, and Back shows what Step has shown."""
        page, now = self.page, self.cluster.now
        press(page, "step")
        is_still = take_shot(page) == shots[-1] and self.cluster.now == now
        self.require("order", is_still, "Step moves on after the ending")
        for number in reversed(range(len(shots) - 1)):
            press(page, "back")
            if (shot := take_shot(page)) != shots[number]:
                difference = dict(shot.pods.items() ^ shots[number].pods.items())
                difference |= shot.marks.items() ^ shots[number].marks.items()
                self.require("order", False, f"Back to {number} shows: {shot.text} {difference}")
                break
        press(page, "finish")

    def check_tabs(self):
        """Every tab draws the same subject, and visiting it changes nothing."""
        page, place, shot = self.page, self.position.place, take_shot(self.page)
        pod = self.position.pod
        for tab in TABS:
            page.select("tab", tab)
            self.require("agreement", not page.head["alert"], f"{tab}: {page.head['alert']}")
            self.require("looking", self.position.place == place, f"{tab} moves the position")
            if pod and tab in ("scheduler", "node"):
                frame = page.live.view.owner.frame
                drawn = frame.get("pod")
                agrees = drawn == pod
                if tab == "scheduler" and self.position.cursor.is_ending and not agrees:
                    agrees = self.shows_last_replica(frame, pod)
                self.require("agreement", agrees, f"{tab} shows {drawn} instead of {pod}")
            if tab == "etcd":
                self.check_key(place.subject)
        page.select("tab", "map")
        self.require("looking", take_shot(page) == shot, "the map differs after the other tabs")

    def shows_last_replica(self, frame, followed):
        """An ending draws all replicas of the followed pod, or of the story's last scheduled pod.

        It opens on one that found no node, or else on the last one placed. If none is left, it
        opens on the pod itself. A pod that its controller has released is no longer a replica.
        """
        attempts = {
            event.detail["pod"]: event
            for event in self.cluster.trace.iter_from(0)
            if event.verb == "schedule_one" and event.detail.get("pod")
        }
        order, story = sorted(attempts, key=lambda key: attempts[key].id), self.position.story
        told = {key for one in story.list_chapters(self.cluster) for key in list_pods(one)}
        recent = [key for key in order if key in told and attempts[key].id >= story.start]
        drawn = {one["key"] for one in frame["replicas"]}
        for pod in (followed, *recent[-1:]):
            left = read_replicas(self.cluster, pod)
            tried = [key for key in order if key in left]
            failed = [key for key in tried if not attempts[key].detail.get("node")]
            if frame["pod"] in (failed or tried[-1:] or [pod]) and drawn == (left or {pod}):
                return True
        return False

    def check_key(self, subject):
        """If the chapter has written its subject, the etcd tab is on that key."""
        details = (self.cluster.trace[event - 1].detail for event in self.position.chapter.events)
        written = [str(one.get("key")) for one in details if "revision" in one]
        if keys := [key for key in written if subject and key.endswith(f"/{subject.key}")]:
            drawn = (self.page.live.view.owner.frame["current"] or {}).get("key")
            self.require("agreement", drawn in keys, f"etcd shows {drawn} instead of {keys[0]}")

    def check_look(self):
        """Once the user has begun to step, a look leaves the picture where it is."""
        page, shot, look = self.page, take_shot(self.page), self.chance.choice(LOOKS)
        self.log.append(f"$ {look}")
        page.ask("type", kind="feed", text=look)
        after = take_shot(page)
        self.require("looking", after == shot, f"after {look}, the map says: {after.text}")

    def check_clients(self, ending, before):
        """The ending mentions a request that has stopped working, and invents no failure."""
        clients, replies = ending.clients, count_replies(self.cluster)
        if replies == 0 and count_replies(before) == REQUESTS:
            is_told = clients.lost or (clients.traffic and clients.traffic.failing_share)
            is_told = is_told or any(one.subject.key == "default/client" for one in ending.effects)
            self.require("ending", is_told, "client no longer reaches web, but it does not say so")
        for one in clients.connections:
            if (one.client.key, one.subject[:2]) == ("default/client", WEB):
                is_false = (one.after, replies) in ((Reach.NONE, REQUESTS), (Reach.ALL, 0))
                self.require("ending", not is_false, f"it says {one.after}, with {replies} replies")

    def check_effects(self, ending, before):
        """What it says about each Deployment agrees with kubectl."""
        old, new = read_deployments(before), read_deployments(self.cluster)
        if old is None or new is None:
            return
        told = {
            (one.kind, one.subject.key)
            for one in ending.effects
            if one.subject.kind == "Deployment"
        }
        for kind, key in told:
            if key.startswith("default/"):
                is_true = {
                    EffectKind.NEW: key in new and key not in old,
                    EffectKind.GONE: key not in new,
                    EffectKind.REPAIRED: new.get(key),
                }.get(kind, key in new)
                self.require("ending", is_true, f"{key} is not {kind.name}")
        for key, is_complete in new.items():
            if not is_complete and old.get(key, True):
                is_told = (EffectKind.BROKEN, key) in told or ending.change.fate is Fate.WAITING
                self.require("ending", is_told, f"{key} falls short, but it does not say so")

    def check_steadiness(self, ending):
        """`diagnose` gives the ending's root cause, now and later."""
        subject, cause = ending.subject, ending.root_cause
        is_passing = ending.change.fate in (Fate.REFUSED, Fate.UNDONE)
        if not cause or is_passing or subject.kind not in DIAGNOSED_KINDS:
            return
        fork = self.cluster.fork()
        namespace, _, name = subject.key.partition("/")
        if not any(
            one["metadata"]["name"] == name for one in fork.moment().list(subject.kind, namespace)
        ):
            return
        for seconds in (0, self.chance.randrange(5, 60), self.chance.randrange(120, 240)):
            fork.terminal(f"skip {seconds}s")
            found = fork.diagnose(f"{subject.kind}/{name}", namespace=namespace).root_cause
            if not found or found.reason != cause.reason:
                self.require("steadiness", False, f"{cause} becomes {found} after {seconds} s more")
                return

    def check_bystanders(self, ending):
        """An unrelated broken pod changes neither the headline nor the cause."""
        clean = summarize_clean_ending(self.case._replace(surrounding="clean"))
        summary = summarize(ending)
        self.require("bystanders", summary == clean, f"{summary} is {clean} without it")

    def report(self):
        faults = [f"{law}: {text}" for law, text in dict.fromkeys(self.faults)]
        arguments, commands = cases.SURROUNDINGS[self.case.surrounding]
        setup = f"In Cluster(3, seed={self.case.seed}, **{arguments}).show(), after:"
        again = f"python -m tests.explain.laws {self.case}"
        return "\n".join([again, *faults, setup, cases.APP, commands, *self.log])


def summarize(ending):
    """Return the headline without the generated parts of names."""
    subject, cause = ending.subject, ending.root_cause
    name = subject and (subject.kind, subject.key.partition("-")[0])
    return name, ending.change.fate.name, cause and cause.reason


@lru_cache
def summarize_clean_ending(case):
    run = Run(case)
    cases.perform(run.page, run.cluster, case.actions[0])
    press(run.page, "finish")
    return summarize(run.position.chapter.ending)
