"""What each component does, in two sentences, for the panel that opens when you click it."""

from __future__ import annotations

# Each key is a prefix of a component's name in the trace.
DESCRIPTIONS = {
    "you": "You change the cluster by sending requests to the API server, usually with kubectl. "
    "You describe the state that you want, and the other components work toward it.",
    "apiserver": "The API server authenticates, authorizes, admits and validates each request. "
    "It is the only component that talks to etcd, and all others learn of changes by watching it.",
    "etcd": "etcd is the key-value store that holds every object and numbers each change with a "
    "revision. With several members, a write succeeds once a majority has stored it.",
    "controller-manager": "The controller manager runs the built-in controllers. Each one compares "
    "the desired state of its objects with their current state, and asks the API server to close "
    "the gap.",
    "scheduler": "The scheduler watches for pods that have no node, filters and scores the nodes, "
    "and binds each pod to the best one. It does not start the pod, because that is the "
    "kubelet's job.",
    "kubelet": "The kubelet watches for pods that are bound to its node and has the container "
    "runtime start them. It runs their probes and reports their status to the API server.",
    "runtime": "The container runtime pulls images, creates pod sandboxes and runs containers. "
    "It takes its orders from the kubelet through the Container Runtime Interface (CRI).",
    "kube-proxy": "kube-proxy watches Services and EndpointSlices, and writes rules that translate "
    "each ClusterIP to a pod's IP address. The kernel applies those rules, so packets never pass "
    "through kube-proxy itself.",
    "coredns": "CoreDNS runs in ordinary pods and watches the API server for Services and "
    "EndpointSlices. It answers queries for cluster names, and forwards all others upstream.",
    "metrics-server": "metrics-server collects CPU and memory usage from the kubelets. "
    "kubectl top and the HorizontalPodAutoscaler read that usage through the API server.",
    "prometheus-adapter": "prometheus-adapter serves custom and external metrics through the API "
    "server. The HorizontalPodAutoscaler can scale a workload on them.",
    "cluster-autoscaler": "The cluster autoscaler adds nodes when pods do not fit anywhere. "
    "It removes nodes whose pods can run elsewhere.",
    "operator": "An operator is a controller that runs outside the controller manager. "
    "Like any other controller, it watches objects and changes them through the API server.",
    "outside": "This is a real program that is connected to the served cluster. "
    "kubelab sees only its requests and watches, so it infers why the program acts.",
    "kubeadm": "kubeadm sets up the cluster and installs its add-ons, such as CoreDNS. "
    "It takes no part in running the cluster afterward.",
}


def describe_component(name: str) -> str:
    """Return the description of a component, or an empty string if there is none."""
    return next((text for prefix, text in DESCRIPTIONS.items() if name.startswith(prefix)), "")
