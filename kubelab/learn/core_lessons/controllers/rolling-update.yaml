kind: Question
title: What if I roll out a new version?
ask: web has 3 pods, and you change its image. How many pods are Ready at the worst moment?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=3
    settle
then: |
  kubectl set image deployment web nginx=nginx:1.28
  skip 1m
options:
- say: For a moment, no pod is Ready.
  when: {kubectl: "get deployment web -o jsonpath={.spec.strategy.type}", says: Recreate}
  because: That is the Recreate strategy. The default, RollingUpdate, replaces a few pods at a time.
- say: For a moment, only 2 pods are Ready.
  when: {kubectl: "get events --field-selector=reason=ScalingReplicaSet -o jsonpath={.items[1].message}", matches: Scaled down}
  because: maxUnavailable is 25%, which rounds down to 0 of 3 pods, so a new pod has to come first.
- say: 3 pods are Ready the whole time.
  when: {always_ready: app=web, pods: 3}
  because: maxSurge allows one extra pod. Each time that a new pod is Ready, the controller removes an old one.
try: Type `kubectl rollout undo deployment web`. Does it create a third ReplicaSet?
