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
  kubectl: &placement get pods -l app=trainer -o jsonpath='{range .items[*]}{.status.phase}/{.spec.nodeName},{end}'
  matches: ^(Running/node-3,)+$
  report:
  - pods -l app=trainer
  - pods -l app=trainer {STATUS} {NODE}
  - deployment trainer {.spec.template.spec.nodeSelector}
  hint: >-
    The pod needs two things under `spec.template.spec` of the Deployment: a `nodeSelector` for the node's label, and an item in `tolerations` for its
    taint. Copy the label, and the taint's key, value and effect, from `kubectl describe node node-3`. Use `kubectl edit deployment trainer` to add or
    correct them.
- that: its replacement runs there too
  after: |
    kubectl delete pods -l app=trainer
    skip 20s
  kubectl: *placement
  matches: ^(Running/node-3,)+$
  report:
  - pods -l app=trainer
  - pods -l app=trainer {STATUS} {NODE}
  - deployment trainer {.spec.template.spec.nodeSelector}
  hint: >-
    A replacement is made from the Deployment's template. Put both the `nodeSelector` and the `tolerations` under its `spec.template.spec`, with
    `kubectl edit deployment trainer`.
# A pod can tolerate a cordon, so the node is removed. The other nodes are emptied, so that nothing
# but the pod's own rules keeps it off them.
- that: without node-3, the scheduler would keep it waiting, even if the other nodes were empty
  after: |
    stop_node node-3
    kubectl delete node node-3
    kubectl delete deployments,daemonsets,statefulsets --field-selector=metadata.name!=trainer
    kubectl delete pods --all --force
    skip 10s
  kubectl: *placement
  matches: ^(Pending/,)+$
  report:
  - pods -l app=trainer {STATUS} {NODE}
  - deployment trainer {.spec.template.spec.nodeSelector}
  hint: >-
    A toleration only allows node-3, a preferred affinity only favors it, and `nodeName` skips the scheduler. Under `spec.template.spec`, keep the
    toleration, delete any `nodeName`, and add a `nodeSelector` for the label that only node-3 has.
- that: the nodes are unchanged
  same:
  - node/node-1
  - node/node-2
  - node/node-3
  - node/node-1 {.metadata.labels}
  - node/node-2 {.metadata.labels}
  - node/node-3 {.metadata.labels}
  hint: >-
    Put back the labels and taints that you have changed, and uncordon the nodes, or type `again` to start over. Instead of losing its taint, node-3
    should get a pod whose template has a matching item in `tolerations`.
hints:
- On the workbench's Scheduler tab, read why node-3 was ruled out. `kubectl describe node node-3` shows what sets it apart.
- Being allowed on a node is not the same as being kept off the others. Preview a rule with + Add a rule, and see which nodes still pass the filters.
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
