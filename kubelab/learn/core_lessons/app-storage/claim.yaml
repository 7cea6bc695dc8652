kind: Question
title: What if a pod claims a disk that does not exist?
ask: The cluster has a default StorageClass, but no volume yet. What happens to a new claim and its pod?
files: [notes.yaml]
start: {nodes: 2}
then: |
  kubectl apply -f notes.yaml
  skip 20s
evidence:
- kubectl get pvc --no-headers
- kubectl get pods --no-headers
options:
- say: A volume is created, and the pod starts.
  when: {shows: 'Bound.*Running'}
  because: The StorageClass names a provisioner, which creates a volume for the claim.
- say: Both wait until you create a volume.
  when: {shows: 'Pending.*Pending'}
  because: They would on a cluster without a provisioner. Here, the default StorageClass names one.
- say: The pod starts, but without any volume.
  when: {shows: 'Pending.*Running'}
  because: The kubelet starts no container until all of the pod's volumes are mounted.
conclusion: You write the claim, and the cluster provides the disk.
try: Type `kubectl get pv`. Which claim does the new volume belong to?
