# Probes: ticks are counted from the pod's first sync, results change at thresholds.

- fact: A healthy pod is ready as soon as its first readiness probe has an answer.
  pod: {containers: [{image: "kubelab/http:1", readinessProbe: {httpGet: {port: 8080}}}]}
  until: 30
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c running
        1  pod web: Running ready; c running

- fact: With a delay of 5 s and a period of 10 s a pod is ready after 10 s.
  pod:
    containers:
      - image: "kubelab/http:1"
        readinessProbe: {httpGet: {port: 8080}, initialDelaySeconds: 5}
  until: 30
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c running
       11  pod web: Running ready; c running

- fact: Readiness takes a pod out and back in; the container is left alone.
  pod:
    containers:
      - image: "kubelab/http:1"
        env: {FAIL_AFTER: 25, RECOVER_AFTER: 70}
        readinessProbe: {httpGet: {port: 8080, path: /ready}, successThreshold: 2}
  until: 100
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c running
       11  pod web: Running ready; c running
       31  Warning Unhealthy web c: Readiness probe failed: HTTP probe failed with statuscode: 500
       41  Warning Unhealthy web c: 2 times
       51  Warning Unhealthy web c: 3 times
       51  pod web: Running; c running
       61  Warning Unhealthy web c: 4 times
       81  pod web: Running ready; c running

- fact: A liveness probe that fails from the beginning kills at the third tick, after 30 s.
  pod:
    containers:
      - image: "kubelab/http:1"
        env: {START_DELAY: 1000}
        livenessProbe: {httpGet: {port: 8080, path: /healthz}}
  until: 200
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  Warning Unhealthy web c: Liveness probe failed: Get "http://10.244.1.3:8080/healthz": dial tcp 10.244.1.3:8080: connect: connection refused
       20  Warning Unhealthy web c: 2 times
       30  Warning Unhealthy web c: 3 times
       30  Normal Killing web c: Container c failed liveness probe, will be restarted
       30  pod web: Running ready; c running restarts=1
       40  Warning Unhealthy web c: 4 times
       50  Warning Unhealthy web c: 5 times
       60  Warning Unhealthy web c: 6 times
       60  Normal Killing web c: 2 times
       60  pod web: Running ready; c running restarts=2
       70  Warning Unhealthy web c: 7 times
       80  Warning Unhealthy web c: 8 times
       90  Warning Unhealthy web c: 9 times
       90  Normal Killing web c: 3 times
       90  pod web: Running ready; c running restarts=3
      100  Warning Unhealthy web c: 10 times
      110  Warning Unhealthy web c: 11 times
      120  Warning Unhealthy web c: 12 times
      120  Normal Killing web c: 4 times
      120  pod web: Running ready; c running restarts=4
      130  Warning Unhealthy web c: 13 times
      140  Warning Unhealthy web c: 14 times
      150  Warning Unhealthy web c: 15 times
      150  Normal Killing web c: 5 times
      150  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
      151  pod web: Running; c waiting CrashLoopBackOff restarts=4 (back-off 40s restarting failed container=c pod=web_default(<uid>))
      151  Warning BackOff web c: 2 times
      190  pod web: Running ready; c running restarts=5

- fact: Period and threshold decide how soon a sick container is killed.
  pod:
    containers:
      - image: "kubelab/http:1"
        env: {FAIL_AFTER: 12}
        livenessProbe: {httpGet: {port: 8080}, periodSeconds: 5, failureThreshold: 2}
  until: 50
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       15  Warning Unhealthy web c: Liveness probe failed: HTTP probe failed with statuscode: 500
       20  Warning Unhealthy web c: 2 times
       20  Normal Killing web c: Container c failed liveness probe, will be restarted
       20  pod web: Running ready; c running restarts=1
       35  Warning Unhealthy web c: 3 times
       40  Warning Unhealthy web c: 4 times
       40  Normal Killing web c: 2 times
       40  pod web: Running ready; c running restarts=2

- fact: With restartPolicy Never a failed liveness probe is the end of the pod.
  pod:
    restartPolicy: Never
    containers:
      - image: "kubelab/http:1"
        env: {FAIL_AFTER: 5}
        livenessProbe: {httpGet: {port: 8080}, periodSeconds: 1, failureThreshold: 1}
  until: 30
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
        6  Warning Unhealthy web c: Liveness probe failed: HTTP probe failed with statuscode: 500
        6  Normal Killing web c: Stopping container c
        6  pod web: Succeeded; c terminated 0 Completed

- fact: The others wait until the startup probe has succeeded.
  pod:
    containers:
      - image: "kubelab/http:1"
        env: {START_DELAY: 22}
        startupProbe: {httpGet: {port: 8080}, periodSeconds: 5, failureThreshold: 30}
        livenessProbe: {httpGet: {port: 8080}, failureThreshold: 1}
        readinessProbe: {httpGet: {port: 8080}}
  until: 60
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c running
        5  Warning Unhealthy web c: Startup probe failed: Get "http://10.244.1.3:8080/": dial tcp 10.244.1.3:8080: connect: connection refused
       10  Warning Unhealthy web c: 2 times
       15  Warning Unhealthy web c: 3 times
       20  Warning Unhealthy web c: 4 times
       25  pod web: Running ready; c running

- fact: A startup probe that never succeeds kills, with the time that the probe itself gives.
  pod:
    terminationGracePeriodSeconds: 20
    containers:
      - env: {IGNORE_SIGTERM: "true"}
        startupProbe:
          {httpGet: {port: 8080}, periodSeconds: 5, failureThreshold: 3, terminationGracePeriodSeconds: 7}
  until: 40
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c running
        5  Warning Unhealthy web c: Startup probe failed: Get "http://10.244.1.3:8080/": dial tcp 10.244.1.3:8080: connect: connection refused
       10  Warning Unhealthy web c: 2 times
       15  Warning Unhealthy web c: 3 times
       15  Normal Killing web c: Container c failed startup probe, will be restarted
       22  pod web: Running; c running restarts=1
       25  Warning Unhealthy web c: 4 times
       30  Warning Unhealthy web c: 5 times
       35  Warning Unhealthy web c: 6 times
       35  Normal Killing web c: 2 times

- fact: A TCP probe wants to be connected, no more.
  pod:
    containers:
      - {image: "nginx:1", readinessProbe: {tcpSocket: {port: 80}}}
      - {name: d, readinessProbe: {tcpSocket: {port: 81}}}
  until: 25
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating
        1  pod web: Pending; c running; d waiting ContainerCreating
        1  pod web: Running; c running; d running
        1  Warning Unhealthy web d: Readiness probe failed: dial tcp 10.244.1.3:81: connect: connection refused
       11  Warning Unhealthy web d: 2 times
       21  Warning Unhealthy web d: 3 times

- fact: A command's exit code decides; its output is told; it may not take longer than its time.
  pod:
    containers:
      - readinessProbe: {exec: {command: [cat, /tmp/ready]}}
        livenessProbe: {exec: {command: [sleep, "5"]}, timeoutSeconds: 2}
  steps: {15: "kubectl exec web -- touch /tmp/ready"}
  until: 45
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c running
        1  Warning Unhealthy web c: Readiness probe failed: cat: can't open '/tmp/ready': No such file or directory
       11  Warning Unhealthy web c: 2 times
       12  Warning Unhealthy web c: Liveness probe failed: command timed out: "sleep 5" timed out after 2s
       21  pod web: Running ready; c running
       22  Warning Unhealthy web c: 2 times
       32  Warning Unhealthy web c: 3 times
       32  Normal Killing web c: Container c failed liveness probe, will be restarted
       32  pod web: Running; c running restarts=1
       32  Warning Unhealthy web c: 3 times
       42  Warning Unhealthy web c: 4 times
       42  Warning Unhealthy web c: 4 times

- fact: A probe that cannot be made says nothing about the container.
  pod:
    containers:
      - {livenessProbe: {exec: {command: [nosuch]}, failureThreshold: 1}}
      - {name: d, livenessProbe: {httpGet: {port: web}, failureThreshold: 1}}
  until: 25
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating
        1  pod web: Pending; c running; d waiting ContainerCreating
        1  pod web: Running ready; c running; d running
       10  Warning Unhealthy web d: Liveness probe errored and resulted in unknown state: strconv.Atoi: parsing "web": invalid syntax
       10  Warning Unhealthy web c: Liveness probe errored and resulted in unknown state: rpc error: code = Unknown desc = failed to exec in container: failed to start exec "<id>": OCI runtime exec failed: exec failed: unable to start container process: exec: "nosuch": executable file not found in $PATH: unknown
       20  Warning Unhealthy web d: 2 times
       20  Warning Unhealthy web c: Liveness probe errored and resulted in unknown state: rpc error: code = Unknown desc = failed to exec in container: failed to start exec "<id>": OCI runtime exec failed: exec failed: unable to start container process: exec: "nosuch": executable file not found in $PATH: unknown

- fact: A gRPC probe asks for the health service.
  pod:
    containers:
      - {image: other, ports: [{containerPort: 99}], livenessProbe: {grpc: {port: 99}}}
      - {name: d, image: "kubelab/http:1", livenessProbe: {grpc: {port: 98}}}
  until: 35
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating
        3  pod web: Pending; c running; d waiting ContainerCreating
        3  pod web: Running ready; c running; d running
       10  Warning Unhealthy web d: Liveness probe failed: timeout: failed to connect service "10.244.1.3:98" within 1s: context deadline exceeded
       20  Warning Unhealthy web d: 2 times
       30  Warning Unhealthy web d: 3 times
       30  Normal Killing web d: Container d failed liveness probe, will be restarted
       30  pod web: Running ready; c running; d running restarts=1

- fact: A startup probe that has succeeded asks no more; the others then have ticks of their own.
  pod:
    containers:
      - image: "kubelab/http:1"
        env: {START_DELAY: 7, FAIL_AFTER: 40, RECOVER_AFTER: 58}
        startupProbe: {httpGet: {port: 8080}, periodSeconds: 3, failureThreshold: 4, initialDelaySeconds: 2}
        livenessProbe: {httpGet: {port: 8080}, periodSeconds: 7, failureThreshold: 4}
        readinessProbe: {httpGet: {port: 8080}, periodSeconds: 4, failureThreshold: 2, successThreshold: 3}
  until: 80
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c running
        3  Warning Unhealthy web c: Startup probe failed: Get "http://10.244.1.3:8080/": dial tcp 10.244.1.3:8080: connect: connection refused
        6  Warning Unhealthy web c: 2 times
       17  pod web: Running ready; c running
       41  Warning Unhealthy web c: Readiness probe failed: HTTP probe failed with statuscode: 500
       42  Warning Unhealthy web c: Liveness probe failed: HTTP probe failed with statuscode: 500
       45  Warning Unhealthy web c: 2 times
       45  pod web: Running; c running
       49  Warning Unhealthy web c: 2 times
       49  Warning Unhealthy web c: 3 times
       53  Warning Unhealthy web c: 4 times
       56  Warning Unhealthy web c: 3 times
       57  Warning Unhealthy web c: 5 times
       69  pod web: Running ready; c running

- fact: Failures in a row are counted on when the container ends by itself in between.
  pod:
    containers:
      - image: "kubelab/http:1"
        env: {FAIL_AFTER: 0, CRASH_AFTER: 25}
        livenessProbe: {httpGet: {port: 8080}}
  until: 45
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       10  Warning Unhealthy web c: Liveness probe failed: HTTP probe failed with statuscode: 500
       20  Warning Unhealthy web c: 2 times
       26  pod web: Running; c terminated 1 Error
       26  pod web: Running ready; c running restarts=1
       30  Warning Unhealthy web c: 3 times
       30  Normal Killing web c: Container c failed liveness probe, will be restarted
       30  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
       31  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>))
       31  Warning BackOff web c: 2 times
       40  pod web: Running ready; c running restarts=2

- fact: A sidecar that its probe finds ill is restarted, and makes the pod unready until it answers.
  pod:
    initContainers:
      - name: side
        restartPolicy: Always
        image: "kubelab/http:1"
        env: {FAIL_AFTER: 10}
        livenessProbe: {httpGet: {port: 8080}, periodSeconds: 2, failureThreshold: 2}
        readinessProbe: {httpGet: {port: 8080}, periodSeconds: 2}
    containers: [{}]
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; side waiting PodInitializing; c waiting PodInitializing
        1  pod web: Pending; side running; c waiting PodInitializing
        1  pod web: Running ready; side running; c running
       11  Warning Unhealthy web side: Readiness probe failed: HTTP probe failed with statuscode: 500
       12  Warning Unhealthy web side: Liveness probe failed: HTTP probe failed with statuscode: 500
       13  Warning Unhealthy web side: 2 times
       14  Warning Unhealthy web side: 2 times
       14  Normal Killing web side: Init container side failed liveness probe
       14  pod web: Running; side running restarts=1; c running
       14  pod web: Running ready; side running restarts=1; c running

- fact: Where nothing else is left to run, the whole pod is stopped, with its own grace period.
  pod:
    terminationGracePeriodSeconds: 10
    restartPolicy: Never
    containers:
      - env: {IGNORE_SIGTERM: "true"}
        livenessProbe: {tcpSocket: {port: 9}, periodSeconds: 2, failureThreshold: 1, terminationGracePeriodSeconds: 4}
  until: 15
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
        2  Warning Unhealthy web c: Liveness probe failed: dial tcp 10.244.1.3:9: connect: connection refused
        2  Normal Killing web c: Stopping container c
       12  pod web: Failed; c terminated 137 Error

- fact: Who wants TLS from a server that speaks none is told so.
  pod: {containers: [{image: "kubelab/http:1", readinessProbe: {httpGet: {port: 8080, scheme: HTTPS}}}]}
  until: 5
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running; c running
        1  Warning Unhealthy web c: Readiness probe failed: Get "https://10.244.1.3:8080/": http: server gave HTTP response to HTTPS client
