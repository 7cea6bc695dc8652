kind: Task
title: Find a node for the database
text: |
  The pod of `database` needs an SSD and is Pending. Get it to run, without changing the Deployment or any node's labels.
  `node-3` must stay reserved for GPU work. You can change a node on the Map tab.
start:
  with: {dns: false}
  do: |
    kubectl label node node-2 node-3 disk=ssd
    kubectl cordon node-2
    kubectl taint node node-2 maintenance=done:NoSchedule
    kubectl taint node node-3 gpu=yes:NoSchedule
    kubectl create deployment database --image=nginx --replicas=0
    kubectl patch deployment database -p '{"spec": {"replicas": 1, "template": {"spec": {"nodeSelector": {"disk": "ssd"}}}}}'
    skip 5s
checks:
- that: the pod is ready
  wait: deployment/database jsonpath={.status.readyReplicas}=1
- that: it runs on a node that has an SSD and is not the GPU node
  kubectl: get pods -l app=database -o jsonpath={.items[*].spec.nodeName}
  matches: .+
  lacks: node-[13]
- that: the Deployment is unchanged
  same: deployment/database
- that: node-3 is still reserved
  same: node/node-3 {.spec.taints}
- that: the same nodes are labeled as having an SSD
  kubectl: get nodes -l disk=ssd -o jsonpath={.items[*].metadata.name}
  says: node-2 node-3
hints:
- The scheduler stops at the first filter that rejects a node, so look again after each fix.
- On the Map tab, click node-2 and press Uncordon. Then open Taints, and remove the maintenance taint.
solution: |
  kubectl uncordon node-2
  kubectl taint node node-2 maintenance-
cheats:
- kubectl uncordon node-2
- kubectl label node node-1 disk=ssd
- kubectl taint node node-3 gpu-
- |
  kubectl patch deployment database -p '{"spec": {"template": {"spec": {"nodeSelector": null}}}}'
