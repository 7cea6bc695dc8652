"""The hints of the node controller lab, one for each rule."""

GRACE = "Mark a node only once the renewTime of its own Lease has not changed for 40 seconds."
DETECT = (
    "Mark every node whose Lease has not been renewed for 40 seconds, within a minute and each "
    "time that it happens."
)
NO_LEASE = (
    "A node that has no Lease yet gets the same grace period of 40 seconds, counted from when "
    "it registered."
)
TAINT = (
    "Add the taint to every node that is unreachable, and to no other, for as long as at least "
    "one node is healthy. A node's other taints make no difference."
)
UNTAINT = "Remove the taint when a node's heartbeats resume, even if you do not remember adding it."
OWN_NODE = "Evict a pod only if its own node has a taint with the effect NoExecute."
FOREVER = (
    "A matching toleration without tolerationSeconds lets a pod stay forever. Use diy.tolerates "
    "to find it."
)
TOLERATION = (
    "Evict each pod when the tolerationSeconds of its matching toleration have passed, counted "
    "from when the node's current taint was added. Check every taint, pod and toleration, wherever "
    "it is in its list."
)
AT_ONCE = (
    "A pod must leave at once if diy.tolerates accepts none of its tolerations, or if its "
    "tolerationSeconds is 0."
)
NAMESAKE = (
    "A new pod can have the name of an earlier one, and must be evicted by its own toleration. "
    "If you remember pods, identify them by uid."
)
OUTAGE = "When all nodes are silent, suspect the network and evict nothing."
RECOVERY = (
    "After an outage, the nodes reconnect one at a time. Remove the taints during the outage, "
    "so that the tolerations start afresh even if your controller restarts."
)
