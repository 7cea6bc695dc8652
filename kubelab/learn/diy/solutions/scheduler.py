"""A scheduler: filter out the nodes that cannot run a pod, and pick the emptiest of the rest."""

from kubelab import diy


def is_finished(pod):
    return pod["status"]["phase"] in ("Succeeded", "Failed")


def is_allowed(pod, node):
    """Check the pod's node selector and the node's taints."""
    tolerations = pod["spec"].get("tolerations", [])
    for taint in node["spec"].get("taints", []):
        is_tolerated = any(diy.tolerates(toleration, taint) for toleration in tolerations)
        if taint["effect"] != "PreferNoSchedule" and not is_tolerated:
            return False
    return diy.matches(pod["spec"].get("nodeSelector", {}), node)


class SimpleScheduler(diy.Scheduler):
    def __init__(self):
        # The node that was chosen for each pod, by UID. A binding takes a while to reach the
        # cache, and until then this is the only record that the node's resources are taken.
        self.assumed = {}

    def schedule(self, pod, nodes):
        free = {node["metadata"]["name"]: diy.get_allocatable(node) for node in nodes}
        for other in self.list_pods():
            name = other["spec"].get("nodeName") or self.assumed.get(other["metadata"]["uid"])
            if name in free and not is_finished(other):
                for resource, amount in diy.get_requests(other).items():
                    free[name][resource] -= amount

        requests = diy.get_requests(pod)
        feasible = []
        for node in nodes:
            name = node["metadata"]["name"]
            fits = all(amount <= free[name][resource] for resource, amount in requests.items())
            if fits and is_allowed(pod, node):
                feasible.append(name)
        if not feasible:
            return None

        best = max(feasible, key=lambda name: free[name]["cpu"])
        self.assumed[pod["metadata"]["uid"]] = best
        return best

    def on_change(self, old, new):
        if new is None:
            self.assumed.pop(old["metadata"]["uid"], None)
        # Only a change to a node, or a pod that frees its resources, can help a pending pod.
        if new is None or new["kind"] == "Node" or is_finished(new):
            self.retry_pending()
