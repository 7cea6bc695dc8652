"""kubectl create cronjob.

Upstream: k8s.io/kubectl/pkg/cmd/create/create_cronjob.go.
"""

from __future__ import annotations

from typing import Any

from kubelab.tools.kubectl.cmd.create.job import build_job_spec
from kubelab.tools.kubectl.cmd.create.util import new_object
from kubelab.tools.kubectl.flags import name_from_args
from kubelab.tools.kubectl.session import Session


def generate_cronjob(session: Session, args: list[str]) -> Any:
    name = name_from_args(session.flags, args)
    session.flags.require("image", "schedule")
    return {
        **new_object("batch/v1", "CronJob", name),
        "spec": {
            "schedule": session.flags.get_string("schedule"),
            "jobTemplate": {
                "metadata": {"name": name},
                "spec": build_job_spec(session, name, "OnFailure"),
            },
        },
        "status": {},
    }
