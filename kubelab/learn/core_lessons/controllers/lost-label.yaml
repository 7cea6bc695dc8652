kind: Question
title: What if pods lose their label?
ask: You change the label of web's 2 pods from app=web to app=old. How many pods run afterward?
start:
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    settle
then: |
  kubectl label pods -l app=web app=old --overwrite
  skip 20s
options:
- say: 4 run, the old ones and 2 new ones.
  when: {kubectl: get pods -o name, count: 4}
  because: The ReplicaSet controller releases the pods that no longer match, and replaces them. Nothing deletes them.
- say: 2 run, with the label changed back.
  when: {kubectl: get events --field-selector=reason=SuccessfulCreate -o name, count: 2}
  because: A controller does not repair its pods. It only counts those that match its selector.
- say: 2 run, and the old ones are deleted.
  when: {kubectl: get events --field-selector=reason=Killing -o name, count: 2}
  because: New pods are created, but the old ones are only released. They keep running without an owner.
try: Type `kubectl label pods -l app=old app=web --overwrite`. Now there are too many.
