"""List the findings of the checkup that the workbench offers to explain."""

from __future__ import annotations

from kubelab.api.clusterlike import ClusterLike
from kubelab.explain.checkup.findings import run_checkup
from kubelab.views.core.cursor import Cursor


def list_problems(cluster: ClusterLike, cursor: Cursor) -> list[dict[str, str]]:
    """Return the text of each finding, and the kind and name of the item that it concerns."""
    return [
        {"text": one.text, "kind": one.subject.kind, "name": one.subject.key}
        for one in run_checkup(cursor.read_problems(cluster))
        # A quiet finding is listed only if a status shows it, as for a Service without pods.
        if one.problem or not one.is_quiet
    ]
