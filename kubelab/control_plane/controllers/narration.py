"""Sentence templates for the built-in controllers.

On each sync, a controller records its name, the key, the desired and current state, and a short
description of its action (the `act`), such as `create 3` or `wait for web-0 to be ready`. `ACTS`
maps each action to a template, with the variable parts of the action in braces. An action that can
have several causes maps to one template per cause. `narrator.py` selects the template and fills it
in.
"""

from __future__ import annotations

from collections.abc import Mapping

from kubelab.sim.templates import Outcomes

ACTORS = {
    "replicaset": "ReplicaSet controller",
    "replication": "Replication controller",
    "deployment": "Deployment controller",
    "daemonset": "DaemonSet controller",
    "statefulset": "StatefulSet controller",
    "job": "Job controller",
    "cronjob": "CronJob controller",
    "endpoints": "Endpoints controller",
    "endpointslice": "EndpointSlice controller",
    "endpointslicemirroring": "EndpointSlice mirroring controller",
    "namespace": "Namespace controller",
    "serviceaccount": "Service account controller",
    "serviceaccount-token": "Token controller",
    "root-ca-certificate-publisher": "Root CA publisher",
    "garbage-collector": "Garbage collector",
    "nodeipam": "Node IPAM controller",
    "node-lifecycle": "Node controller",
    "taint-eviction": "Taint eviction controller",
    "pod-garbage-collector": "Pod garbage collector",
    "ttl": "Node TTL controller",
    "ttl-after-finished": "TTL controller",
    "service": "Service controller",
    "disruption": "Disruption controller",
    "resourcequota": "Resource quota controller",
    "persistentvolume": "Volume binder",
    "provisioner": "Volume provisioner",
    "persistentvolumeclaim-protection": "Claim protection controller",
    "persistentvolume-protection": "Volume protection controller",
    "persistentvolume-expander": "Volume expander",
    "attachdetach": "Attach-detach controller",
    "ephemeral-volume": "Ephemeral volume controller",
    "resourceclaim": "Resource claim controller",
    "csrapproving": "Certificate approver",
    "csrsigning": "Certificate signer",
    "csrcleaner": "Certificate cleaner",
    "horizontalpodautoscaler": "Autoscaler",
    "clusterrole-aggregation": "ClusterRole aggregation controller",
    "validatingadmissionpolicy-status": "Admission policy controller",
}
IDLE = "—"
NOTHING_TO_DO = "{who} has nothing to do because {resource} wants {desired:pod} and has {existing}."

Acts = Mapping[str, str | Outcomes]

# Templates for the controllers that maintain a number of pods.
PODS: Acts = {
    "create {count}": {
        "desired": (
            "{who} creates {count:pod} because {resource} wants {desired} and has {existing}."
        ),
        "": (
            "{who} continues creating pods for {resource}, with {count} to go, because the "
            "previous batch succeeded."
        ),
    },
    "delete {count}": (
        "{who} deletes {count:pod} because {resource} wants {desired} and has {existing}."
    ),
    "create {new}, delete {old}": (
        "{who} creates {new:pod} and deletes {old:pod} for {resource} because the nodes that "
        "should run it have changed."
    ),
    IDLE: NOTHING_TO_DO,
}

# Templates for the controllers that publish a Service's endpoints.
ENDPOINTS: Acts = {
    "create 1": {
        "empty": (
            "{who} creates an empty list of endpoints for Service {key} because no matching pod "
            "has an IP address."
        ),
        "": (
            "{who} publishes the endpoints of Service {key}, which selects {desired:pod} with an "
            "IP address."
        ),
    },
    "update 1": {
        "same": (
            "{who} updates the endpoints of Service {key} because the state of its pods changed."
        ),
        "": (
            "{who} updates the endpoints of Service {key} because it now selects "
            "{desired:pod} with an IP address instead of {current}."
        ),
    },
    "delete 1": "{who} deletes the endpoints of Service {key} because they are no longer needed.",
    IDLE: {
        "empty": (
            "{who} has nothing to do for Service {key} because no matching pod has an IP address."
        ),
        "": (
            "{who} has nothing to do for Service {key} because its endpoints already list "
            "{desired:matching pod}."
        ),
    },
}

FINALIZER_UNCHANGED = "{who} has nothing to do for {key} because its finalizer needs no change."

PER_NAMESPACE: Acts = {
    "create 1": "{who} creates {object} in namespace {key} because every namespace needs one.",
    "repair 1": "{who} restores {object} in namespace {key} because it was modified.",
    IDLE: "{who} has nothing to do for namespace {key} because {object} already exists.",
}

ACTS: dict[str, Acts] = {
    "replicaset": PODS,
    "replication": PODS,
    "daemonset": {
        **PODS,
        "save template as revision {number}": (
            "{who} saves the pod template of {resource} as revision {number}."
        ),
        "delete {count}": {
            "updates": (
                "{who} deletes {count:old pod} of {resource} because the pod template changed."
            ),
            "over": "{who} deletes {count:pod} of {resource} because a pod has terminated.",
            "": "{who} deletes {count:pod} because {resource} wants {desired} and has {existing}.",
        },
        "create {new}, delete {old}": (
            "{who} creates {new:pod} and deletes {old:pod} to keep one pod of {resource} on each "
            "eligible node."
        ),
        IDLE: {
            "backs_off": "{who} backs off before it replaces a failed pod of {resource}.",
            "": NOTHING_TO_DO,
        },
    },
    "job": {
        **PODS,
        "delete {count}": {
            "why": "{who} deletes {count:pod} because Job {key} is ending ({why}).",
            "": "{who} deletes {count:pod} because {resource} wants {desired} and has {existing}.",
        },
        "wait {seconds} s after a failure": (
            "{who} backs off for another {seconds} s before creating a new pod for Job {key} "
            "because the last one failed."
        ),
        "complete": {
            "succeeded": "{who} marks Job {key} as Complete because {succeeded:pod} succeeded.",
            "": "{who} marks Job {key} as Complete.",
        },
        "failed": "{who} marks Job {key} as Failed: {why:…}.",
        "leave it to {manager}": "{who} ignores Job {key} because it is managed by {manager}.",
        IDLE: (
            "{who} has nothing to do for Job {key}: {current} active, {succeeded} succeeded, "
            "{failed} failed."
        ),
    },
    "statefulset": {
        "save template as revision {number}": (
            "{who} saves the pod template of {resource} as revision {number}."
        ),
        "create {count} claims for {pod}": (
            "{who} creates {count:PersistentVolumeClaim} for pod {pod} from the "
            "StatefulSet's volumeClaimTemplates."
        ),
        "create {pod}": (
            "{who} creates pod {pod} because {resource} wants {desired:pod} and has {existing}."
        ),
        "delete {pod}": {
            "updates": "{who} deletes pod {pod} because the pod template changed.",
            "over": (
                "{who} deletes pod {pod} because it has terminated and must be recreated under "
                "the same name."
            ),
            "": (
                "{who} deletes pod {pod} because {resource} wants {desired:pod} and has {existing}."
            ),
        },
        "wait for claim {claim} to terminate": (
            "{who} waits for PersistentVolumeClaim {claim} to be deleted."
        ),
        "wait for {pod} to terminate": "{who} waits for pod {pod} to terminate.",
        "wait for {pod} to be ready": (
            "{who} waits for pod {pod} to become ready because a StatefulSet handles its "
            "pods in order."
        ),
        "wait for the old claims of {pod} to be deleted": (
            "{who} waits for the PersistentVolumeClaims of the previous {pod} to be deleted."
        ),
        "fix the labels of {pod}": "{who} corrects the labels on pod {pod}.",
        "change the owners of claim {claim}": (
            "{who} updates the owner references of PersistentVolumeClaim {claim} to match "
            "the retention policy."
        ),
        IDLE: NOTHING_TO_DO,
    },
    "deployment": {
        "create {name} of {size}": (
            "{who} creates ReplicaSet {name} with {size:replica} because Deployment {key} "
            "has a new pod template."
        ),
        "{name} {before} → {after}, {others}": (
            "{who} scales several ReplicaSets at once: {name} {before} → {after}, {others}."
        ),
        "{name} {before} → {after}": {
            "surge": (
                "{who} scales ReplicaSet {name} from {before} to {after} because maxSurge "
                "allows up to {most:pod} in total."
            ),
            "unavailable": (
                "{who} scales old ReplicaSet {name} from {before} to {after} because its "
                "pods are unavailable."
            ),
            "recreates": (
                "{who} scales old ReplicaSet {name} from {before} to {after} because the "
                "strategy is Recreate."
            ),
            "retired": (
                "{who} scales old ReplicaSet {name} from {before} to {after} because "
                "{available:pod} {available:is|are} available and the minimum is {least}."
            ),
            "": (
                "{who} scales ReplicaSet {name} from {before} to {after} because Deployment "
                "{key} wants {desired:replica}."
            ),
        },
        "mark {name} as revision {number}": "{who} marks ReplicaSet {name} as revision {number}.",
        "record revision {number}": "{who} records that Deployment {key} is at revision {number}.",
        "found {name}": (
            "{who} finds that ReplicaSet {name} already matches the pod template of Deployment "
            "{key}."
        ),
        "wait for old pods to terminate": (
            "{who} waits for the old pods of Deployment {key} to terminate because its "
            "strategy is Recreate."
        ),
        "delete {name}": "{who} deletes old ReplicaSet {name} to stay within revisionHistoryLimit.",
        "pause": "{who} records that the rollout of Deployment {key} is paused.",
        "resume": "{who} records that the rollout of Deployment {key} has resumed.",
        IDLE: {
            "same": (
                "{who} has nothing to do for Deployment {key} because its ReplicaSets "
                "already add up to {desired:replica}."
            ),
            "": (
                "{who} waits for the new pods of Deployment {key}: {available} of {current:pod} "
                "{available:is|are} available."
            ),
        },
    },
    "cronjob": {
        "create {job}": "{who} creates Job {job} because CronJob {key} is due to run.",
        "skip: the previous Job is still running": (
            "{who} skips a run of CronJob {key} because the previous Job is still running "
            "and concurrencyPolicy is Forbid."
        ),
        IDLE: {
            "suspended": "{who} has nothing to do for CronJob {key} because it is suspended.",
            "next": "{who} waits until {next} for the next run of CronJob {key}.",
            "event": "{who} updates the status of CronJob {key} because one of its Jobs finished.",
        },
    },
    "endpoints": ENDPOINTS,
    "endpointslice": ENDPOINTS,
    "endpointslicemirroring": {
        "{acts}": "{who} mirrors Endpoints {key} to EndpointSlices.",
        IDLE: "{who} has nothing to do for {key} because its EndpointSlices match its Endpoints.",
    },
    "garbage-collector": {
        "delete 1": {
            "owner_waits": "{who} deletes {key} because its owner, {owner}, is being deleted.",
            "": "{who} deletes {key} because its owner, {owner}, no longer exists.",
        },
        "wait for dependents": (
            "{who} keeps {key} because {current:dependent} must be deleted first."
        ),
        "remove the finalizer": (
            "{who} removes its finalizer from {key} because no dependents remain."
        ),
        "orphan {count}": (
            "{who} orphans {count:dependent} of {key} instead of deleting {count:it|them}."
        ),
        "look up owners": "{who} asks the API server whether the owner of {key} still exists.",
        "remove dangling references": (
            "{who} removes dangling owner references from {key}, which still has another owner."
        ),
        IDLE: {
            "desired": "{who} keeps {key} because its owner exists.",
            "": "{who} has nothing to do for {key}.",
        },
    },
    "node-lifecycle": {
        "set Ready to Unknown": (
            "{who} sets the Ready condition of {key} to Unknown because its last heartbeat "
            "was {current}."
        ),
        "mark {names} unreachable": (
            "{who} finds that {late:node} {late:has|have} sent no heartbeat for 50 s: {names}."
        ),
        "set taints: {taints}": {
            "added": "{who} adds {taint} {added} to {key} because {why}.",
            "removed": "{who} removes {taint} {removed} from {key} because the cause has cleared.",
        },
        IDLE: {
            "late": (
                "{who} checks {desired:node} and finds that {late} {late:is|are} still not "
                "sending heartbeats."
            ),
            "periodic": "{who} checks {desired:node} and finds no overdue heartbeats.",
            "current": "{who} has nothing to do for {key}; its last heartbeat was {current}.",
            "": "{who} checks which nodes need to be tainted.",
        },
    },
    "taint-eviction": {
        "evict in {time}": (
            "{who} will evict pod {key} in {time}, when its toleration for the taint "
            "{taints} expires."
        ),
        "delete 1": {
            "tolerated": (
                "{who} evicts pod {key} because its toleration for the taint {taints} "
                "expired after {patience}."
            ),
            "taints": "{who} evicts pod {key} because it does not tolerate the taint {taints}.",
            "": "{who} evicts pod {key} because its node no longer exists.",
        },
        "cancel": {
            "untainted": (
                "{who} cancels the eviction of pod {key} because its node is no longer tainted."
            ),
            "taints": (
                "{who} cancels the eviction of pod {key} because it tolerates the taint {taints}."
            ),
            "": "{who} cancels the eviction of pod {key} because the pod no longer exists.",
        },
        IDLE: {
            "tolerated": (
                "{who} waits because pod {key} tolerates the taint {taints} for {patience}."
            ),
            "taints": "{who} does not evict pod {key} because it tolerates its node's taints.",
        },
    },
    "nodeipam": {
        "assign {cidr}": "{who} assigns the next free pod CIDR, {cidr}, to {key}.",
        "no CIDR is available": (
            "{who} cannot assign a pod CIDR to {key} because all ranges are in use."
        ),
    },
    "ttl": {
        "set {seconds} s": (
            "{who} lets the kubelet on {key} cache Secrets and ConfigMaps for {seconds} s "
            "because the cluster has {count:node}."
        ),
    },
    "ttl-after-finished": {
        "wait {seconds} s": (
            "{who} will delete Job {key} in {seconds} s, when its ttlSecondsAfterFinished expires."
        ),
        "delete 1": "{who} deletes Job {key} because its ttlSecondsAfterFinished has expired.",
    },
    "horizontalpodautoscaler": {
        "resize to {size}": {
            "stabilized": (
                "{who} scales the target of HPA {key} from {current} to {desired} because the "
                "highest recommendation in its stabilization window is {steadied}."
            ),
            "below": (
                "{who} scales the target of HPA {key} from {current} to {desired} because "
                "all metrics are below target."
            ),
            "": "{who} scales the target of HPA {key} from {current} to {desired}: {why:…}.",
        },
        "no scale": "{who} cannot find the scale target of HPA {key}.",
        "no metrics": (
            "{who} cannot compute a replica count for HPA {key} because no metrics are available."
        ),
        "nothing": "{who} does not scale the target of HPA {key}: {why:…}.",
        IDLE: {
            "desired": (
                "{who} keeps the target of HPA {key} at {current:replica}; the metrics call "
                "for {proposed}."
            ),
            "": "{who} reads the current replica count of the target of HPA {key}.",
        },
    },
    "disruption": {
        "allow {count}": {
            "why": "{who} allows no disruptions under PodDisruptionBudget {key}: {why:…}.",
            "": (
                "{who} allows {count:disruption} under PodDisruptionBudget {key} because "
                "{current:pod} {current:is|are} healthy and the budget requires {desired}."
            ),
        },
        IDLE: "{who} checks a pod that has the DisruptionTarget condition.",
        "clear DisruptionTarget": (
            "{who} resets a pod's stale DisruptionTarget condition because the pod was never "
            "evicted."
        ),
    },
    "resourcequota": {
        "update the usage": "{who} updates the usage recorded in ResourceQuota {key}.",
        IDLE: {
            "periodic": (
                "{who} recalculates the usage of every ResourceQuota, as it does every five "
                "minutes."
            ),
            "": "{who} has nothing to do for ResourceQuota {key} because its usage is unchanged.",
        },
    },
    "namespace": {
        "delete all {kinds}": (
            "{who} deletes all {kinds:…} in namespace {key} because the namespace is terminating."
        ),
        "wait for {kinds}": (
            "{who} keeps namespace {key} because it still contains {current:object}."
        ),
        "wait for an aggregated API": (
            "{who} keeps namespace {key} because an aggregated API is unavailable."
        ),
        "finalize the namespace": (
            "{who} removes the finalizer from namespace {key} because the namespace is now empty."
        ),
    },
    "serviceaccount": PER_NAMESPACE,
    "root-ca-certificate-publisher": PER_NAMESPACE,
    "serviceaccount-token": {
        "delete the token of missing account {account}": (
            "{who} deletes token Secret {key} because ServiceAccount {account} does not exist."
        ),
        "sign a token for {account}": (
            "{who} signs a token for ServiceAccount {account} and stores it in Secret {key}."
        ),
    },
    "persistentvolume": {
        "check again": {
            "current": ("{who} rechecks {current:claim} that {current:is|are} still unbound."),
            "": "{who} checks for unbound claims and finds none.",
        },
        "wait for a volume": (
            "{who} leaves claim {key} Pending because no volume matches it and it has no "
            "StorageClass."
        ),
        "waiting for first consumer to be created before binding": (
            "{who} leaves claim {key} unbound until a pod uses it because the volume binding "
            "mode is WaitForFirstConsumer."
        ),
        "waiting for {pods} to be scheduled": (
            "{who} leaves claim {key} unbound while waiting for {pods} to be scheduled "
            "because the volume binding mode is WaitForFirstConsumer."
        ),
        "assign class {name}": ("{who} assigns the default StorageClass, {name}, to claim {key}."),
        "wait for volume {name}": (
            "{who} leaves claim {key} Pending because volume {name} does not exist."
        ),
        "ask {provisioner}": (
            "{who} asks {provisioner} to provision a volume for claim {key} because no "
            "existing volume matches it."
        ),
        "bind volume {name}": "{who} reserves volume {name} for claim {key}.",
        "bind to {name}": "{who} binds claim {key} to volume {name}.",
        "set Bound": "{who} marks claim {key} as Bound now that its volume is bound to it.",
        "set Lost": "{who} marks claim {key} as Lost because its volume no longer exists.",
        "release the reservation": (
            "{who} unbinds volume {key} because its claim is bound to another volume."
        ),
        "delete {name}": (
            "{who} deletes volume {name} because its claim was deleted and its reclaim "
            "policy is Delete."
        ),
        "free {name}": (
            "{who} makes volume {name} available again because its reclaim policy is Recycle."
        ),
        "set {name} {phase}": "{who} marks volume {name} as {phase}.",
        IDLE: "{who} has nothing to do for {key}, which is {current}.",
    },
    "provisioner": {
        "create {name}": "{who} provisions volume {name} for claim {key}.",
        "delete 1": "{who} deletes the storage behind volume {key} because its claim was deleted.",
    },
    "persistentvolumeclaim-protection": {
        "protect": (
            "{who} adds a finalizer to {key} so that it cannot be removed while a pod uses it."
        ),
        "remove the finalizer": (
            "{who} removes its finalizer from {key} because no pod uses it anymore."
        ),
        IDLE: {
            "current": (
                "{who} keeps its finalizer on {key} because {current:pod} still "
                "{current:uses|use} it."
            ),
            "": FINALIZER_UNCHANGED,
        },
    },
    "persistentvolume-protection": {
        "protect": (
            "{who} adds a finalizer to {key} so that it cannot be removed while it is bound to a "
            "claim."
        ),
        "remove the finalizer": (
            "{who} removes its finalizer from {key} because no claim is bound to it anymore."
        ),
        IDLE: {
            "current": "{who} keeps its finalizer on {key} because a claim is still bound to it.",
            "": FINALIZER_UNCHANGED,
        },
    },
    "persistentvolume-expander": {
        "mark it Resizing": "{who} starts expanding claim {key} from {current} to {desired}.",
        "expand {name} to {size}": (
            "{who} expands volume {name} to {size}, as claim {key} requests."
        ),
        "set the claim's capacity": (
            "{who} updates the capacity of claim {key} because its volume was expanded."
        ),
    },
    "attachdetach": {
        "attach to {node}": (
            "{who} attaches volume {key} to {node} because a pod on that node uses it."
        ),
        "attached to {node}": "{who} records that volume {key} is attached to {node}.",
        "detach from {node}": (
            "{who} detaches volume {key} from {node} because no pod on that node uses it."
        ),
        "wait for {node} to unmount": "{who} waits for {node} to unmount volume {key}.",
        "wait: {why}": "{who} cannot attach volume {key} yet: {why:…}.",
        IDLE: (
            "{who} has nothing to do for volume {key}, which is needed on {desired:node} and "
            "attached to {current}."
        ),
    },
    "ephemeral-volume": {
        "create {name}": "{who} creates claim {name} for an ephemeral volume in pod {key}.",
        "reject a claim with another owner": (
            "{who} leaves pod {key} waiting because a claim with the required name exists "
            "but is not owned by the pod."
        ),
    },
    "resourceclaim": {
        "create a claim from {template}": (
            "{who} creates a ResourceClaim for {key} from template {template}."
        ),
        "name {claims}": (
            "{who} records the generated ResourceClaim {claims} in the status of {key}."
        ),
        "reserve {name}": (
            "{who} reserves ResourceClaim {name} for {key} because the pod bypassed the scheduler."
        ),
        "release": (
            "{who} removes a reservation from {key} because the pod that held it has finished."
        ),
        "free its devices": (
            "{who} deallocates the devices of {key} because no pod uses it anymore."
        ),
        "delete it": "{who} deletes {key} because its pod has finished.",
        IDLE: "{who} has nothing to do for {key}.",
    },
    "service": {
        "request a load balancer": (
            "{who} asks the cloud provider for a load balancer for Service {key}."
        ),
        "wait for the cloud": (
            "{who} waits for the cloud provider to create the load balancer for Service {key}."
        ),
        "assign {address}": (
            "{who} publishes the load balancer address {address} in the status of Service {key}."
        ),
        "update the load balancer": (
            "{who} updates the load balancer for Service {key} because the Service changed."
        ),
        "release the address": (
            "{who} deletes the load balancer for Service {key} because it is no longer needed."
        ),
        IDLE: {
            "desired": (
                "{who} has nothing to do for Service {key} because its load balancer already "
                "exists."
            ),
            "": "{who} has nothing to do for Service {key} because it is not of type LoadBalancer.",
        },
    },
    "csrapproving": {
        "approve": (
            "{who} approves CertificateSigningRequest {key} because {asker} is allowed to "
            "request its own certificate."
        ),
        IDLE: (
            "{who} leaves CertificateSigningRequest {key} for manual approval because it only "
            "approves kubelet client certificates."
        ),
    },
    "csrsigning": {
        "sign": (
            "{who} issues a certificate for CertificateSigningRequest {key} because the request "
            "was approved."
        ),
        "refuse": "{who} refuses to sign CertificateSigningRequest {key}: {why:…}.",
    },
    "csrcleaner": {
        "delete {count}": "{who} deletes {count:old CertificateSigningRequest}.",
        IDLE: "{who} checks for old CertificateSigningRequests and finds none.",
    },
    "pod-garbage-collector": {
        "delete 1": {
            "periodic": "{who} finds 1 pod to delete.",
            "unbound": "{who} deletes pod {key} because it is terminating and was never scheduled.",
            "homeless": "{who} deletes pod {key} because its node no longer exists.",
            "off": "{who} deletes pod {key} because its node is out of service.",
            "": "{who} deletes pod {key} because the cluster has too many terminated pods.",
        },
        "delete {count}": "{who} finds {count:pod} to delete.",
        IDLE: "{who} checks for orphaned and terminated pods and finds none to delete.",
    },
    "clusterrole-aggregation": {
        "aggregate the rules": (
            "{who} updates ClusterRole {key} with {desired:rule} from the roles that it aggregates."
        ),
        IDLE: (
            "{who} has nothing to do for ClusterRole {key}, which already has its "
            "{desired:aggregated rule}."
        ),
    },
    "validatingadmissionpolicy-status": {
        "type-check the expressions": "{who} type-checks the CEL expressions in policy {key}.",
        IDLE: (
            "{who} has nothing to do for policy {key} because its expressions are already "
            "type-checked."
        ),
    },
}

# Templates for actions that any controller can take.
COMMON_ACTS: Acts = {
    "adopt {name}": (
        "{who} adopts {name} because it matches the selector of {resource} and has no owner."
    ),
    "release {name}": (
        "{who} releases {name} because it no longer matches the selector of {resource}."
    ),
    "count collision {count}": (
        "{who} increments the collision count of {resource} because a generated name is "
        "already taken."
    ),
    IDLE: "{who} has nothing to do for {key}.",
    "{act}": "{who} reconciles {key}: {act:…}.",
}
