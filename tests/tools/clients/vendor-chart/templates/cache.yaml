apiVersion: v1
kind: Secret
metadata: {name: cache}
stringData: {password: sesame}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: cache}
data:
  cache.conf: appendonly yes
  start.sh: |
    #!/bin/bash
    find_port() {
      name=$(echo "${1^^}_PORT" | sed "s/-/_/g")
      echo "${!name}"
    }
    [[ -f $SECRET_FILE ]] && export SECRET="$(< "$SECRET_FILE")"
    cp /scripts/cache.conf /opt/bitnami/redis/etc/cache.conf
    OPTIONS=("--port" "$(find_port cache)")
    OPTIONS+=("--requirepass" "$SECRET" "--include" /opt/bitnami/redis/etc/cache.conf)
    exec redis-server "${OPTIONS[@]}"
  ask.sh: |
    #!/bin/bash
    export REDISCLI_AUTH="$(< "$SECRET_FILE")"
    reply=$(
      timeout -s 15 "$1" \
      redis-cli -h localhost -p "$CACHE_PORT" ping
    )
    [ "$(echo $reply | awk '{print $1;}')" = PONG ]
  probe.sh: |
    status=0
    "$(dirname "$0")/ask.sh" $1 || status=$?
    exit $status
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cache}
spec:
  selector: {matchLabels: {app: cache}}
  template:
    metadata: {labels: {app: cache}}
    spec:
      securityContext: {fsGroup: 1001}
      containers:
      - name: redis
        image: bitnami/redis:8.2.1-debian-12-r0
        {{ include "restricted" . }}
        command: [/bin/bash, -ec, /scripts/start.sh]
        env:
        - {name: CACHE_PORT, value: "6380"}
        - {name: SECRET_FILE, value: /secret/password}
        readinessProbe:
          periodSeconds: 2
          exec: {command: [/bin/bash, -ec, /scripts/probe.sh 1]}
        volumeMounts:
        - {name: scripts, mountPath: /scripts}
        - {name: secret, mountPath: /secret/}
        - {name: scratch, mountPath: /opt/bitnami/redis/etc/, subPath: etc}
        - {name: data, mountPath: /data}
      volumes:
      - {name: scripts, configMap: {name: cache, defaultMode: 0755}}
      - {name: secret, secret: {secretName: cache}}
      - {name: scratch, emptyDir: {}}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
