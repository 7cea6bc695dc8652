"""The hints of the ReplicaSet controller lab, one for each rule."""

TOO_FEW = "Create as many pods as are missing from spec.replicas."
TOO_MANY = "Delete the pods in excess of spec.replicas, which can be 0."
COUNT = (
    "Create or delete only the difference between spec.replicas and the number of pods. A pod "
    "that is still Pending counts too."
)
TERMINATING = (
    "A pod that has a deletionTimestamp is already leaving. Do not count it, and do not choose "
    "it when you scale down."
)
FINISHED = (
    "A pod whose phase is Succeeded or Failed never runs again, so it is not one of the replicas."
)
RESTART = "A restart empties your memory, so count the pods afresh in every call."
FOREIGN = (
    "Count all of your own pods, wherever they are in the list, and leave those of other owners "
    "alone and uncounted. Compare owners by uid, because two objects can have the same name."
)
SELECTOR = (
    "A ReplicaSet selects exactly the pods that match its whole spec.selector, whatever labels "
    "its template has. Use diy.matches."
)
ADOPT = "Adopt a selected pod that has no owner, and count it in the same call."
RELEASE = (
    "Release a pod that the ReplicaSet owns but no longer selects. It keeps running, and it no "
    "longer counts, but all of the ReplicaSet's other pods still do."
)
STALE_CREATION = (
    "A new pod can take 20 seconds to appear in the cache. Remember the pods that you have "
    "requested until then."
)
STALE_DELETION = (
    "The cache can still show a pod that you have deleted. Make sure that the next call does "
    "not choose a different one."
)
LOST = (
    "A request can get lost. Use retry_after to check on it, and repeat it in time to reach the "
    "right count within 90 seconds."
)
SEPARATE = (
    "One instance of your class handles all ReplicaSets, so keep what you remember under each "
    "one's uid."
)
