about: The status of a Job is validated, whichever controller writes it
steps:
- create:
  - {apiVersion: batch/v1, kind: Job, metadata: {name: j}, spec: {managedBy: example.com/other, template: &template {spec: {restartPolicy: Never, containers: [{name: c, image: nginx}]}}}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: i}, spec: {managedBy: example.com/other, completionMode: Indexed, completions: 4, backoffLimitPerIndex: 1, template: *template}}
- {patch: jobs/j/status, to: {status: {conditions: [{type: Failed, status: "True"}]}}}
- {patch: jobs/j/status, to: {status: {active: 1, terminating: 1, uncountedTerminatedPods: {failed: [a]}, conditions: [{type: Complete, status: "True"}, {type: Failed, status: "True"}, {type: FailureTarget, status: "True"}]}}}
- {patch: jobs/j/status, to: {status: {failed: -1, ready: 2, completedIndexes: "0", failedIndexes: "0", uncountedTerminatedPods: {succeeded: [a, ""], failed: [a]}}}}
- {patch: jobs/j/status, to: {status: {startTime: "2030-01-02T00:00:00Z", completionTime: "2030-01-01T00:00:00Z"}}}
- {patch: jobs/j/status, to: {status: {startTime: "2030-01-01T00:00:00Z", failed: 2, succeeded: 1, conditions: [{type: FailureTarget, status: "True"}]}}}
- {patch: jobs/j/status, to: {status: {startTime: null, failed: 1, succeeded: 0, conditions: null}}}
- {patch: jobs/j/status, to: {status: {startTime: "2030-01-03T00:00:00Z"}}}
- {patch: jobs/j/status, to: {status: {conditions: [{type: FailureTarget, status: "True"}, {type: Failed, status: "True"}, {type: SuccessCriteriaMet, status: "True"}]}}}
- {patch: jobs/i/status, to: {status: {completedIndexes: "0-2", failedIndexes: "2,3"}}}
- {patch: jobs/i/status, to: {status: {completedIndexes: "7", failedIndexes: "x"}}}
- {patch: jobs/i/status, to: {status: {startTime: "2030-01-01T00:00:00Z", completionTime: "2030-01-02T00:00:00Z", conditions: [{type: SuccessCriteriaMet, status: "True"}, {type: Complete, status: "True"}]}}}
- {patch: jobs/i/status, to: {status: {completionTime: "2030-01-03T00:00:00Z", conditions: [{type: Complete, status: "True"}]}}}
- delete: jobs/j
- {delete: jobs/i, propagationPolicy: Background}
