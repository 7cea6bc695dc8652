kind: Question
title: What if I restore an old backup?
ask: web had 2 pods when etcd was backed up, and has 4 now. You restore that backup. What happens?
start:
  nodes: 2
  with: {control_plane: kubeadm}
  do: |
    kubectl create deployment web --image=nginx:1.27 --replicas=2
    settle
    ssh control-plane "cd /etc/kubernetes/pki/etcd && etcdctl --cacert=ca.crt --cert=server.crt --key=server.key snapshot save /opt/backup.db"
    kubectl scale deployment web --replicas=4
    settle
then: |
  ssh control-plane "etcdutl snapshot restore /opt/backup.db --data-dir /var/lib/restored --bump-revision 1000000 --mark-compacted"
  ssh control-plane "sed -i 's#/var/lib/etcd#/var/lib/restored#' /etc/kubernetes/manifests/etcd.yaml"
  skip 2m
evidence:
- kubectl get pods
options:
- say: web keeps its 4 pods.
  when: {shows: web, count: 5}
  because: The cluster follows what etcd stores. The kubelets stop the pods that the backup does not contain.
- say: web goes back to 2 pods.
  when: {shows: web, count: 3}
  because: Every change since the backup is lost, so the kubelets stop the two pods that etcd no longer knows.
- say: web loses all of its pods.
  when: {shows: No resources}
  because: The backup has the Deployment and its first 2 pods, so those keep running.
conclusion: Restoring a backup takes the whole cluster back to that moment.
try: Type `kubectl scale deployment web --replicas=4`, and press End. Do the same pods return?
