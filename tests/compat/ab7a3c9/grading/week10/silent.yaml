kind: Question
title: Why is there no pod?
view: terminal
ask: The Deployment `web` has no pod. Which component has stopped?
start:
  nodes: 1
  do: |
    stop controller-manager
    kubectl create deployment web --image=nginx:1.27-alpine
    skip 10s
then: answer controllers
options:
- say: The controller manager
  when: {answer: controllers}
- say: The scheduler
  when: {answer: scheduler}
  because: Without the scheduler, there would be a Pending pod.
