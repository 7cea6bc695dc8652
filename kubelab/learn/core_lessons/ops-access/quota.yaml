kind: Question
title: What if a quota counts requests that a pod lacks?
ask: A quota allows 2 CPUs of requests, and none are in use. You deploy an app without requests. Which component stops it?
start:
  nodes: 2
  do: |
    kubectl create namespace news
    kubectl create quota share -n news --hard=requests.cpu=2
    settle
then: |
  kubectl create deployment web -n news --image=nginx:1.27
  skip 10s
evidence:
- kubectl get deployments,pods -n news
- kubectl describe replicaset -n news | tail -1
options:
- say: The scheduler, which leaves the pod Pending.
  when: {shows: Pending}
  because: The scheduler compares requests with the room on nodes, and knows nothing of quotas. It never sees this pod.
- say: The kubelet, which does not start the pod.
  when: {shows: 'pod/web\S+ +0/1 +(Create|OutOf)'}
  because: A kubelet sees only the pods that are bound to its node, and this pod is never stored.
- say: The API server, which does not store the pod.
  when: {shows: 'must specify requests.cpu', lacks: pod/web}
  because: Admission cannot count a pod without a request, so it refuses the ReplicaSet controller's attempts to create one.
- say: None of them, because the pod counts as 0.
  when: {shows: Running}
  because: An app could then avoid the quota by leaving out its requests, so admission insists on them.
conclusion: The API server enforces a quota, and refuses a pod that it cannot count.
try: Type `kubectl set resources deployment web -n news --requests=cpu=500m`, and press End.
