apiVersion: batch/v1
kind: CronJob
metadata:
  name: backup
spec:
  schedule: "0 3 * * *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers:
          # Leave this container as it is. It needs the proxy.
          - name: backup
            image: busybox:1.37
            command: [sh, -c, "sleep $DURATION && wget -qO /dev/null http://localhost/ && echo saved"]
            envFrom:
            - configMapRef: {name: database}
          - name: proxy
            image: nginx:1.27
