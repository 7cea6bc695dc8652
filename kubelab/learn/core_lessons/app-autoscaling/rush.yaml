kind: Task
title: Get ready for the lunch rush
minutes: 10
manifests: web
text: |
  The autoscaler of `web` does not work. Edit both files in `web/`, so that it keeps between 2 and 10 pods.
  At lunch, the app uses 1200m of CPU in total, which about five pods should share at the target of 50%. Applying the files again must not reset the number of pods.
files: [web/deployment.yaml, web/hpa.yaml]
start:
  nodes: 2
  apply: [service.yaml]
  do: |
    kubectl apply -f web/deployment.yaml -f web/hpa.yaml
    skip 45s
checks:
- that: the autoscaler can compare the pods' CPU use with its target
  after: skip 45s
  kubectl: get hpa -o jsonpath='{.items[*].status.currentMetrics[*].resource.name}'
  matches: cpu
  report:
  - deployment web
  - hpa {TARGETS}
  - hpa {.spec.scaleTargetRef}
  hint: >-
    The target is a percentage of the pods' CPU request. In `web/deployment.yaml`, add `resources` beside `image`, then `requests`, then a `cpu` such
    as `500m`. In `web/hpa.yaml`, keep the metric `cpu`, and the Deployment `web` as the `scaleTargetRef`.
- that: its minimum is 2 pods, and its maximum is 10
  kubectl: get hpa -o jsonpath='{.items[*].spec.minReplicas}-{.items[*].spec.maxReplicas}'
  says: 2-10
  report: hpa {.spec.minReplicas} {.spec.maxReplicas}
  hint: >-
    Set `minReplicas: 2` and `maxReplicas: 10` in `web/hpa.yaml`, and apply it. If `kubectl get hpa` lists two autoscalers, delete the one that is not
    in your file.
# The first wait lets the autoscaler forget any load that the learner has tried.
- that: at lunch, web has 4 to 7 pods, and all are Ready
  after: |
    stop_load
    skip 330s
    load http://web/ 12
    skip 90s
  kubectl: get deployment web -o jsonpath={.status.readyReplicas}/{.spec.replicas}
  matches: ^(4/4|5/5|6/6|7/7)$
  report:
  - deployment web
  - hpa {REPLICAS}
  - deployment web {.spec.template.spec.containers[*].resources.requests.cpu}
  hint: >-
    Five pods that share 1200m use 240m each, so the CPU request times `averageUtilization` should be about 240m. At 50%, request twice that. A
    smaller request gives more pods, and a larger one fewer. Without the `m`, a request means whole CPUs.
- that: applying the Deployment again leaves its number of replicas alone
  after: |
    kubectl delete hpa --all
    kubectl scale deployment web --replicas=7
    kubectl apply -f - <<EOF
    $(kubectl apply view-last-applied deployment web)
    EOF
  kubectl: get deployment web -o go-template='that the line replicas in the manifest reset the number from 7 to {{.spec.replicas}}'
  matches: to 7$
  hint: >-
    Every apply writes `replicas` again, and overrules the autoscaler. Delete that line from `web/deployment.yaml`, and apply the file.
- that: the files in web/ build all this on a new cluster
  rebuild: web
  hint: >-
    A new cluster gets only what is in `web/`, so write every change that you made with a command into a file there, and apply it. `kubectl diff -f
    web/` shows where the files differ from the cluster.
hints:
- Read the conditions in `kubectl describe hpa web`. What is the target a percentage of?
- The autoscaler aims for each pod to use its request times the target. How much may each pod use, if about five are to share 1200m?
- A field that is in a manifest is written on every apply. Which field does the autoscaler write?
solution_files:
  deployment.yaml: solutions/deployment.yaml
  hpa.yaml: solutions/hpa.yaml
