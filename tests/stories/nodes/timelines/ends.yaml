# The end of a pod: hooks, signals, grace, deadlines.

- fact: A program that heeds SIGTERM ends at once.
  pod: {}
  steps: {10: "kubectl delete pod web --wait=false"}
  until: 50
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  pod web: Running ready deleting 30s; c running
       10  Normal Killing web c: Stopping container c
       10  pod web: Succeeded deleting 30s; c terminated 0 Completed
       10  pod web: Succeeded deleting 0s; c terminated 0 Completed
       10  pod web: gone

- fact: A first process without a handler ignores SIGTERM and costs the whole grace period.
  pod: {containers: [{image: "busybox:1", command: [sleep, "3600"]}]}
  steps: {10: "kubectl delete pod web --wait=false"}
  until: 50
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  pod web: Running ready deleting 30s; c running
       10  Normal Killing web c: Stopping container c
       40  pod web: Failed deleting 30s; c terminated 137 Error
       40  pod web: Failed deleting 0s; c terminated 137 Error
       40  pod web: gone

- fact: A shell that catches SIGTERM says itself how it ends.
  pod:
    containers:
      - {image: "busybox:1", command: [sh, -c, "trap 'exit 143' TERM; while true; do sleep 1; done"]}
  steps: {10: "kubectl delete pod web --wait=false"}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  pod web: Running ready deleting 30s; c running
       10  Normal Killing web c: Stopping container c
       10  pod web: Failed deleting 30s; c terminated 143 Error
       10  pod web: Failed deleting 0s; c terminated 143 Error
       10  pod web: gone

- fact: The preStop hook comes first, and its time is taken out of the grace period.
  pod:
    terminationGracePeriodSeconds: 12
    containers: [{env: {TERM_DELAY: 5}, lifecycle: {preStop: {sleep: {seconds: 10}}}}]
  steps: {10: "kubectl delete pod web --wait=false"}
  until: 30
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  pod web: Running ready deleting 12s; c running
       10  Normal Killing web c: Stopping container c
       22  pod web: Failed deleting 12s; c terminated 137 Error
       22  pod web: Failed deleting 0s; c terminated 137 Error
       22  pod web: gone

- fact: A hook that overruns is given up; two seconds are always left.
  pod:
    terminationGracePeriodSeconds: 5
    containers:
      - env: {IGNORE_SIGTERM: "true"}
        lifecycle: {preStop: {exec: {command: [sleep, "60"]}}}
  steps: {10: "kubectl delete pod web --wait=false"}
  until: 30
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  pod web: Running ready deleting 5s; c running
       10  Normal Killing web c: Stopping container c
       17  pod web: Failed deleting 5s; c terminated 137 Error
       17  pod web: Failed deleting 0s; c terminated 137 Error
       17  pod web: gone

- fact: A preStop hook that fails is told of, and the end goes on.
  pod: {containers: [{lifecycle: {preStop: {exec: {command: [sh, -c, "exit 1"]}}}}]}
  steps: {10: "kubectl delete pod web --wait=false"}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  pod web: Running ready deleting 30s; c running
       10  Normal Killing web c: Stopping container c
       10  Warning FailedPreStopHook web c: PreStopHook failed
       10  pod web: Succeeded deleting 30s; c terminated 0 Completed
       10  pod web: Succeeded deleting 0s; c terminated 0 Completed
       10  pod web: gone

- fact: A later wish can only leave less time.
  pod: {containers: [{image: "busybox:1", command: [sleep, "3600"]}]}
  steps:
    10: "kubectl delete pod web --wait=false"
    15: "kubectl delete pod web --grace-period=8 --wait=false"
  until: 40
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  pod web: Running ready deleting 30s; c running
       10  Normal Killing web c: Stopping container c
       15  pod web: Running ready deleting 8s; c running
       23  pod web: Failed deleting 8s; c terminated 137 Error
       23  pod web: Failed deleting 0s; c terminated 137 Error
       23  pod web: gone

- fact: By force the object goes first; the node still stops the containers.
  pod: {containers: [{image: "busybox:1", command: [sleep, "3600"]}]}
  steps: {10: "kubectl delete pod web --force --grace-period=0"}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  pod web: Running ready deleting 0s; c running
       10  pod web: gone
       10  Normal Killing web c: Stopping container c

- fact: Containers stop together, then the sidecars in reverse order, all in one grace period.
  pod:
    terminationGracePeriodSeconds: 10
    initContainers:
      - {name: one, restartPolicy: Always, env: {TERM_DELAY: 3}}
      - {name: two, restartPolicy: Always, env: {TERM_DELAY: 3}}
    containers: [{env: {TERM_DELAY: 4}}, {name: d, env: {TERM_DELAY: 8}}]
  steps: {10: "kubectl delete pod web --wait=false"}
  until: 40
  line: |2
        0  pod web: Pending
        0  pod web: Pending; one waiting PodInitializing; two waiting PodInitializing; c waiting PodInitializing; d waiting PodInitializing
        1  pod web: Pending; one running; two waiting PodInitializing; c waiting PodInitializing; d waiting PodInitializing
        1  pod web: Pending; one running; two running; c waiting PodInitializing; d waiting PodInitializing
        1  pod web: Pending; one running; two running; c running; d waiting PodInitializing
        1  pod web: Running ready; one running; two running; c running; d running
       10  pod web: Running ready deleting 10s; one running; two running; c running; d running
       10  Normal Killing web one: Stopping container one
       10  Normal Killing web two: Stopping container two
       10  Normal Killing web c: Stopping container c
       10  Normal Killing web d: Stopping container d
       22  pod web: Succeeded deleting 10s; one terminated 137 Error; two terminated 137 Error; c terminated 0 Completed; d terminated 0 Completed
       22  pod web: Succeeded deleting 0s; one terminated 137 Error; two terminated 137 Error; c terminated 0 Completed; d terminated 0 Completed
       22  pod web: gone

- fact: A pod that waits for a restart goes at once.
  pod: {containers: [{image: "kubelab/crash:1"}]}
  steps: {20: "kubectl delete pod web --wait=false"}
  until: 25
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c terminated 1 Error
        1  pod web: Running; c terminated 1 Error restarts=1
        2  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
        3  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>))
       11  pod web: Running; c terminated 1 Error restarts=2
       12  Warning BackOff web c: 2 times
       13  pod web: Running; c waiting CrashLoopBackOff restarts=2 (back-off 20s restarting failed container=c pod=web_default(<uid>))
       20  pod web: Running deleting 30s; c waiting CrashLoopBackOff restarts=2 (…)
       20  pod web: Failed deleting 30s; c terminated 1 Error restarts=2
       20  pod web: Failed deleting 0s; c terminated 1 Error restarts=2
       20  pod web: gone

- fact: A postStart hook that fails costs the container its life.
  pod: {containers: [{lifecycle: {postStart: {exec: {command: [sh, -c, "echo no; exit 3"]}}}}]}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  Warning FailedPostStartHook web c: PostStartHook failed
        1  Normal Killing web c: FailedPostStartHook
        1  pod web: Running; c waiting PostStartHookError (Exec lifecycle hook ([sh -c echo no; exit 3]) for Container "c" in Pod "web_default(<uid>)" failed - error: command 'sh -c echo no; exit 3' exited with 3: , message: "no\n")
        1  Warning FailedPostStartHook web c: 2 times
        1  Normal Killing web c: 2 times
        1  pod web: Running; c waiting PostStartHookError restarts=1 (…)
        2  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
        3  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>))
       11  Warning FailedPostStartHook web c: 3 times
       11  Normal Killing web c: 3 times
       11  pod web: Running; c waiting PostStartHookError restarts=2 (…)
       12  Warning BackOff web c: 2 times
       13  pod web: Running; c waiting CrashLoopBackOff restarts=2 (back-off 20s restarting failed container=c pod=web_default(<uid>))

- fact: A postStart hook by request fails if nobody answers.
  pod: {containers: [{lifecycle: {postStart: {httpGet: {port: 99, path: /x}}}}]}
  until: 3
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  Warning FailedPostStartHook web c: PostStartHook failed
        1  Normal Killing web c: FailedPostStartHook
        1  pod web: Running; c waiting PostStartHookError (HTTP lifecycle hook (/x) for Container "c" in Pod "web_default(<uid>)" failed - error: Get "http://10.244.1.3:99/x": dial tcp 10.244.1.3:99: connect: connection refused)
        1  Warning FailedPostStartHook web c: 2 times
        1  Normal Killing web c: 2 times
        1  pod web: Running; c waiting PostStartHookError restarts=1 (…)
        2  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
        3  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>))

- fact: The next container waits for the postStart hook of the one before.
  pod: {containers: [{lifecycle: {postStart: {sleep: {seconds: 5}}}}, {name: d}]}
  starts: true
  until: 10
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating
        0  Normal Scheduled web: Successfully assigned default/web to node-1
        0  Normal Pulled web c: Container image "kubelab/sleep:1" already present on machine and can be accessed by the pod
        0  Normal Created web c: Container created
        1  Normal Started web c: Container started
        6  pod web: Pending; c running; d waiting ContainerCreating
        6  Normal Pulled web d: Container image "kubelab/sleep:1" already present on machine and can be accessed by the pod
        6  Normal Created web d: Container created
        6  Normal Started web d: Container started
        6  pod web: Running ready; c running; d running

- fact: A pod that is older than its deadline is stopped, with its grace period.
  pod: {activeDeadlineSeconds: 20, containers: [{env: {TERM_DELAY: 3}}]}
  until: 40
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       20  Normal DeadlineExceeded web: Pod was active on the node longer than the specified deadline
       20  Normal Killing web c: Stopping container c
       23  pod web: Failed DeadlineExceeded (Pod was active on the node longer than the specified deadline); c terminated 0 Completed

- fact: The deadline counts for a pod that never ran, too.
  pod: {activeDeadlineSeconds: 20, containers: [{image: "nosuch:1"}]}
  until: 40
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  Warning Failed web c: Failed to pull image "nosuch:1": failed to pull and unpack image "docker.io/library/nosuch:1": failed to resolve image: pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed
        1  Warning Failed web c: Error: ErrImagePull
        1  pod web: Pending; c waiting ErrImagePull (failed to pull and unpack image "docker.io/library/nosuch:1": failed to resolve image: pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed)
        2  Normal BackOff web c: Back-off pulling image "nosuch:1"
        2  Warning Failed web c: Error: ImagePullBackOff
        2  pod web: Pending; c waiting ImagePullBackOff (Back-off pulling image "nosuch:1": ErrImagePull: failed to pull and unpack image "docker.io/library/nosuch:1": failed to resolve image: pull access denied, repository does not exist or may require authorization: server message: insufficient_scope: authorization failed)
       11  Warning Failed web c: 2 times
       11  Warning Failed web c: 2 times
       11  pod web: Pending; c waiting ErrImagePull (…)
       12  pod web: Pending; c waiting ImagePullBackOff (…)
       20  Normal DeadlineExceeded web: Pod was active on the node longer than the specified deadline
       20  pod web: Failed DeadlineExceeded (Pod was active on the node longer than the specified deadline); c terminated 137 ContainerStatusUnknown (The container could not be located when the pod was terminated)

- fact: A pod that is being deleted is still asked whether it is ready, but not whether it lives.
  pod:
    containers:
      - image: "kubelab/http:1"
        env: {TERM_DELAY: 8, FAIL_AFTER: 12}
        readinessProbe: {httpGet: {port: 8080}, periodSeconds: 2, failureThreshold: 1}
        livenessProbe: {httpGet: {port: 8080}, periodSeconds: 1, failureThreshold: 2}
  steps: {10: "kubectl delete pod web --wait=false"}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c running
        1  pod web: Running ready; c running
       10  pod web: Running ready deleting 30s; c running
       10  Normal Killing web c: Stopping container c
       13  Warning Unhealthy web c: Readiness probe failed: HTTP probe failed with statuscode: 500
       13  pod web: Running deleting 30s; c running
       15  Warning Unhealthy web c: 2 times
       17  Warning Unhealthy web c: 3 times
       18  pod web: Succeeded deleting 30s; c terminated 0 Completed
       18  pod web: Succeeded deleting 0s; c terminated 0 Completed
       18  pod web: gone

- fact: A pod that is deleted while its first container is yet to come has failed.
  pod: {initContainers: [{name: a}, {name: b}]}
  steps: {5: "kubectl delete pod web --wait=false"}
  until: 10
  line: |2
        0  pod web: Pending
        0  pod web: Pending; a waiting PodInitializing; b waiting PodInitializing; c waiting PodInitializing
        1  pod web: Pending; a running; b waiting PodInitializing; c waiting PodInitializing
        5  pod web: Pending deleting 30s; a running; b waiting PodInitializing; c waiting PodInitializing
        5  Normal Killing web a: Stopping container a
        5  pod web: Failed deleting 30s; a terminated 0 Completed; b waiting PodInitializing; c waiting PodInitializing
        5  pod web: Failed deleting 0s; a terminated 0 Completed; b waiting PodInitializing; c waiting PodInitializing
        5  pod web: gone

- fact: So has one that still waits for its configuration.
  pod: {containers: [{envFrom: [{secretRef: {name: app}}]}]}
  steps: {5: "kubectl delete pod web --wait=false"}
  until: 10
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        0  Warning Failed web c: Error: secret "app" not found
        0  pod web: Pending; c waiting CreateContainerConfigError (secret "app" not found)
        5  pod web: Pending deleting 30s; c waiting CreateContainerConfigError (secret "app" not found)
        5  pod web: Failed deleting 30s; c terminated 137 ContainerStatusUnknown (The container could not be located when the pod was terminated)
        5  pod web: Failed deleting 0s; c terminated 137 ContainerStatusUnknown (…)
        5  pod web: gone

- fact: A deadline can be set later; it counts from the pod's start.
  pod: {}
  steps: {10: "kubectl patch pod web -p '{\"spec\":{\"activeDeadlineSeconds\":15}}'"}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       15  Normal DeadlineExceeded web: Pod was active on the node longer than the specified deadline
       15  Normal Killing web c: Stopping container c
       15  pod web: Failed DeadlineExceeded (Pod was active on the node longer than the specified deadline); c terminated 0 Completed

- fact: Whom the deadline meets in a back-off is said to have ended for unknown reasons.
  pod: {activeDeadlineSeconds: 20, containers: [{image: "kubelab/crash:1"}]}
  until: 25
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c terminated 1 Error
        1  pod web: Running; c terminated 1 Error restarts=1
        2  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
        3  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>))
       11  pod web: Running; c terminated 1 Error restarts=2
       12  Warning BackOff web c: 2 times
       13  pod web: Running; c waiting CrashLoopBackOff restarts=2 (back-off 20s restarting failed container=c pod=web_default(<uid>))
       20  Normal DeadlineExceeded web: Pod was active on the node longer than the specified deadline
       20  pod web: Failed DeadlineExceeded (Pod was active on the node longer than the specified deadline); c terminated 137 ContainerStatusUnknown restarts=2 (The container could not be located when the pod was terminated)

- fact: A grace period of a second is one of two.
  pod: {containers: [{env: {IGNORE_SIGTERM: "true"}}]}
  steps: {10: "kubectl delete pod web --wait=false --grace-period=1"}
  until: 15
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  pod web: Running ready deleting 1s; c running
       10  Normal Killing web c: Stopping container c
       12  pod web: Failed deleting 1s; c terminated 137 Error
       12  pod web: Failed deleting 0s; c terminated 137 Error
       12  pod web: gone

- fact: A later wish cuts a hook short, too.
  pod: {containers: [{env: {IGNORE_SIGTERM: "true"}, lifecycle: {preStop: {sleep: {seconds: 20}}}}]}
  steps: {10: "kubectl delete pod web --wait=false", 12: "kubectl delete pod web --wait=false --grace-period=1"}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  pod web: Running ready deleting 30s; c running
       10  Normal Killing web c: Stopping container c
       12  pod web: Running ready deleting 1s; c running
       15  pod web: Failed deleting 1s; c terminated 137 Error
       15  pod web: Failed deleting 0s; c terminated 137 Error
       15  pod web: gone
