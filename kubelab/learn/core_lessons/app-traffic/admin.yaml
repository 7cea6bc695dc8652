apiVersion: v1
kind: Pod
metadata:
  name: admin
  labels: {app: admin}
spec:
  containers:
  - name: nginx
    image: nginx:1.27
    ports:
    - containerPort: 9000
---
apiVersion: v1
kind: Service
metadata: {name: admin}
spec:
  selector: {app: admin}
  ports: [{port: 80, targetPort: 80}]
