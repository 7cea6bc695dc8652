"""Press what every view draws, in every host, on a new, a healthy and a broken cluster.

No press may give an internal error, and each must change something or say why it does not. After
a first press comes whatever that has brought up. Each press runs in a fork of the process, so it
starts from the same screen as the others, in any host.

Of the items of one sort on a screen, such as Ready pods, one is pressed. To keep the whole within
ten minutes, three kinds of repetition are left out, unless KUBELAB_EVERY is set:

- What all views have in common is pressed in each view and in each host, but not in each pair.
- A view's own control is used on all three clusters in a tab, and on one in each other host.
- A second press is made once in each host, whichever first press leads to it.

This prints the failures and the counts, or with `-v` every press:

    python -m tests.views.laws.presses [-v] [HOST [VIEW [CLUSTER]]]
"""

import gc
import os
import pickle
import pkgutil
import signal
import sys
import time
import traceback
import warnings
from collections import Counter
from functools import partial
from importlib import import_module
from pathlib import Path
from tempfile import TemporaryDirectory
from types import SimpleNamespace
from typing import NamedTuple
from zlib import crc32

from kubelab import Cluster, learn, views
from kubelab.learn.playground import session as playground
from kubelab.views.core.arguments import Misuse
from kubelab.views.core.widgets.widget import LiveView
from kubelab.views.dashboard_view.tabs import TABS
from tests.views.laws.screen import Screen, list_offers

EVERY = bool(os.environ.get("KUBELAB_EVERY"))
MAX_CPU_SECONDS = 60
APP = (
    "kubectl create deployment front --image=nginx:1.27 --replicas=2",
    "kubectl expose deployment front --port=80",
    "kubectl run probe --image=nicolaka/netshoot -- sleep infinity",
    "sleep 20",
    "load http://front/ 2",
    "sleep 3",
)
FAULTS = (
    "kubectl create deployment crash --image=busybox -- false",
    "kubectl run lost --image=no-such-image",
    """kubectl run huge --image=nginx --overrides='{"spec":{"nodeSelector":{"disk":"ssd"}}}'""",
    "kubectl set selector service front app=back",
    "stop kube-proxy/node-2",
    "sleep 30",
    "kubectl exec probe -- nslookup front.shop",
)
REQUEST = "kubectl exec probe -- curl -s -m 2 http://front/"
CLUSTERS = {"new": (), "healthy": (*APP, REQUEST), "broken": (*APP, *FAULTS, REQUEST)}
# The views that need more than a cluster, or that are a view in another mode.
OTHER_VIEWS = {
    "side_by_side": lambda c: views.side_by_side(c, c.fork()),
    "sweep": lambda c: views.scheduler(c, by="sweep"),
    "quiz": lambda c: views.scheduler(c, play=True),
    "dashboard by decision": lambda c: views.dashboard(c, by="decision"),
}
NOT_VIEWS = ("chart", "draw_graph", "export", "plot", "save_animation", "save_frame", "series")
# These have no picture.
NOT_VIEWS += ("sheet", "story", "terminal")
ALONE = list(dict.fromkeys([*(one for one in views.__all__ if one not in NOT_VIEWS), *OTHER_VIEWS]))
# `kubelet` is another name of `node`.
TAB_NAMES = [one for one in TABS if one != "kubelet"]
# A question has its own cluster. It is "new" until it is answered, and these end badly.
QUESTIONS = {
    "scheduler": "scheduler/too-big",
    "etcd": "etcd/race",
    "raft": "etcd/no-quorum",
    "dns": "dns/other-namespace",
    "node": "kubelet/crash",
    "request": "kube-proxy/not-ready",
    "api_server": "api-server/forbidden",
}
BAD_ENDING, GOOD_ENDING = "controllers/broken-version", "dns/outside-name"
TASK = "tour/spread"


class Press(NamedTuple):
    scene: tuple
    labels: tuple
    # The view in which the press was made, and the sort of what was pressed.
    sort: tuple
    problem: str
    notices: tuple = ()
    seconds: float = 0

    def __str__(self):
        result = self.problem or " / ".join(self.notices) or "ok"
        return f"{', '.join(self.scene)}: {' > '.join(self.labels)}: {result}"


def connect(view):
    replies = []
    widget = SimpleNamespace(on_msg=lambda _: None, send=replies.append)
    live = view.live = LiveView(view, widget)

    def post(message):
        replies.clear()
        live.received(widget, message, [])
        return replies

    return Screen(widget.whole, post)


def type_lines(screen, cluster):
    for line in CLUSTERS[cluster]:
        screen.send({"command": "type", "kind": "feed", "text": line})
    return screen


def open_tab(screen, view):
    return screen.send({"command": "tab", "name": view})


def start_cluster():
    cluster = Cluster(nodes=3)
    cluster.settle()
    return cluster


# Each host takes the kind of cluster, and returns a function that opens a view there.


def host_alone(kind):
    # In a cell, a new cluster has not even started.
    cluster = Cluster(nodes=3) if kind == "new" else start_cluster()
    for line in CLUSTERS[kind]:
        cluster.terminal(line)
    return lambda view: connect((OTHER_VIEWS.get(view) or getattr(views, view))(cluster))


def host_tab(kind):
    return partial(open_tab, type_lines(connect(start_cluster().show()), kind))


def host_fork(kind):
    open_view = host_tab(kind)
    return lambda view: open_view(view).send({"command": "fork"})


def host_experiment(kind):
    screen = connect(start_cluster().show())

    def open_view(view):
        name = GOOD_ENDING if kind == "healthy" else QUESTIONS.get(view, BAD_ENDING)
        screen.send({"command": "question", "name": name})
        if kind != "new":
            screen.send({"command": "guess", "value": "a"}).send({"command": "finish"})
        return screen if screen.head["tab"] == view else open_tab(screen, view)

    return open_view


def host_task(kind):
    return partial(open_tab, type_lines(connect(learn.challenge(TASK, resume=False).view), kind))


def host_playground(kind):
    page = playground.start()
    for line in CLUSTERS[kind]:
        page.on_terminal("feed", [line])
        while line.startswith("sleep") and not page.terminal.is_idle:
            page.on_tick(5)
    opened = page.on_open()

    def post(content):
        replies = page.handle({"to": opened["id"], "content": content})
        return [one["content"] for one in replies]

    return partial(open_tab, Screen(opened["whole"], post))


HOSTS = {
    "alone": host_alone,
    "tab": host_tab,
    "fork": host_fork,
    "experiment": host_experiment,
    "task": host_task,
    "playground": host_playground,
}


def run_apart(function):
    """Call a function in a fork of this process, and return its result or raise its error."""
    reader, writer = os.pipe()
    with warnings.catch_warnings(action="ignore", category=DeprecationWarning):
        pid = os.fork()
    if not pid:
        try:
            # A collection would only copy the memory that the two processes share.
            gc.disable()
            signal.setitimer(signal.ITIMER_VIRTUAL, MAX_CPU_SECONDS)
            try:
                outcome = function(), ""
            except BaseException:
                outcome = None, traceback.format_exc()
            with open(writer, "wb") as file:
                pickle.dump(outcome, file)
        finally:
            os._exit(0)
    os.close(writer)
    with open(reader, "rb") as file:
        data = file.read()
    os.waitpid(pid, 0)
    result, error = pickle.loads(data) if data else (None, "the press does not end")
    if error:
        raise RuntimeError(error)
    return result


class Walk:
    """The presses in one host. `share` is the part of them to make, which `seed` chooses."""

    def __init__(self, host, folder, share=1.0, seed=0):
        self.host, self.folder, self.share, self.seed = host, folder, share, seed
        self.views = ALONE if host == "alone" else TAB_NAMES
        self.turn, self.presses = list(HOSTS).index(host), []
        # What is pressed only once is pressed on another cluster in the next host.
        self.clusters = [list(CLUSTERS)[(self.turn + at) % 3] for at in range(3)]

    def run(self, only_views=(), only_clusters=()):
        # Otherwise, each fork would import them again.
        for module in pkgutil.walk_packages(views.__path__, "kubelab.views."):
            if ".plotting" not in module.name:
                import_module(module.name)
        for kind in only_clusters or self.clusters:
            self._branch(partial(self._walk_cluster, kind, only_views or self.views))
        return self.presses

    def _branch(self, function):
        """Run a function in a fork, keep its presses, and undo what it did to the files."""
        count = len(self.presses)
        files = {one: one.read_bytes() for one in self.folder.rglob("*") if one.is_file()}
        try:
            self.presses += run_apart(lambda: (function(), self.presses[count:])[1])
        finally:
            for path in [one for one in self.folder.rglob("*") if one.is_file()]:
                if path not in files:
                    path.unlink()
            for path, data in files.items():
                if not path.exists() or path.read_bytes() != data:
                    path.parent.mkdir(parents=True, exist_ok=True)
                    path.write_bytes(data)

    def _walk_cluster(self, kind, names):
        os.chdir(self.folder)
        os.environ["XDG_DATA_HOME"] = str(self.folder)
        os.environ["KUBELAB_PROGRESS"] = str(self.folder / "progress.json")
        open_view = HOSTS[self.host](kind)
        for view in names:
            self._branch(partial(self._walk_view, open_view, (self.host, view, kind)))

    def _walk_view(self, open_view, scene):
        try:
            screen = open_view(scene[1])
        except Misuse:
            # The view has said why it cannot show this cluster.
            return
        except Exception:
            self.presses.append(Press(scene, ("open",), (), traceback.format_exc()))
            return
        self._press_each(screen, scene, (), set())

    def _press_each(self, screen, scene, path, known):
        offers = {}
        for offer in sorted(list_offers(screen), key=lambda one: self._draw(scene, one.label)):
            offers.setdefault(offer.sort, offer)
        made = {one.sort for one in self.presses if path or one.scene[1] == scene[1]}
        for offer in offers.values():
            sort = screen.head["kind"], screen.head["preview"], offer.sort
            is_costly = offer.message["command"] == "control" and self.host != "tab"
            is_repeated = sort in made and (path or offer.is_common or is_costly) and not EVERY
            if offer.sort in known or is_repeated or not self._is_dealt(scene, offer, path):
                continue
            labels = (*path, offer.label)
            try:
                self._branch(partial(self._press, screen, scene, labels, sort, offer, set(offers)))
            except RuntimeError as error:
                self.presses.append(Press(scene, labels, sort, str(error)))

    def _press(self, screen, scene, labels, sort, offer, known):
        start = time.process_time()
        problem = screen.press(offer)
        seconds = time.process_time() - start
        notices = tuple(screen.list_notices())
        self.presses.append(Press(scene, labels, sort, problem, notices, seconds))
        # Another tab, a question and a fork are scenes of their own.
        if len(labels) == 1 and offer.message["command"] not in ("tab", "question", "fork"):
            self._press_each(screen, scene, labels, known)

    def _draw(self, *names):
        """Return a number from 0 to 1 that depends only on the names and the seed."""
        return crc32(repr((self.seed, names)).encode()) / 2**32

    def _is_dealt(self, scene, offer, path):
        if self._draw(scene, path, offer.sort) >= self.share:
            return False
        if EVERY or not offer.is_common:
            return True
        turn = self.views.index(scene[1]) + crc32(offer.sort.encode())
        return turn % len(HOSTS) == self.turn


def main(*arguments):
    names = [one for one in arguments if one != "-v"]
    for host in names[:1] or HOSTS:
        before = os.times()
        with TemporaryDirectory() as folder:
            presses = Walk(host, Path(folder)).run(names[1:2], names[2:3])
        for press in presses:
            if press.problem or "-v" in arguments:
                print("FAILS" if press.problem else f"{press.seconds:.2f}", press)
        depths = Counter(len(one.labels) for one in presses)
        seconds = sum(os.times()[:4]) - sum(before[:4])
        failures = sum(bool(one.problem) for one in presses)
        print(
            f"{host}: {depths[1]} first and {depths[2]} second presses on "
            f"{len({one.scene for one in presses})} screens, {failures} failed, {seconds:.0f} s",
            flush=True,
        )


if __name__ == "__main__":
    main(*sys.argv[1:])
