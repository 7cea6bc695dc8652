# Nodes that fall silent, come back, run short, or are switched off.

- fact: Ten seconds without power are noticed by nobody but the pods.
  nodes: 3
  pod: {nodeName: node-1}
  steps: {10: "stop_node node-1", 20: "start_node node-1"}
  until: 60
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       20  Normal Starting node-1: Starting kubelet.
       20  pod web: Running; c terminated 255 Unknown
       20  Normal NodeHasSufficientMemory node-1: Node node-1 status is now: NodeHasSufficientMemory
       20  Normal NodeHasNoDiskPressure node-1: Node node-1 status is now: NodeHasNoDiskPressure
       20  Normal NodeHasSufficientPID node-1: Node node-1 status is now: NodeHasSufficientPID
       20  Normal NodeAllocatableEnforced node-1: Updated Node Allocatable limit across pods
       20  Warning Rebooted node-1: Node node-1 has been rebooted, boot id: <uid>
       20  Normal SandboxChanged web: Pod sandbox changed, it will be killed and re-created.
       21  pod web: Running ready; c running restarts=1

- fact: A silent node is doubted after 50 s; if it returns within 5 minutes, its pods stay.
  nodes: 3
  pod: {nodeName: node-1}
  steps: {10: "stop_node node-1", 120: "start_node node-1"}
  until: 150
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       59  node node-1: MemoryPressure DiskPressure PIDPressure Ready: Unknown NodeStatusUnknown (Kubelet stopped posting node status.)
       59  Normal NodeNotReady node-1: Node node-1 status is now: NodeNotReady
       59  Warning NodeNotReady web: Node is not ready
       59  pod web: Running; c running
      120  Normal Starting node-1: Starting kubelet.
      120  pod web: Running; c terminated 255 Unknown
      120  Normal NodeHasSufficientMemory node-1: Node node-1 status is now: NodeHasSufficientMemory
      120  Normal NodeHasNoDiskPressure node-1: Node node-1 status is now: NodeHasNoDiskPressure
      120  Normal NodeHasSufficientPID node-1: Node node-1 status is now: NodeHasSufficientPID
      120  Normal NodeAllocatableEnforced node-1: Updated Node Allocatable limit across pods
      120  Warning Rebooted node-1: Node node-1 has been rebooted, boot id: <uid>
      120  Normal NodeReady node-1: Node node-1 status is now: NodeReady
      120  node node-1: well
      120  Normal SandboxChanged web: Pod sandbox changed, it will be killed and re-created.
      120  Normal NodeHasSufficientMemory node-1: 2 times
      120  Normal NodeHasNoDiskPressure node-1: 2 times
      120  Normal NodeHasSufficientPID node-1: 2 times
      121  pod web: Running ready; c running restarts=1

- fact: After 5 minutes the pods of a silent node are deleted, and linger until it returns.
  nodes: 3
  apply:
    - apiVersion: v1
      kind: Pod
      metadata: {name: hasty}
      spec:
        nodeName: node-1
        containers: [{name: c, image: "nginx:1"}]
        tolerations:
          - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 20}
  pod: {nodeName: node-1}
  steps: {10: "stop_node node-1", 500: "start_node node-1"}
  until: 520
  line: |2
        0  pod hasty: Pending
        0  pod hasty: Pending; c waiting ContainerCreating
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod hasty: Running ready; c running
        1  pod web: Running ready; c running
       59  node node-1: MemoryPressure DiskPressure PIDPressure Ready: Unknown NodeStatusUnknown (Kubelet stopped posting node status.)
       59  Normal NodeNotReady node-1: Node node-1 status is now: NodeNotReady
       59  Warning NodeNotReady hasty: Node is not ready
       59  pod hasty: Running; c running
       59  Warning NodeNotReady web: Node is not ready
       59  pod web: Running; c running
       79  pod hasty: Running deleting 30s; c running
      359  pod web: Running deleting 30s; c running
      500  Normal Starting node-1: Starting kubelet.
      500  pod hasty: Failed deleting 30s; c terminated 255 Unknown
      500  pod web: Failed deleting 30s; c terminated 255 Unknown
      500  Normal NodeHasSufficientMemory node-1: Node node-1 status is now: NodeHasSufficientMemory
      500  Normal NodeHasNoDiskPressure node-1: Node node-1 status is now: NodeHasNoDiskPressure
      500  Normal NodeHasSufficientPID node-1: Node node-1 status is now: NodeHasSufficientPID
      500  Normal NodeAllocatableEnforced node-1: Updated Node Allocatable limit across pods
      500  Warning Rebooted node-1: Node node-1 has been rebooted, boot id: <uid>
      500  Normal NodeReady node-1: Node node-1 status is now: NodeReady
      500  node node-1: well
      500  pod hasty: Failed deleting 0s; c terminated 255 Unknown
      500  pod web: Failed deleting 0s; c terminated 255 Unknown
      500  Normal NodeHasSufficientMemory node-1: 2 times
      500  Normal NodeHasNoDiskPressure node-1: 2 times
      500  Normal NodeHasSufficientPID node-1: 2 times
      500  pod hasty: gone
      500  pod web: gone

- fact: A cut network looks like a dead node; the containers run on and are not restarted.
  nodes: 3
  pod: {nodeName: node-1}
  steps: {10: "partition node-1", 100: "heal"}
  until: 120
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       59  node node-1: MemoryPressure DiskPressure PIDPressure Ready: Unknown NodeStatusUnknown (Kubelet stopped posting node status.)
       59  Normal NodeNotReady node-1: Node node-1 status is now: NodeNotReady
       59  Warning NodeNotReady web: Node is not ready
       59  pod web: Running; c running
      103  pod web: Running ready; c running
      109  node node-1: well
      109  Normal NodeReady node-1: 2 times
      109  Normal NodeHasSufficientMemory node-1: Node node-1 status is now: NodeHasSufficientMemory
      109  Normal NodeHasNoDiskPressure node-1: Node node-1 status is now: NodeHasNoDiskPressure
      109  Normal NodeHasSufficientPID node-1: Node node-1 status is now: NodeHasSufficientPID

- fact: A kubelet that restarts leaves its containers alone.
  nodes: 3
  pod: {nodeName: node-1}
  steps: {10: "stop kubelet/node-1", 15: "start kubelet/node-1"}
  until: 60
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       15  Normal Starting node-1: Starting kubelet.
       15  Normal NodeHasSufficientMemory node-1: Node node-1 status is now: NodeHasSufficientMemory
       15  Normal NodeHasNoDiskPressure node-1: Node node-1 status is now: NodeHasNoDiskPressure
       15  Normal NodeHasSufficientPID node-1: Node node-1 status is now: NodeHasSufficientPID
       15  Normal NodeAllocatableEnforced node-1: Updated Node Allocatable limit across pods

- fact: Without its runtime a node is not ready, and says so itself; its containers run on.
  nodes: 3
  pod: {nodeName: node-1}
  steps: {10: "stop runtime/node-1", 60: "start runtime/node-1"}
  until: 90
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       39  Normal NodeNotReady node-1: Node node-1 status is now: NodeNotReady
       39  node node-1: Ready: False KubeletNotReady (container runtime is down)
       59  Warning ContainerGCFailed node-1: rpc error: code = Unavailable desc = connection error: desc = "transport: Error while dialing: dial unix /var/run/containerd/containerd.sock: connect: no such file or directory"
       69  node node-1: well
       69  Normal NodeReady node-1: 2 times

- fact: A full disk costs first unused images, then one pod every 10 s; the condition stays 5 minutes.
  nodes: 3
  apply:
    - {apiVersion: v1, kind: Pod, metadata: {name: other}, spec: {nodeName: node-1, containers: [{name: c, image: "nginx:1"}]}}
  pod: {nodeName: node-1}
  steps: {5: "fill_disk node-1", 60: "free_disk node-1"}
  until: 380
  line: |2
        0  pod other: Pending
        0  pod other: Pending; c waiting ContainerCreating
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod other: Running ready; c running
        1  pod web: Running ready; c running
        9  Warning EvictionThresholdMet node-1: Attempting to reclaim ephemeral-storage
        9  Normal NodeHasDiskPressure node-1: Node node-1 status is now: NodeHasDiskPressure
        9  node node-1: DiskPressure: True KubeletHasDiskPressure (kubelet has disk pressure)
       19  Warning EvictionThresholdMet node-1: 2 times
       19  Warning Evicted other: The node was low on resource: ephemeral-storage. Threshold quantity: 10Gi, available: 0.
       19  Normal Killing other c: Stopping container c
       19  pod other: Failed Evicted (The node was low on resource: ephemeral-storage. Threshold quantity: 10Gi, available: 0. ); c terminated 0 Completed
       29  Warning EvictionThresholdMet node-1: 3 times
       29  Warning Evicted web: The node was low on resource: ephemeral-storage. Threshold quantity: 10Gi, available: 0.
       29  Normal Killing web c: Stopping container c
       29  pod web: Failed Evicted (…); c terminated 0 Completed
       39  Warning EvictionThresholdMet node-1: 4 times
       49  Warning EvictionThresholdMet node-1: 5 times
       59  Warning EvictionThresholdMet node-1: 6 times
      359  node node-1: well
      359  Normal NodeHasNoDiskPressure node-1: Node node-1 status is now: NodeHasNoDiskPressure

- fact: A node without process numbers ends pods, too.
  nodes: 3
  pod: {nodeName: node-1}
  steps: {5: "take_pids node-1", 30: "free_pids node-1"}
  until: 350
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
        9  Warning EvictionThresholdMet node-1: Attempting to reclaim pids
        9  Warning Evicted web: The node was low on resource: pids. Threshold quantity: 3276, available: 0.
        9  Normal Killing web c: Stopping container c
        9  Normal NodeHasInsufficientPID node-1: Node node-1 status is now: NodeHasInsufficientPID
        9  node node-1: PIDPressure: True KubeletHasInsufficientPID (kubelet has insufficient PID available)
        9  pod web: Failed Evicted (The node was low on resource: pids. Threshold quantity: 3276, available: 0. ); c terminated 0 Completed
       19  Warning EvictionThresholdMet node-1: 2 times
       29  Warning EvictionThresholdMet node-1: 3 times
      329  node node-1: well
      329  Normal NodeHasSufficientPID node-1: Node node-1 status is now: NodeHasSufficientPID

- fact: A machine that is switched off in good order ends ordinary pods first, then critical ones.
  nodes: 3
  apply:
    - apiVersion: v1
      kind: Pod
      metadata: {name: critical}
      spec: {nodeName: node-1, priorityClassName: system-node-critical, containers: [{name: c, image: "nginx:1"}]}
  pod: {nodeName: node-1, containers: [{env: {TERM_DELAY: 50}}]}
  steps: {10: "shutdown_node node-1"}
  until: 110
  line: |2
        0  pod critical: Pending
        0  pod critical: Pending; c waiting ContainerCreating
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod critical: Running ready; c running
        1  pod web: Running ready; c running
       10  Normal NodeShutdown node-1: Shutdown manager detected shutdown event
       10  Normal NodeNotReady node-1: Node node-1 status is now: NodeNotReady
       10  node node-1: Ready: False KubeletNotReady (node is shutting down)
       10  Normal Killing web c: Stopping container c
       30  Normal Killing critical c: Stopping container c
       30  pod web: Failed Terminated (Pod was terminated in response to imminent node shutdown.); c terminated 137 Error
       30  pod critical: Failed Terminated (…); c terminated 0 Completed
       89  node node-1: MemoryPressure DiskPressure PIDPressure Ready: Unknown NodeStatusUnknown (Kubelet stopped posting node status.)

- fact: A static pod runs without anybody's wish; who deletes its mirror sees another one.
  steps:
    1:
      node: node-1
      path: /etc/kubernetes/manifests/web.yaml
      text: "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: c, image: 'nginx:1'}]}}"
    10: "kubectl delete pod web-node-1 --wait=false"
    20: {node: node-1, path: /etc/kubernetes/manifests/web.yaml}
  until: 30
  line: |2
        1  pod web-node-1: Pending
        1  pod web-node-1: Pending; c waiting ContainerCreating
        2  pod web-node-1: Running ready; c running
       10  pod web-node-1: Running ready deleting 30s; c running
       10  pod web-node-1: Running ready deleting 0s; c running
       10  pod web-node-1: gone
       10  pod web-node-1: Pending
       10  pod web-node-1: Running ready; c running
       20  Normal Killing web-node-1 c: Stopping container c
       20  pod web-node-1: Running; c terminated 0 Completed
       20  pod web-node-1: Running deleting 0s; c terminated 0 Completed
       20  pod web-node-1: gone

- fact: After a power cut a pod that is never restarted has failed.
  pod: {restartPolicy: Never, nodeName: node-1}
  steps: {10: "stop_node node-1", 20: "start_node node-1"}
  until: 25
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       20  Normal Starting node-1: Starting kubelet.
       20  pod web: Running; c terminated 255 Unknown
       20  Normal NodeHasSufficientMemory node-1: Node node-1 status is now: NodeHasSufficientMemory
       20  Normal NodeHasNoDiskPressure node-1: Node node-1 status is now: NodeHasNoDiskPressure
       20  Normal NodeHasSufficientPID node-1: Node node-1 status is now: NodeHasSufficientPID
       20  Normal NodeAllocatableEnforced node-1: Updated Node Allocatable limit across pods
       20  Warning Rebooted node-1: Node node-1 has been rebooted, boot id: <uid>
       20  pod web: Failed; c terminated 255 Unknown

- fact: After a power cut init containers run again, what had succeeded does not.
  pod:
    nodeName: node-1
    restartPolicy: OnFailure
    initContainers: [{name: i, image: "kubelab/job:1"}]
    containers: [{image: "kubelab/job:1"}, {name: d}]
  steps: {10: "stop_node node-1", 20: "start_node node-1"}
  until: 25
  line: |2
        0  pod web: Pending
        0  pod web: Pending; i waiting PodInitializing; c waiting PodInitializing; d waiting PodInitializing
        1  pod web: Pending; i running; c waiting PodInitializing; d waiting PodInitializing
        2  pod web: Pending; i terminated 0 Completed; c waiting PodInitializing; d waiting PodInitializing
        2  pod web: Pending; i terminated 0 Completed; c running; d waiting PodInitializing
        2  pod web: Running ready; i terminated 0 Completed; c running; d running
        4  pod web: Running; i terminated 0 Completed; c terminated 0 Completed; d running
       20  Normal Starting node-1: Starting kubelet.
       20  pod web: Running; i terminated 0 Completed; c terminated 0 Completed; d terminated 255 Unknown
       20  Normal NodeHasSufficientMemory node-1: Node node-1 status is now: NodeHasSufficientMemory
       20  Normal NodeHasNoDiskPressure node-1: Node node-1 status is now: NodeHasNoDiskPressure
       20  Normal NodeHasSufficientPID node-1: Node node-1 status is now: NodeHasSufficientPID
       20  Normal NodeAllocatableEnforced node-1: Updated Node Allocatable limit across pods
       20  Warning Rebooted node-1: Node node-1 has been rebooted, boot id: <uid>
       20  Normal SandboxChanged web: Pod sandbox changed, it will be killed and re-created.
       21  pod web: Pending; i running restarts=1; c terminated 0 Completed; d terminated 255 Unknown
       22  pod web: Running; i terminated 0 Completed restarts=1; c terminated 0 Completed; d terminated 255 Unknown
       22  pod web: Running; i terminated 0 Completed restarts=1; c terminated 0 Completed; d running restarts=1

- fact: Without a runtime nothing can be stopped; that waits until it is back.
  pod: {nodeName: node-1}
  steps: {3: "stop runtime/node-1", 5: "kubectl delete pod web --wait=false", 20: "start runtime/node-1"}
  until: 25
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
        5  pod web: Running ready deleting 30s; c running
        5  Normal Killing web c: Stopping container c
        5  Warning FailedKillPod web: error killing pod: [failed to "KillContainer" for "c" with KillContainerError: "rpc error: code = Unavailable desc = connection error: desc = \"transport: Error while dialing: dial unix /var/run/containerd/containerd.sock: connect: no such file or directory\"", failed to "KillPodSandbox" for "<uid>" with KillPodSandboxError: "rpc error: code = Unavailable desc = connection error: desc = \"transport: Error while dialing: dial unix /var/run/containerd/containerd.sock: connect: no such file or directory\""]
       21  pod web: Succeeded deleting 30s; c terminated 0 Completed
       21  pod web: Succeeded deleting 0s; c terminated 0 Completed
       21  pod web: gone
