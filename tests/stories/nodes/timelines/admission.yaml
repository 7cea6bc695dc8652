# What a node refuses: pods that somebody has put there past the scheduler.

- fact: More cpu than there is.
  pod: {nodeName: node-1, containers: [{resources: {requests: {cpu: "9"}}}]}
  until: 5
  line: |2
        0  pod web: Pending
        0  pod web: Failed OutOfcpu (Pod was rejected: Node didn't have enough resource: cpu, requested: 9000, used: 0, capacity: 4000)
        0  Warning OutOfcpu web: Node didn't have enough resource: cpu, requested: 9000, used: 0, capacity: 4000

- fact: More memory than there is.
  pod: {nodeName: node-1, containers: [{resources: {requests: {memory: 9Gi}}}]}
  until: 5
  line: |2
        0  pod web: Pending
        0  pod web: Failed OutOfmemory (Pod was rejected: Node didn't have enough resource: memory, requested: 9663676416, used: 0, capacity: 8589934592)
        0  Warning OutOfmemory web: Node didn't have enough resource: memory, requested: 9663676416, used: 0, capacity: 8589934592

- fact: A node without the label that the pod wants.
  pod: {nodeName: node-1, nodeSelector: {disk: ssd}}
  until: 5
  line: |2
        0  pod web: Pending
        0  pod web: Failed NodeAffinity (Pod was rejected: Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector)
        0  Warning NodeAffinity web: Predicate NodeAffinity failed: node(s) didn't match Pod's node affinity/selector

- fact: A port of the node that is taken.
  apply:
    - apiVersion: v1
      kind: Pod
      metadata: {name: one}
      spec: {nodeName: node-1, containers: [{name: c, image: "nginx:1", ports: [{containerPort: 80, hostPort: 80}]}]}
  steps:
    5:
      apiVersion: v1
      kind: Pod
      metadata: {name: two}
      spec: {nodeName: node-1, containers: [{name: c, image: "nginx:1", ports: [{containerPort: 80, hostPort: 80}]}]}
  until: 10
  line: |2
        0  pod one: Pending
        0  pod one: Pending; c waiting ContainerCreating
        1  pod one: Running ready; c running
        5  pod two: Pending
        5  Warning NodePorts two: Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports
        5  pod two: Failed NodePorts (Pod was rejected: Predicate NodePorts failed: node(s) didn't have free ports for the requested pod ports)

- fact: A taint with NoExecute.
  steps:
    1: "kubectl taint node node-1 dedicated=gpu:NoExecute"
    3:
      apiVersion: v1
      kind: Pod
      metadata: {name: two}
      spec: {nodeName: node-1, containers: [{name: c, image: "nginx:1"}]}
  until: 10
  line: |2
        3  pod two: Pending
        3  pod two: Failed TaintToleration (Pod was rejected: Predicate TaintToleration failed: node(s) had untolerated taint(s) {dedicated: gpu})
        3  Warning TaintToleration two: Predicate TaintToleration failed: node(s) had untolerated taint(s) {dedicated: gpu}
        3  pod two: Failed deleting 0s TaintToleration (…)
        3  pod two: gone

- fact: Another operating system.
  pod: {os: {name: windows}, nodeName: node-1}
  until: 5
  line: |2
        0  pod web: Pending
        0  pod web: Failed PodOSNotSupported (Pod was rejected: Failed to admit pod as the OS field doesn't match node OS)
        0  Warning PodOSNotSupported web: Failed to admit pod as the OS field doesn't match node OS

- fact: A critical pod that does not fit costs others their place, as few as possible.
  apply:
    - {apiVersion: v1, kind: Pod, metadata: {name: small}, spec: {containers: [{name: c, image: "kubelab/sleep:1", resources: {requests: {cpu: 500m}}}]}}
    - {apiVersion: v1, kind: Pod, metadata: {name: large}, spec: {containers: [{name: c, image: "kubelab/sleep:1", resources: {requests: {cpu: "3"}}, env: [{name: TERM_DELAY, value: "5"}]}]}}
  steps:
    5: {apiVersion: v1, kind: Pod, metadata: {name: critical}, spec: {nodeName: node-1, priorityClassName: system-node-critical, containers: [{name: c, image: "nginx:1", resources: {requests: {cpu: "2"}}}]}}
  until: 20
  line: |2
        0  pod small: Pending
        0  pod small: Pending; c waiting ContainerCreating
        0  pod large: Pending
        0  pod large: Pending; c waiting ContainerCreating
        1  pod small: Running ready; c running
        1  pod large: Running ready; c running
        5  pod critical: Pending
        5  Warning Preempting large: Preempted in order to admit critical pod
        5  Normal Killing large c: Stopping container c
       10  pod critical: Pending; c waiting ContainerCreating
       10  pod large: Failed Preempting (Preempted in order to admit critical pod); c terminated 0 Completed
       11  pod critical: Running ready; c running

- fact: A setting of the machine's kernel that could reach others.
  pod: {nodeName: node-1, securityContext: {sysctls: [{name: kernel.msgmax, value: "65536"}]}}
  until: 5
  line: |2
        0  pod web: Pending
        0  pod web: Failed SysctlForbidden (Pod was rejected: forbidden sysctl: "kernel.msgmax" not allowlisted)
        0  Warning SysctlForbidden web: forbidden sysctl: "kernel.msgmax" not allowlisted

- fact: Who was deleted by force takes no port any more.
  apply:
    - apiVersion: v1
      kind: Pod
      metadata: {name: one}
      spec: {nodeName: node-1, containers: [{name: c, image: "busybox:1", command: [sleep, "99"], ports: [{containerPort: 80, hostPort: 80}]}]}
  steps:
    5: "kubectl delete pod one --force --grace-period=0"
    6:
      apiVersion: v1
      kind: Pod
      metadata: {name: two}
      spec: {nodeName: node-1, containers: [{name: c, image: "nginx:1", ports: [{containerPort: 80, hostPort: 80}]}]}
  until: 10
  line: |2
        0  pod one: Pending
        0  pod one: Pending; c waiting ContainerCreating
        1  pod one: Running ready; c running
        5  pod one: Running ready deleting 0s; c running
        5  pod one: gone
        5  Normal Killing one c: Stopping container c
        6  pod two: Pending
        6  pod two: Pending; c waiting ContainerCreating
        7  pod two: Running ready; c running
