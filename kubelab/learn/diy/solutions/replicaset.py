"""A ReplicaSet controller: count the pods, and create or delete the difference."""

from kubelab import diy

# How long to wait for a new pod to appear in the cache before assuming that the request was lost.
EXPECTATION_SECONDS = 30


def is_active(pod):
    finished = pod["status"]["phase"] in ("Succeeded", "Failed")
    return not finished and "deletionTimestamp" not in pod["metadata"]


def get_owner_uid(pod):
    for owner in pod["metadata"].get("ownerReferences", []):
        if owner.get("controller"):
            return owner["uid"]
    return None


class SimpleReplicaSetController(diy.ReplicaSetController):
    def __init__(self):
        # For each ReplicaSet, the pods that were requested but not seen yet, with their deadlines.
        self.expected = {}

    def reconcile(self, replicaset, pods):
        uid = replicaset["metadata"]["uid"]
        members = self.claim_pods(replicaset, pods)

        # The cache lags behind the API server. Until it shows the pods that were already
        # requested, the count is too low, and acting on it would create duplicates.
        seen = {pod["metadata"]["name"] for pod in pods}
        self.expected[uid] = {
            name: deadline
            for name, deadline in self.expected.get(uid, {}).items()
            if name not in seen and self.now < deadline
        }

        if not self.expected[uid]:
            missing = replicaset["spec"]["replicas"] - len(members)
            for _ in range(missing):
                name = self.create_pod(replicaset)
                self.expected[uid][name] = self.now + EXPECTATION_SECONDS
            # The order is fixed, so a second call with a stale cache picks the same pods again.
            members.sort(key=lambda pod: pod["metadata"]["name"])
            for pod in members[replicaset["spec"]["replicas"] :]:
                self.delete_pod(pod)

        if self.expected[uid]:
            self.retry_after(5)

    def claim_pods(self, replicaset, pods):
        """Adopt and release pods according to their labels, and return the ones that count."""
        members = []
        for pod in filter(is_active, pods):
            owner = get_owner_uid(pod)
            is_mine = owner == replicaset["metadata"]["uid"]
            is_selected = diy.matches(replicaset["spec"]["selector"], pod)
            if is_mine and is_selected:
                members.append(pod)
            elif is_mine:
                self.release_pod(pod)
            elif is_selected and owner is None:
                self.adopt_pod(pod)
                members.append(pod)
        return members
