# Run in `kubelab shell --no-start` of 9db6b6d, followed by `kubelab stop`, to record these files.
# The archives were then compressed, and the private key of each API server was removed.
mkdir -p site && cd site
echo '<h1>Menu été</h1>' > index.html
printf 'FROM nginx\nCOPY index.html /usr/share/nginx/html/\n' > Dockerfile
minikube start --nodes 2
docker build -q -t menu:dev .
minikube image load menu:dev
kubectl create deployment menu --image=menu:dev --replicas=2
kubectl expose deployment menu --port=80
kubectl create deployment web --image=nginx:1.26
kubectl set image deployment/web nginx=nginx:1.27
kubectl create job migrate --image=busybox -- echo migrated
kubectl create configmap kept --from-literal=a=été
kubectl label ns default team=blue pod-security.kubernetes.io/warn=baseline
kubectl patch sa default -p '{"imagePullSecrets":[{"name":"regcred"}]}'
kubectl -n kube-system scale deploy coredns --replicas=3
kubectl -n kube-system patch cm coredns -p '{"data":{"extra":"mine"}}'
kubectl apply -f - <<Y
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: notes}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: keeper}
spec:
  containers: [{name: c, image: busybox, command: [sleep, infinity], volumeMounts: [{name: d, mountPath: /data}]}]
  volumes: [{name: d, persistentVolumeClaim: {claimName: notes}}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: owned, finalizers: [example.com/keep], ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: kept, uid: $(kubectl get cm kept -o jsonpath='{.metadata.uid}')}]}
data: {x: "y"}
Y
kubectl wait pod/keeper --for=condition=Ready --timeout=60s
kubectl exec keeper -- sh -c 'echo week-one > /data/notes.txt'
kubectl rollout status deploy/web
kubectl cordon minikube-m02
printf 'from http.server import *\nclass H(BaseHTTPRequestHandler):\n    def do_GET(self):\n        self.send_response(200)\n        self.end_headers()\n        self.wfile.write(b"%%d" %% (6 * 7))\nHTTPServer(("", 80), H).serve_forever()\n' > app.py
printf 'FROM python:3.12\nCOPY app.py /\nCMD ["python", "/app.py"]\n' > Dockerfile
docker build -q -t answer:1 .
docker run --name hello busybox echo hello
minikube config set memory 4096
kubelab start --nodes 1
kubectl run answer --image=answer:1 --port=80 --expose
kubectl wait pod/answer --for=condition=Ready --timeout=60s
kubelab ssh node-1 'echo mine > /root/notes; chmod 600 /root/notes'
