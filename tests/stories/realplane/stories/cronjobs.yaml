about: CronJobs with their defaults, time zones, changes and errors
steps:
- create:
  - {apiVersion: batch/v1, kind: CronJob, metadata: {name: later}, spec: {schedule: "0 0 1 1 *", timeZone: Europe/Berlin, jobTemplate: {metadata: {labels: {a: b}, annotations: {c: d}}, spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox, command: [sh, -c, exit 0]}]}}}}}}
  - {apiVersion: batch/v1, kind: CronJob, metadata: {name: a}, spec: {schedule: "61 * * * *", concurrencyPolicy: Sometimes, timeZone: Mars/Base, successfulJobsHistoryLimit: -1, startingDeadlineSeconds: -1, jobTemplate: {spec: {template: {spec: {containers: [{name: c, image: busybox}]}}}}}}
  - {apiVersion: batch/v1, kind: CronJob, metadata: {name: b}, spec: {schedule: "TZ=UTC 0 0 * * *", timeZone: "", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox}]}}}}}}
  - {apiVersion: batch/v1, kind: CronJob, metadata: {name: c}, spec: {schedule: "", timeZone: local, jobTemplate: {spec: {manualSelector: true, selector: {matchLabels: {a: b}}, template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox}]}}}}}}
  - {apiVersion: batch/v1, kind: CronJob, metadata: {name: a-name-that-is-much-too-long-for-a-cronjob-as-it-adds-11-chars}, spec: {schedule: "@daily", jobTemplate: {spec: {template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox}]}}}}}}
- see: cronjobs
- kubectl: create job now --from=cronjob/later
- until: jobs/now status.succeeded=1
- see: jobs cronjobs events
- kubectl: get cronjobs
- kubectl: describe cronjob later
- patch: cronjobs/later
  to: {spec: {schedule: "@hourly", suspend: true, timeZone: null}}
- patch: cronjobs/later
  to: {spec: {schedule: hourly}}
- kubectl: create cronjob cli --image=busybox --schedule="*/5 * * * *" -- sh -c "exit 0"
- see: cronjobs
- delete: cronjobs/later
  propagationPolicy: Foreground
- see: jobs cronjobs
