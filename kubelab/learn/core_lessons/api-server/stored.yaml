kind: Question
title: What if I create a Deployment?
ask: You create a Deployment with 2 replicas. Which objects does etcd hold a few seconds later?
view: etcd
subject: {prefix: /registry/}
start: {nodes: 2}
then: |
  kubectl create deployment web --image=nginx:1.27 --replicas=2
  settle
evidence:
- etcdctl get /registry/ --prefix --keys-only | grep -E '(deployments|replicasets|pods)/default'
options:
- say: Only the Deployment that you sent.
  when: {shows: deployments, count: 1}
  because: Your request stores only that, but it wakes controllers, which store objects of their own.
- say: The Deployment and its 2 pods.
  when: {shows: pods, lacks: replicasets}
  because: A Deployment creates no pods itself. It creates a ReplicaSet for each version, and that creates the pods.
- say: The Deployment, a ReplicaSet and 2 pods.
  when: {shows: 'deployments.*pods.*pods.*replicasets'}
  because: Each write wakes the next controller through a watch. The components never call each other.
conclusion: Your request stores one object, and controllers store the rest.
try: Type `kubectl scale deployment web --replicas=3`, and step. Which keys change?
