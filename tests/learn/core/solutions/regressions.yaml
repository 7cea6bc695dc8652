# Solutions that a check of text or fields marks wrongly. These are never sampled.
scheduler/gpu:
  right:
    tolerate everything: |
      kubectl patch deployment trainer -p '{"spec": {"template": {"spec": {"nodeSelector": {"hardware": "gpu"}, "tolerations": [{"operator": "Exists"}]}}}}'
kubelet/stuck:
  right:
    full image name: |
      kubectl create secret generic login --from-literal=password=tulip
      kubectl set image pod/shop app=docker.io/library/nginx:1.27
kube-proxy/connect:
  wrong:
    stale address: |
      kubectl expose deployment api --port=80
      kubectl delete pods -l app=shop
      skip 10s
      kubectl delete service api
      kubectl expose deployment api --port=80 --target-port=8080
    wrong address from a ConfigMap: |
      kubectl expose deployment api --port=80 --target-port=8080
      kubectl create configmap address --from-literal=API_SERVICE_HOST=10.0.0.1
      kubectl patch deployment shop -p '{"spec": {"template": {"spec": {"containers": [{"name": "nginx", "envFrom": [{"configMapRef": {"name": "address"}}]}]}}}}'
dns/fewer-queries:
  wrong:
    edit resolv.conf: |
      kubectl exec deployment/client -- sh -c 'echo options ndots:2 >> /etc/resolv.conf'
