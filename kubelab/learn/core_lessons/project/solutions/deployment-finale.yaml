apiVersion: apps/v1
kind: Deployment
metadata:
  name: $app
spec:
  replicas: $replicas
  selector:
    matchLabels:
      app: $app
  template:
    metadata:
      labels:
        app: $app
    spec:
      containers:
      - name: nginx
        image: nginx:1.27
        ports:
        - containerPort: $port
        resources:
          requests:
            cpu: $cpu
            memory: $memory
        env:
        - name: PAYMENT_KEY
          valueFrom:
            secretKeyRef:
              name: $secret
              key: $key
        lifecycle:
          preStop:
            sleep:
              seconds: 5
        readinessProbe:
          httpGet:
            path: /ready
            port: $port
        livenessProbe:
          httpGet:
            path: /
            port: $port
        volumeMounts:
        - name: config
          mountPath: /etc/nginx/conf.d
      volumes:
      - name: config
        configMap:
          name: $app
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
        nodeTaintsPolicy: Honor
        labelSelector:
          matchLabels:
            app: $app
