kind: Question
title: What if two people edit one object?
ask: Bob reads web. Alice scales it to 5. Bob then asks for 2 replicas, with the resourceVersion that he read. What happens?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    settle
    kubectl create configmap bob --from-literal=read=$(kubectl get deployment web -o jsonpath={.metadata.resourceVersion})
then: |
  kubectl scale deployment web --replicas=5
  ! kubectl patch deployment web -p '{"spec":{"replicas":2},"metadata":{"resourceVersion":"'$(kubectl get configmap bob -o jsonpath={.data.read})'"}}'
evidence:
- 2
- kubectl get deployment web
options:
- say: Bob's update wins, so web gets 2 pods.
  when: {shows: 'web +\d/2'}
  because: That would silently undo Alice's change. Her write gave web a new resourceVersion, so Bob's is out of date.
- say: Bob's update fails, so web gets 5 pods.
  when: {result: 2, fails: Conflict}
  because: His resourceVersion is out of date. He must read web again and repeat his change, as controllers do.
- say: Both updates fail, so web keeps 3 pods.
  when: {shows: 'web +\d/3'}
  because: Alice's write was complete before Bob's arrived, and a later conflict does not undo it.
conclusion: A write that names an outdated resourceVersion is refused with 409 Conflict.
try: Type `kubectl scale deployment web --replicas=2`, which sends no resourceVersion.
