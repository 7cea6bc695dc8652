kind: Question
title: What if I drain a node while the controllers are down?
ask: The controller manager is stopped. You drain node-1, which has one of web's two pods. What happens to that pod?
start:
  nodes: 2
  with: {dns: false}
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    settle
    stop controller-manager
    skip 1s
then: |
  kubectl drain node-1 --ignore-daemonsets
  skip 10s
evidence:
- kubectl get pods -o wide
options:
- say: It keeps running on node-1.
  when: {shows: 'Running[^\n]*node-1'}
  because: An eviction needs only kubectl, the API server and the kubelet, and all three still work.
- say: It is deleted, and not replaced.
  when: {shows: 'Running[^\n]*node-2', count: 2}
  because: Creating a replacement is the job of the ReplicaSet controller, which runs in the controller manager.
- say: Its replacement stays Pending.
  when: {shows: Pending}
  because: That would happen without the scheduler. Without the ReplicaSet controller, no new pod is even created.
- say: The scheduler moves it to node-2.
  when: {shows: 'node-2.*node-2'}
  because: The scheduler only chooses a node for a new pod, and no controller has created one.
conclusion: A drain only removes pods, and it takes a controller to replace them.
try: Type `start controller-manager`, and press End.
