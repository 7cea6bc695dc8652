kind: Question
title: What if I delete a pod with two kinds of volume?
ask: The pod has the file draft.txt in an emptyDir, and the file order.txt on a claim's disk. Which does its replacement find?
start:
  nodes: 1
  apply: [two-volumes.yaml]
  do: |
    kubectl rollout status deployment notes
    kubectl exec deploy/notes -- touch /scratch/draft.txt /data/order.txt
then: |
  kubectl delete pod -l app=notes
  skip 20s
evidence:
- kubectl exec deploy/notes -- ls /data/order.txt /scratch/draft.txt
options:
- say: It finds both of the files.
  when: {shows: order.txt, lacks: No such}
  because: Not every volume is persistent. An emptyDir belongs to one pod, and the new pod gets an empty one.
- say: It finds only order.txt.
  when: {shows: 'draft.txt.?: No such', lacks: 'order.txt.?: No such'}
  because: The claim is a separate object, so its disk stays. The emptyDir was part of the old pod.
- say: It finds only draft.txt.
  when: {shows: 'order.txt.?: No such', lacks: 'draft.txt.?: No such'}
  because: The emptyDir is deleted with its pod, even if the next pod runs on the same node.
- say: It finds neither file.
  when: {shows: '(No such.*){2}'}
  because: Deleting a pod does not delete its claim, so the new pod mounts the same disk.
conclusion: An emptyDir is deleted with its pod, while a claim's disk stays.
try: Type `kubectl get pods,pvc`, and compare the ages of the pod and the claim.
