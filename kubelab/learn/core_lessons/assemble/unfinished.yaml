kind: Task
title: Finish a colleague's cluster
text: |
  A colleague built this cluster and left out two parts. Find out which, and add them with the commands of this lesson.
  You are done when `kubectl exec client -- curl -s web` works.
start:
  nodes: 1
  with: {control_plane: manual}
  do: |
    ssh control-plane kubeadm init --pod-network-cidr=10.244.0.0/16 --skip-phases=addon/coredns
    ssh control-plane 'mkdir -p .kube && cp /etc/kubernetes/admin.conf .kube/config'
    ssh node-1 "$(ssh control-plane kubeadm token create --print-join-command)"
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    kubectl expose deployment web --port=80 --cluster-ip=10.96.0.80
    kubectl run client --image=curlimages/curl -- sleep infinity
    skip 30s
checks:
- that: the pods of web are Ready
  wait: deployment/web jsonpath={.status.readyReplicas}=2
- that: client reaches the Service at 10.96.0.80
  curl: http://10.96.0.80/
  from: client
- that: client reaches the Service by its name
  curl: http://web/
  from: client
hints:
- Type `kubectl get pods` and `kubectl get nodes`. In which experiment did the app get exactly this far?
- Once the pods run, send a request from client to 10.96.0.80, and another to web. Which one fails?
- Type `ssh control-plane kubectl apply -f pod-network.yaml`, and then `ssh control-plane kubeadm init phase addon coredns`.
solution: |
  ssh control-plane kubectl apply -f pod-network.yaml
  ssh control-plane kubeadm init phase addon coredns
cheats:
- ssh control-plane kubectl apply -f pod-network.yaml
- ssh control-plane kubeadm init phase addon coredns
