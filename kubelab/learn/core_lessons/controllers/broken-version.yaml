kind: Question
title: What if I roll out a broken image?
ask: You roll out an image that does not exist. What happens to the 3 pods that are serving?
start:
  apply: [web.yaml]
  do: |
    load http://web/ 20
    skip 3s
then: |
  kubectl set image deployment web nginx=nginx:no-such-tag
  skip 30s
options:
- say: The old pods are replaced, and web is down.
  when: {kubectl: get pods --field-selector=status.phase=Running -o name, count: 0}
  because: A rolling update of 3 pods removes an old one only after a new one is Ready, and none ever is.
- say: The old pods stay, and the rollout is stuck.
  when: {kubectl: "get deployment web -o jsonpath={.status.readyReplicas}/{.status.replicas}", says: 3/4}
  because: The first new pod never becomes Ready, so the Deployment controller removes no old pod.
- say: The Deployment rolls back by itself.
  when: {kubectl: "get deployment web -o jsonpath={..image}", says: "nginx:1.27"}
  because: A Deployment never rolls back by itself. After 10 minutes, it only reports that it makes no progress.
try: Type `kubectl rollout undo deployment web`. Are the old pods touched?
