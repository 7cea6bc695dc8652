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
options:
- say: Bob is last, so web gets 2 replicas.
  when: {kubectl: "get deployment web -o jsonpath={.spec.replicas}", says: "2"}
  because: That would silently undo Alice's change. Her write gave web a new resourceVersion, so Bob's is out of date.
- say: Bob's update is refused with 409 Conflict.
  when: {result: 2, fails: Conflict}
  because: His resourceVersion is out of date. He must read web again and repeat his change, as controllers do.
try: Type `kubectl scale deployment web --replicas=2`, which sends no resourceVersion.
