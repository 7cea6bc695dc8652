"""What a learner waits for, in CPU seconds. `beside_release.py` runs these scenes.

This script measures whichever kubelab is on the path, so it imports nothing else from the tests.
It needs a new process, in a copy of the notebooks. A click is timed from the page's message to
the serialized answer.
"""

import gc
import importlib
import importlib.util
import json
import re
import resource
import subprocess
import sys
from contextlib import contextmanager, redirect_stdout
from io import StringIO
from pathlib import Path
from statistics import mean
from time import process_time

TABS = ("scheduler", "etcd", "dns", "node", "owners", "controllers", "timeline", "map")
MEMORY = "peak memory"
LOOK = "kubectl get pods"

measurements = {}


@contextmanager
def row(name):
    """Time a block. A row that is measured several times gets the mean."""
    start = process_time()
    yield
    measurements.setdefault(name, []).append(process_time() - start)


class Page:
    """Sends what a browser sends."""

    def __init__(self, view):
        # Until 0.5.0, the module was directly in `core`.
        has_folder = importlib.util.find_spec("kubelab.views.core.widgets")
        name = "kubelab.views.core.widgets.widget" if has_folder else "kubelab.views.core.widget"
        self.live = view.live = importlib.import_module(name).LiveView(view, self)
        self.head = self.whole["head"]

    def on_msg(self, handler):
        pass

    def close(self):
        pass

    def send(self, answer):
        json.dumps(answer)
        self.head = answer.get("update", {}).get("head", self.head)
        assert "alert" not in answer and "refusal" not in answer, answer
        assert not self.head["alert"].startswith("Error"), self.head["alert"]

    def ask(self, command, **content):
        self.live.received(self, {"command": command, **content}, [])
        while self.head.get("is_waiting"):
            self.live.received(self, {"command": "wait"}, [])
        while self.head["searching"]:
            self.live.received(self, {"command": "finish" if command == "finish" else "step"}, [])

    def type(self, line):
        self.ask("type", kind="feed", text=line)

    def use(self, name, value="", **content):
        self.ask("control", name=name, value=value, **content)

    def visit_tabs(self):
        for tab in TABS:
            self.ask("tab", name=tab)


def run_cells(notebook):
    """Run and display a notebook's cells in IPython, and yield each cell's code and value."""
    from IPython.core.interactiveshell import InteractiveShell

    shell = InteractiveShell.instance()
    for cell in json.loads(Path(f"{notebook}.ipynb").read_bytes())["cells"]:
        if cell["cell_type"] == "code":
            code = "".join(cell["source"])
            with redirect_stdout(StringIO()):
                done = shell.run_cell(code)
            done.raise_error()
            yield code, done.result


def time_commands(name, view, commands):
    page = Page(view)
    gc.collect()
    with row(name):
        for command in commands:
            page.ask(**command)
    view.desk.leave(view)


def start():
    """Import, boot and draw, then step in each view of a small cluster."""
    with row("import, boot and first picture"):
        with row("import and boot"):
            with row("import"):
                from kubelab import Cluster
            c = Cluster(nodes=3)
            c.settle()
        from kubelab import views

        show = views.architecture
        with row("drawing the first picture"):
            show(c).picture().svg()
    c.kubectl("run client --image=busybox -- sleep 3600")
    c.kubectl("create service clusterip shop --tcp=80")
    c.settle()
    first_event = len(c.trace)
    c.kubectl("create deployment shop --image=nginx --replicas=3")
    c.settle()
    for name in ("shop", "shop.default", "shop.default.svc"):
        c.curl("default/client", f"http://{name}/")
    pod = c.list("Pod", "default")[-1]["metadata"]["name"]

    def time_steps(name, view):
        time_commands(f"ten steps of {name}", view.jump(first_event), [{"command": "step"}] * 10)

    time_steps("the map", views.architecture(c))
    show = views.scheduler
    with row("first picture of the scheduler"):
        show(c, by="chapter").state()
    time_steps("the scheduler", views.scheduler(c))
    time_steps("etcd", views.etcd(c))
    time_steps("DNS", views.dns(c))
    time_steps("the kubelet", views.kubelet(c, pod))
    time_steps("the workbench", views.dashboard(c))
    drag = {"command": "control", "name": "cpu", "phase": "drag"}
    moves = [drag | {"value": f"{tenths}00"} for tenths in range(1, 11)]
    time_commands("ten previews of the scheduler", views.scheduler(c, pod).now(), moves)
    for kind in (None, "kubeadm"):
        gc.collect()
        with row(f"another {kind or 'default'} cluster"):
            Cluster(nodes=3, control_plane=kind, seed=1).settle()


def sandbox(changes="10"):
    """Type changes into the sandbox's workbench, and step through them."""
    with row("Run All"):
        page = Page(list(run_cells("sandbox"))[-1][1])
    page.type("kubectl create deployment web --image=nginx --replicas=3")
    for _ in range(5):
        with row("Step"):
            page.ask("step")
    page.ask("finish")
    page.type("kubectl expose deployment web --port=80")
    with row("visit all tabs"):
        page.visit_tabs()
    for count in range(1, int(changes) + 1):
        with row("typed change"):
            page.type(f"kubectl scale deployment web --replicas={2 + count % 2 * 2}")
        if count % 4 < 2:
            with row("End"):
                page.ask("finish")
        else:
            with row("typed look after a change"):
                page.type(LOOK)
    with row("Undo"):
        page.ask("undo")


def lesson(notebook="1-tour"):
    """Run a lesson, answer its questions and check its task."""
    with row("Run All"):
        values = list(run_cells(notebook))
    for code, value in values:
        if code.startswith("%%experiment"):
            page = Page(value)
            with row("answer a question"):
                page.ask("guess", value="a")
            with row("all steps of a question"):
                for _ in range(40):
                    if not page.head["is_over"]:
                        page.ask("step")
        elif "challenge(" in code:
            page = Page(value.view)
            with row("Check, unsolved"):
                page.ask("task", do="check")
            with row("Hint after Check"):
                page.ask("task", do="hint")
            page.type("skip 1s")
            with row("Hint after a command"):
                page.ask("task", do="hint")


def project():
    """Solve the parts of the project with nine commands each, and reopen it in a new process."""
    for code, task in list(run_cells("project")):
        if "challenge(" in code:
            solve_part(task)
    output = subprocess.check_output([sys.executable, __file__, "reopen"])
    measurements["reopen the solved project"] = [json.loads(output)["Run All"]]


def solve_part(task):
    page, files = Page(task.view), task.item.solution_files
    if task.item.previous:
        with row("bring the last part's files"):
            page.ask("task", do="bring")
    task.session.folder.write(dict(files))
    old = [name for name in task.journal.read_manifests() if name not in files]
    lines = [*(f"kubectl delete -f {name}; rm {name}" for name in old), "kubectl apply -f shop/"]
    if task.id == "project/backend":
        lines.append(f"kubectl rollout restart deployment {task.item.names['app']}")
    looks = [LOOK, f"{LOOK} -o wide", "kubectl describe pods", "kubectl get all"] * 2
    for line in (lines + looks)[:9]:
        with row("typed command"):
            page.type(line)
    with row(f"Check {task.id}"):
        page.ask("task", do="check")
    assert task.get_state()["solved"], task.results


def reopen():
    """Run the project's notebook, as `project` does after it has solved it."""
    with row("Run All"):
        list(run_cells("project"))


def create_warm_cluster(nodes):
    """Return a new cluster, after loading all the code that the workbench needs."""
    from kubelab import Cluster

    page = Page(Cluster().show())
    page.type("kubectl create deployment web --image=nginx")
    page.ask("finish")
    page.visit_tabs()
    return Cluster(nodes=nodes)


def pods(count="300", nodes=""):
    """Open the workbench after many pods have started. On given nodes, they have no Service."""
    c = create_warm_cluster(int(nodes or max(3, int(count) // 30)))
    with row("simulate"):
        if not nodes:
            c.kubectl("create service clusterip web --tcp=80")
        c.kubectl(f"create deployment web --image=nginx --replicas={count}")
        c.settle(timeout=3000)
    use_workbench(c, int(count))


def cronjob(minutes="60"):
    """Open the workbench after a CronJob has run every minute."""
    c = create_warm_cluster(3)
    with row("simulate"):
        c.kubectl("create service clusterip web --tcp=80")
        c.kubectl("create deployment web --image=nginx --replicas=6")
        c.settle()
        c.kubectl("create cronjob tick --image=busybox --schedule='* * * * *' -- date")
        c.run(60 * int(minutes))
    use_workbench(c, 6)


def use_workbench(c, replicas):
    # A full collection could otherwise fall into either row, on only one side.
    gc.collect()
    with row("c.show()"):
        page = Page(c.show())
    gc.collect()
    with row("visit all tabs"):
        page.visit_tabs()
    with row("typed change"):
        page.type(f"kubectl scale deployment web --replicas={replicas + 1}")
    for _ in range(3):
        with row("Step"):
            page.ask("step")
    with row("End"):
        page.ask("finish")
    with row("Undo"):
        page.ask("undo")


def loop():
    """Type beside a pod that sends requests without a pause."""
    page = Page(create_warm_cluster(3).show())
    page.type("kubectl create deployment web --image=nginx")
    page.type("kubectl expose deployment web --port=80")
    page.type(
        "kubectl run rush --image=busybox -- sh -c 'while :; do wget -qO /dev/null web; done'"
    )
    with row("first typed look"):
        page.type(LOOK)
    for _ in range(2):
        with row("typed look"):
            page.type(LOOK)


def patch_template(c, **template):
    patch = json.dumps({"spec": {"template": template}})
    c.kubectl(f"patch deployment web -p '{patch}'")


def start_app(count, image="nginx", port=80):
    """Return a cluster with a client, and a Service in front of some pods."""
    c = create_warm_cluster(3 if count < 100 else 5)
    c.kubectl("run client --image=busybox -- sleep infinity")
    c.kubectl(f"create deployment web --image={image} --replicas=0")
    c.kubectl("set resources deployment web --requests=cpu=20m")
    patch_template(c, metadata={"annotations": {"kubelab.io/cpu-per-request": "5ms"}})
    c.kubectl(f"expose deployment web --port=80 --target-port={port}")
    c.kubectl(f"scale deployment web --replicas={count}")
    c.settle(timeout=3000)
    c.show().picture()
    return c


def previews(count="3"):
    """Break a link and try its remedy, preview two edits, and open etcd after a rollout."""
    from kubelab import views

    c = start_app(int(count))
    broken = c.fork()
    page = Page(broken.show())
    page.type("kubectl set selector service web app=wbe")
    with row("End at a broken link"):
        page.ask("finish")
    with row("diagnose"):
        str(broken.diagnose("service/web"))
    with row("remedy for a selector"):
        page.use("mend")
    corefile = c.get("configmap/coredns", namespace="kube-system")["data"]["Corefile"]
    page = Page(views.dns(c.fork(), "web", pod="client"))
    with row("preview a Corefile"):
        page.use("edit-corefile", {"text": corefile.replace("cache 30", "cache 10")})
    page = Page(views.kubelet(c.fork(), c.list("Pod", "default", "app=web")[0]["metadata"]["name"]))
    with row("preview a command"):
        page.use("command", "sleep 999")
    broken = c.fork()
    broken.kubectl("create configmap settings")
    container = {"name": "nginx", "envFrom": [{"configMapRef": {"name": "setings"}}]}
    patch_template(broken, spec={"containers": [container]})
    page = Page(broken.show())
    page.ask("finish")
    with row("remedy for a pod template"):
        page.use("mend")
    with row("rollout"):
        c.kubectl("set image deployment/web nginx=nginx:1.27")
        c.settle(timeout=3000)
    with row("open etcd"):
        Page(views.etcd(c))


def autoscaler(count="3"):
    """Open the load view on an autoscaler at its target, and preview a lower and a higher one."""
    from kubelab import views

    c = start_app(int(count), "kubelab/http:1", 8080)
    c.load.start("http://web/", rps=2 * int(count))
    c.kubectl(f"autoscale deployment web --cpu=50% --max={int(count) + 2}")
    c.run(45)
    with row("open the load view"):
        page = Page(views.load(c))
    for name, target in (("lower", "20"), ("higher", "90")):
        with row(f"preview a {name} target"):
            page.use("target", target)


SCENES = {
    scene.__name__: scene
    for scene in (
        start,
        sandbox,
        lesson,
        project,
        reopen,
        pods,
        cronjob,
        loop,
        previews,
        autoscaler,
    )
}


def read_peak_megabytes():
    status = Path("/proc/self/status")
    if status.exists():
        # On Linux, `ru_maxrss` can be that of the parent process.
        return int(re.search(r"VmHWM:\s*(\d+)", status.read_text("utf-8"))[1]) * 1024 / 1e6
    return resource.getrusage(resource.RUSAGE_SELF).ru_maxrss / 1e6


def main():
    name, *arguments = sys.argv[1].split(":")
    SCENES[name](*arguments)
    results = {label: mean(values) for label, values in measurements.items()}
    print(json.dumps(results | {MEMORY: read_peak_megabytes()}))


if __name__ == "__main__":
    main()
