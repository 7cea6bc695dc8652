about: What is wrong is said in the API server's words, with Go's names inside printed values
steps:
- create:
  - {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: a}, spec: {scaleTargetRef: {kind: Deployment, name: web}, maxReplicas: 3}}
  - {apiVersion: autoscaling/v1, kind: HorizontalPodAutoscaler, metadata: {name: b}, spec: {scaleTargetRef: {kind: Deployment, name: web}, maxReplicas: 3}}
  - {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: c}, spec: {scaleTargetRef: {apiVersion: "a/b/c", kind: "De/ploy", name: "we/b"}, minReplicas: 4, maxReplicas: 3, metrics: [{type: Resource}, {type: Resource, resource: {name: cpu, target: {type: Utilization}}}, {type: Nothing}, {type: Object, object: {describedObject: {kind: Service, name: x}, metric: {name: a}, target: {type: Value, value: "1"}}}]}}
  - {apiVersion: autoscaling/v2, kind: HorizontalPodAutoscaler, metadata: {name: d}, spec: {scaleTargetRef: {apiVersion: v1, kind: Pod, name: web}, maxReplicas: 0, behavior: {scaleDown: {stabilizationWindowSeconds: 4000, policies: [{type: Pods, value: 0, periodSeconds: 2000}]}, scaleUp: {selectPolicy: Often}}}}
  - {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: a}, spec: {podSelector: {}, ingress: [{ports: [{port: http, endPort: 90}, {endPort: 90}, {port: 100, endPort: 90}, {port: 0}]}]}}
  - {apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: b}, spec: {podSelector: {matchExpressions: [{key: a, operator: In}]}, policyTypes: [Sideways], egress: [{to: [{}, {podSelector: {}, ipBlock: {cidr: 10.0.0.0/8}}, {ipBlock: {cidr: 10.0.0.0/8, except: [11.0.0.0/8]}}]}]}}
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: a}, spec: {selector: {matchLabels: {z: "1", b: "2", a: "3"}}, template: {metadata: {labels: {c: d}}, spec: {containers: [{name: c, image: nginx}]}}}}
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: b}, spec: {selector: {}, template: {metadata: {labels: {c: d}}, spec: {containers: [{name: c, image: nginx}]}}}}
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: c}, spec: {selector: {matchExpressions: [{key: a, operator: In}, {key: b, operator: Exists, values: [c]}, {key: "b d", operator: Near}]}, template: {metadata: {labels: {c: d}}, spec: {containers: [{name: c, image: nginx}]}}}}
  - {apiVersion: apps/v1, kind: Deployment, metadata: {name: d}, spec: {strategy: {type: Recreate, rollingUpdate: {maxSurge: 1}}, selector: {matchLabels: {c: d}}, template: {metadata: {labels: {c: d}}, spec: {restartPolicy: Never, containers: [{name: c, image: nginx}]}}}}
  - {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: a}, spec: {updateStrategy: {type: OnDelete, rollingUpdate: {partition: 1}}, podManagementPolicy: Wild, selector: {matchLabels: {c: d}}, template: {metadata: {labels: {c: d}}, spec: {containers: [{name: c, image: nginx}]}}}}
  - {apiVersion: apps/v1, kind: DaemonSet, metadata: {name: a}, spec: {updateStrategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 1}}, selector: {matchLabels: {z: y, c: d}}, template: {metadata: {labels: {c: e}}, spec: {activeDeadlineSeconds: 3, containers: [{name: c, image: nginx}]}}}}
  - {apiVersion: batch/v1, kind: Job, metadata: {name: a}, spec: {selector: {matchLabels: {a: b}}, template: {spec: {containers: [{name: c, image: nginx}]}}}}
  - {apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: "", labelSelector: {matchExpressions: [{key: a, operator: In}]}}]}, nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Gt, values: [a, b]}, {key: a, operator: In}]}]}}}, containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: b}, spec: {topologySpreadConstraints: [{maxSkew: 0, topologyKey: z, whenUnsatisfiable: Maybe}, {maxSkew: 1, topologyKey: z, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {a: b}}, matchLabelKeys: [a]}], containers: [{name: c, image: nginx}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: c}, spec: {tolerations: [{operator: Exists, value: a}, {key: "", operator: Equal}, {key: a, effect: NoSchedule, tolerationSeconds: 3}], containers: [{name: c, image: nginx, ports: [{containerPort: 80, hostPort: 80}, {containerPort: 81, hostPort: 80}]}]}}
  - {apiVersion: v1, kind: Pod, metadata: {name: d}, spec: {volumes: [{name: v, emptyDir: {}, configMap: {name: x}}, {name: v, secret: {}}, {name: w}], containers: [{name: c, image: nginx, volumeMounts: [{name: u, mountPath: /a}, {name: v, mountPath: /a}], livenessProbe: {exec: {command: []}, successThreshold: 2}, resources: {requests: {cpu: "2", gold: "1"}, limits: {cpu: "1"}}}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: a}, spec: {type: LoadBalancer, clusterIP: None, externalIPs: [127.0.0.1], ports: [{port: 80}, {port: 80}]}}
  - {apiVersion: v1, kind: Service, metadata: {name: b}, spec: {ports: [{port: 80, targetPort: "-"}], sessionAffinity: ClientIP, sessionAffinityConfig: {clientIP: {timeoutSeconds: 0}}, externalTrafficPolicy: Local}}
  - {apiVersion: networking.k8s.io/v1, kind: Ingress, metadata: {name: a}, spec: {rules: [{host: "*.*.example.com", http: {paths: [{path: a, pathType: Exact, backend: {}}, {path: /a//b, pathType: Prefix, backend: {service: {name: x, port: {name: a, number: 3}}}}, {backend: {service: {name: x, port: {number: 3}}}}]}}]}}
  - {apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: a}, spec: {accessModes: [ReadWriteOnce, ReadWriteOncePod], resources: {requests: {storage: "0"}}, selector: {matchExpressions: [{key: a, operator: In}]}, volumeMode: Cube}}
  - {apiVersion: v1, kind: ResourceQuota, metadata: {name: a}, spec: {hard: {pods: "1"}, scopeSelector: {matchExpressions: [{scopeName: PriorityClass, operator: In}, {scopeName: BestEffort, operator: In, values: [a]}]}}}
  - {apiVersion: v1, kind: LimitRange, metadata: {name: a}, spec: {limits: [{type: Pod, default: {cpu: "1"}, max: {cpu: "1"}, min: {cpu: "2"}}, {type: Container, defaultRequest: {cpu: "3"}, default: {cpu: "2"}, max: {cpu: "1"}, maxLimitRequestRatio: {cpu: 500m}}]}}
  - {apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {name: a}, roleRef: {apiGroup: x, kind: Rolle, name: ""}, subjects: [{kind: User, name: "", namespace: x}, {kind: ServiceAccount, name: a}]}
  - {apiVersion: v1, kind: Secret, metadata: {name: a}, type: kubernetes.io/tls, data: {tls.crt: ""}}
  - {apiVersion: v1, kind: Secret, metadata: {name: b}, type: kubernetes.io/dockerconfigjson, data: {.dockerconfigjson: YQ==}}
  - {apiVersion: v1, kind: ConfigMap, metadata: {name: a}, data: {"a b": "1", c: "2"}, binaryData: {c: ""}}
  - {apiVersion: discovery.k8s.io/v1, kind: EndpointSlice, metadata: {name: a}, addressType: IPv4, endpoints: [{addresses: [a]}, {addresses: [127.0.0.1]}, {addresses: []}], ports: [{name: a}, {name: a}]}
  - {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: a}, spec: {leaseDurationSeconds: 0, leaseTransitions: -1}}
- create: {apiVersion: apps/v1, kind: Deployment, metadata: {name: ok}, spec: {replicas: 0, selector: {matchLabels: {z: "1", b: "2", a: "3"}}, template: {metadata: {labels: {z: "1", b: "2", a: "3"}}, spec: {containers: [{name: c, image: nginx}]}}}}
- patch: deployments/ok
  to: {spec: {selector: {matchLabels: {b: "3"}}}}
- patch: deployments/ok
  to: {spec: {selector: {matchLabels: {b: "3"}}, template: {metadata: {labels: {b: "3"}}}}}
accept:
  "spec.maxReplicas: .* greater than 0": 1.36 calls the value required
  "nodePort: Duplicate value": the real server had drawn a port for both before it refused them
