apiVersion: apps/v1
kind: Deployment
metadata:
  name: archive
  labels: {app: archive}
spec:
  replicas: 1
  selector:
    matchLabels: {app: archive}
  template:
    metadata:
      labels: {app: archive}
    spec:
      volumes:
      - name: data
        emptyDir: {}
      containers:
      - name: main
        image: postgres:16-alpine
        ports:
        - {name: main, containerPort: 5432}
        env:
        - {name: POSTGRES_USER, value: station}
        - {name: POSTGRES_PASSWORD, value: drizzle}
        volumeMounts:
        - {name: data, mountPath: /var/lib/postgresql/data}
---
apiVersion: v1
kind: Service
metadata: {name: archive}
spec:
  type: ClusterIP
  selector: {app: archive}
  ports:
  - {port: 5432, targetPort: 5432}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: readings
  labels: {app: readings}
spec:
  replicas: 1
  selector:
    matchLabels: {app: readings}
  template:
    metadata:
      labels: {app: readings}
    spec:
      volumes:
      - name: data
        emptyDir: {}
      containers:
      - name: main
        image: redis:alpine
        ports:
        - {name: main, containerPort: 6379}
        volumeMounts:
        - {name: data, mountPath: /data}
---
apiVersion: v1
kind: Service
metadata: {name: readings}
spec:
  type: ClusterIP
  selector: {app: readings}
  ports:
  - {port: 6379, targetPort: 6379}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: intake
  labels: {app: intake}
spec:
  replicas: 1
  selector:
    matchLabels: {app: intake}
  template:
    metadata:
      labels: {app: intake}
    spec:
      containers:
      - name: main
        image: kubelabtests/weather_intake
        ports:
        - {name: main, containerPort: 80}
---
apiVersion: v1
kind: Service
metadata: {name: intake}
spec:
  type: NodePort
  selector: {app: intake}
  ports:
  - {port: 9000, targetPort: 80, nodePort: 30900}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: charts
  labels: {app: charts}
spec:
  replicas: 1
  selector:
    matchLabels: {app: charts}
  template:
    metadata:
      labels: {app: charts}
    spec:
      containers:
      - name: main
        image: kubelabtests/weather_charts
        ports:
        - {name: main, containerPort: 80}
---
apiVersion: v1
kind: Service
metadata: {name: charts}
spec:
  type: NodePort
  selector: {app: charts}
  ports:
  - {port: 9001, targetPort: 80, nodePort: 30901}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: averager
  labels: {app: averager}
spec:
  replicas: 1
  selector:
    matchLabels: {app: averager}
  template:
    metadata:
      labels: {app: averager}
    spec:
      containers:
      - {name: main, image: kubelabtests/weather_averager}
