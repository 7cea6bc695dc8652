"""Advice for a document whose apiVersion and kind do not name a served kind."""

from __future__ import annotations

import re

from kubelab.api import kinds
from kubelab.api.helpers.removed_versions import describe_successor
from kubelab.api.schema import openapi
from kubelab.tools.terminal.advice.fields import Advice, Field, find_similar, fits, list_misfits

HEADER = ("apiVersion", "kind")
# The kinds that a beginner writes, and that are therefore worth guessing.
FIRST_KINDS = {"Pod": "v1", "Service": "v1", "Deployment": "apps/v1"}
# Plain text that is no attempt at YAML, by how one of its lines begins.
OTHER_TEXTS = {
    r"[\w.]+/\S+ \w+ \((server )?dry run\)": (
        "This file holds kubectl's reply, not a manifest. Run that command again with `-o yaml`."
    ),
    r"[\w.]+/\S+ (created|exposed|configured|unchanged)": (
        "This file holds kubectl's reply, not a manifest. "
        "Run that command again with `--dry-run=client -o yaml`."
    ),
    "NAME(SPACE)?  ": "This file holds kubectl's table. Run that command again with `-o yaml`.",
    r"(\$ )?(kubectl|docker) ": (
        "This is a command, not a manifest. Delete it here. kubectl's commands go in the terminal."
    ),
}


def find_other_text(text: str) -> Advice | None:
    """Recognize a command, or kubectl's output, in a document that kubectl has refused."""
    for row, line in enumerate(text.split("\n")):
        for pattern, advice in OTHER_TEXTS.items():
            if re.match(pattern, line):
                return Advice(row, advice)
    return None


def advise_on_header(root: Field) -> Advice:
    """Say how to complete or correct the first two fields of an object."""
    if root.is_list:
        return Advice(root.row, "A manifest is not a list. Remove the dash before each object.")
    if not root.is_map:
        return Advice(root.row, "Write each line as key: value, with a space after the colon.")
    if root.find("services") and not root.find("kind"):
        remedy = "Write a Deployment and a Service, each with apiVersion, kind, metadata and spec."
        return Advice(root.row, f"kubectl cannot read a Compose file. {remedy}")
    version, kind = root.find("apiVersion"), root.find("kind")
    known = _guess_kind(root)
    examples = (known.api_version, known.kind) if known else ("…", "…")
    for name, example in zip(HEADER, examples, strict=True):
        if root.get_text(name):
            continue
        for child in root.children:
            if find_similar(child.name, [name]):
                return Advice(child.row, f"Write this line as `{name}: {example}`.")
    if not version and not kind:
        remedy = "Add both, or delete the --- above if these lines continue an object."
        return Advice(root.row, f"Every object begins with apiVersion and kind. {remedy}")
    if not version or not kind:
        line = f"kind: {examples[1]}" if version else f"apiVersion: {examples[0]}"
        return Advice(root.row, f"Add `{line}` at the top level.")
    if successor := describe_successor(version.text, kind.text):
        return Advice(version.row, successor)
    group = version.text.rpartition("/")[0]
    if "." in group and group not in kinds.list_groups():
        # A custom resource may share its name with a built-in kind.
        remedy = "A custom resource needs its CustomResourceDefinition."
        return Advice(version.row, f"Check apiVersion and kind. {remedy}")
    if known is None:
        remedy = "`kubectl api-resources` lists the kinds, such as Pod, Deployment and Service."
        return Advice(kind.row, f"{kind.text} is not a built-in kind. {remedy}")
    if kinds.find(version.text, known.kind):
        return Advice(kind.row, f"Write kind: {known.kind}.")
    return Advice(version.row, f"The kind {known.kind} needs apiVersion: {known.api_version}.")


def find_other_kind(root: Field) -> Advice | None:
    """Recognize a Deployment that calls itself a Pod, or a Service that calls itself either."""
    kind, spec = root.find("kind"), root.find("spec")
    if not kind or not spec or kind.text not in FIRST_KINDS:
        return None
    if len(list_misfits(spec)) < max(len(spec.children), 2):
        return None
    for name, version in FIRST_KINDS.items():
        if name != "Pod" and fits(root, openapi.get_definition(version, name) or {}):
            remedy = f"Write kind: {name}, with apiVersion: {version}."
            return Advice(kind.row, f"This spec has the fields of a {name}. {remedy}")
    return None


def _guess_kind(root: Field) -> kinds.Kind | None:
    """Return the kind that is named or misspelled, or else the likely one that the spec fits."""
    for child in root.children:
        if child.text and find_similar(child.name, ["kind"]):
            similar = find_similar(child.text, [kind.kind for kind in kinds.ALL])
            return kinds.resolve(child.text) or kinds.resolve(similar)
    for name in FIRST_KINDS:
        schema = openapi.get_definition(root.get_text("apiVersion"), name)
        if schema and root.find("spec") and fits(root, schema):
            return kinds.resolve(name)
    return None
