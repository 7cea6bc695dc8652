"""The hints of the kubelet lab, one for each rule."""

START = "Start every container that is waiting, whatever the state of the others."
PENDING = "A pod is Pending while at least one of its containers has never run."
RUNNING = (
    "Once all of its containers have run, a pod is Running for as long as one of them is "
    "running or is going to be restarted."
)
SUCCEEDED = "A pod has Succeeded when all of its containers have exited for good, with code 0."
FAILED = (
    "A pod has Failed when all of its containers have exited for good, and any of them had a "
    "code other than 0."
)
EXITED = "A container that has exited is not ready."
NO_PROBE = (
    "A running container that has no readiness probe is ready, whatever the state of the others."
)
POLICY = (
    "Always restarts every container that exits, OnFailure only one whose exit code is not 0, "
    "and Never none."
)
FIRST_RESTART = "The first restart of each container in each pod is immediate."
BACKOFF = (
    "Before a container's second restart, wait until 10 s after it exited, and double that wait "
    "for each further restart."
)
MAX_BACKOFF = "The wait before a restart stops growing at 300 s."
THRESHOLD = (
    "A probe has failed as soon as it reaches its own failureThreshold of failures in a row. "
    "Keep a count for each container ID and kind of probe, which a success resets."
)
LIVENESS = "Stop a container only when its own liveness probe has failed."
FIRST_SUCCESS = (
    "A container with a readiness probe is not ready until that probe succeeds. Results and "
    "statuses for another container ID say nothing about it."
)
RECOVERY = (
    "An unready container becomes ready with the next success of its readiness probe, and not "
    "before."
)
RESTART = (
    "After your kubelet restarts, the readiness in the pod's status stands for the same "
    "container ID, until a probe succeeds or reaches its failureThreshold."
)
