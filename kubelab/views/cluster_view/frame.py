"""Temporary."""

from kubelab.views.architecture_view.pod_rows import build_pod_row, get_pod_state
from kubelab.views.architecture_view.stops import is_stop

__all__ = ["build_pod_row", "get_pod_state", "is_stop"]
