apiVersion: batch/v1
kind: Job
metadata:
  name: report
spec:
  template:
    spec:
      restartPolicy: Never
      containers:
      - name: report
        image: busybox:1.37
        command: [sh, -c, "sleep 5; echo 42 orders today"]
      - name: proxy
        image: nginx:1.27
