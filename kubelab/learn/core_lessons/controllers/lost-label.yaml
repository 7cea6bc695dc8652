kind: Question
title: What if pods lose their label?
ask: You change the label of web's 2 pods from app=web to app=old. Which pods run afterward?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    settle
then: |
  kubectl label pods -l app=web app=old --overwrite
  skip 20s
evidence:
- kubectl get pods --show-labels
options:
- say: The 2 old pods and 2 new ones.
  when: {shows: 'app=old', count: 5}
  because: The ReplicaSet controller releases the pods that no longer match, and replaces them. Nothing deletes them.
- say: The 2 old pods, and no new ones.
  when: {shows: '(app=old.*){2}', count: 3}
  because: A ReplicaSet counts only the pods that match its selector, and now it finds none.
- say: 2 new pods, and no old ones.
  when: {shows: '(app=web.*){2}', count: 3}
  because: New pods are created, but the old ones are only released. They keep running without an owner.
conclusion: A ReplicaSet counts only the pods that match its selector.
try: Type `kubectl label pods -l app=old app=web --overwrite`, and press End. Which pods stay?
