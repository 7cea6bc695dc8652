"""The hints of the endpoints controller lab, one for each rule."""

CURRENT = "Build the list from the pods that you are given, because pods come and go."
NAMESPACE = "A Service selects pods only in its own namespace, whichever namespace that is."
SELECTOR = (
    "A pod matches if it has every label of the selector, with the same value. It may have "
    "other labels too."
)
NEW_SELECTOR = f"A Service's selector can change, so read it in every call. {SELECTOR}"
EVERY_POD = "Every matching pod gets an endpoint of its own, whichever other pods are in the list."
FINISHED = (
    "A pod that has succeeded or failed is not an endpoint, because another pod may have its "
    "address by now."
)
ADDRESS = "A pod is an endpoint as soon as it has a status.podIP, even while it is Pending."
UNREADY = "An unready pod stays in the list, with ready set to False."
DRAINING = "A pod that is being deleted stays in the list, with ready set to False."
READY = (
    "A pod is ready only if its condition of type Ready, wherever that is in the list, has the "
    'status "True".'
)
PUBLISH = (
    "If the Service sets publishNotReadyAddresses, all of its endpoints are ready, even "
    "terminating ones."
)
SERVING = "Set serving from the pod's Ready condition alone."
TERMINATING = "Set terminating from each pod's own deletionTimestamp alone."
UNRELATED = (
    "Define find_services, and return only the Services in the pod's namespace that select its "
    "old or its new version."
)
AFFECTED = (
    "find_services must return every Service that selects the old or the new version of the "
    "pod, whichever field has changed."
)
