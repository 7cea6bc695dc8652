"""kubectl kustomize and `-k`: build manifests from a kustomization.yaml.

A kustomization loads its `resources`, runs its generators, applies its `components`, and then runs
its transformers. At the very end, generated objects get a hash suffix, and references to renamed
objects are updated (`name_references.py`).

Helm charts, external plugins, remote resources and the fields in `UNSUPPORTED_FIELDS` are not
supported.

Upstream: sigs.k8s.io/kustomize/api/internal/target/kusttarget.go.
"""

from __future__ import annotations

import os
from typing import Any

from kubelab.api.formats import manifests
from kubelab.api.objects import Obj, freeze, thaw
from kubelab.tools.kubectl import filesystem
from kubelab.tools.kubectl.cmd.kustomize import (
    builtin_plugins,
    generators,
    name_references,
    transformers,
)
from kubelab.tools.kubectl.cmd.kustomize.fields import FIELDS, validate_types
from kubelab.tools.kubectl.cmd.kustomize.name_references import Resource
from kubelab.tools.kubectl.errors import CommandError, make_command_error
from kubelab.tools.kubectl.printers import output
from kubelab.tools.kubectl.session import Session

FILES = ("kustomization.yaml", "kustomization.yml", "Kustomization")
UNSUPPORTED_FIELDS = (
    "configurations",
    "crds",
    "openapi",
    "generators",
    "validators",
    "helmCharts",
    "helmGlobals",
    "vars",
)
# Deprecated fields that still work, and their replacements.
DEPRECATED_FIELDS = {
    "commonLabels": "labels",
    "bases": "resources",
    "patchesJson6902": "patches",
    "patchesStrategicMerge": "patches",
}
# The output order: dependencies first and admission webhooks last.
FIRST = (
    "Namespace", "ResourceQuota", "StorageClass", "CustomResourceDefinition", "ServiceAccount",
    "PodSecurityPolicy", "Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding", "ConfigMap",
    "Secret", "Endpoints", "Service", "LimitRange", "PriorityClass", "PersistentVolume",
    "PersistentVolumeClaim", "Deployment", "StatefulSet", "CronJob", "PodDisruptionBudget",
)  # fmt: skip
LAST = ("MutatingWebhookConfiguration", "ValidatingWebhookConfiguration")


def run(session: Session, args: list[str]) -> None:
    """Run `kubectl kustomize`."""
    if len(args) > 1:
        raise make_command_error("specify one path to kustomization.yaml")
    objects, warnings = build(args[0] if args else ".")
    for text in warnings:
        session.warn(text)
    text = "---\n".join(output.to_yaml(obj) for obj in objects)
    path = session.flags.get_string("output")
    if path:
        path = filesystem.resolve_output_path(path, "writing a file")
        with open(path, "w", encoding="utf-8") as file:
            file.write(text)
    else:
        session.out.append(text)


def build(folder: str) -> tuple[list[Obj], list[str]]:
    """Build a kustomization and return its objects and warnings.

    Raises CommandError on an error.
    """
    real = filesystem.resolve_path(folder)
    if not os.path.isdir(real):
        exists = os.path.exists(real)
        why = f"'{folder}': file is not directory"
        why = why if exists else f"not a valid directory: {_format_no_such_file_message(real)}"
        raise make_command_error(f"must build at directory: {why}")
    root = os.path.realpath(real)
    warnings: list[str] = []
    resources: list[Resource] = []
    try:
        _accumulate_resources(resources, root, (), warnings)
        name_references.finalize_names(resources)
        order = (_load_kustomization(root).get("sortOptions") or {}).get("order", "legacy")
    except KeyError as error:
        raise make_command_error(
            f"invalid Kustomization: an entry is missing the field {error}"
        ) from None
    except ValueError as error:
        raise make_command_error(f"invalid Kustomization: {error}") from None
    except (AttributeError, TypeError):
        raise make_command_error(
            "invalid Kustomization: an entry is empty, or a field of a resource, patch or "
            "transformer has the wrong type"
        ) from None
    if order == "legacy":
        resources.sort(key=_get_legacy_sort_key)
    return [freeze(resource.obj) for resource in resources], warnings


def _format_no_such_file_message(path: str) -> str:
    full = os.path.abspath(path)
    return f"evalsymlink failure on '{path}' : lstat {full}: no such file or directory"


def _get_legacy_sort_key(resources: Resource) -> Any:
    kind = resources.obj["kind"]
    group, _, version = resources.obj["apiVersion"].rpartition("/")
    place = FIRST.index(kind) - len(FIRST) if kind in FIRST else 0
    place = 1 + LAST.index(kind) if kind in LAST else place
    return place, f"{kind}.{version}.{group}", resources.namespace or "~X", resources.name


def _load_kustomization(folder: str) -> dict[str, Any]:
    """Load and validate the kustomization file in a directory."""
    candidates = [name for name in FILES if os.path.exists(os.path.join(folder, name))]
    names = "'kustomization.yaml', 'kustomization.yml' or 'Kustomization'"
    if not candidates:
        raise make_command_error(f"unable to find one of {names} in directory '{folder}'")
    if len(candidates) > 1:
        raise make_command_error(f"Found multiple kustomization files: {folder}")
    try:
        documents = manifests.load_documents(
            filesystem.read_manifest_text(os.path.join(folder, candidates[0]))
        )
    except manifests.ManifestError as error:
        raise make_command_error(
            f"invalid Kustomization: {str(error).removeprefix(manifests.YAML_ERROR_PREFIX)}"
        ) from None
    if not documents or not documents[0]:
        raise make_command_error(f"{candidates[0]} is empty")
    kustomization: dict[str, Any] = thaw(documents[0])
    validate_types(kustomization)
    if kustomization.get("kind", "Kustomization") not in ("Kustomization", "Component"):
        why = "kind should be Kustomization or Component"
        raise make_command_error(f"Failed to read kustomization file under {folder}:\n{why}")
    for name in kustomization:
        if name not in (*FIELDS, *UNSUPPORTED_FIELDS):
            raise make_command_error(f'invalid Kustomization: json: unknown field "{name}"')
        if name in UNSUPPORTED_FIELDS and kustomization[name]:
            raise make_command_error(
                f"the built-in kubectl does not support the kustomization field {name}; build "
                "this directory with the real kubectl or kustomize"
            )
    return kustomization


def _accumulate_resources(
    resources: list[Resource], folder: str, above: tuple[str, ...], warnings: list[str]
) -> None:
    """Run one kustomization or component on the objects collected so far."""
    if folder in above:
        raise make_command_error(f"cycle detected: candidate root '{folder}' contains visited root")
    kustomization = _load_kustomization(folder)
    for name, newer in DEPRECATED_FIELDS.items():
        if kustomization.get(name):
            warnings.append(
                f"# Warning: '{name}' is deprecated. Please use '{newer}' instead. Run 'kustomize "
                "edit fix' to update your Kustomization automatically."
            )
    for path in [*(kustomization.get("resources") or ()), *(kustomization.get("bases") or ())]:
        _add_resources(resources, path, folder, (*above, folder), warnings)
    generators.run_generators(kustomization, folder, resources)
    for path in kustomization.get("components") or ():
        component = os.path.realpath(os.path.join(folder, path))
        kind = _load_kustomization(component).get("kind", "Kustomization")
        if kind != "Component":
            raise make_command_error(
                "accumulating components: accumulateDirectory: \"expected kind 'Component' for "
                f"path '{component}' but got '{kind}'\""
            )
        _accumulate_resources(resources, component, (*above, folder), warnings)
    transformers.run_transformers(kustomization, folder, resources)
    for entry in kustomization.get("transformers") or ():
        configs: list[Resource] = []
        if "\n" in entry:
            configs = [Resource(thaw(obj)) for obj in manifests.load(entry)]
        else:
            _add_resources(configs, entry, folder, (*above, folder), warnings)
        for config in configs:
            builtin_plugins.run_transformer(config.obj, folder, resources)
    for resource in resources:
        resource.layers.append(folder)


def _add_resources(
    resources: list[Resource], path: str, folder: str, above: Any, warnings: list[str]
) -> None:
    """Add the resources from a file or from another kustomization."""
    full = os.path.join(folder, path)
    if os.path.isdir(full):
        root = os.path.realpath(full)
        if _load_kustomization(root).get("kind") == "Component":
            raise make_command_error(
                f"accumulating resources: accumulation err='accumulating resources from '{path}': "
                f"'{root}' must resolve to a file': expected kind != 'Component' for path '{root}'"
            )
        new: list[Resource] = []
        _accumulate_resources(new, root, above, warnings)
    else:
        new = _load_resource_file(path, full)
    for resource in new:
        for other in resources:
            if other.identity == resource.identity:
                merging = f"may not add resource with an already registered id: {resource.shown}"
                if os.path.isdir(full):
                    raise make_command_error(
                        f"accumulating resources: accumulation err='merging resources from "
                        f"'{path}': {merging}'"
                    )
                raise _accumulation_error(
                    f"merging resources from '{path}': {merging}",
                    f"'{full}': file is not directory",
                )
        resources.append(resource)


def _accumulation_error(first: str, second: str) -> CommandError:
    """Combine the errors from trying a path first as a file and then as a directory."""
    return make_command_error(
        f"accumulating resources: accumulation err='{first}': must build at directory: {second}"
    )


def _load_resource_file(path: str, full: str) -> list[Resource]:
    if not os.path.exists(full):
        raise _accumulation_error(
            f"accumulating resources from '{path}': {_format_no_such_file_message(full)}",
            f"not a valid directory: {_format_no_such_file_message(full)}",
        )
    try:
        return [Resource(thaw(obj)) for obj in manifests.load(filesystem.read_manifest_text(full))]
    except manifests.ManifestError as error:
        raise _accumulation_error(
            f"accumulating resources from '{path}': {error}", f"'{full}': file is not directory"
        ) from None
