"""A node controller: notice nodes that stop sending heartbeats, and move their pods away."""

from kubelab import diy

GRACE_SECONDS = 40


def get_toleration_seconds(pod, taint):
    """Return how long a pod may stay on a node that has a NoExecute taint."""
    limits = [
        toleration.get("tolerationSeconds", float("inf"))
        for toleration in pod["spec"].get("tolerations", [])
        if diy.tolerates(toleration, taint)
    ]
    return min(limits, default=0)


class SimpleNodeController(diy.NodeController):
    def __init__(self):
        # For each node, the last renewTime of its Lease and when this controller first saw it.
        # Measuring with its own clock protects the controller from a node whose clock is wrong.
        self.heartbeats = {}

    def monitor(self, nodes, leases, pods):
        silent = [node for node in nodes if self.is_silent(node, leases)]
        # If no node can be heard, the network is the likelier culprit, and evicted pods would
        # have nowhere to go.
        is_outage = len(silent) == len(nodes)
        for node in nodes:
            if node in silent:
                self.mark_unreachable(node)
            if node in silent and not is_outage:
                self.add_taint(node)
            else:
                self.remove_taint(node)
            if not is_outage:
                self.evict_expired_pods(node, pods)

    def is_silent(self, node, leases):
        name = node["metadata"]["name"]
        renewed = leases[name]["spec"]["renewTime"] if name in leases else None
        if name not in self.heartbeats or self.heartbeats[name][0] != renewed:
            self.heartbeats[name] = (renewed, self.now)
        return self.now - self.heartbeats[name][1] >= GRACE_SECONDS

    def evict_expired_pods(self, node, pods):
        for taint in node["spec"].get("taints", []):
            if taint["effect"] != "NoExecute":
                continue
            age = self.now - self.parse_time(taint["timeAdded"]) if "timeAdded" in taint else 0
            for pod in pods:
                is_here = pod["spec"]["nodeName"] == node["metadata"]["name"]
                if is_here and age >= get_toleration_seconds(pod, taint):
                    self.evict(pod)
