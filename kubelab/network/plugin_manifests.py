"""Manifests for network plugins, which are available without internet access.

They are short stand-ins that have the names and images of the real ones. The program that their
pods run is in `addons/pod_network.py`.
"""

from __future__ import annotations

import re

from kubelab.network import load_balancer
from kubelab.network.payloads import Exchange, HttpResponse

CALICO_URL = "https://raw.githubusercontent.com/projectcalico/calico/v3.31.0/manifests/calico.yaml"
# Where the control plane machines have kubelab's own plugin.
POD_NETWORK_PATH = "/root/pod-network.yaml"
TEMPLATE = """\
apiVersion: v1
kind: ServiceAccount
metadata: {{name: {app}, namespace: {namespace}}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {{name: {app}}}
rules:
- {{apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {{name: {app}}}
roleRef: {{apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {app}}}
subjects:
- {{kind: ServiceAccount, name: {app}, namespace: {namespace}}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {name}
  namespace: {namespace}
  labels: {{app: {app}, k8s-app: {app}}}
spec:
  selector:
    matchLabels: {{k8s-app: {app}}}
  template:
    metadata:
      labels: {{app: {app}, k8s-app: {app}}}
    spec:
      # The agent has to start on a node that is not ready and has no pod network.
      hostNetwork: true
      tolerations:
      - operator: Exists
      priorityClassName: system-node-critical
      serviceAccountName: {app}
      containers:
      - name: {container}
        image: {image}
"""


def _build_agent(app: str, image: str, namespace: str = "kube-system", name: str = "") -> str:
    name = name or app
    container = name.removesuffix("-ds")
    return TEMPLATE.format(
        app=app, image=image, namespace=namespace, name=name, container=container
    )


POD_NETWORK = f"""\
{_build_agent("pod-network", "kubelab/pod-network:1")}\
        # Bypass the kubernetes Service, which works only once kube-proxy runs.
        env:
        - {{name: KUBERNETES_SERVICE_HOST, value: {load_balancer.ADDRESS}}}
        - {{name: KUBERNETES_SERVICE_PORT, value: "6443"}}
"""
CALICO = f"""\
# kubelab's stand-in for Calico's manifest. It has none of Calico's custom resources.
{_build_agent("calico-node", "quay.io/calico/node:v3.31.0")}"""
FLANNEL = f"""\
# kubelab's stand-in for Flannel's manifest.
apiVersion: v1
kind: Namespace
metadata: {{name: kube-flannel}}
---
apiVersion: v1
kind: ConfigMap
metadata: {{name: kube-flannel-cfg, namespace: kube-flannel}}
data:
  net-conf.json: |
    {{"Network": "10.244.0.0/16"}}
---
{_build_agent("flannel", "ghcr.io/flannel-io/flannel:v0.27.4", "kube-flannel", "kube-flannel-ds")}\
        volumeMounts:
        - {{name: flannel-cfg, mountPath: /etc/kube-flannel}}
      volumes:
      - name: flannel-cfg
        configMap: {{name: kube-flannel-cfg}}
"""
GITHUB = r"https://(github|raw\.githubusercontent)\.com"
CALICO_SITES = rf"({GITHUB}/projectcalico|https://[\w.]*(projectcalico\.org|tigera\.io))"


def find_manifest(url: str) -> str | None:
    """Return the stand-in for the manifest at a URL, or None if it is not a network plugin's.

    Raises:
        LookupError: The URL belongs to a network plugin or an installer that has no stand-in.
    """
    if re.fullmatch(rf"{GITHUB}/(flannel-io|coreos)/flannel/.*/kube-flannel\.yml", url):
        return FLANNEL
    if re.fullmatch(rf"{CALICO_SITES}/.*/calico(-vxlan|-typha)?\.yaml", url):
        return CALICO
    others = rf"{GITHUB}/(weaveworks/weave|cilium|antrea-io|cloudnativelabs)"
    if re.match(rf"({CALICO_SITES}|{others}|https://(cloud\.weave\.works|reweave[\w.]*))/", url):
        raise LookupError(
            f"kubelab: {url} is not simulated. To install a pod network, run: "
            f"kubectl apply -f {CALICO_URL}"
        )
    return None


def serve_manifest(url: str) -> Exchange | None:
    """Answer curl or wget if the URL is a network plugin's."""
    try:
        text = find_manifest(url)
    except LookupError as refusal:
        return Exchange(0, "", None, (), str(refusal))
    return Exchange(200, text, None, (), "", HttpResponse(200, text, tls=True)) if text else None
