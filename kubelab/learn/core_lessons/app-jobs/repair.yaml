kind: Task
title: Repair the backup
minutes: 10
manifests: backup
text: |
  The CronJob `backup` runs once a night, and its Jobs never finish. Edit `backup/cronjob.yaml`, so that it runs every two minutes, and each Job completes.
  A backup usually takes 10 seconds, but sometimes three minutes. A slow one must be allowed to finish, and the next must not start beside it.
files: [backup/cronjob.yaml]
start:
  nodes: 1
  with: {dns: false}
  do: |
    kubectl create configmap database --from-literal=DURATION=10
    kubectl apply -f backup/cronjob.yaml
    settle
checks:
- that: a new Job saves the backup
  after: &trial |
    kubectl patch cronjob backup -p '{"spec": {"suspend": true, "jobTemplate": {"spec": {"ttlSecondsAfterFinished": null}}}}'
    kubectl delete jobs --all
    kubectl create job trial --from=cronjob/backup
    skip 45s
  kubectl: logs job/trial -c backup
  matches: saved
  report: [cronjob backup, job trial]
- that: the Job completes after the backup
  after: *trial
  kubectl: get job trial -o jsonpath={.status.succeeded}
  says: 1
  report:
  - cronjob backup
  - job trial
  - pods -l job-name=trial {READY} {STATUS}
- that: a Job starts every two minutes
  after: |
    kubectl patch cronjob backup -p '{"spec": {"successfulJobsHistoryLimit": 9, "jobTemplate": {"spec": {"ttlSecondsAfterFinished": null}}}}'
    kubectl delete jobs --all
    skip 15s
    kubectl delete jobs --all
    skip 6m
  kubectl: get jobs -o name
  count: 3
  report: cronjob backup {SCHEDULE} {SUSPEND}
- that: no Job starts beside a slow one
  after: |
    kubectl patch configmap database -p '{"data": {"DURATION": "600"}}'
    kubectl delete jobs --all
    skip 250s
  kubectl: get cronjob backup -o jsonpath={.status.active[*].kind}
  lacks: Job Job
  report: cronjob backup {.spec.concurrencyPolicy}
- that: a slow Job is allowed to finish
  after: |
    kubectl patch cronjob backup -p '{"spec": {"successfulJobsHistoryLimit": 9, "jobTemplate": {"spec": {"ttlSecondsAfterFinished": null}}}}'
    kubectl patch configmap database -p '{"data": {"DURATION": "180"}}'
    kubectl delete jobs --all
    skip 320s
  kubectl: get jobs
  matches: Complete +1/1 +3m
  report: cronjob backup {.spec.concurrencyPolicy} {.spec.jobTemplate.spec.activeDeadlineSeconds}
- that: no Job from an earlier version of the file is stuck
  after: |
    kubectl patch cronjob backup -p '{"spec": {"suspend": true}}'
    skip 1m
  kubectl: get cronjob backup -o jsonpath={.status.active[*].kind}
  lacks: Job
  report:
  - jobs
  - jobs {STATUS}
- that: the file in backup/ builds all this on a new cluster
  rebuild: backup
hints:
- The proxy must run during the backup, and stop after it. A sidecar differs from an ordinary container in its list, and in one field.
- The first field of a schedule is the minute. `2` means two minutes past the hour, and `*/5` means every five minutes.
- "`concurrencyPolicy` belongs beside `schedule`. A change affects only new Jobs, so delete any old one that is stuck."
solution_files:
  cronjob.yaml: solutions/cronjob.yaml
