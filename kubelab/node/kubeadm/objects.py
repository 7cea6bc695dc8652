"""The objects that kubeadm creates in a new cluster, other than DNS.

These are the configuration ConfigMaps, the RBAC rules and discovery data for joining nodes, and
kube-proxy.

Upstream: uploadconfig, kubelet, bootstraptoken and addons/proxy in cmd/kubeadm/app/phases.
"""

from __future__ import annotations

import base64
import hashlib
from typing import Any

from kubelab.api.formats import yamltext
from kubelab.api.objects import Obj, freeze, get
from kubelab.api.release import PREVIOUS, get_series
from kubelab.node.kubeadm.manifests import ControlPlaneNode

SYSTEM, RBAC = "kube-system", "rbac.authorization.k8s.io"
BOOTSTRAP_GROUP, NODES = "system:bootstrappers:kubeadm:default-node-token", "system:nodes"
RUNTIME = "unix:///var/run/containerd/containerd.sock"
ROLE = "node-role.kubernetes.io/control-plane"
PROXY = {"k8s-app": "kube-proxy"}
HASH = "kubeadm.kubernetes.io/component-config.hash"
# The place of each program's settings in the ClusterConfiguration.
SECTIONS = {
    "etcd": ("etcd", "local"),
    "kube-apiserver": ("apiServer",),
    "kube-controller-manager": ("controllerManager",),
    "kube-scheduler": ("scheduler",),
}
PROXY_KUBECONFIG = """\
apiVersion: v1
kind: Config
clusters:
- cluster:
    certificate-authority: {folder}/ca.crt
    server: {server}
  name: default
contexts:
- context:
    cluster: default
    namespace: default
    user: default
  name: default
current-context: default
users:
- name: default
  user:
    tokenFile: {folder}/token
"""


def mark_control_plane(machine: ControlPlaneNode) -> Obj:
    """Return a Node with the control plane labels, which a kubelet cannot set on itself."""
    labels = {ROLE: "", "node.kubernetes.io/exclude-from-external-load-balancers": ""}
    metadata = {"name": machine.name, "labels": labels}
    result: Obj = freeze({"apiVersion": "v1", "kind": "Node", "metadata": metadata})
    return result


def build_cluster_configuration(machine: ControlPlaneNode) -> dict[str, Any]:
    """Return the ClusterConfiguration, which all nodes share."""
    config: dict[str, Any] = {
        "apiServer": {"certSANs": machine.extra_names} if machine.extra_names else {},
        "apiVersion": f"kubeadm.k8s.io/{get_series(machine.version).kubeadm_apis[0]}",
        "caCertificateValidityPeriod": "87600h0m0s",
        "certificateValidityPeriod": "8760h0m0s",
        "certificatesDir": "/etc/kubernetes/pki",
        "clusterName": "kubernetes",
        "controllerManager": {},
        "dns": {},
        "encryptionAlgorithm": "RSA-2048",
        "etcd": {"local": {"dataDir": "/var/lib/etcd"}},
        "imageRepository": "registry.k8s.io",
        "kind": "ClusterConfiguration",
        "kubernetesVersion": machine.version,
        "networking": {
            "dnsDomain": "cluster.local",
            **({"podSubnet": machine.pod_cidr} if machine.pod_cidr else {}),
            "serviceSubnet": machine.service_cidr,
        },
        "proxy": {},
        "scheduler": {},
    }
    if machine.endpoint:
        config["controlPlaneEndpoint"] = machine.endpoint
    for program, name, value in machine.extra_args:
        section = get(config, *SECTIONS[program])
        section.setdefault("extraArgs", []).append({"name": name, "value": value})
    return config


def build_kubelet_configuration(endpoint: str = "") -> dict[str, Any]:
    """Return the KubeletConfiguration. On a node, `endpoint` is the runtime's socket."""
    unset = dict.fromkeys(
        (
            "cpuManagerReconcilePeriod",
            "evictionPressureTransitionPeriod",
            "fileCheckFrequency",
            "httpCheckFrequency",
            "imageMaximumGCAge",
            "imageMinimumGCAge",
            "nodeStatusReportFrequency",
            "nodeStatusUpdateFrequency",
            "runtimeRequestTimeout",
            "shutdownGracePeriod",
            "shutdownGracePeriodCriticalPods",
            "streamingConnectionIdleTimeout",
            "syncFrequency",
            "volumeStatsAggPeriod",
        ),
        "0s",
    )
    buffer = {"infoBufferSize": "0"}
    return {
        **unset,
        "apiVersion": "kubelet.config.k8s.io/v1beta1",
        "kind": "KubeletConfiguration",
        "authentication": {
            "anonymous": {"enabled": False},
            "webhook": {"cacheTTL": "0s", "enabled": True},
            "x509": {"clientCAFile": "/etc/kubernetes/pki/ca.crt"},
        },
        "authorization": {
            "mode": "Webhook",
            "webhook": {
                "cacheAuthorizedTTL": "0s",
                "cacheUnauthorizedTTL": "0s",
            },
        },
        "cgroupDriver": "systemd",
        "clusterDNS": ["10.96.0.10"],
        "clusterDomain": "cluster.local",
        "containerRuntimeEndpoint": endpoint,
        "crashLoopBackOff": {},
        "healthzBindAddress": "127.0.0.1",
        "healthzPort": 10248,
        "logging": {
            "flushFrequency": 0,
            "options": {"json": buffer, "text": buffer},
            "verbosity": 0,
        },
        "memorySwap": {},
        "rotateCertificates": True,
        "staticPodPath": "/etc/kubernetes/manifests",
    }


def format_kubelet_file() -> str:
    """Return the KubeletConfiguration as the YAML file stored on a node."""
    return yamltext.to_yaml(freeze(build_kubelet_configuration(RUNTIME)))


def _build_config_map(name: str, data: dict[str, str], namespace: str = SYSTEM) -> dict[str, Any]:
    metadata = {"name": name, "namespace": namespace}
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}


def _build_reader_rbac(
    role: str, name: str, subjects: list[Any], namespace: str = SYSTEM, resource: str = "configmaps"
) -> list[Any]:
    """Return a Role that can read one object, and a RoleBinding for the subjects."""
    metadata = {"name": role, "namespace": namespace}
    rule = {
        "apiGroups": [""],
        "resourceNames": [name],
        "resources": [resource],
        "verbs": ["get"],
    }
    reference = {"apiGroup": RBAC, "kind": "Role", "name": role}
    return [
        {"apiVersion": f"{RBAC}/v1", "kind": "Role", "metadata": metadata, "rules": [rule]},
        {
            "apiVersion": f"{RBAC}/v1",
            "kind": "RoleBinding",
            "metadata": metadata,
            "roleRef": reference,
            "subjects": subjects,
        },
    ]


def _build_cluster_role_binding(name: str, role: str, subject: dict[str, str]) -> dict[str, Any]:
    return {
        "apiVersion": f"{RBAC}/v1",
        "kind": "ClusterRoleBinding",
        "metadata": {"name": name},
        "roleRef": {"apiGroup": RBAC, "kind": "ClusterRole", "name": role},
        "subjects": [subject],
    }


def _group_subject(name: str) -> dict[str, str]:
    return {"kind": "Group", "name": name, "apiGroup": RBAC}


def build_bootstrap_objects(machine: ControlPlaneNode, authority: str) -> list[Any]:
    """Return `cluster-info` and the RBAC objects that a node needs in order to join."""
    kubeconfig = {
        "apiVersion": "v1",
        "kind": "Config",
        "contexts": None,
        "current-context": "",
        "users": None,
        "clusters": [
            {
                "name": "",
                "cluster": {
                    "certificate-authority-data": base64.b64encode(authority.encode()).decode(),
                    "server": machine.url,
                },
            }
        ],
    }
    anonymous = [{"kind": "User", "name": "system:anonymous", "apiGroup": RBAC}]
    requests = "system:certificates.k8s.io:certificatesigningrequests"
    return [
        {
            "apiVersion": f"{RBAC}/v1",
            "kind": "ClusterRole",
            "metadata": {"name": "kubeadm:get-nodes"},
            "rules": [{"apiGroups": [""], "resources": ["nodes"], "verbs": ["get"]}],
        },
        _build_cluster_role_binding(
            "kubeadm:get-nodes", "kubeadm:get-nodes", _group_subject(BOOTSTRAP_GROUP)
        ),
        _build_cluster_role_binding(
            "kubeadm:kubelet-bootstrap", "system:node-bootstrapper", _group_subject(BOOTSTRAP_GROUP)
        ),
        _build_cluster_role_binding(
            "kubeadm:node-autoapprove-bootstrap",
            f"{requests}:nodeclient",
            _group_subject(BOOTSTRAP_GROUP),
        ),
        _build_cluster_role_binding(
            "kubeadm:node-autoapprove-certificate-rotation",
            f"{requests}:selfnodeclient",
            _group_subject(NODES),
        ),
        _build_config_map(
            "cluster-info", {"kubeconfig": yamltext.to_yaml(freeze(kubeconfig))}, "kube-public"
        ),
        *_build_reader_rbac(
            "kubeadm:bootstrap-signer-clusterinfo", "cluster-info", anonymous, "kube-public"
        ),
    ]


def build_kube_proxy_objects(version: str = PREVIOUS.version) -> list[Any]:
    """Return the kube-proxy DaemonSet and its RBAC objects. Its ConfigMap has the same name."""
    container = {
        "name": "kube-proxy",
        "image": f"registry.k8s.io/kube-proxy:{version}",
        "imagePullPolicy": "IfNotPresent",
        "command": [
            "/usr/local/bin/kube-proxy",
            "--config=/var/lib/kube-proxy/config.conf",
            "--hostname-override=$(NODE_NAME)",
        ],
        "env": [{"name": "NODE_NAME", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}],
        "securityContext": {"privileged": True},
        "volumeMounts": [
            {"mountPath": "/var/lib/kube-proxy", "name": "kube-proxy"},
            {"mountPath": "/run/xtables.lock", "name": "xtables-lock"},
            {"mountPath": "/lib/modules", "name": "lib-modules", "readOnly": True},
        ],
    }
    volumes = [
        {"name": "kube-proxy", "configMap": {"name": "kube-proxy"}},
        {"name": "xtables-lock", "hostPath": {"path": "/run/xtables.lock", "type": "FileOrCreate"}},
        {"name": "lib-modules", "hostPath": {"path": "/lib/modules"}},
    ]
    spec = {
        "containers": [container],
        "hostNetwork": True,
        "volumes": volumes,
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "serviceAccountName": "kube-proxy",
        "priorityClassName": "system-node-critical",
        "tolerations": [{"operator": "Exists"}],
    }
    metadata = {"name": "kube-proxy", "namespace": SYSTEM}
    account = {"kind": "ServiceAccount", **metadata}
    return [
        {"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
        _build_cluster_role_binding("kubeadm:node-proxier", "system:node-proxier", account),
        {
            "apiVersion": "apps/v1",
            "kind": "DaemonSet",
            "metadata": {**metadata, "labels": PROXY},
            "spec": {
                "selector": {"matchLabels": PROXY},
                "updateStrategy": {"type": "RollingUpdate"},
                "template": {"metadata": {"labels": PROXY}, "spec": spec},
            },
        },
    ]


def add_checksum(config_map: Any) -> Obj:
    """Annotate a ConfigMap with the checksum that `kubeadm upgrade` uses to detect edits."""
    text = "".join(config_map["data"][key] for key in sorted(config_map["data"]))
    checksum = f"sha256:{hashlib.sha256(text.encode()).hexdigest()}"
    metadata = {**config_map["metadata"], "annotations": {HASH: checksum}}
    result: Obj = freeze({**config_map, "metadata": metadata})
    return result


def build_kube_proxy_config_map(machine: ControlPlaneNode, config_map: Any) -> Obj:
    """Add the kubeconfig to kube-proxy's ConfigMap."""
    folder = "/var/run/secrets/kubernetes.io/serviceaccount"
    kubeconfig = PROXY_KUBECONFIG.format(folder=folder, server=machine.url)
    return add_checksum(
        {**config_map, "data": {**config_map["data"], "kubeconfig.conf": kubeconfig}}
    )


def build_kubeadm_config_objects(machine: ControlPlaneNode) -> list[Obj]:
    """Return the ConfigMap with the ClusterConfiguration, and the RBAC objects for reading it."""
    text = yamltext.to_yaml(freeze(build_cluster_configuration(machine)))
    readers = [_group_subject(BOOTSTRAP_GROUP), _group_subject(NODES)]
    return [
        freeze(_build_config_map("kubeadm-config", {"ClusterConfiguration": text})),
        *_build_reader_rbac("kubeadm:nodes-kubeadm-config", "kubeadm-config", readers),
    ]


def build_kubelet_config_objects(configuration: dict[str, object]) -> list[Obj]:
    """Return the ConfigMap with the KubeletConfiguration, and the RBAC objects for reading it."""
    text = yamltext.to_yaml(freeze(configuration))
    readers = [_group_subject(NODES), _group_subject(BOOTSTRAP_GROUP)]
    return [
        add_checksum(_build_config_map("kubelet-config", {"kubelet": text})),
        *_build_reader_rbac("kubeadm:kubelet-config", "kubelet-config", readers),
    ]


def build_shared_certs_objects(data: dict[str, str], token: Obj) -> list[Obj]:
    """Return the Secret of `--upload-certs`, which is deleted with a token, and its RBAC."""
    kind, name = {"apiVersion": "v1", "kind": "Secret"}, "kubeadm-certs"
    owner = {**kind, "name": token["metadata"]["name"], "uid": token["metadata"]["uid"]}
    metadata = {"name": name, "namespace": SYSTEM, "ownerReferences": [owner]}
    readers = [_group_subject(BOOTSTRAP_GROUP)]
    return [
        freeze({**kind, "metadata": metadata, "data": data}),
        *_build_reader_rbac(f"kubeadm:{name}", name, readers, resource="secrets"),
    ]


def create_objects(machine: ControlPlaneNode, authority: str, proxy_map: Obj) -> list[Obj]:
    """Return all objects in creation order.

    `authority` is the cluster's CA certificate in PEM, and `proxy_map` is the ConfigMap with
    kube-proxy's configuration.
    """
    result = [
        *build_kubeadm_config_objects(machine),
        *build_kubelet_config_objects(build_kubelet_configuration()),
        *build_bootstrap_objects(machine, authority),
        build_kube_proxy_config_map(machine, proxy_map),
        *build_kube_proxy_objects(),
    ]
    return [freeze(obj) for obj in result]
