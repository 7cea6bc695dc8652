kind: Question
title: What if I delete a pod's key?
ask: my-pod is running, and you delete its key directly in etcd. What happens to the pod?
view: etcd
subject: {prefix: /registry/pods/}
start:
  nodes: 1
  with: {dns: false}
  do: |
    kubectl run my-pod --image=nginx:1.27
    settle
then: |
  etcdctl del /registry/pods/default/my-pod
options:
- say: The API server restores the key.
  when: {etcdctl: get /registry/pods/default/my-pod --keys-only, matches: my-pod}
  because: The API server has only a cache, which follows etcd. It never writes that cache back.
- say: The kubelet registers the pod again.
  when: {kubectl: get pods -o name, count: 1}
  because: A kubelet runs the pods that are stored for its node. When one disappears, it stops the containers.
- say: The pod no longer exists.
  when: {kubectl: get pods -o name, count: 0}
  because: The key was the pod. The API server reports the deletion, and the kubelet stops the container.
try: Type `kubectl run my-pod --image=nginx`, and step. How often is its key written?
