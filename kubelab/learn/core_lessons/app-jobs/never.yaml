kind: Question
title: What if a Job keeps failing?
ask: The program always fails, and the Job has restartPolicy Never and backoffLimit 2. How often does it run?
files: [failing.yaml]
start: {nodes: 1}
then: |
  kubectl apply -f failing.yaml
  skip 1m
evidence:
- kubectl get pods --no-headers
- kubectl get job report
options:
- say: Once, and it is not tried again.
  when: {shows: 'Error +0', count: 3}
  because: Never tells the kubelet not to restart the container. The Job controller still creates new pods.
- say: Three times, in three pods.
  when: {shows: '(Error +0.*){3}Failed', count: 5}
  because: The Job controller makes a first attempt and two retries, each with a new pod.
- say: Three times, in the same pod.
  when: {shows: 'report-\w+ +\S+ +\w+ +2'}
  because: The kubelet restarts a Job's container only with restartPolicy OnFailure.
conclusion: With `Never`, the container is not restarted, but the Job tries again in a new pod.
try: Type `kubectl describe job report`. Why did the Job controller give up?
