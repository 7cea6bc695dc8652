apiVersion: batch/v1
kind: CronJob
metadata:
  name: backup
spec:
  schedule: "*/2 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
          - name: backup
            image: busybox:1.37
            command: [sh, -c, "sleep $DURATION && wget -qO /dev/null http://localhost/ && echo saved"]
            envFrom:
            - configMapRef: {name: database}
          initContainers:
          - name: proxy
            image: nginx:1.27
            restartPolicy: Always
