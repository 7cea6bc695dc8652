"""Output matches recordings of kubectl 1.37.1, apart from the listed and explained differences."""

from __future__ import annotations

import json
import re
from pathlib import Path
from typing import Any

import pytest

from kubelab import Cluster
from kubelab.api.release import CURRENT
from kubelab.tools.kubectl.commands import execute

pytestmark = pytest.mark.slow

DATA = Path(__file__).parents[2] / "support" / "golden_data"
# The recorded cluster used fake kubelets and images, which differ from kubelab's.
WORLD = "pods, images, events, hashes or addresses of our own world"
UNEQUAL = {
    24: "kubelab warns of what it does not act on",
    25: WORLD, 27: WORLD, 35: WORLD, 36: WORLD, 39: WORLD, 40: WORLD, 45: WORLD, 49: WORLD,
    50: WORLD, 51: WORLD, 69: WORLD, 71: WORLD, 91: WORLD, 100: WORLD, 103: WORLD, 104: WORLD,
    105: WORLD, 106: WORLD, 110: WORLD, 114: WORLD, 129: WORLD, 184: WORLD, 186: WORLD,
    305: WORLD, 326: WORLD, 331: WORLD, 324: WORLD,
    61: "the order of managedFields",
    73: WORLD, 116: WORLD,
    77: "a default storage class", 89: "a default storage class", 120: "a default storage class",
    78: WORLD, 111: WORLD, 121: WORLD,
    131: "no default roles", 165: "no tokens",
    237: "no access reviews",
    252: "the names of temporary files",
    267: "no editor",
    283: "build data", 284: "CoreDNS is a cluster service here",
    294: "no kubeconfig", 295: "no kubeconfig", 296: "no kubeconfig", 298: "no kubeconfig",
    311: "a path of another machine",
}  # fmt: skip

# What 1.37 serves beyond the recorded server, according to api/discovery in its source.
NEW_LINES = re.compile(
    r"^(clustertrustbundles|podcertificaterequests|devicetaintrules|storageversionmigrations"
    r"|storagemigration\.k8s\.io/v1)\b.*\n",
    re.MULTILINE,
)


def masked(text: str) -> str:
    """Mask times, generated names and column widths."""
    for pattern, mask in (
        (r"[A-Z][a-z]{2}, \d\d [A-Z][a-z]{2} \d{4} [\d:]{8} \+0000", "<time>"),
        (r"20\d\d-\d\d-\d\d[T ][\d:]{8}(\.\d+)?(Z| \+0000 UTC)", "<time>"),
        (r"\b[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b", "<uid>"),
        (
            r"(agent|web-[0-9a-f]+|kube-api-access|web|job)-[bcdfghjklmnpqrstvwxz2456789]{5}\b",
            r"\1-<rand>",
        ),
        (r'(resourceVersion"?): "\d+"', r'\1: "<rv>"'),
        (r"Resource Version:\s+\d+", "Resource Version: <rv>"),
        (r"10\.244\.\d+\.\d+", "<podIP>"),
        (r"(?<=\s)\d+[smhd](\d+[smhd])?(?= |$|\))", "<age>"),
        # A StatefulSet has this default in 1.37, in pkg/apis/apps/v1/defaults.go.
        (r"^ +MaxUnavailable: +1\n", ""),
        (r" +", " "),
        (r"-{3,}", "---"),
    ):
        text = re.sub(pattern, mask, text, flags=re.MULTILINE)
    return text


def test_output_matches_recordings(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Compare the exit code, stdout and stderr of about 300 commands, except those in UNEQUAL."""
    entries: list[Any] = json.loads((DATA / "kubectl.json").read_text(encoding="utf-8"))
    first, *entries = entries
    for name, text in first["files"].items():
        (tmp_path / name).write_text(text, encoding="utf-8")
    monkeypatch.chdir(tmp_path)
    cluster = Cluster(nodes=3)
    cluster.settle()
    # The recorded cluster had no metrics server.
    cluster.delete("APIService", "v1beta1.metrics.k8s.io")
    different = []
    for number, entry in enumerate(entries, 1):
        request, recorded = entry["request"], entry["response"]
        if any(word.startswith("--as=") for word in request["args"]):
            continue  # This cluster has a single user, who has every permission.
        stdin = request.get("stdin", "")
        code, out, err = execute(cluster, request["args"], stdin, first["namespace"])
        ours = (code, masked(NEW_LINES.sub("", out)), masked(err))
        theirs = (
            recorded["exit"],
            masked(recorded.get("stdout", "").replace("v1.36.2", CURRENT.version)),
            masked(recorded.get("stderr", "")),
        )
        if ours != theirs:
            different.append(number)
    fresh = [number for number in different if number not in UNEQUAL]
    # Output that depends on the simulated cluster may match by coincidence.
    mended = [number for number, why in UNEQUAL.items() if why != WORLD and number not in different]
    assert not fresh, f"otherwise than the real kubectl: {fresh}"
    assert not mended, f"equal now, so take them off the list: {mended}"
