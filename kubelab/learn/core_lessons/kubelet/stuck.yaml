kind: Task
title: Get a stuck pod running
text: |
  The pod `shop` should run `nginx:1.27`, with the password `tulip` in the file `/etc/shop/password`. It has a node, but it does not start.
  Find out what the kubelet is waiting for, and get the pod Ready without replacing it.
start:
  nodes: 1
  do: |
    kubectl apply -f shop.yaml
    skip 2s
checks:
- that: the pod is Ready
  wait: pod/shop condition=Ready
  within: 360
  hint: >-
    Read the newest events in `kubectl describe pod shop` after each fix. A missing Secret needs exactly the name in the event, and a key named like
    the file. If an image cannot be pulled, compare it with the task, and use `kubectl set image pod/shop app=IMAGE`. If you have deleted the pod,
    type `again`.
- that: it runs nginx:1.27
  # The runtime reports the full name of the image, however the pod spells it.
  after: skip 6m
  kubectl: get pod shop -o jsonpath='{.status.containerStatuses[?(@.state.running)].image}'
  matches: ^((index|registry-1)\.)?docker\.io/library/nginx:1\.27(@|$)
  report: pod shop {.status.containerStatuses[*].image} {.status.containerStatuses[*].ready}
  hint: >-
    Give the container `app` exactly the image in the task, with `kubectl set image pod/shop app=IMAGE`. That keeps the pod.
- that: the file contains the password
  after: skip 6m
  kubectl: exec shop -- cat /etc/shop/password
  says: tulip
  hint: >-
    Each key of the Secret `login` becomes a file, so it needs the key `password` with the value `tulip`. Delete only the Secret, and create it again
    with `--from-literal=KEY=VALUE`, which takes plain text.
- that: it is the same pod
  same: pod/shop {.metadata.uid}
  hint: >-
    A deleted pod cannot come back, so type `again` to start over. Create what the pod is waiting for, and change its image in place with `kubectl set
    image`.
hints:
- The kubelet works in a fixed order, so one problem can hide another. After each fix, press End on the Node tab and see what is red.
- Type `kubectl describe pod shop`, and read its volumes and events. Each key of a Secret becomes a file with that name.
- Most fields of a pod cannot be changed, but a few can. Compare `kubectl get pod shop -o yaml` with the task, and see what `kubectl set --help` offers.
solution: |
  kubectl create secret generic login --from-literal=password=tulip
  kubectl set image pod/shop app=nginx:1.27
cheats:
- kubectl create secret generic login --from-literal=password=tulip
- |
  kubectl create secret generic login
  kubectl set image pod/shop app=nginx:1.27
- |
  kubectl create secret generic login --from-literal=password=tulip
  kubectl delete pod shop
  kubectl run shop --image=nginx:1.27
