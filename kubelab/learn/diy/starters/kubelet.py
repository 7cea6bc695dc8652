from kubelab import diy


class MyKubelet(diy.Kubelet):
    def sync_pod(self, pod, containers):
        for container in containers:
            print(pod["metadata"]["name"], container["name"], "is", container["state"])
            # Call self.start_container(container) if it should be running.
        return {"phase": "Pending", "ready": []}
