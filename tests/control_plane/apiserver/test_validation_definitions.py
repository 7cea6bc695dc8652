"""Validation of CustomResourceDefinitions."""

from __future__ import annotations

import json
from typing import Any

import pytest

from kubelab.api import kinds
from kubelab.api.objects import freeze, with_
from kubelab.control_plane.apiserver.validation import validation

DEFINITION = kinds.get_by_qualified_name("apiextensions.k8s.io/v1/CustomResourceDefinition")
SCHEMA = "spec.validation.openAPIV3Schema"
SPEC = f"{SCHEMA}.properties[spec]"


def crd(part: Any = None, **version: Any) -> Any:
    schema = {"type": "object", "properties": {"spec": part or {"type": "object"}}}
    v1 = {"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}
    return freeze(
        {
            "metadata": {"name": "widgets.lab.example"},
            "spec": {
                "group": "lab.example",
                "scope": "Namespaced",
                "names": {
                    "plural": "widgets",
                    "singular": "widget",
                    "kind": "Widget",
                    "listKind": "WidgetList",
                },
                "versions": [{**v1, **version}],
            },
            "status": {"storedVersions": ["v1"]},
        }
    )


def told(obj: Any) -> list[str]:
    return [str(error) for error in validation.validate_create(DEFINITION, obj)]


@pytest.mark.parametrize(
    ("part", "complaint"),
    [
        (
            {"properties": {"a": {"type": "string"}}},
            f"{SPEC}.type: Required value: must not be empty for specified object fields",
        ),
        (
            {"type": "object", "properties": {"a": {"type": "array"}}},
            f"{SPEC}.properties[a].items: Required value: must be specified",
        ),
        (
            {"type": "text"},
            f'{SPEC}.type: Unsupported value: "text": supported values: "array", '
            '"boolean", "integer", "number", "object", "string"',
        ),
        (
            {"type": "object", "oneOf": [{"type": "string"}]},
            f"{SPEC}.oneOf[0].type: Forbidden: must be empty to be structural",
        ),
        (
            {
                "type": "object",
                "properties": {"a": {"type": "string"}},
                "additionalProperties": {"type": "string"},
            },
            f"{SPEC}.additionalProperties: Forbidden: additionalProperties and properties are "
            "mutual "
            "exclusive",
        ),
        (
            {"type": "array", "items": {"type": "string"}, "uniqueItems": True},
            f"{SPEC}.uniqueItems: Forbidden: uniqueItems cannot be set to true since the runtime "
            "complexity becomes quadratic",
        ),
        (
            {"type": "array", "items": {"type": "object"}, "x-kubernetes-list-type": "map"},
            f"{SPEC}.x-kubernetes-list-map-keys: Required value: must not be empty if "
            "x-kubernetes-list-type is map",
        ),
        (
            {"type": "object", "x-kubernetes-validations": [{"rule": "self."}]},
            f"{SPEC}.x-kubernetes-validations[0].rule: Invalid value: "
            f'{{"Rule":"self.","Message":"",'
            '"MessageExpression":"","Reason":null,"FieldPath":"","OptionalOldSelf":null}: '
            "compilation failed: ERROR: <input>:1:6: Syntax error: no viable alternative at input "
            "'.'\n | self.\n | .....^",
        ),
    ],
)
def test_schemas_must_be_structural(part: Any, complaint: str) -> None:
    assert told(crd(part)) == [complaint]


PARTS = {
    "type": "object",
    "properties": {
        "size": {"type": "integer"},
        "name": {"type": "string"},
        "ports": {
            "type": "array",
            "items": {"type": "object", "properties": {"port": {"type": "integer"}}},
        },
        "limits": {"type": "object", "additionalProperties": {"type": "integer"}},
        "free": {"x-kubernetes-preserve-unknown-fields": True},
    },
}


@pytest.mark.parametrize(
    ("rule", "why"),
    [
        ("self.size > 1 && self.name.startsWith('a') && self.free.what == 3", ""),
        ("self.ports.all(p, p.port < self.limits.most) && size(self.name) < 5", ""),
        ("self.size > oldSelf.size || !has(self.name)", ""),
        ("self.sise > 1", "1:5: undefined field 'sise'\n | self.sise > 1\n | ....^"),
        ("has(self.sise)", "1:4: undefined field 'sise'\n | has(self.sise)\n | ...^"),
        (
            "self.ports.exists(p, p.prt == 1)",
            "1:23: undefined field 'prt'\n | "
            "self.ports.exists(p, p.prt == 1)\n | ......................^",
        ),
        (
            "self.name > 1",
            "1:11: found no matching overload for '_>_' applied to '(string, int)'\n"
            " | self.name > 1\n | ..........^",
        ),
        (
            "spec.size > 1",
            "1:1: undeclared reference to 'spec' (in container '')\n | spec.size > 1\n | ^",
        ),
        ("self.size", "cel expression must evaluate to a bool"),
    ],
)
def test_rules_are_compiled_against_their_schema(rule: str, why: str) -> None:
    found = told(crd({**PARTS, "x-kubernetes-validations": [{"rule": rule}]}))
    prefix = "" if why.startswith("cel ") else "compilation failed: ERROR: <input>:"
    assert [text.partition("null}: ")[2] for text in found] == ([prefix + why] if why else [])


@pytest.mark.parametrize(
    ("path", "value", "complaint"),
    [
        (("scope",), None, "spec.scope: Required value"),
        (
            ("versions", 0, "schema"),
            None,
            "spec.versions[0].schema.openAPIV3Schema: Required value",
        ),
        (
            ("versions", 0, "deprecationWarning"),
            "old",
            "spec.versions[0].deprecationWarning: "
            'Invalid value: "old": can only be set for deprecated versions',
        ),
        (
            ("conversion",),
            {"strategy": "Webhook", "webhook": {"clientConfig": {}}},
            "spec.conversion.webhookClientConfig: Required value: exactly one of url or service is "
            "required",
        ),
        (
            ("preserveUnknownFields",),
            True,
            "spec.preserveUnknownFields: Invalid value: true: cannot"
            " set to true, set x-kubernetes-preserve-unknown-fields to true in "
            "spec.versions[*].schema"
            " instead",
        ),
        (
            ("versions", 0, "schema", "openAPIV3Schema", "properties", "metadata"),
            {"type": "object", "default": {}},
            f"{SCHEMA}.properties[metadata].default: Forbidden: must not be set in top-level "
            "metadata",
        ),
    ],
)
def test_invalid_crd_fields_get_the_upstream_errors(path: Any, value: Any, complaint: str) -> None:
    assert told(with_(crd(), ("spec", *path), value))[0] == complaint


@pytest.mark.parametrize(
    ("pattern", "why"),
    [
        ("[a", "missing closing ]: `[a`"),
        ("(a", "missing closing ): `(a`"),
        ("*a", "missing argument to repetition operator: `*`"),
        ("^(?!a)", "invalid or unsupported Perl syntax: `(?!`"),
    ],
)
def test_schema_patterns_must_be_valid_in_go(pattern: str, why: str) -> None:
    found = told(crd({"type": "string", "pattern": pattern}))
    assert found == [
        f"{SPEC}.pattern: Invalid value: {json.dumps(pattern)}: must be a valid regular "
        f"expression, but isn't: error parsing regexp: {why}"
    ]


def test_valid_crd_is_accepted() -> None:
    part = {
        "type": "object",
        "properties": {
            "port": {
                "x-kubernetes-int-or-string": True,
                "anyOf": [{"type": "integer"}, {"type": "string"}],
            },
            "free": {"x-kubernetes-preserve-unknown-fields": True},
        },
        "x-kubernetes-validations": [{"rule": "has(self.port)"}],
        "oneOf": [{"required": ["port"]}, {"required": ["free"]}],
    }
    assert told(crd(part)) == []


def test_error_names_the_version_if_schemas_differ() -> None:
    obj = crd({"type": "object"})
    other = with_(obj["spec"]["versions"][0], ("schema", "openAPIV3Schema"), {"type": "string"})
    other = with_(with_(other, ("name",), "V2"), ("storage",), False)
    obj = with_(obj, ("spec", "versions", 1), other)
    assert [text.split(":")[0] for text in told(obj)] == [
        "spec.versions[1].name",
        "spec.versions[1].schema.openAPIV3Schema.type",
    ]


def test_scale_paths_and_printer_columns_are_validated() -> None:
    scale = {"specReplicasPath": ".size", "statusReplicasPath": ".status.n"}
    columns = [{"name": "A", "type": "text", "jsonPath": ".spec.a"}, {"name": "B"}]
    assert told(crd(subresources={"scale": scale}, additionalPrinterColumns=columns)) == [
        'spec.subresources.scale.specReplicasPath: Invalid value: ".size": should be a json path '
        "under .spec",
        'spec.additionalPrinterColumns[0].type: Invalid value: "text": must be one of '
        "boolean,date,integer,number,string",
        "spec.additionalPrinterColumns[1].type: Required value: must be one of "
        "boolean,date,integer,number,string",
        "spec.additionalPrinterColumns[1].JSONPath: Required value",
    ]


def test_protected_groups_need_an_approval_annotation() -> None:
    obj = with_(crd(), ("spec", "group"), "x.k8s.io")
    obj = with_(obj, ("metadata", "name"), "widgets.x.k8s.io")
    assert told(obj)[0].startswith("metadata.annotations[api-approved.kubernetes.io]: Required")


def test_stored_version_cannot_be_removed() -> None:
    old = with_(crd(), ("status",), {"storedVersions": ["v1"]})
    new = with_(old, ("spec", "versions", 0, "name"), "v2")
    meta = {"name": "widgets.lab.example", "resourceVersion": "1"}
    errors = validation.validate_update(DEFINITION, old, with_(new, ("metadata",), meta))
    assert [str(error) for error in errors] == [
        'status.storedVersions: Invalid value: ["v1"]: must have the storage version v2',
        'status.storedVersions[0]: Invalid value: "v1": missing from spec.versions; v1 was '
        "previously a storage version, and must remain in spec.versions until a storage migration "
        "ensures no data remains persisted in v1 and removes v1 from status.storedVersions",
    ]
