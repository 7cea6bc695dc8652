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
evidence:
- kubectl get pod my-pod
- ssh node-1 crictl ps --name my-pod
options:
- say: The API server restores it.
  when: {shows: Running}
  because: The API server has only a cache, which follows etcd. It never writes that cache back.
- say: The kubelet registers it again.
  when: {shows: 'Pending|ContainerCreating'}
  because: A kubelet runs the pods that are stored for its node. When one disappears, it stops the containers.
- say: The cluster no longer has it.
  when: {shows: NotFound}
  because: The key was the pod. The API server reports the deletion, and the kubelet stops the container.
conclusion: An object is its key in etcd, so deleting the key deletes the pod.
try: Type `kubectl run my-pod --image=nginx`, and step. How often is its key written?
