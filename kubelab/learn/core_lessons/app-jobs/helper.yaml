kind: Question
title: What if a Job's pod has a second container?
ask: The container report succeeds, while the container proxy keeps running. What happens to the Job?
files: [with-proxy.yaml]
start: {nodes: 2}
then: |
  kubectl apply -f with-proxy.yaml
  skip 1m
evidence:
- kubectl get job report
- kubectl get pods
options:
- say: It never finishes.
  when: {shows: 'report +Running +0/1.* 1/2 '}
  because: The Job waits for the pod, and the pod has not finished while one of its containers runs.
- say: It completes, and the proxy is stopped.
  when: {shows: 'report +Complete'}
  because: All entries under containers are equal. Kubernetes does not know that the proxy is only a helper.
- say: It fails.
  when: {shows: 'report +Failed'}
  because: No container has failed, and a Job has no time limit unless you set one.
conclusion: A pod finishes only when everything under `containers` has exited.
try: Type `kubectl logs job/report -c report`. Was the work done?
