from kubelab import diy


class MyReplicaSetController(diy.ReplicaSetController):
    def reconcile(self, replicaset, pods):
        wanted = replicaset["spec"]["replicas"]
        print(replicaset["metadata"]["name"], "wants", wanted, "and I see", len(pods))
        # Call self.create_pod(replicaset) or self.delete_pod(pod) to close the gap.
