"""Keep learners' copies of the released course notebooks working.

Those notebooks load manifests such as `web.yaml` from their own folder. The course now keeps its
manifests in a subfolder and may change them, so the released versions are stored here. When a cell
of an old notebook names one that is missing from the course folder, it is put back.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any

from kubelab.sim import storage

MANIFESTS = Path(__file__).with_name("course_manifests")
QUOTED_FILE_NAME = re.compile(r"""["']([a-z]+\.yaml)["']""")
CURRENT_PATH = re.compile(r"""["']manifests/""")

# The current file name of each notebook that has been renamed. The site redirects these.
RENAMED_NOTEBOOKS = {
    "01-who-brought-the-pod-back.ipynb": "01-reconciliation.ipynb",
    "02-what-stops.ipynb": "02-architecture.ipynb",
    "03-a-request.ipynb": "03-api-server.ipynb",
    "04-where-it-remembers.ipynb": "04-etcd.ipynb",
    "05-how-many-must-agree.ipynb": "05-raft.ipynb",
    "06-one-program-how-many-loops.ipynb": "06-controllers.ipynb",
    "07-which-nodes-can-take-it.ipynb": "07-scheduler-filtering.ipynb",
    "08-which-node-is-best.ipynb": "08-scheduler-scoring.ipynb",
    "09-data-urgency-deadlines.ipynb": "09-volumes-and-preemption.ipynb",
    "10-from-bound-to-running.ipynb": "10-kubelet.ipynb",
    "11-who-says-it-is-ill.ipynb": "11-probes.ipynb",
    "12-does-it-run-docker.ipynb": "12-container-runtime.ipynb",
    "13-how-a-service-finds-its-pods.ipynb": "13-services-and-endpoints.ipynb",
    "14-where-is-its-address.ipynb": "14-kube-proxy.ipynb",
    "15-who-answers-for-a-name.ipynb": "15-dns.ipynb",
    "16-changing-without-stopping.ipynb": "16-rolling-updates.ipynb",
    "17-when-machines-die.ipynb": "17-node-failure.ipynb",
    "18-from-apply-to-the-first-answer.ipynb": "18-end-to-end.ipynb",
    "19-fences.ipynb": "19-rbac-quotas-network-policies.ipynb",
    "20-your-own-controller.ipynb": "20-operators.ipynb",
    "21-what-is-broken.ipynb": "21-troubleshooting.ipynb",
    "22-ask-your-own-cluster.ipynb": "22-inspecting-a-cluster.ipynb",
    "23-where-the-control-plane-lives.ipynb": "23-control-plane-maintenance.ipynb",
}


def restore_manifests(cells: Sequence[str], folder: Path) -> None:
    """Copy the released manifests that the last of a session's cells names into a course folder.

    Existing files are never replaced. Nothing happens outside a course folder, or in a session that
    uses the current paths, where a missing file is an ordinary mistake.
    """
    names = [name for name in QUOTED_FILE_NAME.findall(cells[-1]) if (MANIFESTS / name).is_file()]
    if not names or any(CURRENT_PATH.search(cell) for cell in cells):
        return
    if not (folder / "manifests").is_dir() or not (folder / "00-tour.ipynb").is_file():
        return
    for name in names:
        if not (folder / name).exists():
            # In a read-only folder, the cell itself reports the missing file.
            with suppress(OSError):
                storage.write_file(folder / name, (MANIFESTS / name).read_bytes())


def support_released_notebooks(shell: Any) -> None:
    """Restore manifests for the running cell of an IPython shell, and for every later cell."""

    def on_cell(info: Any = None) -> None:
        cells = [*shell.history_manager.input_hist_raw]
        if info is not None:
            cells.append(info.raw_cell or "")
        restore_manifests(cells, Path())

    on_cell()
    shell.events.register("pre_run_cell", on_cell)
