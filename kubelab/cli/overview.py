"""The commands as `kubelab --help` and the manual list them."""

from __future__ import annotations

# Each command's summary, under the heading of its group. A row must fit in 80 columns.
GROUPS = {
    "Learn": {
        "lab": "open the course in JupyterLab (start here)",
        "demo": "follow a Deployment from kubectl apply to its first response",
        "practice": "solve graded Kubernetes tasks in your own shell",
    },
    "Teach": {
        "lesson": "prepare a lesson for your class, or write your own",
        "grade": "grade a class's notebooks, manifests, links and components",
    },
    "Run a simulated cluster": {
        "start": "start a cluster in the background and add it to your kubeconfig",
        "status": "list the clusters and their open ports",
        "stop": "stop the background clusters and keep their state",
        "delete": "delete a background cluster and its state",
        "serve": "serve a cluster's API on 127.0.0.1, in the foreground",
        "shell": "open a shell that simulates minikube, kind, k3d and docker",
    },
    "Use a running cluster": {
        "kubectl": "run the built-in kubectl against the cluster in your kubeconfig",
        "dashboard": "open the workbench for a running cluster",
        "service": "open a Service in your browser",
        "ssh": "open a shell on a node of a served cluster",
        "operator": "run your own controllers against any cluster",
    },
    "Inspect a real cluster (read-only)": {
        "why": "explain why something is not running, and the smallest fix",
        "what-if": "simulate a change on a copy of the cluster",
        "watch": "print changes as they happen",
        "save": "save a snapshot to a file",
        "role": "print the RBAC roles that kubelab needs to read a cluster",
    },
}
COMMANDS = tuple(name for group in GROUPS.values() for name in group)


def format_overview() -> str:
    """Return what kubelab is, followed by its commands in groups."""
    width = max(len(name) for name in COMMANDS)
    lines = ["A Kubernetes simulator for learning how a cluster works."]
    for heading, group in GROUPS.items():
        lines += ["", f"{heading}:"]
        lines += [f"  {name:<{width}}  {summary}" for name, summary in group.items()]
    return "\n".join(lines)
