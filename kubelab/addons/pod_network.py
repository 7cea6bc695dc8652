"""The node agent of a network plugin, in a cluster that you assemble yourself.

The agent reads its Node from the API server, and writes a CNI configuration with the node's pod
CIDR. That file is what makes the node ready. Packets then cross kubelab's own network, whichever
plugin it is.

Upstream: flanneld and calico-node. Overlays, BGP and Calico's IP pools are not simulated.
"""

from __future__ import annotations

import json
from ipaddress import IPv4Network

from kubelab.network import cni
from kubelab.network.payloads import Exchange
from kubelab.node.runtime.hosted import StatefulHostedProgram
from kubelab.node.runtime.process import TOKEN_PATH, Process

RETRY_SECONDS = 5.0


def get_policy_agent_name(process: Process) -> str:
    return f"kube-network-policies/{process.runtime.node}"


class NetworkAgent(StatefulHostedProgram):
    """kubelab's own plugin, and the stand-in for Calico. Both enforce NetworkPolicies."""

    def __init__(self, plugin: str) -> None:
        super().__init__(get_policy_agent_name)
        self.plugin = plugin
        self.path = f"{cni.DIRECTORY}/10-{plugin}.conflist"

    def start(self, process: Process) -> None:
        super().start(process)
        if self.plugin == "calico":
            process.log("kubelab: this stand-in for Calico ignores IP pools and all other settings")
        self.timer(process, "node")

    def timer(self, process: Process, name: str) -> None:
        host, port = (process.env.get(f"KUBERNETES_SERVICE_{key}") for key in ("HOST", "PORT"))
        url = f"https://{host}:{port}/api/v1/nodes/{process.runtime.node}"
        headers = (("Authorization", f"Bearer {process.files.text(TOKEN_PATH)}"),)
        process.ask("node", "curl", url, "GET", headers, "", RETRY_SECONDS, True)

    def answered(self, process: Process, key: str, result: Exchange) -> None:
        try:
            cidr = json.loads(result.body)["spec"].get("podCIDR", "")
        except (ValueError, LookupError, TypeError):
            why = result.error or f"HTTP {result.status}"
            host = process.env.get("KUBERNETES_SERVICE_HOST")
            process.log(f"Cannot read the Node from the API server at {host}, will retry: {why}")
            process.after(RETRY_SECONDS, "node", background=True)
            return
        process.runtime.promote()
        self.configure(process, cidr)

    def configure(self, process: Process, cidr: str) -> None:
        # Like Calico, allocate a range if the controller manager does not.
        cidr = cidr or f"10.244.{process.ip.rpartition('.')[2]}.0/24"
        process.log(f"Wrote {self.path}; pods on this node get addresses from {cidr}")
        self.write_config(process, cidr)

    def write_config(self, process: Process, subnet: str) -> None:
        runtime, text = process.runtime, cni.format_config(self.plugin, subnet)
        # In a saved cluster, the agent has written its file already.
        has_written = self.was_serving and runtime.kernel.pod_cidr == subnet
        if runtime.disk.text(self.path) != text and not has_written:
            runtime.disk.write(self.path, text)
            runtime.send(f"kubelet/{runtime.node}", "file_changed", self.path)


class Flannel(NetworkAgent):
    """The stand-in for Flannel, which needs pod CIDRs and does not enforce NetworkPolicies."""

    def start(self, process: Process) -> None:
        process.log("kubelab: this stand-in for Flannel reads only Network from net-conf.json")
        # The real init container installs the file, so a node is ready even if Flannel fails.
        if not process.runtime.disk.is_file(self.path):
            self.write_config(process, "")
        self.timer(process, "node")

    def configure(self, process: Process, cidr: str) -> None:
        if problem := _check_flannel_network(process, cidr):
            process.log(problem)
            process.exit(1)
        else:
            super().configure(process, cidr)


def _check_flannel_network(process: Process, cidr: str) -> str:
    node, prefix = process.runtime.node, "Error registering network: failed to acquire lease"
    if not cidr:
        return f'{prefix}: node "{node}" pod cidr not assigned'
    try:
        network = json.loads(process.files.text("/etc/kube-flannel/net-conf.json") or "")["Network"]
        if IPv4Network(cidr).subnet_of(IPv4Network(network, strict=False)):
            return ""
    except (ValueError, LookupError, TypeError) as error:
        return f"Failed to create SubnetManager: error parsing subnet config: {error}"
    return (
        f'{prefix}: subnet "{network}" specified in the flannel net config doesn\'t contain '
        f'"{cidr}" PodCIDR of the "{node}" node'
    )
