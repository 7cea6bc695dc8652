kind: Question
title: What if I claim a disk while the scheduler is down?
ask: The scheduler is stopped, and you create the claim notes and its pod. What has to wait?
files: [notes.yaml]
start:
  nodes: 2
  do: |
    stop scheduler
    skip 1s
then: |
  kubectl apply -f notes.yaml
  skip 20s
evidence:
- kubectl get pvc --no-headers
- kubectl get pods --no-headers
options:
- say: Only the pod waits.
  when: {shows: 'Bound.*Pending'}
  because: This StorageClass creates the disk on the pod's node, and only the scheduler chooses that node.
- say: Only the claim waits.
  when: {shows: 'Pending.*Running'}
  because: No kubelet starts a pod until the scheduler has assigned it to a node.
- say: The pod and the claim wait.
  when: {shows: 'Pending.*Pending'}
  because: The pod has no node, so the provisioner does not know where to create the disk.
conclusion: Without the scheduler, the pod gets no node, so its claim gets no disk.
try: Type `start scheduler`, and press End. Which comes first, the disk or the container?
