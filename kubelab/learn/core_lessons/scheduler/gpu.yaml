kind: Task
title: Get the trainer onto the GPU node
minutes: 5
text: |
  Only `node-3` has a GPU and the label `hardware=gpu`, but the pod of the Deployment `trainer` runs elsewhere.
  Make the scheduler put it on `node-3`, and never on another node. Do not change the nodes.
start:
  with: {dns: false}
  apply: [loaded.yaml]
  do: |
    kubectl label node node-3 hardware=gpu
    kubectl taint node node-3 dedicated=gpu:NoSchedule
    kubectl create deployment trainer --image=nginx:1.27 --replicas=0
    kubectl set resources deployment trainer --requests=cpu=500m,memory=1Gi
    kubectl scale deployment trainer --replicas=1
    settle
checks:
- that: the pod of trainer runs on node-3
  kubectl: get pods -l app=trainer -o jsonpath={.items[*].spec.nodeName}/{.items[*].status.phase}
  says: node-3/Running
- that: it would wait for node-3 instead of running elsewhere
  after: |
    kubectl cordon node-3
    kubectl delete pods -l app=trainer
    skip 5s
  kubectl: get pods -l app=trainer -o jsonpath={.items[*].status.phase}
  says: Pending
- that: the nodes are unchanged
  only: [deployment/trainer]
hints:
- On the Scheduler tab, read why node-3 was ruled out. The pod needs one rule that lets it in, and one that keeps it off the other nodes.
- On the Scheduler tab, press + Add a rule, and preview a Toleration. Add a Node selector for hardware=gpu in the same way, and then press Apply.
solution: |
  kubectl patch deployment trainer -p '{"spec": {"template": {"spec": {"nodeSelector": {"hardware": "gpu"}, "tolerations": [{"key": "dedicated", "value": "gpu", "effect": "NoSchedule"}]}}}}'
cheats:
- |
  kubectl patch deployment trainer -p '{"spec": {"template": {"spec": {"tolerations": [{"key": "dedicated", "operator": "Exists"}]}}}}'
- |
  kubectl patch deployment trainer -p '{"spec": {"template": {"spec": {"nodeName": "node-3"}}}}'
- |
  kubectl taint node node-3 dedicated-
  kubectl patch deployment trainer -p '{"spec": {"template": {"spec": {"nodeSelector": {"hardware": "gpu"}}}}}'
