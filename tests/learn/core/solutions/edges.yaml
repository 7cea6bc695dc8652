# Solutions that were written with the checks in view, to probe their edges.
tour/spread:
  right:
    delete a crowded pod: |
      start_node node-2
      skip 30s
      kubectl delete pod $(kubectl get pods -o wide | grep Running | awk 'seen[$7]++ {print $1}')
    scale to zero and back: |
      start_node node-2
      skip 30s
      kubectl scale deployment web --replicas=0
      skip 10s
      kubectl scale deployment web --replicas=3
    re-create the Deployment: |
      start_node node-2
      skip 30s
      kubectl delete deployment web
      skip 10s
      kubectl create deployment web --image=nginx:1.27 --replicas=3
  wrong:
    only wait: |
      start_node node-2
      skip 30s
      skip 10m
    add a bare pod: |
      start_node node-2
      skip 30s
      kubectl scale deployment web --replicas=2
      kubectl run extra --image=nginx:1.27 -l app=web --overrides='{"spec": {"nodeName": "node-2"}}'
    delete the node: |
      kubectl delete node node-2
api-server/no-room:
  right:
    delete demo much later: |
      skip 20m
      kubectl delete deployment demo
    restart web afterward: |
      kubectl delete deployment demo
      kubectl rollout restart deployment web
    move demo: |
      kubectl create namespace old
      kubectl create deployment demo -n old --image=httpd:2.4
      kubectl delete deployment demo
  wrong:
    raise the quota for a while: |
      kubectl patch quota budget -p '{"spec": {"hard": {"pods": "6"}}}'
      skip 1m
      kubectl patch quota budget -p '{"spec": {"hard": {"pods": "4"}}}'
    ask for six: |
      kubectl delete deployment demo
      kubectl scale deployment web --replicas=6
    orphan the pods of demo: |
      kubectl delete deployment demo --cascade=orphan
etcd/survive-two:
  right:
    replace the stopped member: |
      etcdctl member remove $(etcdctl member list | grep etcd-2 | cut -d, -f1)
      skip 10s
      etcdctl member add etcd-5 --peer-urls=http://etcd-5:2380
      start etcd-5
      skip 10s
      etcdctl member add etcd-6 --peer-urls=http://etcd-6:2380
      start etcd-6
      skip 10s
    promote a learner: |
      start etcd-2
      skip 10s
      etcdctl member add etcd-5 --peer-urls=http://etcd-5:2380 --learner
      start etcd-5
      skip 10s
      etcdctl member promote $(etcdctl member list | grep etcd-5 | cut -d, -f1)
    grow to six and remove the first: |
      start etcd-2
      skip 10s
      etcdctl member add etcd-5 --peer-urls=http://etcd-5:2380
      start etcd-5
      skip 10s
      etcdctl member add etcd-6 --peer-urls=http://etcd-6:2380
      start etcd-6
      skip 10s
      etcdctl member remove $(etcdctl member list | grep etcd-1 | cut -d, -f1)
      skip 10s
  wrong:
    leave a learner: |
      start etcd-2
      skip 10s
      etcdctl member add etcd-5 --peer-urls=http://etcd-5:2380 --learner
      start etcd-5
      skip 10s
    shrink to three: |
      etcdctl member remove $(etcdctl member list | grep etcd-2 | cut -d, -f1)
      skip 10s
    add a member back without starting it: |
      etcdctl member remove $(etcdctl member list | grep etcd-2 | cut -d, -f1)
      skip 10s
      etcdctl member add etcd-5 --peer-urls=http://etcd-5:2380
      start etcd-5
      skip 10s
      etcdctl member add etcd-2 --peer-urls=http://etcd-2:2380
controllers/stuck-rollout:
  right:
    set the old image: |
      kubectl set image deployment web nginx=nginx:1.27
    roll forward slowly: |
      kubectl patch deployment web -p '{"spec": {"minReadySeconds": 20}}'
      kubectl set image deployment web nginx=nginx:1.28
    keep a spare pod: |
      kubectl rollout undo deployment web
      kubectl scale deployment web --replicas=4
  wrong:
    hide the pod: |
      kubectl label $(kubectl get pods --field-selector=status.phase=Pending -o name) app-
      kubectl rollout undo deployment web
    repair only the pod: |
      kubectl set image $(kubectl get pods --field-selector=status.phase=Pending -o name) nginx=nginx:1.27
    pause and delete the ReplicaSet: |
      kubectl rollout pause deployment web
      kubectl delete rs $(kubectl get rs -o wide | grep 1.288 | cut -d' ' -f1)
    delete every pod: |
      kubectl rollout undo deployment web
      kubectl delete pods -l app=web
scheduler/gpu:
  right:
    required affinity: |
      kubectl patch deployment trainer -p '{"spec": {"template": {"spec": {"tolerations": [{"key": "dedicated", "operator": "Exists"}], "affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "hardware", "operator": "Exists"}]}]}}}}}}}'
    select the hostname and test with a cordon: |
      kubectl patch deployment trainer -p '{"spec": {"template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": "node-3"}, "tolerations": [{"key": "dedicated", "operator": "Exists"}]}}}}'
      kubectl cordon node-3
      skip 5s
      kubectl uncordon node-3
  wrong:
    preferred affinity: |
      kubectl patch deployment trainer -p '{"spec": {"template": {"spec": {"tolerations": [{"key": "dedicated", "operator": "Exists"}], "affinity": {"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": {"matchExpressions": [{"key": "hardware", "operator": "Exists"}]}}]}}}}}}'
    label the node: |
      kubectl label node node-3 mine=true
      kubectl patch deployment trainer -p '{"spec": {"template": {"spec": {"nodeSelector": {"mine": "true"}, "tolerations": [{"key": "dedicated", "operator": "Exists"}]}}}}'
    lift the taint for a while: |
      kubectl taint node node-3 dedicated-
      kubectl patch deployment trainer -p '{"spec": {"template": {"spec": {"nodeSelector": {"hardware": "gpu"}}}}}'
      skip 30s
      kubectl taint node node-3 dedicated=gpu:NoSchedule
    bypass the scheduler: |
      kubectl patch deployment trainer -p '{"spec": {"template": {"spec": {"nodeName": "node-3", "nodeSelector": {"hardware": "gpu"}, "tolerations": [{"key": "dedicated", "operator": "Exists"}]}}}}'
kubelet/stuck:
  right:
    image first: |
      kubectl set image pod/shop app=library/nginx:1.27
      skip 10m
      kubectl create secret generic login --from-literal=password=tulip
    correct both later: |
      kubectl create secret generic login --from-literal=password=rose
      kubectl set image pod/shop app=nginx:1.28
      skip 1m
      kubectl delete secret login
      kubectl create secret generic login --from-literal=password=tulip
      kubectl set image pod/shop app=nginx:1.27
  wrong:
    another tag: |
      kubectl create secret generic login --from-literal=password=tulip
      kubectl set image pod/shop app=nginx:1.27-alpine
    another key: |
      kubectl create secret generic login --from-literal=pass=tulip
      kubectl set image pod/shop app=nginx:1.27
    replace the pod: |
      kubectl create secret generic login --from-literal=password=tulip
      kubectl get pod shop -o yaml | sed s/1.277/1.27/ > pod.yaml
      kubectl replace --force -f pod.yaml
kube-proxy/connect:
  right:
    restart both apps: |
      kubectl expose deployment api --port=80 --target-port=8080
      kubectl rollout restart deployment api shop
    create a NodePort Service: |
      kubectl create service nodeport api --tcp=80:8080
      kubectl delete pods -l app=shop
    repair the port later: |
      kubectl expose deployment api --port=80
      kubectl delete pods -l app=shop
      skip 10s
      kubectl patch service api -p '{"spec": {"ports": [{"port": 80, "targetPort": 8080}]}}'
  wrong:
    right address from a ConfigMap: |
      kubectl expose deployment api --port=80 --target-port=8080
      kubectl create configmap address --from-literal=API_SERVICE_HOST=api
      kubectl patch deployment shop -p '{"spec": {"template": {"spec": {"containers": [{"name": "nginx", "envFrom": [{"configMapRef": {"name": "address"}}]}]}}}}'
    keep the old pod beside a new one: |
      kubectl expose deployment api --port=80 --target-port=8080
      kubectl scale deployment shop --replicas=2
dns/fewer-queries:
  right:
    second try: |
      kubectl patch deployment client -p '{"spec": {"template": {"spec": {"dnsConfig": {"options": [{"name": "ndots", "value": "1"}]}}}}}'
      skip 30s
      kubectl patch deployment client -p '{"spec": {"template": {"spec": {"dnsConfig": {"options": [{"name": "ndots", "value": "2"}]}}}}}'
    with another option: |
      kubectl patch deployment client -p '{"spec": {"template": {"spec": {"dnsConfig": {"options": [{"name": "timeout", "value": "1"}, {"name": "ndots", "value": "2"}]}}}}}'
    shorter search list: |
      kubectl patch deployment client -p '{"spec": {"template": {"spec": {"dnsPolicy": "None", "dnsConfig": {"nameservers": ["10.96.0.10"], "searches": ["svc.cluster.local"], "options": [{"name": "ndots", "value": "2"}]}}}}}'
  wrong:
    use the node's resolver: |
      kubectl patch deployment client -p '{"spec": {"template": {"spec": {"dnsConfig": {"options": [{"name": "ndots", "value": "2"}]}, "dnsPolicy": "Default"}}}}'
    paused rollout: |
      kubectl rollout pause deployment client
      kubectl patch deployment client -p '{"spec": {"template": {"spec": {"dnsConfig": {"options": [{"name": "ndots", "value": "2"}]}}}}}'
    ndots 0: |
      kubectl patch deployment client -p '{"spec": {"template": {"spec": {"dnsConfig": {"options": [{"name": "ndots", "value": "0"}]}}}}}'
assemble/unfinished:
  right:
    in a shell on the node: |
      ssh control-plane
      kubeadm init phase addon coredns
      kubectl apply -f pod-network.yaml
      exit
    re-create the Service: |
      kubectl delete service web
      kubectl expose deployment web --port=80
      ssh control-plane kubectl apply -f pod-network.yaml
      ssh control-plane kubeadm init phase addon coredns
    scale web: |
      kubectl scale deployment web --replicas=3
      ssh control-plane kubectl apply -f pod-network.yaml
      ssh control-plane kubeadm init phase addon coredns
  wrong:
    edit the hosts file: |
      ssh control-plane kubectl apply -f pod-network.yaml
      kubectl delete pod client --force
      kubectl run client --image=curlimages/curl --overrides='{"spec": {"hostAliases": [{"ip": "10.96.0.80", "hostnames": ["web"]}]}}' -- sleep infinity
    add kube-proxy again: |
      ssh control-plane kubectl apply -f pod-network.yaml
      ssh control-plane kubeadm init phase addon kube-proxy
    no CoreDNS pod: |
      ssh control-plane kubectl apply -f pod-network.yaml
      ssh control-plane kubeadm init phase addon coredns
      kubectl scale deployment coredns -n kube-system --replicas=0
