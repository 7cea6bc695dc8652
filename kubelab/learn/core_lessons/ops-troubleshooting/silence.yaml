kind: Question
title: What does a stopped scheduler leave in the events?
ask: The scheduler is down, and you create a Deployment. What do the events of its pod say?
start: {nodes: 2}
then: |
  stop scheduler
  kubectl create deployment web --image=nginx:1.27
  skip 30s
evidence:
- kubectl get pods
- kubectl describe pods | tail -1
options:
- say: FailedScheduling, with a reason.
  when: {shows: FailedScheduling}
  because: The scheduler writes that event when no node fits. A scheduler that is down writes nothing.
- say: Nothing. The pod has no events.
  when: {shows: 'Pending.*Events: +<none>'}
  because: The scheduler would write the pod's first event, and no kubelet sees a pod that has no node.
- say: There is no pod to describe.
  when: {shows: No resources}
  because: The controller manager creates the pod, and it is still running.
conclusion: A component that is down reports nothing, so a missing event is a clue too.
try: Type `start scheduler`, `skip 30s` and `kubectl describe pods`. Which components have written events?
