"""An endpoints controller: list the pods behind each Service, and say which can take traffic."""

from kubelab import diy


def selects(service, pod):
    same_namespace = service["metadata"]["namespace"] == pod["metadata"]["namespace"]
    return same_namespace and diy.matches(service["spec"]["selector"], pod)


def is_reachable(pod):
    # A finished pod still shows its old IP address, which another pod may have by now.
    return "podIP" in pod["status"] and pod["status"]["phase"] not in ("Succeeded", "Failed")


def is_ready(pod):
    conditions = pod["status"].get("conditions", [])
    return any(item["type"] == "Ready" and item["status"] == "True" for item in conditions)


class SimpleEndpointsController(diy.EndpointsController):
    def build_endpoints(self, service, pods):
        always_ready = service["spec"].get("publishNotReadyAddresses", False)
        endpoints = []
        for pod in pods:
            if selects(service, pod) and is_reachable(pod):
                # A terminating pod gets no new traffic, unless no ready endpoint is left. Then
                # kube-proxy falls back on the ones that are still serving.
                serving = is_ready(pod)
                terminating = "deletionTimestamp" in pod["metadata"]
                ready = always_ready or (serving and not terminating)
                endpoints.append(
                    {"pod": pod, "ready": ready, "serving": serving, "terminating": terminating}
                )
        return endpoints

    def find_services(self, old, new, services):
        # The old version matters too: a pod that was deleted or relabeled must leave its Service.
        versions = [pod for pod in (old, new) if pod is not None]
        return [service for service in services if any(selects(service, pod) for pod in versions)]
