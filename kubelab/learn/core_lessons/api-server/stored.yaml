kind: Question
title: What if I create a Deployment?
ask: You create a Deployment with 2 replicas. Which objects does the API server store in etcd?
view: etcd
subject: {prefix: /registry/}
start: {nodes: 2}
then: |
  kubectl create deployment web --image=nginx:1.27 --replicas=2
  settle
options:
- say: Only the Deployment is stored.
  when: {etcdctl: get /registry/pods/default/ --prefix --keys-only, lacks: web}
  because: Your request stores only that, but it wakes controllers, which store objects of their own.
- say: A Deployment and 2 pods are stored.
  when: {etcdctl: get /registry/replicasets/default/ --prefix --keys-only, lacks: web}
  because: A Deployment creates no pods itself. It creates a ReplicaSet for each version, and that creates the pods.
- say: A ReplicaSet and 2 pods are stored too.
  when: {etcdctl: get /registry/ --prefix --keys-only, matches: "deployments/default/web.*pods/default/web.*pods/default/web.*replicasets/default/web"}
  because: Each write wakes the next controller through a watch. The components never call each other.
try: Type `kubectl scale deployment web --replicas=3`. Which keys change?
