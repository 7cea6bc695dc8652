"""`kubectl explain` lists a field's allowed values, using the same text as the real kubectl."""

from __future__ import annotations

import pytest

from kubelab import Cluster
from kubelab.tools.kubectl.commands import execute

GADGET = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "gadgets.example.com"},
    "spec": {
        "group": "example.com",
        "scope": "Namespaced",
        "names": {"kind": "Gadget", "plural": "gadgets", "singular": "gadget"},
        "versions": [
            {
                "name": "v1",
                "served": True,
                "storage": True,
                "schema": {
                    "openAPIV3Schema": {
                        "type": "object",
                        "properties": {
                            "size": {"type": "number", "enum": [0.5, 1.0, 2000000]},
                            "slot": {"type": "string", "enum": ["a", "b", "c", "d", "e"]},
                            "tone": {"type": "string", "nullable": True, "enum": ["x", "", None]},
                        },
                    }
                },
            }
        ],
    },
}


@pytest.fixture(scope="module")
def cluster() -> Cluster:
    """Return a cluster that defines the Gadget kind."""
    made = Cluster(nodes=1)
    made.settle()
    made.apply(GADGET)
    made.run(5)
    return made


@pytest.mark.parametrize(
    ("what", "shown"),
    [
        ("gadget", "size\t<number>\n  enum: 0.5, 1, 2e+06\n"),
        ("gadget", "slot\t<string>\n  enum: a, b, c, d, ....\n"),
        ("gadget", 'tone\t<string>\n  enum: x, "", <no value>\n'),
        ("gadget.slot", "<string>\nENUM:\n    a\n    b\n    c\n    d\n    e\n\nDESCRIPTION:\n"),
        ("pod.spec.volumes.hostPath", 'enum: "", BlockDevice, CharDevice, Directory, ....\n'),
        ("pvc.spec.accessModes", "FIELD: accessModes <[]string>\n\n\nDESCRIPTION:\n"),
        ("crd.spec.versions.schema.openAPIV3Schema", "$ref\t<string>\n    <no description>\n"),
    ],
)
def test_explain_shows_enum_values(cluster: Cluster, what: str, shown: str) -> None:
    code, out, _ = execute(cluster, ["explain", what])
    assert code == 0 and shown in out
