kind: Question
title: Has the Job finished?
ask: A Job sleeps for 90 seconds. What does kubectl show after 30?
start: {nodes: 1}
then: |
  kubectl create job nap --image=busybox -- sleep 90
  skip 30s
evidence:
- kubectl get job nap
options:
- say: It is still running.
  when: {shows: 0/1}
  because: Its container has not exited yet.
- say: It is complete.
  when: {shows: 1/1}
  because: A Job completes only when its container exits.
conclusion: The answer is decided at the end of the wait, although the story goes on.
