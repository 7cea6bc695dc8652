"""The lessons of the course, where their notebooks are, and how a copy of the course is found.

A core lesson's ID is its name, such as `scheduler`, and a lesson in `apps/` or `ops/` has a prefix,
as in `app-jobs` or `ops-access`. The ID of a lesson in `more/` is the number that its file name
began with in earlier releases, such as `07`.

See also: `kubelab/RECIPES.md`.
"""

from __future__ import annotations

import os
from contextlib import suppress
from functools import cache
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[2]
# The originals are inside the package in a wheel, and next to it in a clone.
NOTEBOOKS = (PACKAGE if (PACKAGE / "notebooks").is_dir() else PACKAGE.parent) / "notebooks"
START_PAGE = "0-start.ipynb"
# Any two of these identify a copy of the course. Only earlier releases had 00-tour.ipynb.
LANDMARKS = (START_PAGE, "00-tour.ipynb", "glossary.md", "manifests/web.yaml")
# The lessons at the top of the course. Each has a folder of questions and a task.
CORE_LESSONS = (
    *("tour", "api-server", "etcd", "controllers", "scheduler"),
    *("kubelet", "kube-proxy", "dns", "assemble"),
)
# The lessons in `apps/`, which have the same form.
APP_LESSONS = (
    *("app-configuration", "app-releases", "app-storage"),
    *("app-traffic", "app-autoscaling", "app-jobs"),
)
# The lessons in `ops/`, which end the course.
OPS_LESSONS = ("ops-access", "ops-maintenance", "ops-troubleshooting")
# The lessons of the same form that follow lesson 2. They have no number and belong to no part,
# because teachers' assignments name the parts.
UNNUMBERED_LESSONS = ("your-app",)
# The lessons with experiments and a task, in the order of the course.
MAIN_LESSONS = (
    *(*CORE_LESSONS[:2], *UNNUMBERED_LESSONS, *CORE_LESSONS[2:]),
    *(*APP_LESSONS, *OPS_LESSONS),
)
# The lessons of each part of the course, by the ID that stands for all of them.
PARTS: dict[str, tuple[str, ...]] = {"core": CORE_LESSONS, "apps": APP_LESSONS, "ops": OPS_LESSONS}
# The parts whose notebooks and files are in a folder that is named like the part.
PART_FOLDERS = ("apps", "ops")
FOLDER_LESSONS = tuple(lesson for part in PART_FOLDERS for lesson in PARTS[part])
CORE_FOLDER = PACKAGE / "learn" / "core_lessons"
PROJECT = "project"
# The lecture borrows its questions and has no task, so its folder has only its settings.
LECTURE = "lecture"
# The tag of a cell whose workbench a slide or a page links to.
WORKBENCH_TAG = "open-workbench"
# The ungraded pack that follows part one, its notebook, and the tag of a cell that offers it.
DRILL = "which-is-down"
DRILL_NOTEBOOK, DRILL_TAG = f"{DRILL}.ipynb", "open-drill"
# The lessons whose questions and tasks are in CORE_FOLDER.
NAMED_LESSONS = (*MAIN_LESSONS, PROJECT)
NUMBERED_LESSONS = {
    "0": "primer",
    "00": "python-tour",
    "01": "reconciliation",
    "02": "architecture",
    "03": "api-server",
    "04": "etcd",
    "05": "raft",
    "06": "controllers",
    "07": "scheduler-filtering",
    "08": "scheduler-scoring",
    "09": "volumes-and-preemption",
    "10": "kubelet",
    "11": "probes",
    "12": "container-runtime",
    "13": "services-and-endpoints",
    "14": "kube-proxy",
    "15": "dns",
    "16": "rolling-updates",
    "17": "node-failure",
    "18": "end-to-end",
    "19": "rbac-quotas-network-policies",
    "20": "operators",
    "21": "troubleshooting",
    "22": "inspecting-a-cluster",
    "23": "control-plane-maintenance",
    "24": "load-and-autoscaling",
    "25": "requests-limits-qos",
    "26": "shipping-your-app",
    "27": "ingress-and-gateway",
    "28": "pod-network",
    "29": "jobs-and-cronjobs",
    "30": "helm-and-kustomize",
    "31": "assemble-a-cluster",
}
# Each lesson's notebook by ID, relative to a copy of the course.
NOTEBOOK_FILES = {
    **{name: f"{position}-{name}.ipynb" for position, name in enumerate(CORE_LESSONS, 1)},
    **{
        name: f"{part}/{position}-{name.partition('-')[2]}.ipynb"
        for part in PART_FOLDERS
        for position, name in enumerate(PARTS[part], 1)
    },
    **{name: f"{name}.ipynb" for name in (LECTURE, *UNNUMBERED_LESSONS, PROJECT)},
    **{number: f"more/{topic}.ipynb" for number, topic in NUMBERED_LESSONS.items()},
}
# The copies that have been found, because looking for files is slow in JupyterLite.
_COPIES: set[Path] = set()


@cache
def list_lesson_folders() -> dict[str, Path]:
    """Return the folders with the numbered lessons' questions and challenges, by number."""
    folders = sorted((PACKAGE / "learn" / "units").glob("nb*_*"))
    return {folder.name[2:].partition("_")[0]: folder for folder in folders}


def find_lesson_id(file_name: str) -> str:
    """Return the ID of the lesson whose notebook has a name, or an empty string."""
    return next((key for key, file in NOTEBOOK_FILES.items() if Path(file).name == file_name), "")


def is_namesake(file_name: str, text: str) -> bool:
    """Recognize a user's own notebook that has an everyday name of one of the course's."""
    lesson = find_lesson_id(file_name)
    if lesson == LECTURE:
        return f'"{WORKBENCH_TAG}"' not in text
    return lesson in (*UNNUMBERED_LESSONS, *OPS_LESSONS, PROJECT) and f'"{lesson}/' not in text


def get_notebook_title(number: str) -> str:
    """Return what a learner should look for, such as `more/services-and-endpoints.ipynb`."""
    return NOTEBOOK_FILES.get(number, f"notebook {number}")


def is_copy(folder: Path) -> bool:
    """Check whether a folder is a copy of the course."""
    return sum(os.path.exists(folder / one) for one in LANDMARKS) >= 2


def find_work_folder() -> Path:
    """Return the copy of the course that contains the working directory, or else that directory."""
    with suppress(OSError):
        here = Path.cwd()
        for folder in (here, *here.parents):
            if folder in _COPIES or is_copy(folder):
                _COPIES.add(folder)
                return Path() if folder == here else folder
    return Path()
