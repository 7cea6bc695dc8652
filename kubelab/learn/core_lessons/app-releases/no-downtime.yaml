kind: Task
title: Release without losing a request
minutes: 10
manifests: tickets
text: |
  The app `tickets` needs 10 seconds to start, and then answers `/ready` on port 3000. It loses requests in every release, and when its node is drained.
  Change `tickets/tickets.yaml` until it loses none. Keep the image and the variables.
files: [tickets/tickets.yaml]
start:
  nodes: 2
  do: |
    kubectl apply -f service.yaml -f tickets/tickets.yaml
    skip 20s
checks:
- that: the latest pods of tickets become Ready
  after: skip 3m
  kubectl: rollout status deployment tickets --watch=false
  matches: successfully
  report:
  - pods -l app=tickets
  - deployment tickets {READY} {UP-TO-DATE}
  hint: >-
    A probe with the wrong port or path always fails, so use `/ready` on port 3000. A `livenessProbe` that starts too early restarts the app during
    its 10 seconds, so delete it or give it `initialDelaySeconds: 15`. For anything else, read the events in `kubectl describe pod NAME`.
- that: a version that never answers does not replace the working pods
  after: |
    skip 3m
    kubectl set env deployment tickets START_DELAY=9999
    skip 2m
    load http://tickets/ 20
    skip 3s
  failed_requests: 0%
  report: deployment tickets {.spec.strategy.type} {.spec.template.spec.containers[*].readinessProbe}
  hint: >-
    An old pod must stay until a new one answers. That takes the `strategy` type `RollingUpdate`, with a `maxUnavailable` below the number of
    replicas, and a `readinessProbe` beside `image` that gets `/ready` on port 3000. A `livenessProbe` does not hold a release back.
- that: no request fails during a release
  story: Watch the release
  after: |
    skip 3m
    load http://tickets/ 20
    skip 2s
    kubectl set image deployment tickets '*=kubelab/http:2'
    skip 1m
  failed_requests: 0%
  report: deployment tickets {.spec.template.spec.containers[*]..preStop}
  hint: >-
    A pod stops before every node knows, so make it wait. Beside `image`, add `lifecycle`, then `preStop`, then `sleep` with `seconds: 5`. If you have
    that, check that `terminationGracePeriodSeconds` is longer than the wait, and that the `readinessProbe` gets `/ready`.
- that: no request fails while a node is drained
  story: Watch the drain
  each: $(kubectl get pods -l app=tickets -o jsonpath={.items[*].spec.nodeName})
  after: |
    skip 3m
    load http://tickets/ 20
    skip 2s
    kubectl drain $each --ignore-daemonsets --force --timeout=2m
    skip 20s
  failed_requests: 0%
  report: deployment tickets {.spec.replicas}
  hint: >-
    While one node is drained, a pod on another must answer. Set `replicas` to 2 or more, and see where the pods are with `kubectl get pods -o wide`.
    If they share a node, spread them with `topologySpreadConstraints`. A PodDisruptionBudget must leave room to evict one pod.
- that: the image and the variables are unchanged
  same:
  - deployment/tickets {.spec.template.spec.containers[0].image}
  - deployment/tickets {.spec.template.spec.containers[0].env}
  hint: >-
    Put back the image `kubelab/http:1`, and exactly two variables: `PORT` with `"3000"`, and then `START_DELAY` with `"10"`. Keep your other changes.
- that: the file builds all this on a new cluster
  rebuild: tickets
  hint: >-
    A new cluster gets only what is in `tickets/`, so write every change that you made with a command into a file there, and apply it. `kubectl diff
    -f tickets/` shows where the file differs from the cluster.
hints:
- Which strategy starts a new pod before it stops an old one? And how does the kubelet know that the new pod works?
- If only a few requests fail, a pod has stopped before every node knew. Make it wait.
- While one node is drained, a pod on another node has to answer. `kubectl get pods -o wide` shows where the pods are.
solution_files:
  tickets.yaml: solutions/tickets.yaml
