"""kubeadm's output matches the output recorded from the real program."""

import json
import re
from pathlib import Path

import pytest

from kubelab import Cluster

pytestmark = pytest.mark.slow

# Recorded from kubeadm 1.34.3 with a real control plane, on a machine without systemd or a
# container runtime. The recording has no lines about those two, and no pre-upgrade checks.
RECORDED = json.loads((Path(__file__).parent / "recorded/said.json").read_text())
BEFORE = ("[upgrade/preflight]", "[upgrade/versions]", "[upgrade] Running", "[reset] Stopping")
SOURCES = "/etc/apt/sources.list.d/kubernetes.list"
NEWER = (
    f"sed -i s/v1.36/v1.37/ {SOURCES}; apt-get update; apt-mark unhold kubeadm kubelet kubectl; "
    "apt-get install -y kubeadm='1.37.1-*'"
)


def masked(text):
    """Mask the versions, times and random names, which always differ."""
    text = re.sub(r"\bv?[13]\.\d+\.\d+(-\d+)?|1\.\d\d\b", "VERSION", text)
    text = re.sub(
        r"\w{3} \d\d, \d{4} \d\d:\d\d|\d{4}-\d\d-\d\d[-T]\d\d[-:]\d\d[-:]\d\dZ?", "TIME", text
    )
    text = re.sub(r"(manifests|config)\d+", r"\1N", text)
    text = re.sub(r"after [\d.]+ms|up to \w+|\b[a-z0-9]{6}\.[a-z0-9]{16}\b|node-\d", "X", text)
    return [line for line in text.splitlines() if not line.startswith(BEFORE)]


@pytest.fixture(scope="module")
def said():
    """Join a machine, upgrade the cluster, remove the machine, and return each output."""
    c = Cluster(nodes=0, control_plane="kubeadm", dns=False)
    node = c.add_machine("node-9")
    first, found = "control-plane", {}
    for command in ("certs check-expiration", "certs renew all"):
        found[command] = c.shell(first, f"kubeadm {command}")
    token = "kubeadm token create --print-join-command; kubeadm token list"
    join, found["token list"] = c.shell(first, token).split("\n", 1)
    found["join"] = c.shell(node, join)
    c.run(20)
    c.shell(first, NEWER)
    found["upgrade plan"] = c.shell(first, "kubeadm upgrade plan v1.37.1")
    found["upgrade apply"] = c.shell(first, "kubeadm upgrade apply v1.37.1 -y")
    c.shell(first, "apt-get install -y kubelet='1.37.1-*'; systemctl restart kubelet")
    c.run(60)
    versions = c.kubectl("get nodes -o jsonpath={.items[*].status.nodeInfo.kubeletVersion}")
    assert versions == "v1.37.1 v1.36.2"
    c.shell(node, f"{NEWER} kubelet='1.37.1-*'")
    found["upgrade node"] = c.shell(node, "kubeadm upgrade node")
    c.shell(node, "systemctl daemon-reload; systemctl restart kubelet")
    c.run(30)
    assert c.kubectl("get nodes --no-headers").count("v1.37.1") == 2
    assert "Server Version: v1.37.1" in c.kubectl("version")
    images = c.kubectl("get pods -n kube-system -o jsonpath={.items[*].spec.containers[0].image}")
    assert images.count(":v1.37.1") == 5
    found["reset"] = c.shell(node, "kubeadm reset -f")
    return found


@pytest.mark.parametrize("command", RECORDED)
def test_output_matches_kubeadm(said, command):
    real, ours = masked(RECORDED[command]), masked(said[command])
    if command == "token list":
        # Only one of the recorded tokens was created the same way as the one in this test.
        real = [real[0], real[3]]
        ours, real = ([re.sub(" +", " ", line) for line in lines] for lines in (ours, real))
    if command in ("upgrade plan", "upgrade apply"):
        assert ours.pop().startswith("kubelab does not simulate the upgrade of etcd")
    if command == "certs renew all":
        real = [line for line in real if "Falling back" not in line]
    if command == "upgrade plan":
        real = [line for line in real if not line.startswith("Note: Before")]
        real = [re.sub(" +", " ", line) for line in real if line]
        ours = [re.sub(" +", " ", line) for line in ours if line]
    if command == "reset":
        ours = [line for line in ours if not line.startswith("W0")]
    assert ours == real
