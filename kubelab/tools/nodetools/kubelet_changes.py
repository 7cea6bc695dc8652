"""How a kubelet's unit, flags and files differ from kubeadm's (`sim/records/differences.py`)."""

from __future__ import annotations

from collections.abc import Iterator

from kubelab.api.credentials import clientcmd, x509
from kubelab.api.formats import manifests
from kubelab.network import load_balancer
from kubelab.node.kubeadm import certificates, flags, objects, packages
from kubelab.node.kubeadm.manifests import PKI
from kubelab.node.kubelet import config, config_changes
from kubelab.node.kubelet.kubelet import Kubelet
from kubelab.node.runtime.machine_files import check_executable
from kubelab.sim.records.differences import (
    CONTENTS,
    Difference,
    blame,
    compare_settings,
    name_flags,
)
from kubelab.tools.nodetools import kubelet_startup
from kubelab.tools.nodetools.kubelet_startup import PROGRAM, StartupError

COMMAND_LINE = "the kubelet's command line"
FLAGS = {
    "bootstrap-kubeconfig": packages.BOOTSTRAP_KUBECONFIG,
    "kubeconfig": packages.KUBELET_KUBECONFIG,
    "config": packages.CONFIG,
}
# These only describe the unit, or are compared as the command line that they produce.
UNCOMPARED_DIRECTIVES = (
    "Description",
    "Documentation",
    "ExecStart",
    "Environment",
    "EnvironmentFile",
)
CA_FILE = f"{PKI}/ca.crt"


def list_differences(kubelet: Kubelet, unit: str, failure: StartupError | None) -> list[Difference]:
    """Return the differences of a kubelet that a unit has started, or has failed to start."""
    disk, node = kubelet.runtime.disk, kubelet.node_name
    if not (disk.is_file(packages.CONFIG) or disk.is_file(packages.FLAGS)):
        # The machine has not joined a cluster.
        return []
    program, *words = kubelet_startup.get_command_line(disk, unit) or [""]
    options = flags.split_flags("kubelet", words)
    generated = _read_directives(packages.SERVICE)
    differences = [
        *compare_settings("kubelet", node, packages.UNIT, generated, _read_directives(unit), ()),
        *_compare_command(node, program, options),
        *_compare_config(kubelet, options),
        *_compare_credentials(kubelet, options),
    ]
    if why := check_executable(disk, PROGRAM):
        differences.append(_describe_file(kubelet, PROGRAM, why))
    if objects.RUNTIME not in (disk.text(packages.INSTANCE) or ""):
        differences.append(_describe_file(kubelet, packages.INSTANCE)._replace(is_simulated=False))
    if failure is None:
        return differences
    nested = [one.setting for one in differences if one.setting.split(".")[0] in failure.sources]
    return blame(differences, failure.messages[0].replace('\\"', '"'), *failure.sources, *nested)


def _describe_file(kubelet: Kubelet, path: str, state: str = "invalid") -> Difference:
    actual = state if kubelet.runtime.disk.is_file(path) else None
    return Difference("kubelet", kubelet.node_name, path, CONTENTS, "valid", actual)


def _read_directives(unit: str) -> dict[str, str]:
    directives = kubelet_startup.parse_unit(unit)
    return {name: value for name, value in directives if name not in UNCOMPARED_DIRECTIVES}


def _compare_command(node: str, program: str, options: dict[str, str]) -> list[Difference]:
    # Standalone mode, and the defaults of a kubelet without a file, are not simulated.
    given = [name for name in FLAGS if options.get(name)]
    simulated = [f"--{name}" for name in ("bootstrap-kubeconfig", *given, *config.FLAG_FIELDS)]
    if program.endswith("/kubelet"):
        simulated.append("command")
    generated = {"command": PROGRAM, **name_flags(FLAGS)}
    actual = {"command": program, **name_flags(options)}
    return compare_settings("kubelet", node, COMMAND_LINE, generated, actual, simulated)


def _compare_config(kubelet: Kubelet, options: dict[str, str]) -> list[Difference]:
    path = options.get("config", "")
    text = kubelet.runtime.disk.text(path)
    if text is None and path != packages.CONFIG:
        return []
    try:
        document = manifests.load_configuration(text or "")
    except ValueError:
        document = {}
    if not (document.get("kind") and document.get("apiVersion")):
        return [_describe_file(kubelet, path)]
    generated = objects.build_kubelet_configuration(objects.RUNTIME)
    generated["clusterDNS"] = list(kubelet.cluster_dns)
    return config_changes.compare_config(kubelet.node_name, path, generated, document, config.UNSET)


def _compare_credentials(kubelet: Kubelet, options: dict[str, str]) -> Iterator[Difference]:
    disk, node, path = kubelet.runtime.disk, kubelet.node_name, options.get("kubeconfig", "")
    authority = x509.describe_certificates(disk.text(CA_FILE) or "")
    if authority != certificates.CLUSTER_CA:
        # The kubelet loads this CA, but does not check its clients against it.
        yield _describe_file(kubelet, CA_FILE, authority or "invalid")._replace(is_simulated=False)
    try:
        client = clientcmd.load_client_config(disk.text, path)
    except clientcmd.KubeconfigError:
        if disk.is_file(options.get("bootstrap-kubeconfig", "")):
            return
        pem = disk.text(certificates.KUBELET_CLIENT_CERT) or ""
        if disk.is_file(path) and x509.check_key_pair(pem, pem):
            yield _describe_file(kubelet, certificates.KUBELET_CLIENT_CERT)
        elif disk.is_file(path) or path == packages.KUBELET_KUBECONFIG:
            yield _describe_file(kubelet, path)
        return
    hosts = disk.text("/etc/hosts") or ""
    generated = {
        "server": load_balancer.find_right_url(kubelet.world, client.server, node, hosts),
        "certificate-authority": certificates.CLUSTER_CA,
        "client-certificate": f"O=system:nodes,CN=system:node:{node} issued by kubernetes",
    }
    actual = clientcmd.summarize(client)
    yield from compare_settings(
        "kubelet", node, path, generated, actual, clientcmd.SIMULATED_FIELDS
    )
