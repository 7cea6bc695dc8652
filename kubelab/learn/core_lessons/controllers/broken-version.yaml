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
evidence:
- kubectl get pods
options:
- say: They are replaced, and the app is down.
  when: {shows: web, lacks: Running}
  because: A rolling update of 3 pods removes an old one only after a new one is Ready, and none ever is.
- say: They stay, and the rollout is stuck.
  when: {shows: '(Running.*){3}', count: 5}
  because: The first new pod never becomes Ready, so the Deployment controller removes no old pod.
- say: They stay, and the rollout is undone.
  when: {shows: '(Running.*){3}', count: 4}
  because: A Deployment never rolls back by itself. After 10 minutes, it only reports that it makes no progress.
conclusion: A rollout waits for its new pods, so a version that never starts does not take the app down.
try: Type `kubectl rollout undo deployment web`. Are the old pods touched?
