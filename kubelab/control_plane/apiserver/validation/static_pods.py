"""Decodes and validates a static pod. The kubelet uses the API server's code for this.

Upstream: tryDecodeSinglePod in pkg/kubelet/config/common.go.
"""

from __future__ import annotations

from kubelab.api import kinds
from kubelab.api.objects import Obj, get, with_
from kubelab.control_plane.apiserver.defaults.defaults import apply_defaults
from kubelab.control_plane.apiserver.schemas.strict import decode_strict
from kubelab.control_plane.apiserver.validation.validation import validate_create


def try_decode_single_pod(manifest: Obj) -> Obj:
    """Return a Pod without its null and unknown fields. Raises ValueError if it is invalid."""
    kind = kinds.get_by_qualified_name("v1/Pod")
    pod, _, error = decode_strict(kind, manifest)
    if error:
        raise ValueError(f"couldn't parse as pod({error}), please check config file")
    namespace = get(pod, "metadata", "namespace") or "default"
    complete = apply_defaults(kind, with_(pod, ("metadata", "namespace"), namespace))
    if errors := validate_create(kind, complete):
        raise ValueError(f"invalid pod: [{' '.join(map(str, errors))}]")
    return pod
