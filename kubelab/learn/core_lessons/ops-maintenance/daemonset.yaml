kind: Question
title: What if a drained node has a DaemonSet's pod?
ask: The DaemonSet agent has a pod on each of two nodes. You drain node-1. What happens to agent's pod there?
start:
  nodes: 2
  do: |
    kubectl apply -f agent.yaml
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    settle
then: |
  kubectl drain node-1 --ignore-daemonsets
  skip 10s
evidence:
- kubectl get pods -o wide
options:
- say: It is replaced by a pod on node-2.
  when: {shows: 'agent[^\n]*node-2.*agent[^\n]*node-2'}
  because: A DaemonSet has no number of replicas to keep up. It wants one pod on each node, and node-2 has one.
- say: It is gone until you uncordon node-1.
  when: {shows: agent, lacks: node-1}
  because: A DaemonSet's pods tolerate a cordon, so an evicted one would come straight back. kubectl therefore skips it.
- say: It keeps running on node-1.
  when: {shows: 'agent\S+ +1/1 +Running[^\n]*node-1'}
  because: kubectl skips it. A DaemonSet's pods tolerate a cordon, so an evicted one would come straight back.
conclusion: A drain leaves the pods of DaemonSets on the node.
try: Type `kubectl get daemonset agent`. How many pods does it want now?
