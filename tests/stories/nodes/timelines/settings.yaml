# A kubelet's own settings: /var/lib/kubelet/config.yaml, read when it starts.

- fact: A soft threshold makes a condition at once, and costs a pod only after its time.
  steps:
    0:
      - node: node-1
        path: /var/lib/kubelet/config.yaml
        text: |
          apiVersion: kubelet.config.k8s.io/v1beta1
          kind: KubeletConfiguration
          evictionSoft: {memory.available: 1Gi}
          evictionSoftGracePeriod: {memory.available: 30s}
          evictionMaxPodGracePeriod: 5
          evictionPressureTransitionPeriod: 20s
      - stop kubelet/node-1
      - start kubelet/node-1
    1:
      apiVersion: v1
      kind: Pod
      metadata: {name: greedy}
      spec:
        containers:
          - name: c
            image: "kubelab/sleep:1"
            env: [{name: MEMORY, value: 7500Mi}, {name: TERM_DELAY, value: "60"}]
  until: 90
  line: |2
        0  Normal Starting node-1: Starting kubelet.
        0  Normal NodeHasSufficientMemory node-1: Node node-1 status is now: NodeHasSufficientMemory
        0  Normal NodeHasNoDiskPressure node-1: Node node-1 status is now: NodeHasNoDiskPressure
        0  Normal NodeHasSufficientPID node-1: Node node-1 status is now: NodeHasSufficientPID
        0  Normal NodeAllocatableEnforced node-1: Updated Node Allocatable limit across pods
        1  pod greedy: Pending
        1  pod greedy: Pending; c waiting ContainerCreating
        2  pod greedy: Running ready; c running
       10  Normal NodeHasInsufficientMemory node-1: Node node-1 status is now: NodeHasInsufficientMemory
       10  node node-1: MemoryPressure: True KubeletHasInsufficientMemory (kubelet has insufficient memory available)
       40  Warning EvictionThresholdMet node-1: Attempting to reclaim memory
       40  Warning Evicted greedy: The node was low on resource: memory. Threshold quantity: 1Gi, available: 692Mi. Container c was using 7500Mi, request is 0, has larger consumption of memory.
       40  Normal Killing greedy c: Stopping container c
       45  pod greedy: Failed Evicted (The node was low on resource: memory. Threshold quantity: 1Gi, available: 692Mi. Container c was using 7500Mi, request is 0, has larger consumption of memory. ); c terminated 137 Error
       60  node node-1: well
       60  Normal NodeHasSufficientMemory node-1: 2 times

- fact: The longest back-off of restarts can be shorter.
  pod: {containers: [{image: "kubelab/crash:1"}]}
  steps:
    0:
      - node: node-1
        path: /var/lib/kubelet/config.yaml
        text: "{kind: KubeletConfiguration, crashLoopBackOff: {maxContainerRestartPeriod: 15s}}"
      - stop kubelet/node-1
      - start kubelet/node-1
  until: 60
  line: |2
        0  pod web: Pending
        0  Normal Starting node-1: Starting kubelet.
        0  pod web: Pending; c waiting ContainerCreating
        0  Normal NodeHasSufficientMemory node-1: Node node-1 status is now: NodeHasSufficientMemory
        0  Normal NodeHasNoDiskPressure node-1: Node node-1 status is now: NodeHasNoDiskPressure
        0  Normal NodeHasSufficientPID node-1: Node node-1 status is now: NodeHasSufficientPID
        0  Normal NodeAllocatableEnforced node-1: Updated Node Allocatable limit across pods
        1  pod web: Running; c terminated 1 Error
        1  pod web: Running; c terminated 1 Error restarts=1
        2  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
        3  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>))
       11  pod web: Running; c terminated 1 Error restarts=2
       12  Warning BackOff web c: 2 times
       13  pod web: Running; c waiting CrashLoopBackOff restarts=2 (back-off 15s restarting failed container=c pod=web_default(<uid>))
       26  pod web: Running; c terminated 1 Error restarts=3
       27  Warning BackOff web c: 3 times
       28  pod web: Running; c waiting CrashLoopBackOff restarts=3 (…)
       42  pod web: Running; c terminated 1 Error restarts=4
       42  Warning BackOff web c: 4 times
       43  pod web: Running; c waiting CrashLoopBackOff restarts=4 (…)
       57  pod web: Running; c terminated 1 Error restarts=5
       57  Warning BackOff web c: 5 times
       58  pod web: Running; c waiting CrashLoopBackOff restarts=5 (…)

- fact: Several images can be pulled at a time.
  starts: true
  steps:
    0:
      - node: node-1
        path: /var/lib/kubelet/config.yaml
        text: "{kind: KubeletConfiguration, serializeImagePulls: false, maxPods: 2}"
      - stop kubelet/node-1
      - start kubelet/node-1
    1:
      - {apiVersion: v1, kind: Pod, metadata: {name: one}, spec: {nodeName: node-1, containers: [{name: c, image: "redis:7"}]}}
      - {apiVersion: v1, kind: Pod, metadata: {name: two}, spec: {nodeName: node-1, containers: [{name: c, image: "memcached:1"}]}}
      - {apiVersion: v1, kind: Pod, metadata: {name: three}, spec: {nodeName: node-1, containers: [{name: c, image: "nginx:1"}]}}
  until: 10
  line: |2
        0  Normal Starting node-1: Starting kubelet.
        0  Normal NodeHasSufficientMemory node-1: Node node-1 status is now: NodeHasSufficientMemory
        0  Normal NodeHasNoDiskPressure node-1: Node node-1 status is now: NodeHasNoDiskPressure
        0  Normal NodeHasSufficientPID node-1: Node node-1 status is now: NodeHasSufficientPID
        0  Normal NodeAllocatableEnforced node-1: Updated Node Allocatable limit across pods
        1  pod one: Pending
        1  pod one: Pending; c waiting ContainerCreating
        1  pod two: Pending
        1  pod two: Pending; c waiting ContainerCreating
        1  pod three: Pending
        1  Warning OutOfpods three: Node didn't have enough resource: pods, requested: 1, used: 2, capacity: 2
        1  pod three: Failed OutOfpods (Pod was rejected: Node didn't have enough resource: pods, requested: 1, used: 2, capacity: 2)
        1  Normal Pulling one c: Pulling image "redis:7"
        1  Normal Pulling two c: Pulling image "memcached:1"
        3  Normal Pulled one c: Successfully pulled image "redis:7" in 2.002s (2.004s including waiting). Image size: 45366314 bytes.
        3  Normal Pulled two c: Successfully pulled image "memcached:1" in 2.002s (2.004s including waiting). Image size: 33128550 bytes.
        3  Normal Created one c: Container created
        3  Normal Created two c: Container created
        4  Normal Started one c: Container started
        4  pod one: Running ready; c running
        4  Normal Started two c: Container started
        4  pod two: Running ready; c running
