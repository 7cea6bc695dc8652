"""Compare a load's CPU time with another checkout.

Run `python -m tests.project.bench.load_beside_release DIR`.

Ten described pods get 1,000 requests per second for ten minutes. Each case has its own process, and
they take turns every ten simulated seconds, so that a busy machine slows all of them alike.
"""

import argparse
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
MAX_RATIOS = {"off": 1.1, "on": 2.0}
PROGRAM = """
import sys
from time import process_time
from kubelab import Cluster
is_on, tiers = sys.argv[1] == "on", sys.argv[2:]
behavior = dict(
    errorRate=0.02, slowRate=0.01, slowDelay="200ms", cpuDistribution="exponential", workers=8,
    memoryPerRequest="1Ki", finishAbandoned=True,
) if is_on else {}
c = Cluster(nodes=3)
for name, callee in zip(tiers, [*tiers[1:], ""]):
    call = {"url": f"http://{callee}/", **({"retries": 2} if is_on else {})}
    routes = [{"path": "/", "calls": [call] if callee else []}]
    c.add_image(name, dict(ports=[80], cpuPerRequest="2ms", routes=routes, **behavior))
    c.kubectl(f"create deployment {name} --image={name} --replicas={10 // len(tiers)}")
    c.kubectl(f"expose deployment {name} --port=80")
c.settle()
c.load.start("http://web/", rps=1000, **({"dns_cache": False} if is_on else {}))
for _ in sys.stdin:
    start = process_time()
    c.run(10)
    seconds = process_time() - start
    assert c.load.stats(last=5).throughput > 900
    print(seconds, flush=True)
"""


def measure(other, tiers, seconds):
    """Return the CPU time of the other checkout, and of this one with misbehavior off and on."""
    totals = {"there": 0.0, "off": 0.0, "on": 0.0}
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "bufsize": 0}
    with ExitStack() as stack:
        children = {}
        for case in totals:
            command = [sys.executable, "-c", PROGRAM, case, *tiers]
            folder = other if case == "there" else ROOT
            children[case] = stack.enter_context(subprocess.Popen(command, cwd=folder, **pipes))
        for _ in range(seconds // 10):
            for case, child in children.items():
                child.stdin.write(b"\n")
                totals[case] += float(child.stdout.readline())
    return totals


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("--seconds", type=int, default=600)
    options, is_too_slow = parser.parse_args(), False
    if not (options.folder / "kubelab/__init__.py").is_file():
        parser.error(f"{options.folder} is not a checkout of kubelab")
    for tiers in (["web"], ["web", "back"]):
        totals = measure(options.folder, tiers, max(10, options.seconds))
        for case, limit in MAX_RATIOS.items():
            ratio = totals[case] / totals["there"]
            is_too_slow |= ratio > limit
            print(f"{' > '.join(tiers):10} {case:3} {totals[case]:5.2f} s, ratio {ratio:.2f}")
    return int(is_too_slow)


if __name__ == "__main__":
    sys.exit(main())
