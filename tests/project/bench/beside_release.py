"""Compare CPU time with another checkout: `python -m tests.project.bench.beside_release FOLDER`.

Each measurement runs in a new process with cached bytecode. The two checkouts take turns, so that
a busy machine slows both alike, and the median of each is reported. A step or a preview is timed
from the page's command to the serialized answer. Stages that a checkout lacks are left out.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from statistics import median

ROOT = Path(__file__).resolve().parents[3]
PROGRAM = """
import gc, json, sys
from time import process_time
times, start = {}, process_time()
from kubelab import Cluster
times["import"] = process_time() - start
c = Cluster(nodes=3)
c.settle()
times["import and boot"] = process_time() - start
from kubelab import views
show, loaded = views.architecture, process_time()
show(c).picture().svg()
times["import, boot and first picture"] = process_time() - start
times["drawing the first picture"] = process_time() - loaded

from kubelab.views.core.widgets.widget import LiveView

class Page:
    def on_msg(self, handler):
        self.handler = handler
    def send(self, answer):
        assert "update" in answer and "refusal" not in answer, answer
        assert not answer["update"]["head"]["alert"].startswith("Error"), answer
        json.dumps(answer)

def time_commands(view, commands):
    page = Page()
    view.live = LiveView(view, page)
    gc.collect()
    start = process_time()
    for command in commands:
        page.handler(page, command, [])
    seconds = process_time() - start
    view.live.view.desk.leave(view)
    return seconds

def time_steps(view):
    return time_commands(view.jump(first_event), [{"command": "step"}] * 10)

small = c.fork()
small.kubectl("run client --image=busybox -- sleep 3600")
small.kubectl("create service clusterip shop --tcp=80")
small.settle()
first_event = len(small.trace)
small.kubectl("create deployment shop --image=nginx --replicas=3")
small.settle()
for name in ("shop", "shop.default", "shop.default.svc"):
    small.curl("default/client", f"http://{name}/")
pod = small.list("Pod", "default")[-1]["metadata"]["name"]
times["ten steps of the map"] = time_steps(views.architecture(small))
show, start = views.scheduler, process_time()
show(small, by="chapter").state()
times["first picture of the scheduler"] = process_time() - start
times["ten steps of the scheduler"] = time_steps(views.scheduler(small))
times["ten steps of etcd"] = time_steps(views.etcd(small))
times["ten steps of DNS"] = time_steps(views.dns(small))
times["ten steps of the kubelet"] = time_steps(views.kubelet(small, pod))
times["ten steps of the workbench"] = time_steps(views.dashboard(small))
view = views.scheduler(small, pod).now()
if hasattr(view, "preview"):
    drag = {"command": "control", "name": "cpu", "phase": "drag"}
    moves = [drag | {"value": f"{tenths}00"} for tenths in range(1, 11)]
    times["ten previews of the scheduler"] = time_commands(view, moves)

for kind in (None, "kubeadm"):
    gc.collect()
    start = process_time()
    Cluster(nodes=3, control_plane=kind, seed=1).settle()
    times[f"another {kind or 'default'} cluster"] = process_time() - start

if "--quick" not in sys.argv:
    c.kubectl("create deployment web --image=nginx --replicas=300")
    start = process_time()
    c.settle(timeout=3600)
    assert c.get("Deployment", "web")["status"]["readyReplicas"] == 300
    times["300 pods"] = process_time() - start
print(json.dumps(times))
"""


def measure(checkout, bytecode, is_quick):
    env = {**os.environ, "PYTHONPYCACHEPREFIX": bytecode, "PYTHONDONTWRITEBYTECODE": ""}
    command = [sys.executable, "-c", PROGRAM, *["--quick"] * is_quick]
    return json.loads(subprocess.check_output(command, cwd=checkout, env=env))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--quick", action="store_true", help="take fewer turns, without 300 pods")
    wanted = parser.parse_args()
    if not (wanted.folder / "kubelab/__init__.py").is_file():
        parser.error(f"{wanted.folder} is not a checkout of kubelab")
    with tempfile.TemporaryDirectory() as bytecode:
        runs = [
            [measure(checkout, bytecode, wanted.quick) for checkout in (wanted.folder, ROOT)]
            for _ in range(4 if wanted.quick else 8)
        ]
    for stage in runs[0][0]:
        # The first turn only compiles the bytecode.
        before, now = (median(run[side][stage] for run in runs[1:]) * 1000 for side in (0, 1))
        print(f"{stage:32} {before:7.1f} ms there, {now:7.1f} ms here, ratio {now / before:.2f}")


if __name__ == "__main__":
    main()
