"""Compare CPU time with another checkout: `python -m tests.project.bench.beside_release FOLDER`.

Each scene of `scenes.py` runs in a new process with cached bytecode. The two checkouts take turns,
so that a busy machine slows both alike, and the median of each is reported.

A click is timed from the page's message to the kernel's answer, without the browser's drawing.
Repeated actions are averaged, `start` and `sandbox` give the median of several turns, and memory is
the peak resident set size.
"""

import argparse
import json
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from statistics import median

from tests.project.bench import scenes

ROOT = Path(__file__).resolve().parents[3]
# Short times vary more, so the short scenes take several turns.
TURNS = {"start": 5, "sandbox": 3}
QUICK_SCENES = ("start", "sandbox")
USUAL_SCENES = (*QUICK_SCENES, "loop", "cronjob:60", "pods:300", "project")


def measure(checkout, scene, bytecode):
    """Run a scene with a new home directory and a copy of the checkout's notebooks."""
    with tempfile.TemporaryDirectory() as home:
        folder = shutil.copytree(checkout / "notebooks", Path(home, "course"))
        script = shutil.copy(scenes.__file__, home)
        env = {k: v for k, v in os.environ.items() if not k.startswith(("XDG_", "KUBELAB_"))}
        env |= {"HOME": home, "PYTHONPATH": str(checkout), "MPLBACKEND": "agg"}
        env |= {"PYTHONPYCACHEPREFIX": bytecode, "PYTHONDONTWRITEBYTECODE": ""}
        output = subprocess.check_output([sys.executable, script, scene], cwd=folder, env=env)
    return json.loads(output)


def report(scene, checkouts, bytecode):
    turns = range(TURNS.get(scene, 1))
    runs = [[measure(checkout, scene, bytecode) for checkout in checkouts] for _ in turns]
    print(f"\n{scene:34}{'there' if checkouts[1:] else '':>11}{'here':>11}")
    for label in runs[0][0]:
        values = [median(run[side][label] for run in runs) for side in range(len(checkouts))]
        cells = [f"{one:.0f} MB" if label == scenes.MEMORY else f"{one:.3f} s" for one in values]
        ratio = f"  ratio {values[1] / values[0]:.2f}" if values[1:] else ""
        print(f"  {label:32}{''.join(cell.rjust(11) for cell in cells):>22}{ratio}", flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path, nargs="?", help="without it, measure only this one")
    parser.add_argument("--quick", action="store_true", help="run only the short scenes")
    parser.add_argument(
        "--scenes",
        nargs="+",
        metavar="NAME[:ARGUMENT…]",
        help=f"such as pods:5000:1000, out of {', '.join(scenes.SCENES)}",
    )
    wanted = parser.parse_args()
    if wanted.folder and not (wanted.folder / "kubelab/__init__.py").is_file():
        parser.error(f"{wanted.folder} is not a checkout of kubelab")
    chosen = wanted.scenes or (QUICK_SCENES if wanted.quick else USUAL_SCENES)
    if unknown := [one for one in chosen if one.partition(":")[0] not in scenes.SCENES]:
        parser.error(f"no scene is named {unknown[0]}; there are {', '.join(scenes.SCENES)}")
    checkouts = [wanted.folder.resolve(), ROOT] if wanted.folder else [ROOT]
    with tempfile.TemporaryDirectory() as bytecode:
        for checkout in checkouts:
            # These runs only compile the bytecode, including that of the dependencies.
            command = [sys.executable, "-X", f"pycache_prefix={bytecode}", "-m", "compileall"]
            subprocess.run([*command, "-q", checkout / "kubelab"], check=True)
            measure(checkout, "sandbox:0", bytecode)
        for scene in chosen:
            report(scene, checkouts, bytecode)


if __name__ == "__main__":
    main()
