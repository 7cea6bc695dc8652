# Restarts: policies, back-off, exit codes.

- fact: A container that exits at once is restarted at once, then after 10, 20, 40 … 300 s.
  pod: {containers: [{image: "kubelab/crash:1"}]}
  until: 700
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
       31  pod web: Running; c terminated 1 Error restarts=3
       32  Warning BackOff web c: 3 times
       33  pod web: Running; c waiting CrashLoopBackOff restarts=3 (back-off 40s restarting failed container=c pod=web_default(<uid>))
       72  pod web: Running; c terminated 1 Error restarts=4
       72  Warning BackOff web c: 4 times
       73  pod web: Running; c waiting CrashLoopBackOff restarts=4 (back-off 1m20s restarting failed container=c pod=web_default(<uid>))
      132  Warning BackOff web c: 5 times
      152  pod web: Running; c terminated 1 Error restarts=5
      152  Warning BackOff web c: 6 times
      153  pod web: Running; c waiting CrashLoopBackOff restarts=5 (back-off 2m40s restarting failed container=c pod=web_default(<uid>))
      212  Warning BackOff web c: 7 times
      272  Warning BackOff web c: 8 times
      312  pod web: Running; c terminated 1 Error restarts=6
      312  Warning BackOff web c: 9 times
      313  pod web: Running; c waiting CrashLoopBackOff restarts=6 (back-off 5m0s restarting failed container=c pod=web_default(<uid>))
      372  Warning BackOff web c: 10 times
      432  Warning BackOff web c: 11 times
      492  Warning BackOff web c: 12 times
      552  Warning BackOff web c: 13 times
      612  pod web: Running; c terminated 1 Error restarts=7
      612  Warning BackOff web c: 14 times
      613  pod web: Running; c waiting CrashLoopBackOff restarts=7 (…)
      672  Warning BackOff web c: 15 times

- fact: Exit code 0 backs off in the same way under Always.
  pod: {containers: [{image: "kubelab/job:1", env: {DURATION: 2}}]}
  until: 40
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
        3  pod web: Running; c terminated 0 Completed
        3  pod web: Running ready; c running restarts=1
        6  pod web: Running; c terminated 0 Completed restarts=1
        6  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
        7  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>))
       15  pod web: Running ready; c running restarts=2
       18  pod web: Running; c terminated 0 Completed restarts=2
       18  Warning BackOff web c: 2 times
       19  pod web: Running; c waiting CrashLoopBackOff restarts=2 (back-off 20s restarting failed container=c pod=web_default(<uid>))
       37  pod web: Running ready; c running restarts=3
       40  pod web: Running; c terminated 0 Completed restarts=3
       40  Warning BackOff web c: 3 times

- fact: After a run of more than ten minutes the back-off begins anew.
  pod: {containers: [{image: "kubelab/crash:1", env: {CRASH_AFTER: 610}}]}
  until: 1900
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
      611  pod web: Running; c terminated 1 Error
      611  pod web: Running ready; c running restarts=1
     1222  pod web: Running; c terminated 1 Error restarts=1
     1222  pod web: Running ready; c running restarts=2
     1833  pod web: Running; c terminated 1 Error restarts=2
     1833  pod web: Running ready; c running restarts=3

- fact: OnFailure restarts what fails and leaves alone what succeeds.
  pod:
    restartPolicy: OnFailure
    containers: [{image: "kubelab/job:1", env: {FAIL_TIMES: 2}}, {name: d, image: "kubelab/job:1"}]
  until: 40
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating
        1  pod web: Pending; c running; d waiting ContainerCreating
        1  pod web: Running ready; c running; d running
        2  pod web: Running; c terminated 1 Error; d terminated 0 Completed
        2  pod web: Running; c running restarts=1; d terminated 0 Completed
        4  pod web: Running; c terminated 1 Error restarts=1; d terminated 0 Completed
        4  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
        5  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>)); d terminated 0 Completed
       13  pod web: Running; c running restarts=2; d terminated 0 Completed
       15  pod web: Running; c terminated 0 Completed restarts=2; d terminated 0 Completed
       15  pod web: Succeeded; c terminated 0 Completed restarts=2; d terminated 0 Completed

- fact: A container's own rule restarts it for one exit code, although its policy would not.
  pod:
    restartPolicy: Never
    containers:
      - image: "kubelab/crash:1"
        env: {EXIT_CODE: 42, CRASH_AFTER: 1}
        restartPolicy: Never
        restartPolicyRules: [{action: Restart, exitCodes: {operator: In, values: [42]}}]
      - {name: d, image: "kubelab/job:1", env: {DURATION: 8}}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating
        1  pod web: Pending; c running; d waiting ContainerCreating
        1  pod web: Running ready; c running; d running
        2  pod web: Running; c terminated 42 Error; d running
        2  pod web: Running ready; c running restarts=1; d running
        4  pod web: Running; c terminated 42 Error restarts=1; d running
        4  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
        5  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>)); d running
        9  pod web: Running; c waiting CrashLoopBackOff restarts=1 (…); d terminated 0 Completed
       13  pod web: Running; c running restarts=2; d terminated 0 Completed
       15  pod web: Running; c terminated 42 Error restarts=2; d terminated 0 Completed
       15  Warning BackOff web c: 2 times
       16  pod web: Running; c waiting CrashLoopBackOff restarts=2 (back-off 20s restarting failed container=c pod=web_default(<uid>)); d terminated 0 Completed

- fact: A container that uses more memory than its limit is killed, with code 137.
  pod: {containers: [{env: {MEMORY: 200Mi}, resources: {limits: {memory: 100Mi}}}]}
  until: 30
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
        2  pod web: Running; c terminated 137 OOMKilled
        2  pod web: Running ready; c running restarts=1
        4  pod web: Running; c terminated 137 OOMKilled restarts=1
        4  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
        5  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>))
       13  pod web: Running ready; c running restarts=2
       15  pod web: Running; c terminated 137 OOMKilled restarts=2
       15  Warning BackOff web c: 2 times
       16  pod web: Running; c waiting CrashLoopBackOff restarts=2 (back-off 20s restarting failed container=c pod=web_default(<uid>))

- fact: A command that is not in the image never starts.
  pod: {containers: [{image: "busybox:1", command: [nosuch, x]}]}
  starts: true
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        0  Normal Scheduled web: Successfully assigned default/web to node-1
        0  Normal Pulled web c: Container image "busybox:1" already present on machine and can be accessed by the pod
        0  Normal Created web c: Container created
        1  Warning Failed web c: Error: failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: error during container init: exec: "nosuch": executable file not found in $PATH: unknown
        1  pod web: Running; c waiting RunContainerError (failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: error during container init: exec: "nosuch": executable file not found in $PATH: unknown)
        2  Normal Pulled web c: 2 times
        2  Normal Created web c: 2 times
        2  Warning Failed web c: 2 times
        2  pod web: Running; c waiting RunContainerError restarts=1 (…)
        3  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
        4  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>))
       12  Normal Pulled web c: 3 times
       12  Normal Created web c: 3 times
       12  Warning Failed web c: 3 times
       12  pod web: Running; c waiting RunContainerError restarts=2 (…)
       13  Warning BackOff web c: 2 times
       14  pod web: Running; c waiting CrashLoopBackOff restarts=2 (back-off 20s restarting failed container=c pod=web_default(<uid>))

- fact: A file that may not be run is no command.
  apply: [{apiVersion: v1, kind: ConfigMap, metadata: {name: s}, data: {run.sh: "exit 4"}}]
  pod:
    restartPolicy: Never
    containers: [{command: [/s/run.sh], volumeMounts: [{name: s, mountPath: /s}]}]
    volumes: [{name: s, configMap: {name: s}}]
  until: 10
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  Warning Failed web c: Error: failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: error during container init: exec: "/s/run.sh": permission denied: unknown
        1  pod web: Pending; c terminated 128 StartError (failed to create containerd task: failed to create shim task: OCI runtime create failed: runc create failed: unable to start container process: error during container init: exec: "/s/run.sh": permission denied: unknown)
        2  pod web: Failed; c terminated 128 StartError (…)

- fact: A shell that does not know a command exits with 127.
  pod: {restartPolicy: Never, containers: [{image: "busybox:1", command: [sh, -c, nosuch]}]}
  until: 10
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Pending; c terminated 127 Error
        1  pod web: Failed; c terminated 127 Error

- fact: A container may say why it ends, in a file or by the end of its log.
  pod:
    restartPolicy: Never
    containers:
      - {image: "busybox:1", command: [sh, -c, "echo no disk > /dev/termination-log; exit 2"]}
      - name: d
        image: "busybox:1"
        command: [sh, -c, "echo one; echo -n DONE; exit 2"]
        terminationMessagePolicy: FallbackToLogsOnError
      - {name: e, image: "busybox:1", command: [sh, -c, "echo all well"],
         terminationMessagePolicy: FallbackToLogsOnError}
      - {name: f, image: "busybox:1", command: [sh, -c, "echo -n here > /tmp/why"],
         terminationMessagePath: /tmp/why}
  until: 10
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating; e waiting ContainerCreating; f waiting ContainerCreating
        1  pod web: Pending; c terminated 2 Error (no disk / ); d waiting ContainerCreating; e waiting ContainerCreating; f waiting ContainerCreating
        1  pod web: Pending; c terminated 2 Error (no disk / ); d terminated 2 Error (one / DONE); e waiting ContainerCreating; f waiting ContainerCreating
        1  pod web: Pending; c terminated 2 Error (no disk / ); d terminated 2 Error (one / DONE); e terminated 0 Completed; f waiting ContainerCreating
        1  pod web: Pending; c terminated 2 Error (no disk / ); d terminated 2 Error (one / DONE); e terminated 0 Completed; f terminated 0 Completed (here)
        1  pod web: Failed; c terminated 2 Error (no disk / ); d terminated 2 Error (one / DONE); e terminated 0 Completed; f terminated 0 Completed (here)

- fact: A container killed from outside is restarted.
  pod: {}
  steps: {10: "kill_container default/web c"}
  until: 15
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       11  pod web: Running; c terminated 137 Error
       11  pod web: Running ready; c running restarts=1

- fact: Who lets a running container use more memory than its limit sees it killed.
  pod: {containers: [{resources: {limits: {memory: 100Mi}}}]}
  steps: {10: "kubectl annotate pod web kubelab.io/usage-memory=200Mi"}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating
        1  pod web: Running ready; c running
       12  pod web: Running; c terminated 137 OOMKilled
       12  pod web: Running ready; c running restarts=1
       14  pod web: Running; c terminated 137 OOMKilled restarts=1
       14  Warning BackOff web c: Back-off restarting failed container c in pod web_default(<uid>)
       15  pod web: Running; c waiting CrashLoopBackOff restarts=1 (back-off 10s restarting failed container=c pod=web_default(<uid>))

- fact: A changed image restarts its container, and no other.
  pod: {containers: [{image: "nginx:1"}, {name: d}]}
  steps: {10: "kubectl set image pod/web c=httpd:2"}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating
        1  pod web: Pending; c running; d waiting ContainerCreating
        1  pod web: Running ready; c running; d running
       10  Normal Killing web c: Container c definition changed, will be restarted
       12  pod web: Running ready; c running restarts=1; d running

- fact: Whatever the policy is, a changed image gives another container.
  pod: {restartPolicy: Never, containers: [{image: "nginx:1"}, {name: d}]}
  steps: {10: "kubectl set image pod/web c=httpd:2"}
  until: 20
  line: |2
        0  pod web: Pending
        0  pod web: Pending; c waiting ContainerCreating; d waiting ContainerCreating
        1  pod web: Pending; c running; d waiting ContainerCreating
        1  pod web: Running ready; c running; d running
       10  Normal Killing web c: Container c definition changed, will be restarted
       12  pod web: Running ready; c running restarts=1; d running

- fact: Another image does not wait for the back-off of the last one.
  pod: {containers: [{image: "kubelab/crash:1"}]}
  steps: {50: "kubectl set image pod/web c=kubelab/sleep:1"}
  until: 55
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
       31  pod web: Running; c terminated 1 Error restarts=3
       32  Warning BackOff web c: 3 times
       33  pod web: Running; c waiting CrashLoopBackOff restarts=3 (back-off 40s restarting failed container=c pod=web_default(<uid>))
       50  pod web: Running ready; c running restarts=4

- fact: One container's exit code can make all of them begin anew, init containers first.
  pod:
    restartPolicy: Never
    initContainers: [{name: i, image: "kubelab/job:1"}, {name: side, restartPolicy: Always}]
    containers:
      - image: "kubelab/crash:1"
        env: {EXIT_CODE: 42, CRASH_AFTER: 5}
        restartPolicy: Never
        restartPolicyRules: [{action: RestartAllContainers, exitCodes: {operator: In, values: [42]}}]
      - {name: d, env: {IGNORE_SIGTERM: "true"}}
  until: 15
  line: |2
        0  pod web: Pending
        0  pod web: Pending; i waiting PodInitializing; side waiting PodInitializing; c waiting PodInitializing; d waiting PodInitializing
        1  pod web: Pending; i running; side waiting PodInitializing; c waiting PodInitializing; d waiting PodInitializing
        2  pod web: Pending; i terminated 0 Completed; side waiting PodInitializing; c waiting PodInitializing; d waiting PodInitializing
        2  pod web: Pending; i terminated 0 Completed; side running; c waiting PodInitializing; d waiting PodInitializing
        2  pod web: Pending; i terminated 0 Completed; side running; c running; d waiting PodInitializing
        3  pod web: Running ready; i terminated 0 Completed; side running; c running; d running
        8  pod web: Running; i terminated 0 Completed; side running; c terminated 42 Error; d running
        8  Normal Killing web d: killing
       10  Normal Killing web side: killing
       10  pod web: Running; i waiting RestartingAllContainers restarts=1 (…); side waiting RestartingAllContainers restarts=1 (…); c waiting RestartingAllContainers restarts=1 (…); d waiting RestartingAllContainers restarts=1 (…)
       10  pod web: Pending; i running restarts=1; side waiting RestartingAllContainers restarts=1 (…); c waiting RestartingAllContainers restarts=1 (…); d waiting RestartingAllContainers restarts=1 (…)
       12  pod web: Pending; i terminated 0 Completed restarts=1; side waiting RestartingAllContainers restarts=1 (…); c waiting RestartingAllContainers restarts=1 (…); d waiting RestartingAllContainers restarts=1 (…)
       12  pod web: Running; i terminated 0 Completed restarts=1; side running restarts=1; c waiting RestartingAllContainers restarts=1 (…); d waiting RestartingAllContainers restarts=1 (…)
       12  pod web: Running; i terminated 0 Completed restarts=1; side running restarts=1; c running restarts=1; d waiting RestartingAllContainers restarts=1 (…)
       13  pod web: Running ready; i terminated 0 Completed restarts=1; side running restarts=1; c running restarts=1; d running restarts=1

- fact: A container can have a policy of its own; the pod has succeeded when nothing is to be restarted.
  pod:
    initContainers: [{name: i, restartPolicy: OnFailure, image: "kubelab/job:1", env: {FAIL_TIMES: 1}}]
    containers:
      - {restartPolicy: OnFailure, image: "kubelab/job:1"}
      - {name: d, restartPolicy: Never, image: "kubelab/job:1", env: {DURATION: 3}}
  until: 12
  line: |2
        0  pod web: Pending
        0  pod web: Pending; i waiting PodInitializing; c waiting PodInitializing; d waiting PodInitializing
        1  pod web: Pending; i running; c waiting PodInitializing; d waiting PodInitializing
        2  pod web: Pending; i terminated 1 Error; c waiting PodInitializing; d waiting PodInitializing
        2  pod web: Pending; i running restarts=1; c waiting PodInitializing; d waiting PodInitializing
        4  pod web: Pending; i terminated 0 Completed restarts=1; c waiting PodInitializing; d waiting PodInitializing
        4  pod web: Pending; i terminated 0 Completed restarts=1; c running; d waiting PodInitializing
        4  pod web: Running ready; i terminated 0 Completed restarts=1; c running; d running
        6  pod web: Running; i terminated 0 Completed restarts=1; c terminated 0 Completed; d running
        8  pod web: Running; i terminated 0 Completed restarts=1; c terminated 0 Completed; d terminated 0 Completed
        8  pod web: Succeeded; i terminated 0 Completed restarts=1; c terminated 0 Completed; d terminated 0 Completed
