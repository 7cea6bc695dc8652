# The demo shop: the front end calls the API, which calls the cache and the database.
apiVersion: v1
kind: Secret
metadata:
  name: shop-db
  labels: {app.kubernetes.io/part-of: shop}
stringData:
  password: example
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: frontend
  labels: {app: frontend, app.kubernetes.io/part-of: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app: frontend}
  template:
    metadata:
      labels: {app: frontend, app.kubernetes.io/part-of: shop}
    spec:
      containers:
      - name: frontend
        image: kubelab/shop-frontend:1.0
        ports:
        - containerPort: 8080
        resources:
          requests: {cpu: 100m, memory: 128Mi}
          limits: {cpu: 500m, memory: 128Mi}
        readinessProbe:
          httpGet: {path: /healthz, port: 8080}
          periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: frontend
  labels: {app: frontend, app.kubernetes.io/part-of: shop}
spec:
  selector: {app: frontend}
  ports:
  - {port: 80, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
  labels: {app: api, app.kubernetes.io/part-of: shop}
spec:
  replicas: 2
  selector:
    matchLabels: {app: api}
  template:
    metadata:
      labels: {app: api, app.kubernetes.io/part-of: shop}
    spec:
      containers:
      - name: api
        image: kubelab/shop-api:1.0
        ports:
        - containerPort: 8080
        env:
        - name: DB_PASSWORD
          valueFrom:
            secretKeyRef: {name: shop-db, key: password}
        resources:
          requests: {cpu: 200m, memory: 128Mi}
          limits: {cpu: 500m, memory: 128Mi}
        readinessProbe:
          httpGet: {path: /healthz, port: 8080}
          periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: api
  labels: {app: api, app.kubernetes.io/part-of: shop}
spec:
  selector: {app: api}
  ports:
  - {port: 80, targetPort: 8080}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: cache
  labels: {app: cache, app.kubernetes.io/part-of: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app: cache}
  template:
    metadata:
      labels: {app: cache, app.kubernetes.io/part-of: shop}
    spec:
      containers:
      - name: cache
        image: redis:7.4
        ports:
        - containerPort: 6379
        resources:
          requests: {cpu: 50m, memory: 64Mi}
          limits: {cpu: 250m, memory: 64Mi}
        readinessProbe:
          tcpSocket: {port: 6379}
          periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: cache
  labels: {app: cache, app.kubernetes.io/part-of: shop}
spec:
  selector: {app: cache}
  ports:
  - {port: 6379, targetPort: 6379}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: db
  labels: {app: db, app.kubernetes.io/part-of: shop}
spec:
  replicas: 1
  selector:
    matchLabels: {app: db}
  template:
    metadata:
      labels: {app: db, app.kubernetes.io/part-of: shop}
    spec:
      containers:
      - name: db
        image: postgres:17
        ports:
        - containerPort: 5432
        env:
        - name: POSTGRES_PASSWORD
          valueFrom:
            secretKeyRef: {name: shop-db, key: password}
        resources:
          requests: {cpu: 200m, memory: 256Mi}
          limits: {cpu: 500m, memory: 256Mi}
        readinessProbe:
          tcpSocket: {port: 5432}
          periodSeconds: 5
---
apiVersion: v1
kind: Service
metadata:
  name: db
  labels: {app: db, app.kubernetes.io/part-of: shop}
spec:
  selector: {app: db}
  ports:
  - {port: 5432, targetPort: 5432}
