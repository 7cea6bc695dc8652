"""Validate updates to a pod's ephemeral containers.

Ephemeral containers are added through their own subresource. Existing ones cannot be changed or
removed.

Upstream: ValidatePodEphemeralContainersUpdate in pkg/apis/core/validation.
"""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.fielderrors import FieldError, not_allowed
from kubelab.api.objects import NOTHING, Obj, get
from kubelab.control_plane.apiserver.validation import internal_form, pods

FIELD = "spec.ephemeralContainers"


def validate_ephemeral_containers_update(old: Obj, new: Obj) -> list[FieldError]:
    """Validate a pod whose ephemeral containers have changed."""
    return [*pods.validate_pod_metadata_and_spec(new), *_validate_existing_unchanged(old, new)]


def _validate_existing_unchanged(old: Obj, new: Obj) -> Iterator[FieldError]:
    """Yield an error for each existing ephemeral container that was changed or removed."""
    new_containers = {
        container.get("name"): container
        for container in get(new, "spec", "ephemeralContainers", default=NOTHING)
    }
    for container in get(old, "spec", "ephemeralContainers", default=NOTHING):
        name = container["name"]
        if name not in new_containers:
            yield not_allowed(FIELD, f'existing ephemeral containers "{name}" may not be removed\n')
        elif new_containers[name] != container:
            forms = (
                internal_form.convert_ephemeral_container(version)
                for version in (container, new_containers[name])
            )
            text = f'existing ephemeral containers "{name}" may not be changed\n'
            yield not_allowed(FIELD, text + internal_form.format_diff(*forms))
