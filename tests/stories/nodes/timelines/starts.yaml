# From bound to running: the order of things, init containers and sidecars.

- fact: A pod is Pending until its containers run; it has its address before its image is pulled.
  pod: {containers: [{image: "redis:7"}]}
  starts: true
  until: 10
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        0  Normal Scheduled web: Successfully assigned default/web to node-1
        0  Normal Pulling web c: Pulling image "redis:7"
        2  Normal Pulled web c: Successfully pulled image "redis:7" in 2.002s (2.004s including waiting). Image size: 45366314 bytes.
        2  Normal Created web c: Container created
        3  Normal Started web c: Container started
        3  pod web: Running ready; c running

- fact: Containers start one after another, each with its image; IfNotPresent pulls nothing twice.
  pod: {containers: [{image: "redis:7"}, {name: d, image: "memcached:1"}, {name: e, image: "redis:7", command: [sleep, "99"]}]}
  starts: true
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating; e waiting ContainerCreating
        0  Normal Scheduled web: Successfully assigned default/web to node-1
        0  Normal Pulling web c: Pulling image "redis:7"
        2  Normal Pulled web c: Successfully pulled image "redis:7" in 2.002s (2.004s including waiting). Image size: 45366314 bytes.
        2  Normal Created web c: Container created
        3  Normal Started web c: Container started
        3  pod web: Pending; c running; d waiting ContainerCreating; e waiting ContainerCreating
        3  Normal Pulling web d: Pulling image "memcached:1"
        5  Normal Pulled web d: Successfully pulled image "memcached:1" in 2.002s (2.004s including waiting). Image size: 33128550 bytes.
        5  Normal Created web d: Container created
        5  Normal Started web d: Container started
        5  pod web: Pending; c running; d running; e waiting ContainerCreating
        5  Normal Pulled web e: Container image "redis:7" already present on machine and can be accessed by the pod
        5  Normal Created web e: Container created
        5  Normal Started web e: Container started
        5  pod web: Running ready; c running; d running; e running

- fact: Init containers run in order, each to its end; a sidecar only has to have started.
  pod:
    initContainers:
      - {name: a, image: "kubelab/job:1", env: {DURATION: 3}}
      - name: side
        restartPolicy: Always
        image: "kubelab/http:1"
        env: {START_DELAY: 4}
        startupProbe: {httpGet: {port: 8080}, periodSeconds: 1, failureThreshold: 30}
      - {name: b, image: "kubelab/job:1"}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; a waiting PodInitializing; side waiting PodInitializing; b waiting PodInitializing; c waiting PodInitializing
        1  pod web: Pending; a running; side waiting PodInitializing; b waiting PodInitializing; c waiting PodInitializing
        4  pod web: Pending; a terminated 0 Completed; side waiting PodInitializing; b waiting PodInitializing; c waiting PodInitializing
        4  pod web: Pending; a terminated 0 Completed; side running; b waiting PodInitializing; c waiting PodInitializing
        5  Warning Unhealthy web side: Startup probe failed: Get "http://10.244.1.3:8080/": dial tcp 10.244.1.3:8080: connect: connection refused
        6  Warning Unhealthy web side: 2 times
        7  Warning Unhealthy web side: 3 times
        8  Warning Unhealthy web side: 4 times
        9  pod web: Pending; a terminated 0 Completed; side running; b running; c waiting PodInitializing
       11  pod web: Pending; a terminated 0 Completed; side running; b terminated 0 Completed; c waiting PodInitializing
       11  pod web: Running ready; a terminated 0 Completed; side running; b terminated 0 Completed; c running

- fact: An init container that fails is tried again with the back-off of restarts.
  pod: {initContainers: [{name: a, image: "kubelab/crash:1"}, {name: b}]}
  until: 30
  line: |2
        0  pod web: Pending
        0  pod web: Pending; a waiting PodInitializing; b waiting PodInitializing; c waiting PodInitializing
        1  pod web: Pending; a terminated 1 Error; b waiting PodInitializing; c waiting PodInitializing
        1  pod web: Pending; a terminated 1 Error restarts=1; b waiting PodInitializing; c waiting PodInitializing
        2  Warning BackOff web a: Back-off restarting failed container a in pod web_default(<uid>)
        3  pod web: Pending; a waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=a pod=web_default(<uid>)); b waiting PodInitializing; c waiting PodInitializing
       11  pod web: Pending; a terminated 1 Error restarts=2; b waiting PodInitializing; c waiting PodInitializing
       12  Warning BackOff web a: 2 times
       13  pod web: Pending; a waiting CrashLoopBackOff restarts=2 (back-off 20s restarting failed container=a pod=web_default(<uid>)); b waiting PodInitializing; c waiting PodInitializing

- fact: With restartPolicy Never an init container that fails is the end of the pod.
  pod: {restartPolicy: Never, initContainers: [{name: a, image: "kubelab/crash:1"}, {name: b}]}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; a waiting PodInitializing; b waiting PodInitializing; c waiting PodInitializing
        1  pod web: Pending; a terminated 1 Error; b waiting PodInitializing; c waiting PodInitializing
        1  pod web: Failed; a terminated 1 Error; b waiting PodInitializing; c waiting PodInitializing

- fact: A sidecar does not keep a pod alive whose work is done.
  pod:
    restartPolicy: Never
    initContainers: [{name: side, restartPolicy: Always, env: {TERM_DELAY: 2}}]
    containers: [{image: "kubelab/job:1", env: {DURATION: 10}}]
  until: 30
  line: |2
        0  pod web: Pending
        0  pod web: Pending; side waiting PodInitializing; c waiting PodInitializing
        1  pod web: Pending; side running; c waiting PodInitializing
        1  pod web: Running ready; side running; c running
       11  pod web: Running; side running; c terminated 0 Completed
       11  Normal Killing web side: Stopping container side
       13  pod web: Succeeded; side terminated 0 Completed; c terminated 0 Completed

- fact: A sidecar is always restarted, whatever the pod's policy.
  pod:
    restartPolicy: Never
    initContainers:
      - {name: side, restartPolicy: Always, image: "kubelab/crash:1", env: {CRASH_AFTER: 3}}
    containers: [{image: "kubelab/job:1", env: {DURATION: 30}}]
  until: 40
  line: |2
        0  pod web: Pending
        0  pod web: Pending; side waiting PodInitializing; c waiting PodInitializing
        1  pod web: Pending; side running; c waiting PodInitializing
        1  pod web: Running ready; side running; c running
        4  pod web: Running; side terminated 1 Error; c running
        4  pod web: Running ready; side running restarts=1; c running
        8  pod web: Running; side terminated 1 Error restarts=1; c running
        8  Warning BackOff web side: Back-off restarting failed container side in pod web_default(<uid>)
        9  pod web: Running; side waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=side pod=web_default(<uid>)); c running
       17  pod web: Running ready; side running restarts=2; c running
       21  pod web: Running; side terminated 1 Error restarts=2; c running
       21  Warning BackOff web side: 2 times
       22  pod web: Running; side waiting CrashLoopBackOff restarts=2 (back-off 20s restarting failed container=side pod=web_default(<uid>)); c running
       31  pod web: Running; side waiting CrashLoopBackOff restarts=2 (…); c terminated 0 Completed
       31  pod web: Succeeded; side terminated 137 ContainerStatusUnknown restarts=2 (The container could not be located when the pod was terminated); c terminated 0 Completed

- fact: A readiness gate that nobody opens keeps the pod from being ready.
  pod: {readinessGates: [{conditionType: x/y}]}
  until: 10
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c running

- fact: A sidecar that keeps crashing holds up nobody once it was passed.
  pod:
    initContainers:
      - {name: side, restartPolicy: Always, image: "kubelab/crash:1", env: {CRASH_AFTER: 1}}
      - {name: b, image: "kubelab/job:1", env: {DURATION: 8}}
    containers: [{}]
  until: 15
  line: |2
        0  pod web: Pending
        0  pod web: Pending; side waiting PodInitializing; b waiting PodInitializing; c waiting PodInitializing
        1  pod web: Pending; side running; b waiting PodInitializing; c waiting PodInitializing
        1  pod web: Pending; side running; b running; c waiting PodInitializing
        2  pod web: Pending; side terminated 1 Error; b running; c waiting PodInitializing
        2  pod web: Pending; side running restarts=1; b running; c waiting PodInitializing
        4  pod web: Pending; side terminated 1 Error restarts=1; b running; c waiting PodInitializing
        4  Warning BackOff web side: Back-off restarting failed container side in pod web_default(<uid>)
        5  pod web: Pending; side waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=side pod=web_default(<uid>)); b running; c waiting PodInitializing
        9  pod web: Pending; side waiting CrashLoopBackOff restarts=1 (…); b terminated 0 Completed; c waiting PodInitializing
        9  pod web: Running; side waiting CrashLoopBackOff restarts=1 (…); b terminated 0 Completed; c running
       14  pod web: Running ready; side running restarts=2; b terminated 0 Completed; c running
       15  pod web: Running; side terminated 1 Error restarts=2; b terminated 0 Completed; c running
       15  Warning BackOff web side: 2 times
