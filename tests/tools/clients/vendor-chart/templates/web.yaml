apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      initContainers:
      - name: prepare
        image: bitnami/nginx:1.29.1-debian-12-r0
        {{ include "restricted" . }}
        command: [/bin/bash, -ec]
        args:
        - |
          . /opt/bitnami/scripts/library.sh
          a_function_from_that_file /scratch
        volumeMounts: [{name: scratch, mountPath: /scratch}]
      containers:
      - name: nginx
        image: bitnami/nginx:1.29.1-debian-12-r0
        {{ include "restricted" . }}
        ports: [{name: http, containerPort: 8080}]
        readinessProbe: {httpGet: {port: http}}
        volumeMounts: [{name: scratch, mountPath: /opt/bitnami/nginx/conf, subPath: conf}]
      volumes: [{name: scratch, emptyDir: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: http}]}
---
apiVersion: v1
kind: Pod
metadata: {name: check, annotations: {helm.sh/hook: test}}
spec:
  restartPolicy: Never
  containers: [{name: main, image: "canteen/check:1", command: [check-health, web]}]
