"""Every version comes from the table of the release."""

import io
import json
import re
import subprocess
import sys
import tarfile
import zipfile
from pathlib import Path

import pytest

from generators import enumerations, gotypes, protobuf, schema
from kubelab.api import release
from tests.support.tidy import ROOT

# Other versions for everything in the table, and what a cluster must then report.
CHANGES = {
    "CURRENT": 'Series(52, 4, "v1.22.2", "3.12.2-0", "3.22", ("v1beta9",), "nftables")',
    "PREVIOUS": 'Series(51, 3, "v1.21.1", "3.11.1-0", "3.21", ("v1beta8",), "")',
    "COREDNS, ETCD": '"v1.20.0", "3.10.5"',
}
EXPECTED = {
    "kubectl": ("Client Version: v1.52.4", "Server Version: v1.52.4"),
    "server": ('"minor": "52"', '"minCompatibilityMinor": "51"'),
    "openapi": ("v1.52.4",),
    "nodes": ("v1.52.4", "cri-o://1.52.0"),
    "probe": ("kube-probe/1.52",),
    "agent": ("kubectl/v1.52.4",),
    "coredns": ("coredns:v1.20.0", "CoreDNS-1.20.0"),
    "etcd": ("3.10.5", "3.10.0"),
    "kubeadm server": ("Client Version: v1.51.3", "Server Version: v1.51.3", '"minor": "51"'),
    "kubeadm nodes": ("v1.51.3", "cri-o://1.51.0"),
    "kubeadm pods": ("kube-apiserver:v1.51.3", "kube-proxy:v1.51.3", "etcd:3.11.1-0"),
    "kubeadm": ("v1.51.3", "pause:3.21", "coredns:v1.21.1", "kubeadm.k8s.io/v1beta8"),
    "etcdctl": ("version: 3.11.1",),
    "apt": ("1.51.3-1.1", "1.52.0-1.1", "1.52.4-1.1"),
    "next kubeadm": ("v1.52.4", "pause:3.22", "coredns:v1.22.2", "etcd:3.12.2-0", "v1beta9"),
    "minikube": ("Kubernetes v1.51.3",),
    "kind": ("Kubernetes v1.51.3",),
    "k3d": ("Kubernetes v1.52.4",),
}
LOAD_TABLE = """
import sys, types
table = sys.modules["kubelab.api.release"] = types.ModuleType("kubelab.api.release")
exec(sys.stdin.read(), vars(table))
from tests.api.reported_versions import print_versions
print_versions(sys.argv[1])
"""


@pytest.mark.slow
@pytest.mark.native
def test_a_changed_table_changes_every_version_that_a_cluster_reports(tmp_path):
    source = Path(release.__file__).read_text("utf-8")
    for name, value in CHANGES.items():
        source, count = re.subn(rf"(?m)^{name} = .*$", f"{name} = {value}", source)
        assert count == 1
    command = [sys.executable, "-c", LOAD_TABLE, str(tmp_path)]
    run = subprocess.run(command, input=source, capture_output=True, text=True, cwd=ROOT)
    assert run.returncode == 0, run.stderr
    reports = json.loads(run.stdout)
    assert reports.keys() == EXPECTED.keys()
    former = [release.COREDNS[1:], release.ETCD]
    for series in release.SERIES:
        former += [series.name, series.coredns[1:], series.etcd.partition("-")[0], series.pause]
    for name, text in reports.items():
        assert [one for one in EXPECTED[name] if one not in text] == [], (name, text)
        assert [one for one in former if one in text] == [], (name, text)


@pytest.mark.parametrize("name", ["pyproject.toml", "constraints.txt"])
@pytest.mark.parametrize("generator", ["schema", "protobuf"])
def test_the_build_pins_the_packages_in_the_table(name, generator):
    package, version = release.GENERATOR_INPUTS[generator]
    assert set(re.findall(rf"{package}==([\d.]+)", (ROOT / name).read_text("utf-8"))) == {version}
    assert version.startswith(f"{release.CURRENT.name}.")


@pytest.mark.parametrize(
    ("name", "generate"),
    [("schema", schema.read), ("protobuf", protobuf.main), ("gotypes", gotypes.main)],
)
def test_a_generator_refuses_another_version_of_its_wheel(name, generate, tmp_path):
    package, version = release.GENERATOR_INPUTS[name]
    with zipfile.ZipFile(tmp_path / "input.whl", "w") as wheel:
        wheel.writestr("input.dist-info/METADATA", f"Name: {package}\nVersion: 1.99.0\n")
        # As in the real package, the earlier releases are still there.
        wheel.writestr(release.SCHEMA_FILE, '{"$defs": {}}')
    with pytest.raises(SystemExit, match=f"needs {package} {version}, got {package} 1.99.0"):
        generate(tmp_path / "input.whl")


def test_the_generator_of_enums_refuses_another_package_and_a_missing_one(tmp_path):
    manifest = json.dumps({"name": "kubernetes-models", "version": "99.0.0"}).encode()
    member = tarfile.TarInfo("package/package.json")
    member.size = len(manifest)
    with tarfile.open(tmp_path / "input.tgz", "w:gz") as archive:
        archive.addfile(member, io.BytesIO(manifest))
    with pytest.raises(SystemExit, match="got kubernetes-models 99"):
        enumerations.read(tmp_path / "input.tgz")
    with pytest.raises(SystemExit, match="not a wheel or an npm package"):
        enumerations.read(tmp_path / "missing.tgz")
