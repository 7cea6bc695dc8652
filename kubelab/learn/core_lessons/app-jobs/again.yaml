kind: Question
title: What if I apply a finished Job again?
ask: The Job report is complete, and you apply its manifest again. Does the program run again?
files: [report.yaml]
start:
  nodes: 2
  do: |
    kubectl apply -f report.yaml
    skip 3m
then: |
  kubectl apply -f report.yaml
  skip 20s
evidence:
- 1
- kubectl get pods
options:
- say: Yes, in a new pod.
  when: {shows: '(report-.*){2}'}
  because: The Job asks for one successful pod, and it already has one.
- say: Yes, in the same pod.
  when: {shows: '(Running|Completed) +[1-9]'}
  because: A pod that has succeeded never starts again.
- say: No, nothing changes.
  when: {shows: 'Completed +0', count: 2}
  because: The Job already exists as the file describes it, so kubectl has nothing to change.
conclusion: A finished Job never runs again, so another run needs a new Job.
try: Type `kubectl delete job report`. Apply the file again.
