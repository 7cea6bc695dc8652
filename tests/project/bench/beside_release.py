"""Compare CPU time with another checkout: `python -m tests.project.bench.beside_release FOLDER`.

Each measurement runs in a new process with cached bytecode. The two checkouts take turns, so that
a busy machine slows both alike, and the median of each is reported.
"""

import argparse
import os
import subprocess
import sys
import tempfile
from pathlib import Path
from statistics import median

ROOT = Path(__file__).resolve().parents[3]
STAGES = (
    "import",
    "import and boot",
    "import, boot and first picture",
    "drawing the first picture",
    "ten steps of the map",
    "ten previews of the scheduler",
    "300 pods",
)
PROGRAM = """
from time import process_time
start = process_time()
from kubelab import Cluster
print(process_time() - start)
c = Cluster(nodes=3)
c.settle()
print(process_time() - start)
from kubelab import views
show, loaded = views.architecture, process_time()
show(c).picture().svg()
print(process_time() - start, process_time() - loaded)
small = c.fork()
small.kubectl("create deployment shop --image=nginx --replicas=3")
small.settle()
view, start = show(small).mine(), process_time()
for _ in range(10):
    view.step().state()
print(process_time() - start)
view = views.scheduler(small, small.list("Pod", "default")[0]["metadata"]["name"])
view.state()
start = process_time()
for tenths in range(1, 11):
    view.use("cpu", str(tenths * 100)).innermost.state()
print(process_time() - start)
c.kubectl("create deployment web --image=nginx --replicas=300")
start = process_time()
c.settle(timeout=3600)
assert c.get("Deployment", "web")["status"]["readyReplicas"] == 300
print(process_time() - start)
"""


def measure(checkout, bytecode):
    env = {**os.environ, "PYTHONPYCACHEPREFIX": bytecode, "PYTHONDONTWRITEBYTECODE": ""}
    output = subprocess.check_output([sys.executable, "-c", PROGRAM], cwd=checkout, env=env)
    return [float(seconds) for seconds in output.split()]


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    other = parser.parse_args().folder
    if not (other / "kubelab/__init__.py").is_file():
        parser.error(f"{other} is not a checkout of kubelab")
    with tempfile.TemporaryDirectory() as bytecode:
        runs = [(measure(other, bytecode), measure(ROOT, bytecode)) for _ in range(7)]
    for index, stage in enumerate(STAGES):
        before, now = (median(run[side][index] for run in runs) for side in (0, 1))
        print(f"{stage:32} {before:.3f} s there, {now:.3f} s here, ratio {now / before:.2f}")


if __name__ == "__main__":
    main()
