"""Regenerates the manifests with which a saved cluster's control plane is compared.

The saved manifests may have been edited or removed. Like `kubeadm upgrade`, this module therefore
takes the address ranges from the ClusterConfiguration.
"""

from __future__ import annotations

from collections.abc import Sequence

from kubelab.api.formats.manifests import load_configuration
from kubelab.api.objects import name_of
from kubelab.control_plane.apiserver.storage.snapshot import Moment
from kubelab.node.kubeadm import manifest_reader, manifests
from kubelab.node.runtime.cri.runtime_service import Runtime


def regenerate_manifests(hosts: Sequence[Runtime], moment: Moment) -> None:
    """Fill in the `generated_files` of the control plane nodes."""
    config_maps = {name_of(one): one for one in moment.list("ConfigMap", "kube-system")}
    try:
        config = load_configuration(config_maps["kubeadm-config"]["data"]["ClusterConfiguration"])
        version, network = str(config["kubernetesVersion"]), config["networking"]
        services, pods = str(network["serviceSubnet"]), str(network.get("podSubnet", ""))
    except (LookupError, TypeError, ValueError):
        return
    for runtime in hosts:
        if not runtime.disk.is_file(f"{manifests.KUBERNETES_DIR}/admin.conf"):
            # kubeadm has reset the node.
            continue
        member = runtime.node, runtime.kernel.node_ip
        for program, build in manifests.BUILDERS.items():
            if program == "etcd" and len(hosts) > 1:
                # Only its own manifest says which members existed when it joined.
                continue
            # During an upgrade, the nodes have different versions.
            manifest = manifest_reader.find_manifest(runtime, program)
            release = manifest.release if manifest and manifest.release else version
            machine = manifests.ControlPlaneNode(*member, (member,), pods, services, release)
            runtime.generated_files[manifest_reader.get_usual_path(program)] = build(machine)
