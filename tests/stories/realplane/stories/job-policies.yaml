about: A Job's policies decide when it has failed, succeeded, is suspended and replaced
steps:
- create:
  - apiVersion: batch/v1
    kind: Job
    metadata: {name: failjob}
    spec:
      backoffLimit: 3
      podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {containerName: c, operator: In, values: [42, 43]}}, {action: Ignore, onPodConditions: [{type: DisruptionTarget}]}]}
      template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox, command: [sh, -c, exit 42]}]}}
  - apiVersion: batch/v1
    kind: Job
    metadata: {name: success}
    spec:
      completions: 4
      parallelism: 1
      completionMode: Indexed
      successPolicy: {rules: [{succeededIndexes: 0-1, succeededCount: 1}]}
      template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox, command: [sh, -c, exit 0]}]}}
  - apiVersion: batch/v1
    kind: Job
    metadata: {name: limit}
    spec: {backoffLimit: 0, template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox, command: [sh, -c, exit 1]}]}}}
  - apiVersion: batch/v1
    kind: Job
    metadata: {name: deadline}
    spec: {activeDeadlineSeconds: 3, template: {spec: {restartPolicy: Never, containers: [{name: c, image: nginx}]}}}
  - apiVersion: batch/v1
    kind: Job
    metadata: {name: paused}
    spec: {suspend: true, parallelism: 2, template: {spec: {restartPolicy: Never, containers: [{name: c, image: nginx}]}}}
  - apiVersion: batch/v1
    kind: Job
    metadata: {name: many}
    spec: {completions: 5, parallelism: 2, maxFailedIndexes: 1, backoffLimitPerIndex: 0, completionMode: Indexed, template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox, command: [sh, -c, sleep 1; exit 2]}]}}}
  - apiVersion: batch/v1
    kind: Job
    metadata: {name: foreign}
    spec: {managedBy: example.com/other, template: {spec: {restartPolicy: Never, containers: [{name: c, image: nginx}]}}}
- sleep: 12
- see: jobs pods events
- patch: jobs/paused
  to: {spec: {suspend: false}}
- until: jobs/paused status.active=2
- see: jobs pods
- patch: jobs/paused
  to: {spec: {parallelism: 1}}
- see: jobs pods
- patch: jobs/paused
  to: {spec: {suspend: true}}
- see: jobs pods events
- kubectl: get jobs
- kubectl: describe job failjob
- patch: jobs/paused
  to: {spec: {completions: 3}}
- patch: jobs/paused
  to: {spec: {template: {spec: {nodeSelector: {a: b}}}}}
- patch: jobs/failjob
  to: {spec: {template: {spec: {containers: [{name: c, image: other}]}}}}
- create:
  - {apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: {podFailurePolicy: {rules: [{action: Explode, onExitCodes: {operator: In, values: [0, 3, 2]}}, {action: FailIndex, onPodConditions: [{type: X, status: "False"}]}, {action: Ignore}]}, template: {spec: {restartPolicy: OnFailure, containers: [{name: c, image: nginx}]}}}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: b}, spec: {completionMode: Indexed, successPolicy: {rules: [{succeededIndexes: "3-1"}, {}]}, maxFailedIndexes: 4, backoffLimit: -1, ttlSecondsAfterFinished: -1, template: {spec: {restartPolicy: Always, containers: [{name: c, image: nginx}]}}}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: c}, spec: {podReplacementPolicy: Soon, manualSelector: true, managedBy: x, template: {spec: {restartPolicy: Never, containers: [{name: c, image: nginx}]}}}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: gone}, spec: {ttlSecondsAfterFinished: 1, template: {spec: {restartPolicy: Never, containers: [{name: c, image: busybox, command: [sh, -c, exit 0]}]}}}}
- sleep: 8
- kubectl: get jobs -o name
- kubectl: create job copy --image=busybox -- sh -c "exit 0"
- kubectl: wait --for=condition=complete job/copy --timeout=30s
- kubectl: delete job copy
accept:
  "startTime|paused Suspended|13 patch jobs/paused": 1.36 forgets when a Job began that is suspended, and lets its pods change
  "14 patch jobs/failjob": 1.36 has more fields to show
