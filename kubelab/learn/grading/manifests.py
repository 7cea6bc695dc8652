"""Grade manifests, which may be alternative answers to an item or parts of one answer."""

from __future__ import annotations

import json
from functools import partial

from kubelab.api.formats import manifests
from kubelab.learn.grading import checks, task_copies
from kubelab.learn.grading.assignment import GradedItem
from kubelab.learn.grading.job import Job
from kubelab.learn.grading.results import Mark, flag_item
from kubelab.learn.grading.tasks import locate_task
from kubelab.learn.packs import packs
from kubelab.learn.packs.playing.stage import Stage
from kubelab.learn.packs.results.verdicts import truncate_value
from kubelab.learn.saved_work.answer_names import is_named_after

REJECTED = "kubectl apply failed."


def grade_manifests(job: Job, item: GradedItem, texts: dict[str, str]) -> None:
    """Try the files together and one at a time, until an answer passes."""
    readable = {}
    for name, text in texts.items():
        try:
            readable[name] = _convert_to_yaml(text)
        except manifests.ManifestError as error:
            reason = f"{name} is not a readable manifest: {truncate_value(str(error))}."
            job.record(flag_item(item, reason, is_fallback=not is_named_after(name, item.id)))
    named = tuple(sorted((name for name in readable if is_named_after(name, item.id)), key=len))
    others = tuple(name for name in readable if name not in named)
    answers = [*zip(named), named, *((*others, name) for name in named), (*others, *named)]
    marks = []
    for names in dict.fromkeys(filter(None, [*answers, others, *zip(others)])):
        manifest = "".join(f"---\n{readable[name]}\n" for name in names)
        mark = job.run_check(item, partial(_grade_manifest, job, item, manifest))
        marks.append(mark._replace(is_fallback=not set(names) <= set(named)))
        if mark.share == 1:
            break
    # The reason of the last mark is reported, and the first answer is the most likely one.
    for mark in reversed(marks):
        job.record(mark)


def _convert_to_yaml(text: str) -> str:
    """Return text that can be joined with other manifests. Raises ManifestError."""
    text = text.replace("\r\n", "\n")
    documents = list(manifests.iter_documents(text))
    if not any(isinstance(document, dict) for document in documents):
        raise manifests.ManifestError("it contains no object")
    if text.lstrip().startswith("{"):
        return "\n---\n".join(json.dumps(one, ensure_ascii=False) for one in documents)
    return text


def _grade_manifest(job: Job, item: GradedItem, manifest: str) -> Mark:
    seed = job.seed or 0
    if item.kind != "task":
        return checks.grade_exercise(item, manifest, seed)
    stage = Stage(packs.load_item(*locate_task(item), seed), seed)
    status, _, errors = stage.runner.kubectl("apply -f -", manifest)
    if status:
        # The student may have applied their files in another order, or have recreated an object to
        # change an immutable field.
        stage.cluster.run(1)
        status, _, _ = stage.runner.kubectl("apply --force -f -", manifest)
    mark = checks.grade_task(item, stage)
    if status and mark.share < 1:
        mark = Mark(item.id, 0, f"{REJECTED} {truncate_value(errors.strip(), 400)}", REJECTED)
    if job.lacks_seed and stage.item.names:
        return checks.doubt_failure(item, mark, "The task varies, and the seed is unknown.")
    return task_copies.doubt_changed_setup(item, mark, stage, job.task_copies.get(item.id, ()))
