"""The hints of the scheduler lab, one for each rule."""

ROOM = (
    "A pod fits only if both its CPU and its memory fit into what the node can allocate, minus "
    "the requests of all pods on that node."
)
CONTAINERS = "A pod requests the sum of what its containers request. diy.get_requests adds them up."
FITS = "Place a pod whenever a node has room for its requests, even if it fits exactly."
SELECTOR = (
    "A node must have every label in the pod's nodeSelector, with the same value. It may have "
    "other labels too."
)
TAINTS = (
    "Check each NoSchedule or NoExecute taint separately, whatever other taints the node has. "
    "It needs at least one matching toleration."
)
TOLERATION = (
    "Whether a toleration matches depends on its key, operator, value and effect, and one match "
    "is enough. Use diy.tolerates."
)
PREFERENCE = "A PreferNoSchedule taint is only a preference, so it must not leave a pod pending."
ASSUME = (
    "A pod that you have just placed has no nodeName in the cache yet. Keep counting it until "
    "the cache shows its node or its deletion."
)
COUNT_ONCE = "Count each pod once, even if both your memory and the cache place it on a node."
UID = "Identify a pod by its uid, because two pods can have the same name."
CACHE = (
    "Pods that another scheduler placed, or that you placed before a restart, are only in the "
    "cache. Count them too."
)
TERMINATING = "A pod that is being deleted uses its node until it has finished or disappeared."
FREE_ONCE = "Give a pod's resources back only once, and only if it was using a node."
FINISHED = (
    "A pod that has succeeded or failed no longer uses its node, so give the pending pods "
    "another chance with retry_pending."
)
DELETED = (
    "A pod that has disappeared no longer uses its node, so give the pending pods another "
    "chance with retry_pending."
)
NODE_CHANGED = (
    "A change to a node's taints or labels can help a pending pod, so call retry_pending from "
    "on_change."
)
NODE_ADDED = (
    "A new node can help a pending pod, so retry with the size that diy.get_allocatable reports "
    "for it."
)
