kind: Question
title: Does a failed release undo itself?
ask: You release a tag that does not exist. How many of the four pods are available 11 minutes later?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=4
    settle
then: |
  kubectl set image deployment/web nginx=nginx:1.277
  skip 11m
evidence:
- kubectl get deployment web
options:
- say: All four.
  when: {shows: 4/4}
  because: The deadline only sets a condition.
- say: Three.
  when: {shows: 3/4}
  because: One old pod has made room.
conclusion: The progress deadline reports a failure, and repairs nothing.
