"""The names of the built-in controllers, and their sentences for a sync that changes nothing.

The sentences for their decisions are in `kubelab/api/client/reasons.py`.
"""

from __future__ import annotations

from kubelab.sim.templates import Outcomes, Table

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
NOTHING_TO_DO = "{who} has nothing to do because {resource} wants {desired:pod} and has {current}."
FINALIZER_UNCHANGED = "{who} has nothing to do for {key} because its finalizer needs no change."
ENDPOINTS: Outcomes = {
    "empty": "{who} has nothing to do for Service {key} because no matching pod has an IP address.",
    "": (
        "{who} has nothing to do for Service {key} because its endpoints already list "
        "{desired:matching pod}."
    ),
}

IDLE_SENTENCES: Table = {
    "replicaset": {"": NOTHING_TO_DO},
    "replication": {"": NOTHING_TO_DO},
    "daemonset": {
        "backs_off": "{who} backs off before it replaces a failed pod of {resource}.",
        "": NOTHING_TO_DO,
    },
    "job": {
        "": (
            "{who} has nothing to do for Job {key}: {current} active, {succeeded} succeeded, "
            "{failed} failed."
        )
    },
    "statefulset": {"": NOTHING_TO_DO},
    "deployment": {
        "paused": "{who} has nothing to do for Deployment {key} because its rollout is paused.",
        "same": (
            "{who} has nothing to do for Deployment {key} because its ReplicaSets already add up "
            "to {desired:replica}."
        ),
        "": (
            "{who} waits for the new pods of Deployment {key}: {available} of {current:pod} "
            "{available:is|are} available."
        ),
    },
    "cronjob": {
        "suspended": "{who} has nothing to do for CronJob {key} because it is suspended.",
        "next": "{who} waits until {next} for the next run of CronJob {key}.",
        "event": "{who} updates the status of CronJob {key} because one of its Jobs finished.",
    },
    "endpoints": ENDPOINTS,
    "endpointslice": ENDPOINTS,
    "endpointslicemirroring": {
        "": "{who} has nothing to do for {key} because its EndpointSlices match its Endpoints."
    },
    "garbage-collector": {
        "desired": "{who} keeps {key} because its owner exists.",
        "": "{who} has nothing to do for {key}.",
    },
    "node-lifecycle": {
        "late": (
            "{who} checks {desired:node} and finds that {late} {late:is|are} still not sending "
            "heartbeats."
        ),
        "periodic": "{who} checks {desired:node} and finds no overdue heartbeats.",
        "current": "{who} has nothing to do for {key}; its last heartbeat was {current}.",
        "": "{who} checks which nodes need to be tainted.",
    },
    "taint-eviction": {
        "tolerated": "{who} waits because pod {key} tolerates the taint {taints} for {patience}.",
        "taints": "{who} does not evict pod {key} because it tolerates its node's taints.",
    },
    "horizontalpodautoscaler": {
        "desired": (
            "{who} checks HPA {key} and keeps {current:replica}. The metrics call for {proposed}."
        ),
        "": "{who} reads the current replica count of the target of HPA {key}.",
    },
    "disruption": {"": "{who} checks a pod that has the DisruptionTarget condition."},
    "resourcequota": {
        "periodic": (
            "{who} recalculates the usage of every ResourceQuota, as it does every five minutes."
        ),
        "": "{who} has nothing to do for ResourceQuota {key} because its usage is unchanged.",
    },
    "persistentvolume": {"": "{who} has nothing to do for {key}, which is {current}."},
    "persistentvolumeclaim-protection": {
        "current": (
            "{who} keeps its finalizer on {key} because {current:pod} still {current:uses|use} it."
        ),
        "": FINALIZER_UNCHANGED,
    },
    "persistentvolume-protection": {
        "current": "{who} keeps its finalizer on {key} because a claim is still bound to it.",
        "": FINALIZER_UNCHANGED,
    },
    "attachdetach": {
        "": (
            "{who} has nothing to do for volume {key}, which is needed on {desired:node} and "
            "attached to {current}."
        )
    },
    "service": {
        "desired": (
            "{who} has nothing to do for Service {key} because its load balancer already exists."
        ),
        "": "{who} has nothing to do for Service {key} because it is not of type LoadBalancer.",
    },
    "csrapproving": {
        "": (
            "{who} leaves CertificateSigningRequest {key} for manual approval because it only "
            "approves kubelet client certificates."
        )
    },
    "csrcleaner": {"": "{who} checks for old CertificateSigningRequests and finds none."},
    "pod-garbage-collector": {
        "": "{who} checks for orphaned and terminated pods and finds none to delete."
    },
    "clusterrole-aggregation": {
        "": (
            "{who} has nothing to do for ClusterRole {key}, which already has its "
            "{desired:aggregated rule}."
        )
    },
    "validatingadmissionpolicy-status": {
        "": (
            "{who} has nothing to do for policy {key} because its expressions are already "
            "type-checked."
        )
    },
}
