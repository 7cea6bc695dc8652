about: An autoscaler reads memory metrics, scales up and says what it could not read
accept:
  'describe hpa custom .*only (real .*\(x2 over|kubelab .*\(x3 over)|v1\.autoscaling/cli .*(annotations: real "\(nothing\)"|currentReplicas: real 0, kubelab 2)': 1.37 checks a new HPA at once (enqueueHPA in pkg/controller/podautoscaler/horizontal.go)
  'conditions: only kubelab .*"NotScaledToZero"': 1.37 sets this condition whenever it scales (HPAScaleToZero, pkg/controller/podautoscaler/horizontal.go)
steps:
- create:
    apiVersion: apps/v1
    kind: StatefulSet
    metadata: {name: web}
    spec: {replicas: 1, podManagementPolicy: Parallel, selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: nginx, resources: {requests: {memory: 100Mi}}}]}}}
- create:
  - {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: nothing}, spec: {scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: nobody}, maxReplicas: 3}}
  - {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: custom}, spec: {scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: web}, maxReplicas: 3, metrics: [{type: Pods, pods: {metric: {name: hits}, target: {type: AverageValue, averageValue: "5"}}}]}}
- sleep: 32
- see: horizontalpodautoscalers events
- kubectl: get hpa
- kubectl: describe hpa custom
- delete: horizontalpodautoscalers/custom
- create: {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: low}, spec: {minReplicas: 2, scaleTargetRef: {apiVersion: apps/v1, kind: StatefulSet, name: web}, maxReplicas: 3, metrics: [{type: Resource, resource: {name: memory, target: {type: Utilization, averageUtilization: 50}}}]}}
- sleep: 32
- see: horizontalpodautoscalers statefulsets events
- kubectl: autoscale statefulset web --max=4 --cpu-percent=50 --name=cli
- get: horizontalpodautoscalers/cli
- get: horizontalpodautoscalers.v1.autoscaling/cli
- kubectl: scale statefulset web --replicas=0
- sleep: 32
- see: horizontalpodautoscalers statefulsets
