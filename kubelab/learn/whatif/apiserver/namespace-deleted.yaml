kind: Question
title: What if I delete a namespace?
ask: The namespace shop has a Deployment with 3 pods, and you delete the namespace. What happens to them?
start:
  do: |
    kubectl create namespace shop
    settle
    kubectl create deployment web -n shop --image=nginx:1.27 --replicas=3
    settle
then: |
  kubectl delete namespace shop --wait=false
  skip 40s
options:
- say: Only an empty namespace can be deleted.
  when: {kubectl: get pods -n shop -o name, count: 3}
  because: The API server accepts the request without asking, and marks the namespace as Terminating.
- say: Everything in the namespace is deleted.
  when: {kubectl: get pods -A -l app=web -o name, count: 0}
  because: The namespace stays Terminating while its controller deletes every object in it, and is removed last.
- say: The pods move to the default namespace.
  when: {kubectl: get pods -o name, count: 3}
  because: The namespace is part of an object's name, so an object can never move to another.
try: Type `kubectl create namespace shop`. Does anything come back?
