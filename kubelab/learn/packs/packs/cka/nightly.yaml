apiVersion: lab.example.com/v1
kind: Backup
metadata: {name: nightly}
spec: {schedule: 0 2 * * *, keep: 7}
