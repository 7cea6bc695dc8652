"""Build the pods of a Job.

Each pod has a finalizer that keeps it until it has been counted. In an Indexed Job, the index
appears in the pod's name, a label, an annotation and an environment variable. With
`backoffLimitPerIndex`, annotations also record how often the index has failed.

Upstream: manageJob in pkg/controller/job/job_controller.go, and indexed_job_utils.go.
"""

from __future__ import annotations

from kubelab.api.objects import Obj, name_of, with_
from kubelab.control_plane.controllers.job.backoff_limit import (
    get_replacement_annotations,
    has_backoff_limit_per_index,
)
from kubelab.control_plane.controllers.job.completion import (
    FINALIZER,
    INDEX,
    PodTally,
    get_completion_index,
)
from kubelab.control_plane.controllers.util.pods import pod_from_template

# The API server cuts a longer `generateName`, which would lose the index.
MAX_GENERATED_NAME_LENGTH = 58
INDEX_VARIABLE = "JOB_COMPLETION_INDEX"


def build_job_pod(job: Obj) -> Obj:
    """Build a pod for a NonIndexed Job."""
    return pod_from_template(job["spec"]["template"], job, finalizers=[FINALIZER])


def build_indexed_pod(job: Obj, tally: PodTally, index: int) -> Obj:
    """Build the next pod for an index."""
    annotations = {INDEX: str(index)}
    if has_backoff_limit_per_index(job):
        before = next((pod for pod in tally.kept if get_completion_index(pod) == index), None)
        annotations |= get_replacement_annotations(job, before)
    pod = pod_from_template(
        job["spec"]["template"],
        job,
        finalizers=[FINALIZER],
        labels={INDEX: str(index)},
        annotations=annotations,
    )
    suffix = f"-{index}-"
    prefix = name_of(job)[: MAX_GENERATED_NAME_LENGTH - len(suffix)]
    pod = with_(pod, ("metadata", "generateName"), prefix + suffix)
    return _add_index_env_var(with_(pod, ("spec", "hostname"), f"{name_of(job)}-{index}"))


def _add_index_env_var(pod: Obj) -> Obj:
    """Add the JOB_COMPLETION_INDEX environment variable to every container that lacks it."""
    path = f"metadata.labels['{INDEX}']"
    variable = {
        "name": INDEX_VARIABLE,
        "valueFrom": {"fieldRef": {"apiVersion": "v1", "fieldPath": path}},
    }

    def add_variable(container: Obj) -> object:
        env = container.get("env") or ()
        is_defined = any(one["name"] == INDEX_VARIABLE for one in env)
        return container if is_defined else {**container, "env": [*env, variable]}

    spec = dict(pod["spec"])
    for field in ("initContainers", "containers"):
        if spec.get(field):
            spec[field] = list(map(add_variable, spec[field]))
    return with_(pod, ("spec",), spec)  # type: ignore[no-any-return]
