"""Compare the memory of a kernel that has run a cell 200 times with that after 20 times.

Run `python -m tests.project.bench.rerun_memory [CELL ...]` on Linux. Each cell gets its own kernel,
with live widgets, and the exit status is 1 if one of them grows by more than `MAX_RATIO`.
"""

from __future__ import annotations

import argparse
import os
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager

MAX_RATIO = 1.25
FIRST_RUNS = 20
SETUP = """
from kubelab import Cluster, views
from kubelab.learn import challenge, experiment, practice
c = experiment("base", Cluster(nodes=3))
c.kubectl("create deployment web --image=nginx --replicas=3")
c.settle()
"""
CELLS = {
    "experiment": 'c = experiment("fail", start="base")\nc.faults.stop_node("node-2")\nc.run(400)\n'
    "c.show()",
    "view": "c = Cluster()\nc.settle()\nviews.timeline(c)",
    "terminal": "c = Cluster()\nc.settle()\nviews.terminal(c)",
    "cluster": "c = Cluster()\nc.settle()\nc",
    "challenge": 'challenge("07/pending")',
    "task": 'practice("cka/refused")',
}


class Notebook:
    """A kernel that is sent cells and widget messages, as JupyterLab sends them."""

    def __init__(self, client) -> None:
        self.client = client

    def send(self, type_: str, content: dict, metadata: dict) -> list[dict]:
        """Send a request, and return what the kernel publishes in response."""
        request = self.client.session.msg(type_, content, metadata=metadata)
        self.client.shell_channel.send(request)
        messages = []
        while True:
            message = self.client.get_iopub_msg(timeout=300)
            if message["parent_header"].get("msg_id") == request["header"]["msg_id"]:
                if message["content"].get("execution_state") == "idle":
                    return messages
                assert message["msg_type"] != "error", "\n".join(message["content"]["traceback"])
                messages.append(message["content"])

    def run(self, code: str, cell: str = "") -> list[dict]:
        content = {"code": code, "silent": False, "store_history": True, "allow_stdin": False}
        return self.send("execute_request", content, {"cellId": cell} if cell else {})

    def evaluate(self, expression: str) -> str:
        return "".join(one.get("text", "") for one in self.run(f"print({expression})")).strip()


@contextmanager
def open_notebook() -> Iterator[Notebook]:
    from jupyter_client.manager import start_new_kernel

    with tempfile.TemporaryDirectory() as folder:
        env = {name: value for name, value in os.environ.items() if "KUBELAB" not in name}
        env |= {"KUBELAB_HOME": folder, "IPYTHONDIR": folder}
        manager, client = start_new_kernel(cwd=folder, env=env)
        try:
            yield Notebook(client)
        finally:
            client.stop_channels()
            manager.shutdown_kernel(now=True)


def measure(code: str, runs: int, cell: str) -> list[float]:
    """Return the resident megabytes after the first runs and after all of them."""
    sizes = []
    with open_notebook() as notebook:
        notebook.run(f"from kubelab.sim.host.memory import read_resident_bytes{SETUP}", "setup")
        for count in range(1, runs + 1):
            notebook.run(code, cell)
            if count in (FIRST_RUNS, runs):
                sizes.append(int(notebook.evaluate("read_resident_bytes()")) / 1e6)
    return sizes


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("cells", nargs="*", help=", ".join(CELLS))
    parser.add_argument("--runs", type=int, default=200)
    parser.add_argument("--no-ids", action="store_true", help="send no cell IDs, like nbclient")
    options, ratios = parser.parse_args(), []
    for name in options.cells or CELLS:
        sizes = measure(CELLS[name], options.runs, "" if options.no_ids else name)
        ratios.append(sizes[-1] / sizes[0])
        print(f"{name:10} ratio {ratios[-1]:.2f}  {sizes[0]:.0f} to {sizes[-1]:.0f} MB", flush=True)
    return int(max(ratios) > MAX_RATIO)


if __name__ == "__main__":
    sys.exit(main())
