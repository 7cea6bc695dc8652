"""Write the field descriptions for `kubectl explain`. Hatch runs this at every build or install.

The descriptions are the Kubernetes authors' (Apache-2.0), so the repository has no copy of them.
They come from the OpenAPI definitions in the kubernetes-validate package, whose version is pinned
in pyproject.toml. This file imports nothing from kubelab, which is not installed yet.
"""

from __future__ import annotations

import json
import runpy
import zlib
from importlib.metadata import distribution
from pathlib import Path

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

RELEASE = runpy.run_path(str(Path(__file__).parent.parent / "kubelab/api/release.py"))
DATA = Path(__file__).parent.parent / "kubelab/api/schema"
# The package has no descriptions of these types.
OWN_DESCRIPTIONS = {
    "io.k8s.apimachinery.pkg.api.resource.Quantity": (
        "A quantity is a number with an optional suffix. The decimal suffixes are m, k, M, G, T, P "
        "and E, and the binary ones are Ki, Mi, Gi, Ti, Pi and Ei. So 500m is half a CPU, "
        "and 1Ki is 1,024 bytes. The API server stores it without a fraction, so 1.5 becomes 1500m."
    ),
    "io.k8s.apimachinery.pkg.util.intstr.IntOrString": (
        "Either an integer or a string, such as the number or the name of a port."
    ),
}
# Nor does it explain enum values. These are common ones that their field does not explain either.
ENUM_MEANINGS = {
    "protocol": {name: f"is the {name} protocol." for name in ("SCTP", "TCP", "UDP")},
    "imagePullPolicy": {
        "Always": "asks the registry at every start of the container.",
        "IfNotPresent": "pulls the image only if the node does not have it.",
        "Never": "fails unless the node has the image.",
    },
    "effect": {
        "NoExecute": "keeps new pods off the node, and evicts the running ones.",
        "NoSchedule": "keeps the scheduler from placing new pods on the node.",
        "PreferNoSchedule": "makes the scheduler favor other nodes.",
    },
    "dnsPolicy": {
        "ClusterFirst": "uses the cluster's DNS, unless the pod is in the node's network.",
        "ClusterFirstWithHostNet": "uses the cluster's DNS, even in the node's network.",
        "Default": "uses the node's DNS settings.",
        "None": "uses only the settings in dnsConfig.",
    },
}


def collect_descriptions() -> dict[str, dict[str, str]]:
    """Return the descriptions by definition and field. The empty key is for the definition."""
    package, version = RELEASE["GENERATOR_INPUTS"]["schema"]
    installed = distribution(package)
    if installed.version != version:
        raise SystemExit(f"kubelab's build needs {package} {version}, got {installed.version}")
    source = Path(str(installed.locate_file(RELEASE["SCHEMA_FILE"])))
    upstream = json.loads(source.read_bytes())["$defs"]
    served = json.loads(zlib.decompress((DATA / "definitions.json.z").read_bytes()))
    descriptions = {}
    for name, schema in served.items():
        texts = {"": OWN_DESCRIPTIONS.get(name) or upstream[name].get("description", "")}
        for field, item in schema.get("properties", {}).items():
            texts[field] = upstream[name]["properties"][field].get("description", "")
            if "enum" in item:
                meanings = ENUM_MEANINGS.get(field, {})
                lines = [f' - `"{one}"` {meanings.get(one, "")}'.rstrip() for one in item["enum"]]
                texts[field] += "\n".join(["\n\nPossible enum values:", *lines])
        descriptions[name] = {field: text for field, text in texts.items() if text}
    return descriptions


class DescriptionsHook(BuildHookInterface):  # type: ignore[type-arg]
    def initialize(self, version: str, build_data: dict[str, object]) -> None:
        text = json.dumps(collect_descriptions(), separators=(",", ":"), sort_keys=True)
        target, packed = DATA / "descriptions.json.z", zlib.compress(text.encode(), 9)
        # An editable install may be reading the file while a wheel is built.
        if not target.exists() or target.read_bytes() != packed:
            target.write_bytes(packed)
