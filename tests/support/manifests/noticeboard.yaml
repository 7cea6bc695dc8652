apiVersion: apps/v1
kind: Deployment
metadata:
  name: notes
  labels: {app: notes}
spec:
  replicas: 1
  selector:
    matchLabels: {app: notes}
  template:
    metadata:
      labels: {app: notes}
    spec:
      containers:
      - name: main
        image: redis:7
        ports:
        - {name: main, containerPort: 6379}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
---
apiVersion: v1
kind: Service
metadata: {name: notes}
spec:
  type: ClusterIP
  selector: {app: notes}
  ports:
  - {port: 6379, targetPort: 6379}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: notes-replica
  labels: {app: notes-replica}
spec:
  replicas: 2
  selector:
    matchLabels: {app: notes-replica}
  template:
    metadata:
      labels: {app: notes-replica}
    spec:
      containers:
      - name: main
        image: redis:7
        ports:
        - {name: main, containerPort: 6379}
        args: [--replicaof, notes, '6379']
        resources:
          requests: {cpu: 120m, memory: 96Mi}
---
apiVersion: v1
kind: Service
metadata: {name: notes-replica}
spec:
  type: ClusterIP
  selector: {app: notes-replica}
  ports:
  - {port: 6379, targetPort: 6379}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: frontend
  labels: {app: frontend}
spec:
  replicas: 3
  selector:
    matchLabels: {app: frontend}
  template:
    metadata:
      labels: {app: frontend}
    spec:
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/noticeboard:v2
        ports:
        - {name: main, containerPort: 80}
        env:
        - {name: WRITE_TO, value: notes}
        - {name: READ_FROM, value: notes-replica}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
---
apiVersion: v1
kind: Service
metadata: {name: frontend}
spec:
  type: NodePort
  selector: {app: frontend}
  ports:
  - {port: 80, targetPort: 80}
