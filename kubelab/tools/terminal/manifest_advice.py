"""Say what to do about the errors of a manifest that beginners find hard to read.

The errors themselves stay as Kubernetes words them. Each advice can be read without its error.
"""

from __future__ import annotations

import re
import shlex

from kubelab.api import kinds

UNKNOWN_VOLUME = re.compile(r'volumeMounts\[\d+\]\.name: Not found: "([^"]+)"')
WRONG_TYPE = re.compile(r"cannot unmarshal (\w+).* into Go struct field \w*\.(\S+) of type (\S+)")
UNKNOWN_KIND = re.compile(
    r'no (?:matches for )?kind "([^"]*)" (?:in|is registered for) version "(.*?)"'
)
NOT_BASE64 = re.compile(r"illegal base64 data|of type \[\]uint8")
IMMUTABLE = re.compile(
    r"is immutable|may not change|cannot change roleRef|updates to .* are forbidden"
)
CONFLICT = "the object has been modified"
# Deleting one of these can destroy data.
KINDS_WITH_DATA = ("PersistentVolumeClaim", "PersistentVolume", "CustomResourceDefinition")
# The first pattern that matches gives the advice, which can refer to its groups.
ADVICE = {
    r'unknown field "spec\.(containers|volumes)"': (
        r"A pod's \1 belong under template.spec, so check the indentation."
    ),
    r'unknown field "([^"]+)\.([^".]+)"': (
        r"Check the spelling of \2, and its indentation, which puts it under \1."
    ),
    r'unknown field "([^"]+)"': (
        r"Check the spelling of \1, and its indentation, which puts it at the top level."
    ),
    CONFLICT: "Delete the resourceVersion line before you next apply this file.",
    "quantities must match": "Write an amount such as 100m or 128Mi.",
    r'namespaces "([^"]+)" not found': (
        r"Check the spelling of \1, or create that namespace before this object."
    ),
    "`selector` does not match template `labels`": (
        "Give the template every label that selector.matchLabels lists."
    ),
    r'restartPolicy: .*values: "OnFailure", "Never"': (
        "A Job's pod needs restartPolicy: Never or OnFailure, beside its containers."
    ),
    r"spec\.ports\[\d+\]\.name: Required": "A Service with several ports needs a name for each.",
    "pathType must be specified": "Add pathType: Prefix or pathType: Exact beside the path.",
    r'Invalid value: "_{3,}"': "Fill in the gap.",
    "a lowercase RFC 1123|a DNS-1035 label": (
        "Write this name with lowercase letters, digits and inner dashes."
    ),
}


def advise(message: str, kind: str = "") -> str:
    """Return the advice for an error in an object of some kind, or an empty string."""
    if NOT_BASE64.search(message):
        field = {"Secret": "stringData", "ConfigMap": "data"}.get(kind)
        return "This value must be base64." + (f" Put plain text under {field}." if field else "")
    if match := UNKNOWN_KIND.search(message):
        return _advise_on_kind(match[1], match[2])
    if match := WRONG_TYPE.search(message):
        return _advise_on_type(message, match[1], match[3])
    if match := UNKNOWN_VOLUME.search(message):
        sources = "volumeClaimTemplates, volumes" if kind == "StatefulSet" else "volumes"
        problem = f"The pod has no valid volume named {match[1]}."
        return f"{problem} Compare the names under {sources} and volumeMounts."
    for pattern, advice in ADVICE.items():
        if match := re.search(pattern, message):
            return match.expand(advice)
    return ""


def advise_on_immutable(kind: str, name: str, namespace: str) -> tuple[str, str]:
    """Return the advice for a change that an existing object refuses, and the command in it."""
    problem = f"An existing {kind} cannot change this."
    if kind in KINDS_WITH_DATA:
        return f"{problem} Undo the edit, or use a new name. Deleting it can erase its data.", ""
    flags = ["-n", namespace] if namespace else []
    command = shlex.join(["kubectl", "delete", kind.lower(), name, *flags])
    return f"{problem} Type `{command}`, and apply again.", command


def _advise_on_kind(kind: str, version: str) -> str:
    group = version.rpartition("/")[0]
    if "." in group and group not in kinds.list_groups():
        # A custom resource may share its name with a built-in kind.
        return "Check apiVersion and kind. A custom resource needs its CustomResourceDefinition."
    known = kinds.resolve(kind.lower())
    if known is None:
        return f"{kind} is not a built-in kind, so check its spelling and the apiVersion."
    if kinds.find(version, known.kind):
        return f"Write kind: {known.kind}."
    return f"The kind {known.kind} needs apiVersion: {known.api_version}."


def _advise_on_type(message: str, given: str, wanted: str) -> str:
    if given == "object" and "ServiceSpec.spec.selector" in message:
        return "A Service lists its labels directly under selector, without matchLabels."
    if wanted.startswith("[]"):
        return "This field is a list, so each item begins with a dash and a space."
    if given == "array":
        return "This field is not a list, so remove the dash."
    if wanted == "string" and given != "object":
        return "Put the value in quotes."
    if wanted in ("int32", "int64"):
        return "Write a whole number, without quotes."
    if wanted == "bool":
        return "Write true or false, without quotes."
    return "Write key: value, with a space after the colon." if "map[" in wanted else ""
