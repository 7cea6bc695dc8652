"""Every reason for which a built-in component acts, with the words that describe it.

A row is filled in from a decision's values. `kubelab/sim/templates.py` explains the placeholders.
"""

from __future__ import annotations

from typing import NamedTuple

from kubelab.sim.records.reason_names import DecisionReason
from kubelab.sim.records.reasons import Decision
from kubelab.sim.templates import fill_template

# The `act` of a sync in which a controller finds nothing to do.
IDLE = "—"


class Reason(NamedTuple):
    """The words for one kind of decision.

    Attributes:
        act: The short text for the `act` field of the event's detail, or "" to leave it out.
        action: What the actor does, such as `deletes {count:pod}`.
        because: Why it does so, as a clause. It is empty if the action says it all.
        link: What joins the action and the clause in one sentence.
        detail: A fuller clause that replaces `because` in a chapter, which has a line for it.
        plural: The clause for a chapter about several subjects, if it differs.
        news: The value that keeps a creation or a deletion from being told as a mere repeat.
        label: The label of a chapter of its own, for a decision that leads to no write.
        noun: What the `{count}` in `act` counts, for a caption.
        repeated: The clause for a chapter in which the actor has closed one gap after another.
    """

    act: str
    action: str
    because: str = ""
    link: str = " because "
    detail: str = ""
    plural: str = ""
    news: str = ""
    label: str | None = None
    noun: str = ""
    repeated: str = ""

    @property
    def sentence(self) -> str:
        return f"{{who}} {self.action}{self.link if self.because else ''}{self.because}."


UPDATES_ENDPOINTS = "updates the endpoints of Service {key}"
ENDPOINTS_RULE = "a Service sends traffic only to the Ready pods that match its selector"
PODS = "{count:pod|pods}"
ELIGIBLE_NODES = (
    "{resource} wants a pod on each node whose labels and taints allow it, which makes "
    "{desired}, and has {current}"
)
REASONS: dict[str, Reason] = {
    # The user, and controllers that describe their own actions with `note(act=…)`.
    "user-action": Reason("{act}", "{act}"),
    "noted": Reason("", "reconciles {key}: {act:…}"),
    "noted-difference": Reason(
        "", "reconciles {key}: {act:…}", "it wants {desired} and has {current}"
    ),
    # Any controller.
    DecisionReason.ADOPT: Reason(
        "adopt {name}", "adopts {name}", "it matches the selector of {resource} and has no owner"
    ),
    DecisionReason.RELEASE: Reason(
        "release {name}", "releases {name}", "it no longer matches the selector of {resource}"
    ),
    "count-collision": Reason(
        "count collision {count}",
        "increments the collision count of {resource}",
        "a generated name is already taken",
    ),
    "reconcile": Reason("", "reconciles {resource}"),
    DecisionReason.REPORT_STATUS: Reason("", "updates the status of {resource}"),
    # Controllers that maintain a number of pods.
    DecisionReason.CREATE_PODS: Reason(
        "create {count}",
        "tries to create {count:pod}",
        "{resource} wants {desired} and has {current}",
        noun=PODS,
        repeated="{resource} wants {desired}, and loses pods one after another",
    ),
    DecisionReason.CREATE_REFUSED_PODS: Reason(
        "create {count}",
        "tries again to create {count:pod}",
        "{resource} wants {desired} and has {current}",
        noun=PODS,
    ),
    "create-remaining-pods": Reason(
        "create {count}",
        "continues creating pods for {resource}, with {count} to go,",
        "the previous batch succeeded",
        noun="remaining",
    ),
    DecisionReason.DELETE_PODS: Reason(
        "delete {count}",
        "deletes {count:pod}",
        "{resource} wants {desired} and has {current}",
        noun=PODS,
    ),
    "save-revision": Reason(
        "save template as revision {number}",
        "saves the pod template of {resource} as revision {number}",
    ),
    DecisionReason.CREATE_DAEMON_PODS: Reason(
        "create {count}", "tries to create {count:pod}", ELIGIBLE_NODES, noun=PODS
    ),
    DecisionReason.DELETE_DAEMON_PODS: Reason(
        "delete {count}", "deletes {count:pod}", ELIGIBLE_NODES, noun=PODS
    ),
    DecisionReason.DELETE_OLD_DAEMON_PODS: Reason(
        "delete {count}",
        "deletes {count:old pod} of {resource}",
        "the pod template changed",
        noun=PODS,
    ),
    "delete-terminated-daemon-pods": Reason(
        "delete {count}", "deletes {count:pod} of {resource}", "a pod has terminated", noun=PODS
    ),
    "move-daemon-pods": Reason(
        "create {new}, delete {old}",
        "tries to create {new:pod} and deletes {old:pod} to keep one pod of {resource} on each"
        " eligible node",
    ),
    "renumber-revision": Reason(
        "", "makes revision {name} the newest again", "{resource} has returned to its pod template"
    ),
    "delete-old-revision": Reason(
        "", "deletes old revision {name} to stay within revisionHistoryLimit"
    ),
    # Jobs and CronJobs.
    DecisionReason.CREATE_JOB_PODS: Reason(
        "create {count}",
        "tries to create {count:pod}",
        "{resource} wants {desired} and has {current} active",
        detail="{resource} wants {desired} and has {current} active. It wants enough pods for "
        "the work that is left, up to its parallelism",
        noun=PODS,
    ),
    DecisionReason.DELETE_JOB_PODS: Reason(
        "delete {count}",
        "deletes {count:pod}",
        "{resource} wants {desired} and has {current} active",
        noun=PODS,
    ),
    "delete-pods-of-ending-job": Reason(
        "delete {count}", "deletes {count:pod}", "Job {key} is ending ({why})", noun=PODS
    ),
    "back-off-job": Reason(
        "wait {seconds} s after a failure",
        "backs off for another {seconds} s before creating a new pod for Job {key}",
        "the last one failed",
    ),
    DecisionReason.COMPLETE_JOB: Reason(
        "complete", "marks Job {key} as Complete", "{succeeded:pod} succeeded"
    ),
    DecisionReason.COMPLETE_EMPTY_JOB: Reason("complete", "marks Job {key} as Complete"),
    DecisionReason.FAIL_JOB: Reason(
        "failed", "marks Job {key} as Failed", "{why:…}", ": ", "{rule}"
    ),
    "ignore-job": Reason(
        "leave it to {manager}", "ignores Job {key}", "it is managed by {manager}"
    ),
    "release-job-pod": Reason(
        "", "removes its finalizer from pod {pod}", "Job {key} no longer needs to track it"
    ),
    DecisionReason.START_JOB: Reason(
        "create {job}",
        "creates Job {job}",
        "CronJob {key} is due to run",
        detail="CronJob {key} is due to run, as it is whenever the time matches {schedule}",
    ),
    DecisionReason.START_LATEST_JOB: Reason(
        "create {job}",
        "creates Job {job}",
        "{count} runs of CronJob {key} are due, and only the latest one starts",
    ),
    DecisionReason.OVERLAP_JOB: Reason(
        "create {job}",
        "creates Job {job}",
        "CronJob {key} is due to run",
        detail="{count:earlier Job} {count:has|have} not finished, but concurrencyPolicy Allow "
        "lets runs overlap",
        plural="concurrencyPolicy Allow starts each run even if an earlier one has not finished",
        news="count",
    ),
    "skip-job": Reason(
        "skip: the previous Job is still running",
        "skips a run of CronJob {key}",
        "the previous Job is still running and concurrencyPolicy is Forbid",
    ),
    DecisionReason.REPLACE_JOB: Reason(
        "", "deletes Job {job}", "the next run is due and concurrencyPolicy is Replace"
    ),
    DecisionReason.DELETE_OLD_JOB: Reason(
        "", "deletes Job {job}", "the {field} of CronJob {key} is {limit}"
    ),
    "wait-for-job-ttl": Reason(
        "wait {seconds} s",
        "will delete Job {key} in {seconds} s",
        "its ttlSecondsAfterFinished expires",
        ", when ",
    ),
    DecisionReason.DELETE_EXPIRED_JOB: Reason(
        "delete 1", "deletes Job {key}", "its ttlSecondsAfterFinished has expired"
    ),
    # StatefulSets.
    DecisionReason.CREATE_STATEFUL_CLAIMS: Reason(
        "create {count} claims for {pod}",
        "creates {count:PersistentVolumeClaim} for pod {pod} from the StatefulSet's "
        "volumeClaimTemplates",
        detail="each pod of a StatefulSet gets its own claims, from the volumeClaimTemplates",
    ),
    DecisionReason.CREATE_STATEFUL_POD: Reason(
        "create {pod}",
        "tries to create pod {pod}",
        "{resource} wants {desired:pod} and has {current}",
    ),
    "delete-old-stateful-pod": Reason(
        "delete {pod}",
        "deletes pod {pod}",
        "the pod template changed",
        detail="the pod template changed, and a StatefulSet replaces its highest ordinal first",
    ),
    "delete-unavailable-stateful-pod": Reason(
        "delete {pod}", "deletes pod {pod}", "it has an old template and is unavailable anyway"
    ),
    "delete-terminated-stateful-pod": Reason(
        "delete {pod}",
        "deletes pod {pod}",
        "it has terminated and must be recreated under the same name",
    ),
    DecisionReason.DELETE_SURPLUS_STATEFUL_POD: Reason(
        "delete {pod}", "deletes pod {pod}", "{resource} wants {desired:pod} and has {current}"
    ),
    "wait-for-claim-deletion": Reason(
        "wait for claim {claim} to terminate",
        "waits for PersistentVolumeClaim {claim} to be deleted",
    ),
    "wait-for-pod-deletion": Reason(
        "wait for {pod} to terminate", "waits for pod {pod} to terminate"
    ),
    "wait-for-pod-in-order": Reason(
        "wait for {pod} to be ready",
        "waits for pod {pod} to become ready",
        "a StatefulSet handles its pods in order",
    ),
    "wait-for-old-claims": Reason(
        "wait for the old claims of {pod} to be deleted",
        "waits for the PersistentVolumeClaims of the previous {pod} to be deleted",
    ),
    "fix-pod-labels": Reason("fix the labels of {pod}", "corrects the labels on pod {pod}"),
    "change-claim-owners": Reason(
        "change the owners of claim {claim}",
        "updates the owner references of PersistentVolumeClaim {claim} to match the retention "
        "policy",
    ),
    "wait-for-parallel-pod": Reason(
        "wait for {pod} to be ready", "waits for pod {pod} to become ready"
    ),
    # Deployments.
    DecisionReason.CREATE_REPLICA_SET: Reason(
        "create {name} of {size}",
        "creates ReplicaSet {name} with {size:replica}",
        "Deployment {key} has a new pod template",
    ),
    DecisionReason.REPLACE_REPLICA_SET: Reason(
        "create {name} of {size}",
        "creates ReplicaSet {name} with {size:replica}",
        "Deployment {key} has no ReplicaSet for its pod template",
    ),
    DecisionReason.SCALE_UP_BY_SURGE: Reason(
        "{name} {before} → {after}",
        "scales ReplicaSet {name} from {before} to {after}",
        "maxSurge allows up to {most:pod} in total",
    ),
    DecisionReason.SCALE_DOWN_UNAVAILABLE: Reason(
        "{name} {before} → {after}",
        "scales old ReplicaSet {name} from {before} to {after}",
        "its pods are unavailable",
    ),
    DecisionReason.SCALE_DOWN_TO_RECREATE: Reason(
        "{name} {before} → {after}",
        "scales old ReplicaSet {name} from {before} to {after}",
        "the strategy is Recreate",
    ),
    DecisionReason.SCALE_DOWN_OLD: Reason(
        "{name} {before} → {after}",
        "scales old ReplicaSet {name} from {before} to {after}",
        "{available:pod} {available:is|are} available and the minimum is {least}",
    ),
    DecisionReason.SCALE_REPLICA_SET: Reason(
        "{name} {before} → {after}",
        "scales ReplicaSet {name} from {before} to {after}",
        "Deployment {key} wants {desired:replica}",
    ),
    "mark-revision": Reason(
        "mark {name} as revision {number}",
        "marks ReplicaSet {name} as revision {number}",
        detail="it was kept from an earlier rollout and has this pod template, so it becomes "
        "revision {number}",
    ),
    "record-revision": Reason(
        "record revision {number}", "records that Deployment {key} is at revision {number}"
    ),
    "find-replica-set": Reason(
        "found {name}",
        "finds that ReplicaSet {name} already matches the pod template of Deployment {key}",
    ),
    "wait-to-recreate": Reason(
        "wait for old pods to terminate",
        "waits for the old pods of Deployment {key} to terminate",
        "its strategy is Recreate",
    ),
    "delete-old-replica-set": Reason(
        "delete {name}", "deletes old ReplicaSet {name} to stay within revisionHistoryLimit"
    ),
    "pause-rollout": Reason("pause", "records that the rollout of Deployment {key} is paused"),
    "resume-rollout": Reason("resume", "records that the rollout of Deployment {key} has resumed"),
    DecisionReason.SCALE_SEVERAL: Reason("{steps}", "scales several ReplicaSets at once: {steps}"),
    # Endpoints and load balancers.
    DecisionReason.CREATE_EMPTY_ENDPOINTS: Reason(
        "create 1",
        "creates an empty list of endpoints for Service {key}",
        "no matching pod has an IP address",
    ),
    DecisionReason.CREATE_ENDPOINTS: Reason(
        "create 1",
        "publishes the endpoints of Service {key}, which selects {desired:pod} with an IP address",
    ),
    "update-endpoint-states": Reason(
        "update 1", UPDATES_ENDPOINTS, "its pods or its ports changed", detail=ENDPOINTS_RULE
    ),
    "update-endpoints": Reason(
        "update 1",
        UPDATES_ENDPOINTS,
        "it now selects {desired:pod} with an IP address instead of {current}",
        detail=ENDPOINTS_RULE,
    ),
    "add-ready-endpoints": Reason(
        "update 1",
        UPDATES_ENDPOINTS,
        "{pods:pod|pods} {pods} {pods:is|are} Ready and {pods:matches|match} the selector "
        "{selector}",
    ),
    DecisionReason.REPLACE_ENDPOINTS: Reason(
        "update 1", UPDATES_ENDPOINTS, "the selector {selector} matches {pods}, and no longer {old}"
    ),
    "remove-unselected-endpoints": Reason(
        "update 1",
        UPDATES_ENDPOINTS,
        "the selector {selector} no longer matches {pods:pod|pods} {pods}",
    ),
    "remove-unready-endpoints": Reason(
        "update 1",
        UPDATES_ENDPOINTS,
        "{pods:pod|pods} {pods} {pods:is|are} not Ready, and only Ready pods get traffic",
    ),
    "remove-deleted-endpoints": Reason(
        "update 1", UPDATES_ENDPOINTS, "{pods:pod|pods} {pods} {pods:has|have} been deleted"
    ),
    DecisionReason.DELETE_ENDPOINTS: Reason(
        "delete 1", "deletes the endpoints of Service {key}", "they are no longer needed"
    ),
    DecisionReason.MIRROR_ENDPOINTS: Reason(
        "{verb} 1", "mirrors Endpoints {key} to EndpointSlices"
    ),
    "request-load-balancer": Reason(
        "request a load balancer", "asks the cloud provider for a load balancer for Service {key}"
    ),
    "wait-for-cloud": Reason(
        "wait for the cloud",
        "waits for the cloud provider to create the load balancer for Service {key}",
    ),
    "publish-load-balancer": Reason(
        "assign {address}",
        "publishes the load balancer address {address} in the status of Service {key}",
        detail="the Service has the type LoadBalancer, and the cloud has created one for it",
    ),
    "update-load-balancer": Reason(
        "update the load balancer",
        "updates the load balancer for Service {key}",
        "the Service changed",
    ),
    "delete-load-balancer": Reason(
        "release the address",
        "deletes the load balancer for Service {key}",
        "it is no longer needed",
    ),
    # Garbage collection.
    DecisionReason.DELETE_DEPENDENT: Reason(
        "delete 1", "deletes {resource}", "its owner, {owner}, is being deleted"
    ),
    DecisionReason.DELETE_OWNERLESS: Reason(
        "delete 1", "deletes {resource}", "its owner, {owner}, no longer exists"
    ),
    DecisionReason.DELETE_MISPLACED: Reason(
        "delete 1",
        "deletes {resource}",
        "its owner, {owner}, is in namespace {home}, and an owner in another namespace counts as "
        "missing",
    ),
    DecisionReason.DELETE_MISMATCHED: Reason(
        "delete 1",
        "deletes {resource}",
        "its reference to {owner} has another UID than that object, so its owner counts as missing",
    ),
    "wait-for-dependents": Reason(
        "wait for dependents", "keeps {resource}", "{current:dependent} must be deleted first"
    ),
    "finalize-owner": Reason(
        "remove the finalizer", "removes its finalizer from {resource}", "no dependents remain"
    ),
    DecisionReason.ORPHAN_DEPENDENTS: Reason(
        "orphan {count}",
        "orphans {count:dependent} of {resource} instead of deleting {count:it|them}",
        detail="the orphan finalizer asks it to remove the owner reference and keep the dependent",
    ),
    "unblock-owners": Reason(
        "unblock owners",
        "lets the owners of {resource} be deleted without waiting for it",
        "one of its dependents is waiting too, so they might wait for each other forever",
    ),
    "look-up-owners": Reason(
        "look up owners", "asks the API server whether the owner of {resource} still exists"
    ),
    "remove-dangling-references": Reason(
        "remove dangling references",
        "removes dangling owner references from {resource}, which still has another owner",
    ),
    DecisionReason.FIND_GARBAGE_PODS: Reason("delete {count}", "finds {count:pod} to delete"),
    DecisionReason.COLLECT_UNSCHEDULED_POD: Reason(
        "delete 1", "deletes pod {key}", "it is terminating and was never scheduled"
    ),
    DecisionReason.COLLECT_POD_WITHOUT_NODE: Reason(
        "delete 1", "deletes pod {key}", "its node no longer exists"
    ),
    DecisionReason.COLLECT_OUT_OF_SERVICE_POD: Reason(
        "delete 1", "deletes pod {key}", "its node is out of service"
    ),
    DecisionReason.COLLECT_TERMINATED_POD: Reason(
        "delete 1", "deletes pod {key}", "the cluster has too many terminated pods"
    ),
    DecisionReason.EMPTY_NAMESPACE: Reason(
        "delete all {kinds}",
        "deletes all {kinds:…} in namespace {key}",
        "the namespace is terminating",
    ),
    "wait-for-namespace-content": Reason(
        "wait for {kinds}", "keeps namespace {key}", "it still contains {current:object}"
    ),
    "wait-for-aggregated-api": Reason(
        "wait for an aggregated API", "keeps namespace {key}", "an aggregated API is unavailable"
    ),
    "finalize-namespace": Reason(
        "finalize the namespace",
        "removes the finalizer from namespace {key}",
        "the namespace is now empty",
    ),
    # Nodes.
    DecisionReason.MARK_NODE_UNKNOWN: Reason(
        "set Ready to Unknown",
        "sets the Ready condition of {key} to Unknown",
        "its last heartbeat was {current}",
    ),
    "mark-node-as-asked": Reason(
        "set Ready to Unknown", "sets the Ready condition of {key} to Unknown"
    ),
    DecisionReason.ADD_TAINTS: Reason(
        "set taints: {taints}", "adds {taint} {added} to {key}", "{why}"
    ),
    DecisionReason.REMOVE_TAINTS: Reason(
        "set taints: {taints}",
        "removes {taint} {removed} from {key}",
        "the node is no longer in that state",
    ),
    "find-silent-nodes": Reason(
        "mark {names} unreachable",
        "finds that {late:node} {late:has|have} sent no heartbeat for {grace} s: {names}",
    ),
    "reorder-taints": Reason("set taints: {taints}", "rewrites the taints of {key}"),
    "plan-eviction": Reason(
        "evict in {time}",
        "will evict pod {key} in {time}",
        "its toleration for the taint {taints} expires",
        ", when ",
    ),
    DecisionReason.EVICT_AFTER_TOLERATION: Reason(
        "delete 1",
        "evicts pod {key}",
        "its toleration for the taint {taints} expired after {patience}",
    ),
    DecisionReason.EVICT_INTOLERANT_POD: Reason(
        "delete 1", "evicts pod {key}", "it does not tolerate the taint {taints}"
    ),
    DecisionReason.EVICT_POD_WITHOUT_NODE: Reason(
        "delete 1", "evicts pod {key}", "its node no longer exists"
    ),
    "cancel-eviction-untainted": Reason(
        "cancel", "cancels the eviction of pod {key}", "its node is no longer tainted"
    ),
    "cancel-eviction-tolerated": Reason(
        "cancel", "cancels the eviction of pod {key}", "it tolerates the taint {taints}"
    ),
    "cancel-eviction-pod-gone": Reason(
        "cancel", "cancels the eviction of pod {key}", "the pod no longer exists"
    ),
    "cancel-eviction-replaced": Reason(
        "cancel", "cancels the planned eviction of pod {key}", "it must be evicted now"
    ),
    "assign-cidr": Reason("assign {cidr}", "assigns the next free pod CIDR, {cidr}, to {key}"),
    "lack-cidr": Reason(
        "no CIDR is available", "cannot assign a pod CIDR to {key}", "all ranges are in use"
    ),
    "set-node-ttl": Reason(
        "set {seconds} s",
        "lets the kubelet on {key} cache Secrets and ConfigMaps for {seconds} s",
        "the cluster has {count:node}",
    ),
    # Autoscaling, disruption budgets and quotas.
    DecisionReason.AUTOSCALE_STABILIZED: Reason(
        "resize to {size}",
        "scales the target of HPA {key} from {current} to {desired}",
        "its stabilization window holds a higher recommendation",
        detail="{rule}",
    ),
    DecisionReason.AUTOSCALE_DOWN: Reason(
        "resize to {size}",
        "scales the target of HPA {key} from {current} to {desired}",
        "all metrics are below target",
        detail="{rule}",
    ),
    DecisionReason.AUTOSCALE: Reason(
        "resize to {size}",
        "scales the target of HPA {key} from {current} to {desired}",
        "{why:…}",
        ": ",
        "{rule}",
    ),
    "lack-scale-target": Reason("no scale", "cannot find the scale target of HPA {key}"),
    "lack-metrics": Reason(
        "no metrics",
        "cannot compute a replica count for HPA {key}",
        "{message:…}",
        ": ",
        "the autoscaler reports: {message:…}",
    ),
    "reject-selector": Reason("nothing", "does not scale the target of HPA {key}", "{why:…}", ": "),
    DecisionReason.ALLOW_DISRUPTIONS: Reason(
        "allow {count}",
        "allows {count:disruption} under PodDisruptionBudget {key}",
        "{current:pod} {current:is|are} healthy and the budget requires {desired}",
    ),
    "forbid-disruptions": Reason(
        "allow 0", "allows no disruptions under PodDisruptionBudget {key}", "{why:…}", ": "
    ),
    "clear-disruption-target": Reason(
        "clear DisruptionTarget",
        "resets a pod's stale DisruptionTarget condition",
        "the pod was never evicted",
    ),
    "update-quota-usage": Reason(
        "update the usage", "updates the usage recorded in ResourceQuota {key}"
    ),
    # Volumes and devices.
    "recheck-claims": Reason(
        "check again", "rechecks {current:claim} that {current:is|are} still unbound"
    ),
    "recheck-no-claims": Reason("check again", "checks for unbound claims and finds none"),
    "wait-for-any-volume": Reason(
        "wait for a volume",
        "leaves claim {key} Pending",
        "no volume matches it and it has no StorageClass",
    ),
    "wait-for-consumer": Reason(
        "waiting for first consumer to be created before binding",
        "leaves claim {key} unbound until a pod uses it",
        "the volume binding mode is WaitForFirstConsumer",
    ),
    "wait-for-consumer-node": Reason(
        "waiting for {pods} to be scheduled",
        "leaves claim {key} unbound while waiting for {pods} to be scheduled",
        "the volume binding mode is WaitForFirstConsumer",
    ),
    "assign-default-class": Reason(
        "assign class {name}", "assigns the default StorageClass, {name}, to claim {key}"
    ),
    "wait-for-named-volume": Reason(
        "wait for volume {name}", "leaves claim {key} Pending", "volume {name} does not exist"
    ),
    "ask-provisioner": Reason(
        "ask {provisioner}",
        "asks {provisioner} to provision a volume for claim {key}",
        "no existing volume matches it",
    ),
    "reserve-volume": Reason("bind volume {name}", "reserves volume {name} for claim {key}"),
    DecisionReason.BIND_CLAIM: Reason("bind to {name}", "binds claim {key} to volume {name}"),
    "mark-claim-bound": Reason(
        "set Bound", "marks claim {key} as Bound", "its volume is bound to it", " now that "
    ),
    "mark-claim-lost": Reason(
        "set Lost", "marks claim {key} as Lost", "its volume no longer exists"
    ),
    "unbind-volume": Reason(
        "release the reservation", "unbinds volume {key}", "its claim is bound to another volume"
    ),
    "delete-volume": Reason(
        "delete {name}",
        "deletes volume {name}",
        "its claim was deleted and its reclaim policy is Delete",
    ),
    "recycle-volume": Reason(
        "free {name}", "makes volume {name} available again", "its reclaim policy is Recycle"
    ),
    "set-volume-phase": Reason("set {name} {phase}", "marks volume {name} as {phase}"),
    DecisionReason.PROVISION_VOLUME: Reason(
        "create {name}",
        "provisions volume {name} for claim {key}",
        detail="no existing volume is bound to claim {key}, so its StorageClass provides one",
    ),
    "refuse-volume": Reason("refuse", "creates no volume for claim {key}", "{why}", ": "),
    DecisionReason.DELETE_STORAGE: Reason(
        "delete 1",
        "deletes the storage behind volume {key}",
        "its claim was deleted",
        detail="its claim was deleted and its reclaim policy is Delete, so the data is lost",
    ),
    "protect-claim": Reason(
        "protect", "adds a finalizer to {key} so that it cannot be removed while a pod uses it"
    ),
    "unprotect-claim": Reason(
        "remove the finalizer", "removes its finalizer from {key}", "no pod uses it anymore"
    ),
    "protect-volume": Reason(
        "protect",
        "adds a finalizer to {key} so that it cannot be removed while it is bound to a claim",
    ),
    "unprotect-volume": Reason(
        "remove the finalizer",
        "removes its finalizer from {key}",
        "no claim is bound to it anymore",
    ),
    "start-expansion": Reason(
        "mark it Resizing", "starts expanding claim {key} from {current} to {desired}"
    ),
    "expand-volume": Reason(
        "expand {name} to {size}",
        "expands volume {name} to {size}",
        "claim {key} requests",
        ", as ",
    ),
    "finish-expansion": Reason(
        "set the claim's capacity", "updates the capacity of claim {key}", "its volume was expanded"
    ),
    "attach-volume": Reason(
        "attach to {node}",
        "attaches volume {key} to {node}",
        "a pod on that node uses it",
        detail="a pod on {node} needs the disk, which must be attached before it can be mounted",
        plural="a disk must be attached to a pod's node before it can be mounted",
    ),
    "record-attachment": Reason(
        "attached to {node}", "records that volume {key} is attached to {node}"
    ),
    "detach-volume": Reason(
        "detach from {node}",
        "detaches volume {key} from {node}",
        "no pod on that node uses it",
        detail="no pod on {node} uses the disk anymore, so it is detached",
        plural="a disk is detached from a node on which no pod uses it",
    ),
    "wait-for-unmount": Reason(
        "wait for {node} to unmount", "waits for {node} to unmount volume {key}"
    ),
    "wait-to-attach": Reason("wait: {why}", "cannot attach volume {key} yet", "{why:…}", ": "),
    "create-ephemeral-claim": Reason(
        "create {name}", "creates claim {name} for an ephemeral volume in pod {key}"
    ),
    "reject-foreign-claim": Reason(
        "reject a claim with another owner",
        "leaves pod {key} waiting",
        "a claim with the required name exists but is not owned by the pod",
    ),
    DecisionReason.CREATE_RESOURCE_CLAIM: Reason(
        "create a claim from {template}",
        "creates a ResourceClaim for pod {key} from template {template}",
    ),
    "record-resource-claims": Reason(
        "name {claims}", "records the generated ResourceClaim {claims} in the status of pod {key}"
    ),
    "reserve-resource-claim": Reason(
        "reserve {name}",
        "reserves ResourceClaim {name} for pod {key}",
        "the pod bypassed the scheduler",
    ),
    "release-resource-claim": Reason(
        "release", "removes a reservation from claim {key}", "the pod that held it has finished"
    ),
    "free-devices": Reason(
        "free its devices", "deallocates the devices of claim {key}", "no pod uses it anymore"
    ),
    "delete-resource-claim": Reason("delete it", "deletes claim {key}", "its pod has finished"),
    # Accounts, certificates and policies.
    DecisionReason.CREATE_DEFAULT_OBJECT: Reason(
        "create 1", "creates {object} in namespace {key}", "every namespace needs one"
    ),
    DecisionReason.REPAIR_DEFAULT_OBJECT: Reason(
        "repair 1",
        "restores {object} in namespace {key}",
        "pods need the CA certificate in it to trust the API server",
    ),
    "delete-orphaned-token": Reason(
        "delete the token of missing account {account}",
        "deletes token Secret {key}",
        "ServiceAccount {account} does not exist",
    ),
    "sign-token": Reason(
        "sign a token for {account}",
        "signs a token for ServiceAccount {account} and stores it in Secret {key}",
    ),
    "approve-certificate": Reason(
        "approve",
        "approves CertificateSigningRequest {key}",
        "{asker} is allowed to request its own certificate",
    ),
    "sign-certificate": Reason(
        "sign",
        "issues a certificate for CertificateSigningRequest {key}",
        "the request was approved",
    ),
    "refuse-certificate": Reason(
        "refuse", "refuses to sign CertificateSigningRequest {key}", "{why:…}", ": "
    ),
    DecisionReason.DELETE_CERTIFICATE_REQUESTS: Reason(
        "delete {count}", "deletes {count:old CertificateSigningRequest}"
    ),
    "sign-cluster-info": Reason(
        "sign cluster-info", "signs ConfigMap cluster-info with each bootstrap token"
    ),
    "delete-bootstrap-token": Reason(
        "delete the expired token", "deletes bootstrap token {key}", "it has expired"
    ),
    "aggregate-rules": Reason(
        "aggregate the rules",
        "updates ClusterRole {key} with {desired:rule}",
        "a role with an aggregationRule has only the rules of the roles that it selects",
    ),
    "type-check-policy": Reason(
        "type-check the expressions", "type-checks the CEL expressions in policy {key}"
    ),
    # The scheduler.
    "bind-to-only-node": Reason(
        "",
        "assigns pod {key} to {node}",
        "it is the only node that fits",
        detail="{node} is the only node that fits",
    ),
    DecisionReason.BIND_TO_NAMED_NODE: Reason(
        "",
        "assigns pod {key} to {node}",
        "the pod's node affinity ties it to that node",
        plural="each pod's node affinity ties it to one node, so there is nothing to choose",
    ),
    "bind-to-best-node": Reason(
        "",
        "assigns pod {key} to {node}",
        "it has the highest score of the {fitting} nodes that passed the filters",
        detail="{node} has the highest score of the {fitting} nodes that passed the filters",
    ),
    "bind-to-tied-node": Reason(
        "",
        "assigns pod {key} to {node}",
        "it is a random choice among the {tied} nodes with the highest score",
        detail="{node} is a random choice among the {tied} nodes with the highest score",
    ),
    "bind-to-nominated-node": Reason(
        "", "assigns pod {key} to {node}", "the pod was nominated for that node and now fits"
    ),
    "report-unschedulable": Reason("", "cannot schedule pod {key}", "{message:…}", ": "),
    "preempt": Reason(
        "",
        "preempts pod {victim} on {node}",
        "pod {key} has a higher priority and fits on no node",
        detail="pod {key} has a higher priority ({priority} against {lower}) and fits on no node",
    ),
    # The kubelet.
    "register-node": Reason("", "registers {key}"),
    "report-node-status": Reason("", "reports the status of {key}"),
    "report-pod-status": Reason("", "reports the status of pod {key}"),
    "restore-pod-status": Reason(
        "", "reports the status of pod {key} again", "its stored {condition} condition is wrong"
    ),
    DecisionReason.PASS_PROBE: Reason(
        "", "accepts container {container} of pod {key}", "its {probe} probe succeeded"
    ),
    "fail-readiness-probe": Reason(
        "",
        "marks pod {key} as not ready",
        "the readiness probe of container {container} failed {count:time} in a row: {output:…}",
    ),
    "kill-unhealthy-container": Reason(
        "",
        "kills container {container} of pod {key}",
        "its {probe} probe failed {count:time} in a row: {output:…}",
    ),
    "kill-changed-container": Reason(
        "", "restarts container {container} of pod {key}", "its image changed"
    ),
    "kill-resized-container": Reason(
        "", "restarts container {container} of pod {key}", "its resizePolicy requires that"
    ),
    "kill-after-hook": Reason(
        "", "kills container {container} of pod {key}", "its postStart hook failed"
    ),
    DecisionReason.SIGNAL_AFTER_HOOK: Reason(
        "",
        "tells container {container} of pod {key} to stop",
        "its preStop hook is over, which had delayed the stop signal (normally SIGTERM)",
    ),
    DecisionReason.SIGNAL_AFTER_FAILED_HOOK: Reason(
        "",
        "tells container {container} of pod {key} to stop",
        "its preStop hook has failed, which only a FailedPreStopHook Event shows",
    ),
    DecisionReason.SIGNAL_DURING_HOOK: Reason(
        "",
        "tells container {container} of pod {key} to stop",
        "its preStop hook has used up the grace period without finishing",
    ),
    DecisionReason.TERMINATE_POD: Reason("", "stops pod {key}", "{why}"),
    "evict-pod": Reason("", "evicts pod {key}", "{message:…}", ": "),
    "remove-pod": Reason(
        "",
        "removes pod {key}",
        "it was deleted and its containers have stopped",
        plural="a deleted pod stays Terminating until its containers have stopped",
    ),
    "create-mirror-pod": Reason(
        "",
        "creates mirror pod {key}",
        "it runs that static pod",
        detail="a mirror pod shows in the API what the kubelet runs from a manifest file",
    ),
    "renew-mirror-pod": Reason(
        "", "deletes mirror pod {key}", "it is only a mirror, and its static pod is not stopped"
    ),
    "replace-mirror-pod": Reason(
        "", "deletes mirror pod {key}", "it mirrors an earlier version of the manifest"
    ),
    "delete-mirror-pod": Reason("", "deletes mirror pod {key}", "its static pod is gone"),
    # Add-ons.
    "install": Reason("", "installs {resource}"),
    "publish-devices": Reason("", "publishes the {count:device} of {key}"),
    "publish-ingress-address": Reason("", "publishes its address in the status of Ingress {key}"),
    "add-nodes": Reason(
        "",
        "adds {count:node} to group {key}",
        "{pods:pending pod} would then fit",
        label="Scale-up",
    ),
    "remove-node": Reason(
        "",
        "removes {key}",
        "it has been unneeded for long enough",
        detail="a node is unneeded while its pods request at most half of it and fit elsewhere",
    ),
    "mark-unneeded-node": Reason(
        "",
        "taints {key} as a candidate for removal",
        "its pods request at most half of it, and the other nodes have room for them",
    ),
    "keep-node": Reason("", "removes its taint {taint} from {key}"),
    # Leader election.
    "wait-for-lease": Reason("wait", "stands by", "{holder} holds Lease {key}"),
    "take-over-lease": Reason(
        "take over", "tries to take over Lease {key}", "it is free or has expired"
    ),
    DecisionReason.LEAD: Reason("lead", "becomes the leader", "it holds Lease {key}"),
    DecisionReason.STOP_LEADING: Reason(
        "stop leading", "stops leading", "it could not renew Lease {key}"
    ),
}


def fill_decision(template: str, decision: Decision, who: str = "") -> str:
    """Fill in a part of a decision's row. `{key}` and `{resource}` name its subject."""
    key = decision.subject.key.removeprefix("default/")
    names = {"who": who, "key": key, "resource": f"{decision.subject.kind} {key}".lstrip()}
    return fill_template(template, {**decision.values, **names})
