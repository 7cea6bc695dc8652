apiVersion: v1
kind: ServiceAccount
metadata: {name: portal}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: portal
  labels: {app: portal}
spec:
  replicas: 1
  selector:
    matchLabels: {app: portal}
  template:
    metadata:
      labels: {app: portal}
    spec:
      serviceAccountName: portal
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/library/portal:v3.2.1
        ports:
        - {name: main, containerPort: 8088}
        env:
        - {name: CATALOG_URL, value: 'catalog:7101'}
        - {name: LOANS_URL, value: 'loans:7102'}
        - {name: MEMBERS_URL, value: 'members:7103'}
        - {name: RESERVATIONS_URL, value: 'reservations:7104'}
        - {name: OVERDUE_REMINDERS_URL, value: 'overdue-reminders:7105'}
        - {name: FINES_URL, value: 'fines:7106'}
        - {name: INTERLIBRARY_REQUESTS_URL, value: 'interlibrary-requests:7107'}
        - {name: READING_SUGGESTIONS_URL, value: 'reading-suggestions:7108'}
        - {name: OPENING_HOURS_URL, value: 'opening-hours:7109'}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
        readinessProbe:
          httpGet:
            path: /-/alive
            port: 8088
            httpHeaders:
            - {name: X-Visitor, value: probe}
          periodSeconds: 4
        livenessProbe:
          httpGet:
            path: /-/alive
            port: 8088
            httpHeaders:
            - {name: X-Visitor, value: probe}
          initialDelaySeconds: 12
---
apiVersion: v1
kind: Service
metadata: {name: portal}
spec:
  type: ClusterIP
  selector: {app: portal}
  ports:
  - {port: 80, targetPort: 8088}
---
apiVersion: v1
kind: Service
metadata: {name: portal-public}
spec:
  type: LoadBalancer
  selector: {app: portal}
  ports:
  - {port: 80, targetPort: 8088}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: catalog}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: catalog
  labels: {app: catalog}
spec:
  replicas: 1
  selector:
    matchLabels: {app: catalog}
  template:
    metadata:
      labels: {app: catalog}
    spec:
      serviceAccountName: catalog
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/library/catalog:v3.2.1
        ports:
        - {name: main, containerPort: 7101}
        env:
        - {name: LISTEN, value: ':7101'}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
        readinessProbe:
          grpc: {port: 7101}
          periodSeconds: 4
        livenessProbe:
          grpc: {port: 7101}
          initialDelaySeconds: 12
---
apiVersion: v1
kind: Service
metadata: {name: catalog}
spec:
  type: ClusterIP
  selector: {app: catalog}
  ports:
  - {port: 7101, targetPort: 7101}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: loans}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: loans
  labels: {app: loans}
spec:
  replicas: 1
  selector:
    matchLabels: {app: loans}
  template:
    metadata:
      labels: {app: loans}
    spec:
      serviceAccountName: loans
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/library/loans:v3.2.1
        ports:
        - {name: main, containerPort: 7102}
        env:
        - {name: LISTEN, value: ':7102'}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
        readinessProbe:
          grpc: {port: 7102}
          periodSeconds: 4
        livenessProbe:
          grpc: {port: 7102}
          initialDelaySeconds: 12
---
apiVersion: v1
kind: Service
metadata: {name: loans}
spec:
  type: ClusterIP
  selector: {app: loans}
  ports:
  - {port: 7102, targetPort: 7102}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: members}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: members
  labels: {app: members}
spec:
  replicas: 1
  selector:
    matchLabels: {app: members}
  template:
    metadata:
      labels: {app: members}
    spec:
      serviceAccountName: members
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/library/members:v3.2.1
        ports:
        - {name: main, containerPort: 7103}
        env:
        - {name: LISTEN, value: ':7103'}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
        readinessProbe:
          grpc: {port: 7103}
          periodSeconds: 4
        livenessProbe:
          grpc: {port: 7103}
          initialDelaySeconds: 12
---
apiVersion: v1
kind: Service
metadata: {name: members}
spec:
  type: ClusterIP
  selector: {app: members}
  ports:
  - {port: 7103, targetPort: 7103}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: reservations}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: reservations
  labels: {app: reservations}
spec:
  replicas: 1
  selector:
    matchLabels: {app: reservations}
  template:
    metadata:
      labels: {app: reservations}
    spec:
      serviceAccountName: reservations
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/library/reservations:v3.2.1
        ports:
        - {name: main, containerPort: 7104}
        env:
        - {name: LISTEN, value: ':7104'}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
        readinessProbe:
          grpc: {port: 7104}
          periodSeconds: 4
        livenessProbe:
          grpc: {port: 7104}
          initialDelaySeconds: 12
---
apiVersion: v1
kind: Service
metadata: {name: reservations}
spec:
  type: ClusterIP
  selector: {app: reservations}
  ports:
  - {port: 7104, targetPort: 7104}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: overdue-reminders}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: overdue-reminders
  labels: {app: overdue-reminders}
spec:
  replicas: 1
  selector:
    matchLabels: {app: overdue-reminders}
  template:
    metadata:
      labels: {app: overdue-reminders}
    spec:
      serviceAccountName: overdue-reminders
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/library/overdue-reminders:v3.2.1
        ports:
        - {name: main, containerPort: 7105}
        env:
        - {name: LISTEN, value: ':7105'}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
        readinessProbe:
          grpc: {port: 7105}
          periodSeconds: 4
        livenessProbe:
          grpc: {port: 7105}
          initialDelaySeconds: 12
---
apiVersion: v1
kind: Service
metadata: {name: overdue-reminders}
spec:
  type: ClusterIP
  selector: {app: overdue-reminders}
  ports:
  - {port: 7105, targetPort: 7105}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: fines}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: fines
  labels: {app: fines}
spec:
  replicas: 1
  selector:
    matchLabels: {app: fines}
  template:
    metadata:
      labels: {app: fines}
    spec:
      serviceAccountName: fines
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/library/fines:v3.2.1
        ports:
        - {name: main, containerPort: 7106}
        env:
        - {name: LISTEN, value: ':7106'}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
        readinessProbe:
          grpc: {port: 7106}
          periodSeconds: 4
        livenessProbe:
          grpc: {port: 7106}
          initialDelaySeconds: 12
---
apiVersion: v1
kind: Service
metadata: {name: fines}
spec:
  type: ClusterIP
  selector: {app: fines}
  ports:
  - {port: 7106, targetPort: 7106}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: interlibrary-requests}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: interlibrary-requests
  labels: {app: interlibrary-requests}
spec:
  replicas: 1
  selector:
    matchLabels: {app: interlibrary-requests}
  template:
    metadata:
      labels: {app: interlibrary-requests}
    spec:
      serviceAccountName: interlibrary-requests
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/library/interlibrary-requests:v3.2.1
        ports:
        - {name: main, containerPort: 7107}
        env:
        - {name: LISTEN, value: ':7107'}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
        readinessProbe:
          grpc: {port: 7107}
          periodSeconds: 4
        livenessProbe:
          grpc: {port: 7107}
          initialDelaySeconds: 12
---
apiVersion: v1
kind: Service
metadata: {name: interlibrary-requests}
spec:
  type: ClusterIP
  selector: {app: interlibrary-requests}
  ports:
  - {port: 7107, targetPort: 7107}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: reading-suggestions}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: reading-suggestions
  labels: {app: reading-suggestions}
spec:
  replicas: 1
  selector:
    matchLabels: {app: reading-suggestions}
  template:
    metadata:
      labels: {app: reading-suggestions}
    spec:
      serviceAccountName: reading-suggestions
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/library/reading-suggestions:v3.2.1
        ports:
        - {name: main, containerPort: 7108}
        env:
        - {name: LISTEN, value: ':7108'}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
        readinessProbe:
          grpc: {port: 7108}
          periodSeconds: 4
        livenessProbe:
          grpc: {port: 7108}
          initialDelaySeconds: 12
---
apiVersion: v1
kind: Service
metadata: {name: reading-suggestions}
spec:
  type: ClusterIP
  selector: {app: reading-suggestions}
  ports:
  - {port: 7108, targetPort: 7108}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: opening-hours}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: opening-hours
  labels: {app: opening-hours}
spec:
  replicas: 1
  selector:
    matchLabels: {app: opening-hours}
  template:
    metadata:
      labels: {app: opening-hours}
    spec:
      serviceAccountName: opening-hours
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/library/opening-hours:v3.2.1
        ports:
        - {name: main, containerPort: 7109}
        env:
        - {name: LISTEN, value: ':7109'}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
        readinessProbe:
          grpc: {port: 7109}
          periodSeconds: 4
        livenessProbe:
          grpc: {port: 7109}
          initialDelaySeconds: 12
---
apiVersion: v1
kind: Service
metadata: {name: opening-hours}
spec:
  type: ClusterIP
  selector: {app: opening-hours}
  ports:
  - {port: 7109, targetPort: 7109}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: sessions}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: sessions
  labels: {app: sessions}
spec:
  replicas: 1
  selector:
    matchLabels: {app: sessions}
  template:
    metadata:
      labels: {app: sessions}
    spec:
      serviceAccountName: sessions
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      volumes:
      - name: data
        emptyDir: {}
      containers:
      - name: main
        image: redis:alpine
        ports:
        - {name: main, containerPort: 6379}
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
        readinessProbe:
          tcpSocket: {port: 6379}
          periodSeconds: 4
        livenessProbe:
          tcpSocket: {port: 6379}
          initialDelaySeconds: 12
        volumeMounts:
        - {name: data, mountPath: /data}
---
apiVersion: v1
kind: Service
metadata: {name: sessions}
spec:
  type: ClusterIP
  selector: {app: sessions}
  ports:
  - {port: 6379, targetPort: 6379}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: visitors}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: visitors
  labels: {app: visitors}
spec:
  replicas: 1
  selector:
    matchLabels: {app: visitors}
  template:
    metadata:
      labels: {app: visitors}
    spec:
      serviceAccountName: visitors
      terminationGracePeriodSeconds: 7
      securityContext: {runAsNonRoot: true, runAsUser: 2001, runAsGroup: 2001, fsGroup: 2001}
      initContainers:
      - name: wait-for-portal
        image: busybox:1.36
        env:
        - {name: PORTAL, value: 'portal:80'}
        command:
        - /bin/sh
        - -exc
        - |
          for attempt in $(seq 20); do
            code=$(wget --server-response -O /dev/null "http://$PORTAL/" 2>&1 | awk '/HTTP\// {print $2}')
            [ "${code:-0}" -eq 200 ] && exit 0
            echo "the portal is not up after $attempt attempts"
            sleep 6
          done
          exit 1
      containers:
      - name: main
        image: ghcr.io/kubelab-tests/library/visitors:v3.2.1
        resources:
          requests: {cpu: 120m, memory: 96Mi}
          limits: {cpu: 400m, memory: 192Mi}
        securityContext:
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          privileged: false
          capabilities:
            drop: [ALL]
